/* Shared by the files of `job import`. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_IMPORT_H
#define CHRONOS_CTL_COMMANDS_JOB_IMPORT_H

#include "ctl/commands/job/jobs.h"
#include "ctl/manifest/batch.h"
#include "lib/base/progress.h"

enum on_conflict { ON_CONFLICT_FAIL, ON_CONFLICT_SKIP, ON_CONFLICT_REPLACE };

enum import_fate { FATE_NOT_DONE, FATE_CREATE, FATE_REPLACE, FATE_SKIP, FATE_UNCHANGED, FATE_FAIL, FATE_COUNT };

struct import_item {
    enum import_fate fate;
    bool was_sent;      /* the request to create the job was sent */
    bool is_there;      /* and the server has created it, although its response was lost */
    bool was_warned;    /* the warnings of the dry run were shown */
    char etag[128];     /* of the job that is replaced */
    bool has_ping_url;  /* the job that is replaced has one, and keeps it */
    bool gets_ping_url; /* a new one, which the senders of its pings lack */
    char *new_ping_url; /* NULL: not known */
};

struct import {
    struct invocation *invocation;
    struct manifest manifest;
    struct import_item *items; /* one for each job of the manifest */
    enum on_conflict on_conflict;
    bool would; /* nothing is changed: a dry run, or the server refuses a job */
    struct progress progress;
};

/* "created", or "would be created". */
const char *import_fate_word(enum import_fate fate, bool would);

/* Removes the progress line; call it before other output to standard error. */
void import_clear_progress(struct import *import);

/* Compares a job with the one on the server, asks the server whether it accepts the job, and sets `fate`. An exit
 * code other than OK ends the import. */
int import_judge(struct import *import, size_t at);
/* The same with the result of a batch of dry runs. False: the job needs import_judge. */
bool import_judge_batched(struct import *import, size_t at, struct batch_result result);

/* `stored`: the job as the server has stored it, or would store it. */
void import_note_ping_url(struct import_item *item, const struct manifest_item *job, const cJSON *stored);

/* Prints the result of one job at once, so that it is visible after an interruption; with `more_follow` together with
 * the next one. */
void import_show_item(struct import *import, size_t at, bool more_follow);
/* Prints the end: everything in JSON and YAML, otherwise the totals. Returns an exit code. */
int import_show_end(struct import *import);

#endif
