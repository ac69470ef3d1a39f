/* The descriptor of a plugin. This header includes all stable ones.
 *
 * Thread tags, written at every function that a plugin provides:
 *   [setup]    one thread, before the first use of the instance or after its last; other instances may exist
 *   [executor] one dispatcher thread for each executor instance; one call at a time. The host logs a call of
 *              more than 50 ms. After 5 s it marks the instance as "wedged" and gives it no more work
 *   [writer]   the one writer thread of the instance; one call at a time; may block on disk
 *   [readers]  up to max_readers threads at the same time, each with its own transaction
 *   [pool]     several threads at the same time; pure functions only, which must not wait
 *   [loop]     the one thread of the host that serves all clients; only if the plugin promises to be quick
 *   [any]      any thread of the host or a plugin, several at the same time; never a signal handler */
#ifndef CHRONOS_PLUGIN_H
#define CHRONOS_PLUGIN_H

#include "abi.h"
#include "executor.h"
#include "ext/checkpoint.h"
#include "ext/loop.h"
#include "ext/spawn.h"
#include "ext/thread_check.h"
#include "host.h"
#include "storage.h"

#ifdef __cplusplus
extern "C" {
#endif

/* chronos_plugin.features: the host must understand all of the low 32 bits, or it refuses the plugin; the high 32 bits
 * are only hints. */
#define CHRONOS_FEATURES_THIS UINT64_C(0)
/* Set in plugins of release 0.1.0 and other headers before ABI 1.0, with their revision in the high 32 bits. The host
 * loads them as ABI 1.0. */
#define CHRONOS_FEATURE_PROVISIONAL UINT64_C(1)

enum chronos_kind {
    CHRONOS_KIND_STORAGE = 1,
    CHRONOS_KIND_EXECUTOR = 2,
    CHRONOS_KIND_TRIGGER = 3, /* 3..6 are reserved */
    CHRONOS_KIND_NOTIFIER = 4,
    CHRONOS_KIND_SECRETS = 5,
    CHRONOS_KIND_LOG_STORE = 6
};

enum chronos_option_type {
    CHRONOS_OPTION_STRING = 1,
    CHRONOS_OPTION_INT = 2,
    CHRONOS_OPTION_NUMBER = 3,
    CHRONOS_OPTION_BOOL = 4,
    CHRONOS_OPTION_DURATION = 5, /* written as "30s"; passed in milliseconds */
    CHRONOS_OPTION_SIZE = 6,     /* written as "64MiB"; passed in bytes */
    CHRONOS_OPTION_ENUM = 7,     /* one of `limits`, "a|b|c" */
    CHRONOS_OPTION_JSON = 8      /* any JSON value, passed as normalised text */
};

enum chronos_option_flags {
    CHRONOS_OPTION_REQUIRED = 1,
    CHRONOS_OPTION_SECRET = 2,     /* masked in logs and answers */
    CHRONOS_OPTION_PER_JOB = 4,    /* an option in a job's "config"; otherwise one in the node's configuration file */
    CHRONOS_OPTION_DEPRECATED = 8, /* still accepted, with a warning */
    /* A JSON array of the type: one chronos_param for each element, in order; for the node's options see
     * config_string. */
    CHRONOS_OPTION_LIST = 16,
    CHRONOS_OPTION_MAP = 32, /* a JSON object of the type: one chronos_param for each member (PER_JOB only) */
    /* PER_JOB: nodes below feature level 2 do not know the option, so it is refused until all nodes do. */
    CHRONOS_OPTION_LEVEL_2 = 128,
    /* PER_JOB: only administrators may set the option, or change the config of a job that has it. */
    CHRONOS_OPTION_ADMINISTRATOR = 256,
    /* Data for the run, such as a body or an input. Readers see it without values that have a secret name (in JSON, a
     * form, or lines); readers without a token see none of it. */
    CHRONOS_OPTION_CONTENT = 64
};

/* One configuration key. For the node's file and for every job, the host checks types, limits, required and unknown
 * keys, fills in defaults and converts units before the plugin gets the values. */
struct chronos_option {
    const char *name; /* [a-z0-9_]+, groups with dots: "tls.ca_file" is {"tls": {"ca_file": ...}} */
    int32_t type;     /* enum chronos_option_type */
    uint32_t flags;   /* enum chronos_option_flags */
    const char *def;  /* default, as a user would write it; NULL: not set */
    /* INT, NUMBER "1..64"; DURATION "1s..1h"; SIZE "1KiB..1GiB"; STRING, LIST, MAP: number of bytes or elements
     * "1..4096"; ENUM "a|b"; NULL: no limits. */
    const char *limits;
    const char *help; /* one sentence */
};

/* `option`: its name in the table of options; `sentence`: without that name. Both are borrowed. */
typedef void (*chronos_refuse)(void *arg, const char *option, const char *sentence);

/* One thing that a plugin provides: a storage backend or an executor. */
struct chronos_component {
    uint32_t struct_size;
    int32_t kind;        /* enum chronos_kind */
    const char *id;      /* [a-z0-9_-]{1,63}, unique in the process; jobs and the configuration use this name */
    const char *summary; /* one line */
    /* Executors, may be NULL: a key of jobs that selects this executor ("command", "webhook"). A string value sets the
     * component's first PER_JOB option, an object the whole config. */
    const char *shorthand;
    const struct chronos_option *options; /* may be NULL */
    uint32_t n_options;
    uint32_t option_stride; /* sizeof(struct chronos_option) in the plugin's build */
    const void *ops;        /* chronos_storage_ops or chronos_executor_ops, depending on `kind` */

    /* [setup] Creates an instance. The configuration is available from `host`. May allocate memory and start threads.
     * After a failure nothing may remain. */
    int32_t (*create)(const struct chronos_host *host, void **self, struct chronos_error *err);
    /* [setup] Called once for each successful create. After it returns, no thread, descriptor, child process or
     * callback of the instance may remain. */
    void (*destroy)(void *self);
    /* [any] Optional. Returns the table for an extension id, which must live as long as the instance, or NULL. */
    const void *(*get_extension)(void *self, const char *id);
    /* [setup] Optional, for `chronos config validate`. The configuration is available from `host`, with unresolved
     * secret references. Calls `refuse` for each option that create() would refuse whatever rights the node has. Must
     * start nothing and keep no data. */
    void (*check)(const struct chronos_host *host, chronos_refuse refuse, void *arg);
};

struct chronos_plugin {
    uint32_t magic;       /* CHRONOS_PLUGIN_MAGIC */
    uint32_t struct_size; /* sizeof(struct chronos_plugin) in the plugin's build */
    uint16_t abi_major;
    uint16_t abi_minor;
    uint16_t host_minor_min; /* the oldest host version that can load it */
    uint16_t reserved0;      /* zero */
    uint64_t features;       /* CHRONOS_FEATURES_THIS */
    const char *name;        /* [a-z0-9_-]{1,63} */
    const char *version;
    const char *vendor;
    const char *build_info;                            /* for crash reports */
    const struct chronos_component *const *components; /* NULL-terminated */
};

/* The one exported symbol. Pure, callable from any thread and repeatedly, without allocation. The result is static. */
CHRONOS_EXPORT const struct chronos_plugin *chronos_plugin_v1(void);
#define CHRONOS_PLUGIN_ENTRY "chronos_plugin_v1"

#ifdef __cplusplus
}
#endif

#endif
