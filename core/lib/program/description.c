/* Turns the keys of a description into a struct program. lib/options/schema.h has the rules for its options. */
#include "lib/program/description.h"

#include <stdarg.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/limits.h"
#include "lib/base/scalar.h"
#include "lib/yaml/read.h"
#include "lib/yaml/schema.h"
#include "lib/yaml/shown.h"

#define ID_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_-"

enum { LIMIT_OPTIONS = 4, ADDED_OPTIONS = LIMIT_OPTIONS + 1, OWN_OPTIONS_MAX = PLUGIN_OPTIONS_MAX - ADDED_OPTIONS };

/* As in the shell executor, which enforces them. */
static const struct chronos_option limit_options[LIMIT_OPTIONS] = {
    {PROGRAM_LIMITS_PREFIX "memory", CHRONOS_OPTION_SIZE, CHRONOS_OPTION_PER_JOB, NULL, "1MiB..1024TiB",
     "Memory limit for all programs of the run together."},
    {PROGRAM_LIMITS_PREFIX "cpu", CHRONOS_OPTION_DURATION, CHRONOS_OPTION_PER_JOB, NULL, "1s..1000000h",
     "CPU time limit for all programs of the run together."},
    {PROGRAM_LIMITS_PREFIX "open_files", CHRONOS_OPTION_INT, CHRONOS_OPTION_PER_JOB, NULL, "3..1073741816",
     "Limit of open files for each program."},
    {PROGRAM_LIMITS_PREFIX "processes", CHRONOS_OPTION_INT, CHRONOS_OPTION_PER_JOB, NULL, "1..4194304",
     "Limit of processes and threads of the run."},
};

struct parser {
    const char *path;
    struct error *err;
    bool has_yaml_fault;
    struct chronos_option options[PLUGIN_OPTIONS_MAX]; /* borrow from the tree and from `defaults` */
    struct buffer defaults[OWN_OPTIONS_MAX];
    uint32_t lines[OWN_OPTIONS_MAX];
    uint32_t count;
};

/* --- keys and words --- */

static enum status refuse(const struct parser *parser, uint32_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static enum status refuse(const struct parser *parser, uint32_t line, const char *format, ...)
{
    char sentence[ERROR_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments); /* a longer one is cut */
    va_end(arguments);
    return error_set(parser->err, STATUS_INVALID, "%.200s:%u: %s", parser->path, line, sentence);
}

static struct shown show(const char *text)
{
    return text_shown(text, strlen(text));
}

/* Returns the position of `word` in a list that ends with NULL, or -1. */
static int find_word(const char *word, const char *const *words)
{
    for (int i = 0; words[i] != NULL; i++)
        if (strcmp(words[i], word) == 0)
            return i;
    return -1;
}

static enum status refuse_word(const struct parser *parser, uint32_t line, const char *what, const char *word,
                               const char *const *words)
{
    const char *near = nearest_word(word, words);
    if (near != NULL)
        return refuse(parser, line, "unknown %s \"%s\"; did you mean \"%s\"?", what, show(word).text, near);

    auto_buffer struct buffer list = {.limit = ERROR_MESSAGE_SIZE};
    for (int i = 0; words[i] != NULL; i++)
        buffer_appendf(&list, "%s%s", i > 0 ? ", " : "", words[i]);
    if (list.failed)
        return error_no_memory(parser->err);
    return refuse(parser, line, "unknown %s \"%s\"; use one of %s", what, show(word).text, list.data);
}

static enum status check_keys(const struct parser *parser, const struct tree *mapping, const char *const *keys)
{
    for (const struct tree *member = mapping->first; member != NULL; member = member->next) {
        if (find_word(member->key, keys) >= 0)
            continue;
        /* In {help: one, two}, YAML takes "two" for a key. */
        if (tree_is_empty(member) && strchr(member->key, ' ') != NULL)
            return refuse(parser, member->line, "unknown key \"%s\"; inside { }, put a text with a comma in quotes",
                          show(member->key).text);
        return refuse_word(parser, member->line, "key", member->key, keys);
    }
    return STATUS_OK;
}

/* Leaves *ret as it is if the key has no value. */
static enum status read_text(const struct parser *parser, const struct tree *mapping, const char *key, const char **ret)
{
    const struct tree *value = tree_member(mapping, key);
    if (value == NULL || tree_is_null(value))
        return STATUS_OK;
    if (value->kind != TREE_SCALAR)
        return refuse(parser, value->line, "%s is %s; write one text", key, tree_kind_name(value));
    *ret = value->text;
    return STATUS_OK;
}

static uint32_t line_of(const struct tree *mapping, const char *key)
{
    const struct tree *value = tree_member(mapping, key);
    return value != NULL ? value->line : mapping->line;
}

/* Reads the position of the key's value in `words`. Leaves *ret as it is if the key has no value. */
static enum status read_choice(const struct parser *parser, const struct tree *mapping, const char *key,
                               const char *const *words, int *ret)
{
    const char *word = NULL;
    TRY(read_text(parser, mapping, key, &word));
    if (word == NULL)
        return STATUS_OK;

    *ret = find_word(word, words);
    if (*ret < 0)
        return refuse_word(parser, line_of(mapping, key), key, word, words);
    return STATUS_OK;
}

/* Leaves *ret as it is if the key has no value. */
static enum status read_switch(const struct parser *parser, const struct tree *mapping, const char *key, bool *ret)
{
    const char *text = NULL;
    TRY(read_text(parser, mapping, key, &text));
    if (text != NULL && !scalar_read_bool(text, ret))
        return refuse(parser, line_of(mapping, key), "%s is \"%s\"; use true or false", key, show(text).text);
    return STATUS_OK;
}

/* --- options --- */

static enum status read_flags(const struct parser *parser, const struct tree *mapping, uint32_t *flags)
{
    static const struct {
        const char *key;
        uint32_t flag;
    } switches[] = {
        {"required", CHRONOS_OPTION_REQUIRED}, {"secret", CHRONOS_OPTION_SECRET},
        {"per_job", CHRONOS_OPTION_PER_JOB},   {"deprecated", CHRONOS_OPTION_DEPRECATED},
        {"list", CHRONOS_OPTION_LIST},         {"map", CHRONOS_OPTION_MAP},
        {"content", CHRONOS_OPTION_CONTENT},   {"administrator", CHRONOS_OPTION_ADMINISTRATOR},
    };
    for (size_t i = 0; i < sizeof switches / sizeof *switches; i++) {
        bool is_on = (*flags & switches[i].flag) != 0;
        TRY(read_switch(parser, mapping, switches[i].key, &is_on));
        *flags &= ~switches[i].flag;
        if (is_on)
            *flags |= switches[i].flag;
    }

    /* In the order of CHRONOS_OPTION_VALUES_..., which are multiples of the first. */
    static const char *const places[] = {"never", "text", "data", "body", "url", "header", "topic", NULL};
    int place = -1;
    TRY(read_choice(parser, mapping, "values", places, &place));
    *flags |= (uint32_t)(place + 1) * CHRONOS_OPTION_VALUES_NEVER;
    return STATUS_OK;
}

static bool is_written_as_text(int32_t type)
{
    const bool has_unit = type == CHRONOS_OPTION_DURATION || type == CHRONOS_OPTION_SIZE;
    return has_unit || type == CHRONOS_OPTION_STRING || type == CHRONOS_OPTION_ENUM;
}

static void write_json_scalar(const struct tree *tree, int32_t type, struct json_writer *w)
{
    const bool may_be_literal = !tree->quoted && !is_written_as_text(type);
    const enum yaml_meaning meaning = may_be_literal ? yaml_plain_meaning(tree->text) : YAML_TEXT;
    bool truth = meaning == YAML_TRUE;
    const bool is_switch = type == CHRONOS_OPTION_BOOL && scalar_read_bool(tree->text, &truth);
    if (is_switch || meaning == YAML_TRUE || meaning == YAML_FALSE)
        json_bool(w, truth);
    else if (meaning == YAML_NULL)
        json_null(w);
    else if (meaning == YAML_NUMBER && text_is_number(tree->text))
        json_raw(w, tree->text, strlen(tree->text));
    else
        json_string(w, tree->text);
}

static void write_json(const struct tree *tree, int32_t type, struct json_writer *w)
{
    if (tree->kind == TREE_SCALAR) {
        write_json_scalar(tree, type, w);
        return;
    }
    if (w->depth == JSON_WRITER_DEPTH - 1) {
        json_null(w);
        w->out->failed = STATUS_TOO_LARGE;
        return;
    }

    const bool is_object = tree->kind == TREE_MAPPING;
    (is_object ? json_object_begin : json_array_begin)(w);
    for (const struct tree *member = tree->first; member != NULL; member = member->next) {
        if (is_object)
            json_key(w, member->key);
        write_json(member, type, w);
    }
    (is_object ? json_object_end : json_array_end)(w);
}

/* In a struct chronos_option, the default of a single text is that text, and every other default is JSON. */
static enum status read_default(const struct parser *parser, const struct tree *mapping, struct chronos_option *option,
                                struct buffer *json)
{
    const bool is_single = (option->flags & (CHRONOS_OPTION_LIST | CHRONOS_OPTION_MAP)) == 0;
    if (is_single && is_written_as_text(option->type))
        return read_text(parser, mapping, "default", &option->def);

    const struct tree *value = tree_member(mapping, "default");
    if (value == NULL || tree_is_null(value))
        return STATUS_OK;
    buffer_init(json, PLUGIN_TEXT_MAX);
    struct json_writer w = json_writer_on(json);
    write_json(value, option->type, &w);
    if (json->failed)
        return refuse(parser, value->line, "default is too large; the limits are %d bytes and %d levels",
                      PLUGIN_TEXT_MAX, JSON_WRITER_DEPTH - 1);
    option->def = json->data;
    return STATUS_OK;
}

/* Refuses what the schema would accept, or would explain in the words of C. */
static enum status check_option(const struct parser *parser, uint32_t line, const struct chronos_option *option)
{
    const bool is_of_job = (option->flags & CHRONOS_OPTION_PER_JOB) != 0;
    const bool has_place = (option->flags & CHRONOS_OPTION_VALUES_MASK) != 0;
    const bool is_job_string = is_of_job && option->type == CHRONOS_OPTION_STRING;
    const size_t group_size = strlen(PROGRAM_LIMITS_PREFIX) - 1;
    if (strcspn(option->name, ".") == group_size && strncmp(option->name, PROGRAM_LIMITS_PREFIX, group_size) == 0)
        return refuse(parser, line, "every program has the option \"limits\" already; choose another name");
    if (strcmp(option->name, RUN_AS_OPTION) == 0)
        return refuse(parser, line, "every program has the option \"" RUN_AS_OPTION "\" already; remove it here");
    if (!is_of_job && (option->flags & CHRONOS_OPTION_SECRET) != 0)
        return refuse(parser, line,
                      "an option of the node cannot be secret, because other jobs may share the program's user; "
                      "remove per_job");
    if (has_place && !is_job_string)
        return refuse(parser, line, "only a string option of a job takes parameters and outputs; remove values");
    return STATUS_OK;
}

static enum status read_option(struct parser *parser, const struct tree *mapping)
{
    static const char *const keys[] = {"type", "help",    "default", "limits",        "required",   "secret",  "list",
                                       "map",  "per_job", "values",  "administrator", "deprecated", "content", NULL};
    /* In the order of enum chronos_option_type. */
    static const char *const types[] = {"string", "int", "number", "bool", "duration", "size", "enum", "json", NULL};
    if (mapping->kind != TREE_MAPPING)
        return refuse(parser, mapping->line, "write the option as %s: {type: string, help: ...}",
                      show(mapping->key).text);
    if (parser->count == OWN_OPTIONS_MAX)
        return refuse(parser, mapping->line, "a program can have at most %d options", OWN_OPTIONS_MAX);
    TRY(check_keys(parser, mapping, keys));

    int type = 0;
    TRY(read_choice(parser, mapping, "type", types, &type));

    const uint32_t at = parser->count++;
    struct chronos_option *option = &parser->options[at];
    parser->lines[at] = mapping->line;
    *option = (struct chronos_option){
        .name = mapping->key, .type = CHRONOS_OPTION_STRING + type, .flags = CHRONOS_OPTION_PER_JOB};
    TRY(read_flags(parser, mapping, &option->flags));
    TRY(read_text(parser, mapping, "help", &option->help));
    TRY(read_text(parser, mapping, "limits", &option->limits));
    TRY(read_default(parser, mapping, option, &parser->defaults[at]));
    return check_option(parser, mapping->line, option);
}

/* The schema has refused the options. The shortest beginning of them that it refuses ends with the wrong one. */
static enum status blame_option(const struct parser *parser)
{
    for (uint32_t count = 1; count <= parser->count; count++) {
        struct plugin_schema *schema = NULL;
        struct error why;
        const enum status status = plugin_schema_new(parser->options, count, sizeof *parser->options, &schema, &why);
        plugin_schema_free(schema);
        if (status != STATUS_OK)
            return refuse(parser, parser->lines[count - 1], "%s", why.message);
    }
    return parser->err->code;
}

static enum status read_options(struct parser *parser, const struct tree *options, struct plugin_schema **ret)
{
    if (options != NULL && !tree_is_null(options)) {
        if (options->kind != TREE_MAPPING)
            return refuse(parser, options->line, "options is %s; write one line for each, as NAME: {type: string}",
                          tree_kind_name(options));
        for (const struct tree *option = options->first; option != NULL; option = option->next)
            TRY(read_option(parser, option));
    }

    memcpy(parser->options + parser->count, limit_options, sizeof limit_options);
    parser->options[parser->count + LIMIT_OPTIONS] = program_run_as_option;
    const uint32_t count = parser->count + ADDED_OPTIONS;
    if (plugin_schema_new(parser->options, count, sizeof *parser->options, ret, parser->err) != STATUS_OK)
        return blame_option(parser);
    return STATUS_OK;
}

/* --- the top level --- */

/* `example` NULL: the key is optional. */
static enum status copy_text(const struct parser *parser, const struct tree *root, const char *key, const char *example,
                             char *out, size_t out_size)
{
    const char *text = "";
    TRY(read_text(parser, root, key, &text));
    if (text[0] == '\0' && example != NULL)
        return refuse(parser, line_of(root, key), "%s is missing; add a line such as \"%s: %s\"", key, key, example);
    if (strlen(text) >= out_size)
        return refuse(parser, line_of(root, key), "%s is too long; the limit is %zu bytes", key, out_size - 1);
    memcpy(out, text, strlen(text) + 1);
    return STATUS_OK;
}

static enum status read_names(const struct parser *parser, const struct tree *root, struct program *program)
{
    /* Nodes and agents treat these executors in their own ways, even where they are not loaded. */
    static const char *const bundled[] = {"shell",  "http",      "smtp",       "sql",     "mqtt",
                                          "backup", "container", "kubernetes", "systemd", NULL};
    TRY(copy_text(parser, root, "id", "redis-flush", program->id, sizeof program->id));
    if (program->id[strspn(program->id, ID_CHARACTERS)] != '\0')
        return refuse(parser, line_of(root, "id"), "id is \"%s\"; use a-z, 0-9, _ and -", show(program->id).text);
    if (find_word(program->id, bundled) >= 0)
        return refuse(parser, line_of(root, "id"), "the id \"%s\" belongs to an executor of Chronos; choose another",
                      program->id);

    TRY(copy_text(parser, root, "summary", "Deletes keys", program->summary, sizeof program->summary));
    TRY(copy_text(parser, root, "version", NULL, program->version, sizeof program->version));
    if (program->version[0] == '\0')
        program->version[0] = '0';
    return STATUS_OK;
}

static enum status read_command(const struct parser *parser, const struct tree *root, struct program *program)
{
    char name[FILE_PATH_SIZE] = "";
    TRY(copy_text(parser, root, "program", "flush.py", name, sizeof name));
    if (path_join(program->path, sizeof program->path, program->directory, name, parser->err) != STATUS_OK)
        return refuse(parser, line_of(root, "program"), "the path of the program is too long");

    TRY(copy_text(parser, root, "check", NULL, program->check_argument, sizeof program->check_argument));
    bool ignored;
    if (scalar_read_bool(program->check_argument, &ignored))
        return refuse(
            parser, line_of(root, "check"),
            "check is the argument that asks the program for a check; write \"check: --check\", or remove it");
    /* A program that does not recognize the argument does its real work. */
    const bool names_file = program->check_argument[0] != '-' && strpbrk(program->check_argument, "./") != NULL;
    const bool has_several_words = strpbrk(program->check_argument, " \t\n") != NULL;
    if (names_file || has_several_words)
        return refuse(parser, line_of(root, "check"),
                      "check is one argument for the same program, not a command; write \"check: --check\"");

    TRY(copy_text(parser, root, "sha256", NULL, program->sha256, sizeof program->sha256));
    const size_t digits = strspn(program->sha256, "0123456789abcdefABCDEF");
    if (program->sha256[0] != '\0' && digits != sizeof program->sha256 - 1)
        return refuse(parser, line_of(root, "sha256"), "sha256 needs the 64 digits of: sha256sum %.200s",
                      program->path);
    return STATUS_OK;
}

static enum status read_behaviour(const struct parser *parser, const struct tree *root, struct program *program)
{
    bool uses_local_files = true;
    TRY(read_switch(parser, root, "local_files", &uses_local_files));
    program->kind = uses_local_files ? PROGRAM_LOCAL : PROGRAM_ANYWHERE;

    static const char *const errors[] = {"exit_code", "last_line", NULL};
    int error = 0;
    TRY(read_choice(parser, root, "error", errors, &error));
    program->reports_last_line = error == 1;
    return STATUS_OK;
}

static enum status read_root(struct parser *parser, const struct tree *root, struct program *program)
{
    static const char *const keys[] = {"id",    "summary", "version",     "program", "sha256",
                                       "check", "error",   "local_files", "options", NULL};
    if (root == NULL || root->kind != TREE_MAPPING)
        return refuse(parser, 1, "write the keys id, summary and program; see docs/reference/program-executors.md");
    TRY(check_keys(parser, root, keys));

    (void)snprintf(program->description_path, sizeof program->description_path, "%s", parser->path);
    const int directory_size = (int)(strrchr(parser->path, '/') - parser->path);
    (void)snprintf(program->directory, sizeof program->directory, "%.*s", directory_size > 0 ? directory_size : 1,
                   parser->path);

    TRY(read_names(parser, root, program));
    TRY(read_command(parser, root, program));
    TRY(read_behaviour(parser, root, program));
    return read_options(parser, tree_member(root, "options"), &program->component.schema);
}

static void keep_first_fault(void *arg, const struct yaml_fault *fault)
{
    struct parser *parser = arg;
    if (fault->code == STATUS_OK || parser->has_yaml_fault)
        return;
    parser->has_yaml_fault = true;
    (void)refuse(parser, fault->line, "%s", fault->sentence);
}

/* *ret_line gets the line of the key `program`. */
static enum status read_document(struct parser *parser, struct bytes text, struct program *program, uint32_t *ret_line)
{
    struct tree *documents =
        yaml_read(text.size > 0 ? text.data : "", text.size, YAML_CONFIGURATION, keep_first_fault, parser);
    if (documents == NULL || parser->has_yaml_fault) { /* each failure comes with a fault */
        tree_free(documents);
        return STATUS_INVALID;
    }

    const struct tree *root = documents->first;
    if (root != NULL && root->kind == TREE_MAPPING)
        *ret_line = line_of(root, "program");
    const enum status status = read_root(parser, root, program);

    for (uint32_t i = 0; i < parser->count; i++)
        buffer_deinit(&parser->defaults[i]);
    tree_free(documents);
    return status;
}

static enum status parse(const char *path, struct bytes text, struct program **ret, uint32_t *ret_line,
                         struct error *err)
{
    struct program *program = program_new();
    if (program == NULL) {
        (void)error_no_memory(err);
        return STATUS_NO_MEMORY;
    }

    struct parser parser = {.path = path, .err = err};
    const enum status status = read_document(&parser, text, program, ret_line);
    if (status != STATUS_OK) {
        program_free(program);
        return status;
    }
    *ret = program;
    return STATUS_OK;
}

enum status program_parse(const char *path, struct bytes text, struct program **ret, struct error *err)
{
    uint32_t line = 0;
    return parse(path, text, ret, &line, err);
}

enum status program_parse_bundled(const char *directory, const char *plugin, const char *description,
                                  struct program **ret, struct error *err)
{
    /* The check of a program follows no symbolic link. Without the directory, that check says what is missing. */
    auto_free char *resolved = realpath(directory, NULL);
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", resolved != NULL ? resolved : "", plugin);

    TRY(program_parse(path, (struct bytes){description, strlen(description)}, ret, err));
    (*ret)->component.shorthand = (*ret)->id;
    (*ret)->component.plugin_name = plugin;
    return STATUS_OK;
}

/* --- files --- */

bool program_is_description(const char *file)
{
    const char *suffix = strrchr(file, '.');
    return suffix != NULL && (strcmp(suffix, ".yaml") == 0 || strcmp(suffix, ".yml") == 0);
}

static enum status check_program(const struct program *program, bool is_pinned, struct error *err)
{
    struct stat hashed = {.st_ino = 0};
    const enum status status = program_verify(program, &hashed, err);
    const bool has_words = strchr(program->path, ' ') != NULL && strchr(program->directory, ' ') == NULL;
    if (status == STATUS_NOT_FOUND && has_words)
        return error_set(err, status,
                         "name one file, without an interpreter or arguments, and begin a script with a "
                         "line such as #!/usr/bin/env python3");
    TRY(status);

    if (is_pinned && program->sha256[0] == '\0')
        return error_set(err, STATUS_INVALID,
                         "the configuration pins only this description; add the key sha256 here, with the digits "
                         "of: sha256sum %.200s",
                         program->path);
    return STATUS_OK;
}

enum status program_load(const char *directory, const char *file, const char *sha256, struct program **ret,
                         struct error *err)
{
    char path[FILE_PATH_SIZE];
    auto_buffer struct buffer text = {.limit = PROGRAM_DESCRIPTION_MAX};
    if (program_read_description(directory, file, sha256, &text, path, err) != STATUS_OK)
        return error_wrap(err, "plugin %.200s", file);

    struct program *program = NULL;
    uint32_t line = 0;
    TRY(parse(path, buffer_bytes(&text), &program, &line, err));

    if (check_program(program, sha256 != NULL, err) != STATUS_OK) {
        program_free(program);
        return error_wrap(err, "%.200s:%u: program", path, line);
    }
    *ret = program;
    return STATUS_OK;
}
