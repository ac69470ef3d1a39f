/* Keeps the processes of plugins from reading and changing the private files of a node or agent.
 *
 * Landlock can only allow. So the rules allow each entry of each directory above a private path, except the entries
 * that lead to one. The rules of a process never change, so it cannot read an entry that appears in such a directory
 * later, such as a replaced /etc/resolv.conf. The kernel also drops the rules of a file system when that is unmounted.
 * confinement_compare tells when new runs need a new process.
 *
 * A second mount can show a private path, or a part of it, elsewhere. Each such path is private too.
 *
 * If the plugin's user can create files in a directory above a private path, the plugin keeps that right, and Landlock
 * extends it to everything below. For such paths, and for all paths without Landlock, there is only a weaker guard:
 * confinement_find_private_option. */
#ifndef CHRONOS_EXEC_ISOLATION_CONFINEMENT_H
#define CHRONOS_EXEC_ISOLATION_CONFINEMENT_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/options/schema.h"

/* Each list has texts that end with NUL. Everything is borrowed until the process ends. */
struct confinement_settings {
    /* Private, except for its entries that begin with a dot: it is also the home directory of the service's user. */
    const char *data_dir;
    struct bytes private_paths;   /* further files and directories; they need not exist */
    const char *plugin_directory; /* for names in the next list that have no slash */
    struct bytes exempt_plugins;  /* the files of plugins with `confine: false` */
};
/* Without this call, no plugin is confined. [setup] */
void confinement_setup(const struct confinement_settings *settings);

/* Whether this plugin should be confined, but the system has no Landlock. `file` is absolute. [any] */
bool confinement_is_missing(const char *file);

struct confinement;
/* Makes the rules for one process. `file` and `directory` are as for plugin_load. The process can also use the paths
 * in `options`, the node's settings for the plugin (NULL: none). *ret is NULL if the process needs no guard. [any] */
must_use enum status confinement_new(const char *directory, const char *file, const struct plugin_params *options,
                                     struct confinement **ret, struct error *err);
void confinement_free(struct confinement *confinement); /* accepts NULL */

int confinement_ruleset(
    const struct confinement *confinement); /* for landlock_enforce; -1 for NULL, and without Landlock */

enum rules_state {
    RULES_CURRENT,
    RULES_TOO_NARROW, /* they hide a file that new rules would allow */
    RULES_TOO_WIDE,   /* a new mount shows a private path below a directory that they allow */
};
/* Compares the rules with the present files and mounts. Accepts NULL. One thread at a time.
 *
 * Directories such as /tmp change all the time, so a new entry there counts only if an option of `run` names it. */
enum rules_state confinement_compare(struct confinement *confinement, const struct chronos_run *run);

/* Returns the name of an option of `run` that leads to a private path which the rules do not fully protect, or NULL.
 * Accepts NULL. One thread at a time. */
const char *confinement_find_private_option(struct confinement *confinement, const struct chronos_run *run);

#endif
