/* Takes the values of flags from the tables that the node uses, too. Packages install the completion scripts, so this
 * must work without a node. */
#include "ctl/choices.h"

#include <string.h>

#include <offline_executors.h>

#include "ctl/commands/job/flags.h"
#include "lib/auth/caller.h"
#include "model/fields.h"
#include "model/notifier_document.h"
#include "state/rows/record.h"

#define WORD(symbol, text) " " text
#define REASON_WORD(symbol, text, ...) " " text

static const char host_statuses[] = "up away lost draining paused";

/* The first row that matches counts. The test world.job_model compares the written lists with the node's. */
static const struct {
    const char *flag;
    const char *group, *command; /* NULL: any */
    const char *words;
} lists[] = {
    {"output", NULL, NULL, "table json yaml name"},
    {"on-conflict", NULL, NULL, "fail rename skip replace"},
    {"format", NULL, NULL, "user system"},
    {"placement", NULL, NULL, PLACEMENT_TABLE(WORD)},
    {"trigger", NULL, NULL, RUN_TRIGGER_TABLE(WORD)},
    {"reason", "run", "list", REASON_TABLE(REASON_WORD)},
    {"health", NULL, NULL, "ok failing blocked held missed slow silent paused disabled"},
    {"report", "notifier", NULL, "daily weekly none"},
    {"status", "call", NULL, "waiting running failed"},
    {"status", "round", NULL, "pending running success failed cancelled skipped"},
    {"status", NULL, NULL, RUN_STATUS_TABLE(WORD)},
};

static void append_words(struct buffer *out, const char *words)
{
    static const char separators[] = " |";
    for (words += strspn(words, separators); *words != '\0'; words += strspn(words, separators)) {
        const size_t size = strcspn(words, separators);
        buffer_appendf(out, "%s%.*s", out->size > 0 ? " " : "", (int)size, words);
        words += size;
    }
}

static bool matches(const char *wanted, const char *name)
{
    if (wanted == NULL)
        return true;
    return name != NULL && strcmp(wanted, name) == 0;
}

/* NULL: no row matches. */
static const char *find_list(const struct command *command, const struct flag *flag)
{
    const char *group = command != NULL ? command->group : NULL;
    const char *name = command != NULL ? command->name : NULL;

    /* The commands of hosts take one status of a host, or a list of statuses of runs. */
    const bool is_host_status = matches("host", group) && matches("status", flag->name) && flag->kind == FLAG_TEXT;
    if (is_host_status)
        return host_statuses;

    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        const bool is_of_command = matches(lists[i].group, group) && matches(lists[i].command, name);
        if (is_of_command && matches(lists[i].flag, flag->name))
            return lists[i].words;
    }
    return NULL;
}

static void append_of_job_field(const char *flag, struct buffer *out)
{
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        if (field->words == NULL || !matches(flag, field->flag.name))
            continue;
        for (const char *const *word = field->words; *word != NULL; word++)
            append_words(out, *word);
    }
}

static void append_of_executor_option(const char *flag, struct buffer *out)
{
    static const char config[] = "/config/";
    char pointer[JOB_FLAG_FIELD_SIZE];
    job_flag_field(flag, pointer);
    if (strncmp(pointer, config, sizeof config - 1) != 0)
        return;

    for (const struct chronos_component *executor = offline_executors; executor->id != NULL; executor++)
        for (uint32_t i = 0; i < executor->n_options; i++) {
            const struct chronos_option *option = &executor->options[i];
            if (option->type == CHRONOS_OPTION_ENUM && matches(option->name, pointer + sizeof config - 1))
                append_words(out, option->limits);
        }
}

void choices_append(const struct command *command, const struct flag *flag, struct buffer *out)
{
    if (flag->kind == FLAG_SWITCH)
        return;

    const char *words = find_list(command, flag);
    const bool is_of_notifier = command != NULL && matches("notifier", command->group);
    if (words != NULL) {
        append_words(out, words);
    } else if (is_of_notifier && (matches("on", flag->name) || matches("add-on", flag->name))) {
        notifier_event_words(" ", out);
    } else if (strcmp(flag->name, "role") == 0) {
        for (enum role role = ROLE_VIEWER; role < ROLE_COUNT; role++)
            append_words(out, role_name(role));
    } else {
        append_of_job_field(flag->name, out);
        append_of_executor_option(flag->name, out);
    }
}
