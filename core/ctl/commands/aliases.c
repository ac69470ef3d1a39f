#include "ctl/commands/aliases.h"

#include "ctl/commands/commands.h"
#include "ctl/commands/resources.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/text/synonyms.h"

static bool begins_with(const char *word, const char *prefix)
{
    return word != NULL && strncmp(word, prefix, strlen(prefix)) == 0;
}

static int refuse_existing(struct invocation *invocation, const char *name)
{
    const enum kind kind = resource_kind(invocation);
    auto_json cJSON *present = NULL;
    char etag[128];
    const int code = resource_find(invocation, kind, name, &present, etag);
    if (code != EXIT_CODE_OK)
        return code;

    /* A lock that only jobs name has the version 0. */
    if (json_get_int(present, "version", 0) == 0)
        return EXIT_CODE_OK;

    complain(NULL, "%s \"%s\" exists already; chronosctl %s set changes it", kinds[kind].noun, name,
             invocation->arguments.group_word);
    return EXIT_CODE_REFUSED;
}

/* One word is a command for the shell. Several words are a program and its arguments. NULL: they are too long. */
static const char *join_command(const char *const *words, size_t count)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=.,:/@";
    static struct buffer line = {.limit = OUT_BYTES_MAX}; /* The arguments borrow it until the program ends. */
    if (count == 1)
        return words[0];

    for (size_t i = 0; i < count; i++) {
        const bool is_plain = words[i][0] != '\0' && words[i][strspn(words[i], plain)] == '\0';
        const char *quote = is_plain ? "" : "'";
        buffer_appendf(&line, "%s%s", i > 0 ? " " : "", quote);
        for (const char *at = words[i]; *at != '\0'; at++)
            buffer_appendf(&line, "%s%c", *at == '\'' ? "'\\'" : "", *at);
        buffer_append_string(&line, quote);
    }
    return line.failed == STATUS_OK ? line.data : NULL;
}

/* `job create NAME SCHEDULE COMMAND` has the order of a crontab, and `job create NAME -- COMMAND` that of kubectl. */
static int take_job_operands(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    const size_t count = arguments->operand_count;
    const char *const *operands = arguments->operands;
    if (count < 2 || arguments_has(arguments, "command"))
        return EXIT_CODE_OK;

    const size_t before = count - (arguments->literal_count > 0 ? arguments->literal_count : 1);
    const bool has_flag = arguments_has(arguments, "schedule");
    const bool has_schedule = before == 2 && strspn(operands[1], "@*0123456789") > 0 && !has_flag;
    const bool has_only_command = before <= 1 && arguments->literal_count > 0;
    if (!has_schedule && !has_only_command)
        return complain_usage("unexpected argument \"%s\"; write job create NAME --schedule 'EXPR' --command 'CMD'",
                              operands[1]);

    const char *command = join_command(operands + before, count - before);
    if (command == NULL)
        return complain_no_memory();
    if (has_schedule)
        arguments_add(invocation->set, arguments, "schedule", operands[1]);
    arguments_add(invocation->set, arguments, "command", command);
    arguments->operand_count = before > 0;
    arguments->literal_count = 0;
    return EXIT_CODE_OK;
}

int aliases_prepare(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    if (arguments->command == &command_job_create && !arguments_has(arguments, "file"))
        return take_job_operands(invocation);

    if (arguments->command == &command_variable_set && begins_with(arguments->group_word, "secret"))
        arguments_add(invocation->set, arguments, "secret", NULL);

    const bool is_set = strcmp(arguments->command->name, "set") == 0;
    const bool wants_new = is_set && synonym_means(SYNONYM_VERB, arguments->command_word, "create");
    if (wants_new && arguments->operand_count > 0)
        return refuse_existing(invocation, arguments->operands[0]);
    return EXIT_CODE_OK;
}
