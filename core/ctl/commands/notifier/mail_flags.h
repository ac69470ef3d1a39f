/* The flags of `notifier set` for e-mail. They become options of the executor `smtp`. */
#ifndef CHRONOS_CTL_COMMANDS_NOTIFIER_MAIL_FLAGS_H
#define CHRONOS_CTL_COMMANDS_NOTIFIER_MAIL_FLAGS_H

#include "ctl/client/invocation.h"

const char *mail_flags_first(const struct arguments *arguments); /* the name of one that was given; NULL: none */
/* Changes `config`, which has the stored options, but not those of --config yet. Returns an exit code. */
int mail_flags_put(const struct arguments *arguments, cJSON *config);
/* Names the flag for a required option that the finished config lacks. Returns an exit code. */
int mail_flags_check(const cJSON *config);

#endif
