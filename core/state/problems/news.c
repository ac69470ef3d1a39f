/* Two tables of news.h. The third has the rows of events, so state/rows/rules.c describes it. */
#include "state/problems/news.h"

#include <stdio.h>
#include <string.h>

#include "state/jobs/selection.h"
#include "state/sources/jobs_file.h"
#include "state/state_internal.h"

static bool has_text(struct bytes document, const char *member, const char *text)
{
    const struct bytes value = document_member_text(document, member);
    return value.size == strlen(text) && memcmp(value.data, text, value.size) == 0;
}

/* The lines of chronos --jobs have no mark, because nodes of all releases compare their jobs. But they all have these
 * policies of cron (lib/crontab/job.c). */
static bool is_line_of_jobs_file(struct bytes document)
{
    return jobs_file_has_placed(document) && has_text(document, "catchup_window", "5m") &&
           has_text(document, "on_node_loss", "fail") && has_text(document, "missed_run_policy", "execute_one");
}

enum status state_job_is_crontab_line(struct state_view *view, uint64_t serial, bool *ret,
                                      char ret_machine[NODE_HOST_NAME_SIZE], struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    TRY(state_get_spec(view, serial, &spec, err));
    TRY(state_get_job(view, &spec.id, &job, err));

    /* chronos-setup import-cron gives its jobs these two tags. */
    const struct bytes tags = document_member(job.document, "tags");
    const bool is_imported = tags.size > 0 && document_member(tags, "crontab-line").size > 0;
    const struct bytes machine = is_imported ? document_member_text(tags, "crontab") : (struct bytes){NULL, 0};

    *ret =
        is_imported || spec.rules.cron_entry.size > 0 || spec.rules.watched != 0 || is_line_of_jobs_file(job.document);
    if (ret_machine != NULL)
        (void)snprintf(ret_machine, NODE_HOST_NAME_SIZE, "%.*s", (int)machine.size,
                       machine.size > 0 ? (const char *)machine.data : "");
    return STATUS_OK;
}

/* --- tables; tags are on disk: append only --- */

static const struct member_field known_fields[] = {BYTES(1, known_failures_row, fingerprints)};
static const struct member_field times_fields[] = {INT(1, news_times, failure_ms), INT(2, news_times, count_ms)};

static bool known_failures_are_possible(const void *row)
{
    const size_t size = ((const struct known_failures_row *)row)->fingerprints.size;
    return size % sizeof(uint32_t) == 0 && size <= KNOWN_FAILURES_MAX * sizeof(uint32_t);
}

const struct row_table known_failures_table = {
    .name = "known_failures",
    .store = STATE_COPIES,
    .key = {KEY_KIND(135), KEY_U64, KEY_U64},
    ROW_FIELDS(known_failures_row, known_fields),
    .limit = {LIMIT_OWNER, "its problem", &problems_table},
    .is_possible = known_failures_are_possible,
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table news_times_table = {
    .name = "news_times",
    .store = STATE_COPIES,
    .key = {KEY_KIND(137), KEY_U64},
    ROW_FIELDS(news_times, times_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};
