#include "ctl/commands/job/open_runs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/problem.h"
#include "lib/base/json_get.h"

enum { READ_MAX = 100, NAMED_MAX = 3 }; /* runs of each status that are read; runs that get a line of their own */

enum action { ACTION_EDIT, ACTION_DISABLE, ACTION_DELETE, ACTION_PAUSE };

struct telling {
    struct invocation *invocation;
    enum action action;
    bool is_autonomous;
    int64_t continuing; /* runs, without the rollouts that have a line */
};

/* --- rollouts --- */

/* The counts of the run show that only after the leader's next step. */
static bool is_halted(const struct telling *t, const cJSON *run)
{
    cJSON *grid = NULL;
    (void)host_call(t->invocation, "GET", "executions", json_get_text(run, "id"), "/grid?names=false", NULL,
                    &grid); /* it reports its error */
    const bool result = json_get_string(grid, "halted_by") != NULL;
    cJSON_Delete(grid);
    return result;
}

/* False: no host waits for its turn, or the agents decide that by themselves. */
static bool tell_of_rollout(const struct telling *t, const cJSON *run)
{
    const cJSON *counts = rollout_counts(run);
    const char *job = json_get_string(run, "job_name"), *id = json_get_text(run, "id");
    const int64_t pending = json_get_int(counts, "pending", 0);
    const bool is_due = json_has_string(run, "trigger", "schedule") || json_has_string(run, "trigger", "catchup");
    const bool may_halt = t->action == ACTION_DISABLE || t->action == ACTION_DELETE;
    if (pending + (may_halt ? json_get_int(counts, "skipped", 0) : 0) == 0 || (t->is_autonomous && is_due))
        return false;
    if (t->action == ACTION_DELETE || is_halted(t, run))
        complain(
            job,
            "a rollout stops: no further host starts, and those that have started finish; see chronosctl run get %s",
            id);
    else if (pending > 0 && t->action == ACTION_PAUSE && !rollout_is_asked_for(run))
        complain(job, "the pause holds a rollout: no further host starts, and those that have started finish");
    else if (pending > 0 && !json_has_true(counts, "paused") && !json_has_true(counts, "stopped"))
        warn_user(
            job,
            "a rollout goes on unchanged, and %" PRId64
            " more %s start, unless the job no longer names %s; to stop that: chronosctl run pause %s (or run cancel)",
            pending, pending == 1 ? "host can" : "hosts can", pending == 1 ? "it" : "them", id);
    else
        return false;
    return true;
}

/* --- all runs --- */

static void tell_of_run(struct telling *t, const cJSON *run)
{
    const bool is_running = json_has_string(run, "status", "running");
    if (tell_of_rollout(t, run) || t->action == ACTION_EDIT)
        return;
    if (!is_running && (t->action == ACTION_DELETE || !rollout_is_asked_for(run)))
        return;
    if (t->continuing++ < NAMED_MAX)
        complain(json_get_string(run, "job_name"), "%s; to end it: chronosctl run cancel %s",
                 is_running ? "a run that has started continues" : "a run that a person has requested will still start",
                 json_get_text(run, "id"));
}

/* With `checks_pause`, only of the runs whose job a pause holds. */
static void tell(struct telling t, const cJSON *runs, bool checks_pause)
{
    const cJSON *run, *checked = NULL;
    bool is_meant = !checks_pause;
    cJSON_ArrayForEach(run, runs) {
        if (checks_pause && !json_has_string(checked, "job_id", json_get_text(run, "job_id"))) {
            is_meant = rollout_job_is_paused(t.invocation, run);
            checked = run;
        }
        if (is_meant)
            tell_of_run(&t, run);
    }
    if (t.continuing > NAMED_MAX)
        complain(NULL, "more runs continue; chronosctl run list --status running,pending shows them");
}

static void add_runs(struct invocation *invocation, const char *job, const char *status, cJSON *runs)
{
    struct buffer path;
    cJSON *list = NULL;
    api_path(&path, "executions", NULL, NULL);
    query_append(&path, "status", status);
    if (job != NULL)
        query_append(&path, "job", job);
    (void)rest_list(invocation, path.data, "executions", READ_MAX, &list); /* it reports its error */
    for (cJSON *run; runs != NULL && (run = cJSON_DetachItemFromArray(json_get(list, "executions"), 0)) != NULL;)
        (void)cJSON_AddItemToArray(runs, run); /* it cannot fail */
    cJSON_Delete(list);
    buffer_deinit(&path);
}

/* `job`: an id or name; NULL: all jobs. Many runs that wait must not hide those that run. */
static cJSON *read_runs(struct invocation *invocation, const char *job)
{
    cJSON *runs = cJSON_CreateArray();
    add_runs(invocation, job, "running", runs);
    add_runs(invocation, job, "pending", runs);
    return runs;
}

/* --- the actions --- */

static struct telling telling_of(struct invocation *invocation, enum action action, const cJSON *job)
{
    return (struct telling){
        .invocation = invocation, .action = action, .is_autonomous = json_has_true(job, "autonomous")};
}

cJSON *open_runs_read(struct invocation *invocation, const cJSON *job)
{
    const char *id = json_get_string(job, "id");
    return id != NULL && json_get_int(job, "running", 0) > 0 ? read_runs(invocation, id) : NULL;
}

void open_runs_tell_of_change(struct invocation *invocation, const cJSON *job)
{
    const bool is_disabled = cJSON_IsFalse(json_get(job, "enabled"));
    const int64_t calls = json_get_int(json_get(job, "call_counts"), "waiting", 0);
    cJSON *runs = is_disabled || job_hosts(job) != NULL ? open_runs_read(invocation, job) : NULL;
    tell(telling_of(invocation, is_disabled ? ACTION_DISABLE : ACTION_EDIT, job), runs, false);
    cJSON_Delete(runs);
    if (is_disabled && calls > 0)
        complain(json_get_string(job, "name"), "calls that wait until the job is enabled: %" PRId64, calls);
}

void open_runs_tell_of_deletion(struct invocation *invocation, const cJSON *job, const cJSON *runs)
{
    tell(telling_of(invocation, ACTION_DELETE, job), runs, false);
}

static void tell_of_paused(struct invocation *invocation, const char *job)
{
    cJSON *runs = read_runs(invocation, job);
    tell(telling_of(invocation, ACTION_PAUSE, NULL), runs, job == NULL);
    cJSON_Delete(runs);
}

void open_runs_tell_of_pause(struct invocation *invocation, const cJSON *pause)
{
    const cJSON *jobs = json_get(pause, "jobs"), *job;
    if (json_has_string(pause, "state", "planned"))
        return;
    if (cJSON_GetArraySize(jobs) == 0 || cJSON_GetArraySize(json_get(pause, "tags")) > 0) {
        tell_of_paused(invocation, NULL);
        return;
    }
    cJSON_ArrayForEach(job, jobs)
        if (cJSON_IsString(job))
            tell_of_paused(invocation, job->valuestring);
}
