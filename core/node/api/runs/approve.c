/* POST /executions/{execution}/approve and /refuse. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/route.h"
#include "node/api/runs/answer.h"
#include "node/api/runs/approvals.h"
#include "node/views/retry/words.h"
#include "node/views/run_json.h"
#include "state/jobs/selection.h"
#include "state/rounds/awaited.h"
#include "state/runs/approval.h"
#include "state/runs/ended.h"
#include "state/runs/inputs.h"
#include "state/tables.h"

enum { REFUSES, APPROVES };
enum { PLACEMENT_SHOWN_MAX = 200 };

/* CONFLICT with what has become of the run, or NOT_FOUND. */
static enum status explain_conflict(struct state_view *view, const struct id *execution, struct error *err)
{
    struct buffer run;
    buffer_init(&run, API_ANSWER_MAX);
    enum status status = execution_write(view, execution, &run, err);
    if (status == STATUS_OK) {
        const struct bytes approval = document_member(buffer_bytes(&run), "approval");
        const struct bytes none = {NULL, 0}, state = approval.size > 0 ? document_member_text(approval, "state") : none,
                           by = approval.size > 0 ? document_member_text(approval, "by") : none;
        const char *word = state.size > 0 ? state.data : "";
        const bool is_waiting = strncmp(word, "waiting", strlen("waiting")) == 0;
        if (by.size > 0)
            status = error_set(err, STATUS_CONFLICT, "%.*s has already %.*s the run", (int)by.size,
                               (const char *)by.data, (int)state.size, word);
        else if (is_waiting && document_member(approval, "revision").size > 0)
            status =
                error_set(err, STATUS_CONFLICT, "the run has just moved to other hosts, or timed out; read it again");
        else if (is_waiting || word[0] == 't')
            status = error_set(err, STATUS_CONFLICT, "the approval of the run has timed out; replay or resume it");
        else
            status = error_set(err, STATUS_CONFLICT, "the run does not wait for approval");
    }
    buffer_deinit(&run);
    return status;
}

static void describe(struct change *change, const struct approve *command, const struct open_run *run)
{
    char id[ID_TEXT_SIZE];
    const struct audit_side after = {change->json, change->json};
    id_format(EXECUTION_ID_PREFIX, &command->execution, id);
    change_audit(change, &(struct audit_target){"execution", id, &run->job, run->job_name}, NULL,
                 command->comment[0] != '\0' ? &after : NULL);
}

/* A request without a revision is for the record as it was first asked. Who has moved the run knows of it. */
static enum status check_revision(const struct change *change, const struct run_approval *approval, struct error *err)
{
    const char *by;
    const uint32_t revision = inputs_revision(approval->inputs, &by);
    const int64_t seen = json_get_int(change->json, "revision", strcmp(by, change->caller->name) == 0 ? revision : 0);
    struct input placement = {.value = ""};
    if (seen == revision)
        return STATUS_OK;
    if (revision == 0)
        return error_set(err, STATUS_CONFLICT, "the approval of this run has no revision; leave it out");
    (void)inputs_find(approval->inputs, INPUT_PLACEMENT, "placement", &placement);
    return error_set(err, STATUS_CONFLICT,
                     "%s has moved the run since it asked; to approve it on these hosts, give the revision %u "
                     "(chronosctl run approve --revision): %.*s",
                     by[0] != '\0' ? by : "an edit", revision,
                     (int)utf8_cut(placement.value, strlen(placement.value), PLACEMENT_SHOWN_MAX), placement.value);
}

static enum status build_decision(struct change *change, struct state_view *view, struct error *err)
{
    static struct open_run run; /* large; only the loop comes here */
    struct approve command = {.is_approved = change->type->variant == APPROVES,
                              .comment = field_string(&change->body, "comment", "")};
    if (strlen(command.comment) > APPROVAL_COMMENT_MAX)
        field_refuse(&change->body, "comment", "must have at most %d bytes", APPROVAL_COMMENT_MAX);
    const cJSON *revision = field_get(&change->body, "revision");
    if (revision != NULL && !cJSON_IsNumber(revision))
        field_refuse(&change->body, "revision", "must be a number");
    if (change->body.errors->count > 0)
        return STATUS_INVALID;
    enum status status = execution_parse(&change->match, &command.execution, err);
    if (status)
        return status;
    if (!scope_has_run(view, &command.execution, &change->caller->scope))
        return execution_missing(&command.execution, err);
    status = state_get_open(view, &command.execution, &run, err);
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && !run_awaits_approval(&run)))
        return explain_conflict(view, &command.execution, err);
    if (status == STATUS_OK)
        status = approval_check_caller(&run.extras.approval, change->caller, command.is_approved, err);
    if (status == STATUS_OK && command.is_approved)
        status = check_revision(change, &run.extras.approval, err);
    if (status)
        return status;
    command.revision = inputs_revision(run.extras.approval.inputs, NULL);
    approve_encode(&command, change->command);
    describe(change, &command, &run);
    return STATUS_OK;
}

static enum status judge_decision(struct change *change, struct state_view *view, struct error *err)
{
    struct id run;
    if (change->result.status != STATUS_CONFLICT && change->result.status != STATUS_NOT_FOUND)
        return change_check_result(change, err);
    const enum status status = execution_parse(&change->match, &run, err);
    if (status)
        return status;
    return explain_conflict(view, &run, err);
}

/* Whether a run for a later time has its turn, so that this older work comes after it. */
static enum status find_later_run(struct state_view *view, const struct older_work *work, bool *ret, struct error *err)
{
    static struct open_run other; /* large; only the loop comes here */
    struct rows rows = rows_of(view, KEY(&open_by_job_table, work->serial), err);
    enum status status = STATUS_OK;
    while (!status && !*ret && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        status = state_get_open(view, &execution, &other, err);
        if (status ||
            ((other.extras.round_flags & ROUND_OF_SET) != 0 && values_key(other.extras.params) != work->values))
            continue;
        *ret = other.scheduled_ms > work->due_ms && other.phase != PHASE_APPROVAL && other.phase != PHASE_WAITING;
    }
    return rows_end(&rows, status);
}

static enum status warn_of_age(struct state_view *view, const struct id *execution, struct warnings *warnings,
                               struct error *err)
{
    static struct open_run run; /* large; only the loop comes here */
    struct execution_row ended;
    struct job_spec spec;
    bool is_overtaken = false, has_later_run = false;
    enum status status = state_get_open(view, execution, &run, err);
    if (status == STATUS_NOT_FOUND && (status = state_get_execution(view, execution, &ended, err)) == STATUS_OK) {
        run.serial = ended.serial;
        run.scheduled_ms = ended.scheduled_ms;
        run.job_version = ended_job_version(&ended);
        run.extras.params = ended.params;
    }
    if (status)
        return or_absent(status);
    const struct older_work work = {run.serial, values_key(run.extras.params), run.scheduled_ms, *execution};
    if ((status = state_find_later_success(view, &work, &is_overtaken, err)) ||
        (status = find_later_run(view, &work, &has_later_run, err)) ||
        (status = state_get_spec(view, run.serial, &spec, err)))
        return or_absent(status);
    if (is_overtaken)
        warn_of_later_success(warnings, spec.name);
    else if (has_later_run)
        warnings_add_about(warnings, "may_overwrite_newer", "", SUBJECT("job", spec.name),
                           "a run of %s for a later time was approved first; this older work may overwrite its result",
                           spec.name);
    return warn_of_old_version(warnings, view, run.serial, run.job_version, "job trigger uses the present one", err);
}

static enum status build_approval(struct change *change, struct state_view *view, struct error *err)
{
    TRY(build_decision(change, view, err));
    if (!change->is_dry_run)
        return STATUS_OK;

    struct id run;
    TRY(execution_parse(&change->match, &run, err));
    return warn_of_age(view, &run, &change->warnings, err);
}

static enum status answer_approval(struct change *change, struct state_view *view, struct error *err)
{
    struct warnings warnings;
    struct id run;
    enum status status = execution_parse(&change->match, &run, err);
    if (status || (status = run_answer(change, view, &run, err)))
        return status;
    warnings_init(&warnings);
    status = warn_of_age(view, &run, &warnings, err);
    if (!warnings_empty(&warnings))
        warnings_append(&warnings, change->out);
    warnings_deinit(&warnings);
    return status;
}

#define DECISION                                                                                                       \
    .fields = CHANGE_NAMES("comment", "revision"), .http_status = 200, .applied = judge_decision,                      \
    .refusal = "the cluster has refused the decision"

static const struct change_type approval = {DECISION,
                                            .action = "execution.approve",
                                            .query = CHANGE_NAMES("dry_run"),
                                            .build = build_approval,
                                            .answer = answer_approval,
                                            .variant = APPROVES};
static const struct change_type refusal = {DECISION,
                                           .action = "execution.refuse",
                                           .build = build_decision,
                                           .answer = run_answer_of_path,
                                           .variant = REFUSES,
                                           .is_removal = true};

const struct route approve_routes[] = {
    {METHOD_POST, "/api/v1/executions/:execution/approve", change_handle, ROLE_OPERATOR, &approval},
    {METHOD_POST, "/api/v1/executions/:execution/refuse", change_handle, ROLE_OPERATOR, &refusal},
    {.pattern = NULL},
};
