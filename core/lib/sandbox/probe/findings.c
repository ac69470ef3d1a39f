/* Writes the calls of the probe, and decides how certain their findings are.
 *
 * A finding is certain only if nothing before it can create the file. For a program or script, no fallback may do its
 * work either; for another file, nothing may hide the failure. All text of the command enters the script in single
 * quotes. */
#include "lib/sandbox/probe/reading.h"
#include "lib/shell/fallbacks.h"
#include "lib/shell/made_files.h"

void probe_write_certainty(const struct reading *r, bool is_certain, const char *doubt)
{
    buffer_appendf(r->out, "code=%d; later=11; doubt='%s'; ", is_certain ? PROBE_EXIT_CERTAIN : PROBE_EXIT_UNSURE,
                   doubt);
}

/* `variable`: "code"; or "later", which replaces a certain code after an unsure finding. */
static void write_not_supplied(const struct reading *r, const char *variable)
{
    buffer_appendf(r->out, "%s=%d; ", variable, PROBE_EXIT_NOT_SUPPLIED);
}

void probe_write_call(const struct reading *r, const char *function, bool is_certain, const char *argument)
{
    probe_write_certainty(r, is_certain, "");
    buffer_appendf(r->out, "%s ", function);
    command_append_quoted(r->out, argument);
    buffer_append_char(r->out, '\n');
}

void probe_write_path(struct buffer *out, const struct script_token *word)
{
    buffer_append_string(out, word->has_tilde ? " \"$HOME\"" : " ");
    command_append_quoted(out, word->value + word->has_tilde);
}

void probe_give_up(const struct reading *r, const char *why)
{
    probe_write_call(r, "say", false, why);
}

/* The reader does not mark a pattern at the beginning of a word, or "~user". */
bool probe_is_literal(const struct script_token *word)
{
    const bool is_other_home = word->has_tilde && word->value[1] != '/' && word->value[1] != '\0';
    const bool has_pattern = word->value[0] == '\0' || strpbrk(word->value, "[{") != NULL;
    return !word->is_cut && !is_other_home && !has_pattern;
}

/* The parts of a pipeline start together, so one may create the input of another in time. */
static bool is_written_beside(const struct reading *r, const char *path)
{
    for (const struct script_token *token = r->pipeline; token < r->end && token->kind != WORD_THEN; token++) {
        if (token->kind == WORD_OUTPUT && strcmp(token->value, path) == 0)
            return true;
        if (token->closing != NULL)
            token = token->closing;
    }
    return false;
}

/* Whether the command itself creates the file, so that it may be missing between two runs. */
static bool is_made(const struct reading *r, const struct script_token *word, bool is_work)
{
    if (!is_work && r->lock_file != NULL && strcmp(r->lock_file, word->value) == 0)
        return true;

    const char *place = word->begin;
    for (const struct reading *level = r; level != NULL; level = level->outer) {
        const bool is_group = level->outer != NULL && level->outer->script == level->script;
        if (is_group)
            continue;
        if (script_makes_file(level->script, place, word->value))
            return true;
        if (level->outer != NULL)
            place = level->outer->pipeline->begin;
    }
    return false;
}

static void on_fallback(void *arg, const struct script_token *word)
{
    struct buffer *out = arg;
    const bool is_part_of_shell =
        command_is_among(word->value, PROBE_BUILT_IN) || command_is_among(word->value, PROBE_KEYWORDS);
    if (probe_is_literal(word) && !is_part_of_shell) {
        buffer_append_string(out, "search -x");
        probe_write_path(out, word);
        buffer_append_string(out, " && ");
    }
    buffer_append_string(out, "has_fallback; ");
}

/* Makes the next finding unsure if a fallback for `program` exists on the machine. */
static void write_fallbacks(const struct reading *r, const char *program)
{
    for (const struct reading *level = r; level != NULL; level = level->outer) {
        const bool is_understood = fallbacks_find(level->pipeline, program, on_fallback, r->out);
        if (!is_understood)
            buffer_append_string(r->out, "has_fallback; ");
    }
}

/* Whether the word means the same file for the probe as for the command. */
static bool is_same_file(const struct reading *r, const char *function, const struct script_token *word)
{
    const bool is_other_user = (r->traits & WRAPPER_CHANGES_USER) != 0;
    if (word->value[0] == '/')
        return true;
    if (word->has_tilde)
        return !is_other_user || r->outer == NULL;
    if ((r->traits & WRAPPER_MOVES) != 0)
        return false;

    const bool is_searched = strchr(word->value, '/') == NULL && strcmp(function, "program") == 0;
    if (is_searched)
        return !is_other_user && !r->has_other_path;
    return !r->has_other_directory;
}

/* For a word that may mean another file for the command. Says what the check leaves open. */
static bool can_guess_file(const struct reading *r, const char *function, const struct script_token *word)
{
    const bool is_searched = strchr(word->value, '/') == NULL && strcmp(function, "program") == 0;
    if (!is_searched) {
        probe_give_up(
            r, "the check did not look at a relative path, because its directory is known only when the command runs");
        return false;
    }

    const bool may_change_path = r->has_other_path || (r->traits & WRAPPER_MOVES) != 0;
    if (may_change_path && wrapping_begin(word->value).wrapper == NULL)
        probe_note_unchecked(r, "the check looked for programs in the job's PATH, but the command may change PATH");
    return true;
}

void probe_look_at_file(const struct reading *r, const char *function, const struct script_token *word, bool is_work)
{
    static const char hidden[] = " (the job hides this failure, so its run may count as a success)";
    const bool is_accepted =
        strcmp(function, "program") == 0 ? r->subject->accepts_no_start : r->subject->accepts_errors;
    const bool is_read = command_is_among(function, " input script shell_script node_script ");
    bool is_own = (is_read || is_work) && is_made(r, word, is_work);
    for (const struct reading *level = r; is_read && level != NULL; level = level->outer)
        is_own |= is_written_beside(level, word->value);
    const bool may_appear = r->is_blind || is_own;

    const bool is_same = is_same_file(r, function, word);
    if (!is_same && !can_guess_file(r, function, word))
        return;

    const bool is_needed = is_same && !r->is_optional && (r->traits & WRAPPER_REPEATS) == 0;

    if (may_appear)
        probe_write_certainty(r, false, " (unless an earlier step or command provides it, or skips this part)");
    else if (!is_needed)
        probe_write_certainty(r, false, " (unless the program before it finds it elsewhere, or does not start it)");
    else if (is_accepted)
        probe_write_certainty(r, false, hidden);
    else
        probe_write_certainty(r, is_work || r->is_decisive, r->is_decisive ? "" : hidden);

    const bool may_warn = is_work && is_needed && !is_accepted && !is_own;
    if (may_warn)
        write_not_supplied(r, may_appear ? "code" : "later");
    if (may_warn && !r->is_decisive)
        write_fallbacks(r, word->value);

    /* The permissions of the probe say nothing about those of another user. */
    if ((r->traits & WRAPPER_CHANGES_USER) != 0 && is_same)
        function = "foreign";
    buffer_append_string(r->out, function);
    probe_write_path(r->out, word);
    buffer_append_char(r->out, '\n');
}

void probe_look_at(const struct reading *r, const char *function, const struct script_token *word)
{
    probe_look_at_file(r, function, word, false);
}
