/* Fills job_flags from the table of job fields, and says which field a flag sets. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/job/flags.h"
#include "lib/options/forms.h"
#include "node/job/fields.h"

/* Stands for the flag of a job field, and for those of the rows after it, up to the next row that has a FROM. */
/* clang-format off */
#define FROM(flag) {.name = (flag)}
/* clang-format on */

/* The order of the help, and the flags that are no row. A new field needs no line here. */
static const struct flag layout[] = {
    FROM("name"),
    FROM("schedule"),
    {"command", 0, FLAG_TEXT, "CMD", "command for the shell"},
    {"env", 0, FLAG_LIST, "KEY=VALUE", "environment variable of the command; repeatable"},
    {"user", 0, FLAG_TEXT, "USER", "user that the command runs as"},
    {"cwd", 0, FLAG_TEXT, "DIRECTORY", "working directory of the command (default: the user's home)"},
    {"webhook", 0, FLAG_TEXT, "URL", "URL to call, instead of a command"},
    {"method", 0, FLAG_TEXT, "METHOD", "HTTP method of the webhook (default POST)"},
    {"header", 0, FLAG_LIST, "'NAME: VALUE'", "HTTP header of the webhook; repeatable"},
    {"body", 0, FLAG_TEXT, "TEXT", "request body of the webhook"},
    FROM("executor"),
    FROM("start-at"),
    FROM("depends-on"),
    FROM("param"),
    FROM("approval-role"),
    FROM("notify"),
    FROM("ping"),
    FROM("ping-every"),
    FROM("concurrency"),
    FROM("max-attempts"),
    FROM("on-node-loss"),
    FROM("tag"),
    {"placement-tag", 0, FLAG_LIST, "KEY=VALUE", "only nodes with this tag; repeatable, then nodes with all of them"},
    {"hosts", 0, FLAG_LIST, "HOSTS", "run on one of these hosts, or with --placement all on each; '': on nodes again"},
    {"host-tag", 0, FLAG_LIST, "KEY=VALUE", "only hosts with this tag; repeatable; without --hosts, of all hosts"},
    {"for", 0, FLAG_LIST, "KEY=VALUE", "only hosts that are for this scope; repeatable (default: the token's scope)"},
    FROM("description"),
    {"enabled", 0, FLAG_SWITCH, NULL, "run the job by its schedule (default)"},
    {"disabled", 0, FLAG_SWITCH, NULL, "run the job only when it is triggered"},
    JOB_FILES_FLAG,
    DRY_RUN_FLAG,
};
enum { LAYOUT_COUNT = sizeof layout / sizeof *layout };

enum { ITEM_FLAGS_MAX = 48, ITEM_HELP_SIZE = 80 }; /* --add-FLAG and --remove-FLAG */

struct flag job_flags[LAYOUT_COUNT + JOB_FIELDS_MAX + 1];
struct flag job_update_flags[LAYOUT_COUNT + JOB_FIELDS_MAX + ITEM_FLAGS_MAX + 2];

/* NULL: no row has this flag. */
static const struct job_field *field_of(const char *flag)
{
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (field->flag.name != NULL && strcmp(field->flag.name, flag) == 0)
            return field;
    return NULL;
}

static bool is_in_layout(const struct job_field *field)
{
    for (size_t i = 0; i < LAYOUT_COUNT && field->flag.name != NULL; i++)
        if (strcmp(layout[i].name, field->flag.name) == 0)
            return true;
    return false;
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
    default:
        return field->value == JOB_VALUE_NAMES || field->flag.is_repeatable ? FLAG_LIST : FLAG_TEXT;
    }
}

/* Returns the next free place. */
static struct flag *add_rows(const struct job_field *field, struct flag *out)
{
    assert(field != NULL);
    do {
        const struct job_flag *flag = &field->flag;
        if (flag->name != NULL)
            *out++ = (struct flag){flag->name, flag->letter, kind_of(field), flag->value, flag->help};
    } while (++field < job_fields + job_field_count && !is_in_layout(field));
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
    (void)snprintf(help, ITEM_HELP_SIZE, "%s one --%s, and keep the others; repeatable", adds ? "add" : "remove",
                   list->name);
    const bool takes_name = sets_map(list) || (!adds && strchr(list->value, '[') != NULL);
    return (struct flag){name, 0, FLAG_LIST, takes_name ? "NAME" : list->value, help};
}

static void fill_update_flags(void)
{
    struct flag *out = job_update_flags;
    for (const struct flag *flag = job_flags; flag->name != NULL; flag++) {
        *out++ = *flag;
        if (flag->kind != FLAG_LIST || strcmp(flag->name, "file") == 0)
            continue;
        if (!sets_map(flag))
            *out++ = make_item_flag(flag, true);
        *out++ = make_item_flag(flag, false);
    }
    *out = (struct flag){"force", 0, FLAG_SWITCH, NULL,
                         "do not wait for the old hosts of an autonomous job; a due time may run twice"};
}

/* Runs before main, so that the constant rows of commands can point to job_flags. */
__attribute__((constructor)) static void fill_job_flags(void)
{
    struct flag *out = job_flags;
    for (size_t i = 0; i < LAYOUT_COUNT; i++) {
        if (layout[i].help == NULL)
            out = add_rows(field_of(layout[i].name), out);
        else
            *out++ = layout[i];
    }
    fill_update_flags();
}

void job_flag_field(const char *flag, char out[JOB_FLAG_FIELD_SIZE])
{
    static const struct {
        const char *flag, *field;
    } others[] = {
        {"placement-tag", "/placement/tags"},
        {"hosts", "/placement/hosts"},
        {"host-tag", "/placement/tags"},
        {"for", "/placement/for"},
        {"command", "/config/command"},
        {"env", "/config/env"},
        {"user", "/config/user"},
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
