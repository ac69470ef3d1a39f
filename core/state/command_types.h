/* The registry of the commands of the log (docs/internals/recipes.md, "Add a command of the log"). The columns:
 *
 *   name, number   COMMAND_<name> and its number in the log: only append
 *   function       applies it (state/apply/apply_internal.h); the registry declares it
 *   level          its first feature level; below it, such an entry is damage
 *   fields         how many tags from COMMAND_FIELD_OWN on it may have
 *   proposer       ANY_NODE: a follower may forward it; LEADER: only the leader makes it
 *   topic          how `chronos store repair` counts it if it is lost */
#ifndef CHRONOS_STATE_COMMAND_TYPES_H
#define CHRONOS_STATE_COMMAND_TYPES_H

#include <stdint.h>

/* clang-format off */
#define COMMAND_TYPES(X) \
    X(NOOP,             1, apply_noop,            1,  0, ANY_NODE, INTERNAL) \
    X(JOB_PUT,          2, apply_job_put,         1,  5, ANY_NODE, JOBS) \
    X(JOB_DELETE,       3, apply_job_delete,      1,  1, ANY_NODE, JOBS) \
    X(JOB_ENABLE,       4, apply_job_enable,      1,  0, ANY_NODE, JOBS) \
    X(DECIDE,           5, apply_decide,          1,  0, ANY_NODE, RUN_STARTS) \
    X(TRIGGER,          6, apply_trigger,         1, 19, ANY_NODE, RUN_STARTS) \
    X(ASSIGN,           7, apply_assign,          1,  0, ANY_NODE, RUN_STARTS) \
    X(REPORT,           8, apply_report,          1,  0, ANY_NODE, RUN_REPORTS) \
    X(CANCEL,           9, apply_cancel,          1,  0, ANY_NODE, RUN_REPORTS) \
    X(CLOSE,           10, apply_close,           1,  0, ANY_NODE, RUN_REPORTS) \
    X(NODE_UP,         11, apply_node_up,         1,  1, ANY_NODE, INTERNAL) \
    X(SWEEP,           12, apply_sweep,           1,  4, ANY_NODE, INTERNAL) \
    X(RESTORE,         13, apply_restore,         1,  0, LEADER,   INTERNAL) \
    X(FEATURE_LEVEL,   14, apply_feature_level,   1,  0, LEADER,   INTERNAL) \
    X(NODE_GONE,       15, apply_node_gone,       1,  0, LEADER,   INTERNAL) \
    X(DRAIN,           16, apply_drain,           1,  1, LEADER,   SETTINGS) \
    X(REWIND,          17, apply_rewind,          2,  0, LEADER,   INTERNAL) \
    X(RESOURCE_PUT,    18, apply_resource_put,    2,  1, ANY_NODE, SETTINGS) \
    X(RESOURCE_DELETE, 19, apply_resource_delete, 2,  0, ANY_NODE, SETTINGS) \
    X(FOLLOW,          20, apply_follow,          2,  2, LEADER,   RUN_STARTS) \
    X(NOTE,            21, apply_note,            2,  0, LEADER,   INTERNAL) \
    X(BACKFILL,        22, apply_backfill,        2,  0, ANY_NODE, SETTINGS) \
    X(PING,            23, apply_ping,            2,  2, ANY_NODE, RUN_REPORTS) \
    X(STRIKE,          24, apply_strike,          2,  0, ANY_NODE, INTERNAL) \
    X(RELEASE,         25, apply_release,         2,  0, ANY_NODE, SETTINGS) \
    X(PING_KEY,        26, apply_ping_key,        2,  0, ANY_NODE, JOBS) \
    X(PING_EXTEND,     27, apply_ping_extend,     2,  0, LEADER,   INTERNAL) \
    X(OWE,             28, apply_owe,             3,  0, LEADER,   INTERNAL) \
    X(HOLD,            29, apply_hold,            3,  0, LEADER,   INTERNAL) \
    X(HOST_JOIN,       30, apply_host_join,       3,  0, ANY_NODE, INTERNAL) \
    X(HOST_PRESENCE,   31, apply_host_presence,   3,  0, ANY_NODE, INTERNAL) \
    X(HOST_EDIT,       32, apply_host_edit,       3,  0, ANY_NODE, INTERNAL) \
    X(HOST_TOKEN,      33, apply_host_token,      3,  0, ANY_NODE, INTERNAL) \
    X(HOST_REVOKE,     34, apply_host_revoke,     3,  0, ANY_NODE, INTERNAL) \
    X(HOST_KEY,        35, apply_host_key,        3,  0, ANY_NODE, INTERNAL) \
    X(HOST_ADDRESS,    36, apply_host_address,    3,  0, ANY_NODE, INTERNAL) \
    X(HOST_REPORT,     37, apply_host_report,     3,  0, ANY_NODE, INTERNAL) \
    X(HOST_STEP,       38, apply_host_step,       3,  0, LEADER,   INTERNAL) \
    X(ROLLOUT_CONTROL, 39, apply_rollout_control, 3,  0, ANY_NODE, INTERNAL) \
    X(COPY_ADOPT,      40, apply_copy_adopt,      3,  0, ANY_NODE, INTERNAL) \
    X(COPY_DROP,       41, apply_copy_drop,       3,  0, ANY_NODE, INTERNAL) \
    X(COPY_CONFIRM,    42, apply_copy_confirm,    3,  0, ANY_NODE, INTERNAL) \
    X(COPY_FETCH,      43, apply_copy_fetch,      3,  0, ANY_NODE, INTERNAL) \
    X(COPY_DOCUMENT,   44, apply_copy_document,   3,  0, ANY_NODE, INTERNAL) \
    X(HANDOVER,        45, apply_handover,        3,  0, ANY_NODE, INTERNAL) \
    X(DUE_REPORT,      46, apply_due_report,      3,  0, ANY_NODE, INTERNAL) \
    X(INVENTORY,       47, apply_inventory,       3,  0, ANY_NODE, INTERNAL) \
    X(CALLS,           48, apply_calls,           3,  0, ANY_NODE, INTERNAL) \
    X(CALLS_TAKE,      49, apply_calls_take,      3,  0, LEADER,   INTERNAL) \
    X(APPROVE,         50, apply_approve,         3,  0, ANY_NODE, INTERNAL) \
    X(ROUND_CANCEL,    51, apply_round_cancel,    3,  0, ANY_NODE, INTERNAL) \
    X(ROUND_RESUME,    52, apply_round_resume,    3,  2, ANY_NODE, INTERNAL) \
    X(DEADLINE,        53, apply_deadline,        3,  0, LEADER,   INTERNAL) \
    X(DISMISS,         54, apply_dismiss,         4,  0, ANY_NODE, SETTINGS) \
    X(HOST_DIFFERENCES, 55, apply_host_differences, 4, 0, ANY_NODE, INTERNAL) \
    X(HOST_STRAY,      56, apply_host_stray,      4,  0, ANY_NODE, INTERNAL) \
    X(HOST_LINES,      57, apply_host_lines,      4,  0, ANY_NODE, INTERNAL) \
    X(SOURCE,          58, apply_source,          4,  0, ANY_NODE, SETTINGS) \
    X(RETRY_NOW,       59, apply_retry_now,       5,  0, ANY_NODE, RUN_STARTS) \
    X(SYSTEM_PROBLEM,  60, apply_system_problem,  5,  0, ANY_NODE, INTERNAL) \
    X(PREFLIGHT,       61, apply_preflight,       5,  0, ANY_NODE, INTERNAL) \
    X(TRIAL,           62, apply_trial,           5,  0, ANY_NODE, RUN_STARTS) \
    X(HOOK_REPORT,     63, apply_hook_report,     5,  0, ANY_NODE, INTERNAL) \
    X(ROSTER,          64, apply_roster,          5,  1, ANY_NODE, SETTINGS) \
    X(NODE_MAINTENANCE, 65, apply_node_maintenance, 5, 0, ANY_NODE, SETTINGS) \
    X(DEPLOY,          66, apply_deploy,          5,  0, ANY_NODE, SETTINGS) \
    X(UNFIT_NODE,      67, apply_unfit_node,      6,  0, ANY_NODE, INTERNAL) \
    X(NODE_SETTINGS,   68, apply_node_settings,   6,  0, ANY_NODE, INTERNAL) \
    X(SANDBOX_LEAVE,   69, apply_sandbox_leave,   7,  0, ANY_NODE, INTERNAL) \
    X(SANDBOX_ALLOW,   70, apply_sandbox_allow,   7,  0, ANY_NODE, JOBS) \
    X(NODE_ABSENCE,    71, apply_node_absence,    7,  0, LEADER,   INTERNAL) \
    X(AWAIT_NODE,      72, apply_await_node,      7,  0, LEADER,   INTERNAL) \
    X(OUTAGE,          73, apply_outage,          7,  0, LEADER,   INTERNAL) \
    X(EXCLUDED_HOURS,  74, apply_excluded_hours,  9,  0, LEADER,   INTERNAL) \
    X(NODE_PROGRAMS,   75, apply_node_programs,   9,  0, ANY_NODE, INTERNAL) \
    X(AWAIT_PARENTS,   76, apply_await_parents,  10,  0, LEADER,   RUN_STARTS) \
    X(LONG_VALUE,      77, apply_long_value,     10,  0, ANY_NODE, RUN_REPORTS) \
    X(ITEM_SKIP,       78, apply_item_skip,      10,  0, ANY_NODE, SETTINGS)
/* clang-format on */

#define X(name, number, ...) COMMAND_##name = number,
enum command_type { COMMAND_TYPES(X) };
#undef X

enum command_proposer { PROPOSER_LEADER, PROPOSER_ANY_NODE };
enum command_topic { TOPIC_JOBS, TOPIC_SETTINGS, TOPIC_RUN_STARTS, TOPIC_RUN_REPORTS, TOPIC_INTERNAL, TOPIC_COUNT };

struct command_traits {
    uint32_t level;
    uint16_t own_fields;
    enum command_proposer proposer;
    enum command_topic topic;
};
/* A type that this version does not know has level 0 and no fields, is the leader's, and is internal. */
struct command_traits command_traits_of(enum command_type type);

#endif
