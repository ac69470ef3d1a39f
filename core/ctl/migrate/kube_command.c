#include "ctl/migrate/kube_internal.h"

#include <string.h>

#include "ctl/migrate/jobs.h"
#include "ctl/migrate/shell.h"
#include "lib/base/limits.h"
#include "lib/crontab/job.h"
#include "lib/shell/command_uses.h"
#include "lib/yaml/shown.h"

#define NAME_START "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define NAME_REST NAME_START "0123456789"

static size_t name_size(const char *text)
{
    return *text >= '0' && *text <= '9' ? 0 : strspn(text, NAME_REST);
}

static bool has_holes(const cJSON *words)
{
    const cJSON *word;
    cJSON_ArrayForEach(word, words)
        if (strchr(word->valuestring, KUBE_HOLE[0]) != NULL)
            return true;
    return false;
}

/* The text of [sh, -c, TEXT]; otherwise NULL. */
static const char *plain_script(const cJSON *words)
{
    const cJSON *program = words->child;
    const bool is_script = cJSON_GetArraySize(words) == 3 && strcmp(program->next->valuestring, "-c") == 0 &&
                           command_is_among(program->valuestring, " sh /bin/sh ");
    return is_script && cron_command_is_plain(program->next->next->valuestring) ? program->next->next->valuestring
                                                                                : NULL;
}

static bool add_arguments(const cJSON *words, cJSON *job)
{
    const cJSON *word;
    bool done = cJSON_AddStringToObject(job, "executor", "shell") != NULL;
    cJSON *argv = cJSON_AddArrayToObject(job, "argv");
    cJSON_ArrayForEach(word, words)
        done = done && argv != NULL && cJSON_AddItemToArray(argv, shell_literal(word->valuestring));
    return done;
}

static void append_quoted(struct buffer *out, const char *text, size_t size)
{
    const bool is_plain = size > 0 && strspn(text, NAME_REST "-./:=,+@%") >= size;
    buffer_append_string(out, is_plain ? "" : "'");
    for (size_t i = 0; i < size; i++)
        if (text[i] == '\'')
            buffer_append_string(out, "'\\''");
        else if (text[i] == '\r') /* the executor drops it before a line end */
            buffer_append_string(out, "\r''");
        else
            buffer_append_char(out, text[i]);
    buffer_append_string(out, is_plain ? "" : "'");
}

static void append_word(struct buffer *out, const char *word)
{
    buffer_append_string(out, *word == '\0' ? " ''" : " ");
    for (bool is_hole = false; *word != '\0'; is_hole = !is_hole) {
        const size_t size = strcspn(word, KUBE_HOLE);
        if (is_hole && name_size(word) == size)
            buffer_appendf(out, "\"$%.*s\"", (int)size, word);
        else if (is_hole) /* the job is disabled; this shows where the value belongs */
            buffer_append_string(out, "\"${VALUE?}\"");
        else if (size > 0)
            append_quoted(out, word, size);
        word += size + (word[size] != '\0');
    }
}

static void remark_changes_by_shell(const struct kube_command *command, struct buffer *remarks)
{
    const cJSON *variable;
    cJSON_ArrayForEach(variable, command->env->object) {
        const size_t size = strlen(variable->string);
        if (name_size(variable->string) != size || shell_sets_variable(variable->string, size))
            return buffer_appendf(remarks,
                                  MIGRATE_DISABLED "a shell has to put values from files into the arguments, but it "
                                                   "drops or changes the variable %s",
                                  text_shown(variable->string, size).text);
    }
}

/* `argv` cannot have references, so a shell takes their values from the environment. */
static bool add_exec_line(const struct kube_command *command, cJSON *job, struct buffer *remarks)
{
    const cJSON *word;
    struct buffer line;
    buffer_init(&line, JOB_DOCUMENT_MAX);
    buffer_append_string(&line, "exec");
    cJSON_ArrayForEach(word, command->words)
        append_word(&line, word->valuestring);
    remark_changes_by_shell(command, remarks);
    const char *text = line.failed == STATUS_OK ? line.data : ""; /* migration_fit reports that it is too long */
    const bool done = line.failed != STATUS_NO_MEMORY && shell_add_command(job, text);
    buffer_deinit(&line);
    return done;
}

bool kube_command_add(const struct kube_command *command, cJSON *job, struct buffer *remarks)
{
    static const char *const same[] = {NULL};
    const struct shell_origin origin = {
        .scheduler = "Kubernetes", .env = command->env, .same = same, .cwd = command->cwd, .is_pod = true};
    shell_check_words(command->words, &origin, job, remarks);
    if (has_holes(command->words))
        return add_exec_line(command, job, remarks);
    const char *script = plain_script(command->words);
    return script != NULL ? shell_add_command(job, script) : add_arguments(command->words, job);
}
