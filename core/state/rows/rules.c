/* The rows of rules.h. */
#include "state/rows/rules.h"

#include <stddef.h>
#include <string.h>

#include "state/rows/members.h"
#include "state/rows/record_internal.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field rule_fields[] = {
    INT(1, job_rules, start_ms),
    INT(2, job_rules, end_ms),
    INT(3, job_rules, max_runs),
    INT(4, job_rules, disable_on_failure),
    INT(5, job_rules, deletes_after_last),
    INT(6, job_rules, jitter_ms),
    INT(7, job_rules, warn_after_ms),
    INT(8, job_rules, max_silence_ms),
    INT(9, job_rules, ping_grace_ms),
    INT(10, job_rules, depends_count),
    INT(11, job_rules, depends_any),
    TEXTS(12, job_rules, exclude),
    TEXTS(13, job_rules, only),
    TEXTS(14, job_rules, locks),
    TEXTS(15, job_rules, notify),
    TEXTS(16, job_rules, ping_key),
    INT(17, job_rules, tells),
    INT(18, job_rules, tells_repeats),
    INT(19, job_rules, group_wait_ms),
    TEXTS(20, job_rules, tells_of),
    TEXTS(21, job_rules, variables),
    INT(22, job_rules, ping_every_ms),
    INT(30, job_rules, tells_output),
    TEXTS(31, job_rules, hosts),
    TEXTS(32, job_rules, hosts_for),
    INT(33, job_rules, on_all_hosts),
    INT(34, job_rules, wait_for_absent_ms),
    INT(35, job_rules, at_once),
    INT(36, job_rules, at_once_percent),
    INT(37, job_rules, stop_after),
    INT(38, job_rules, stop_after_percent),
    INT(39, job_rules, first),
    INT(40, job_rules, spread_ms),
    INT(41, job_rules, is_autonomous),
    TEXTS(42, job_rules, cron_entry),
    BYTES(43, job_rules, params),
    TEXTS(44, job_rules, param_names),
    TEXTS(45, job_rules, outputs),
    TEXTS(46, job_rules, value_uses),
    BYTES(47, job_rules, skip_exit_codes),
    INT(48, job_rules, approval_role),
    INT(49, job_rules, approval_timeout_ms),
    INT(50, job_rules, approval_others_only),
    INT(51, job_rules, calls_group_rate),
    INT(52, job_rules, calls_group_period_ms),
    INT(53, job_rules, calls_group_max_concurrent),
    INT(54, job_rules, calls_dependents),
    INT(57, job_rules, is_cleanup),
    INT(58, job_rules, has_not_failed),
    TEXTS(59, job_rules, optional_uses),
    INT(60, job_rules, deadline),
    INT(61, job_rules, every_run_counts),
    INT(70, job_rules, reboots),
    INT(71, job_rules, wait_between_ms),
    INT(90, job_rules, set_count),
    BYTES(91, job_rules, sets),
    TEXTS(92, job_rules, set_names),
    INT(110, job_rules, watched),
    INT(120, job_rules, has_hook),
    BYTES(121, job_rules, hook_scope),
    INT(130, job_rules, one_round_at_a_time),
    INT(140, job_rules, notify_after_failures),
    INT(141, job_rules, notify_after_ms),
    INT(142, job_rules, report_days),
    INT(143, job_rules, report_minute),
    INT(144, job_rules, trial_of),
    INT(146, job_rules, hook_in_order),
    INT(150, job_rules, skips_empty),
    STRING(160, job_rules, user),
    INT(161, job_rules, had_consent),
    INT(162, job_rules, has_left_sandbox),
    TEXTS(163, job_rules, sandboxed_on),
    TEXTS(164, job_rules, first_home),
    INT(170, job_rules, failover_after.is_set),
    INT(171, job_rules, failover_after.ms),
    INT(172, job_rules, stays_by_default),
    INT(180, job_rules, on_excluded),
    INT(190, job_rules, fans_out),
    TEXTS(191, job_rules, list_output),
    BYTES(192, job_rules, list),
    INT(193, job_rules, gathers),
    INT(200, job_rules, program),
    INT(220, job_rules, step_zone),
    INT(230, job_rules, awaited_count),
    INT(231, job_rules, retention_ms),
    INT(240, job_rules, only_new),
    INT(241, job_rules, settle_ms),
};
static const struct member_field extra_fields[] = {
    TEXTS(1, run_extras, locks),
    BYTES(2, run_extras, backfill),
    INT(3, run_extras, no_dependents),
    INT(4, run_extras, is_warned),
    BYTES(5, run_extras, parents),
    BYTES(6, run_extras, context),
    BYTES(7, run_extras, reported),
    INT(8, run_extras, reported_bytes),
    INT(9, run_extras, siblings),
    BYTES(10, run_extras, link),
    BYTES(11, run_extras, reported_tail),
    INT(12, run_extras, ping_rid),
    ID(15, run_extras, round),
    INT(16, run_extras, round_flags),
    BYTES(17, run_extras, alerts),
    INT(18, run_extras, fencing_number),
    INT(19, run_extras, on_hosts),
    TEXTS(20, run_extras, host),
    BYTES(21, run_extras, host_counts),
    TEXTS(25, run_extras, only_hosts),
    INT(28, run_extras, lacks_values),
    INT(30, run_extras, step_key),
    BYTES(40, run_extras, call),
    ID(41, run_extras, call_id),
    INT(42, run_extras, call_losses),
    INT(43, run_extras, is_call_withdrawn),
    INT(50, run_extras, approval.state),
    INT(51, run_extras, approval.role),
    INT(52, run_extras, approval.others_only),
    INT(53, run_extras, approval.is_forced),
    INT(54, run_extras, approval.expires_ms),
    INT(55, run_extras, approval.decided_ms),
    TEXTS(56, run_extras, approval.askers),
    TEXTS(57, run_extras, approval.by),
    TEXTS(58, run_extras, approval.comment),
    BYTES(59, run_extras, approval.inputs),
    BYTES(70, run_extras, params),
    TEXTS(71, run_extras, triggered_by),
    INT(72, run_extras, shared.number),
    INT(73, run_extras, shared.key),
    BYTES(80, run_extras, attachment.handle),
    INT(81, run_extras, attachment.handle_version),
    INT(82, run_extras, attachment.number),
    INT(83, run_extras, attachment.detached_ms),
    TEXTS(84, run_extras, attachment.waiting_for),
    BYTES(85, run_extras, causes),
    BYTES(86, run_extras, usages),
    TEXTS(89, run_extras, refused),
    INT(90, run_extras, is_bound),
    TEXTS(91, run_extras, parent_node),
    TEXTS(92, run_extras, absent_nodes),
    INT(105, run_extras, lease.extra_ms),
    INT(106, run_extras, lease.wait_ms),
    INT(107, run_extras, lease.standing),
    INT(108, run_extras, lease.restart_wait_ms),
    TEXTS(110, run_extras, wait.node),
    INT(111, run_extras, wait.until_ms),
    INT(112, run_extras, wait.frequency),
    INT(113, run_extras, wait.takes_turns),
    INT(114, run_extras, on_full_disk),
    INT(180, run_extras, moved_from_ms),
    INT(181, run_extras, hours.waits),
    INT(182, run_extras, hours.until_ms),
    INT(183, run_extras, hours.is_lifted),
    INT(200, run_extras, program),
    INT(210, run_extras, claim),
    INT(230, run_extras, parent_wait),
    INT(231, run_extras, awaited_parent),
};
static const struct member_field tally_fields[] = {
    INT(1, job_tally, runs),
    INT(2, job_tally, counted_due_time_ms),
    INT(3, job_tally, failures),
    INT(4, job_tally, collected),
    INT(5, job_tally, round),
    INT(6, job_tally, reported_due_time_ms),
    INT(7, job_tally, since_ms),
    INT(8, job_tally, is_silent),
    INT(9, job_tally, last_ping_ms),
    INT(10, job_tally, last_ping),
    INT(11, job_tally, last_ping_due_time_ms),
    INT(12, job_tally, ended_rids[0]),
    INT(13, job_tally, ended_rids[1]),
    INT(14, job_tally, ended_rids[2]),
    INT(15, job_tally, ended_rids[3]),
    INT(20, job_tally, has_waited),
    INT(21, job_tally, blocked_round),
    INT(22, job_tally, blocked_ms),
    INT(23, job_tally, newest_round_ms),
    ID(24, job_tally, broken_round),
    INT(90, job_tally, judged_due_ms),
    ID(100, job_tally, turn_round),
    INT(101, job_tally, last_round_ms),
    INT(180, job_tally, moves.at_ms),
    INT(181, job_tally, moves.bounds_ms[0]),
    INT(182, job_tally, moves.bounds_ms[1]),
    INT(183, job_tally, moves.bounds_ms[2]),
    INT(184, job_tally, moves.bounds_ms[3]),
    INT(185, job_tally, moves.bounds_ms[4]),
    INT(186, job_tally, moves.bounds_ms[5]),
    INT(187, job_tally, moves.bounds_ms[6]),
    INT(188, job_tally, moves.bounds_ms[7]),
    INT(189, job_tally, moves.bounds_ms[8]),
    ID(190, job_tally, newest_list),
    INT(191, job_tally, item_count),
};
static const struct member_field resource_fields[] = {
    INT(1, resource_row, version),      INT(2, resource_row, created_ms), INT(3, resource_row, updated_ms),
    TEXTS(4, resource_row, updated_by), BYTES(5, resource_row, document),
};

static const struct member_field link_fields[] = {
    INT(1, link_row, on),
    INT(2, link_row, round),
    BYTES(3, link_row, execution),
    INT(4, link_row, end.status),
    INT(5, link_row, end.reason),
    INT(6, link_row, end.is_planned),
    INT(7, link_row, end.culprit),
    INT(8, link_row, end.cause),
    ID(9, link_row, of_round),
    INT(10, link_row, scheduled_ms),
    INT(11, link_row, source),
    INT(12, link_row, times.next_ms),
    INT(13, link_row, times.period_ms),
    INT(14, link_row, stands_for_ms),
};
static const struct member_field event_fields[] = {
    INT(1, event_row, kind),
    INT(2, event_row, serial),
    INT(3, event_row, at_ms),
    INT(4, event_row, status),
    INT(5, event_row, reason),
    INT(6, event_row, scheduled_ms),
    INT(7, event_row, attempts),
    INT(8, event_row, count),
    INT(9, event_row, cursor),
    TEXTS(10, event_row, job_name),
    TEXTS(11, event_row, error),
    BYTES(12, event_row, executions),
    TEXTS(13, event_row, told),
    INT(14, event_row, is_repeat),
    ID(15, event_row, round),
    INT(16, event_row, source),
    ID(17, event_row, job),
    INT(18, event_row, notifier),
    TEXTS(19, event_row, nodes),
    ID(20, event_row, problem),
    TEXTS(21, event_row, about),
    INT(22, event_row, closes),
    INT(23, event_row, remains),
    INT(24, event_row, not_repeated),
    INT(25, event_row, streak),
    TEXTS(26, event_row, warning_id),
    INT(27, event_row, output_group),
    INT(28, event_row, alert_kind),
    TEXTS(40, event_row, error_lines),
    BYTES(41, event_row, fingerprints),
    INT(42, event_row, failure_list),
    INT(43, event_row, is_different),
    INT(44, event_row, is_digest),
    INT(45, event_row, failed_items),
    INT(46, event_row, total_items),
};
static const struct member_field backfill_fields[] = {
    BYTES(1, backfill_row, job),          INT(2, backfill_row, from_ms),      INT(3, backfill_row, to_ms),
    INT(4, backfill_row, created_ms),     INT(5, backfill_row, parallel),     INT(6, backfill_row, total),
    INT(7, backfill_row, cursor_ms),      INT(8, backfill_row, position),     INT(9, backfill_row, active),
    INT(10, backfill_row, ended),         INT(11, backfill_row, failed),      BYTES(12, backfill_row, left_out),
    INT(13, backfill_row, no_dependents), INT(14, backfill_row, most_active), INT(15, backfill_row, stopped_ms),
    INT(16, backfill_row, resume_ms),     INT(17, backfill_row, with_done),   BYTES(18, backfill_row, params),
    TEXTS(30, backfill_row, asked_by),    BYTES(50, backfill_row, joined),    INT(90, backfill_row, set_runs),
    BYTES(91, backfill_row, done_sets),   BYTES(100, backfill_row, schedule), BYTES(180, backfill_row, times),
    INT(220, backfill_row, number),
};
static const struct member_field strike_fields[] = {
    INT(1, strike_row, at_ms),      INT(2, strike_row, stamp_ms),  INT(3, strike_row, ends_node),
    TEXTS(4, strike_row, executor), TEXTS(5, strike_row, version), TEXTS(6, strike_row, function),
    TEXTS(7, strike_row, nodes),    BYTES(8, strike_row, crashes), BYTES(9, strike_row, jobs),
};

#define X(symbol, text) text,
static const char *const disabled_names[] = {DISABLED_TABLE(X)};
static const char *const resource_names[] = {RESOURCE_TABLE(X)};
#undef X

const char *disabled_reason_name(enum disabled_reason reason)
{
    assert(reason < DISABLED_COUNT);
    return disabled_names[reason];
}

const char *resource_kind_name(enum resource_kind kind)
{
    assert(kind < RESOURCE_KIND_COUNT);
    return resource_names[kind];
}

int64_t notifier_events(const struct job_rules *rules)
{
    const int64_t of_level_2 = (1 << (EVENT_SILENT + 1)) - (1 << EVENT_FAILED);
    int64_t events = (rules->tells & ~(1 << EVENT_DELETED)) | (rules->tells == of_level_2 ? 1 << EVENT_HELD : 0);
    return events | ((events >> EVENT_RECOVERED & 1) != 0 ? 1 << EVENT_DELETED : 0);
}

void tally_empty_collection(struct job_tally *tally)
{
    tally->round++;
    tally->collected = tally->has_waited = tally->blocked_round = tally->blocked_ms = 0;
}

/* Most commands have only stays_by_default, the last field. Most other jobs have only zeros, which memcmp finds
 * fastest. */
bool job_rules_are_used(const struct job_rules *rules)
{
    static const struct job_rules none;
    if (rules->stays_by_default != 0)
        return true;
    return memcmp(rules, &none, sizeof none) != 0 && members_are_used(rules, rule_fields, COUNT(rule_fields));
}

void put_job_rules(struct buffer *out, const struct job_rules *rules)
{
    size_t begin = fields_begin(out);
    put_members(out, rules, rule_fields, COUNT(rule_fields));
    fields_end(out, begin);
}

void take_job_rules(struct reader *fields, struct job_rules *ret)
{
    take_members(fields, ret, rule_fields, COUNT(rule_fields));
    if (ret->start_ms < 0 || ret->end_ms < 0 || ret->max_runs < 0 || ret->disable_on_failure < 0 ||
        ret->jitter_ms < 0 || ret->depends_count < 0 || (uint64_t)ret->on_excluded > ON_EXCLUDED_PREVIOUS)
        fields->failed = true;
}

bool run_extras_are_used(const struct run_extras *extras)
{
    static const struct run_extras none;
    return memcmp(extras, &none, sizeof none) != 0 && members_are_used(extras, extra_fields, COUNT(extra_fields));
}

void put_run_extras(struct buffer *out, const struct run_extras *extras)
{
    size_t begin = fields_begin(out);
    put_members(out, extras, extra_fields, COUNT(extra_fields));
    fields_end(out, begin);
}

void take_run_extras(struct reader *fields, struct run_extras *ret)
{
    take_members(fields, ret, extra_fields, COUNT(extra_fields));
    if (ret->parents.size % ID_SIZE != 0 || (ret->link.size != 0 && ret->link.size != RUN_LINK_SIZE) ||
        ret->attachment.handle.size > RUN_HANDLE_MAX)
        fields->failed = true;
}

void put_fields_row(struct buffer *out, const void *from, const struct member_field *table, size_t count)
{
    put_u8(out, ROW_FORMAT_TAGGED);
    size_t begin = fields_begin(out);
    put_members(out, from, table, count);
    fields_end(out, begin);
}

enum status take_fields_row(struct bytes row, const char *what, void *ret, const struct member_field *table,
                            size_t count, struct error *err)
{
    struct reader r = reader_of(row.data, row.size), fields;
    enum status status = row_open_tagged(&r, what, &fields, err);
    if (status)
        return status;
    take_members(&fields, ret, table, count);
    r.failed |= fields.failed;
    return row_close(&r, what, err);
}

static bool resource_is_possible(const void *row)
{
    const struct resource_row *resource = row;
    return resource->version >= 1;
}

bool resource_key_read(struct bytes key, enum resource_kind *ret_kind, char ret_name[JOB_NAME_MAX + 1])
{
    struct row_key parsed;
    if (!key_parse(&resources_table, key, &parsed))
        return false;
    const char *name = key_text(&parsed, 1);
    *ret_kind = (enum resource_kind)key_number(&parsed, 0);
    memcpy(ret_name, name, strlen(name) + 1);
    return true;
}

/* --- links --- */

const char *link_on_name(enum link_on on)
{
    static const char *const names[] = {"success", "failed", "any", "always", "not_failed"};
    return names[on >= LINK_ON_SUCCESS && on <= LINK_ON_NOT_FAILED ? on - LINK_ON_SUCCESS : 0];
}

bool link_follows(enum link_on on, bool is_success)
{
    return on == LINK_ON_ANY || on == LINK_ON_ALWAYS ||
           (on == LINK_ON_SUCCESS || on == LINK_ON_NOT_FAILED) == is_success;
}

static bool link_is_possible(const void *row)
{
    const struct link_row *link = row;
    return step_end_is_possible(&link->end) && link->scheduled_ms >= 0 && link->times.next_ms >= 0;
}

/* --- events --- */

struct event_key event_key(uint64_t index, uint32_t number)
{
    struct event_key key;
    uint8_t wide[8];
    store_be64(key.bytes, index);
    store_be64(wide, number);
    memcpy(key.bytes + 8, wide + 4, 4);
    return key;
}

static bool event_is_possible(const void *row)
{
    const struct event_row *event = row;
    return event->kind > EVENT_NONE && event->kind < EVENT_COUNT && event->status >= 0 &&
           event->status < RUN_STATUS_COUNT && event->reason >= 0 && event->reason < REASON_COUNT &&
           event->executions.size % ID_SIZE == 0;
}

/* --- backfills --- */

static bool backfill_is_possible(const void *row)
{
    const struct backfill_row *backfill = row;
    return backfill->total >= 0 && backfill->total <= BACKFILL_DUE_TIMES_MAX && backfill->parallel >= 1 &&
           backfill->left_out.size <= (BACKFILL_DUE_TIMES_MAX + 7) / 8 && backfill->times.size % sizeof(int64_t) == 0;
}

/* --- strikes --- */

static bool strikes_are_possible(const void *row)
{
    const struct strike_row *strikes = row;
    return strikes->crashes.size % ID_SIZE == 0 && strikes->crashes.size <= JOB_STRIKES_MAX * ID_SIZE &&
           strikes->jobs.size % SERIAL_KEY_SIZE == 0 && strikes->jobs.size <= PLUGIN_JOBS_MAX * SERIAL_KEY_SIZE;
}

/* The row of a mere suspect has only a time. */
static bool has_crashes(const struct row_key *key, const void *row)
{
    (void)key;
    const struct strike_row *strikes = row;
    return strikes->crashes.size > 0 || (strikes->at_ms > 0 && strikes->stamp_ms == 0);
}

static bool has_jobs(const struct row_key *key, const void *row)
{
    (void)key;
    return ((const struct strike_row *)row)->jobs.size > 0;
}

bool strike_row_quarantines(const struct strike_row *row)
{
    return row->crashes.size >= JOB_STRIKES_MAX * ID_SIZE || row->jobs.size >= PLUGIN_JOBS_MAX * SERIAL_KEY_SIZE;
}

void strike_row_describe(const struct strike_row *row, struct buffer *out)
{
    const char *before = NULL;
    buffer_appendf(out, "its executor \"%s\"%s%s crashed",
                   row->executor.size > 0 ? (const char *)row->executor.data : "", row->version.size > 0 ? " " : "",
                   row->version.size > 0 ? (const char *)row->version.data : "");
    if (row->function.size > 0)
        buffer_appendf(out, " in %s()", (const char *)row->function.data);
    for (const char *node = texts_next(row->nodes, NULL); node != NULL; node = texts_next(row->nodes, node)) {
        if (before != NULL && strcmp(before, node) == 0)
            buffer_append_string(out, " twice");
        else
            buffer_appendf(out, "%s on %s", before != NULL ? ", then" : "", node);
        before = node;
    }
}

/* --- tables --- */

/* Key: enum resource_kind, name. */
const struct row_table resources_table = {
    .name = "resources",
    .store = STATE_RESOURCES,
    .key = {KEY_RANGE(1, 0, RESOURCE_KIND_COUNT - 1), KEY_NAME(1, JOB_NAME_MAX)},
    ROW_FIELDS(resource_row, resource_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "a maximum for each kind; the last run of a deleted job", &sched_table},
    .is_possible = resource_is_possible,
};

/* Key: serial of a job. */
const struct row_table tallies_table = {
    .name = "tallies",
    .store = STATE_TALLIES,
    .key = {KEY_U64},
    ROW_FIELDS(job_tally, tally_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, "its job is not there"},
};

/* Key: serial of a job, serial of one that it depends on. */
const struct row_table parents_table = {
    .name = "parents",
    .store = STATE_LINKS,
    .key = {KEY_KIND(1), KEY_U64, KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "DEPENDS_ON_MAX for the job that has the parent", &sched_table},
    .is_possible = link_is_possible,
    .needs = {&children_table, {1, 0}, "the dependency is listed in one direction only"},
};

/* Key: the same two the other way round. */
const struct row_table children_table = {
    .name = "children",
    .store = STATE_LINKS,
    .key = {KEY_KIND(2), KEY_U64, KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_OWNER, "its row of parents", &parents_table},
    .is_possible = link_is_possible,
    .needs = {&parents_table, {1, 0}, "the dependency is listed in one direction only"},
};

/* Level 10, as parents_table, for a job with `start_when: both`. */
const struct row_table awaited_parents_table = {
    .name = "awaited_parents",
    .store = STATE_LINKS,
    .key = {KEY_KIND(11), KEY_U64, KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "AWAITED_PARENTS_MAX for the job that waits", &sched_table},
    .is_possible = link_is_possible,
    .needs = {&awaiting_jobs_table, {1, 0}, "the dependency is listed in one direction only"},
};

/* Key: the same two the other way round. */
const struct row_table awaiting_jobs_table = {
    .name = "awaiting_jobs",
    .store = STATE_LINKS,
    .key = {KEY_KIND(12), KEY_U64, KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_OWNER, "its row of awaited_parents", &awaited_parents_table},
    .is_possible = link_is_possible,
    .needs = {&awaited_parents_table, {1, 0}, "the dependency is listed in one direction only"},
};

/* Key: name, serial of a job that names it; as the next one, and variable_users_table. */
const struct row_table calendar_users_table = {
    .name = "calendar_users",
    .store = STATE_LINKS,
    .key = {KEY_KIND(3), KEY_TEXT(0, JOB_NAME_MAX), KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "twice JOB_CALENDARS_MAX for the job that names the calendar", &sched_table},
    .is_possible = link_is_possible,
};

const struct row_table notifier_users_table = {
    .name = "notifier_users",
    .store = STATE_LINKS,
    .key = {KEY_KIND(4), KEY_TEXT(0, JOB_NAME_MAX), KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "JOB_NOTIFIERS_MAX for the job that names the notifier", &sched_table},
    .is_possible = link_is_possible,
};

/* Key: key of a ping_url; `on` is the serial of its job. */
const struct row_table ping_keys_table = {
    .name = "ping_keys",
    .store = STATE_LINKS,
    .key = {KEY_KIND(5), KEY_NAME(1, PING_KEY_MAX)},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .is_possible = link_is_possible,
};

const struct row_table variable_users_table = {
    .name = "variable_users",
    .store = STATE_LINKS,
    .key = {KEY_KIND(6), KEY_TEXT(0, JOB_NAME_MAX), KEY_U64},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "JOB_VARIABLES_MAX for the job that names the variable", &sched_table},
    .is_possible = link_is_possible,
};

/* Key: id of a run that waits for approval; `on` is the serial of its job. */
const struct row_table approvals_table = {
    .name = "approvals",
    .store = STATE_LINKS,
    .key = {KEY_KIND(7), KEY_ID},
    ROW_FIELDS(link_row, link_fields),
    .limit = {LIMIT_OWNER, "its run, while it waits", &open_table},
    .is_possible = link_is_possible,
    .needs = {&open_table, {0}, "a run is listed for approval, and is not open"},
};

/* Key: index of the entry, number within it (struct event_key). */
const struct row_table events_table = {
    .name = "events",
    .store = STATE_EVENTS,
    .key = {KEY_U64, KEY_U32},
    ROW_FIELDS(event_row, event_fields),
    .owns_bytes = true,
    .limit = {LIMIT_WORK, "the leader's work on it", NULL},
    .is_possible = event_is_possible,
};

/* See state/problems/news.h. */
const struct row_table waiting_failures_table = {
    .name = "waiting_failures",
    .store = STATE_COPIES,
    .key = {KEY_KIND(136), KEY_U64, KEY_U64},
    ROW_FIELDS(event_row, event_fields),
    .owns_bytes = true,
    .limit = {LIMIT_OWNER | LIMIT_COUNT, "its job, which has at most 64", &sched_table},
    .is_possible = event_is_possible,
    .needs = {&health_table, {0}, NULL},
};

/* Key: name of a lock, id of a run that holds it. */
const struct row_table holders_table = {
    .name = "holders",
    .store = STATE_HOLDERS,
    .key = {KEY_TEXT(1, JOB_NAME_MAX), KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "JOB_LOCKS_MAX for the attempt that holds the lock", &open_table},
    .needs = {&open_table, {1}, "the run that holds the lock is not open"},
};

/* Key: serial of a job, id of the backfill. */
const struct row_table backfills_table = {
    .name = "backfills",
    .store = STATE_BACKFILLS,
    .key = {KEY_U64, KEY_ID},
    ROW_FIELDS(backfill_row, backfill_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "BACKFILLS_MAX; its job", &sched_table},
    .is_possible = backfill_is_possible,
    .needs = {&sched_table, {0}, "its job is not there"},
};

/* Key: serial of a job. */
const struct row_table job_strikes_table = {
    .name = "job_strikes",
    .store = STATE_STRIKES,
    .key = {KEY_KIND(1), KEY_U64},
    ROW_FIELDS(strike_row, strike_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .is_possible = strikes_are_possible,
    .is_valid = has_crashes,
    .needs = {&sched_table, {0}, "its job is not there"},
};

/* Key: executor, version of its plugin. The row may name deleted jobs. */
const struct row_table plugin_strikes_table = {
    .name = "plugin_strikes",
    .store = STATE_STRIKES,
    .key = {KEY_KIND(2), KEY_TEXT(1, STRIKE_EXECUTOR_SIZE - 1), KEY_NAME(0, STRIKE_VERSION_SIZE - 1)},
    ROW_FIELDS(strike_row, strike_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER,
              "one for each version of a plugin, with its quarantined jobs or until a release", &job_strikes_table},
    .is_possible = strikes_are_possible,
    .is_valid = has_jobs,
};
