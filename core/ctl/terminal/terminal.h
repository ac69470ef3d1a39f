/* Prompts and output files. */
#ifndef CHRONOS_CTL_TERMINAL_TERMINAL_H
#define CHRONOS_CTL_TERMINAL_TERMINAL_H

#include <stdbool.h>

#include "lib/base/file.h"
#include "lib/base/limits.h"

/* --- prompt.c --- */

/* Asks a person for a password. */

enum { PROMPT_SIZE = PASSWORD_MAX + 2 }; /* one more byte detects a password that is too long */

/* Reads one line without its end. On a terminal it shows `prompt`, and nothing of what is typed; otherwise it reads
 * standard input. False: there is no password, or it is too long, and the reason was reported. */
bool prompt_password(const char *prompt, char out[PROMPT_SIZE]);

/* Asks on standard error, adds " [y/N] ", and reads standard input. Escapes nothing. True: the answer is yes. */
bool prompt_confirm(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* --- target.c --- */

/* A file that a command writes. */

/* Opens it before a server does any work, so that a wrong path or a missing permission is noticed first. Reports an
 * error and returns an exit code. End the draft as lib/base/file.h says. */
int target_open(const char *path, struct file_draft *ret);

#endif
