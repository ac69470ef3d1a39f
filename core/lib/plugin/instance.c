/* Creates and destroys instances. The configuration exists before create, and the host's data until after destroy. */
#include "lib/plugin/instance.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/base/wake.h"
#include "lib/plugin/call.h"
#include "lib/plugin/plugin_internal.h"

/* -- configuration ------------------------------------------------------------------------------------------------- */

static int64_t integer_of(const struct chronos_param *param)
{
    switch (param->type) {
    case CHRONOS_OPTION_INT:
    case CHRONOS_OPTION_DURATION:
    case CHRONOS_OPTION_SIZE:
        return strtoll(param->value.data, NULL, 10); /* plugin_schema_params has written a valid number */
    case CHRONOS_OPTION_BOOL:
        return strcmp(param->value.data, "true") == 0;
    default:
        return 0;
    }
}

static enum status keep_values(struct plugin_host_data *data, struct error *err)
{
    uint32_t count = data->params.count;
    data->values = count ? calloc(count, sizeof *data->values) : NULL;
    if (count && !data->values)
        return error_no_memory(err);
    for (uint32_t i = 0; i < count; i++) {
        const struct chronos_param *param = &data->params.items[i];
        data->values[i] = (struct plugin_config_value){
            .name = param->name, .text = param->value.data, .type = param->type, .integer = integer_of(param)};
    }
    data->value_count = count;
    return STATUS_OK;
}

static void warn_deprecated(void *arg, const char *field, const char *message)
{
    const struct plugin_host_data *data = arg;
    LOG_WARN("plugin option is deprecated", LOG_STRING("plugin", data->component->plugin_name),
             LOG_STRING("instance", data->label), LOG_STRING("field", field), LOG_STRING("reason", message));
}

static enum status read_config(struct plugin_host_data *data, const cJSON *config, struct error *err)
{
    enum status status = plugin_schema_params(data->component->schema, PLUGIN_SCOPE_NODE, config,
                                              &plugin_secret_resolver_system, &data->params, err);
    if (status != STATUS_OK)
        return error_wrap(err, "configuration of %s \"%s\"", plugin_kind_name(data->component->kind),
                          data->component->id);
    plugin_schema_deprecated(data->component->schema, PLUGIN_SCOPE_NODE, config, warn_deprecated, data);
    return keep_values(data, err);
}

/* -- life ---------------------------------------------------------------------------------------------------------- */

static void data_free(struct plugin_host_data *data)
{
    if (!data)
        return;
    plugin_extensions_deinit(&data->extensions);
    plugin_log_limit_deinit(&data->limit);
    plugin_params_deinit(&data->params);
    free(data->values);
    free(data->label);
    free(data);
}

static enum status data_new(const struct plugin_component *component, const char *label, const struct clock *clock,
                            const struct plugin_sink *sink, struct plugin_host_data **ret, struct error *err)
{
    struct plugin_host_data *data = calloc(1, sizeof *data);
    char *kept_label = strdup(label);
    if (!data || !kept_label) {
        free(kept_label);
        free(data);
        return error_no_memory(err);
    }
    data->component = component;
    data->label = kept_label;
    data->clock = *clock;
    data->process_start = plugin_start_settings();
    if (sink)
        data->sink = *sink;
    plugin_log_limit_init(&data->limit, clock);
    enum status status = plugin_extensions_init(&data->extensions, component->kind, &data->clock, err);
    if (status != STATUS_OK) {
        data_free(data);
        return status;
    }
    plugin_thread = CHRONOS_THREAD_SETUP; /* the caller will create or check the instance */
    *ret = data;
    return STATUS_OK;
}

/* After destroy, or a create that failed, the plugin must have released everything. */
static void report_leaks(const struct plugin_host_data *data)
{
    uint64_t blocks = atomic_load(&data->memory_blocks);
    if (blocks)
        LOG_WARN("plugin misbehaviour", LOG_STRING("plugin", data->component->plugin_name),
                 LOG_STRING("instance", data->label), LOG_STRING("reason", "it left memory behind"),
                 LOG_U64("blocks", blocks), LOG_U64("bytes", atomic_load(&data->memory_bytes)));
}

/* --- calls that do not return --- */

enum { SETUP_SLOW_MS = 5000, SETUP_MAX_MS = 20000 };

/* Watches a call that the node cannot continue without, and that no other thread can end. */
struct watch {
    const struct plugin_component *component;
    const char *label, *function;
    struct wake wake;
    pthread_t thread;
    bool is_running, has_returned;
};

/* True: the call has returned. */
static bool wait_for_return(struct watch *watch, int64_t ms)
{
    uint64_t until_ns = clock_monotonic_ns() + (uint64_t)ms * 1000000, now_ns;
    wake_lock(&watch->wake);
    while (!watch->has_returned && (now_ns = clock_monotonic_ns()) < until_ns)
        wake_wait(&watch->wake, (int64_t)((until_ns - now_ns) / 1000000) + 1);
    bool has_returned = watch->has_returned;
    wake_unlock(&watch->wake);
    return has_returned;
}

static void say_hung(const struct watch *watch, const char *consequence)
{
    LOG_ERROR("a call into a plugin does not return", LOG_STRING("plugin", watch->component->plugin_name),
              LOG_STRING("instance", watch->label), LOG_STRING("function", watch->function),
              LOG_STRING("file", watch->component->path), LOG_STRING("consequence", consequence));
}

static void *watch_call(void *arg)
{
    struct watch *watch = arg;
    if (wait_for_return(watch, SETUP_SLOW_MS))
        return NULL;
    say_hung(watch, "the node waits for it");
    if (wait_for_return(watch, SETUP_MAX_MS - SETUP_SLOW_MS))
        return NULL;
    say_hung(watch, "the node ends");
    _exit(EXIT_FAILURE);
}

static void watch_begin(struct watch *watch, const struct plugin_instance *instance, const char *function)
{
    *watch = (struct watch){.component = instance->component, .label = instance->data->label, .function = function};
    wake_init(&watch->wake);
    watch->is_running = pthread_create(&watch->thread, NULL, watch_call, watch) == 0; /* continues without it */
}

static void watch_end(struct watch *watch)
{
    wake_lock(&watch->wake);
    watch->has_returned = true;
    wake_signal(&watch->wake);
    wake_unlock(&watch->wake);
    if (watch->is_running)
        (void)pthread_join(watch->thread, NULL); /* cannot fail: it is joined only here */
    wake_deinit(&watch->wake);
}

/* Another process watches the calls of plugin_instance_new_resolved. */
static int32_t call_create(struct plugin_instance *instance, bool is_watched, void **ret, struct chronos_error *err)
{
    struct plugin_call call = {.component = instance->component, .function = "create", .job = ""};
    struct watch watch;
    if (is_watched)
        watch_begin(&watch, instance, call.function);
    plugin_call_begin(&call);
    int32_t code = instance->component->create(&instance->host, ret, err);
    plugin_call_end(&call);
    if (is_watched)
        watch_end(&watch);
    return code;
}

/* The end of an executor has a deadline of its own, after which the node continues (exec/attempt/dispatcher.c). */
static void call_destroy(struct plugin_instance *instance)
{
    struct plugin_call call = {.component = instance->component, .function = "destroy", .job = ""};
    struct watch watch;
    bool is_watched = instance->component->kind == CHRONOS_KIND_STORAGE;
    plugin_thread = CHRONOS_THREAD_SETUP;
    if (is_watched)
        watch_begin(&watch, instance, call.function);
    plugin_call_begin(&call);
    instance->component->destroy(instance->self);
    plugin_call_end(&call);
    if (is_watched)
        watch_end(&watch);
}

/* --- instances --- */

static enum status create(struct plugin_instance *instance, bool is_watched, struct error *err)
{
    const struct plugin_component *component = instance->component;
    struct chronos_error from = plugin_error_ready();
    void *self = NULL;
    enum status status = plugin_status(call_create(instance, is_watched, &self, &from), &from, err);
    if (status != STATUS_OK) {
        report_leaks(instance->data);
        /* The watching process names the component by itself. */
        return is_watched ? error_wrap(err, "create %s \"%s\"", plugin_kind_name(component->kind), component->id)
                          : status;
    }
    instance->self = self;
    return STATUS_OK;
}

static void instance_free(struct plugin_instance *instance)
{
    data_free(instance->data);
    free(instance);
}

static enum status instance_begin(const struct plugin_component *component, const char *label,
                                  const struct clock *clock, const struct plugin_sink *sink,
                                  struct plugin_instance **ret, struct error *err)
{
    struct plugin_instance *instance = calloc(1, sizeof *instance);
    if (!instance)
        return error_no_memory(err);
    instance->component = component;
    enum status status = data_new(component, label, clock, sink, &instance->data, err);
    if (status != STATUS_OK) {
        free(instance);
        return status;
    }
    instance->host = (struct chronos_host){.ops = &plugin_host_ops, .data = instance->data};
    *ret = instance;
    return STATUS_OK;
}

/* Frees the instance if `status` or the call of create says that it does not exist. */
static enum status instance_finish(struct plugin_instance *instance, enum status status, bool is_watched,
                                   struct plugin_instance **ret, struct error *err)
{
    if (status == STATUS_OK)
        status = create(instance, is_watched, err);
    if (status == STATUS_OK)
        *ret = instance;
    else
        instance_free(instance);
    return status;
}

enum status plugin_instance_new(const struct plugin_component *component, const char *label, const cJSON *config,
                                const struct clock *clock, const struct plugin_sink *sink, struct plugin_instance **ret,
                                struct error *err)
{
    struct plugin_instance *instance;
    enum status status = instance_begin(component, label, clock, sink, &instance, err);
    if (status != STATUS_OK)
        return status;
    return instance_finish(instance, read_config(instance->data, config, err), true, ret, err);
}

static enum status take_params(struct plugin_host_data *data, struct plugin_params *params, struct error *err)
{
    data->params = *params;
    *params = (struct plugin_params){.count = 0};
    return keep_values(data, err);
}

enum status plugin_instance_new_resolved(const struct plugin_component *component, const char *label,
                                         struct plugin_params *params, const struct clock *clock,
                                         const struct plugin_sink *sink, struct plugin_instance **ret,
                                         struct error *err)
{
    struct plugin_instance *instance;
    enum status status = instance_begin(component, label, clock, sink, &instance, err);
    if (status != STATUS_OK) {
        plugin_params_deinit(params);
        return status;
    }
    return instance_finish(instance, take_params(instance->data, params, err), false, ret, err);
}

struct refusals {
    plugin_problem_report report;
    void *arg;
};

static void report_option_problem(void *arg, const char *option, const char *sentence)
{
    const struct refusals *refusals = arg;
    char field[PLUGIN_OPTION_NAME_MAX + 2] = "/", text[ERROR_MESSAGE_SIZE];
    (void)plugin_text_clean(field + 1, sizeof field - 1, option, strlen(option));
    (void)plugin_text_clean(text, sizeof text, sentence, strlen(sentence));
    refusals->report(refusals->arg, field, text);
}

enum status plugin_instance_check(const struct plugin_component *component, const char *label, const cJSON *config,
                                  const struct clock *clock, plugin_problem_report report, void *arg, struct error *err)
{
    struct plugin_host_data *data;
    struct refusals refusals = {report, arg};
    if (component->check == NULL)
        return STATUS_OK;
    enum status status = data_new(component, label, clock, NULL, &data, err);
    if (status != STATUS_OK)
        return status;
    status = plugin_schema_params(component->schema, PLUGIN_SCOPE_NODE, config, NULL, &data->params, err);
    if (status == STATUS_OK)
        status = keep_values(data, err);
    if (status == STATUS_OK) {
        const struct chronos_host host = {.ops = &plugin_host_ops, .data = data};
        component->check(&host, report_option_problem, &refusals);
    }
    data_free(data);
    return status;
}

enum status plugin_instance_check_resolved(const struct plugin_component *component, const char *label,
                                           struct plugin_params *params, const struct clock *clock,
                                           chronos_refuse refuse_option, void *arg, struct error *err)
{
    struct plugin_host_data *data;
    enum status status = data_new(component, label, clock, NULL, &data, err);
    if (status != STATUS_OK) {
        plugin_params_deinit(params);
        return status;
    }
    status = take_params(data, params, err);
    if (status == STATUS_OK && component->check != NULL) {
        const struct chronos_host host = {.ops = &plugin_host_ops, .data = data};
        component->check(&host, refuse_option, arg);
    }
    data_free(data);
    return status;
}

void plugin_instance_free(struct plugin_instance *instance)
{
    if (!instance)
        return;
    call_destroy(instance);
    plugin_log_limit_report(instance->data);
    report_leaks(instance->data);
    instance_free(instance);
}

uint64_t plugin_instance_memory(const struct plugin_instance *instance)
{
    return atomic_load(&instance->data->memory_bytes);
}

int plugin_instance_loop_fd(const struct plugin_instance *instance)
{
    const struct plugin_loop *loop = instance->data->extensions.loop;
    return loop ? plugin_loop_fd(loop) : -1;
}

void plugin_instance_run_loop(struct plugin_instance *instance)
{
    plugin_thread = CHRONOS_THREAD_EXECUTOR;
    plugin_loop_run(instance->data->extensions.loop);
}

struct plugin_host_view plugin_host_view(const struct chronos_host *host)
{
    const struct plugin_host_data *data = host->data;
    return (struct plugin_host_view){.component = data->component,
                                     .label = data->label,
                                     .clock = &data->clock,
                                     .params = &data->params,
                                     .sink = &data->sink};
}

const struct chronos_detach *plugin_instance_detach(const struct plugin_instance *instance)
{
    const struct plugin_component *component = instance->component;
    const struct chronos_detach *table =
        component->get_extension ? component->get_extension(instance->self, CHRONOS_DETACH) : NULL;
    const bool is_complete = table && CHRONOS_HAS(table, struct chronos_detach, release) && table->committed &&
                             table->attach && table->detach && table->release;
    return is_complete ? table : NULL;
}
