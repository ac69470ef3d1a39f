/* Keeps work apart by the values that its runs really had, also after an edit has changed a default. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/identity.h"
#include "state/rounds/values.h"

/* NOT_FOUND: the run is open or deleted. */
static enum status copy_params(struct apply *a, const struct id *execution, struct buffer *out)
{
    struct execution_row run;
    TRY(apply_get(a, KEY(&executions_table, execution), &run));
    return apply_keep(a, out, run.params);
}

static const struct id *run_of(const struct problem *problem)
{
    enum job_event ignored;
    return &problem_shown_part(problem, &ignored)->execution;
}

static bool has_distinct_values_of(struct bytes params, struct bytes other)
{
    for (struct value value = {.name = NULL}; values_next(other, &value);)
        if (value.is_distinct && !values_include(params, value_as_list(&value)))
            return false;
    return true;
}

static enum status compare_lists(struct apply *a, uint64_t serial, struct bytes x, struct bytes y, enum likeness *ret)
{
    bool is_equal = has_distinct_values_of(x, y) && has_distinct_values_of(y, x);
    for (struct value value = {.name = NULL}, other; is_equal && values_next(x, &value);)
        if (values_find(y, value.name, &other) && strcmp(value.text, other.text) != 0)
            TRY(state_has_indistinct(&a->view, serial, value.name, &is_equal, a->err));

    *ret = is_equal ? VALUES_EQUAL : VALUES_DIFFER;
    return STATUS_OK;
}

/* A correction stands for its first values. */
static bool is_comparable(const struct apply *a, const struct work *work)
{
    return has_rule(a, RULE_WORK_IDENTITY) && work->has_params && !work->is_corrected;
}

enum status defaults_compare(struct apply *a, const struct work *work, const struct problem *problem,
                             enum likeness *ret)
{
    *ret = VALUES_UNKNOWN;
    if (!is_comparable(a, work) || problem->is_inherited)
        return STATUS_OK;

    auto_buffer struct buffer own = {.limit = ENTRY_SIZE_MAX};
    auto_buffer struct buffer missing = {.limit = ENTRY_SIZE_MAX};
    enum status status = copy_params(a, run_of(problem), &missing);
    if (!status)
        status = copy_params(a, &work->execution, &own);
    if (status || values_key(buffer_bytes(&missing)) != problem->key.values) /* that run was a correction */
        return or_absent(status);
    return compare_lists(a, work->serial, buffer_bytes(&own), buffer_bytes(&missing), ret);
}

enum status defaults_keep_problem(struct job_problems *p, struct problem *problem)
{
    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    TRY(copy_params(p->a, run_of(problem), &params));
    values_describe(buffer_bytes(&params), false, problem->values, sizeof problem->values);
    problem->whole_ms = problem->last_ms; /* the rows of the hosts have the results for the new default */
    return problem_save(p, problem);
}

enum status defaults_find_key(struct job_problems *p, const struct work *work, struct problem_key *key)
{
    if (!is_comparable(p->a, work) || key->variant != 0)
        return STATUS_OK;

    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    const enum status status = copy_params(p->a, &work->execution, &params);
    if (status)
        return or_absent(status);

    const uint64_t variant = problem_variant_of_defaults(buffer_bytes(&params));
    bool is_apart = false;
    TRY(apply_exists(p->a, KEY(&problems_table, key->serial, key->values, PROBLEM_WORK, variant), &is_apart));

    struct problem problem;
    enum likeness likeness;
    TRY(problem_load(p, key, &problem));
    TRY(defaults_compare(p->a, work, &problem, &likeness));
    if (likeness == VALUES_DIFFER)
        TRY(defaults_keep_problem(p, &problem));
    if (is_apart || likeness == VALUES_DIFFER)
        key->variant = variant;
    return STATUS_OK;
}

static enum status cover_if_equal(struct job_problems *p, const struct work *work, const struct done *done,
                                  const struct problem *problem)
{
    const bool is_other_work = problem->key.kind == PROBLEM_WORK && problem->key.values != work->values;
    if (!is_other_work || problem->last_ms > done->due_ms)
        return STATUS_OK;

    enum likeness likeness;
    TRY(defaults_compare(p->a, work, problem, &likeness));
    if (likeness != VALUES_EQUAL)
        return STATUS_OK;

    if (problem->host_count > 0)
        TRY(owing_hosts_release(p->a, p->serial, problem->key.values, done->due_ms));
    return problem_close(p, problem);
}

enum status defaults_cover(struct job_problems *p, const struct work *work, const struct done *done)
{
    const bool is_whole = work->overrides == 0 && work->only_hosts == 0 && !done->is_idle;
    const bool may_cover = is_whole && !work->is_of_set && !work->is_of_call;
    if (!may_cover || !is_comparable(p->a, work))
        return STATUS_OK;

    struct problem problem = {.key.serial = p->serial};
    for (bool is_first = true;;) {
        const enum status status = problem_next(p, false, &is_first, &problem);
        if (status)
            return or_absent(status);
        TRY(cover_if_equal(p, work, done, &problem));
    }
}
