#include "lib/shell/command_uses.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"

enum { PATH_SIZE = 2 * COMMAND_WORD_SIZE, NESTING_MAX = 3 };

/* Lists of words, each between blanks. */
static const char interpreters[] = " sh bash dash zsh ksh python python2 python3 perl php ruby ";
/* After these, the text does not show which programs run, or where the shell finds them. */
static const char branches[] = " . source eval export alias test [ [[ command type which hash exit time ";
/* Their arguments are text, scratch files, or files of another machine or container. */
static const char without_files[] = " echo printf logger mktemp ssh docker podman kubectl lxc aws gsutil ";
static const char with_pattern[] = " grep egrep fgrep zgrep sed awk gawk mawk pgrep pkill ";
/* Behind these, an argument may be a program that gets further operands. */
static const char runners[] = " xargs -exec -execdir -ok -okdir ";
static const char changers[] = " rm rmdir unlink shred mv cp truncate chmod chown chgrp touch tee gzip ";
static const char copiers[] = " tar zip 7z cp scp rsync rclone restic borg kopia duplicity rdiff-backup ";
static const char excluding_options[] = " --exclude --exclude-dir -path -wholename -name -regex ";
static const char output_options[] = " of --output --output-document --output-file --result-file --log-file ";

/* How programs treat their operands. */
static const struct {
    const char *programs;
    enum use_kind first, others, last;
    const char *output_option;
} manners[] = {
    {" tee touch ", USE_WRITTEN, USE_WRITTEN, USE_WRITTEN, NULL},
    {" mkdir truncate ", USE_CHANGED, USE_CHANGED, USE_CHANGED, NULL},
    {" chmod chown chgrp ", USE_NAMED, USE_CHANGED, USE_CHANGED, NULL},
    {" rm rmdir ", USE_REMOVED, USE_REMOVED, USE_REMOVED, NULL},
    {" mv ", USE_REMOVED, USE_REMOVED, USE_CHANGED, NULL},
    {" cp ln install ", USE_NAMED, USE_NAMED, USE_CHANGED, "-t"},
    {" rsync scp ", USE_NAMED, USE_NAMED, USE_CHANGED, NULL},
    {" zip ", USE_WRITTEN, USE_NAMED, USE_NAMED, NULL},
    {" curl sort gpg ", USE_NAMED, USE_NAMED, USE_NAMED, "-o"},
    {" wget ", USE_NAMED, USE_NAMED, USE_NAMED, "-O"},
    {" pg_dump pg_dumpall ", USE_NAMED, USE_NAMED, USE_NAMED, "-f"},
    {"", USE_NAMED, USE_NAMED, USE_NAMED, NULL},
};

struct reading {
    const struct command_reader *reader;
    const struct script *script;
    char cwd[PATH_SIZE]; /* "": not known */
    int words_left, nesting;
    bool is_first;    /* no command has ended, except cd */
    bool is_straight; /* no branch has come */
};

/* A program with its arguments. */
struct call {
    const char *program;            /* without its folder; "": it has not come yet */
    char option[COMMAND_WORD_SIZE]; /* the word before, if that is an option */
    char tar_folder[PATH_SIZE];     /* of tar -C; "": none; "?": not known */
    struct script_call read;        /* of the program, or of the newest wrapper before it */
    bool is_archive_next, creates_archive, has_target, has_runner;
    size_t manner, argument_count, operand_count;
    struct script_token held; /* the newest operand, which may be the last */
};

static void read_range(struct reading *r, const char *begin, const char *end);

bool command_is_among(const char *word, const char *list)
{
    if (word[0] == '\0' || word[0] == ' ')
        return false;

    for (const char *at = strchr(list, word[0]); at != NULL; at = strchr(at + 1, word[0])) {
        if (at == list || at[-1] != ' ')
            continue;
        size_t size = 1;
        while (at[size] > ' ' && at[size] == word[size])
            size++;
        if (at[size] == ' ' && word[size] == '\0')
            return true;
    }
    return false;
}

const char *command_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

static void miss(const struct reading *r, enum command_gap gap)
{
    if (r->reader->missed != NULL)
        r->reader->missed(r->reader->arg, gap);
}

static void read_inner_script(struct reading *r, const struct script_token *word)
{
    if (word->is_cut)
        miss(r, GAP_UNREAD);
    else
        read_range(r, word->value, word->value + strlen(word->value));
}

/* --- paths --- */

void command_normalise_path(char *path)
{
    char *to = path;
    for (const char *at = path; *(at += strspn(at, "/")) != '\0';) {
        size_t size = strcspn(at, "/");
        if (size == 2 && at[0] == '.' && at[1] == '.') {
            while (to > path && *--to != '/')
                continue;
        } else if (size > 1 || at[0] != '.') {
            *to++ = '/';
            memmove(to, at, size);
            to += size;
        }
        at += size;
    }
    to += to == path;
    *to = '\0';
}

/* False: the path is not known. "~ann" counts as a folder in /home. */
static bool resolve_in(const struct reading *r, const char *cwd, const struct script_token *word, char out[PATH_SIZE])
{
    const char *text = word->value + word->has_tilde, *folder = text[0] == '/' ? "/" : cwd;
    if (word->has_tilde)
        folder = text[0] == '\0' || text[0] == '/' ? r->reader->home : "/home";
    if (folder == NULL || folder[0] != '/' ||
        (word->value[0] == '\0' && !(word->is_pattern && r->reader->wants_relative)))
        return false;
    int size = (int)(word->is_cut ? (size_t)(command_base_name(text) - text) : strlen(text));
    if (snprintf(out, PATH_SIZE, "%s/%.*s", folder, size, text) >= PATH_SIZE)
        return false;
    command_normalise_path(out);
    return true;
}

static bool resolve(const struct reading *r, const struct script_token *word, char out[PATH_SIZE])
{
    return resolve_in(r, r->cwd, word, out);
}

static void report(struct reading *r, enum use_kind kind, const struct script_token *word)
{
    char path[PATH_SIZE];
    bool is_name = kind == USE_PROGRAM && strchr(word->value, '/') == NULL,
         is_known = !is_name && resolve(r, word, path);
    bool is_file = kind == USE_REMOVED || ((kind == USE_WRITTEN || kind == USE_CHANGED) &&
                                           strcmp(word->value, "-") != 0 && strchr(word->value, ':') == NULL);
    if (is_file && (!is_known || (word->is_cut && !word->is_pattern)))
        miss(r, GAP_TARGET);
    bool is_wanted = r->reader->wants_relative && !word->has_tilde && (word->value[0] != '\0' || word->is_pattern);
    if (!is_known && !is_wanted && (kind != USE_PROGRAM || word->is_cut || word->has_tilde))
        return;
    const struct command_use use = {.kind = kind,
                                    .path = is_known ? path : word->value,
                                    .text = word->value,
                                    .is_folder = word->is_cut,
                                    .is_pattern = word->is_pattern,
                                    .is_needed = r->is_straight && (r->is_first || is_name)};
    r->reader->found(r->reader->arg, &use);
}

/* A word that may as well be no path counts only if it is absolute. It may be a list, as in PATH. */
static void report_value(struct reading *r, enum use_kind kind, const struct script_token *word, const char *value)
{
    struct script_token part = *word;
    part.has_tilde = value == word->value ? word->has_tilde : value[0] == '~' && value[1] == '/';
    if (r->reader->wants_relative && value[0] != '/' && !part.has_tilde) {
        part.value = value;
        report(r, kind, &part);
        return;
    }
    char text[COMMAND_WORD_SIZE];
    part.value = text;
    while (value[0] == '/' || part.has_tilde) {
        size_t size = kind == USE_NAMED ? strcspn(value, ":") : strlen(value);
        memcpy(text, value, size);
        text[size] = '\0';
        part.is_cut = word->is_cut && value[size] == '\0';
        report(r, kind, &part);
        value += size + (value[size] != '\0');
        part.has_tilde = false;
        if (value[0] == '/' && r->words_left-- <= 0) /* each further part counts as a word */
            return;
    }
}

/* The value is known to be a file, so a relative one counts, too. */
static void report_output(struct reading *r, const struct script_token *word)
{
    if (strcmp(word->value, "-") != 0 && (word->value[0] == '/' || strchr(word->value, ':') == NULL))
        report(r, USE_WRITTEN, word);
}

/* --- arguments --- */

static void report_held(struct reading *r, struct call *call, bool is_last)
{
    enum use_kind kind = is_last                    ? manners[call->manner].last
                         : call->operand_count == 1 ? manners[call->manner].first
                                                    : manners[call->manner].others;
    if (call->operand_count > 0 && (call->operand_count > 1 || !command_is_among(call->program, with_pattern)))
        report_value(r, call->has_target ? USE_NAMED : kind, &call->held, call->held.value);
}

/* "czf FILE", "-c -f FILE". True: the word has such letters. */
static bool read_tar_letters(struct call *call, const char *text)
{
    bool are_letters = text[0] == '-' ? text[1] != '-' : call->argument_count == 1;
    call->creates_archive |= are_letters ? strpbrk(text, "cru") != NULL : strcmp(text, "--create") == 0;
    call->is_archive_next = are_letters ? strchr(text, 'f') != NULL : strcmp(text, "--file") == 0;
    return are_letters;
}

static bool is_output_option(const struct call *call, const char *option)
{
    const char *own = manners[call->manner].output_option;
    return command_is_among(option, output_options) || (own != NULL && strcmp(option, own) == 0) ||
           (strcmp(option, "--file") == 0 && (call->creates_archive || strncmp(call->program, "pg_dump", 7) == 0));
}

static void read_option_value(struct reading *r, struct call *call, const char *option, const struct script_token *word,
                              const char *value)
{
    call->has_target |= strcmp(option, "-t") == 0;
    const char *own = manners[call->manner].output_option;
    if (own != NULL && strcmp(option, own) == 0 && value == word->value && !r->reader->wants_relative)
        report_output(r, word);
    else if (!command_is_among(option, excluding_options))
        report_value(r, is_output_option(call, option) ? USE_WRITTEN : USE_NAMED, word, value);
}

static void change_folder(struct reading *r, const struct script_token *word)
{
    char path[PATH_SIZE];
    bool is_option = word->value[0] == '-', is_known = !word->is_cut && !is_option && resolve(r, word, path);
    if (!is_option)
        report(r, USE_FOLDER, word);
    (void)snprintf(r->cwd, sizeof r->cwd, "%s", is_known ? path : "");
    r->is_first = r->is_first && is_known;
}

/* "tar -C /etc passwd" copies one file, but "tar -C / etc" copies all of /etc. */
static void report_copied(const struct reading *r, struct call *call, const struct script_token *word)
{
    if (r->reader->copied == NULL || !command_is_among(call->program, copiers))
        return;

    char path[PATH_SIZE];
    const char *cwd = call->tar_folder[0] != '\0' ? call->tar_folder : r->cwd;
    const bool is_known = !word->is_cut && resolve_in(r, cwd, word, path);

    if (strcmp(call->program, "tar") == 0 && command_is_among(call->option, " -C --directory "))
        (void)snprintf(call->tar_folder, sizeof call->tar_folder, "%s", is_known ? path : "?");
    else if (is_known && !command_is_among(call->option, excluding_options))
        r->reader->copied(r->reader->arg, path);
}

static void read_argument(struct reading *r, struct call *call, const struct script_token *word)
{
    const char *text = word->value, *equals = text[0] != '/' ? strchr(text, '=') : NULL;
    bool is_archive = call->is_archive_next, is_option = text[0] == '-';
    call->is_archive_next = false;
    call->argument_count++;
    report_copied(r, call, word);
    if (command_is_among(call->program, without_files)) {
        if (strcmp(call->program, "ssh") == 0 && strcmp(call->option, "-i") == 0)
            report_value(r, USE_NAMED, word, text);
    } else if (strcmp(call->program, "cd") == 0) {
        change_folder(r, word);
    } else if (word == call->read.text) {
        r->is_straight = r->is_straight && !call->read.options.reads_profile && !word->is_cut;
        read_inner_script(r, word);
    } else if (command_is_among(call->program, interpreters) && call->argument_count == 1 && !is_option &&
               text[0] != '+') {
        report(r, USE_SCRIPT, word);
    } else if (is_archive && call->creates_archive && !r->reader->wants_relative) {
        report_output(r, word);
    } else if (is_archive) {
        report_value(r, call->creates_archive ? USE_WRITTEN : USE_NAMED, word, text);
    } else if (equals != NULL) {
        (void)snprintf(call->option, sizeof call->option, "%.*s", (int)(equals - text), text);
        read_option_value(r, call, call->option, word, equals + 1);
        is_option = false;
    } else if (strcmp(call->program, "tar") == 0) {
        if (!read_tar_letters(call, text))
            read_option_value(r, call, call->option, word, text);
    } else if (is_output_option(call, call->option) || command_is_among(call->option, excluding_options)) {
        read_option_value(r, call, call->option, word, text);
    } else if (strcmp(call->program, "find") == 0 && strcmp(text, "-delete") == 0) {
        report_value(r, USE_REMOVED, &call->held, call->held.value);
    } else if (!is_option && strcmp(call->program, "find") == 0 && call->operand_count > 0) {
        if (text[0] == '/' || word->has_tilde)
            report_value(r, USE_NAMED, word, text); /* the folder stays held for -delete */
    } else if (!is_option) {
        report_held(r, call, false);
        call->held = *word;
        call->operand_count++;
    }
    (void)stpcpy(call->option, is_option ? text : "");
}

/* --- commands --- */

static void read_program(struct reading *r, struct call *call, const struct script_token *word)
{
    const char *name = word->is_cut || call->read.name[0] == '\0' ? "?" : call->read.name;
    if (strcmp(word->value, "time") != 0) /* a keyword of bash */
        report(r, USE_PROGRAM, word);

    const unsigned traits = call->read.wrapping.traits;
    const unsigned changing = WRAPPER_UNKNOWN | WRAPPER_MOVES | WRAPPER_CHANGES_USER | WRAPPER_HAS_APPLETS;
    if (command_is_among(name, branches) || (traits & changing) != 0)
        r->is_straight = false;

    /* After an unknown option, the reader's guess is good enough. But "command -v" and chroot start no such file. */
    const bool is_opaque =
        (traits & WRAPPER_UNKNOWN) != 0 && (wrapping_begin(name).traits & (WRAPPER_UNKNOWN | WRAPPER_BUILT_IN)) != 0;
    if (call->read.wrapping.wrapper != NULL && !is_opaque)
        return;

    call->program = name;
    while (manners[call->manner].programs[0] != '\0' && !command_is_among(name, manners[call->manner].programs))
        call->manner++;
}

/* A word before the program, or the program. */
static void read_front(struct reading *r, struct call *call, const struct script_token *word)
{
    if (word == call->read.wrapped)
        script_next_call(&call->read);

    const char *text = word->value;
    const size_t name_size = strcspn(text, "=/ ");
    if (word == call->read.program) {
        read_program(r, call, word);
    } else if (word == call->read.text) {
        read_inner_script(r, word);
    } else if (text[name_size] == '=' && text[0] != '-') {
        r->is_straight = r->is_straight && strncmp(text, "PATH=", 5) != 0;
        report_value(r, USE_NAMED, word, text + name_size + 1);
    } else if (call->read.program == NULL) { /* a value of an array */
        report_value(r, USE_NAMED, word, text);
    }
}

static void end_call(struct reading *r, struct call *call, enum word_kind end)
{
    report_held(r, call, true);
    if (end != WORD_PIPE && end != WORD_END && call->program[0] != '\0' &&
        !command_is_among(call->program, " cd set umask "))
        r->is_first = false;
    if (command_is_among(call->program, call->argument_count == 0 ? " cd popd " : " pushd "))
        r->cwd[0] = '\0';
}

/* "xargs rm", "-exec rm {} +", "-exec sh -c 'rm $1'" */
static void look_behind_runner(struct reading *r, struct call *call, const struct script_token *word)
{
    if (call->has_runner && command_is_among(command_base_name(word->value), changers))
        miss(r, GAP_TARGET);
    else if (call->has_runner && strcmp(call->option, "-c") == 0 && !call->read.is_shell)
        read_inner_script(r, word);
    call->has_runner |= command_is_among(command_base_name(word->value), runners);
}

static void read_substitution(struct reading *r, const char *begin, const char *end)
{
    struct reading inner = *r; /* a cd in it ends with it */
    inner.is_straight = false;
    read_range(&inner, begin, end);
    r->words_left = inner.words_left;
}

/* Reads the substitutions and the redirection of any token. Returns the next token. */
static const struct script_token *read_token(struct reading *r, const struct script_token *token)
{
    for (uint32_t i = token->first_expansion; r->reader->missed != NULL && i < token->expansion_end; i++)
        if (r->script->expansions[i].kind == EXPANSION_COMMAND)
            read_substitution(r, r->script->expansions[i].begin, r->script->expansions[i].end);
    if (token->kind != WORD_INPUT && token->kind != WORD_OUTPUT)
        return token + 1;

    report(r, token->kind == WORD_INPUT ? USE_NAMED : USE_WRITTEN, token);
    const struct script_token *process = token + 1; /* as in >(tee log) */
    if (process->kind != WORD_GROUP || process->closing == NULL)
        return token + 1;
    read_substitution(r, process->end, process->closing->begin);
    return process->closing + 1;
}

/* Returns whether its program is a shell. */
static bool read_command(struct reading *r, const struct script_command *command)
{
    struct call call = {.program = "", .read = script_first_call(command), .held.value = ""};
    for (const struct script_token *next = command->first; next < command->end;) {
        if (r->words_left-- <= 0)
            return false;
        const struct script_token *word = next;
        next = read_token(r, word);
        if (word->kind != WORD_PLAIN)
            continue;

        if (r->reader->missed != NULL)
            look_behind_runner(r, &call, word);
        if (call.program[0] != '\0')
            read_argument(r, &call, word);
        else
            read_front(r, &call, word);
    }
    end_call(r, &call, command->end->kind);
    return call.read.is_shell;
}

static void read_tokens(struct reading *r)
{
    bool is_loop_head = false;
    for (const struct script_token *token = r->script->tokens; token->kind != WORD_END && r->words_left > 0;) {
        if (token->command != NULL) {
            (void)read_command(r, token->command);
            token = token->command->end;
            continue;
        }

        if (is_loop_head && token->kind == WORD_PLAIN)
            report_value(r, USE_NAMED, token, token->value);
        is_loop_head = token->kind == WORD_PLAIN && (is_loop_head || script_token_is(token, " for select "));
        if (token->kind != WORD_THEN && token->kind != WORD_PIPE)
            r->is_straight = false;
        if (token->kind == WORD_GROUP) /* a cd in a group ends with it */
            r->cwd[0] = '\0';
        r->words_left--;
        token = read_token(r, token);
    }
}

static void read_range(struct reading *r, const char *begin, const char *end)
{
    if (r->nesting == NESTING_MAX || r->words_left-- <= 0) {
        miss(r, GAP_UNREAD);
        return;
    }

    auto_script struct script script;
    script_read_long(begin, end, &script);
    const struct script *outer = r->script;
    r->script = &script;
    r->nesting++;
    if (script.tokens != NULL)
        read_tokens(r);
    r->nesting--;
    r->script = outer;

    if (!script.is_complete || r->words_left <= 0)
        miss(r, GAP_UNREAD);
}

/* Reads the line "#!/usr/bin/env bash". True: it names a shell. */
static bool read_interpreter(struct reading *r, const char *line)
{
    auto_script struct script script;
    script_read_range(line, line + strcspn(line, "\n"), &script);
    if (script.command_count == 0)
        return false;

    r->script = &script;
    const bool is_shell = read_command(r, script.commands);
    r->script = NULL;
    return is_shell;
}

void command_uses_find(const char *command, const struct command_reader *reader)
{
    struct reading r = {.reader = reader, .words_left = COMMAND_WORDS_MAX, .is_first = true, .is_straight = true};
    if (reader->cwd != NULL && strlen(reader->cwd) < sizeof r.cwd)
        memcpy(r.cwd, reader->cwd, strlen(reader->cwd) + 1);
    command = string_without_mark(command);
    if (strncmp(command, "#!", 2) != 0 || read_interpreter(&r, command + 2))
        read_range(&r, command, command + strlen(command));
}

/* --- the command of a job --- */

void command_append_clean(struct buffer *out, const char *command)
{
    for (const char *at = string_without_mark(command); *at != '\0';) {
        const size_t size = strcspn(at, "\r");
        const bool keeps_return = at[size] == '\r' && at[size + 1] != '\n' && at[size + 1] != '\0';
        buffer_append(out, at, size + keeps_return);
        at += size + (at[size] == '\r');
    }
}

void command_append_quoted(struct buffer *out, const char *text)
{
    buffer_append_char(out, '\'');
    for (; *text != '\0'; text++)
        if (*text == '\'')
            buffer_append_string(out, "'\\''");
        else
            buffer_append_char(out, *text);
    buffer_append_char(out, '\'');
}

void command_of_config(const cJSON *config, struct buffer *out)
{
    const cJSON *command = json_get(config, "command"), *argument;
    if (cJSON_IsString(command)) {
        buffer_append_string(out, command->valuestring);
        return;
    }
    cJSON_ArrayForEach(argument, json_get(config, "argv")) {
        command_append_quoted(out, cJSON_IsString(argument) ? argument->valuestring : "");
        buffer_append_char(out, ' ');
    }
}
