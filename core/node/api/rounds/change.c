/* Cancel and resume of a round, and the skip of an item. The thread pool prepares the command, and later writes the
 * answer. */
#include "lib/base/cleanup.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/output_rights.h"
#include "node/api/request/route.h"
#include "node/api/rounds/resume_body.h"
#include "node/api/rounds/rounds.h"
#include "node/api/runs/approvals.h"
#include "node/views/retry/plan.h"
#include "state/level.h"
#include "state/rounds/correction.h"
#include "state/rows/members.h"
#include "state/sets/items.h"

enum { CANCELS, RESUMES, SKIPS };
enum { AUDITED_ITEM_SIZE = 1000 };

struct round_change {
    struct change change;
    struct id round;
    cJSON *json;
    /* From the pool: */
    bool is_prepared;
    struct resume_body body;
    struct field_errors errors;
    struct job_brief first;       /* name "": the job is deleted */
    char item[AUDITED_ITEM_SIZE]; /* its values; "": the round is no item of a present list */
    int64_t scheduled_ms;
    struct buffer command, answer;
    struct plan_words words;
};

static enum status read_round(struct change *base, const struct http_request *request, struct error *err)
{
    struct round_change *change = (struct round_change *)base;
    (void)request;
    change->json = change_take_body(base);
    buffer_init(&change->command, ENTRY_SIZE_MAX);
    buffer_init(&change->answer, API_ANSWER_MAX);
    plan_words_init(&change->words);
    return round_parse(&base->match, &change->round, err);
}

static void deinit(struct change *base)
{
    struct round_change *change = (struct round_change *)base;
    cJSON_Delete(change->json);
    resume_body_deinit(&change->body);
    buffer_deinit(&change->command);
    buffer_deinit(&change->answer);
    plan_words_deinit(&change->words);
}

/* --- on the pool --- */

enum { ROUNDS_NAMED_MAX = 5 }; /* in the warnings about one step */

/* A mark lets the steps below run, as an approval does. A later resume or repair makes the command stale, so the people
 * of the round cannot change after this check. */
static enum status check_marks(const struct round_change *change, struct round_reader *r)
{
    const struct resume_request *request = &change->body.request;
    struct job_spec spec;
    bool has_asked = false;
    enum status status = state_round_was_asked_by(r->view, &r->round, change->change.caller->name, &has_asked, r->err);
    for (uint32_t i = 0; i < request->mark_count && status == STATUS_OK; i++) {
        if (request->marks[i].is_kept)
            continue;
        if ((status = state_get_spec(r->view, request->marks[i].serial, &spec, r->err)) != STATUS_OK) {
            status = status == STATUS_NOT_FOUND ? STATUS_OK : status; /* the job is deleted */
            continue;
        }
        if ((status = correction_add_approval(r->view, &r->round.id, &spec.rules, r->err)) != STATUS_OK)
            break;
        const struct run_approval approval = {.role = spec.rules.approval_role,
                                              .others_only = spec.rules.approval_others_only,
                                              .askers = texts_one(has_asked ? change->change.caller->name : "")};
        if (approval_check_caller(&approval, change->change.caller, true, r->err) != STATUS_OK)
            status = error_wrap(r->err, "cannot mark %s as done", spec.name);
    }
    return status;
}

/* The entry of a step that keeps its result also has the outputs that the round has. */
static enum status check_outputs_of(const struct output_rights *rights, const struct resume_mark *mark,
                                    struct round_reader *r)
{
    enum status status = STATUS_OK;
    for (struct value value = {.name = NULL}, old; !status && values_next(mark->outputs, &value);) {
        struct bytes known = {NULL, 0};
        if (mark->is_kept)
            status = state_get_outputs(r->view, &r->round.id, mark->serial, &known, r->err);
        if (!status && !values_find(known, value.name, &old))
            status = output_rights_check_one(rights, mark->serial, value.name, r->err);
    }
    return status;
}

static enum status check_outputs(const struct round_change *change, struct round_reader *r)
{
    const struct resume_request *request = &change->body.request;
    struct output_rights rights;
    output_rights_init(&rights, change->change.api, change->change.caller, r->view);
    for (uint32_t i = 0; i < request->mark_count; i++)
        if (request->marks[i].outputs.size > 0)
            output_rights_add(&rights, request->marks[i].serial);
    enum status status = output_rights_find(&rights, r->err);
    for (uint32_t i = 0; i < request->mark_count && !status; i++)
        status = check_outputs_of(&rights, &request->marks[i], r);
    output_rights_deinit(&rights);
    return status;
}

/* Lost work may have been done, so it is repeated only if the caller asks for it or names its step. */
static void read_request(struct round_change *change, struct round_reader *r)
{
    struct resume_request *request = &change->body.request;
    resume_body_read(&change->body, change->json, r, &change->errors);

    const struct fields fields = {.object = change->json, .prefix = "", .errors = &change->errors};
    const bool includes_lost = field_bool(&fields, "include_lost", false);
    request->repeat = includes_lost || request->from_count > 0 ? REPEAT_MISSING_AND_LOST : REPEAT_MISSING;
}

static enum status prepare_resume(struct round_change *change, struct round_reader *r, struct graph *graph)
{
    const struct resume_request *request = &change->body.request;
    struct json_writer w = json_writer_on(&change->answer);
    struct resume_plan plan = {.count = 0};
    read_request(change, r);
    if (change->errors.count > 0)
        return STATUS_OK; /* build_change reports them */
    TRY(resume_body_mark_late_successes(&change->body, r));
    enum status status = retry_plan_resume(r, request, change->change.is_dry_run, graph, &plan);
    if (status == STATUS_OK)
        status = check_marks(change, r);
    if (status == STATUS_OK)
        status = check_outputs(change, r);
    if (status == STATUS_OK)
        status = plan_words_add_resume(&change->words, r, &plan, NULL);
    if (status == STATUS_OK && change->change.is_dry_run)
        status = round_write_plan(r, graph, request, &plan, &w);
    else if (status == STATUS_OK)
        round_resume_encode(&r->round, request, &plan, &change->command);
    resume_plan_deinit(&plan);
    return status;
}

/* The rounds whose step this one has superseded take its result, also a cancel. */
static enum status warn_of_superseded(struct round_change *change, struct round_reader *r, uint64_t serial)
{
    char id[ID_TEXT_SIZE];
    struct step_row step;
    struct job_spec spec;
    enum status status = state_get_step(r->view, &r->round.id, serial, &step, r->err);
    if (status || id_is_zero(&step.group) || !id_is_zero(&step.superseded_by) ||
        (status = state_get_spec(r->view, serial, &spec, r->err)) || spec.rules.is_cleanup)
        return or_absent(status);
    struct rows rows = rows_of(r->view, KEY(&superseded_steps_table, serial, &step.group), r->err);
    for (int i = 0; i <= ROUNDS_NAMED_MAX && rows_next_key(&rows); i++) {
        const struct id older = key_id(&rows.key, 2);
        id_format(EXECUTION_ID_PREFIX, &older, id);
        if (i == ROUNDS_NAMED_MAX)
            warnings_add_about(&change->words.warnings, "other_rounds_affected", "", SUBJECT("job", spec.name),
                               "further rounds wait for this run of %s", spec.name);
        else
            warnings_add_about(
                &change->words.warnings, "other_rounds_affected", "", SUBJECT("job", spec.name),
                "round %s waits for this run of %s, so that step is cancelled too; to run it: chronosctl "
                "round retry %s",
                id, spec.name, id);
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status prepare_cancel(struct round_change *change, struct round_reader *r, const struct graph *graph)
{
    TRY(round_check_scope(r, graph));

    enum status status = STATUS_OK;
    round_cancel_encode(&r->round.id, &change->command);
    for (uint32_t i = 0; i < graph->count && !r->round.row.is_cancelled && !status; i++) {
        const struct graph_node *node = graph->nodes[i];
        struct job_spec spec;
        if (node->followed != 0)
            continue; /* it has ended */
        status = state_get_spec(r->view, node->serial, &spec, r->err);
        if (!status && spec.rules.is_cleanup)
            warnings_add_about(&change->words.warnings, "cleanup_continues", "", SUBJECT("job", spec.name),
                               "%s has on: always, so this cancel spares it; a second cancel stops it", spec.name);
        status = status ? or_absent(status) : warn_of_superseded(change, r, node->serial);
    }
    return status;
}

/* A skip starts the steps that gather, so the caller needs the whole parent round in its scope. */
static enum status check_scope_of_parent(const struct round_reader *item)
{
    struct round_reader r = {.view = item->view, .scope = item->scope, .err = item->err};
    TRY(round_read(&r, &item->round.row.parent));

    struct graph graph;
    graph_init(&graph, r.view, r.err);
    enum status status = round_survey(&r, &graph);
    if (status == STATUS_OK)
        status = round_check_scope(&r, &graph);
    graph_deinit(&graph);
    return status;
}

static enum status prepare_skip(struct round_change *change, struct round_reader *r)
{
    const struct fields fields = {.object = change->json, .prefix = "", .errors = &change->errors};
    const char *comment = field_string(&fields, "comment", "");
    if (comment[strspn(comment, " \t\r\n")] == '\0')
        field_refuse(&fields, "comment", "is required: say why the item is left out");
    else if (strlen(comment) > SKIP_COMMENT_MAX)
        field_refuse(&fields, "comment", "has more than %d bytes", SKIP_COMMENT_MAX);
    if (change->errors.count > 0)
        return STATUS_OK; /* build_change reports them */

    if (round_is_item(&r->round.row))
        TRY(check_scope_of_parent(r));
    TRY(state_check_skip(r->view, &r->round, r->err));
    item_skip_encode(&r->round.id, comment, &change->command);
    return STATUS_OK;
}

static enum status prepare_command(struct round_change *change, struct round_reader *r)
{
    if (change->change.type->variant == SKIPS)
        return prepare_skip(change, r);

    struct graph graph;
    graph_init(&graph, r->view, r->err);
    enum status status = round_survey(r, &graph);
    if (status == STATUS_OK && change->change.type->variant == RESUMES)
        status = prepare_resume(change, r, &graph);
    else if (status == STATUS_OK)
        status = prepare_cancel(change, r, &graph);
    graph_deinit(&graph);
    return status;
}

static enum status write_answer(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct round_change *change = data;
    struct round_reader r = {.view = view, .scope = &change->change.caller->scope, .err = err};
    struct json_writer w = json_writer_on(&change->answer);
    (void)unused;
    const enum status status = round_read(&r, &change->round);
    return status == STATUS_OK ? round_write(&r, &w) : status;
}

/* Notes the values and the due time of an item for the audit log, which outlives the item's round. */
static enum status note_item(struct round_change *change, const struct round_reader *r)
{
    struct item_row item;
    const enum status status = state_find_item(r->view, &r->round, &item, r->err);
    if (status != STATUS_OK)
        return or_absent(status);

    values_describe(item.values, false, change->item, sizeof change->item);
    change->scheduled_ms = r->round.row.scheduled_ms;
    return STATUS_OK;
}

static enum status prepare(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct round_change *change = data;
    struct round_reader r = {.view = view, .scope = &change->change.caller->scope, .err = err};
    struct job_spec spec;
    (void)unused;
    change->is_prepared = true;
    const enum status status = round_read(&r, &change->round);
    if (status)
        return status;
    change->round = r.round.id;
    if (state_get_spec(view, (uint64_t)r.round.row.first, &spec, err) == STATUS_OK) {
        change->first.id = spec.id;
        memcpy(change->first.name, spec.name, sizeof spec.name);
    }
    TRY(note_item(change, &r));
    return prepare_command(change, &r);
}

/* --- on the loop --- */

/* Returns the fields of the audit entry: those of the request, and for an item its values and due time. NULL: there are
 * none. The caller frees the result. A field for which memory is lacking is left out. */
static cJSON *audit_fields(const struct round_change *change)
{
    const bool has_request = change->json != NULL && change->change.type->variant != CANCELS;
    if (change->item[0] == '\0')
        return has_request ? cJSON_Duplicate(change->json, true) : NULL;

    char due[TIME_TEXT_SIZE];
    time_format(change->scheduled_ms, due);
    cJSON *fields = has_request ? cJSON_Duplicate(change->json, true) : cJSON_CreateObject();
    (void)cJSON_AddStringToObject(fields, "item", change->item);
    (void)cJSON_AddStringToObject(fields, "scheduled_time", due);
    return fields;
}

static void describe(struct round_change *change)
{
    auto_json cJSON *fields = audit_fields(change);
    const struct audit_side asked = {fields, fields};
    char id[ID_TEXT_SIZE];
    struct audit_target target = {.type = "round", .id = id};
    id_format(EXECUTION_ID_PREFIX, &change->round, id);
    if (change->first.name[0] != '\0') {
        target.job = &change->first.id;
        target.name = change->first.name;
    }
    change_audit(&change->change, &target, NULL, fields != NULL ? &asked : NULL);
}

static enum status build_change(struct change *base, struct state_view *view, struct error *err)
{
    struct round_change *change = (struct round_change *)base;
    (void)view;
    if (!change->is_prepared)
        return change_scan(base, prepare);
    if (change->errors.count > 0) {
        *base->body.errors = change->errors;
        return STATUS_INVALID;
    }
    if (base->is_dry_run) {
        plan_words_append(&change->words, &change->answer);
        change_move_answer(base, &change->answer);
        return STATUS_OK;
    }
    if (change->command.failed)
        return error_set(err, change->command.failed, "the change does not fit one entry of the log");
    buffer_append(base->command, change->command.data, change->command.size);
    describe(change);
    return STATUS_OK;
}

static enum status judge_cancel(struct change *change, struct state_view *view, struct error *err)
{
    (void)view;
    if (change->result.status == STATUS_CONFLICT)
        return error_set(err, STATUS_CONFLICT, "the round has already ended");
    return change_check_result(change, err);
}

static enum status answer_round(struct change *base, struct state_view *view, struct error *err)
{
    struct round_change *change = (struct round_change *)base;
    (void)view;
    (void)err;
    if (change->answer.size == 0 && !change->answer.failed)
        return change_scan(base, write_answer);
    if (base->type->variant == RESUMES)
        plan_words_append(&change->words, &change->answer);
    else if (!warnings_empty(&change->words.warnings))
        warnings_append(&change->words.warnings, &change->answer);
    change_move_answer(base, &change->answer);
    return STATUS_OK;
}

#define ROUND_CHANGE                                                                                                   \
    .read = read_round, .build = build_change, .answer = answer_round,                                                 \
    .refusal = "the round has changed meanwhile; look at it again", .size = sizeof(struct round_change),               \
    .deinit = deinit, .has_own_views = true

static const struct change_type cancel = {
    ROUND_CHANGE,       .action = "round.cancel", .http_status = 200, .applied = judge_cancel,
    .variant = CANCELS, .is_removal = true,
};
static const struct change_type resume = {
    ROUND_CHANGE,
    .action = "round.resume",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("from", "all_items", "include_lost", "mark_done", "outputs", "comment"),
    .http_status = 202,
    .variant = RESUMES,
};
static const struct change_type skip = {
    ROUND_CHANGE,       .action = "round.skip", .fields = CHANGE_NAMES("comment"),
    .needs_body = true, .http_status = 200,     .level = LEVEL_OWED_WORK,
    .variant = SKIPS,
};

const struct route round_change_routes[] = {
    {METHOD_POST, "/api/v1/rounds/:round/cancel", change_handle, ROLE_OPERATOR, &cancel},
    {METHOD_POST, "/api/v1/rounds/:round/resume", change_handle, ROLE_OPERATOR, &resume},
    {METHOD_POST, "/api/v1/rounds/:round/skip", change_handle, ROLE_OPERATOR, &skip},
    {.pattern = NULL},
};
