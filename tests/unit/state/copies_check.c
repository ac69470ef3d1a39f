/* The counters of the table `copies`, and that its rows have arrived where no walk is pending. */
#include <stdlib.h>
#include <string.h>

#include "state/copies/keys_internal.h"
#include "state_check.h"

#define BROKEN(...) error_set(err, STATUS_CORRUPT, __VA_ARGS__)

struct recount {
    const struct table_rows *tables;
    struct copy_census census;
    uint32_t *live; /* by host */
    uint32_t hosts;
};

static const struct table_row *find(const struct recount *r, const struct row_key *key)
{
    return table_rows_find(&r->tables[key->table->store], key->bytes, key->size);
}

static const struct row_table *table_of(const struct table_row *row)
{
    return table_of_key(STATE_COPIES, row->key);
}

static struct id job_of(const struct table_row *row)
{
    struct id job;
    memcpy(job.bytes, (const uint8_t *)row->key.data + 1, ID_SIZE);
    return job;
}

static enum status check_copy(struct recount *r, const struct copy_row *copy, const struct job_copies *all,
                              struct error *err)
{
    if (copy->host >= r->hosts || copy->epoch == 0)
        return BROKEN("a copy has no epoch, or its host never existed");
    r->live[copy->host] += copy_is_live(copy);
    r->census.counts[copy->stage]++;
    if (find(r, KEY(&job_walks_table, &copy->job)) != NULL || find(r, KEY(&host_walks_table, copy->host)) != NULL)
        return STATUS_OK;
    if (find(r, KEY(&hosts_table, copy->host)) == NULL)
        return BROKEN("the removed host %u has a copy", (unsigned)copy->host);
    if (all->serial == 0 && copy->stage != COPY_DROPPING && copy->stage != COPY_UNKNOWN)
        return BROKEN("a copy of a deleted job is %s", copy_stage_name((enum copy_stage)copy->stage));
    return STATUS_OK;
}

static enum status check_marks(const struct recount *r, const struct job_copies *all, struct error *err)
{
    const struct table_row *row = find(r, KEY(&marks_table, all->serial));
    struct job_marks marks = {.flags = 0};
    enum status status = row != NULL ? job_marks_decode(row->row, &marks, err) : STATUS_OK;
    if (!status && ((marks.flags & MARKS_AWAITS_HANDOVER) != 0) != (all->handover_ms != 0))
        return BROKEN("the marks of job %d disagree about its handover", (int)all->serial);
    if (all->handover_ms != 0 && all->awaited == 0)
        return BROKEN("job %d waits for no copy", (int)all->serial);
    return status;
}

/* `*at`: where the copies of the job begin, and afterwards those of the next one. */
static enum status check_job(struct recount *r, const struct table_row *row, uint32_t *at, struct error *err)
{
    const struct table_rows *rows = &r->tables[STATE_COPIES];
    const struct id job = job_of(row);
    const struct row_key *front = KEY(&copies_table, &job);
    struct job_copies all, found = {.live = 0};
    struct copy_row copy;
    enum status status = row_decode(&job_copies_table, row->row, &all, err);
    for (; !status && *at < rows->count && rows->items[*at].key.size > front->size &&
           memcmp(rows->items[*at].key.data, front->bytes, front->size) == 0;
         ++*at) {
        const struct table_row *item = &rows->items[*at];
        struct row_key key;
        status = state_parse_key(STATE_COPIES, item->key, &key, err);
        if (!status)
            status = row_decode_at(&key, item->row, &copy, err);
        if (status)
            return status;
        found.counts[copy.stage]++;
        found.live += copy_is_live(&copy);
        found.awaited +=
            copy_is_live(&copy) && !copy.is_forced && copy.stage != COPY_UNKNOWN && copy.stage != COPY_NEWER;
        status = check_copy(r, &copy, &all, err);
    }
    if (status)
        return status;
    if (memcmp(found.counts, all.counts, sizeof all.counts) != 0 || found.live != all.live ||
        found.awaited != all.awaited)
        return BROKEN("job %d counts other copies than it has", (int)all.serial);
    r->census.handovers += all.handover_ms != 0;
    return check_marks(r, &all, err);
}

static enum status check_totals(const struct recount *r, struct error *err)
{
    const struct table_row *row = find(r, KEY(&copy_census_table));
    struct copy_census census = {.handovers = 0};
    enum status status = row != NULL ? row_decode(&copy_census_table, row->row, &census, err) : STATUS_OK;
    if (!status && (memcmp(census.counts, r->census.counts, sizeof census.counts) != 0 ||
                    census.handovers != r->census.handovers || census.tombstones != r->census.tombstones))
        return BROKEN("the census of copies differs from their rows");
    for (uint32_t host = 1; !status && host < r->hosts; host++) {
        uint32_t live = 0;
        row = find(r, KEY(&live_copies_table, host));
        status = row != NULL ? row_decode_at(KEY(&live_copies_table, host), row->row, &live, err) : STATUS_OK;
        if (!status && (live != r->live[host] || live > HOST_COPIES_MAX))
            return BROKEN("host %u counts %u copies, and has %u", (unsigned)host, (unsigned)live,
                          (unsigned)r->live[host]);
    }
    return status;
}

enum status state_check_copies(const struct table_rows tables[STATE_TABLE_COUNT], struct error *err)
{
    const struct table_rows *rows = &tables[STATE_COPIES];
    struct recount r = {.tables = tables};
    struct host_census hosts = {.newest = 0};
    const struct table_row *census = find(&r, KEY(&host_census_table));
    enum status status = census != NULL ? row_decode(&host_census_table, census->row, &hosts, err) : STATUS_OK;
    uint32_t at = 0;
    r.hosts = (uint32_t)hosts.newest + 1;
    if (status || (r.live = calloc(r.hosts, sizeof *r.live)) == NULL)
        return status ? status : error_set(err, STATUS_NO_MEMORY, "out of memory");
    while (at < rows->count &&
           (table_of(&rows->items[at]) == &copy_census_table || table_of(&rows->items[at]) == &job_copies_table))
        at++;
    for (uint32_t i = 0; !status && i < rows->count; i++) {
        const struct row_table *table = table_of(&rows->items[i]);
        r.census.tombstones += table == &tombstones_table;
        if (table == &job_copies_table)
            status = check_job(&r, &rows->items[i], &at, err);
        else if ((table == &job_walks_table || table == &host_walks_table) && hosts.visit_ms == 0)
            status = BROKEN("no step will take a walk of copies");
    }
    if (!status && at < rows->count && table_of(&rows->items[at]) == &copies_table)
        status = BROKEN("a copy lacks the row of its job");
    if (!status)
        status = check_totals(&r, err);
    free(r.live);
    return status;
}
