/* The name and tags by which pauses and scopes select a job. Any thread. */
#ifndef CHRONOS_STATE_JOBS_SELECTION_H
#define CHRONOS_STATE_JOBS_SELECTION_H

#include "lib/base/json.h"
#include "state/state.h"

/* The value of a member of a stored JSON object, as JSON text. It reads only up to that member. Empty: absent or
 * null. */
struct bytes document_member(struct bytes document, const char *key);
/* The same as a tree; free it with cJSON_Delete. NULL: absent, null or damaged. */
cJSON *document_member_parse(struct bytes document, const char *key);
/* An object of the members with these keys, except null ones. `keys` ends with NULL. Parsing a whole job takes several
 * times as long. */
must_use enum status document_parse_members(struct bytes document, const char *const *keys, cJSON **ret,
                                            struct error *err);
/* As document_member, for a text without escapes, such as a name or a time. Empty: it is no text. */
struct bytes document_member_text(struct bytes document, const char *key);
/* A stored job without its name, with which it begins. */
struct bytes document_behind_name(struct bytes document);
/* Such a job has WATCHED_MEMBER right behind its name. */
#define WATCHED_MEMBER ",\"watched\":true"
bool document_is_watched(struct bytes document);
/* Appends `own` with the members of `source` that have one of these names, instead of its own. The list ends with NULL.
 */
void document_take_members(struct bytes own, struct bytes source, const char *const *names, struct buffer *out);
/* Whether the two give the same times, apart from calendars and `end_at`. */
bool specs_have_same_schedule(const struct job_spec *x, const struct job_spec *y);
bool spec_has_schedule(const struct job_spec *spec);      /* other than @manually */
bool spec_counts_from_end(const struct job_spec *spec);   /* its schedule is @after */
bool spec_has_only_instants(const struct job_spec *spec); /* each schedule is @at */

struct job_label {
    char name[JOB_NAME_TEXT_SIZE]; /* "": there is no such job */
    cJSON *tags;                   /* NULL: none */
    bool is_watched;               /* no pause and no team has it */
};
void job_label_of_document(struct bytes document, struct job_label *ret);
/* A deleted job keeps its last name and tags for as long as it has runs (feature level 3). */
void state_get_label(struct state_view *view, uint64_t serial, struct job_label *ret);
/* For apply, which must have the same result on each node: they report errors. The first takes a deleted job for
 * NOT_FOUND. After an error the label has no tags. */
must_use enum status state_read_label(struct state_view *view, uint64_t serial, struct job_label *ret,
                                      struct error *err);
must_use enum status state_read_last_label(struct state_view *view, uint64_t serial, struct job_label *ret,
                                           struct error *err);
void job_label_deinit(struct job_label *label);

/* The name of the resource that has the name and tags of a deleted job. */
void deleted_job_name(uint64_t serial, char out[JOB_NAME_TEXT_SIZE]);

#endif
