/* PING: jobs that run elsewhere report by HTTP. Each due time opens a run that no node gets; a ping ends it, or its
 * time runs out (CLOSE, NO_PING). */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/deadlines/apply_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/ping/apply/ping_internal.h"
#include "state/runs/apply/detach.h"
#include "state/runs/apply/runs_internal.h"

/* A client that got no answer sends its ping again. */
enum { PING_REPEAT_MS = 10000 };

static bool is_ending(enum ping_kind kind)
{
    return kind == PING_SUCCESS || kind == PING_FAILED;
}

static void await(const struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    run_move(run, PHASE_BACKOFF, REASON_PING);
    run->next_attempt_ms = a->now_ms + spec->rules.ping_grace_ms;
}

enum status await_ping(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    await(a, spec, run);
    return insert_open(a, run);
}

enum status is_reported_early(struct apply *a, const struct job_spec *spec, int64_t due_time_ms, bool *ret)
{
    struct job_tally tally;
    if (spec->rules.ping_grace_ms == 0)
        return STATUS_OK;
    enum status status = load_tally(a, spec->serial, &tally);
    *ret = !status && tally.reported_due_time_ms == due_time_ms;
    return status;
}

static bool comes_early(const struct ping *ping, const struct job_tally *tally)
{
    return ping->due_time_ms != 0 && ping->due_time_ms != tally->reported_due_time_ms;
}

/* A run that no due time has opened: a manual one, that of the due time that is about to come, or that of a ping within
 * `ping.every`. */
static enum status begin_reported(struct apply *a, const struct ping *ping, const struct job_spec *spec,
                                  struct job_tally *tally, struct job_marks *marks, struct open_run *ret)
{
    bool is_early = comes_early(ping, tally), is_periodic = spec->rules.ping_every_ms > 0;
    *ret = (struct open_run){.execution = ping->execution,
                             .previous = marks->newest,
                             .serial = spec->serial,
                             .job = spec->id,
                             .job_version = spec->version,
                             .trigger = is_early || is_periodic ? TRIGGER_SCHEDULE : TRIGGER_MANUAL,
                             .scheduled_ms = is_early ? ping->due_time_ms : a->wall_ms,
                             .created_ms = a->now_ms};
    memcpy(ret->job_name, spec->name, sizeof ret->job_name);
    memcpy(ret->executor, spec->executor, sizeof ret->executor);
    marks->active++;
    marks->newest = ret->execution;
    await(a, spec, ret);
    enum status status = insert_open(a, ret);
    if (!status)
        status = deadlines_begin(a, spec, ret, (marks->flags & MARKS_HAS_DEPENDENTS) != 0);
    if (status || !is_early)
        return status;
    tally->reported_due_time_ms = ping->due_time_ms;
    return save_tally(a, spec->serial, tally);
}

/* Level 2: adds the ping's text to what came before. `text` holds the bytes until the run is saved. */
static enum status add_report(struct apply *a, const struct ping *ping, struct open_run *run, struct buffer *text)
{
    struct bytes old = run->extras.reported;
    bool needs_end = old.size > 0 && ((const char *)old.data)[old.size - 1] != '\n';
    size_t left = PING_OUTPUT_MAX > old.size + needs_end ? PING_OUTPUT_MAX - old.size - needs_end : 0;
    buffer_append(text, old.data, old.size);
    if (needs_end && left > 0)
        buffer_append_char(text, '\n');
    buffer_append(text, ping->output.data, utf8_cut(ping->output.data, ping->output.size, left));
    if (text->failed)
        return apply_buffer_failed(a, text, "the output of a run");
    run->extras.reported = buffer_bytes(text);
    run->extras.reported_bytes += (int64_t)ping->output_bytes + needs_end;
    return STATUS_OK;
}

static void begin_attempt(const struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    run_move(run, PHASE_RUNNING, REASON_NONE);
    run->attempt = 1;
    run->started_ms = run->attempt_started_ms = a->wall_ms;
    run->next_attempt_ms = spec->timeout_ms > 0 ? a->now_ms + spec->timeout_ms : 0;
}

/* PING_START, PING_LOG: the run stays open. */
static enum status note(struct apply *a, const struct ping *ping, const struct job_spec *spec, struct open_run *run)
{
    struct ping_text text = {.head = {.size = 0}};
    enum status status = STATUS_OK;
    bool begins = ping->kind == PING_START && run->started_ms == 0;
    if (!begins && (ping->kind == PING_START || ping->output.size == 0))
        return STATUS_OK; /* told twice, or nothing */
    if (has_rule(a, RULE_PING_HISTORY)) {
        status = ping_text_add(a, ping, &text, &run->extras);
    } else if (ping->output.size > 0) {
        buffer_init(&text.head, PING_OUTPUT_MAX + 1);
        status = add_report(a, ping, run, &text.head);
    }
    if (begins) {
        begin_attempt(a, spec, run);
        run->extras.ping_rid = ping->rid;
    }
    if (!status)
        status = save_open(a, run);
    ping_text_deinit(&text);
    return status;
}

static void add_output(const struct open_run *run, struct run_end *end)
{
    end->output_head = run->extras.reported;
    end->output_bytes = (uint64_t)run->extras.reported_bytes;
    end->output_tail = run->extras.reported_tail;
    end->output_truncated = end->output_bytes > end->output_head.size + end->output_tail.size;
}

static int64_t said_by(const struct ping *ping)
{
    return (int64_t)ping->kind * 1000 + 1 + ping->exit_code;
}

static int64_t rid_and_result(const struct ping *ping)
{
    return (int64_t)((uint64_t)ping->rid ^ (uint64_t)said_by(ping));
}

/* Keeps what is needed to recognise a repetition of this ping. */
static enum status remember(struct apply *a, const struct ping *ping, const struct open_run *run,
                            struct job_tally *tally)
{
    tally->last_ping_ms = a->now_ms;
    tally->last_ping = said_by(ping);
    if (has_rule(a, RULE_PING_HISTORY))
        tally->last_ping_due_time_ms = run->scheduled_ms;
    if (ping->rid != 0) {
        memmove(tally->ended_rids + 1, tally->ended_rids, sizeof tally->ended_rids - sizeof tally->ended_rids[0]);
        tally->ended_rids[0] = rid_and_result(ping);
    }
    return save_tally(a, run->serial, tally);
}

/* The run's output, with the body of its last ping. `end` borrows from `text`. */
static enum status add_last_output(struct apply *a, const struct ping *ping, struct open_run *run,
                                   struct ping_text *text, struct run_end *end)
{
    enum status status = has_rule(a, RULE_PING_HISTORY) ? ping_text_add(a, ping, text, &run->extras) : STATUS_OK;
    add_output(run, end);
    if (has_rule(a, RULE_PING_HISTORY))
        return status;
    end->output_tail = ping->output;
    end->output_bytes += ping->output_bytes;
    end->output_truncated = end->output_bytes > end->output_head.size + end->output_tail.size;
    return STATUS_OK;
}

static enum status end(struct apply *a, const struct ping *ping, struct job_tally *tally, struct open_run *run,
                       struct job_marks *marks)
{
    bool had_started = run->started_ms != 0;
    enum run_status status = ping->kind == PING_SUCCESS ? RUN_SUCCESS : RUN_FAILED;
    struct attempt_record record = {.attempt = 1,
                                    .started_ms = had_started ? run->started_ms : a->wall_ms,
                                    .completed_ms = a->wall_ms,
                                    .outcome = status,
                                    .exit_code = ping->exit_code,
                                    .status_code = -1};
    if (ping->broken_expectation.size > 0) {
        report_copy_text(ping->broken_expectation, record.error);
        memcpy(record.cause, "expectation", sizeof "expectation");
    }
    run->started_ms = record.started_ms;
    open_run_add_attempt(run, &record);
    struct run_end ended = plain_end(a, status, REASON_NONE);
    if (had_started) /* otherwise its start time is unknown */
        ended.duration_ms = a->wall_ms > record.started_ms ? a->wall_ms - record.started_ms : 0;
    struct ping_text text = {.head = {.size = 0}};
    enum status result = add_last_output(a, ping, run, &text, &ended);
    if (!result)
        result = remember(a, ping, run, tally);
    if (!result)
        result = finish_run(a, run, true, marks, &ended);
    ping_text_deinit(&text);
    return result;
}

/* Among the listed runs: the one that started with the ping's rid, or else the oldest that can still get it. */
static enum status find_by_rid(struct apply *a, const struct ping *ping, uint32_t count, struct id *ret)
{
    enum status found = STATUS_NOT_FOUND;
    for (uint32_t i = 0; i < count; i++) {
        struct open_run run;
        enum status status = need_open(a, &a->state->open_runs[i].execution, &run);
        if (status)
            return status;
        bool is_own = run.extras.ping_rid == ping->rid;
        bool is_free = ping->kind == PING_START ? run.started_ms == 0 : run.extras.ping_rid == 0;
        if (is_own || (is_free && found != STATUS_OK)) {
            *ret = run.execution;
            found = STATUS_OK;
        }
        if (is_own)
            break;
    }
    return found;
}

/* The run that the ping is for; without a rid, the oldest one. */
static enum status find_awaited(struct apply *a, const struct ping *ping, struct open_run *ret)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, ping->serial, &count);
    if (status)
        return status;
    if (count == 0)
        return STATUS_NOT_FOUND;
    struct id execution = a->state->open_runs[0].execution;
    if (ping->rid != 0)
        status = find_by_rid(a, ping, count, &execution);
    return status ? status : need_open(a, &execution, ret);
}

/* --- repetitions. `run`: the one that the ping would end; NULL: none --- */

static int64_t shorter(int64_t a_ms, int64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static bool says_the_same(const struct ping *ping, const struct job_tally *tally)
{
    for (size_t i = 0; i < ENDED_RIDS_KEPT && ping->rid != 0; i++)
        if (tally->ended_rids[i] == rid_and_result(ping))
            return true;
    return ping->rid == 0 && tally->last_ping == said_by(ping);
}

/* The sender has started the run, or somebody has triggered it, since the last ping. */
static bool is_new_work(const struct apply *a, const struct ping *ping, const struct job_tally *tally,
                        const struct open_run *run)
{
    if (ping->rid != 0 && run->extras.ping_rid == ping->rid)
        return true;
    if (run->started_ms != 0 && run->started_ms + (a->now_ms - a->wall_ms) >= tally->last_ping_ms)
        return true;
    return run->trigger != TRIGGER_SCHEDULE && run->trigger != TRIGGER_CATCHUP &&
           run->created_ms >= tally->last_ping_ms;
}

/* At most half the time to the next report, so that a frequent sender does not count as repeating. */
static int64_t repeat_window_ms(const struct ping *ping, const struct job_spec *spec, const struct job_tally *tally,
                                const struct open_run *run)
{
    int64_t window_ms = ping->rid != 0 ? spec->rules.ping_grace_ms : shorter(spec->rules.ping_grace_ms, PING_REPEAT_MS);
    if (spec->rules.ping_every_ms > 0)
        return shorter(window_ms, spec->rules.ping_every_ms / 2);
    bool is_for_due_time = run != NULL ? run->trigger != TRIGGER_MANUAL : comes_early(ping, tally);
    int64_t due_time_ms = run != NULL ? run->scheduled_ms : ping->due_time_ms;
    return is_for_due_time && due_time_ms > tally->last_ping_due_time_ms
               ? shorter(window_ms, (due_time_ms - tally->last_ping_due_time_ms) / 2)
               : window_ms;
}

static bool is_repeat(const struct apply *a, const struct ping *ping, const struct job_spec *spec,
                      const struct job_tally *tally, const struct open_run *run)
{
    int64_t since_ms = a->now_ms - tally->last_ping_ms;
    if (!is_ending(ping->kind) || !says_the_same(ping, tally))
        return false;
    if (!has_rule(a, RULE_PING_HISTORY))
        return run == NULL && since_ms < shorter(spec->rules.ping_grace_ms, PING_REPEAT_MS);
    return (run == NULL || !is_new_work(a, ping, tally, run)) && since_ms < repeat_window_ms(ping, spec, tally, run);
}

/* --- PING --- */

/* Each rid opens a run of its own. */
static bool is_one_too_many(const struct ping *ping, const struct job_spec *spec, const struct job_marks *marks)
{
    return ping->kind == PING_START && ping->rid != 0 && marks->active >= spec->max_concurrent;
}

static enum status take(struct apply *a, const struct ping *ping, const struct job_spec *spec, struct job_marks *marks)
{
    struct job_tally tally;
    struct open_run run;
    enum status status = load_tally(a, spec->serial, &tally);
    if (!status)
        status = find_awaited(a, ping, &run);
    bool has_run = status == STATUS_OK;
    if (!has_run && status != STATUS_NOT_FOUND)
        return status;
    if ((!has_run && ping->kind == PING_LOG) || is_repeat(a, ping, spec, &tally, has_run ? &run : NULL))
        return STATUS_OK; /* it belongs to no run */
    if (!has_run && is_one_too_many(ping, spec, marks))
        return apply_refuse(a, STATUS_TOO_MANY);
    if (!has_run)
        status = begin_reported(a, ping, spec, &tally, marks, &run);
    if (status)
        return status;
    a->result->id = run.execution;
    status = is_ending(ping->kind) ? end(a, ping, &tally, &run, marks) : note(a, ping, spec, &run);
    return status ? status : save_marks(a, spec->serial, marks);
}

enum status apply_ping(struct apply *a)
{
    struct ping ping = take_ping(&a->body);
    struct job_spec spec;
    struct job_marks marks;
    if (!reader_done(&a->body) || !take_ping_fields(&a->own, &ping))
        return apply_malformed(a);
    if (ping.broken_expectation.size > 0) /* only the entries of level 9 have this text */
        ping.kind = PING_FAILED;
    enum status status = load_spec(a, ping.serial, &spec);
    if (status == STATUS_NOT_FOUND || (!status && spec.rules.ping_grace_ms == 0))
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (!status)
        status = need_marks(a, ping.serial, &marks);
    if (status)
        return status;
    bool is_periodic = spec.rules.ping_every_ms > 0;
    if (is_periodic)
        ping.due_time_ms = 0; /* the ping moves that due time */
    status = take(a, &ping, &spec, &marks);
    return status || !is_periodic || !is_ending(ping.kind) ? status : restart_period(a, ping.serial, &marks);
}

/* --- runs that wait for a ping --- */

static bool is_awaited(const struct open_run *run)
{
    return run->node[0] == '\0' &&
           (run->phase == PHASE_RUNNING || (run->phase == PHASE_BACKOFF && run->reason == REASON_PING));
}

static enum status extend(struct apply *a, const struct ping_extension *item)
{
    struct open_run run;
    enum status status = load_open(a, &item->execution, &run);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    if (status || !is_awaited(&run) || run.attempt != item->attempt || run.next_attempt_ms >= item->until_ms) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    run.next_attempt_ms = item->until_ms;
    return save_open(a, &run);
}

enum status apply_ping_extend(struct apply *a)
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !status; i++) {
        struct ping_extension item = take_ping_extension(&a->body);
        status = a->body.failed ? apply_malformed(a) : extend(a, &item);
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}

enum status end_awaited_runs(struct apply *a, uint64_t serial, struct job_marks *marks)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        struct id execution = a->state->open_runs[i].execution;
        struct open_run run;
        status = need_open(a, &execution, &run);
        if (status)
            return status;
        if (!is_awaited(&run))
            continue;
        struct run_end ended = plain_end(a, RUN_CANCELLED, REASON_USER);
        add_output(&run, &ended);
        status = finish_run(a, &run, true, marks, &ended);
    }
    return status;
}

/* A sender in another time zone pings at a time that counts for no due time. `ret` stays empty without a ping. */
static enum status describe_last_ping(struct apply *a, uint64_t serial, char ret[ERROR_TEXT_SIZE])
{
    struct job_tally tally;
    struct job_spec spec;
    TRY(load_tally(a, serial, &tally));
    TRY(load_spec(a, serial, &spec));
    if (tally.last_ping_ms == 0)
        return STATUS_OK;

    char time[TIME_TEXT_SIZE];
    time_format(tally.last_ping_ms - (a->now_ms - a->wall_ms), time);
    (void)snprintf(ret, ERROR_TEXT_SIZE, "no ping came in time; the last ping came at %.10s %.8s UTC%s", time,
                   time + strlen("YYYY-MM-DDT"),
                   spec.rules.ping_every_ms == 0 ? "; if it was meant for this run, check the sender's time zone" : "");
    return STATUS_OK;
}

enum status end_unreported(struct apply *a, struct open_run *run, struct job_marks *marks)
{
    bool had_started = run->started_ms != 0;
    struct run_end ended =
        plain_end(a, had_started ? RUN_TIMEOUT : RUN_FAILED, had_started ? REASON_TIMEOUT : REASON_NO_PING);
    char error[ERROR_TEXT_SIZE] = "";
    if (!had_started && has_rule(a, RULE_CLEAR_ALERTS))
        TRY(or_absent(describe_last_ping(a, run->serial, error)));
    if (error[0] != '\0')
        ended.error = error;
    add_output(run, &ended);
    enum status status = finish_run(a, run, true, marks, &ended);
    return status ? status : save_marks(a, run->serial, marks);
}
