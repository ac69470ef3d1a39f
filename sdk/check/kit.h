/* Shared by the cases of chronos-plugin-check. Each case runs in its own process, with its own copy of the plugin, an
 * empty scratch directory and a seeded random generator. It ends by returning (passed), kit_fail, kit_skip or
 * kit_omit. */
#ifndef CHECK_KIT_H
#define CHECK_KIT_H

#include <setjmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <chronos/plugin.h>

#include "lib/plugin/extensions.h"

enum { KIT_MAX_OPTIONS = 64, KIT_PATH_SIZE = 1024, KIT_MESSAGE_SIZE = 1024 };

/* OMITTED: the case is not for this plugin. It is neither counted nor printed. */
enum kit_outcome { KIT_PASSED = 0, KIT_FAILED = 1, KIT_SKIPPED = 2, KIT_OMITTED = 3 };

/* The configs of --job, in this order. */
enum kit_job { KIT_JOB_SUCCEEDS, KIT_JOB_STAYS /* until it is cancelled */, KIT_JOBS };

struct kit_setting {
    const char *key;
    const char *text; /* as a user would write it; NULL: not set */
    int64_t number;   /* value of a size, duration, integer or boolean */
};

/* The minimal host. The plugin gets `table`; a case may change it. */
struct kit_host {
    struct plugin_extensions extensions; /* must be the first member; for executors */
    bool has_extensions;
    struct chronos_host_ops ops;
    struct chronos_host table;
    struct kit_setting settings[KIT_MAX_OPTIONS];
    size_t setting_count;
    uint64_t alloc_calls;
    uint64_t alloc_fail_at; /* number of the alloc call that returns NULL; 0: none */
    int64_t alloc_balance;
    uint64_t log_lines;
    bool failed; /* the plugin has called fail() */
};

struct kit {
    const char *so_path;
    const char *component_id;       /* NULL: the first component */
    const char *const *overrides;   /* "key=value", NULL-terminated; may be NULL */
    const char *jobs[KIT_JOBS + 1]; /* JSON, NULL-terminated */
    int64_t patience;               /* --timeout-factor */
    uint64_t seed;
    uint64_t random;
    uint32_t is_cache;          /* how driver_try_open opens a store */
    unsigned char *old_run_end; /* start() gets the arguments of the first headers, which end here; NULL: today's */
    void *library;
    const struct chronos_plugin *plugin;
    const struct chronos_component *component;
    struct kit_host host;
    char scratch[KIT_PATH_SIZE];
    char note[KIT_MESSAGE_SIZE]; /* printed beside a passed case */
    char message[KIT_MESSAGE_SIZE];
    enum kit_outcome outcome; /* why the case ended, with `message` */
    jmp_buf out;
};

struct kit_case {
    const char *name;
    const char *summary;
    int32_t kind; /* enum chronos_kind; 0: all kinds */
    unsigned timeout_seconds;
    void (*run)(struct kit *kit);
};

/* The `kind` of the cases for the description of a program. No other case applies to it. */
enum { KIT_KIND_PROGRAM = -1 };

/* If this case fails, no other case of executors can pass. */
#define KIT_FIRST_RUN "executor.run"

/* The cases of each file; a NULL name ends the list. */
extern const struct kit_case CASES_COMMON[];
extern const struct kit_case CASES_LIFE[];
extern const struct kit_case CASES_EXECUTOR[];
extern const struct kit_case CASES_EXECUTOR_CANCEL[];
extern const struct kit_case CASES_EXECUTOR_OUTPUT[];
extern const struct kit_case CASES_EXECUTOR_END[];
extern const struct kit_case CASES_EXECUTOR_DETACH[];
extern const struct kit_case CASES_PROGRAM[];
extern const struct kit_case CASES_STORAGE[];
extern const struct kit_case CASES_STORAGE_RANDOM[];
extern const struct kit_case CASES_STORAGE_FAULTS[];
extern const struct kit_case CASES_STORAGE_DAMAGE[];
extern const struct kit_case CASES_STORAGE_CHECKPOINT[];

/* Call these only on the thread that runs the case. */
_Noreturn void kit_fail(struct kit *kit, const char *format, ...) __attribute__((format(printf, 2, 3)));
_Noreturn void kit_skip(struct kit *kit, const char *format, ...) __attribute__((format(printf, 2, 3)));
_Noreturn void kit_omit(struct kit *kit);
void kit_note(struct kit *kit, const char *format, ...) __attribute__((format(printf, 2, 3)));

#define KIT_EXPECT(kit, condition, ...)                                                                                \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            kit_fail((kit), __VA_ARGS__);                                                                              \
        }                                                                                                              \
    } while (0)

/* host.c: loads the plugin, finds the component and sets up the host. Fails the case if that is impossible. */
void kit_load(struct kit *kit);
/* Sets up another host with the same settings. */
void kit_host_init(struct kit *kit, struct kit_host *host);

/* random.c */
uint64_t seeded_next(uint64_t *state);
/* 0 to limit-1; limit must be at least 1. */
uint64_t seeded_below(uint64_t *state, uint64_t limit);
int64_t monotonic_ms(void);
const char *abi_status_name(int32_t status);
/* Creates <scratch>/<name> with mode 0700; the returned path is valid until the case ends. */
const char *kit_directory(struct kit *kit, const char *name);
void remove_tree(const char *path);

/* bench.c: writes JSON lines to standard output. */
void bench_run(struct kit *kit);

#endif
