/* Divides the arguments of OpenSSH's client into options, the destination and the remote command. */
#include "lib/shell/ssh.h"

#include <string.h>

#include "lib/shell/calls.h"

enum { TERMINAL_FORCED = 2, NESTING_MAX = 2 };

/* `letters` follow a "-". The first option with a value takes the rest of them, or else the next argument. */
static void take_options(struct ssh_arguments *arguments, const char *letters)
{
    static const char with_value[] = "BbcDEeFIiJLlmOoPpQRSWw";
    for (; *letters != '\0'; letters++) {
        arguments->terminal_count += *letters == 't';
        if (strchr(with_value, *letters) != NULL) {
            arguments->awaits_value = letters[1] == '\0';
            return;
        }
    }
}

bool ssh_take_argument(struct ssh_arguments *arguments, const char *argument)
{
    if (arguments->has_command)
        return true;

    if (arguments->awaits_value)
        arguments->awaits_value = false;
    else if (argument[0] == '-')
        take_options(arguments, argument + 1); /* Options may also follow the destination. */
    else if (!arguments->has_destination)
        arguments->has_destination = true;
    else
        arguments->has_command = true;
    return arguments->has_command;
}

bool ssh_leaves_command(const struct ssh_arguments *arguments)
{
    return arguments->has_destination && arguments->terminal_count < TERMINAL_FORCED;
}

const struct script_token *ssh_find_remote_command(const struct script_command *command, struct ssh_arguments *ret)
{
    *ret = (struct ssh_arguments){.has_destination = false};
    if (!script_command_is(command, " ssh "))
        return NULL;

    for (const struct script_token *word = script_next_word(command, command->program); word != NULL;
         word = script_next_word(command, word)) {
        /* The value of -p$PORT is "-p", which would take the next word. */
        const bool is_cut_option = word->is_cut && word->text[0] == '-';
        if (ssh_take_argument(ret, is_cut_option ? word->text : word->value))
            return word;
    }
    return NULL;
}

static bool has_call_that_leaves_command(const struct script *script, int depth)
{
    SCRIPT_EACH_COMMAND(command, script) {
        /* Without a remote command, the other machine runs the script that ssh reads, or a forced command. */
        struct ssh_arguments arguments;
        (void)ssh_find_remote_command(command, &arguments);
        if (ssh_leaves_command(&arguments))
            return true;

        struct script_call call;
        const bool may_have_inner_script = depth < NESTING_MAX && !arguments.has_destination;
        if (!may_have_inner_script || !script_find_inner_shell(command, &call))
            continue;
        auto_script struct script inner;
        script_read_word(call.text, &inner);
        if (has_call_that_leaves_command(&inner, depth + 1))
            return true;
    }
    return false;
}

bool ssh_script_leaves_command(const char *text)
{
    if (strstr(text, "ssh") == NULL)
        return false;

    auto_script struct script script;
    script_read(text, &script);
    return has_call_that_leaves_command(&script, 0);
}
