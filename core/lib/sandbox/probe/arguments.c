/* Any program may start a file that its arguments name, as in "java -jar app.jar". The check cannot know whether the
 * program needs such a file or creates it, so a missing one only makes the result unknown. Automatic checks report
 * no unknown results, and so skip these files. */
#include "lib/sandbox/probe/reading.h"

enum { ARGUMENTS_JUDGED_MAX = 16, NOTED_PROBE_BYTES_MAX = PROBE_BYTES_MAX / 4 };

/* Their arguments are data, or files of another machine. */
static const char with_data[] =
    " awk aws borg cat chmod chown cp curl df du find grep gzip ln logger ls mail mkdir mv mysqldump pg_dump rclone"
    " restic rm rmdir rsync scp sed sqlite3 tar tee touch truncate wget zip ";
/* These find their work by rules of their own. */
static const char runners[] =
    " bun bundle cargo composer conda deno dotnet go hatch java mise npm npx pdm pipenv pipx pnpm poetry pyenv rbenv"
    " run-parts uv uvx yarn ";
static const char remote_runners[] = " docker docker-compose kubectl lxc podman ssh ";

void probe_note_unchecked(const struct reading *r, const char *why)
{
    if (r->subject->is_early)
        return;
    buffer_append_string(r->out, "note ");
    command_append_quoted(r->out, why);
    buffer_append_char(r->out, '\n');
}

static bool is_script_name(const char *text)
{
    const char *dot = strrchr(text, '.');
    return dot != NULL && command_is_among(dot + 1, " bash dll go jar js lua mjs php pl ps1 py R rb sh ts war ");
}

/* The value of an option is often an output file or a password, so only its ending can make it count. */
static bool may_name_work(const struct script_call *call, const struct script_token *word)
{
    if (word->value[0] == '-' || strpbrk(word->value, ":=") != NULL)
        return false;
    if (is_script_name(word->value) || script_token_is(word - 1, " -jar "))
        return true;

    const bool is_path = word->value[0] == '/' || word->has_tilde || begins_with(word->value, "./");
    const bool may_be_value = word[-1].value[0] == '-' && !script_token_is(word - 1, " -- ");
    const bool is_directory = *command_base_name(word->value) == '\0';
    if (strcmp(call->name, "run-parts") == 0)
        return is_path;
    return is_path && !may_be_value && !is_directory;
}

/* False: the check cannot tell which file the word means. */
static bool look_at_argument(const struct reading *r, const struct script_call *call, const struct script_token *word)
{
    const bool is_absolute = word->value[0] == '/' || word->has_tilde;
    const bool has_moved = r->has_other_directory || (r->traits & WRAPPER_MOVES) != 0;
    if (!probe_is_literal(word) || (has_moved && !is_absolute))
        return false;

    buffer_append_string(r->out, "argument ");
    command_append_quoted(r->out, call->name);
    probe_write_path(r->out, word);
    buffer_append_char(r->out, '\n');
    return true;
}

/* run-parts skips a script that is not executable, and succeeds. In /etc/cron.daily, people disable scripts in that
 * way, but in the /etc/periodic of an image it is a mistake. */
static void look_at_periodic_scripts(const struct reading *r, const struct script_call *call)
{
    const struct script_token *directory = script_next_word(call->command, call->program);
    if (directory == NULL || !probe_is_literal(directory))
        return;
    if (begins_with(directory->value, "/etc/periodic/") && !r->is_blind)
        probe_write_call(r, "parts", false, directory->value);
}

void probe_look_at_arguments(const struct reading *r, const struct script_call *call)
{
    if (strcmp(call->name, "run-parts") == 0)
        look_at_periodic_scripts(r, call);

    const bool takes_data = command_is_among(call->name, with_data) || command_is_among(call->name, PROBE_BUILT_IN);
    if (r->subject->is_early || takes_data)
        return;
    if (command_is_among(call->name, remote_runners)) {
        if (strcmp(call->name, "ssh") == 0 || script_find_argument(call->command, " exec run ") != NULL)
            probe_note_unchecked(r, "the check did not look into the container or the other machine");
        return;
    }

    int count = 0;
    for (const struct script_token *word = script_next_word(call->command, call->program); word != NULL;
         word = script_next_word(call->command, word)) {
        if (!may_name_work(call, word))
            continue;
        count++;
        const bool has_room = count <= ARGUMENTS_JUDGED_MAX && r->out->size < NOTED_PROBE_BYTES_MAX;
        if (!has_room || !look_at_argument(r, call, word)) {
            probe_note_unchecked(r, "the check did not look at each path among the arguments");
            return;
        }
    }
    if (count == 0 && command_is_among(call->name, runners))
        probe_note_unchecked(r, "the check found the program, but did not look for the task or module that it starts");
}
