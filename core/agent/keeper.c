#include "agent/keeper.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/exit.h"
#include "agent/image.h"
#include "agent/machine.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "lib/base/process/service_manager.h"
#include "lib/base/process/start.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"

enum { AT_SIGNALS, AT_LINK, AT_INVENTORY, AT_CONTROL, AT_CHECK, AT_ASSIGNED };

uint32_t keeper_running(const struct keeper *keeper)
{
    return assigned_running(&keeper->assigned) + copies_running(keeper->autonomy.copies);
}

static enum status load_settings(struct keeper *keeper, struct error *err)
{
    const enum status status = settings_load_and_keep(keeper->paths, &keeper->settings, err);
    differences_clear(&keeper->differences, DIFFERENCE_SETTINGS);
    if (status != STATUS_OK)
        differences_put(&keeper->differences, DIFFERENCE_SETTINGS, NULL, "agent.yaml", "systemctl reload chronos-agent",
                        "the agent keeps its last good settings until you correct %s", err->message);
    return status;
}

void keeper_reload(struct keeper *keeper)
{
    struct error err;
    char name[PROTOCOL_NAME_SIZE];
    TEXT_COPY(name, keeper->identity.name);
    keeper->reload_error[0] = '\0';
    takeover_refresh(keeper);
    if (load_settings(keeper, &err) != STATUS_OK ||
        identity_load(keeper->paths->identity, &keeper->identity, &err) != STATUS_OK) {
        TEXT_COPY(keeper->reload_error, err.message);
        LOG_ERROR("cannot reload; the previous settings stay in use", LOG_ERROR_FIELD(&err));
        return;
    }
    if (strcmp(name, keeper->identity.name) != 0) /* it has joined as another host */
        autonomy_erase(keeper, false);
    log_set_lowest(keeper->settings.log_level);
    LOG_INFO("reloaded", LOG_STRING("file", keeper->paths->settings));
    inventory_refresh(&keeper->inventory);
    adoptions_refresh(keeper->adoptions);
    connection_refresh(keeper);
}

static enum status watch_signals(struct keeper *keeper, struct error *err)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    sigset_t set;
    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        (void)sigaddset(&set, numbers[i]);
    if (sigprocmask(SIG_BLOCK, &set, NULL) != 0 ||
        (keeper->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK)) < 0)
        return error_set_errno(err, STATUS_INTERNAL, errno, "watch signals");
    return STATUS_OK;
}

/* False: stop. As the first process of a container, the keeper inherits the supervisors and must reap them. */
static bool take_signals(struct keeper *keeper)
{
    struct signalfd_siginfo signal;
    while (read(keeper->signals, &signal, sizeof signal) == sizeof signal) {
        if (signal.ssi_signo == SIGHUP)
            keeper_reload(keeper);
        else if (signal.ssi_signo != SIGCHLD)
            return false;
    }
    for (pid_t pid; (pid = waitpid(-1, NULL, WNOHANG)) > 0;) {
        uplink_reaped(&keeper->connection.uplink, pid);
        inventory_reaped(&keeper->inventory, pid);
        takeover_reaped(&keeper->takeover, pid);
    }
    return true;
}

/* Does what is due, and returns when more will be. */
static int64_t work(struct keeper *keeper)
{
    boot_wait_look(&keeper->boot);
    int64_t next_ms = connection_work(keeper);
    if (keeper->boot.is_booting)
        next_ms = earlier(next_ms, clock_boot_ms() + BOOT_LOOK_MS);
    next_ms = earlier(next_ms, assigned_work(keeper));
    next_ms = earlier(next_ms, takeover_work(keeper));
    next_ms = earlier(next_ms, autonomy_work(keeper));
    next_ms = earlier(next_ms, checks_work(keeper));
    next_ms = earlier(next_ms, inventory_work(keeper));
    next_ms = earlier(next_ms, cron_problems_work(keeper));
    connection_report(keeper);
    if (keeper->connection.stage == CONNECTION_WAITING)
        next_ms = earlier(next_ms, keeper->connection.deadline_ms);
    return earlier(next_ms, control_work(&keeper->control));
}

/* False: stop. */
static bool wait_and_handle(struct keeper *keeper, int64_t until_ms)
{
    struct pollfd fds[AT_ASSIGNED + JOURNAL_RECORDS + 2 * COPIES_RUNNING_MAX + TAKEOVER_POLLED];
    fds[AT_SIGNALS] = (struct pollfd){.fd = keeper->signals, .events = POLLIN};
    fds[AT_INVENTORY] = inventory_pollfd(&keeper->inventory);
    fds[AT_LINK] = uplink_pollfd(&keeper->connection.uplink);
    fds[AT_CONTROL] = control_pollfd(&keeper->control);
    fds[AT_CHECK] = checks_pollfd(&keeper->checks);
    uint32_t count = assigned_pollfds(&keeper->assigned, fds + AT_ASSIGNED);
    uint32_t of_copies = copies_pollfds(keeper->autonomy.copies, fds + AT_ASSIGNED + count);
    struct pollfd *const takeover_fds = fds + AT_ASSIGNED + count + of_copies;
    uint32_t of_takeover = takeover_pollfds(&keeper->takeover, takeover_fds);
    int64_t left_ms = until_ms - clock_boot_ms();
    if (clock_poll(fds, AT_ASSIGNED + count + of_copies + of_takeover, left_ms > 0 ? left_ms : 0) <= 0)
        return true;
    assigned_handle(keeper, fds + AT_ASSIGNED, count); /* first, because messages change the list */
    copies_handle(keeper->autonomy.copies, fds + AT_ASSIGNED + count, of_copies);
    takeover_handle(keeper, takeover_fds, of_takeover);
    if (fds[AT_INVENTORY].revents != 0)
        inventory_handle(keeper);
    if (fds[AT_LINK].revents & ~POLLOUT)
        connection_handle(keeper);
    if (fds[AT_CONTROL].revents != 0)
        control_handle(keeper);
    return fds[AT_SIGNALS].revents == 0 || take_signals(keeper);
}

/* A restart waits while the stand-in asks for a minute, because the real cron could get that minute. */
static bool must_restart(struct keeper *keeper)
{
    enum { TRY_EVERY_MS = 5000 };
    const struct takeover *takeover = &keeper->takeover;
    if (!image_is_outdated() || clock_boot_ms() < keeper->restart_ms)
        return false;
    if (takeover->client >= 0 || takeover_owes_minute(takeover))
        return false;

    keeper->restart_ms = clock_boot_ms() + TRY_EVERY_MS;
    return image_can_start(takeover->program);
}

/* Keeps the process id, so that the service manager notices nothing. Returns only after a failure. */
static int restart(const struct keeper *keeper)
{
    const char *program = keeper->takeover.program;
    process_start_restore();
    if (keeper->paths->is_default)
        (void)execl(program, program, "run", (char *)NULL);
    else
        (void)execl(program, program, "run", "--data-dir", keeper->paths->data, (char *)NULL);
    return complain(AGENT_EXIT_FAILED, "cannot restart %s: %s", program, strerror(errno));
}

static void loop(struct keeper *keeper)
{
    int64_t watchdog_ms = service_manager_feed_ms(), feed_ms = watchdog_ms > 0 ? 0 : INT64_MAX;
    do {
        if (clock_boot_ms() >= feed_ms) {
            (void)service_manager_tell("WATCHDOG=1");
            feed_ms = clock_boot_ms() + watchdog_ms;
        }
        keeper->restarts = must_restart(keeper);
    } while (!keeper->restarts && wait_and_handle(keeper, earlier(work(keeper), feed_ms)));
}

static void finish_minute(struct keeper *keeper)
{
    enum { FINISH_MS = 20 * 1000 };
    for (const int64_t end_ms = clock_boot_ms() + FINISH_MS;
         takeover_owes_minute(&keeper->takeover) && clock_boot_ms() < end_ms;)
        (void)wait_and_handle(keeper, work(keeper)); /* it stops in any case */
}

static const struct job_copy *find_job(void *arg, const struct id *job)
{
    const struct copies *copies = ((const struct keeper *)arg)->autonomy.copies;
    const struct kept_copy *kept = copies != NULL ? copies_find(copies, job) : NULL;
    return kept != NULL ? kept->job : NULL;
}

static enum status open_adoptions(struct keeper *keeper, struct error *err)
{
    struct adoptions_config config = {.data_dir = keeper->paths->data,
                                      .root = keeper->settings.cron_root,
                                      .settings = &keeper->settings,
                                      .inventory = &keeper->inventory,
                                      .clock = &clock_system,
                                      .is_paused = &keeper->journal.is_paused,
                                      .replaces_cron = &keeper->takeover.is_wanted,
                                      .find_job = find_job,
                                      .arg = keeper};
    inventory_key(keeper, config.key);
    return adoptions_open(&config, &keeper->adoptions, err);
}

static enum status open_files(struct keeper *keeper, struct error *err)
{
    if (watch_signals(keeper, err) != STATUS_OK || paths_lock(keeper->paths, &keeper->lock, err) != STATUS_OK ||
        journal_open(keeper->paths->journal, &keeper->journal, err) != STATUS_OK)
        return err->code;
    if (keeper->journal.renewal != NULL)
        LOG_WARN("the journal has a new id; attempts that it lacks count as lost, and do not start again",
                 LOG_STRING("cause", keeper->journal.renewal));
    if (open_adoptions(keeper, err) != STATUS_OK || assigned_open(keeper, err) != STATUS_OK ||
        autonomy_open(keeper, err) != STATUS_OK)
        return err->code;
    takeover_refresh(keeper);
    return control_open(&keeper->control, keeper->paths, err);
}

/* No adopted line runs while the agent is down, so a mistake must not stop it. */
static enum status open_settings(struct keeper *keeper, struct error *err)
{
    if (load_settings(keeper, err) == STATUS_OK)
        return STATUS_OK;
    if (!settings_load_last_good(keeper->paths->good_settings, &keeper->settings))
        return err->code;
    TEXT_COPY(keeper->reload_error, err->message);
    LOG_ERROR("cannot read the settings; the last good ones stay in use", LOG_ERROR_FIELD(err));
    return STATUS_OK;
}

static int run(struct keeper *keeper)
{
    struct error err;
    if (identity_load(keeper->paths->identity, &keeper->identity, &err) != STATUS_OK ||
        open_settings(keeper, &err) != STATUS_OK)
        return complain(AGENT_EXIT_CONFIG, "%s", err.message);
    log_setup(keeper->settings.log_level, LOG_FORMAT_TEXT, STDERR_FILENO);
    if (open_files(keeper, &err) != STATUS_OK)
        return complain(err.code == STATUS_CORRUPT ? AGENT_EXIT_CONFIG : AGENT_EXIT_FAILED, "%s", err.message);
    LOG_INFO("agent started", LOG_STRING("host", keeper->identity.name), LOG_STRING("version", CHRONOS_VERSION),
             LOG_U64("open_attempts", keeper->assigned.count), LOG_BOOL("paused", keeper->journal.is_paused));
    (void)service_manager_open();
    (void)service_manager_tell("READY=1\nSTATUS=connecting");
    loop(keeper);
    if (keeper->restarts) {
        LOG_INFO("the agent restarts, because libraries of the system were upgraded; running commands continue");
        return AGENT_EXIT_OK;
    }
    (void)service_manager_tell("STOPPING=1");
    finish_minute(keeper);
    service_manager_close();
    LOG_INFO("agent stopped; running commands continue", LOG_U64("running", keeper_running(keeper)));
    return AGENT_EXIT_OK;
}

int keeper_main(const struct paths *paths)
{
    struct keeper *keeper = calloc(1, sizeof *keeper);
    if (keeper == NULL || chdir("/") != 0) {
        free(keeper);
        return complain(AGENT_EXIT_FAILED, "cannot start: %s", strerror(errno));
    }
    (void)image_is_outdated(); /* notes the present libraries */
    keeper->paths = paths;
    keeper->umask = umask(077);
    keeper->lock = keeper->signals = keeper->journal.fd = keeper->journal.mark_fd = keeper->assigned.folder = -1;
    keeper->control = (struct control){.listener = -1, .client = -1};
    boot_id_read(keeper->boot_id);
    keeper->boot = boot_wait_begin();
    inventory_init(&keeper->inventory);
    connection_init(&keeper->connection);
    takeover_init(&keeper->takeover);
    int code = run(keeper);
    control_close(&keeper->control);
    takeover_close(&keeper->takeover);
    autonomy_close(&keeper->autonomy);
    adoptions_close(keeper->adoptions);
    inventory_deinit(&keeper->inventory);
    uplink_deinit(&keeper->connection.uplink);
    checks_close(&keeper->checks);
    assigned_close(&keeper->assigned);
    journal_close(&keeper->journal);
    differences_deinit(&keeper->differences);
    fd_close(&keeper->signals);
    fd_close(&keeper->lock);
    if (keeper->restarts)
        code = restart(keeper);
    free(keeper);
    return code;
}
