/* Takes a change through its steps. Each path ends the operation exactly once, with an answer. */
#include "node/api/request/change.h"

#include <assert.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/change_internal.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/etag.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/plan_part.h"
#include "node/api/request/route.h"
#include "node/views/affected/find.h"
#include "state/level.h"

enum { NS_PER_MS = 1000000 };

static void attempt(struct change *change);
static void attempt_operation(struct operation *operation);
static void attempt_later(struct change *change);

struct waiter change_waiter(struct change *change, operation_step step)
{
    change->operation->step = step;
    return (struct waiter){operation_outcome, change->api, operation_token(change->operation)};
}

/* --- calling a step --- */

/* Both are large, and most requests never use the rest. */
static void clear_errors(struct field_errors *errors, struct error *err)
{
    errors->count = 0;
    errors->is_of_state = false;
    err->message[0] = '\0';
    cause_init(&err->cause, "", NO_SUBJECT);
    err->field[0] = '\0';
}

/* Returns the code for the client, which `err` then has too. */
static enum status merge_errors(enum status status, const struct field_errors *errors, struct error *err)
{
    if (errors->count > 0 && (status == STATUS_OK || err->message[0] != '\0'))
        status = STATUS_INVALID;
    err->code = status;
    return status;
}

static enum status call_step(struct change *change, change_step step, struct error *err)
{
    struct state_view view;
    if (change->type->has_own_views)
        return step(change, NULL, err);
    enum status status = state_view_begin(change_state(change), &view, err);
    if (status)
        return status;
    status = step(change, &view, err);
    state_view_end(&view);
    return status;
}

enum status change_defer(struct change *change, void (*then)(struct change *change))
{
    change->is_deferred = true;
    change->then = then;
    return STATUS_BUSY;
}

/* The change may have ended afterwards. */
static void run_deferred(struct change *change)
{
    change->is_deferred = false;
    if (change->then != NULL)
        change->then(change);
}

/* --- refusals --- */

static void on_confirmed(struct operation *operation, const struct outcome *outcome)
{
    struct change *change = operation->data;
    struct error err;
    if (operation_check(outcome, "", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    change->is_confirmed = true;
    change->shares_index = 0;
    attempt(change);
}

void change_confirm(struct change *change)
{
    struct error err;
    if (cluster_read_index(change->api->config.cluster, change_waiter(change, on_confirmed), &err) != STATUS_OK)
        operation_refuse(change->operation, &err);
}

enum status change_final(struct change *change, enum status status)
{
    change->is_final = true;
    return status;
}

/* The state may lag, even on a node that believes it is the leader. With a key, it may also lack the first request. */
void change_refuse(struct change *change, const struct error *err, const struct field_errors *errors)
{
    const bool depends_on_state = (!change->is_final || change->has_key) && status_http(err->code) < 500;
    if (depends_on_state && !change->is_confirmed)
        change_confirm(change);
    else if (errors != NULL && errors->count > 0)
        operation_refuse_fields(change->operation, err->code, errors);
    else
        operation_refuse(change->operation, err);
}

/* --- the answer --- */

static void add_header(struct change *change, const char *text)
{
    const size_t size = strlen(change->headers), added = strlen(text);
    assert(size + added < CHANGE_HEADERS_SIZE);
    memcpy(change->headers + size, text, added + 1);
}

void change_set_etag(struct change *change, uint32_t version)
{
    char etag[ETAG_HEADER_SIZE];
    etag_header(version, etag);
    add_header(change, etag);
}

void change_set_location(struct change *change, const char *collection, const char *name)
{
    char line[CHANGE_HEADERS_SIZE];
    assert(strlen(collection) + strlen(name) < sizeof line / 2);
    char *at = stpcpy(line, "Location: /api/v1/");
    at = stpcpy(at, collection);
    at = stpcpy(at, "/");
    at = stpcpy(at, name);
    (void)stpcpy(at, "\r\n");
    add_header(change, line);
}

void change_move_answer(struct change *change, struct buffer *text)
{
    const struct buffer empty = *change->out;
    *change->out = *text;
    *text = empty;
}

static void send_answer(struct change *change)
{
    struct operation *operation = change->operation;
    struct buffer *body = change->out;
    if (change->secret != NULL)
        add_header(change, "Cache-Control: no-store\r\n");
    if (change->is_replay)
        add_header(change, "Idempotency-Replayed: true\r\n");
    const bool sends_dropped = change->type->answer == NULL && change->lists_dropped;
    if (sends_dropped) {
        change->http_status = 200;
        struct json_writer w = json_writer_on(body);
        json_object_begin(&w);
        warnings_write(&change->warnings, "", &w);
        json_object_end(&w);
    }
    if (change->type->answer == NULL && !sends_dropped)
        answer_empty(change->api, operation->token, change->http_status, change->headers);
    else if (body->size < SCRATCH_KEPT_MAX)
        answer_json_copied(change->api, operation->token, change->http_status, body, change->headers);
    else
        answer_json(change->api, operation->token, change->http_status, body, change->headers);
    operation_end(operation);
}

/* `status` and `err`: of a scan that the answer has asked for. */
static void answer_after(struct change *change, enum status status, struct error *err)
{
    char headers[CHANGE_HEADERS_SIZE];
    headers[0] = '\0';
    change->headers = headers;
    change->out = api_scratch(change->api, API_ANSWER_MAX);
    change->is_answering = true;
    if (status == STATUS_OK && change->type->answer != NULL)
        status = call_step(change, change->type->answer, err);
    if (change->is_deferred) {
        run_deferred(change);
        return;
    }
    if (status == STATUS_NOT_FOUND && change->is_replay) { /* deleted since the first answer */
        buffer_clear(change->out);
        buffer_append_string(change->out, "{}");
        status = STATUS_OK;
    }
    if (status == STATUS_OK && change->out->failed)
        status = error_set(err, change->out->failed, "it does not fit into memory");
    if (status == STATUS_OK) {
        send_answer(change);
        return;
    }
    err->code = STATUS_INTERNAL; /* a 503 or 404 would wrongly say that the change was not made */
    (void)error_wrap(err, "the change was made, but cannot be shown"); /* the next line sends it */
    operation_refuse(change->operation, err);
}

static void answer(struct change *change)
{
    struct error err;
    answer_after(change, STATUS_OK, &err);
}

/* A secret that `build` has made is not the stored one, and the stored one is for the first answer only. */
static void answer_replay(struct change *change, struct id resource, int http_status)
{
    change->is_replay = true;
    change->result = (struct apply_result){.id = resource};
    change->http_status = http_status;
    change_drop_secret(change);
    answer(change);
}

/* --- the command --- */

static enum status propose(struct change *change, operation_step step, struct error *err)
{
    const bool is_report = change->has_met_full_disk || (change->match.route->flags & ROUTE_WHILE_DRAINING) != 0;
    const enum proposal_class class = is_report ? PROPOSE_REPORT : PROPOSE_CLIENT;
    if (change->part != NULL && change->part->source.source[0] != '\0' && change->request.method != METHOD_DELETE &&
        !change->command->failed)
        source_add_field(change->command, &change->part->source);
    if (change->part != NULL && change->part->deployment != NULL)
        deployment_add_field(change->command, change->part->deployment);
    if (change->has_key && !change->is_partial) {
        change->key.http_status = (uint16_t)change->http_status;
        command_add_idempotency(change->command, &change->key);
    }
    if (change->command->failed)
        return error_set(err, change->command->failed, "the change does not fit one entry of the log");
    change->operation->origin.audit = change->audit;
    change->operation->step = step;
    return operation_propose(change->operation, class, buffer_bytes(change->command), err);
}

static void on_key_stored(struct operation *operation, const struct outcome *outcome)
{
    (void)outcome; /* the change is made, also if the key is lost */
    answer(operation->data);
}

/* If only partial commands have taken effect, or none was needed, an entry of its own stores the key. */
static void finish(struct change *change)
{
    struct error ignored; /* as in on_key_stored */
    if (change->owes_key) {
        change->command = api_scratch(change->api, ENTRY_SIZE_MAX);
        change->audit = (struct audit_entry){.action = {NULL, 0}};
        change->is_partial = false;
        noop_encode(change->command);
        if (propose(change, on_key_stored, &ignored) == STATUS_OK)
            return;
    }
    answer(change);
}

enum status change_check_result(const struct change *change, struct error *err)
{
    enum status status = change->result.status;
    if (status == STATUS_OK)
        return STATUS_OK;
    const bool is_unasked_mismatch = status == STATUS_VERSION_MISMATCH && !change_names_version(change);
    if (status == STATUS_STALE || status == STATUS_EXISTS || is_unasked_mismatch)
        status = STATUS_CONFLICT;
    return error_set(err, status, "%s", change->type->refusal);
}

static enum status judge_result(struct change *change, struct error *err)
{
    const enum status status = change->result.status;
    if (status == STATUS_IDEMPOTENCY_KEYS_FULL && principal_is_hook(change->key.principal))
        return error_set(
            err, status,
            "too many delivery ids are stored: at most %d of one hook, for %d hours each, and only while the cluster has fewer than %d idempotency keys",
            HOOK_DELIVERIES_MAX, HOOK_DELIVERY_KEPT_HOURS, IDEMPOTENCY_ROWS_MAX / 2);
    if (status == STATUS_IDEMPOTENCY_KEY_REUSED || status == STATUS_IDEMPOTENCY_KEYS_FULL)
        return idempotency_refused(status, err);
    if (status == STATUS_CANCELLED && change->part != NULL)
        return error_set(err, STATUS_CONFLICT, PLAN_LOST_LOCK);
    if (status == STATUS_OK)
        change->owes_key = change->has_key && change->is_partial;
    if (change->type->applied != NULL)
        return call_step(change, change->type->applied, err);
    return change_check_result(change, err);
}

/* True: the change may free space, and is built again in a form that this refusal does not meet. It does not begin as a
 * report, because a report has no deadline. */
static bool insist(struct change *change, enum status refusal)
{
    const bool is_removal = change_is_removal(change);
    if (!is_removal && !change->ignores_full_disk)
        return false;
    if (refusal == STATUS_DISK_FULL && !change->has_met_full_disk)
        change->has_met_full_disk = true;
    else if (refusal == STATUS_IDEMPOTENCY_KEYS_FULL && change->has_key && is_removal)
        change->has_key = change->owes_key = false;
    else
        return false;
    attempt(change);
    return true;
}

/* Responds that the cluster has not accepted the command. */
static void refuse_proposal(struct change *change, struct error *err)
{
    if (err->code == STATUS_DISK_FULL && change->type->full_disk_advice != NULL)
        (void)error_advise(err, "%s", change->type->full_disk_advice);
    operation_refuse(change->operation, err);
}

static void on_applied(struct operation *operation, const struct outcome *outcome)
{
    struct change *change = operation->data;
    struct error err;
    const enum status refusal = outcome->status != STATUS_OK ? outcome->status : outcome->result.status;
    change_end_uses(change, refusal == STATUS_OK || refusal == STATUS_OUTCOME_UNKNOWN ? share_spend : share_release);
    if (insist(change, refusal))
        return;
    if (outcome->status != STATUS_OK) {
        (void)error_set(&err, outcome->status, "%s", outcome->message);
        refuse_proposal(change, &err);
        return;
    }
    if (outcome->result.replayed_status != 0) {
        answer_replay(change, outcome->result.id, outcome->result.replayed_status);
        return;
    }
    change->result = outcome->result;
    const enum status status = judge_result(change, &err);
    if (change->is_deferred)
        run_deferred(change);
    else if (status)
        operation_refuse(operation, &err);
    else
        finish(change);
}

void change_audit(struct change *change, const struct audit_target *target, const struct audit_side *before,
                  const struct audit_side *after)
{
    change->audit = audit_describe(change->api, change->action, target, before, after);
}

void change_audit_texts(struct change *change, const struct audit_target *target, const struct buffer *before,
                        const struct buffer *after)
{
    const struct bytes same = {NULL, 0};
    struct audit_side old = {NULL, NULL}, new = {NULL, NULL};
    if (before != NULL)
        old = audit_side_of_text(buffer_bytes(before), same);
    if (after != NULL)
        new = audit_side_of_text(buffer_bytes(after), same);
    change_audit(change, target, old.stored != NULL ? &old : NULL, new.stored != NULL ? &new : NULL);
    audit_side_deinit(&old);
    audit_side_deinit(&new);
}

void change_audit_new(struct change *change, const struct audit_target *target, struct bytes after)
{
    change->audit = audit_describe_new(change->api, change->action, target, after);
}

/* --- a dry run --- */

void change_disrupts(struct change *change, enum disruption disruption, struct bytes subject)
{
    if (!change->is_dry_run || change->part != NULL)
        return;

    change->disruption = disruption;
    buffer_deinit(&change->disrupted);
    buffer_init(&change->disrupted, ENTRY_SIZE_MAX);
    buffer_append(&change->disrupted, subject.data, subject.size);
}

static enum status add_affected_jobs(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct change *change = data;
    (void)out;
    if (change->disrupted.failed != STATUS_OK)
        return error_no_memory(err);
    return affected_jobs_append(view, change->disruption, buffer_bytes(&change->disrupted), &change->caller->scope,
                                &change->preview, err);
}

static void on_affected_jobs_added(struct operation *operation, enum status status, const struct error *err)
{
    struct change *change = operation->data;
    if (status != STATUS_OK) {
        struct error failure = *err;
        failure.code = status;
        operation_refuse(operation, &failure);
        return;
    }

    answer_json(change->api, operation->token, 200, &change->preview, NULL);
    operation_end(operation);
}

/* Sends what `build` has written to change->out. */
static void answer_dry_run(struct change *change)
{
    struct operation *operation = change->operation;
    if (change->out->size == 0 && change->part == NULL) {
        struct json_writer w = json_writer_on(change->out);
        json_object_begin(&w);
        warnings_write(&change->warnings, "", &w);
        json_object_end(&w);
    }

    if (change->disruption == DISRUPTION_NONE) {
        answer_json(change->api, operation->token, 200, change->out, change->headers);
        operation_end(operation);
        return;
    }

    change->preview = *change->out;
    buffer_init(change->out, API_ANSWER_MAX);
    scan_for(operation, add_affected_jobs, on_affected_jobs_added);
}

/* --- an attempt --- */

/* Returns OK if the feature level that the change needs is in force on this node. Otherwise the change waits until the
 * node has caught up, and is refused if the level is still too low. */
static enum status await_level(struct change *change, struct error *err)
{
    const struct cluster *cluster = change->api->config.cluster;
    const uint32_t level = change->type->level > 0 ? change->type->level : LEVEL_FLOOR;
    if (cluster_feature_level(cluster) >= level)
        return STATUS_OK;

    if (!change->is_confirmed)
        return change_defer(change, change_confirm);
    TRY(feature_level_check_floor(cluster_feature_level(cluster), err));
    return error_set(err, STATUS_CONFLICT, "this request needs feature level %u; upgrade all nodes", level);
}

static void attempt_next_turn(struct change *change)
{
    operation_yield(change->operation, attempt_operation);
}

/* A step that gives up without getting further would do so for ever, so its next try has no budget. */
static enum status build_within_budget(struct change *change, struct error *err)
{
    if (change->lacks_budget)
        return call_step(change, change->type->build, err);
    budget_enter(&change->budget);
    const enum status status = call_step(change, change->type->build, err);
    if (!budget_leave(&change->budget) || change->is_deferred)
        return status;
    change->lacks_budget = !change->budget.has_progress;
    return change_defer(change, attempt_next_turn);
}

static enum status call_build(struct change *change, struct error *err)
{
    change->command = api_scratch(change->api, ENTRY_SIZE_MAX);
    change->audit.action.size = 0;
    warnings_deinit(&change->warnings);
    change->is_final = false;
    change->is_partial = false;
    change->disruption = DISRUPTION_NONE;
    change_end_uses(change, share_release);
    TRY(await_level(change, err));
    enum status status = change_parse_body(change, err);
    if (status == STATUS_OK)
        status = build_within_budget(change, err);
    change_drop_body(change);
    if (status || change->body.errors->count > 0) {
        change->use_count = 0;
        return status;
    }
    status = change_take_uses(change, err);
    return status == STATUS_BUSY ? change_defer(change, attempt_later) : status;
}

static void build_and_propose(struct change *change)
{
    char headers[CHANGE_HEADERS_SIZE];
    struct field_errors errors;
    struct buffer preview;
    struct error err;
    headers[0] = '\0';
    clear_errors(&errors, &err);
    buffer_init(&preview, API_ANSWER_MAX);
    change->body.errors = &errors;
    change->headers = headers;
    change->out = &preview;
    const enum status status = call_build(change, &err);
    if (change->is_deferred) {
        run_deferred(change);
    } else if (merge_errors(status, &errors, &err) != STATUS_OK) {
        change_refuse(change, &err, &errors);
    } else if (change->is_dry_run) {
        answer_dry_run(change);
    } else if (change->command->size == 0 && !change->command->failed) {
        finish(change);
    } else if (propose(change, on_applied, &err) != STATUS_OK && !insist(change, err.code)) {
        refuse_proposal(change, &err);
    }
    buffer_deinit(&preview);
}

/* NOT_FOUND: as far as this node's state knows, no request with this key has taken effect. */
static enum status find_first_request(const struct change *change, struct idempotency_row *ret, struct error *err)
{
    struct state_view view;
    if (!change->has_key)
        return STATUS_NOT_FOUND;
    enum status status = state_view_begin(cluster_state(change->api->config.cluster), &view, err);
    if (status)
        return status;
    status = idempotency_find(&view, &change->key, ret, err);
    state_view_end(&view);
    return status;
}

static void attempt(struct change *change)
{
    struct idempotency_row first;
    struct error err;
    change->now_ms = cluster_wall_ms(change->api->config.cluster);
    const enum status status = find_first_request(change, &first, &err);
    if (status == STATUS_NOT_FOUND)
        build_and_propose(change);
    else if (status == STATUS_OK)
        answer_replay(change, first.resource, first.http_status);
    else
        operation_refuse(change->operation, &err);
}

/* --- further attempts --- */

void change_continue(struct change *change)
{
    attempt(change);
}

void change_continue_answer(struct change *change)
{
    answer(change);
}

/* The time counts too: changes on other nodes take longer than the leader's, and lose most conflicts under load. */
enum status change_count_try(struct change *change, struct error *err)
{
    const uint64_t now_ns = api_monotonic_ns(change->api);
    if (change->tries++ == 0)
        change->tries_until_ns = now_ns + (uint64_t)CHANGE_RETRY_MS * NS_PER_MS;
    if (change->tries <= CHANGE_RETRIES_MAX || now_ns < change->tries_until_ns)
        return STATUS_OK;
    const char *noun = change->type->noun != NULL ? change->type->noun : "state";
    return change_final(change, error_set(err, STATUS_CONFLICT, "others changed the %s during each of %u attempts",
                                          noun, change->tries));
}

static void attempt_operation(struct operation *operation)
{
    attempt(operation->data);
}

static void attempt_later(struct change *change)
{
    operation_retry_later(change->operation, attempt_operation);
}

enum status change_wait(struct change *change, struct error *err)
{
    const enum status status = change_count_try(change, err);
    if (status)
        return status;
    return change_defer(change, attempt_later);
}

enum status change_retry(struct change *change, struct error *err)
{
    const enum status status = change_count_try(change, err);
    if (status)
        return status;
    const bool lags = change->result.index > change->api->applied_index;
    return change_defer(change, lags ? change_confirm : attempt);
}

enum status change_skip(struct change *change, uint32_t version)
{
    if (!change->is_confirmed)
        return change_defer(change, change_confirm);
    buffer_clear(change->command);
    change->use_count = 0;
    change->result = (struct apply_result){.version = version};
    change->owes_key = change->has_key;
    return STATUS_OK;
}

static void on_scanned(struct operation *operation, enum status status, const struct error *err)
{
    struct change *change = operation->data;
    struct error failure = *err;
    failure.code = status;
    if (change->is_answering)
        answer_after(change, status, &failure);
    else if (status)
        change_refuse(change, &failure, NULL);
    else
        attempt(change);
}

static void start_scan(struct change *change)
{
    scan_for(change->operation, change->scan, on_scanned);
}

enum status change_scan(struct change *change, scan_read read)
{
    change->scan = read;
    return change_defer(change, start_scan);
}

static enum status compute_on_pool(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct change *change = data;
    enum status status = change_parse_body(change, err);
    (void)out;
    if (status == STATUS_OK)
        status = change->compute(change, view, NULL, err);
    change_drop_body(change);
    change->is_computed = status == STATUS_OK;
    return status;
}

enum status change_compute(struct change *change, scan_read read, uint64_t version, struct error *err)
{
    const bool is_computed = change->is_computed && change->computed_for == version;
    struct budget budget = {.count = 0};
    struct state_view view;
    change->is_computed = false;
    if (is_computed)
        return STATUS_OK;
    enum status status = state_view_begin(cluster_state(change->api->config.cluster), &view, err);
    if (status)
        return status;
    budget_enter(&budget);
    status = read(change, &view, NULL, err);
    const bool has_given_up = budget_leave(&budget);
    budget_deinit(&budget);
    state_view_end(&view);
    change->compute = read;
    change->computed_for = version;
    return has_given_up ? change_scan(change, compute_on_pool) : status;
}

/* --- the handler --- */

/* False: an answer was sent, or follows. */
static bool read_request(struct change *change, const struct http_request *request)
{
    struct field_errors errors;
    struct error err;
    clear_errors(&errors, &err);
    change->body.errors = &errors;
    const enum status status = change_read(change, request, &err);
    change->body.errors = NULL;
    if (change->is_deferred)
        return false;
    if (merge_errors(status, &errors, &err) == STATUS_OK)
        return true;
    if (errors.count > 0)
        answer_problem(change->api, request->token, request->request_id, err.code, "", &errors);
    else
        answer_error(change->api, request->token, request->request_id, &err);
    return false;
}

void change_handle(void *arg, const struct http_request *request, const struct route_match *match)
{
    const struct change_type *type = match->route->data;
    struct api *api = arg;
    struct error err;
    if (type->build != NULL && !type->is_optimistic && api_confirm(api, request))
        return;
    struct change *change = change_new(api, request, match);
    if (change == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    if (!read_request(change, request)) {
        change_free(change);
        return;
    }
    struct operation *operation = operation_begin(api, request, NULL, change, change_free);
    if (operation == NULL)
        return;
    change->operation = operation;
    change->caller = &operation->caller;
    if (type->perform != NULL)
        type->perform(change);
    else if (change->has_key && idempotency_hold(operation, &change->key, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else
        attempt(change);
}

const struct change_type *change_type_of(const struct route *route)
{
    return route->handle == change_handle ? route->data : NULL;
}

bool change_takes_key(const struct route *route)
{
    const struct change_type *type = change_type_of(route);
    return type != NULL && type->perform == NULL && !type->has_no_key;
}
