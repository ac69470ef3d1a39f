/* The MQTT executor's interface to the host. */
#include <pthread.h>
#include <string.h>

#include <mosquitto.h>

#include "../bundled.h"
#include "mqtt_job.h"
#include "options.h"

static const struct run_kind kind = {
    .name = "MQTT", .copy = mqtt_job_new, .work = publish_run, .release = mqtt_job_free};

static int32_t mqtt_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self; /* the check needs no instance */
    return mqtt_job_check(run, err);
}

static pthread_once_t library_once = PTHREAD_ONCE_INIT;

/* Never undone, because other code in the process may use the library, and the plugin's code stays mapped. */
static void init_library(void)
{
    (void)mosquitto_lib_init(); /* always succeeds */
}

static int32_t mqtt_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    (void)pthread_once(&library_once, init_library);
    return run_threads_new(&kind, host, self, err);
}

/* validate() only scans the parameters. */
static const void *mqtt_get_extension(void *self, const char *id)
{
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};

    (void)self; /* all instances have the same one */
    return strcmp(id, CHRONOS_QUICK_VALIDATE) == 0 ? &quick : NULL;
}

static const struct chronos_executor_ops mqtt_ops = {
    .struct_size = sizeof(mqtt_ops),
    .validate = mqtt_validate,
    .start = run_threads_start,
    .cancel = run_threads_cancel,
};

static const struct chronos_component mqtt_component = {
    .struct_size = sizeof(mqtt_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    MQTT_DESCRIPTION,
    .ops = &mqtt_ops,
    .create = mqtt_create,
    .destroy = run_threads_free,
    .get_extension = mqtt_get_extension,
};

BUNDLED_PLUGIN("executor_mqtt", &mqtt_component, "compiler " __VERSION__)
