#include "ctl/migrate/crontab_users.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"

enum { FOLDERS_MAX = 32 }; /* of a PATH that are searched */

/* Facts about the words that follow the schedules. */
struct evidence {
    bool user, program; /* user: one is a user here and no program; program: one is a program and no user */
    unsigned line;      /* a line whose word is both or neither */
    unsigned lookups;
    char name[CRON_USER_MAX + 1];
};

/* --- a word --- */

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

/* `path`: PATH of the crontab. */
static bool is_program(const char *name, const char *path)
{
    return is_in_path(name, path) || is_in_path(name, getenv("PATH")) ||
           is_in_path(name, "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
}

bool crontab_begins_with_user(const char *command, const char *path, unsigned *lookups)
{
    char name[CRON_USER_MAX + 1];
    if (!crontab_may_begin_with_user(command, name) || (*lookups)++ >= CRONTAB_LOOKUPS_MAX)
        return false;
    return getpwnam(name) != NULL && !is_program(name, path);
}

/* --- the file --- */

static void judge(void *arg, uint32_t line, const char *name, const char *path)
{
    struct evidence *evidence = arg;
    if (evidence->lookups++ >= CRONTAB_LOOKUPS_MAX)
        return;
    bool user = getpwnam(name) != NULL, program = is_program(name, path);
    evidence->user = evidence->user || (user && !program);
    evidence->program = evidence->program || (program && !user);
    if (user == program || evidence->line == 0) {
        evidence->line = line;
        (void)snprintf(evidence->name, sizeof evidence->name, "%s", name);
    }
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

enum crontab_format crontab_find_format(struct bytes text, const struct crontab_options *options,
                                        struct migration *migration)
{
    struct evidence evidence = {.line = 0};
    const bool must_guess = options->format == CRONTAB_GUESS;
    const enum crontab_format of_text = crontab_read_format(text, must_guess ? judge : NULL, &evidence);
    if (of_text == CRONTAB_OF_ANACRON) {
        migration_warn(migration, NULL, 0,
                       "this is an anacrontab, not a crontab: write its jobs with @daily, @weekly or @monthly, which "
                       "catch up on missed runs");
        return CRONTAB_GUESS;
    }
    if (!must_guess)
        return options->format;
    if (of_text == CRONTAB_USER || cron_path_owner(options->path) != NULL)
        return CRONTAB_USER;
    if (of_text == CRONTAB_SYSTEM || is_system_path(options->path) || (evidence.user && !evidence.program))
        return CRONTAB_SYSTEM;
    if ((evidence.program && !evidence.user) || options->user != NULL)
        return CRONTAB_USER;
    migration_warn(migration, NULL, evidence.line,
                   "\"%s\" may be the user or the program of this line: say --format system if it is the user, else "
                   "--format user",
                   evidence.name);
    return CRONTAB_GUESS;
}
