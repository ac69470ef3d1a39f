#include "state/problems/apply/late_nodes.h"

#include "state/health/apply/health_internal.h"
#include "state/rounds/apply/owing_nodes.h"

enum status late_nodes_hand_over(struct job_problems *p, const struct work *work, const struct job_marks *marks,
                                 const struct job_result *result)
{
    const bool has_nodes = work->is_on_all_nodes && result->nodes[0] != '\0';
    const bool has_own_problem = work->is_backfill || work->counts_each_time || work->overrides != 0;
    if (!has_nodes || has_own_problem || !has_rule(p->a, RULE_ONLY_WORK_CLOSES))
        return STATUS_OK;

    struct problem problem;
    TRY(problem_load(p, &(struct problem_key){p->serial, work->values, PROBLEM_WORK, 0}, &problem));
    if (problem_is_new(&problem) || problem.since_ms > result->scheduled_ms)
        return STATUS_OK;

    struct late_nodes found;
    TRY(work_find_late_nodes(p->a, work, marks, result, &found));
    TRY(owing_nodes_hand_over(p->a, &found.open_round, p->serial, found.lacking));
    if (problem.last_ms <= result->scheduled_ms || problem.nodes[0] == '\0')
        return STATUS_OK;

    const struct problem_part *newest = problem.failed.due_ms == problem.last_ms ? &problem.failed : &problem.missed;
    TRY(owing_nodes_hand_over(p->a, &newest->round, p->serial, found.lacking));
    node_list_add_all(problem.nodes, found.lacking);
    return problem_save(p, &problem);
}
