/* The command is that of the job, which the agent has masked. Without memory, a member is left out. */
#include "node/views/messages/line.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/crontab/inventory.h"
#include "node/views/line_group.h"
#include "state/hosts/read.h"
#include "state/hosts/rollout.h"
#include "state/inventory/inventory.h"
#include "state/jobs/selection.h"

enum { FACT_MAX = 400 };

static void add_fact(cJSON *event, const char *name, const char *format, ...) __attribute__((format(printf, 3, 4)));
static void add_fact(cJSON *event, const char *name, const char *format, ...)
{
    char text[2 * FACT_MAX];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    text[utf8_cut(text, strlen(text), FACT_MAX)] = '\0';
    (void)cJSON_AddStringToObject(event, name, text);
}

/* No scope sees the inventory. */
static enum status add_place(const struct message_reader *r, const struct id *job, const struct host_row *host,
                             cJSON *event)
{
    if (!scope_is_all(r->health.scope))
        return STATUS_OK;

    struct bytes places;
    TRY(state_get_entry_places(r->view, host->serial, job, &places, r->err));

    struct reader blobs = reader_of(places.data, places.size);
    struct cron_place place;
    if (!cron_place_decode(take_blob(&blobs), &place))
        return STATUS_NOT_FOUND;
    add_fact(event, "line_place", "%s:%u on %s", place.path, place.line, host->name);
    return STATUS_OK;
}

static enum status add_advice(const struct message_reader *r, const struct job_spec *spec, const struct id *execution,
                              uint32_t host, cJSON *event)
{
    char id[ID_TEXT_SIZE];
    id_format("", &spec->id, id);
    add_fact(event, "line_output", "sudo chronos agent output %s", id);

    struct host_run run;
    TRY(state_get_host_run(r->view, execution, host, &run, r->err));
    if (run.exit_code > 0)
        add_fact(event, "line_accept", "chronosctl job update %s --skip-exit-code %d", spec->name, (int)run.exit_code);
    return STATUS_OK;
}

/* With a SHELL other than /bin/sh, the job has the arguments SHELL, "-c" and the command. */
static const char *command_of(const cJSON *config)
{
    const char *argument = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(config, "argv"), 2));
    return argument != NULL ? argument : json_get_text(config, "command");
}

static void recount(cJSON *event, const char *name, int64_t host_count)
{
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    line_group_recount(json_get_text(event, name), host_count, &text);
    if (text.failed == STATUS_OK && text.size > 0)
        (void)cJSON_SetValuestring(json_get(event, name), text.data);
}

/* NOT_FOUND: the job is no watched line. */
static enum status add_command(const struct message_reader *r, const struct job_spec *spec, cJSON *event)
{
    if (spec->rules.watched == 0)
        return STATUS_NOT_FOUND;

    struct job_row job;
    TRY(state_get_job(r->view, &spec->id, &job, r->err));
    auto_json cJSON *config = document_member_parse(job.document, "config");
    add_fact(event, "line_command", "%s", command_of(config));
    add_fact(event, "line_user", "%s", json_get_text(config, "user"));
    return STATUS_OK;
}

enum status message_add_warned_line(const struct message_reader *r, const struct id *job, cJSON *event)
{
    struct job_spec spec;
    TRY(state_get_spec_by_id(r->view, job, &spec, r->err));
    TRY(add_command(r, &spec, event));

    const char *name = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(event, "nodes"), 0));
    if (name == NULL)
        return STATUS_NOT_FOUND;

    struct host_row host;
    TRY(state_find_host(r->view, name, &host, r->err));
    return add_place(r, job, &host, event);
}

enum status message_add_line(const struct message_reader *r, const struct problem *problem, cJSON *event)
{
    struct job_spec spec;
    TRY(state_get_spec(r->view, problem->key.serial, &spec, r->err));
    TRY(add_command(r, &spec, event));

    struct problem merged = *problem;
    TRY(line_group_merge(r->view, r->health.scope, &merged, r->err));
    if (merged.host_count > problem->host_count) {
        add_fact(event, "line_hosts", "%d hosts: %s", (int)merged.host_count, merged.hosts);
        recount(event, "summary", merged.host_count);
        recount(event, "error", merged.host_count);
    }

    char name[HOST_NAME_TEXT_SIZE];
    struct host_row host;
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(problem->hosts, ","), problem->hosts);
    if (name[0] == '\0')
        return STATUS_NOT_FOUND;
    TRY(state_find_host(r->view, name, &host, r->err));
    TRY(or_absent(add_place(r, &spec.id, &host, event)));
    if (!json_has_string(event, "event", "failed"))
        return STATUS_OK;
    return add_advice(r, &spec, &problem->failed.execution, host.serial, event);
}
