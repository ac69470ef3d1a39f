/* References in content that is JSON, such as a body: inside a string, their values get the escapes of JSON. An
 * executor cannot do that, because it sees only the resolved text. Blocks as the resolver does. */
#ifndef CHRONOS_EXEC_ATTEMPT_JSON_REFERENCES_H
#define CHRONOS_EXEC_ATTEMPT_JSON_REFERENCES_H

#include "lib/options/schema.h"

/* True if an option with CHRONOS_OPTION_CONTENT is JSON and has a reference. `config` may be NULL, and need not be
 * valid. */
bool json_references_exist(const struct plugin_schema *schema, const cJSON *config);
/* Resolves the references of such options in place. plugin_schema_params finds no further references in the results.
 * Errors are those of the resolver, INVALID for a value that is not text, TOO_LARGE and NO_MEMORY; `config` may then be
 * changed in part. */
must_use enum status json_references_resolve(const struct plugin_schema *schema, cJSON *config,
                                             const struct plugin_secret_resolver *resolver, struct error *err);

#endif
