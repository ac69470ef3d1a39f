/* Plugins whose code runs in a process of their own: the node never maps their files. The components look like those of
 * plugin_load, and their functions pass the calls on (pool.h).
 *
 * The node keeps each file open, and each process of an executor loads that open file. So a replaced or deleted file
 * changes nothing until the node restarts. */
#ifndef CHRONOS_EXEC_ISOLATION_ISOLATED_H
#define CHRONOS_EXEC_ISOLATION_ISOLATED_H

#include "lib/plugin/registry.h"

struct isolated_file;
struct isolated_component {
    struct plugin_component component;
    struct isolated_file *file;
    uint32_t checksum; /* of the description */
    void *memory;      /* of the component's texts */
};

/* Loads the file in a process, which ends again, and reads what it provides. The arguments are those of plugin_load; so
 * are the errors, and INVALID if the file crashes or hangs the process. Blocks. [setup] */
must_use enum status isolated_file_read(const char *directory, const char *path, const char *sha256,
                                        struct isolated_file **ret, struct error *err);
void isolated_file_free(struct isolated_file *file); /* after the registry that has its components; accepts NULL */

size_t isolated_file_count(const struct isolated_file *file);
struct plugin_component *isolated_file_component(struct isolated_file *file, size_t index);

/* Whether an executor of the file stays in a process that cannot read new files, because its successor failed. [any] */
bool isolated_file_has_outdated_process(const struct isolated_file *file);
/* For pool.c: adds 1 or -1 to the number of such executors. [any] */
void isolated_file_count_outdated(struct isolated_file *file, int change);

/* For remote_thread.c. The descriptor is borrowed. */
const char *isolated_file_sha256(const struct isolated_file *file);
int isolated_file_fd(const struct isolated_file *file);

#endif
