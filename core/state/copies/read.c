#include "state/copies/read.h"

#include <string.h>

#include "state/copies/keys_internal.h"
#include "state/hosts/match.h"

static enum status wrap(enum status status, const struct fleet_key *key, struct error *err)
{
    return status ? state_wrap_row(err, STATE_COPIES, FLEET_BYTES(*key)) : STATUS_OK;
}

static enum status or_zeros(enum status status)
{
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static struct id id_at(const void *at)
{
    struct id id;
    memcpy(id.bytes, at, ID_SIZE);
    return id;
}

enum status state_get_copy(struct state_view *view, const struct id *job, uint32_t host, struct copy_row *ret,
                           struct error *err)
{
    const struct fleet_key key = copies_key(COPIES_COPY, job, host);
    struct bytes row;
    enum status status = fleet_get(view, STATE_COPIES, &key, &row, err);
    return status ? status : wrap(copy_row_decode(job, host, row, ret, err), &key, err);
}

struct search {
    struct fleet_key from;
    size_t front;
    unsigned stages, rows;
    struct copy_row *ret;
    enum status status;
    struct error *err;
};

static bool look_at_copy(void *arg, struct bytes key, struct bytes row)
{
    struct search *s = arg;
    struct copy_row copy;
    if (key.size != 1 + ID_SIZE + 4 || memcmp(key.data, s->from.bytes, s->front) != 0)
        return false;
    const struct id job = id_at((const uint8_t *)key.data + 1);
    const uint32_t host = (uint32_t)key_number((const uint8_t *)key.data + 1 + ID_SIZE, 4);
    if (copy_row_decode(&job, host, row, &copy, s->err)) {
        s->status = state_wrap_row(s->err, STATE_COPIES, key);
        return false;
    }
    if ((s->stages >> copy.stage & 1) == 0 && ++s->rows < SCAN_ROWS_MAX)
        return true;
    *s->ret = copy;
    s->status = STATUS_OK;
    return false;
}

static enum status search(struct state_view *view, struct search *s)
{
    key_add_number(&s->from, 0, 1);
    s->status = STATUS_NOT_FOUND;
    enum status status = state_walk_table(view, STATE_COPIES, FLEET_BYTES(s->from), false, look_at_copy, s, s->err);
    return status ? status : s->status;
}

enum status state_next_copy_of_job(struct state_view *view, const struct id *job, uint32_t after, struct copy_row *ret,
                                   struct error *err)
{
    return search(
        view,
        &(struct search){
            .from = copies_key(COPIES_COPY, job, after), .front = 1 + ID_SIZE, .stages = ~0U, .ret = ret, .err = err});
}

enum status state_next_copy(struct state_view *view, const struct id *job, uint32_t host, unsigned stages,
                            struct copy_row *ret, struct error *err)
{
    return search(view, &(struct search){.from = copies_key(COPIES_COPY, job, job != NULL ? host : 0),
                                         .front = 1,
                                         .stages = stages,
                                         .ret = ret,
                                         .err = err});
}

enum status state_next_copy_of_host(struct state_view *view, uint32_t host, const struct id *after,
                                    struct copy_row *ret, struct error *err)
{
    struct fleet_key from = copies_host_key(COPIES_BY_HOST, host, after);
    struct found_row found;
    key_add_number(&from, 0, 1);
    enum status status = host == 0 ? STATUS_NOT_FOUND : fleet_seek(view, STATE_COPIES, &from, 5, false, &found, err);
    if (status)
        return status;
    const struct id job = id_at(found.key.bytes + 5);
    return state_get_copy(view, &job, host, ret, err);
}

enum status state_get_copy_document(struct state_view *view, const struct id *job, uint32_t host,
                                    struct copy_document *ret, struct error *err)
{
    const struct fleet_key key = copies_key(COPIES_DOCUMENT, job, host);
    struct bytes row;
    enum status status = fleet_get(view, STATE_COPIES, &key, &row, err);
    return status ? status : wrap(copy_document_decode(row, ret, err), &key, err);
}

enum status state_get_job_copies(struct state_view *view, const struct id *job, struct job_copies *ret,
                                 struct error *err)
{
    const struct fleet_key key = copies_key(COPIES_JOB, job, 0);
    struct bytes row;
    *ret = (struct job_copies){.serial = 0};
    enum status status = fleet_get(view, STATE_COPIES, &key, &row, err);
    return status ? or_zeros(status) : wrap(job_copies_decode(row, ret, err), &key, err);
}

enum status state_get_copy_census(struct state_view *view, struct copy_census *ret, struct error *err)
{
    const struct fleet_key key = copies_key(COPIES_CENSUS, NULL, 0);
    struct bytes row;
    *ret = (struct copy_census){.handovers = 0};
    enum status status = fleet_get(view, STATE_COPIES, &key, &row, err);
    return status ? or_zeros(status) : wrap(copy_census_decode(row, ret, err), &key, err);
}

enum status state_count_host_copies(struct state_view *view, uint32_t host, uint32_t *ret, struct error *err)
{
    const struct fleet_key key = copies_host_key(COPIES_HOST, host, NULL);
    *ret = 0;
    return or_zeros(fleet_get_number(view, STATE_COPIES, &key, ret, err));
}

enum status state_find_adopted_job(struct state_view *view, const char *entry, struct id *ret, struct error *err)
{
    const struct fleet_key front = copies_group_key(COPIES_ENTRY, entry, NULL);
    struct found_row found;
    enum status status = fleet_seek(view, STATE_COPIES, &front, front.size, false, &found, err);
    if (!status)
        *ret = id_at(found.key.bytes + front.size);
    return status;
}

enum status state_has_tombstone(struct state_view *view, const uint8_t key[HOST_KEY_SIZE], bool *ret, struct error *err)
{
    struct fleet_key wanted = copies_key(COPIES_TOMBSTONE, NULL, 0);
    struct bytes row;
    key_add_bytes(&wanted, key, HOST_KEY_SIZE);
    enum status status = fleet_get(view, STATE_COPIES, &wanted, &row, err);
    *ret = status == STATUS_OK;
    return or_zeros(status);
}

/* --- orders --- */

/* A step may not have reached the row yet: an agent never gets a version that is not meant for its host. */
static enum status may_send(struct state_view *view, const struct copy_row *copy, const struct job_copies *all,
                            bool *ret, struct error *err)
{
    struct host_row host;
    struct job_spec spec;
    struct buffer kept;
    *ret = false;
    if (all->serial == 0 || all->handover_ms != 0 || copy->epoch < all->dropped_epoch)
        return STATUS_OK;
    const struct fleet_key key = host_key(copy->host);
    struct bytes row;
    enum status status = fleet_get(view, STATE_HOSTS, &key, &row, err);
    if (status)
        return or_zeros(status);
    buffer_init(&kept, row.size + 1);
    buffer_append(&kept, row.data, row.size);
    status = kept.failed ? error_set(err, kept.failed, "out of memory for a row of hosts")
                         : host_row_decode(copy->host, buffer_bytes(&kept), &host, err);
    if (!status)
        status = state_get_spec(view, (uint64_t)all->serial, &spec, err);
    *ret = !status && spec.rules.is_autonomous && host_matches(&host, &spec);
    buffer_deinit(&kept);
    return or_zeros(status);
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
    return copy->stage != item->stage || strcmp(copy->text, item->text) != 0 ||
           (is_other && item->stage != COPY_FAILED);
}
