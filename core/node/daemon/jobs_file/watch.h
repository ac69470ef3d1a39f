/* Keeps the cluster's jobs equal to the file of --jobs, or reports a problem. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_JOBS_FILE_WATCH_H
#define CHRONOS_NODE_DAEMON_JOBS_FILE_WATCH_H

#include <uv.h>

#include "model/jobs_file/content.h"
#include "node/daemon/jobs_file/edits.h"
#include "node/daemon/jobs_file/label_helper.h"
#include "node/daemon/jobs_file/reboot.h"

enum { JOBS_WATCH_SIGNALS = 2 };

struct node;
struct jobs_watch {
    struct jobs_settings settings;
    struct jobs_content content; /* the caller reads the first one */
    struct error fatal;          /* the mistake that has ended the start; `code` OK: none */

    /* Private: */
    struct node *node;
    void (*stop)(struct node *node);
    uv_timer_t timer;
    uv_signal_t signals[JOBS_WATCH_SIGNALS];
    bool is_busy; /* with a look or a plan */
    bool is_loading, is_reporting, has_signal;
    uint64_t seen_stamp, seen_ms; /* the newest stamp, and when it was first seen */
    cJSON *renames;               /* of the last plan; see line_names.h */
    struct line_edits edits;
    struct reboot_lines reboot;
    struct label_helper helper; /* if the settings have labels */
    bool has_explained_overlap;
    bool is_alone, wants_checks; /* the node has no peer; nothing has checked whether the applied jobs can start */

    /* The present look: */
    uv_work_t work;
    bool reads, is_forced, has_planned;
    uint64_t found_stamp;
    struct jobs_content next;

    char digest[NODE_JOBS_DIGEST_SIZE]; /* of the newest content that could be read */
    uint32_t level;                     /* the feature level at which the content is applied */
    bool is_wanted, is_checked;         /* this node has yet to apply the content; a plan has accepted it */
    bool applies;                       /* the present plan is no dry run */
    bool may_revert;                    /* a person has chosen this file since the start, even if it is an old one */
    struct error failure;               /* of the last plan: INVALID for a refusal, otherwise NOT_READY */
    uint64_t retry_ms, agreed_ms;       /* no plan begins earlier; the nodes agree since then */
    uint64_t step_ms;                   /* when the timer last fired */
    uint64_t well_ms;                   /* the last time at which the file was the applied one */
};

/* `stop` begins to stop the node. */
must_use enum status jobs_watch_start(struct jobs_watch *watch, struct node *node, void (*stop)(struct node *node),
                                      struct error *err);
void jobs_watch_close(struct jobs_watch *watch);  /* accepts one that has not started */
void jobs_watch_deinit(struct jobs_watch *watch); /* likewise; after the loop */

#endif
