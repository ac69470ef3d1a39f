/* A line of things that wait for their turn. The places are the caller's memory. */
#ifndef EXECUTOR_KUBERNETES_LINE_H
#define EXECUTOR_KUBERNETES_LINE_H

#include <stddef.h>

/* A line is a ring of places, and its head has no owner. */
struct place {
    struct place *next, *previous; /* NULL: in no line */
    void *owner;
};

static inline void line_init(struct place *line)
{
    *line = (struct place){.next = line, .previous = line};
}

static inline void line_leave(struct place *place)
{
    if (place->next != NULL) {
        place->next->previous = place->previous;
        place->previous->next = place->next;
        place->next = place->previous = NULL;
    }
}

/* At the end. The place leaves the line that it was in. */
static inline void line_join(struct place *line, struct place *place, void *owner)
{
    line_leave(place);
    *place = (struct place){.next = line, .previous = line->previous, .owner = owner};
    line->previous->next = place;
    line->previous = place;
}

static inline void *line_first(const struct place *line) /* NULL: it is empty */
{
    return line->next->owner;
}

#endif
