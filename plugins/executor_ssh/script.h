/* Writes the wrapper that `sh -s` reads on the target (README.md). */
#ifndef EXECUTOR_SSH_SCRIPT_H
#define EXECUTOR_SSH_SCRIPT_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"
#include "stream.h"

enum { SCRIPT_WORD_SIZE = 17 };

struct script_text {
    char word[SCRIPT_WORD_SIZE];                            /* random; it marks the processes of this attempt */
    char mark[sizeof MARK_START "ssh " + SCRIPT_WORD_SIZE]; /* for stream.h */
    struct buffer text;                                     /* it has secrets */
};

/* Writes the wrapper for these options of a job, with the run's variables from the environment. The wrapper of a check
 * has no variable and no command. Free *ret with script_text_deinit in every case. */
must_use enum status script_text_init(struct script_text *ret, const cJSON *options, bool is_check, struct error *err);
void script_text_deinit(struct script_text *script);

#endif
