/* Cron starts a line in its user's home, with few variables. Under --jobs, the line inherits the directory and the
 * environment of Chronos. This file finds the lines for which the difference may matter, and the lines of other users
 * that need what they do not inherit. */
#include <elf.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/crontab/standalone/process.h"
#include "lib/shell/named_paths.h"
#include "lib/shell/variables.h"

#define PATH_OF_CRON "/usr/bin:/bin"

enum { PASSWD_ENTRY_SIZE = 16384, VARIABLE_NAME_SIZE = 64 };

struct comparison {
    const struct cron_entry *entry;
    struct buffer *out;
    char home[FILE_PATH_SIZE]; /* under cron; "": not known */
    struct buffer set;         /* the variables that the command has set so far, each between blanks */
    bool has_work, has_other_program;
    bool has_moved, has_script, is_in_interpreter; /* of find_script */
};

static bool is_same_file(const char *one, const char *other)
{
    struct stat a, b;
    if (stat(one, &a) != 0)
        return false;
    if (stat(other, &b) != 0)
        return false;
    return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static void find_home(struct comparison *c)
{
    struct passwd user, *found = NULL;
    char memory[PASSWD_ENTRY_SIZE];
    const char *home = cron_entry_variable(c->entry, "HOME");
    if (home == NULL) {
        (void)getpwuid_r(geteuid(), &user, memory, sizeof memory, &found); /* after a failure, `found` is NULL */
        home = found != NULL ? found->pw_dir : "";
    }
    (void)snprintf(c->home, sizeof c->home, "%s", home);
}

/* A program that cron would not find at all needs no warning, because nobody relies on that. */
static void compare_program(void *arg, const struct command_use *use)
{
    struct comparison *c = arg;
    if (use->kind != USE_PROGRAM || command_is_among(use->text, " echo printf "))
        return;
    c->has_work = true;

    const bool uses_inherited_path = strchr(use->text, '/') == NULL && cron_entry_variable(c->entry, "PATH") == NULL;
    if (!uses_inherited_path || c->has_other_program)
        return;

    char ours[FILE_PATH_SIZE], theirs[FILE_PATH_SIZE];
    if (!cron_process_find_program(use->text, PATH_OF_CRON, theirs))
        return;
    if (!cron_process_find_program(use->text, NULL, ours))
        return;
    c->has_other_program = !is_same_file(ours, theirs);
    if (c->has_other_program)
        buffer_appendf(
            c->out,
            "\nthe PATH of Chronos leads to %s, but that of cron to %s; write the full path, or set PATH in the crontab",
            ours, theirs);
}

/* Stops at the first difference, and where the command loads variables from a file. */
static bool compare_variable(void *arg, enum variable_use use, const char *text, size_t size)
{
    struct comparison *c = arg;
    char name[VARIABLE_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%.*s", (int)size, text);
    if (use == VARIABLE_SET)
        buffer_appendf(&c->set, " %s ", name);
    if (use != VARIABLE_READ)
        return use == VARIABLE_SET;

    const char *value = getenv(name);
    const bool is_inherited = value != NULL && value[0] != '\0' && strncmp(name, "CHRONOS", strlen("CHRONOS")) != 0;
    const bool is_set =
        cron_entry_variable(c->entry, name) != NULL || (c->set.size > 0 && command_is_among(name, c->set.data));
    if (!is_inherited || is_set)
        return true;

    const bool is_same = command_is_among(name, " PATH PWD OLDPWD LOGNAME SHELL SHLVL HOSTNAME _ ") ||
                         (strcmp(name, "HOME") == 0 && strcmp(value, c->home) == 0);
    const bool is_required = strncmp(text + size, ":?", 2) == 0;
    if (is_same || is_required)
        return true;

    buffer_appendf(
        c->out,
        "\n$%s comes from the environment of Chronos, which cron would not pass on; if you want that value, write `${%s:?}`, and otherwise set the variable in the crontab",
        name, name);
    return false;
}

static void compare_environment(struct comparison *c)
{
    const char *command = c->entry->command;
    command_uses_find(command, &(struct command_reader){.found = compare_program, .arg = c});
    const bool only_prints = !c->has_work && strpbrk(command, ">(`") == NULL && command[0] != '$';
    if (!only_prints)
        script_visit_variables(command, compare_variable, c);
}

/* --- the directory --- */

static bool is_compiled(const char *path)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;

    char magic[SELFMAG];
    const ssize_t size = pread(fd, magic, sizeof magic, 0);
    (void)close(fd);
    return size == SELFMAG && memcmp(magic, ELFMAG, SELFMAG) == 0;
}

/* Whether the program is a script or starts scripts. A missing file counts, because a volume may bring it later. */
static bool is_script(const struct cron_entry *entry, const char *program)
{
    if (strcmp(command_base_name(program), "run-parts") == 0)
        return true;
    if (strchr(program, '/') != NULL)
        return !is_compiled(program);

    char file[FILE_PATH_SIZE];
    if (!cron_process_find_program(program, cron_entry_variable(entry, "PATH"), file))
        return false;
    return !is_compiled(file);
}

/* Notes a script that starts before the command has changed its directory. */
static void find_script(void *arg, const struct command_use *use)
{
    struct comparison *c = arg;
    const bool is_program = use->kind == USE_PROGRAM;
    c->has_moved |= is_program && command_is_among(use->text, " cd pushd ");
    if (c->has_moved || c->has_script)
        return;

    if (is_program) {
        c->is_in_interpreter =
            command_is_among(command_base_name(use->text), " . source sh ash bash node perl php python python3 ruby ");
        c->has_script = is_script(c->entry, use->text);
    } else { /* After an option, as in `php -f FILE`, the script is an ordinary argument. */
        c->has_script = use->kind == USE_SCRIPT || (use->kind == USE_NAMED && c->is_in_interpreter);
    }
}

static void compare_directory(struct comparison *c, const struct cron_origin *origin)
{
    if (is_same_file(".", c->home))
        return;
    if (command_needs_directory(c->entry->command)) {
        buffer_append_string(
            c->out,
            "\nthe command has a relative path, and starts in the working directory of Chronos, but cron would start it in HOME; begin it with `cd ~ || exit;`, or name another directory there");
        return;
    }
    if (!origin->is_of_busybox || origin->lacks_own_home)
        return;

    command_uses_find(c->entry->command, &(struct command_reader){.found = find_script, .arg = c});
    if (c->has_script)
        buffer_append_string(
            c->out,
            "\nBusyBox's crond starts the scripts of this line in the home directory, but Chronos in its working directory; for the same, use --dialect busybox");
}

/* --- a line of another user, which inherits nothing --- */

struct program_search {
    const char *path; /* PATH of the line */
    bool has_ended;
    char file[FILE_PATH_SIZE]; /* a program that only the PATH of this process has; "": there is none */
};

static void find_hidden_program(void *arg, const struct command_use *use)
{
    struct program_search *search = arg;
    if (use->kind != USE_PROGRAM || search->has_ended)
        return;

    /* These may load a file that sets PATH. */
    search->has_ended = command_is_among(command_base_name(use->text), " . source eval bash su sudo ");
    if (strchr(use->text, '/') != NULL || cron_process_has_program(use->text, search->path))
        return;

    if (cron_process_find_program(use->text, NULL, search->file))
        search->has_ended = true;
    else
        search->file[0] = '\0';
}

static void remark_on_hidden_program(const struct cron_entry *entry, const struct cron_origin *origin,
                                     struct buffer *out)
{
    struct program_search search = {.path = cron_entry_variable(entry, "PATH")};
    if (search.path == NULL || strstr(entry->command, "PATH=") != NULL)
        return;

    command_uses_find(entry->command, &(struct command_reader){.found = find_hidden_program, .arg = &search});
    if (search.file[0] == '\0')
        return;

    buffer_appendf(out,
                   "\nonly the container's PATH leads to %s, and this line does not get that PATH; write the full path",
                   search.file);

    /* BusyBox has no user column. */
    const bool is_of_owner = origin->owner != NULL && strcmp(origin->owner, entry->user) == 0;
    if (is_of_owner && !origin->is_of_busybox)
        buffer_append_string(out, ", or, if BusyBox's crond ran this file, use --dialect busybox");
}

void cron_process_remark_on_entry(const struct cron_entry *entry, enum cron_dialect dialect,
                                  const struct cron_origin *origin, struct buffer *out)
{
    if (entry->user[0] != '\0') {
        remark_on_hidden_program(entry, origin, out);
        return;
    }

    const bool expects_home = dialect == CRON_DIALECT_CRON || origin->is_of_busybox;
    if (!expects_home || dialect == CRON_DIALECT_BUSYBOX)
        return;

    struct comparison c = {.entry = entry, .out = out, .set.limit = CRON_ENTRY_SIZE_MAX};
    find_home(&c);
    compare_directory(&c, origin);
    if (dialect == CRON_DIALECT_CRON)
        compare_environment(&c);
    buffer_deinit(&c.set);
}
