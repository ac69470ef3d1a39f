#include "agent/cron/secrets.h"

#include <stdio.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/crontab/masks.h"

#define MASK_BEGIN "${cron:"
#define VARIABLE_NAME "_chronos_cron_%u" /* the names of a crontab may have any character */

static const char *after(const char *text)
{
    return text + strlen(text) + 1;
}

static bool find_secret(struct bytes secrets, struct bytes name, unsigned *ret_index)
{
    *ret_index = 0;
    for (size_t at = 0; at < secrets.size; ++*ret_index) {
        const char *own = (const char *)secrets.data + at;
        if (strlen(own) == name.size && memcmp(own, name.data, name.size) == 0)
            return true;
        at += (size_t)(after(after(own)) - own);
    }
    return false;
}

static enum status refer(struct bytes secrets, bool is_edited, const char *text, struct buffer *out, struct error *err)
{
    for (size_t size; *text != '\0'; text += size) {
        unsigned index;
        size = cron_mask_size(text);
        if (size == 0) {
            size = strncmp(text, "$${", 3) == 0 ? 3 : 1;
            buffer_append(out, text, size);
        } else if (is_edited && cron_mask_is_numbered(text)) {
            return error_set(
                err, STATUS_STALE,
                "the marked line was edited, so %.*s may be another secret now; undo the edit, or release the line and adopt it again",
                (int)size, text);
        } else if (find_secret(secrets, (struct bytes){text + strlen(MASK_BEGIN), size - strlen(MASK_BEGIN "}")},
                               &index)) {
            buffer_appendf(out, "${var:" VARIABLE_NAME "}", index);
        } else {
            return error_set(err, STATUS_NOT_FOUND, "the line has no secret for %.*s; edit the job", (int)size, text);
        }
    }
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "the job is too large");
}

static enum status refer_within(struct bytes secrets, bool is_edited, cJSON *value, struct error *err)
{
    cJSON *member;
    cJSON_ArrayForEach(member, value)
        if (refer_within(secrets, is_edited, member, err) != STATUS_OK)
            return err->code;
    if (!cJSON_IsString(value) || strstr(value->valuestring, MASK_BEGIN) == NULL)
        return STATUS_OK;
    struct buffer text;
    buffer_init(&text, RUN_ASSIGNMENT_MAX);
    enum status status = refer(secrets, is_edited, value->valuestring, &text, err);
    if (status == STATUS_OK && cJSON_SetValuestring(value, text.data) == NULL)
        status = error_no_memory(err);
    buffer_deinit(&text);
    return status;
}

static void add_variables(struct bytes secrets, struct buffer *out)
{
    char name[32];
    unsigned index = 0;
    for (size_t at = 0; at < secrets.size; index++) {
        const char *own = (const char *)secrets.data + at;
        (void)snprintf(name, sizeof name, VARIABLE_NAME, index);
        run_assignment_add_variable(out, name, ASSIGNED_SECRET, after(own));
        at += (size_t)(after(after(own)) - own);
    }
}

static enum status write_assignment(struct bytes secrets, const cJSON *config, struct run_assignment *assignment,
                                    struct buffer *memory, struct error *err)
{
    char *text = cJSON_PrintUnformatted(config);
    if (text == NULL)
        return error_no_memory(err);
    buffer_append_string(memory, text);
    cJSON_free(text);
    const size_t config_size = memory->size;
    add_variables(secrets, memory);
    buffer_append(memory, assignment->variables.data, assignment->variables.size);
    if (memory->failed != STATUS_OK)
        return error_set(err, memory->failed, "the job is too large");
    assignment->config = (struct bytes){memory->data, config_size};
    assignment->variables = (struct bytes){memory->data + config_size, memory->size - config_size};
    return STATUS_OK;
}

enum status cron_secrets_fill(struct bytes secrets, bool is_edited, struct run_assignment *assignment,
                              struct buffer *memory, struct error *err)
{
    cJSON *config = NULL;
    enum status status = json_parse(assignment->config.data, assignment->config.size, &config, err);
    if (status == STATUS_OK)
        status = refer_within(secrets, is_edited, config, err);
    if (status == STATUS_OK)
        status = write_assignment(secrets, config, assignment, memory, err);
    cJSON_Delete(config);
    return status;
}

static bool names_user(struct bytes text, const char *user, bool if_none)
{
    cJSON *options = NULL;
    struct error ignored; /* the start reports it */
    if (text.size > 0 && json_parse(text.data, text.size, &options, &ignored) != STATUS_OK)
        return false;
    const cJSON *named = json_get(options, "user");
    const bool is_user = named == NULL ? if_none : cJSON_IsString(named) && strcmp(named->valuestring, user) == 0;
    cJSON_Delete(options);
    return is_user;
}

bool cron_runs_as(const struct run_assignment *assignment, const char *user)
{
    return strcmp(assignment->executor, "shell") == 0 &&
           names_user(assignment->overrides, user, names_user(assignment->config, user, false));
}
