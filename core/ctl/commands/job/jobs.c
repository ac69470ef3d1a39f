/* What the commands about jobs print alike: times, cells of tables, results and warnings. */
#include "ctl/commands/job/jobs.h"

#include <string.h>

#include "ctl/commands/job/secret_urls.h"
#include "ctl/commands/job/view.h"
#include "ctl/commands/commands.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

void append_exact_time(struct invocation *invocation, const char *text, struct buffer *out)
{
    int64_t at_ms;
    struct error err;
    if (text == NULL || time_parse(text, strlen(text), &at_ms, &err) != STATUS_OK) {
        buffer_append_string(out, text != NULL ? text : "-");
        return;
    }
    say_time(invocation, at_ms, NULL, out);
}

void append_schedule(const cJSON *schedule, struct buffer *out)
{
    const cJSON *member;
    if (cJSON_IsString(schedule)) {
        buffer_append_string(out, schedule->valuestring);
        return;
    }
    cJSON_ArrayForEach(member, schedule)
        buffer_appendf(out, "%s%s", out->size > 0 ? "; " : "", cJSON_IsString(member) ? member->valuestring : "?");
}

void append_tags(const cJSON *tags, struct buffer *out)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, tags)
        buffer_appendf(out, "%s%s=%s", out->size > 0 ? "," : "", tag->string,
                       cJSON_IsString(tag) ? tag->valuestring : "?");
}

const cJSON *job_hosts(const cJSON *job)
{
    const cJSON *hosts = json_get(json_get(job, "placement"), "hosts");
    return cJSON_IsArray(hosts) ? hosts : NULL;
}

bool job_is_of_crontab(const cJSON *job)
{
    return json_has_true(job, "watched") || json_get_given(job, "cron_entry") != NULL;
}

void cell_tags(struct cell *cell)
{
    append_tags(cell_value(cell), cell->text);
}

void cell_causes(struct cell *cell)
{
    struct buffer *out = cell->text;
    const cJSON *job = cell->object, *parents = json_get(job, "depends_on"), *parent;
    const char *schedule = json_get_string(job, "schedule");
    if (cJSON_GetArraySize(parents) == 0 || schedule == NULL || strcmp(schedule, "@manually") != 0)
        append_schedule(json_get(job, "schedule"), out);

    const char *besides = json_has_string(job, "start_when", "both") ? ", but only after " : "; after ";
    cJSON_ArrayForEach(parent, parents) {
        const char *name = cJSON_IsString(parent) ? parent->valuestring : json_get_string(parent, "job");
        if (out->size > CELL_TEXT_MAX / 2)
            return; /* the cell is cut long before */
        buffer_appendf(out, "%s%s",
                       parent != parents->child ? ", "
                       : out->size > 0          ? besides
                                                : "after ",
                       name != NULL ? name : "?");
    }
}

static int show_document(struct invocation *invocation, const cJSON *item, enum shown_urls shown)
{
    cJSON *copy = cJSON_Duplicate(item, true);
    if (copy == NULL)
        return complain_no_memory();
    secret_urls_prepare(invocation, copy, shown);
    const int code = invocation_show(invocation, copy);
    cJSON_Delete(copy);
    return code;
}

static int show_done(struct invocation *invocation, enum kind kind, const cJSON *item, const char *what,
                     enum shown_urls shown)
{
    const char *name = json_get_string(item, "name"), *id = json_get_string(item, "id");
    struct buffer line;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return show_document(invocation, item, shown);

    /* The result of an apply is a list, so the plain layout has one line for each item of any kind. */
    const bool is_row = !invocation->for_people && invocation->arguments.command == &command_job_apply;
    if (invocation->format == FORMAT_TABLE && kind == KIND_JOB && !is_row) {
        job_view_change(invocation, item, what, NULL, NULL, shown);
        return EXIT_CODE_OK;
    }
    const size_t begin = invocation->out.size;
    buffer_init(&line, CELL_TEXT_MAX);
    if (invocation->format == FORMAT_NAME) {
        buffer_append_string(&line, name != NULL ? name : "?");
    } else {
        const char *next = json_get_string(item, "next_run"), *url = job_file_url(item);
        buffer_appendf(&line, "%s \"%s\" %s", kinds[kind].noun, name != NULL ? name : "?", what);
        if (id != NULL)
            buffer_appendf(&line, " (%s)", id);
        if (next != NULL) {
            buffer_append_string(&line, ", next run ");
            append_exact_time(invocation, next, &line);
        }
        if (url != NULL) { /* its sender needs it */
            buffer_append_string(&line, json_get(item, "hook_url") != NULL ? ", takes events at " : ", reports to ");
            secret_url_append(invocation, name != NULL ? name : "?", url, shown, &line);
        }
    }
    text_append_safe(&invocation->out, line.data, line.size, TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
    say_wrap(invocation, &invocation->out, begin);
    buffer_deinit(&line);
    return EXIT_CODE_OK;
}

int show_item_done(struct invocation *invocation, enum kind kind, const cJSON *item, const char *what)
{
    return show_done(invocation, kind, item, what, SHOWS_PING_URL);
}

int show_job_done_with_urls(struct invocation *invocation, const cJSON *job, const char *what, enum shown_urls shown)
{
    return show_done(invocation, KIND_JOB, job, what, shown);
}

int show_job_done(struct invocation *invocation, const cJSON *job, const char *what)
{
    return show_item_done(invocation, KIND_JOB, job, what);
}

void show_advice(const char *prefix, const cJSON *sentences)
{
    const cJSON *sentence;
    cJSON_ArrayForEach(sentence, sentences)
        if (cJSON_IsString(sentence))
            complain(prefix, "advice: %s", sentence->valuestring);
}

void show_warnings(const char *prefix, const cJSON *warnings)
{
    const cJSON *warning;
    cJSON_ArrayForEach(warning, warnings)
        if (cJSON_IsString(warning))
            warn_user(prefix, "%s", warning->valuestring);
}
