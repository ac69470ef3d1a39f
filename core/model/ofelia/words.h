/* Splits the command of an ofelia job into arguments. No shell is involved, so nothing is expanded. Pure. */
#ifndef CHRONOS_MODEL_OFELIA_WORDS_H
#define CHRONOS_MODEL_OFELIA_WORDS_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* Appends each argument with a NUL. INVALID: the command needs a shell, or its author probably expects other arguments
 * than ofelia makes of it. No message quotes the command, because it may contain a secret. */
must_use enum status ofelia_split_command(const char *command, struct buffer *out, struct error *err);

#endif
