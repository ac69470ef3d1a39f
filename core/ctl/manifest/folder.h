/* The files of jobs in a folder. */
#ifndef CHRONOS_CTL_MANIFEST_FOLDER_H
#define CHRONOS_CTL_MANIFEST_FOLDER_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"

enum { FOLDER_DEPTH_MAX = 16, FOLDER_ENTRIES_MAX = 1000000 };

/* Appends the paths of the YAML, JSON and NDJSON files in and below a folder to the array, sorted by name. Leaves out
 * hidden entries and *.schema.json, and follows links. Warns of mistyped extensions. NOT_FOUND: there is no such file.
 */
must_use enum status folder_list(const char *folder, cJSON *paths, struct error *err);
/* The last directory without any entry that folder_list has met; NULL: none. */
const char *folder_last_empty(void);

#endif
