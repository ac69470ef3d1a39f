#include "state/runs/usage.h"

#include <string.h>

#define CPU_KEY "\"cpu_ms\":"
#define MEMORY_KEY "\"peak_memory_bytes\":"

/* Appends the member and a comma, if it is known. */
static char *add_member(char *at, const char *key, int64_t value)
{
    if (value <= 0)
        return at;
    at = stpcpy(at, key);
    at += decimal_format((uint64_t)value, at);
    *at = ',';
    return at + 1;
}

/* Each run of a command writes it twice. The JSON writer would take several times as many instructions. */
void usage_write(struct json_writer *w, const struct run_usage *usage)
{
    char text[sizeof CPU_KEY + sizeof MEMORY_KEY + 2 * DECIMAL_TEXT_SIZE];
    char *end = add_member(add_member(text + 1, CPU_KEY, usage->cpu_ms), MEMORY_KEY, usage->peak_memory_bytes);
    if (end == text + 1)
        return;
    text[0] = '{';
    end[-1] = '}';
    json_key(w, "usage");
    json_raw(w, text, (size_t)(end - text));
}
