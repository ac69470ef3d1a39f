#include "model/config_warnings.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/secret_reference.h"
#include "lib/options/reference_guard.h"
#include "lib/options/schema.h"
#include "lib/options/secret_text.h"
#include "model/document.h"
#include "model/read_member.h"
#include "model/questions.h"

/* --- references to secrets --- */

static void warn_of_unlisted(const char *text, const char *pointer, struct warnings *warnings)
{
    const struct reference_guard *guard = plugin_secret_resolver_jobs.arg;
    char target[PLUGIN_REFERENCE_MAX + 1];
    for (struct secret_piece piece; guard != NULL && (piece = secret_next(&text)).kind != SECRET_END;) {
        if (piece.kind != SECRET_REFERENCE || strcmp(piece.reference, "var") == 0)
            continue;
        (void)snprintf(target, sizeof target, "%.*s", (int)piece.size, piece.text);
        if (reference_guard_lists(guard, target))
            continue;
        warnings_add(warnings, "reference_not_allowed", pointer,
                     "secrets.references of this node does not list ${%s:%.100s}; add it there, or use a file or "
                     "variable that it lists",
                     piece.reference, target);
        return;
    }
}

static void warn_of_references(const cJSON *value, const char *pointer, bool is_on_hosts, struct warnings *warnings)
{
    char inner[ERROR_FIELD_SIZE];
    const cJSON *member;
    if (cJSON_IsString(value) && !is_on_hosts)
        warn_of_unlisted(value->valuestring, pointer, warnings);
    if (cJSON_IsString(value) && secret_text_has_near_miss(value->valuestring))
        warnings_add(
            warnings, "reference_stays_text", pointer,
            "looks like a reference to a secret but is plain text; write ${env:NAME} or ${var:NAME}, with letters, "
            "digits and _, or ${file:/path}");
    if (cJSON_IsString(value) && secret_text_names_other_store(value->valuestring))
        warnings_add(warnings, "reference_stays_text", pointer,
                     "looks like a reference to another store of secrets but is plain text; let that store write a "
                     "file and use ${file:/path}, or use ${env:NAME} or ${var:NAME}");
    cJSON_ArrayForEach(member, value) {
        memcpy(inner, pointer, strlen(pointer) + 1);
        if (member->string != NULL)
            pointer_append(inner, sizeof inner, member->string);
        warn_of_references(member, inner, is_on_hosts, warnings); /* recursion as deep as the parser allows */
    }
}

static void warn_of_unlisted_env_file(const cJSON *config, struct warnings *warnings)
{
    const struct reference_guard *guard = plugin_secret_resolver_jobs.arg;
    const char *path = json_get_text(config, "env_file");
    const bool is_known = path[0] == '/' && !secret_text_has_reference(path);
    if (guard == NULL || !is_known)
        return;

    if (!reference_guard_lists(guard, path))
        warnings_add(warnings, "reference_not_allowed", "/config/env_file",
                     "secrets.references of this node does not list %.100s; add it there, or use a file that it lists",
                     path);
}

void config_warn_references(const cJSON *config, bool is_on_hosts, struct warnings *warnings)
{
    const char *statement = json_get_string(config, "statement");
    warn_of_references(config, "/config", is_on_hosts, warnings);
    if (!is_on_hosts)
        warn_of_unlisted_env_file(config, warnings);
    if (statement != NULL && secret_text_has_variable(statement))
        warnings_add(warnings, "unsafe_reference", "/config/statement",
                     "a variable is inserted as text, so its value can change the statement; for a value, write $1 "
                     "and put ${var:NAME} into parameters");
}

/* --- the URL --- */

void config_warn_url(const cJSON *config, struct warnings *warnings)
{
    const char *url = json_get_string(config, "url");
    if (url == NULL)
        return;
    if (secret_url_has_unclear_password(url))
        warnings_add(warnings, "password_in_url", "/config/url",
                     "the password ends at the first @; put it into \"password\", or write @ as %%40 and / as %%2F");
    if (strncmp(url, "mqtt://", 7) == 0 && json_get(config, "ca_file") != NULL)
        warnings_add(warnings, "no_effect", "/config/ca_file",
                     "has no effect, because mqtt:// sends password and message unencrypted; for TLS, write mqtts://");
}

/* --- the first line of a command --- */

static const char byte_order_mark[] = "\xEF\xBB\xBF";

static bool names_interpreter(const char *line)
{
    return strncmp(line, "#!", 2) == 0 && line[2 + strspn(line + 2, " \t")] == '/';
}

void config_warn_interpreter(const cJSON *config, struct warnings *warnings)
{
    const cJSON *command = json_get(config, "command");
    if (!cJSON_IsString(command))
        return;
    const char *at = command->valuestring;
    if (strncmp(at, byte_order_mark, sizeof byte_order_mark - 1) == 0)
        at += sizeof byte_order_mark - 1;
    if (names_interpreter(at))
        return;
    for (at += strspn(at, " \t\r\n"); *at == '#' && !names_interpreter(at); at += strspn(at, " \t\r\n"))
        at += strcspn(at, "\n");
    if (names_interpreter(at))
        warnings_add(warnings, "no_effect", "/config/command",
                     "\"%.*s\" has no effect, because there is text before it; it must begin the command",
                     (int)strcspn(at, " \t\r\n"), at);
}

/* --- timeouts --- */

static bool is_timeout(const char *name)
{
    const char *end = strstr(name, "timeout");
    return end != NULL && strcmp(end, "timeout") == 0 && (end == name || end[-1] == '_');
}

void config_warn_timeouts(const cJSON *config, int64_t timeout_ms, struct warnings *warnings)
{
    const cJSON *option;
    cJSON_ArrayForEach(option, config) {
        char pointer[64], limit[DURATION_TEXT_SIZE];
        struct error ignored;
        int64_t ms = 0;
        if (!is_timeout(option->string) || !cJSON_IsString(option) ||
            duration_parse(option->valuestring, strlen(option->valuestring), &ms, &ignored) != STATUS_OK ||
            ms <= timeout_ms)
            continue;
        duration_format(timeout_ms, limit);
        (void)snprintf(pointer, sizeof pointer, "/config/%.50s", option->string);
        warnings_add(warnings, "no_effect", pointer, "%s has no effect, because the job's timeout is %s",
                     option->valuestring, limit);
    }
}

/* --- the sandbox --- */

void config_warn_sandbox(const struct job_defaults *defaults, const cJSON *tags, const cJSON *config,
                         struct job_document *job)
{
    const struct runner *runner = defaults->runner;
    if (runner == NULL || !executor_runs_commands(job->executor))
        return;

    struct obstacles obstacles = {0};
    const struct sandbox *sandbox =
        runner_questions(runner)->find_obstacles(runner, &job->spec, tags, config, &obstacles);

    /* `job update` cannot change a draft, and the next apply of a file would undo it. */
    const bool is_draft = defaults->is_dry_run || defaults->is_trial;
    if (is_draft || defaults->set != NULL)
        obstacles.remedy.job = NULL;

    /* The remedy removes all obstacles, so only the last warning has it. */
    int last = OBSTACLE_KINDS - 1;
    while (last >= 0 && !obstacles.of[last].is_found)
        last--;

    auto_buffer struct buffer text = {.limit = (size_t)12 * COMMAND_WORD_SIZE};
    for (int kind = 0; kind <= last; kind++) {
        if (!obstacles.of[kind].is_found)
            continue;
        buffer_clear(&text);
        obstacle_describe(sandbox, (enum obstacle_kind)kind, &obstacles, &text);
        if (kind == last)
            remedy_append(&obstacles.remedy, &text);
        const bool may_work = kind == OBSTACLE_ADMINISTRATION || kind == OBSTACLE_ROOT_FILES;
        if (text.failed == STATUS_OK)
            warnings_add(&job->warnings, may_work ? "sandbox_may_block" : "sandbox_blocks", "", "%s", text.data);
    }
}
