/* The executor shell of dkron: arguments, environment, standard input and user. */
#include <stdlib.h>
#include <string.h>

#include "ctl/migrate/dkron_job.h"
#include "ctl/migrate/dkron_text.h"
#include "ctl/migrate/shell.h"

enum { USER_MAX = 63 };

/* --- the environment --- */

static void put_variable(struct dkron_job *job, struct object_index *env, const char *name, const char *value)
{
    if (!object_index_put(env, name, shell_literal(value)))
        job->migration->failed = STATUS_NO_MEMORY;
}

/* "A=1,B=2": a value cannot have a comma. */
static void put_variables(struct dkron_job *job, struct object_index *env, const char *text)
{
    char *copy = strdup(text), *place;
    if (copy == NULL) {
        job->migration->failed = STATUS_NO_MEMORY;
        return;
    }
    for (char *item = strtok_r(copy, ",", &place); item != NULL && dkron_spend_values(job, 1);
         item = strtok_r(NULL, ",", &place)) {
        char *equals = strchr(item, '=');
        if (equals == NULL) {
            dkron_remark(job,
                         "left out: the part of env at byte %zu, which has no \"=\"; dkron ends a value at a comma",
                         (size_t)(item - copy) + 1);
            continue;
        }
        *equals = '\0';
        put_variable(job, env, item, equals + 1);
    }
    free(copy);
}

static void read_environment(struct dkron_job *job, struct object_index *env)
{
    const char *text = dkron_text(job->config, "env");
    if (text != NULL)
        put_variables(job, env, text);
    put_variable(job, env, "ENV_JOB_NAME", job->name);
}

/* --- the command --- */

static struct shell_origin origin_of(const struct dkron_job *job, const struct object_index *env)
{
    static const char *const same[] = {"HOSTNAME", NULL};
    return (struct shell_origin){.scheduler = "dkron", .env = env, .same = same, .cwd = dkron_text(job->config, "cwd")};
}

/* Ignores quotes, so it is never too small. */
static size_t count_words(const char *text)
{
    static const char blanks[] = " \t\r\n";
    size_t count = 0;
    for (; *(text += strspn(text, blanks)) != '\0'; text += strcspn(text, blanks))
        count++;
    return count;
}

static void add_words(struct dkron_job *job, const cJSON *words, const struct object_index *env)
{
    const char *program = words->child->valuestring;
    const struct shell_origin origin = origin_of(job, env);
    const cJSON *word;
    dkron_add_text(job, job->json, "executor", "shell");
    cJSON *argv = cJSON_AddArrayToObject(job->json, "argv");
    cJSON_ArrayForEach(word, words)
        if (argv == NULL || !cJSON_AddItemToArray(argv, shell_literal(word->valuestring)))
            job->migration->failed = STATUS_NO_MEMORY;
    shell_check_words(words, &origin, job->json, &job->remarks);
    if (strchr(program, '/') == NULL && object_index_get(env, "PATH") != NULL)
        dkron_disable(job,
                      "dkron looks for %s in the PATH of its agent, the job in that of `env`: write the whole path",
                      dkron_shown(program).text);
}

static void split_command(struct dkron_job *job, const char *command, const struct object_index *env)
{
    const char *rest = "";
    cJSON *words = dkron_spend_values(job, count_words(command)) ? go_words_read(command, &rest) : NULL;
    if (words == NULL) {
        dkron_refuse(job, "dkron cannot split its command into words");
        return;
    }
    add_words(job, words, env);
    if (*rest != '\0')
        dkron_remark(job,
                     "dkron starts no shell for this command and drops \"%s\" at its end: write `command` instead of "
                     "`argv` if you want it",
                     dkron_shown(rest).text);
    cJSON_Delete(words);
}

static void add_command(struct dkron_job *job, const struct object_index *env)
{
    const char *command = dkron_text(job->config, "command");
    const struct shell_origin origin = origin_of(job, env);
    if (command == NULL)
        dkron_refuse(job, "it has no text in executor_config.command");
    else if (!dkron_switch(job, "shell"))
        split_command(job, command, env);
    else if (shell_add_script(job->json, "/bin/sh", command))
        shell_check_script(command, &origin, job->json, &job->remarks);
    else
        job->migration->failed = STATUS_NO_MEMORY;
}

/* --- other options --- */

static void add_stdin(struct dkron_job *job)
{
    const char *payload = dkron_text(job->config, "payload");
    struct buffer text;
    if (payload == NULL)
        return;
    buffer_init(&text, strlen(payload));
    if (!go_base64_read(payload, &text))
        dkron_disable(job, "the payload is left out, as it is not UTF-8 text in base64");
    else if (text.size > 0 && strcmp(text.data, DKRON_MASK) == 0)
        dkron_disable(job, "the payload is left out, as " DKRON_MASK " stands for a stored secret in Chronos");
    else if (text.size > 0)
        dkron_add_text(job, job->json, "stdin", text.data);
    buffer_deinit(&text);
}

static bool add_account(struct dkron_job *job, const char *member, const char *text)
{
    char name[USER_MAX + 1] = "";
    const size_t size = strcspn(text, ":");
    if (size == 0 || size > USER_MAX)
        return false;
    dkron_add_text(job, job->json, member, memcpy(name, text, size));
    return true;
}

/* "user" or "user:group" */
static void add_user(struct dkron_job *job)
{
    const char *text = dkron_text(job->config, "su"), *colon = text != NULL ? strchr(text, ':') : NULL;
    if (text == NULL)
        return;
    if (!add_account(job, "user", text) || (colon != NULL && !add_account(job, "group", colon + 1)))
        source_mark(source_peek(job->config, "su"), SOURCE_NOT_ALLOWED);
    else
        dkron_remark(job, "the job gets the user's HOME and all of the user's groups%s",
                     colon != NULL ? "; the user must be a member of this group" : "");
}

static void add_limits(struct dkron_job *job)
{
    const char *timeout = dkron_text(job->config, "timeout"), *memory = dkron_text(job->config, "mem_limit");
    int64_t ms = 0;
    if (timeout != NULL && !go_duration_read(timeout, &ms))
        dkron_refuse(job, "its timeout \"%s\" is not a duration such as 1h30m", dkron_shown(timeout).text);
    dkron_add_timeout(job, ms);
    if (memory != NULL)
        dkron_remark(job, "left out: mem_limit %s; a job has `limits.memory`", dkron_shown(memory).text);
}

void dkron_add_shell(struct dkron_job *job)
{
    struct object_index env = {.object = cJSON_CreateObject()};
    const char *folder = dkron_text(job->config, "cwd");
    read_environment(job, &env);
    add_command(job, &env);
    object_index_deinit(&env);
    if (!cJSON_AddItemToObjectCS(job->json, "env", env.object))
        job->migration->failed = STATUS_NO_MEMORY;
    add_stdin(job);
    add_user(job);
    if (folder != NULL)
        dkron_add_text(job, job->json, "cwd", folder);
    add_limits(job);
}
