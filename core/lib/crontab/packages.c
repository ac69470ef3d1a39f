/* The crontabs that belong to packages of dpkg or rpm. An upgrade would bring their lines back, or stop to ask. */
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/crontab/crontab_internal.h"

#define DPKG_STATUS "/var/lib/dpkg/status"
#define RPM_FOLDER "/var/lib/rpm"

/* Takes the first word of each line that begins with `indent` and a path of cron. Closes the stream. */
static bool take_paths(FILE *stream, const char *indent, struct buffer *out)
{
    char *line = NULL;
    const size_t skipped = strlen(indent);
    for (size_t capacity = 0; getline(&line, &capacity, stream) > 0;)
        if (strncmp(line, indent, skipped) == 0 && strncmp(line + skipped, "/etc/cron", 9) == 0)
            buffer_appendf(out, "\n%.*s\n", (int)strcspn(line + skipped, " \n"), line + skipped);
    free(line);
    const bool is_read = !ferror(stream);
    (void)fclose(stream);
    return is_read;
}

static FILE *open_dpkg_status(const char *root)
{
    char path[FILE_PATH_SIZE];
    return cron_rooted(root, DPKG_STATUS, path) ? fopen(path, "re") : NULL;
}

int cron_package_revision(const char *root)
{
    FILE *status = open_dpkg_status(root);
    char *line = NULL;
    int revision = 0;
    bool is_cron = false;
    if (status == NULL)
        return 0;
    for (size_t capacity = 0; revision == 0 && getline(&line, &capacity, status) > 0;) {
        if (strncmp(line, "Package:", strlen("Package:")) == 0)
            is_cron = strcmp(line, "Package: cron\n") == 0;
        else if (is_cron)
            (void)sscanf(line, "Version: 3.0pl1-%4d", &revision);
    }
    free(line);
    (void)fclose(status);
    return revision;
}

static bool ask_dpkg(const char *root, struct buffer *out)
{
    FILE *status = open_dpkg_status(root);
    return status != NULL ? take_paths(status, " ", out) : errno == ENOENT;
}

static bool has_rpm_database(const char *root)
{
    static const char *const files[] = {RPM_FOLDER "/rpmdb.sqlite", RPM_FOLDER "/Packages", RPM_FOLDER "/Packages.db",
                                        "/usr/lib/sysimage/rpm/rpmdb.sqlite"};
    char path[FILE_PATH_SIZE];
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        if (cron_rooted(root, files[i], path) && access(path, F_OK) == 0)
            return true;
    return false;
}

static bool spawn_rpm(char **arguments, int output, pid_t *ret_pid)
{
    posix_spawn_file_actions_t actions;
    if (posix_spawn_file_actions_init(&actions) != 0)
        return false;
    const bool is_started = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO) == 0 &&
                            posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0) == 0 &&
                            posix_spawn(ret_pid, "/usr/bin/rpm", &actions, NULL, arguments, (char *[]){NULL}) == 0;
    (void)posix_spawn_file_actions_destroy(&actions);
    return is_started;
}

/* The exit code of rpm only counts the files without a package. */
static bool run_rpm(char **arguments, struct buffer *out)
{
    int ends[2], status = 0;
    pid_t pid;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    const bool is_started = spawn_rpm(arguments, ends[1], &pid);
    close(ends[1]);
    FILE *answer = fdopen(ends[0], "r");
    if (answer == NULL)
        close(ends[0]);
    const bool is_read = answer != NULL && take_paths(answer, "", out);
    return is_started && waitpid(pid, &status, 0) == pid && WIFEXITED(status) && is_read;
}

/* One call, which lists all files of the packages that own one of the paths. */
static bool ask_rpm(const char *root, struct bytes paths, struct buffer *out)
{
    struct buffer words;
    size_t count = 0;
    buffer_init(&words, paths.size + 2 * FILE_PATH_SIZE);
    const char *const first[] = {"rpm", "--root", *root != '\0' ? root : "/", "-qf", "--qf", "[%{FILENAMES}\\n]"};
    for (size_t i = 0; i < sizeof first / sizeof *first; i++)
        cron_put_text(&words, first[i]);
    buffer_append(&words, paths.data, paths.size);
    char **arguments = words.failed == STATUS_OK ? calloc(words.size / 2 + 1, sizeof *arguments) : NULL;
    for (size_t at = 0; arguments != NULL && at < words.size; at += strlen(words.data + at) + 1)
        arguments[count++] = words.data + at;
    const bool is_read = arguments != NULL && run_rpm(arguments, out);
    free(arguments);
    buffer_deinit(&words);
    return is_read;
}

/* The lines of distributions there only run the folders of scripts. */
bool cron_package_has_line(const char *path, const char *command)
{
    return strcmp(path, "/etc/crontab") != 0 || strstr(command, "/run-crons") != NULL ||
           (strstr(command, "run-parts") != NULL && strstr(command, "/etc/cron.") != NULL);
}

const char *cron_packages_list(const char *root, struct bytes paths, struct buffer *out)
{
    if (!ask_dpkg(root, out))
        return DPKG_STATUS;
    return !has_rpm_database(root) || ask_rpm(root, paths, out) ? NULL : RPM_FOLDER;
}
