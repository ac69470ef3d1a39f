/* Starts the supervisor for new commands, and lets go of those that are lost or have nothing left to do. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cgroup_home.h>

#include "exec/isolation/plugin_process.h"
#include "exec/supervisor/watch.h"
#include "lib/base/encoding.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"
#include "lib/base/timer.h"
#include "node/runner/supervised/supervised_internal.h"

enum {
    LOOK_MS = 1000,
    /* The guardian kills the commands of a lost supervisor at once. Their attempts end at least so much later, and
     * only after that guardian, because the cluster may then repeat them. */
    KILLED_AFTER_MS = 500,
    DYING_MAX_MS = 30 * 1000, /* a killed process that the kernel keeps so long runs no further code of its own */
    /* The wait after a failed start doubles. It begins short, because commands have no supervisor meanwhile. */
    START_WAIT_MIN_MS = 250,
    START_WAIT_MAX_MS = 60 * 1000,
    /* The node cancels its runs LEASE_MARGIN_MS earlier than it must. A supervisor steps in a little after that. */
    LEASE_RESERVE_MS = LEASE_MARGIN_MS / 2,
};

/* --- the supervisor for new commands --- */

static void send_setup(struct supervisor_link *link)
{
    const struct runner *runner = link->runner;
    const struct supervisors *all = runner->supervisors;
    const struct plugin_host_view shell = plugin_host_view(&dispatcher_instance(all->shell)->host);
    const struct supervisor_setup setup = {.version = CHRONOS_VERSION,
                                           .folder = all->path,
                                           .name = link->name.text,
                                           .plugin = {.file = {.path = shell.component->path},
                                                      .kind = shell.component->kind,
                                                      .id = shell.component->id,
                                                      .label = shell.label,
                                                      .process_start = *process_start_get(),
                                                      .log_level = log_lowest()},
                                           .options = *shell.params,
                                           .captured_bytes = (uint64_t)runner->config.captured_output_bytes,
                                           .replicated_bytes = runner->config.replicated_output_bytes,
                                           .grace_ms = runner->config.grace_ms,
                                           .lease_grace_ms = grace_of(runner, REASON_NODE_LOSS),
                                           .min_free_bytes = runner->config.min_free_bytes};

    struct buffer *out = supervisor_link_orders(link);
    const size_t message = message_begin(out, ORDER_SETUP);
    setup_put(out, &setup);
    message_end(out, message);
}

static enum status start_supervisor(struct runner *runner, struct error *err)
{
    /* It must not keep the node's standard error open, because a reader may wait for the end of that. */
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null < 0)
        return error_set_errno(err, STATUS_IO, errno, "open /dev/null");
    pid_t child = 0;
    int socket = -1;
    const enum status status = helper_process_start("chronos-supervisor", NULL, null, &child, &socket, err);
    (void)close(null);
    TRY(status);

    uint8_t random[SUPERVISOR_NAME_SIZE / 2];
    struct run_file_name name;
    random_bytes_secure(random, sizeof random);
    hex_format(random, sizeof random, name.text);
    runner->supervisors->current = supervisor_link_new(runner, &name, child, socket);
    if (runner->supervisors->current == NULL)
        return error_no_memory(err);

    send_setup(runner->supervisors->current);
    return STATUS_OK;
}

static void warn_unsupervised(const char *reason)
{
    LOG_WARN("commands run without a supervisor, so a restart of this node ends them", LOG_STRING("reason", reason));
}

static void start_if_missing(struct runner *runner)
{
    struct supervisors *all = runner->supervisors;
    const bool is_wanted = all->current == NULL && runner->stage == RUNNER_OPEN;
    if (!is_wanted || runner_now_ms(runner) < all->start_at_ms)
        return;

    all->start_wait_ms = earlier(later(2 * all->start_wait_ms, START_WAIT_MIN_MS), START_WAIT_MAX_MS);
    all->start_at_ms = runner_now_ms(runner) + all->start_wait_ms;

    struct error err;
    if (start_supervisor(runner, &err) != STATUS_OK)
        warn_unsupervised(err.message);
}

bool supervisors_take(const struct runner *runner, const struct dispatcher *dispatcher)
{
    const struct supervisors *all = runner->supervisors;
    if (all == NULL || dispatcher != all->shell)
        return false;
    return all->current != NULL && all->current->is_ready;
}

/* --- orders for all --- */

void supervisor_share_lease(struct supervisor_link *link)
{
    const struct runner *runner = link->runner;
    const bool is_endless = runner->config.lease_ms == 0 || runner->lease_until_ms == INT64_MAX;
    if (link->told_lease_ms == runner->lease_until_ms || (!is_endless && runner->lease_until_ms == 0))
        return;
    link->told_lease_ms = runner->lease_until_ms;

    int64_t until_ms = LEASE_WITHOUT_END;
    if (!is_endless)
        until_ms = clock_boot_ms() + (runner->lease_until_ms - runner_now_ms(runner)) - LEASE_RESERVE_MS;

    struct buffer *out = supervisor_link_orders(link);
    const size_t message = message_begin(out, ORDER_LEASE);
    put_i64(out, until_ms);
    message_end(out, message);
}

void supervisors_share_lease(struct runner *runner)
{
    /* The leader grants a new session its lease at once, even if other nodes have got the old session's runs. */
    if (runner->supervisors == NULL || runner->reattaching.is_pending)
        return;

    for (struct supervisor_link *link = runner->supervisors->links; link != NULL; link = link->next)
        if (link->attempts > 0)
            supervisor_share_lease(link);
}

void supervisors_end_with_node(struct runner *runner)
{
    if (runner->supervisors == NULL)
        return;

    for (struct supervisor_link *link = runner->supervisors->links; link != NULL; link = link->next) {
        struct buffer *out = supervisor_link_orders(link);
        message_end(out, message_begin(out, ORDER_STOP));
    }
}

/* --- the end of a supervisor --- */

void supervisor_kill(const struct supervisors *all, const struct run_file_name *name)
{
    pid_t pid = 0;
    if (run_file_is_locked(all->folder, name, &pid) && pid > 0)
        (void)kill(pid, SIGKILL);
}

/* True: the process has gone, or is no child. */
static bool reap(struct supervisor_link *link)
{
    if (link->child == 0)
        return true;

    (void)kill(link->child, SIGKILL); /* it may not have its lock yet */
    if (waitpid(link->child, NULL, WNOHANG) == 0)
        return false;
    link->child = 0;
    return true;
}

static void let_go(struct supervisor_link *link)
{
    supervisor_files_remove(link->runner->supervisors->folder, &link->name);
    supervisor_link_free(link);
}

static void lose_attempts(struct supervisor_link *link)
{
    struct runner *runner = link->runner;
    for (uint32_t i = 0; i < runner->attempts.capacity && link->attempts > 0; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (attempt == NULL || attempt->supervisor != link)
            continue;
        attempt->supervisor = NULL;
        link->attempts--;
        supervised_end_from_files(runner, attempt, REASON_EXECUTOR_FAILED, "the supervisor of the command was killed");
    }
}

static void look_at(struct supervisor_link *link)
{
    struct runner *runner = link->runner;
    if (!link->is_lost) {
        const bool is_idle = link->attempts == 0 && !supervisor_link_has_orders(link);
        if (is_idle && link != runner->supervisors->current)
            let_go(link);
        return;
    }

    if (runner_now_ms(runner) - link->lost_ms < KILLED_AFTER_MS)
        return;
    if (run_file_is_guarded(runner->supervisors->folder, &link->name))
        return;

    /* The guardian may have been killed with the supervisor. */
    const bool have_ended = link->attempts == 0 || cgroup_homes_kill_dead();
    if (!have_ended && runner_now_ms(runner) - link->lost_ms < DYING_MAX_MS)
        return;
    lose_attempts(link);
    if (reap(link))
        let_go(link);
}

static void on_timer(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    if (runner->stage >= RUNNER_FLUSHING)
        return;

    for (struct supervisor_link *link = runner->supervisors->links, *next; link != NULL; link = next) {
        next = link->next;
        look_at(link);
    }
    start_if_missing(runner);
    lease_follow_removal(runner);
}

void supervisors_note_loss(struct supervisor_link *link)
{
    struct runner *runner = link->runner;
    struct supervisors *all = runner->supervisors;
    if (link->is_ready && (link == all->current || link->attempts > 0))
        LOG_ERROR("a supervisor has ended, so its commands are lost", LOG_U64("runs", link->attempts));
    timer_start(&all->timer, on_timer, KILLED_AFTER_MS + 1, LOOK_MS);
    if (link != all->current)
        return;

    all->current = NULL;
    if (link->is_ready)
        all->start_at_ms = all->start_wait_ms = 0;
    else
        warn_unsupervised("the supervisor did not start");
    start_if_missing(runner);
}

/* --- opening and closing --- */

static enum status open_folder(struct supervisors *all, const char *data_dir, struct error *err)
{
    char path[FILE_PATH_SIZE];
    TRY(path_join(path, sizeof path, data_dir, RUN_FILES_FOLDER, err));
    TRY(directory_make(path, 0700, err));
    if (realpath(path, all->path) == NULL)
        return error_set_errno(err, STATUS_IO, errno, "find %.200s", path);

    all->folder = open(all->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (all->folder < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %.200s", path);
    return STATUS_OK;
}

static struct dispatcher *find_shell(const struct runner *runner)
{
    const struct instance *instance = instance_of_shell(runner);
    if (instance == NULL || dispatcher_component(instance->dispatcher)->isolated != NULL)
        return NULL;
    return dispatcher_detaches(instance->dispatcher) ? NULL : instance->dispatcher;
}

void supervisors_open(struct runner *runner, struct state_view *view)
{
    struct error err = {.message = "out of memory"};
    struct supervisors *all = calloc(1, sizeof *all);
    if (all == NULL || open_folder(all, runner->config.data_dir, &err) != STATUS_OK) {
        warn_unsupervised(err.message);
        free(all);
        return;
    }

    all->shell = find_shell(runner);
    (void)uv_timer_init(runner->config.loop, &all->timer); /* these cannot fail */
    (void)uv_prepare_init(runner->config.loop, &all->flush);
    all->timer.data = runner;
    all->flush.data = all;
    uv_unref((uv_handle_t *)&all->timer);
    uv_unref((uv_handle_t *)&all->flush);
    runner->supervisors = all;

    survivors_adopt(runner, view);
    if (all->shell == NULL) {
        supervisors_close(runner);
        return;
    }
    timer_start(&all->timer, on_timer, LOOK_MS, LOOK_MS);
    start_if_missing(runner);
    if (all->current != NULL)
        (void)supervisor_link_await_ready(all->current);
}

static void on_closed(uv_handle_t *handle)
{
    struct supervisors *all = handle->data;
    if (--all->open_handles == 0)
        free(all);
}

static void close_link(struct supervisor_link *link)
{
    supervisor_link_hang_up(link);
    if (link->attempts > 0) {
        supervisor_link_free(link);
        return;
    }

    /* The process may begin anew, and would then keep a zombie. */
    if (!reap(link))
        (void)waitpid(link->child, NULL, 0);
    let_go(link);
}

void supervisors_close(struct runner *runner)
{
    struct supervisors *all = runner->supervisors;
    if (all == NULL)
        return;

    while (all->links != NULL)
        close_link(all->links);
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (runner->attempts.slots[i] != NULL)
            runner->attempts.slots[i]->supervisor = NULL;

    (void)close(all->folder);
    runner->supervisors = NULL;
    all->timer.data = all;
    all->open_handles = 2;
    uv_close((uv_handle_t *)&all->timer, on_closed);
    uv_close((uv_handle_t *)&all->flush, on_closed);
}
