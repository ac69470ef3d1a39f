/* Shared by the commands about hosts. Functions that return an int report their error and return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_HOST_HOST_H
#define CHRONOS_CTL_COMMANDS_HOST_HOST_H

#include "ctl/client/invocation.h"
#include "ctl/client/row_list.h"

/* clang-format off */
#define HOST_TAG_FLAG {"tag", 0, FLAG_LIST, "KEY=VALUE", "only hosts with this tag; repeatable, all must match"}
#define HOST_FILTER_FLAGS \
    HOST_TAG_FLAG, \
    {"status", 0, FLAG_TEXT, "STATUS", "only hosts that are up, away, lost, draining or paused"}, \
    {"joined-with", 0, FLAG_TEXT, "NAME", "only hosts that joined with this host token"}
/* clang-format on */

/* --- select.c --- */

/* *ret is an array of the names and patterns in `words`, which may have commas and ranges. Free it with cJSON_Delete.
 */
int host_patterns(const char *const *words, size_t count, cJSON **ret);
bool host_is_pattern(const char *text); /* it has * or ? */
/* Adds the query parameter `name`, unless there are no patterns. */
void host_query_patterns(struct buffer *path, const cJSON *patterns);
/* Reads the hosts that match the operands and, if `is_filtered`, HOST_FILTER_FLAGS; at most
 * `limit` (0: all). */
int host_list(struct invocation *invocation, bool is_filtered, int64_t limit, struct row_list *hosts);
/* *ret is an array of the names that the operands select, each once: a pattern must match a host. `is_filtered`: the
 * command has HOST_FILTER_FLAGS. *ret_is_exact (may be NULL): the user has written each name. */
int host_select(struct invocation *invocation, bool is_filtered, cJSON **ret, bool *ret_is_exact);

/* Says that no host matches, and suggests a similar name. Returns an exit code. */
int host_complain_of_pattern(struct invocation *invocation, const char *pattern);
/* Sends a request whose body is `body` (NULL: none) to /api/v1/<collection>/<name><tail>. A POST takes effect once.
 * `ret` NULL: the answer is not wanted. */
int host_call(struct invocation *invocation, const char *method, const char *collection, const char *name,
              const char *tail, const cJSON *body, cJSON **ret);
/* Appends the member `name` of each row, one on a line. */
void host_append_names(struct invocation *invocation, const cJSON *rows, const char *name);

/* --- list.c --- */

/* Prints host runs: those of one host, or (`by_host`) those of one run. */
int host_show_runs(struct invocation *invocation, struct row_list *runs, bool by_host);

#endif
