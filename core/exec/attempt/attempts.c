#include "exec/attempt/attempts.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/ext/draft/secrets.h>
#include <chronos/host.h>

#include "exec/attempt/expectation.h"
#include "exec/attempt/job.h"
#include "exec/attempt/progress.h"
#include "exec/attempt/guard_notice.h"
#include "exec/attempt/run_values.h"
#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/plugin/instance.h"
#include "state/calls/calls.h"

/* A token has a generation, which always increases, and the index in the table, so it never repeats. */
enum { SLOT_BITS = 20, FIRST_CAPACITY = 64, NS_PER_MS = 1000000 };
enum { DIRECT_SLOT = (1 << SLOT_BITS) - 1 }; /* in the tokens of all direct attempts */
static_assert((int)RUN_ATTEMPTS_MAX <= (int)DIRECT_SLOT, "a token must hold the place");

static uint32_t slot_of(uint64_t token)
{
    return (uint32_t)(token & ((UINT64_C(1) << SLOT_BITS) - 1));
}

static void lock(struct attempts *attempts)
{
    (void)pthread_mutex_lock(&attempts->lock); /* a normal mutex fails only when it is misused */
}

static void unlock(struct attempts *attempts)
{
    (void)pthread_mutex_unlock(&attempts->lock);
}

void attempts_init(struct attempts *attempts, const struct clock *clock, struct capture_budget *budget,
                   size_t captured_max, size_t tail_bytes, void (*wake)(void *arg), void *wake_arg)
{
    *attempts = (struct attempts){.clock = clock,
                                  .budget = budget,
                                  .captured_max = captured_max,
                                  .tail_bytes = tail_bytes,
                                  .wake = wake,
                                  .wake_arg = wake_arg};
    (void)pthread_mutex_init(&attempts->lock, NULL); /* needs no resource that could run out */
    attempts->posted_tail = &attempts->posted;
    map_init(&attempts->by_execution);
}

static void free_attempt(struct attempt *attempt)
{
    capture_unref(attempt->capture);
    masker_unref(attempt->masker);
    output_watch_unref(attempt->watch);
    free(attempt->overrides);
    cJSON_Delete(attempt->command);
    buffer_deinit(&attempt->variables);
    buffer_deinit(&attempt->values);
    buffer_deinit(&attempt->inputs);
    buffer_deinit(&attempt->outputs);
    buffer_deinit(&attempt->long_values);
    buffer_deinit(&attempt->found);
    buffer_wipe(&attempt->kept_script);
    buffer_wipe(&attempt->strict_command);
    config_files_deinit(&attempt->files);
    buffer_deinit(&attempt->team_users);
    buffer_wipe(&attempt->order);
    buffer_deinit(&attempt->result_record);
    free(attempt->unread_file);
    free(attempt->detaching);
    free(attempt->context);
    free(attempt->message_source);
    free(attempt->progress);
    free(attempt);
}

static void free_direct(struct attempts *attempts, struct attempt **link)
{
    struct attempt *attempt = *link;
    *link = attempt->next_posted;
    attempts->direct_count--;
    job_unref(attempt->job);
    free_attempt(attempt);
}

void attempts_deinit(struct attempts *attempts)
{
    while (attempts->direct != NULL)
        free_direct(attempts, &attempts->direct);
    for (uint32_t i = 0; i < attempts->capacity; i++)
        if (attempts->slots[i] != NULL)
            free_attempt(attempts->slots[i]);
    free(attempts->slots);
    free(attempts->free_slots);
    map_deinit(&attempts->by_execution);
    (void)pthread_mutex_destroy(&attempts->lock);
}

/* --- adding and finding --- */

static bool grow(struct attempts *attempts)
{
    const uint32_t before = attempts->capacity, capacity = before == 0 ? FIRST_CAPACITY : before * 2;
    if (!ARRAY_RESIZE(&attempts->free_slots, capacity))
        return false;
    lock(attempts);
    const bool has_grown = ARRAY_RESIZE(&attempts->slots, capacity);
    if (has_grown) {
        for (uint32_t i = before; i < capacity; i++)
            attempts->slots[i] = NULL;
        attempts->capacity = capacity;
    }
    unlock(attempts);
    for (uint32_t i = attempts->capacity; i > before; i--)
        attempts->free_slots[attempts->free_count++] = i - 1;
    return has_grown;
}

/* False: out of memory. */
static bool copy_text(struct bytes text, char **ret, size_t *ret_size)
{
    if (text.size == 0)
        return true;
    *ret = malloc(text.size);
    *ret_size = text.size;
    if (*ret != NULL)
        memcpy(*ret, text.data, text.size);
    return *ret != NULL;
}

/* False: out of memory. */
static bool copy_progress(const struct open_run *run, char **ret)
{
    struct bytes progress = run_progress_find(run);
    return progress.size == 0 || (*ret = strndup(progress.data, progress.size)) != NULL;
}

static struct attempt *copy_run(const struct open_run *run)
{
    struct attempt *attempt = calloc(1, sizeof *attempt);
    if (attempt == NULL)
        return NULL;
    attempt->execution = run->execution;
    attempt->job_id = run->job;
    attempt->round = run->extras.round;
    attempt->number = run->attempt;
    attempt->job_version = run->job_version;
    attempt->trigger = run->trigger;
    attempt->pinned = run->pinned;
    attempt->fencing_number = (uint64_t)run->extras.fencing_number;
    attempt->call_id = run->extras.call_id;
    call_group_of_run(&run->extras, attempt->call_group);
    attempt->scheduled_ms = run->scheduled_ms;
    memcpy(attempt->job_name, run->job_name, sizeof attempt->job_name);
    if (copy_text(run->overrides, &attempt->overrides, &attempt->overrides_size) &&
        copy_text(run->extras.context, &attempt->context, &attempt->context_size) &&
        copy_progress(run, &attempt->progress))
        return attempt;
    free_attempt(attempt);
    return NULL;
}

static bool put_in_map(struct attempts *attempts, struct attempt *attempt)
{
    void *older = NULL;
    if (map_put(&attempts->by_execution, &attempt->execution, sizeof attempt->execution, attempt, &older) != STATUS_OK)
        return false;
    attempt->same_run = older;
    attempt->in_map = true;
    return true;
}

enum status attempts_add(struct attempts *attempts, const struct open_run *run, struct attempt **ret, struct error *err)
{
    if (attempts->count == RUN_ATTEMPTS_MAX)
        return error_set(err, STATUS_TOO_MANY, "this node knows %d attempts already", RUN_ATTEMPTS_MAX);
    struct attempt *attempt = copy_run(run);
    if (attempt == NULL || (attempts->free_count == 0 && !grow(attempts)) || !put_in_map(attempts, attempt)) {
        if (attempt != NULL)
            free_attempt(attempt);
        return error_set(err, STATUS_NO_MEMORY, "out of memory for an attempt");
    }
    uint32_t slot = attempts->free_slots[--attempts->free_count];
    attempt->token = ++attempts->generation << SLOT_BITS | slot;
    attempts->count++;
    lock(attempts);
    attempts->slots[slot] = attempt;
    unlock(attempts);
    *ret = attempt;
    return STATUS_OK;
}

/* Call it with the lock held, or on the loop, which is the only thread that changes the table. */
static struct attempt *in_slot(const struct attempts *attempts, uint64_t token)
{
    uint32_t slot = slot_of(token);
    struct attempt *attempt = slot < attempts->capacity ? attempts->slots[slot] : NULL;
    return attempt != NULL && attempt->token == token ? attempt : NULL;
}

/* Also finds a direct attempt. Call it with the lock held. */
static struct attempt *at(const struct attempts *attempts, uint64_t token)
{
    if (slot_of(token) != DIRECT_SLOT)
        return in_slot(attempts, token);

    struct attempt *attempt = attempts->direct;
    while (attempt != NULL && attempt->token != token)
        attempt = attempt->next_posted;
    return attempt;
}

/* Returns the slots, which may be NULL, and then the direct attempts. Call it with the lock held. */
static struct attempt *at_position(const struct attempts *attempts, uint32_t position)
{
    if (position < attempts->capacity)
        return attempts->slots[position];

    struct attempt *attempt = attempts->direct;
    for (uint32_t i = attempts->capacity; i < position; i++)
        attempt = attempt->next_posted;
    return attempt;
}

struct attempt *attempts_by_token(struct attempts *attempts, uint64_t token)
{
    return in_slot(attempts, token);
}

struct attempt *attempts_newest(struct attempts *attempts, const struct id *execution)
{
    return map_get(&attempts->by_execution, execution, sizeof *execution);
}

struct attempt *attempts_find(struct attempts *attempts, const struct id *execution, uint32_t number)
{
    struct attempt *attempt = attempts_newest(attempts, execution);
    while (attempt != NULL && attempt->number != number)
        attempt = attempt->same_run;
    return attempt;
}

/* --- direct attempts --- */

bool attempt_is_direct(const struct attempt *attempt)
{
    return slot_of(attempt->token) == DIRECT_SLOT;
}

enum status attempts_add_direct(struct attempts *attempts, const struct open_run *run, struct attempt **ret,
                                struct error *err)
{
    struct attempt *attempt = copy_run(run);
    if (attempt == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for an attempt");

    lock(attempts);
    attempt->token = ++attempts->direct_generation << SLOT_BITS | DIRECT_SLOT;
    attempt->next_posted = attempts->direct;
    attempts->direct = attempt;
    attempts->direct_count++;
    unlock(attempts);
    *ret = attempt;
    return STATUS_OK;
}

void attempts_release_direct(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    attempt->written_off = true;
    for (struct attempt **link = &attempts->direct; *link != NULL;) {
        const bool has_left_executor = (*link)->start_returned && (!(*link)->called || (*link)->completed);
        if ((*link)->written_off && has_left_executor)
            free_direct(attempts, link);
        else
            link = &(*link)->next_posted;
    }
    unlock(attempts);
}

/* --- changes and removal --- */

void attempt_move(struct attempt *attempt, enum attempt_phase phase)
{
    static const bool ways[ATTEMPT_PHASE_COUNT][ATTEMPT_PHASE_COUNT] = {
        [ATTEMPT_QUEUED] = {[ATTEMPT_RUNNING] = true, [ATTEMPT_FINISHED] = true, [ATTEMPT_GONE] = true},
        [ATTEMPT_RUNNING] = {[ATTEMPT_FINISHED] = true, [ATTEMPT_GONE] = true},
        [ATTEMPT_FINISHED] = {[ATTEMPT_GONE] = true},
    };
    assert(ways[attempt->phase][phase]);
    attempt->phase = phase;
}

static void take_from_map(struct attempts *attempts, struct attempt *attempt)
{
    struct attempt *newest = attempts_newest(attempts, &attempt->execution);
    if (newest != attempt) {
        while (newest->same_run != attempt)
            newest = newest->same_run;
        newest->same_run = attempt->same_run;
    } else {
        (void)map_remove(&attempts->by_execution, &attempt->execution, sizeof attempt->execution);
        struct attempt *older = attempt->same_run;
        if (older != NULL &&
            map_put(&attempts->by_execution, &older->execution, sizeof older->execution, older, NULL) != STATUS_OK)
            abort(); /* not reached: an element was just freed */
    }
    attempt->same_run = NULL;
    attempt->in_map = false;
}

void attempts_forget(struct attempts *attempts, struct attempt *attempt)
{
    attempt_move(attempt, ATTEMPT_GONE);
    if (attempt->in_map)
        take_from_map(attempts, attempt);
    attempts_reap(attempts, attempt);
}

void attempts_reap(struct attempts *attempts, struct attempt *attempt)
{
    if (attempt->phase != ATTEMPT_GONE || attempt->in_dispatcher || attempt->report_queued || attempt->start_waits)
        return;
    assert(attempt->deadline.position == 0 && attempt->job == NULL);
    lock(attempts);
    bool held = attempt->posted || (attempt->called && !attempt->completed);
    if (!held)
        attempts->slots[slot_of(attempt->token)] = NULL;
    unlock(attempts);
    if (held)
        return;
    attempts->free_slots[attempts->free_count++] = slot_of(attempt->token);
    attempts->count--;
    free_attempt(attempt);
}

struct attempt *attempts_take_posted(struct attempts *attempts)
{
    lock(attempts);
    struct attempt *attempt = attempts->posted;
    if (attempt != NULL) {
        attempts->posted = attempt->next_posted;
        if (attempts->posted == NULL)
            attempts->posted_tail = &attempts->posted;
        attempt->posted = false;
    }
    unlock(attempts);
    return attempt;
}

bool attempts_write_off(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    bool open = !attempt->completed;
    attempt->written_off |= open;
    unlock(attempts);
    return open;
}

struct attempt_times attempts_times(struct attempts *attempts, const struct attempt *attempt)
{
    lock(attempts);
    struct attempt_times times = {.called = attempt->called,
                                  .start_returned = attempt->start_returned,
                                  .is_given_back = attempt->is_given_back,
                                  .completed = attempt->completed,
                                  .waits = attempt->waits,
                                  .wants_claim = attempt->wants_claim,
                                  .is_spawned = attempt->is_spawned,
                                  .started_ms = attempt->started_ms,
                                  .started_ns = attempt->started_ns,
                                  .ended_ns = attempt->ended_ns};
    unlock(attempts);
    return times;
}

struct detach_news attempts_detach_news(struct attempts *attempts, const struct attempt *attempt)
{
    lock(attempts);
    const struct detach_news news = attempt->detaching->news;
    unlock(attempts);
    return news;
}

struct capture *attempts_capture(struct attempts *attempts, const struct attempt *attempt)
{
    lock(attempts);
    struct capture *capture = attempt->capture != NULL ? capture_ref(attempt->capture) : NULL;
    unlock(attempts);
    return capture;
}

/* --- notifying the loop --- */

static void wake(struct attempts *attempts)
{
    if (attempts->wake != NULL)
        attempts->wake(attempts->wake_arg);
}

static void post(struct attempts *attempts, struct attempt *attempt)
{
    if (attempt->posted || attempt_is_direct(attempt))
        return;
    attempt->posted = true;
    attempt->next_posted = NULL;
    bool first = attempts->posted == NULL;
    *attempts->posted_tail = attempt;
    attempts->posted_tail = &attempt->next_posted;
    if (first)
        wake(attempts);
}

void attempts_wake(struct attempts *attempts)
{
    lock(attempts);
    wake(attempts);
    unlock(attempts);
}

void attempts_end(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    if (!attempt->completed) {
        attempt->completed = true;
        attempt->ended_ns = clock_read_monotonic_ns(attempts->clock);
        post(attempts, attempt);
    }
    unlock(attempts);
}

void attempts_stop_posting(struct attempts *attempts)
{
    lock(attempts);
    attempts->wake = NULL;
    unlock(attempts);
}

/* --- calls of start() --- */

void attempts_call_begins(struct attempts *attempts, struct attempt *attempt)
{
    int64_t wall_ms = clock_read_wall_ms(attempts->clock);
    uint64_t started_ns = clock_read_monotonic_ns(attempts->clock), before_ns = 0;
    if (attempt->is_found && attempt->found_started_ms != 0 && attempt->found_started_ms < wall_ms)
        before_ns = (uint64_t)(wall_ms - attempt->found_started_ms) * NS_PER_MS;
    attempts_call_began(
        attempts, attempt,
        attempt->found_started_ms != 0 && attempt->found_started_ms < wall_ms ? attempt->found_started_ms : wall_ms,
        before_ns < started_ns ? started_ns - before_ns : 1); /* the machine may have started since */
}

void attempts_call_began(struct attempts *attempts, struct attempt *attempt, int64_t started_ms, uint64_t started_ns)
{
    lock(attempts);
    attempt->called = true;
    attempt->started_ms = started_ms;
    attempt->started_ns = started_ns;
    unlock(attempts);
}

void attempts_call_ended(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    attempt->start_returned = true;
    post(attempts, attempt);
    unlock(attempts);
}

static void copy_message(char out[ERROR_TEXT_SIZE], const char *text)
{
    size_t size = utf8_cut(text, strlen(text), ERROR_TEXT_SIZE - 1);
    memcpy(out, text, size);
    out[size] = '\0';
}

/* The next attempt of a notification reads the progress, which has only counts. */
static void mask_message(struct masker *masker, enum run_trigger trigger, const char *text, char out[ERROR_TEXT_SIZE])
{
    copy_message(out, text);
    size_t progress = trigger == TRIGGER_NOTIFICATION ? run_progress_size(out) : 0;
    masker_clean(masker, out + progress, ERROR_TEXT_SIZE - progress);
}

bool attempts_call_failed(struct attempts *attempts, struct attempt *attempt, enum chronos_retry retry,
                          const char *message)
{
    char masked[ERROR_TEXT_SIZE];
    mask_message(attempt->masker, attempt->trigger, message, masked);
    lock(attempts);
    bool contradicts = attempt->completed;
    if (!contradicts && attempt->detaching != NULL)
        attempt->detaching->news.is_refused = true;
    if (!contradicts) {
        attempt->completed = true;
        attempt->ended_ns = clock_read_monotonic_ns(attempts->clock);
        if (!attempt->written_off) {
            attempt->result = (struct chronos_result){.struct_size = sizeof attempt->result,
                                                      .outcome = CHRONOS_OUTCOME_FAILED,
                                                      .exit_code = -1,
                                                      .retry = (int32_t)retry};
            copy_message(attempt->message, masked);
        }
    }
    attempt->start_returned = true;
    post(attempts, attempt);
    unlock(attempts);
    return contradicts;
}

void attempts_call_given_back(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    attempt->is_given_back = !attempt->completed; /* otherwise the end of the process has ended it already */
    attempt->called = attempt->completed;
    attempt->start_returned = true;
    post(attempts, attempt);
    unlock(attempts);
}

/* --- the end of an executor's process --- */

static bool is_active(const struct attempt *attempt, const struct dispatcher *dispatcher)
{
    /* The loop sets `dispatcher` without the lock, before `called`. */
    return attempt != NULL && attempt->called && attempt->dispatcher == dispatcher && !attempt->completed;
}

static void lose(struct attempts *attempts, struct attempt *attempt, const char *message, uint64_t now)
{
    if (attempt->detaching != NULL)
        attempt->detaching->news.is_orphaned = true;
    attempt->completed = true;
    attempt->ended_ns = now;
    if (!attempt->written_off) {
        attempt->result = (struct chronos_result){
            .struct_size = sizeof attempt->result, .outcome = CHRONOS_OUTCOME_LOST, .exit_code = -1};
        copy_message(attempt->message, message);
    }
    post(attempts, attempt);
}

static bool is_of_job(const struct attempt *attempt)
{
    return attempt->tried == NULL && !attempt_is_direct(attempt);
}

static bool is_suspect(const struct attempt *attempt, const struct plugin_end *end)
{
    if (!is_of_job(attempt))
        return false;
    return end->run_token == 0 ? attempt->detaching == NULL : end->run_token == attempt->token;
}

uint32_t attempts_lose(struct attempts *attempts, const struct dispatcher *dispatcher, const struct plugin_end *end,
                       struct id **ret_suspects)
{
    uint64_t now = clock_read_monotonic_ns(attempts->clock);
    uint32_t count = 0;
    struct id *suspects = calloc(end->runs->count + 1, sizeof *suspects);
    lock(attempts);
    for (uint32_t i = 0; i < attempts->capacity + attempts->direct_count; i++) {
        struct attempt *attempt = at_position(attempts, i);
        if (!is_active(attempt, dispatcher) || map_get(end->runs, &attempt->token, sizeof attempt->token) == NULL)
            continue;
        if (suspects != NULL && is_suspect(attempt, end))
            suspects[count++] = attempt->execution;
        lose(attempts, attempt, end->message, now);
    }
    unlock(attempts);
    *ret_suspects = suspects;
    return count;
}

void attempts_name_job(struct attempts *attempts, uint64_t token, char *out, size_t out_size)
{
    lock(attempts);
    const struct attempt *attempt = at(attempts, token);
    (void)snprintf(out, out_size, "%s", attempt != NULL ? attempt->job_name : "");
    unlock(attempts);
}

/* --- the way of output --- */

/* The streams of the masker: those of the capture, then those that the executor sends elsewhere. */
enum { STREAMS = CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR };
static_assert(MASKER_STREAMS == 2 * STREAMS, "each stream has two");

/* References to what output passes, for use without the lock. Each may be NULL. */
struct outlet {
    struct masker *masker;
    struct capture *capture;
    enum run_trigger trigger;
    struct output_watch *watch;
    bool has_values;
    bool is_whole; /* the output has ended by itself, so its end is no beginning of a secret */
};

/* Call it with the lock held. */
static struct outlet outlet_of(const struct attempt *attempt)
{
    return (struct outlet){.masker = attempt->called ? masker_ref(attempt->masker) : NULL,
                           .capture = attempt->capture != NULL ? capture_ref(attempt->capture) : NULL,
                           .trigger = attempt->trigger,
                           .watch = output_watch_ref(attempt->watch),
                           .has_values = attempt->called && attempt->values.size > 0};
}

static struct outlet find_outlet(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token)
{
    struct outlet outlet = {.capture = NULL};
    lock(attempts);
    const struct attempt *attempt = at(attempts, token);
    if (attempt != NULL && attempt->dispatcher == dispatcher)
        outlet = outlet_of(attempt);
    unlock(attempts);
    return outlet;
}

static void outlet_deinit(struct outlet *outlet)
{
    masker_unref(outlet->masker);
    capture_unref(outlet->capture);
    output_watch_unref(outlet->watch);
}

/* `data` NULL ends the stream. */
static void mask_stream(const struct outlet *outlet, int32_t index, const struct bytes *data, struct buffer *out)
{
    if (data != NULL)
        masker_write(outlet->masker, (uint32_t)index, *data, out);
    else
        masker_end(outlet->masker, (uint32_t)index, !outlet->is_whole, out);
}

/* Errors are those of capture_append, and NO_MEMORY. */
static enum status outlet_write(const struct outlet *outlet, int64_t at_ms, int32_t stream, const struct bytes *data)
{
    struct buffer masked;
    if (data != NULL)
        output_watch_write(outlet->watch, stream, *data);
    if (outlet->masker == NULL)
        return data != NULL ? capture_append(outlet->capture, at_ms, stream, data->data, data->size) : STATUS_OK;
    buffer_init(&masked, SIZE_MAX / 2); /* the size of the data limits it */
    mask_stream(outlet, stream - 1, data, &masked);
    enum status status = masked.failed == STATUS_OK
                             ? capture_append(outlet->capture, at_ms, stream, masked.data, masked.size)
                             : STATUS_NO_MEMORY;
    if (status == STATUS_TOO_LARGE)
        masker_note_limit(outlet->masker);
    buffer_deinit(&masked);
    return status;
}

static void close_outlet(const struct attempts *attempts, const struct outlet *outlet)
{
    if (outlet->capture == NULL)
        return;
    for (int32_t stream = 1; outlet->masker != NULL && stream <= STREAMS; stream++)
        (void)outlet_write(outlet, clock_read_wall_ms(attempts->clock), stream, NULL); /* best effort */
    capture_close(outlet->capture);
}

struct capture *attempts_close_capture(struct attempts *attempts, const struct attempt *attempt)
{
    lock(attempts);
    struct outlet outlet = outlet_of(attempt);
    unlock(attempts);
    close_outlet(attempts, &outlet);
    masker_unref(outlet.masker);
    output_watch_unref(outlet.watch);
    return outlet.capture;
}

/* --- calls of the executor --- */

/* Works on a copy of the declarations: the masker has a lock, and a second completion may free the attempt. */
static enum status take_outputs(struct attempts *attempts, uint64_t token, const struct chronos_result *result,
                                struct masker *masker, struct taken_outputs *ret, struct error *err)
{
    struct buffer copy = {.limit = RUN_VALUES_MAX};
    const char *warning = NULL;
    lock(attempts);
    const struct attempt *attempt = at(attempts, token);
    if (attempt != NULL) {
        const struct run_values all = run_values_of(buffer_bytes(&attempt->values));
        warning = run_values_warn_of_inputs(&all);
        run_values_encode(&(struct run_values){.declared = all.declared,
                                               .lists = all.lists,
                                               .takes_long_lists = all.takes_long_lists,
                                               .repeats_lists = all.repeats_lists},
                          &copy);
    }
    unlock(attempts);

    const struct run_values values = run_values_of(copy.failed ? (struct bytes){NULL, 0} : buffer_bytes(&copy));
    const enum status status = copy.failed ? error_set(err, STATUS_NO_MEMORY, "out of memory for the outputs")
                                           : run_values_take_outputs(&values, result, masker, ret, err);
    if (ret->warning == NULL)
        ret->warning = warning;
    buffer_deinit(&copy);
    return status;
}

/* Puts the warning about a limit in front of the executor's own one. */
static void warn_of_limit(const char *warning, const struct chronos_result *result, char message[ERROR_TEXT_SIZE])
{
    const bool has_own = result->cause != NULL && strcmp(result->cause, CHRONOS_CAUSE_WARNING) == 0;
    char both[2 * ERROR_TEXT_SIZE];
    (void)snprintf(both, sizeof both, "%s%s%s", warning, has_own ? "; " : "", has_own ? message : "");
    copy_message(message, both);
}

/* The warning may name the cause, such as a misspelled output. */
static void explain_lack(struct masker *masker, const char *error, const struct chronos_result *result,
                         char out[ERROR_TEXT_SIZE])
{
    char warning[ERROR_TEXT_SIZE] = "", both[2 * ERROR_TEXT_SIZE];
    if (result->cause != NULL && result->message != NULL && strcmp(result->cause, CHRONOS_CAUSE_WARNING) == 0)
        mask_message(masker, TRIGGER_MANUAL, result->message, warning);
    (void)snprintf(both, sizeof both, "%.*s%s%s", RUN_ERROR_MAX - 2, error, warning[0] != '\0' ? "; " : "", warning);
    copy_message(out, both);
}

int32_t attempts_complete(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                          const struct chronos_result *result)
{
    uint64_t now = clock_read_monotonic_ns(attempts->clock);
    int32_t code = CHRONOS_MISUSE; /* completed before, never started, or of another instance */
    char masked[ERROR_TEXT_SIZE];
    struct taken_outputs taken = {.warning = NULL};
    struct error err;
    struct outlet outlet = find_outlet(attempts, dispatcher, token);
    outlet.is_whole = chronos_output_is_whole(result);
    close_outlet(attempts, &outlet); /* here, so that the loop has no work with long output */
    const bool lacks_outputs = outlet.has_values &&
                               take_outputs(attempts, token, result, outlet.masker, &taken, &err) != STATUS_OK &&
                               result->outcome == CHRONOS_OUTCOME_SUCCESS;
    if (lacks_outputs)
        explain_lack(outlet.masker, err.message, result, masked);
    else
        mask_message(outlet.masker, outlet.trigger, result->message != NULL ? result->message : "", masked);
    const bool is_near_limit = taken.warning != NULL && result->outcome == CHRONOS_OUTCOME_SUCCESS && !lacks_outputs;
    if (is_near_limit)
        warn_of_limit(taken.warning, result, masked);
    const char *cause = is_near_limit ? CHRONOS_CAUSE_WARNING : result->cause;
    outlet_deinit(&outlet);
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (attempt != NULL && attempt->dispatcher == dispatcher && attempt->called && !attempt->completed) {
        code = attempt->written_off ? CHRONOS_NOTFOUND : CHRONOS_OK;
        attempt->completed = true;
        attempt->ended_ns = now;
        if (code == CHRONOS_OK) {
            attempt->result = *result;
            attempt->result.outcome = lacks_outputs ? CHRONOS_OUTCOME_FAILED : result->outcome;
            attempt->result.message = NULL;
            attempt->result.attributes = NULL;
            attempt->result.cause = NULL;
            if (cause != NULL && !lacks_outputs)
                (void)snprintf(attempt->cause, sizeof attempt->cause, "%s", cause);
            attempt->outputs = taken.outputs;
            attempt->long_values = taken.long_values;
            copy_message(attempt->message, masked);
        }
        post(attempts, attempt);
    }
    unlock(attempts);
    if (code != CHRONOS_OK)
        taken_outputs_deinit(&taken);
    return code;
}

/* Call it with the lock held. False: out of memory. */
static bool begin_output(const struct attempts *attempts, struct attempt *attempt)
{
    struct error err;
    const bool has_begun = (attempt->watch != NULL ||
                            output_watch_new(run_values_of(buffer_bytes(&attempt->values)).expect, &attempt->watch)) &&
                           capture_new(attempts->budget, attempts->captured_max, attempts->tail_bytes,
                                       &attempt->capture, &err) == STATUS_OK;
    if (has_begun && attempt->logs_output)
        capture_echo(attempt->capture, attempt->job_name, &attempt->execution);
    return has_begun;
}

struct capture *attempts_open_capture(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    if (attempt->capture == NULL)
        (void)begin_output(attempts, attempt);
    unlock(attempts);
    return attempts_capture(attempts, attempt);
}

static int32_t note_dropped(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token)
{
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (is_active(attempt, dispatcher))
        attempt->has_dropped_output = true;
    unlock(attempts);
    return CHRONOS_NOMEM;
}

/* The outlet of an attempt that accepts output, with a capture. Other codes than OK: none. */
static int32_t open_outlet(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                           struct outlet *ret)
{
    int32_t code = CHRONOS_OK;
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (attempt == NULL || attempt->dispatcher != dispatcher || !attempt->called || attempt->completed ||
        attempt->written_off)
        code = CHRONOS_NOTFOUND;
    else if (attempt->capture == NULL && !begin_output(attempts, attempt))
        code = CHRONOS_NOMEM;
    else
        *ret = outlet_of(attempt);
    unlock(attempts);
    return code;
}

static void end_wait(struct attempts *attempts, struct attempt *attempt)
{
    attempt->waits = false;
    attempt->started_ms = clock_read_wall_ms(attempts->clock);
    attempt->started_ns = clock_read_monotonic_ns(attempts->clock);
    if (attempt->start_returned)
        post(attempts, attempt);
}

int32_t attempts_defer(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, bool waits)
{
    int32_t code = CHRONOS_OK;
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (!is_active(attempt, dispatcher) || attempt->written_off)
        code = CHRONOS_NOTFOUND;
    else if (waits && (attempt->start_returned || attempt->is_found))
        code = CHRONOS_MISUSE;
    else if (waits)
        attempt->waits = true;
    else if (attempt->waits)
        end_wait(attempts, attempt);
    unlock(attempts);
    return code;
}

int32_t attempts_claim(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token)
{
    int32_t code = CHRONOS_OK;
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (!is_active(attempt, dispatcher) || attempt->written_off) {
        code = CHRONOS_NOTFOUND;
    } else if (attempt->needs_claim) {
        code = CHRONOS_BUSY;
        if (attempt->start_returned && !attempt->wants_claim)
            post(attempts, attempt);
        attempt->wants_claim = true;
    } else if (attempt->waits) {
        end_wait(attempts, attempt);
    }
    unlock(attempts);
    return code;
}

void attempts_grant_claim(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    attempt->needs_claim = false;
    unlock(attempts);
}

bool attempts_yield_claim(struct attempts *attempts, struct attempt *attempt)
{
    lock(attempts);
    const bool waits = attempt->waits;
    attempt->needs_claim |= waits;
    unlock(attempts);
    return waits;
}

void attempts_note_spawn(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token)
{
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (is_active(attempt, dispatcher) && attempt->reports_spawn) {
        attempt->is_spawned = true;
        post(attempts, attempt);
    }
    unlock(attempts);
}

/* Call it with the lock held. The loop reads the result after the lock is released. NULL: the run has ended. */
static struct detach_news *post_news(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token)
{
    struct attempt *attempt = at(attempts, token);
    if (!is_active(attempt, dispatcher) || attempt->written_off || attempt->detaching == NULL)
        return NULL;
    post(attempts, attempt);
    return &attempt->detaching->news;
}

int32_t attempts_commit(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                        uint32_t version, struct bytes handle)
{
    lock(attempts);
    struct detach_news *news = post_news(attempts, dispatcher, token);
    if (news != NULL) {
        news->handle = (struct run_handle){.version = version, .size = (uint32_t)handle.size};
        memcpy(news->handle.data, handle.data, handle.size);
        news->commits++;
    }
    unlock(attempts);
    return news != NULL ? CHRONOS_OK : CHRONOS_NOTFOUND;
}

int32_t attempts_waits(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, const char *why)
{
    char masked[ERROR_TEXT_SIZE];
    struct outlet outlet = find_outlet(attempts, dispatcher, token);
    mask_message(outlet.masker, TRIGGER_MANUAL, why, masked);
    outlet_deinit(&outlet);
    const size_t size = utf8_cut(masked, strlen(masked), CHRONOS_WAITS_MAX);
    lock(attempts);
    struct detach_news *news = post_news(attempts, dispatcher, token);
    if (news != NULL) {
        memcpy(news->waits, masked, size);
        news->waits[size] = '\0';
    }
    unlock(attempts);
    return news != NULL ? CHRONOS_OK : CHRONOS_NOTFOUND;
}

bool attempts_note_kept(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                        struct id *ret_execution, uint32_t *ret_number)
{
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    bool is_active_run = is_active(attempt, dispatcher) && !attempt->written_off && is_of_job(attempt);
    if (is_active_run) {
        attempt->is_kept = true;
        *ret_execution = attempt->execution;
        *ret_number = attempt->number;
    }
    unlock(attempts);
    return is_active_run;
}

/* Reads the notices that Chronos has added to a command. Returns the output of the job at the beginning of *rest, and
 * moves *rest behind that output and the notices after it. */
static struct bytes take_notices(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                                 struct bytes *rest)
{
    struct bytes own = *rest;
    size_t taken = rest->size;
    lock(attempts);
    struct attempt *attempt = at(attempts, token);
    if (is_active(attempt, dispatcher) && attempt->has_strict_notices && rest->size > 0) {
        const struct bytes notice = strict_notices_take(&attempt->strict_notices, *rest);
        own.size = (size_t)((const char *)notice.data - (const char *)own.data);
        taken = own.size + notice.size;
    }
    if (is_active(attempt, dispatcher) && attempt->observes_guards)
        own.size -= guard_notices_read(&attempt->guards, own);
    if (is_active(attempt, dispatcher) && attempt->is_of_program && own.size > 0)
        last_line_read(&attempt->last_line, own);
    unlock(attempts);

    if (taken > 0)
        *rest = (struct bytes){(const char *)rest->data + taken, rest->size - taken};
    return own;
}

static int32_t write_output(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                            int32_t stream, const void *data, uint64_t size)
{
    int64_t at_ms = clock_read_wall_ms(attempts->clock);
    struct outlet outlet = {.capture = NULL};
    int32_t code = open_outlet(attempts, dispatcher, token, &outlet);
    if (code != CHRONOS_OK)
        return code == CHRONOS_NOMEM ? note_dropped(attempts, dispatcher, token) : code;
    if (attempts->unmasked != NULL)
        (void)!capture_append(attempts->unmasked, at_ms, stream, data, (size_t)size); /* its text shows a gap */
    enum status status = outlet_write(&outlet, at_ms, stream, &(struct bytes){data, (size_t)size});
    outlet_deinit(&outlet);
    switch (status) {
    case STATUS_OK:
        return CHRONOS_OK;
    case STATUS_TOO_LARGE:
        return CHRONOS_TOOBIG;
    case STATUS_NO_MEMORY:
        return note_dropped(attempts, dispatcher, token);
    default: /* closed in between */
        return CHRONOS_NOTFOUND;
    }
}

int32_t attempts_output(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, int32_t stream,
                        const void *data, uint64_t size)
{
    int32_t code = CHRONOS_OK;
    struct bytes rest = {data, (size_t)size};
    do {
        const struct bytes own = take_notices(attempts, dispatcher, token, &rest);
        if (own.size > 0 || size == 0)
            code = write_output(attempts, dispatcher, token, stream, own.data, own.size);
    } while (rest.size > 0);
    return code;
}

int32_t attempts_mask(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, int32_t stream,
                      const struct bytes *data, struct buffer *out)
{
    struct outlet outlet = find_outlet(attempts, dispatcher, token);
    outlet.is_whole = (stream & CHRONOS_STREAM_WHOLE) != 0;
    if (outlet.masker != NULL)
        mask_stream(&outlet, STREAMS + (stream & STREAMS) - 1, data, out);
    int32_t code = outlet.masker == NULL ? CHRONOS_NOTFOUND : out->failed == STATUS_OK ? CHRONOS_OK : CHRONOS_NOMEM;
    outlet_deinit(&outlet);
    return code;
}

/* The masker of an active run at or after the slot *next, which is then behind it; with a reference. NULL: none. */
static struct masker *next_masker(struct attempts *attempts, const struct dispatcher *dispatcher, uint32_t *next)
{
    struct masker *masker = NULL;
    lock(attempts);
    while (masker == NULL && *next < attempts->capacity + attempts->direct_count) {
        const struct attempt *attempt = at_position(attempts, (*next)++);
        if (is_active(attempt, dispatcher))
            masker = masker_ref(attempt->masker);
    }
    unlock(attempts);
    return masker;
}

void attempts_clean(struct attempts *attempts, const struct dispatcher *dispatcher, char *text, size_t capacity)
{
    uint32_t next = 0;
    for (struct masker *masker; (masker = next_masker(attempts, dispatcher, &next)) != NULL; masker_unref(masker))
        masker_clean(masker, text, capacity);
}
