/* Text that the client allocates. [any thread] */
#ifndef EXECUTOR_KUBERNETES_CLIENT_TEXT_H
#define EXECUTOR_KUBERNETES_CLIENT_TEXT_H

#include <stdbool.h>

#include "credentials.h"

__attribute__((format(printf, 1, 2))) char *text_new(const char *format, ...); /* NULL: out of memory */
void text_trim_end(char *text, const char *characters);
void json_wipe(cJSON *json); /* overwrites its texts and frees it; NULL is allowed */
void text_wipe(char *text);  /* overwrites and frees it; NULL is allowed */
/* Writes one line, cut between characters if it is too long. Returns false. */
__attribute__((format(printf, 2, 3))) bool text_why(char why[CLIENT_WHY_SIZE], const char *format, ...);

#endif
