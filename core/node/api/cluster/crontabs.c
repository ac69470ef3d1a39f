/* POST /cluster/nodes/{node}/crontabs: opens, changes or ends the problem of an imported crontab.
 *
 * The node cannot read crontabs, so a unit of root compares them and reports here (ctl/migrate/machine/watch.c). */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "model/lookup.h"
#include "node/api/request/change.h"
#include "node/api/request/route.h"
#include "replication/cluster/members.h"
#include "state/problems/crontab.h"
#include "state/problems/system.h"

enum { CRONTAB_NAME_MAX = 160 }; /* leaves room for the name of the node in a subject */

struct report {
    struct change change;
    char subject[PROBLEM_VALUES_SIZE];
    const char *cause, *command, *job; /* only during `build` */
    bool has_grown;
};

static const char *read_line(struct change *change, const char *field, size_t size_max)
{
    const char *text = field_string(&change->body, field, "");
    bool has_control = false;
    for (const char *at = text; *at != '\0'; at++)
        has_control |= (unsigned char)*at < ' ' || *at == '\x7f';

    if (has_control || strlen(text) > size_max)
        field_refuse(&change->body, field, "must be one line of at most %zu bytes", size_max);
    return text;
}

static enum status read_report(struct change *change, struct report *ret)
{
    const char *crontab = read_line(change, "crontab", CRONTAB_NAME_MAX);
    if (crontab[0] == '\0' && change->body.errors->count == 0)
        field_refuse(&change->body, "crontab", "is required");

    (void)snprintf(ret->subject, sizeof ret->subject, "%s" CRONTAB_SUBJECT_NODE "%s", crontab,
                   (const char *)change->match.params[0].data);
    ret->cause = read_line(change, "cause", ERROR_TEXT_SIZE - 1);
    ret->command = read_line(change, "command", PROBLEM_REMEDY_SIZE - 1);
    ret->job = read_line(change, "job", JOB_NAME_MAX);
    ret->has_grown = field_bool(&change->body, "has_grown", false);
    return change->body.errors->count == 0 ? STATUS_OK : STATUS_INVALID;
}

static enum status find_serial(struct state_view *view, const char *job, uint64_t *ret, struct error *err)
{
    struct id id;
    struct job_row row;
    TRY(job_lookup(view, (struct bytes){job, strlen(job)}, &id, err));
    TRY(state_get_job(view, &id, &row, err));
    *ret = row.serial;
    return STATUS_OK;
}

static enum status build_report(struct change *change, struct state_view *view, struct error *err)
{
    const char *node = change->match.params[0].data;
    struct report *report = (struct report *)change;
    TRY(read_report(change, report));
    if (!cluster_has_member(change->api->config.cluster, node))
        return error_set(err, STATUS_NOT_FOUND, "%s", change->type->refusal);

    uint64_t job = 0;
    if (report->job[0] != '\0')
        TRY(find_serial(view, report->job, &job, err));

    /* The unit repeats its report while the difference lasts, which must not fill the log. */
    struct problem stored = {.count = 0};
    TRY(or_absent(state_get_system_problem(view, SYSTEM_CRONTAB, report->subject, &stored, err)));
    const bool has_same_details = strcmp(stored.remedy, report->command) == 0 && (uint64_t)stored.failed.culprit == job;
    if (strcmp(stored.failed.error, report->cause) == 0 && (report->cause[0] == '\0' || has_same_details))
        return change_skip(change, 0);

    const struct system_problem problem = {SYSTEM_CRONTAB, report->subject, report->cause, report->command};
    const bool is_news = report->has_grown && stored.count > 0;
    crontab_problem_encode(&problem, is_news ? job | CRONTAB_IS_NEWS : job, change->command);

    auto_buffer struct buffer after = {.limit = 4 * ERROR_TEXT_SIZE};
    struct json_writer w = json_writer_on(&after);
    json_object_begin(&w);
    json_member_string(&w, "subject", report->subject);
    json_member_string(&w, "cause", report->cause);
    json_object_end(&w);
    change_audit_new(change, &(struct audit_target){.type = "node", .name = node}, buffer_bytes(&after));
    return STATUS_OK;
}

static enum status answer_report(struct change *change, struct state_view *view, struct error *err)
{
    const struct report *report = (const struct report *)change;
    struct problem stored = {.count = 0};
    TRY(or_absent(state_get_system_problem(view, SYSTEM_CRONTAB, report->subject, &stored, err)));

    struct json_writer w = json_writer_on(change->out);
    json_object_begin(&w);
    json_member_bool(&w, "dismissed", stored.is_dismissed != 0);
    json_object_end(&w);
    return STATUS_OK;
}

static const struct change_type crontab_report = {
    .action = "node.report_crontab",
    .noun = "node",
    .fields = CHANGE_NAMES("crontab", "cause", "command", "job", "has_grown"),
    .http_status = 200,
    .build = build_report,
    .refusal = "there is no node of this name; chronosctl node list shows them",
    .answer = answer_report,
    .size = sizeof(struct report),
    .needs_body = true,
};

const struct route node_crontab_routes[] = {
    {METHOD_POST, "/api/v1/cluster/nodes/:node/crontabs", change_handle, ROLE_ADMINISTRATOR, &crontab_report},
    {.pattern = NULL},
};
