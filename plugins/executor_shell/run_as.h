/* Decides which user, group, nice value and limits a job may have on this node: the options `user`, `group`, `nice` and
 * `limits` of the job, the node's defaults, and the rights of this node. */
#ifndef EXECUTOR_SHELL_RUN_AS_H
#define EXECUTOR_SHELL_RUN_AS_H

#include <stdbool.h>
#include <stddef.h>

#include <chronos/plugin.h>

#include "keeper_link.h"
#include "guardian/run_limits.h"

/* The node passes `user` under this name for a line of chronos --jobs, which needs no `allowed_users`. No option can
 * have the name. */
#define RUN_AS_ALLOWED_USER "$user"

/* The options of one job; text is borrowed from its parameters. */
struct run_as {
    const char *user, *group; /* NULL: not set */
    int nice;                 /* GUARDIAN_NICE_KEEP: not set */
    struct run_limits limits;
    bool is_user_allowed;  /* it came as RUN_AS_ALLOWED_USER */
    bool is_user_default;  /* it is defaults.user, which only `allowed_users` can allow */
    const char *cron_user; /* it runs outside the sandbox as this user; NULL: no */
    uint32_t cron_flags;   /* enum guardian_flag */
};

void run_as_init(struct run_as *as);
/* True if the parameter is one of these options; then it is stored in *as. */
bool run_as_take(struct run_as *as, const struct chronos_param *param);

/* Writes that this machine does not allow the user, and the command that allows it. [any] */
void run_as_describe_missing_consent(const char *user, bool is_inherited, char *out, size_t size);

struct run_rules;

/* Reads `allowed_users` and looks these users up, so that run_as_check never has to wait. `keeper` must outlive the
 * rules. */
int32_t run_rules_new(const struct chronos_host *host, const struct keeper_link *keeper, struct run_rules **ret,
                      struct chronos_error *err);
/* Assumes the rights of a node, for a check of the configuration in another process. */
void run_rules_suppose_rights(struct run_rules *rules);
/* Logs which of `allowed_users` do not exist. */
void run_rules_tell_missing(const struct run_rules *rules, const struct chronos_host *host);
void run_rules_free(struct run_rules *rules); /* accepts NULL */

/* INVALID with the reason why this node may not run such a job. [any] */
int32_t run_as_check(const struct run_rules *rules, const struct run_as *as, struct chronos_error *err);
/* The user's home as it was when the node started; "" if unknown. Borrowed from the rules. [any] */
const char *run_as_home(const struct run_rules *rules, const struct run_as *as);

#endif
