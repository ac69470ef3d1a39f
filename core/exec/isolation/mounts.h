/* Finds the other paths under which the mounts of this process show a file. Any thread. */
#ifndef CHRONOS_EXEC_ISOLATION_MOUNTS_H
#define CHRONOS_EXEC_ISOLATION_MOUNTS_H

#include "lib/base/buffer.h"

struct mounts {
    struct buffer text; /* the entries point into it */
    struct mount_entry *items;
    uint32_t count, capacity;
};

/* Reads /proc/self/mountinfo. Without /proc there are no mounts. False: out of memory or descriptors. Call
 * mounts_deinit in each case. */
must_use bool mounts_read(struct mounts *ret);
void mounts_deinit(struct mounts *mounts);

/* `alias` is a second path of `original`, unless a later mount covers one of them. */
typedef void alias_visitor(void *arg, const char *original, const char *alias);
/* Visits the second paths of `path`, which is resolved, and of each file or directory below it that a mount shows. */
void mounts_find_aliases(const struct mounts *mounts, const char *path, alias_visitor *visit, void *arg);

/* Returns a descriptor for mounts_have_changed, which the caller closes; -1: there is none. */
int mounts_watch(void);
/* Whether a mount has come or gone since the last call. Accepts -1. */
bool mounts_have_changed(int watch);

#endif
