/* A view can be newer than the edits that the loop has noted. Those edits are noted later, and read a second time. */
#include "node/index/recipient_cache.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "model/lookup.h"
#include "node/index/indexes.h"
#include "state/tables.h"

enum { EDITED_MAX = 16384 }; /* after more edits without a request, the next request reads all jobs */

static void table_unref(struct recipient_table *table)
{
    if (table == NULL || --table->references > 0)
        return;
    free(table->items);
    free(table);
}

/* --- making a table, on any thread --- */

struct making {
    struct recipient_table *table;
    struct state_view *view;
    const struct recipients *recipients;
    struct error *err;
};

static uint64_t hash_notifiers(const struct recipients *recipients)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < recipients->count; i++) {
        const struct recipient *notifier = &recipients->items[i];
        hash = hash64(hash, notifier->name, strlen(notifier->name) + 1);
        hash = hash64(hash, notifier->tags, notifier->tag_count * sizeof *notifier->tags);
    }
    return hash;
}

static enum status append(const struct making *m, const struct job_recipients *items, uint32_t count)
{
    struct recipient_table *table = m->table;
    if (count == 0)
        return STATUS_OK;
    if (!ARRAY_RESERVE(&table->items, &table->capacity, table->count + count))
        return error_no_memory(m->err);

    memcpy(table->items + table->count, items, count * sizeof *items);
    table->count += count;
    return STATUS_OK;
}

static enum status add_job(const struct making *m, uint64_t serial, const struct job_spec *job)
{
    if (!job->enabled || job_name_is_hidden(job->name))
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(m->view, &job->id, &row, m->err));
    if (job_needs_no_notifier(&job->rules, row.document))
        return STATUS_OK;

    struct job_recipients item = {.serial = serial};
    item.choosing = recipients_choosing_with_filter(m->recipients, &job->rules, row.document, &item.filter);
    return append(m, &item, 1);
}

static enum status add_all_jobs(const struct making *m)
{
    struct rows rows = rows_of(m->view, KEY(&sched_table), m->err);
    enum status status = STATUS_OK;
    for (struct job_spec job; status == STATUS_OK && rows_next(&rows, &job);)
        status = or_absent(add_job(m, key_number(&rows.key, 0), &job));
    return rows_end(&rows, status);
}

static enum status add_edited_job(const struct making *m, uint64_t serial)
{
    struct job_spec job;
    TRY(state_get_spec(m->view, serial, &job, m->err));
    return add_job(m, serial, &job);
}

static int compare_serials(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* Copies the cached table, and reads only the edited jobs. */
static enum status add_cached_jobs(const struct making *m, struct recipient_lookup *lookup)
{
    const struct recipient_table *cached = lookup->cached;
    if (!ARRAY_RESERVE(&m->table->items, &m->table->capacity, cached->count + lookup->edited_count))
        return error_no_memory(m->err);
    qsort(lookup->edited, lookup->edited_count, sizeof *lookup->edited, compare_serials);

    uint32_t copied = 0;
    for (uint32_t i = 0; i < lookup->edited_count; i++) {
        const uint64_t serial = lookup->edited[i];
        if (i > 0 && serial == lookup->edited[i - 1])
            continue;

        uint32_t at;
        BINARY_SEARCH(at, copied, cached->count, cached->items[at].serial >= serial);
        if (at > copied)
            TRY(append(m, cached->items + copied, at - copied));
        copied = at + (at < cached->count && cached->items[at].serial == serial);
        TRY(or_absent(add_edited_job(m, serial)));
    }

    if (copied == cached->count)
        return STATUS_OK;
    return append(m, cached->items + copied, cached->count - copied);
}

enum status recipient_lookup_read(struct recipient_lookup *lookup, struct state_view *view,
                                  const struct recipients *recipients, const struct recipient_table **ret,
                                  struct error *err)
{
    const uint64_t hash = hash_notifiers(recipients);
    const bool has_same_notifiers = lookup->cached != NULL && lookup->cached->notifiers_hash == hash;
    if (has_same_notifiers && lookup->edited_count == 0) {
        *ret = lookup->cached;
        return STATUS_OK;
    }

    struct recipient_table *table = malloc(sizeof *table);
    if (table == NULL)
        return error_no_memory(err);
    *table = (struct recipient_table){.references = 1, .notifiers_hash = hash, .edits = lookup->edits};

    const struct making making = {table, view, recipients, err};
    enum status status;
    if (has_same_notifiers)
        status = add_cached_jobs(&making, lookup);
    else
        status = add_all_jobs(&making);
    if (status != STATUS_OK) {
        table_unref(table);
        return status;
    }

    *ret = lookup->made = table;
    return STATUS_OK;
}

/* --- lookups, on the loop --- */

void recipient_lookup_begin(struct recipient_lookup *lookup, struct recipient_cache *cache)
{
    *lookup = (struct recipient_lookup){.cache = cache, .edits = cache->edits};
    if (cache->table == NULL)
        return;

    if (cache->edited_count > 0) {
        if (!ARRAY_RESIZE(&lookup->edited, cache->edited_count))
            return; /* The lookup reads all jobs. */
        memcpy(lookup->edited, cache->edited, cache->edited_count * sizeof *cache->edited);
        lookup->edited_count = cache->edited_count;
    }

    lookup->cached = cache->table;
    lookup->cached->references++;
}

/* Takes the table, unless the cache has a newer one, or does not know all edits since. */
static void offer_table(struct recipient_cache *cache, struct recipient_table *table)
{
    const uint64_t later_edits = cache->edits - table->edits;
    if (cache->is_closed || later_edits > cache->edited_count)
        return;

    const uint32_t included = cache->edited_count - (uint32_t)later_edits;
    if (included > 0)
        memmove(cache->edited, cache->edited + included, later_edits * sizeof *cache->edited);
    cache->edited_count -= included;

    table_unref(cache->table);
    cache->table = table;
    table->references++;
}

void recipient_lookup_end(struct recipient_lookup *lookup)
{
    if (lookup->made != NULL)
        offer_table(lookup->cache, lookup->made);

    table_unref(lookup->made);
    table_unref(lookup->cached);
    free(lookup->edited);
    *lookup = (struct recipient_lookup){.cache = NULL};
}

/* --- the index --- */

/* It counts as an edit that is not noted, so that the tables of lookups under way are refused. */
static void index_reload(struct indexes *indexes)
{
    struct recipient_cache *cache = &indexes->recipients;
    table_unref(cache->table);
    free(cache->edited);
    *cache = (struct recipient_cache){.edits = cache->edits + 1, .is_closed = cache->is_closed};
}

static void index_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    (void)slice;
    struct recipient_cache *cache = &indexes->recipients;
    if (change->kind != CHANGE_JOB && change->kind != CHANGE_JOB_DELETED)
        return;

    if (cache->edited_count == EDITED_MAX) {
        index_reload(indexes);
        return;
    }
    if (!ARRAY_RESERVE(&cache->edited, &cache->edited_capacity, cache->edited_count + 1)) {
        index_reload(indexes);
        return;
    }

    cache->edited[cache->edited_count++] = change->serial;
    cache->edits++;
}

static void index_free(struct indexes *indexes)
{
    indexes->recipients.is_closed = true;
    index_reload(indexes);
}

const struct index_ops recipient_cache_ops = {NULL, index_change, index_reload, NULL, index_free};
