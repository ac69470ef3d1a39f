/* Writes the help from the tables of the command line parser. */
#include <stdio.h>
#include <string.h>

#include "ctl/arguments/guess.h"
#include "ctl/arguments/lookup.h"
#include "lib/base/buffer.h"

enum { SCREEN_WIDTH = 80, LEFT_WIDTH = 28, DAILY_WIDTH = 14, LEFT_SIZE = 96, GROUP_EXAMPLES = 4 };

/* --- text --- */

/* Appends the words from column `indent` on, where the line stands, and ends the line. */
static void append_wrapped(struct buffer *out, const char *text, size_t size, int indent)
{
    size_t column = (size_t)indent;
    for (const char *end = text + size; (text += strspn(text, " \n")) < end;) {
        const size_t word = strcspn(text, " \n");
        if (column > (size_t)indent && column + 1 + word > SCREEN_WIDTH) {
            buffer_appendf(out, "\n%*s", indent, "");
            column = (size_t)indent;
        }
        const bool is_first = column == (size_t)indent;
        buffer_appendf(out, "%s%.*s", is_first ? "" : " ", (int)word, text);
        column += word + !is_first;
        text += word;
    }
    buffer_append_char(out, '\n');
}

/* Joins and wraps the lines of `text`, except for those that are empty or begin with a space. */
static void append_paragraphs(struct buffer *out, const char *text)
{
    while (*text != '\0') {
        const char *end = text;
        while (*end != '\0' && *end != ' ' && *end != '\n') {
            end = strchrnul(end, '\n');
            end += *end == '\n';
        }
        if (end > text) {
            append_wrapped(out, text, (size_t)(end - text), 0);
        } else {
            end = strchrnul(text, '\n');
            buffer_appendf(out, "%.*s\n", (int)(end - text), text);
            end += *end == '\n';
        }
        text = end;
    }
}

static void append_row(struct buffer *out, int width, const char *left, const char *right)
{
    if (strlen(left) > (size_t)width - 2)
        buffer_appendf(out, "  %s\n  %*s", left, width, "");
    else
        buffer_appendf(out, "  %-*s", width, left);
    append_wrapped(out, right, strlen(right), width + 2);
}

static const char *words_of(const struct command *command, char out[LEFT_SIZE])
{
    const bool is_grouped = command->group != NULL;
    (void)snprintf(out, LEFT_SIZE, "%s%s%s", is_grouped ? command->group : "", is_grouped ? " " : "", command->name);
    return out;
}

/* --- parts --- */

/* `title` is for the first flags, unless they have a section. */
static void append_flags(struct buffer *out, const char *title, const struct flag *flags,
                         const struct flag_section *section)
{
    char left[LEFT_SIZE];
    for (const struct flag *flag = flags; flag != NULL && flag->name != NULL; flag++) {
        char letter[5] = "    ";
        if (section != NULL && section->title != NULL && strcmp(section->first, flag->name) == 0)
            buffer_appendf(out, "\n%s:\n", section++->title);
        else if (flag == flags)
            buffer_appendf(out, "\n%s:\n", title);
        if (flag->letter != 0)
            (void)snprintf(letter, sizeof letter, "-%c, ", flag->letter);
        (void)snprintf(left, sizeof left, "%s--%s%s%s", letter, flag->name, flag->value != NULL ? " " : "",
                       flag->value != NULL ? flag->value : "");
        append_row(out, LEFT_WIDTH, left, flag->help);
    }
}

static void append_commands(const struct command_set *set, const char *group, struct buffer *out)
{
    char left[LEFT_SIZE];
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        if (group == NULL || command->group == NULL ? group == command->group : strcmp(command->group, group) == 0)
            append_row(out, LEFT_WIDTH, words_of(command, left), command->summary);
    }
}

/* The first example of each of the first commands. */
static void append_group_examples(const struct command_set *set, const char *group, struct buffer *out)
{
    buffer_append_string(out, "\nExamples:\n");
    for (size_t i = 0, shown = 0; i < set->command_count && shown < GROUP_EXAMPLES; i++) {
        const struct command *command = set->commands[i];
        const size_t size = strcspn(command->examples, "\n");
        if (command->group == NULL || strcmp(command->group, group) != 0 || command->examples[size - 1] == '\\')
            continue;
        buffer_appendf(out, "  %.*s\n", (int)size, command->examples);
        shown++;
    }
}

/* --- pages --- */

void help_program(const struct command_set *set, struct buffer *out)
{
    char left[LEFT_SIZE];
    buffer_appendf(out, "Usage: %s [FLAG]... COMMAND\n\nDaily commands:\n", set->program);
    for (const struct daily_command *daily = set->daily; daily->command != NULL; daily++)
        append_row(out, DAILY_WIDTH, words_of(daily->command, left), daily->purpose);
    buffer_appendf(out, "\nMore, with examples in %s WORD --help:\n", set->program);
    for (const struct heading *heading = set->headings; heading->title != NULL; heading++) {
        (void)snprintf(left, sizeof left, "%s:", heading->title);
        append_row(out, DAILY_WIDTH, left, heading->words);
    }
    buffer_appendf(out, "\n%s help --all lists all commands, common flags and exit codes.\n", set->program);
}

void help_all(const struct command_set *set, struct buffer *out)
{
    buffer_appendf(out, "Usage: %s [FLAG]... COMMAND\n", set->program);
    for (size_t i = 0; i < set->group_count; i++) {
        buffer_append_char(out, '\n');
        append_paragraphs(out, set->groups[i].summary);
        append_commands(set, set->groups[i].name, out);
    }
    buffer_append_string(out, "\nOther commands:\n");
    append_commands(set, NULL, out);
    append_flags(out, "Flags of every command", set->global_flags, NULL);
    buffer_append_char(out, '\n');
    append_paragraphs(out, set->exit_codes);
}

void help_group(const struct command_set *set, const struct group *group, struct buffer *out)
{
    buffer_appendf(out, "Usage: %s %s COMMAND\n\n", set->program, group->name);
    append_paragraphs(out, group->summary);
    append_group_examples(set, group->name, out);
    buffer_append_string(out, "\nCommands:\n");
    append_commands(set, group->name, out);
    for (size_t i = 0; i < sizeof group->aliases / sizeof *group->aliases && group->aliases[i] != NULL; i++)
        buffer_appendf(out, "%s%s", i == 0 ? "\nAliases: " : ", ", group->aliases[i]);
    buffer_appendf(out, "\n%s %s COMMAND --help shows examples and flags.\n", set->program, group->name);
}

void help_command(const struct command_set *set, const struct command *command, struct buffer *out)
{
    char words[LEFT_SIZE], summary[4 * LEFT_SIZE];
    buffer_appendf(out, "Usage: %s %s%s%s%s\n\n", set->program, words_of(command, words),
                   command->operands[0] != '\0' ? " " : "", command->operands,
                   command->flags != NULL ? " [FLAG]..." : "");
    (void)snprintf(summary, sizeof summary, "%s.", command->summary);
    append_paragraphs(out, summary);
    buffer_append_string(out, "\nExamples:\n");
    for (const char *line = command->examples, *end; (end = strchr(line, '\n')) != NULL; line = end + 1)
        buffer_appendf(out, "  %.*s\n", (int)(end - line), line);
    if (command->details != NULL) {
        buffer_append_char(out, '\n');
        append_paragraphs(out, command->details);
    }
    append_flags(out, "Flags", command->flags, command->sections);
    append_flags(out, "Flags of every command", set->global_flags, NULL);
}

/* `help logs` prints the same as `logs --help`. */
static enum status help_for_guess(const struct command_set *set, const char *const *words, size_t count,
                                  struct buffer *out, struct error *err)
{
    char program[] = "", flag[] = "--help", first[64], second[64];
    (void)snprintf(first, sizeof first, "%s", words[0]);
    (void)snprintf(second, sizeof second, "%s", count > 1 ? words[1] : flag);

    struct guess_memory memory = {.size = 0};
    struct arguments guessed;
    TRY(guess_parse(set, 4, (char *[]){program, first, second, flag}, &memory, &guessed, err));
    if (guessed.command != NULL)
        help_command(set, guessed.command, out);
    else
        help_program(set, out);
    arguments_deinit(&guessed);
    return STATUS_OK;
}

enum status help_for(const struct command_set *set, const char *const *words, size_t count, struct buffer *out,
                     struct error *err)
{
    if (count == 0) {
        help_program(set, out);
        return STATUS_OK;
    }
    const struct group *group = lookup_group(set, words[0]);
    const struct command *command = group == NULL ? lookup_command(set, NULL, words[0]) : NULL;
    if (group == NULL && command == NULL)
        return help_for_guess(set, words, count, out, err);
    const struct command *subgroup = group != NULL && count > 1 ? lookup_subgroup(set, group, words[1]) : NULL;
    if (subgroup != NULL && count > 2 && lookup_in_subgroup(set, subgroup, words[2], &command, err) != STATUS_OK)
        return err->code;
    if (group != NULL && count > 1 && subgroup == NULL) {
        command = lookup_command(set, group, words[1]);
        if (command == NULL)
            return help_for_guess(set, words, count, out, err);
    }
    if (command != NULL)
        help_command(set, command, out);
    else
        help_group(set, group, out);
    return STATUS_OK;
}
