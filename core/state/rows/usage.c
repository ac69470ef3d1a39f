#include "state/rows/usage.h"

void usage_write(struct json_writer *w, const struct run_usage *usage)
{
    if (usage->cpu_ms <= 0 && usage->peak_memory_bytes <= 0)
        return;
    json_key(w, "usage");
    json_object_begin(w);
    if (usage->cpu_ms > 0)
        json_member_int(w, "cpu_ms", usage->cpu_ms);
    if (usage->peak_memory_bytes > 0)
        json_member_int(w, "peak_memory_bytes", usage->peak_memory_bytes);
    json_object_end(w);
}
