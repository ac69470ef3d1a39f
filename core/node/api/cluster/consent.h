/* What saving a command has to do with root's consent (state/consent/consent.h). Loop thread. */
#ifndef CHRONOS_NODE_API_CLUSTER_CONSENT_H
#define CHRONOS_NODE_API_CLUSTER_CONSENT_H

#include "lib/base/messages/warnings.h"
#include "lib/options/schema.h"
#include "node/api/request/context.h"

struct plugin_component;

struct validated_job {
    const struct job_spec *spec;
    const struct job_spec *before; /* NULL: unknown, or the job is new */
    const struct team *team;       /* NULL: none */
    const struct plugin_params *params;
    struct warnings *warnings; /* NULL: the job runs only once, on this node */
};
/* Whether a job needs more than the schema: the executor has validate(), or it is a program, whose user needs a check.
 */
bool job_needs_validation(const struct job_spec *spec, const struct plugin_component *executor);
/* runner_validate for an executor that validates quickly. The sandbox of this node does not judge a command that runs
 * outside of it, here or on another node. */
must_use enum status consent_validate(const struct api *api, const struct validated_job *job, struct error *err);

/* Sets rules.had_consent, if this node has the consent for the job's user. */
void consent_note_node(const struct api *api, struct bytes document, struct job_spec *spec);
/* For a check or trial: gives `spec` the rules that saving it would give. `saved` may be NULL. `spec` then borrows from
 * `kept`. */
must_use enum status consent_follow_saved(const struct api *api, const struct job_spec *saved, struct bytes document,
                                          struct job_spec *spec, struct buffer *kept, struct error *err);
/* INVALID: no sandbox could run the user of the stored job. */
must_use enum status consent_check_return(const struct api *api, struct state_view *view, uint64_t job,
                                          struct error *err);
/* Names the consents that the oldest SCAN_ROWS_MAX jobs need. Only a replacement gets jobs that are pinned or stay. */
must_use enum status consent_warn_of_new_node(const struct api *api, struct state_view *view, bool is_replacement,
                                              struct warnings *warnings, struct error *err);
/* Names the members on which a sandboxed job can reach an allowed account. */
void consent_warn_of_members(struct state_view *view, const struct cluster_status *status, struct warnings *warnings);
/* Whether the stored job names a user with a consent, and its placement leaves the choice of its home open. */
must_use enum status consent_guards_home(struct state_view *view, uint64_t job, bool *ret, struct error *err);

#endif
