/* Finds the guards of a script. It writes from left to right, and keeps each command of the script. */
#include "lib/shell/guard_script.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/script_edit.h"

enum { MARKED_TOKENS_MAX = 1024 }; /* each guard looks at the rest of its list */

struct writer {
    const char *directory; /* of the marks; NULL: the script gets notices */
    struct script_edit edit;
    struct guard_plan plan;
    bool is_posix, is_strict;
    bool has_spare_descriptor; /* the script does not use number 9, and for notices neither number 8 */

    /* For notices: the pipeline before a last grep, or NULL if the script has no filter. */
    const struct script_token *filtered;
    bool may_filtered_decline; /* no work comes before that pipeline, so its first command may have guards */
    bool is_in_filtered;       /* the writer is in that first command */

    /* For notices: what the line has before the place of the writer. */
    bool has_guard;
    int probe_count;
    bool has_printing_probe;
    bool has_preparation;
    bool may_ignore_error;  /* of a preparation, as in "cd DIR;" */
    bool has_optional_work; /* which sets the variable chronos_worked if it runs */
};

/* --- tokens --- */

/* Only the system's own programs count: /opt/app/test is a real command. */
static const char *skip_system_directory(const char *path)
{
    static const char *const directories[] = {"/usr/bin/", "/bin/", "/usr/sbin/", "/sbin/"};
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++)
        if (strncmp(path, directories[i], strlen(directories[i])) == 0)
            return path + strlen(directories[i]);
    return path;
}

static bool is_program(const struct script_token *token, const char *list)
{
    return command_is_among(skip_system_directory(token->text), list);
}

/* A command in the background could outlive the directory of its marks. Only bash has "&>" and "|&". */
static bool starts_background(const struct script_token *token, enum guard_shell shell)
{
    if (script_is_redirection(token))
        return *token->begin == '&' && shell < GUARD_SHELL_STRICT;
    return script_token_is(token, shell >= GUARD_SHELL_STRICT ? " & " : " & |& ");
}

static bool can_take_marks(const struct script *script, enum guard_shell shell)
{
    if (script->state != SCRIPT_VALID || script->command_count == 0)
        return false;

    const bool has_lines = strpbrk(script->text, "\r\n") != NULL || strstr(script->text, "<<") != NULL;
    const bool escapes_mark = script->text[strlen(script->text) - 1] == '\\';
    if (has_lines || escapes_mark || script->token_count > MARKED_TOKENS_MAX)
        return false;

    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++)
        if (starts_background(token, shell))
            return false;
    return true;
}

/* Passes over wrappers that keep the user and the exit code. */
static struct script_call main_call_of(const struct script_command *command)
{
    SCRIPT_EACH_CALL(call, command) {
        const bool is_of_system = strcmp(skip_system_directory(call.program->text), call.name) == 0;
        if (!is_of_system || (call.wrapping.traits & WRAPPER_TRANSPARENT) == 0)
            return call;
    }
    return (struct script_call){.program = NULL};
}

/* `command` may be NULL. */
static bool runs_program(const struct script_command *command, const char *list)
{
    if (command == NULL)
        return false;
    const struct script_token *program = main_call_of(command).program;
    return program != NULL && is_program(program, list);
}

static bool is_grep(const struct script_command *command)
{
    return runs_program(command, SCRIPT_GREPS);
}

/* Whether the command sends its standard output to /dev/null. */
static bool discards_output(const struct script_command *command)
{
    for (const struct script_token *token = command->first; token < command->end; token++) {
        const bool redirects_lines = token->kind == WORD_OUTPUT && *token->begin != '2';
        if (redirects_lines && strcmp(token->value, "/dev/null") == 0)
            return true;
    }
    return false;
}

/* Whether grep, pgrep, pidof or cmp shows no lines. */
static bool is_quiet(const struct script_command *command)
{
    const char option = script_command_is(command, " cmp ") ? 's' : 'q';
    const bool has_option =
        script_find_option(command, option) != NULL || script_find_argument(command, " --quiet --silent ") != NULL;
    return has_option || discards_output(command);
}

/* --- flock --- */

struct lock {
    const struct script_token *file; /* NULL: flock waits for ever, or has an unknown option */
    int conflict_code;
    bool is_variable; /* the file is an unquoted variable, so only the shell knows whether that is one word */
};

static bool is_bare_expansion(const struct script_token *token)
{
    const bool has_path = memchr(token->begin, '/', (size_t)(token->end - token->begin)) != NULL;
    return strchr("$`", *token->begin) != NULL && !has_path;
}

/* Of nested locks, it returns the innermost one that gives up, because the command starts only with all of them. */
static struct lock read_lock(struct script_call call)
{
    struct lock lock = {.file = NULL};
    for (; call.program != NULL && is_program(call.program, " flock "); script_next_call(&call)) {
        /* An unquoted "$NAME" alone may hold further options, or the command. */
        const bool has_file = call.operand != NULL && !is_bare_expansion(call.operand);
        if (!has_file || (call.wrapping.traits & WRAPPER_UNKNOWN) != 0)
            break;
        if (!call.wrapping.lock.never_waits && !call.wrapping.lock.has_timeout)
            continue;

        const int code = call.wrapping.lock.has_code ? call.wrapping.lock.code : 1;
        const bool fits_outer = code == lock.conflict_code && call.operand[1].kind == WORD_PLAIN;
        if (lock.file != NULL && !fits_outer)
            break;
        lock = (struct lock){.file = call.operand, .conflict_code = code};
    }
    return lock;
}

/* Whether the token is "$NAME" or "${NAME}", which the shell can expand twice without an effect. */
static bool is_plain_variable(const struct script_token *token)
{
    if (token->begin[0] != '$')
        return false;

    const bool has_braces = token->begin[1] == '{';
    const char *name = token->begin + 1 + has_braces;
    const size_t size = script_name_size(name);
    return size > 0 && name + size + has_braces == token->end;
}

/* As read_lock, and it also accepts a variable as the file of an outermost flock that has a command. */
static struct lock read_lock_or_variable(struct script_call call)
{
    const struct lock lock = read_lock(call);
    if (lock.file != NULL || call.program == NULL || !is_program(call.program, " flock "))
        return lock;

    const bool has_variable = call.operand != NULL && is_plain_variable(call.operand);
    const bool gives_up = call.wrapping.lock.never_waits || call.wrapping.lock.has_timeout;
    if (!has_variable || !gives_up || call.operand[1].kind != WORD_PLAIN)
        return lock;
    return (struct lock){.file = call.operand,
                         .conflict_code = call.wrapping.lock.has_code ? call.wrapping.lock.code : 1,
                         .is_variable = true};
}

/* --- pipelines --- */

enum role {
    ROLE_WORK,
    ROLE_TEST,
    ROLE_PROBE,           /* only for notices: see is_probe */
    ROLE_LOOKUP,          /* command -v */
    ROLE_LOCK,            /* flock with a command */
    ROLE_DESCRIPTOR_LOCK, /* flock -n 9 */
    ROLE_PREPARATION,
    ROLE_NOTHING,
    ROLE_MESSAGE,
    ROLE_EXIT,
    ROLE_FAILURE, /* exit 1 */
};

static bool is_test_role(enum role role)
{
    return role == ROLE_TEST || role == ROLE_PROBE || role == ROLE_LOOKUP || role == ROLE_DESCRIPTOR_LOCK;
}

static enum role role_of_flock(const struct script_call *call, bool has_pipe)
{
    const struct script_token *file = read_lock(*call).file;
    if (file == NULL || script_find_argument(call->command, " ( ") != NULL)
        return ROLE_WORK;
    if (file + 1 == call->command->end)
        return has_pipe ? ROLE_WORK : ROLE_DESCRIPTOR_LOCK;
    return file[1].kind == WORD_PLAIN ? ROLE_LOCK : ROLE_WORK;
}

/* Of the pipeline that begins with `first`. */
static enum role role_of(const struct script_token *first)
{
    const struct script_token *end = first->after;
    const bool has_pipe = end->kind == WORD_PIPE;
    if (!has_pipe && is_program(script_token_is(first, " ! ") ? first + 1 : first, " test [ [[ "))
        return ROLE_TEST;
    if (first->command == NULL)
        return ROLE_WORK;

    const struct script_call call = main_call_of(first->command);
    if (call.program != NULL && is_program(call.program, " flock "))
        return role_of_flock(&call, has_pipe);
    if (has_pipe)
        return ROLE_WORK;
    if (call.program == NULL) /* ">FILE" alone empties the file */
        return end[-1].is_assignment || script_first_word(first->command) != NULL ? ROLE_PREPARATION : ROLE_WORK;

    if (script_token_is(first, " command ") && script_token_is(first + 1, " -v "))
        return ROLE_LOOKUP;
    if (is_program(first, " cd sleep . source export umask "))
        return ROLE_PREPARATION;
    if (is_program(first, " echo logger "))
        return ROLE_MESSAGE;
    if (script_token_is(first, " exit "))
        return first + 1 == end || script_token_is(first + 1, " 0 ") ? ROLE_EXIT : ROLE_FAILURE;
    return first + 1 == end && is_program(first, " true : ") ? ROLE_NOTHING : ROLE_WORK;
}

/* Whether the pipeline that begins with `first` only asks a question: it is `grep -q`, pgrep, pidof or cmp, or a group
 * of these and tests. A probe is a guard only after another guard, because `pgrep app && report` is a health check. */
static bool is_probe(const struct script_token *first)
{
    if (first->after->kind == WORD_PIPE)
        return false;
    first += script_token_is(first, " ! ");

    if (script_is_group(first)) {
        for (const struct script_token *inner = first + 1; inner < first->closing;
             inner = script_pipeline_end(inner) + 1)
            if (role_of(inner) != ROLE_TEST && !is_probe(inner))
                return false;
        return true;
    }

    if (is_grep(first->command))
        return is_quiet(first->command);
    return runs_program(first->command, " pgrep pidof cmp ");
}

/* Whether this result of the guard before `sign` ends the list, so that a command is left out and none runs. */
static bool declines(enum role guard, bool is_true, const struct script_token *sign, const struct script_token *end)
{
    const bool is_lock = guard == ROLE_LOCK || guard == ROLE_DESCRIPTOR_LOCK;
    bool leaves_work_out = guard == ROLE_LOCK, has_exited = false;
    for (; sign + 1 < end; sign = script_pipeline_end(sign + 1)) {
        const enum role role = role_of(sign + 1);
        /* "flock -n 9 || exit 1" is the usual way to give up. After a test, "exit 1" asks for a failure. */
        const bool gives_up = role == ROLE_EXIT || (role == ROLE_FAILURE && guard == ROLE_DESCRIPTOR_LOCK);
        const bool is_harmless = role == ROLE_NOTHING || (role == ROLE_MESSAGE && is_lock);
        const bool is_question = role == ROLE_TEST || (guard == ROLE_PROBE && is_probe(sign + 1));

        if (has_exited || script_token_is(sign, is_true ? " || " : " && "))
            leaves_work_out |= !is_question && role < ROLE_EXIT;
        else if (gives_up)
            has_exited = true;
        else if (is_harmless)
            is_true = true;
        else
            return false;
    }
    return leaves_work_out;
}

/* --- marks --- */

#define DECLINE "true 2>/dev/null >%s/" MARK_DECLINED

/* Returns the buffer to which the caller appends what belongs before this place. */
static struct buffer *insert_at(struct writer *w, const char *place)
{
    w->plan.has_marks = true;
    return script_edit_insert_at(&w->edit, place);
}

/* The shell performs redirections in their order, so this one shows that those of the line have worked. */
static void mark_start(struct writer *w, const struct script_token *end, const char *mark)
{
    buffer_appendf(insert_at(w, end[-1].end), " 9>%s/%s 9>&-", w->directory, mark);
}

static void mark_test(struct writer *w, enum role role, const struct script_token *first,
                      const struct script_token *end)
{
    const struct script_token *sign = script_pipeline_end(first);
    if (declines(role, false, sign, end)) {
        /* Another code than 1 is a mistake in the test. The subshell keeps the variable from the line. */
        buffer_append_string(insert_at(w, first->begin), " { ");
        buffer_appendf(insert_at(w, sign[-1].end), " || (s=$?; %s" DECLINE "; exit $s); }",
                       role == ROLE_LOOKUP ? "" : "[ $s = 1 ] && ", w->directory);
    } else if (declines(role, true, sign, end)) {
        buffer_append_string(insert_at(w, first->begin), " { ");
        buffer_appendf(insert_at(w, sign[-1].end), " && { " DECLINE " || true; }; }", w->directory);
    }
}

/* A second flock creates the mark, closes it, and starts the command exactly as the first would. */
static void mark_lock(struct writer *w, const struct script_token *first, const struct script_token *end)
{
    const struct script_token *sign = script_pipeline_end(first), *pipe = first->after;
    const struct script_call call = main_call_of(first->command);
    const struct script_token *program = call.program;
    const struct lock lock = read_lock(call);
    const bool looks_true = pipe != sign || lock.conflict_code == 0;
    const bool can_mark = program != NULL && lock.file != NULL && w->has_spare_descriptor;
    if (!can_mark || !declines(ROLE_LOCK, looks_true, sign, end))
        return;

    w->plan.conflict_code = lock.conflict_code;
    buffer_appendf(insert_at(w, lock.file->end), " %.*s -o %s/" MARK_LOCKED, (int)(program->end - program->begin),
                   program->begin, w->directory);
    mark_start(w, pipe, MARK_LOCKING);
}

static void mark_if(struct writer *w, const struct script_token *first)
{
    const struct script_token *last = first->closing;
    for (const struct script_token *at = first + 1; at < last; at++)
        if (script_token_is(at, " else elif "))
            return;
    for (const struct script_token *at = first + 1; at->after != NULL; at = at->after + (at->after->kind != WORD_PLAIN))
        if (role_of(at) != ROLE_TEST)
            return;

    buffer_appendf(insert_at(w, last->begin), " else " DECLINE " || true; ", w->directory);
}

/* No command of the line runs after this list. */
static void mark_guards(struct writer *w, const struct script_token *first, const struct script_token *end)
{
    while (first < end) {
        const struct script_token *sign = script_pipeline_end(first);
        const enum role role = role_of(first);
        const bool is_last = sign + 1 >= end;
        if (is_last && script_is_group(first)) {
            end = first->closing;
            first++;
            continue;
        }

        if (is_test_role(role))
            mark_test(w, role, first, end);
        else if (role == ROLE_LOCK)
            mark_lock(w, first, end);
        else if (is_last && script_token_is(first, " if "))
            mark_if(w, first);

        if (role == ROLE_WORK || role == ROLE_LOCK)
            return;
        first = sign + 1;
    }
}

static void mark_grep(struct writer *w, const struct script *script, const struct script_command *grep)
{
    const struct script_token *end = grep->end;
    w->plan.always_greps = !grep->is_nested && script_pipeline_end(script->tokens) == end;
    const bool can_mark = w->is_posix && w->has_spare_descriptor && end[-1].end >= w->edit.copied;
    if (can_mark && !w->plan.always_greps)
        mark_start(w, end, MARK_GREP);
}

/* --- notices of guards --- */

static void write_notices(struct writer *w, const struct script *script);

/* The caller has opened a group before a guard, and appends further conditions between these two functions. The
 * subshell keeps the variable from the line. */
static void begin_notice(struct writer *w, const char *place, int code)
{
    struct buffer *out = insert_at(w, place);
    buffer_appendf(out, " || %s s=$?; [ $s = %d ] && ", w->is_in_filtered ? "{" : "(", code);
    if (w->has_optional_work)
        buffer_append_string(out, "[ -z \"${chronos_worked-}\" ] && ");
}

static void end_notice(struct writer *w)
{
    const bool is_output_of_guard = w->has_printing_probe && !w->may_ignore_error;
    buffer_appendf(w->edit.out, "echo '%s' >&2", is_output_of_guard ? GUARD_NOTICE_WITH_OUTPUT : GUARD_NOTICE);

    /* Before a pipe, nothing else reads the exit code, and it must not count as a failure before grep. */
    buffer_append_string(w->edit.out, w->is_in_filtered ? " && exit 0; (exit $s); }; }" : "; exit $s); }");
}

static bool has_role(const struct script_token *first, const struct script_token *end, enum role role)
{
    for (; first < end; first = script_pipeline_end(first) + 1)
        if (role_of(first) == role)
            return true;
    return false;
}

/* A group of nothing but tests has the role of a probe, too. */
static bool has_probe_program(const struct script_token *first, const struct script_token *end)
{
    for (; first < end; first++)
        if (runs_program(first->command, SCRIPT_GREPS "pgrep pidof cmp "))
            return true;
    return false;
}

static void notice_test(struct writer *w, enum role role, const struct script_token *first,
                        const struct script_token *end)
{
    const struct script_token *sign = script_pipeline_end(first);
    for (const struct script_token *token = first; token < sign; token++)
        w->has_printing_probe |= runs_program(token->command, " pgrep pidof cmp ") && !is_quiet(token->command);
    w->probe_count += role == ROLE_PROBE;
    w->has_guard = true;

    const bool would_lose_message =
        w->is_in_filtered && role == ROLE_DESCRIPTOR_LOCK && has_role(first, end, ROLE_MESSAGE);
    const enum role guard = role == ROLE_TEST && w->probe_count > 0 ? ROLE_PROBE : role;
    if (would_lose_message || !declines(guard, false, sign, end))
        return;

    buffer_append_string(insert_at(w, first->begin), " { ");
    begin_notice(w, sign[-1].end, 1);
    if (role == ROLE_PROBE && has_probe_program(first, sign))
        buffer_appendf(w->edit.out, "echo '" GUARD_NOTICE_OF_PROBE "%d' >&2 && ",
                       w->probe_count < GUARD_PROBES_MAX ? w->probe_count : GUARD_PROBES_MAX);
    end_notice(w);
}

/* How a shell starts the words after the lock file as flock would. NULL: unknown. */
static const char *start_behind_lock(const struct script_command *command, const struct script_token *file)
{
    /* exec must not move into a subshell, and chronic closes descriptors. */
    SCRIPT_EACH_CALL(call, command)
        if (call.program < file && command_is_among(call.name, " exec chronic "))
            return NULL;

    if (file[1].value[0] != '-')
        return "\"$@\"";
    const struct script_token *text = script_next_word(command, file + 1);
    const bool has_one_text = text != NULL && script_next_word(command, text) == NULL;
    return has_one_text && command_is_among(file[1].value, " -c --command ") ? "\"${SHELL:-/bin/sh}\" -c \"$2\"" : NULL;
}

/* Gives notices to the script in `flock FILE -c 'SCRIPT'`, if no shell expands it before flock gets it. */
static void notice_inner_script(struct writer *w, const struct script_token *text)
{
    const char quote = *text->begin;
    const size_t size = (size_t)(text->end - text->begin);
    const bool is_quoted = size > 2 && strchr("'\"", quote) != NULL && text->end[-1] == quote;
    auto_free char *inner = is_quoted ? strndup(text->begin + 1, size - 2) : NULL;
    if (inner == NULL || strpbrk(inner, quote == '"' ? "\"$`\\" : "'") != NULL)
        return;

    auto_script struct script script;
    auto_buffer struct buffer noticed = {.limit = w->edit.out->limit};
    struct writer inner_writer = {.edit = {.copied = inner, .out = &noticed},
                                  .is_posix = true,
                                  .has_guard = true,
                                  .has_spare_descriptor = w->has_spare_descriptor};
    script_read(inner, &script);
    if (!can_take_marks(&script, GUARD_SHELL_POSIX))
        return;
    write_notices(&inner_writer, &script);
    buffer_append_string(&noticed, inner_writer.edit.copied);
    if (!inner_writer.plan.has_marks || noticed.failed != STATUS_OK)
        return;

    struct buffer *out = insert_at(w, text->begin);
    buffer_append_char(out, '\'');
    for (const char *at = noticed.data; *at != '\0'; at++) {
        if (*at == '\'')
            buffer_append_string(out, "'\\'"); /* ends the quotes and adds one; the byte itself opens them again */
        buffer_append_char(out, *at);
    }
    buffer_append_char(out, '\'');
    w->edit.copied = text->end;
    if (inner_writer.plan.filtered != NULL)
        w->plan.filtered = text->begin + 1 + (inner_writer.plan.filtered - inner);
}

/* A shell between flock and the command reports the lock through a pipe, closes the pipe and becomes the command. This
 * needs no option of flock, because BusyBox has neither -E nor -o. BusyBox also exits with 1 if it cannot open the
 * file. Only bash passes exported functions on, and with --posix it does not read BASH_ENV again.
 *
 * `ends_line`: the exit code of this command is that of the line. False: the command cannot get a notice. */
static bool notice_lock(struct writer *w, const struct script_token *first, bool ends_line)
{
    const struct lock lock = read_lock_or_variable(main_call_of(first->command));
    const bool is_code_excused = lock.conflict_code == 1 || (w->is_in_filtered && lock.conflict_code != 0);
    if (lock.file == NULL || !is_code_excused || !w->has_spare_descriptor)
        return false;
    const char *start = start_behind_lock(first->command, lock.file);
    if (start == NULL)
        return false;

    /* A variable with further options or with the command starts flock as it is written. */
    const char *last = first->after[-1].end;
    const int file_size = (int)(lock.file->end - lock.file->begin);
    struct buffer *out = insert_at(w, first->begin);
    if (lock.is_variable)
        buffer_appendf(out, " case %.*s in ''|-*|*[[:space:]]*) %.*s ;; *)", file_size, lock.file->begin,
                       (int)(last - first->begin), first->begin);

    buffer_append_string(out, " { { chronos_locked=$(exec 9>&1 >&8 8>&-; ");
    buffer_appendf(insert_at(w, lock.file->end),
                   " \"${BASH:-/bin/sh}\" ${BASH:+--posix} -c 'echo 1 >&9; exec 9>&-; exec %s' flock", start);
    if (ends_line && !w->has_optional_work && lock.file[1].value[0] == '-')
        notice_inner_script(w, script_next_word(first->command, lock.file + 1));
    buffer_append_string(insert_at(w, last), "); } 8>&1");

    begin_notice(w, last, lock.conflict_code);
    buffer_appendf(out, "[ -z \"$chronos_locked\" ] && [ -r %.*s ] && ", file_size, lock.file->begin);
    end_notice(w);
    if (lock.is_variable)
        buffer_append_string(out, " ;; esac");
    return true;
}

/* Whether the pipeline that begins with `first` is a test, or an exit with a code that it computes from "$?". */
static bool examines_code(const struct script_token *first)
{
    const enum role role = role_of(first);
    return role == ROLE_TEST || (role == ROLE_FAILURE && script_token_has(first + 1, "$(($?"));
}

/* Whether nothing of the list runs after a lock that was taken, and so the notice may end the list. Before a filter,
 * a user accepts an exit code with `|| [ $? = 2 ]` or `|| exit $(($?==2?0:$?))`. */
static bool lock_ends_list(const struct writer *w, const struct script_token *sign, const struct script_token *end)
{
    if (!w->is_in_filtered)
        return declines(ROLE_LOCK, false, sign, end);

    const bool accepts_code =
        script_token_is(sign, " || ") && examines_code(sign + 1) && script_pipeline_end(sign + 1) + 1 >= end;
    return accepts_code || (declines(ROLE_LOCK, false, sign, end) && !has_role(sign + 1, end, ROLE_MESSAGE));
}

/* As role_of, with the guards that only notices have. */
static enum role notice_role_of(const struct writer *w, const struct script_token *first)
{
    const enum role role = role_of(first);
    if (role != ROLE_WORK)
        return role;

    const struct script_token *word = first;
    while (script_token_is(word, " ! ( { "))
        word++;
    if (is_probe(first) && (w->has_guard || is_program(word, " test [ [[ ")))
        return ROLE_PROBE;

    if (first->command == NULL || script_find_argument(first->command, " ( ") != NULL)
        return ROLE_WORK;
    return read_lock_or_variable(main_call_of(first->command)).is_variable ? ROLE_LOCK : ROLE_WORK;
}

/* In `[ a ] && x; [ b ] && y`, the second test is a guard if x has not run. This lets x leave a note. False: no guard
 * can follow this work. */
static bool note_optional_work(struct writer *w, const struct script_token *first, const struct script_token *end)
{
    if (!w->has_guard || strstr(first->begin, "$?") != NULL) /* The note would change that code. */
        return false;

    bool has_later_guard = false;
    for (const struct script_token *sign = script_pipeline_end(first); sign + 1 < end;
         sign = script_pipeline_end(sign + 1)) {
        const enum role role = notice_role_of(w, sign + 1);
        has_later_guard |= script_token_is(sign, " ; ") && (is_test_role(role) || role == ROLE_LOCK);
    }
    if (!has_later_guard)
        return false;

    buffer_append_string(insert_at(w, first->begin), " { chronos_worked=1; ");
    buffer_append_string(insert_at(w, script_pipeline_end(first)[-1].end), "; }");
    w->has_optional_work = true;
    return true;
}

/* No command of the line runs after this list, except for the rest of a pipeline that it begins. */
static void notice_guards(struct writer *w, const struct script_token *first, const struct script_token *end)
{
    const struct script_token *const start = first;
    while (first < end) {
        const struct script_token *sign = script_pipeline_end(first);
        const bool is_last = sign + 1 >= end, has_pipe = first->after != sign;
        if (first == w->filtered) {
            w->may_filtered_decline = true;
            return;
        }
        if (is_last && script_is_group(first)) {
            end = first->closing;
            first++;
            continue;
        }

        const enum role role = notice_role_of(w, first);
        if (is_test_role(role))
            notice_test(w, role, first, end);

        const bool is_lock_guard = role == ROLE_LOCK && !has_pipe && lock_ends_list(w, sign, end);
        if (is_lock_guard && notice_lock(w, first, is_last && !w->is_in_filtered))
            return;

        const bool is_work = role == ROLE_WORK || role == ROLE_LOCK;
        const bool is_optional = first > start && script_token_is(first - 1, " && || ");
        if (is_work && !(is_optional && note_optional_work(w, first, end)))
            return;

        w->has_preparation |= role == ROLE_PREPARATION;
        w->may_ignore_error |= w->has_preparation && script_token_is(sign, " ; ");
        first = sign + 1;
    }
}

/* --- notices of a last grep --- */

/* The first element of the pipeline that ends with this command. */
static const struct script_token *pipeline_begin(const struct script *script, const struct script_command *last)
{
    const struct script_token *token = script->tokens;
    while (token < last->first && (token->after == NULL || script_pipeline_end(token) != last->end))
        token++;
    return token;
}

/* Returns patterns of `case` for the exit codes that are no failure. Code 141 means that a reader had enough. */
static const char *harmless_codes(const struct script_command *command)
{
    if (command == NULL)
        return "0|141";

    struct script_call call = main_call_of(command);
    while (call.program != NULL && is_program(call.program, " flock ") && call.text == NULL)
        script_next_call(&call);
    const bool answers_with_1 = call.program != NULL && is_program(call.program, SCRIPT_GREPS "cmp diff pgrep ");
    return answers_with_1 ? "0|141|1" : "0|141";
}

/* Returns the exit code with which the program has done its work, but not all of it. 0: it has none. */
static int doubtful_code(const struct script_command *command)
{
    if (command != NULL && script_command_is(command, " tar "))
        return GUARD_TAR_CHANGED;
    return command != NULL && script_command_is(command, " rsync ") ? GUARD_RSYNC_VANISHED : 0;
}

/* The exit code of grep says nothing about the commands before it, so each of those writes a line if it fails. That
 * line is output, so exit code 1 stays a failure. A trap leaves `set -e` as it is, unlike "||". */
static void report_failure_in_pipe(struct writer *w, const struct script_token *element)
{
    struct buffer *out = insert_at(w, element->begin);
    buffer_appendf(out, " ( trap 's=$?; case $s in %s) ;; ", harmless_codes(element->command));
    if (doubtful_code(element->command) != 0)
        buffer_appendf(out, "%d) echo \"" GUARD_PIPE_LINE "$s" GUARD_PIPE_DOUBT "\" >&2 ;; ",
                       doubtful_code(element->command));
    buffer_append_string(out, "*) echo \"" GUARD_PIPE_LINE "$s\" >&2; esac' EXIT; ( ");

    w->is_in_filtered = element == w->filtered && w->may_filtered_decline;
    if (w->is_in_filtered && script_is_group(element))
        notice_guards(w, element + 1, element->closing);
    else if (w->is_in_filtered && notice_role_of(w, element) == ROLE_LOCK)
        (void)notice_lock(w, element, false); /* Without a notice, a taken lock is a failure. */
    w->is_in_filtered = false;

    buffer_append_string(insert_at(w, element->after[-1].end), " ); exit )");
}

static void notice_grep(struct writer *w, const struct script_command *grep)
{
    if (w->filtered->begin < w->edit.copied)
        return;

    w->plan.filtered = w->filtered->begin;
    for (const struct script_token *element = w->filtered; element < grep->first; element = element->after + 1)
        report_failure_in_pipe(w, element);
    if (grep->is_fallback) /* In `backup || grep ERROR log`, the work has failed. */
        return;

    /* A script that turns pipefail on by itself asks for the exit codes as they are. */
    buffer_append_string(insert_at(w, grep->first->begin), " { ");
    buffer_appendf(insert_at(w, grep->end[-1].end),
                   " || (s=$?; [ $s = 1 ] && %secho '" GUARD_NOTICE_OF_FILTER "' >&2; exit $s); }",
                   w->is_strict ? "" : "(false | true) && ");
}

/* --- the script --- */

/* Returns the last command if it is a filter. A quiet grep is not a filter, because its exit code is the result, as
 * in `curl URL | grep -q OK`. */
static const struct script_command *find_filter(const struct script *script)
{
    const struct script_command *last = &script->commands[script->command_count - 1];
    if (!is_grep(last) || last->is_negated || is_quiet(last))
        return NULL;

    for (const struct script_token *token = last->end; token->kind != WORD_END; token++)
        if (!script_is_redirection(token) && !script_token_is(token, " ; ) } "))
            return NULL;
    return last;
}

static void write_notices(struct writer *w, const struct script *script)
{
    const struct script_command *filter = find_filter(script);
    if (filter != NULL)
        w->filtered = pipeline_begin(script, filter);

    notice_guards(w, script->tokens, &script->tokens[script->token_count - 1]);
    if (filter != NULL)
        notice_grep(w, filter);
}

static void write_marks(struct writer *w, const struct script *script)
{
    if (w->is_posix)
        mark_guards(w, script->tokens, &script->tokens[script->token_count - 1]);

    const struct script_command *filter = find_filter(script);
    if (filter != NULL)
        mark_grep(w, script, filter);
}

struct guard_plan guard_script_write(const char *script, enum guard_shell shell, const char *directory,
                                     struct buffer *out)
{
    struct writer w = {
        .directory = directory, .edit = {.copied = script, .out = out}, .is_posix = shell != GUARD_SHELL_OTHER};
    w.is_strict = shell == GUARD_SHELL_STRICT;
    w.has_spare_descriptor = strstr(script, "9>") == NULL && strstr(script, "9<") == NULL;
    if (directory == NULL)
        w.has_spare_descriptor &= strstr(script, "8>") == NULL && strstr(script, "8<") == NULL;

    auto_script struct script read;
    script_read(script, &read);
    const bool can_change = can_take_marks(&read, shell);
    if (can_change && directory != NULL)
        write_marks(&w, &read);
    else if (can_change && w.is_posix)
        write_notices(&w, &read);

    buffer_append_string(out, w.edit.copied);
    return w.plan;
}

static enum guard_shell shell_of_name(const char *shell)
{
    const char *name = command_base_name(shell);
    if (strcmp(name, "bash") == 0)
        return GUARD_SHELL_BASH;
    return command_is_among(name, " sh dash ash ") ? GUARD_SHELL_POSIX : GUARD_SHELL_OTHER;
}

bool guard_script_write_notices(const char *script, const char *shell, struct buffer *out)
{
    return guard_script_write(script, shell_of_name(shell), NULL, out).has_marks;
}

bool guard_script_write_strict_notices(const char *script, struct buffer *out)
{
    return guard_script_write(script, GUARD_SHELL_STRICT, NULL, out).has_marks;
}

bool guard_script_has_notices(const char *script, const char *shell)
{
    auto_buffer struct buffer ignored = {.limit = SCRIPT_BYTES_MAX};
    return guard_script_write_notices(script, shell, &ignored);
}

const char *guard_script_find_filtered(const char *script, const char *shell)
{
    auto_buffer struct buffer ignored = {.limit = SCRIPT_BYTES_MAX};
    return guard_script_write(script, shell_of_name(shell), NULL, &ignored).filtered;
}
