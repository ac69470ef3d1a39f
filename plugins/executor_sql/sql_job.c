#include "sql_job.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libpq-fe.h>

#include <chronos/ext/draft/secrets.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_time.h>

#include "../accepted_warnings.h"
#include "../run_params.h"
#include "../template.h"
#include "sql_texts.h"

enum { TIME_SIZE = 48 };

/* ---- Checks ---- */

static struct sql_url read_url(const char *text)
{
    PQconninfoOption *options = PQconninfoParse(text, NULL);
    struct sql_url url = {.is_valid = options != NULL};

    for (const PQconninfoOption *option = options; option != NULL && option->keyword != NULL; option++) {
        if (option->val != NULL) {
            sql_url_set(&url, option->keyword, option->val[0] == '\0');
        }
    }
    PQconninfoFree(options);
    return url;
}

int32_t sql_job_check(const struct chronos_run *run, struct chronos_error *err)
{
    return sql_texts_check(run, true, read_url, err);
}

/* ---- Files in the URL ---- */

static int32_t check_file(const struct chronos_host *host, const PQconninfoOption *option, struct chronos_error *err)
{
    static const char *const files[] = {"sslkey", "sslcert", "sslrootcert", "sslcrl", "sslcrldir"};
    const struct chronos_secrets *secrets = host->ops->get_extension(host, CHRONOS_SECRETS);
    const bool is_key = strcmp(option->keyword, "sslkey") == 0;
    const char *colon = strchr(option->val, ':');
    struct chronos_error why = {.struct_size = sizeof(why)};

    /* "engine:key" makes OpenSSL load the engine, from any file if its name is a path. */
    if (is_key && colon != NULL && memchr(option->val, '/', (size_t)(colon - option->val)) != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "url: sslkey: the path must have no colon");
    }
    for (size_t i = 0; secrets != NULL && i < sizeof(files) / sizeof(files[0]); i++) {
        if (strcmp(option->keyword, files[i]) == 0 &&
            secrets->check_file(host, option->val, is_key, &why) != CHRONOS_OK) {
            return plugin_error(err, CHRONOS_DENIED, 0, "url: %s: %.200s", files[i], why.msg);
        }
    }
    return CHRONOS_OK;
}

int32_t sql_job_check_files(const struct sql_job *job, const struct chronos_host *host, struct chronos_error *err)
{
    PQconninfoOption *options = PQconninfoParse(job->url, NULL);
    int32_t status = CHRONOS_OK;

    if (options == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for a connection");
    }
    for (const PQconninfoOption *option = options; status == CHRONOS_OK && option->keyword != NULL; option++) {
        if (option->val != NULL && option->val[0] != '\0') {
            status = check_file(host, option, err);
        }
    }
    PQconninfoFree(options);
    return status;
}

/* ---- Copies ---- */

/* Mistyped placeholders are not refused, because arrays of PostgreSQL have such braces, too. False: out of memory. */
static bool copy_value(char **ret, const char *text, const struct chronos_run *run)
{
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};
    size_t size;

    return template_expand(text, strlen(text), run, template_escape_for(text), ret, &size, &ignored) == CHRONOS_OK;
}

static bool copy_values(struct sql_job *job, const struct chronos_run *run)
{
    job->values = calloc((size_t)run->n_params + 1, sizeof(*job->values));
    if (job->values == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], "parameters") &&
            !copy_value(&job->values[job->value_count++], param_text(&run->params[i]), run)) {
            return false;
        }
    }
    return true;
}

static bool copy_all(struct sql_job *job, const struct chronos_run *run)
{
    char scheduled[TIME_SIZE], fencing[FENCING_TEXT_SIZE];

    for (int i = 0; i < PERIOD_VALUE_COUNT; i++) {
        if (!text_copy(&job->period[i], run_period_text(run, i))) {
            return false;
        }
    }
    plugin_format_time(run->scheduled_unix_ns, scheduled, sizeof(scheduled));
    return text_copy(&job->url, run_param_text(run, "url")) &&
           text_copy(&job->password, run_param_text(run, "password")) &&
           text_copy(&job->statement, run_param_text(run, "statement")) && text_copy(&job->name, run->job_name) &&
           text_copy(&job->execution_id, run->execution_id) && text_copy(&job->idempotency_key, run->idempotency_key) &&
           text_copy(&job->scheduled_time, scheduled) &&
           text_copy(&job->fencing_number, run_fencing_text(run, fencing)) &&
           accepted_warnings_copy(&job->accepted_warnings, run) && copy_values(job, run);
}

int32_t sql_job_new(const struct chronos_run *run, void **ret, struct chronos_error *err)
{
    const char *timeout = run_param_text(run, "connect_timeout");
    int32_t status = sql_texts_check(run, false, read_url, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    struct sql_job *job = calloc(1, sizeof(*job));
    if (job == NULL || !copy_all(job, run)) {
        sql_job_free(job);
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }
    job->connect_timeout_ms = timeout != NULL ? atoi(timeout) : 0;
    *ret = job;
    return CHRONOS_OK;
}

void sql_job_free(void *given)
{
    struct sql_job *job = given;

    if (job == NULL) {
        return;
    }
    for (int i = 0; i < job->value_count; i++) {
        text_free_secret(job->values[i]);
    }
    free(job->values);
    text_free_secret(job->url);
    text_free_secret(job->password);
    text_free_secret(job->statement);
    free(job->name);
    free(job->execution_id);
    free(job->idempotency_key);
    free(job->scheduled_time);
    free(job->fencing_number);
    for (int i = 0; i < PERIOD_VALUE_COUNT; i++) {
        free(job->period[i]);
    }
    free(job->accepted_warnings);
    free(job);
}
