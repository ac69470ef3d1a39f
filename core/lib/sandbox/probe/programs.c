/* Looks at the wrappers, the program and the script of one simple command. */
#include <stdio.h>

#include "lib/sandbox/probe/reading.h"

enum { CALLS_MAX = 16 }; /* of one command */

static void follow_shell(const struct reading *r, const struct script_call *call)
{
    if (call->options.is_unknown || (call->file != NULL && !probe_is_literal(call->file)))
        probe_give_up(r, "the check cannot tell which script the interpreter gets");
    else if (call->text != NULL)
        probe_follow_inline_text(r, call);
    else if (call->file != NULL)
        probe_look_at_file(r, "shell_script", call->file, true);
}

struct interpreter {
    const char *names;
    const char *switches; /* letters of options that may come before the script, and change nothing about it */
    const char *instead;  /* options that replace the script */
    const char *function; /* of the probe, for the script */
};

static const struct interpreter *find_interpreter(const char *program)
{
    static const struct interpreter interpreters[] = {
        {" zsh ksh ", "euxv", " -s ", "shell_script"}, {" python ", "uBOEIs", " - -c -m ", "script"},
        {" perl ruby ", "w", " -e ", "script"},        {" php ", "qf", " -r ", "script"},
        {" Rscript ", "", " -e ", "script"},           {" node nodejs ", "", " -e inspect ", "node_script"},
    };
    char name[COMMAND_WORD_SIZE];
    size_t size = (size_t)snprintf(name, sizeof name, "%s", command_base_name(program));
    while (size > 1 && strchr("0123456789.", name[size - 1]) != NULL)
        name[--size] = '\0';

    for (size_t i = 0; i < sizeof interpreters / sizeof *interpreters; i++)
        if (command_is_among(name, interpreters[i].names))
            return &interpreters[i];
    return NULL;
}

static bool is_switch(const struct script_token *word, const char *letters)
{
    if (word->is_cut || word->value[0] != '-')
        return false;
    return word->value[1] != '\0' && word->value[1 + strspn(word->value + 1, letters)] == '\0';
}

static void look_at_script(const struct reading *r, const struct script_call *call)
{
    if (command_is_among(call->name, PROBE_SHELLS)) {
        follow_shell(r, call);
        return;
    }

    const struct interpreter *interpreter = find_interpreter(call->name);
    if (interpreter == NULL) {
        if (call->wrapping.wrapper == NULL)
            probe_look_at_arguments(r, call);
        return;
    }

    const struct script_token *argument = script_next_word(call->command, call->program);
    while (argument != NULL && is_switch(argument, interpreter->switches))
        argument = script_next_word(call->command, argument);
    if (argument != NULL && strcmp(argument->value, "-m") == 0)
        probe_note_unchecked(r, "the check found the interpreter, but did not look for the module after -m");
    if (argument == NULL || command_is_among(argument->value, interpreter->instead))
        return;

    const bool is_option = argument->value[0] == '-' || argument->value[0] == '+';
    if (is_option || !probe_is_literal(argument))
        probe_give_up(r, "the check cannot tell which script the interpreter gets");
    else
        probe_look_at_file(r, interpreter->function, argument, true);
}

/* An unquoted variable may be empty or have several words, which moves the program to another position. */
static bool may_shift_words(const struct script_token *word)
{
    const bool has_fixed_part = word->value[0] != '\0' && word->value[0] != '-';
    return word->is_cut && !has_fixed_part && word->begin[0] != '"';
}

/* False: the check cannot tell which program this is. */
static bool look_at_program(const struct reading *r, const struct script_call *call)
{
    const struct script_token *program = call->program;
    if ((r->traits & WRAPPER_UNKNOWN) != 0) {
        probe_give_up(r, "the check cannot tell which program a wrapper starts");
        return false;
    }
    if (!probe_is_literal(program) || program->value[0] == '-') {
        probe_give_up(r, "the name of a program is known only when the command runs");
        return false;
    }

    const bool is_part_of_shell = command_is_among(program->value, PROBE_BUILT_IN) ||
                                  (wrapping_begin(program->value).traits & WRAPPER_BUILT_IN) != 0;
    if (!is_part_of_shell && (r->traits & WRAPPER_HAS_APPLETS) == 0)
        probe_look_at_file(r, "program", program, true);
    look_at_script(r, call);
    return true;
}

/* ./bin/command may be a program of the job that only has the name of a wrapper. */
static bool is_of_system(const char *path)
{
    if (strchr(path, '/') == NULL || begins_with(path, "/usr/"))
        return true;
    return begins_with(path, "/bin/") || begins_with(path, "/sbin/");
}

static void enter_wrapper(struct reading *r, const struct script_call *call)
{
    const unsigned traits = call->wrapping.traits;
    r->traits = (r->traits & ~(unsigned)WRAPPER_HAS_APPLETS) | traits;
    r->has_other_path |= (traits & WRAPPER_HAS_APPLETS) != 0; /* an applet may prefer other applets */
    if ((traits & WRAPPER_LOCKS) != 0 && call->operand != NULL)
        r->lock_file = call->operand->value;
    if (call->text != NULL && script_next_word(call->command, call->text) != NULL)
        r->traits |= WRAPPER_MOVES; /* su also takes --login after the script */

    if ((traits & WRAPPER_REPEATS) != 0)
        probe_note_unchecked(r, "the check did not look at the files that xargs reads or passes on");
    if ((traits & (WRAPPER_MOVES | WRAPPER_CHANGES_USER)) == WRAPPER_MOVES)
        probe_note_unchecked(r, "the check did not look at the directory or the variables that a wrapper sets");

    if (!is_of_system(call->program->value))
        r->traits |= WRAPPER_UNKNOWN;
    for (const struct script_token *word = call->program + 1; word < call->end; word++)
        if (word->kind == WORD_PLAIN && may_shift_words(word))
            r->traits |= WRAPPER_UNKNOWN;
}

void probe_follow_calls(struct reading r, const struct script_command *command)
{
    int count = 0;
    SCRIPT_EACH_CALL(call, command) {
        if (++count > CALLS_MAX)
            r.traits |= WRAPPER_UNKNOWN;
        if (!look_at_program(&r, &call))
            return;
        if (call.wrapping.wrapper == NULL)
            return;

        enter_wrapper(&r, &call);
        if (call.text != NULL) {
            probe_follow_inline_text(&r, &call);
            return;
        }
    }
    if ((r.traits & WRAPPER_UNKNOWN) != 0)
        probe_give_up(&r, "the check cannot tell which program a wrapper starts");
}
