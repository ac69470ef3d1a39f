/* The kinds of changes whose dry run names the jobs that they affect. Each has a subject, which says what changes. */
#ifndef CHRONOS_NODE_VIEWS_AFFECTED_DISRUPTION_H
#define CHRONOS_NODE_VIEWS_AFFECTED_DISRUPTION_H

enum disruption {
    DISRUPTION_NONE,
    DISRUPTION_PAUSE,      /* subject: the document of a new pause */
    DISRUPTION_NODE_DRAIN, /* the name of the node */
    DISRUPTION_HOST_DRAIN, /* the serials of the hosts, as an array of uint32_t */
    DISRUPTION_HOST_LOSS,  /* likewise; they are deleted or replaced */
    DISRUPTION_NOTIFIER,   /* this and the next two: the name of the one that is deleted */
    DISRUPTION_LOCK,
    DISRUPTION_TEAM,
};

#endif
