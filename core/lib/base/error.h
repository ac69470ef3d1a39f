/* An error with its context: each caller prefixes what it was doing.
 *
 *   load config /etc/chronos/chronos.yaml:14: cluster.raft.election_timeout: "fast" is not a duration
 *
 * Memory is the caller's; written only on failure; always NUL-terminated; never NULL when passed. */
#ifndef CHRONOS_LIB_BASE_ERROR_H
#define CHRONOS_LIB_BASE_ERROR_H

#include "lib/base/status.h"

enum { ERROR_FIELD_SIZE = 128, ERROR_MESSAGE_SIZE = 512 };

enum { CAUSE_CODE_SIZE = 32, CAUSE_KIND_SIZE = 16, CAUSE_NAME_SIZE = 132 };

/* What a program needs to know about an error or a warning, so that it never reads the message. */
struct message_cause {
    char code[CAUSE_CODE_SIZE]; /* a stable name, such as "dependency_cycle"; "" if the status says enough */
    char kind[CAUSE_KIND_SIZE]; /* the type of the subject, such as "job" or "host"; "" if there is no subject */
    char name[CAUSE_NAME_SIZE]; /* the name of the subject */
    unsigned short advice_size; /* of the advice that ends the message, if better advice may replace it; otherwise 0 */
};

struct error {
    enum status code;
    int sys_errno;                    /* 0 where no system call failed */
    char field[ERROR_FIELD_SIZE];     /* JSON pointer ("/retry_policy/max_attempts") or config key; "" where none */
    char message[ERROR_MESSAGE_SIZE]; /* longer text is cut at a UTF-8 boundary and ends in "..." */
    struct message_cause cause;       /* error_set clears it; lib/base/messages/cause.h sets and reads it */
    bool names_row;                   /* the message says which row of a store has failed */
};

/* Sets code and message, clears errno and field, and returns `code`, so that a caller can write `return
 * error_set(...)`. */
enum status error_set(struct error *err, enum status code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* As error_set, and appends ": <strerror(sys_errno)>". */
enum status error_set_errno(struct error *err, enum status code, int sys_errno, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* As error_set with a field. */
enum status error_set_field(struct error *err, enum status code, const char *field, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* error_set with NO_MEMORY and "out of memory". */
enum status error_no_memory(struct error *err);
/* Puts "<format>: " before the message; returns err->code. */
enum status error_wrap(struct error *err, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
