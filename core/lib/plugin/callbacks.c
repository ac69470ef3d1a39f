/* The functions that a plugin calls (chronos/host.h). They check all lengths, texts, codes and struct sizes, and log a
 * violation of the contract as misbehaviour of the plugin. They never call back into the plugin. Their only lock is
 * held for a few instructions, and no other lock is taken under it. */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/ext/draft/claim.h>
#include <chronos/ext/draft/reattach.h>
#include <chronos/ext/draft/secrets.h>
#include <chronos/plugin_error.h>

#include "lib/base/clock.h"
#include "lib/base/fatal.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/process/start.h"
#include "lib/plugin/plugin_internal.h"

/* -- log ----------------------------------------------------------------------------------------------------------- */

enum { NS_PER_SECOND = 1000000000, LOG_INTERVAL_NS = NS_PER_SECOND / PLUGIN_LOG_PER_SECOND };
#define LOG_CREDIT_MAX_NS ((uint64_t)PLUGIN_LOG_BURST * LOG_INTERVAL_NS)

void plugin_log_limit_init(struct plugin_log_limit *limit, const struct clock *clock)
{
    *limit =
        (struct plugin_log_limit){.credit_ns = LOG_CREDIT_MAX_NS, .refilled_at_ns = clock_read_monotonic_ns(clock)};
    pthread_mutex_init(&limit->lock, NULL);
}

void plugin_log_limit_deinit(struct plugin_log_limit *limit)
{
    pthread_mutex_destroy(&limit->lock);
}

/* True if one more line may be written; *ret_dropped is then the number of lines dropped since the last one. */
static bool limit_take(struct plugin_log_limit *limit, uint64_t now_ns, uint64_t *ret_dropped)
{
    pthread_mutex_lock(&limit->lock);
    /* Each thread reads the clock before it takes the lock, so a later time may have refilled the credit already. */
    if (now_ns > limit->refilled_at_ns) {
        uint64_t gained = now_ns - limit->refilled_at_ns, room = LOG_CREDIT_MAX_NS - limit->credit_ns;
        limit->credit_ns += gained < room ? gained : room;
        limit->refilled_at_ns = now_ns;
    }
    bool granted = limit->credit_ns >= LOG_INTERVAL_NS;
    if (granted) {
        limit->credit_ns -= LOG_INTERVAL_NS;
        *ret_dropped = limit->dropped;
        limit->dropped = 0;
    } else {
        limit->dropped++;
    }
    pthread_mutex_unlock(&limit->lock);
    return granted;
}

static void say_dropped(const struct plugin_host_data *data, uint64_t dropped)
{
    LOG_WARN("plugin log lines dropped", LOG_STRING("plugin", data->component->plugin_name),
             LOG_STRING("instance", data->label), LOG_U64("count", dropped));
}

void plugin_log_limit_report(struct plugin_host_data *data)
{
    pthread_mutex_lock(&data->limit.lock);
    uint64_t dropped = data->limit.dropped;
    data->limit.dropped = 0;
    pthread_mutex_unlock(&data->limit.lock);
    if (dropped)
        say_dropped(data, dropped);
}

static void clean(const struct plugin_host_data *data, char *text, size_t capacity)
{
    if (data->sink.clean)
        data->sink.clean(data->sink.arg, text, capacity);
}

static void log_limited(struct plugin_host_data *data, enum log_level level, const char *event, const char *key,
                        const char *text)
{
    uint64_t dropped = 0;
    if (!log_enabled(level) || !limit_take(&data->limit, clock_read_monotonic_ns(&data->clock), &dropped))
        return;
    if (dropped)
        say_dropped(data, dropped);
    char masked[PLUGIN_LOG_LINE_MAX + 1];
    (void)snprintf(masked, sizeof masked, "%s", text); /* no caller has a longer one */
    clean(data, masked, sizeof masked);
    const struct log_field fields[] = {{.key = event},
                                       LOG_STRING("plugin", data->component->plugin_name),
                                       LOG_STRING("instance", data->label),
                                       LOG_STRING(key, masked),
                                       {.key = NULL}};
    log_write(level, fields);
}

static void misbehaviour(struct plugin_host_data *data, const char *what)
{
    log_limited(data, LOG_LEVEL_WARN, "plugin misbehaviour", "reason", what);
}

/* `what` is about a run, whose job the line names if it is known. */
static void run_misbehaviour(struct plugin_host_data *data, uint64_t run_token, const char *what)
{
    char job[JOB_NAME_MAX + 1] = "", text[2 * JOB_NAME_MAX + PLUGIN_LOG_LINE_MAX];
    if (data->sink.name_job)
        data->sink.name_job(data->sink.arg, run_token, job, sizeof job);
    (void)snprintf(text, sizeof text, job[0] ? "%s (job %s)" : "%s", what, job);
    misbehaviour(data, text);
}

static enum log_level level_of(int32_t level)
{
    if (level <= CHRONOS_LOG_DEBUG)
        return LOG_LEVEL_DEBUG;
    if (level == CHRONOS_LOG_INFO)
        return LOG_LEVEL_INFO;
    return level == CHRONOS_LOG_WARN ? LOG_LEVEL_WARN : LOG_LEVEL_ERROR;
}

static void host_log(const struct chronos_host *host, int32_t level, const char *message, uint64_t size)
{
    struct plugin_host_data *data = host->data;
    enum log_level kept = level_of(level);
    if (!log_enabled(kept))
        return;
    char text[PLUGIN_LOG_LINE_MAX + 1];
    (void)plugin_text_clean(text, sizeof text, message, size);
    log_limited(data, kept, "plugin message", "message", text);
}

static int32_t host_log_level(const struct chronos_host *host)
{
    (void)host; /* all instances have the same level */
    switch (log_lowest()) {
    case LOG_LEVEL_DEBUG:
        return CHRONOS_LOG_DEBUG;
    case LOG_LEVEL_INFO:
        return CHRONOS_LOG_INFO;
    case LOG_LEVEL_WARN:
        return CHRONOS_LOG_WARN;
    default:
        return CHRONOS_LOG_ERROR;
    }
}

/* -- runs ---------------------------------------------------------------------------------------------------------- */

#define RESULT_SIZE_1_0 (offsetof(struct chronos_result, n_attributes) + sizeof(uint64_t))

/* Far above what the outputs of a run may have, and far below the size of a message between processes. */
enum { ATTRIBUTES_MAX = 1024, ATTRIBUTES_BYTES_MAX = 256 * 1024 + 2 * CHRONOS_LIST_MAX };

/* A failure keeps its own message. */
static void check_attributes(struct chronos_result *result)
{
    uint64_t left = ATTRIBUTES_BYTES_MAX;
    const bool has_any = result->attributes != NULL;
    bool fit = !has_any || result->n_attributes <= ATTRIBUTES_MAX;
    for (uint64_t i = 0; has_any && fit && i < 2 * result->n_attributes; i++) {
        const struct chronos_bytes *part = i % 2 ? &result->attributes[i / 2].value : &result->attributes[i / 2].key;
        fit = part->size <= left && (part->data != NULL || part->size == 0);
        left -= fit ? part->size : 0;
    }
    if (!fit && result->outcome == CHRONOS_OUTCOME_SUCCESS) {
        result->outcome = CHRONOS_OUTCOME_FAILED;
        result->message = "the outputs are invalid, or larger than 16 KiB together, apart from a list of 4 MiB";
    }
    if (!fit || !has_any) {
        result->attributes = NULL;
        result->n_attributes = 0;
    }
}

static bool is_cause(const char *text)
{
    const size_t size = strnlen(text, CHRONOS_CAUSE_MAX + 1);
    return size <= CHRONOS_CAUSE_MAX && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_") == size;
}

/* Copies the result into a struct of the host's size and limits every field to its range. An invalid result becomes
 * LOST, because the run has ended with an unknown result. `message` holds the text that the copy points to. */
static struct chronos_result checked_result(struct plugin_host_data *data, uint64_t run_token,
                                            const struct chronos_result *given, char message[RUN_ERROR_MAX + 1])
{
    struct chronos_result result = {.struct_size = sizeof result, .outcome = CHRONOS_OUTCOME_LOST, .exit_code = -1};
    if (!given || given->struct_size < RESULT_SIZE_1_0 || given->struct_size > PLUGIN_STRUCT_SIZE_MAX) {
        run_misbehaviour(data, run_token, "complete() was called without a result of ABI 1.0; the run counts as lost");
        result.message = "the executor reported the end of the run without a valid result";
        return result;
    }
    memcpy(&result, given, given->struct_size < sizeof result ? given->struct_size : sizeof result);
    result.struct_size = sizeof result;
    if (result.message) {
        (void)plugin_text_clean(message, RUN_ERROR_MAX + 1, result.message, strnlen(result.message, RUN_ERROR_MAX + 1));
        result.message = message;
    }
    if (result.outcome < CHRONOS_OUTCOME_SUCCESS || result.outcome > CHRONOS_OUTCOME_LOST) {
        run_misbehaviour(data, run_token, "complete() was called with an unknown outcome; the run counts as lost");
        result.outcome = CHRONOS_OUTCOME_LOST;
    }
    if (result.retry < CHRONOS_RETRY_BY_OUTCOME || result.retry > CHRONOS_RETRY_NO) {
        run_misbehaviour(data, run_token, "complete() was called with an unknown retry; the outcome decides");
        result.retry = CHRONOS_RETRY_BY_OUTCOME;
    }
    if (result.retry_after_ms < 0) {
        run_misbehaviour(data, run_token, "complete() was called with a negative retry_after_ms; it is ignored");
        result.retry_after_ms = 0;
    }
    if (result.cause && !is_cause(result.cause)) {
        run_misbehaviour(data, run_token, "complete() was called with an invalid cause; it is ignored");
        result.cause = NULL;
    }
    if (data->component->abi_minor == 0) /* they were reserved, and hosts did not read them */
        result.attributes = NULL;
    check_attributes(&result);
    return result;
}

static int32_t host_complete(const struct chronos_host *host, uint64_t run_token, const struct chronos_result *given)
{
    struct plugin_host_data *data = host->data;
    if (!data->sink.complete) {
        misbehaviour(data, "complete() was called by a component that runs nothing");
        return CHRONOS_MISUSE;
    }
    char message[RUN_ERROR_MAX + 1];
    struct chronos_result result = checked_result(data, run_token, given, message);
    int32_t code = data->sink.complete(data->sink.arg, run_token, &result);
    if (code == CHRONOS_MISUSE)
        run_misbehaviour(data, run_token, "complete(): a run was completed twice, or never started");
    return code;
}

static int32_t host_output(const struct chronos_host *host, uint64_t run_token, int32_t stream, const void *bytes,
                           uint64_t size)
{
    struct plugin_host_data *data = host->data;
    if (!data->sink.output) {
        misbehaviour(data, "output() was called by a component that runs nothing");
        return CHRONOS_MISUSE;
    }
    if (stream < CHRONOS_STREAM_STDOUT || stream > (CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR) ||
        (!bytes && size > 0)) {
        misbehaviour(data, "output() was called with an unknown stream or without data");
        return CHRONOS_INVALID;
    }
    return data->sink.output(data->sink.arg, run_token, stream, bytes, size);
}

/* -- configuration ------------------------------------------------------------------------------------------------- */

/* `key` is the name of an option, or "name/2" for the third element of a list. */
static const struct plugin_config_value *find_value(const struct chronos_host *host, const char *key)
{
    const struct plugin_host_data *data = host->data;
    size_t size = key ? strcspn(key, "/") : 0;
    unsigned long index = size > 0 && key[size] == '/' ? strtoul(key + size + 1, NULL, 10) : 0;
    for (uint32_t i = 0; size > 0 && i < data->value_count; i++)
        if (strncmp(data->values[i].name, key, size) == 0 && data->values[i].name[size] == '\0' && index-- == 0)
            return &data->values[i];
    return NULL;
}

/* Values of any type, as the text of chronos_param.value. */
static int32_t host_config_string(const struct chronos_host *host, const char *key, const char **out)
{
    const struct plugin_config_value *value = find_value(host, key);
    if (!value)
        return CHRONOS_NOTFOUND;
    *out = value->text;
    return CHRONOS_OK;
}

static int32_t host_config_int(const struct chronos_host *host, const char *key, int64_t *out)
{
    const struct plugin_config_value *value = find_value(host, key);
    if (!value)
        return CHRONOS_NOTFOUND;
    if (value->type != CHRONOS_OPTION_INT && value->type != CHRONOS_OPTION_DURATION &&
        value->type != CHRONOS_OPTION_SIZE)
        return CHRONOS_INVALID;
    *out = value->integer;
    return CHRONOS_OK;
}

static int32_t host_config_bool(const struct chronos_host *host, const char *key, int32_t *out)
{
    const struct plugin_config_value *value = find_value(host, key);
    if (!value)
        return CHRONOS_NOTFOUND;
    if (value->type != CHRONOS_OPTION_BOOL)
        return CHRONOS_INVALID;
    *out = value->integer != 0;
    return CHRONOS_OK;
}

/* -- the rest ------------------------------------------------------------------------------------------------------ */

static int64_t host_now(const struct chronos_host *host, int32_t clock)
{
    const struct plugin_host_data *data = host->data;
    if (clock == CHRONOS_CLOCK_WALL)
        return clock_read_wall_ms(&data->clock) * 1000000;
    return (int64_t)clock_read_monotonic_ns(&data->clock);
}

/* Stored before the memory that alloc returns, so that release knows its size. */
struct memory_head {
    _Alignas(max_align_t) uint64_t size;
};

static void *host_alloc(const struct chronos_host *host, uint64_t size)
{
    struct plugin_host_data *data = host->data;
    if (size > PTRDIFF_MAX - sizeof(struct memory_head))
        return NULL;
    struct memory_head *head = malloc(sizeof *head + (size_t)size);
    if (!head)
        return NULL;
    head->size = size;
    atomic_fetch_add(&data->memory_bytes, size);
    atomic_fetch_add(&data->memory_blocks, 1);
    return head + 1;
}

static void host_release(const struct chronos_host *host, void *pointer)
{
    struct plugin_host_data *data = host->data;
    if (!pointer)
        return;
    struct memory_head *head = (struct memory_head *)pointer - 1;
    atomic_fetch_sub(&data->memory_bytes, head->size);
    atomic_fetch_sub(&data->memory_blocks, 1);
    free(head);
}

#define ERROR_SIZE_1_0 (offsetof(struct chronos_error, msg) + sizeof(((struct chronos_error *)0)->msg))

/* Only the first call of an instance has an effect. */
static void host_fail(const struct chronos_host *host, const struct chronos_error *given)
{
    struct plugin_host_data *data = host->data;
    if (atomic_exchange(&data->failed, true))
        return;
    struct chronos_error from = plugin_error_ready();
    from.code = CHRONOS_INTERNAL;
    if (given && given->struct_size >= ERROR_SIZE_1_0) {
        from.code = given->code < 0 ? given->code : CHRONOS_INTERNAL;
        from.sys_errno = given->sys_errno;
        from.flags = given->flags;
        (void)plugin_text_clean(from.msg, sizeof from.msg, given->msg, strnlen(given->msg, sizeof given->msg));
        clean(data, from.msg, sizeof from.msg);
    }
    /* Logged without the rate limit, because this line must not be dropped. */
    LOG_ERROR("plugin instance failed", LOG_STRING("plugin", data->component->plugin_name),
              LOG_STRING("instance", data->label), LOG_INT("code", from.code), LOG_STRING("error", from.msg));
    if (!data->sink.failed)
        fatal("a storage instance failed", &(struct error){.code = STATUS_IO}); /* nothing can be synced after this */
    data->sink.failed(data->sink.arg, &from);
}

struct chronos_process_start plugin_start_settings(void)
{
    const struct process_start *start = process_start_get();
    return (struct chronos_process_start){.struct_size = sizeof(struct chronos_process_start),
                                          .umask = start->umask,
                                          .open_files = start->open_files,
                                          .ignored_signals = start->ignored_signals,
                                          .blocked_signals = start->blocked_signals};
}

static int32_t host_keep(const struct chronos_host *host, uint64_t run_token, uint32_t version,
                         const struct chronos_bytes *data)
{
    struct plugin_host_data *of = host->data;
    if (!data || (!data->data && data->size > 0)) {
        misbehaviour(of, "keep() was called without data");
        return CHRONOS_INVALID;
    }
    return of->sink.keep(of->sink.arg, run_token, version, data);
}

static const struct chronos_reattach_host reattach_table = {.struct_size = sizeof reattach_table, .keep = host_keep};

static int32_t host_mask(const struct chronos_host *host, uint64_t run_token, int32_t stream,
                         const struct chronos_bytes *data, void **out_data, uint64_t *out_size)
{
    struct plugin_host_data *of = host->data;
    struct buffer masked;
    const int32_t plain = data ? stream : stream & ~CHRONOS_STREAM_WHOLE;
    if (plain < CHRONOS_STREAM_STDOUT || plain > (CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR) ||
        (data && !data->data && data->size > 0)) {
        misbehaviour(of, "mask() was called with an unknown stream or without data");
        return CHRONOS_INVALID;
    }
    buffer_init(&masked, SIZE_MAX / 2); /* the size of the data limits it */
    int32_t code = of->sink.mask(of->sink.arg, run_token, stream,
                                 data ? &(struct bytes){data->data, (size_t)data->size} : NULL, &masked);
    void *copy = code == CHRONOS_OK ? host_alloc(host, masked.size) : NULL;
    if (copy) {
        *out_data = masked.size > 0 ? memcpy(copy, masked.data, masked.size) : copy;
        *out_size = masked.size;
    }
    buffer_deinit(&masked);
    return code == CHRONOS_OK && !copy ? CHRONOS_NOMEM : code;
}

static int32_t host_check_file(const struct chronos_host *host, const char *path, int32_t is_secret,
                               struct chronos_error *err)
{
    struct error why;
    (void)host; /* all instances have the same guard */
    enum status status = plugin_check_file(path, is_secret != 0, &why);
    if (status == STATUS_OK)
        return CHRONOS_OK;
    return plugin_error(err, status == STATUS_FORBIDDEN ? CHRONOS_DENIED : CHRONOS_IO, 0, "%.200s", why.message);
}

static const struct chronos_secrets secrets_table = {
    .struct_size = sizeof secrets_table, .mask = host_mask, .check_file = host_check_file};

static void host_defer(const struct chronos_host *host, uint64_t run_token)
{
    const struct plugin_host_data *data = host->data;
    data->sink.defer(data->sink.arg, run_token, true);
}

static void host_begin(const struct chronos_host *host, uint64_t run_token)
{
    const struct plugin_host_data *data = host->data;
    data->sink.defer(data->sink.arg, run_token, false);
}

static const struct chronos_defer defer_table = {
    .struct_size = sizeof defer_table, .defer = host_defer, .begin = host_begin};

static int32_t host_claim(const struct chronos_host *host, uint64_t run_token)
{
    const struct plugin_host_data *data = host->data;
    return data->sink.claim(data->sink.arg, run_token);
}

static void host_spawned(const struct chronos_host *host, uint64_t run_token)
{
    const struct plugin_host_data *data = host->data;
    data->sink.spawned(data->sink.arg, run_token);
}

static const struct chronos_claim_host claim_table = {
    .struct_size = sizeof claim_table, .claim = host_claim, .spawned = host_spawned};

static int32_t host_commit(const struct chronos_host *host, uint64_t run_token, uint32_t version,
                           const struct chronos_bytes *handle)
{
    struct plugin_host_data *data = host->data;
    if (!handle || !handle->data || handle->size == 0 || handle->size > CHRONOS_HANDLE_MAX) {
        run_misbehaviour(data, run_token, "commit() was called with an empty or too large handle");
        return CHRONOS_INVALID;
    }
    return data->sink.commit(data->sink.arg, run_token, version, (struct bytes){handle->data, (size_t)handle->size});
}

/* The sink cuts the text, after it has masked secrets. */
static int32_t host_waits(const struct chronos_host *host, uint64_t run_token, const char *why)
{
    const struct plugin_host_data *data = host->data;
    char text[RUN_ERROR_MAX + 1] = "";
    if (why)
        (void)plugin_text_clean(text, sizeof text, why, strnlen(why, sizeof text));
    return data->sink.waits(data->sink.arg, run_token, text);
}

static const struct chronos_detach_host detach_table = {
    .struct_size = sizeof detach_table, .commit = host_commit, .waits = host_waits};

/* NULL for every unknown id. */
static const void *host_get_extension(const struct chronos_host *host, const char *id)
{
    struct plugin_host_data *data = host->data;
    if (!id)
        return NULL;
    if (strcmp(id, CHRONOS_DEFER) == 0)
        return data->sink.defer ? &defer_table : NULL;
    if (strcmp(id, CHRONOS_CLAIM) == 0)
        return data->sink.claim ? &claim_table : NULL;
    if (strcmp(id, CHRONOS_DETACH) == 0)
        return data->sink.commit ? &detach_table : NULL;
    if (strcmp(id, CHRONOS_REATTACH) == 0)
        return data->sink.keep ? &reattach_table : NULL;
    if (strcmp(id, CHRONOS_SECRETS) == 0)
        return data->sink.mask ? &secrets_table : NULL;
    return strcmp(id, CHRONOS_PROCESS_START) == 0 ? &data->process_start : plugin_extensions_get(&data->extensions, id);
}

const struct chronos_host_ops plugin_host_ops = {
    .struct_size = sizeof(struct chronos_host_ops),
    .abi_major = CHRONOS_ABI_MAJOR,
    .abi_minor = CHRONOS_ABI_MINOR,
    .log = host_log,
    .log_level = host_log_level,
    .complete = host_complete,
    .output = host_output,
    .config_string = host_config_string,
    .config_int = host_config_int,
    .config_bool = host_config_bool,
    .now = host_now,
    .alloc = host_alloc,
    .release = host_release,
    .fail = host_fail,
    .get_extension = host_get_extension,
};
