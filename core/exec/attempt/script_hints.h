/* Explains results of commands that would mislead or say nothing. All hints are static, because an error also reaches
 * people who may not read the output. Any thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_SCRIPT_HINTS_H
#define CHRONOS_EXEC_ATTEMPT_SCRIPT_HINTS_H

#include "exec/attempt/capture.h"
#include "state/warnings/kinds.h"

/* Where a command sends its standard error. */
enum script_errors { SCRIPT_ERRORS_CAPTURED, SCRIPT_ERRORS_IN_FILE, SCRIPT_ERRORS_DISCARDED };

/* Of a command with several such redirections, the last one counts. */
enum script_errors script_find_errors(const char *command);
/* Appends the path of the last file to which the command redirects its errors, if there is one. A "*" replaces the
 * substitutions in it, such as $(date), because their arguments can be secret. */
void script_name_error_file(const char *command, struct buffer *out);

/* Each returns a text or NULL. `output` may be NULL. */
const char *script_hint(int exit_code, struct capture *output);               /* for a failure */
const char *script_hint_of_silence(int exit_code, enum script_errors errors); /* for a failure without output */
const char *script_hint_of_directory(struct capture *output); /* for a job that chooses no working directory */

/* Returns the warning about a success, and sets its kind. NULL: the output gives no reason for one. */
const char *script_warning(struct capture *output, bool has_default_directory, enum warning_kind *ret_kind);
/* Returns the hash of the lines that give a reason for a warning. Their order and repetitions do not count. */
uint32_t script_hash_complaints(struct capture *output);
/* Hashes the lines with an error word in the first and the last 8 KiB of the output, which must not be NULL. `kind` is
 * that of the run's other warning, or WARNING_NONE. */
struct error_lines script_find_error_lines(struct capture *output, enum warning_kind kind);
/* Sets the hashes that tell one failure from another, from the same parts of the output. */
void script_hash_failure(struct capture *output, struct reported_warning *ret);

#endif
