/* Reports errors on standard error: "chronosctl: <sentence>", then one line per field. */
#ifndef CHRONOS_CTL_TERMINAL_PROBLEM_H
#define CHRONOS_CTL_TERMINAL_PROBLEM_H

#include "ctl/arguments/arguments.h"
#include "ctl/client/client.h"
#include "lib/base/error.h"

enum exit_code {
    EXIT_CODE_OK = 0,
    EXIT_CODE_REFUSED = 1, /* the server refused the request or failed */
    EXIT_CODE_USAGE = 2,
    EXIT_CODE_UNREACHABLE = 3,
    EXIT_CODE_RUN_FAILED = 4, /* --wait: the run did not succeed; status --check: there is a problem */
    EXIT_CODE_NOT_FOUND = 5,
    EXIT_CODE_DIFFERENT = 6, /* job diff -f: job apply would change something */
};

/* `prefix` (NULL: none) names the object: "jobs.yaml:3: job \"x\"". Escapes control characters. */
void complain(const char *prefix, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same for a warning, which gets that word before its text. */
void warn_user(const char *prefix, const char *format, ...) __attribute__((format(printf, 2, 3)));
void complain_lines(const struct buffer *lines); /* as complain for each line; they must be escaped already */
/* A remark that is neither an error nor a warning. People get it without "chronosctl:". */
void inform(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Whether standard error has the layout for people, in which messages are wrapped. */
void complain_for_people(bool is_wanted);
bool complain_is_for_people(void);
/* Until it gets NULL, all messages are appended to `sink` instead. */
void complain_into(struct buffer *sink);

enum { COMPLAINTS_MAX = 10, COMPLAINT_TEXT_MAX = 1000 };
struct complaints {
    size_t count;
    struct complaint {
        bool is_warning;
        char text[COMPLAINT_TEXT_MAX + 1];
    } items[COMPLAINTS_MAX];
};
/* Until it gets NULL, the first lines of messages are also added to `list`, without the program's name. */
void complain_record(struct complaints *list);

int complain_error(const char *prefix, const struct error *err); /* returns the matching exit code */
int complain_no_memory(void);                                    /* returns EXIT_CODE_REFUSED */
int complain_usage(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Reports a response that is not 2xx, from its problem document if it has one. Names fields of a job by the flags that
 * set them, if `arguments` has these (NULL: none). Returns the exit code. */
int problem_report(const struct arguments *arguments, const char *prefix, const char *server,
                   const struct response *response);
/* Writes the same to a buffer, for tests. */
void problem_text(const struct arguments *arguments, const char *prefix, const char *server,
                  const struct response *response, struct buffer *out);

#endif
