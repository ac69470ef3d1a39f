#include "ctl/migrate/crontab_users.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/migrate/schedules.h"
#include "lib/base/file.h"
#include "lib/crontab/lines.h"
#include "lib/crontab/system.h"

enum { USER_SIZE = 64, VALUE_MAX = 1 << 20, FOLDERS_MAX = 32 /* of a PATH that are searched */ };

/* Facts about the words that follow the schedules. */
struct evidence {
    bool any, impossible;     /* impossible: one of them cannot be a user */
    bool root, user, program; /* user: one is a user here and no program; program: one is a program and no user */
    unsigned line;            /* a line whose word is both or neither */
    unsigned lookups;
    char name[USER_SIZE];
    struct buffer path; /* PATH of the crontab */
};

/* --- a word --- */

/* True if the word may be a user, followed by a command, which does not begin with "-". */
static bool may_be_user(const char *at, size_t size)
{
    static const char *const programs[] = {"env",    "cd",   "test",  "echo", "sh",     "bash",  "python", "python3",
                                           "php",    "perl", "ruby",  "node", "make",   "if",    "for",    "while",
                                           "export", "set",  "umask", "exec", "source", "sleep", "eval",   NULL};
    for (const char *const *program = programs; *program != NULL; program++)
        if (strlen(*program) == size && memcmp(*program, at, size) == 0)
            return false;
    const char *command = at + size + strspn(at + size, " \t");
    bool letter = (*at >= 'a' && *at <= 'z') || (*at >= 'A' && *at <= 'Z') || *at == '_';
    return letter && size < USER_SIZE && strcspn(at, "/$=\"'`;&|<>(){}*?!%:,#\\") >= size && *command != '\0' &&
           *command != '-';
}

static bool is_in_path(const char *name, const char *path)
{
    for (int i = 0; path != NULL && *path != '\0' && i < FOLDERS_MAX; i++, path += strspn(path, ":")) {
        char file[FILE_PATH_SIZE];
        struct stat found;
        size_t size = strcspn(path, ":");
        int written = snprintf(file, sizeof file, "%.*s/%s", (int)size, path, name);
        if (written > 0 && (size_t)written < sizeof file && stat(file, &found) == 0 && S_ISREG(found.st_mode) &&
            access(file, X_OK) == 0)
            return true;
        path += size;
    }
    return false;
}

/* `path`: PATH of the crontab, or NULL. */
static bool is_program(const char *name, const char *path)
{
    return is_in_path(name, path) || is_in_path(name, getenv("PATH")) ||
           is_in_path(name, "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
}

bool crontab_begins_with_user(const char *command, const char *path, unsigned *lookups)
{
    char name[USER_SIZE];
    size_t size = strcspn(command, " \t");
    if (!may_be_user(command, size) || (*lookups)++ >= CRONTAB_LOOKUPS_MAX)
        return false;
    (void)snprintf(name, sizeof name, "%.*s", (int)size, command);
    return getpwnam(name) != NULL && !is_program(name, path);
}

/* --- the file --- */

static void judge(const char *at, unsigned line, struct evidence *evidence)
{
    char name[USER_SIZE];
    size_t size = strcspn(at, " \t");
    evidence->any = true;
    if (!may_be_user(at, size)) {
        evidence->impossible = true;
        return;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)size, at);
    evidence->root = evidence->root || strcmp(name, "root") == 0;
    if (evidence->lookups++ >= CRONTAB_LOOKUPS_MAX)
        return;
    bool user = getpwnam(name) != NULL, program = is_program(name, evidence->path.data);
    evidence->user = evidence->user || (user && !program);
    evidence->program = evidence->program || (program && !user);
    if (user == program || evidence->line == 0) {
        evidence->line = line;
        memcpy(evidence->name, name, sizeof name);
    }
}

static bool take_variable(const char *line, struct evidence *evidence)
{
    struct buffer name, value;
    buffer_init(&name, VALUE_MAX);
    buffer_init(&value, VALUE_MAX);
    bool is = crontab_take_variable(line, &name, &value);
    if (is && name.size > 0 && strcmp(name.data, "PATH") == 0) {
        buffer_clear(&evidence->path);
        buffer_append(&evidence->path, value.data, value.size);
    }
    buffer_deinit(&name);
    buffer_deinit(&value);
    return is;
}

static struct evidence gather(const char *text, const char *end)
{
    struct evidence evidence = {.any = false};
    unsigned number = 1;
    buffer_init(&evidence.path, VALUE_MAX);
    for (const char *line = text; line < end && !evidence.impossible && evidence.lookups <= MIGRATED_JOBS_MAX;
         line += strlen(line) + 1, number++) {
        const char *at = line + strspn(line, " \t");
        if (*at == '\0' || *at == '#' || take_variable(at, &evidence))
            continue;
        struct cron_fields fields;
        at += crontab_is_quiet(at);
        at = cron_fields_read(at, &fields);
        if (at != NULL && *at != '\0')
            judge(at, number, &evidence);
        cron_fields_deinit(&fields);
    }
    buffer_deinit(&evidence.path);
    return evidence;
}

/* True if the directory name before `end` is `name`. */
static bool is_folder(const char *path, const char *end, const char *name)
{
    size_t size = strlen(name);
    return (size_t)(end - path) >= size && memcmp(end - size, name, size) == 0 &&
           ((size_t)(end - path) == size || end[-1 - (ptrdiff_t)size] == '/');
}

/* /etc/crontab or /etc/cron.d/x, also below another directory, as in a backup. */
static bool is_system_path(const char *path)
{
    const char *file = path != NULL ? strrchr(path, '/') : NULL;
    return file != NULL &&
           (is_folder(path, file, "cron.d") || (is_folder(path, file, "etc") && strcmp(file, "/crontab") == 0));
}

enum crontab_format crontab_find_format(const char *text, const char *end, const struct crontab_options *options,
                                        struct migration *migration)
{
    if (options->format != CRONTAB_GUESS)
        return options->format;
    struct evidence evidence = gather(text, end);
    if (!evidence.any || evidence.impossible || cron_path_owner(options->path) != NULL)
        return CRONTAB_USER;
    if (evidence.root || is_system_path(options->path) || (evidence.user && !evidence.program))
        return CRONTAB_SYSTEM;
    if ((evidence.program && !evidence.user) || options->user != NULL)
        return CRONTAB_USER;
    migration_warn(migration, NULL, evidence.line,
                   "\"%s\" may be the user or the program of this line: say --format system if it is the user, else "
                   "--format user",
                   evidence.name);
    return CRONTAB_GUESS;
}
