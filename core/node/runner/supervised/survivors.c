/* Finds what the earlier processes of this node have left: supervisors that live, and the files of those that do not.
 */
#include <dirent.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "node/runner/supervised/supervised_internal.h"

enum {
    /* A supervisor needs a moment to notice that its node has gone, or to save its results and end. */
    LISTEN_WAIT_MS = 10 * 1000,
    KILL_WAIT_MS = 2 * 1000,
    GUARD_WAIT_MS = 40 * 1000, /* longer than ExecStopPost= of a root guardian waits for its runs */
    PAUSE_MS = 5,
};

/* --- supervisors --- */

/* -1: it does not listen. */
static int dial(int folder, const struct run_file_name *name)
{
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;

    const struct sockaddr_un address = run_file_socket(folder, name);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
        return fd;
    (void)close(fd);
    return -1;
}

static bool lives(const struct supervisors *all, const struct run_file_name *name)
{
    pid_t pid;
    return run_file_is_locked(all->folder, name, &pid);
}

/* False: the supervisor has ended, or does not answer. */
static bool attach(struct runner *runner, const struct run_file_name *name)
{
    const struct supervisors *all = runner->supervisors;
    const int64_t until_ms = clock_monotonic_ms() + LISTEN_WAIT_MS;
    while (lives(all, name) && clock_monotonic_ms() < until_ms) {
        const int socket = dial(all->folder, name);
        if (socket < 0) {
            (void)clock_poll(NULL, 0, PAUSE_MS);
            continue;
        }

        run_file_remove(all->folder, name, RUN_FILE_SOCKET);
        struct supervisor_link *link = supervisor_link_new(runner, name, 0, socket);
        return link != NULL && supervisor_link_await_ready(link);
    }
    return false;
}

/* Waits until the supervisor has ended, and then until its guardians have ended its commands. */
static void await_end(const struct supervisors *all, const struct run_file_name *name)
{
    const int64_t began_ms = clock_monotonic_ms();
    while (lives(all, name)) {
        if (clock_monotonic_ms() - began_ms >= KILL_WAIT_MS)
            return;
        (void)clock_poll(NULL, 0, PAUSE_MS);
    }

    while (run_file_is_guarded(all->folder, name) && clock_monotonic_ms() - began_ms < GUARD_WAIT_MS)
        (void)clock_poll(NULL, 0, PAUSE_MS);
}

static void attach_or_end(struct runner *runner, const struct run_file_name *name)
{
    const struct supervisors *all = runner->supervisors;
    if (all->shell != NULL && attach(runner, name))
        return;

    supervisor_kill(all, name);
    await_end(all, name);

    /* One in another PID namespace cannot be killed, but it ends when its lock file is gone. */
    supervisor_files_remove(all->folder, name);
}

/* --- the files of attempts --- */

/* The files can outlast the report by a moment. Their output must then not replace the whole one. */
static bool was_reported(struct runner *runner, struct state_view *view, const struct id *execution, uint32_t number)
{
    struct error ignored; /* the attempt then counts as lost */
    auto_buffer struct buffer nothing = {.size = 0};
    uint64_t size;
    const struct local_key key = local_key(execution, number);
    if (local_read_output(runner->local, &key, 0, 0, &nothing, &size, &ignored) == STATUS_OK)
        return true;

    /* The short output of a success is only in its record. */
    struct execution_row row;
    if (state_get_execution(view, execution, &row, &ignored) != STATUS_OK || row.status != RUN_SUCCESS)
        return false;
    auto_json cJSON *record = cJSON_ParseWithLength(row.json.data, row.json.size);
    const cJSON *attempts = json_get(record, "attempts");
    const cJSON *newest = cJSON_GetArrayItem(attempts, cJSON_GetArraySize(attempts) - 1);
    return cJSON_GetNumberValue(json_get(newest, "attempt")) == number;
}

/* True: the file belongs to an attempt of this node now. */
static bool adopt_files(struct runner *runner, struct state_view *view, const struct run_file_name *name)
{
    struct id execution;
    uint32_t number;
    if (!run_file_name_key(name, &execution, &number) || runner->supervisors->shell == NULL)
        return false;
    if (attempts_find(&runner->attempts, &execution, number) != NULL)
        return true;

    auto_buffer struct buffer memory = {.size = 0};
    struct run_state state;
    if (!run_state_read(runner->supervisors->folder, name, &memory, &state))
        return false;
    if (state.result.size == 0 && was_reported(runner, view, &execution, number))
        return false;

    struct reader identity = reader_of(state.identity.data, state.identity.size);
    struct attempt *attempt = supervised_adopt(runner, &identity);
    if (attempt != NULL)
        supervised_end_from_files(runner, attempt, REASON_NODE_RESTART, "the node restarted");
    return attempt != NULL;
}

static void take_file(struct runner *runner, struct state_view *view, const char *file)
{
    struct run_file_name name;
    const char *suffix = strrchr(file, '.');
    if (suffix == NULL || strncmp(file, EXECUTION_ID_PREFIX, strlen(EXECUTION_ID_PREFIX)) != 0)
        return;
    if (run_file_name_parse(file, suffix, &name) && !adopt_files(runner, view, &name))
        (void)unlinkat(runner->supervisors->folder, file, 0);
}

void survivors_adopt(struct runner *runner, struct state_view *view)
{
    DIR *folder = opendir(runner->supervisors->path);
    if (folder == NULL) {
        LOG_ERROR("commands that may have survived the restart cannot be found; they count as lost",
                  LOG_STRING("path", runner->supervisors->path));
        return;
    }

    struct run_file_name name;
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;)
        if (run_file_name_parse(entry->d_name, RUN_FILE_LOCK, &name))
            attach_or_end(runner, &name);
    const uint32_t supervised = runner->active;

    rewinddir(folder);
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;)
        take_file(runner, view, entry->d_name);
    (void)closedir(folder);

    if (runner->active > 0)
        LOG_INFO("found commands from before the restart", LOG_U64("supervised", supervised),
                 LOG_U64("ended", runner->active - supervised));
}
