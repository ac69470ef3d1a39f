#include "state/copies/read.h"

#include <string.h>

#include "state/copies/keys_internal.h"
#include "state/hosts/match.h"

enum status state_get_copy(struct state_view *view, const struct id *job, uint32_t host, struct copy_row *ret,
                           struct error *err)
{
    return row_get(view, KEY(&copies_table, job, host), ret, err);
}

enum status state_next_copy_of_job(struct state_view *view, const struct id *job, uint32_t after, struct copy_row *ret,
                                   struct error *err)
{
    struct rows rows = rows_after(view, KEY(&copies_table, job), KEY(&copies_table, job, after), err);
    return rows_first(&rows, ret);
}

enum status state_next_copy(struct state_view *view, const struct id *job, uint32_t host, unsigned stages,
                            struct copy_row *ret, struct error *err)
{
    const struct row_key *all = KEY(&copies_table);
    struct rows rows = rows_after(view, all, job != NULL ? KEY(&copies_table, job, host) : all, err);
    struct copy_row copy;
    for (unsigned count = 1; rows_next(&rows, &copy); count++) {
        if ((stages >> copy.stage & 1) != 0 || count == SCAN_ROWS_MAX) {
            *ret = copy;
            break;
        }
    }
    return rows_end(&rows, rows.status);
}

enum status state_next_copy_of_host(struct state_view *view, uint32_t host, const struct id *after,
                                    struct copy_row *ret, struct error *err)
{
    const struct row_key *all = KEY(&copies_by_host_table, host);
    struct rows rows = rows_after(view, all, after != NULL ? KEY(&copies_by_host_table, host, after) : all, err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    const struct id job = key_id(&rows.key, 1);
    return state_get_copy(view, &job, host, ret, err);
}

enum status state_get_copy_document(struct state_view *view, const struct id *job, uint32_t host,
                                    struct copy_document *ret, struct error *err)
{
    return row_get(view, KEY(&copy_documents_table, job, host), ret, err);
}

enum status state_get_job_copies(struct state_view *view, const struct id *job, struct job_copies *ret,
                                 struct error *err)
{
    return row_get_or_zeros(view, KEY(&job_copies_table, job), ret, err);
}

enum status state_get_copy_census(struct state_view *view, struct copy_census *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&copy_census_table), ret, err);
}

enum status state_count_host_copies(struct state_view *view, uint32_t host, uint32_t *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&live_copies_table, host), ret, err);
}

enum status state_find_adopted_job(struct state_view *view, const char *entry, struct id *ret, struct error *err)
{
    const struct row_key group = copies_group_key(&adopted_jobs_table, entry);
    struct rows rows = rows_of(view, &group, err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *ret = key_id(&rows.key, 1);
    return STATUS_OK;
}

enum status state_has_tombstone(struct state_view *view, const uint8_t key[HOST_KEY_SIZE], bool *ret, struct error *err)
{
    return row_exists(view, KEY(&tombstones_table, key), ret, err);
}

/* --- orders --- */

static bool must_wait(const struct copy_row *copy, const struct job_copies *all, const struct job_spec *spec)
{
    if (all->handover_ms == 0)
        return false;
    return !job_runs_once(&spec->rules) || (copy->host == all->last_host && !all->is_last_ordered);
}

/* A step may not have reached the row yet: an agent never gets a version that is not meant for its host. */
static enum status may_send(struct state_view *view, const struct copy_row *copy, const struct job_copies *all,
                            bool *ret, struct error *err)
{
    struct host_row host;
    struct job_spec spec;
    *ret = false;
    if (all->serial == 0 || copy->epoch < all->dropped_epoch)
        return STATUS_OK;
    enum status status = state_get_host(view, copy->host, &host, err);
    if (!status)
        status = state_get_spec(view, (uint64_t)all->serial, &spec, err);
    *ret = !status && (spec.rules.is_autonomous || job_runs_once(&spec.rules)) && !spec.rules.watched &&
           host_matches(&host, &spec) && !must_wait(copy, all, &spec);
    return or_absent(status);
}

enum status state_get_copy_order(struct state_view *view, const struct copy_row *copy, enum copy_order *ret,
                                 int64_t *ret_start_after_ms, struct error *err)
{
    struct job_copies all;
    struct restores restores;
    bool sends = false;
    *ret = copy->stage == COPY_DROPPING ? COPY_ORDER_DROP : copy->wants_document ? COPY_ORDER_FETCH : COPY_ORDER_NONE;
    *ret_start_after_ms = copy->start_after_ms;
    /* An adoption that has failed needs a new preview. */
    const bool has_failed = copy->stage == COPY_FAILED && !copy->is_refused;
    if (copy->stage != COPY_PENDING && copy->stage != COPY_ACTIVE && copy->stage != COPY_STOOD_DOWN &&
        !(has_failed && (!copy->is_adopted || copy->held.version != 0)))
        return STATUS_OK;
    enum status status = state_get_job_copies(view, &copy->job, &all, err);
    if (!status)
        status = may_send(view, copy, &all, &sends, err);
    if (!status)
        status = state_get_restores(view, &restores, err);
    if (status || !sends)
        return status;
    *ret = copy->stage == COPY_PENDING || has_failed ? COPY_ORDER_SEND : COPY_ORDER_UPDATE;
    if (*ret_start_after_ms < all.reset_ms)
        *ret_start_after_ms = all.reset_ms;
    if (copy->held.version == 0 && *ret_start_after_ms < restores_dropped_ms(&restores))
        *ret_start_after_ms = restores_dropped_ms(&restores); /* the old cluster may have run them */
    return STATUS_OK;
}

bool copy_confirmation_is_news(const struct copy_row *copy, const struct copy_confirmation *item)
{
    const bool is_gone = item->stage == COPY_DROPPED;
    if (copy == NULL || !copy_is_live(copy))
        return !is_gone;
    if (is_gone) /* it cannot have lost what it never had */
        return copy->stage == COPY_DROPPING || copy->held.version != 0 || item->last_due_ms > copy->start_after_ms ||
               copy->stage == COPY_UNKNOWN;
    const bool is_other = memcmp(&copy->held, &item->held, sizeof copy->held) != 0;
    if (copy->stage == COPY_UNKNOWN || copy->stage == COPY_NEWER || copy->stage == COPY_DROPPING)
        return is_other;
    return copy->stage != item->stage || strcmp(copy->text, item->text) != 0 || copy->has_left != item->has_left ||
           strcmp(copy->zone, item->zone) != 0 || (is_other && item->stage != COPY_FAILED);
}
