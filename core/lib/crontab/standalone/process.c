/* A zone is known by its rules and not by its name, because a mount on /etc/localtime follows the image's link, and so
 * replaces the content of Etc/UTC. */
#include "lib/crontab/standalone/process.h"

#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/zoneinfo.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/shell/command_uses.h"

#define LOCAL_FILE "/etc/localtime"

enum { PASSWD_ENTRY_SIZE = 16384 };

/* --- the zone --- */

/* Reads TZ as the C library does. False: the library uses UTC, because it finds no rules. */
static bool load_rules(const char *value, struct buffer *tzif)
{
    struct error ignored; /* the caller warns */
    if (value[0] == '/')
        return file_read(value, tzif, &ignored) == STATUS_OK;
    if (zoneinfo_load(NULL, value, tzif, &ignored) == STATUS_OK)
        return true;
    return cron_write_zone_of_rule(value, tzif);
}

static bool is_valid(const struct buffer *tzif)
{
    struct zone *zone = NULL;
    struct error ignored; /* only the verdict matters */
    const enum status status = zone_parse("rules", tzif->data, tzif->size, &zone, &ignored);
    zone_free(zone);
    return status == STATUS_OK;
}

/* For a summer time without dates, as in "CET-1CEST", the C library uses those of the USA. False: nothing changed. */
static bool add_default_dates(const char *value, struct buffer *tzif)
{
    if (is_valid(tzif))
        return false;

    char rule[FILE_PATH_SIZE];
    (void)snprintf(rule, sizeof rule, "%s,M3.2.0,M11.1.0", value);
    auto_buffer struct buffer completed = {.limit = ZONE_FILE_MAX};
    if (!cron_write_zone_of_rule(rule, &completed) || !is_valid(&completed))
        return false;

    buffer_clear(tzif);
    buffer_append(tzif, completed.data, completed.size);
    return true;
}

static void guess_name(const char *value, char name[CRON_ZONE_MAX + 1])
{
    static const char directory[] = "/zoneinfo/";
    const char *below = strstr(value, directory);
    if (strcmp(value, LOCAL_FILE) == 0)
        (void)cron_machine_zone("", name, CRON_ZONE_MAX + 1); /* an unknown one is "UTC" */
    else if (strcmp(value, "UTC0") == 0 || strcmp(value, "localtime") == 0)
        memcpy(name, "UTC", sizeof "UTC");
    else
        (void)snprintf(name, CRON_ZONE_MAX + 1, "%s", below != NULL ? below + strlen(directory) : value);
}

/* Returns the warning for a value of TZ without rules. Unlike glibc, musl also searches /etc/zoneinfo. */
static const char *describe_missing_zone(const char *value)
{
    char directory_of_musl[] = "/etc/zoneinfo";
    if (zoneinfo_stamp(directory_of_musl, value) != 0)
        return "TZ names a time zone that only musl finds, so crontabs use UTC; set TZDIR=/etc/zoneinfo, or install tzdata";
    return "TZ names no installed time zone, so crontabs use UTC, as date does; correct TZ, or install tzdata";
}

const char *cron_process_zone(char name[CRON_ZONE_MAX + 1])
{
    const char *value = getenv("TZ");
    if (value == NULL)
        value = LOCAL_FILE;
    value += value[0] == ':';

    auto_buffer struct buffer tzif = {.limit = ZONE_FILE_MAX};
    const bool has_rules = load_rules(value, &tzif);
    if (!has_rules || tzif.size == 0) {
        memcpy(name, "UTC", sizeof "UTC");
        const bool means_utc = value[0] == '\0' || cron_zone_is_utc(value) || strcmp(value, LOCAL_FILE) == 0;
        return means_utc ? NULL : describe_missing_zone(value);
    }

    const bool lacks_dates = add_default_dates(value, &tzif);
    guess_name(value, name);
    if (!cron_name_zone(buffer_bytes(&tzif), name)) {
        /* If the rules are damaged, each job with this zone is refused with the reason. */
        zoneinfo_set_local(&tzif);
        memcpy(name, ZONEINFO_LOCAL, sizeof ZONEINFO_LOCAL);
    } else if (cron_zone_is_utc(name)) {
        memcpy(name, "UTC", sizeof "UTC");
    }
    if (lacks_dates)
        return "TZ has no dates for summer time, so crontabs use those of the USA, as date does; name a zone, such as Europe/Berlin";
    return NULL;
}

/* --- users and programs --- */

static bool is_directory_at(const struct stat *directory, const char *path)
{
    struct stat other;
    if (stat(path, &other) != 0)
        return false;
    return other.st_dev == directory->st_dev && other.st_ino == directory->st_ino;
}

static bool lacks_home(const char *user)
{
    struct passwd entry, *found = NULL;
    char memory[PASSWD_ENTRY_SIZE];
    (void)getpwnam_r(user, &entry, memory, sizeof memory, &found); /* after a failure, `found` is NULL */
    if (found == NULL)
        return false;

    struct stat home;
    return stat(found->pw_dir, &home) != 0 || !S_ISDIR(home.st_mode);
}

/* Sets `lacks_own_home` and `own_home`. */
static void find_own_home(struct cron_origin *origin)
{
    struct passwd entry, *found = NULL;
    char memory[PASSWD_ENTRY_SIZE];
    (void)getpwuid_r(geteuid(), &entry, memory, sizeof memory, &found); /* after a failure, `found` is NULL */
    origin->lacks_own_home = found == NULL || access(found->pw_dir, X_OK) != 0;
    if (origin->lacks_own_home)
        return;

    const char *inherited = getenv("HOME");
    const bool differs = inherited != NULL && strcmp(inherited, found->pw_dir) != 0;
    if (differs && strlen(found->pw_dir) < sizeof origin->own_home)
        (void)snprintf(origin->own_home, sizeof origin->own_home, "%s", found->pw_dir);
}

/* It compares directories and not paths, because a path may be relative, and Alpine's spool is a link. */
struct cron_origin cron_process_find_origin(const char *path, bool has_busybox_dialect)
{
    const char *name = command_base_name(path), *shell = getenv("SHELL");
    char parent[FILE_PATH_SIZE];
    (void)snprintf(parent, sizeof parent, "%.*s.", (int)(name - path), path);

    struct stat directory = {.st_ino = 0}, file = {.st_uid = 0};
    (void)stat(parent, &directory); /* the caller has just read the file */
    (void)stat(path, &file);

    const bool is_of_alpine = is_directory_at(&directory, "/etc/crontabs");
    bool has_owner = is_of_alpine;
    for (const char *const *spool = cron_spools; *spool != NULL; spool++)
        has_owner |= is_directory_at(&directory, *spool);

    const char *owner = has_owner ? name : NULL;
    if (!is_of_alpine && !has_busybox_dialect)
        return (struct cron_origin){.owner = owner};

    const bool has_shell = shell != NULL && shell[0] != '\0';
    struct cron_origin origin = {
        .owner = owner,
        .is_of_busybox = true,
        .lacks_home = has_owner && lacks_home(name),
        .is_ignored = has_owner && file.st_uid != 0,
        .has_other_shell = has_shell && !command_is_among(command_base_name(shell), " sh ash "),
        .search_path = getenv("PATH")};
    find_own_home(&origin);
    return origin;
}

enum cron_user cron_process_find_user(const char *name)
{
    struct passwd entry, *found = NULL;
    char memory[PASSWD_ENTRY_SIZE];
    (void)getpwnam_r(name, &entry, memory, sizeof memory, &found); /* after a failure, `found` is NULL */
    if (found == NULL && strcmp(name, "root") != 0)                /* an image may lack /etc/passwd */
        return CRON_USER_UNKNOWN;

    const uid_t uid = found != NULL ? found->pw_uid : 0;
    if (uid == geteuid())
        return CRON_USER_OWN;
    return geteuid() == 0 ? CRON_USER_OTHER : CRON_USER_DENIED;
}

bool cron_process_find_program(const char *name, const char *path, char file[FILE_PATH_SIZE])
{
    if (path == NULL)
        path = getenv("PATH");
    if (path == NULL)
        path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    for (; *path != '\0'; path += strspn(path, ":")) {
        const size_t size = strcspn(path, ":");
        (void)snprintf(file, FILE_PATH_SIZE, "%.*s/%s", (int)size, path, name);
        if (access(file, X_OK) == 0)
            return true;
        path += size;
    }
    return false;
}

bool cron_process_has_program(const char *name, const char *path)
{
    char file[FILE_PATH_SIZE];
    return cron_process_find_program(name, path, file);
}
