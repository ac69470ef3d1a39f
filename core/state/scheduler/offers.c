#include "state/scheduler/offers.h"

#include <stdlib.h>
#include <string.h>

#include "state/command_decode.h"
#include "state/rounds/offers.h"
#include "state/scheduler/offers_internal.h"
#include "state/tables.h"

enum {
    REPORTS_MAX = 8, /* between two turns of the scheduler */
    /* With more unanswered events the leader is busy: its batches cost less than offers, and keep the order. */
    EVENTS_MAX = 16,
};

/* The dependents of the runs that end in each report; they have their serial, their scheduled time and the name of the
 * node that has reported. */
struct offers {
    uint32_t count;
    struct offer_list reports[REPORTS_MAX];
};

void offers_forget(struct scheduler *s)
{
    free(s->offers);
    s->offers = NULL;
}

/* --- a report is appended --- */

static void add_dependent(struct offer_list *list, uint64_t serial, int64_t scheduled_ms,
                          const char reporter[NODE_TEXT_SIZE], bool may_run)
{
    uint32_t at = 0;
    while (at < list->count && list->items[at].serial != serial)
        at++;
    if (at == list->count) {
        list->items[list->count++] = (struct offer){.serial = serial, .scheduled_ms = scheduled_ms};
        memcpy(list->items[at].node.name, reporter, NODE_TEXT_SIZE);
    }
    list->items[at].may_run |= may_run;
}

static void list_dependents(const struct state *state, const struct run *run, const struct node *reporter,
                            bool is_success, struct offer_list *list)
{
    struct link_row link;
    struct state_view view;
    struct error ignored; /* without offers the steps start later */
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return;
    struct rows rows = rows_of(&view, KEY(&children_table, run->serial), &ignored);
    while (list->count < OFFERS_MAX && rows_next(&rows, &link))
        add_dependent(list, key_number(&rows.key, 1), run->scheduled_ms, reporter->name,
                      link_follows((enum link_on)link.on, is_success));
    if (rows_end(&rows, STATUS_OK) != STATUS_OK)
        list->count = 0;
    state_view_end(&view);
}

/* NULL: there are too many, or there is no memory. */
static struct offer_list *next_list(struct scheduler *s)
{
    if (s->offers == NULL)
        s->offers = calloc(1, sizeof *s->offers);
    return s->offers != NULL && s->offers->count < REPORTS_MAX ? &s->offers->reports[s->offers->count] : NULL;
}

bool scheduler_appended(struct scheduler *s, struct bytes command, uint64_t index, const struct state *state)
{
    if (command_type_of(command) != COMMAND_REPORT || !s->leading)
        return false;
    struct reader body = command_body(command);
    const uint32_t count = take_u32(&body);
    struct offer_list *list = count <= OFFERS_MAX ? next_list(s) : NULL;
    if (list == NULL)
        return false;
    list->index = index;
    list->count = 0;
    for (uint32_t i = 0; i < count && list->count < OFFERS_MAX; i++) {
        struct run_report report;
        take_report(&body, &report);
        const struct run *run = body.failed ? NULL : scheduler_find_run(s, &report.execution);
        if (run == NULL || run->node < 0)
            continue;
        if (report.kind == REPORT_FINISHED && run->job != NULL && run->job->has_dependents)
            list_dependents(state, run, &s->nodes[run->node], report.outcome == RUN_SUCCESS, list);
    }
    s->offers->count += list->count > 0;
    return list->count > 0;
}

/* --- the command --- */

/* Whether an offer could overtake an earlier start of the job. */
static bool has_earlier_event(const struct scheduler *s, uint64_t serial)
{
    uint32_t count = 0;
    for (const struct pending_event *event = s->first_event; event != NULL; event = event->later)
        if (++count > EVENTS_MAX || event->kind == EVENT_DEPENDENTS || event->serial == serial)
            return true;
    return false;
}

/* An offer cannot say when a pause began, has no list of items, and does not know the zone of its round. */
static bool takes_offer(struct scheduler *s, struct job *job, int64_t now_ms)
{
    int64_t ignored;
    return job != NULL && job->rules != NULL && job->enabled && !job_may_use_round_zone(job) &&
           step_can_be_judged(s, job, NULL) && !job->rules->given.fans_out && !demand_is_for_all(job->demand) &&
           !has_earlier_event(s, job->serial) && !job_is_paused(s, job->serial, now_ms, &ignored);
}

/* Otherwise its run takes the usual way, through the gate and the queues. */
static bool starts_at_once(const struct scheduler *s, const struct job *job)
{
    return job->active == 0 && !job_has_gate(job) && job->rules->given.ping_grace_ms == 0 &&
           !job->demand->head.is_on_hosts && !job_awaits_start(s, job);
}

/* Whether the node takes the step, and is not busier than the best one by more than the step that is ending. */
static bool is_as_good(struct scheduler *s, struct job *job, int node, int best)
{
    enum reason ignored;
    const bool is_idle_enough = node >= 0 && s->nodes[node].active <= s->nodes[best].active + 1;
    return is_idle_enough && node_takes(s, job, node, false, &ignored);
}

/* An offer waits for no roll call, so it goes to a node that is certainly alive: the reporter or the leader. The leader
 * learns of the commit first, and its report needs no trip. */
static int choose_node(struct scheduler *s, struct job *job, int reporter)
{
    enum reason ignored;
    if (job->demand->head.follows_parent) /* apply ignores this node if the files are on another */
        return reporter >= 0 ? node_choose_freely(s, job, 1U << reporter, &ignored) : -1;

    const int best = node_choose(s, job, false, &ignored), own = node_find(s, s->node_id);
    if (best < 0)
        return -1;
    if (is_as_good(s, job, own, best))
        return own;
    if (!s->roll.is_used)
        return best;
    return is_as_good(s, job, reporter, best) ? reporter : -1;
}

static void complete(struct scheduler *s, struct flight *flight, struct job *job, struct offer *offer, int64_t now_ms)
{
    offer->job_version = job->version;
    offer->execution = id_next(&s->ids, now_ms);
    offer->reason = step_refusal(s, job, NULL, offer->scheduled_ms, now_ms);
    const int reporter = node_find(s, offer->node.name);
    offer->node.name[0] = '\0';
    const bool may_start = offer->may_run && offer->reason == REASON_NONE && starts_at_once(s, job);
    const int node = may_start && !job_hours_hold(s, job, offer->scheduled_ms) ? choose_node(s, job, reporter) : -1;
    if (node < 0)
        return;
    memcpy(offer->node.name, s->nodes[node].name, sizeof offer->node.name);
    offer->node.session = s->nodes[node].session;
    flight_place_due_time(s, flight, job, node, false);
}

static void propose_list(struct scheduler *s, struct offer_list *list, int64_t now_ms)
{
    struct buffer bytes;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->count; i++)
        if (takes_offer(s, scheduler_job(s, list->items[i].serial), now_ms))
            list->items[kept++] = list->items[i];
    list->count = kept;
    struct flight *flight = kept > 0 ? flight_begin(s, COMMAND_FOLLOW) : NULL;
    if (flight == NULL)
        return;
    for (uint32_t i = 0; i < kept; i++)
        complete(s, flight, scheduler_job(s, list->items[i].serial), &list->items[i], now_ms);
    buffer_init(&bytes, ENTRY_SIZE_MAX);
    offers_encode(list, &bytes);
    must_be(bytes.failed);
    buffer_append(&s->arena, bytes.data, bytes.size);
    buffer_deinit(&bytes);
    flight_end(s, flight);
}

void offers_propose(struct scheduler *s, int64_t now_ms)
{
    if (s->offers == NULL)
        return;
    for (uint32_t i = 0; i < s->offers->count && !s->again; i++) /* `again`: older work still waits for its turn */
        propose_list(s, &s->offers->reports[i], now_ms);
    s->offers->count = 0;
}
