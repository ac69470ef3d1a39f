/* The problems that a restore causes send no messages of their own. One problem of the cluster stands for them. */
#ifndef CHRONOS_STATE_RESTORE_ANNOUNCE_H
#define CHRONOS_STATE_RESTORE_ANNOUNCE_H

#include "lib/base/error.h"

struct apply;

/* Opens that problem if the newest restore is recent. Below feature level 5 it does nothing, so the entry that raises
 * the level after the restore of an older snapshot calls it again. */
must_use enum status restore_announce(struct apply *a);

#endif
