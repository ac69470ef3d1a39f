#include "node/api/preflight/fitness.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "model/lineage.h"
#include "state/homes/staying.h"

enum { ANCESTORS_MAX = 64 };

/* *ret is borrowed until the next read; "": none. */
static enum status read_cause(struct state_view *view, uint64_t job, const char *node, const char **ret,
                              struct error *err)
{
    struct unfit_nodes unfit;
    TRY(row_get_or_zeros(view, KEY(&unfit_nodes_table, job), &unfit, err));
    const char *cause = node_pairs_find(unfit.causes, node);
    *ret = cause != NULL ? cause : "";
    return STATUS_OK;
}

/* --- pipelines --- */

static bool leaves_files_on_one_node(const struct job_spec *spec)
{
    return job_uses_node_files(spec) && spec->placement != PLACEMENT_ALL;
}

/* The home of the job that chooses the node for this one, or else of the step that is nearest to it. */
static enum status find_pipeline_home(struct state_view *view, uint64_t job, struct job_home *ret, struct error *err)
{
    *ret = (struct job_home){.node = ""};
    for (int depth = 0; depth < ANCESTORS_MAX; depth++) {
        struct job_spec spec;
        TRY(state_get_spec(view, job, &spec, err));
        const bool chooses_node = leaves_files_on_one_node(&spec) && !job_follows_parent(&spec);

        struct job_home home;
        TRY(state_get_home(view, &spec, &home, err));
        if (home.node[0] != '\0')
            *ret = home;
        if (chooses_node || spec.rules.depends_count == 0)
            break;

        struct rows parents = rows_of(view, KEY(&parents_table, job), err);
        TRY(rows_first_key(&parents));
        job = key_number(&parents.key, 1);
    }
    return STATUS_OK;
}

/* Whether the step runs where its parent did, or passes that node on to its own steps. */
static bool inherits_node(const struct job_spec *step)
{
    return step->enabled && (job_follows_parent(step) || !leaves_files_on_one_node(step));
}

/* Sets *fault if a step would follow the job to `node` and fail there, but not on `home`. */
static enum status find_fault_of_steps(struct state_view *view, uint64_t job, const char *node, const char *home,
                                       struct error *fault, struct error *err)
{
    __attribute__((cleanup(lineage_deinit))) struct lineage below;
    lineage_init(&below, view, &children_table);
    lineage_add_links(&below, job);
    for (const struct relative *at = below.first; at != NULL; at = at->next) {
        struct job_spec step;
        TRY(state_get_spec(view, at->serial, &step, err));
        if (!inherits_node(&step))
            continue;

        struct unfit_nodes unfit = {.causes = {NULL, 0}};
        if (job_follows_parent(&step))
            TRY(row_get_or_zeros(view, KEY(&unfit_nodes_table, at->serial), &unfit, err));
        const char *cause = node_pairs_find(unfit.causes, node);
        if (cause != NULL && node_pairs_find(unfit.causes, home) == NULL) {
            (void)!error_set(fault, STATUS_INVALID, "for its step %s, %s", step.name, cause);
            return STATUS_OK;
        }
        lineage_add_links(&below, at->serial);
    }
    return below.status == STATUS_OK ? STATUS_OK : lineage_error(&below, err);
}

/* For a job without a certain fault. `missing`: the text of CHECK_LACKS_PROGRAM, or NULL.
 *
 * An earlier step may create a step's program, so its absence counts only if the home has it. The home records its own
 * lack to tell the other nodes; it gets the runs anyway. */
static enum status find_fault_in_pipeline(const struct api *api, struct state_view *view, uint64_t job,
                                          const char *missing, struct error *fault, struct error *err)
{
    bool has_steps = false;
    TRY(rows_exist(view, KEY(&children_table, job), &has_steps, err));
    if (!has_steps && missing == NULL)
        return STATUS_OK;

    struct job_spec spec;
    struct job_home home = {.node = ""};
    TRY(state_get_spec(view, job, &spec, err));
    if (job_keeps_home(&spec))
        TRY(find_pipeline_home(view, job, &home, err));
    if (home.node[0] == '\0')
        return STATUS_OK;

    const char *node = cluster_node_id(api->config.cluster), *at_home = "";
    TRY(read_cause(view, job, home.node, &at_home, err));
    const bool lack_counts = at_home[0] == '\0' || strcmp(node, home.node) == 0;
    if (missing == NULL || spec.rules.depends_count == 0 || !lack_counts)
        return find_fault_of_steps(view, job, node, home.node, fault, err);

    (void)!error_set(fault, STATUS_INVALID, "%s", missing);
    return STATUS_OK;
}

/* --- this node --- */

enum status fitness_is_denied(const struct api *api, struct state_view *view, uint64_t job, bool *ret,
                              struct error *err)
{
    struct error fault = {.code = STATUS_OK};
    TRY(or_absent(find_fault_in_pipeline(api, view, job, NULL, &fault, err)));

    const char *cause = "";
    TRY(read_cause(view, job, cluster_node_id(api->config.cluster), &cause, err));
    *ret = cause[0] != '\0' || fault.code != STATUS_OK;
    return STATUS_OK;
}

enum status fitness_settle(struct api *api, struct state_view *view, uint64_t job, const struct check_result *result,
                           struct error *err)
{
    struct error fault = {.code = STATUS_OK};
    const char *missing = result->verdict == CHECK_LACKS_PROGRAM ? result->text : NULL;
    if (result->verdict != CHECK_CANNOT_START)
        TRY(or_absent(find_fault_in_pipeline(api, view, job, missing, &fault, err)));

    const char *node = cluster_node_id(api->config.cluster), *stored = "";
    const char *cause = result->verdict == CHECK_CANNOT_START ? result->text : fault.message;
    TRY(read_cause(view, job, node, &stored, err));
    if (result->verdict == CHECK_UNANSWERED || strcmp(stored, cause) == 0)
        return STATUS_OK;

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    unfit_node_encode(job, node, cause, &command);
    if (command.failed)
        return error_no_memory(err);
    return cluster_propose(api->config.cluster, PROPOSE_CLIENT, buffer_bytes(&command), NO_WAITER, err);
}

enum status fitness_find_other_node(const struct api *api, struct state_view *view, const struct checked_job *checked,
                                    bool *ret, struct error *err)
{
    const struct job_spec *spec = &checked->spec;
    *ret = false;
    if (spec->placement == PLACEMENT_ALL || spec->placement == PLACEMENT_LEADER)
        return STATUS_OK;

    struct kept_home kept;
    TRY(state_get_kept_home(view, spec, &kept, err));
    if (kept.node[0] != '\0' && spec->rules.has_hook == 0) {
        *ret = strcmp(kept.node, cluster_node_id(api->config.cluster)) != 0;
        return STATUS_OK;
    }

    /* While the home of a command is away, its runs wait rather than go to a node that cannot start them. */
    struct job_home home;
    TRY(state_get_used_home(view, spec, &home, err));
    const bool waits_for_home = home.node[0] != '\0' && job_uses_node_files(spec);
    if (waits_for_home) {
        *ret = strcmp(home.node, cluster_node_id(api->config.cluster)) != 0;
        return STATUS_OK;
    }
    TRY(state_get_home(view, spec, &home, err));

    struct job_place place = {.host = 0};
    for (;;) {
        const enum status status = place_next(api, view, checked, &place, err);
        if (status != STATUS_OK)
            return or_absent(status);
        if (!place.may_get_job || place.node[0] == '\0')
            continue;

        const bool is_other = !place_is_here(api, &place);
        if (strcmp(place.name, home.node) == 0) {
            *ret = is_other;
            return STATUS_OK;
        }

        const char *cause = "";
        TRY(read_cause(view, spec->serial, place.name, &cause, err));
        *ret |= is_other && cause[0] == '\0';
    }
}
