/* The team of each job. Finding it means reading the job's document, so after a change of teams, and after a load, a
 * job gets its team when it is next needed. Its demand says which version of the teams it has seen. */
#include <stdlib.h>
#include <string.h>

#include "state/rounds/read.h"
#include "state/scheduler/scheduler_internal.h"

void shares_init(struct scheduler *s)
{
    map_init(&s->team_shares);
    map_init(&s->job_shares);
    s->teams_version = 0;
    s->runs_lack_teams = false;
}

static void free_team_share(struct team_share *share)
{
    heap_deinit(&share->turns[0].waiting);
    heap_deinit(&share->turns[1].waiting);
    free(share);
}

void shares_deinit(struct scheduler *s)
{
    uint32_t cursor = 0;
    void *share;
    while ((share = map_next(&s->team_shares, &cursor)) != NULL)
        free_team_share(share);
    for (cursor = 0; (share = map_next(&s->job_shares, &cursor)) != NULL;)
        free(share);
    map_deinit(&s->team_shares);
    map_deinit(&s->job_shares);
    teams_deinit(&s->teams);
}

/* --- shares --- */

struct team_share *team_share_ref(struct scheduler *s, const char *name)
{
    const size_t size = strlen(name) + 1;
    struct team_share *share = map_get(&s->team_shares, name, size);
    if (share == NULL) {
        share = must_have(calloc(1, sizeof *share + size));
        memcpy(share->name, name, size);
        share->team = teams_get(&s->teams, name);
        must_be(map_put(&s->team_shares, share->name, size, share, NULL));
    }
    share->references++;
    return share;
}

void team_share_unref(struct scheduler *s, struct team_share *share)
{
    if (--share->references == 0)
        free_team_share(map_remove(&s->team_shares, share->name, strlen(share->name) + 1));
}

struct job_share *job_share_find(const struct scheduler *s, uint64_t serial)
{
    return map_get(&s->job_shares, &serial, sizeof serial);
}

struct job_share *job_share_ref(struct scheduler *s, uint64_t serial)
{
    struct job_share *share = job_share_find(s, serial);
    if (share == NULL) {
        share = must_have(calloc(1, sizeof *share));
        share->serial = serial;
        must_be(map_put(&s->job_shares, &share->serial, sizeof share->serial, share, NULL));
    }
    share->references++;
    return share;
}

void job_share_unref(struct scheduler *s, struct job_share *share)
{
    if (--share->references == 0)
        free(map_remove(&s->job_shares, &share->serial, sizeof share->serial));
}

/* --- open runs --- */

/* The job that has begun the round of a step. 0: not known. */
static uint64_t find_first_job(const struct scheduler *s, const struct run *step)
{
    struct open_run open;
    struct round_row round;
    struct state_view view;
    struct error ignored; /* the step then counts for its own team */
    if (s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return 0;
    const bool is_known = state_get_open(&view, &step->execution, &open, &ignored) == STATUS_OK &&
                          state_get_round(&view, run_round(&open), &round, &ignored) == STATUS_OK;
    state_view_end(&view);
    return is_known ? (uint64_t)round.first : 0;
}

static const char *team_name_of(const struct scheduler *s, uint64_t serial)
{
    const struct job *job = scheduler_job(s, serial);
    const bool is_current = job != NULL && job->demand->head.teams_version == s->teams_version;
    return is_current ? job->demand->team->name : job_find_team(s, serial).team;
}

void run_join_team(const struct scheduler *s, struct run *run)
{
    struct team_share *share = run->demand->team;
    const uint64_t first = run->is_step && share->team != NULL ? find_first_job(s, run) : 0;
    run->is_guest = first != 0 && strcmp(team_name_of(s, first), share->name) != 0;
    share->open_runs += !run->is_guest;
}

void run_leave_team(const struct run *run)
{
    run->demand->team->open_runs -= !run->is_guest;
}

/* --- changes --- */

enum status team_changed(struct scheduler *s, struct bytes change)
{
    struct error ignored; /* the caller ends the process, or has its own message */
    struct team_share *share;
    uint32_t cursor = 0;
    bool is_team = false;
    const enum status status = teams_change(&s->teams, change, &is_team, &ignored);
    if (status != STATUS_OK || !is_team)
        return status;
    while ((share = map_next(&s->team_shares, &cursor)) != NULL)
        share->team = teams_get(&s->teams, share->name);
    s->team_changes++;
    s->teams_version = s->teams.count > 0 ? s->team_changes : 0;
    s->runs_lack_teams = true;
    s->nodes_version++;
    return STATUS_OK;
}

struct membership job_find_team(const struct scheduler *s, uint64_t serial)
{
    if (s->is_loading || s->teams.count == 0)
        return (struct membership){.team = ""};
    const struct team *team = s->config.team_of != NULL ? s->config.team_of(s->config.arg, &s->teams, serial) : NULL;
    return (struct membership){.team = team != NULL ? team->name : "", .teams_version = s->teams_version};
}

bool job_follow_teams(struct scheduler *s, struct job *job)
{
    if (job == NULL || job->demand->head.teams_version == s->teams_version)
        return false;
    must_be(job_set_team(s, job, job_find_team(s, job->serial)));
    return true;
}

bool runs_follow_teams(struct scheduler *s)
{
    uint32_t cursor = 0, count = 0;
    const struct run *run;
    if (!s->runs_lack_teams)
        return true;
    while (count < TEAM_LOOKUPS_PER_TURN && (run = map_next(&s->runs, &cursor)) != NULL)
        count += job_follow_teams(s, run->job);
    s->runs_lack_teams = count == TEAM_LOOKUPS_PER_TURN;
    s->again |= s->runs_lack_teams;
    return !s->runs_lack_teams;
}
