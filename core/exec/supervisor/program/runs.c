#include "exec/supervisor/program/runs.h"

#include <stdlib.h>

#include "exec/supervisor/report_record.h"
#include "exec/supervisor/run_files.h"
#include "lib/base/cleanup.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"

enum {
    OUTPUT_EVERY_MS = 100,
    TOLD_PIECE_MAX = 128 << 10,
    TOLD_BYTES_MAX = 256 << 10, /* further output waits in its capture */
};

struct supervised_run {
    struct attempt_watch watch;
    struct start_order order; /* until start() has returned */
    uint64_t told_bytes;      /* of the text of the output */
    uint64_t told_position;   /* in the recent output */
    int64_t recent_ms;        /* when more of that may be sent */
    struct buffer result;     /* a report_record; empty: it has not ended */
    struct saved_run *saved;  /* NULL: it has no files */
    bool is_spawn_untold, is_spawn_noted;
    struct run_list *list; /* NULL: it is forgotten */
    struct supervised_run *previous, *next;
};

/* `list` NULL: it is in none afterwards. */
static void move(struct supervised_run *run, struct run_list *list)
{
    if (run->list != NULL) {
        *(run->previous != NULL ? &run->previous->next : &run->list->first) = run->next;
        *(run->next != NULL ? &run->next->previous : &run->list->last) = run->previous;
    }
    run->list = list;
    if (list == NULL)
        return;

    run->previous = list->last;
    run->next = NULL;
    *(list->last != NULL ? &list->last->next : &list->first) = run;
    list->last = run;
}

void runs_init(struct runs *runs, const struct supervisor_setup *setup, void (*wake)(void *arg), void *arg)
{
    *runs = (struct runs){.clock = watch_clock(),
                          .budget = {.limit_bytes = CAPTURED_TOTAL_MAX},
                          .grace_ms = setup->grace_ms,
                          .lease_grace_ms = setup->lease_grace_ms,
                          .has_node = true,
                          .check_ms = INT64_MAX};
    attempts_init(&runs->attempts, &runs->clock, &runs->budget, (size_t)setup->captured_bytes,
                  (size_t)setup->replicated_bytes, wake, arg);
}

/* --- the end of an attempt --- */

static void save(struct runs *runs, struct supervised_run *run)
{
    struct capture *capture = attempts_capture(&runs->attempts, run->watch.attempt);
    if (capture != NULL || run->result.size > 0)
        saver_keep(runs->saver, &run->saved, run->watch.attempt, capture, buffer_bytes(&run->result));
    capture_unref(capture);
}

/* Writes the result of a running attempt that its watch has ended. */
static void conclude_if_ended(struct runs *runs, struct supervised_run *run)
{
    if (run->list != &runs->running || !watch_has_ended(&run->watch))
        return;

    struct attempt *attempt = run->watch.attempt;
    struct capture *capture = attempts_close_capture(&runs->attempts, attempt);
    if (capture != NULL)
        capture_report(capture, runs->attempts.tail_bytes, true, &attempt->report);
    attempt->report.error = (struct bytes){attempt->message, strlen(attempt->message)};
    report_record_put(&attempt->report, false, &run->result); /* the node decides what it stores */
    capture_unref(capture);
    if (run->result.failed != STATUS_OK)
        abort(); /* out of memory: the node reports the runs as lost */

    move(run, &runs->ended);
    if (!runs->has_node)
        save(runs, run);
}

/* Frees a forgotten run once the dispatcher has finished with its order. */
static void free_if_forgotten(struct attempt *attempt)
{
    struct supervised_run *run = attempt->supervised;
    if (run == NULL || run->list != NULL || attempt->in_dispatcher)
        return;

    start_order_deinit(&run->order);
    buffer_deinit(&run->result);
    free(run);
    attempt->supervised = NULL;
}

/* --- timers --- */

static void check(struct runs *runs, struct supervised_run *run)
{
    const struct attempt_times times = attempts_times(&runs->attempts, run->watch.attempt);
    const int64_t lease_ms = watch_lease(&run->watch, runs->lease_until_ms);
    const int64_t timeout_ms = watch_timeout(&run->watch, &times);

    /* A wait does not count a suspend, so it is never longer than this. */
    const int64_t output_ms = clock_boot_ms() + OUTPUT_EVERY_MS;
    runs->check_ms = earlier(earlier(runs->check_ms, output_ms), earlier(lease_ms, timeout_ms));
    conclude_if_ended(runs, run);
}

static void check_all(struct runs *runs)
{
    runs->check_ms = INT64_MAX;
    runs->is_output_due = true;
    for (struct supervised_run *run = runs->running.first, *next; run != NULL; run = next) {
        next = run->next;
        /* The result of a short run reaches the node at once, so it needs no file. */
        if (clock_boot_ms() - run->watch.began_ms >= OUTPUT_EVERY_MS / 2)
            save(runs, run);
        check(runs, run);
    }
}

static void take_news(struct runs *runs, struct attempt *attempt)
{
    struct supervised_run *run = attempt->supervised;
    const struct attempt_times times = attempts_times(&runs->attempts, attempt);
    if (times.start_returned && attempt->in_dispatcher) {
        attempt->in_dispatcher = false;
        start_order_deinit(&run->order);
    }
    if (times.is_spawned && attempt->phase < ATTEMPT_FINISHED && !run->is_spawn_noted)
        runs->has_spawns = run->is_spawn_untold = run->is_spawn_noted = true;
    if (times.completed && attempt->phase < ATTEMPT_FINISHED) {
        watch_end(&run->watch, RUN_LOST, REASON_EXECUTOR_FAILED, ""); /* the executor's result counts */
        conclude_if_ended(runs, run);
    }
    free_if_forgotten(attempt);
    attempts_reap(&runs->attempts, attempt);
}

int64_t runs_step(struct runs *runs)
{
    for (struct attempt *attempt; (attempt = attempts_take_posted(&runs->attempts)) != NULL;)
        take_news(runs, attempt);
    if (clock_boot_ms() >= runs->check_ms)
        check_all(runs);
    return runs->check_ms;
}

/* --- orders --- */

static struct supervised_run *add_run(struct runs *runs, struct attempt *attempt)
{
    struct supervised_run *run = calloc(1, sizeof *run);
    if (run == NULL)
        abort(); /* as in conclude_if_ended */

    run->watch = (struct attempt_watch){.attempts = &runs->attempts,
                                        .attempt = attempt,
                                        .began_ms = clock_boot_ms(),
                                        .grace_ms = runs->grace_ms,
                                        .lease_grace_ms = runs->lease_grace_ms};
    buffer_init(&run->result, RUN_STATE_MAX);
    move(run, &runs->running);
    attempt->supervised = run;
    attempt->report = (struct run_report){
        .execution = attempt->execution, .attempt = attempt->number, .outcome = RUN_FAILED, .exit_code = -1};
    return run;
}

void runs_start(struct runs *runs, struct reader *body)
{
    struct error err;
    struct attempt *attempt;
    enum status status = identity_take(body, &runs->attempts, &attempt, &err);
    if (status == STATUS_EXISTS)
        return;
    if (status != STATUS_OK)
        abort(); /* as in conclude_if_ended */

    struct supervised_run *run = add_run(runs, attempt);
    status = start_order_take(body, attempt, &run->order, &err);
    if (status != STATUS_OK)
        watch_end(&run->watch, RUN_FAILED, REASON_NONE, err.message);
    check(runs, run); /* the lease may have ended while the order was on its way */
    if (watch_has_ended(&run->watch))
        return;

    attempt->dispatcher = runs->dispatcher;
    attempt->in_dispatcher = true;
    (void)dispatcher_start(runs->dispatcher, attempt); /* its queue has a place for each attempt of the table */
}

static void cancel(struct runs *runs, struct supervised_run *run, enum reason reason, int64_t grace_ms)
{
    watch_cancel(&run->watch, reason, grace_ms);
    conclude_if_ended(runs, run);
}

void runs_cancel(struct runs *runs, struct reader *body)
{
    const struct attempt *attempt = key_take(body, &runs->attempts);
    uint8_t reason = take_u8(body);
    const int64_t grace_ms = take_i64(body);
    if (reason == REASON_NONE || reason >= REASON_COUNT)
        reason = REASON_USER; /* a reason of a later version */
    if (attempt != NULL)
        cancel(runs, attempt->supervised, (enum reason)reason, grace_ms);
}

void runs_cancel_all(struct runs *runs, enum reason reason)
{
    for (struct supervised_run *run = runs->running.first, *next; run != NULL; run = next) {
        next = run->next;
        cancel(runs, run, reason, runs->grace_ms);
    }
}

void runs_forget(struct runs *runs, struct reader *body)
{
    struct attempt *attempt = key_take(body, &runs->attempts);
    if (attempt == NULL)
        return;

    struct supervised_run *run = attempt->supervised;
    watch_cancel(&run->watch, REASON_USER, 0);
    saver_forget(runs->saver, run->saved);
    move(run, NULL);
    free_if_forgotten(attempt);
    attempts_forget(&runs->attempts, attempt);
}

void runs_set_lease(struct runs *runs, int64_t until_ms)
{
    if (until_ms < runs->lease_until_ms && runs->running.first != NULL)
        runs->check_ms = 0;
    runs->lease_until_ms = until_ms;
}

/* --- telling the node --- */

/* False: `out` has become too long before all output was in it. */
static bool tell_output(struct runs *runs, struct supervised_run *run, struct buffer *out)
{
    struct capture *capture = attempts_capture(&runs->attempts, run->watch.attempt);
    if (capture == NULL)
        return true;

    const uint64_t text_bytes = capture_read(capture, 0, 0, out);
    while (run->told_bytes < text_bytes && out->size < TOLD_BYTES_MAX) {
        const size_t message = message_begin(out, NEWS_OUTPUT);
        key_put(out, run->watch.attempt);
        const size_t blob = out->size;
        put_u32(out, 0);
        output_stream_write(capture, &run->told_bytes, TOLD_PIECE_MAX, out);
        message_end(out, blob);
        message_end(out, message);
    }
    capture_unref(capture);
    return run->told_bytes >= text_bytes;
}

/* Sends one piece of the recent output, unless the run must wait for its turn. */
static void tell_recent(struct runs *runs, struct supervised_run *run, struct buffer *out)
{
    const int64_t now_ms = clock_boot_ms();
    if (now_ms < run->recent_ms)
        return;
    struct capture *capture = attempts_capture(&runs->attempts, run->watch.attempt);
    if (capture == NULL)
        return;

    auto_buffer struct buffer piece = {.limit = TOLD_PIECE_MAX};
    const uint64_t end = capture_read_recent(capture, run->told_position, TOLD_PIECE_MAX, &piece);
    const bool has_told_text = run->told_bytes >= capture_read(capture, 0, 0, &piece);
    capture_unref(capture);
    if (piece.size == 0 || piece.failed != STATUS_OK || !has_told_text)
        return;

    const size_t message = message_begin(out, NEWS_RECENT);
    key_put(out, run->watch.attempt);
    put_blob(out, piece.data, piece.size);
    put_u64(out, end);
    message_end(out, message);
    run->told_position = end;
    run->recent_ms = recent_pace_count(&runs->pace, now_ms, piece.size, RECENT_BYTES_PER_MS_ON_NODE);
}

static bool tell_result(struct runs *runs, struct supervised_run *run, struct buffer *out)
{
    if (!tell_output(runs, run, out))
        return false;

    const size_t message = message_begin(out, NEWS_ENDED);
    key_put(out, run->watch.attempt);
    put_blob(out, run->result.data, run->result.size);
    message_end(out, message);
    move(run, &runs->told);
    return true;
}

static void tell_spawns(struct runs *runs, struct buffer *out)
{
    runs->has_spawns = false;
    for (struct supervised_run *run = runs->running.first; run != NULL; run = run->next) {
        if (!run->is_spawn_untold)
            continue;

        run->is_spawn_untold = false;
        const size_t message = message_begin(out, NEWS_SPAWNED);
        key_put(out, run->watch.attempt);
        message_end(out, message);
    }
}

bool runs_tell(struct runs *runs, struct buffer *out)
{
    if (runs->has_spawns)
        tell_spawns(runs, out);
    while (runs->ended.first != NULL)
        if (!tell_result(runs, runs->ended.first, out))
            return true;
    if (!runs->is_output_due)
        return false;

    for (struct supervised_run *run = runs->running.first; run != NULL; run = run->next) {
        if (!tell_output(runs, run, out) || out->size >= TOLD_BYTES_MAX)
            return true;
        tell_recent(runs, run, out);
    }
    runs->is_output_due = false;
    return false;
}

static void list_runs(const struct run_list *list, struct buffer *out)
{
    for (struct supervised_run *run = list->first; run != NULL; run = run->next) {
        const size_t message = message_begin(out, NEWS_RUN);
        identity_put(out, run->watch.attempt, run->watch.attempt->found_started_ms);
        message_end(out, message);
        run->told_bytes = 0;
        run->told_position = 0;
    }
}

void runs_attach(struct runs *runs, struct buffer *out)
{
    runs->has_node = true;
    runs->is_output_due = true;
    list_runs(&runs->running, out);
    list_runs(&runs->ended, out);
}

void runs_detach(struct runs *runs)
{
    runs->has_node = false;
    while (runs->told.first != NULL)
        move(runs->told.first, &runs->ended);

    for (struct supervised_run *run = runs->ended.first; run != NULL; run = run->next)
        save(runs, run);
    for (struct supervised_run *run = runs->running.first; run != NULL; run = run->next)
        save(runs, run);
}
