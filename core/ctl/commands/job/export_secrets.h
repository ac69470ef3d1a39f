/* Tells which secrets an export lacks: masks, which the server shows instead of them, and references. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_EXPORT_SECRETS_H
#define CHRONOS_CTL_COMMANDS_JOB_EXPORT_SECRETS_H

#include "ctl/client/invocation.h"
#include "model/files/kinds.h"

struct export_secrets {
    bool is_json;                    /* the format of the export; the caller sets it */
    struct spool masked, references; /* a comment line for each item */
    int masked_count, reference_count;
    bool lacks_memory;
};
void export_secrets_deinit(struct export_secrets *secrets);

/* Reports the masks of the next item on standard error. In JSON, it also adds the field "held" to a masked job. */
void export_secrets_add(struct export_secrets *secrets, enum kind kind, cJSON *item);
/* Reports the totals on standard error. `noun` is "job" or "item". Returns an exit code. */
int export_secrets_report(const struct export_secrets *secrets, const char *noun);
/* Appends the comment with which an export in YAML begins. */
void export_secrets_append_comment(const struct export_secrets *secrets, int job_count, struct invocation *invocation);

#endif
