/* The API of one node over a real state. The linker replaces the cluster by functions of the test, which can hold back
 * the commands of other nodes, as on a node that lags, or apply them after a write and before its answer. */
#ifndef CHRONOS_TESTS_API_WORLD_H
#define CHRONOS_TESTS_API_WORLD_H

#include "../state/fixture.h"
#include "node/api/api.h"
#include "support.h"

enum { WORLD_COMMANDS_MAX = 32, WORLD_BODY_MAX = 16384 };

struct answer {
    uint32_t count; /* must be 1 */
    int status;
    char headers[512], body[WORLD_BODY_MAX];
};

struct world {
    struct fixture *f;
    struct support *support;
    struct api *api;
    uv_loop_t loop;
    /* Commands of other nodes. `behind`: applied here only before a read index or the answer to a write. `after`:
     * committed directly after the next write. */
    struct buffer behind[WORLD_COMMANDS_MAX], after[WORLD_COMMANDS_MAX];
    uint32_t behind_count, after_count;
    uint32_t reads, proposals;              /* number of calls that the cluster has received */
    enum status refuses_reads, fails_reads; /* the cluster's error: at once, or later */
    /* Writes get the status `stuck_at` as their answer and are not applied here. */
    bool is_stuck;
    struct apply_result stuck_at;
    const char *refused_command; /* the command that the executor's own check refuses */
    const char *keys[2];         /* values of Idempotency-Key; NULL: no header */
    const char *if_none_match;   /* NULL: no header */
    const char *token;           /* "Bearer ..."; NULL: no header */
    const char *accept;          /* NULL: no header */
    const char *last_event_id;   /* NULL: no header */
    uint32_t slot;               /* of the next request's connection */
    bool is_late;                /* as in struct http_request */
    uint64_t now_ns;             /* time of the test's own clock */
    int64_t wall_ms;             /* time of the leader; 0: that of this machine */
    struct answer answer;
};
extern struct world world;

int world_setup(void **state);
int world_teardown(void **state);

/* Sends a request and runs the cluster until the answer. `if_match` and `body` may be NULL; `path` may have a query. */
void ask(enum http_method method, const char *path, const char *if_match, const char *body);
/* The first half of ask(): sends the request; play() runs the cluster. Between them other requests may be sent. */
void send_request(enum http_method method, const char *path, const char *if_match, const char *body);
void play(void);
/* Commits the write that was sent, but its answer is lost: this node gets the command (`ret_command`) only later. */
void lose_answer(struct buffer *ret_command);
/* Checks the answer's status and, if `words` is not NULL, a part of its body. */
void expect(int status, const char *words);
void expect_etag(const char *etag); /* "\"3\"" */

/* The next free place in world.behind and world.after. */
struct buffer *behind(void);
struct buffer *after(void);

/* Creates a job through the API, with this name and the description "first". */
struct id make_job(const char *name);
/* Write commands of other nodes. */
void theirs_put(struct buffer *command, const struct id *id, uint32_t expected_version, const char *name,
                const char *description);
void theirs_delete(struct buffer *command, const struct id *id);

#endif
