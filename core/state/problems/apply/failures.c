/* A failure has a fingerprint of its result, its codes and its cause. That of a crontab line has another one for each
 * line of output, and a run on several machines has those of all its failures.
 *
 * The state has only both ends of a long output. The machine of such a run has seen more, so its hashes count. */
#include "state/problems/apply/failures.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/text/error_line.h"
#include "state/hosts/rollout.h"
#include "state/jobs/selection.h"
#include "state/problems/news.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/ended.h"

enum { IS_UNSENT = 1, GROUPS_READ_MAX = 100, RUNS_READ_MAX = 4 * COMMAND_NODES_MAX };

/* --- the known failures of a problem --- */

struct known {
    uint32_t count;
    uint32_t entries[KNOWN_FAILURES_MAX];
    bool is_changed;
};

static int64_t list_of(const struct problem_key *key)
{
    uint8_t rest[3 * sizeof(uint64_t)];
    store_be64(rest, key->values);
    store_be64(rest + sizeof(uint64_t), key->kind);
    store_be64(rest + 2 * sizeof(uint64_t), key->variant);
    return (int64_t)(hash64(0, rest, sizeof rest) >> 1);
}

static enum status load_known(struct apply *a, uint64_t serial, int64_t list, struct known *ret)
{
    struct known_failures_row row;
    TRY(apply_get_or_zeros(a, KEY(&known_failures_table, serial, list), &row));

    ret->is_changed = false;
    ret->count = (uint32_t)(row.fingerprints.size / sizeof(uint32_t));
    for (uint32_t i = 0; i < ret->count; i++)
        ret->entries[i] = load_le32((const uint8_t *)row.fingerprints.data + i * sizeof(uint32_t));
    return STATUS_OK;
}

static enum status save_known(struct apply *a, uint64_t serial, int64_t list, const struct known *known)
{
    if (!known->is_changed)
        return STATUS_OK;

    uint8_t bytes[sizeof known->entries];
    for (uint32_t i = 0; i < known->count; i++)
        store_le32(bytes + i * sizeof(uint32_t), known->entries[i]);
    const struct known_failures_row row = {{bytes, known->count * sizeof(uint32_t)}};
    return apply_put(a, KEY(&known_failures_table, serial, list), &row);
}

/* Returns the entry with this fingerprint, or NULL. */
static uint32_t *find_entry(struct known *known, uint32_t fingerprint)
{
    for (uint32_t i = 0; i < known->count; i++)
        if ((known->entries[i] | IS_UNSENT) == (fingerprint | IS_UNSENT))
            return &known->entries[i];
    return NULL;
}

static void add_entry(struct known *known, uint32_t fingerprint)
{
    if (known->count == KNOWN_FAILURES_MAX) {
        known->count--;
        memmove(known->entries, known->entries + 1, known->count * sizeof *known->entries);
    }
    known->entries[known->count++] = fingerprint & ~(uint32_t)IS_UNSENT;
    known->is_changed = true;
}

static void set_sent(struct known *known, uint32_t *entry, bool is_sent)
{
    const uint32_t changed = is_sent ? *entry & ~(uint32_t)IS_UNSENT : *entry | IS_UNSENT;
    known->is_changed |= changed != *entry;
    *entry = changed;
}

static bool has_sent_entry(const struct known *known)
{
    for (uint32_t i = 0; i < known->count; i++)
        if ((known->entries[i] & IS_UNSENT) == 0)
            return true;
    return false;
}

/* --- comparing one result --- */

struct comparison {
    struct apply *a;
    struct known known;
    bool is_crontab_line;
    bool is_sql;       /* its output ends with a hint, so the error says more */
    bool is_ping;      /* it can fail by itself without an exit code */
    bool has_reported; /* a message has had an earlier failure, or will have it */
    bool has_news;
    char cause[ERROR_LINE_SIZE]; /* the first error line */
    struct failure *failure;
};

/* The end of a run on one machine, or on several with the same output. */
struct outcome {
    int64_t status, exit_code, status_code;
    const char *error;
    bool has_cause; /* the executor has explained the failure in `error` */
    struct bytes output;
    struct output_hashes hashes;
};

/* Adds the fingerprint to the known ones. Returns whether no message has had it. */
static bool take_fingerprint(struct comparison *c, uint32_t fingerprint)
{
    uint32_t *entry = find_entry(&c->known, fingerprint);
    if (entry != NULL && (*entry & IS_UNSENT) == 0)
        return false;

    /* Until the first message, a threshold decides about a failure that happens again. */
    c->has_news |= entry == NULL || c->has_reported;
    if (entry == NULL)
        add_entry(&c->known, fingerprint);
    else if (c->has_reported)
        set_sent(&c->known, entry, true);

    struct failure *failure = c->failure;
    if (failure->fresh_count < FRESH_FINGERPRINTS_MAX)
        store_le32(failure->fresh + failure->fresh_count++ * sizeof(uint32_t), fingerprint);
    return true;
}

static void show_line(struct failure *failure, const char *line)
{
    const size_t at = strlen(failure->lines), size = utf8_cut(line, strlen(line), ERROR_LINE_SIZE - 1);
    if (size > 0 && at + 1 + size < sizeof failure->lines)
        (void)snprintf(failure->lines + at, sizeof failure->lines - at, "%s%.*s", at > 0 ? "\n" : "", (int)size, line);
}

static uint32_t fingerprint_of(const struct outcome *outcome, uint32_t cause)
{
    const int64_t values[] = {outcome->status, outcome->exit_code, outcome->status_code, cause};
    uint8_t bytes[sizeof values];
    for (size_t i = 0; i < COUNT(values); i++)
        store_be64(bytes + i * sizeof *values, (uint64_t)values[i]);
    return (uint32_t)hash64(0, bytes, sizeof bytes);
}

/* `shows_line`: the message has nothing yet that shows what is new. */
static void compare_lines(struct comparison *c, const struct outcome *outcome, bool shows_line)
{
    if (outcome->hashes.lines != 0) {
        (void)take_fingerprint(c, (uint32_t)outcome->hashes.lines);
        return;
    }

    struct output_lines lines = {.rest = outcome->output};
    while (output_lines_next(&lines)) {
        if (lines.follows_gap || lines.precedes_gap)
            continue;
        if (take_fingerprint(c, error_fingerprint(lines.text)) && shows_line) {
            show_line(c->failure, lines.text);
            shows_line = false;
        }
    }
}

/* A timeout, a loss or a signal ends the output at an arbitrary line, and the first two have no cause of their own. */
static void compare_outcome(struct comparison *c, struct outcome outcome)
{
    char line[ERROR_LINE_SIZE] = "";
    uint32_t cause = 0;
    if (outcome.status == RUN_FAILED) {
        const bool has_failed_itself = outcome.exit_code > 0 || c->is_ping;
        if (has_failed_itself && !outcome.has_cause && !c->is_sql)
            error_line_find(outcome.output, line);
        cause = error_fingerprint(line[0] != '\0' ? line : outcome.error);
    } else {
        outcome.exit_code = outcome.status_code = 0;
    }
    if (line[0] != '\0' && outcome.hashes.cause != 0)
        cause = (uint32_t)outcome.hashes.cause;

    const bool is_fresh = take_fingerprint(c, fingerprint_of(&outcome, cause));
    if (is_fresh)
        show_line(c->failure, line);
    if (c->cause[0] == '\0')
        memcpy(c->cause, line, sizeof c->cause);
    if (c->is_crontab_line)
        compare_lines(c, &outcome, !is_fresh);
}

/* --- finding the results --- */

struct output_hashes failure_hashes_of(const struct apply *a, const struct run_report *report)
{
    const bool is_long_failure = report->outcome == RUN_FAILED && report->output_truncated;
    if (!is_long_failure || report->warning.output_hash == 0 || !has_rule(a, RULE_DIFFERENT_FAILURES))
        return (struct output_hashes){0, 0};
    return (struct output_hashes){.cause = report->warning.lines_hash, .lines = report->warning.output_hash};
}

static int64_t code_of(const struct execution_row *run, const char *name, int64_t otherwise)
{
    const struct bytes text = document_member(run->json, name);
    return text.size > 0 ? strtoll(text.data, NULL, 10) : otherwise; /* a comma follows */
}

static enum status compare_run(struct comparison *c, const struct execution_row *run)
{
    auto_free char *output = NULL;
    char error[ERROR_TEXT_SIZE];
    TRY(ended_text(run, ENDED_OUTPUT, &output, c->a->err));
    TRY(ended_error(run, error, c->a->err));

    compare_outcome(c, (struct outcome){.status = run->status,
                                        .exit_code = code_of(run, "exit_code", -1),
                                        .status_code = code_of(run, "status_code", 0),
                                        .error = error,
                                        .has_cause = document_member(run->json, "cause").size > 0,
                                        .output = {output, output != NULL ? strlen(output) : 0},
                                        .hashes = run->hashes});
    return STATUS_OK;
}

static enum status compare_group(struct comparison *c, const struct output_group *group)
{
    auto_buffer struct buffer output = {.limit = ENTRY_SIZE_MAX};
    buffer_append(&output, group->head.data, group->head.size);
    if (group->is_truncated)
        buffer_append_string(&output, "\n... 0 bytes left out ...\n");
    buffer_append(&output, group->tail.data, group->tail.size);
    if (output.failed)
        return apply_buffer_failed(c->a, &output, "the output of a run");

    char error[ERROR_TEXT_SIZE];
    (void)snprintf(error, sizeof error, "%.*s", (int)group->error.size,
                   group->error.size > 0 ? (const char *)group->error.data : "");
    compare_outcome(c, (struct outcome){.status = group->status,
                                        .exit_code = group->exit_code,
                                        .status_code = group->status_code > 0 ? group->status_code : 0,
                                        .error = error,
                                        .output = buffer_bytes(&output),
                                        .hashes = group->hashes});
    return STATUS_OK;
}

/* Compares the failures of a run on all hosts. A group without hosts has only attempts that were repeated. */
static enum status compare_hosts(struct comparison *c, const struct id *execution, const struct rollout_row *rollout)
{
    struct apply *a = c->a;
    struct rows rows = apply_rows(a, KEY(&output_counts_table, execution));
    uint32_t hosts = 0, read = 0;
    enum status status = STATUS_OK;
    while (!status && read < GROUPS_READ_MAX && rows_next(&rows, &hosts)) {
        struct output_group group;
        status = apply_need(a, KEY(&output_groups_table, execution, key_number(&rows.key, 1)), &group);
        if (status || hosts == 0 || !run_status_is_failure((enum run_status)group.status))
            continue;
        status = compare_group(c, &group);
        read++;
    }
    TRY(rows_end(&rows, status));

    if (read == 0 && rollout_failed(rollout) + rollout->counts[RUN_CANCELLED] > 0) /* No host has reported why. */
        compare_outcome(c, (struct outcome){.status = RUN_LOST});
    return STATUS_OK;
}

/* Under `placement: all`, the run of a problem stands for those of the other nodes in its round. */
static enum status compare_other_nodes(struct comparison *c, uint64_t serial, const struct problem_part *part)
{
    struct apply *a = c->a;
    struct step step;
    TRY(load_step(a, &part->round, serial, &step));

    struct id at = step.row.newest_run;
    for (int i = 0; i < RUNS_READ_MAX && !id_is_zero(&at); i++) {
        struct execution_row run;
        TRY(apply_get(a, KEY(&executions_table, &at), &run));
        const struct id *round = id_is_zero(&run.round) ? &at : &run.round;
        const bool is_other_failure = run_status_is_failure(run.status) && id_compare(&at, &part->execution) != 0;
        if (is_other_failure && id_compare(round, &part->round) == 0)
            TRY(compare_run(c, &run));
        at = run.previous;
    }
    return STATUS_OK;
}

/* Compares nothing if the run is unknown, or has no result yet. */
static enum status compare_execution(struct comparison *c, const struct id *execution)
{
    struct rollout_row rollout;
    TRY(apply_get_or_zeros(c->a, KEY(&rollouts_table, execution), &rollout));
    if (rollout.is_all)
        return compare_hosts(c, execution, &rollout);

    struct execution_row run;
    const enum status status = apply_get(c->a, KEY(&executions_table, execution), &run);
    if (status || run.status == RUN_SUCCESS || run.status == RUN_SKIPPED)
        return or_absent(status);
    return compare_run(c, &run);
}

enum status failure_compare(struct apply *a, const struct problem *problem, struct failure *ret)
{
    const uint64_t serial = problem->key.serial;
    *ret = (struct failure){.list = list_of(&problem->key)};
    const bool is_work = problem_is_work(problem->key.kind) || problem_holds_group(problem);
    if (!is_work || problem_is_new(problem) || !has_rule(a, RULE_DIFFERENT_FAILURES))
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, serial, &spec);
    if (status || spec.rules.tells != 0)
        return or_absent(status);

    struct comparison c = {
        .a = a, .failure = ret, .is_sql = strcmp(spec.executor, "sql") == 0, .is_ping = spec.rules.ping_grace_ms != 0};
    TRY(state_job_is_crontab_line(&a->view, serial, &c.is_crontab_line, NULL, a->err));
    TRY(load_known(a, serial, ret->list, &c.known));

    /* A problem from an earlier feature level has reported its first failure. */
    const struct problem_part *failed = &problem->failed;
    if (c.known.count == 0 && id_compare(&problem->first_execution, &failed->execution) != 0) {
        TRY(compare_execution(&c, &problem->first_execution));
        *ret = (struct failure){.list = ret->list};
        c.has_news = false;
        c.cause[0] = '\0';
    }

    const bool has_earlier_failure = c.known.count > 0;
    c.has_reported = has_sent_entry(&c.known);
    TRY(compare_execution(&c, &failed->execution));
    if (spec.placement == PLACEMENT_ALL)
        TRY(or_absent(compare_other_nodes(&c, serial, failed)));

    ret->is_different = has_earlier_failure && c.has_news;
    if (ret->lines[0] == '\0')
        show_line(ret, c.cause);
    return save_known(a, serial, ret->list, &c.known);
}

void failure_describe(const struct failure *failure, struct event_row *event)
{
    event->error_lines = texts_one(failure->lines);
    event->fingerprints = (struct bytes){failure->fresh, failure->fresh_count * sizeof(uint32_t)};
    event->failure_list = failure->fresh_count > 0 ? failure->list : 0;
    event->is_different = failure->is_different;
}

enum status failure_set_sent(struct apply *a, const struct event_row *event, bool is_sent)
{
    if (event->fingerprints.size == 0)
        return STATUS_OK;

    struct known known;
    TRY(load_known(a, (uint64_t)event->serial, event->failure_list, &known));
    for (size_t at = 0; at + sizeof(uint32_t) <= event->fingerprints.size; at += sizeof(uint32_t)) {
        uint32_t *entry = find_entry(&known, load_le32((const uint8_t *)event->fingerprints.data + at));
        if (entry != NULL)
            set_sent(&known, entry, is_sent);
    }
    return save_known(a, (uint64_t)event->serial, event->failure_list, &known);
}

enum status failures_delete(struct apply *a, const struct problem_key *key)
{
    if (!has_rule(a, RULE_DIFFERENT_FAILURES))
        return STATUS_OK;
    return apply_drop(a, KEY(&known_failures_table, key->serial, list_of(key)));
}
