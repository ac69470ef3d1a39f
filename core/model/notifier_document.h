/* The document of a notifier. It is stored as that of a job with further members: its runs send the messages. */
#ifndef CHRONOS_MODEL_NOTIFIER_DOCUMENT_H
#define CHRONOS_MODEL_NOTIFIER_DOCUMENT_H

#include "model/document.h"

enum { NOTIFIER_NAME_MAX = JOB_NAME_MAX - (sizeof NOTIFIER_PREFIX - 1) };

struct notifier_document {
    cJSON *input; /* of the job, which borrows from it */
    struct job_document job;
    struct buffer text;     /* the whole document; job.text is a part of it */
    struct buffer tells_of; /* texts, borrowed by job.spec.rules */
};

/* As job_document_parse. `name` is the one in the path, without the prefix. */
bool notifier_document_parse(cJSON *input, const char *name, const cJSON *stored, const struct job_defaults *defaults,
                             struct notifier_document *ret, enum status *ret_code, struct field_errors *errors);
void notifier_document_deinit(struct notifier_document *document);
/* Writes what users see of a stored document, whose secrets were masked. False: damaged. */
bool notifier_document_show(const cJSON *document, struct buffer *out);

/* In `on`, it stands for the default events (state/rows/events.h). A stored document has their names. */
#define RECOMMENDED_EVENTS "recommended"
/* The name of an event that `on` can list; NULL for another enum job_event. */
const char *notifier_event_name(uint32_t kind);
/* Appends all words that `on` can list. */
void notifier_event_words(const char *separator, struct buffer *out);

#endif
