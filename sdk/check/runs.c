#include "runs.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "kit.h"

enum { RUNS_MAX = 4096, FAULT_SIZE = 256 };

enum phase { PHASE_STARTING, PHASE_STARTED, PHASE_REFUSED };

struct run {
    struct run_seen seen;
    uint64_t output_limit;
    enum phase phase;
    bool is_given_up;
    bool is_commit_open, is_released;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects everything below */
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct run runs[RUNS_MAX]; /* index: token - 1 */
static uint64_t count;
static bool is_open;
static char fault[FAULT_SIZE];

static void break_rule(const char *format, ...) __attribute__((format(printf, 1, 2)));

static void break_rule(const char *format, ...)
{
    va_list arguments;

    if (fault[0] != '\0') {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(fault, sizeof(fault), format, arguments); /* a longer message is cut */
    va_end(arguments);
    (void)pthread_cond_broadcast(&changed);
}

const char *runs_fault(void)
{
    (void)pthread_mutex_lock(&lock);
    const char *found = fault[0] != '\0' ? fault : "";
    (void)pthread_mutex_unlock(&lock);
    return found;
}

void runs_open(void)
{
    (void)pthread_mutex_lock(&lock);
    is_open = true;
    (void)pthread_mutex_unlock(&lock);
}

void runs_close(void)
{
    (void)pthread_mutex_lock(&lock);
    is_open = false;
    (void)pthread_mutex_unlock(&lock);
}

uint64_t runs_add(uint64_t output_limit)
{
    uint64_t token = 0;

    (void)pthread_mutex_lock(&lock);
    if (count < RUNS_MAX) {
        runs[count] = (struct run){.output_limit = output_limit, .seen.started_ms = monotonic_ms()};
        token = ++count;
    } else {
        break_rule("this kit cannot start more than %d runs in a case", (int)RUNS_MAX);
    }
    (void)pthread_mutex_unlock(&lock);
    return token;
}

/* NULL, after it has noted a broken rule. The lock is held. */
static struct run *find(uint64_t token, const char *function)
{
    if (!is_open) {
        break_rule("the plugin calls %s after destroy() has returned", function);
        return NULL;
    }
    if (token == 0 || token > count) {
        break_rule("%s names the run %llu, which was never started", function, (unsigned long long)token);
        return NULL;
    }
    return &runs[token - 1];
}

void runs_started(uint64_t token, int32_t status)
{
    (void)pthread_mutex_lock(&lock);
    struct run *run = &runs[token - 1];
    run->phase = status == CHRONOS_OK ? PHASE_STARTED : PHASE_REFUSED;
    if (status != CHRONOS_OK && run->seen.completions > 0) {
        break_rule("start() returned %s for a run that was completed", abi_status_name(status));
    }
    (void)pthread_mutex_unlock(&lock);
}

void runs_give_up(uint64_t token)
{
    (void)pthread_mutex_lock(&lock);
    runs[token - 1].is_given_up = true;
    (void)pthread_mutex_unlock(&lock);
}

struct run_seen runs_look(uint64_t token)
{
    (void)pthread_mutex_lock(&lock);
    struct run_seen seen = runs[token - 1].seen;
    (void)pthread_mutex_unlock(&lock);
    return seen;
}

bool runs_wait(uint64_t token, int64_t timeout_ms, struct run_seen *ret)
{
    struct timespec until;
    int failed = 0;

    (void)clock_gettime(CLOCK_REALTIME, &until); /* always exists */
    until.tv_sec += timeout_ms / 1000;
    until.tv_nsec += timeout_ms % 1000 * 1000000;
    until.tv_sec += until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
    (void)pthread_mutex_lock(&lock);
    const struct run *run = &runs[token - 1];
    while (run->seen.completions == 0 && fault[0] == '\0' && failed != ETIMEDOUT) {
        failed = pthread_cond_timedwait(&changed, &lock, &until);
    }
    *ret = run->seen;
    (void)pthread_mutex_unlock(&lock);
    return ret->completions > 0;
}

/* ---- Handles ---- */

uint64_t runs_take_commit(void)
{
    uint64_t token = 0;

    (void)pthread_mutex_lock(&lock);
    for (uint64_t i = 0; i < count && token == 0; i++) {
        token = runs[i].is_commit_open && !runs[i].is_given_up ? i + 1 : 0;
        runs[i].is_commit_open = false;
    }
    (void)pthread_mutex_unlock(&lock);
    return token;
}

uint64_t runs_take_release(void)
{
    uint64_t token = 0;

    (void)pthread_mutex_lock(&lock);
    for (uint64_t i = 0; i < count && token == 0; i++) {
        struct run *run = &runs[i];
        if (run->seen.completions > 0 && run->seen.handle.size > 0 && !run->is_given_up && !run->is_released) {
            run->is_released = true;
            token = i + 1;
        }
    }
    (void)pthread_mutex_unlock(&lock);
    return token;
}

void runs_set_handle(uint64_t token, const struct kit_handle *handle)
{
    (void)pthread_mutex_lock(&lock);
    runs[token - 1].seen.handle = *handle;
    (void)pthread_mutex_unlock(&lock);
}

int32_t runs_commit(uint64_t token, uint32_t version, const struct chronos_bytes *handle)
{
    int32_t status = CHRONOS_NOTFOUND;

    (void)pthread_mutex_lock(&lock);
    struct run *run = find(token, "commit()");
    if (handle == NULL || handle->data == NULL || handle->size == 0 || handle->size > CHRONOS_HANDLE_MAX) {
        break_rule("commit(): a handle has 1 to %d bytes", (int)CHRONOS_HANDLE_MAX);
        status = CHRONOS_INVALID;
    } else if (run != NULL && run->seen.completions == 0 && !run->is_given_up) {
        run->seen.handle = (struct kit_handle){.version = version, .size = (uint32_t)handle->size};
        memcpy(run->seen.handle.data, handle->data, (size_t)handle->size);
        run->is_commit_open = true;
        status = CHRONOS_OK;
    }
    (void)pthread_mutex_unlock(&lock);
    return status;
}

int32_t runs_waits(uint64_t token)
{
    (void)pthread_mutex_lock(&lock);
    const struct run *run = find(token, "waits()");
    const bool is_active = run != NULL && run->seen.completions == 0 && !run->is_given_up;
    (void)pthread_mutex_unlock(&lock);
    return is_active ? CHRONOS_OK : CHRONOS_NOTFOUND;
}

/* ---- Reports of the plugin ---- */

static bool is_cause(const char *text)
{
    return text == NULL ||
           (strlen(text) <= CHRONOS_CAUSE_MAX && text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_")] == '\0');
}

static bool is_text(struct chronos_bytes bytes)
{
    return bytes.size == 0 || (bytes.data != NULL && bytes.size <= CHRONOS_OUTPUTS_MAX &&
                               memchr(bytes.data, 0, (size_t)bytes.size) == NULL);
}

static bool are_outputs(const struct chronos_result *result)
{
    uint64_t size = 0;

    for (uint64_t i = 0; i < result->n_attributes; i++) {
        const struct chronos_kv *pair = result->attributes != NULL ? &result->attributes[i] : NULL;
        if (pair == NULL || pair->key.size == 0 || !is_text(pair->key) || !is_text(pair->value) ||
            (size += pair->key.size + pair->value.size + 3) > CHRONOS_OUTPUTS_MAX) {
            return false;
        }
    }
    return true;
}

static void check_result(const struct chronos_result *result)
{
    if (result->struct_size < offsetof(struct chronos_result, attributes)) {
        break_rule("complete(): struct_size is %u; set it to sizeof(struct chronos_result)", result->struct_size);
    } else if (result->outcome < CHRONOS_OUTCOME_SUCCESS || result->outcome > CHRONOS_OUTCOME_LOST) {
        break_rule("complete(): the outcome %d is not one of enum chronos_outcome", result->outcome);
    } else if (result->retry < CHRONOS_RETRY_BY_OUTCOME || result->retry > CHRONOS_RETRY_NO) {
        break_rule("complete(): retry is %d, which is not one of enum chronos_retry", result->retry);
    } else if (CHRONOS_HAS(result, struct chronos_result, n_attributes) && !are_outputs(result)) {
        break_rule("complete(): attributes need a name and a value each, without NUL, and at most %u bytes together",
                   CHRONOS_OUTPUTS_MAX);
    } else if (CHRONOS_HAS(result, struct chronos_result, cause) && !is_cause(result->cause)) {
        break_rule("complete(): a cause has at most %u of a-z, 0-9 and _", CHRONOS_CAUSE_MAX);
    }
}

static int32_t take_completion(struct run *run, const struct chronos_result *result)
{
    check_result(result);
    if (run->phase == PHASE_REFUSED) {
        break_rule("complete() was called for a run whose start() returned an error");
        return CHRONOS_NOTFOUND;
    }
    if (run->seen.completions++ > 0) {
        break_rule("complete() was called twice for one run");
        return CHRONOS_MISUSE;
    }
    run->seen.outcome = result->outcome;
    run->seen.was_early = run->phase == PHASE_STARTING;
    run->seen.completed_ms = monotonic_ms();
    (void)snprintf(run->seen.message, sizeof(run->seen.message), "%s", result->message != NULL ? result->message : "");
    (void)pthread_cond_broadcast(&changed);
    return run->is_given_up ? CHRONOS_NOTFOUND : CHRONOS_OK;
}

int32_t runs_complete(uint64_t token, const struct chronos_result *result)
{
    (void)pthread_mutex_lock(&lock);
    struct run *run = find(token, "complete()");
    int32_t status = run != NULL ? take_completion(run, result) : CHRONOS_NOTFOUND;
    (void)pthread_mutex_unlock(&lock);
    return status;
}

static int32_t take_output(struct run *run, int32_t stream, uint64_t size)
{
    if (stream < CHRONOS_STREAM_STDOUT || stream > (CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR)) {
        break_rule("output(): the stream %d is not one of enum chronos_stream", stream);
    }
    if (run->is_given_up) {
        return CHRONOS_NOTFOUND;
    }
    if (run->seen.completions > 0 || run->phase == PHASE_REFUSED) {
        break_rule("output() was called after the run's end: %llu bytes are lost", (unsigned long long)size);
        return CHRONOS_NOTFOUND;
    }
    run->seen.output_size += size;
    if (run->seen.first_output_ms == 0 && size > 0) {
        run->seen.first_output_ms = monotonic_ms();
    }
    return run->seen.output_size > run->output_limit ? CHRONOS_TOOBIG : CHRONOS_OK;
}

int32_t runs_output(uint64_t token, int32_t stream, const void *data, uint64_t size)
{
    /* Reads the first and last byte, so that a wrong range crashes here and is found. */
    const volatile unsigned char *bytes = data;
    unsigned char touched = size > 0 ? (unsigned char)(bytes[0] ^ bytes[size - 1]) : 0;

    (void)touched;
    (void)pthread_mutex_lock(&lock);
    struct run *run = find(token, "output()");
    int32_t status = run != NULL ? take_output(run, stream, size) : CHRONOS_NOTFOUND;
    (void)pthread_mutex_unlock(&lock);
    return status;
}
