/* The crontabs that cron ignores as a whole. */
#include <unistd.h>

#include "lib/crontab/crontab_internal.h"

enum { DEBIAN_LINES_MAX = 10000 }; /* entries and variables */

static bool has_right_mode(enum cron_flavour flavour, bool is_of_user, const struct stat *status)
{
    if (flavour == CRON_FLAVOUR_CRONIE)
        return (status->st_mode & 07533) == 0400 && (!is_of_user || status->st_nlink == 1);
    return status->st_nlink == 1 && (is_of_user ? (status->st_mode & 07777) == 0600 : (status->st_mode & 022) == 0);
}

bool cron_system_passes_over(const struct cron_system *system, const char *path)
{
    static const char folder[] = "/etc/cron.d/";
    if (system->has_lsb_names && strncmp(path, folder, strlen(folder)) == 0)
        return !cron_name_is_lsb(path + strlen(folder));
    return cron_path_is_passed_over(system->flavour, path);
}

static enum cron_obstacle judge_inode(const struct cron_system *system, const char *path, const struct stat *status)
{
    const char *owner = cron_path_owner(path);
    const size_t spool_size = strlen(system->spool);
    uid_t uid = 0;
    if (cron_system_passes_over(system, path) ||
        (owner != NULL && (strncmp(path, system->spool, spool_size) != 0 || owner != path + spool_size + 1)))
        return CRON_OBSTACLE_FILE_NAME;
    if (owner != NULL && !cron_system_has_user(system, owner, &uid))
        return CRON_OBSTACLE_UNKNOWN_USER;
    if (system->permits_any_file)
        return CRON_OBSTACLE_NONE;
    if (status->st_uid != 0 && status->st_uid != uid && (*system->root == '\0' || status->st_uid != geteuid()))
        return CRON_OBSTACLE_FILE_OWNER;
    return has_right_mode(system->flavour, owner != NULL, status) ? CRON_OBSTACLE_NONE : CRON_OBSTACLE_FILE_MODE;
}

/* `known`: the last user that was found. */
static enum cron_obstacle judge_line(const struct cron_system *system, const struct cron_syntax *syntax,
                                     bool has_newline, char known[CRON_USER_MAX + 1])
{
    const char *user = cron_text_of(&syntax->user);
    if (!has_newline)
        return CRON_OBSTACLE_NO_NEWLINE;
    if (syntax->kind == CRON_SYNTAX_REFUSED)
        return CRON_OBSTACLE_FILE_SYNTAX;
    if (syntax->kind != CRON_SYNTAX_ENTRY || strcmp(user, known) == 0)
        return CRON_OBSTACLE_NONE;
    if (strlen(user) > CRON_USER_MAX || !cron_system_has_user(system, user, NULL))
        return CRON_OBSTACLE_UNKNOWN_USER;
    strcpy(known, user);
    return CRON_OBSTACLE_NONE;
}

/* Debian's cron refuses the file for one bad line; cronie only skips that line. */
static enum cron_obstacle judge_lines(const struct cron_system *system, const char *owner, struct bytes text,
                                      uint32_t *ret_line)
{
    char known[CRON_USER_MAX + 1] = "";
    enum cron_obstacle obstacle = CRON_OBSTACLE_NONE;
    uint32_t number = 0, count = 0;
    struct bytes line;
    for (size_t at = 0; obstacle == CRON_OBSTACLE_NONE && cron_next_line(text, &at, &line);) {
        struct cron_syntax syntax;
        const bool is_read = cron_syntax_read(CRON_DIALECT_MACHINE, system, owner, line, &syntax);
        number++;
        if (!is_read || syntax.kind != CRON_SYNTAX_NOTHING)
            obstacle = !is_read || ++count > DEBIAN_LINES_MAX ? CRON_OBSTACLE_FILE_SYNTAX
                                                              : judge_line(system, &syntax, at <= text.size, known);
        cron_syntax_deinit(&syntax);
    }
    *ret_line = obstacle != CRON_OBSTACLE_NONE ? number : 0;
    return obstacle;
}

enum cron_obstacle cron_file_obstacle(const struct cron_system *system, const char *path, const struct cron_file *file,
                                      uint32_t *ret_line)
{
    *ret_line = 0;
    const enum cron_obstacle obstacle =
        system->is_installed ? judge_inode(system, path, &file->status) : CRON_OBSTACLE_NO_CRON;
    if (obstacle != CRON_OBSTACLE_NONE || system->flavour == CRON_FLAVOUR_CRONIE)
        return obstacle;
    return judge_lines(system, cron_path_owner(path), buffer_bytes(&file->text), ret_line);
}
