/* The MQTT executor's interface to the host. */
#include <pthread.h>
#include <string.h>

#include <mosquitto.h>

#include "../bundled.h"
#include "mqtt_job.h"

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

#define PER_JOB CHRONOS_OPTION_PER_JOB

static const struct chronos_option mqtt_options[] = {
    {"topic", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED | CHRONOS_OPTION_VALUES_TOPIC, NULL, "1..1024",
     "Topic of the message."},
    {"url", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED, NULL, "1..512",
     "The broker: mqtt://HOST:1883, or mqtts://HOST:8883 with TLS. Without a port it is one of these."},
    {"payload", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_VALUES_DATA, NULL, "0..131071",
     "Text of the message."},
    {"qos", CHRONOS_OPTION_INT, PER_JOB, "1", "0..2",
     "Quality of service. 0: at most once; 1: at least once; 2: exactly once."},
    {"retain", CHRONOS_OPTION_BOOL, PER_JOB, "false", NULL, "The broker keeps the message for later subscribers."},
    {"user", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..1024", "User name. Default: the broker asks for none."},
    {"password", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_SECRET, NULL, "1..4096", "Password of that user."},
    {"ca_file", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with the CA certificates to trust, an absolute path. Default: those of the system."},
    {"version", CHRONOS_OPTION_ENUM, PER_JOB, "5", "5|3.1.1",
     "Version of MQTT. With 3.1.1 a broker does not say that it refused a message."},
    {"connect_timeout", CHRONOS_OPTION_DURATION, PER_JOB, "10s", "1s..5m", "Timeout for connecting to each address."},
};

static const struct chronos_component mqtt_component = {
    .struct_size = sizeof(mqtt_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    .id = "mqtt",
    .summary = "Publishes a message to an MQTT broker",
    .shorthand = "mqtt",
    .options = mqtt_options,
    .n_options = sizeof(mqtt_options) / sizeof(mqtt_options[0]),
    .option_stride = sizeof(mqtt_options[0]),
    .ops = &mqtt_ops,
    .create = mqtt_create,
    .destroy = run_threads_free,
    .get_extension = mqtt_get_extension,
};

BUNDLED_PLUGIN("executor_mqtt", &mqtt_component, "compiler " __VERSION__)
