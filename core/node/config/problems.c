#include "node/config/problems.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/buffer.h"
#include "lib/base/limits.h"

/* A label is a path of any length; the sentence after it must still fit. */
enum { MESSAGE_SIZE = 5120 };

void problem_add(struct problems *problems, struct place place, enum status code, const char *key, const char *format,
                 ...)
{
    if (problems_full(problems))
        return;
    char message[MESSAGE_SIZE];
    int size = place.line > 0 ? snprintf(message, sizeof message, "%s:%u: ", place.label, place.line)
                              : snprintf(message, sizeof message, "%s: ", place.label);
    size_t used = size > 0 && size < MESSAGE_SIZE ? (size_t)size : 0;
    if (*key) {
        size = snprintf(message + used, sizeof message - used, "%s: ", key);
        if (size > 0 && (size_t)size < sizeof message - used)
            used += (size_t)size;
    }
    va_list args;
    va_start(args, format);
    (void)vsnprintf(message + used, sizeof message - used, format, args); /* a cut message is good enough */
    va_end(args);
    if (problems->count++ == 0)
        (void)error_set_field(problems->first, code, key, "%s", message);
    if (problems->report)
        problems->report(problems->arg, message);
}

bool problems_full(const struct problems *problems)
{
    return problems->count >= CONFIG_PROBLEMS_MAX;
}
