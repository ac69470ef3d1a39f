/* Turns the conditions and assertions of a unit (systemd.unit(5)) into tests of the shell. */
#include "ctl/migrate/systemd_internal.h"

#define CONDITION "Unit.Condition"
#define ASSERTION "Unit.Assert"

/* Each "@" stands for the path in quotes, and "%" for it as a pattern. */
static const struct {
    const char *kind, *test;
} tests[] = {
    {"PathExists", "test -e @"},
    {"PathExistsGlob", "(set +f -- %; test -e \"$1\" || test -h \"$1\")"},
    {"PathIsDirectory", "test -d @"},
    {"PathIsSymbolicLink", "test -h @"},
    {"PathIsMountPoint", "command -p mountpoint -q @"},
    {"FileNotEmpty", "{ test -f @ && test -s @; }"},
    {"FileIsExecutable", "{ test -f @ && test -x @; }"},
    {"DirectoryNotEmpty", "{ test -d @ && test -n \"$(command -p ls @)\"; }"},
};

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* As unit_next, for the keys with this prefix. They make one list, which an empty value clears. */
static bool next_check(const struct unit *unit, const char *prefix, struct unit_setting *check)
{
    const bool is_first = check->key == NULL;
    for (struct unit_setting one = *check; is_first && unit_next(unit, &one);)
        if (*one.value == '\0' && has_prefix(one.key, prefix))
            *check = one;
    while (unit_next(unit, check))
        if (has_prefix(check->key, prefix))
            return true;
    return false;
}

/* Timers of util-linux and systemd have the first one, which holds on each machine that has booted. */
static bool is_implied(const struct unit_setting *check, const struct unit *service)
{
    enum { COMPARED_MAX = 64 };
    const char *prefix = has_prefix(check->key, CONDITION) ? CONDITION : ASSERTION;
    struct unit_setting one = {NULL, NULL};
    if (strcmp(check->key, CONDITION "PathExists") == 0 && strcmp(check->value, "!/etc/initrd-release") == 0)
        return true;
    for (int i = 0; i < COMPARED_MAX && *check->value != '|' && next_check(service, prefix, &one); i++)
        if (strcmp(one.key, check->key) == 0 && strcmp(one.value, check->value) == 0)
            return true;
    return false;
}

/* Each comparison reads the whole service, so further conditions of a timer count as its own. */
enum { TIMER_CHECKS_MAX = 64 };

bool timer_has_own_condition(const struct unit *timer, const struct unit *service)
{
    static const char *const prefixes[] = {CONDITION, ASSERTION};
    int count = 0;
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        for (struct unit_setting one = {NULL, NULL}; next_check(timer, prefixes[i], &one);)
            if (++count > TIMER_CHECKS_MAX || !is_implied(&one, service))
                return true;
    return false;
}

/* Tests of which one must hold. */
struct choice {
    struct buffer shell; /* each ends with "||" */
    struct buffer names; /* as the unit has them */
};

/* False: the shell has no such test. */
static bool append_test(struct service *s, const struct unit *unit, const char *key, const char *kind,
                        const char *value, struct choice *to)
{
    struct buffer *out = &to->shell;
    const bool is_negated = *value == '!';
    const char *path = service_expand(s, unit, value + is_negated + strspn(value + is_negated, " \t"));
    size_t i = 0;
    while (i < sizeof tests / sizeof *tests && strcmp(tests[i].kind, kind) != 0)
        i++;
    if (i == sizeof tests / sizeof *tests || *path != '/')
        return false;
    if (strchr(tests[i].test, '%') != NULL && path[strspn(path, NAME_LETTERS "/.-*?[]")] != '\0')
        return false;
    buffer_append_string(out, is_negated ? "! " : "");
    for (const char *at = tests[i].test; *at != '\0'; at++)
        if (*at == '@')
            script_quote(out, path, strlen(path));
        else if (*at == '%')
            buffer_append_string(out, path);
        else
            buffer_append_char(out, *at);
    buffer_append_string(out, " || ");
    buffer_appendf(&to->names, "%s%s=%s%s", to->names.size > 0 ? " or " : "", strchr(key, '.') + 1,
                   is_negated ? "!" : "", path);
    return true;
}

/* Moves the tests to the script. */
static void end_tests(struct service *s, struct choice *from, int exit_code)
{
    if (from->shell.size > 0) {
        buffer_appendf(&s->script, "\n%s{ ", from->shell.data);
        script_say_unmet(&s->script, text_of(&from->names));
        buffer_appendf(&s->script, "; exit %d; }", exit_code);
    }
    s->script.failed = from->shell.failed != STATUS_OK ? from->shell.failed : s->script.failed;
    buffer_clear(&from->shell);
    buffer_clear(&from->names);
}

/* All checks must hold, and one of those with "|". */
static void add_checks(struct service *s, const struct unit *unit, const char *prefix, int exit_code)
{
    struct choice test, any;
    struct buffer *const buffers[] = {&test.shell, &test.names, &any.shell, &any.names};
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_init(buffers[i], SCRIPT_MAX);
    for (struct unit_setting one = {NULL, NULL}; next_check(unit, prefix, &one);) {
        const bool is_any = *one.value == '|';
        const char *value = one.value + is_any + strspn(one.value + is_any, " \t");
        if (!append_test(s, unit, one.key, one.key + strlen(prefix), value, is_any ? &any : &test)) {
            service_differs(s, GAP_MAJOR, one.key, "only systemd can test it");
            continue;
        }
        end_tests(s, &test, exit_code);
        service_needs_file(s, one.key);
        s->checks++;
        s->skips |= exit_code == SCRIPT_SKIP_CODE;
    }
    end_tests(s, &any, exit_code);
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_deinit(buffers[i]);
}

void service_add_conditions(struct service *s)
{
    if (timer_has_own_condition(s->timer, s->unit)) {
        add_checks(s, s->timer, CONDITION, SCRIPT_SKIP_CODE);
        add_checks(s, s->timer, ASSERTION, 1);
    }
    add_checks(s, s->unit, CONDITION, SCRIPT_SKIP_CODE);
    add_checks(s, s->unit, ASSERTION, 1);
}
