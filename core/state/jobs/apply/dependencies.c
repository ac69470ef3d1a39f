/* The index of dependencies between jobs, and of their references to calendars and notifiers. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/map.h"
#include "state/health/apply/health_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/offers.h"
#include "state/rows/members.h"

enum status need_parent_link(struct apply *a, uint64_t serial, uint64_t parent, struct link_row *ret)
{
    return apply_need(a, KEY(&parents_table, serial, parent), ret);
}

enum status next_link(struct apply *a, const struct row_table *table, uint64_t from, uint64_t after, uint64_t *ret)
{
    struct rows rows = rows_after(&a->view, KEY(table, from), KEY(table, from, after), a->err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *ret = key_number(&rows.key, 1);
    return STATUS_OK;
}

/* --- names --- */

enum status link_names(struct apply *a, const struct row_table *table, struct bytes names, uint64_t serial, bool add)
{
    enum status status = STATUS_OK;
    for (const char *name = NULL; !status && (name = texts_next(names, name)) != NULL;) {
        const struct row_key *key = KEY(table, name, serial);
        status = add ? apply_put_key(a, key) : apply_drop(a, key); /* a job may have a name twice */
    }
    return status;
}

enum status link_ping_key(struct apply *a, struct bytes text, uint64_t serial, bool add)
{
    struct link_row link;
    if (text.size <= 1 || text.size > PING_KEY_MAX + 1)
        return STATUS_OK;
    const struct row_key *key = KEY(&ping_keys_table, (const char *)text.data);
    enum status status = apply_get(a, key, &link);
    if (status == STATUS_NOT_FOUND && add)
        return apply_put(a, key, &(struct link_row){.on = (int64_t)serial});
    if (!status && !add && link.on == (int64_t)serial)
        return apply_delete(a, key);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status is_named(struct apply *a, const struct row_table *table, const char *name, bool *ret)
{
    return rows_exist(&a->view, KEY(table, name), ret, a->err);
}

/* --- dependencies: the list comes with JOB_PUT, 17 bytes each: id of a job, enum link_on --- */

enum { DEPENDS_ITEM_SIZE = ID_SIZE + 1 };

static struct bytes depends_of(const struct apply *a)
{
    return a->own.values[COMMAND_FIELD_DEPENDS - COMMAND_FIELD_OWN];
}

/* *ret 0: there is no such job. */
static enum status serial_of(struct apply *a, const uint8_t id[ID_SIZE], uint64_t *ret)
{
    struct job_row job;
    enum status status = apply_get(a, KEY(&jobs_table, id), &job);
    *ret = status ? 0 : job.serial;
    return or_absent(status);
}

/* Walks from job to job along what each depends on. */
struct search {
    struct map seen; /* of serials, which lie in `list` */
    uint64_t *list;
    uint32_t count, next;
    uint32_t followed; /* links; LINKS_FOLLOWED_MAX + 1: too many */
};

static enum status visit(struct apply *a, struct search *search, uint64_t serial)
{
    if (++search->followed > LINKS_FOLLOWED_MAX || map_get(&search->seen, &serial, sizeof serial) != NULL)
        return STATUS_OK;
    uint64_t *place = &search->list[search->count];
    *place = serial;
    if (map_put(&search->seen, place, sizeof *place, place, NULL) != STATUS_OK)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the search of a cycle");
    search->count++;
    return STATUS_OK;
}

static enum status visit_parents(struct apply *a, struct search *search, const struct row_table *table, uint64_t serial)
{
    for (uint64_t parent = 0; search->followed <= LINKS_FOLLOWED_MAX;) {
        const enum status status = next_link(a, table, serial, parent, &parent);
        if (status)
            return or_absent(status);
        TRY(visit(a, search, parent));
    }
    return STATUS_OK;
}

static enum status follow_all(struct apply *a, struct search *search, uint64_t wanted, bool *ret_found)
{
    while (search->next < search->count && search->followed <= LINKS_FOLLOWED_MAX) {
        const uint64_t at = search->list[search->next++];
        *ret_found = at == wanted;
        if (*ret_found)
            break;

        TRY(visit_parents(a, search, &parents_table, at));
        TRY(visit_parents(a, search, &awaited_parents_table, at));
    }
    return STATUS_OK;
}

enum status check_depends(struct apply *a, const struct id *job, enum status *ret)
{
    struct bytes items = depends_of(a);
    struct search search = {.list = malloc(sizeof(uint64_t) * LINKS_FOLLOWED_MAX)};
    uint64_t own = 0;
    bool is_cycle = false;
    *ret = STATUS_OK;
    if (search.list == NULL)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the search of a cycle");
    map_init(&search.seen);
    enum status status = serial_of(a, job->bytes, &own);
    for (size_t at = 0; !status && at + DEPENDS_ITEM_SIZE <= items.size && !*ret; at += DEPENDS_ITEM_SIZE) {
        uint64_t parent;
        status = serial_of(a, (const uint8_t *)items.data + at, &parent);
        if (!status && parent == 0)
            *ret = STATUS_NOT_FOUND;
        else if (!status)
            status = visit(a, &search, parent);
    }
    if (!status && !*ret && own != 0)
        status = follow_all(a, &search, own, &is_cycle);
    if (!status && !*ret && search.followed > LINKS_FOLLOWED_MAX)
        *ret = STATUS_TOO_MANY;
    if (!status && is_cycle)
        *ret = STATUS_CONFLICT;
    map_deinit(&search.seen);
    free(search.list);
    return status;
}

static enum status flag_dependents(struct apply *a, uint64_t serial)
{
    struct job_marks marks;
    enum status status = need_marks(a, serial, &marks);
    if (status)
        return status;
    bool has_any;
    status = has_dependents(a, serial, &has_any);
    uint16_t flags = (uint16_t)((marks.flags & ~MARKS_HAS_DEPENDENTS) | (has_any ? MARKS_HAS_DEPENDENTS : 0));
    if (status || flags == marks.flags)
        return status;
    marks.flags = flags;
    return save_marks(a, serial, &marks);
}

/* Whether these are the links of a step, and not those of a job with `start_when: both`. */
static bool are_of_step(struct link_tables tables)
{
    return tables.up == &parents_table;
}

enum status remove_links(struct apply *a, struct link_tables tables, uint64_t serial)
{
    for (uint64_t parent = 0;;) {
        const enum status status = next_link(a, tables.up, serial, parent, &parent);
        if (status)
            return or_absent(status);

        TRY(apply_delete(a, KEY(tables.up, serial, parent)));
        TRY(apply_delete(a, KEY(tables.down, parent, serial)));
        if (are_of_step(tables))
            TRY(flag_dependents(a, parent));
    }
}

static enum status add_links(struct apply *a, struct link_tables tables, uint64_t serial, struct bytes items)
{
    for (size_t at = 0; at + DEPENDS_ITEM_SIZE <= items.size; at += DEPENDS_ITEM_SIZE) {
        const uint8_t *item = (const uint8_t *)items.data + at;
        const struct link_row link = {.on = item[ID_SIZE]};
        uint64_t parent;
        TRY(serial_of(a, item, &parent));

        TRY(apply_put(a, KEY(tables.up, serial, parent), &link));
        TRY(apply_put(a, KEY(tables.down, parent, serial), &link));
        if (are_of_step(tables))
            TRY(flag_dependents(a, parent));
    }
    return STATUS_OK;
}

/* Whether the job has these links, and no others. */
static enum status has_these_links(struct apply *a, const struct row_table *table, uint64_t serial, struct bytes items,
                                   bool *ret)
{
    uint64_t parent = 0, counted = 0;
    enum status status = STATUS_OK;
    *ret = true;
    for (size_t at = 0; !status && *ret && at + DEPENDS_ITEM_SIZE <= items.size; at += DEPENDS_ITEM_SIZE) {
        const uint8_t *item = (const uint8_t *)items.data + at;
        struct link_row link;
        status = serial_of(a, item, &parent);
        const struct row_key *key = KEY(table, serial, parent);
        if (!status)
            status = apply_get(a, key, &link);
        if (!status)
            status = next_link(a, table, serial, counted, &counted);
        *ret = !status && link.on == item[ID_SIZE];
    }
    if (!status && *ret)
        *ret = (status = next_link(a, table, serial, counted, &counted)) == STATUS_NOT_FOUND;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A round without failures is complete without a job that only handles them. */
static bool stays_step(struct bytes items)
{
    for (size_t at = 0; at + DEPENDS_ITEM_SIZE <= items.size; at += DEPENDS_ITEM_SIZE)
        if (((const uint8_t *)items.data)[at + ID_SIZE] != LINK_ON_FAILED)
            return true;
    return false;
}

static enum status replace_links(struct apply *a, struct link_tables tables, uint64_t serial, struct bytes items)
{
    bool is_same = false;
    if (has_rule(a, RULE_ROUNDS))
        TRY(has_these_links(a, tables.up, serial, items, &is_same));
    if (is_same)
        return STATUS_OK; /* a join keeps what it has collected */

    if (are_of_step(tables) && has_rule(a, RULE_STEPS_WAIT) && stays_step(items))
        TRY(rounds_expect_job(a, serial));
    TRY(remove_links(a, tables, serial));
    TRY(add_links(a, tables, serial, items));
    if (!are_of_step(tables))
        return STATUS_OK;

    if (has_rule(a, RULE_HEALTH) && items.size == 0)
        TRY(health_unblock(a, serial, INT64_MAX));
    return forget_collected(a, serial);
}

enum status set_depends(struct apply *a, uint64_t serial)
{
    struct job_spec spec;
    TRY(need_spec(a, serial, &spec));
    return replace_links(a, link_tables_of(&spec.rules), serial, depends_of(a));
}

/* Appends the links of the job in the form of the command. */
static enum status list_items(struct apply *a, const struct row_table *table, uint64_t serial, struct buffer *out)
{
    for (uint64_t parent = 0;;) {
        const enum status status = next_link(a, table, serial, parent, &parent);
        if (status)
            return out->failed ? apply_buffer_failed(a, out, "a list of parents") : or_absent(status);

        struct link_row link;
        struct job_spec spec;
        TRY(apply_need(a, KEY(table, serial, parent), &link));
        TRY(need_spec(a, parent, &spec));
        buffer_append(out, spec.id.bytes, ID_SIZE);
        buffer_append_char(out, (char)link.on);
    }
}

enum status links_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    const struct link_tables old = link_tables_of(&before->rules), new = link_tables_of(&after->rules);
    if (old.up == new.up)
        return STATUS_OK;

    auto_buffer struct buffer items = {.limit = (size_t)DEPENDS_ON_MAX * DEPENDS_ITEM_SIZE};
    if (depends_of(a).data == NULL)
        TRY(list_items(a, old.up, after->serial, &items));
    TRY(replace_links(a, old, after->serial, NO_BYTES));
    return replace_links(a, new, after->serial, buffer_bytes(&items));
}

enum status is_depended_on(struct apply *a, const struct job *job, bool *ret)
{
    *ret = (job->marks.flags & MARKS_HAS_DEPENDENTS) != 0;
    return *ret ? STATUS_OK : rows_exist(&a->view, KEY(&awaiting_jobs_table, job->row.serial), ret, a->err);
}

enum status has_dependents(struct apply *a, uint64_t serial, bool *ret)
{
    return rows_exist(&a->view, KEY(&children_table, serial), ret, a->err);
}

/* Rows of `links` that say an older round count no more. */
enum status forget_collected(struct apply *a, uint64_t serial)
{
    struct job_tally tally;
    enum status status = load_tally(a, serial, &tally);
    if (!status && has_rule(a, RULE_JOIN_PAIRS_VALUES))
        status = apply_delete_all(a, KEY(&joined_ends_table, serial));
    if (status)
        return status;
    tally_empty_collection(&tally);
    return save_tally(a, serial, &tally);
}

/* --- FOLLOW. Ends that level 2 has recorded are followed here, those of rounds in state/rounds/apply/joins.c --- */

/* The runs that the job's dependencies ended with in this round, the parent's own first. */
static enum status list_parents(struct apply *a, uint64_t serial, int64_t round, const struct event_row *ended,
                                struct buffer *out)
{
    uint64_t parent = 0;
    enum status status = STATUS_OK;
    buffer_append(out, ended->executions.data, ended->executions.size);
    while (!status && out->size < (size_t)EVENTS_LISTED_MAX * ID_SIZE &&
           (status = next_link(a, &parents_table, serial, parent, &parent)) == STATUS_OK) {
        const struct row_key *key = KEY(&parents_table, serial, parent);
        struct link_row link;
        status = apply_get(a, key, &link);
        if (!status && link.round == round && link.execution.size == ID_SIZE &&
            memcmp(link.execution.data, ended->executions.data, ID_SIZE) != 0)
            buffer_append(out, link.execution.data, ID_SIZE);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status ask_for_start(struct apply *a, const struct job_spec *spec, struct job_tally *tally,
                                 const struct event_row *ended)
{
    struct buffer parents;
    buffer_init(&parents, (size_t)(EVENTS_LISTED_MAX + 1) * ID_SIZE);
    enum status status = list_parents(a, spec->serial, tally->round, ended, &parents);
    struct event_row start = {.kind = EVENT_START,
                              .serial = (int64_t)spec->serial,
                              .at_ms = a->wall_ms,
                              .scheduled_ms = ended->scheduled_ms,
                              .executions = buffer_bytes(&parents)};
    if (!status)
        status = parents.failed ? apply_buffer_failed(a, &parents, "a list of runs") : add_event(a, &start);
    buffer_deinit(&parents);
    tally_empty_collection(tally);
    return status;
}

static enum status look_at_dependent(struct apply *a, const struct event_row *ended, uint64_t serial)
{
    struct job_spec spec;
    struct job_tally tally;
    struct link_row link;
    const struct row_key *key = KEY(&parents_table, serial, (uint64_t)ended->serial);
    enum status status = need_spec(a, serial, &spec);
    if (!status)
        status = apply_get(a, key, &link);
    if (status || !spec.enabled || !link_follows((enum link_on)link.on, ended->status == RUN_SUCCESS))
        return status == STATUS_NOT_FOUND ? apply_missing(a, key) : status;
    status = load_tally(a, serial, &tally);
    if (status)
        return status;
    if (spec.rules.depends_any == 0) {
        tally.round = tally.round == 0 ? 1 : tally.round;
        tally.collected += link.round != tally.round;
        link.round = tally.round;
        link.execution = ended->executions;
        status = apply_put(a, key, &link);
    }
    if (!status && (spec.rules.depends_any != 0 || tally.collected >= spec.rules.depends_count))
        status = ask_for_start(a, &spec, &tally, ended);
    return status ? status : save_tally(a, serial, &tally);
}

/* No notifier gets the event. If it was a failure, the next one is reported: the job may be paused. */
static enum status drop_event(struct apply *a, const struct event_key *key, const struct event_row *event)
{
    struct job_marks marks;
    uint64_t serial = (uint64_t)event->serial;
    enum status status = STATUS_OK;
    if (!has_rule(a, RULE_HEALTH) && event->kind == EVENT_FAILED && !event->is_repeat && event->told.size == 0) {
        status = load_marks(a, serial, &marks);
        if (!status && marks.failures > 0 && (marks.flags & MARKS_IS_UNTOLD) == 0) {
            marks.flags |= MARKS_IS_UNTOLD;
            status = save_marks(a, serial, &marks);
        }
    }
    if (event->kind == EVENT_START && !id_is_zero(&event->round))
        status = round_pass_over(a, event, REASON_DISABLED);
    else if (!status)
        status = alerts_drop_event(a, event);
    return status && status != STATUS_NOT_FOUND ? status : remove_event(a, key);
}

static struct source_times times_at(const struct apply *a, uint32_t index)
{
    enum { SIZE = 16 };
    const struct bytes *packed = &a->own.values[COMMAND_FIELD_TIMES - COMMAND_FIELD_OWN];
    if (packed->size / SIZE <= index)
        return (struct source_times){.next_ms = 0};
    const uint8_t *at = (const uint8_t *)packed->data + (size_t)index * SIZE;
    return (struct source_times){(int64_t)(load_le64(at) & INT64_MAX), (int64_t)(load_le64(at + 8) & INT64_MAX)};
}

/* `budget`: links that the entry may still look at. */
static enum status follow_one(struct apply *a, const struct event_key *key, uint32_t index, uint32_t *budget)
{
    struct event_row event;
    enum status status = load_event(a, key, &event);
    if (status == STATUS_NOT_FOUND) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (status)
        return status;
    if (event.kind != EVENT_DEPENDENTS)
        return drop_event(a, key, &event);
    if (*budget == 0)
        return STATUS_OK; /* the leader sends it again */
    if (!id_is_zero(&event.round))
        return follow_step(a, key, &event, times_at(a, index), budget);
    uint64_t dependent = (uint64_t)event.cursor;
    for (; !status && *budget > 0; --*budget) {
        status = next_link(a, &children_table, (uint64_t)event.serial, dependent, &dependent);
        if (!status)
            status = look_at_dependent(a, &event, dependent);
    }
    if (status == STATUS_NOT_FOUND)
        return remove_event(a, key);
    event.cursor = (int64_t)dependent;
    return status ? status : save_event(a, key, &event);
}

enum status apply_follow(struct apply *a)
{
    uint32_t budget = FOLLOW_LINKS_MAX;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct event_key key = take_event_key(&a->body);
        enum status status = a->body.failed ? STATUS_OK : follow_one(a, &key, i, &budget);
        if (status)
            return status;
    }
    const struct bytes offers = a->own.values[COMMAND_FIELD_OFFERS - COMMAND_FIELD_OWN];
    if (!reader_done(&a->body))
        return apply_malformed(a);
    return offers.data != NULL ? follow_with_offers(a, offers) : STATUS_OK;
}
