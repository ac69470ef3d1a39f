/* Calls the user's kubectl, which knows every way to sign in to a cluster. */
#ifndef CHRONOS_CTL_MIGRATE_KUBECTL_H
#define CHRONOS_CTL_MIGRATE_KUBECTL_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"

enum { KUBECTL_WORDS_MAX = 12, KUBECTL_ANSWER_MAX = 256 << 20 };

/* Runs kubectl from PATH with `words` (NULL at the end) and `-o json`, without a shell, and waits for it. `context`
 * NULL: the current one. Free *ret with cJSON_Delete; `ret` may be NULL. After a failure *err has kubectl's message. */
must_use enum status kubectl_call(const char *context, const char *const *words, cJSON **ret, struct error *err);

#endif
