/* Reloads tokens, keys and certificates when their files change. It polls, because inotify misses changes on network
 * file systems and behind symbolic links. A thread of the pool does all file I/O. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_KEY_WATCH_H
#define CHRONOS_NODE_DAEMON_KEY_WATCH_H

#include <uv.h>

#include "node/daemon/key_files.h"

struct watched_files {
    uint64_t settled; /* the stamp of the files that are in use, or were refused for their content */
    uint64_t warned;  /* the stamp of the last failure in the log */
    /* The pool owns these during a look: */
    uint64_t known; /* a copy of `settled` */
    uint64_t seen;  /* the stamp at the last look */
    bool is_read;
    struct key_files read;
};

struct key_watch {
    struct node *node;
    const struct config *config;
    uv_timer_t timer;
    uv_work_t look;
    bool is_outdated; /* key_watch_reload has read the files since the look began */
    struct watched_files kinds[KEY_FILES_KINDS];
};

/* Call it before the node first reads the files, so that it misses no change. Blocks. */
void key_watch_init(struct key_watch *watch, struct node *node);
/* A change takes effect once two looks, a second apart, find the same files. Files that cannot be used get one
 * warning. False: the loop cannot create a timer. */
must_use bool key_watch_start(struct key_watch *watch);
/* Reloads all files at once, changed or not, and logs each failure as an error. Blocks. */
void key_watch_reload(struct key_watch *watch);
/* Only when the node is stopping. Accepts a watch that never started. A look keeps the loop alive until it ends. */
void key_watch_close(struct key_watch *watch);

#endif
