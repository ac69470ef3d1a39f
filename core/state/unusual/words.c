/* The note about an unusual run. */
#include <inttypes.h>
#include <stdio.h>

#include "state/unusual/judge.h"

enum { AMOUNT_SIZE = 26 };

struct unit {
    int64_t size, from; /* it is used for values of at least `from` */
    const char *name;
};
/* The largest unit comes first. */
static const struct unit times[] = {{3600000, 7170000, "h"}, {60000, 119500, "min"}, {1000, 1000, "s"}, {1, 0, "ms"}};
static const struct unit sizes[] = {
    {1000000000, 999500000, "GB"}, {1000000, 999500, "MB"}, {1000, 1000, "kB"}, {1, 0, "B"}};

/* "2.5 h", "50 min". */
static const char *amount(int64_t value, const struct unit *unit, char out[AMOUNT_SIZE])
{
    if (value == 0 && unit == sizes)
        return "nothing";
    while (value < unit->from)
        unit++;
    const int64_t most = INT64_MAX / 20, tenths = ((value < most ? value : most) * 10 + unit->size / 2) / unit->size;
    if (tenths < 100 && tenths % 10 != 0)
        (void)snprintf(out, AMOUNT_SIZE, "%d.%d %s", (int)tenths / 10, (int)tenths % 10, unit->name);
    else
        (void)snprintf(out, AMOUNT_SIZE, "%" PRId64 " %s", (tenths + 5) / 10, unit->name);
    return out;
}

void usual_describe(const struct usual_run *run, const struct usual_verdict *verdict, char ret[USUAL_NOTE_SIZE])
{
    char now[AMOUNT_SIZE], usually[AMOUNT_SIZE];
    int size = 0;
    ret[0] = '\0';
    for (int m = 0; m < USUAL_MEASURES && size < USUAL_NOTE_SIZE; m++) {
        const struct unit *units = m == USUAL_OUTPUT ? sizes : times;
        const int64_t value = run->values[m], usual = verdict->usual[m];
        const char *verb = m == USUAL_OUTPUT ? "printed" : value < usual ? "succeeded in" : "took";
        if (usual >= 0)
            size += snprintf(ret + size, (size_t)(USUAL_NOTE_SIZE - size), "%s%s %s, usually %s", size > 0 ? "; " : "",
                             verb, amount(value, units, now), amount(usual, units, usually));
    }
}
