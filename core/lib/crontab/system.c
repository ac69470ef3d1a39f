#include "lib/crontab/system.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/fd.h"
#include "lib/base/zoneinfo.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/daemon.h"

/* --- files --- */

static enum status fail_with_note(struct cron_file *file, enum cron_note_kind note, const char *path, struct error *err)
{
    file->note = note;
    if (note != CRON_NOTE_UNREADABLE)
        return error_set(err, STATUS_IO, "%s: %s", path, cron_note_text(note));
    return error_set_errno(err, errno == ENOENT || errno == ENOTDIR ? STATUS_NOT_FOUND : STATUS_IO, errno, "read %s",
                           path);
}

static enum status check_kind(struct cron_file *file, const char *path, struct error *err)
{
    if (!S_ISREG(file->status.st_mode))
        return fail_with_note(file, S_ISLNK(file->status.st_mode) ? CRON_NOTE_LINK : CRON_NOTE_SPECIAL, path, err);
    return file->status.st_size > CRON_FILE_SIZE_MAX ? fail_with_note(file, CRON_NOTE_HUGE, path, err) : STATUS_OK;
}

static enum status read_open(int fd, struct cron_file *file, const char *path, struct error *err)
{
    if (fstat(fd, &file->status) != 0)
        return fail_with_note(file, CRON_NOTE_UNREADABLE, path, err);
    if (check_kind(file, path, err) != STATUS_OK)
        return err->code;
    buffer_expect(&file->text, (size_t)file->status.st_size);
    if (fd_read_to_end(fd, &file->text) != STATUS_OK)
        return fail_with_note(file, file->text.failed == STATUS_TOO_LARGE ? CRON_NOTE_HUGE : CRON_NOTE_UNREADABLE, path,
                              err);
    return STATUS_OK;
}

enum status cron_file_read(const char *root, const char *path, struct cron_file *ret, struct error *err)
{
    char full[FILE_PATH_SIZE];
    *ret = (struct cron_file){.note = CRON_NOTE_UNREADABLE};
    buffer_init(&ret->text, CRON_FILE_SIZE_MAX);
    errno = ENAMETOOLONG;
    if (!cron_rooted(root, path, full) || lstat(full, &ret->status) != 0)
        return fail_with_note(ret, CRON_NOTE_UNREADABLE, path, err);
    if (check_kind(ret, path, err) != STATUS_OK)
        return err->code;
    const int fd = open(full, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return fail_with_note(ret, CRON_NOTE_UNREADABLE, path, err);
    const enum status status = read_open(fd, ret, path, err);
    close(fd);
    return status;
}

void cron_file_deinit(struct cron_file *file)
{
    if (file->text.size > 0)
        explicit_bzero(file->text.data, file->text.size);
    buffer_deinit(&file->text);
}

static bool has_text(const struct cron_file *file, const char *text)
{
    return file->text.size > 0 && memmem(file->text.data, file->text.size, text, strlen(text)) != NULL;
}

/* --- the zone --- */

/* Takes the zone's name out of "../usr/share/zoneinfo/Europe/Berlin". */
static bool zone_from_link(const char *path, char *out, size_t out_size)
{
    char target[FILE_PATH_SIZE];
    ssize_t size = readlink(path, target, sizeof target - 1);
    if (size <= 0)
        return false;
    target[size] = '\0';
    const char *name = strstr(target, "/zoneinfo/");
    if (name == NULL)
        return false;
    (void)snprintf(out, out_size, "%s", name + strlen("/zoneinfo/"));
    return true;
}

static bool zone_from_file(const char *root, char *out, size_t out_size)
{
    struct cron_file file;
    struct error ignored;
    const bool found = cron_file_read(root, "/etc/timezone", &file, &ignored) == STATUS_OK && file.text.size > 0;
    if (found)
        (void)snprintf(out, out_size, "%.*s", (int)strcspn(file.text.data, " \t\r\n"), file.text.data);
    cron_file_deinit(&file);
    return found && *out != '\0';
}

bool cron_machine_zone(const char *root, char *out, size_t out_size)
{
    char path[FILE_PATH_SIZE];
    (void)cron_rooted(root, "/etc/localtime", path);
    if (zone_from_link(path, out, out_size) || zone_from_file(root, out, out_size))
        return true;
    (void)snprintf(out, out_size, "UTC");
    return access(path, F_OK) != 0; /* without the file, the C library uses UTC */
}

/* Cron goes by /etc/localtime. If that is a copy, /etc/timezone may name another zone; and a job needs the zone's data.
 */
static bool is_zone_of_cron(const char *root, const char *name)
{
    struct cron_file local;
    struct buffer data;
    struct error ignored;
    buffer_init(&data, CRON_FILE_SIZE_MAX);
    const bool is_copy = cron_file_read(root, "/etc/localtime", &local, &ignored) == STATUS_OK && local.text.size > 0;
    const bool is_right =
        zoneinfo_load(NULL, name, &data, &ignored) != STATUS_OK
            ? !is_copy && (strcmp(name, "UTC") == 0 || strcmp(name, "Etc/UTC") == 0)
            : !is_copy || (data.size == local.text.size && memcmp(data.data, local.text.data, data.size) == 0);
    cron_file_deinit(&local);
    buffer_deinit(&data);
    return is_right;
}

/* The forms of TZ are those of the C library. A rule such as "JST-9" has no name. */
static void take_zone(const char *text, struct cron_system *system)
{
    struct buffer data;
    struct error ignored;
    text = text != NULL ? text + (*text == ':') : NULL;
    if (text == NULL || strcmp(text, "/etc/localtime") == 0) {
        strcpy(system->zone, system->machine_zone);
        return;
    }
    const char *folder = strstr(text, "/zoneinfo/");
    const char *name = *text == '\0' ? "UTC" : folder != NULL ? folder + strlen("/zoneinfo/") : text;
    buffer_init(&data, CRON_FILE_SIZE_MAX);
    if (strlen(name) <= CRON_ZONE_MAX && utf8_valid(name, strlen(name), NULL) &&
        (strcmp(name, "UTC") == 0 || zoneinfo_load(NULL, name, &data, &ignored) == STATUS_OK))
        strcpy(system->zone, name);
    buffer_deinit(&data);
}

/* --- the program --- */

/* The builds of cronie differ in spool and PATH, and no option prints them. */
static void take_cronie(const struct cron_file *program, struct cron_system *system)
{
    static const char longer[] = "/usr/bin:/bin:/usr/sbin:/sbin";
    const char *const *spool = cron_spools;
    while (spool[1] != NULL && !has_text(program, *spool))
        spool++;
    system->flavour = CRON_FLAVOUR_CRONIE;
    system->spool = *spool;
    system->expands_addresses = has_text(program, "could not be expanded") || has_text(program, "expansion failed");
    /* Distributions backport both features, so the version does not tell. */
    system->has_strict_ranges = has_text(program, ",- \t\n");
    system->has_line_options = has_text(program, "invalid job pid");
    if (has_text(program, longer))
        strcpy(system->default_path, longer);
}

/* Revision 180 brought this text, and 187 the empty values. The program does not tell those between, such as the 184 of
 * Ubuntu 24.04, from later ones. */
static bool takes_empty_values(const struct cron_file *program, const char *root)
{
    if (!has_text(program, "quoted-printable"))
        return false;
    const int revision = cron_package_revision(root);
    return revision < 180 || revision >= 187;
}

static void take_program(const struct cron_file *program, struct cron_system *system)
{
    if (has_text(program, "CRON_TZ"))
        take_cronie(program, system);
    else
        system->takes_empty_values = takes_empty_values(program, system->root);
    system->is_installed =
        system->flavour == CRON_FLAVOUR_CRONIE || has_text(program, "this crontab file will be ignored");
}

/* The running one counts: the machine may have both kinds, or a newer version on its disk. */
static void find_program(const struct cron_daemon *daemon, struct cron_system *system)
{
    const pid_t pid = daemon->pid;
    const char *const programs[] = {pid != 0 ? cron_daemon_program(daemon) : NULL, "/usr/sbin/cron", "/usr/sbin/crond",
                                    "/usr/bin/crond"};
    char running[32];
    struct cron_file file = {.note = CRON_NOTE_UNREADABLE};
    struct error ignored;
    (void)snprintf(running, sizeof running, "/proc/%d/exe", (int)pid);
    buffer_init(&file.text, CRON_FILE_SIZE_MAX);
    if (pid != 0 && file_read(running, &file.text, &ignored) == STATUS_OK)
        take_program(&file, system);
    cron_file_deinit(&file);
    for (size_t i = 0; i < sizeof programs / sizeof *programs && !system->is_installed; i++) {
        if (programs[i] == NULL || programs[i][0] != '/')
            continue;
        if (cron_file_read(system->root, programs[i], &file, &ignored) == STATUS_OK)
            take_program(&file, system);
        cron_file_deinit(&file);
    }
    system->is_installed |= *system->root != '\0';
}

/* With -P, as on Ubuntu, cron sets no PATH. That of PAM counts under Debian's cron, and otherwise cron's own. */
static void inherit_path(const char *own, struct cron_system *system)
{
    struct cron_file file;
    struct error ignored;
    struct bytes line;
    strcpy(system->default_path, "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"); /* of systemd */
    if (own != NULL && strlen(own) < sizeof system->default_path)
        strcpy(system->default_path, own);
    if (system->flavour == CRON_FLAVOUR_CRONIE)
        return;
    const bool is_read = cron_file_read(system->root, "/etc/environment", &file, &ignored) == STATUS_OK;
    for (size_t at = 0; is_read && cron_next_line(buffer_bytes(&file.text), &at, &line);) {
        struct cron_syntax syntax;
        if (cron_syntax_read(CRON_DIALECT_MACHINE, NULL, NULL, line, &syntax) && syntax.kind == CRON_SYNTAX_VARIABLE &&
            strcmp(cron_text_of(&syntax.name), "PATH") == 0 && syntax.value.size < sizeof system->default_path)
            strcpy(system->default_path, cron_text_of(&syntax.value));
        cron_syntax_deinit(&syntax);
    }
    cron_file_deinit(&file);
}

static void take_options(const struct cron_daemon *daemon, struct cron_system *system)
{
    const bool is_cronie = system->flavour == CRON_FLAVOUR_CRONIE;
    const char *delay = cron_daemon_variable(daemon, "RANDOM_DELAY");
    if (cron_daemon_option(daemon, 'P') != NULL)
        inherit_path(cron_daemon_variable(daemon, "PATH"), system);
    system->has_lsb_names = !is_cronie && cron_daemon_option(daemon, 'l') != NULL;
    system->permits_any_file = is_cronie && cron_daemon_option(daemon, 'p') != NULL;
    system->is_clustered = is_cronie && cron_daemon_option(daemon, 'c') != NULL;
    system->has_random_delay = is_cronie && delay != NULL && delay[strspn(delay, "0")] != '\0';
    if (system->has_random_delay)
        system->random_delay_minutes = cron_parse_random_delay(delay);
}

static void find_zones(const struct cron_daemon *daemon, struct cron_system *system)
{
    char *zone = system->machine_zone;
    const bool has_name = cron_machine_zone(system->root, zone, sizeof system->machine_zone);
    if (!utf8_valid(zone, strlen(zone), NULL))
        zone[0] = '\0';
    if (!has_name || !is_zone_of_cron(system->root, zone))
        cron_find_copied_zone(system->root, zone);

    take_zone(cron_daemon_variable(daemon, "TZ"), system);
}

static void read_system(const char *root, bool wants_zones, struct cron_system *ret)
{
    struct cron_daemon daemon;
    *ret = (struct cron_system){
        .root = root, .flavour = CRON_FLAVOUR_DEBIAN, .spool = cron_spools[0], .default_path = "/usr/bin:/bin"};
    cron_daemon_read(root, &daemon);
    ret->is_running = daemon.pid != 0 || *root != '\0';
    find_program(&daemon, ret);
    if (wants_zones)
        find_zones(&daemon, ret);
    take_options(&daemon, ret);
    cron_daemon_deinit(&daemon);
}

void cron_system_read(const char *root, struct cron_system *ret)
{
    read_system(root, true, ret);
}

void cron_system_read_program(const char *root, struct cron_system *ret)
{
    read_system(root, false, ret);
}

void cron_system_emulate(struct cron_system *system)
{
    struct cron_file file;
    struct error ignored; /* Machines without an id make the same choices. */
    system->is_emulated = true;
    if (cron_file_read(system->root, "/etc/machine-id", &file, &ignored) == STATUS_OK)
        system->seed = hash64(0, cron_text_of(&file.text), file.text.size);
    cron_file_deinit(&file);
}

bool cron_user_has_crontab(const char *root, const char *name)
{
    char path[FILE_PATH_SIZE];
    struct stat file;
    for (const char *const *spool = cron_spools; *spool != NULL && strchr(name, '/') == NULL; spool++)
        if (snprintf(path, sizeof path, "%s%s/%s", root, *spool, name) < (int)sizeof path && lstat(path, &file) == 0 &&
            S_ISREG(file.st_mode))
            return true;
    return false;
}

bool cron_system_has_user(const struct cron_system *system, const char *name, uid_t *ret_uid)
{
    char path[FILE_PATH_SIZE], memory[16 << 10];
    struct passwd user, *found = NULL;
    FILE *list = *system->root != '\0' && cron_rooted(system->root, "/etc/passwd", path) ? fopen(path, "re") : NULL;
    if (list == NULL) {
        (void)getpwnam_r(name, &user, memory, sizeof memory, &found);
    } else {
        while ((found = fgetpwent(list)) != NULL && strcmp(found->pw_name, name) != 0)
            continue;
        (void)fclose(list);
    }
    if (found != NULL && ret_uid != NULL)
        *ret_uid = found->pw_uid;
    return found != NULL;
}
