/* Requests to Podman or Docker through their socket, or over TCP. One thread uses an engine; several requests can be in
 * flight. */
#ifndef EXECUTOR_CONTAINER_ENGINE_H
#define EXECUTOR_CONTAINER_ENGINE_H

#include <stdbool.h>
#include <stddef.h>

#include <cjson/cJSON.h>
#include <curl/curl.h>

#include <chronos/plugin.h>

#include "../engine_address.h"
#include "names.h"

/* A query for the containers or volumes that have a label: a format for its name and value, which need no escapes. */
#define ENGINE_LABEL_FILTER "filters=%%7B%%22label%%22%%3A%%5B%%22%s%%3D%s%%22%%5D%%7D"

enum { ENGINE_BODY_MAX = 16 << 20, ENGINE_PATH_SIZE = 2000, ENGINE_TIME_SIZE = 32 };

struct engine {
    CURLM *multi; /* NULL: out of memory */
    const char *socket;
    struct engine_address tcp; /* without a port if `socket` is a path */
    int version;               /* of the API: 40 is 1.40 */
    bool is_podman;
};

struct engine_call {
    CURL *easy; /* NULL: it has not begun */
    struct curl_slist *headers;
    const char *header;  /* a further line for the request; NULL: none */
    size_t archive_size; /* the body of the request is an archive of this size; 0: JSON */
    /* Gets the body of a good answer instead of `body`; NULL: none. */
    void (*on_data)(void *arg, const char *data, size_t size);
    void *arg;
    char *body; /* text, at most ENGINE_BODY_MAX bytes; NULL: empty */
    size_t size;
    bool is_over;
    long status;     /* of HTTP; 0: no answer */
    CURLcode failed; /* CURLE_OK: the answer is complete */
};

const char *engine_default_socket(void);                    /* Podman's, or Docker's if only that exists */
const char *engine_socket(const struct chronos_host *host); /* the option `socket`, or the default */
bool engine_init(struct engine *engine, const char *socket);
void engine_deinit(struct engine *engine);
bool engine_socket_is_valid(const char *socket);
bool engine_is_over_tcp(const struct engine *engine); /* then a proxy may refuse requests, and cut silent ones */
/* Returns `out`, with a time since 1970 as a query has it. */
const char *engine_format_time(int64_t ns, char out[ENGINE_TIME_SIZE]);

/* Begins the request that must come first: its answer sets `version` and `is_podman`. False: out of memory. */
bool engine_begin_ping(struct engine *engine, struct engine_call *call);
/* Begins a request; `json` NULL: without a body. It must stay valid until the end. False: out of memory. */
bool engine_begin(struct engine *engine, struct engine_call *call, const char *method, const char *path,
                  const char *json);
void engine_turn(struct engine *engine);                          /* reads and writes what is possible */
void engine_wait(struct engine *engine, int wake_fd, int ms);     /* wake_fd -1: none */
void engine_end(struct engine *engine, struct engine_call *call); /* frees it; also one in flight */
/* Waits for the end of a request. False: no complete response has arrived within that time. */
bool engine_finish(struct engine *engine, struct engine_call *call, int timeout_ms);
/* Whether a request that is over had reached the engine, and has met no other error than a timeout of a proxy. */
bool engine_was_accepted(const struct engine_call *call);
/* The engine's whole reason for a failure: `message` of its answer. The caller frees it. NULL: out of memory. */
char *engine_reason(const struct engine_call *call);

/* These return a member of an object in a response, or NULL and "" if there is none. `object` may be NULL. */
const cJSON *engine_member(const cJSON *object, const char *member);
const char *engine_text(const cJSON *object, const char *member);

#endif
