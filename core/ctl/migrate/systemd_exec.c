/* Turns the command lines of a service (systemd.service(5)) into lines of a script with the same arguments. */
#include <stdio.h>

#include "ctl/migrate/systemd_internal.h"
#include "lib/base/json_get.h"

struct commands {
    struct service *service;
    const cJSON *env;
    struct buffer files;        /* lines that read the environment files */
    struct buffer raw, word;    /* a word as it is in the unit, and for the shell */
    struct buffer plain, again; /* the command, and the same for `eval` */
    bool needs_eval;
    bool names_user;
    unsigned count;
};

static size_t name_size(const char *at)
{
    return *at >= '0' && *at <= '9' ? 0 : strspn(at, NAME_LETTERS);
}

/* NULL: Environment does not set it. */
static const char *use_variable(struct commands *c, const char *at, size_t size)
{
    char name[128];
    (void)snprintf(name, sizeof name, "$%.*s", (int)size, at);
    const char *value = json_get_string(c->env, name + 1);
    const bool is_of_user = strcmp(name, "$HOME") == 0 || strcmp(name, "$USER") == 0 || strcmp(name, "$LOGNAME") == 0;
    if (value == NULL && c->files.size == 0 && !(is_of_user && (c->names_user || !c->service->is_of_system)))
        service_differs(c->service, GAP_MINOR, name, "the service does not set it, so its value may differ");
    return value;
}

/* Within a word, systemd replaces ${NAME} and "$$", and leaves $NAME and ${NAME:-x} as they are. */
static void append_with_variables(struct commands *c, const char *word)
{
    const char *begin = word, *at = word;
    while ((at = strchr(at, '$')) != NULL) {
        const size_t size = at[1] == '{' ? name_size(at + 2) : 0;
        const bool is_variable = size > 0 && at[2 + size] == '}';
        if (at[1] == '$')
            script_quote(&c->word, begin, (size_t)(at + 1 - begin));
        else if (is_variable && at > begin)
            script_quote(&c->word, begin, (size_t)(at - begin));
        if (is_variable) {
            buffer_appendf(&c->word, "\"%.*s\"", (int)size + 3, at);
            (void)use_variable(c, at + 2, size);
        } else if (at[1] == '{' && at[2 + size] != ':') {
            service_differs(c->service, GAP_MAJOR, "${...}", "systemd removes it if it has no name of a variable");
        }
        const size_t taken = is_variable ? size + 3 : at[1] == '$' ? 2 : 0;
        at += taken > 0 ? taken : 1;
        begin = taken > 0 ? at : begin;
    }
    if (*begin != '\0' || begin == word)
        script_quote(&c->word, begin, strlen(begin));
}

static void end_word(struct commands *c)
{
    buffer_appendf(&c->plain, " %s", text_of(&c->word));
    buffer_append_char(&c->again, ' ');
    script_quote(&c->again, text_of(&c->word), c->word.size);
    buffer_clear(&c->word);
}

/* systemd splits the value of a word $NAME at blanks outside quotes. The shell does the same if it has no quotes. */
static void add_split_variable(struct commands *c, const char *name)
{
    if (*name == '\0' || name[name_size(name)] != '\0')
        return service_differs(c->service, GAP_MAJOR, "$...",
                               "systemd removes a word that begins with \"$\" and is no variable");
    const char *value = use_variable(c, name, strlen(name));
    if (c->files.size > 0 || (value != NULL && strpbrk(value, "'\"\\\r") != NULL)) {
        buffer_appendf(&c->again, " \"$(splitenv %s)\"", name);
        c->needs_eval = c->service->splits_as_systemd = true;
        return;
    }
    buffer_appendf(&c->word, "$%s", name);
    end_word(c);
    c->service->splits_in_shell = true;
}

static void add_argument(struct commands *c, const char *word, bool has_variables)
{
    if (has_variables && *word == '$' && word[1] != '{' && word[1] != '$')
        return add_split_variable(c, word + 1);
    if (has_variables)
        append_with_variables(c, word);
    else
        script_quote(&c->word, word, strlen(word));
    end_word(c);
}

/* NULL: the command has ended. A ";" that is a word of its own separates commands. */
static const char *take_word(struct commands *c, const char **at)
{
    *at += strspn(*at, " \t");
    const bool is_separator = **at == ';' && strcspn(*at, " \t") == 1;
    buffer_clear(&c->raw);
    const bool has_word = unit_take_word(at, &c->raw);
    return has_word && !is_separator ? service_expand(c->service, c->service->unit, text_of(&c->raw)) : NULL;
}

static void add_program(struct commands *c, const char *word, size_t marks)
{
    struct service *s = c->service;
    const char *program = word + marks;
    if (strcspn(word, "@") < marks)
        service_differs(s, GAP_MAJOR, "the prefix @", "remove the first argument, which is the program's name");
    if (strcspn(word, "+!") < marks && c->names_user)
        service_differs(s, GAP_MAJOR, "the prefix + or !", "systemd runs that command as root");
    if (strcspn(word, "|") < marks)
        service_differs(s, GAP_MAJOR, "the prefix |", "systemd runs that command in the user's shell");
    if (*program != '/') {
        buffer_append_string(&c->word, "env"); /* so that no builtin of the shell runs */
        end_word(c);
    }
    if (*program != '/' && !json_has_string(c->env, "PATH", SYSTEMD_PATH))
        service_differs(s, GAP_MINOR, "PATH", "systemd does not use it to find the program; give its absolute path");
    script_quote(&c->word, program, strlen(program));
    end_word(c);
}

/* The shell reports a signal as a code above 128. */
static void skip_on_failure(struct buffer *script)
{
    buffer_append_string(script, " || { test $? -le 128 || exit 1; ");
    script_say_unmet(script, "ExecCondition");
    buffer_appendf(script, "; exit %d; }", SCRIPT_SKIP_CODE);
}

static void add_command(struct commands *c, const char **at, bool is_condition)
{
    struct service *s = c->service;
    const char *word = take_word(c, at);
    if (word == NULL)
        return;
    const size_t marks = strspn(word, "-@:+!|");
    const bool may_fail = memchr(word, '-', marks) != NULL, has_variables = memchr(word, ':', marks) == NULL;
    buffer_clear(&c->plain);
    buffer_clear(&c->again);
    c->needs_eval = false;
    add_program(c, word, marks);
    while ((word = take_word(c, at)) != NULL)
        add_argument(c, word, has_variables);
    const struct buffer *line = c->needs_eval ? &c->again : &c->plain;
    buffer_append(&s->script, c->files.data, c->files.size); /* an earlier command may have written them */
    buffer_appendf(&s->script, "\n%s%s", c->needs_eval ? "eval" : "",
                   text_of(line) + (!c->needs_eval && line->size > 0));
    if (may_fail)
        buffer_append_string(&s->script, " || true");
    else if (is_condition)
        skip_on_failure(&s->script);
    s->script.failed = line->failed != STATUS_OK ? line->failed : s->script.failed;
    s->skips |= is_condition;
    s->checks += 1 + (c->files.size > 0);
    c->count++;
}

static unsigned add_lines(struct commands *c, const char *key)
{
    const unsigned before = c->count;
    for (const char *value = NULL; (value = unit_next_value(c->service->unit, key, value)) != NULL;)
        for (const char *at = value; *at != '\0' && c->service->script.failed == STATUS_OK;)
            add_command(c, &at, strcmp(key, "Service.ExecCondition") == 0);
    return c->count - before;
}

static void add_environment_file(struct commands *c, const char *value)
{
    struct service *s = c->service;
    const bool may_lack = *value == '-';
    const char *path = service_expand(s, s->unit, value + may_lack);
    if (*path != '/' || strpbrk(path, "*?[") != NULL)
        return service_differs(s, GAP_MAJOR, "EnvironmentFile", "the command reads only a file with an absolute path");
    service_differs(s, GAP_MINOR, "EnvironmentFile", "the job's user must be able to read it where the job runs");
    s->reads_files = true;
    buffer_append_char(&c->files, '\n');
    if (may_lack) {
        buffer_append_string(&c->files, "test ! -e ");
        script_quote(&c->files, path, strlen(path));
        buffer_append_string(&c->files, " || ");
    }
    buffer_append_string(&c->files, "readenv ");
    script_quote(&c->files, path, strlen(path));
}

void service_add_commands(struct service *s)
{
    struct commands c = {
        .service = s, .env = json_get(s->job, "env"), .names_user = unit_value(s->unit, "Service.User") != NULL};
    struct buffer *const buffers[] = {&c.files, &c.raw, &c.word, &c.plain, &c.again};
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_init(buffers[i], SCRIPT_MAX);
    for (const char *value = NULL; (value = unit_next_value(s->unit, "Service.EnvironmentFile", value)) != NULL;)
        add_environment_file(&c, value);
    (void)add_lines(&c, "Service.ExecCondition");
    if (s->skips) /* a failure must not count as "nothing to do" */
        buffer_appendf(&s->script, "\ntrap 'test $? != %d || exit 1' EXIT", SCRIPT_SKIP_CODE);
    (void)add_lines(&c, "Service.ExecStartPre");
    if (add_lines(&c, "Service.ExecStart") == 0)
        service_differs(s, GAP_MAJOR, "ExecStart", "the service has none");
    if (add_lines(&c, "Service.ExecStartPost") > 0 && !service_is_oneshot(s))
        service_differs(s, GAP_MINOR, "ExecStartPost", "it runs after the end of ExecStart, not beside it");
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_deinit(buffers[i]);
}
