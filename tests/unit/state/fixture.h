/* A state on a real backend in its own directory, checked after every batch: the invariants hold, and a mirror built
 * only from the published changes equals the tables. */
#ifndef CHRONOS_TESTS_STATE_FIXTURE_H
#define CHRONOS_TESTS_STATE_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/json.h"
#include "state/level.h"
#include "state/state.h"
#include "state_check.h"

#define ARRAY_COUNT(a) ((uint32_t)(sizeof(a) / sizeof((a)[0])))
#define START_MS INT64_C(1800000000000)

extern struct error failure; /* the `err` argument of calls in OK() */
#define OK(expression)                                                                                                 \
    do {                                                                                                               \
        if (expression)                                                                                                \
            fail_msg("%s: %s", #expression, failure.message);                                                          \
    } while (0)

struct mirror {
    struct table_rows open, marks, sched;
};

struct fixture {
    const char *backend;
    char directory[256];
    struct store *store;
    struct state *state;
    struct state_changes changes; /* of the newest batch */
    struct mirror mirror;
    struct id_source ids;
    int64_t now_ms;    /* stamp of the next command */
    int64_t mark_ms;   /* wall clock for edits; 0: the stamp */
    bool is_tagged;    /* commands get tagged fields, as at each level but the first */
    int64_t behind_ms; /* in these commands: how far the leader's wall clock is behind the stamp */
    uint64_t map_bytes;
    bool unchecked; /* the test has damaged the state: no checks after batches */
};

/* "lmdb" or "sqlite": backend of the current group. */
extern const char *fixture_backend;
/* Runs the group once per backend; returns the sum of failures. Only the commas keep the four calls in order. */
#define RUN_ON_BACKENDS(name, tests)                                                                                   \
    (fixture_use("lmdb"), fixture_failures = cmocka_run_group_tests_name(name " on lmdb", tests, NULL, NULL),          \
     fixture_use("sqlite"), fixture_failures + cmocka_run_group_tests_name(name " on sqlite", tests, NULL, NULL))
extern int fixture_failures;
void fixture_use(const char *backend);

/* Its first entry has raised it to FEATURE_LEVEL. map_bytes 0: the default. */
struct fixture *fixture_open(const char *backend, uint64_t map_bytes);
/* At level 1 and without any entry, for tests of old data and of the store itself. */
struct fixture *fixture_open_unraised(const char *backend, uint64_t map_bytes);
struct fixture *fixture_open_empty(const char *backend, uint64_t map_bytes); /* opens only `store`, which is empty */
void fixture_reopen(struct fixture *f);
void fixture_close(struct fixture *f); /* deletes its directory */
int fixture_setup(void **state);       /* for cmocka: opens a fixture on fixture_backend */
int fixture_setup_unraised(void **state);
int fixture_teardown(void **state);
struct plugin_component;
struct store *fixture_store(struct fixture *f); /* opens only the store again; the state is closed */
void fixture_close_state(struct fixture *f);

/* Stamps the command, applies it, checks the state, and frees the buffer. */
struct apply_result fixture_apply(struct fixture *f, struct buffer *command);
/* As fixture_apply, for a command that ends the process; nothing may have changed. */
enum status fixture_apply_fatal(struct fixture *f, struct buffer *command, struct error *err);
void fixture_raise(struct fixture *f, uint32_t level);
void fixture_check(struct fixture *f);
uint64_t fixture_hash(struct fixture *f);
struct id fixture_id(struct fixture *f);
struct buffer command_buffer(void);
void put_raw(struct fixture *f, const char *table, const void *key, size_t key_size, const void *row, size_t row_size);

/* --- shortcuts for commands --- */

struct job_spec spec_named(const char *name);
struct apply_result put_job(struct fixture *f, const struct job_spec *spec, const struct id *id,
                            uint32_t expected_version, bool resets_mark, const struct decision *due);
/* Creates a job. Returns its serial, and checks that it is the next one. */
uint64_t create_job(struct fixture *f, const struct job_spec *spec, struct id *ret_id);
struct apply_result delete_job(struct fixture *f, const struct id *id, bool cancel_running, const struct decision *due);
struct apply_result enable_job(struct fixture *f, const struct id *id, bool enabled, const struct decision *due);
/* Applies one decision with these due times, on `node` or without a node. It covers the time from the job's mark to the
 * last due time. */
struct apply_result decide(struct fixture *f, const struct decision *decision, const struct placement_node *node);
/* Creates a run for one due time at the current time. */
struct apply_result fire(struct fixture *f, uint64_t serial, enum run_trigger trigger,
                         const struct placement_node *node, struct id *ret_execution);
struct placement_node node_up(struct fixture *f, const char *name, uint64_t session);
struct apply_result trigger(struct fixture *f, const struct id *job, bool force, const struct placement_node *node,
                            struct id *ret_execution);
struct apply_result assign(struct fixture *f, const struct id *execution, uint32_t attempt,
                           const struct placement_node *node);
struct run_report report_of(struct fixture *f, const struct id *execution, enum report_kind kind);
struct apply_result report(struct fixture *f, const struct run_report *item);
void start_attempt(struct fixture *f, const struct id *execution); /* its node reports that */
struct apply_result finish(struct fixture *f, const struct id *execution, enum run_status outcome);
struct apply_result cancel(struct fixture *f, const struct id *execution, enum reason reason);
struct apply_result close_run(struct fixture *f, const struct id *execution, enum reason reason);

/* --- reading --- */

struct job_marks marks_of(struct fixture *f, uint64_t serial);
bool has_marks(struct fixture *f, uint64_t serial);
struct job_spec spec_of(struct fixture *f, uint64_t serial);                        /* without schedules */
bool get_open(struct fixture *f, const struct id *execution, struct open_run *ret); /* without overrides */
struct open_run need_open_run(struct fixture *f, const struct id *execution);
/* Status and reason of an ended run, from the row's JSON; PENDING: it has not ended. */
enum run_status ended(struct fixture *f, const struct id *execution, char reason[32]);
#define assert_ended(f, execution, status, why)                                                                        \
    do {                                                                                                               \
        char reason_[32];                                                                                              \
        assert_int_equal(ended(f, execution, reason_), status);                                                        \
        assert_string_equal(reason_, why);                                                                             \
    } while (0)
/* The JSON of an open or ended execution, parsed; the caller frees it. */
cJSON *text_of(struct fixture *f, const struct id *execution);
uint32_t count_rows(struct fixture *f, enum state_table table);
uint32_t count_changes(const struct fixture *f, enum state_change_kind kind);

#endif
