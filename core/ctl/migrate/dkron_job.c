#include "ctl/migrate/dkron_job.h"

#include <stdio.h>

#include "ctl/migrate/dkron_text.h"
#include "ctl/migrate/shell.h"
#include "lib/base/clock.h"

enum { TIMEOUT_MIN_MS = 100 };

const char *dkron_text(const cJSON *object, const char *name)
{
    const char *text = source_text(object, name);
    return text != NULL && *text != '\0' ? text : NULL;
}

bool dkron_switch(struct dkron_job *job, const char *name)
{
    const char *text = dkron_text(job->config, name);
    bool value = false;
    if (text != NULL && !go_bool_read(text, &value))
        dkron_remark(job, "dkron reads \"%s\" in %s as false, and so does the job", dkron_shown(text).text, name);
    return value;
}

bool dkron_spend_values(struct dkron_job *job, size_t count)
{
    return migration_spend(job->migration, MIGRATE_READ_VALUES, count);
}

void dkron_add_text(struct dkron_job *job, cJSON *to, const char *name, const char *text)
{
    cJSON *literal = shell_literal(text);
    if (cJSON_AddItemToObject(to, name, literal))
        return;
    cJSON_Delete(literal);
    job->migration->failed = STATUS_NO_MEMORY;
}

cJSON *dkron_webhook_text(const char *text)
{
    static const char braces[] = "{{'{{'}}";
    struct buffer out;
    buffer_init(&out, sizeof braces / 2 * strlen(text) + 1);
    for (const char *open; (open = strstr(text, "{{")) != NULL; text = open + 2) {
        buffer_append(&out, text, (size_t)(open - text));
        buffer_append_string(&out, braces);
    }
    buffer_append_string(&out, text);
    cJSON *literal = out.failed == STATUS_OK ? shell_literal(out.size > 0 ? out.data : "") : NULL;
    buffer_deinit(&out);
    return literal;
}

void dkron_add_timeout(struct dkron_job *job, int64_t ms)
{
    char text[DURATION_TEXT_SIZE];
    const bool is_long = ms > DKRON_TIMEOUT_MAX_MS, is_short = ms > 0 && ms < TIMEOUT_MIN_MS;
    duration_format(ms == 0 || is_long ? DKRON_TIMEOUT_MAX_MS : is_short ? TIMEOUT_MIN_MS : ms, text);
    if (is_long || is_short)
        dkron_remark(job, "its timeout becomes %s, the nearest that a job can have", text);
    dkron_add_text(job, job->json, "timeout", text);
}

void dkron_remark(struct dkron_job *job, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    buffer_append_char(&job->remarks, '\n');
    buffer_vappendf(&job->remarks, format, args);
    va_end(args);
}

void dkron_disable(struct dkron_job *job, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    buffer_append_string(&job->remarks, MIGRATE_DISABLED);
    buffer_vappendf(&job->remarks, format, args);
    va_end(args);
}

void dkron_refuse(struct dkron_job *job, const char *format, ...)
{
    va_list args;
    if (job->refusal.code != STATUS_OK)
        return;
    job->refusal.code = STATUS_INVALID;
    va_start(args, format);
    (void)vsnprintf(job->refusal.message, sizeof job->refusal.message, format, args);
    va_end(args);
}

struct shown dkron_shown(const char *text)
{
    return text_shown(text, strlen(text));
}
