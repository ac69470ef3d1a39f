#include "mqtt_job.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <chronos/plugin_error.h>
#include <chronos/secret_reference.h>

#include "../run_params.h"
#include "../template.h"

enum { PORT = 1883, PORT_TLS = 8883, TOPIC_MAX = 65535, PAYLOAD_MAX = 268435455 /* both of MQTT */ };

/* ---- Address ---- */

/* The host up to the port or the end. */
static bool take_host(const char **at, char host[MQTT_HOST_SIZE])
{
    bool has_brackets = **at == '[';
    const char *begin = *at + has_brackets;
    size_t size = strcspn(begin, has_brackets ? "]" : ":");

    if (size == 0 || size >= MQTT_HOST_SIZE || (has_brackets && begin[size] != ']')) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._:", begin[i]) == NULL) {
            return false;
        }
    }
    memcpy(host, begin, size);
    host[size] = '\0';
    *at = begin + size + has_brackets;
    return true;
}

bool mqtt_address_parse(const char *url, struct mqtt_address *ret)
{
    struct mqtt_address address = {.has_tls = strncasecmp(url, "mqtts://", 8) == 0};

    if (!address.has_tls && strncasecmp(url, "mqtt://", 7) != 0) {
        return false;
    }
    const char *at = url + (address.has_tls ? 8 : 7);
    if (!take_host(&at, address.host)) {
        return false;
    }
    address.port = address.has_tls ? PORT_TLS : PORT;
    if (*at == ':') {
        size_t digits = strspn(at + 1, "0123456789");
        address.port = digits >= 1 && digits <= 5 ? atoi(at + 1) : 0;
        at += 1 + digits;
    }
    if (*at == '/') {
        at++;
    }
    if (*at != '\0' || address.port < 1 || address.port > 65535) {
        return false;
    }
    *ret = address;
    return true;
}

/* ---- Checks ---- */

static bool is_topic(const char *text)
{
    return strlen(text) <= TOPIC_MAX && strpbrk(text, "+#") == NULL;
}

static int32_t check_address(const char *url, bool saving, struct chronos_error *err)
{
    struct mqtt_address ignored;

    if (mqtt_address_parse(url, &ignored) || (saving && text_has_secret(url))) {
        return CHRONOS_OK;
    }
    return plugin_error(err, CHRONOS_INVALID, 0,
                        "url: write an address such as mqtts://broker.example.com, with user and password in options "
                        "of their own");
}

static int32_t check(const struct chronos_run *run, bool saving, struct chronos_error *err)
{
    const char *url = run_param_text(run, "url"), *topic = run_param_text(run, "topic"),
               *ca_file = run_param_text(run, "ca_file");

    for (uint32_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        if (!param_is(param, "payload") && param_check_text(param, err) != CHRONOS_OK) {
            return CHRONOS_INVALID;
        }
    }
    if (url == NULL || topic == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: is missing", url == NULL ? "url" : "topic");
    }
    if (!(saving && text_has_secret(topic)) && !is_topic(topic)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "topic: a message has one topic, without + and #");
    }
    if (ca_file != NULL && ca_file[0] != '/' && !(saving && text_has_secret(ca_file))) {
        return plugin_error(err, CHRONOS_INVALID, 0, "ca_file: \"%.80s\" is not an absolute path", ca_file);
    }
    if (run_param_text(run, "password") != NULL && run_param_text(run, "user") == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "user: is missing; a broker accepts a password only with a user");
    }
    return check_address(url, saving, err);
}

int32_t mqtt_job_check(const struct chronos_run *run, struct chronos_error *err)
{
    return check(run, true, err);
}

/* Mistyped placeholders are not refused: subscribers may have templates of their own. */
static int32_t fill_in(struct mqtt_job *job, const struct chronos_run *run, struct chronos_error *err)
{
    const struct chronos_param *payload = run_param(run, "payload");
    const char *topic = run_param_text(run, "topic"), *text = payload != NULL ? param_text(payload) : "";
    size_t size = 0;
    int32_t status = template_expand(topic, strlen(topic), run, ESCAPE_TOPIC, &job->topic, &size, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    if (size == 0 || !is_topic(job->topic)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "topic: is empty or too long with the values of its placeholders");
    }
    status = template_expand(text, payload != NULL ? (size_t)payload->value.size : 0, run, template_escape_for(text),
                             &job->payload, &job->payload_size, err);
    if (status == CHRONOS_OK && job->payload_size > PAYLOAD_MAX) {
        return plugin_error(err, CHRONOS_INVALID, 0, "payload: is too long with the values of its placeholders");
    }
    return status;
}

static int number_of(const struct chronos_run *run, const char *name)
{
    const char *text = run_param_text(run, name);

    return text != NULL ? atoi(text) : 0;
}

static bool is(const struct chronos_run *run, const char *name, const char *value)
{
    const char *text = run_param_text(run, name);

    return text != NULL && strcmp(text, value) == 0;
}

static bool fill(struct mqtt_job *job, const struct chronos_run *run)
{
    job->qos = number_of(run, "qos");
    job->connect_timeout_ms = number_of(run, "connect_timeout");
    job->is_retained = is(run, "retain", "true");
    job->is_version_5 = is(run, "version", "5");
    return mqtt_address_parse(run_param_text(run, "url"), &job->address) &&
           text_copy(&job->user, run_param_text(run, "user")) &&
           text_copy(&job->password, run_param_text(run, "password")) &&
           text_copy(&job->ca_file, run_param_text(run, "ca_file")) &&
           text_copy(&job->execution_id, run->execution_id) && text_copy(&job->idempotency_key, run->idempotency_key) &&
           text_copy(&job->traceparent, run->traceparent);
}

int32_t mqtt_job_new(const struct chronos_run *run, void **ret, struct chronos_error *err)
{
    int32_t status = check(run, false, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    struct mqtt_job *job = calloc(1, sizeof(*job));
    if (job == NULL || !fill(job, run)) {
        mqtt_job_free(job);
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }
    status = fill_in(job, run, err);
    if (status != CHRONOS_OK) {
        mqtt_job_free(job);
        return status;
    }
    *ret = job;
    return CHRONOS_OK;
}

void mqtt_job_free(void *given)
{
    struct mqtt_job *job = given;

    if (job == NULL) {
        return;
    }
    if (job->payload != NULL) {
        explicit_bzero(job->payload, job->payload_size);
    }
    free(job->topic);
    free(job->payload);
    free(job->user);
    text_free_secret(job->password);
    free(job->ca_file);
    free(job->execution_id);
    free(job->idempotency_key);
    free(job->traceparent);
    free(job);
}
