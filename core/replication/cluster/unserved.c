#include "replication/cluster/unserved.h"

#include "replication/cluster/cluster_internal.h"
#include "replication/consensus/contact.h"

int64_t cluster_unserved_ms(const struct cluster *cluster)
{
    return contact_unserved_ms(cluster->consensus);
}
