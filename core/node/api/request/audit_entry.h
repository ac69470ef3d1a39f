/* What the audit log says of a change: action, target, and the members that differ. This node masks the secrets,
 * because apply knows no schema. An operation that sets `origin.audit` before operation_propose gets a row in the log
 * if its command takes effect. */
#ifndef CHRONOS_NODE_API_REQUEST_AUDIT_ENTRY_H
#define CHRONOS_NODE_API_REQUEST_AUDIT_ENTRY_H

#include "node/api/request/operation.h"

struct audit_target {
    const char *type;     /* "job", "execution", "calendar" */
    const char *id;       /* NULL: it has none */
    const struct id *job; /* of a run: its job; otherwise NULL */
    const char *name;     /* of the target, or of a run's job; NULL: unknown */
};

/* One side of a change. `stored` decides whether a member differs, `shown` has no secrets. They may be the same. */
struct audit_side {
    cJSON *stored, *shown;
};
/* Takes a document with "executor" and "config", whose secrets it masks. These functions return NULL in both if they
 * lack memory. Free the result with audit_side_deinit. */
struct audit_side audit_side_masked(const struct api *api, cJSON *document);
/* For texts that are no job; `shown` size 0: as it is stored. */
struct audit_side audit_side_of_text(struct bytes stored, struct bytes shown);
/* Takes a document without secrets. */
struct audit_side audit_side_of(cJSON *json);
void audit_side_deinit(struct audit_side *side);

/* `before` or `after` NULL: there was or is nothing. Valid until the next call: the API keeps the texts. */
struct audit_entry audit_describe(struct api *api, const char *action, const struct audit_target *target,
                                  const struct audit_side *before, const struct audit_side *after);

/* The same for something new, from its text without secrets. */
struct audit_entry audit_describe_new(struct api *api, const char *action, const struct audit_target *target,
                                      struct bytes shown);

/* For a change that is no entry of the state, such as a snapshot: writes an entry that has only this row, and then
 * calls `done` with `outcome`, which must be a success. If the row cannot be written, the log of the node says so. */
void audit_note(struct operation *operation, const struct audit_entry *row, const struct outcome *outcome,
                operation_step done);

#endif
