/* Shared by the commands for calendars, locks, notifiers and pauses. */
#ifndef CHRONOS_CTL_COMMANDS_RESOURCES_H
#define CHRONOS_CTL_COMMANDS_RESOURCES_H

#include "ctl/client/invocation.h"
#include "ctl/client/listing.h"
#include "model/files/kinds.h"

enum kind resource_kind(const struct invocation *invocation); /* of the group that the command belongs to */

/* The commands that several kinds have in common. */
int run_resource_list(struct invocation *invocation);
int run_resource_get(struct invocation *invocation);
int run_resource_delete(struct invocation *invocation);
int run_pause_delete(struct invocation *invocation);

/* Reads all pages of the list. Returns an exit code, as the next ones do. */
int resource_get_list(struct invocation *invocation, enum kind kind, cJSON **ret);
/* Prints the list in the chosen format; `show` prints the table. */
typedef int (*resource_table)(struct invocation *invocation, struct row_list *rows);
int resource_list(struct invocation *invocation, enum kind kind, resource_table show);

/* Reads a resource; *ret is NULL if there is none. `etag` gets its version. Returns an exit code. */
int resource_find(struct invocation *invocation, enum kind kind, const char *name, cJSON **ret, char etag[128]);
/* Stores `document` and reports the result, followed by `more` (may be NULL): `lock "db" updated: capacity 3`.
 * `etag` "": the resource is new. */
int resource_store(struct invocation *invocation, enum kind kind, const char *name, const char *etag,
                   const cJSON *document, const char *more);

/* The jobs of a token or a team, "etl-*, team=backend"; nothing for all jobs (token.c). */
void cell_scope(struct cell *cell);
void cell_scope_tags(struct cell *cell); /* the column's member, in the same form */

/* Whether the command line has --tag or --shared. */
bool resource_has_scope_flags(const struct arguments *arguments);
/* Puts the tags of these flags into the document. Returns an exit code. */
int resource_put_scope(const struct arguments *arguments, cJSON *document);

/* One line about a pause: `pause pause_... begins now: all jobs, until ...`. */
int show_pause(struct invocation *invocation, const cJSON *pause, const char *what);

#endif
