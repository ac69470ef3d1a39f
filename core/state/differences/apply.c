/* HOST_DIFFERENCES: compares the new list of a host with its old one, and keeps the problems. */
#include "state/copies/read.h"
#include "state/differences/rows.h"
#include "state/hosts/match.h"
#include "state/problems/apply/problems_internal.h"

static_assert((int)DIFFERENCE_TEXT_SIZE == PROBLEM_VALUES_SIZE && (int)DIFFERENCE_TEXT_SIZE == PROBLEM_REMEDY_SIZE &&
                  PROBLEM_ORDER + DIFFERENCE_CRON_DAEMON == PROBLEM_CRON_DAEMON,
              "differences and problems agree");

/* The variant of the problem that has all differences of a kind beyond JOB_PROBLEMS_MAX. */
static uint64_t shared_variant(const struct difference *item)
{
    return item->kind;
}

static struct row_key member_of(const struct problem_key *key, uint32_t host, const struct difference *item)
{
    return *KEY(&differing_hosts_table, key->serial, key->variant, host, difference_hash(item));
}

/* --- problems --- */

static enum status describe(struct apply *a, struct problem *problem)
{
    struct rows rows = apply_rows(a, KEY(&differing_hosts_table, problem->key.serial, problem->key.variant));
    struct host_names names = {.count = 0};
    struct differing_host member;
    struct host_row host = {.serial = 0};
    enum status status = STATUS_OK;
    while (!status && !names.is_full && rows_next(&rows, &member)) {
        if (host.serial == key_number(&rows.key, 2))
            continue;
        if ((status = apply_need(a, KEY(&hosts_table, key_number(&rows.key, 2)), &host)))
            break;
        if (names.count == 0)
            difference_speak_for(problem, host.name, &member);
        host_names_add(&names, host.name);
    }
    memcpy(problem->hosts, names.text, sizeof names.text);
    return rows_end(&rows, status);
}

static enum status count_host(struct apply *a, const struct row_key *of_host, int *ret)
{
    struct row_key first;
    const enum status status = apply_first_key(a, of_host, &first);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

/* A stopped cron runs no line at all, so those who only want failures must hear of it. */
static enum job_event event_of(const struct apply *a, const struct problem *problem)
{
    const bool is_stopped = problem->key.kind == PROBLEM_CRON_DAEMON && strcmp(problem->values, "stopped") == 0;
    return is_stopped && has_rule(a, RULE_OBSERVED_LINES) ? EVENT_FAILED : EVENT_HELD;
}

/* Sets or, with `item` NULL, deletes the row of a member. `step`: how the number of members changes. */
static enum status change_member(struct job_problems *p, struct problem *problem, const struct row_key *member,
                                 const struct difference *item, int step)
{
    struct apply *a = p->a;
    const struct row_key of_host = *KEY(&differing_hosts_table, p->serial, problem->key.variant, key_number(member, 2));
    const bool is_new = problem_is_new(problem);
    struct differing_host row;
    int before, after;
    if (item != NULL) {
        memcpy(row.text, item->text, sizeof row.text);
        memcpy(row.remedy, item->remedy, sizeof row.remedy);
    }
    enum status status = count_host(a, &of_host, &before);
    if (status || (status = item != NULL ? apply_put(a, member, &row) : apply_delete(a, member)) ||
        (status = count_host(a, &of_host, &after)))
        return status;
    problem->host_count += after - before;
    problem->count = problem->failed.count = problem->count + step;
    if (problem->count <= 0) {
        p->recovery.closes = TROUBLE_HELD;
        return problem_close(p, problem);
    }
    const enum job_event event = event_of(a, problem);
    problem->troubles = INT64_C(1) << event;
    problem->since_ms = is_new ? a->wall_ms : problem->since_ms;
    problem->last_ms = step > 0 ? a->wall_ms : problem->last_ms;
    status = describe(a, problem);
    if (!status)
        status = problem_save(p, problem);
    const bool has_grown = event == EVENT_FAILED && step > 0;
    if (status || !(is_new || has_grown))
        return status;
    return problem_tell(p, problem, event, is_new ? GROWTH_NEW : GROWTH_MORE);
}

/* An agent can name any job. So only a job of which its host has a copy gets the problem. */
static enum status find_owner(struct apply *a, uint32_t host, const struct difference *item, bool needs_copy,
                              uint64_t *ret)
{
    struct copy_row copy;
    struct job_row job;
    *ret = HOSTS_SERIAL;
    enum status status = needs_copy ? state_get_copy(&a->view, &item->job, host, &copy, a->err) : STATUS_OK;
    if (!status && needs_copy && !copy_may_report(&copy) && copy.stage != COPY_NEWER)
        return STATUS_OK;
    if (!status)
        status = apply_get(a, KEY(&jobs_table, &item->job), &job);
    if (!status)
        *ret = job.serial;
    return or_absent(status);
}

static enum status begin_difference(struct apply *a, uint32_t host, const struct difference *item)
{
    struct problem_key key = {.kind = (enum problem_kind)(PROBLEM_ORDER + item->kind),
                              .variant = difference_hash(item)};
    struct job_problems p;
    struct problem problem;
    enum status status = find_owner(a, host, item, true, &key.serial);
    if (!status)
        status = job_problems_open(a, key.serial, &p);
    if (!status)
        status = problem_load(&p, &key, &problem);
    if (status)
        return status;
    memcpy(problem.values, item->file, sizeof problem.values);
    if (problem_is_new(&problem) && p.health.summary.problems >= JOB_PROBLEMS_MAX) {
        key.variant = shared_variant(item);
        status = problem_load(&p, &key, &problem);
    }
    const struct row_key member = member_of(&key, host, item);
    return job_problems_close(&p, status ? status : change_member(&p, &problem, &member, item, 1));
}

/* NOT_FOUND: it is dismissed, or its job is deleted. */
static enum status find_problem(struct apply *a, uint32_t host, const struct difference *item, struct problem_key *ret)
{
    uint64_t owners[2] = {0, HOSTS_SERIAL};
    const uint64_t variants[2] = {difference_hash(item), shared_variant(item)};
    enum status status = find_owner(a, host, item, false, &owners[0]);
    if (status)
        return status;
    status = STATUS_NOT_FOUND;
    for (int i = 0; i < 4 && status == STATUS_NOT_FOUND; i++) {
        *ret = (struct problem_key){owners[i / 2], 0, (enum problem_kind)(PROBLEM_ORDER + item->kind), variants[i % 2]};
        const struct row_key member = member_of(ret, host, item);
        status = apply_find(a, &member);
    }
    return status;
}

static enum status change_difference(struct apply *a, uint32_t host, const struct difference *item, bool has_ended)
{
    struct problem_key key;
    struct job_problems p;
    struct problem problem;
    enum status status = find_problem(a, host, item, &key);
    if (status)
        return or_absent(status);
    const struct row_key member = member_of(&key, host, item);
    status = job_problems_open(a, key.serial, &p);
    if (!status)
        status = problem_load(&p, &key, &problem);
    if (!status)
        status = change_member(&p, &problem, &member, has_ended ? NULL : item, has_ended ? -1 : 0);
    return job_problems_close(&p, status);
}

/* --- lists --- */

static enum status follow_lists(struct apply *a, uint32_t host, enum difference_kind kind, struct bytes before,
                                struct bytes after)
{
    struct reader olds = reader_of(before.data, before.size), news = reader_of(after.data, after.size);
    struct difference old, new;
    bool has_old = difference_take(&olds, kind, &old), has_new = difference_take(&news, kind, &new);
    enum status status = STATUS_OK;
    while (!status && (has_old || has_new)) {
        const int order = !has_new ? -1 : !has_old ? 1 : difference_compare(&old, &new);
        if (order < 0)
            status = change_difference(a, host, &old, true);
        else if (order > 0)
            status = begin_difference(a, host, &new);
        else if (strcmp(old.text, new.text) != 0 || strcmp(old.remedy, new.remedy) != 0)
            status = change_difference(a, host, &new, false);
        has_old = order <= 0 ? difference_take(&olds, kind, &old) : has_old;
        has_new = order >= 0 ? difference_take(&news, kind, &new) : has_new;
    }
    return status;
}

static enum status replace_list(struct apply *a, uint32_t host, enum difference_kind kind, struct bytes list)
{
    const struct row_key *key = KEY(&differences_table, host, kind);
    struct bytes before;
    TRY(apply_get_or_zeros(a, key, &before));
    TRY(follow_lists(a, host, kind, before, list));

    if (list.size > 0)
        return apply_put(a, key, &list);
    return before.size > 0 ? apply_delete(a, key) : STATUS_OK;
}

enum status differences_forget_host(struct apply *a, uint32_t host)
{
    enum status status = STATUS_OK;
    for (enum difference_kind kind = 0; kind < DIFFERENCE_KIND_COUNT && !status; kind++)
        status = replace_list(a, host, kind, NO_BYTES);
    return status;
}

static bool is_sound(struct bytes list, unsigned kind)
{
    struct reader items = reader_of(list.data, list.size);
    struct difference both[2];
    uint32_t count = 0;
    if (kind >= DIFFERENCE_KIND_COUNT)
        return false;
    for (; difference_take(&items, kind, &both[count % 2]); count++)
        if (count > 0 && difference_compare(&both[(count - 1) % 2], &both[count % 2]) >= 0)
            return false;
    return !items.failed && count <= DIFFERENCES_OF_KIND_MAX;
}

enum status apply_host_differences(struct apply *a)
{
    enum status status = STATUS_OK;
    a->item_count = 0;
    for (uint32_t serial; !status && (serial = take_u32(&a->body)) != 0;) {
        const int64_t link = take_i64(&a->body);
        const unsigned kind = take_u8(&a->body);
        const struct bytes list = take_blob(&a->body);
        struct host_row host;
        if (a->body.failed || !is_sound(list, kind))
            return apply_malformed(a);
        a->item_count++;
        status = apply_get(a, KEY(&hosts_table, serial), &host);
        if (!status && host.is_up && host.link == link)
            status = replace_list(a, serial, kind, list);
        else if (!(status = or_absent(status)))
            apply_void_item(a, STATUS_STALE);
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}
