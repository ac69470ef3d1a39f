/* Reads and changes the JSON of a job in a file, in the same way for chronosctl and for the REST import. Pure. */
#ifndef CHRONOS_LIB_BASE_JOBS_JOB_FILE_H
#define CHRONOS_LIB_BASE_JOBS_JOB_FILE_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/status.h"

/* A member such as depends_on or exclude has one reference, or a list of them. `member` may be NULL. */
#define JOB_FILE_EACH_REFERENCE(reference, member)                                                                     \
    for ((reference) = cJSON_IsArray(member) ? (member)->child : (member); (reference) != NULL;                        \
         (reference) = cJSON_IsArray(member) ? (reference)->next : NULL)

/* A reference is a name, or an object with a name in `job`. NULL: it is neither. */
const char *job_file_reference_name(const cJSON *reference);

typedef bool (*job_file_test)(const void *arg, const char *name);
/* For a dry run: removes the references of `member` for which `is_cut` is true, and sets *is_changed if there is one.
 * The rest is as valid as the whole job was: malformed and repeated references stay, and a job without depends_on gets
 * the schedule that the server would have given it. False: out of memory. */
must_use bool job_file_cut(cJSON *job, const char *member, job_file_test is_cut, const void *arg, bool *is_changed);

/* Removes `enabled: true`. In a file it is the default, but in a PUT it starts a job that has stopped by itself. */
void job_file_drop_enabled(cJSON *job);

/* Sorts depends_on by name. The server sorts it by age, which an import does not keep. False: out of memory. */
must_use bool job_file_sort_depends(cJSON *job);

/* The prefix of the server's message for a cycle in depends_on. */
#define JOB_FILE_CYCLE "makes a cycle"

bool job_file_is_cycle(const cJSON *problem);

/* Released exports have no mark, but each of their jobs spells out its defaults. People and `migrate` do not. */
bool job_file_is_exported(const cJSON *job);

/* The time zone that applies to a job as the API returns it. NULL: `job` is NULL, or has neither of the fields. */
#define JOB_ZONE_FIELDS "timezone,round_timezone"
const char *job_file_zone(const cJSON *job);

const char *job_file_url(const cJSON *job);       /* its ping_url or hook_url; NULL: it has neither */
const char *job_file_url_member(const char *url); /* "hook_url" or "ping_url", by the path */
/* job_file_url of `answer`, if `before` (may be NULL) has none with this key; otherwise NULL. */
const char *job_file_new_url(const cJSON *answer, const char *before);

#endif
