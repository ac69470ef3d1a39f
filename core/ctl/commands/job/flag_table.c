/* Fills job_flags from the table of job fields, and says which field a flag sets. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/job/flags.h"
#include "lib/options/forms.h"
#include "model/fields.h"

/* The flags that are no row of the table. In the help they stand before the rows of their topic. */
static const struct {
    enum job_topic topic;
    struct flag flag;
} own_flags[] = {
    {JOB_TOPIC_WHAT, {"command", 0, FLAG_TEXT, "CMD", "command for the shell"}},
    {JOB_TOPIC_WHAT,
     {"strict", 0, FLAG_SWITCH, NULL,
      "stop at the first error or unset variable (default); =false runs plain /bin/sh"}},
    {JOB_TOPIC_WHAT, {"env", 0, FLAG_LIST, "KEY=VALUE", "environment variable of the command; repeatable"}},
    {JOB_TOPIC_WHAT,
     {"env-file", 0, FLAG_TEXT, "PATH", "file with environment variables, on the machine of the run; '' removes it"}},
    {JOB_TOPIC_WHAT,
     {"env-file-secret", 0, FLAG_LIST, "NAME", "also mask this variable of the file in the output; repeatable"}},
    {JOB_TOPIC_WHAT, {"user", 0, FLAG_TEXT, "USER", "user that the command runs as"}},
    {JOB_TOPIC_WHAT, {"run-as", 0, FLAG_TEXT, "USER", "system user of an executor that is a program; '' removes it"}},
    {JOB_TOPIC_WHAT,
     {"cwd", 0, FLAG_TEXT, "DIRECTORY",
      "working directory of the command (default: the user's home, or / on a node with no user for jobs)"}},
    {JOB_TOPIC_WHAT, {"webhook", 0, FLAG_TEXT, "URL", "URL to call, instead of a command"}},
    {JOB_TOPIC_WHAT, {"method", 0, FLAG_TEXT, "METHOD", "HTTP method of the webhook (default POST)"}},
    {JOB_TOPIC_WHAT, {"header", 0, FLAG_LIST, "'NAME: VALUE'", "HTTP header of the webhook; repeatable"}},
    {JOB_TOPIC_WHAT, {"body", 0, FLAG_TEXT, "TEXT", "request body of the webhook"}},
    {JOB_TOPIC_WHERE,
     {"hosts", 0, FLAG_LIST, "HOSTS",
      "run on one of these hosts, or with --placement all on each; '' moves the job back to the nodes"}},
    {JOB_TOPIC_WHERE,
     {"host-tag", 0, FLAG_LIST, "KEY=VALUE",
      "only hosts with this tag; repeatable; without --hosts, it selects among all hosts"}},
    {JOB_TOPIC_WHERE,
     {"scope", 0, FLAG_LIST, "KEY=VALUE",
      "only hosts that are reserved for this scope; repeatable (default: the token's scope)"}},
    {JOB_TOPIC_WHERE, {"node", 0, FLAG_TEXT, "NODE", "run only on this node; --placement any ends that"}},
    {JOB_TOPIC_WHERE,
     {"placement-tag", 0, FLAG_LIST, "KEY=VALUE", "only nodes with this tag; repeatable, all must match"}},
    {JOB_TOPIC_COUNT, JOB_FILES_FLAG},
    {JOB_TOPIC_COUNT, DRY_RUN_FLAG},
    {JOB_TOPIC_COUNT, {"enabled", 0, FLAG_SWITCH, NULL, "run the job by its schedule (default)"}},
    {JOB_TOPIC_COUNT, {"disabled", 0, FLAG_SWITCH, NULL, "run the job only when it is triggered"}},
};
enum { OWN_COUNT = sizeof own_flags / sizeof *own_flags };

enum { ITEM_FLAGS_MAX = 48, ITEM_HELP_SIZE = 80 }; /* --add-FLAG and --remove-FLAG */

struct flag job_flags[OWN_COUNT + JOB_FIELDS_MAX + 1];
struct flag job_update_flags[OWN_COUNT + JOB_FIELDS_MAX + ITEM_FLAGS_MAX + 2];
struct flag_section job_flag_sections[JOB_TOPIC_COUNT + 3];

/* NULL: no row has this flag. */
static const struct job_field *field_of(const char *flag)
{
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (field->flag.name != NULL && strcmp(field->flag.name, flag) == 0)
            return field;
    return NULL;
}

static enum flag_kind kind_of(const struct job_field *field)
{
    if (field->flag.value == NULL)
        return FLAG_SWITCH;
    switch (field->value) {
    case JOB_VALUE_NUMBER:
        /* 0 takes back --first, and '' the limit of a group */
        return job_field_is_in(field, "/rollout") || job_field_is_in(field, "/calls") ? FLAG_TEXT : FLAG_NUMBER;
    case JOB_VALUE_DECIMAL:
        return FLAG_DECIMAL;
    case JOB_VALUE_DURATION:
        return FLAG_DURATION;
    case JOB_VALUE_NAMES:
    case JOB_VALUE_TEXTS:
        return FLAG_LIST;
    default:
        return field->flag.is_repeatable ? FLAG_LIST : FLAG_TEXT;
    }
}

/* Returns the next free element. */
static struct flag *add_topic(enum job_topic topic, struct flag *out)
{
    for (size_t i = 0; i < OWN_COUNT; i++)
        if (own_flags[i].topic == topic)
            *out++ = own_flags[i].flag;
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        const struct job_flag *flag = &field->flag;
        if (flag->name != NULL && flag->topic == topic)
            *out++ = (struct flag){flag->name, flag->letter, kind_of(field), flag->value, flag->help};
    }
    return out;
}

/* Such a flag adds to its field. The other list flags replace theirs. */
static bool sets_map(const struct flag *flag)
{
    return strncmp(flag->value, "KEY=", strlen("KEY=")) == 0 || strcmp(flag->name, "header") == 0 ||
           strcmp(flag->name, "param") == 0;
}

static struct flag make_item_flag(const struct flag *list, bool adds)
{
    static char names[ITEM_FLAGS_MAX][JOB_FLAG_FIELD_SIZE], helps[ITEM_FLAGS_MAX][ITEM_HELP_SIZE];
    static size_t count;
    assert(count < ITEM_FLAGS_MAX);
    char *name = names[count], *help = helps[count++];
    (void)snprintf(name, JOB_FLAG_FIELD_SIZE, "%s-%s", adds ? "add" : "remove", list->name);
    (void)snprintf(help, ITEM_HELP_SIZE, "%s one --%s; repeatable", adds ? "add" : "remove", list->name);
    const bool takes_name = sets_map(list) || (!adds && strchr(list->value, '[') != NULL);
    return (struct flag){name, 0, FLAG_LIST, takes_name ? "NAME" : list->value, help};
}

static void fill_update_flags(size_t count)
{
    struct flag *out = job_update_flags + count;
    memcpy(job_update_flags, job_flags, count * sizeof *job_flags);
    *out++ = (struct flag){"force", 0, FLAG_SWITCH, NULL,
                           "do not wait for the old hosts of an autonomous job; a due time may run twice"};
    const struct flag *first_item = out;
    for (const struct flag *flag = job_flags; flag->name != NULL; flag++) {
        if (flag->kind != FLAG_LIST || strcmp(flag->name, "file") == 0)
            continue;
        if (!sets_map(flag))
            *out++ = make_item_flag(flag, true);
        *out++ = make_item_flag(flag, false);
    }
    job_flag_sections[JOB_TOPIC_COUNT + 1] = (struct flag_section){"One item of a list", first_item->name};
}

/* Runs before main, so that the constant rows of commands can point to job_flags. */
__attribute__((constructor)) static void fill_job_flags(void)
{
#define X(symbol, title) title,
    static const char *const titles[] = {JOB_TOPIC_TABLE(X) "Other flags"};
#undef X
    struct flag *out = job_flags;
    for (enum job_topic topic = 0; topic <= JOB_TOPIC_COUNT; topic++) {
        const struct flag *first = out;
        out = add_topic(topic, out);
        job_flag_sections[topic] = (struct flag_section){titles[topic], first->name};
    }
    fill_update_flags((size_t)(out - job_flags));
}

void job_flag_field(const char *flag, char out[JOB_FLAG_FIELD_SIZE])
{
    static const struct {
        const char *flag, *field;
    } others[] = {
        {"placement-tag", "/placement/tags"},
        {"node", "/placement/node"},
        {"hosts", "/placement/hosts"},
        {"host-tag", "/placement/tags"},
        {"scope", "/placement/for"},
        {"command", "/config/command"},
        {"env", "/config/env"},
        {"strict", "/config/strict"},
        {"env-file", "/config/env_file"},
        {"env-file-secret", "/config/env_file_secrets"},
        {"user", "/config/user"},
        {"run-as", "/config/run-as"},
        {"cwd", "/config/cwd"},
        {"webhook", "/config/url"},
        {"method", "/config/method"},
        {"header", "/config/headers"},
        {"body", "/config/body"},
        {"email", "/config/to"},
    };
    const struct job_field *field = field_of(flag);
    const struct notifier_form *form = notifier_form_find(flag, strlen(flag));
    if (field != NULL)
        (void)snprintf(out, JOB_FLAG_FIELD_SIZE, "%s/%s", field->parent != NULL ? field->parent : "", field->name);
    else if (form != NULL)
        (void)snprintf(out, JOB_FLAG_FIELD_SIZE, "/config/%s", form->member);
    else
        (void)snprintf(out, JOB_FLAG_FIELD_SIZE, "/%s", flag);
    for (char *dash; (dash = strchr(out, '-')) != NULL;)
        *dash = '_';
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcmp(flag, others[i].flag) == 0)
            (void)snprintf(out, JOB_FLAG_FIELD_SIZE, "%s", others[i].field);
}
