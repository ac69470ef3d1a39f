/* Finds the node that has the files of a step's parent. A parent that leaves no files on one node, such as a webhook
 * between two commands, passes the question on to its own parents. A local agent counts as its node. */
#include <stdio.h>
#include <string.h>

#include "state/homes/apply/homes_internal.h"
#include "state/hosts/local.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/retention/history.h"
#include "state/rows/members.h"
#include "state/runs/ended.h"

enum { RUNS_READ_MAX = 200, JOBS_READ_MAX = 16 };

/* Where a job leaves its files. */
struct files {
    enum { FILES_NOWHERE, FILES_ON_NODE, FILES_ON_HOST } place;
    char only_host[HOST_NAME_TEXT_SIZE]; /* of a job with `all`, whose runs name no host; or "" */
};

/* The node on whose machine the run was; "": none. Ends what `run` has borrowed. */
static enum status find_machine(struct apply *a, const struct execution_row *run, const struct files *files,
                                char ret[NODE_TEXT_SIZE])
{
    ended_node(run, ret);
    if (ret[0] != '\0' || files->place != FILES_ON_HOST)
        return STATUS_OK;

    char name[HOST_NAME_TEXT_SIZE];
    memcpy(name, files->only_host, sizeof name);
    const struct bytes place = ended_place(run);
    if (place.size > 0)
        (void)snprintf(name, sizeof name, "%.*s", (int)place.size, (const char *)place.data);

    struct host_row host = {.serial = 0};
    if (name[0] != '\0')
        TRY(or_absent(state_find_host(&a->view, name, &host, a->err)));
    if (host_local_node(&host) != NULL)
        memcpy(ret, host.node, NODE_TEXT_SIZE);
    return STATUS_OK;
}

static enum status search_successes(struct apply *a, uint64_t job, int64_t due_ms, const struct files *files,
                                    char ret[NODE_TEXT_SIZE])
{
    struct job_marks marks;
    TRY(need_marks(a, job, &marks));

    ret[0] = '\0';
    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && !id_is_zero(&at); i++) {
        struct execution_row run;
        const enum status status = history_read_run(&a->view, &at, &run, a->err);
        if (status)
            return or_absent(status);

        const bool counts = run.status == RUN_SUCCESS && run.scheduled_ms <= due_ms;
        if (counts)
            TRY(find_machine(a, &run, files, ret));
        const bool was_on_host = counts && files->place == FILES_ON_HOST;
        if (ret[0] != '\0' || was_on_host)
            break;
        at = run.previous;
    }
    return STATUS_OK;
}

enum status find_success_node(struct apply *a, uint64_t job, int64_t due_ms, char ret[NODE_TEXT_SIZE])
{
    return search_successes(a, job, due_ms, &(struct files){.place = FILES_ON_NODE}, ret);
}

static enum status find_files(struct apply *a, uint64_t job, struct files *ret)
{
    struct job_spec spec;
    const enum status status = load_spec(a, job, &spec);
    *ret = (struct files){.place = FILES_NOWHERE};
    if (status)
        return or_absent(status);

    const bool uses_files = job_uses_node_files(&spec);
    if (spec.rules.hosts.size == 0) {
        ret->place = uses_files && spec.placement != PLACEMENT_ALL ? FILES_ON_NODE : FILES_NOWHERE;
        return STATUS_OK;
    }

    const bool is_command = uses_files || strcmp(spec.executor, UNIT_EXECUTOR) == 0;
    if (is_command && has_rule(a, RULE_LOCAL_AGENTS))
        ret->place = FILES_ON_HOST;
    if (spec.rules.on_all_hosts && job_named_host(&spec.rules) != NULL)
        (void)snprintf(ret->only_host, sizeof ret->only_host, "%s", job_named_host(&spec.rules));
    return STATUS_OK;
}

/* Of the runs that have started the step, it takes the command of the oldest job. */
static enum status search_runs(struct apply *a, struct bytes parents, char ret[NODE_TEXT_SIZE])
{
    uint64_t first = UINT64_MAX;
    for (struct reader r = reader_of(parents.data, parents.size); r.at < r.end && !r.failed;) {
        const struct id execution = take_id(&r);
        struct execution_row parent;
        const enum status status = apply_get(a, KEY(&executions_table, &execution), &parent);
        TRY(or_absent(status));
        if (status == STATUS_NOT_FOUND || parent.serial >= first)
            continue;

        struct files files;
        TRY(find_files(a, parent.serial, &files));
        if (files.place == FILES_NOWHERE)
            continue;

        char node[NODE_TEXT_SIZE];
        TRY(apply_need(a, KEY(&executions_table, &execution), &parent)); /* the last read has ended its loan */
        TRY(find_machine(a, &parent, &files, node));
        if (node[0] != '\0') {
            first = parent.serial;
            memcpy(ret, node, sizeof node);
        }
    }
    return STATUS_OK;
}

struct ancestors {
    uint64_t serials[JOBS_READ_MAX];
    uint32_t count;
};

static enum status add_parents(struct apply *a, uint64_t job, struct ancestors *ancestors)
{
    struct rows rows = apply_rows(a, KEY(&parents_table, job));
    while (ancestors->count < JOBS_READ_MAX && rows_next_key(&rows))
        ancestors->serials[ancestors->count++] = key_number(&rows.key, 1);
    return rows_end(&rows, STATUS_OK);
}

/* Steps share the due time of their round, and a trigger has the present time. With `passes_items`, the jobs that have
 * run for each item of the round pass the question on. */
static enum status search_jobs(struct apply *a, const struct open_run *run, bool passes_items, char ret[NODE_TEXT_SIZE])
{
    struct ancestors ancestors = {.count = 0};
    TRY(add_parents(a, run->serial, &ancestors));
    for (uint32_t i = 0; i < ancestors.count && ret[0] == '\0'; i++) {
        struct files files;
        TRY(find_files(a, ancestors.serials[i], &files));
        struct step_row step = {.fan_out = 0};
        if (passes_items)
            TRY(apply_get_or_zeros(a, KEY(&steps_table, &run->extras.round, ancestors.serials[i]), &step));
        if (step.fan_out != 0)
            files.place = FILES_NOWHERE;
        if (files.place != FILES_NOWHERE)
            TRY(search_successes(a, ancestors.serials[i], run->scheduled_ms, &files, ret));
        if (files.place != FILES_ON_NODE)
            TRY(add_parents(a, ancestors.serials[i], &ancestors));
    }
    return STATUS_OK;
}

enum status step_find_parent_node(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    const bool is_step = job_follows_parent(spec) && run->trigger != TRIGGER_CALL;
    if (!has_rule(a, RULE_HOMES) || !is_step)
        return STATUS_OK;

    a->parent_node[0] = '\0';
    TRY(search_runs(a, run->extras.parents, a->parent_node));
    if (a->parent_node[0] == '\0' && spec->rules.gathers)
        TRY(search_jobs(a, run, true, a->parent_node));
    if (a->parent_node[0] == '\0')
        TRY(search_jobs(a, run, false, a->parent_node));
    run->extras.parent_node = texts_one(a->parent_node);
    return STATUS_OK;
}
