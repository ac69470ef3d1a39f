/* Finds the guards of a script. It only inserts text, and from left to right. */
#include "lib/shell/guard_script.h"

#include "lib/base/cleanup.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"

enum { MARKED_TOKENS_MAX = 1024 }; /* each guard looks at the rest of its list */

struct writer {
    const char *directory; /* of the marks; NULL: the script gets notices */
    const char *copied;    /* the script is in `out` up to here */
    struct buffer *out;
    struct guard_plan plan;
    bool is_posix;
    bool has_spare_descriptor; /* the script does not use number 9, and for notices neither number 8 */
};

/* --- tokens --- */

/* Only the system's own programs count: /opt/app/test is a real command. */
static const char *skip_system_directory(const char *path)
{
    static const char *const directories[] = {"/usr/bin/", "/bin/"};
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
        return *token->begin == '&' && shell != GUARD_SHELL_BASH;
    return script_token_is(token, shell == GUARD_SHELL_BASH ? " & " : " & |& ");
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

/* The operator after the pipeline that begins with `first`. */
static const struct script_token *pipeline_end(const struct script_token *first)
{
    while (first->after->kind == WORD_PIPE)
        first = first->after + 1;
    return first->after;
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

/* --- flock --- */

struct lock {
    const struct script_token *file; /* NULL: flock waits for ever, or has an unknown option */
    int conflict_code;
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

/* --- pipelines --- */

enum role {
    ROLE_WORK,
    ROLE_TEST,
    ROLE_LOOKUP,          /* command -v */
    ROLE_LOCK,            /* flock with a command */
    ROLE_DESCRIPTOR_LOCK, /* flock -n 9 */
    ROLE_PREPARATION,
    ROLE_NOTHING,
    ROLE_MESSAGE,
    ROLE_EXIT,
    ROLE_FAILURE, /* exit 1 */
};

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

/* Whether this result of the guard before `sign` ends the list, so that a command is left out and none runs. */
static bool declines(enum role guard, bool is_true, const struct script_token *sign, const struct script_token *end)
{
    const bool is_lock = guard == ROLE_LOCK || guard == ROLE_DESCRIPTOR_LOCK;
    bool leaves_work_out = guard == ROLE_LOCK, has_exited = false;
    for (; sign + 1 < end; sign = pipeline_end(sign + 1)) {
        const enum role role = role_of(sign + 1);
        /* "flock -n 9 || exit 1" is the usual way to give up. After a test, "exit 1" asks for a failure. */
        const bool gives_up = role == ROLE_EXIT || (role == ROLE_FAILURE && guard == ROLE_DESCRIPTOR_LOCK);
        const bool is_harmless = role == ROLE_NOTHING || (role == ROLE_MESSAGE && is_lock);

        if (has_exited || script_token_is(sign, is_true ? " || " : " && "))
            leaves_work_out |= role != ROLE_TEST && role < ROLE_EXIT;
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
    buffer_append(w->out, w->copied, (size_t)(place - w->copied));
    w->copied = place;
    w->plan.has_marks = true;
    return w->out;
}

/* The shell performs redirections in their order, so this one shows that those of the line have worked. */
static void mark_start(struct writer *w, const struct script_token *end, const char *mark)
{
    buffer_appendf(insert_at(w, end[-1].end), " 9>%s/%s 9>&-", w->directory, mark);
}

static void mark_test(struct writer *w, enum role role, const struct script_token *first,
                      const struct script_token *end)
{
    const struct script_token *sign = pipeline_end(first);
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
    const struct script_token *sign = pipeline_end(first), *pipe = first->after;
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

/* --- notices --- */

/* Ends the group that the caller has opened before a command. The subshell keeps the variable from the line. */
#define NOTICE_IF(condition) " || (s=$?; [ $s = 1 ] && " condition "echo '" GUARD_NOTICE "' >&2; exit $s); }"

static void notice_test(struct writer *w, enum role role, const struct script_token *first,
                        const struct script_token *end)
{
    const struct script_token *sign = pipeline_end(first);
    if (!declines(role, false, sign, end))
        return;

    buffer_append_string(insert_at(w, first->begin), " { ");
    buffer_append_string(insert_at(w, sign[-1].end), NOTICE_IF(""));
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

/* A shell between flock and the command reports the lock through a pipe, closes the pipe and becomes the command. This
 * needs no option of flock, because BusyBox has neither -E nor -o. BusyBox also exits with 1 if it cannot open the
 * file. Only bash passes exported functions on, and with --posix it does not read BASH_ENV again. */
static void notice_lock(struct writer *w, const struct script_token *first, const struct script_token *end)
{
    const struct script_token *sign = pipeline_end(first);
    const struct lock lock = read_lock(main_call_of(first->command));
    const bool can_exit_with_1 = lock.file != NULL && lock.conflict_code == 1 && sign == first->after;
    if (!can_exit_with_1 || !w->has_spare_descriptor)
        return;
    const char *start = start_behind_lock(first->command, lock.file);
    if (start == NULL || !declines(ROLE_LOCK, false, sign, end))
        return;

    buffer_append_string(insert_at(w, first->begin), " { { chronos_locked=$(exec 9>&1 >&8 8>&-; ");
    buffer_appendf(insert_at(w, lock.file->end),
                   " \"${BASH:-/bin/sh}\" ${BASH:+--posix} -c 'echo 1 >&9; exec 9>&-; exec %s' flock", start);
    buffer_appendf(insert_at(w, sign[-1].end), "); } 8>&1" NOTICE_IF("[ -z \"$chronos_locked\" ] && [ -r %.*s ] && "),
                   (int)(lock.file->end - lock.file->begin), lock.file->begin);
}

static bool is_grep(const struct script_command *command)
{
    if (command == NULL)
        return false;
    const struct script_token *program = main_call_of(command).program;
    return program != NULL && is_program(program, " grep egrep fgrep zgrep ");
}

/* The first element of the pipeline that ends with this command. */
static const struct script_token *pipeline_begin(const struct script *script, const struct script_command *last)
{
    const struct script_token *token = script->tokens;
    while (token < last->first && (token->after == NULL || pipeline_end(token) != last->end))
        token++;
    return token;
}

/* grep also finds nothing if a command before it has failed. The line about that failure is output, so exit code 1
 * stays a failure. A trap leaves `set -e` as it is, unlike "||". Exit code 141 means that a reader had enough. */
static void report_failure_in_pipe(struct writer *w, const struct script_token *element)
{
    buffer_appendf(insert_at(w, element->begin),
                   " ( trap 's=$?; case $s in 0|141%s) ;; *) echo \"chronos: a command before grep exited with code "
                   "$s\" >&2; esac' EXIT; ( ",
                   is_grep(element->command) ? "|1" : "");
    buffer_append_string(insert_at(w, element->after[-1].end), " ); exit )");
}

/* With pipefail, exit code 1 may also come from a program before grep. */
static void notice_grep(struct writer *w, const struct script *script, const struct script_command *grep)
{
    const struct script_token *element = pipeline_begin(script, grep);
    if (!w->is_posix || element->begin < w->copied)
        return;
    if (grep->is_fallback) /* In `backup || grep ERROR log`, the work has failed. */
        return;

    for (; element < grep->first; element = element->after + 1)
        report_failure_in_pipe(w, element);
    buffer_append_string(insert_at(w, grep->first->begin), " { ");
    buffer_append_string(insert_at(w, grep->end[-1].end), NOTICE_IF("(false | true) && "));
}

/* --- the script --- */

/* No command of the line runs after this list. */
static void mark_guards(struct writer *w, const struct script_token *first, const struct script_token *end)
{
    while (first < end) {
        const struct script_token *sign = pipeline_end(first);
        const enum role role = role_of(first);
        const bool is_last = sign + 1 >= end;
        const bool is_test = role == ROLE_TEST || role == ROLE_LOOKUP || role == ROLE_DESCRIPTOR_LOCK;
        if (is_last && script_is_group(first)) {
            end = first->closing;
            first++;
            continue;
        }

        const bool has_files = w->directory != NULL;
        const bool is_last_if = is_last && script_token_is(first, " if ");
        if (is_test)
            (has_files ? mark_test : notice_test)(w, role, first, end);
        else if (role == ROLE_LOCK)
            (has_files ? mark_lock : notice_lock)(w, first, end);
        else if (is_last_if && has_files)
            mark_if(w, first);

        if (role == ROLE_WORK || role == ROLE_LOCK)
            return;
        first = sign + 1;
    }
}

/* A grep that shows no lines is no filter: its exit code is the result, as in `curl URL | grep -q OK`. */
static bool is_quiet_grep(const struct script_command *grep)
{
    for (const struct script_token *token = grep->first; token < grep->end; token++) {
        const bool redirects_lines = token->kind == WORD_OUTPUT && *token->begin != '2';
        if (redirects_lines && strcmp(token->value, "/dev/null") == 0)
            return true;
    }
    return script_find_option(grep, 'q') != NULL || script_find_argument(grep, " --quiet --silent ") != NULL;
}

static void mark_grep(struct writer *w, const struct script *script)
{
    const struct script_command *last = &script->commands[script->command_count - 1];
    const struct script_token *end = last->end;
    if (!is_grep(last) || last->is_negated)
        return;
    if (is_quiet_grep(last))
        return;
    for (const struct script_token *token = end; token->kind != WORD_END; token++)
        if (!script_is_redirection(token) && !script_token_is(token, " ; ) } "))
            return;

    if (w->directory == NULL) {
        notice_grep(w, script, last);
        return;
    }

    w->plan.always_greps = !last->is_nested && pipeline_end(script->tokens) == end;
    const bool can_mark = w->is_posix && w->has_spare_descriptor && end[-1].end >= w->copied;
    if (can_mark && !w->plan.always_greps)
        mark_start(w, end, MARK_GREP);
}

struct guard_plan guard_script_write(const char *script, enum guard_shell shell, const char *directory,
                                     struct buffer *out)
{
    struct writer w = {.directory = directory, .copied = script, .out = out, .is_posix = shell != GUARD_SHELL_OTHER};
    w.has_spare_descriptor = strstr(script, "9>") == NULL && strstr(script, "9<") == NULL;
    if (directory == NULL)
        w.has_spare_descriptor &= strstr(script, "8>") == NULL && strstr(script, "8<") == NULL;

    auto_script struct script read;
    script_read(script, &read);
    if (can_take_marks(&read, shell)) {
        if (w.is_posix)
            mark_guards(&w, read.tokens, &read.tokens[read.token_count - 1]);
        mark_grep(&w, &read);
    }

    buffer_append_string(out, w.copied);
    return w.plan;
}

bool guard_script_write_notices(const char *script, const char *shell, struct buffer *out)
{
    const char *name = command_base_name(shell);
    enum guard_shell kind = GUARD_SHELL_OTHER;
    if (strcmp(name, "bash") == 0)
        kind = GUARD_SHELL_BASH;
    else if (command_is_among(name, " sh dash ash "))
        kind = GUARD_SHELL_POSIX;
    return guard_script_write(script, kind, NULL, out).has_marks;
}

bool guard_script_has_notices(const char *script, const char *shell)
{
    auto_buffer struct buffer ignored = {.limit = SCRIPT_BYTES_MAX};
    return guard_script_write_notices(script, shell, &ignored);
}
