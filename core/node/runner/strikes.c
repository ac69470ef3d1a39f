#include "node/runner/strikes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/crash_notes.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "node/runner/runner_internal.h"
#include "state/tables.h"

enum { JOBS_LOGGED_MAX = 16 };

struct told_strike {
    struct told_strike *next;
    uint64_t number;
    bool in_flight;
    struct buffer command;
};

void strikes_deinit(struct strikes *strikes)
{
    struct told_strike *next;
    for (struct told_strike *item = strikes->waiting; item != NULL; item = next) {
        next = item->next;
        buffer_deinit(&item->command);
        free(item);
    }
    strikes->waiting = NULL;
}

/* --- telling the cluster --- */

bool strikes_are_told(const struct runner *runner)
{
    return runner->strikes.waiting == NULL;
}

static struct told_strike **find(struct strikes *strikes, uint64_t number)
{
    struct told_strike **at = &strikes->waiting;
    while (*at != NULL && (*at)->number != number)
        at = &(*at)->next;
    return at;
}

static void on_told(void *arg, uint64_t number, const struct outcome *outcome)
{
    struct runner *runner = arg;
    struct told_strike **at = find(&runner->strikes, number), *item = *at;
    if (item == NULL)
        return;
    item->in_flight = false;
    if (outcome->status != STATUS_OK) { /* the crash has an id, so a repetition is harmless */
        retry_later(runner);
        return;
    }
    *at = item->next;
    buffer_deinit(&item->command);
    free(item);
    if (strikes_are_told(runner))
        crash_notes_forget();
    announce(runner);
}

void strikes_flush(struct runner *runner)
{
    struct error err;
    for (struct told_strike *item = runner->strikes.waiting; item != NULL; item = item->next) {
        if (item->in_flight)
            continue;
        item->in_flight = cluster_propose(runner->cluster, PROPOSE_REPORT, buffer_bytes(&item->command),
                                          (struct waiter){on_told, runner, item->number}, &err) == STATUS_OK;
        if (!item->in_flight)
            retry_later(runner);
    }
}

static void tell(struct runner *runner, const struct strike *strike)
{
    struct strikes *strikes = &runner->strikes;
    struct told_strike *item = calloc(1, sizeof *item);
    if (item != NULL) {
        buffer_init(&item->command, ENTRY_SIZE_MAX);
        strike_encode(strike, &item->command);
    }
    if (item == NULL || item->command.failed != STATUS_OK) {
        LOG_ERROR("out of memory: cannot report a crash to the cluster", LOG_STRING("executor", strike->executor));
        free(item);
        return;
    }
    item->number = ++strikes->last_number;
    item->next = strikes->waiting;
    strikes->waiting = item;
    strikes_flush(runner);
}

/* --- the jobs --- */

static void cut_text(char *out, size_t out_size, const char *text)
{
    size_t size = utf8_cut(text, strlen(text), out_size - 1);
    memcpy(out, text, size);
    out[size] = '\0';
}

/* 0: the run is no job's, or left the history. */
static uint64_t serial_of(struct state_view *view, const struct id *execution)
{
    static struct open_run run;
    struct execution_row ended;
    struct error ignored;
    if (state_get_open(view, execution, &run, &ignored) == STATUS_OK)
        return run.serial;
    return state_get_execution(view, execution, &ended, &ignored) == STATUS_OK ? ended.serial : 0;
}

static void log_job(struct state_view *view, uint64_t serial, const struct strike *strike)
{
    struct job_spec spec;
    struct error ignored;
    if (state_get_spec(view, serial, &spec, &ignored) != STATUS_OK)
        return;
    if (strike_has_several_suspects(strike))
        LOG_WARN("a run may have crashed its executor; the job's next run gets a process of its own",
                 LOG_STRING("job", spec.name), LOG_STRING("executor", strike->executor));
    else
        LOG_ERROR("a run crashed its executor", LOG_STRING("job", spec.name), LOG_STRING("executor", strike->executor),
                  LOG_STRING("version", strike->version), LOG_STRING("function", strike->function));
}

static int by_serial(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

/* Puts each job once into `ret`, which has space for `count`, and sets the job_count of `strike`. */
static void find_jobs(struct runner *runner, const struct id *executions, uint32_t count, struct strike *strike,
                      uint64_t *ret)
{
    struct state_view view;
    struct error err;
    uint32_t found = 0;
    memset(ret, 0, count * sizeof *ret);
    if (state_view_begin(cluster_state(runner->cluster), &view, &err) != STATUS_OK) {
        LOG_ERROR("the jobs of runs that crashed their executor cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        ret[i] = serial_of(&view, &executions[i]);
    qsort(ret, count, sizeof *ret, by_serial);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t serial = ret[i];
        if (serial == 0 || (found > 0 && ret[found - 1] == serial))
            continue;
        ret[found++] = serial;
    }
    strike->job_count = found;
    for (uint32_t i = 0; i < found && i < JOBS_LOGGED_MAX; i++)
        log_job(&view, ret[i], strike);
    state_view_end(&view);
}

/* `strike` names everything but the jobs. */
static void strike_jobs(struct runner *runner, struct strike *strike, const struct instance *instance,
                        const struct id *executions, uint32_t count)
{
    if (runner->cluster == NULL || count == 0)
        return;
    uint64_t *jobs = calloc(count, sizeof *jobs);
    if (jobs == NULL) {
        LOG_ERROR("out of memory: cannot report a crash to the cluster", LOG_STRING("executor", strike->executor));
        return;
    }
    strike->jobs = jobs;
    find_jobs(runner, executions, count, strike, jobs);
    const bool convicts = !strike_has_several_suspects(strike);
    if (instance != NULL && convicts)
        runner->strikes.counts[instance - runner->instances] += strike->job_count;
    if (strike->job_count > 0)
        tell(runner, strike);
    free(jobs);
}

void strikes_add(struct runner *runner, const struct instance *instance, const struct id *executions, uint32_t count,
                 const char *function)
{
    const struct plugin_component *component = dispatcher_component(instance->dispatcher);
    struct strike strike = {.ends_node = false};
    random_bytes_secure(strike.crash.bytes, sizeof strike.crash.bytes);
    cut_text(strike.executor, sizeof strike.executor, component->id);
    cut_text(strike.version, sizeof strike.version, component->plugin_version);
    cut_text(strike.function, sizeof strike.function, function);
    memcpy(strike.node, runner->node_id, sizeof strike.node);
    strike_jobs(runner, &strike, instance, executions, count);
}

static bool is_suspect(struct state_view *view, const struct open_run *run, int64_t now_ms)
{
    struct strike_row row;
    struct job_marks marks;
    struct error ignored; /* a damaged row stops the applier */
    if (state_get_strikes(view, KEY(&job_strikes_table, run->serial), &row, &ignored) != STATUS_OK)
        return false;

    /* Another run of the job may have succeeded since this one was lost. */
    const bool has_strike = row.crashes.size > 0 && now_ms - row.stamp_ms < STRIKE_WINDOW_MS;
    if (has_strike || run->takeovers > 0)
        return true;
    return state_get_marks(view, run->serial, &marks, &ignored) == STATUS_OK && marks.success_ms <= row.at_ms;
}

bool strikes_suspect(const struct runner *runner, const struct open_run *run)
{
    struct state_view view;
    struct error ignored; /* the run then shares a process */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return false;

    const bool result = is_suspect(&view, run, cluster_wall_ms(runner->cluster));
    state_view_end(&view);
    return result;
}

const char *runner_strikes(const struct runner *runner, uint32_t at, uint64_t *ret_count)
{
    if (at >= runner->instance_count)
        return NULL;
    *ret_count = runner->strikes.counts[at];
    return dispatcher_component(runner->instances[at].dispatcher)->id;
}

/* --- executors in quarantine --- */

/* The instance of this version of the plugin; NULL: none. */
static struct instance *find_version(struct runner *runner, const char *executor, const char *version)
{
    char own[STRIKE_VERSION_SIZE];
    struct instance *instance = instance_find(runner, executor);
    if (instance == NULL || dispatcher_find_program(instance->dispatcher, executor) != NULL)
        return NULL;
    cut_text(own, sizeof own, dispatcher_component(instance->dispatcher)->plugin_version);
    return strcmp(own, version) == 0 ? instance : NULL;
}

static void set_quarantine(struct runner *runner, struct instance *instance, bool is_quarantined)
{
    const struct plugin_component *component = dispatcher_component(instance->dispatcher);
    if (is_quarantined && !instance->quarantined)
        LOG_ERROR("the cluster has quarantined an executor, because jobs crashed it: this node starts nothing on it",
                  LOG_STRING("executor", component->id), LOG_STRING("version", component->plugin_version),
                  LOG_HINT("install another version of the plugin, or: chronosctl executor release NAME"));
    else if (!is_quarantined && instance->quarantined)
        LOG_INFO("an executor is not quarantined any more", LOG_STRING("executor", component->id));
    instance_quarantine(runner, instance, is_quarantined);
}

void strikes_apply(struct runner *runner, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    struct row_key key;
    if (!key_parse(&plugin_strikes_table, take_blob(&r), &key))
        return;
    struct instance *instance = find_version(runner, key_text(&key, 0), key_text(&key, 1));
    if (instance != NULL)
        set_quarantine(runner, instance, r.at < r.end);
}

void strikes_load(struct runner *runner, struct state_view *view)
{
    for (uint32_t i = 0; i < runner->instance_count; i++) {
        const struct plugin_component *component = dispatcher_component(runner->instances[i].dispatcher);
        char version[STRIKE_VERSION_SIZE];
        struct strike_row row;
        struct error ignored; /* a damaged row stops the applier */
        cut_text(version, sizeof version, component->plugin_version);
        const struct row_key *key = KEY(&plugin_strikes_table, component->id, version);
        bool is_there = state_get_strikes(view, key, &row, &ignored) == STATUS_OK;
        set_quarantine(runner, &runner->instances[i], is_there && strike_row_quarantines(&row));
    }
}

/* A plugin has ended an earlier process of this node. */
static void tell_earlier_crash(struct runner *runner)
{
    struct earlier_crash crash;
    if (!crash_notes_take(&crash))
        return;
    struct strike strike = {.crash = crash.id, .ends_node = true};
    memcpy(strike.executor, crash.executor, sizeof strike.executor);
    memcpy(strike.version, crash.version, sizeof strike.version);
    memcpy(strike.function, crash.function, sizeof strike.function);
    memcpy(strike.node, runner->node_id, sizeof strike.node);
    strike_jobs(runner, &strike, instance_find(runner, crash.executor), crash.executions, crash.count);
    free(crash.executions);
    if (strikes_are_told(runner))
        crash_notes_forget(); /* there is nothing to report */
}

void strikes_begin(struct runner *runner)
{
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(runner->cluster), &view, &err) != STATUS_OK) {
        LOG_ERROR("the executors in quarantine cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    strikes_load(runner, &view);
    state_view_end(&view);
    tell_earlier_crash(runner);
}
