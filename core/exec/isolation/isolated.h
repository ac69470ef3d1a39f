/* Plugins whose code runs in a process of their own: the node never maps their files. The components look like those of
 * plugin_load, and their functions pass the calls on (pool.h). */
#ifndef CHRONOS_EXEC_ISOLATION_ISOLATED_H
#define CHRONOS_EXEC_ISOLATION_ISOLATED_H

#include "lib/plugin/registry.h"

struct isolated_file;
struct isolated_component {
    struct plugin_component component;
    const struct isolated_file *file;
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

/* For remote_thread.c: `path` is absolute. */
const char *isolated_file_sha256(const struct isolated_file *file);

#endif
