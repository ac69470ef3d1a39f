/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_MQTT_OPTIONS_H
#define EXECUTOR_MQTT_OPTIONS_H

#include "../bundled.h"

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

#define MQTT_DESCRIPTION                                                                                               \
    .id = "mqtt", .summary = "Publishes a message to an MQTT broker", .shorthand = "mqtt", BUNDLED_OPTIONS(mqtt_options)

#endif
