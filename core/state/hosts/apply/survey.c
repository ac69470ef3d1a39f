/* One pass over all hosts: removes ephemeral ones and those of a revoked token, and makes one event for all hosts that
 * were lost since the pass before. From level 4 on, these hosts are one problem until they are back. */
#include <inttypes.h>
#include <stdio.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/problems/apply/problems_internal.h"

enum { LOSSES_MAX = 20 }; /* further hosts join the newest one */

/* Hosts that were lost together: a problem. */
struct loss {
    uint64_t variant;
    int64_t first_ms, last_ms, count;
    bool is_dismissed;
    struct host_names names;
};

struct survey {
    const struct apply *a;
    struct host_census census;
    struct host_token revoked; /* without its lists; is_revoked 0: none */
    uint32_t leaving[HOST_BATCH_MAX], leaving_count;
    int64_t next_ms; /* a stamp; 0: no further pass is needed */
    int64_t lost, newly_lost;
    struct host_names names;
    struct loss losses[LOSSES_MAX + 1]; /* the last one has the hosts that are in no problem yet */
    uint32_t loss_count;
    int64_t dismissed; /* lost hosts whose problem is */
    struct id newest;  /* the problem with the hosts that were lost last */
};

/* --- problems --- */

static bool take_loss(void *arg, const struct problem *problem)
{
    struct survey *s = arg;
    if (problem->key.kind == PROBLEM_HOSTS_LOST)
        s->losses[s->loss_count++] = (struct loss){.variant = problem->key.variant,
                                                   .first_ms = problem->since_ms,
                                                   .last_ms = problem->last_ms,
                                                   .is_dismissed = problem->is_dismissed != 0};
    return s->loss_count < LOSSES_MAX;
}

static struct loss *count_in_loss(struct survey *s, const struct host_row *host)
{
    struct loss *loss = s->losses, *unknown = &s->losses[s->loss_count];
    while (loss < unknown && (host->since_ms < loss->first_ms || host->since_ms > loss->last_ms))
        loss++;
    if (loss == unknown && s->loss_count == LOSSES_MAX) {
        loss--;
        loss->is_dismissed = false;
    }
    if (loss->first_ms == 0 || host->since_ms < loss->first_ms)
        loss->first_ms = host->since_ms;
    if (host->since_ms > loss->last_ms)
        loss->last_ms = host->since_ms;
    loss->count++;
    host_names_add(&loss->names, host->name);
    return loss;
}

static enum status save_loss(struct job_problems *p, const struct loss *loss, struct id *ret_id)
{
    const struct problem_key key = {.kind = PROBLEM_HOSTS_LOST, .variant = loss->variant};
    struct problem problem;
    if (loss->count == 0)
        return problem_delete(p, &key);
    enum status status = problem_load(p, &key, &problem);
    if (status)
        return status;
    problem.since_ms = loss->first_ms;
    problem.last_ms = loss->last_ms;
    problem.is_dismissed = loss->is_dismissed;
    problem_set_lost_hosts(&problem, loss->count, loss->names.text);
    status = problem_save(p, &problem);
    *ret_id = problem.id;
    return status;
}

static enum status save_losses(struct apply *a, struct survey *s)
{
    struct job_problems p;
    enum status status = job_problems_open(a, 0, &p);
    s->losses[s->loss_count].variant = a->result->index;
    for (uint32_t i = 0; i <= s->loss_count && !status; i++)
        if (i < s->loss_count || s->losses[i].count > 0)
            status = save_loss(&p, &s->losses[i], &s->newest);
    return status;
}

/* --- the pass --- */

static enum status find_revoked(struct apply *a, struct survey *s)
{
    struct rows rows = apply_rows(a, KEY(&host_tokens_table));
    while (rows_next(&rows, &s->revoked) && !s->revoked.is_revoked)
        continue;
    return rows_end(&rows, STATUS_OK);
}

static void come_back_in(struct survey *s, int64_t ms)
{
    if (s->next_ms == 0 || s->a->now_ms + ms < s->next_ms)
        s->next_ms = s->a->now_ms + ms;
}

/* If a third of all hosts is lost, the fault is probably not theirs. */
static bool has_expired(struct survey *s, const struct host_row *host)
{
    const int64_t left_ms = host->since_ms + HOST_EPHEMERAL_MS - s->a->wall_ms;
    if (!host->is_ephemeral || host->is_up)
        return false;
    if (left_ms <= 0 && s->census.lost * 3 <= s->census.hosts)
        return true;
    come_back_in(s, left_ms <= 0 ? HOST_EPHEMERAL_MS : left_ms + HOSTS_LOST_TOGETHER_MS);
    return false;
}

static void look_at_host(struct survey *s, const struct host_row *host)
{
    const bool is_revoked =
        s->revoked.is_revoked && strcmp(host->token, s->revoked.name) == 0 && host->joined_ms >= s->revoked.created_ms;
    if (is_revoked || has_expired(s, host)) {
        if (s->leaving_count < HOST_BATCH_MAX)
            s->leaving[s->leaving_count++] = host->serial;
    } else if (host_is_missed(host)) {
        if (count_in_loss(s, host)->is_dismissed) {
            s->dismissed++;
            return;
        }
        s->lost++;
        if (host->since_ms >= s->census.told_ms) {
            s->newly_lost++;
            host_names_add(&s->names, host->name);
        }
    }
}

static enum status look_at_hosts(struct apply *a, struct survey *s)
{
    const enum status status =
        has_rule(a, RULE_PROBLEMS) ? state_walk_problems(&a->view, 0, take_loss, s, a->err) : STATUS_OK;
    if (status)
        return status;
    struct rows rows = apply_rows(a, KEY(&hosts_table));
    struct host_row host;
    while (rows_next(&rows, &host))
        look_at_host(s, &host);
    return rows_end(&rows, STATUS_OK);
}

static enum status tell(struct apply *a, const struct survey *s, bool is_back, uint64_t notifier)
{
    char text[ERROR_TEXT_SIZE] = "no host is lost any more";
    if (s->dismissed > 0)
        (void)snprintf(text, sizeof text, "%" PRId64 " of them %s still lost", s->dismissed,
                       s->dismissed == 1 ? "is" : "are");
    if (a->dismissal != NULL) {
        const size_t size = strlen(text),
                     fitting = utf8_cut(a->dismissal, strlen(a->dismissal), sizeof text - size - sizeof "; ");
        (void)snprintf(text + size, sizeof text - size, "; %.*s", (int)fitting, a->dismissal);
    }
    if (!is_back)
        (void)snprintf(text, sizeof text, "%" PRId64 " of %" PRId64 " hosts %s lost: %s", s->newly_lost,
                       s->census.hosts, s->newly_lost == 1 ? "was" : "were", s->names.text);
    return add_event(a, &(struct event_row){.kind = is_back ? EVENT_HOSTS_BACK : EVENT_HOSTS_LOST,
                                            .at_ms = a->wall_ms,
                                            .scheduled_ms = a->wall_ms,
                                            .reason = is_back && s->dismissed > 0 ? REASON_USER : REASON_NONE,
                                            .problem = s->newest,
                                            .count = s->newly_lost,
                                            .notifier = (int64_t)notifier,
                                            .job_name = texts_one("hosts"),
                                            .error = texts_one(text)});
}

/* It names all hosts that are lost. If they have just come back, a survey closes the alert instead. */
enum status hosts_tell_again(struct apply *a, uint64_t notifier, enum job_event kind)
{
    struct survey s = {.a = a};
    const bool is_back = kind == EVENT_HOSTS_BACK;
    enum status status = load_census(a, &s.census);
    if (status || is_back != (s.census.told_ms == 0))
        return status ? status : STATUS_STALE;
    s.census.told_ms = INT64_MIN;
    status = is_back ? STATUS_OK : look_at_hosts(a, &s);
    if (status || is_back || s.lost > 0)
        return status ? status : tell(a, &s, is_back, notifier);
    status = survey_by(a, a->now_ms);
    return status ? status : survey_hosts(a);
}

enum status survey_hosts(struct apply *a)
{
    struct survey s = {.a = a};
    enum status status = load_census(a, &s.census);
    if (status || s.census.survey_ms == 0 || s.census.survey_ms > a->now_ms)
        return status;
    status = find_revoked(a, &s);
    if (!status)
        status = look_at_hosts(a, &s);
    if (!status && has_rule(a, RULE_PROBLEMS))
        status = save_losses(a, &s);
    const bool is_back = s.lost == 0 && s.census.told_ms != 0;
    if (!status && a->state->work.notifier_count > 0 && (s.newly_lost > 0 || is_back))
        status = tell(a, &s, is_back, 0);
    if (!status)
        status = remove_hosts(a, s.leaving, s.leaving_count);
    if (!status && s.revoked.is_revoked && s.leaving_count < HOST_BATCH_MAX)
        status = apply_drop(a, KEY(&host_tokens_table, s.revoked.digest));
    if (!status)
        status = load_census(a, &s.census);
    s.census.survey_ms = s.revoked.is_revoked || s.leaving_count == HOST_BATCH_MAX ? a->now_ms : s.next_ms;
    s.census.told_ms = s.lost > 0 ? a->wall_ms : 0;
    return status ? status : save_census(a, &s.census);
}

enum status hosts_find_losses(struct apply *a)
{
    struct host_census census;
    const enum status status = load_census(a, &census);
    return status || census.told_ms == 0 ? status : survey_by(a, a->now_ms);
}
