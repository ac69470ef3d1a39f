/* The references of commands and flags in docs/reference/chronosctl.md and chronosctl(1). */
#include <stdio.h>

#include "../document.h"
#include "check.h"
#include "ctl/commands/commands.h"

enum { SECTION_SIZE_MAX = 1 << 20, NAME_SIZE = 128 };

/* The command before `command` that takes the same flags; NULL: none, or the flags are shorter than a reference. */
static const struct command *find_same_flags(const struct command_set *set, const struct command *command)
{
    for (const struct command *const *other = set->commands; *other != command; other++)
        if (command->flags != NULL && (*other)->flags == command->flags && command->flags != wide_flags)
            return *other;
    return NULL;
}

/* job update begins with all flags of job create. Returns the flags after those; for another command, all its flags. */
static const struct flag *own_flags(const struct command *command)
{
    const struct flag *own = command->flags;
    if (command != &command_job_update)
        return own;
    for (const struct flag *flag = command_job_create.flags; flag->name != NULL; flag++, own++) {
        assert_non_null(own->name);
        assert_string_equal(own->name, flag->name);
        assert_string_equal(own->help, flag->help);
    }
    return own;
}

/* Its summary, and the first paragraph of its details, as one line. */
static void append_meaning(struct buffer *out, const struct command *command)
{
    const char *details = command->details != NULL ? command->details : "", *end = strstr(details, "\n\n");
    size_t size = end != NULL ? (size_t)(end - details) : strlen(details);
    while (size > 0 && details[size - 1] == '\n')
        size--;
    buffer_appendf(out, "%s.%s", command->summary, size > 0 ? " " : "");
    for (size_t i = 0; i < size; i++)
        buffer_append_char(out, details[i] == '\n' ? ' ' : details[i]);
}

static void format_command(const struct command *command, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%s%s%s%s%s", command->group != NULL ? command->group : "",
                   command->group != NULL ? " " : "", command->name, command->operands[0] != '\0' ? " " : "",
                   command->operands);
}

static void append_markdown_flags(struct buffer *out, const struct flag *flags, const struct flag_section *section)
{
    for (const struct flag *flag = flags; flag != NULL && flag->name != NULL; flag++) {
        if (section != NULL && section->title != NULL && strcmp(section->first, flag->name) == 0)
            buffer_appendf(out, "| *%s* | |\n", section++->title);
        buffer_append_string(out, "| ");
        if (flag->letter != 0)
            buffer_appendf(out, "`-%c`, ", flag->letter);
        buffer_appendf(out, "`--%s%s%s` | %s |\n", flag->name, flag->value != NULL ? " " : "",
                       flag->value != NULL ? flag->value : "", flag->help);
    }
}

static void append_markdown(struct buffer *out, const struct command_set *set, const struct command *command)
{
    const struct command *same = find_same_flags(set, command);
    char name[NAME_SIZE];
    format_command(command, name);
    buffer_appendf(out, "| **`%s`** | ", name);
    append_meaning(out, command);
    if (same != NULL)
        buffer_appendf(out, " It takes the same flags as `%s %s`.", same->group, same->name);
    const struct flag *own = own_flags(command);
    if (own != command->flags)
        buffer_append_string(out, " The command takes all flags of `job create`, and the flags below.");
    buffer_append_string(out, " |\n");
    if (same == NULL)
        append_markdown_flags(out, own, own == command->flags ? command->sections : NULL);
}

static void append_man_flags(struct buffer *out, const struct flag *flags)
{
    buffer_append_string(out, ".Bl -tag -width Ds -compact\n");
    for (const struct flag *flag = flags; flag->name != NULL; flag++) {
        buffer_append_string(out, ".It ");
        if (flag->letter != 0)
            buffer_appendf(out, "Fl %c , ", flag->letter);
        buffer_appendf(out, "Fl -%s", flag->name);
        if (flag->value != NULL)
            buffer_appendf(out, " Ar \"%s\"", flag->value);
        buffer_append_char(out, '\n');
        document_append_roff(out, flag->help);
        buffer_append_char(out, '\n');
    }
    buffer_append_string(out, ".El\n");
}

static void append_man(struct buffer *out, const struct command_set *set, const struct command *command)
{
    const struct command *same = find_same_flags(set, command);
    char name[NAME_SIZE];
    struct buffer meaning;
    format_command(command, name);
    buffer_append_string(out, ".It Sy \"");
    document_append_roff(out, name);
    buffer_append_string(out, "\"\n");
    buffer_init(&meaning, SECTION_SIZE_MAX);
    append_meaning(&meaning, command);
    document_append_roff(out, meaning.data);
    buffer_append_char(out, '\n');
    buffer_deinit(&meaning);
    if (same != NULL)
        buffer_appendf(out, "It takes the same flags as\n.Sy %s %s .\n", same->group, same->name);
    else if (command->flags != NULL)
        append_man_flags(out, command->flags);
}

static void append_group(struct buffer *out, enum document_format format, const struct command_set *set,
                         const struct group *group)
{
    const char *name = group != NULL ? group->name : "other commands";
    if (format == DOCUMENT_MARKDOWN)
        buffer_appendf(out, "### %s\n\n%s%s| command, flag | meaning |\n|---|---|\n", name,
                       group != NULL ? group->summary : "", group != NULL ? "\n\n" : "");
    else
        buffer_appendf(out, ".Ss %s\n%s%s.Bl -tag -width Ds\n", name, group != NULL ? group->summary : "",
                       group != NULL ? "\n" : "");
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        bool is_listed = group == NULL || command->group == NULL ? group == NULL && command->group == NULL
                                                                 : strcmp(command->group, group->name) == 0;
        if (is_listed && format == DOCUMENT_MARKDOWN)
            append_markdown(out, set, command);
        else if (is_listed)
            append_man(out, set, command);
    }
    buffer_append_string(out, format == DOCUMENT_MARKDOWN ? "\n" : ".El\n");
}

static void append_commands(struct buffer *out, enum document_format format)
{
    const struct command_set *set = &chronosctl_commands;
    buffer_init(out, SECTION_SIZE_MAX);
    for (size_t i = 0; i < set->group_count; i++)
        append_group(out, format, set, &set->groups[i]);
    append_group(out, format, set, NULL);
}

static void test_commands(void **state)
{
    struct buffer commands;
    (void)state;
    append_commands(&commands, DOCUMENT_MARKDOWN);
    document_check("reference/chronosctl.md", "commands", &commands);
    append_commands(&commands, DOCUMENT_MAN);
    document_check("man/chronosctl.1", "commands", &commands);
}

static void test_global_flags(void **state)
{
    struct buffer flags;
    (void)state;
    buffer_init(&flags, SECTION_SIZE_MAX);
    buffer_append_string(&flags, "| flag | meaning |\n|---|---|\n");
    append_markdown_flags(&flags, chronosctl_commands.global_flags, NULL);
    document_check("reference/chronosctl.md", "flags", &flags);
    buffer_init(&flags, SECTION_SIZE_MAX);
    append_man_flags(&flags, chronosctl_commands.global_flags);
    document_check("man/chronosctl.1", "flags", &flags);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_commands), cmocka_unit_test(test_global_flags)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
