/* Adds findings to a list. No other place decides which jobs and which of their parameters the reader sees. */
#include "node/views/findings/findings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/scope.h"
#include "node/views/findings/kinds.h"
#include "node/views/private_params.h"

enum { BUFFER_COUNT = 9 };

struct buffers {
    struct buffer *all[BUFFER_COUNT];
};

static struct buffers buffers_of(struct listed_finding *f)
{
    return (struct buffers){{&f->subject, &f->values, &f->quote, &f->text, &f->remark, &f->advice, &f->link,
                             &f->details, &f->further_details}};
}

void finding_list_deinit(struct finding_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct buffers buffers = buffers_of(&list->items[i]);
        for (int j = 0; j < BUFFER_COUNT; j++)
            buffer_deinit(buffers.all[j]);
    }

    free(list->items);
    list->items = NULL;
    list->count = list->capacity = 0;
}

enum status finding_list_check(const struct finding_list *list)
{
    TRY(list->status);
    for (uint32_t i = 0; i < list->count; i++) {
        const struct buffers buffers = buffers_of(&list->items[i]);
        for (int j = 0; j < BUFFER_COUNT; j++)
            if (buffers.all[j]->failed != STATUS_OK)
                return error_no_memory(list->err);
    }
    return STATUS_OK;
}

/* Keeps the first error. Returns whether the call has succeeded; NOT_FOUND is neither a success nor an error. */
static bool keep_error(struct finding_list *list, enum status status)
{
    if (list->status == STATUS_OK)
        list->status = or_absent(status);
    return status == STATUS_OK;
}

bool finding_list_has_job(struct finding_list *list, uint64_t job)
{
    if (list->only_job != 0 && job != list->only_job)
        return false;
    if (list->covers != NULL)
        return keep_error(list, list->covers(list->covers_arg, job));
    return scope_has_job(list->view, job, list->reader->scope);
}

bool finding_list_has_space(const struct finding_list *list, enum finding_kind kind)
{
    return list->tallies[kind].found < list->capacity_of_kind;
}

bool finding_list_wants_more(struct finding_list *list, enum finding_kind kind)
{
    struct finding_tally *tally = &list->tallies[kind];
    tally->is_cut = list->period_from_ms == 0 && tally->found > list->capacity_of_kind;
    return !tally->is_cut && list->status == STATUS_OK;
}

void finding_list_set_total(struct finding_list *list, enum finding_kind kind, uint32_t total)
{
    list->tallies[kind] = (struct finding_tally){.found = total, .count = total};
}

static void count_finding(struct finding_list *list, const struct finding *finding)
{
    struct finding_tally *tally = &list->tallies[finding->kind];
    const bool is_counted = finding_kinds[finding->kind].counts_jobs && finding->job == tally->last_job;
    if (!is_counted)
        tally->count += finding->count > 0 ? finding->count : 1;
    tally->found++;
    tally->last_job = finding->job;
}

/* Appends a text about the job, up to its first private parameter. */
static void append_visible(const struct finding_list *list, uint64_t job, const char *text, struct buffer *out)
{
    if (job == 0 || scope_is_all(list->reader->scope)) {
        buffer_append_string(out, text);
        return;
    }

    char visible[HEALTH_REASON_SIZE];
    (void)snprintf(visible, sizeof visible, "%s", text);
    private_params_cut_text((struct param_reader){list->view, list->reader->scope, job}, visible);
    buffer_append_string(out, visible);
}

static void write_subject(const struct finding_list *list, const struct finding *finding, struct listed_finding *out)
{
    if (finding->params.size > 0) {
        char values[PROBLEM_VALUES_SIZE];
        const struct param_reader reader = {list->view, list->reader->scope, finding->job};
        visible_params_describe(reader, finding->params, values, sizeof values);
        buffer_append_string(&out->values, values);
    }

    if (finding->subject != NULL)
        buffer_append_string(&out->subject, finding->subject);
    else if (out->job_name[0] != '\0')
        problem_subject(out->job_name, out->values.size > 0 ? out->values.data : "", "", &out->subject);
    else if (finding->count > 0)
        finding_kind_append_count(finding->kind, finding->count, &out->subject);
}

static void write_text(const struct finding_list *list, const struct finding *finding, struct listed_finding *out)
{
    const char *words = finding->words != NULL ? finding->words : finding_kinds[finding->kind].words;
    if (finding->sentence != NULL) {
        buffer_append_string(&out->text, finding->sentence);
    } else {
        buffer_append(&out->text, out->subject.data, out->subject.size);
        if (words != NULL) {
            buffer_append_char(&out->text, ' ');
            append_visible(list, finding->job, words, &out->text);
        }
    }

    if (finding->quote != NULL) {
        append_visible(list, finding->job, finding->quote, &out->quote);
        buffer_append_string(&out->text, ": ");
        buffer_append(&out->text, out->quote.data, out->quote.size);
    }
    if (finding->suffix != NULL)
        buffer_append_string(&out->text, finding->suffix);
}

/* NOT_FOUND: the job is deleted. */
static enum status list_finding(struct finding_list *list, const struct finding *finding)
{
    struct listed_finding listed = {.kind = finding->kind, .run = finding->run, .at_ms = finding->at_ms};
    if (finding->job != 0) {
        struct job_spec job;
        TRY(state_get_spec(list->view, finding->job, &job, list->err));
        (void)stpcpy(listed.job_name, job.name);
    } else if (finding->job_name != NULL) {
        (void)snprintf(listed.job_name, sizeof listed.job_name, "%s", finding->job_name);
    }

    if (!ARRAY_RESERVE(&list->items, &list->capacity, list->count + 1))
        return error_no_memory(list->err);

    const struct buffers buffers = buffers_of(&listed);
    for (int i = 0; i < BUFFER_COUNT; i++)
        buffer_init(buffers.all[i], ENTRY_SIZE_MAX);
    write_subject(list, finding, &listed);
    write_text(list, finding, &listed);
    list->items[list->count++] = listed;
    return STATUS_OK;
}

struct listed_finding *finding_add(struct finding_list *list, const struct finding *finding)
{
    /* The next read ends the borrowing. */
    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    if (finding->params.size > 0)
        buffer_append(&params, finding->params.data, finding->params.size);
    if (params.failed != STATUS_OK && list->status == STATUS_OK)
        list->status = error_no_memory(list->err);
    struct finding own = *finding;
    own.params = buffer_bytes(&params);

    if (own.job != 0 && !finding_list_has_job(list, own.job))
        return NULL;

    const bool has_space = finding_list_has_space(list, own.kind);
    if (has_space && !keep_error(list, list_finding(list, &own)))
        return NULL;

    count_finding(list, &own);
    return has_space ? &list->items[list->count - 1] : NULL;
}

enum status finding_add_problem(struct finding_list *list, enum finding_kind kind, const struct problem *problem)
{
    if (!finding_list_has_space(list, kind)) {
        count_finding(list, &(struct finding){.kind = kind});
        return STATUS_OK;
    }

    struct problem_owner owner;
    TRY(problem_owner_read(list->reader, list->view, problem->key.serial, &owner, list->err));

    auto_buffer struct buffer json = {.limit = ENTRY_SIZE_MAX};
    struct json_writer w = json_writer_on(&json);
    TRY(problem_write_json(list->reader, list->view, &owner, problem, &w, list->err));
    if (json.failed != STATUS_OK)
        return error_no_memory(list->err);

    auto_json cJSON *shown = NULL;
    TRY(json_parse(json.data, json.size, &shown, list->err));

    struct finding finding = {.kind = kind,
                              .job_name = json_get_string(shown, "job_name"),
                              .subject = json_get_text(shown, "subject"),
                              .quote = json_get_text(shown, "cause")};
    const char *run = json_get_text(shown, "execution");
    if (!id_parse(EXECUTION_ID_PREFIX, run, strlen(run), &finding.run))
        finding.run = (struct id){{0}};

    struct listed_finding *listed = finding_add(list, &finding);
    if (listed == NULL)
        return list->status;

    listed->is_muted = json_get(shown, "mute") != NULL;
    buffer_append_string(&listed->advice, json_get_text(shown, "command"));
    buffer_append_string(&listed->link, json_get_text(shown, "link"));
    buffer_append(&listed->details, json.data, json.size);
    return STATUS_OK;
}
