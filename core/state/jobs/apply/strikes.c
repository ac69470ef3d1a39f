/* STRIKE, RELEASE: a job whose runs crash the plugin of their executor would crash it on each node in turn, and a
 * plugin in the daemon takes the node with it. So such jobs are quarantined: disabled, and nothing starts their runs.
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/messages/released.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"

/* --- plugins --- */

/* The plugin has put one more job into quarantine. Further ones than PLUGIN_JOBS_MAX change nothing. */
static enum status count_job(struct apply *a, const struct strike *strike, uint64_t serial)
{
    const struct row_key *key = KEY(&plugin_strikes_table, strike->executor, strike->version);
    struct strike_row plugin = {.at_ms = 0};
    uint8_t jobs[PLUGIN_JOBS_MAX * SERIAL_KEY_SIZE];
    enum status status = apply_get(a, key, &plugin);
    if ((status && status != STATUS_NOT_FOUND) || strike_row_quarantines(&plugin))
        return status;
    memcpy(jobs, plugin.jobs.size > 0 ? plugin.jobs.data : "", plugin.jobs.size);
    store_be64(jobs + plugin.jobs.size, serial);
    plugin = (struct strike_row){.at_ms = a->wall_ms, .jobs = {jobs, plugin.jobs.size + SERIAL_KEY_SIZE}};
    status = apply_put(a, key, &plugin);
    return status || !strike_row_quarantines(&plugin) ? status : apply_publish(a, CHANGE_PLUGIN, key, apply_written(a));
}

/* The job is not quarantined any more. A plugin that is stays so, until somebody releases it. */
static enum status uncount_job(struct apply *a, const struct row_key *key, uint64_t serial)
{
    struct strike_row plugin;
    uint8_t jobs[PLUGIN_JOBS_MAX * SERIAL_KEY_SIZE];
    size_t size = 0;
    enum status status = apply_get(a, key, &plugin);
    if (status || strike_row_quarantines(&plugin))
        return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* released since */
    for (size_t at = 0; at < plugin.jobs.size; at += SERIAL_KEY_SIZE) {
        const uint8_t *other = (const uint8_t *)plugin.jobs.data + at;
        if (load_be64(other) == serial)
            continue;
        memcpy(jobs + size, other, SERIAL_KEY_SIZE);
        size += SERIAL_KEY_SIZE;
    }
    plugin = (struct strike_row){.at_ms = plugin.at_ms, .jobs = {jobs, size}};
    return size > 0 ? apply_put(a, key, &plugin) : apply_delete(a, key);
}

enum status apply_release(struct apply *a)
{
    char executor[STRIKE_EXECUTOR_SIZE];
    struct strike_row plugin;
    enum status status = STATUS_OK;
    bool is_any = false;
    take_release(&a->body, executor);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    struct rows rows = apply_rows(a, KEY(&plugin_strikes_table, executor));
    while (!status && rows_next(&rows, &plugin)) {
        if (!strike_row_quarantines(&plugin))
            continue;
        status = apply_delete_published(a, CHANGE_PLUGIN, &rows.key);
        is_any = true;
    }
    status = rows_end(&rows, status);
    if (status || is_any)
        return status;
    return apply_refuse(a, STATUS_NOT_FOUND);
}

/* --- jobs --- */

static void copy_text(struct bytes text, char *out, size_t out_size)
{
    (void)snprintf(out, out_size, "%s", text.size > 0 ? (const char *)text.data : "");
}

enum status forget_strikes(struct apply *a, uint64_t serial)
{
    const struct row_key *key = KEY(&job_strikes_table, serial);
    struct strike_row strikes;
    enum status status = apply_get(a, key, &strikes);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    bool is_over = strike_row_quarantines(&strikes);
    char executor[STRIKE_EXECUTOR_SIZE], version[STRIKE_VERSION_SIZE];
    copy_text(strikes.executor, executor, sizeof executor);
    copy_text(strikes.version, version, sizeof version);
    status = apply_delete(a, key);
    return status || !is_over ? status : uncount_job(a, KEY(&plugin_strikes_table, executor, version), serial);
}

static bool is_under_way(const struct open_run *run)
{
    return run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING;
}

/* A run without a node ends. One that another node is about to start is cancelled; a running one continues. */
static enum status stop_run(struct apply *a, const struct id *execution, const char *node, struct job_marks *marks)
{
    struct open_run run;
    enum status status = need_open(a, execution, &run);
    if (!status && rollout_has_begun(&run))
        return rollout_halt(a, execution, REASON_QUARANTINED, false);
    if (status || (is_under_way(&run) && (run.phase == PHASE_RUNNING || strcmp(run.node, node) == 0)))
        return status;
    if (is_under_way(&run)) {
        run.cancel = run.cancel != REASON_NONE ? run.cancel : REASON_QUARANTINED;
        return save_open(a, &run);
    }
    struct run_end end = plain_end(a, run.history_count > 0 ? RUN_LOST : RUN_SKIPPED, REASON_QUARANTINED);
    return finish_run(a, &run, true, marks, &end);
}

static enum status stop_runs(struct apply *a, uint64_t serial, const char *node, struct job_marks *marks)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        struct id execution = a->state->open_runs[i].execution;
        status = stop_run(a, &execution, node, marks);
    }
    return status;
}

static enum status quarantine(struct apply *a, const struct strike *strike, const struct strike_row *strikes,
                              struct job_spec *spec, struct job_marks *marks)
{
    struct buffer why;
    const uint64_t serial = spec->serial;
    buffer_init(&why, RUN_ERROR_MAX);
    strike_row_describe(strikes, &why);
    marks->flags |= MARKS_IS_QUARANTINED;
    enum status status = why.failed == STATUS_NO_MEMORY ? apply_buffer_failed(a, &why, "the reason of a quarantine")
                                                        : count_job(a, strike, serial);
    if (!status)
        status = disable_job(a, spec, marks, DISABLED_QUARANTINED);
    if (!status)
        status = note_quarantined(a, spec, why.size > 0 ? why.data : "");
    buffer_deinit(&why);
    if (!status && !has_rule(a, RULE_DROPPED_WORK)) /* they wait for the end of the quarantine */
        status = forget_backfills(a, serial);
    return status ? status : stop_runs(a, serial, strike->node, marks);
}

static bool has_crash(const struct strike_row *strikes, const struct id *crash)
{
    for (size_t at = 0; at < strikes->crashes.size; at += ID_SIZE)
        if (memcmp((const char *)strikes->crashes.data + at, crash->bytes, ID_SIZE) == 0)
            return true;
    return false;
}

/* *ret false: the crash has counted, or the job is quarantined already. Changes `marks`; the caller saves it. */
static enum status add_strike(struct apply *a, const struct strike *strike, struct job_spec *spec,
                              struct job_marks *marks, bool *ret)
{
    const struct row_key *key = KEY(&job_strikes_table, spec->serial);
    struct strike_row strikes = {.at_ms = 0};
    struct buffer crashes, nodes;
    enum status status = apply_get(a, key, &strikes);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    *ret = !strike_row_quarantines(&strikes) && !has_crash(&strikes, &strike->crash);
    if (!*ret)
        return STATUS_OK;
    buffer_init(&crashes, JOB_STRIKES_MAX * ID_SIZE);
    buffer_init(&nodes, JOB_STRIKES_MAX * NODE_TEXT_SIZE);
    if (a->now_ms - strikes.stamp_ms < STRIKE_WINDOW_MS) {
        buffer_append(&crashes, strikes.crashes.data, strikes.crashes.size);
        buffer_append(&nodes, strikes.nodes.data, strikes.nodes.size);
    }
    buffer_append(&crashes, strike->crash.bytes, ID_SIZE);
    texts_add(&nodes, strike->node);
    strikes = (struct strike_row){.at_ms = a->wall_ms,
                                  .stamp_ms = a->now_ms,
                                  .ends_node = strike->ends_node,
                                  .executor = texts_one(strike->executor),
                                  .version = texts_one(strike->version),
                                  .function = texts_one(strike->function),
                                  .nodes = buffer_bytes(&nodes),
                                  .crashes = buffer_bytes(&crashes)};
    if (crashes.failed || nodes.failed == STATUS_NO_MEMORY)
        status = apply_buffer_failed(a, crashes.failed ? &crashes : &nodes, "a row of strikes");
    else
        status = apply_put(a, key, &strikes);
    if (!status && strike_row_quarantines(&strikes))
        status = quarantine(a, strike, &strikes, spec, marks);
    buffer_deinit(&crashes);
    buffer_deinit(&nodes);
    return status;
}

/* --- nodes that did not come back to tell --- */

enum status suspect_loss(struct apply *a, const struct open_run *run, struct job_marks *marks)
{
    const struct row_key *key = KEY(&job_strikes_table, run->serial);
    struct strike_row strikes;
    struct job_spec spec;
    if (!has_rule(a, RULE_JOB_RULES) || marks->deleted)
        return STATUS_OK;
    enum status status = apply_get(a, key, &strikes);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (!strikes.ends_node || a->now_ms - strikes.stamp_ms >= STRIKE_WINDOW_MS || texts_have(strikes.nodes, run->node))
        return STATUS_OK;
    struct strike strike = {.crash = run->execution, .ends_node = true};
    copy_text(strikes.executor, strike.executor, sizeof strike.executor);
    copy_text(strikes.version, strike.version, sizeof strike.version);
    copy_text(strikes.function, strike.function, sizeof strike.function);
    memcpy(strike.node, run->node, sizeof strike.node);
    status = need_spec(a, run->serial, &spec);
    bool ignored;
    return status ? status : add_strike(a, &strike, &spec, marks, &ignored);
}

/* The node has not announced itself since the attempt was lost, so it could not report a crash. */
static enum status is_still_lost(struct apply *a, const struct attempt_record *attempt, bool *ret)
{
    struct node_row node;
    enum status status = apply_get(a, KEY(&nodes_table, attempt->node), &node);
    *ret = status == STATUS_NOT_FOUND;
    if (status)
        return or_absent(status);
    *ret = node.since_ms <= attempt->completed_ms;
    return STATUS_OK;
}

/* The node on which the run was before, if that is lost. */
static enum status find_lost_node(struct apply *a, const struct id *execution, const char *other,
                                  char ret[NODE_TEXT_SIZE])
{
    struct open_run run;
    enum status status = need_open(a, execution, &run);
    for (uint32_t i = 0; i < run.history_count && !status && ret[0] == '\0'; i++) {
        const struct attempt_record *attempt = &run.history[i];
        bool is_lost = false;
        if (strcmp(attempt->error, NODE_WAS_LOST) == 0 && strcmp(attempt->node, other) != 0)
            status = is_still_lost(a, attempt, &is_lost);
        if (is_lost)
            memcpy(ret, attempt->node, sizeof attempt->node);
    }
    return status;
}

/* A crash that ends its node is the second one if the run's node before was lost and has not come back. */
static enum status add_earlier_loss(struct apply *a, const struct strike *strike, struct job_spec *spec,
                                    struct job_marks *marks)
{
    struct strike earlier = *strike;
    uint32_t count = 0;
    bool ignored;
    enum status status = strike->ends_node ? list_open_runs(a, spec->serial, &count) : STATUS_OK;
    earlier.node[0] = '\0';
    for (uint32_t i = 0; i < count && !status && earlier.node[0] == '\0'; i++) {
        earlier.crash = a->state->open_runs[i].execution;
        status = find_lost_node(a, &earlier.crash, strike->node, earlier.node);
    }
    return status || earlier.node[0] == '\0' ? status : add_strike(a, &earlier, spec, marks, &ignored);
}

/* --- STRIKE --- */

/* Notes the time of the crash, so that the job's next run gets a process of its own on any node. */
static enum status suspect_job(struct apply *a, uint64_t serial)
{
    const struct row_key *key = KEY(&job_strikes_table, serial);
    struct strike_row strikes = {.at_ms = 0};
    TRY(or_absent(apply_get(a, key, &strikes)));
    if (strike_row_quarantines(&strikes))
        return STATUS_OK;

    strikes.at_ms = a->wall_ms;
    return apply_put(a, key, &strikes);
}

static enum status strike_job(struct apply *a, const struct strike *strike, uint64_t serial)
{
    struct job_spec spec;
    struct job_marks marks;
    bool is_new = false;
    enum status status = load_spec(a, serial, &spec);
    if (status == STATUS_NOT_FOUND) { /* deleted since */
        apply_void_item(a, status);
        return STATUS_OK;
    }
    if (!status && has_rule(a, RULE_SUSPECTS) && strike_has_several_suspects(strike))
        return suspect_job(a, serial);
    if (!status)
        status = need_marks(a, serial, &marks);
    if (!status)
        status = add_earlier_loss(a, strike, &spec, &marks);
    if (!status)
        status = add_strike(a, strike, &spec, &marks, &is_new);
    if (status)
        return status;
    if (!is_new)
        apply_void_item(a, STATUS_STALE);
    return save_marks(a, serial, &marks);
}

enum status apply_strike(struct apply *a)
{
    struct strike strike = take_strike(&a->body);
    a->item_count = strike.job_count;
    for (uint32_t i = 0; i < strike.job_count && !a->body.failed; i++) {
        uint64_t serial = take_u64(&a->body);
        if (a->body.failed)
            break;
        enum status status = strike_job(a, &strike, serial);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
