#include "node/views/paused_cause.h"

#include "state/tables.h"

struct search {
    const struct problem *effect;
    bool is_found;
};

static bool find_cause(void *arg, const struct problem *problem)
{
    struct search *search = arg;
    const struct problem_key *key = &problem->key;
    const bool lists_steps = (key->kind == PROBLEM_WORK || key->kind == PROBLEM_TIMES) && key->variant == 0;

    search->is_found = problem->is_inherited || (lists_steps && key->values == search->effect->key.values);
    return !search->is_found;
}

static enum status is_cause_shown(const struct health_reader *reader, struct state_view *view,
                                  const struct problem *effect, bool *ret, struct error *err)
{
    struct problem_owner culprit;
    TRY(or_absent(problem_owner_read(reader, view, (uint64_t)effect->blocked.culprit, &culprit, err)));
    *ret = culprit.switched.state != HEALTH_PAUSED;
    if (*ret)
        return STATUS_OK;

    struct search search = {.effect = effect};
    TRY(problems_walk(reader, view, &culprit, find_cause, &search, err));
    *ret = search.is_found;
    return STATUS_OK;
}

static enum status has_open_alert(struct state_view *view, uint64_t serial, bool *ret, struct error *err)
{
    struct rows notifiers = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    enum status status = STATUS_OK;
    struct id id;

    *ret = false;
    while (status == STATUS_OK && rows_next(&notifiers, &id)) {
        struct job_row notifier;
        status = state_get_job(view, &id, &notifier, err);
        if (status == STATUS_OK)
            status = row_exists(view, KEY(&alerts_table, notifier.serial, serial), ret, err);
        if (*ret)
            break;
    }
    return rows_end(&notifiers, status);
}

enum status problem_is_listed_with_cause(const struct health_reader *reader, struct state_view *view,
                                         const struct problem *problem, bool *ret, struct error *err)
{
    TRY(state_problem_is_effect(view, problem, ret, err));
    const bool is_blocked = *ret && !problem_is_echo(problem);
    if (!is_blocked || reader->pause_count == 0)
        return STATUS_OK;

    TRY(is_cause_shown(reader, view, problem, ret, err));
    if (*ret)
        return STATUS_OK;

    bool is_alerted = false;
    TRY(has_open_alert(view, problem->key.serial, &is_alerted, err));
    *ret = !is_alerted;
    return STATUS_OK;
}
