#include "ctl/terminal/repeats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/map.h"

struct repeat {
    struct repeat *next;
    size_t count;
    char text[];
};

static struct {
    struct map by_text;
    struct repeat *first, **end; /* `end` NULL: nothing is counted */
} repeats;

void repeats_begin(void)
{
    map_init(&repeats.by_text);
    repeats.first = NULL;
    repeats.end = &repeats.first;
}

/* NULL: out of memory. */
static struct repeat *add(struct bytes text)
{
    struct repeat *repeat = calloc(1, sizeof *repeat + text.size + 1);
    if (repeat == NULL)
        return NULL;
    memcpy(repeat->text, text.data, text.size);
    if (map_put(&repeats.by_text, repeat->text, text.size, repeat, NULL) != STATUS_OK) {
        free(repeat);
        return NULL;
    }
    *repeats.end = repeat;
    repeats.end = &repeat->next;
    return repeat;
}

bool repeats_hide(struct bytes text)
{
    if (repeats.end == NULL)
        return false;
    struct repeat *repeat = map_get(&repeats.by_text, text.data, text.size);
    if (repeat == NULL)
        repeat = add(text);
    return repeat != NULL && ++repeat->count > REPEATS_SHOWN;
}

void repeats_end(void)
{
    map_deinit(&repeats.by_text);
    for (struct repeat *repeat = repeats.first, *next; repeat != NULL; repeat = next) {
        next = repeat->next;
        if (repeat->count > REPEATS_SHOWN)
            (void)fprintf(stderr, "chronosctl: and %zu more time%s: %s", repeat->count - REPEATS_SHOWN,
                          repeat->count == REPEATS_SHOWN + 1 ? "" : "s", repeat->text);
        free(repeat);
    }
    repeats.end = NULL;
}
