/* Calendars, locks, pauses, notifiers, tokens and variables: documents with a name and a version. A struct
 * resource_type says how one is checked and stored; resource_read.c answers reads and resource_change.c changes, for
 * all of them. */
#ifndef CHRONOS_API_RESOURCE_H
#define CHRONOS_API_RESOURCE_H

#include "api/api_internal.h"
#include "api/lock_users.h"

/* What the state has. `row.document` is an object that begins with the name or id. */
struct resource {
    struct resource_row row;
    struct id job;                         /* of a notifier, which is a job */
    char implied[JOB_NAME_TEXT_SIZE + 32]; /* document of one that nobody has put */
};

/* For whom an answer is written. */
struct resource_reader {
    enum plugin_reader plugin;
    struct scope scope;
    int64_t now_ms;
    bool is_old_chronosctl;
    const struct lock_uses *lock_uses; /* of a GET, for a type with get_implied; otherwise NULL */
};

enum resource_action { RESOURCE_CREATE, RESOURCE_REPLACE, RESOURCE_REMOVE };

struct resource_edit {
    const struct resource_type *type;
    enum resource_action action;
    struct api *api;
    const struct caller *caller;
    char name[JOB_NAME_TEXT_SIZE]; /* CREATE: `build` chooses it */
    char if_match[256];            /* "": none */
    bool if_none;                  /* If-None-Match: * */
    bool dry_run;
    struct buffer text;    /* the request's body; its bytes count in api->edits_bytes */
    cJSON *body;           /* the same, parsed for the current attempt; NULL: REMOVE */
    int64_t now_ms;        /* of the current attempt */
    struct buffer written; /* the document after this change */
    int64_t version, created_ms;
    bool has_key, is_replay; /* the request has an idempotency key; an earlier one with it made the change */
    struct idempotency key;
    int http_status;
    bool is_confirming, is_confirmed; /* as in struct edit */
    uint32_t tries;
    char secret[TOKEN_TEXT_SIZE];      /* a new token, which only the answer to its request shows; "": none */
    char job_name[JOB_NAME_TEXT_SIZE]; /* of a notifier, for the executor's check */
    bool is_agreed;                    /* the executor has accepted the config that was made of `agreed_version` */
    int64_t agreed_version;
};

enum resource_step {
    RESOURCE_PROPOSE,
    RESOURCE_ASK_EXECUTOR, /* then build again */
    RESOURCE_DONE,         /* there is nothing to change */
    RESOURCE_REFUSE,
};
struct resource_next {
    enum resource_step step;
    struct audit_entry audit;    /* PROPOSE; resource_change.c sets it */
    const char *executor;        /* ASK_EXECUTOR */
    struct plugin_params params; /* ASK_EXECUTOR; free it */
    bool is_final;               /* REFUSE: the reason is the request, not this node's state, which may lag */
    struct error err;            /* REFUSE */
    struct field_errors errors;  /* REFUSE: if there are any, they replace the message */
};

struct resource_type {
    const char *noun; /* "calendar" */
    const char *list; /* "calendars": the path below /api/v1, and the member of a list's answer */
    /* POST chooses the name, which is an id; NULL: the path of a PUT has it, or `build` takes it from the body of a
     * POST, which then has no idempotency key. */
    const char *id_prefix;
    char cursor; /* kind of the list's cursors */
    /* The keys of the table are this prefix and the name. */
    enum state_table table;
    struct bytes prefix;
    uint32_t most; /* that there can be */

    /* NOT_FOUND leaves err unchanged. Borrowed until the next read of the view. */
    enum status (*get)(struct state_view *view, const char *name, struct resource *ret, struct error *err);
    /* A lock that is in use but was never put; NULL for other types. */
    enum status (*get_implied)(struct state_view *view, const char *name, const struct resource_reader *reader,
                               struct resource *ret, struct error *err);
    /* Fills `written` and the command, whose buffer is empty; `present` NULL: there is none. Sets ret->step. A dry run
     * drops the command. */
    void (*build)(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                  struct buffer *command, struct resource_next *ret);
    /* Appends the document for this reader; NULL: as it is stored. Any thread. */
    enum status (*show)(const struct api *api, struct bytes document, enum plugin_reader reader, struct buffer *out,
                        struct error *err);
    /* Members that no document has; NULL: none. Any thread. */
    enum status (*add)(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                       const struct resource_reader *reader, struct error *err);
    /* Whether the resource exists for callers with this scope, which is not all jobs; NULL: always. Any thread. */
    bool (*exists_for)(struct state_view *view, struct bytes document, const struct scope *scope);
};

/* --- resource_read.c --- */

void resource_get(struct api *api, const struct http_request *request, const struct resource_type *type,
                  struct bytes name);
void resource_list(struct api *api, const struct http_request *request, const struct resource_type *type);
/* Appends the whole answer. */
must_use enum status resource_write(const struct api *api, struct state_view *view, const struct resource_type *type,
                                    const char *name, const struct resource *resource,
                                    const struct resource_reader *reader, struct buffer *out, struct error *err);
/* Calls `get` of the type. NOT_FOUND also if the resource does not exist for this scope. */
must_use enum status resource_find(const struct resource_type *type, struct state_view *view, const char *name,
                                   const struct scope *scope, struct resource *ret, struct error *err);
/* NOT_FOUND with a message. */
enum status resource_missing(const struct resource_type *type, const char *name, struct error *err);
/* False: too long for a name. */
bool resource_name_read(struct bytes text, char out[JOB_NAME_TEXT_SIZE]);

/* --- resource_change.c --- */

/* For a `build`: refuses with the message or the errors that `next` has. Returns false. */
bool resource_refuse(struct resource_next *next, enum status code, bool is_final);
/* The executor does not accept the config. */
void resource_refuse_config(const struct error *err, struct field_errors *errors);
/* For a `build`: makes the command that stores `written`, or deletes the resource if that is empty. */
void resource_put_written(const struct resource_edit *edit, enum resource_kind kind, const struct resource *present,
                          struct buffer *command, struct resource_next *next);
void resource_change(struct api *api, const struct http_request *request, const struct resource_type *type,
                     enum resource_action action, struct bytes name);

#endif
