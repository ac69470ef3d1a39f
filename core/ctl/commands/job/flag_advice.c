/* Replaces the `fix` of a piece of advice in its sentence, if that fix is a setting, and warns of a misleading flag. */
#include "ctl/commands/job/flag_advice.h"

#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/job/jobs.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/messages/warnings.h"

static const struct spelling {
    const char *setting, *flag;
    const char *separator; /* of a map: between the key and the value in the flag */
} spellings[] = {
    {"strict: true", "--strict", NULL},
    {"observe_guards: true", "--observe-guards --guarded=false", NULL},
    {"guarded: false", "--guarded=false", NULL},
    {"on_node_loss: ", "--on-node-loss ", NULL},
    {"concurrency: ", "--concurrency ", NULL},
    {"day_match: ", "--day-match ", NULL},
    {"cwd: ", "--cwd ", NULL},
    {"env_file: ", "--env-file ", NULL},
    {"webhook: {url: URL, method: GET}", "--webhook URL --method GET", NULL},
    {"command: PROGRAM ARGUMENT ...", "--command 'PROGRAM ARGUMENT ...'", NULL},
    {"nice: 10", "--config '{\"nice\": 10}'", NULL},
    {"env: {", "--env ", "="},
};

static const struct spelling *find_spelling(const char *fix)
{
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++)
        if (strncmp(fix, spellings[i].setting, strlen(spellings[i].setting)) == 0)
            return &spellings[i];
    return NULL;
}

static void write_flag(const struct spelling *spelling, const char *fix, struct buffer *out)
{
    const char *rest = fix + strlen(spelling->setting), *colon = strstr(rest, ": ");
    buffer_append_string(out, spelling->flag);
    if (spelling->separator == NULL || colon == NULL) {
        buffer_append_string(out, rest);
        return;
    }

    const bool is_quoted = colon[2] == '"';
    const char *value = colon + 2 + is_quoted;
    const size_t size = strcspn(value, is_quoted ? "\"" : "}");
    buffer_appendf(out, "'%.*s%s%.*s'", (int)(colon - rest), rest, spelling->separator, (int)size, value);
}

static void append_as_flag(const char *sentence, const char *fix, struct buffer *out)
{
    const struct spelling *spelling = fix != NULL ? find_spelling(fix) : NULL;
    const char *place = spelling != NULL ? strstr(sentence, fix) : NULL;
    if (place == NULL) {
        buffer_append_string(out, sentence);
        return;
    }

    buffer_append(out, sentence, (size_t)(place - sentence));
    write_flag(spelling, fix, out);
    buffer_append_string(out, place + strlen(fix));
}

void append_refusal_as_flags(const cJSON *error, struct buffer *out)
{
    const size_t begin = out->size;
    append_as_flag(json_get_text(error, "message"), json_get_string(error, "fix"), out);

    const char *setting = out->failed == STATUS_OK ? strstr(out->data + begin, "set ignore_advice: [") : NULL;
    if (setting == NULL)
        return;
    out->size = (size_t)(setting - out->data);
    buffer_appendf(out, "add --ignore-advice %s", json_get_text(error, "cause"));
}

void show_warnings_as_flags(const char *prefix, const cJSON *response)
{
    auto_json cJSON *sentences = cJSON_CreateArray();
    for (struct warning_reader reader = warnings_of(response); sentences != NULL && warnings_next(&reader);) {

        if (strcmp(reader.warning.field, "/placement/node") == 0)
            reader.text = reader.message; /* It names the node. */

        auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
        append_as_flag(reader.text, reader.warning.is_advice ? reader.warning.fix : NULL, &text);
        (void)cJSON_AddItemToArray(sentences, cJSON_CreateString(text.size > 0 ? text.data : reader.text));
    }
    show_advice(prefix, sentences);
}

/* --- --user --- */

/* Returns whether the option `user` of this executor chooses the user that the command runs as. */
static bool runs_as_user_option(const char *executor)
{
    return strcmp(executor, "shell") == 0 || strcmp(executor, "container") == 0 || strcmp(executor, "kubernetes") == 0;
}

static bool has_run_as_option(struct invocation *invocation, const char *executor)
{
    auto_json cJSON *described = rest_peek(invocation, "executors", executor, "?cluster=true");
    const cJSON *option;
    cJSON_ArrayForEach(option, json_get(json_get(described, "config"), "options"))
        if (json_has_string(option, "name", RUN_AS_OPTION))
            return true;
    return false;
}

void warn_of_user_flag(struct invocation *invocation, const char *prefix, const cJSON *job)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *executor = json_get_text(job, "executor");
    const bool may_mean_system_user = arguments_has(arguments, "user") && !arguments_has(arguments, "run-as");
    if (!may_mean_system_user || runs_as_user_option(executor))
        return;

    const bool is_program = has_run_as_option(invocation, executor);
    complain(prefix, "advice: --user sets the option \"user\" of the executor %s, and not the job's system user%s",
             executor, is_program ? "; to choose the system user, use --run-as instead" : "");
}
