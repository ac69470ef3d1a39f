/* Groups of requests for the queue, in trees. A group exists while it has requests. Engine thread only. */
#ifndef EXECUTOR_HTTP_GROUPS_H
#define EXECUTOR_HTTP_GROUPS_H

#include <stddef.h>
#include <stdint.h>

/* A link in a queue; the first member of the waiting struct. */
struct line_item {
    struct line_item *ahead, *behind;
};
struct line {
    struct line_item *first, *last;
};
void line_append(struct line *line, struct line_item *item);
void line_remove(struct line *line, struct line_item *item);

struct group {
    struct line_item item; /* in `waiting` of its parent, while its own is not empty */
    struct line waiting;   /* groups; at the lowest level, requests */
    struct group *parent;  /* NULL: a root */
    void *children;        /* a tree of tsearch */
    const char *name;
    size_t users; /* groups below it, and requests */
    size_t begun;
    size_t quick; /* of a lane, and at the lowest level: quick answers in a row */
    int held_by;  /* of a lane: enum queue_limit, at the last call of queue_take */
    long version; /* of a host: the lowest version of its responses; 0: none yet */
};

/* Finds or makes the group, and adds a user. NULL: out of memory. */
struct group *group_ref(struct group *parent, const char *name);
void group_unref(struct group *group); /* accepts NULL */

/* The group and those above it join their parents' queues, or leave them, as needed. */
void group_add_waiting(struct group *group, struct line_item *item);
void group_remove_waiting(struct group *group, struct line_item *item);
/* The group, which has waiting requests, and those above it go to the end of their queues. */
void group_served(struct group *group);

#endif
