/* Warns of text in an executor's config that is allowed but has no effect. */
#ifndef CHRONOS_MODEL_CONFIG_WARNINGS_H
#define CHRONOS_MODEL_CONFIG_WARNINGS_H

#include "lib/base/json.h"
#include "lib/base/messages/warnings.h"

/* Text that looks like a reference to a secret but is not valid, such as "${env:MY-TOKEN}" or "${vault:x}", and
 * variables in a "statement". The messages name the position and never quote the text. */
void config_warn_references(const cJSON *config, bool is_on_hosts, struct warnings *warnings);
/* Of a "url" that does not work as it seems. */
void config_warn_url(const cJSON *config, struct warnings *warnings);
/* Blanks, blank lines or comments before the "#!" of "command", because /bin/sh then runs the text. */
void config_warn_interpreter(const cJSON *config, struct warnings *warnings);
/* Timeouts longer than the job's own, which ends the attempt earlier. `config` must be valid. Checks every option named
 * "timeout" or "..._timeout". */
void config_warn_timeouts(const cJSON *config, int64_t timeout_ms, struct warnings *warnings);

struct job_document;
struct job_defaults;
/* Warns of what this node's sandbox would block. The tags of the job decide its team. */
void config_warn_sandbox(const struct job_defaults *defaults, const cJSON *tags, const cJSON *config,
                         struct job_document *job);

#endif
