/* The tables and the command of watched jobs. */
#include "state/copies/keys_internal.h"
#include "state/tables.h"
#include "state/watched/watched.h"

const char *const watched_settings[] = {"tags",
                                        "notify",
                                        "deadline",
                                        "max_silence",
                                        "warn_after",
                                        "expect",
                                        "skip_exit_codes",
                                        "guarded",
                                        "preflight",
                                        "notify_after_failures",
                                        "notify_after",
                                        "accepted_warnings",
                                        NULL};

/* Tags are on disk and in the log: append only. */
static const struct member_field edit_fields[] = {ID(1, watched_edit, job), ID(2, watched_edit, last)};
static const struct member_field report_fields[] = {
    ID(1, line_report, job),
    INT(2, line_report, host),
    INT(3, line_report, link),
    INT(4, line_report, is_gone),
    INT(5, line_report, start_after_ms),
    INT(6, line_report, last_due_ms),
    INT(7, line_report, has_left),
    INT(8, line_report, is_from_takeover),
    ID(9, line_report, former),
    INT(10, line_report, has_results),
    BYTES(11, line_report, spec),
    BYTES(12, line_report, document),
    INT(13, line_report, is_in_inventory),
};

void host_lines_encode(const struct line_report *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_LINES);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++)
        put_item(out, &items[i], report_fields, COUNT(report_fields));
    end_command(out);
}

void take_line_report(struct reader *r, struct line_report *ret)
{
    take_item(r, ret, sizeof *ret, report_fields, COUNT(report_fields));
    r->failed |= id_is_zero(&ret->job) || ret->host <= 0 || ret->host > UINT32_MAX || ret->start_after_ms < 0 ||
                 ret->last_due_ms < 0;
}

bool line_report_is_news(const struct copy_row *copy, const struct line_report *item)
{
    if (item->is_in_inventory)
        return copy != NULL && copy->is_line && copy->has_left;
    if (copy == NULL)
        return !item->is_gone || item->has_results;
    return copy->is_line && copy_is_live(copy) == (item->is_gone != 0);
}

enum status state_find_room_for_line(struct state_view *view, const struct copy_census *census, uint32_t host,
                                     bool has_job, struct error *err)
{
    uint32_t lines;
    const enum status status = row_get_or_zeros(view, KEY(&host_lines_table, host), &lines, err);
    if (status)
        return status;
    const bool is_full = lines >= HOST_LINES_MAX || census->lines >= WATCHED_LINES_MAX ||
                         (!has_job && census->watched_jobs >= WATCHED_JOBS_MAX);
    return is_full ? STATUS_TOO_MANY : STATUS_OK;
}

enum status state_get_line_result(struct state_view *view, uint64_t job, uint32_t host, struct line_result *ret,
                                  struct error *err)
{
    struct host_health health;
    const enum status status = row_get(view, KEY(&host_health_table, job, host), &health, err);
    if (status)
        return status;
    const bool has_missed = health.missed_ms > health.ran_ms && health.missed_for != REASON_USER;
    if (!has_missed && health.status == RUN_PENDING)
        return STATUS_NOT_FOUND;
    *ret = has_missed ? (struct line_result){RUN_SKIPPED, health.missed_ms, false}
                      : (struct line_result){health.status, health.ran_ms, health.is_declined};
    return STATUS_OK;
}

/* --- tables --- */

const struct row_table watched_jobs_table = {
    .name = "watched_jobs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(240), KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER | LIMIT_AGE, "its job, which is deleted after its retirement", &jobs_table},
    .needs = {&jobs_table, {1}, NULL},
};

const struct row_table watched_edits_table = {
    .name = "watched_edits",
    .store = STATE_COPIES,
    .key = {KEY_KIND(241), KEY_U64},
    ROW_FIELDS(watched_edit, edit_fields),
    .limit = {LIMIT_WORK, "the steps that edit the other jobs", NULL},
};

const struct row_table host_lines_table = {
    .name = "host_lines",
    .store = STATE_COPIES,
    .key = {KEY_KIND(242), KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "the last line of its host", &hosts_table},
};

const struct row_table failing_lines_table = {
    .name = "failing_lines",
    .store = STATE_COPIES,
    .key = {KEY_KIND(243), KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "the problem of its job", &problems_table},
    .needs = {&health_table, {0}, NULL},
};

const struct row_table line_groups_table = {
    .name = "line_groups",
    .store = STATE_COPIES,
    .key = {KEY_KIND(226), KEY_U64, KEY_U64, KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "the problem of its job", &problems_table},
    .needs = {&health_table, {2}, NULL},
};
