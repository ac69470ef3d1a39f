/* The errors of a document, each with its field. */
#ifndef CHRONOS_LIB_BASE_MESSAGES_FIELD_ERRORS_H
#define CHRONOS_LIB_BASE_MESSAGES_FIELD_ERRORS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/messages/cause.h"

enum { API_FIELD_ERRORS_MAX = 20 }; /* errors reported for one document */
enum { FIELD_ERROR_FIX_SIZE = 241 };

struct field_errors {
    uint32_t count;   /* may exceed API_FIELD_ERRORS_MAX; further errors are counted but not listed */
    bool is_of_state; /* one of them depends on this node's state, which may lag */
    struct {
        char field[ERROR_FIELD_SIZE];
        char message[256];
        struct message_cause cause;
        /* For a mistake that ignore_advice can let through; see struct warning. */
        bool is_advice;
        uint32_t fix_line;
        char fix[FIELD_ERROR_FIX_SIZE]; /* "": there is none */
    } items[API_FIELD_ERRORS_MAX];
};
/* The cause is "invalid_value". */
void field_errors_add(struct field_errors *errors, const char *field, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Gives the error that was added last a more specific cause. */
void field_errors_set_cause(struct field_errors *errors, const char *code, struct message_subject subject);
/* Marks the error that was added last as advice. `fix` may be NULL. */
void field_errors_set_advice(struct field_errors *errors, const char *fix, uint32_t fix_line);
/* Adds the message and the cause of `err`. */
void field_errors_add_error(struct field_errors *errors, const char *field, const struct error *err);
enum { FIELD_ERRORS_SUMMARY_SIZE = 640 };
/* Writes "schedule: minute: 61 is out of range 0-59; and 1 more". Needs at least one error. */
void field_errors_summarize(const struct field_errors *errors, char out[FIELD_ERRORS_SUMMARY_SIZE]);

#endif
