#include "ctl/arguments/lookup.h"

#include <stdio.h>
#include <string.h>

enum { WORDS_MAX = 192 };

/* A NULL-terminated list for synonym_find_misspelt. */
struct words {
    const char *list[WORDS_MAX + 1];
    size_t count;
};

static void add_word(struct words *words, const char *word)
{
    if (words->count < WORDS_MAX)
        words->list[words->count++] = word;
}

const struct group *lookup_group(const struct command_set *set, const char *word)
{
    for (size_t i = 0; i < set->group_count; i++) {
        const struct group *group = &set->groups[i];
        if (strcmp(group->name, word) == 0)
            return group;
        for (size_t k = 0; k < sizeof group->aliases / sizeof *group->aliases && group->aliases[k] != NULL; k++)
            if (strcmp(group->aliases[k], word) == 0)
                return group;
    }
    return NULL;
}

static bool is_of_group(const struct command *command, const struct group *group)
{
    if (group == NULL || command->group == NULL)
        return group == NULL && command->group == NULL;
    return strcmp(command->group, group->name) == 0;
}

static const struct command *find_command(const struct command_set *set, const struct group *group, const char *word)
{
    for (size_t i = 0; i < set->command_count; i++)
        if (is_of_group(set->commands[i], group) && strcmp(set->commands[i]->name, word) == 0)
            return set->commands[i];
    return NULL;
}

/* A verb with a certain meaning works in each group that has the command. guess.c has the other guesses. */
static const struct command *find_guessed(const struct command_set *set, const struct group *group, const char *word)
{
    const bool asks_for_runs = strcmp(word, "runs") == 0;
    if (asks_for_runs && strcmp(group->name, "job") == 0)
        return find_command(set, lookup_group(set, "run"), "list");

    const struct command *command = NULL;
    for (const struct synonym *row = synonym_next(SYNONYM_VERB, "", word, NULL); row != NULL && command == NULL;
         row = synonym_next(SYNONYM_VERB, "", word, row))
        command = find_command(set, group, row->meant);
    return command;
}

const struct command *lookup_command(const struct command_set *set, const struct group *group, const char *word)
{
    const struct command *command = find_command(set, group, word);
    if (command != NULL || group == NULL)
        return command;
    return find_guessed(set, group, word);
}

/* --- subgroups --- */

const struct command *lookup_subgroup(const struct command_set *set, const struct group *group, const char *word)
{
    for (size_t i = 0; i < set->command_count; i++) {
        const char *name = set->commands[i]->name;
        const size_t size = strcspn(name, " ");
        if (is_of_group(set->commands[i], group) && name[size] == ' ' && strncmp(name, word, size) == 0 &&
            (word[size] == '\0' || strcmp(word + size, "s") == 0))
            return set->commands[i];
    }
    return NULL;
}

enum status lookup_in_subgroup(const struct command_set *set, const struct command *first, const char *word,
                               const struct command **ret, struct error *err)
{
    const struct group *group = lookup_group(set, first->group);
    const size_t size = strcspn(first->name, " ");
    char names[WORDS_MAX] = "";
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        if (!is_of_group(command, group) || strncmp(command->name, first->name, size + 1) != 0)
            continue;
        if (word != NULL && synonym_means(SYNONYM_VERB, word, command->name + size + 1)) {
            *ret = command;
            return STATUS_OK;
        }
        const size_t used = strlen(names);
        (void)snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "", command->name + size + 1);
    }
    if (word == NULL)
        return error_set(err, STATUS_INVALID, "%s %.*s needs a command: %s", first->group, (int)size, first->name,
                         names);

    char subgroup[WORDS_MAX];
    (void)snprintf(subgroup, sizeof subgroup, "%.*s", (int)size, first->name);
    const struct synonym *hint = synonym_next(SYNONYM_COMMAND_HINT, subgroup, word, NULL);
    if (hint != NULL)
        return error_set(err, STATUS_INVALID, "unknown command \"%s\"; did you mean %s?", word, hint->meant);
    return error_set(err, STATUS_INVALID, "unknown command \"%s\"; %s %.*s has: %s", word, first->group, (int)size,
                     first->name, names);
}

/* --- unknown words --- */

/* The name of another command is no typo: "list" does not mean "host", and "rename" does not mean "create". */
static bool is_name_of_command(const struct command_set *set, const char *word)
{
    for (size_t i = 0; i < set->command_count; i++)
        if (strcmp(set->commands[i]->name, word) == 0)
            return true;
    return false;
}

const char *lookup_misspelt(const struct command_set *set, const struct group *group, const char *word)
{
    struct words words = {.count = 0};
    for (size_t i = 0; i < set->command_count; i++)
        if (is_of_group(set->commands[i], group))
            add_word(&words, set->commands[i]->name);
    for (size_t i = 0; i < set->group_count && group == NULL; i++)
        add_word(&words, set->groups[i].name);
    return is_name_of_command(set, word) ? NULL : synonym_find_misspelt(word, words.list);
}

enum status lookup_unknown(const struct command_set *set, const struct group *group, const char *word,
                           struct error *err)
{
    const char *name = group != NULL ? group->name : "", *space = group != NULL ? " " : "";
    const struct group *other = lookup_group(set, word);
    if (other != NULL) /* "job lock" */
        return error_set(err, STATUS_INVALID, "unknown command \"%s %s\"; see %s %s --help", name, word, set->program,
                         other->name);

    const char *near = lookup_misspelt(set, group, word);
    if (near == NULL && group == NULL)
        near = lookup_misspelt(set, lookup_group(set, "job"), word); /* These verbs also work alone. */
    if (near != NULL)
        return error_set(err, STATUS_INVALID, "unknown command \"%s\"; did you mean \"%s\"?", word, near);
    return error_set(err, STATUS_INVALID, "unknown command \"%s\"; see %s %s%s--help", word, set->program, name, space);
}

/* --- flags --- */

/* `text` is "name" or "name=value". */
static const struct flag *find_flag(const struct flag *table, const char *text)
{
    const size_t size = strcspn(text, "=");
    for (const struct flag *flag = table; flag != NULL && flag->name != NULL; flag++)
        if (strlen(flag->name) == size && strncmp(flag->name, text, size) == 0)
            return flag;
    return NULL;
}

const struct flag *lookup_global_flag(const struct command_set *set, const char *word)
{
    if (word[0] != '-' || word[1] == '\0')
        return NULL;
    if (word[1] == '-')
        return find_flag(set->global_flags, word + 2);

    for (const struct flag *flag = set->global_flags; flag->name != NULL; flag++)
        if (flag->letter == word[1])
            return flag;
    return NULL;
}

const char *lookup_meant_flag(const struct command_set *set, const struct command *command, enum synonym_kind kind,
                              const char *name)
{
    const char *place = command != NULL ? command->name : "";
    const struct flag *own = command != NULL ? command->flags : NULL;
    const bool takes_job = command != NULL && arguments_take_job_first(command);
    for (const struct synonym *row = synonym_next(kind, place, name, NULL); row != NULL;
         row = synonym_next(kind, place, name, row)) {
        const bool is_operand = takes_job && strcmp(row->meant, "job") == 0;
        if (is_operand || row->meant[0] == '\0')
            return row->meant;
        if (find_flag(own, row->meant) != NULL || find_flag(set->global_flags, row->meant) != NULL)
            return row->meant;
    }
    return NULL;
}

const char *lookup_nearest_flag(const struct command_set *set, const struct command *command, const char *word,
                                size_t size, char out[NEAREST_FLAG_SIZE])
{
    struct words words = {.count = 0};
    char name[NEAREST_FLAG_SIZE];
    if (size < 2 || size - 2 >= sizeof name)
        return NULL;
    (void)snprintf(name, sizeof name, "%.*s", (int)(size - 2), word + 2);
    for (const struct flag *flag = command != NULL ? command->flags : NULL; flag != NULL && flag->name != NULL; flag++)
        add_word(&words, flag->name);
    for (const struct flag *flag = set->global_flags; flag->name != NULL; flag++)
        add_word(&words, flag->name);
    const char *near = lookup_meant_flag(set, command, SYNONYM_SETTING_HINT, name);
    if (near == NULL)
        near = synonym_find_misspelt(name, words.list);
    if (near == NULL)
        return NULL;
    (void)snprintf(out, NEAREST_FLAG_SIZE, "--%s", near);
    return out;
}
