/* Counts the problems of a job that has many; see tally.h. */
#include "state/problems/apply/tally.h"

#include "state/problems/tally.h"

static const int64_t tallied_troubles[TALLIED_TROUBLES] = {TROUBLE_FAILED, TROUBLE_MISSED, TROUBLE_BLOCKED};

static bool is_plain(const struct problem *problem)
{
    const bool is_open_work = problem->key.kind <= PROBLEM_TIMES && !problem->is_dismissed;
    const int64_t others = problem->troubles & ~(int64_t)(TROUBLE_FAILED | TROUBLE_MISSED | TROUBLE_BLOCKED);
    return is_open_work && others == 0 && problem->failed.reason != REASON_FAILURES;
}

static enum status add_to_tally(struct apply *a, struct problem_tally *tally, const struct problem *problem, int step)
{
    tally->all += step;
    if (is_plain(problem)) {
        const int64_t told = problem->troubles & ~problem_untold(problem);
        tally->plain += step;
        for (int i = 0; i < TALLIED_TROUBLES; i++) {
            tally->troubles[i] += (problem->troubles & tallied_troubles[i]) != 0 ? step : 0;
            tally->told[i] += (told & tallied_troubles[i]) != 0 ? step : 0;
        }
    }

    const struct row_key *key = KEY(&problem_ids_table, problem->key.serial, &problem->id);
    return step > 0 ? apply_put(a, key, &(struct problem_place){(int64_t)problem->key.values}) : apply_drop(a, key);
}

enum status tally_count_problem(struct apply *a, const struct problem *problem, int step)
{
    if (problem->key.values == 0 || !has_rule(a, RULE_PROBLEM_TALLIES))
        return STATUS_OK;

    const struct row_key *key = KEY(&problem_tallies_table, problem->key.serial);
    struct problem_tally tally;
    const enum status status = apply_get(a, key, &tally);
    if (status)
        return or_absent(status);

    TRY(add_to_tally(a, &tally, problem, step));
    return tally.all > 0 ? apply_put(a, key, &tally) : apply_delete(a, key);
}

enum status tally_begin_if_many(struct apply *a, uint64_t serial, int64_t count)
{
    if (count < TALLY_FROM || !has_rule(a, RULE_PROBLEM_TALLIES))
        return STATUS_OK;

    bool has_tally = false;
    TRY(apply_exists(a, KEY(&problem_tallies_table, serial), &has_tally));
    if (has_tally)
        return STATUS_OK;

    struct problem_tally tally = {.all = 0};
    struct rows rows = apply_rows(a, KEY(&problems_table, serial));
    struct problem problem;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &problem))
        if (problem.key.values != 0)
            status = add_to_tally(a, &tally, &problem, 1);
    TRY(rows_end(&rows, status));
    return apply_put(a, KEY(&problem_tallies_table, serial), &tally);
}

enum status tally_sum_up(struct apply *a, uint64_t serial, struct tallied *ret)
{
    struct problem_tally tally;
    TRY(apply_get_or_zeros(a, KEY(&problem_tallies_table, serial), &tally));

    *ret = (struct tallied){.count = tally.plain == tally.all ? tally.all : 0};
    for (int i = 0; i < TALLIED_TROUBLES && ret->count > 0; i++) {
        ret->troubles |= tally.troubles[i] > 0 ? tallied_troubles[i] : 0;
        ret->told |= tally.told[i] > 0 ? tallied_troubles[i] : 0;
    }
    return STATUS_OK;
}
