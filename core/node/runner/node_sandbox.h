/* The sandbox that systemd has put this node in, and so the commands of its jobs. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_NODE_SANDBOX_H
#define CHRONOS_NODE_RUNNER_NODE_SANDBOX_H

#include <string.h>

#include <cjson/cJSON.h>

#include "lib/plugin/registry.h"
#include "lib/sandbox/obstacles.h"
#include "model/questions.h"
#include "state/command.h"

struct attempt;
struct node_sandbox;
struct runner;
struct runner_config;

/* NULL: the node is in no sandbox, runs no commands, or has no memory. Blocks to look up users. */
struct node_sandbox *node_sandbox_new(struct runner *runner, const struct runner_config *config);
void node_sandbox_free(struct node_sandbox *node); /* accepts NULL */

/* Borrowed until the next call; NULL: this node has none. */
const struct sandbox *runner_sandbox(const struct runner *runner);

/* Finds what blocks a job with this config of such an executor. Returns the sandbox, borrowed until the next call.
 * NULL: there is none, the job does not run in it, or its placement excludes this node. */
const struct sandbox *runner_find_obstacles(const struct runner *runner, const struct job_spec *spec, const cJSON *tags,
                                            const cJSON *config, struct obstacles *obstacles);

/* The command, user and cwd of a job's config. Free it with cJSON_Delete. NULL: no memory. */
cJSON *node_sandbox_command(const cJSON *config);
/* If the error of a failed attempt or the end of its output shows that the sandbox or a permission blocked it, appends
 * this and the remedy to its message. Of the paths in the output, it names only those that the command has. */
void node_sandbox_explain(struct node_sandbox *node, struct attempt *attempt, struct bytes output);
/* The same for a success in the sandbox that printed such an error anywhere. True: the message has a hint. */
bool node_sandbox_hint(struct node_sandbox *node, struct attempt *attempt, struct bytes output);

#endif
