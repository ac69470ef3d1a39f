#include "lib/crontab/job.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/secret_reference.h"
#include "lib/crontab/frozen/command_name.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/shell/guard_script.h"

enum { WORDS_MAX = 48, SUFFIX_SIZE = 6 };

static void make_name(void (*find_words)(const char *command, struct buffer *out), const struct cron_entry *entry,
                      const struct id *id, char out[CRON_JOB_NAME_SIZE])
{
    char text[ID_TEXT_SIZE];
    struct buffer words;
    size_t size = 0;
    buffer_init(&words, CRON_ENTRY_SIZE_MAX);
    find_words(entry->command, &words);
    for (const char *at = cron_text_of(&words); *at != '\0' && size < WORDS_MAX; at++) {
        const bool is_letter = (*at | 0x20) >= 'a' && (*at | 0x20) <= 'z';
        if (is_letter || (size > 0 && *at >= '0' && *at <= '9'))
            out[size++] = (char)(*at | 0x20);
        else if (size > 0 && out[size - 1] != '-')
            out[size++] = '-';
    }
    buffer_deinit(&words);
    size -= size > 0 && out[size - 1] == '-';
    id_format(CRON_ENTRY_PREFIX, id, text);
    (void)snprintf(out + size, CRON_JOB_NAME_SIZE - size, "%s-%.*s", size == 0 ? "cron" : "", SUFFIX_SIZE,
                   text + strlen(CRON_ENTRY_PREFIX));
}

void cron_job_name(const struct cron_entry *entry, const struct id *id, char out[CRON_JOB_NAME_SIZE])
{
    make_name(command_name, entry, id, out);
}

void cron_line_name(const struct cron_entry *entry, const struct id *id, char out[CRON_JOB_NAME_SIZE])
{
    make_name(command_work_name, entry, id, out);
}

/* --- the work --- */

cJSON *shell_literal(const char *text)
{
    auto_buffer struct buffer escaped = {.limit = 2 * strlen(text) + 1};
    secret_text_escape(&escaped, text);
    return escaped.failed == STATUS_OK ? cJSON_CreateString(cron_text_of(&escaped)) : NULL;
}

/* Cron has no references, so text that looks like one must stay literal. */
static bool add_literal(cJSON *object, const char *name, const char *text)
{
    cJSON *literal = shell_literal(text);
    if (cJSON_AddItemToObject(object, name, literal))
        return true;
    cJSON_Delete(literal);
    return false;
}

bool cron_command_is_plain(const char *script)
{
    return strncmp(script, "#!", 2) != 0 && string_without_mark(script) == script && strchr(script, '\r') == NULL &&
           script[strspn(script, " \t\n")] != '\0';
}

bool shell_add_command(cJSON *job, const char *script)
{
    if (!add_literal(job, "command", script))
        return false;
    return cJSON_AddFalseToObject(job, "strict") != NULL;
}

bool shell_add_script(cJSON *job, const char *shell, const char *script)
{
    if (strcmp(shell, "/bin/sh") == 0 && cron_command_is_plain(script))
        return shell_add_command(job, script);
    cJSON *argv =
        cJSON_AddStringToObject(job, "executor", "shell") != NULL ? cJSON_AddArrayToObject(job, "argv") : NULL;
    return argv != NULL && cJSON_AddItemToArray(argv, shell_literal(shell)) &&
           cJSON_AddItemToArray(argv, shell_literal("-c")) && cJSON_AddItemToArray(argv, shell_literal(script));
}

static bool add_environment(cJSON *job, const struct cron_entry *entry)
{
    cJSON *env = cJSON_AddObjectToObject(job, "env");
    bool is_whole = env != NULL;
    for (const char *one = NULL; is_whole && (one = cron_entry_next_variable(entry, one)) != NULL;) {
        const size_t size = strcspn(one, "=");
        auto_free char *name = strndup(one, size);
        is_whole = add_literal(env, name, one + size + 1);
    }
    return is_whole;
}

/* --- the settings --- */

/* Which lines with a guard, such as `flock -n`, get `observe_guards`. */
enum guards { GUARDS_NONE, GUARDS_WITH_NOTICES, GUARDS_ALL };

/* In each way, as under cron, runs may overlap and have no time limit. A run that stops its machine is not repeated. */
static const struct policy {
    const char *missed_runs, *window, *failover; /* NULL: the job lacks the field */
    enum guards guards;
    bool has_one_attempt, is_on_hosts, is_autonomous;
} policies[] = {
    /* Crontabs express order by time, so a line may be late only by as much as a restart takes. It may act on its
     * machine, so it stays there. */
    [CRON_WAY_IMPORTED] = {"execute_one", "1m", "never", .guards = GUARDS_WITH_NOTICES},
    /* The window covers the restart of a container. */
    [CRON_WAY_CONTAINER] = {"execute_one", "5m", NULL, GUARDS_ALL, .has_one_attempt = true},
    [CRON_WAY_ADOPTED] = {"ignore", .has_one_attempt = true, .is_on_hosts = true, .is_autonomous = true},
    /* As an agent does after a stop, it runs the due times of five minutes late, and counts older ones as missed. */
    [CRON_WAY_ONCE] = {"execute_all", "5m", .has_one_attempt = true, .is_on_hosts = true},
};

/* Replaces a field by this text, or removes it for NULL. */
static bool set_text(cJSON *job, const char *name, const char *text)
{
    cJSON_DeleteItemFromObjectCaseSensitive(job, name);
    return text == NULL || cJSON_AddStringToObject(job, name, text) != NULL;
}

/* The same for JSON. */
static bool set_json(cJSON *job, const char *name, const char *json)
{
    cJSON_DeleteItemFromObjectCaseSensitive(job, name);
    return json == NULL || cJSON_AddItemToObjectCS(job, name, cJSON_Parse(json));
}

static bool set_policy(cJSON *job, const struct policy *policy)
{
    const char *hosts = policy->is_autonomous ? "{\"hosts\":[\"*\"],\"all\":true}" : "{\"hosts\":[\"*\"]}";
    bool is_whole = set_text(job, "timeout", "365d");
    is_whole &= set_text(job, "concurrency", "allow");
    is_whole &= set_text(job, "missed_run_policy", policy->missed_runs);
    is_whole &= set_text(job, "catchup_window", policy->window);
    is_whole &= set_text(job, "on_node_loss", "fail");
    is_whole &= set_text(job, "failover_after", policy->failover);
    is_whole &= set_json(job, "retry_policy", policy->has_one_attempt ? "{\"max_attempts\":1}" : NULL);
    is_whole &= set_json(job, "autonomous", policy->is_autonomous ? "true" : NULL);
    is_whole &= set_json(job, "placement", policy->is_on_hosts ? hosts : NULL);
    return is_whole;
}

static bool observes_guards(const struct policy *policy, const char *shell, const char *command)
{
    if (policy->guards == GUARDS_NONE || !cron_command_is_guarded(command))
        return false;
    return policy->guards == GUARDS_ALL || guard_script_has_notices(command, shell);
}

/* --- the job --- */

/* Returns the job, or frees it if a part is missing. */
static cJSON *whole_or_null(cJSON *job, bool is_whole)
{
    if (is_whole)
        return job;
    cJSON_Delete(job);
    return NULL;
}

cJSON *cron_job_build(enum cron_way way, const struct cron_entry *entry, const char *cwd)
{
    const char *shell = cron_entry_variable(entry, "SHELL");
    if (shell == NULL || shell[0] == '\0')
        shell = "/bin/sh";

    cJSON *job = cJSON_CreateObject();
    if (job == NULL)
        return NULL;

    bool is_whole = set_text(job, "schedule", entry->schedules[0]);
    is_whole &= set_text(job, "timezone", entry->zone);
    is_whole &= set_text(job, "day_match", entry->vixie ? "vixie" : NULL);
    if (entry->user[0] != '\0')
        is_whole &= add_literal(job, "user", entry->user);

    is_whole &= shell_add_script(job, shell, entry->command);
    if (entry->input[0] != '\0')
        is_whole &= add_literal(job, "stdin", entry->input);
    if (observes_guards(&policies[way], shell, entry->command))
        is_whole &= set_json(job, "observe_guards", "true");
    if (cwd != NULL)
        is_whole &= add_literal(job, "cwd", cwd);
    is_whole &= add_environment(job, entry);

    is_whole &= set_policy(job, &policies[way]);
    return whole_or_null(job, is_whole);
}

cJSON *cron_job_document(const struct cron_entry *entry, const struct id *id, const char *name)
{
    if (entry->kind != CRON_KIND_CRONTAB || entry->schedule_count != 1)
        return NULL;

    char text[ID_TEXT_SIZE];
    id_format(CRON_ENTRY_PREFIX, id, text);
    cJSON *job = cron_job_build(CRON_WAY_ADOPTED, entry, cron_entry_variable(entry, "HOME"));
    bool is_whole = set_text(job, "name", name);
    is_whole &= set_text(job, "cron_entry", text);
    return whole_or_null(job, is_whole);
}

bool cron_job_make_once(cJSON *document)
{
    return set_policy(document, &policies[CRON_WAY_ONCE]);
}
