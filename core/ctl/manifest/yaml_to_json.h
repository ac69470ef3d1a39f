/* Converts files of jobs from YAML (lib/yaml/read.h) to JSON values. Plain scalars have the meaning of YAML 1.2's core
 * schema and keep the text as written (lib/base/scalar.h); quoted and block scalars are always text. Error messages
 * have file:line:column. Warnings go to standard error. */
#ifndef CHRONOS_CTL_MANIFEST_YAML_TO_JSON_H
#define CHRONOS_CTL_MANIFEST_YAML_TO_JSON_H

#include <stddef.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#include "lib/base/error.h"

/* *ret is an array with one element for each document that is not empty. `label` names the file in messages. Free *ret
 * with cJSON_Delete. MALFORMED, TOO_LARGE or NO_MEMORY. */
must_use enum status yaml_to_json(const char *text, size_t size, const char *label, cJSON **ret, struct error *err);

/* The line where a list or object of such a tree begins, or its key; 0 for other values, and for JSON from elsewhere.
 */
uint32_t yaml_line_of(const cJSON *value);
/* For parsers of other formats. Overwrites `valueint`, also of a number. */
void yaml_set_line(cJSON *value, uint32_t line);

#endif
