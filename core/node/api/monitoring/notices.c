#include "node/api/monitoring/notices.h"

#include "lib/base/json.h"
#include "state/notices/notices.h"
#include "state/notices/overlaps.h"

enum { LISTED_MAX = 100, RECENT_MS = 36 * 3600 * 1000, OVERLAP_RECENT_MS = 24 * 3600 * 1000 };

struct listed {
    uint64_t job;
    uint32_t kind;
    int64_t at_ms;
};

struct listing {
    struct listed items[LISTED_MAX + 1]; /* the newest first; the last place takes the one that drops out */
    size_t count;
};

static void insert(struct listing *listing, struct listed item)
{
    size_t at = listing->count;
    for (; at > 0 && listing->items[at - 1].at_ms < item.at_ms; at--)
        listing->items[at] = listing->items[at - 1];
    listing->items[at] = item;
    if (listing->count < LISTED_MAX)
        listing->count++;
}

static enum status find_newest(struct state_view *view, const struct scope *scope, int64_t since_ms,
                               struct listing *listing, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&notices_table), err);
    struct notice notice;
    for (int count = 0; count < SCAN_ROWS_MAX && rows_next(&rows, &notice); count++) {
        const struct listed item = {key_number(&rows.key, 0), (uint32_t)key_number(&rows.key, 1), notice.at_ms};
        const bool is_recent = item.at_ms >= since_ms && item.kind < NOTICE_KIND_COUNT;
        if (is_recent && scope_has_job(view, item.job, scope))
            insert(listing, item);
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status write_notice(struct state_view *view, const struct listed *item, struct json_writer *w,
                                struct error *err)
{
    static const char *const kinds[] = {
        [NOTICE_MOVED] = "moved", [NOTICE_REPEATED] = "repeated", [NOTICE_LATE_RESULT] = "late_result"};

    struct notice notice;
    TRY(row_get(view, KEY(&notices_table, item->job, item->kind), &notice, err));
    struct job_spec job;
    TRY(state_get_spec(view, item->job, &job, err));

    char execution[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &notice.execution, execution);
    json_object_begin(w);
    json_member_string(w, "kind", kinds[item->kind]);
    json_member_string(w, "job_name", job.name);
    json_member_string(w, "execution_id", execution);
    json_member_time(w, "time", notice.at_ms);
    json_member_string(w, "text", notice.text);
    json_object_end(w);
    return STATUS_OK;
}

enum status notices_append(struct state_view *view, const struct scope *scope, int64_t now_ms, struct buffer *out,
                           struct error *err)
{
    struct listing listing = {.count = 0};
    TRY(find_newest(view, scope, now_ms - RECENT_MS, &listing, err));
    if (listing.count == 0)
        return STATUS_OK;

    buffer_append_string(out, ",\"notices\":");
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    for (size_t i = 0; i < listing.count; i++)
        TRY(write_notice(view, &listing.items[i], &w, err));
    json_array_end(&w);
    return STATUS_OK;
}

/* --- overlaps --- */

static enum status write_overlap(struct state_view *view, uint64_t serial, struct json_writer *w, struct error *err)
{
    struct overlap overlap;
    TRY(row_get(view, KEY(&overlaps_table, serial), &overlap, err));
    struct job_spec job;
    TRY(state_get_spec(view, serial, &job, err));

    char execution[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &overlap.execution, execution);
    json_object_begin(w);
    json_member_string(w, "job_name", job.name);
    json_member_string(w, "execution_id", execution);
    json_member_time(w, "time", overlap.at_ms);
    json_object_end(w);
    return STATUS_OK;
}

enum status overlaps_append(struct state_view *view, const struct scope *scope, int64_t now_ms, struct buffer *out,
                            struct error *err)
{
    uint64_t jobs[LISTED_MAX];
    size_t count = 0;
    struct rows rows = rows_of(view, KEY(&overlaps_by_age_table), err);
    for (int read = 0; read < SCAN_ROWS_MAX && count < LISTED_MAX && rows_next_key(&rows); read++) {
        if (key_number(&rows.key, 0) > overlap_rank(now_ms - OVERLAP_RECENT_MS))
            break;
        if (scope_has_job(view, key_number(&rows.key, 1), scope))
            jobs[count++] = key_number(&rows.key, 1);
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (count == 0)
        return STATUS_OK;

    buffer_append_string(out, ",\"overlaps\":");
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    for (size_t i = 0; i < count; i++)
        TRY(write_overlap(view, jobs[i], &w, err));
    json_array_end(&w);
    return STATUS_OK;
}
