/* What the copies and a node send each other (docs/internals/agents.md, "Autonomous jobs and the inventory"). */
#include "agent/autonomous/copies_internal.h"
#include "lib/base/cleanup.h"
#include "lib/base/time_order.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "exec/agent_protocol/keys.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "state/results/report.h"
#include "state/watched/decline.h"

enum {
    LIVE_WINDOW = 256,                            /* live results without an ACK */
    OLD_WINDOW = PROTOCOL_BACKLOG_WINDOW * 3 / 4, /* the rest is for live ranges */
    LOOK_MAX_MS = 1000,
    FLUSH_MS = 5000, /* without the sync, a restart only repeats some reports */
};

static bool can_send(const struct copies *copies)
{
    return copies->is_linked && copies->host.can_send(copies->host.arg);
}

static void tell(const struct copies *copies, enum protocol_type type, const void *body)
{
    copies->host.send(copies->host.arg, type, body);
}

static bool shares_output(const struct copies *copies, const struct copy *copy)
{
    return copy->line == NULL || copies->host.shares_output(copies->host.arg, line_entry(copy->line).user);
}

/* Jobs and lines share this window of the link. */
static uint32_t backlog_in_flight(const struct copies *copies)
{
    return copies->sent_backlog + (copies->other != NULL ? copies->other->sent_backlog : 0);
}

static uint32_t *window_of(struct copies *copies, const struct due_result *result)
{
    return result->is_live && result->attempt > 0 ? &copies->sent_live : &copies->sent_backlog;
}

void reports_settle(struct copies *copies, struct copy *copy, struct due_result *result)
{
    if (!result->is_sent)
        return;
    --*window_of(copies, result);
    copy->unacknowledged--;
    result->is_sent = false;
    result->flow = (struct output_flow){.sent_bytes = 0};
}

/* All that has no ACK becomes backlog, and is sent again. */
static void unsend(struct copies *copies, struct copy *copy)
{
    copy->has_flow = false;
    copy->has_unsent = copy->result_count > 0;
    for (uint32_t i = 0; i < copy->result_count; i++) {
        reports_settle(copies, copy, &copy->results[i]);
        copy->results[i].is_live = false;
    }
    for (uint32_t i = 0; i < copy->run_count; i++) {
        copy->runs[i].is_start_sent = false;
        copy->runs[i].flow = (struct output_flow){.sent_bytes = 0};
    }
}

void copies_unlink(struct copies *copies)
{
    copies->is_linked = copies->is_listed = false;
    for (uint32_t i = 0; i < copies->count; i++) {
        unsend(copies, copies->items[i]);
        copies->items[i]->is_told = copies->items[i]->is_withheld = false;
    }
}

void copies_relink(struct copies *copies)
{
    copies_unlink(copies);
    copies->is_linked = true;
}

/* --- copies --- */

enum protocol_copy_stage reports_stage(const struct copy *copy, const char **ret_text)
{
    static const enum protocol_copy_stage stages[] = {[KEPT_TO_ADOPT] = PROTOCOL_COPY_ADOPTING,
                                                      [KEPT_ACTIVE] = PROTOCOL_COPY_ACTIVE,
                                                      [KEPT_STOOD_DOWN] = PROTOCOL_COPY_STOOD_DOWN,
                                                      [KEPT_FAILED] = PROTOCOL_COPY_FAILED,
                                                      [KEPT_DROPPED] = PROTOCOL_COPY_DROPPED};
    const bool is_dropped = copy->kept.stage == KEPT_DROPPED;
    *ret_text = copy->kept.text;
    if (is_dropped ? copy->awaits_runs : copy->kept.order != KEPT_STAY)
        return PROTOCOL_COPY_DROPPING;
    if (copy->refused_stamp == 0 && (is_dropped || copy->timetable.schedule != NULL))
        return copy->kept.has_left && !is_dropped ? PROTOCOL_COPY_STOOD_DOWN : stages[copy->kept.stage];
    *ret_text = copy->problem;
    return PROTOCOL_COPY_FAILED;
}

static bool has_results(const struct copy *copy)
{
    return copy->run_count + copy->result_count > 0;
}

static void tell_copy(const struct copies *copies, struct copy *copy)
{
    const char *text;
    struct protocol_copy message = {.job = copy->kept.id,
                                    .stamp = copy->refused_stamp != 0 ? copy->refused_stamp : copy->stamp,
                                    .version = copy->version,
                                    .changed_ms = copy->updated_ms,
                                    .stage = reports_stage(copy, &text),
                                    .last_due_ms = copy->mark_ms,
                                    .has_results = copy->kept.stage == KEPT_DROPPED && has_results(copy),
                                    .is_adopted = copy->kept.is_adopted,
                                    .start_after_ms = copy->start_after_ms};
    message.has_left = copy->kept.has_left;
    message.runs_once = copy->kept.is_adopted && copy->kept.job != NULL && !copy->kept.job->spec.rules.is_autonomous;
    if (copy->line != NULL) {
        message.entry = (struct bytes){copy->line->entry, copy->line->size};
        message.former = copy->line->former;
        message.is_from_takeover = copy->line->is_from_takeover;
        message.has_left = copy->line->is_deleted && copy->kept.stage == KEPT_DROPPED;
    }
    TEXT_COPY(message.zone, copy->kept.zone);
    TEXT_COPY(message.name, copy->name);
    TEXT_COPY(message.text, utf8_valid(text, strlen(text), NULL) ? text : "see `chronos agent status`");
    text_make_printable(message.text);
    tell(copies, PROTOCOL_COPY, &message);
    copy->is_told = true;
}

/* False: some wait for room. */
static bool tell_each(const struct copies *copies)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        if (copies->items[i]->is_told)
            continue;
        if (!can_send(copies))
            return false;
        tell_copy(copies, copies->items[i]);
    }
    return true;
}

/* Likewise. The list of jobs ends the listing of both. */
static bool tell_copies(struct copies *copies)
{
    const struct copies *other = copies->other;
    if (!tell_each(copies))
        return false;
    if (copies->has_lines)
        return copies->is_listed = other->is_listed;
    if (!copies->is_listed && other != NULL && other->is_linked && !tell_each(other))
        return false;
    if (!copies->is_listed)
        tell(copies, PROTOCOL_LISTED, NULL);
    return copies->is_listed = true;
}

/* --- results --- */

static void tell_range(struct copies *copies, const struct copy *copy, struct due_result *result, bool has_more)
{
    const bool is_mixed = result->outcome == RUN_PENDING;
    result->number = copies->last_number = copies->last_number % UINT32_MAX + 1;
    tell(copies, PROTOCOL_RANGE,
         &(struct protocol_range){.job = copy->kept.id,
                                  .number = result->number,
                                  .first_ms = result->first_ms,
                                  .last_ms = result->last_ms,
                                  .count = result->count,
                                  .outcome = result->outcome,
                                  .reason = result->reason,
                                  .has_more = has_more,
                                  .after_ms = result->after_ms,
                                  .job_version = result->version,
                                  .failed = is_mixed ? result->failed : 0,
                                  .skipped = is_mixed ? result->skipped : 0});
}

/* The supervisor has withheld the output, unless agent.yaml has changed since the start. */
static void withhold_output(const struct copies *copies, const struct copy *copy, struct protocol_report *message)
{
    struct run_report *report = &message->report;
    const bool is_withheld = report->output_bytes > 0 && report->output_head.size + report->output_tail.size == 0;
    message->keeps_output = copy->line != NULL && (is_withheld || !shares_output(copies, copy));
    if (!message->keeps_output)
        return;
    message->stream_bytes = 0;
    report->output_head = report->output_tail = (struct bytes){NULL, 0};
    memset(report->output_digest, 0, sizeof report->output_digest);
    report->warning.lines_hash = report->warning.output_hash = 0;

    /* The cluster learns that there were error words, but gets no hash with which it could guess the lines. */
    struct error_lines *lines = &report->warning.error_lines;
    *lines = (struct error_lines){lines->beyond_kind != 0, lines->beyond_id != 0};
}

static void tell_attempt(const struct copies *copies, const struct copy *copy, struct due_result *result, bool has_more)
{
    static const char dropped[] = "the host has dropped the message and output of this run, for lack of space";
    struct buffer memory;
    if (result->told_boot_ms == 0)
        result->told_boot_ms = copies->now_boot_ms;
    struct protocol_report message = {
        .report = {.execution = due_run_id(&copy->kept.id, result->first_ms),
                   .attempt = result->attempt,
                   .kind = REPORT_FINISHED,
                   .started_ms = result->started_ms,
                   .duration_ms = result->duration_ms,
                   .outcome = result->outcome,
                   .reason = result->reason,
                   .exit_code = result->exit_code,
                   .error = {dropped, result->outcome != RUN_SUCCESS ? sizeof dropped - 1 : 0}},
        .waited_ms = copies->now_boot_ms - result->told_boot_ms,
        .job = copy->kept.id,
        .due_ms = result->first_ms,
        .after_ms = result->after_ms,
        .job_version = result->version,
        .retry_at_ms = result->retry_at_ms,
        .is_catchup = result->is_catchup,
        .is_backlog = !result->is_live,
        .has_more = has_more};
    if (result->reason == REASON_DECLINED) {
        message.report.reason = REASON_SKIPS_REST;
        message.report.cause = (struct bytes){WATCHED_CAUSE_DECLINED, strlen(WATCHED_CAUSE_DECLINED)};
    }
    (void)details_read(copies, result, &memory, &message);
    withhold_output(copies, copy, &message);
    tell(copies, PROTOCOL_REPORT, &message);
    buffer_deinit(&memory);
}

static bool has_window(const struct copies *copies, const struct due_result *result)
{
    if (!result->is_live)
        return backlog_in_flight(copies) < OLD_WINDOW;
    return result->attempt > 0 ? copies->sent_live < LIVE_WINDOW : backlog_in_flight(copies) < PROTOCOL_BACKLOG_WINDOW;
}

/* An attempt that a retry follows ends no due time, so it is nothing that a node should wait for. */
static bool has_more_after(const struct copy *copy, uint32_t index)
{
    while (++index < copy->result_count)
        if (!copy->results[index].is_sent && copy->results[index].count > 0)
            return true;
    return false;
}

static void tell_results(struct copies *copies, struct copy *copy, bool is_live)
{
    if (copy->is_withheld)
        return;
    for (uint32_t i = 0; i < copy->result_count; i++) {
        struct due_result *result = &copy->results[i];
        if (result->is_sent)
            continue;
        if ((is_live && !result->is_live) || !has_window(copies, result) || !can_send(copies))
            return;
        if (result->attempt > 0)
            tell_attempt(copies, copy, result, has_more_after(copy, i));
        else
            tell_range(copies, copy, result, has_more_after(copy, i));
        result->is_sent = true;
        ++*window_of(copies, result);
        copy->unacknowledged++;
    }
    copy->has_unsent = false;
}

/* --- attempts that run, and output --- */

/* An empty piece ends the flow: the node stops waiting, and stores what it has. */
static void send_piece(const struct copies *copies, struct protocol_attempt attempt, struct output_flow *flow,
                       struct buffer *piece)
{
    if (piece->size > 0)
        tell(copies, PROTOCOL_OUTPUT, &(struct protocol_output){attempt, flow->sent_bytes, buffer_bytes(piece)});
    else
        flow->wanted_bytes = flow->sent_bytes;
    flow->sent_bytes += piece->size;
    buffer_deinit(piece);
}

/* Sends one piece of the recent output, if there is a new one, and then sets the time of the next look. */
static void send_recent(struct copies *copies, struct protocol_attempt attempt, struct due_run *run)
{
    auto_buffer struct buffer piece = {.limit = PROTOCOL_OUTPUT_PIECE_MAX};
    const uint64_t end = supervisor_read_recent(runs_slot(copies, run->slot), &attempt.run, attempt.number,
                                                run->flow.sent_position, piece.limit, &piece);
    if (piece.size == 0)
        return;

    tell(copies, PROTOCOL_RECENT, &(struct protocol_output){attempt, end - piece.size, buffer_bytes(&piece)});
    run->flow.sent_position = end;

    const int64_t now_ms = copies->now_boot_ms;
    const int64_t turn_ms = recent_pace_count(&copies->pace, now_ms, piece.size, RECENT_BYTES_PER_MS_ON_HOST);
    run->look_every_ms = SUPERVISOR_OUTPUT_EVERY_MS;
    run->look_boot_ms = later(now_ms + SUPERVISOR_OUTPUT_EVERY_MS, turn_ms);
}

static void look_at(struct copies *copies, const struct copy *copy, struct due_run *run)
{
    const struct id execution = due_run_id(&copy->kept.id, run->due_ms);
    struct supervisor_state state;
    supervisor_look(runs_slot(copies, run->slot), &execution, run->attempt, &state);
    run->look_every_ms = time_min(run->look_every_ms * 2, LOOK_MAX_MS);
    if (state.stage == SUPERVISOR_RUNNING && !run->is_start_sent) {
        tell(copies, PROTOCOL_REPORT,
             &(struct protocol_report){.report = state.report,
                                       .job = copy->kept.id,
                                       .due_ms = run->due_ms,
                                       .job_version = run->version,
                                       .is_catchup = run->is_catchup});
        run->is_start_sent = true;
    }
    if (state.stage == SUPERVISOR_RUNNING && state.output_size > run->flow.wanted_bytes &&
        shares_output(copies, copy)) {
        run->flow.wanted_bytes = state.output_size;
        run->look_every_ms = SUPERVISOR_OUTPUT_EVERY_MS;
    }
    run->look_boot_ms = copies->now_boot_ms + run->look_every_ms;

    const bool has_sent_text = run->flow.sent_bytes > 0 && run->flow.sent_bytes >= state.output_size;
    if (state.stage == SUPERVISOR_RUNNING && has_sent_text && shares_output(copies, copy))
        send_recent(copies, (struct protocol_attempt){execution, run->attempt}, run);
}

/* Returns when the attempt needs another look. */
static int64_t follow(struct copies *copies, const struct copy *copy, struct due_run *run)
{
    struct buffer piece;
    struct error ignored; /* the piece is empty */
    if (copies->now_boot_ms >= run->look_boot_ms)
        look_at(copies, copy, run);
    if (run->flow.sent_bytes >= run->flow.wanted_bytes)
        return run->look_boot_ms;
    const int64_t size = time_min((int64_t)(run->flow.wanted_bytes - run->flow.sent_bytes), PROTOCOL_OUTPUT_PIECE_MAX);
    buffer_init(&piece, PROTOCOL_OUTPUT_PIECE_MAX);
    if (supervisor_read_output(runs_slot(copies, run->slot), run->flow.sent_bytes, (size_t)size, &piece, &ignored) !=
        STATUS_OK)
        buffer_clear(&piece);
    send_piece(copies, (struct protocol_attempt){due_run_id(&copy->kept.id, run->due_ms), run->attempt}, &run->flow,
               &piece);
    return 0;
}

static void resend_output(const struct copies *copies, struct copy *copy)
{
    copy->has_flow = false;
    for (uint32_t i = 0; i < copy->result_count; i++) {
        struct due_result *result = &copy->results[i];
        struct buffer piece;
        if (result->flow.sent_bytes >= result->flow.wanted_bytes)
            continue;
        copy->has_flow = true;
        if (!can_send(copies))
            return;
        buffer_init(&piece, PROTOCOL_OUTPUT_PIECE_MAX);
        details_read_output(copies, result, result->flow.sent_bytes, &piece);
        send_piece(copies, (struct protocol_attempt){due_run_id(&copy->kept.id, result->first_ms), result->attempt},
                   &result->flow, &piece);
    }
}

/* Live results go first, then output, then the backlog. Without room, the uplink wakes the loop when it can write. */
int64_t reports_work(struct copies *copies)
{
    int64_t next_ms = INT64_MAX;
    if (!can_send(copies) || !tell_copies(copies))
        return next_ms;
    for (uint32_t i = 0; i < copies->count; i++)
        if (copies->items[i]->has_unsent)
            tell_results(copies, copies->items[i], true);
    for (uint32_t i = 0; i < copies->count && can_send(copies); i++) {
        struct copy *copy = copies->items[i];
        for (uint32_t k = 0; k < copy->run_count && !copy->is_withheld && can_send(copies); k++)
            if (copy->runs[k].phase == DUE_RUNNING)
                next_ms = time_min(next_ms, follow(copies, copy, &copy->runs[k]));
        if (copy->has_flow)
            resend_output(copies, copy);
        next_ms = copy->has_flow ? 0 : next_ms;
    }
    for (uint32_t i = 0; i < copies->count && backlog_in_flight(copies) < OLD_WINDOW; i++)
        if (copies->items[i]->has_unsent)
            tell_results(copies, copies->items[i], false);
    return can_send(copies) ? next_ms : INT64_MAX;
}

/* --- the messages of a node --- */

static bool is_run_of(const struct copy *copy, int64_t due_ms, const struct id *run)
{
    if (due_ms != id_time_ms(run))
        return false;
    const struct id execution = due_run_id(&copy->kept.id, due_ms);
    return id_compare(&execution, run) == 0;
}

static bool is_named_by(const struct copy *copy, const struct due_result *result,
                        const struct protocol_attempt *attempt)
{
    if (result->attempt == 0)
        return result->number == attempt->number && id_compare(&copy->kept.id, &attempt->run) == 0;
    return result->attempt == attempt->number && is_run_of(copy, result->first_ms, &attempt->run);
}

/* NULL: no result that was sent has this name. */
static struct copy *find_sent(const struct copies *copies, const struct protocol_attempt *attempt, uint32_t *ret_index)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        for (uint32_t k = 0; copy->unacknowledged > 0 && k < copy->result_count; k++) {
            if (copy->results[k].is_sent && is_named_by(copy, &copy->results[k], attempt)) {
                *ret_index = k;
                return copy;
            }
        }
    }
    return NULL;
}

static void take_ack(struct copies *copies, const struct protocol_attempt *attempt)
{
    uint32_t index;
    struct copy *copy = find_sent(copies, attempt, &index);
    if (copy == NULL)
        return;
    do /* equal lines can have several results for one run */
        backlog_remove(copies, copy, index);
    while (copy->line != NULL && find_sent(copies, attempt, &index) == copy);
    copy->is_dirty = true;
    if (copies->flush_boot_ms == 0)
        copies->flush_boot_ms = copies->now_boot_ms + FLUSH_MS;
    if (copy->kept.stage == KEPT_DROPPED && !has_results(copy))
        copy->is_told = false;
}

static void take_resend(const struct copies *copies, const struct protocol_output *from)
{
    uint32_t index;
    struct copy *copy = find_sent(copies, &from->attempt, &index);
    if (copy == NULL || !shares_output(copies, copy))
        return;
    copy->results[index].flow = (struct output_flow){.sent_bytes = from->offset, .wanted_bytes = UINT64_MAX};
    copy->has_flow = true;
}

static void take_cancel(struct copies *copies, const struct protocol_cancel *cancel)
{
    const enum reason reason = cancel->reason != 0 && cancel->reason < REASON_COUNT ? cancel->reason : REASON_USER;
    for (uint32_t i = 0; i < copies->count && reason != REASON_NODE_LOSS; i++)
        for (uint32_t k = copies->items[i]->run_count; k-- > 0;)
            if (is_run_of(copies->items[i], copies->items[i]->runs[k].due_ms, &cancel->attempt.run))
                runs_cancel(copies, copies->items[i], k, reason);
}

static struct kept_copy *take_job(struct copies *copies, const struct protocol_order *order)
{
    struct copy *copy;
    struct error err;
    const enum status status = copies_put(copies, order, &copy, &err);
    if (copy != NULL)
        copy->is_told = copy->is_withheld = false;
    if (status == STATUS_OK && copy != NULL) {
        LOG_INFO("autonomous job stored", LOG_STRING("job", copy->name), LOG_U64("version", copy->version));
        return &copy->kept;
    }
    LOG_ERROR("cannot take an autonomous job; the node sends it again", LOG_ERROR_FIELD(&err));
    if (copy != NULL) {
        copy->refused_stamp = order->stamp;
        copy_set_text(&copy->problem, err.message);
        return NULL;
    }
    struct protocol_copy message = {.job = order->job, .stamp = order->stamp, .stage = PROTOCOL_COPY_FAILED};
    TEXT_COPY(message.text, err.message);
    text_make_printable(message.text);
    tell(copies, PROTOCOL_COPY, &message);
    return NULL;
}

static void take_drop(struct copies *copies, const struct protocol_order *order)
{
    struct copy *copy = (struct copy *)copies_find(copies, &order->job);
    if (copy == NULL) {
        tell(copies, PROTOCOL_COPY, &(struct protocol_copy){.job = order->job, .stage = PROTOCOL_COPY_DROPPED});
        return;
    }
    copy->is_told = copy->is_withheld = false;
    copy->refused_stamp = 0;
    copy_order(copies, &copy->kept, order->keeps_line ? KEPT_DROP_KEEP_COMMENT : KEPT_DROP_RESTORE_LINE);
}

static void take_keep(struct copies *copies, const struct id *job)
{
    struct copy *copy = (struct copy *)copies_find(copies, job);
    if (copy == NULL)
        return;
    unsend(copies, copy);
    copy->is_withheld = true;
}

static void take_forget(struct copies *copies, const struct id *job)
{
    struct copy *copy = (struct copy *)copies_find(copies, job);
    if (copy != NULL && !has_results(copy))
        (void)copy_forget(copies, &copy->kept);
}

static void take_ask(const struct copies *copies, const struct protocol_piece *asked)
{
    const struct kept_copy *kept = copies_find(copies, &asked->job);
    struct protocol_piece piece = {.job = asked->job};
    struct buffer whole;
    buffer_init(&whole, JOB_COPY_MAX);
    if (kept != NULL && kept->job != NULL) {
        put_i64(&whole, kept->job->spec.anchor_ms);
        put_u8(&whole, kept->job->spec.enabled);
        buffer_append(&whole, kept->job->document.data, kept->job->document.size);
    }
    if (whole.size > 0 && !whole.failed) {
        piece.size = (uint32_t)whole.size;
        piece.offset = asked->offset < piece.size ? asked->offset : piece.size;
        piece.data =
            (struct bytes){whole.data + piece.offset, (size_t)time_min(piece.size - piece.offset, PROTOCOL_PIECE_MAX)};
        protocol_digest(whole.data, whole.size, piece.digest);
    }
    tell(copies, PROTOCOL_PIECE, &piece);
    buffer_erase(&whole);
}

struct kept_copy *copies_take(struct copies *copies, const struct protocol_message *message)
{
    copies_read_clocks(copies);
    if (copies->has_lines && message->type != PROTOCOL_ACK && message->type != PROTOCOL_RESEND &&
        message->type != PROTOCOL_FORGET)
        return NULL;
    if (message->type == PROTOCOL_JOB)
        return take_job(copies, &message->order);
    if (message->type == PROTOCOL_DROP)
        take_drop(copies, &message->order);
    else if (message->type == PROTOCOL_KEEP)
        take_keep(copies, &message->order.job);
    else if (message->type == PROTOCOL_FORGET)
        take_forget(copies, &message->order.job);
    else if (message->type == PROTOCOL_COMPARED)
        copies->awaits_orders = false;
    else if (message->type == PROTOCOL_ACK)
        take_ack(copies, &message->ack);
    else if (message->type == PROTOCOL_RESEND)
        take_resend(copies, &message->output);
    else if (message->type == PROTOCOL_CANCEL)
        take_cancel(copies, &message->cancel);
    else if (message->type == PROTOCOL_ASK && !id_is_zero(&message->piece.job))
        take_ask(copies, &message->piece);
    return NULL;
}
