#include "ctl/arguments/arguments.h"

#include <assert.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>

#include "ctl/arguments/lookup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/messages/cause.h"

/* Parses the words twice: first to find the command, then, knowing its flags, all of them. */
struct scan {
    const struct command_set *set;
    int argc;
    char **argv;
    const struct group *group;
    const struct command *command;
    const struct command *subgroup;        /* its first command, if a word has named one */
    int group_at, subgroup_at, command_at; /* positions of the words that name them; 0: not found */
    bool wants_help;                       /* a request for help came before the command was complete */
};

static bool is_flag(const char *word)
{
    return word[0] == '-' && word[1] != '\0';
}

static bool is_help(const char *word)
{
    return strcmp(word, "-h") == 0 || strcmp(word, "--help") == 0;
}

/* True if `word` is "--name" or "--name=value". *ret_value: the text after "=". */
static bool name_matches(const char *name, const char *word, const char **ret_value)
{
    size_t size = strlen(name);
    if (word[1] != '-' || strncmp(word + 2, name, size) != 0 || (word[2 + size] != '\0' && word[2 + size] != '='))
        return false;
    *ret_value = word[2 + size] == '=' ? word + 2 + size + 1 : NULL;
    return true;
}

/* The same for a flag that may have a letter: "-n", "-nvalue", "-n=value". */
static bool flag_matches(const struct flag *flag, const char *word, const char **ret_value)
{
    *ret_value = NULL;
    if (word[1] == '-')
        return name_matches(flag->name, word, ret_value);
    if (flag->letter == 0 || word[1] != flag->letter || (flag->kind == FLAG_SWITCH && word[2] != '\0'))
        return false;
    if (word[2] != '\0')
        *ret_value = word + 2 + (word[2] == '=');
    return true;
}

static const struct flag *flag_named(const struct flag *table, const char *name)
{
    while (strcmp(table->name, name) != 0)
        table++;
    return table;
}

/* The usual guesses for flags. NULL: the word is none for this command. */
static const struct flag *guessed_flag(const struct command *command, const char *word, const char **ret_value)
{
    if (name_matches("expires", word, ret_value))
        return arguments_flag(command, "expires-in");

    const bool is_list = command->group != NULL && strcmp(command->name, "list") == 0;
    if (!is_list || strcmp(word, "--failed") != 0)
        return NULL;

    *ret_value = "failed,timeout,lost";
    return arguments_flag(command, strcmp(command->group, "run") == 0 ? "status" : "last-status");
}

/* `command` NULL: among the global flags. */
static const struct flag *flag_in(const struct command_set *set, const struct command *command, const char *word,
                                  const char **ret_value)
{
    const struct flag *table = command != NULL ? command->flags : set->global_flags;
    for (const struct flag *flag = table; flag != NULL && flag->name != NULL; flag++)
        if (flag_matches(flag, word, ret_value))
            return flag;
    return command != NULL ? guessed_flag(command, word, ret_value) : NULL;
}

const struct flag *arguments_flag(const struct command *command, const char *name)
{
    for (const struct flag *flag = command->flags; flag != NULL && flag->name != NULL; flag++)
        if (strcmp(flag->name, name) == 0)
            return flag;
    return NULL;
}

static enum status unknown_flag(const struct scan *scan, const char *word, struct error *err)
{
    char name[NEAREST_FLAG_SIZE];
    size_t size = strcspn(word, "=");
    char given[CAUSE_NAME_SIZE];
    (void)snprintf(given, sizeof given, "%.*s", (int)size, word);
    const char *near =
        size < sizeof name && word[1] == '-' ? lookup_nearest_flag(scan->set, scan->command, word, size, name) : NULL;
    const char *of = scan->command != NULL ? scan->command->name : "";
    const char *group = scan->command != NULL && scan->command->group != NULL ? scan->command->group : "";
    const bool is_about_jobs = strcmp(group, "job") == 0 || strcmp(group, "run") == 0;
    const struct synonym *hint = synonym_next(SYNONYM_FLAG_HINT, of, word[1] == '-' ? given + 2 : given, NULL);
    if (hint != NULL && is_about_jobs)
        return error_set_cause(err, STATUS_INVALID, "unknown_flag", SUBJECT("flag", given), "unknown flag %s; %s",
                               given, hint->meant);
    const bool is_job_edit = strcmp(group, "job") == 0 && strcmp(of, "edit") == 0;
    if (near == NULL && is_job_edit)
        return error_set_cause(
            err, STATUS_INVALID, "unknown_flag", SUBJECT("flag", given),
            "unknown flag %s; job edit opens an editor; to set a field with a flag, use %s job update", given,
            scan->set->program);
    if (near == NULL && scan->command != NULL && strstr(scan->command->operands, " -- ") != NULL)
        return error_set_cause(err, STATUS_INVALID, "unknown_flag", SUBJECT("flag", given),
                               "unknown flag %.*s; write -- before the command: %s %s %s %s", (int)size, word,
                               scan->set->program, group, of, scan->command->operands);
    if (near != NULL)
        return error_set_cause(err, STATUS_INVALID, "unknown_flag", SUBJECT("flag", given),
                               "unknown flag %.*s; did you mean %s?", (int)size, word, near);
    return error_set_cause(err, STATUS_INVALID, "unknown_flag", SUBJECT("flag", given),
                           "unknown flag %.*s; see %s %s%s%s%s--help", (int)size, word, scan->set->program, group,
                           *group ? " " : "", of, *of ? " " : "");
}

/* --- first pass: which command --- */

static bool takes_next_word(const struct flag *flag, const char *value)
{
    return flag->kind != FLAG_SWITCH && value == NULL;
}

/* A flag came before the command is known: is the next word its value? All commands that are still possible must
 * agree. */
static enum status skip_early_flag(const struct scan *scan, const char *word, bool *ret_skip, struct error *err)
{
    const char *value;
    const struct flag *flag = flag_in(scan->set, NULL, word, &value);
    int yes = 0, no = 0;
    if (flag != NULL) {
        *ret_skip = takes_next_word(flag, value);
        return STATUS_OK;
    }
    for (size_t i = 0; i < scan->set->command_count; i++) {
        const struct command *command = scan->set->commands[i];
        if (scan->group != NULL && (command->group == NULL || strcmp(command->group, scan->group->name) != 0))
            continue;
        flag = flag_in(scan->set, command, word, &value);
        if (flag != NULL)
            *(takes_next_word(flag, value) ? &yes : &no) += 1;
    }
    if (yes > 0 && no > 0)
        return error_set(err, STATUS_INVALID, "%s has different meanings: write it after the command", word);

    /* Otherwise the value of a mistaken global flag would be reported as an unknown command. */
    char near[NEAREST_FLAG_SIZE];
    const bool is_unknown = yes + no == 0 && word[1] == '-' && scan->group == NULL;
    if (is_unknown && lookup_nearest_flag(scan->set, NULL, word, strlen(word), near) != NULL)
        return unknown_flag(scan, word, err);

    *ret_skip = yes > 0;
    return STATUS_OK;
}

static enum status take_command_word(struct scan *scan, int at, struct error *err)
{
    const char *word = scan->argv[at];
    if (scan->group == NULL) {
        scan->group = lookup_group(scan->set, word);
        scan->command = scan->group == NULL ? lookup_command(scan->set, NULL, word) : NULL;
        if (scan->group == NULL && scan->command == NULL)
            return lookup_unknown(scan->set, NULL, word, err);
        scan->group_at = at;
        return STATUS_OK;
    }
    if (scan->subgroup == NULL && (scan->subgroup = lookup_subgroup(scan->set, scan->group, word)) != NULL) {
        scan->subgroup_at = at;
        return STATUS_OK;
    }
    scan->command_at = at;
    if (scan->subgroup != NULL)
        return lookup_in_subgroup(scan->set, scan->subgroup, word, &scan->command, err);
    scan->command = lookup_command(scan->set, scan->group, word);
    return scan->command != NULL ? STATUS_OK : lookup_unknown(scan->set, scan->group, word, err);
}

static enum status find_command(struct scan *scan, struct error *err)
{
    enum status status = STATUS_OK;
    for (int i = 1; i < scan->argc && scan->command == NULL && status == STATUS_OK; i++) {
        const char *word = scan->argv[i];
        bool skip = false;
        if (is_help(word))
            scan->wants_help = true;
        else if (strcmp(word, "--") == 0)
            break;
        else if (is_flag(word))
            status = skip_early_flag(scan, word, &skip, err);
        else
            status = take_command_word(scan, i, err);
        i += skip;
    }
    return status;
}

/* --- second pass: flags and operands --- */

static enum status check_value(const struct flag *flag, const char *value, struct error *err)
{
    int64_t duration_ms;
    if (flag->kind == FLAG_SWITCH && value != NULL && strcmp(value, "true") != 0 && strcmp(value, "false") != 0)
        return error_set(err, STATUS_INVALID, "--%s takes no value, or =true or =false, and not \"%s\"", flag->name,
                         value);
    if (flag->value != NULL && *value == '\0' && strcmp(flag->value, "FILE") == 0)
        return error_set(err, STATUS_INVALID, "--%s needs the name of a file, and was given an empty one", flag->name);
    if (flag->kind == FLAG_NUMBER) {
        size_t digits = strspn(value, "0123456789");
        if (digits == 0 || digits > 9 || value[digits] != '\0' || strtol(value, NULL, 10) < 1)
            return error_set(err, STATUS_INVALID, "--%s: \"%s\" is not a number from 1 to 999999999", flag->name,
                             value);
    }
    if (flag->kind == FLAG_DECIMAL &&
        (value[0] < '0' || value[0] > '9' || value[strspn(value, "0123456789.")] != '\0' ||
         strchr(value, '.') != strrchr(value, '.')))
        return error_set(err, STATUS_INVALID, "--%s: \"%s\" is not a number such as 2 or 1.5", flag->name, value);
    if (flag->kind == FLAG_DURATION && duration_parse(value, strlen(value), &duration_ms, err) != STATUS_OK)
        return error_wrap(err, "--%s", flag->name);
    return STATUS_OK;
}

/* In "--name --schedule ..." the user forgot the value; no job is called "--schedule". */
static bool looks_like_flag(const struct scan *scan, const char *word)
{
    const char *value;
    return word[0] == '-' && word[1] == '-' &&
           (flag_in(scan->set, scan->command, word, &value) != NULL || flag_in(scan->set, NULL, word, &value) != NULL);
}

static enum status missing_value(const struct flag *flag, const char *found, struct error *err)
{
    if (found == NULL)
        return error_set(err, STATUS_INVALID, "--%s needs a value: --%s %s", flag->name, flag->name, flag->value);
    return error_set(err, STATUS_INVALID, "--%s needs a value (if it is \"%s\", write --%s=%s)", flag->name, found,
                     flag->name, found);
}

static const struct flag job_operand = {"job", 'j', FLAG_TEXT, "JOB", NULL};

bool arguments_take_job_first(const struct command *command)
{
    const char *first = command->operands + (command->operands[0] == '[');
    return strncmp(first, "JOB", 3) == 0 || strncmp(first, "RUN", 3) == 0 || strncmp(first, "ROUND", 5) == 0 ||
           strncmp(first, "PROBLEM", 7) == 0;
}

static const struct flag *find_flag(const struct scan *scan, int at, const char **ret_value)
{
    const char *word = scan->argv[at];
    int command_at = scan->command_at > 0 ? scan->command_at : scan->group_at;
    const struct flag *own = flag_in(scan->set, scan->command, word, ret_value);
    if (own != NULL && at > command_at)
        return own;
    const struct flag *global = flag_in(scan->set, NULL, word, ret_value);
    return global != NULL ? global : flag_in(scan->set, scan->command, word, ret_value);
}

static enum status take_flag(const struct scan *scan, int *at, struct arguments *arguments, struct error *err)
{
    const char *value, *word = scan->argv[*at];
    const struct flag *flag = find_flag(scan, *at, &value);
    if (flag == NULL && arguments_take_job_first(scan->command) && flag_matches(&job_operand, word, &value))
        flag = &job_operand;
    if (flag == NULL)
        return unknown_flag(scan, word, err);
    if (takes_next_word(flag, value)) {
        value = *at + 1 < scan->argc ? scan->argv[*at + 1] : NULL;
        if (value == NULL || looks_like_flag(scan, value))
            return missing_value(flag, value, err);
        (*at)++;
    }
    if (check_value(flag, value, err) != STATUS_OK)
        return err->code;
    if (flag != &job_operand) {
        arguments->given[arguments->given_count++] = (struct given_flag){flag, value};
        return STATUS_OK;
    }
    memmove(arguments->operands + 1, arguments->operands, arguments->operand_count++ * sizeof *arguments->operands);
    arguments->operands[0] = value;
    return STATUS_OK;
}

static enum status take_words(const struct scan *scan, struct arguments *arguments, struct error *err)
{
    bool flags_ended = false;
    enum status status = STATUS_OK;
    for (int i = 1; i < scan->argc && status == STATUS_OK; i++) {
        const char *word = scan->argv[i];
        if (i == scan->group_at || i == scan->subgroup_at || i == scan->command_at)
            continue;
        if (!flags_ended && strcmp(word, "--") == 0) {
            flags_ended = true;
        } else if (!flags_ended && is_help(word)) {
            arguments->wants_help = true;
        } else if (!flags_ended && is_flag(word)) {
            status = take_flag(scan, &i, arguments, err);
        } else {
            arguments->operands[arguments->operand_count++] = word;
            arguments->literal_count += flags_ended;
        }
    }
    return status;
}

static enum status check_operands(const struct scan *scan, const struct arguments *arguments, struct error *err)
{
    const struct command *command = scan->command;
    const char *group = command->group != NULL ? command->group : "";
    const char *space = *group ? " " : "";
    if (arguments->operand_count > 0 && strcmp(command->name, "export") == 0)
        return error_set(
            err, STATUS_INVALID,
            "unexpected argument \"%s\"; usage: %s job export %s; for one job, use `%s job get %s -o yaml`",
            arguments->operands[0], scan->set->program, command->operands, scan->set->program,
            strpbrk(arguments->operands[0], "./ ") == NULL ? arguments->operands[0] : "JOB");
    if (arguments->operand_count > command->operands_max)
        return error_set(err, STATUS_INVALID, "unexpected argument \"%s\"; usage: %s %s%s%s%s%s",
                         arguments->operands[command->operands_max], scan->set->program, group, space, command->name,
                         *command->operands ? " " : "", command->operands);
    if (arguments->operand_count < command->operands_min)
        return error_set(err, STATUS_INVALID, "%s%s%s needs %s: %s %s%s%s %s", group, space, command->name,
                         command->operands, scan->set->program, group, space, command->name, command->operands);
    return STATUS_OK;
}

/* There is no command: did the user ask for help or the version? */
static enum status without_command(const struct scan *scan, struct arguments *arguments, struct error *err)
{
    const char *value;
    for (int i = 1; i < scan->argc && scan->group == NULL; i++) {
        if (strcmp(scan->argv[i], "--version") == 0)
            arguments->wants_version = true;
        else if (is_flag(scan->argv[i]) && !is_help(scan->argv[i]) &&
                 flag_in(scan->set, NULL, scan->argv[i], &value) == NULL)
            return unknown_flag(scan, scan->argv[i], err);
    }
    if (arguments->wants_version || arguments->wants_help)
        return STATUS_OK;
    if (scan->subgroup != NULL)
        return lookup_in_subgroup(scan->set, scan->subgroup, NULL, &arguments->command, err);
    if (scan->group != NULL)
        return error_set(err, STATUS_INVALID, "%s needs a command; see %s %s --help", scan->group->name,
                         scan->set->program, scan->group->name);
    return error_set(err, STATUS_INVALID, "a command is missing; see %s --help", scan->set->program);
}

enum status arguments_parse(const struct command_set *set, int argc, char **argv, struct arguments *ret,
                            struct error *err)
{
    struct scan scan = {.set = set, .argc = argc, .argv = argv};
    struct arguments arguments = {.command = NULL};
    if (argc > ARGUMENTS_MAX)
        return error_set(err, STATUS_TOO_LARGE, "more than %d words", ARGUMENTS_MAX);
    if (find_command(&scan, err) != STATUS_OK)
        return err->code;
    arguments.command = scan.command;
    arguments.group = scan.group;
    arguments.group_word = scan.group_at > 0 ? argv[scan.group_at] : "";
    arguments.command_word = scan.command_at > 0 ? argv[scan.command_at] : "";
    arguments.wants_help = scan.wants_help;
    arguments.given = calloc((size_t)argc + ARGUMENTS_ADDED_MAX, sizeof *arguments.given);
    arguments.operands = calloc((size_t)argc + 1, sizeof *arguments.operands);
    enum status status = arguments.given == NULL || arguments.operands == NULL ? error_no_memory(err)
                         : scan.command == NULL                                ? without_command(&scan, &arguments, err)
                                                                               : take_words(&scan, &arguments, err);
    if (status == STATUS_OK && scan.command != NULL && scan.command->operands_max == 0 &&
        arguments.operand_count == 1 && arguments_flag(scan.command, "job") != NULL &&
        !arguments_has(&arguments, "job"))
        arguments_take_operands(&arguments, "job");
    if (status == STATUS_OK && scan.command != NULL && !arguments.wants_help)
        status = check_operands(&scan, &arguments, err);
    if (status == STATUS_OK)
        *ret = arguments;
    else
        arguments_deinit(&arguments);
    return status;
}

void arguments_deinit(struct arguments *arguments)
{
    free(arguments->given);
    free(arguments->operands);
    *arguments = (struct arguments){.command = NULL};
}

/* --- values of the flags --- */

static const struct given_flag *last_given(const struct arguments *arguments, const char *name)
{
    for (size_t i = arguments->given_count; i-- > 0;)
        if (strcmp(arguments->given[i].flag->name, name) == 0)
            return &arguments->given[i];
    return NULL;
}

void arguments_add(const struct command_set *set, struct arguments *arguments, const char *name, const char *value)
{
    const struct flag *flag = set->global_flags;
    while (flag->name != NULL && strcmp(flag->name, name) != 0)
        flag++;
    if (flag->name == NULL)
        flag = arguments->command != NULL ? arguments_flag(arguments->command, name) : NULL;

    if (flag != NULL && last_given(arguments, name) == NULL)
        arguments->given[arguments->given_count++] = (struct given_flag){flag, value};
}

/* `given` has an element for every word. */
void arguments_take_operands(struct arguments *arguments, const char *name)
{
    const struct flag *flag = flag_named(arguments->command->flags, name);
    for (size_t i = 0; i < arguments->operand_count; i++)
        arguments->given[arguments->given_count++] = (struct given_flag){flag, arguments->operands[i]};
    arguments->operand_count = 0;
}

bool arguments_has(const struct arguments *arguments, const char *name)
{
    return last_given(arguments, name) != NULL;
}

const char *arguments_text(const struct arguments *arguments, const char *name)
{
    const struct given_flag *given = last_given(arguments, name);
    return given != NULL ? given->value : NULL;
}

int64_t arguments_number(const struct arguments *arguments, const char *name, int64_t otherwise)
{
    const char *text = arguments_text(arguments, name);
    return text != NULL ? strtol(text, NULL, 10) : otherwise; /* the parser has checked it */
}

double arguments_decimal(const struct arguments *arguments, const char *name, double otherwise)
{
    const char *text = arguments_text(arguments, name);
    return text != NULL ? strtod(text, NULL) : otherwise; /* the parser has checked it */
}

int64_t arguments_duration(const struct arguments *arguments, const char *name, int64_t otherwise_ms)
{
    const char *text = arguments_text(arguments, name);
    struct error err;
    int64_t ms = otherwise_ms;
    if (text != NULL && duration_parse(text, strlen(text), &ms, &err) != STATUS_OK)
        assert(!"checked when it was read");
    return ms;
}

bool arguments_switch(const struct arguments *arguments, const char *name, bool otherwise)
{
    const struct given_flag *given = last_given(arguments, name);
    if (given == NULL)
        return otherwise;
    return given->value == NULL || strcmp(given->value, "true") == 0;
}

const char *arguments_next(const struct arguments *arguments, const char *name, size_t *cursor)
{
    while (*cursor < arguments->given_count) {
        const struct given_flag *given = &arguments->given[(*cursor)++];
        if (strcmp(given->flag->name, name) == 0)
            return given->value;
    }
    return NULL;
}
