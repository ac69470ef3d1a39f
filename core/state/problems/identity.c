#include "state/problems/identity.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/policy/old_rules.h"
#include "state/rounds/conditions.h"
#include "state/rounds/read.h"
#include "state/rounds/values.h"
#include "state/jobs/selection.h"

/* --- due times that count --- */

static enum status count_job(struct state_view *view, uint64_t serial, struct counting_jobs *jobs, struct error *err)
{
    struct job_spec spec;
    const enum status status = state_get_spec(view, serial, &spec, err);
    if (status)
        return or_absent(status);

    jobs->has_counting |= spec.rules.every_run_counts != 0;
    jobs->has_plain |= spec.rules.every_run_counts == 0;
    return STATUS_OK;
}

enum status state_find_counting_jobs(struct state_view *view, uint64_t serial, struct counting_jobs *ret,
                                     struct error *err)
{
    *ret = (struct counting_jobs){.has_counting = false};
    enum status status = count_job(view, serial, ret, err);

    struct link_walk below;
    link_walk_init(&below, view, &children_table, serial, err);
    while (!status && link_walk_next(&below))
        if (below.is_new)
            status = count_job(view, below.to, ret, err);
    return link_walk_end(&below, status);
}

enum status state_find_round_to_repair(struct state_view *view, uint64_t serial, struct id *ret, struct error *err)
{
    struct id round;
    uint32_t level = 0;
    TRY(state_find_broken_round(view, serial, &round, err));
    TRY(state_get_feature_level(view, &level, err));

    struct counting_jobs jobs = {.has_counting = false};
    if (level_has_rule(level, RULE_WORK_IDENTITY))
        TRY(state_find_counting_jobs(view, serial, &jobs, err));
    if (jobs.has_counting)
        return STATUS_NOT_FOUND;

    *ret = round;
    return STATUS_OK;
}

/* --- parameters --- */

static enum status find_indistinct(struct state_view *view, uint64_t serial, const char *name, bool *is_found,
                                   struct error *err)
{
    struct job_row job;
    TRY(state_get_job_by_serial(view, serial, &job, err));
    const struct bytes text = document_member(job.document, "params");
    if (text.size == 0)
        return STATUS_OK;

    auto_json cJSON *declarations = NULL;
    TRY(json_parse(text.data, text.size, &declarations, err));
    for (const cJSON *param = declarations->child; param != NULL && param->string != NULL; param = param->next)
        if (name == NULL || value_names_compare(name, param->string) == 0)
            *is_found |= cJSON_IsFalse(json_get(param, "distinct"));
    return STATUS_OK;
}

enum status state_has_indistinct(struct state_view *view, uint64_t serial, const char *name, bool *ret,
                                 struct error *err)
{
    *ret = false;
    enum status status = find_indistinct(view, serial, name, ret, err);

    struct link_walk above;
    link_walk_init(&above, view, &parents_table, serial, err);
    while (!status && !*ret && link_walk_next(&above))
        if (above.is_new)
            status = find_indistinct(view, above.to, name, ret, err);
    return link_walk_end(&above, or_absent(status));
}

/* --- the list --- */

enum status state_find_problem_time(struct state_view *view, const struct work_key *work, struct row_key *ret_key,
                                    struct problem_time *ret, struct error *err)
{
    *ret_key = *KEY(&problem_times_table, work->serial, work->values, TIME_SINGLE, work->due_ms);
    const enum status status = row_get(view, ret_key, ret, err);
    if (status == STATUS_OK && ret->event == EVENT_NONE)
        return STATUS_NOT_FOUND;
    if (status != STATUS_NOT_FOUND)
        return status;

    struct rows ranges =
        rows_backward(view, KEY(&problem_times_table, work->serial, work->values, TIME_RANGE),
                      KEY(&problem_times_table, work->serial, work->values, TIME_RANGE, work->due_ms), err);
    TRY(rows_first(&ranges, ret));
    *ret_key = ranges.key;
    return ret->part.due_ms >= work->due_ms ? STATUS_OK : STATUS_NOT_FOUND;
}

struct listing {
    const struct work_key *work;
    bool is_found;
};

static bool find_listed(void *arg, const struct problem *problem)
{
    struct listing *listing = arg;
    const bool has_values = problem->key.values == listing->work->values || problem->is_inherited;
    const bool has_work = has_values && problem->since_ms <= listing->work->due_ms;
    listing->is_found = problem->key.kind == PROBLEM_REST || (problem->key.kind == PROBLEM_WORK && has_work);
    return !listing->is_found;
}

static enum status search_values(struct state_view *view, uint64_t values, struct listing *listing, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&problems_table, listing->work->serial, values), err);
    struct problem problem;
    while (!listing->is_found && rows_next(&rows, &problem))
        (void)find_listed(listing, &problem);
    return rows_end(&rows, STATUS_OK);
}

/* A step can have a problem for each of thousands of items. Those that stand for any values have the key 0. */
static enum status search_problems(struct state_view *view, struct listing *listing, struct error *err)
{
    struct health_row health;
    TRY(state_get_health(view, listing->work->serial, &health, err));
    if (health.summary.problems == 0) /* it may have those of feature level 3 */
        return state_walk_problems(view, listing->work->serial, find_listed, listing, err);

    TRY(search_values(view, listing->work->values, listing, err));
    return listing->work->values != 0 ? search_values(view, 0, listing, err) : STATUS_OK;
}

enum status state_work_is_listed(struct state_view *view, const struct work_key *work, bool *ret, struct error *err)
{
    struct row_key key;
    struct problem_time time;
    const enum status status = state_find_problem_time(view, work, &key, &time, err);
    TRY(or_absent(status));

    struct listing listing = {.work = work, .is_found = status == STATUS_OK};
    if (!listing.is_found)
        TRY(search_problems(view, &listing, err));
    *ret = listing.is_found;
    return STATUS_OK;
}
