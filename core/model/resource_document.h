/* Check the documents of calendars, locks, variables and pauses, one function each, and write them normalised. Loop
 * thread. */
#ifndef CHRONOS_MODEL_RESOURCE_DOCUMENT_H
#define CHRONOS_MODEL_RESOURCE_DOCUMENT_H

#include "model/read_member.h"
#include "state/scheduler/scheduler.h"

/* Fields of answers, which requests may have without effect: a client may send back what it got. */
extern const char *const resource_answer_names[];

/* Reports a name in the path that a resource cannot have (the rule is that of jobs), and another one in the document.
 */
void resource_check_name(const struct fields *fields, const char *name);
/* Of a calendar, lock, variable or notifier. Turns their values into texts. */
void resource_check_tags(const struct fields *fields, bool is_notifier);

/* `input` may be changed. False: `errors` has every reason. `out` gets an object that begins with the name. It
 * has no tags: see resource_append_tags. */
bool calendar_document(cJSON *input, const char *name, struct scheduler *scheduler, struct buffer *out,
                       struct field_errors *errors);
bool lock_document(cJSON *input, const char *name, struct buffer *out, struct field_errors *errors);
struct variable_wanted {
    const char *value; /* borrowed from the input */
    bool is_secret, keeps_value;
    bool says_secret; /* the input has `secret` */
    bool is_by_name;  /* the input repeats `secret_by_name` of a response or an export */
    bool is_declared; /* `secret: true` without a value, which is set elsewhere */
};
/* Reports errors. A secret stays one if the input does not say otherwise. */
void variable_document_read(cJSON *input, const char *name, bool was_secret, struct variable_wanted *ret,
                            struct field_errors *errors);
/* Whether the jobs exist is the caller's to check. */
bool pause_document(cJSON *input, const char *id, int64_t now_ms, struct buffer *out, struct field_errors *errors);
/* The same pause with another end. */
must_use enum status pause_document_end(struct bytes document, int64_t until_ms, struct buffer *out, struct error *err);
/* `until` INT64_MAX: without end. */
struct pause_times {
    int64_t from_ms, until_ms;
};
struct pause_times pause_document_times(const cJSON *document);

#endif
