/* What other requests say about hosts. Loop thread, unless noted. */
#ifndef CHRONOS_NODE_API_HOSTS_HOSTS_H
#define CHRONOS_NODE_API_HOSTS_HOSTS_H

#include "node/api/request/context.h"
#include "model/document.h"

/* Appends `,"hosts":{...}` with the counts; nothing if the scope sees no host. */
void hosts_append_counts(const struct api *api, const struct scope *scope, struct buffer *out);
/* Warns if no host can run the job, or one of its names matches none. The caller, who has `scope`, may use its
 * placement. `team` may be NULL. */
void hosts_warn(const struct api *api, const struct scope *scope, const struct job_document *job,
                const struct team *team, struct warnings *warnings);
/* Warns of a job on nodes whose tags no node has. */
void hosts_warn_of_nodes(const struct api *api, const struct job_spec *spec, struct warnings *warnings);

/* Checks the `hosts` of a trigger. INVALID with a message: a pattern matches none of the job's hosts, or none is left.
 * Any thread; it gives up when the budget is spent (lib/base/loop/budget.h). */
must_use enum status hosts_check_choice(struct state_view *view, const struct job_spec *spec, struct bytes patterns,
                                        struct error *err);
/* The same for a replay of `run`, which needs only one of its chosen hosts. CONFLICT with a message. */
must_use enum status hosts_check_old_choice(struct state_view *view, const struct id *run, struct error *err);

enum { HOST_KEY_TEXT_SIZE = sizeof "sha256:" + 2 * HOST_DIGEST_SIZE };
/* Writes the digest of a public key, and returns `out`; NULL for a key of zeros. Any thread. */
const char *host_key_text(const uint8_t key[HOST_KEY_SIZE], char out[HOST_KEY_TEXT_SIZE]);

#endif
