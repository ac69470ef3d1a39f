/* The parts of the screen that the import and its undo share, and their question. */
#include <unistd.h>

#include "ctl/migrate/machine/machine.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/terminal.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { LINE_SHOWN_MAX = 100 }; /* bytes */

/* --- lists and groups --- */

bool list_has(const cJSON *texts, const char *text)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, texts)
        if (cJSON_IsString(item) && strcmp(item->valuestring, text) == 0)
            return true;
    return false;
}

const char *list_join(const cJSON *texts, const char *separator, struct buffer *out)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, texts)
        if (cJSON_IsString(item))
            buffer_appendf(out, "%s%s", item != texts->child ? separator : "", item->valuestring);
    return out->size > 0 ? out->data : "";
}

void group_add(cJSON *groups, const char *name, const char *format, ...)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    va_list args;
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);

    cJSON *group = json_get(groups, name);
    if (group == NULL)
        group = cJSON_AddArrayToObject(groups, name);

    cJSON *item = cJSON_CreateString(text.data);
    if (!cJSON_AddItemToArray(group, item))
        cJSON_Delete(item); /* without memory, the screen shows less */
}

void group_add_line(cJSON *groups, const struct machine_crontab *crontab, size_t index)
{
    const struct bytes text = crontab->lines.all[index].text;
    const char *newline = memchr(text.data, '\n', text.size);
    const size_t size = newline != NULL ? (size_t)(newline - (const char *)text.data) : text.size;
    const bool is_cut = size > LINE_SHOWN_MAX;
    group_add(groups, crontab->label, "`%.*s%s`", is_cut ? LINE_SHOWN_MAX : (int)size, (const char *)text.data,
              is_cut ? "..." : "");
}

static void say_section(struct invocation *invocation, const char *heading, const cJSON *groups, bool has_name_first)
{
    if (cJSON_GetArraySize(groups) == 0)
        return;

    say_line(invocation, "%s", heading);
    const cJSON *group;
    cJSON_ArrayForEach(group, groups) {
        auto_buffer struct buffer text = {.limit = OUT_BYTES_MAX};
        const char *items = list_join(group, ", ", &text);
        if (has_name_first)
            say_line(invocation, "  %s: %s", group->string, items);
        else
            say_line(invocation, "  %s: %s", items, group->string);
    }
}

void say_groups(struct invocation *invocation, const char *heading, const cJSON *groups)
{
    say_section(invocation, heading, groups, true);
}

void say_reasons(struct invocation *invocation, const char *heading, const cJSON *groups)
{
    say_section(invocation, heading, groups, false);
}

/* --- jobs without a line --- */

static bool has_line(const struct machine *machine, const char *key)
{
    for (size_t i = 0; i < machine->crontab_count; i++) {
        const struct machine_crontab *crontab = &machine->crontabs[i];
        for (size_t k = 0; k < crontab->lines.count && crontab->obstacle != CRON_OBSTACLE_FILE_NAME; k++)
            if (strcmp(crontab->lines.all[k].key, key) == 0)
                return true;
    }
    return false;
}

bool job_has_lost_its_line(const struct machine *machine, const cJSON *job)
{
    const cJSON *tags = json_get(job, "tags");
    const char *key = json_get_text(tags, LINE_TAG);
    const bool is_imported = key[0] != '\0' && json_has_string(tags, MACHINE_TAG, machine->host_name);
    return is_imported && !has_line(machine, key);
}

void say_jobs_without_line(const struct machine *machine)
{
    auto_buffer struct buffer names = {.limit = OUT_BYTES_MAX};
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        if (job_has_lost_its_line(machine, job))
            buffer_appendf(&names, "%s%s", names.size > 0 ? ", " : "", json_get_text(job, "name"));
    }
    if (names.size == 0)
        return;

    say_line(machine->invocation, "These jobs keep running, although their lines were changed or deleted: %s",
             names.data);
    say_line(machine->invocation, "  If another line does the work of such a job, run `chronosctl job delete JOB`.");
}

void say_copies_of_jobs(const struct machine *machine)
{
    auto_buffer struct buffer names = {.limit = OUT_BYTES_MAX};
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        const cJSON *tags = json_get(job, "tags");
        if (!json_has_string(tags, MACHINE_TAG, machine->host_name) || !json_has_true(job, "enabled"))
            continue;

        const char *key = json_get_text(tags, LINE_TAG);
        const bool is_clone = map_get(&machine->jobs_by_key, key, strlen(key)) != job;
        if (key[0] == '\0' || (is_clone && has_line(machine, key)))
            buffer_appendf(&names, "%s%s", names.size > 0 ? ", " : "", json_get_text(job, "name"));
    }
    if (names.size == 0)
        return;

    say_line(machine->invocation, "These jobs keep running beside cron, because no line belongs to them: %s",
             names.data);
    say_line(machine->invocation, "  If a line does the work of such a job, run `chronosctl job delete JOB`.");
}

/* --- the question --- */

bool machine_can_ask(const struct machine *machine)
{
    return arguments_switch(&machine->invocation->arguments, "yes", false) || isatty(STDIN_FILENO) == 1;
}

int machine_confirm(const struct machine *machine, const char *question)
{
    const int code = invocation_print(machine->invocation);
    if (code != EXIT_CODE_OK || arguments_switch(&machine->invocation->arguments, "yes", false))
        return code;
    if (!machine_can_ask(machine))
        return complain_usage("nothing has changed, because there is no terminal to ask on; to agree, add --yes");
    if (prompt_confirm("%s", question))
        return EXIT_CODE_OK;

    inform("Nothing has changed.");
    return EXIT_CODE_REFUSED;
}
