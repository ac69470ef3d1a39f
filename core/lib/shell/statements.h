/* Questions about the statements of a valid script, whose answers decide how a strict command treats them. Pure. */
#ifndef CHRONOS_LIB_SHELL_STATEMENTS_H
#define CHRONOS_LIB_SHELL_STATEMENTS_H

#include "lib/shell/script.h"

/* Returns the first command of the pipeline that begins with `first`, after "!" and the keyword `time`. */
const struct script_token *statement_skip_prefixes(const struct script_token *first);
/* Returns the last command of the pipeline that begins with `first`. */
const struct script_token *statement_last_in_pipe(const struct script_token *first);
/* Whether the script is one pipeline of simple commands. */
bool statement_is_whole_script(const struct script *script);

/* Returns the compound command of the function whose definition begins with `first`; NULL if none does. */
const struct script_token *statement_function_body(const struct script_token *first);
/* Returns the body of the function of `script` that this command calls, or NULL. */
const struct script_token *statement_find_called(const struct script *script, const struct script_command *command);

/* Whether exit code 1 of this command only says that it has found nothing. */
bool statement_is_filter(const struct script_command *command, bool ends_pipe);

/* What a command can read about the command before it. */
enum { READS_STATUS = 1, READS_PIPE_STATUS = 2, READS_LAST_ARGUMENT = 4 }; /* $?, $PIPESTATUS and $_ */

/* Returns which of these the pipeline at `first` reads before any command of it has run. That includes the first
 * statement of a compound command, and of a function that `outermost` defines. */
unsigned statement_reads(const struct script *outermost, const struct script *script, const struct script_token *first);

#endif
