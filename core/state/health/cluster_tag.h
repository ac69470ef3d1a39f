/* The problems of nodes and of the cluster (state/problems/system.h) count as having one tag. A notifier with only this
 * tag reports them and no job, so it repeats no message of the notifiers that have other tags. Pure. */
#ifndef CHRONOS_STATE_HEALTH_CLUSTER_TAG_H
#define CHRONOS_STATE_HEALTH_CLUSTER_TAG_H

#include "lib/base/buffer.h"

#define CLUSTER_TAG_KEY "chronos"
#define CLUSTER_TAG_VALUE "cluster"
#define CLUSTER_TAG CLUSTER_TAG_KEY "=" CLUSTER_TAG_VALUE

/* Whether a filter with these tags, a list of texts, selects all problems of the cluster. */
static inline bool tags_select_cluster(struct bytes tags)
{
    if (tags.size == 0)
        return true;
    return tags.size == sizeof CLUSTER_TAG && memcmp(tags.data, CLUSTER_TAG, sizeof CLUSTER_TAG) == 0;
}

#endif
