/* Shared by the files of `job import`. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_IMPORT_H
#define CHRONOS_CTL_COMMANDS_JOB_IMPORT_H

#include "ctl/commands/job/jobs.h"

enum import_fate { FATE_NOT_DONE, FATE_CREATE, FATE_REPLACE, FATE_SKIP, FATE_UNCHANGED, FATE_FAIL, FATE_COUNT };

struct import_item {
    enum import_fate fate;
    bool is_known;            /* with `renames`: a stored job does the same work */
    bool knows_machine;       /* with `renames`: the server has found the node of this machine */
    bool gets_ping_url;       /* a new one, which the senders of its pings lack */
    bool has_hook;            /* the URL is its hook_url */
    const char *new_ping_url; /* NULL: not known; borrowed from the plan */
};

struct import {
    struct invocation *invocation;
    struct manifest manifest;
    struct import_item *items; /* one for each item of the manifest */
    cJSON *left_out;           /* {kind, name, needs} of each item that lacks a secret; NULL: nobody has asked */
    bool renames, has_taken_name;
    bool would; /* nothing is changed: a dry run, or the server refuses a job */
};

/* --- import_secrets.c --- */

struct plan;
/* Whether the server refuses an item that has a mask in place of a secret. */
bool import_lacks_secrets(const struct plan *plan);
/* Removes these items from the manifest, and those that need them, and lists them. Returns an exit code. */
int import_skip_missing_secrets(struct import *import, struct plan *plan);

/* --- import_names.c --- */

/* For --on-conflict rename: gives each job a free name, or the name of its earlier import. Returns an exit code. */
int import_choose_names(struct import *import);
/* Prints the command that imports the same files with --on-conflict rename. */
void import_advise_rename(const struct import *import);
/* Says where unchanged jobs run, unless that is known to be this machine. */
void import_tell_of_homes(const struct import *import);

/* --- import_show.c --- */

/* Prints the result of each item, and the totals. Returns an exit code. */
int import_show(struct import *import);

#endif
