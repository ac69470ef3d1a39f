/* Finds what was special about recent runs, although it has caused no problem. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "node/views/findings/kinds.h"
#include "state/homes/homes.h"
#include "state/notices/notices.h"
#include "state/notices/overlaps.h"
#include "state/unusual/unusual.h"

enum {
    HOUR_MS = 3600 * 1000,
    RECENT_MS = 36 * HOUR_MS,
    OVERLAP_RECENT_MS = 24 * HOUR_MS,
    KEPT_MAX = FINDINGS_OF_KIND + 1, /* the last one shows that there are more */
};

/* --- runs that have left out a node, or have moved --- */

static bool visit_placement_note(void *arg, const struct job_spec *job, const struct placement_note *note)
{
    struct finding_list *list = arg;
    const enum finding_kind kind = note->kind == NOTE_LEFT_OUT ? FINDING_LEFT_OUT : FINDING_MOVED;
    const bool is_report = list->period_from_ms != 0;
    if (is_report ? note->at_ms < list->period_from_ms : kind == FINDING_MOVED) /* a move has a notice */
        return true;

    auto_buffer struct buffer words = {.limit = ENTRY_SIZE_MAX};
    placement_note_describe(note, true, &words);
    if (words.failed)
        list->status = error_no_memory(list->err);
    else if (words.size > 0)
        (void)finding_add(
            list, &(struct finding){.kind = kind, .job = job->serial, .at_ms = note->at_ms, .words = words.data});
    return finding_list_wants_more(list, kind);
}

enum status find_placement_notes(struct finding_list *list)
{
    return state_walk_placement_notes(list->view, visit_placement_note, list, list->err);
}

/* --- moves, repeated starts and late results --- */

struct notice_key {
    uint64_t job;
    uint32_t kind;
    int64_t at_ms;
};

struct newest_notices {
    struct notice_key items[KEPT_MAX + 1]; /* the newest first; the last place takes the one that drops out */
    size_t count;
};

static void insert_notice(struct newest_notices *newest, struct notice_key key)
{
    size_t at = newest->count;
    for (; at > 0 && newest->items[at - 1].at_ms < key.at_ms; at--)
        newest->items[at] = newest->items[at - 1];
    newest->items[at] = key;
    if (newest->count < KEPT_MAX)
        newest->count++;
}

static enum status read_newest_notices(struct finding_list *list, struct newest_notices *newest)
{
    struct rows rows = rows_of(list->view, KEY(&notices_table), list->err);
    struct notice notice;
    for (int count = 0; count < SCAN_ROWS_MAX && rows_next(&rows, &notice); count++) {
        const struct notice_key key = {key_number(&rows.key, 0), (uint32_t)key_number(&rows.key, 1), notice.at_ms};
        const bool is_recent = key.at_ms >= list->reader->now_ms - RECENT_MS && key.kind < NOTICE_KIND_COUNT;
        if (is_recent && finding_list_has_job(list, key.job))
            insert_notice(newest, key);
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status add_notice(struct finding_list *list, const struct notice_key *key)
{
    static const char *const kinds[] = {
        [NOTICE_MOVED] = "moved", [NOTICE_REPEATED] = "repeated", [NOTICE_LATE_RESULT] = "late_result"};

    struct notice notice;
    TRY(row_get(list->view, KEY(&notices_table, key->job, key->kind), &notice, list->err));
    const struct finding finding = {
        .kind = FINDING_NOTICE, .job = key->job, .run = notice.execution, .at_ms = notice.at_ms, .words = notice.text};
    struct listed_finding *listed = finding_add(list, &finding);
    if (listed == NULL || listed->text.failed)
        return STATUS_OK;

    char run[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &notice.execution, run);
    struct json_writer w = json_writer_on(&listed->details);
    json_object_begin(&w);
    json_member_string(&w, "kind", kinds[key->kind]);
    json_member_string(&w, "job_name", listed->job_name);
    json_member_string(&w, "execution_id", run);
    json_member_time(&w, "time", notice.at_ms);
    json_member_string(&w, "text", listed->text.data + listed->subject.size + strlen(" "));
    json_object_end(&w);
    return STATUS_OK;
}

enum status find_notices(struct finding_list *list)
{
    struct newest_notices newest = {.count = 0};
    TRY(read_newest_notices(list, &newest));
    for (size_t i = 0; i < newest.count; i++)
        TRY(add_notice(list, &newest.items[i]));
    list->tallies[FINDING_NOTICE].is_cut = newest.count == KEPT_MAX;
    return STATUS_OK;
}

/* --- skips for overlap --- */

static enum status add_overlap(struct finding_list *list, uint64_t job)
{
    struct overlap overlap;
    TRY(row_get(list->view, KEY(&overlaps_table, job), &overlap, list->err));
    (void)finding_add(
        list, &(struct finding){.kind = FINDING_OVERLAP, .job = job, .run = overlap.execution, .at_ms = overlap.at_ms});
    return STATUS_OK;
}

enum status find_overlaps(struct finding_list *list)
{
    const uint64_t oldest_rank = overlap_rank(list->reader->now_ms - OVERLAP_RECENT_MS);
    struct rows rows = rows_of(list->view, KEY(&overlaps_by_age_table), list->err);
    enum status status = STATUS_OK;
    for (int read = 0; status == STATUS_OK && read < SCAN_ROWS_MAX && rows_next_key(&rows); read++) {
        if (key_number(&rows.key, 0) > oldest_rank || !finding_list_wants_more(list, FINDING_OVERLAP))
            break;
        status = add_overlap(list, key_number(&rows.key, 1));
    }
    return rows_end(&rows, status);
}

/* --- unusual runs --- */

static bool is_among(const uint64_t *serials, int count, uint64_t serial)
{
    while (count > 0 && serials[count - 1] != serial)
        count--;
    return count > 0;
}

/* Adds the newest one of each job. The notes are in the order in which their runs were created, so an old note can
 * stand before that of a run that has just ended. */
enum status find_unusual_runs(struct finding_list *list)
{
    uint64_t jobs[KEPT_MAX];
    int count = 0;

    struct unusual_note note;
    enum status status = unusual_find(list->view, &(struct id){{0}}, &note, list->err);
    for (int read = 0; status == STATUS_OK && count < KEPT_MAX && read < SCAN_ROWS_MAX; read++) {
        const bool is_new =
            note.completed_ms >= list->reader->now_ms - RECENT_MS && !is_among(jobs, count, note.serial);
        if (is_new && finding_list_has_job(list, note.serial)) {
            jobs[count++] = note.serial;
            (void)finding_add(list, &(struct finding){.kind = FINDING_UNUSUAL,
                                                      .job = note.serial,
                                                      .run = note.execution,
                                                      .at_ms = note.completed_ms,
                                                      .quote = note.text});
        }
        status = unusual_find_older(list->view, &note, list->err);
    }

    list->tallies[FINDING_UNUSUAL].is_cut = count == KEPT_MAX;
    return or_absent(status);
}
