/* Says what the edits of a crontab do now, and what to run. It names jobs and variables, but no command or value. */
#include <stdio.h>

#include "ctl/migrate/machine/machine.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { LIST_BYTES = 50 }; /* a list takes no further name beyond this */

/* Returns the different values of a field in the edits of one kind. */
static cJSON *collect(const cJSON *edits, enum edit_kind kind, const char *field)
{
    cJSON *names = cJSON_CreateArray();
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits) {
        const char *name = json_get_text(edit, field);
        if (json_get_int(edit, "kind", -1) == kind && !list_has(names, name))
            (void)cJSON_AddItemToArray(names, cJSON_CreateString(name)); /* without memory, it names fewer */
    }
    return names;
}

/* Writes "a, b and 3 more". */
static const char *list_briefly(const cJSON *names, struct buffer *out)
{
    int left = cJSON_GetArraySize(names);
    for (const cJSON *name = names->child; name != NULL && out->size < LIST_BYTES; name = name->next, left--)
        buffer_appendf(out, "%s%s", out->size > 0 ? ", " : "", name->valuestring);
    if (left > 0)
        buffer_appendf(out, " and %d more", left);
    return out->size > 0 ? out->data : "";
}

/* The import makes the notifiers from these variables, so an edit of the job would change no mail. */
static bool concerns_mail(const cJSON *edits, enum edit_kind kind)
{
    auto_json cJSON *variables = collect(edits, kind, "variable");
    return list_has(variables, "MAILTO") || list_has(variables, "MAILFROM");
}

void edits_describe(const struct machine *machine, const cJSON *edits, enum edit_kind kind, struct buffer *out)
{
    auto_json cJSON *names = collect(edits, kind, "job");
    auto_json cJSON *variables = collect(edits, kind, "variable");
    if (cJSON_GetArraySize(names) == 0 || variables == NULL)
        return;

    auto_buffer struct buffer job_list = {.limit = ERROR_MESSAGE_SIZE};
    auto_buffer struct buffer variable_list = {.limit = ERROR_MESSAGE_SIZE};
    const char *jobs = list_briefly(names, &job_list);
    const bool is_one = cJSON_GetArraySize(names) == 1;
    const char *lines = is_one ? "line" : "lines", *were = is_one ? "was" : "were";
    const char *still_run = is_one ? "the job still runs" : "the jobs still run";

    if (kind == EDIT_LINE_IS_BACK)
        buffer_appendf(out, "cron has the %s of %s again, so %s twice until you repeat the import on %s", lines, jobs,
                       is_one ? "it runs" : "they run", machine->host_name);
    else if (kind == EDIT_LINE_REPLACED)
        buffer_appendf(out, "the %s of %s %s changed or replaced, so cron runs the new %s, and %s as imported", lines,
                       jobs, were, lines, still_run);
    else if (kind == EDIT_LINE_DELETED)
        buffer_appendf(out, "the %s of %s %s deleted, but %s", lines, jobs, were, still_run);
    else if (kind == EDIT_MARKED_LINE)
        buffer_appendf(out, "the edit of the moved %s of %s has no effect", lines, jobs);
    else
        buffer_appendf(out, "the edit of %s has no effect on %s", list_briefly(variables, &variable_list), jobs);

    if (concerns_mail(edits, kind))
        buffer_appendf(out, " (to change the mail, undo and repeat the import on %s, which replaces all its jobs)",
                       machine->host_name);
    else if (kind >= EDIT_MARKED_LINE)
        buffer_appendf(
            out, " (an administrator must change the %s, then run `chronosctl problem dismiss PROBLEM --comment done`)",
            is_one ? "job" : "jobs");
}

void edits_advise(const cJSON *edits, enum edit_kind kind, char out[EDIT_COMMAND_SIZE])
{
    auto_json cJSON *names = collect(edits, kind, "job");
    const cJSON *first = cJSON_GetArrayItem(names, 0);
    out[0] = '\0';
    if (first == NULL)
        return;

    if (kind == EDIT_LINE_IS_BACK) {
        (void)snprintf(out, EDIT_COMMAND_SIZE, "sudo chronos-setup import-cron");
        return;
    }
    if (concerns_mail(edits, kind)) {
        (void)snprintf(out, EDIT_COMMAND_SIZE,
                       "sudo chronos-setup import-cron --undo && sudo chronos-setup import-cron");
        return;
    }
    if (kind >= EDIT_MARKED_LINE) {
        (void)snprintf(out, EDIT_COMMAND_SIZE, "chronosctl job edit %s", first->valuestring);
        return;
    }

    /* If not all names fit, the next check names the rest. */
    size_t size = (size_t)snprintf(out, EDIT_COMMAND_SIZE, "chronosctl job delete");
    for (const cJSON *name = first; name != NULL; name = name->next)
        if (size + 1 + strlen(name->valuestring) < EDIT_COMMAND_SIZE)
            size += (size_t)snprintf(out + size, EDIT_COMMAND_SIZE - size, " %s", name->valuestring);
}
