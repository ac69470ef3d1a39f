#include "state/level.h"

#include <stdlib.h>

uint32_t feature_level_known(void)
{
    enum { CLAIMED_MAX = 99 };
    const char *claimed = getenv("CHRONOS_TEST_FEATURE_LEVEL"); /* lets tests use levels that no version has yet */
    unsigned long level = claimed != NULL ? strtoul(claimed, NULL, 10) : 0;
    return level >= LEVEL_FLOOR && level <= CLAIMED_MAX ? (uint32_t)level : FEATURE_LEVEL;
}

enum status feature_level_check(uint32_t level, struct error *err)
{
    uint32_t known = feature_level_known();
    if (level == 0)
        return error_set(err, STATUS_CORRUPT, "there is no feature level 0");
    if (level <= known)
        return STATUS_OK;
    return error_set(
        err, STATUS_NOT_IMPLEMENTED,
        "the cluster is at feature level %u, this version of Chronos (%s) knows %u: install a newer version", level,
        CHRONOS_VERSION, known); /* short, because callers put paths and keys in front */
}

enum status feature_level_check_floor(uint32_t level, struct error *err)
{
    if (level >= LEVEL_FLOOR)
        return STATUS_OK;
    return error_set(err, STATUS_NOT_READY,
                     "the data of this node is at feature level %u, and version " CHRONOS_VERSION
                     " works from level %d; "
                     "a leader of this version raises the level, so upgrade and start the other nodes",
                     level, LEVEL_FLOOR);
}
