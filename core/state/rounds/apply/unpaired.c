/* Ends for which a join gets no pair. It is skipped for them, and keeps them, so the missing run still starts it. */
#include <stdio.h>

#include "lib/base/array.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/collect.h"
#include "state/rounds/inheritance.h"
#include "state/sets/sets.h"

enum status unpaired_skip(struct pairing *p, const struct joined_end *end, struct survey *survey)
{
    struct arrival place;
    struct collection c = {.a = p->a, .arrival = &place, .serial = p->serial};
    enum status status = pairs_find_place(p, end, end->params, &place);
    if (!status)
        status = load_tally(p->a, p->serial, &c.tally);
    return status ? status : collect_decide(&c, survey, end->link.scheduled_ms);
}

/* The ends of the parent are those from *ret_first up to the result. */
static struct joined_end *ends_of(const struct pairing *p, uint64_t parent, struct joined_end **ret_first)
{
    uint32_t first, last;
    BINARY_SEARCH(first, 0, p->count, p->ends[first].parent >= parent);
    BINARY_SEARCH(last, first, p->count, p->ends[last].parent > parent);
    *ret_first = p->ends + first;
    return p->ends + last;
}

static bool has_partner(const struct pairing *p, const struct joined_end *end, uint64_t parent)
{
    struct joined_end *at;
    for (const struct joined_end *last = ends_of(p, parent, &at); at < last; at++)
        if ((joined_end_is_fresh(at) || at->used_ms >= end->pair_ms) && values_agree(at->params, end->params))
            return true;
    return false;
}

/* --- a disabled job --- */

enum status unpaired_skip_if_stopped(struct pairing *p)
{
    struct survey survey = {.verdict = VERDICT_BLOCKED, .is_obstructed = true};
    enum status status = STATUS_OK;
    uint64_t parent = 0;
    for (int i = 0; i < EVENTS_LISTED_MAX && !status && survey.parent == 0; i++) {
        struct link_row link;
        if (!(status = next_link(p->a, &parents_table, p->serial, parent, &parent)) &&
            !(status = need_parent_link(p->a, p->serial, parent, &link)) && link.on != LINK_ON_FAILED &&
            !has_partner(p, p->own, parent))
            status = collect_find_stopped(p->a, parent, &survey.parent);
    }
    if (or_absent(status) || survey.parent == 0)
        return or_absent(status);
    survey.end = step_end_of(survey.parent, RUN_SKIPPED, REASON_DISABLED);
    return unpaired_skip(p, p->own, &survey);
}

/* --- different values --- */

static bool set_agrees(struct bytes set, struct bytes defaults, struct bytes params)
{
    struct value own;
    for (struct value value = {.name = NULL}; values_next(params, &value);)
        if ((values_find(set, value.name, &own) || values_find(defaults, value.name, &own)) &&
            strcmp(own.text, value.text) != 0)
            return false;
    return true;
}

/* Sets *ret if the job runs with this value by itself, and with none that differs from `params`. Sets stand in for the
 * defaults. */
static enum status has_as_default(struct apply *a, uint64_t serial, const char *name, struct bytes params, bool *ret)
{
    struct job_spec spec;
    struct value value;
    const enum status status = load_spec(a, serial, &spec);
    if (status)
        return or_absent(status);
    const bool has_default = values_find(spec.rules.params, name, &value);
    *ret |= spec.rules.set_count == 0 && has_default && values_agree(spec.rules.params, params);
    for (struct value_set set = {.key = 0}; !*ret && sets_next(spec.rules.sets, &set);)
        *ret =
            (has_default || values_find(set.values, name, &value)) && set_agrees(set.values, spec.rules.params, params);
    return STATUS_OK;
}

/* Whether the parent of `other` is going to end with the values of `end`. They differ in the parameter `name`. */
static enum status is_coming(struct apply *a, const struct joined_end *end, const struct joined_end *other,
                             const char *name, bool *ret)
{
    struct round_row round;
    enum status status = or_absent(load_round(a, &other->link.of_round, &round));
    const uint64_t first = other->link.source != 0 ? (uint64_t)other->link.source
                           : round.first != 0      ? (uint64_t)round.first
                                                   : other->parent;
    *ret = false;
    if (!status)
        status = has_as_default(a, first, name, end->params, ret);
    if (!status && !*ret && first != other->parent)
        status = collect_awaits_run(a, first, end->params, ret);
    return status || *ret ? status : collect_awaits_run(a, other->parent, end->params, ret);
}

/* A join does not show a value that it does not get. */
static enum status describe_value(const struct pairing *p, const struct value *value, const char *withheld, char *ret,
                                  size_t size)
{
    const enum status status =
        params_describe_for(&p->a->view, p->serial, value_as_list(value), false, ret, size, p->a->err);
    if (ret[0] == '\0')
        (void)snprintf(ret, size, "%s", withheld);
    return status;
}

static enum status skip_for_values(struct pairing *p, struct joined_end *end, struct joined_end *other)
{
    enum { SHOWN_SIZE = 96 };
    char why[2 * ERROR_TEXT_SIZE], own_text[SHOWN_SIZE], other_text[SHOWN_SIZE];
    struct survey survey = {
        .verdict = VERDICT_BLOCKED, .is_obstructed = true, .end.reason = REASON_VALUES_DIFFER, .why = why};
    struct job_spec own_job, other_job;
    struct value own_value, other_value;
    (void)values_find_conflict(end->params, other->params, &own_value, &other_value);
    enum status status = describe_value(p, &own_value, "one value of a parameter", own_text, sizeof own_text);
    if (status || (status = describe_value(p, &other_value, "another", other_text, sizeof other_text)) ||
        (status = load_spec(p->a, end->parent, &own_job)) || (status = load_spec(p->a, other->parent, &other_job)))
        return status;
    const bool are_defaults = !own_value.is_distinct && !other_value.is_distinct;
    (void)snprintf(why, sizeof why, "%s has %s, but %s has %s; %s", own_job.name, own_text, other_job.name, other_text,
                   are_defaults ? "give both the same default, or set distinct: false if they may differ"
                                : "the join runs when both have run with the same value");
    why[utf8_cut(why, strlen(why), RUN_ERROR_MAX - 4)] = '\0';
    end->flags |= END_IS_REPORTED;
    other->flags |= other->values == end->values ? END_IS_REPORTED : 0; /* it is the same work */
    if ((status = ends_save(p, end)) || (status = ends_save(p, other)))
        return status;
    return unpaired_skip(p, end, &survey);
}

static bool may_report(const struct joined_end *end)
{
    return joined_end_is_fresh(end) && (end->flags & END_IS_REPORTED) == 0 && end->link.end.status == RUN_SUCCESS;
}

static enum status report_if_lacking(struct pairing *p, struct joined_end *end, struct joined_end *other)
{
    struct value own_value, other_value;
    bool waits = false;
    if (!values_find_conflict(end->params, other->params, &own_value, &other_value) ||
        has_partner(p, end, other->parent))
        return STATUS_OK;
    const enum status status = is_coming(p->a, end, other, own_value.name, &waits);
    return status || waits ? status : skip_for_values(p, end, other);
}

/* One end of each other parent says whether that lacks the values of the arrival. */
static enum status report_arrival(struct pairing *p)
{
    enum status status = STATUS_OK;
    uint64_t asked = 0;
    for (struct joined_end *other = p->ends; other < p->ends + p->count && !status && may_report(p->own); other++) {
        const bool is_current =
            (joined_end_is_fresh(other) && (other->flags & END_IS_REPORTED) == 0) || other->used_ms >= p->own->pair_ms;
        if (other->parent == p->own->parent || other->parent == asked || !is_current)
            continue;
        asked = other->parent;
        status = report_if_lacking(p, p->own, other);
    }
    return status;
}

/* The first set of a due time speaks for all. */
static bool has_earlier_sibling(const struct pairing *p)
{
    struct joined_end *at;
    for (const struct joined_end *last = ends_of(p, p->own->parent, &at); at < last; at++)
        if (at != p->own && at->pair_ms == p->own->pair_ms)
            return true;
    return false;
}

enum status unpaired_report(struct pairing *p)
{
    enum status status = report_arrival(p);
    if (has_earlier_sibling(p))
        return status;
    for (struct joined_end *end = p->ends; end < p->ends + p->count && !status; end++)
        if (end->parent != p->own->parent && may_report(end))
            status = report_if_lacking(p, end, p->own);
    return status;
}
