#include "state/problems/counting.h"

#include <string.h>

#include "state/jobs/selection.h"
#include "state/policy/old_rules.h"
#include "state/rounds/conditions.h"
#include "state/rounds/read.h"
#include "state/rows/members.h"
#include "state/sets/items.h"
#include "state/tables.h"

enum { LINKS_READ_MAX = 100 };

bool spec_is_dated(const struct job_spec *spec)
{
    if (spec->rules.max_runs != 1 || spec->schedule_count != 1)
        return false;

    /* Only the last two fields, the month and the day of the week, may be other than a number. */
    int numbers = 0, others = 0;
    const char *field = spec->schedules[0];
    for (field += strspn(field, " \t"); *field != '\0'; field += strspn(field, " \t")) {
        const size_t size = strcspn(field, " \t");
        if (others == 0 && strspn(field, "0123456789") == size)
            numbers++;
        else
            others++;
        field += size;
    }
    return numbers > 0 && others <= 2;
}

bool spec_is_one_off(const struct job_spec *spec)
{
    return spec_has_only_instants(spec) || spec_is_dated(spec);
}

/* The nearest schedule above the step decides how often it runs. */
static enum status is_below_one_off(struct state_view *view, uint64_t step, bool *ret, struct error *err)
{
    struct link_walk above;
    enum status status = STATUS_OK;
    link_walk_init(&above, view, &parents_table, step, err);
    for (int i = 0; !status && i < LINKS_READ_MAX && link_walk_next(&above); i++) {
        struct job_spec spec;
        status = state_get_spec(view, above.to, &spec, err);
        if (!status && spec_has_schedule(&spec)) {
            *ret = spec_is_one_off(&spec);
            break;
        }
    }
    return link_walk_end(&above, status);
}

static bool counts_each_run(const struct job_rules *rules)
{
    return rules->every_run_counts != 0;
}

static bool has_deadline(const struct job_rules *rules)
{
    return rules->deadline != 0;
}

static enum status has_step(struct state_view *view, uint64_t serial, bool (*is_wanted)(const struct job_rules *),
                            bool *ret, struct error *err)
{
    struct link_walk below;
    enum status status = STATUS_OK;
    link_walk_init(&below, view, &children_table, serial, err);
    for (int i = 0; !status && i < LINKS_READ_MAX && link_walk_next(&below); i++) {
        if (below.on == LINK_ON_FAILED || below.on == LINK_ON_ALWAYS)
            continue; /* A handler of failures and a cleanup have nothing to do if their parent has not run. */

        struct job_spec spec;
        status = state_get_spec(view, below.to, &spec, err);
        *ret = !status && spec.enabled && is_wanted(&spec.rules);
        if (*ret)
            break;
    }
    return link_walk_end(&below, status);
}

enum status job_has_counting_below(struct state_view *view, uint64_t serial, bool *ret, struct error *err)
{
    *ret = false;
    return or_absent(has_step(view, serial, counts_each_run, ret, err));
}

enum status job_has_deadline_below(struct state_view *view, uint64_t serial, bool *ret, struct error *err)
{
    *ret = false;
    return or_absent(has_step(view, serial, has_deadline, ret, err));
}

enum status step_follows_new_items(struct state_view *view, const struct id *round, uint64_t serial, bool *ret,
                                   struct error *err)
{
    *ret = false;
    struct round_row row;
    TRY(row_get_or_zeros(view, KEY(&rounds_table, round), &row, err));
    if (!row.has_summaries)
        return STATUS_OK;

    struct job_spec spec;
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status || spec.rules.is_cleanup)
        return or_absent(status);

    struct link_walk above;
    link_walk_init(&above, view, &parents_table, serial, err);
    for (int i = 0; !status && !*ret && i < LINKS_READ_MAX && link_walk_next(&above); i++) {
        struct fan_out_row list;
        status = row_get_or_zeros(view, KEY(&fan_outs_table, round, above.to), &list, err);
        *ret = !status && list.is_filtered && list.counts[RUN_SUCCESS] > 0;
    }
    return link_walk_end(&above, status);
}

static bool reads_outputs(const struct job_rules *rules)
{
    for (const char *use = NULL; (use = texts_next(rules->value_uses, use)) != NULL;)
        if (strchr(use, '.') != NULL)
            return true;
    return false;
}

enum status step_has_own_work(struct state_view *view, const struct id *round, const struct job_spec *spec, bool *ret,
                              struct error *err)
{
    if (!spec->rules.is_cleanup)
        return step_follows_new_items(view, round, spec->serial, ret, err);

    *ret = false;
    uint32_t level = 0;
    TRY(state_get_feature_level(view, &level, err));
    if (!level_has_rule(level, RULE_CLEANUP_OWNS_WORK) || !reads_outputs(&spec->rules))
        return STATUS_OK;
    return rows_exist(view, KEY(&round_outputs_table, round), ret, err);
}

enum status run_is_of_backfill(struct state_view *view, const struct open_run *run, bool *ret, struct error *err)
{
    *ret = run->trigger == TRIGGER_BACKFILL;
    if (run->trigger != TRIGGER_DEPENDENCY || !run_is_old(run))
        return STATUS_OK;

    struct round_row round;
    const enum status status = state_get_round(view, &run->extras.round, &round, err);
    *ret = status == STATUS_OK && round.trigger == TRIGGER_BACKFILL;
    return or_absent(status);
}

enum status job_work_counts(struct state_view *view, uint64_t serial, bool asks_steps, bool *ret, struct error *err)
{
    struct job_spec spec;
    *ret = false;
    const enum status status = state_get_spec(view, serial, &spec, err);
    if (status)
        return or_absent(status);
    if (spec.rules.ping_grace_ms > 0)
        return STATUS_OK; /* It runs elsewhere, so nothing here can drop its work. */

    *ret = spec.rules.every_run_counts || spec_is_one_off(&spec);
    if (!*ret && !spec_has_schedule(&spec))
        TRY(or_absent(is_below_one_off(view, serial, ret, err)));
    if (!*ret && asks_steps)
        TRY(job_has_counting_below(view, serial, ret, err));
    return STATUS_OK;
}
