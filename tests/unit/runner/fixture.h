/* A node without a scheduler: a real cluster of one in a temporary folder, a runner, and the probe executor. */
#ifndef CHRONOS_TESTS_RUN_FIXTURE_H
#define CHRONOS_TESTS_RUN_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "lib/base/file.h"
#include "node/runner/runner_internal.h"

#define OK(call) ok((call), #call, __FILE__, __LINE__)
void ok(enum status status, const char *call, const char *file, int line);
extern struct error failure;

#define NODE "node-1"

struct node {
    char directory[256], journal[300];
    uv_loop_t loop;
    uv_timer_t tick; /* keeps the loop turning while a test waits */
    struct cluster *cluster;
    struct runner *runner;
    struct id_source ids;
    bool withdrawn, drained, stopped, answered;
    struct apply_result result;
};

struct node_options {
    uint32_t replicated_bytes;
    int64_t captured_bytes, grace_ms, retention_ms;
    int64_t lease_ms; /* 0: no lease needed; otherwise the test grants it, because this cluster sends no beats */
};
extern const struct node_options node_defaults;
/* The runner's write_off_ms, wedged_ms and commit_wait_ms, so that it does not give up a thread that a busy machine
 * holds back. A test shortens one of them while an executor or the cluster is sure not to answer. */
enum { NODE_PATIENCE_MS = 3600 * 1000 };

const struct plugin_component *backend(void);
void temporary_directory(char out[256]);
void remove_directory(const char *directory);

/* started and announced */
void node_open(struct node *node, const char *directory, const struct node_options *options);
void node_open_unannounced(struct node *node, const char *directory, const struct node_options *options);
void node_close(struct node *node); /* cancels all runs, stops, and frees the node */
void node_begin_drain(struct node *node, int64_t timeout_ms);
void node_drain(struct node *node, int64_t timeout_ms); /* waits until the runner has drained */
void node_stop(struct node *node);                      /* stops only the cluster */

/* Runs the loop until the condition holds; fails the test after 20 s. */
#define node_wait(node, condition)                                                                                     \
    do {                                                                                                               \
        uint64_t node_wait_until = uv_hrtime() + UINT64_C(20000000000);                                                \
        while (!(condition)) {                                                                                         \
            if (uv_hrtime() > node_wait_until)                                                                         \
                fail_msg("%s:%d: waited in vain for %s", __FILE__, __LINE__, #condition);                              \
            (void)uv_run(&(node)->loop, UV_RUN_ONCE);                                                                  \
        }                                                                                                              \
    } while (0)

/* Proposes a command and waits for the result. */
struct apply_result node_propose(struct node *node, const struct buffer *command);
/* Creates a job with the document {"name":..., <members>}. */
struct id node_job(struct node *node, const char *name, const char *members);
/* Triggers a run on this node. */
struct id node_trigger(struct node *node, const struct id *job, const char *overrides);
void node_cancel(struct node *node, const struct id *execution);

/* The status of a run in the state. */
bool run_ended(struct node *node, const struct id *execution);
bool run_in_phase(struct node *node, const struct id *execution, enum run_phase phase);
enum run_status run_outcome(struct node *node, const struct id *execution); /* the run must have ended */
/* the run must be open; without borrowed parts */
struct open_run run_open(struct node *node, const struct id *execution);
/* the run must have ended; free with cJSON_Delete */
cJSON *run_json(struct node *node, const struct id *execution);
void assert_json_string(const cJSON *object, const char *key, const char *expected);
void assert_json_int(const cJSON *object, const char *key, int64_t expected);
struct node_row node_row_of(struct node *node);

/* For the functions that walk rows of `local/`: counts them in the uint32_t `arg`. */
bool count_row(void *arg, const struct local_key *key, struct bytes row);
uint32_t outbox_rows(struct node *node);

bool journal_has(const struct node *node, const char *text);
uint32_t journal_count(const struct node *node, const char *text);
/* A path in the node's folder; touch creates the file. */
void gate_path(const struct node *node, const char *name, char out[300]);
void gate_open(const struct node *node, const char *name);

#endif
