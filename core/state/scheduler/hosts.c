/* Hosts in memory: the leader holds jobs that no host can run, and gives up the hosts of a node that is gone. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "state/hosts/match.h"
#include "state/hosts/needs.h"
#include "state/jobs/selection.h"
#include "state/restore/rows.h"
#include "state/scheduler/hosts_internal.h"
#include "state/tables.h"

enum { COMPARE_SPACING_MS = 1000 }; /* of the comparison of jobs with changed hosts */
enum { HANDOVER_QUIET_MS = 3000 };  /* a host that is there confirms within it, and nobody needs a message */

struct node_session {
    uint64_t session;
    char node[NODE_TEXT_SIZE];
    uint32_t hosts;
    int64_t over_ms; /* a stamp since when this leader knows that it is over; 0: it is not */
};

struct known_host {
    uint32_t serial;
    uint64_t version;             /* its place in `changes` */
    struct node_session *through; /* NULL: it is lost */
    int64_t link, since_ms;
    bool lacks_report;         /* restore_lacks_report */
    struct bytes tags, scopes; /* behind the name */
    struct host_allows allows; /* likewise */
    char name[];
};

void fleet_init(struct scheduler *s)
{
    struct fleet *fleet = s->fleet = must_have(calloc(1, sizeof *fleet));
    /* They take no random numbers of their own, so that the seeds of the simulator keep their histories. */
    fleet->hosts = fleet->names = fleet->sessions = fleet->rollouts = fleet->newer = (struct map){.seed = s->runs.seed};
    heap_init(&fleet->steps);
    fleet->version = fleet->seen_version = 1;
    fleet->holds_ms = fleet->sessions_ms = INT64_MAX;
}

static void free_values(struct map *map)
{
    void *value;
    for (uint32_t cursor = 0; (value = map_next(map, &cursor)) != NULL;)
        free(value);
    map_deinit(map);
}

void fleet_deinit(struct scheduler *s)
{
    heap_deinit(&s->fleet->steps);
    map_deinit(&s->fleet->names);
    free_values(&s->fleet->hosts);
    free_values(&s->fleet->sessions);
    free_values(&s->fleet->rollouts);
    free_values(&s->fleet->newer);
    free(s->fleet->changes);
    free(s->fleet);
}

/* --- changes --- */

static struct node_session *session_ref(struct fleet *fleet, const struct host_row *row)
{
    const size_t key_size = offsetof(struct node_session, hosts);
    struct node_session wanted = {.session = (uint64_t)row->session};
    memcpy(wanted.node, row->node, strlen(row->node));
    struct node_session *session = map_get(&fleet->sessions, &wanted, key_size);
    if (session == NULL) {
        session = must_have(malloc(sizeof *session));
        *session = wanted;
        must_be(map_put(&fleet->sessions, session, key_size, session, NULL));
    }
    session->hosts++;
    return session;
}

static uint32_t first_change_after(const struct fleet *fleet, uint64_t version)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, fleet->change_count, fleet->changes[at].version > version);
    return at;
}

static void add_change(struct fleet *fleet, struct known_host *host)
{
    if (fleet->change_count > 2 * fleet->hosts.count) {
        const uint32_t count = fleet->change_count;
        fleet->change_count = 0;
        for (uint32_t i = 0; i < count; i++)
            if (fleet->changes[i].host != NULL)
                fleet->changes[fleet->change_count++] = fleet->changes[i];
    }
    must_be(ARRAY_RESERVE(&fleet->changes, &fleet->change_capacity, fleet->change_count + 1) ? STATUS_OK
                                                                                             : STATUS_NO_MEMORY);
    host->version = fleet->version;
    fleet->changes[fleet->change_count++] = (struct changed_host){host->version, host};
}

static void forget_host(struct fleet *fleet, uint32_t serial)
{
    struct known_host *host = map_remove(&fleet->hosts, &serial, sizeof serial);
    fleet->version++;
    if (host == NULL)
        return;
    fleet->unreported -= host->lacks_report;
    fleet->changes[first_change_after(fleet, host->version - 1)].host = NULL;
    if (host->through != NULL && --host->through->hosts == 0)
        free(map_remove(&fleet->sessions, host->through, offsetof(struct node_session, hosts)));
    free(map_remove(&fleet->names, host->name, strlen(host->name)));
}

static struct bytes append(char **at, struct bytes texts)
{
    const struct bytes copy = {*at, texts.size};
    if (texts.size > 0)
        *at = mempcpy(*at, texts.data, texts.size);
    return copy;
}

static void keep_host(struct fleet *fleet, const struct host_row *row)
{
    const struct bytes name = texts_one(row->name);
    const struct host_facts *facts = &row->facts;
    struct known_host *host = must_have(malloc(sizeof *host + name.size + row->tags.size + row->scopes.size +
                                               facts->executors.size + facts->users.size + facts->units.size));
    char *at = mempcpy(host->name, name.data, name.size);
    host->serial = row->serial;
    host->through = row->is_up ? session_ref(fleet, row) : NULL;
    host->link = row->link;
    host->lacks_report = restore_lacks_report(fleet->restored_ms, row);
    fleet->unreported += host->lacks_report;
    host->since_ms = row->since_ms;
    host->tags = append(&at, row->tags);
    host->scopes = append(&at, row->scopes);
    host->allows.feature_level = facts->feature_level;
    host->allows.executors = append(&at, facts->executors);
    host->allows.users = append(&at, facts->users);
    host->allows.units = append(&at, facts->units);
    forget_host(fleet, row->serial);
    must_be(map_put(&fleet->hosts, &host->serial, sizeof host->serial, host, NULL));
    must_be(map_put(&fleet->names, host->name, name.size - 1, host, NULL));
    add_change(fleet, host);
}

/* Lost hosts are the trouble of the job 0, so that notifiers owe messages about them as about a job. */
static void follow_census(struct scheduler *s, const struct host_census *census)
{
    const int64_t troubles = census->told_ms != 0 ? 1 << EVENT_HOSTS_LOST : 0;
    struct watched *watched = troubles != 0 ? must_have(watched_need(s, 0)) : watched_find(s, 0);
    census_put(s->fleet, census);
    if (watched == NULL || watched->troubles == troubles)
        return;
    watched->troubles = troubles;
    watched_changed(s, watched);
}

void fleet_change(struct scheduler *s, const struct state_change *change)
{
    struct rollout_row rollout = {.due_ms = 0};
    struct host_census census;
    struct host_row host;
    struct error err;
    if (change->kind == CHANGE_ROLLOUT) {
        must_be(change->row.size > 0 ? row_decode(&rollouts_table, change->row, &rollout, &err) : STATUS_OK);
        rollout_put(s->fleet, &change->execution, &rollout);
    } else if (change->kind == CHANGE_COPY) {
        newer_change(s->fleet, change);
    } else if (change->kind == CHANGE_CENSUS) {
        must_be(row_decode(&host_census_table, change->row, &census, &err));
        follow_census(s, &census);
    } else if (change->row.size > 0) {
        must_be(row_decode_at(KEY(&hosts_table, change->host), change->row, &host, &err));
        (void)keep_host(s->fleet, &host); /* always true */
    } else {
        forget_host(s->fleet, change->host);
    }
}

enum status fleet_load(struct scheduler *s, struct state_view *view, struct error *err)
{
    struct host_census census;
    struct rollout_row rollout;
    struct id execution = {{0}};
    struct restores restores;
    enum status status = state_get_census(view, &census, err);
    if (status || (status = state_get_restores(view, &restores, err)))
        return status;
    s->fleet->restored_ms = restores_newest_ms(&restores);
    follow_census(s, &census);
    struct rows hosts = rows_of(view, KEY(&hosts_table), err);
    for (struct host_row host; rows_next(&hosts, &host);)
        keep_host(s->fleet, &host);
    status = rows_end(&hosts, STATUS_OK);
    if (!status)
        status = newer_load(s->fleet, view, err);
    while (!status && (status = state_next_due_rollout(view, &execution, &rollout, err)) == STATUS_OK)
        rollout_put(s->fleet, &execution, &rollout);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

uint32_t fleet_find_host(const struct fleet *fleet, const char *name)
{
    const struct known_host *host = name != NULL ? map_get(&fleet->names, name, strlen(name)) : NULL;
    return host != NULL ? host->serial : 0;
}

/* --- jobs without a host --- */

struct job_needs {
    struct host_needs of_hosts;
    uint32_t teams_version; /* by which the user was found */
    char texts[];
};

static const char *append_text(char **at, const char *text)
{
    return text != NULL ? append(at, texts_one(text)).data : NULL;
}

/* An adopted line runs as the owner of its crontab, and a container has users of its own. */
static const char *user_of(const struct job *job, const char *executor, const cJSON *config)
{
    const struct team *team = job->demand->team->team;
    const char *own = json_get_string(config, user_option_of(executor));
    if (job->rules->given.cron_entry.size > 0 || strcmp(executor, "container") == 0)
        return NULL;
    return own == NULL && team != NULL && team->user[0] != '\0' ? team->user : own;
}

static struct job_needs *needs_new(const struct job *job, struct bytes document)
{
    const struct bytes named = document_member_text(document, "executor");
    char executor[EXECUTOR_TEXT_SIZE];
    (void)snprintf(executor, sizeof executor, "%.*s", (int)named.size, named.size > 0 ? (const char *)named.data : "");
    cJSON *config = document_member_parse(document, "config");
    const char *user = user_of(job, executor, config);
    const char *unit = strcmp(executor, UNIT_EXECUTOR) == 0 ? json_get_string(config, "unit") : NULL;
    const size_t size = sizeof executor + (user != NULL ? strlen(user) + 1 : 0) + (unit != NULL ? strlen(unit) + 1 : 0);
    struct job_needs *needs = must_have(malloc(sizeof *needs + size));
    char *at = needs->texts;
    needs->of_hosts.executor = append_text(&at, executor);
    needs->of_hosts.user = append_text(&at, user);
    needs->of_hosts.unit = append_text(&at, unit);
    cJSON_Delete(config);
    return needs;
}

/* Only the job's document has its user and unit. False: it is to be read in a later turn. */
static bool read_needs(struct scheduler *s, struct rules *rules)
{
    enum { COST_OF_READ = 1024 };
    struct state_view view;
    struct job_row job;
    struct error ignored; /* then only the placement counts, and the run reports the rest */
    if (rules->needs != NULL && rules->needs->teams_version == s->teams_version)
        return true;
    if (!holds_have_budget(s))
        return false;
    if (s->is_loading || s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return true;
    const bool is_read = state_get_version(&view, rules->job->serial, rules->job->version, &job, &ignored) == STATUS_OK;
    if (is_read) {
        s->holds.work += COST_OF_READ + job.document.size;
        free(rules->needs);
        rules->needs = needs_new(rules->job, job.document);
        rules->needs->teams_version = s->teams_version;
        rules->search.seen = 0;
    }
    state_view_end(&view);
    return true;
}

static enum host_lack lack_of(const struct rules *rules, const struct known_host *host)
{
    return rules->needs != NULL ? host_find_lack(&host->allows, &rules->needs->of_hosts) : HOST_LACKS_NOTHING;
}

enum host_fit { FITS_NOT, FITS_BUT_REFUSES, FITS_BUT_IS_LOST, FITS };

/* A held job stays held until one of its hosts is up. */
static enum host_fit fit_of(struct scheduler *s, const struct rules *rules, const struct known_host *host, bool is_held)
{
    enum { COST_OF_HOST = 32 };
    const uint32_t tags = texts_count(rules->host_tags) + texts_count(rules->given.hosts_for);
    if (host == NULL)
        return FITS_NOT;
    s->holds.work += COST_OF_HOST + rules->given.hosts.size + tags * (host->tags.size + host->scopes.size);
    if (!host_patterns_match(rules->given.hosts, host->name) ||
        (rules->given.hosts_for.size > 0 && !host_serves_scope(host->scopes, rules->given.hosts_for)))
        return FITS_NOT;
    for (const char *tag = NULL; (tag = texts_next(rules->host_tags, tag)) != NULL;)
        if (!texts_have(host->tags, tag))
            return FITS_NOT;
    s->holds.work += host->allows.executors.size + host->allows.users.size + host->allows.units.size;
    if (lack_of(rules, host) != HOST_LACKS_NOTHING)
        return FITS_BUT_REFUSES;
    if (host->through != NULL || rules->given.is_autonomous) /* a lost host goes on with such a job */
        return FITS;
    const int64_t held_ms = host->since_ms + scheduler_wait_ms(s, HOLD_AFTER_MS);
    if (is_held || held_ms <= s->wall_ms)
        return FITS_BUT_IS_LOST;
    s->fleet->holds_ms = held_ms < s->fleet->holds_ms ? held_ms : s->fleet->holds_ms;
    return FITS;
}

/* A job without a host is compared only with the hosts that have changed since. False: the search is not complete. */
static bool search_hosts(struct scheduler *s, struct rules *rules, bool is_held, enum host_fit *ret)
{
    const struct fleet *fleet = s->fleet;
    struct host_search *search = &rules->search;
    *ret = fit_of(s, rules, map_get(&fleet->hosts, &search->best, sizeof search->best), is_held);
    if (*ret == FITS_NOT && search->best != 0)
        *search = (struct host_search){.best = 0};
    for (uint32_t at = first_change_after(fleet, search->seen); *ret != FITS && at < fleet->change_count; at++) {
        if (!holds_have_budget(s))
            return false;
        const struct changed_host *change = &fleet->changes[at];
        const enum host_fit fit = fit_of(s, rules, change->host, is_held);
        search->seen = change->version;
        if (fit > *ret) {
            *ret = fit;
            search->best = change->host->serial;
        }
    }
    if (*ret == FITS)
        search->seen = 0;
    return true;
}

static void describe_lack(const struct rules *rules, const struct known_host *host, char why[ERROR_TEXT_SIZE])
{
    host_lack_describe(lack_of(rules, host), &rules->needs->of_hosts, why, ERROR_TEXT_SIZE);
}

bool hosts_find_hold(struct scheduler *s, struct rules *rules, bool is_held, char why[ERROR_TEXT_SIZE])
{
    struct fleet *fleet = s->fleet;
    const char *name = job_named_host(&rules->given);
    enum host_fit best;
    fleet->has_jobs = true;
    if (!read_needs(s, rules))
        return false;
    const struct known_host *named = name != NULL ? map_get(&fleet->names, name, strlen(name)) : NULL;
    if (name != NULL)
        best = fit_of(s, rules, named, is_held);
    else if (!search_hosts(s, rules, is_held, &best))
        return false;
    if (newer_has_job(fleet, &rules->id))
        (void)snprintf(
            why, ERROR_TEXT_SIZE,
            "hosts keep a newer version of it, from before a restore; use chronosctl host import or host drop");
    else if (best == FITS_BUT_REFUSES)
        describe_lack(
            rules, named != NULL ? named : map_get(&fleet->hosts, &rules->search.best, sizeof rules->search.best), why);
    else if (best != FITS)
        (void)snprintf(why, ERROR_TEXT_SIZE, "%s",
                       best == FITS_NOT ? "no host matches its placement" : "all hosts of its placement are lost");
    return true;
}

/* The clock of a change is not known, so the next comparison begins the wait. */
void handover_begins(struct scheduler *s)
{
    s->fleet->handover_late_ms = INT64_MAX;
    s->fleet->version++;
}

bool handover_is_late(struct scheduler *s, bool is_from_cron)
{
    enum { MARKS_WAIT_MS = 90 * 1000 }; /* agents mark lines only in a part of each minute, and one after all others */
    struct fleet *fleet = s->fleet;
    const bool waits_longer = is_from_cron && fleet->handover_late_ms != INT64_MAX;
    const int64_t late_ms = fleet->handover_late_ms + (waits_longer ? MARKS_WAIT_MS : 0);
    fleet->has_jobs = true;
    if (late_ms <= s->wall_ms)
        return true;
    fleet->holds_ms = late_ms < fleet->holds_ms ? late_ms : fleet->holds_ms;
    return false;
}

static int64_t compare_at(const struct scheduler *s)
{
    const struct fleet *fleet = s->fleet;
    const int64_t spaced_ms = fleet->seen_ms > s->wall_ms ? INT64_MIN : fleet->seen_ms + COMPARE_SPACING_MS;
    if (s->holds.is_scanning)
        return INT64_MAX; /* it would begin again, and might never reach the last jobs */
    return fleet->version != fleet->seen_version || fleet->holds_ms < spaced_ms ? spaced_ms : fleet->holds_ms;
}

static void follow_hosts(struct scheduler *s, int64_t now_ms)
{
    struct fleet *fleet = s->fleet;
    if (compare_at(s) > now_ms)
        return;
    fleet->seen_version = fleet->version;
    fleet->seen_ms = now_ms;
    if (fleet->handover_late_ms > now_ms + HANDOVER_QUIET_MS)
        fleet->handover_late_ms = now_ms + HANDOVER_QUIET_MS;
    fleet->holds_ms = INT64_MAX;
    rollouts_follow_hosts(fleet);
    fleet->needs_scan = fleet->has_jobs;
}

/* --- hosts of a node that is gone --- */

static bool is_overdue(const struct scheduler *s, const struct node_session *session, int64_t now_ms)
{
    return session != NULL && session->over_ms != 0 &&
           session->over_ms + HOST_LEASE_MAX_MS <= now_ms + s->now.stamp_ahead_ms;
}

/* A node grants no lease beyond its own, so the leases of these hosts have ended with the session. */
static void watch_sessions(struct scheduler *s, int64_t now_ms)
{
    struct node_session *session;
    s->fleet->sessions_ms = INT64_MAX;
    for (uint32_t cursor = 0; (session = map_next(&s->fleet->sessions, &cursor)) != NULL;) {
        const int node = node_find(s, session->node);
        if (node >= 0 && s->nodes[node].session == session->session && s->nodes[node].health != NODE_LOST) {
            session->over_ms = 0;
            continue;
        }
        if (session->over_ms == 0)
            session->over_ms = now_ms + s->now.stamp_ahead_ms;
        const int64_t due_ms = session->over_ms + HOST_LEASE_MAX_MS - s->now.stamp_ahead_ms;
        s->fleet->sessions_ms = due_ms < s->fleet->sessions_ms ? due_ms : s->fleet->sessions_ms;
    }
}

static void propose_losses(struct scheduler *s, int64_t now_ms)
{
    struct flight *flight =
        !s->fleet->is_losing && s->fleet->sessions_ms <= now_ms ? flight_begin(s, COMMAND_HOST_PRESENCE) : NULL;
    if (flight == NULL)
        return;
    struct host_presence *items = must_have(calloc(HOST_BATCH_MAX, sizeof *items));
    const struct known_host *host;
    uint32_t count = 0;
    for (uint32_t cursor = 0; count < HOST_BATCH_MAX && (host = map_next(&s->fleet->hosts, &cursor)) != NULL;)
        if (is_overdue(s, host->through, now_ms))
            items[count++] = (struct host_presence){.kind = PRESENCE_LOST, .host = host->serial, .link = host->link};
    host_presence_encode(items, count, &s->arena);
    free(items);
    s->fleet->is_losing = true;
    flight_end(s, flight);
}

void losses_clear_in_flight(struct scheduler *s)
{
    s->fleet->is_losing = false;
}

void fleet_propose(struct scheduler *s, int64_t now_ms)
{
    follow_hosts(s, now_ms);
    watch_sessions(s, now_ms);
    propose_losses(s, now_ms);
    rollouts_propose(s, now_ms);
}

int64_t fleet_next_ms(const struct scheduler *s)
{
    const int64_t step_ms = rollouts_next_ms(s), compare_ms = compare_at(s);
    int64_t next_ms = step_ms < compare_ms ? step_ms : compare_ms;
    if (restore_next_ms(s) < next_ms)
        next_ms = restore_next_ms(s);
    return !s->fleet->is_losing && s->fleet->sessions_ms < next_ms ? s->fleet->sessions_ms : next_ms;
}
