/* A running instance of a component: its host table, its configuration, its log lines. */
#ifndef CHRONOS_LIB_PLUGIN_INSTANCE_H
#define CHRONOS_LIB_PLUGIN_INSTANCE_H

#include "lib/base/clock.h"
#include "lib/options/schema.h"
#include "lib/plugin/registry.h"

struct map;

/* A process of an isolated plugin has ended, and its runs with it. */
struct plugin_end {
    const char *function; /* of the plugin, which was running: "start"; NULL: unknown, such as a thread of the plugin */
    uint64_t run_token;   /* the run that this call was about; 0: none */
    bool is_fault;        /* false: the plugin has reported that it cannot work, or a run was abandoned */
    bool is_shared;       /* it took the new runs, so the executor is down until `resumed` */
    const struct map *runs; /* its keys are the tokens of the runs that the process had */
    const char *message;    /* a sentence with plugin, function and job */
};

/* Receives completions and output of an executor's runs, and the failure of an instance. Called on any thread without a
 * lock of the host; must not block. */
struct plugin_sink {
    int32_t (*complete)(void *arg, uint64_t run_token, const struct chronos_result *result);
    int32_t (*output)(void *arg, uint64_t run_token, int32_t stream, const void *data, uint64_t size);
    void (*failed)(void *arg, const struct chronos_error *err);
    void *arg;
    /* Data that finds a run after a restart (CHRONOS_REATTACH). NULL: the plugin does not get that extension. */
    int32_t (*keep)(void *arg, uint64_t run_token, uint32_t version, const struct chronos_bytes *data);
    /* CHRONOS_DEFER: `waits` false is its begin(). NULL: the plugin does not get that extension. */
    void (*defer)(void *arg, uint64_t run_token, bool waits);
    /* For isolated plugins: a process has ended; the shared process works (again). */
    void (*ended)(void *arg, const struct plugin_end *end);
    void (*resumed)(void *arg);
    /* The name of a run's job for the log; "" if the run is unknown. NULL: the sink knows no names. */
    void (*name_job)(void *arg, uint64_t run_token, char *out, size_t out_size);
    /* Appends masked output of a run (CHRONOS_SECRETS). NULL: the plugin does not get that extension. */
    int32_t (*mask)(void *arg, uint64_t run_token, int32_t stream, const struct bytes *data, struct buffer *out);
    /* Masks the secrets of the active runs in a text for the log. NULL: there are none. */
    void (*clean)(void *arg, char *text, size_t capacity);
    /* CHRONOS_DETACH, with checked arguments; `why` "": it runs. NULL: the plugin does not get that extension. */
    int32_t (*commit)(void *arg, uint64_t run_token, uint32_t version, struct bytes handle);
    int32_t (*waits)(void *arg, uint64_t run_token, const char *why);
    /* CHRONOS_CLAIM. NULL: the plugin does not get that extension. */
    int32_t (*claim)(void *arg, uint64_t run_token);
    void (*spawned)(void *arg, uint64_t run_token);
};

struct plugin_instance {
    const struct plugin_component *component;
    void *self;               /* the plugin's data */
    struct chronos_host host; /* the host table that the plugin has */
    struct plugin_host_data *data;
};

/* Checks `config` (PLUGIN_SCOPE_NODE; NULL means {}) and calls create. `label` names the instance in the log ("log",
 * "state-1", "shell"). `sink` may be NULL for storage: then a failed instance is logged and ends the process.
 * [setup] */
must_use enum status plugin_instance_new(const struct plugin_component *component, const char *label,
                                         const cJSON *config, const struct clock *clock, const struct plugin_sink *sink,
                                         struct plugin_instance **ret, struct error *err);
/* The same with options that another process has checked and filled in; takes ownership of `params`, also if it fails.
 * [setup] */
must_use enum status plugin_instance_new_resolved(const struct plugin_component *component, const char *label,
                                                  struct plugin_params *params, const struct clock *clock,
                                                  const struct plugin_sink *sink, struct plugin_instance **ret,
                                                  struct error *err);
/* Reports the problems that the plugin itself finds in `config`, which must fit the schema. Creates no instance.
 * `field` is a pointer such as "/defaults.user". [setup] */
must_use enum status plugin_instance_check(const struct plugin_component *component, const char *label,
                                           const cJSON *config, const struct clock *clock, plugin_problem_report report,
                                           void *arg, struct error *err);
must_use enum status plugin_instance_check_resolved(const struct plugin_component *component, const char *label,
                                                    struct plugin_params *params, const struct clock *clock,
                                                    chronos_refuse refuse, void *arg, struct error *err);
void plugin_instance_free(struct plugin_instance *instance); /* calls destroy; [setup]; accepts NULL */
/* Bytes that the plugin has allocated with the host's alloc. [any] */
uint64_t plugin_instance_memory(const struct plugin_instance *instance);

/* The plugin's table for CHRONOS_DETACH; NULL: it has none, or an incomplete one. [any] */
const struct chronos_detach *plugin_instance_detach(const struct plugin_instance *instance);

/* For executors that use CHRONOS_LOOP: readable when callbacks are due. -1: this one does not. */
int plugin_instance_loop_fd(const struct plugin_instance *instance);
void plugin_instance_run_loop(struct plugin_instance *instance); /* makes one due callback, if any; [executor] */

/* The data that the functions of an isolated component need from their host table. All of it lives until destroy. */
struct plugin_host_view {
    const struct plugin_component *component;
    const char *label;
    const struct clock *clock;
    const struct plugin_params *params;
    const struct plugin_sink *sink;
};
struct plugin_host_view plugin_host_view(const struct chronos_host *host);

#endif
