/* completion: writes scripts for shells from the tables of the command line parser. */
#include <stdio.h>
#include <string.h>

#include "ctl/arguments/lookup.h"
#include "ctl/choices.h"
#include "ctl/client/invocation.h"
#include "ctl/commands/commands.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"

#define LIST_EXECUTORS "chronosctl executor list -o name --request-timeout 1s 2>/dev/null"

/* --- bash and zsh: both scripts walk through the words; `at` collects them without flags, such as "job list" --- */

/* Appends "|--name|-n" for each flag with a value, as alternatives of a pattern. */
static void append_valued(struct buffer *out, const struct flag *flags)
{
    for (const struct flag *flag = flags; flag != NULL && flag->name != NULL; flag++) {
        if (flag->kind == FLAG_SWITCH)
            continue;
        buffer_appendf(out, "|--%s", flag->name);
        if (flag->letter != 0)
            buffer_appendf(out, "|-%c", flag->letter);
    }
}

/* A flag takes a value with every command that has it, or with none. The exception is -f of `run output`. */
static void append_valued_of_all(struct buffer *out, const struct command_set *set)
{
    buffer_append_string(out, "-s"); /* a pattern must not be empty */
    append_valued(out, set->global_flags);
    for (size_t i = 0; i < set->command_count; i++)
        append_valued(out, set->commands[i]->flags);
}

static void append_flag_words(struct buffer *out, const struct flag *flags)
{
    for (const struct flag *flag = flags; flag != NULL && flag->name != NULL; flag++)
        buffer_appendf(out, " --%s", flag->name);
}

static bool belongs(const struct command *command, const struct group *group)
{
    return group == NULL ? command->group == NULL : command->group != NULL && strcmp(command->group, group->name) == 0;
}

static int first_word_size(const struct command *command)
{
    return (int)strcspn(command->name, " ");
}

/* The commands of a subgroup follow each other. */
static bool continues_subgroup(const struct command_set *set, size_t index)
{
    if (index == 0 || index >= set->command_count)
        return false;
    const char *name = set->commands[index]->name;
    const size_t size = strcspn(name, " ");
    return name[size] == ' ' && strncmp(name, set->commands[index - 1]->name, size + 1) == 0;
}

static void append_command_words(struct buffer *out, const struct command_set *set, const struct group *group)
{
    for (size_t i = 0; i < set->command_count; i++)
        if (belongs(set->commands[i], group) && !continues_subgroup(set, i))
            buffer_appendf(out, " %.*s", first_word_size(set->commands[i]), set->commands[i]->name);
}

/* The second words of the subgroup that begins with command number `first`. */
static void append_subgroup_words(struct buffer *out, const struct command_set *set, size_t first)
{
    for (size_t i = first; i == first || continues_subgroup(set, i); i++)
        buffer_append_string(out, strchr(set->commands[i]->name, ' '));
}

static void append_subgroup_cases(struct buffer *out, const struct command_set *set)
{
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        if (strchr(command->name, ' ') == NULL || continues_subgroup(set, i))
            continue;
        buffer_appendf(out, "    '%s %.*s') offers='", command->group, first_word_size(command), command->name);
        append_subgroup_words(out, set, i);
        buffer_append_string(out, "' ;;\n");
    }
}

/* Writes the branches of `case "$at" in` with the words that may follow. */
static void append_cases(struct buffer *out, const struct command_set *set)
{
    buffer_append_string(out, "    case \"$at\" in\n    '') offers='");
    for (size_t i = 0; i < set->group_count; i++)
        buffer_appendf(out, "%s%s", i > 0 ? " " : "", set->groups[i].name);
    append_command_words(out, set, NULL);
    append_flag_words(out, set->global_flags);
    buffer_append_string(out, "' ;;\n");
    for (size_t i = 0; i < set->group_count; i++) {
        buffer_appendf(out, "    '%s') offers='", set->groups[i].name);
        append_command_words(out, set, &set->groups[i]);
        buffer_append_string(out, "' ;;\n");
    }
    append_subgroup_cases(out, set);
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        buffer_appendf(out, "    '%s%s%s'|'%s%s%s '*) offers='", command->group != NULL ? command->group : "",
                       command->group != NULL ? " " : "", command->name, command->group != NULL ? command->group : "",
                       command->group != NULL ? " " : "", command->name);
        append_flag_words(out, command->flags);
        append_flag_words(out, set->global_flags);
        buffer_appendf(out, "'%s ;;\n",
                       strncmp(command->operands, "PROBLEM", 7) == 0    ? " names=problem"
                       : arguments_take_job_first(command)              ? " names=job"
                       : strncmp(command->operands, "HOST", 4) == 0     ? " names=host"
                       : strncmp(command->operands, "[CONTEXT", 8) == 0 ? " names=context"
                                                                        : "");
    }
    buffer_append_string(
        out, "    esac\n"
             "    [ -z \"$names\" ] || [ \"${current#-}\" != \"$current\" ] ||\n"
             "        offers=\"$offers $(chronosctl $names list -o name --request-timeout 1s 2>/dev/null)\"\n");
}

/* Writes a branch of `case "$at $previous" in` for each flag with choices. `command` NULL: the flags are global. */
static void append_choice_cases(struct buffer *out, const struct command *command, const struct flag *flags)
{
    char words[128] = "";
    if (command != NULL && command->group != NULL)
        (void)snprintf(words, sizeof words, "'%s %s'", command->group, command->name);
    else if (command != NULL)
        (void)snprintf(words, sizeof words, "'%s'", command->name);

    for (const struct flag *flag = flags; flag != NULL && flag->name != NULL; flag++) {
        auto_buffer struct buffer choices = {.limit = CHOICES_BYTES_MAX};
        choices_append(command, flag, &choices);
        if (choices.size == 0)
            continue;

        buffer_appendf(out, "    %s*' --%s'", words, flag->name);
        if (flag->letter != 0)
            buffer_appendf(out, "|%s*' -%c'", words, flag->letter);
        buffer_appendf(out, ") offers='%s' ;;\n", choices.data);
    }
}

/* Writes the branches that turn `job run` into `job trigger`, for each such verb that the parser accepts. */
static void append_verb_cases(struct buffer *out, const struct command_set *set, const struct group *group)
{
    static const char *const verbs[] = {"run", "show", "describe", "rm", "remove", "log", "suspend", "unpause"};
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
        const struct command *command = lookup_command(set, group, verbs[i]);
        const bool is_synonym = command != NULL && strcmp(command->name, verbs[i]) != 0;
        if (is_synonym && belongs(command, group))
            buffer_appendf(out, "        '%s %s') at='%s %s' ;;\n", group->name, verbs[i], group->name, command->name);
    }
}

/* Writes the loop that computes `at`, and the words that may follow. `words` and `cursor` are the shell's names for the
 * list of words, which starts at `first`, and for the index of the word at the cursor. */
static void append_walk(struct buffer *out, const struct command_set *set, const char *words, int first,
                        const char *cursor)
{
    buffer_appendf(out,
                   "    local i word at='' offers='' names='' current previous\n"
                   "    current=${%s[%s]} previous=${%s[%s-1]}\n"
                   "    for ((i = %d; i < %s; i++)); do\n"
                   "        word=${%s[i]}\n"
                   "        case \"$word\" in\n        ",
                   words, cursor, words, cursor, first, cursor, words);
    append_valued_of_all(out, set);
    buffer_append_string(
        out,
        ") ((i++)) ;;\n        -*) ;;\n        *) at=\"${at:+$at }$word\" ;;\n        esac\n        case \"$at\" in\n");
    for (size_t i = 0; i < set->group_count; i++)
        for (size_t k = 0;
             k < sizeof set->groups[i].aliases / sizeof *set->groups[i].aliases && set->groups[i].aliases[k] != NULL;
             k++)
            buffer_appendf(out, "        '%s') at='%s' ;;\n", set->groups[i].aliases[k], set->groups[i].name);
    append_verb_cases(out, set, lookup_group(set, "job"));
    /* The words after `help` are those of commands. */
    buffer_append_string(out, "        help) at='' ;;\n        esac\n    done\n");
    append_cases(out, set);
    buffer_append_string(out, "    case \"$previous\" in\n    ");
    buffer_append_string(out, "--context) offers=$(chronosctl context list -o name 2>/dev/null) ;;\n    ");
    buffer_append_string(
        out, "--host|--hosts) offers=$(chronosctl host list -o name --request-timeout 1s 2>/dev/null) ;;\n    ");
    buffer_append_string(out, "--executor) offers=$(" LIST_EXECUTORS ") ;;\n    ");
    append_valued_of_all(out, set);
    buffer_append_string(out, ") offers='' ;;\n    esac\n");

    buffer_append_string(out, "    case \"$at $previous\" in\n");
    for (size_t i = 0; i < set->command_count; i++)
        append_choice_cases(out, set->commands[i], set->commands[i]->flags);
    append_choice_cases(out, NULL, set->global_flags);
    buffer_append_string(out, "    esac\n");
}

static void append_bash(struct buffer *out, const struct command_set *set)
{
    buffer_append_string(
        out,
        "# Made by `chronosctl completion bash`: source it, or install it as bash-completion/completions/chronosctl.\n"
        "_chronosctl()\n{\n");
    append_walk(out, set, "COMP_WORDS", 1, "COMP_CWORD");
    buffer_append_string(
        out,
        "    COMPREPLY=()\n"
        "    while IFS= read -r word; do COMPREPLY+=(\"$word\"); done < <(compgen -W \"$offers\" -- \"$current\")\n"
        "}\n"
        "complete -o default -F _chronosctl chronosctl\n");
}

static void append_zsh(struct buffer *out, const struct command_set *set)
{
    buffer_append_string(
        out, "#compdef chronosctl\n"
             "# Made by `chronosctl completion zsh`: install it as _chronosctl in a folder of $fpath, or source it.\n"
             "_chronosctl()\n{\n");
    append_walk(out, set, "words", 2, "CURRENT");
    buffer_append_string(
        out,
        "    if [ -n \"$offers\" ]; then compadd -- ${=offers}; else _files; fi\n"
        "}\n"
        "if [ \"$funcstack[1]\" = _chronosctl ]; then _chronosctl \"$@\"; else compdef _chronosctl chronosctl; fi\n");
}

/* --- fish: one line for each word, with its description --- */

static void append_quoted(struct buffer *out, const char *text)
{
    buffer_append_char(out, '\'');
    for (; *text != '\0'; text++) {
        if (*text == '\'' || *text == '\\')
            buffer_append_char(out, '\\');
        buffer_append_char(out, *text);
    }
    buffer_append_char(out, '\'');
}

static void append_seen(struct buffer *out, const struct group *group)
{
    buffer_appendf(out, "__fish_seen_subcommand_from %s", group->name);
    for (size_t k = 0; k < sizeof group->aliases / sizeof *group->aliases && group->aliases[k] != NULL; k++)
        buffer_appendf(out, " %s", group->aliases[k]);
}

/* `group` and `command` NULL: flags that are valid everywhere. */
static void append_fish_flags(struct buffer *out, const struct group *group, const struct command *command,
                              const struct flag *flags)
{
    for (const struct flag *flag = flags; flag != NULL && flag->name != NULL; flag++) {
        buffer_append_string(out, "complete -c chronosctl");
        if (command != NULL) {
            buffer_append_string(out, " -n '");
            append_seen(out, group);
            for (const char *word = command->name; *word != '\0'; word += *word == ' ') {
                buffer_appendf(out, "; and __fish_seen_subcommand_from %.*s", (int)strcspn(word, " "), word);
                word += strcspn(word, " ");
            }
            buffer_append_char(out, '\'');
        }
        buffer_appendf(out, " -l %s", flag->name);
        if (flag->letter != 0)
            buffer_appendf(out, " -s %c", flag->letter);
        if (flag->value != NULL)
            buffer_append_string(out, strcmp(flag->value, "FILE") == 0 ? " -r -F" : " -x");
        auto_buffer struct buffer choices = {.limit = CHOICES_BYTES_MAX};
        choices_append(command, flag, &choices);
        if (choices.size > 0)
            buffer_appendf(out, " -a '%s'", choices.data);
        if (strcmp(flag->name, "executor") == 0)
            buffer_append_string(out, " -a '(" LIST_EXECUTORS ")'");
        if (strcmp(flag->name, "context") == 0)
            buffer_append_string(out, " -a '(chronosctl context list -o name 2>/dev/null)'");
        buffer_append_string(out, " -d ");
        append_quoted(out, flag->help);
        buffer_append_char(out, '\n');
    }
}

static void append_fish_subgroup(struct buffer *out, const struct command_set *set, const struct group *group,
                                 size_t first)
{
    buffer_append_string(out, "complete -c chronosctl -n '");
    append_seen(out, group);
    buffer_appendf(out, "; and __fish_seen_subcommand_from %.*s; and not __fish_seen_subcommand_from",
                   first_word_size(set->commands[first]), set->commands[first]->name);
    append_subgroup_words(out, set, first);
    buffer_append_string(out, "' -a '");
    append_subgroup_words(out, set, first);
    buffer_append_string(out, "'\n");
}

static void append_fish_group(struct buffer *out, const struct command_set *set, const struct group *group)
{
    buffer_appendf(out, "complete -c chronosctl -n __fish_use_subcommand -a %s -d ", group->name);
    append_quoted(out, group->summary);
    buffer_append_char(out, '\n');
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        if (!belongs(command, group))
            continue;
        if (!continues_subgroup(set, i)) {
            buffer_append_string(out, "complete -c chronosctl -n '");
            append_seen(out, group);
            buffer_append_string(out, "; and not __fish_seen_subcommand_from");
            append_command_words(out, set, group);
            buffer_appendf(out, "' -a %.*s -d ", first_word_size(command), command->name);
            append_quoted(out, command->summary);
            buffer_append_char(out, '\n');
        }
        if (strchr(command->name, ' ') != NULL && !continues_subgroup(set, i))
            append_fish_subgroup(out, set, group, i);
        append_fish_flags(out, group, command, command->flags);
    }
}

/* Completes the first word after `help`; the second one is completed like a command. */
static void append_fish_help(struct buffer *out, const struct command_set *set)
{
    buffer_append_string(
        out, "complete -c chronosctl -n '__fish_seen_subcommand_from help; and not __fish_seen_subcommand_from");
    for (size_t i = 0; i < set->group_count; i++)
        buffer_appendf(out, " %s", set->groups[i].name);
    buffer_append_string(out, "' -a '");
    for (size_t i = 0; i < set->group_count; i++)
        buffer_appendf(out, "%s ", set->groups[i].name);
    append_command_words(out, set, NULL);
    buffer_append_string(out, "'\n");
}

static void append_fish(struct buffer *out, const struct command_set *set)
{
    buffer_append_string(
        out,
        "# Made by `chronosctl completion fish`: source it, or install it as chronosctl.fish in vendor_completions.d.\n"
        "complete -c chronosctl -f\n");
    append_fish_flags(out, NULL, NULL, set->global_flags);
    for (size_t i = 0; i < set->group_count; i++)
        append_fish_group(out, set, &set->groups[i]);
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        if (command->group != NULL)
            continue;
        buffer_appendf(out, "complete -c chronosctl -n __fish_use_subcommand -a %s -d ", command->name);
        append_quoted(out, command->summary);
        buffer_append_char(out, '\n');
    }
    append_fish_help(out, set);
}

static int run_completion(struct invocation *invocation)
{
    static const struct {
        const char *name;
        void (*append)(struct buffer *out, const struct command_set *set);
    } shells[] = {{"bash", append_bash}, {"zsh", append_zsh}, {"fish", append_fish}};
    for (size_t i = 0; i < sizeof shells / sizeof *shells; i++)
        if (strcmp(invocation->arguments.operands[0], shells[i].name) == 0) {
            shells[i].append(&invocation->out, invocation->set);
            return EXIT_CODE_OK;
        }
    return complain_usage("completion: \"%s\" is not one of bash, zsh, fish", invocation->arguments.operands[0]);
}

/* --- flags and help --- */

const struct command command_completion = {
    .name = "completion",
    .operands = "SHELL",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_completion,
    .is_local = true,
    .summary = "Print a completion script for bash, zsh or fish",
    .examples = "source <(chronosctl completion bash)\n",
    .details = "The packages install these scripts.\n",
};
