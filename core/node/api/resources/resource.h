/* Calendars, locks, pauses, notifiers, tokens and variables: documents with a name and a version. A struct
 * resource_type says how one is checked and stored; read.c answers reads and change.c changes, for
 * all of them. */
#ifndef CHRONOS_NODE_API_RESOURCES_RESOURCE_H
#define CHRONOS_NODE_API_RESOURCES_RESOURCE_H

#include "node/api/request/change.h"
#include "node/api/request/plan_part.h"
#include "lib/base/messages/warnings.h"
#include "node/views/coverage.h"
#include "node/views/lock_users.h"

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
    const struct lock_uses *lock_uses; /* of a GET, for a type with get_implied; otherwise NULL */
};

enum resource_action { RESOURCE_CREATE, RESOURCE_REPLACE, RESOURCE_REMOVE };

/* The checks of resource_review. */
enum resource_review {
    REVIEW_TAGS = 1,     /* the jobs that name it have its tags */
    REVIEW_READERS = 2,  /* no config with an option for administrators reads the variable */
    REVIEW_UNUSED = 4,   /* no job names it */
    REVIEW_COVERAGE = 8, /* finds the jobs that lose their only notifier; it refuses nothing */
};

struct resource_edit {
    struct change change;
    const struct resource_type *type;
    enum resource_action action;
    char name[JOB_NAME_TEXT_SIZE]; /* CREATE: `build` chooses it, or takes it from the body */
    struct buffer written;         /* the document after this change */
    struct warnings warnings;      /* that `build` adds to the answer */
    int64_t version, created_ms;
    char job_name[JOB_NAME_TEXT_SIZE]; /* of a notifier, for the executor's check */
    bool needs_version;                /* a put has an effect even if the document stays */
    bool is_agreed;                    /* the executor has accepted the config that was made of `agreed_version` */
    int64_t agreed_version;
    bool makes_key; /* the node had no key for secrets when the request came */
    /* Of a type with tags, for the current attempt: */
    bool is_read_only, changes_tags; /* the caller does not manage the present one; it gets other tags */
    unsigned reviews, passed;        /* enum resource_review: those that it needs, and those that it has passed */
    int64_t present_version;         /* for which it has passed them; 0: there was none */
    /* For REVIEW_COVERAGE: */
    struct recipient changed; /* the notifier afterwards; all zero: it is deleted */
    struct coverage_losses uncovered;
};

struct resource_type {
    const char *noun; /* "calendar" */
    const char *list; /* "calendars": the path below /api/v1, and the member of a list's answer */
    /* POST chooses the name, which is an id; NULL: the path of a PUT has it, or the body of a POST. */
    const char *id_prefix;
    char cursor; /* kind of the list's cursors */
    enum resource_kind kind;
    uint32_t most; /* that there can be */
    /* Its tags are its scope (model/resource_scope.h). Then `build` finds them checked in the body. */
    bool has_tags;
    enum resource_kind scoped_as;
    enum share_kind share; /* that a new one uses */
    /* What its deletion does to jobs. NONE: nothing, or it is refused while a job uses the resource. */
    enum disruption deletion;

    /* NOT_FOUND leaves err unchanged. Borrowed until the next read of the view. */
    enum status (*get)(struct state_view *view, const char *name, struct resource *ret, struct error *err);
    /* A lock that is in use but was never put; NULL for other types. */
    enum status (*get_implied)(struct state_view *view, const char *name, const struct resource_reader *reader,
                               struct resource *ret, struct error *err);
    /* Fills `written` and change.command, as the `build` of a change_type; `present` NULL: there is none. */
    enum status (*build)(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                         struct error *err);
    /* Refuses a DELETE before it reads the state; may be NULL. */
    enum status (*check_removal)(struct api *api, const char *name, struct error *err);
    /* Appends the document for this reader; NULL: as it is stored. Any thread. */
    enum status (*show)(const struct api *api, struct bytes document, enum plugin_reader reader, struct buffer *out,
                        struct error *err);
    /* Members that no document has; NULL: none. Any thread. */
    enum status (*add)(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                       const struct resource_reader *reader, struct error *err);
    /* Whether the resource exists for callers with this scope, which is not all jobs; NULL: always. Any thread. */
    bool (*exists_for)(struct state_view *view, struct bytes document, const struct scope *scope);
};

/* --- read.c --- */

/* Handlers for routes whose `data` is a resource_type. */
void resource_get(void *arg, const struct http_request *request, const struct route_match *match);
void resource_list(void *arg, const struct http_request *request, const struct route_match *match);
/* Appends the whole answer. */
must_use enum status resource_write(const struct api *api, struct state_view *view, const struct resource_type *type,
                                    const char *name, const struct resource *resource,
                                    const struct resource_reader *reader, struct buffer *out, struct error *err);
/* Calls `get` of the type. NOT_FOUND also if the resource does not exist for this scope. */
must_use enum status resource_find(const struct resource_type *type, struct state_view *view, const char *name,
                                   const struct scope *scope, struct resource *ret, struct error *err);
/* The first value of the key of its source (state/sources/sources.h). */
static inline unsigned resource_managed_kind(const struct resource_type *type)
{
    return MANAGED_RESOURCE(type->kind);
}
/* NOT_FOUND with a message. */
enum status resource_missing(const struct resource_type *type, const char *name, struct error *err);
/* False: too long for a name. */
bool resource_name_read(struct bytes text, char out[JOB_NAME_TEXT_SIZE]);

struct resource_names {
    char (*names)[JOB_NAME_TEXT_SIZE];
    uint32_t count;
};
/* The first `most` names from `from` on, in their order. Free *ret, also after an error. */
must_use enum status resource_names_read(const struct resource_type *type, struct state_view *view, struct bytes from,
                                         uint32_t most, struct resource_names *ret, struct error *err);
void resource_names_deinit(struct resource_names *names);

/* --- rights.c, review.c: for types with tags --- */

/* Puts the tags into the body, and sets `is_read_only` and `changes_tags`. A request may repeat a resource that is
 * read-only, so the caller refuses that later. */
must_use enum status resource_check_rights(struct resource_edit *edit, struct state_view *view,
                                           const struct resource *present, struct error *err);
enum status resource_set_shared(const struct resource_edit *edit, struct error *err); /* FORBIDDEN */
/* For a `build`: adds the tags of the body to `written`, if it has any. */
void resource_append_tags(struct resource_edit *edit);
/* For a `build` that deletes: CONFLICT with the names of the jobs in the scope, if any job names the resource. */
must_use enum status resource_check_unused(struct state_view *view, enum resource_kind kind, const char *name,
                                           const struct scope *scope, struct error *err);
/* CONFLICT if a job names the resource, and lacks the tags of `document`. */
must_use enum status resource_check_users(const struct resource_type *type, struct state_view *view, const char *name,
                                          struct bytes document, const struct scope *scope, struct error *err);
/* A scan_read; `data` is the edit. */
enum status resource_review(void *data, struct state_view *view, struct buffer *out, struct error *err);

/* --- change.c --- */

/* For a `build`: makes the command that stores `written`, or deletes the resource if that is empty. */
void resource_put_written(const struct resource_edit *edit, enum resource_kind kind, const struct resource *present);
/* For a `build`: returns INVALID for errors in change.body that do not depend on the state. */
static inline enum status resource_reject_body(struct resource_edit *edit)
{
    return change_final(&edit->change, STATUS_INVALID);
}

/* The steps of the types below. */
enum status resource_read(struct change *change, const struct http_request *request, struct error *err);
enum status resource_build(struct change *change, struct state_view *view, struct error *err);
enum status resource_judge(struct change *change, struct state_view *view, struct error *err);
enum status resource_answer(struct change *change, struct state_view *view, struct error *err);
void resource_deinit(struct change *change);

/* Members of a change_type. `name`: the noun of the resource_type, as a literal. */
#define RESOURCE_STEPS(type, name, what)                                                                               \
    .noun = (name), .read = resource_read, .build = resource_build, .applied = resource_judge,                         \
    .size = sizeof(struct resource_edit), .deinit = resource_deinit, .variant = (what), .data = (type),                \
    .is_optimistic = true
#define RESOURCE_DOCUMENT                                                                                              \
    .query = CHANGE_NAMES("dry_run"), .answer = resource_answer, .needs_body = true, .has_document = true
#define RESOURCE_POST(type, name)                                                                                      \
    RESOURCE_STEPS(type, name, RESOURCE_CREATE), RESOURCE_DOCUMENT, .action = name ".create", .http_status = 201

/* The data of a route. */
#define RESOURCE_PUT_TYPE(type, name)                                                                                  \
    (&(const struct change_type){RESOURCE_STEPS(type, name, RESOURCE_REPLACE), RESOURCE_DOCUMENT,                      \
                                 .action = name ".update", .new_action = name ".create", .http_status = 200,           \
                                 .takes_if_match = true})
#define RESOURCE_DELETE_TYPE(type, name)                                                                               \
    (&(const struct change_type){RESOURCE_STEPS(type, name, RESOURCE_REMOVE), .action = name ".delete",                \
                                 .http_status = 204, .takes_if_match = true})
/* For a resource that jobs use: it also has a dry run. */
#define RESOURCE_USED_DELETE_TYPE(type, name)                                                                          \
    (&(const struct change_type){RESOURCE_STEPS(type, name, RESOURCE_REMOVE), .action = name ".delete",                \
                                 .query = CHANGE_NAMES("dry_run"), .http_status = 204, .takes_if_match = true})

#endif
