/* The runs of the executors under test, as the host sees them. Threads of the plugin report here, and the case waits.
 * The first broken rule of the contract is kept as a sentence, because only the case's own thread may end the case. */
#ifndef CHECK_RUNS_H
#define CHECK_RUNS_H

#include <stdbool.h>
#include <stdint.h>

#include <chronos/plugin.h>

struct kit_handle {
    uint32_t version;
    uint32_t size; /* 0: none */
    char data[CHRONOS_HANDLE_MAX];
};

struct run_seen {
    uint32_t completions;
    int32_t outcome;         /* enum chronos_outcome */
    bool was_early;          /* it completed before start() returned */
    uint64_t output_size;    /* all bytes, also those beyond the limit */
    int64_t started_ms;      /* monotonic */
    int64_t first_output_ms; /* 0: none */
    int64_t completed_ms;    /* 0: not yet */
    char message[256];
    struct kit_handle handle;
};

/* A new token. */
uint64_t runs_add(uint64_t output_limit);
/* start() has returned. After an error the run must not complete. */
void runs_started(uint64_t token, int32_t status);
/* From here on the host answers NOTFOUND for the run. */
void runs_give_up(uint64_t token);
/* False: the run has not completed in time. Returns early after a broken rule. */
bool runs_wait(uint64_t token, int64_t timeout_ms, struct run_seen *ret);
struct run_seen runs_look(uint64_t token);
/* A run whose commit() has no answer yet; 0: none. Each is returned once. */
uint64_t runs_take_commit(void);
/* A run that has completed with a handle, and was not given up; 0: none. Each is returned once. */
uint64_t runs_take_release(void);
void runs_set_handle(uint64_t token, const struct kit_handle *handle);
/* Between the two calls an instance exists; outside of them every report breaks a rule. */
void runs_open(void);
void runs_close(void);
/* The first broken rule; "": none. The text never changes once it is there. */
const char *runs_fault(void);

/* What the host's functions do. [any] */
int32_t runs_complete(uint64_t token, const struct chronos_result *result);
int32_t runs_commit(uint64_t token, uint32_t version, const struct chronos_bytes *handle);
int32_t runs_waits(uint64_t token);
int32_t runs_output(uint64_t token, int32_t stream, const void *data, uint64_t size);

#endif
