/* The hints come from the messages of dash and bash. They open no file, because only the job's user may read it. */
#include "exec/attempt/script_hints.h"

#include <fnmatch.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/escape.h"
#include "lib/base/text/error_line.h"
#include "lib/base/text/error_words.h"
#include "lib/shell/script.h"

enum {
    INSPECTED_BYTES_MAX = 8192, /* at each end of the output */
    INSPECTED_LINE_MAX = 1024,
    EXIT_GENERAL = 1, /* as after `tool || exit 1` */
    EXIT_SYNTAX = 2,
    EXIT_CANNOT_RUN = 126,
    EXIT_NOT_FOUND = 127,
    EXIT_CLOSED_PIPE = 141,
    EXIT_OF_SSH = 255,
};

#define LACKS_INTERPRETER "if the file exists, its #! line has a Windows line ending or names a missing interpreter"
#define TRACEBACK_LINE "Traceback (most recent call last):"
#define CONTINUED ", but continued; see the output; `set -e` in the script makes such a run fail, and skips the rest"

static const char is_php[] = "the shell has read a PHP file; write php before its path";
static const char has_crlf[] = "the script has Windows line endings; convert it with dos2unix";
static const char needs_bash[] = "the script needs bash; begin it with #!/bin/bash, and do not start it with sh";
static const char command_needs_bash[] =
    "the command needs bash; write it as bash -c '...', or set strict: true, which uses bash if it is installed";
static const char is_quoted[] = "the shell took the options as part of the program's name; check the quotes";
static const char lacks_cwd[] = "a relative path was not found; if it depends on the job's directory, set cwd";
static const char is_relative[] = "a relative path may need the job's cwd; " LACKS_INTERPRETER;
static const char is_off_path[] = "a program is not in the job's PATH, which can differ from that of your terminal; "
                                  "write its full path, or set PATH for the job";
static const char needs_terminal[] =
    "a program needs a terminal, which a job does not have; see the output, and for docker remove -t";
static const char is_closed_pipe[] =
    "this code means SIGPIPE: a program wrote to a pipe whose reader, such as head, had "
    "ended; if that is intended, write { PROGRAM || [ $? = 141 ]; } | head";
static const char skipped_command[] = "the shell did not find a command" CONTINUED;
static const char skipped_file[] = "the shell could not use a file or directory" CONTINUED;
static const char has_traceback[] = "Python printed a traceback, but the exit code was 0; see the output";

/* The first match of a table counts, even if its text is NULL. A table ends with a NULL pattern. */
struct hint {
    const char *pattern, *text;
};

static const char *match(const struct hint *hints, const char *line)
{
    for (; hints->pattern != NULL; hints++)
        if (fnmatch(hints->pattern, line, 0) == 0)
            return hints->text;
    return NULL;
}

/* Returns what follows "SCRIPT: 3: " of dash or "SCRIPT: line 3: " of bash, or "" for a line of another program. */
static const char *complaint_of(const char *line)
{
    const char *at = strstr(line, ": ");
    if (at == NULL)
        return "";

    at += strlen(": ");
    if (strncmp(at, "line ", strlen("line ")) == 0)
        at += strlen("line ");

    const size_t digits = strspn(at, "0123456789");
    if (digits == 0 || strncmp(at + digits, ": ", strlen(": ")) != 0)
        return "";
    return at + digits + strlen(": ");
}

static const struct hint terminal_hints[] = {
    {"the input device is not a TTY*", needs_terminal},
    {"su: must be run from a terminal", needs_terminal},
    {"sudo: a terminal is required*", needs_terminal},
    {NULL, NULL},
};

static const char *hint_of_line(const char *line)
{
    static const struct hint hints[] = {
        {"* [?]php: No such file*", is_php},
        {"*\r: not found", has_crlf},
        {"*\\\\r': command not found", has_crlf},
        {"*env: *\\\\r*: No such file*", has_crlf},
        {"*^M: bad interpreter*", has_crlf},
        {"*: cannot execute: required file not found", LACKS_INTERPRETER},
        /* Here the shell names no script file. A command over SSH or in a crontab cannot have a #! line. */
        {"/bin/sh: [0-9]*: source: not found", command_needs_bash},
        {"/bin/sh: [0-9]*: \\[\\[: not found", command_needs_bash},
        {"*[0-9]: * -*: not found", is_quoted},
        {"*: /*: not found", LACKS_INTERPRETER},
        {"/usr/bin/env: *: No such file or directory", is_off_path},
        {"env: *: No such file or directory", is_off_path},
        {NULL, NULL},
    };
    static const struct hint complaints[] = {
        {"*://*", NULL},
        {"source: not found", needs_bash},
        {"\\[\\[: not found", needs_bash},
        {"*/*: not found", is_relative},
        {"*: not found", is_off_path},
        {"*: command not found", is_off_path},
        {NULL, NULL},
    };

    const char *hint = match(hints, line);
    if (hint == NULL)
        hint = match(terminal_hints, line);
    return hint != NULL ? hint : match(complaints, complaint_of(line));
}

static const char *warning_of_line(const char *line)
{
    static const struct hint complaints[] = {
        {"*: not found", skipped_command},
        {"*: command not found", skipped_command},
        {"*: Permission denied", skipped_file},
        {"*: No such file*", skipped_file},
        {"cannot create *", skipped_file},
        {"cd: can't cd to *", skipped_file},
        {NULL, NULL},
    };

    if (strcmp(line, TRACEBACK_LINE) == 0)
        return has_traceback;

    const char *complaint = complaint_of(line);
    return complaint[0] != '\0' ? match(complaints, complaint) : match(terminal_hints, line);
}

/* Programs name the missing file in one of the fields of their message, or in quotes. */
static const char *hint_of_relative_path(const char *line)
{
    static const struct hint hints[] = {
        {"*[ '\"]/*No such file or directory*", NULL},
        {"*‘/*No such file or directory*", NULL},
        {"*env: *", NULL},
        {"*shared libraries*", NULL},
        {"*: *: No such file or directory", lacks_cwd},
        {"*No such file or directory: '[!/]*", lacks_cwd},
        {NULL, NULL},
    };
    return match(hints, line);
}

/* Reads the beginning and the end of the output into an empty buffer. */
static void read_ends(struct capture *output, struct buffer *text)
{
    text->limit = (size_t)2 * INSPECTED_BYTES_MAX + 1;
    const uint64_t size = capture_read(output, 0, INSPECTED_BYTES_MAX, text);
    if (size > INSPECTED_BYTES_MAX) {
        buffer_append_char(text, '\n');
        (void)capture_read(output, size - INSPECTED_BYTES_MAX, INSPECTED_BYTES_MAX, text);
    }
}

/* Returns the first text that `judge` has for a line near the beginning or the end of the output. */
static const char *inspect(struct capture *output, const char *(*judge)(const char *line))
{
    if (output == NULL)
        return NULL;

    auto_buffer struct buffer text = {.size = 0};
    read_ends(output, &text);

    const char *found = NULL;
    for (char *rest = text.data; rest != NULL && found == NULL;) {
        const char *line = strsep(&rest, "\n");
        if (strlen(line) <= INSPECTED_LINE_MAX)
            found = judge(line);
    }
    return found;
}

static const char *hint_of_ssh(const char *line)
{
    static const struct hint hints[] = {
        {"Host key verification failed.*",
         "ssh does not know the host's key; the job's user has its own ~/.ssh, so add the key to that known_hosts, or "
         "run the job as the user who has it"},
        {NULL, NULL},
    };
    return match(hints, line);
}

const char *script_hint(int exit_code, struct capture *output)
{
    if (exit_code == EXIT_CLOSED_PIPE)
        return is_closed_pipe;
    if (exit_code == EXIT_OF_SSH)
        return inspect(output, hint_of_ssh);

    const bool is_of_shell = exit_code == EXIT_GENERAL || exit_code == EXIT_SYNTAX || exit_code == EXIT_CANNOT_RUN ||
                             exit_code == EXIT_NOT_FOUND;
    return is_of_shell ? inspect(output, hint_of_line) : NULL;
}

const char *script_hint_of_directory(struct capture *output)
{
    return inspect(output, hint_of_relative_path);
}

/* `warning` may be NULL. */
static enum warning_kind kind_of_warning(const char *warning)
{
    static const struct {
        const char *text;
        enum warning_kind kind;
    } kinds[] = {{skipped_command, WARNING_MISSING_COMMAND},
                 {skipped_file, WARNING_UNUSABLE_FILE},
                 {has_traceback, WARNING_TRACEBACK},
                 {needs_terminal, WARNING_NEEDS_TERMINAL},
                 {lacks_cwd, WARNING_RELATIVE_PATH}};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (kinds[i].text == warning)
            return kinds[i].kind;
    return WARNING_NONE;
}

const char *script_warning(struct capture *output, bool has_default_directory, enum warning_kind *ret_kind)
{
    const char *warning = inspect(output, warning_of_line);
    if (warning == NULL && has_default_directory)
        warning = script_hint_of_directory(output);

    *ret_kind = kind_of_warning(warning);
    return warning;
}

/* --- the lines of a warning --- */

enum { DISTINCT_LINES_MAX = 64 };

/* The hash of some lines, for which their order and repetitions do not count. It begins with all zeros. */
struct line_set {
    uint32_t hash;
    size_t count;
    uint32_t seen[DISTINCT_LINES_MAX];
};

static void line_set_add(struct line_set *set, const char *line)
{
    const uint32_t hash = warning_hash_add(0, (struct bytes){line, strlen(line)});
    for (size_t i = 0; i < set->count; i++)
        if (set->seen[i] == hash)
            return;

    set->hash += hash;
    if (set->count < DISTINCT_LINES_MAX)
        set->seen[set->count++] = hash;
}

static bool denies_access(const char *line)
{
    return strstr(line, "Permission denied") != NULL || strstr(line, "Read-only file system") != NULL;
}

static bool is_complaint(const char *line)
{
    if (denies_access(line))
        return true;
    if (strlen(line) > INSPECTED_LINE_MAX)
        return false;
    return warning_of_line(line) != NULL || hint_of_relative_path(line) != NULL;
}

/* Takes the next line of output, and returns whether it is the exception that ends a traceback. */
static bool ends_traceback(bool *is_in_traceback, const char *line)
{
    const bool is_exception = *is_in_traceback && line[0] != ' '; /* The frames before it are indented. */
    *is_in_traceback = strcmp(line, TRACEBACK_LINE) == 0 || (*is_in_traceback && !is_exception);
    return is_exception;
}

uint32_t script_hash_complaints(struct capture *output)
{
    struct line_set complaints = {.count = 0};
    bool is_in_traceback = false;

    auto_buffer struct buffer text = {.size = 0};
    if (output != NULL)
        read_ends(output, &text);
    for (char *rest = text.data; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (ends_traceback(&is_in_traceback, line) || is_complaint(line))
            line_set_add(&complaints, line);
    }
    return complaints.hash;
}

/* --- error words --- */

/* Returns the last place in the text where it can be cut without splitting a line, or else a word; or NULL. */
static char *find_last_break(char *text, size_t size)
{
    char *newline = memrchr(text, '\n', size);
    return newline != NULL ? newline : memrchr(text, ' ', size);
}

static char *find_first_break(char *text, size_t size)
{
    char *newline = memchr(text, '\n', size - 1);
    return newline != NULL ? newline : memchr(text, ' ', size);
}

/* As read_ends, with two differences that would change the ids of the other kinds. It reads the real end of a long
 * output, which capture_read shows only after the close. And it leaves out the lines that the limits have cut. */
static void read_whole_lines(struct capture *output, struct buffer *text)
{
    const size_t both_ends = (size_t)2 * INSPECTED_BYTES_MAX;
    text->limit = 2 * both_ends;
    auto_buffer struct buffer rest = {.limit = both_ends};
    const uint64_t total = capture_read_rest(output, INSPECTED_BYTES_MAX, &rest);
    const uint64_t shown = capture_read(output, 0, total <= both_ends ? both_ends : INSPECTED_BYTES_MAX, text);

    const size_t head_size = text->size, missing = INSPECTED_BYTES_MAX - rest.size;
    const uint64_t from = shown > head_size + missing ? shown - missing : head_size;
    (void)capture_read(output, from, missing, text);
    buffer_append(text, rest.data, rest.size);
    const bool has_gap = total > text->size && head_size > 0 && text->size > head_size;
    if (!has_gap || text->failed != STATUS_OK)
        return;

    char *head_end = find_last_break(text->data, head_size);
    char *tail_begin = find_first_break(text->data + head_size, text->size - head_size);
    if (head_end == NULL)
        head_end = text->data;
    if (tail_begin == NULL)
        tail_begin = text->data + text->size;
    memset(head_end, '\n', (size_t)(tail_begin - head_end));
}

/* Whether Python writes this line between the tracebacks of chained exceptions. */
static bool joins_tracebacks(const char *line)
{
    return strcmp(line, "During handling of the above exception, another exception occurred:") == 0 ||
           strcmp(line, "The above exception was the direct cause of the following exception:") == 0;
}

/* Whether the line causes a warning of this kind. */
static bool causes_warning(const char *line, enum warning_kind kind)
{
    if (kind == WARNING_ACCESS_DENIED)
        return denies_access(line);
    if (strlen(line) > INSPECTED_LINE_MAX)
        return false;
    if (kind == WARNING_RELATIVE_PATH)
        return hint_of_relative_path(line) != NULL;
    return kind_of_warning(warning_of_line(line)) == kind;
}

/* Returns the line without escape sequences. `scratch` may hold the result. */
static const char *strip_escapes(const char *line, struct buffer *scratch)
{
    if (strchr(line, ESCAPE) == NULL)
        return line;

    buffer_clear(scratch);
    buffer_append_string(scratch, line);
    if (scratch->failed != STATUS_OK)
        return line;

    enum escape_state state = ESCAPE_NONE;
    scratch->data[escape_strip(&state, scratch->data, scratch->size, scratch->data)] = '\0';
    return scratch->data;
}

/* 0 would say that the set is empty. */
static uint32_t hash_of_error_lines(const struct line_set *set)
{
    return set->count > 0 && set->hash == 0 ? 1 : set->hash;
}

struct error_lines script_find_error_lines(struct capture *output, enum warning_kind kind)
{
    auto_buffer struct buffer text = {.size = 0};
    read_whole_lines(output, &text);
    auto_buffer struct buffer scratch = {.limit = text.limit};

    const bool is_of_complaints = kind >= WARNING_MISSING_COMMAND && kind <= WARNING_ACCESS_DENIED;
    struct line_set beyond_kind = {.count = 0}, beyond_id = {.count = 0};
    bool is_in_traceback = false;
    for (size_t at = 0; at < text.size;) {
        char *line = text.data + at;
        char *end = strchrnul(line, '\n'); /* A NUL of binary output ends a line, too. */
        *end = '\0';
        at = (size_t)(end - text.data) + 1;

        const bool is_exception = is_of_complaints && ends_traceback(&is_in_traceback, line);
        if (!error_words_are_in(strip_escapes(line, &scratch)))
            continue;
        if (!is_of_complaints) {
            line_set_add(&beyond_kind, line);
            line_set_add(&beyond_id, line);
            continue;
        }

        const bool is_of_traceback = is_exception || is_in_traceback || joins_tracebacks(line);
        const bool is_of_kind = kind == WARNING_TRACEBACK ? is_of_traceback : causes_warning(line, kind);
        if (!is_of_kind)
            line_set_add(&beyond_kind, line);
        if (!is_of_traceback && !is_complaint(line))
            line_set_add(&beyond_id, line);
    }
    return (struct error_lines){hash_of_error_lines(&beyond_kind), hash_of_error_lines(&beyond_id)};
}

void script_hash_failure(struct capture *output, struct reported_warning *ret)
{
    auto_buffer struct buffer text = {.size = 0};
    read_whole_lines(output, &text);

    char cause[ERROR_LINE_SIZE];
    error_line_find(buffer_bytes(&text), cause);
    capture_set_error_line(output, cause);
    ret->lines_hash = error_fingerprint(cause);
    ret->output_hash = output_fingerprint(buffer_bytes(&text));
}

/* --- failures without output --- */

static bool begins_with(const struct script_token *word, const char *prefix)
{
    return strncmp(word->begin, prefix, strlen(prefix)) == 0;
}

/* The redirections that name where a script sends its errors. NULL: no such redirection. */
struct error_targets {
    const struct script_token *last, *last_file;
};

static bool is_device(const struct script_token *target)
{
    return strncmp(target->value, "/dev/", strlen("/dev/")) == 0 ||
           strncmp(target->value, "/proc/", strlen("/proc/")) == 0;
}

static struct error_targets find_error_targets(const struct script *script)
{
    struct error_targets found = {NULL, NULL};
    const struct script_token *output = NULL; /* where 2>&1 would send them */
    if (script->state == SCRIPT_UNREAD)
        return found;

    /* `true` has no errors to hide. An agent adds "true 2>/dev/null" to guarded lines (guard_script.c). */
    bool follows_true = false;
    for (const struct script_token *word = script->tokens; word->kind != WORD_END; word++) {
        if (word->kind == WORD_OUTPUT && !follows_true) {
            if (begins_with(word, "2>") || begins_with(word, "&>"))
                found.last = word;
            else if (begins_with(word, ">") || begins_with(word, "1>"))
                output = word;
        } else if (word->kind == WORD_STREAM) {
            if (begins_with(word, "2>&1") && output != NULL)
                found.last = output;
        } else if (word->kind != WORD_PLAIN && word->kind != WORD_INPUT) {
            output = NULL; /* The next command begins. */
        }

        if (found.last != NULL && !is_device(found.last))
            found.last_file = found.last;
        follows_true = strcmp(word->value, "true") == 0;
    }
    return found;
}

enum script_errors script_find_errors(const char *command)
{
    if (strchr(command, '>') == NULL)
        return SCRIPT_ERRORS_CAPTURED;

    auto_script struct script script;
    script_read(command, &script);
    const struct script_token *target = find_error_targets(&script).last;
    if (target == NULL)
        return SCRIPT_ERRORS_CAPTURED;
    return strcmp(target->value, "/dev/null") == 0 ? SCRIPT_ERRORS_DISCARDED : SCRIPT_ERRORS_IN_FILE;
}

static void append_unquoted(const char *begin, const char *end, struct buffer *out)
{
    for (; begin < end; begin++)
        if (strchr("\"'\\", *begin) == NULL)
            buffer_append_char(out, *begin);
}

/* Returns the first substitution of a command, or expansion with more than a name, in this text; or `end`. */
static const char *find_substitution(const char *at, const char *end)
{
    for (; at < end; at++) {
        const bool has_braces = at[0] == '$' && at[1] == '{';
        if (has_braces && at[2 + script_name_size(at + 2)] != '}')
            break;
        if (at[0] == '`' || (at[0] == '$' && at[1] == '('))
            break;
    }
    return at;
}

void script_name_error_file(const char *command, struct buffer *out)
{
    auto_script struct script script;
    script_read(command, &script);
    const struct script_token *target = find_error_targets(&script).last_file;
    if (script.state != SCRIPT_VALID || target == NULL)
        return;

    const char *path = target->begin + strspn(target->begin, "12&");
    path += strspn(path, ">| \t");
    if (path >= target->end || path[0] == '(')
        return; /* It is a process, as in 2> >(logger). */

    const char *substitution = find_substitution(path, target->end), *rest = target->end;
    append_unquoted(path, substitution, out);
    if (substitution == target->end)
        return;

    while (rest > substitution && strchr(")}`", rest[-1]) == NULL)
        rest--;
    buffer_append_char(out, '*');
    if (rest > substitution)
        append_unquoted(rest, target->end, out);
}

const char *script_hint_of_silence(int exit_code, enum script_errors errors)
{
    if (exit_code == EXIT_NOT_FOUND)
        return "this code usually means that a program is missing, or is not in the job's PATH";
    if (exit_code == EXIT_CANNOT_RUN)
        return "this code usually means that a file is not executable (chmod +x)";
    if (errors == SCRIPT_ERRORS_IN_FILE)
        return "the command redirects its error messages to a file, so look there";
    if (errors == SCRIPT_ERRORS_DISCARDED)
        return "the command sends its error messages to /dev/null; remove that redirection to see them";
    return NULL;
}
