#include "queue.h"

#include <stdio.h>
#include <string.h>

enum {
    /* Requests on one HTTP/2 connection. Servers allow 100 or more (RFC 9113 section 6.5.2), so this never reaches
     * their limit. */
    STREAMS = 10,
    PLACES_SHARED_MIN = 8 /* with fewer places, one receiver may take them all */
};

void queue_init(struct queue *q, size_t max_connections, size_t max_per_host, const struct breaker *breaker)
{
    size_t half = (max_connections + 1) / 2;

    *q = (struct queue){.max_connections = max_connections,
                        .max_per_host = max_per_host < half ? max_per_host : half,
                        .next_end_ns = INT64_MAX,
                        .breaker = breaker};
}

static struct group *lane_of(const struct transfer *t)
{
    return t->group->parent->parent;
}

static struct group *host_of(const struct transfer *t)
{
    return lane_of(t)->parent;
}

/* ---- Limits ---- */

static size_t connections_of(const struct queue *q, size_t begun)
{
    return begun < q->max_per_host ? begun : q->max_per_host;
}

/* `step`: 1, or -1 as an unsigned number. */
static void count_begun(struct queue *q, const struct transfer *t, size_t step)
{
    struct group *host = host_of(t);

    if (t->is_notification) {
        q->notifications += step;
        return;
    }
    q->connections -= connections_of(q, host->begun);
    host->begun += step;
    q->connections += connections_of(q, host->begun);
    lane_of(t)->begun += step;
    t->group->begun += step;
    t->team_group->begun += step;
    q->teams.begun += step;
}

static size_t three_quarters(size_t all)
{
    return all - all / 4;
}

/* Of the last quarter, a lane or a group of calls gets its first one, and one more for each quick answer while it has
 * fewer than are free. */
static bool may_take(const struct group *lane, size_t used, size_t all)
{
    return used < three_quarters(all) || (used < all && lane->begun <= lane->quick && lane->begun < all - used);
}

/* If there are teams, `places` is what one team can get: the node has a third more, and at least one. */
static size_t places_of_node(const struct transfer *t)
{
    return t->places + (t->places < 3 ? 1 : t->places / 3);
}

static bool has_place(const struct queue *q, const struct transfer *t)
{
    size_t used = t->team_group->begun;

    if (t->has_teams && t->places > 0 && !may_take(lane_of(t), q->teams.begun, places_of_node(t))) {
        return false;
    }
    return t->places < PLACES_SHARED_MIN ? t->places == 0 || used < t->places : may_take(lane_of(t), used, t->places);
}

static bool has_connection(const struct queue *q, const struct transfer *t)
{
    if (host_of(t)->begun >= q->max_per_host) {
        return true; /* a further stream */
    }
    if (t->has_teams && q->connections >= three_quarters(q->max_connections) &&
        t->team_group->begun >= three_quarters(q->max_connections)) {
        return false;
    }
    return may_take(lane_of(t), q->connections, q->max_connections);
}

static size_t requests_max(const struct queue *q, const struct group *host)
{
    return q->max_per_host * (host->version >= CURL_HTTP_VERSION_2_0 ? STREAMS : 1);
}

/* Groups of calls share what their lane and their host can get, as lanes share the node. */
static bool group_may_take(const struct queue *q, const struct transfer *t)
{
    size_t most = requests_max(q, host_of(t)), of_lane = t->has_teams ? three_quarters(most) : most;

    if (t->places >= PLACES_SHARED_MIN && three_quarters(t->places) < of_lane) {
        of_lane = three_quarters(t->places);
    }
    return t->call_group[0] == '\0' ||
           (may_take(t->group, host_of(t)->begun, most) && may_take(t->group, lane_of(t)->begun, of_lane));
}

/* Without the breaker, and without the limit of its group. */
static enum queue_limit limit_of(const struct queue *q, const struct transfer *t)
{
    const struct group *host = host_of(t);
    size_t most = requests_max(q, host);

    if (t->is_notification) {
        return LIMIT_NONE; /* the node runs only a few of each notifier */
    }
    if (host->begun >= most || (t->has_teams && lane_of(t)->begun >= three_quarters(most))) {
        return LIMIT_HOST;
    }
    return has_place(q, t) && has_connection(q, t) ? LIMIT_NONE : LIMIT_NODE;
}

static bool awaits_probe(const struct queue *q, const struct transfer *t, enum breaker_scope scope)
{
    char name[BREAKER_NAME_SIZE];

    return q->breaker->count > 0 && breaker_is_probing(q->breaker, transfer_breaker_name(t, scope, name));
}

void queue_note_end(struct transfer *t, long version, int64_t now_ns)
{
    struct group *host = host_of(t), *lane = lane_of(t);
    bool is_quick = version > 0 && now_ns - t->begun_ns < QUICK_ANSWER_MS * INT64_C(1000000);

    lane->quick = is_quick ? lane->quick + 1 : 0;
    t->group->quick = is_quick ? t->group->quick + 1 : 0;
    if (version == 0) {
        return;
    }
    if (host->version == 0 || version < host->version) {
        host->version = version;
    }
}

/* ---- Requests ---- */

/* Notifications have lanes of their own, so that no other request is in front of them. */
static struct group *ref_group(struct queue *q, const struct transfer *t)
{
    char name[TEAM_SIZE + 1];
    struct group *host = group_ref(&q->hosts, t->origin);

    (void)snprintf(name, sizeof(name), "%c%s", t->is_notification ? 'n' : 'r', t->team);
    struct group *lane = host == NULL ? NULL : group_ref(host, name);
    struct group *job = lane == NULL ? NULL : group_ref(lane, t->job_id);
    struct group *group = job == NULL ? NULL : group_ref(job, t->call_group);
    group_unref(job);
    group_unref(lane);
    group_unref(host);
    return group;
}

bool queue_add(struct queue *q, struct transfer *t)
{
    t->team_group = group_ref(&q->teams, t->team);
    t->group = t->team_group == NULL ? NULL : ref_group(q, t);
    if (t->group == NULL) {
        group_unref(t->team_group);
        return false;
    }
    group_add_waiting(t->group, &t->item);
    q->next_end_ns = t->wait_until_ns < q->next_end_ns ? t->wait_until_ns : q->next_end_ns;
    return true;
}

/* NULL: each group of the lane has its share. Only groups with requests in flight are passed over, so the walk is
 * short. */
static struct transfer *first_within_share(const struct queue *q, const struct group *lane)
{
    struct transfer *behind_probe = NULL; /* it holds up no other group */

    for (struct line_item *job = lane->waiting.first; job != NULL; job = job->behind) {
        for (struct line_item *item = ((struct group *)job)->waiting.first; item != NULL; item = item->behind) {
            struct group *group = (struct group *)item;
            struct transfer *t = (struct transfer *)group->waiting.first;
            if (group->begun > 0 && awaits_probe(q, t, SCOPE_JOB)) {
                behind_probe = t;
            } else if (group->begun == 0 || group_may_take(q, t)) {
                return t;
            }
        }
    }
    return behind_probe;
}

/* The first request of the host that may begin; NULL: none. Notes for each lane what holds it. */
static struct transfer *look_at_host(const struct queue *q, const struct group *host)
{
    struct transfer *next = NULL;

    for (struct line_item *item = host->waiting.first; item != NULL; item = item->behind) {
        struct group *lane = (struct group *)item;
        struct transfer *t = first_within_share(q, lane);
        enum queue_limit limit = t != NULL ? limit_of(q, t) : LIMIT_HOST;
        bool is_probed = limit == LIMIT_NONE && (awaits_probe(q, t, SCOPE_HOST) || awaits_probe(q, t, SCOPE_JOB));
        lane->held_by = (int)(is_probed ? LIMIT_PROBE : limit);
        next = next == NULL && lane->held_by == LIMIT_NONE ? t : next;
    }
    return next;
}

struct transfer *queue_take(struct queue *q)
{
    struct transfer *chosen = NULL;

    for (const struct line_item *item = q->hosts.waiting.first; item != NULL; item = item->behind) {
        struct transfer *t = look_at_host(q, (const struct group *)item);
        if (t != NULL && (chosen == NULL || host_of(t)->begun < host_of(chosen)->begun)) {
            chosen = t;
        }
    }
    if (chosen == NULL) {
        return NULL;
    }
    group_served(chosen->group);
    group_remove_waiting(chosen->group, &chosen->item);
    count_begun(q, chosen, 1);
    chosen->begun = true;
    return chosen;
}

bool queue_is_for(const struct transfer *t)
{
    return strcmp(host_of(t)->name, t->origin) == 0;
}

void queue_remove(struct queue *q, struct transfer *t)
{
    if (t->group == NULL) {
        return;
    }
    if (t->begun) {
        count_begun(q, t, SIZE_MAX);
    } else {
        group_remove_waiting(t->group, &t->item);
    }
    group_unref(t->group);
    group_unref(t->team_group);
    t->begun = false;
    t->group = t->team_group = NULL;
}

static bool is_overdue(struct transfer *t, int64_t now_ns)
{
    if (t->wait_until_ns > now_ns) {
        return false;
    }
    t->held_by = (enum queue_limit)lane_of(t)->held_by;
    return t->held_by != LIMIT_NONE;
}

/* `depth`: levels of groups below this one. Adds to the list `*ret`. */
static void find_overdue(struct queue *q, const struct group *group, int depth, int64_t now_ns, struct transfer **ret)
{
    for (struct line_item *item = group->waiting.last; item != NULL; item = item->ahead) {
        struct transfer *t = (struct transfer *)item;
        if (depth > 0) {
            find_overdue(q, (const struct group *)item, depth - 1, now_ns, ret);
        } else if (is_overdue(t, now_ns)) {
            t->next_overdue = *ret;
            *ret = t;
        } else if (t->wait_until_ns < q->next_end_ns) {
            q->next_end_ns = t->wait_until_ns;
        }
    }
}

struct transfer *queue_find_overdue(struct queue *q, int64_t now_ns)
{
    struct transfer *overdue = NULL;

    if (now_ns >= q->next_end_ns) {
        q->next_end_ns = INT64_MAX;
        find_overdue(q, &q->hosts, 4, now_ns, &overdue);
    }
    return overdue;
}
