/* The stable code and the subject of an error or a warning. Programs branch on these, so that anybody can reword a
 * message. docs/reference/codes.md lists the codes; a released code keeps its meaning. Pure. */
#ifndef CHRONOS_LIB_BASE_MESSAGES_CAUSE_H
#define CHRONOS_LIB_BASE_MESSAGES_CAUSE_H

#include "lib/base/error.h"
#include "lib/base/json.h"

/* What a message is about. Name only what the reader of the message may see. Both are NULL if there is no subject. */
struct message_subject {
    const char *kind; /* "job", "host", "node", "variable" and so on */
    const char *name;
};

#define SUBJECT(kind, name) ((struct message_subject){(kind), (name)})
#define NO_SUBJECT SUBJECT(NULL, NULL)

/* Copies the texts. A name that is too long is cut. */
void cause_init(struct message_cause *cause, const char *code, struct message_subject subject);
bool cause_is(const struct message_cause *cause, const char *code);
/* The result points into `cause`. */
struct message_subject cause_subject(const struct message_cause *cause);

/* As error_set, with a cause. */
enum status error_set_cause(struct error *err, enum status status, const char *code, struct message_subject subject,
                            const char *format, ...) __attribute__((format(printf, 5, 6)));

/* Appends "; ADVICE" to the message, as advice that a similar name replaces. Returns err->code. */
enum status error_advise(struct error *err, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Writes the field "subject" of an object, if there is a subject. */
void subject_write(struct json_writer *w, struct message_subject subject);
/* Reads the field "subject" of `object`, which may be NULL. The result points into the object. */
struct message_subject subject_read(const cJSON *object);

#endif
