/* Reads the jobs that a question can concern, and joins those that share a lock or a dependency into groups. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/json_get.h"
#include "node/forecast/forecast_internal.h"
#include "model/lookup.h"
#include "state/rounds/rows.h"
#include "state/tables.h"

/* --- resources --- */

/* *ret NULL: there is none. Free it with cJSON_Delete. */
static enum status read_resource(struct forecast_model *m, enum resource_kind kind, const char *name, cJSON **ret)
{
    struct resource_row row;
    *ret = NULL;
    const enum status status = state_get_resource(m->view, kind, name, &row, m->err);
    if (status != STATUS_OK)
        return or_absent(status);
    return json_parse(row.document.data, row.document.size, ret, m->err);
}

static enum status parse_edit(struct forecast_model *m, const struct forecast_edit *edit, cJSON **ret)
{
    *ret = NULL;
    return edit->is_deleted ? STATUS_OK : json_parse(edit->document.data, edit->document.size, ret, m->err);
}

/* Takes the document. As in the scheduler, a zone that this node lacks leaves the job's own. */
static enum status take_calendar(struct forecast_model *m, cJSON *document, struct calendar **ret)
{
    const char *zone_name = json_get_string(document, "timezone");
    const struct zone *zone = NULL;
    struct error ignored; /* the API has checked the document */
    *ret = NULL;
    if (zone_name != NULL && zone_table_get(m->zones, zone_name, &zone, &ignored) != STATUS_OK)
        zone = NULL;
    const enum status status = document != NULL ? calendar_parse(document, zone, ret, &ignored) : STATUS_OK;
    cJSON_Delete(document);
    return status == STATUS_NO_MEMORY ? error_no_memory(m->err) : STATUS_OK;
}

/* Zeros, with the name at this offset. NULL: out of memory. */
static void *add_named(struct map *map, size_t offset, const char *name)
{
    const size_t size = strlen(name);
    char *item = calloc(1, offset + size + sizeof(void *));
    if (item != NULL && map_put(map, memcpy(item + offset, name, size), size, item, NULL) == STATUS_OK)
        return item;
    free(item);
    return NULL;
}

enum status forecast_model_calendar(struct forecast_model *m, const char *name, struct forecast_calendar **ret)
{
    cJSON *document;
    if ((*ret = map_get(&m->calendars, name, strlen(name))) != NULL)
        return STATUS_OK;
    if ((*ret = add_named(&m->calendars, offsetof(struct forecast_calendar, name), name)) == NULL)
        return error_no_memory(m->err);
    enum status status = read_resource(m, RESOURCE_CALENDAR, name, &document);
    if (!status)
        status = take_calendar(m, document, &(*ret)->calendar[BEFORE]);
    (*ret)->calendar[AFTER] = (*ret)->calendar[BEFORE];
    return status;
}

/* Takes the document. */
static uint32_t take_capacity(cJSON *document)
{
    const int64_t capacity = json_get_int(document, "capacity", 1);
    cJSON_Delete(document);
    return (uint32_t)capacity;
}

static enum status need_lock(struct forecast_model *m, const char *name, struct forecast_lock **ret)
{
    cJSON *document;
    if ((*ret = map_get(&m->locks, name, strlen(name))) != NULL)
        return STATUS_OK;
    if ((*ret = add_named(&m->locks, offsetof(struct forecast_lock, name), name)) == NULL)
        return error_no_memory(m->err);
    const enum status status = read_resource(m, RESOURCE_LOCK, name, &document);
    (*ret)->capacity[BEFORE] = (*ret)->capacity[AFTER] = take_capacity(document);
    return status;
}

static enum status edit_resource(struct forecast_model *m, struct forecast_edit *edit)
{
    struct forecast_calendar *calendar = NULL;
    struct forecast_lock *lock = NULL;
    cJSON *document;
    enum status status = edit->kind == RESOURCE_LOCK ? need_lock(m, edit->name, &lock)
                                                     : forecast_model_calendar(m, edit->name, &calendar);
    if (status || (calendar != NULL && calendar->edit != NULL) || (status = parse_edit(m, edit, &document)))
        return status;
    if (calendar != NULL) {
        calendar->edit = edit;
        return take_calendar(m, document, &calendar->calendar[AFTER]);
    }
    lock->capacity[AFTER] = take_capacity(document);
    lock->edit = lock->capacity[AFTER] != lock->capacity[BEFORE] ? edit : NULL;
    return STATUS_OK;
}

static enum status load_pauses(struct forecast_model *m)
{
    struct rows rows = rows_of(m->view, KEY(&resources_table, RESOURCE_PAUSE), m->err);
    struct resource_row row;
    while (rows_next(&rows, &row)) {
        if (pause_time(row.document, "until", NEVER) <= m->asker->now_ms)
            continue;
        if ((m->pauses == NULL && (m->pauses = pause_table_new()) == NULL) ||
            pause_table_put(m->pauses, key_text(&rows.key, 1), &row) != STATUS_OK)
            return rows_end(&rows, error_no_memory(m->err));
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- groups and pipelines are disjoint sets, each known by its first member --- */

static uint32_t *leader_of(struct forecast_model *m, uint32_t index, bool of_pipeline)
{
    return of_pipeline ? &m->members[index].pipeline : &m->members[index].group;
}

static uint32_t find_first(struct forecast_model *m, uint32_t index, bool of_pipeline)
{
    for (uint32_t *leader; *(leader = leader_of(m, index, of_pipeline)) != index; index = *leader)
        *leader = *leader_of(m, *leader, of_pipeline);
    return index;
}

static void unite(struct forecast_model *m, uint32_t a, uint32_t b, bool of_pipeline)
{
    a = find_first(m, a, of_pipeline);
    b = find_first(m, b, of_pipeline);
    *leader_of(m, a > b ? a : b, of_pipeline) = a > b ? b : a;
}

static void list_groups(struct forecast_model *m)
{
    for (uint32_t i = 0; i < m->count; i++) {
        m->members[i].pipeline = find_first(m, i, true);
        m->members[i].group = find_first(m, i, false);
        m->members[i].position = m->members[m->members[i].group].size++;
    }
    for (uint32_t i = m->count; i-- > 0;) {
        struct forecast_member *first = &m->members[m->members[i].group];
        if (first == &m->members[i])
            continue;
        m->members[i].next = first->next;
        first->next = i;
    }
}

uint32_t forecast_model_count_wanted(struct forecast_model *m)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < m->count; i++) {
        struct forecast_member *first = &m->members[m->members[i].group];
        count += m->members[i].is_wanted && !first->has_wanted ? first->size : 0;
        first->has_wanted |= m->members[i].is_wanted;
    }
    return count;
}

/* --- jobs --- */

struct forecast_member *forecast_model_find(const struct forecast_model *m, uint64_t serial)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, m->stored_count, m->members[at].serial >= serial);
    return at < m->stored_count && m->members[at].serial == serial ? &m->members[at] : NULL;
}

static enum status add_member(struct forecast_model *m, uint64_t serial)
{
    if (!ARRAY_RESERVE(&m->members, &m->capacity, m->count + 1))
        return error_no_memory(m->err);
    m->members[m->count] = (struct forecast_member){.serial = serial, .pipeline = m->count, .group = m->count};
    m->count++;
    return STATUS_OK;
}

static enum status join_locks(struct forecast_model *m, uint32_t index, struct bytes names)
{
    struct forecast_lock *lock;
    for (const char *name = NULL; !m->counts_due_times && (name = texts_next(names, name)) != NULL;) {
        const enum status status = need_lock(m, name, &lock);
        if (status)
            return status;
        if (lock->member != 0)
            unite(m, index, lock->member - 1, false);
        lock->member = index + 1;
    }
    return STATUS_OK;
}

static enum status load_jobs(struct forecast_model *m, const struct row_key *prefix, forecast_wants wants, void *arg)
{
    struct rows rows = rows_of(m->view, prefix, m->err);
    struct job_spec spec;
    enum status status = STATUS_OK;
    while (!status && rows_next_borrowed(&rows, &spec)) {
        if (strncmp(spec.name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0)
            continue;
        if (!(status = add_member(m, spec.serial)) && !(status = join_locks(m, m->count - 1, spec.rules.locks)))
            m->members[m->count - 1].is_wanted = wants(arg, &spec);
    }
    m->stored_count = m->count;
    return rows_end(&rows, status);
}

enum status forecast_model_spec(struct forecast_model *m, const struct forecast_member *member, enum forecast_side side,
                                struct job_spec *ret)
{
    const struct forecast_edit *edit = side == AFTER ? member->edit : NULL;
    enum status status = member->serial != 0 ? state_get_spec(m->view, member->serial, ret, m->err) : STATUS_NOT_FOUND;
    if (edit == NULL || (status && status != STATUS_NOT_FOUND))
        return status;
    const struct id id = status ? (struct id){{0}} : ret->id;
    const int64_t anchor_ms = status ? m->asker->now_ms : ret->anchor_ms;
    status =
        edit->is_deleted ? STATUS_NOT_FOUND : job_spec_decode(member->serial, buffer_bytes(&edit->spec), ret, m->err);
    ret->id = id;
    ret->anchor_ms = anchor_ms;
    return status;
}

/* --- dependencies --- */

/* A job that only waits for its parents is in their group, but begins a pipeline of its own. */
static enum status add_tie(struct forecast_model *m, uint32_t child, const struct forecast_tie *tie, bool is_step)
{
    if (!ARRAY_RESERVE(&m->ties, &m->tie_capacity, m->tie_count + 1))
        return error_no_memory(m->err);
    m->ties[m->tie_count++] = *tie;
    if (is_step)
        unite(m, child, tie->parent, true);
    unite(m, child, tie->parent, false);
    return STATUS_OK;
}

static enum status load_ties(struct forecast_model *m, const struct row_key *prefix)
{
    struct rows rows = rows_of(m->view, prefix, m->err);
    struct link_row link;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &link)) {
        struct forecast_member *child = forecast_model_find(m, key_number(&rows.key, 0));
        const struct forecast_member *parent = forecast_model_find(m, key_number(&rows.key, 1));
        if (child == NULL || parent == NULL)
            continue;
        const struct forecast_tie tie = {
            .parent = (uint32_t)(parent - m->members),
            .on = (enum link_on)link.on,
            .collection = link.round,
            .collected = {.is_there = link.end.status != RUN_PENDING,
                          .is_as_asked = step_verdict((enum link_on)link.on, &link.end) == VERDICT_RUNS,
                          .due_ms = link.scheduled_ms,
                          .next_ms = link.times.next_ms,
                          .period_ms = link.times.period_ms,
                          .stands_for_ms = link.stands_for_ms}};
        if (child->tie_count++ == 0)
            child->first_tie = m->tie_count;
        status = add_tie(m, (uint32_t)(child - m->members), &tie, prefix->table == &parents_table);
    }
    return rows_end(&rows, status);
}

/* --- edits of jobs --- */

static enum status find_serial(struct forecast_model *m, const char *text, uint64_t *ret)
{
    struct id id;
    struct job_row row;
    TRY(job_lookup(m->view, (struct bytes){text, strlen(text)}, &id, m->err));
    TRY(state_get_job(m->view, &id, &row, m->err));
    *ret = row.serial;
    return STATUS_OK;
}

/* *ret: 1 + its index; 0: there is no such job. */
static enum status find_stored(struct forecast_model *m, const char *text, uint32_t *ret)
{
    uint64_t serial = 0;
    const enum status status = find_serial(m, text, &serial);
    const struct forecast_member *member = status ? NULL : forecast_model_find(m, serial);
    *ret = member != NULL ? (uint32_t)(member - m->members) + 1 : 0;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status edit_job(struct forecast_model *m, struct forecast_edit *edit, struct map *by_name)
{
    struct job_spec spec;
    enum status status = edit->stored_name != NULL ? find_stored(m, edit->stored_name, &edit->member) : STATUS_OK;
    if (!status && edit->member == 0 && !(status = add_member(m, 0)))
        edit->member = m->count;
    if (status)
        return status;
    struct forecast_member *member = &m->members[edit->member - 1];
    member->edit = edit;
    member->is_wanted = true;
    if (edit->is_deleted || (status = forecast_model_spec(m, member, AFTER, &spec)))
        return status;
    if (map_put(by_name, edit->name, strlen(edit->name), edit, NULL) != STATUS_OK)
        return error_no_memory(m->err);
    return join_locks(m, edit->member - 1, spec.rules.locks);
}

static const char *parent_of(const cJSON *item)
{
    return cJSON_IsString(item) ? item->valuestring : json_get_text(item, "job");
}

static enum link_on condition_of(const cJSON *item)
{
    enum link_on on = LINK_ON_NOT_FAILED;
    while (on > LINK_ON_SUCCESS && !json_has_string(item, "on", link_on_name(on)))
        on--;
    return on;
}

static enum status tie_edit(struct forecast_model *m, struct forecast_edit *edit, const struct map *by_name)
{
    const cJSON *item;
    edit->first_tie = m->tie_count;
    cJSON_ArrayForEach(item, edit->depends_on) {
        const char *name = parent_of(item);
        const struct forecast_edit *other = map_get(by_name, name, strlen(name));
        uint32_t parent = other != NULL ? other->member : 0;
        enum status status = parent == 0 ? find_stored(m, name, &parent) : STATUS_OK;
        if (!status && parent != 0)
            status =
                add_tie(m, edit->member - 1, &(struct forecast_tie){.parent = parent - 1, .on = condition_of(item)},
                        !edit->awaits_parents);
        if (status)
            return status;
    }
    edit->tie_count = m->tie_count - edit->first_tie;
    return STATUS_OK;
}

static enum status edit_jobs(struct forecast_model *m)
{
    struct forecast_edit **items = m->edits->items;
    struct map by_name;
    enum status status = STATUS_OK;
    map_init(&by_name);
    for (uint32_t i = 0; i < m->edits->count && !status; i++)
        status = items[i]->is_job ? edit_job(m, items[i], &by_name) : STATUS_OK;
    for (uint32_t i = 0; i < m->edits->count && !status; i++)
        status = items[i]->is_job ? tie_edit(m, items[i], &by_name) : STATUS_OK;
    map_deinit(&by_name);
    return status;
}

/* --- the jobs to load --- */

enum { RELATED_MAX = 500 }; /* limits the search, which compares each job with all that it has found */

/* Whole groups of stored jobs: those that have `one_job`, or that the edits touch. */
struct related_jobs {
    uint64_t serials[RELATED_MAX];
    uint32_t count;
    bool needs_all; /* the groups are larger, or have a lock, whose users only a scan of all jobs finds */
};

static void add_related(struct related_jobs *related, uint64_t serial)
{
    for (uint32_t i = 0; i < related->count; i++)
        if (related->serials[i] == serial)
            return;

    if (related->count == RELATED_MAX)
        related->needs_all = true;
    else
        related->serials[related->count++] = serial;
}

static enum status add_named_job(struct forecast_model *m, const char *text, struct related_jobs *related)
{
    uint64_t serial = 0;
    const enum status status = find_serial(m, text, &serial);
    if (status == STATUS_OK)
        add_related(related, serial);
    return or_absent(status);
}

/* Adds the jobs whose serials follow the prefix in the keys of its table. */
static enum status add_linked_jobs(struct forecast_model *m, const struct row_key *prefix, struct related_jobs *related)
{
    struct rows rows = rows_of(m->view, prefix, m->err);
    while (!related->needs_all && rows_next_key(&rows))
        add_related(related, key_number(&rows.key, 1));
    return rows_end(&rows, STATUS_OK);
}

/* Adds the stored jobs that the edit changes, or joins to its job. */
static enum status add_edited_jobs(struct forecast_model *m, const struct forecast_edit *edit,
                                   struct related_jobs *related)
{
    if (!edit->is_job) {
        related->needs_all |= edit->kind == RESOURCE_LOCK;
        return add_linked_jobs(m, KEY(&calendar_users_table, edit->name), related);
    }

    if (edit->stored_name != NULL)
        TRY(add_named_job(m, edit->stored_name, related));

    const cJSON *item;
    cJSON_ArrayForEach(item, edit->depends_on) {
        TRY(add_named_job(m, parent_of(item), related));
    }
    if (edit->is_deleted)
        return STATUS_OK;

    struct job_spec spec;
    TRY(job_spec_decode(0, buffer_bytes(&edit->spec), &spec, m->err));
    related->needs_all |= spec.rules.locks.size > 0;
    return STATUS_OK;
}

/* Adds the jobs that a dependency joins to this one, in either direction. */
static enum status add_neighbours(struct forecast_model *m, uint64_t serial, struct related_jobs *related)
{
    static const struct row_table *const tables[] = {&parents_table, &children_table, &awaited_parents_table,
                                                     &awaiting_jobs_table};
    struct job_spec spec;
    TRY(state_get_spec(m->view, serial, &spec, m->err));
    related->needs_all |= spec.rules.locks.size > 0;

    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        TRY(add_linked_jobs(m, KEY(tables[i], serial), related));
    return STATUS_OK;
}

static int by_serial(const void *left, const void *right)
{
    const uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

static enum status find_related(struct forecast_model *m, struct related_jobs *ret)
{
    const uint32_t edit_count = m->edits != NULL ? m->edits->count : 0;
    *ret = (struct related_jobs){.needs_all = m->edits == NULL && m->one_job == 0};
    if (m->one_job != 0)
        add_related(ret, m->one_job);
    for (uint32_t i = 0; i < edit_count && !ret->needs_all; i++)
        TRY(add_edited_jobs(m, m->edits->items[i], ret));

    for (uint32_t i = 0; i < ret->count && !ret->needs_all; i++)
        TRY(or_absent(add_neighbours(m, ret->serials[i], ret)));
    qsort(ret->serials, ret->count, sizeof *ret->serials, by_serial);
    return STATUS_OK;
}

/* Loads the related jobs, or else all, and then their dependencies. */
static enum status load_stored(struct forecast_model *m, forecast_wants wants, void *arg)
{
    struct related_jobs related;
    TRY(find_related(m, &related));
    if (related.needs_all) {
        TRY(load_jobs(m, KEY(&sched_table), wants, arg));
        TRY(load_ties(m, KEY(&parents_table)));
        return load_ties(m, KEY(&awaited_parents_table));
    }

    for (uint32_t i = 0; i < related.count; i++)
        TRY(load_jobs(m, KEY(&sched_table, related.serials[i]), wants, arg));
    for (uint32_t i = 0; i < related.count; i++) {
        TRY(load_ties(m, KEY(&parents_table, related.serials[i])));
        TRY(load_ties(m, KEY(&awaited_parents_table, related.serials[i])));
    }
    return STATUS_OK;
}

/* --- the model --- */

enum status forecast_model_load(struct forecast_model *m, forecast_wants wants, void *arg)
{
    map_init(&m->calendars);
    map_init(&m->locks);
    enum status status = zone_table_new(m->asker->zones, &m->zones, m->err);
    for (uint32_t i = 0; m->edits != NULL && i < m->edits->count && !status; i++)
        status = m->edits->items[i]->is_job ? STATUS_OK : edit_resource(m, m->edits->items[i]);
    TRY(status);
    TRY(load_pauses(m));
    TRY(load_stored(m, wants, arg));
    if (m->edits != NULL)
        TRY(edit_jobs(m));
    list_groups(m);
    return forecast_notifiers_load(m);
}

void forecast_model_deinit(struct forecast_model *m)
{
    struct forecast_calendar *calendar;
    struct forecast_lock *lock;
    for (uint32_t cursor = 0; (calendar = map_next(&m->calendars, &cursor)) != NULL;) {
        if (calendar->calendar[AFTER] != calendar->calendar[BEFORE])
            calendar_free(calendar->calendar[AFTER]);
        calendar_free(calendar->calendar[BEFORE]);
        free(calendar);
    }
    for (uint32_t cursor = 0; (lock = map_next(&m->locks, &cursor)) != NULL;) {
        heap_deinit(&lock->waiting);
        free(lock);
    }
    map_deinit(&m->calendars);
    map_deinit(&m->locks);
    forecast_notifiers_free(m);
    pause_table_unref(m->pauses);
    zone_table_free(m->zones);
    free(m->members);
    free(m->ties);
}
