/* Shared by the files of this module only. */
#ifndef CHRONOS_LIB_PLUGIN_PLUGIN_INTERNAL_H
#define CHRONOS_LIB_PLUGIN_PLUGIN_INTERNAL_H

#include <assert.h>
#include <stdatomic.h>
#include <stddef.h>
#include <pthread.h>

#include "lib/plugin/extensions.h"
#include "lib/plugin/instance.h"

/* Quoted paths and words are cut to this size, because an error message has a limited size. */
enum { PLUGIN_QUOTE_MAX = 200 };

/* load.c ----------------------------------------------------------------------------------------------------------- */

struct plugin_file {
    int fd;          /* opened read-only with O_CLOEXEC and checked; -1: none */
    bool pinned;     /* the dynamic linker knows the file by the number of its descriptor, which must stay open */
    char *path;      /* absolute; heap */
    uint64_t device; /* device and inode identify the file */
    uint64_t inode;
};
/* Steps 1 and 2 of the load sequence: opens the path, checks every part of it, and checks the file's hash. */
must_use enum status plugin_file_open(const char *directory, const char *file, const char *sha256,
                                      struct plugin_file *ret, struct error *err);
/* The same checks for a file that is open already, without those of its directories. Takes ownership of `fd`. */
must_use enum status plugin_file_adopt(int fd, const char *path, const char *sha256, struct plugin_file *ret,
                                       struct error *err);
/* Closes the descriptor unless `pinned`. */
void plugin_file_close(struct plugin_file *file);
/* Step 4: maps the code and calls the entry function. Afterwards the descriptor stays open. */
must_use enum status plugin_file_map(struct plugin_file *file, const struct chronos_plugin **ret, struct error *err);

/* descriptor.c ----------------------------------------------------------------------------------------------------- */

/* Step 5: checks the descriptor. `ret` and `ret_count` get a heap array of heap components; their strings belong to the
 * plugin and are static. */
must_use enum status plugin_descriptor_read(const struct chronos_plugin *descriptor, const char *path,
                                            struct plugin_component ***ret, size_t *ret_count, struct error *err);
void plugin_component_free(struct plugin_component *component);
/* Readers find this component from now on, in place of one with its id. It takes the component, also after an error.
 * Load all plugins first. */
must_use enum status plugin_registry_show(struct plugin_registry *registry, struct plugin_component *component,
                                          struct error *err);
const char *plugin_kind_name(int32_t kind); /* "storage"; "unknown" */

/* host.c ----------------------------------------------------------------------------------------------------------- */

struct plugin_config_value {
    const char *name; /* borrowed from `params` */
    const char *text;
    int32_t type;
    int64_t integer; /* INT, DURATION, SIZE; BOOL is 0 or 1 */
};

/* Token bucket whose credit is in nanoseconds. */
struct plugin_log_limit {
    pthread_mutex_t lock;
    uint64_t credit_ns;
    uint64_t refilled_at_ns;
    uint64_t dropped; /* since the last report */
};

struct plugin_host_data {
    struct plugin_extensions extensions; /* must be the first member */
    const struct plugin_component *component;
    char *label;
    struct clock clock;
    struct plugin_sink sink; /* zeroed for storage */
    struct plugin_params params;
    struct plugin_config_value *values;
    uint32_t value_count;
    struct chronos_process_start process_start; /* for an extension of the host */
    struct plugin_log_limit limit;
    atomic_uint_least64_t memory_bytes, memory_blocks; /* allocated by the plugin and not released yet */
    atomic_bool failed;
};

static_assert(offsetof(struct plugin_host_data, extensions) == 0, "see lib/plugin/extensions.h");

extern const struct chronos_host_ops plugin_host_ops;
struct chronos_process_start plugin_start_settings(void);
void plugin_log_limit_init(struct plugin_log_limit *limit, const struct clock *clock);
void plugin_log_limit_deinit(struct plugin_log_limit *limit);
/* Logs how many lines were dropped since the last report, if any. */
void plugin_log_limit_report(struct plugin_host_data *data);

#endif
