#include "node/index/problem_list.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "model/scope.h"
#include "node/views/line_group.h"
#include "node/views/paused_cause.h"
#include "state/differences/rows.h"
#include "state/tables.h"

static struct id inverse_of(struct id id)
{
    for (size_t i = 0; i < sizeof id.bytes; i++)
        id.bytes[i] = (uint8_t)~id.bytes[i];
    return id;
}

struct id problem_place_id(const struct problem_place *place)
{
    return inverse_of(place->inverse);
}

const char *shown_kind_name(int kind)
{
    if (kind >= SHOWN_KIND_SYSTEM)
        return system_kind_name((enum system_kind)(kind - SHOWN_KIND_SYSTEM));
    return kind == SHOWN_KIND_NOTIFIER ? "notifier" : problem_kind_name((enum problem_kind)kind);
}

void problem_list_deinit(struct problem_list *list)
{
    free(list->places);
    *list = (struct problem_list){.places = NULL};
}

struct adding {
    struct problem_list *list;
    const struct health_reader *reader;
    struct state_view *view;
    const struct problem_owner *owner;
    bool has_effects;
    enum status status;
    struct error *err;
};

/* The adopted lines of one crontab are one problem, for a token that sees the problem of the file. */
static bool is_part_of_file(struct adding *a, const struct problem *problem)
{
    struct difference file = {.kind = DIFFERENCE_CRON_LINES};
    bool exists = false;
    if (problem->key.kind != PROBLEM_CRON_LINES || !scope_is_all(a->reader->scope))
        return false;
    memcpy(file.file, problem->values, sizeof file.file);
    a->status = row_exists(a->view, KEY(&problems_table, HOSTS_SERIAL, 0, PROBLEM_CRON_LINES, difference_hash(&file)),
                           &exists, a->err);
    return exists;
}

static bool is_part_of_failing_lines(const struct adding *a, const struct problem *problem)
{
    return problem->is_of_takeover && problem->troubles == TROUBLE_FAILED && scope_sees_all(a->reader->scope);
}

static bool is_of_other_scopes(struct adding *a, const struct problem *of_hosts)
{
    struct problem seen = *of_hosts;
    const enum status status = problem_fit_scope(a->view, a->reader->scope, &seen, a->err);
    a->status = or_absent(status);
    return status == STATUS_NOT_FOUND;
}

static bool add_problem(void *arg, const struct problem *problem)
{
    struct adding *a = arg;
    struct problem_list *list = a->list;
    bool is_effect = false;
    if (!problem_serial_is_job(problem->key.serial) && is_of_other_scopes(a, problem))
        return true;
    if (!a->has_effects && (is_part_of_file(a, problem) || is_part_of_failing_lines(a, problem)))
        return true;
    if (!a->has_effects && line_group_hides(a->view, a->reader->scope, problem))
        return true;
    if (!a->has_effects && a->status == STATUS_OK)
        a->status = problem_is_listed_with_cause(a->reader, a->view, problem, &is_effect, a->err);
    if (a->status != STATUS_OK)
        return false;
    const int64_t culprit = problem_is_echo(problem) ? problem->failed.culprit : problem->blocked.culprit;
    if (is_effect && scope_has_job(a->view, (uint64_t)culprit, a->reader->scope))
        return true;
    if (!ARRAY_RESERVE(&list->places, &list->capacity, list->count + 1)) {
        a->status = error_no_memory(a->err);
        return false;
    }
    list->places[list->count++] = (struct problem_place){(uint8_t)problem_rank(problem), inverse_of(problem->id)};
    if (problem->key.kind == PROBLEM_SYSTEM)
        list->count_by_kind[SHOWN_KIND_SYSTEM + system_kind_of(problem->key.serial)]++;
    else
        list->count_by_kind[a->owner->is_notifier ? SHOWN_KIND_NOTIFIER : (int)problem->key.kind]++;
    return true;
}

enum status problem_list_add_job(struct problem_list *list, const struct health_reader *reader, struct state_view *view,
                                 uint64_t serial, bool has_effects, struct error *err)
{
    struct problem_owner owner;
    struct adding adding = {
        .list = list, .reader = reader, .view = view, .owner = &owner, .has_effects = has_effects, .err = err};
    enum status status = problem_owner_read(reader, view, serial, &owner, err);
    if (status == STATUS_OK)
        status = problems_walk(reader, view, &owner, add_problem, &adding, err);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? adding.status : status;
}

enum status problem_list_count(const struct health_reader *reader, struct state_view *view, struct problem_owner *owner,
                               uint32_t *ret, struct error *err)
{
    struct problem_list list = {.count = 0};
    struct adding adding = {
        .list = &list, .reader = reader, .view = view, .owner = owner, .has_effects = true, .err = err};
    uint32_t counted = 0;
    const enum status status = problems_walk_or_count(reader, view, owner, add_problem, &adding, &counted, err);
    *ret = counted + list.count;
    problem_list_deinit(&list);
    return status == STATUS_OK ? adding.status : status;
}

enum status problem_list_add_judged(struct problem_list *list, const struct health_reader *reader,
                                    struct state_view *view, uint64_t serial, struct job_health *ret, struct error *err)
{
    struct problem_owner owner;
    struct adding adding = {.list = list, .reader = reader, .view = view, .owner = &owner, .err = err};
    enum status status = problem_owner_read(reader, view, serial, &owner, err);
    if (status == STATUS_OK)
        status = job_health_walk(reader, view, &owner, add_problem, &adding, ret, err);
    return status == STATUS_OK ? adding.status : status;
}

static bool add_unless_dismissed(void *arg, const struct problem *problem)
{
    return problem->is_dismissed || add_problem(arg, problem);
}

static enum status add_system_problems(struct problem_list *list, const struct health_reader *reader,
                                       struct state_view *view, struct error *err)
{
    struct adding adding = {.list = list, .reader = reader, .view = view, .has_effects = true, .err = err};
    TRY(state_walk_system_problems(view, add_unless_dismissed, &adding, err));
    return adding.status;
}

enum status problem_list_add_others(struct problem_list *list, const struct health_reader *reader,
                                    struct state_view *view, struct error *err)
{
    struct rows notifiers = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    struct job_row row;
    struct id id;
    enum status status = problem_list_add_job(list, reader, view, 0, true, err);
    if (status == STATUS_OK)
        status = problem_list_add_job(list, reader, view, HOSTS_SERIAL, true, err);
    if (status == STATUS_OK)
        status = add_system_problems(list, reader, view, err);
    while (status == STATUS_OK && rows_next(&notifiers, &id)) {
        status = state_get_job(view, &id, &row, err);
        if (status == STATUS_OK && scope_has_job(view, row.serial, reader->scope))
            status = problem_list_add_job(list, reader, view, row.serial, true, err);
    }
    return rows_end(&notifiers, status);
}

static int by_place(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct problem_place));
}

void problem_list_sort(struct problem_list *list)
{
    if (list->count > 0)
        qsort(list->places, list->count, sizeof *list->places, by_place);
}
