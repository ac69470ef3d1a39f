/* POST /problems/{problem}/dismiss. */
#include <string.h>

#include "node/api/problems/problems.h"
#include "node/api/request/change.h"
#include "node/api/request/route.h"
#include "node/index/problem_list.h"
#include "state/sources/record.h"
#include "node/views/retry/due_times.h"
#include "lib/base/clock.h"

enum { SHOWN_MAX = 64 * 1024 };

static const char *read_comment(struct change *change)
{
    const char *comment = field_string(&change->body, "comment", "");
    if (comment[strspn(comment, " \t\r\n")] == '\0' && change->body.errors->count == 0)
        field_refuse(&change->body, "comment", "is required: say why nobody needs to solve the problem");
    else if (strlen(comment) > PROBLEM_COMMENT_MAX)
        field_refuse(&change->body, "comment", "must have at most %d bytes", PROBLEM_COMMENT_MAX);
    return comment;
}

/* 0: the whole problem. */
static int64_t read_due_time(struct change *change)
{
    const char *text = field_string(&change->body, "scheduled_time", NULL);
    struct error ignored; /* the refusal has an example */
    int64_t due_ms = 0;
    if (text == NULL)
        return 0;

    const enum status status = time_parse(text, strlen(text), &due_ms, &ignored);
    if (status || due_ms <= 0)
        field_refuse(&change->body, "scheduled_time", "must be a time such as \"2027-01-01T00:00:00Z\"");
    return due_ms;
}

/* The audit log keeps what the list has said. */
static void describe(struct change *change, struct state_view *view, const struct problem_owner *owner,
                     const struct problem *problem, const struct dismissal *command)
{
    char id[ID_TEXT_SIZE], about[PROBLEM_ABOUT_SIZE], cause[HEALTH_REASON_SIZE];
    struct buffer subject, after;
    buffer_init(&subject, SHOWN_MAX);
    buffer_init(&after, SHOWN_MAX);
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    problem_about(problem, problem->last_ms, true, about);
    problem_subject(owner->serial == HOSTS_SERIAL ? HOSTS_NAME
                    : owner->serial == 0          ? "lost"
                                                  : owner->name,
                    about, problem->hosts, &subject);
    problem_cause(view, owner, problem, cause);
    struct json_writer w = json_writer_on(&after);
    json_object_begin(&w);
    json_member_string(&w, "comment", command->comment);
    if (command->due_ms != 0)
        json_member_time(&w, "scheduled_time", command->due_ms);
    json_member_string(&w, "subject", subject.data);
    json_member_string(&w, "cause", cause);
    json_object_end(&w);
    const bool is_job = problem_serial_is_job(owner->serial) && !owner->is_notifier;
    change_audit_new(change,
                     &(struct audit_target){"problem", id, is_job ? &owner->id : NULL, is_job ? owner->name : NULL},
                     buffer_bytes(&after));
    buffer_deinit(&subject);
    buffer_deinit(&after);
}

static enum status begin_reading(const struct change *change, struct health_reader *ret, struct error *err)
{
    const struct api *api = change->api;
    const bool is_good = health_reader_init(ret, api->config.registry, api->config.scheduler,
                                            cluster_wall_ms(api->config.cluster), &change->caller->scope);
    return is_good ? STATUS_OK : error_no_memory(err);
}

/* Other scopes may use the same hosts. */
static enum status check_scope(const struct change *change, struct state_view *view, struct error *err)
{
    const struct bytes text = change->match.params[0];
    struct id id;
    if (scope_is_all(&change->caller->scope) || !id_parse(PROBLEM_ID_PREFIX, text.data, text.size, &id) ||
        problem_serial_is_job(problem_id_serial(&id)) ||
        scope_has_conflict(view, problem_id_serial(&id), &change->caller->scope))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "only an operator without a scope can dismiss a problem of hosts or of the cluster");
}

static enum status build_dismissal(struct change *change, struct state_view *view, struct error *err)
{
    struct dismissal command = {.comment = read_comment(change)};
    command.due_ms = read_due_time(change);
    struct health_reader reader;
    struct problem_owner owner;
    struct problem problem;
    if (change->body.errors->count > 0)
        return STATUS_INVALID;
    enum status status = check_scope(change, view, err);
    if (status || (status = begin_reading(change, &reader, err)))
        return status;
    status = problem_of_path(&reader, view, change->match.params[0], &owner, &problem, err);
    health_reader_deinit(&reader);
    if (status)
        return status;
    if (command.due_ms != 0)
        TRY(problem_check_time(view, &problem, command.due_ms, scheduler_zone_loader(change->api->config.scheduler),
                               err));
    command.problem = problem.id;
    if (problem_is_derived(&problem))
        command.slow_run = problem.failed.execution;
    dismissal_encode(&command, change->command);
    describe(change, view, &owner, &problem, &command);
    return STATUS_OK;
}

static enum status answer_dismissal(struct change *change, struct state_view *view, struct error *err)
{
    const uint64_t serial = problem_id_serial(&change->result.id);
    uint32_t remaining = 0;
    struct problem_owner owner = {.serial = 0};
    struct health_reader reader;
    char id[ID_TEXT_SIZE];
    enum status status = begin_reading(change, &reader, err);
    if (status == STATUS_OK)
        status = problem_owner_read(&reader, view, serial, &owner, err);
    if (status == STATUS_OK)
        status = problem_list_count(&reader, view, &owner, &remaining, err);
    id_format(PROBLEM_ID_PREFIX, &change->result.id, id);
    struct json_writer w = json_writer_on(change->out);
    json_object_begin(&w);
    json_member_string(&w, "problem", id);
    json_member_string(&w, "job_name", owner.name[0] != '\0' && !owner.is_notifier ? owner.name : NULL);
    json_member_int(&w, "remaining", remaining);
    json_object_end(&w);
    health_reader_deinit(&reader);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* the job is deleted */
}

static const struct change_type dismissal = {
    .action = "problem.dismiss",
    .fields = CHANGE_NAMES("comment", "scheduled_time"),
    .http_status = 200,
    .build = build_dismissal,
    .refusal = "the problem was solved or dismissed meanwhile",
    .answer = answer_dismissal,
};

const struct route dismiss_routes[] = {
    {METHOD_POST, "/api/v1/problems/:problem/dismiss", change_handle, ROLE_OPERATOR, &dismissal},
    {.pattern = NULL},
};
