/* Reads the configuration file of ofelia, whose syntax is that of Git's configuration. Pure. */
#ifndef CHRONOS_MODEL_OFELIA_INI_H
#define CHRONOS_MODEL_OFELIA_INI_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { OFELIA_SECTIONS_MAX = 10000, OFELIA_SECTION_VALUES_MAX = 500, OFELIA_VALUES_MAX = 100000 };

/* Reads UTF-8 text whose lines end with "\n". *ret is an array with an object for each section; free it with
 * cJSON_Delete. Sections with the same heading are one section. Each has:
 *
 *   type, name  of the heading [type "name"]; the type is in lower case, and the name may be ""
 *   line        of the heading
 *   keys        an array of values for each key, as in struct ofelia_job
 *   notes       texts about values that ofelia reads otherwise than people expect
 *
 * MALFORMED or TOO_LARGE: ofelia would not start either, and the message begins with the line. */
must_use enum status ofelia_ini_read(const char *text, cJSON **ret, struct error *err);

/* NULL: the text is no such file. Otherwise the advice to convert it. It looks only at the first line that counts. */
const char *ofelia_ini_advice(struct bytes text);

#endif
