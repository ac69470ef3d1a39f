/* The outputs that a job declares, and the check of those that a person gives. Pure. */
#ifndef CHRONOS_STATE_VALUES_OUTPUTS_H
#define CHRONOS_STATE_VALUES_OUTPUTS_H

#include "lib/base/json.h"
#include "lib/base/value_reference.h"

enum { OUTPUT_NAME_SIZE = VALUE_REFERENCE_NAME_MAX + 1, OUTPUT_POINTER_MAX = 256 };

/* A job writes "name?" for an output that a run may leave out. Returns whether it is optional. */
bool output_split(const char *written, char ret_name[OUTPUT_NAME_SIZE]);
bool outputs_have_optional(const cJSON *declared); /* of a valid "outputs", or NULL */

/* Checks "outputs" of a job: a list of names, one name, or a map from names to JSON pointers. Appends the names to
 * `names` as texts without "?", and writes the normalised member, a list or a map, if there is one. INVALID with a
 * field. */
must_use enum status outputs_declare(const cJSON *declared, struct buffer *names, struct json_writer *w,
                                     struct error *err);

/* Adds one given output to the list of values `out`, under `key`. `declared`: the texts of job_rules.outputs. A
 * string has the kind 't', anything else 'j'. INVALID without a field: `name` is not declared, the value is null, or
 * the list grows beyond RUN_OUTPUTS_BYTES_MAX. */
must_use enum status outputs_add(struct bytes declared, const char *name, const char *key, const cJSON *value,
                                 struct buffer *out, struct error *err);

#endif
