#include "agent/cron/release.h"

#include <dirent.h>
#include <poll.h>
#include <stdio.h>

#include "agent/cron/handover.h"
#include "agent/exit.h"
#include "agent/settings.h"
#include "agent/sockets.h"
#include "lib/base/system_clock.h"

enum { RETRY_MS = 200, COMMAND_MAX_MS = 3 * HANDOVER_MINUTE_MS };

/* --- the search --- */

static bool has_marker(const struct release *release, const char *path)
{
    struct cron_file file;
    struct error ignored; /* the agent adopts from no file that it cannot read */
    const bool is_found = cron_file_read(release->root, path, &file, &ignored) == STATUS_OK &&
                          (crontab_text_has_marker(buffer_bytes(&file.text), release->restores, release->arg) ||
                           crontab_text_has_needless_notice(buffer_bytes(&file.text)));
    cron_file_deinit(&file);
    return is_found;
}

/* Keeps the first error in *worst, but STALE counts more. */
static void release_file(const struct release *release, const char *path, enum status *worst)
{
    struct crontab *crontab = NULL;
    struct error err;
    int64_t at_ms;
    if (!cron_path_is_crontab(path) || (release->searches != NULL && !release->searches(release->arg, path)) ||
        !has_marker(release, path))
        return;
    enum status status = crontab_load(release->root, path, &crontab, &err);
    if (status == STATUS_OK)
        status =
            crontab_store(crontab, release->restores, release->arg, release->clock, release->latest_ms, &at_ms, &err);
    crontab_free(crontab);
    if (status != STATUS_STALE)
        release->tell(path, status == STATUS_OK ? NULL : &err);
    if (*worst == STATUS_OK || status == STATUS_STALE)
        *worst = status;
}

static void release_folder(const struct release *release, const char *folder, enum status *worst)
{
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s%s", release->root, folder);
    DIR *listing = opendir(path);
    if (listing == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        (void)snprintf(path, sizeof path, "%s/%s", folder, entry->d_name);
        if (entry->d_name[0] != '.')
            release_file(release, path, worst);
    }
    (void)closedir(listing);
}

enum status release_lines(const struct release *release)
{
    static const char *const folders[] = {"/etc/cron.d", "/var/spool/cron/crontabs", "/var/spool/cron/tabs",
                                          "/var/spool/cron"};
    enum status worst = STATUS_OK;
    release_file(release, "/etc/crontab", &worst);
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        release_folder(release, folders[i], &worst);
    return worst;
}

/* --- the command --- */

static bool restores_all(void *arg, const struct id *job)
{
    (void)job;
    *(bool *)arg = true;
    return true;
}

static void print_result(const char *path, const struct error *failure)
{
    if (failure != NULL)
        (void)complain(0, "%s; remove the markers \"#chronos:JOB: \" there, or try again", failure->message);
    else
        (void)printf("Gave the lines of %s back to cron.\n", path);
}

static void warn_of_cron(const char *root, bool is_stopped)
{
    struct cron_system system;
    cron_system_read(root, &system);
    if (is_stopped || !system.is_running)
        (void)complain(0, "warning: cron is not running, so nothing runs these lines; install or start it");
}

static bool is_agent_running(const struct paths *paths)
{
    struct error err;
    int lock = -1;
    const bool is_running = paths_lock(paths, &lock, &err) == STATUS_BUSY;
    fd_close(&lock);
    return is_running;
}

/* Without an agent nobody else runs the next minute, so cron gets it until the last moment. A time in the past lets
 * release_lines look for markers, and change nothing. */
static int64_t latest_ms(const struct paths *paths)
{
    const int64_t now_ms = clock_wall_ms();
    if (now_ms < handover_opening_ms(now_ms))
        return 0;
    return is_agent_running(paths) ? handover_closing_ms(now_ms) : INT64_MAX;
}

int release_main(const struct paths *paths)
{
    bool is_found = false;
    struct settings settings;
    struct error ignored; /* a broken agent.yaml must not keep the lines from cron */
    const bool has_settings = (settings_load(paths->settings, &settings, &ignored) == STATUS_OK &&
                               settings_check_root(paths, settings.cron_root, &ignored) == STATUS_OK) ||
                              settings_load_last_good(paths->good_settings, &settings);
    struct release release = {.root = has_settings ? settings.cron_root : "",
                              .restores = restores_all,
                              .arg = &is_found,
                              .clock = &clock_system,
                              .tell = print_result};
    for (const int64_t deadline_ms = clock_boot_ms() + COMMAND_MAX_MS; clock_boot_ms() < deadline_ms;) {
        release.latest_ms = latest_ms(paths);
        const enum status status = release_lines(&release);
        if (!is_found)
            (void)puts("This host has no adopted lines.");
        else if (status == STATUS_OK)
            warn_of_cron(release.root, has_settings && settings.is_cron_stopped);
        if (status != STATUS_STALE)
            return status == STATUS_OK ? AGENT_EXIT_OK : AGENT_EXIT_FAILED;
        const int64_t now_ms = clock_wall_ms();
        const int wait_ms = now_ms > release.latest_ms ? (int)(handover_next_ms(now_ms) - now_ms) : RETRY_MS;
        if (wait_ms > RETRY_MS && !handover_is_open(now_ms))
            (void)printf("Waiting %d s, so that no minute runs twice or not at all.\n", (wait_ms + 999) / 1000);
        (void)fflush(stdout);
        (void)clock_poll(NULL, 0, handover_is_open(now_ms) ? RETRY_MS : wait_ms);
    }
    return complain(AGENT_EXIT_FAILED, "another program keeps changing a crontab; try again");
}
