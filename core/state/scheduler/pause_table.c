#include "state/scheduler/pause_table.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/json_get.h"
#include "lib/base/map.h"
#include "state/rows/members.h"
#include "state/scheduler/named_pauses.h"

struct pause_table {
    atomic_uint references;
    pthread_mutex_t mutex; /* for changes, and for reads of other threads; held for one pause or one job */
    struct pause_list all, unnamed;
    struct map ids, names; /* struct pause; struct paused_name */
    uint64_t filters;
    int64_t chooses_until_ms; /* the latest end of a pause that is not of all jobs */
};

static const struct pause_list no_pauses;

bool pause_is_in_force(const struct pause *pause, int64_t at_ms)
{
    return at_ms >= pause->from_ms && at_ms < pause->until_ms;
}

/* --- lists --- */

static bool is_before(const struct pause *a, const struct pause *b)
{
    return a->from_ms != b->from_ms ? a->from_ms < b->from_ms : strcmp(a->id, b->id) < 0;
}

/* Where the pause is, or would be. */
static uint32_t place_in(const struct pause_list *list, const struct pause *pause)
{
    const uint32_t count = list->count;
    if (count == 0 || is_before(list->items[count - 1], pause))
        return count; /* usual for a new one */
    uint32_t at;
    BINARY_SEARCH(at, 0, count, !is_before(list->items[at], pause));
    return at;
}

static bool list_has(const struct pause_list *list, const struct pause *pause)
{
    const uint32_t at = place_in(list, pause);
    return at < list->count && list->items[at] == pause;
}

/* False: out of memory. */
static bool list_add(struct pause_list *list, struct pause *pause)
{
    const uint32_t at = place_in(list, pause);
    if (!ARRAY_RESERVE(&list->items, &list->capacity, list->count + 1))
        return false;
    memmove(list->items + at + 1, list->items + at, (list->count++ - at) * sizeof(struct pause *));
    list->items[at] = pause;
    return true;
}

static void list_remove(struct pause_list *list, const struct pause *pause)
{
    const uint32_t at = place_in(list, pause);
    if (at < list->count && list->items[at] == pause)
        memmove(list->items + at, list->items + at + 1, (--list->count - at) * sizeof(struct pause *));
}

/* --- names --- */

/* NULL: out of memory. */
static struct paused_name *name_need(struct pause_table *table, struct bytes text)
{
    struct paused_name *name = map_get(&table->names, text.data, text.size);
    if (name != NULL)
        return name;
    name = calloc(1, sizeof *name + text.size + 1);
    if (name == NULL)
        return NULL;
    memcpy(name->text, text.data, text.size);
    if (map_put(&table->names, name->text, text.size, name, NULL) == STATUS_OK)
        return name;
    free(name);
    return NULL;
}

static void name_free(struct paused_name *name)
{
    free(name->pauses.items);
    free(name);
}

/* `pause->names` has space for it. False: out of memory. */
static bool name_link(struct pause_table *table, struct pause *pause, struct bytes text)
{
    struct paused_name *name = name_need(table, text);
    if (name == NULL || list_has(&name->pauses, pause))
        return name != NULL;
    if (!list_add(&name->pauses, pause))
        return false;
    pause->names[pause->name_count++] = name;
    return true;
}

static void forget_name(struct pause *pause, const struct paused_name *name)
{
    uint32_t at = 0;
    while (pause->names[at] != name)
        at++;
    pause->names[at] = pause->names[--pause->name_count];
}

enum status pause_table_rename(struct pause_table *table, struct bytes before, struct bytes name)
{
    bool is_done = true;
    pthread_mutex_lock(&table->mutex);
    struct paused_name *old = map_remove(&table->names, before.data, before.size);
    for (uint32_t i = 0; old != NULL && i < old->pauses.count; i++) {
        forget_name(old->pauses.items[i], old);
        is_done &= name.size == 0 || name_link(table, old->pauses.items[i], name);
    }
    pthread_mutex_unlock(&table->mutex);
    if (old != NULL)
        name_free(old);
    return is_done ? STATUS_OK : STATUS_NO_MEMORY;
}

/* --- tags --- */

/* FNV-1a */
static uint64_t hash_text(uint64_t hash, const char *text)
{
    for (; *text != '\0'; text++)
        hash = (hash ^ (uint8_t)*text) * UINT64_C(0x100000001b3);
    return hash;
}

static uint64_t bits_of_hash(uint64_t hash)
{
    return UINT64_C(1) << (hash & 63) | UINT64_C(1) << ((hash >> 6) & 63);
}

static uint64_t bits_of_tags(const cJSON *tags)
{
    const cJSON *tag;
    uint64_t bits = 0;
    cJSON_ArrayForEach(tag, tags)
        if (cJSON_IsString(tag) && tag->string != NULL)
            bits |= bits_of_hash(hash_text(hash_text(hash_text(1, tag->string), "="), tag->valuestring));
    return bits;
}

static uint64_t bits_of_scope(const struct scope *scope)
{
    uint64_t bits = 0;
    for (const char *tag = NULL; (tag = texts_next((struct bytes){scope->tags, scope->tags_size}, tag)) != NULL;)
        bits |= bits_of_hash(hash_text(1, tag));
    return bits;
}

static bool has_tags(const cJSON *own, const cJSON *wanted)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, wanted)
        if (!cJSON_Compare(tag, json_get(own, tag->string), true))
            return false;
    return true;
}

static uint64_t filter_of(struct pause_table *table, const struct pause *pause)
{
    for (uint32_t i = table->all.count; i > 0; i--) {
        const struct pause *other = table->all.items[i - 1];
        if (other->tag_bits == pause->tag_bits && scope_equals(&other->owner.scope, &pause->owner.scope) &&
            has_tags(other->tags, pause->tags) && has_tags(pause->tags, other->tags))
            return other->filter;
    }
    return ++table->filters;
}

/* --- the table --- */

struct pause_table *pause_table_new(void)
{
    struct pause_table *table = calloc(1, sizeof *table);
    if (table == NULL)
        return NULL;
    atomic_init(&table->references, 1);
    pthread_mutex_init(&table->mutex, NULL);
    map_init(&table->ids);
    map_init(&table->names);
    table->chooses_until_ms = INT64_MIN;
    return table;
}

struct pause_table *pause_table_ref(struct pause_table *table)
{
    if (table != NULL)
        atomic_fetch_add(&table->references, 1);
    return table;
}

static void pause_free(struct pause *pause)
{
    cJSON_Delete(pause->tags);
    free(pause->names);
    free(pause);
}

void pause_table_unref(struct pause_table *table)
{
    struct paused_name *name;
    if (table == NULL || atomic_fetch_sub(&table->references, 1) > 1)
        return;
    for (uint32_t cursor = 0; (name = map_next(&table->names, &cursor)) != NULL;)
        name_free(name);
    for (uint32_t i = 0; i < table->all.count; i++)
        pause_free(table->all.items[i]);
    map_deinit(&table->ids);
    map_deinit(&table->names);
    free(table->all.items);
    free(table->unnamed.items);
    pthread_mutex_destroy(&table->mutex);
    free(table);
}

/* NULL: out of memory. */
static struct pause *pause_new(const char *id, const struct resource_row *row, uint32_t name_count)
{
    struct pause *pause = calloc(1, sizeof *pause + strlen(id) + 1);
    if (pause == NULL)
        return NULL;
    memcpy(pause->id, id, strlen(id) + 1);
    pause->from_ms = pause_time(row->document, "from", row->created_ms);
    pause->until_ms = pause_time(row->document, "until", INT64_MAX);
    pause->is_named = name_count > 0;
    pause->names = calloc((size_t)name_count + 1, sizeof(struct paused_name *));
    pause->tags = document_member_parse(row->document, "tags");
    if (pause->names == NULL || (pause->tags == NULL && document_member(row->document, "tags").size > 0) ||
        !pause_owner_read(document_member(row->document, "owner"), &pause->owner)) {
        pause_free(pause);
        return NULL;
    }
    pause->tag_bits = bits_of_tags(pause->tags) | bits_of_scope(&pause->owner.scope);
    pause->is_of_all = !pause->is_named && cJSON_GetArraySize(pause->tags) == 0 && scope_is_all(&pause->owner.scope);
    return pause;
}

/* Also for a pause that link_pause has left half done. */
static void unlink_pause(struct pause_table *table, struct pause *pause)
{
    for (uint32_t i = 0; i < pause->name_count; i++) {
        struct paused_name *name = pause->names[i];
        list_remove(&name->pauses, pause);
        if (name->pauses.count == 0)
            name_free(map_remove(&table->names, name->text, strlen(name->text)));
    }
    list_remove(&table->unnamed, pause);
    list_remove(&table->all, pause);
    (void)map_remove(&table->ids, pause->id, strlen(pause->id)); /* this one */
    pause_free(pause);
}

/* False: out of memory. */
static bool link_pause(struct pause_table *table, struct pause *pause, const cJSON *jobs)
{
    const cJSON *job;
    pause->filter = filter_of(table, pause);
    cJSON_ArrayForEach(job, jobs)
        if (cJSON_IsString(job) && !name_link(table, pause, (struct bytes){job->valuestring, strlen(job->valuestring)}))
            return false;
    return (pause->is_named || list_add(&table->unnamed, pause)) && list_add(&table->all, pause) &&
           map_put(&table->ids, pause->id, strlen(pause->id), pause, NULL) == STATUS_OK;
}

/* `pause` NULL: none replaces it. False: out of memory. */
static bool replace(struct pause_table *table, const char *id, struct pause *pause, const cJSON *jobs)
{
    struct pause *old = pause_table_get(table, id);
    pthread_mutex_lock(&table->mutex);
    if (old != NULL)
        unlink_pause(table, old);
    const bool is_done = pause == NULL || link_pause(table, pause, jobs);
    if (!is_done)
        unlink_pause(table, pause);
    pthread_mutex_unlock(&table->mutex);
    table->chooses_until_ms = INT64_MIN;
    for (uint32_t i = 0; i < table->all.count; i++)
        if (!table->all.items[i]->is_of_all && table->all.items[i]->until_ms > table->chooses_until_ms)
            table->chooses_until_ms = table->all.items[i]->until_ms;
    return is_done;
}

enum status pause_table_put(struct pause_table *table, const char *id, const struct resource_row *row)
{
    const struct bytes text = document_member(row->document, "jobs");
    cJSON *jobs = text.size > 0 ? cJSON_ParseWithLength(text.data, text.size) : NULL;
    struct pause *pause =
        text.size == 0 || jobs != NULL ? pause_new(id, row, (uint32_t)cJSON_GetArraySize(jobs)) : NULL;
    const bool is_done = pause != NULL && replace(table, id, pause, jobs);
    cJSON_Delete(jobs);
    return is_done ? STATUS_OK : STATUS_NO_MEMORY;
}

void pause_table_remove(struct pause_table *table, const char *id)
{
    (void)replace(table, id, NULL, NULL); /* needs no memory */
}

struct pause *pause_table_get(const struct pause_table *table, const char *id)
{
    return map_get(&table->ids, id, strlen(id));
}

const struct pause_list *pause_table_list(const struct pause_table *table)
{
    return table != NULL ? &table->all : &no_pauses;
}

bool pause_table_chooses(const struct pause_table *table, int64_t from_ms)
{
    return table != NULL && from_ms < table->chooses_until_ms;
}

/* --- the pauses of one job --- */

void pause_sweep_begin(struct pause_sweep *sweep, const struct pause_table *table, const struct job_label *job)
{
    if (job->is_watched)
        table = NULL;
    const struct paused_name *name = table != NULL ? map_get(&table->names, job->name, strlen(job->name)) : NULL;
    *sweep = (struct pause_sweep){
        .from_ms = INT64_MIN,
        .until_ms = INT64_MIN,
        .job = *job,
        .tag_bits = bits_of_tags(job->tags),
        .lists = {table != NULL ? &table->unnamed : &no_pauses, name != NULL ? &name->pauses : &no_pauses}};
}

void pause_sweep_end(struct pause_sweep *sweep)
{
    job_label_deinit(&sweep->job);
}

/* For a pause of one of the two lists. */
static bool chooses(struct pause_sweep *sweep, const struct pause *pause)
{
    if ((pause->tag_bits & ~sweep->tag_bits) != 0)
        return false;
    if (pause->filter != sweep->filter) {
        sweep->filter = pause->filter;
        sweep->is_chosen = scope_matches(&pause->owner.scope, sweep->job.name, sweep->job.tags) &&
                           has_tags(sweep->job.tags, pause->tags);
    }
    return sweep->is_chosen;
}

/* The first pause of the job in the list that ends after `at_ms`; NULL: none. */
static const struct pause *first_in(struct pause_sweep *sweep, int index, int64_t at_ms)
{
    const struct pause_list *list = sweep->lists[index];
    uint32_t at = sweep->at[index];
    while (at < list->count &&
           (list->items[at]->until_ms <= at_ms || list->items[at]->until_ms <= list->items[at]->from_ms ||
            !chooses(sweep, list->items[at])))
        at++;
    sweep->at[index] = at;
    return at < list->count ? list->items[at] : NULL;
}

static const struct pause *first_after(struct pause_sweep *sweep, int64_t at_ms)
{
    const struct pause *a = first_in(sweep, 0, at_ms), *b = first_in(sweep, 1, at_ms);
    return a == NULL || (b != NULL && b->from_ms < a->from_ms) ? b : a;
}

bool pause_sweep_to(struct pause_sweep *sweep, int64_t at_ms)
{
    if (sweep->until_ms > at_ms)
        return true;
    const struct pause *pause = first_after(sweep, at_ms);
    if (pause == NULL)
        return false;
    sweep->from_ms = pause->from_ms;
    do
        sweep->until_ms = pause->until_ms;
    while (sweep->until_ms != INT64_MAX && (pause = first_after(sweep, sweep->until_ms)) != NULL &&
           pause->from_ms <= sweep->until_ms);
    return true;
}

static const struct pause *last_in_force(struct pause_sweep *sweep, int index, int64_t at_ms)
{
    const struct pause_list *list = sweep->lists[index];
    for (uint32_t i = list->count; i > 0; i--)
        if (pause_is_in_force(list->items[i - 1], at_ms) && chooses(sweep, list->items[i - 1]))
            return list->items[i - 1];
    return NULL;
}

const struct pause *named_pauses_next(const struct pause_table *table, const struct job_label *job, int64_t at_ms,
                                      uint32_t *cursor)
{
    struct pause_sweep sweep; /* borrows the label, so it is not ended */
    pause_sweep_begin(&sweep, table, job);

    const struct pause_list *named = sweep.lists[1];
    while (*cursor < named->count) {
        const struct pause *pause = named->items[(*cursor)++];
        if (pause_is_in_force(pause, at_ms) && chooses(&sweep, pause))
            return pause;
    }
    return NULL;
}

bool pause_sweep_is_named(struct pause_sweep *sweep, int64_t at_ms)
{
    return last_in_force(sweep, 1, at_ms) != NULL;
}

bool pause_table_find(struct pause_table *table, const struct job_label *job, int64_t at_ms, struct pause_found *ret)
{
    struct pause_sweep sweep; /* borrows the label, so it is not ended */
    pthread_mutex_lock(&table->mutex);
    pause_sweep_begin(&sweep, table, job);
    const struct pause *a = last_in_force(&sweep, 0, at_ms), *b = last_in_force(&sweep, 1, at_ms);
    const struct pause *pause = a == NULL || (b != NULL && is_before(a, b)) ? b : a;
    if (pause != NULL && ret != NULL) {
        *ret = (struct pause_found){.from_ms = pause->from_ms, .is_of_all = pause->is_of_all};
        (void)snprintf(ret->id, sizeof ret->id, "%.*s", ID_TEXT_SIZE - 1, pause->id);
    }
    pthread_mutex_unlock(&table->mutex);
    return pause != NULL;
}

bool pause_table_append_names(struct pause_table *table, int64_t at_ms, struct buffer *out)
{
    pthread_mutex_lock(&table->mutex);
    bool are_named = true;
    for (uint32_t i = 0; i < table->unnamed.count; i++)
        are_named &= !pause_is_in_force(table->unnamed.items[i], at_ms);

    const struct paused_name *name;
    for (uint32_t cursor = 0; are_named && !out->failed && (name = map_next(&table->names, &cursor)) != NULL;)
        buffer_append(out, name->text, strlen(name->text) + 1);
    pthread_mutex_unlock(&table->mutex);
    return are_named;
}
