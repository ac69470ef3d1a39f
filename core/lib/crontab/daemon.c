#include "lib/crontab/daemon.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/systemd/unit.h"

#define WITH_VALUE "Lmx" /* options */

enum { TEXTS_MAX = 256 << 10 };

/* NULL at the end. */
static const char *next_text(const struct buffer *texts, const char *previous)
{
    const size_t at = previous != NULL ? (size_t)(previous - texts->data) + strlen(previous) + 1 : 0;
    return at < texts->size ? texts->data + at : NULL;
}

/* --- the process --- */

static bool read_of_process(pid_t pid, const char *name, struct buffer *out)
{
    char path[64];
    struct error ignored; /* the caller has another source */
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    if (file_read(path, out, &ignored) == STATUS_OK)
        return true;
    buffer_clear(out);
    return false;
}

/* A loader or the agent's stand-in may stand before it. */
static const char *find_program(const struct buffer *arguments)
{
    for (const char *word = NULL; (word = next_text(arguments, word)) != NULL;) {
        const char *name = strrchr(word, '/') != NULL ? strrchr(word, '/') + 1 : word;
        if (strcmp(name, "cron") == 0 || strcmp(name, "crond") == 0)
            return word;
    }
    return NULL;
}

/* Cron leaves its pid file behind, and a test of its lock could keep a new cron from starting. */
pid_t cron_daemon_pid(const char *root)
{
    struct cron_file file;
    struct buffer arguments;
    struct error ignored; /* then it does not run */
    if (*root != '\0')
        return 0;
    const bool is_read = cron_file_read(root, CRON_PID_FILE, &file, &ignored) == STATUS_OK;
    const long pid = is_read ? strtol(cron_text_of(&file.text), NULL, 10) : 0;
    cron_file_deinit(&file);
    if (pid <= 0 || pid > INT32_MAX)
        return 0;
    buffer_init(&arguments, TEXTS_MAX);
    const bool runs = read_of_process((pid_t)pid, "cmdline", &arguments)
                          ? find_program(&arguments) != NULL
                          : kill((pid_t)pid, 0) != 0 && errno == EPERM; /* /proc hides other users */
    buffer_deinit(&arguments);
    return runs ? (pid_t)pid : 0;
}

/* --- the service --- */

static void add_file(const char *root, const char *path, struct buffer *environment)
{
    struct cron_file file;
    struct error ignored; /* it is optional */
    struct bytes line;
    const bool is_read = cron_file_read(root, path, &file, &ignored) == STATUS_OK;
    for (size_t at = 0; is_read && cron_next_line(buffer_bytes(&file.text), &at, &line);) {
        struct cron_syntax syntax;
        if (cron_syntax_read(CRON_DIALECT_MACHINE, NULL, NULL, line, &syntax) && syntax.kind == CRON_SYNTAX_VARIABLE) {
            buffer_appendf(environment, "%s=", cron_text_of(&syntax.name));
            cron_put_text(environment, cron_text_of(&syntax.value));
        }
        cron_syntax_deinit(&syntax);
    }
    cron_file_deinit(&file);
}

static void add_words(const char *text, struct buffer *out)
{
    while (text != NULL && unit_take_word(&text, out))
        buffer_append_char(out, '\0');
}

/* A masked unit counts as its package has it. Call unit_deinit in any case. */
static bool load_unit(const char *root, struct unit *ret)
{
    static const char *const names[] = {"cron.service", "crond.service", "cronie.service"};
    char packaged[FILE_PATH_SIZE];
    struct error ignored; /* then the usual files count */
    const bool has_path = cron_rooted(root, "/lib/systemd/system", packaged);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        unit_init(ret, names[i]);
        if (unit_load(ret, NULL, root, &ignored) == STATUS_OK ||
            (has_path && unit_load(ret, packaged, NULL, &ignored) == STATUS_OK))
            return true;
        unit_deinit(ret);
    }
    unit_init(ret, names[0]);
    return false;
}

static void add_environment(const char *root, const struct unit *unit, struct buffer *out)
{
    static const char *const usual[] = {"/etc/default/cron", "/etc/default/cronie", "/etc/sysconfig/crond"};
    for (size_t i = 0; unit == NULL && i < sizeof usual / sizeof *usual; i++)
        add_file(root, usual[i], out);
    if (unit == NULL)
        return;
    for (const char *value = NULL; (value = unit_next_value(unit, "Service.Environment", value)) != NULL;)
        add_words(value, out);
    for (const char *value = NULL; (value = unit_next_value(unit, "Service.EnvironmentFile", value)) != NULL;)
        add_file(root, value + (*value == '-'), out);
}

static void add_arguments(const char *command, struct cron_daemon *daemon)
{
    struct buffer words;
    buffer_init(&words, TEXTS_MAX);
    add_words(command, &words);
    for (const char *word = NULL; (word = next_text(&words, word)) != NULL;) {
        if (*word == '$')
            add_words(cron_daemon_variable(daemon, word + 1), &daemon->arguments);
        else
            cron_put_text(&daemon->arguments, word);
    }
    buffer_deinit(&words);
}

void cron_daemon_read(const char *root, struct cron_daemon *ret)
{
    struct unit unit;
    ret->pid = cron_daemon_pid(root);
    buffer_init(&ret->arguments, TEXTS_MAX);
    buffer_init(&ret->environment, TEXTS_MAX);
    const bool has_arguments = ret->pid != 0 && read_of_process(ret->pid, "cmdline", &ret->arguments);
    if (has_arguments && read_of_process(ret->pid, "environ", &ret->environment))
        return;
    const bool has_unit = load_unit(root, &unit);
    add_environment(root, has_unit ? &unit : NULL, &ret->environment);
    if (!has_arguments)
        add_arguments(has_unit ? unit_value(&unit, "Service.ExecStart") : "cron $EXTRA_OPTS $DAEMON_ARGS $CRONDARGS",
                      ret);
    unit_deinit(&unit);
}

void cron_daemon_deinit(struct cron_daemon *daemon)
{
    buffer_deinit(&daemon->arguments);
    buffer_deinit(&daemon->environment);
}

/* --- questions --- */

const char *cron_daemon_option(const struct cron_daemon *daemon, char letter)
{
    const char *word = find_program(&daemon->arguments);
    while (word != NULL && (word = next_text(&daemon->arguments, word)) != NULL) {
        const char *flag = word + 1;
        if (*word != '-')
            continue;
        const size_t plain = strcspn(flag, WITH_VALUE);
        if (memchr(flag, letter, plain) != NULL)
            return "";
        flag += plain;
        if (*flag != '\0' && flag[1] == '\0')
            word = next_text(&daemon->arguments, word);
        if (*flag == letter)
            return flag[1] != '\0' ? flag + 1 : word;
    }
    return NULL;
}

const char *cron_daemon_program(const struct cron_daemon *daemon)
{
    return find_program(&daemon->arguments);
}

const char *cron_daemon_other_option(const struct cron_daemon *daemon, const char *letters)
{
    const char *word = find_program(&daemon->arguments);
    while (word != NULL && (word = next_text(&daemon->arguments, word)) != NULL) {
        if (*word != '-')
            return word;
        const char *flag = word + 1, *valued = flag + strcspn(flag, WITH_VALUE);
        if (flag + strspn(flag, letters) < valued + (*valued != '\0'))
            return word;
        if (*valued != '\0' && valued[1] == '\0')
            word = next_text(&daemon->arguments, word);
    }
    return NULL;
}

const char *cron_daemon_variable(const struct cron_daemon *daemon, const char *name)
{
    const size_t size = strlen(name);
    const char *value = NULL;
    for (const char *one = NULL; (one = next_text(&daemon->environment, one)) != NULL;)
        if (strncmp(one, name, size) == 0 && one[size] == '=')
            value = one + size + 1;
    return value;
}
