/* An agent starts a network process and supervisors. Here their real code runs in threads. */
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "agent/keeper.h"
#include "agent/supervisor/setup.h"
#include "agent/supervisor/supervise.h"
#include "agent/uplink.h"

#include "lib/base/system_clock.h"

/* --- cuts: while the file `cut` is in the data directory, the link of that agent passes nothing, not even its end ---
 */

static _Thread_local const char *cut_path;

static bool is_cut(void)
{
    struct stat about;
    return stat(cut_path, &about) == 0;
}

static int poll_link(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    enum { LOOK_EVERY_MS = 200 };
    const int ready = poll(fds, count, timeout_ms);
    while (is_cut())
        (void)clock_poll(NULL, 0, LOOK_EVERY_MS);
    return ready;
}

#define poll poll_link
#include "agent/network.c" /* for serve() */
#undef poll

static void start_thread(void *(*run)(void *arg), void *arg)
{
    pthread_t thread;
    if (arg == NULL || pthread_create(&thread, NULL, run, arg) != 0 || pthread_detach(thread) != 0)
        abort();
}

/* --- clocks: the file `skew` in the data directory has the milliseconds by which that agent is ahead --- */

static _Thread_local const volatile int64_t *skew_ms;

static void map_skew(const struct paths *paths)
{
    char path[2 * FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/skew", paths->data);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    void *mapped = mmap(NULL, sizeof *skew_ms, PROT_READ, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED)
        abort();
    skew_ms = mapped;
    (void)close(fd);
}

int64_t __real_clock_wall_ms(void);
int64_t __wrap_clock_wall_ms(void);
int64_t __wrap_clock_wall_ms(void)
{
    return __real_clock_wall_ms() + (skew_ms != NULL ? *skew_ms : 0);
}

/* --- boots: the file `boot` in the data directory changes the boot id of that agent --- */

static _Thread_local const struct paths *keeper_paths;

int __real_keeper_main(const struct paths *paths);
int __wrap_keeper_main(const struct paths *paths);
int __wrap_keeper_main(const struct paths *paths)
{
    keeper_paths = paths;
    map_skew(paths);
    return __real_keeper_main(paths);
}

void __real_boot_id_read(uint8_t out[BOOT_ID_SIZE]);
void __wrap_boot_id_read(uint8_t out[BOOT_ID_SIZE]);
void __wrap_boot_id_read(uint8_t out[BOOT_ID_SIZE])
{
    char path[2 * FILE_PATH_SIZE];
    struct stat about;
    __real_boot_id_read(out);
    (void)snprintf(path, sizeof path, "%s/boot", keeper_paths != NULL ? keeper_paths->data : "");
    if (keeper_paths != NULL && stat(path, &about) == 0)
        out[0] ^= (uint8_t)about.st_size;
}

/* The world's commands have no cgroups. The real function would wait for those of real nodes that other tests run. */
void __wrap_cgroup_homes_await_end(int parent, int wait_ms);
void __wrap_cgroup_homes_await_end(int parent, int wait_ms)
{
    (void)parent;
    (void)wait_ms;
}

/* --- links --- */

struct link_thread {
    struct network_order order;
    int fds[2];
    char cut_path[2 * FILE_PATH_SIZE];
};

static void *run_link(void *arg)
{
    struct link_thread *link = arg;
    struct network network = {0};
    const struct error no_answer = {.message = "the connection has timed out"};
    cut_path = link->cut_path;
    if (is_cut())
        (void)clock_poll(NULL, 0, link->order.connect_ms);
    serve(&network, &link->order, link->fds, is_cut() ? &no_answer : NULL);
    protocol_session_free(network.session);
    protocol_context_free(network.context);
    free(link);
    return NULL;
}

enum status __wrap_uplink_dial(struct uplink *uplink, const struct uplink_call *call, struct error *err);
enum status __wrap_uplink_dial(struct uplink *uplink, const struct uplink_call *call, struct error *err)
{
    int node = -1, pair[2];
    uplink_close(uplink);
    if (call->target[0] == '/' && dial_unix(call->target, &node, err) != STATUS_OK)
        return err->code = STATUS_IO;
    struct link_thread *link = malloc(sizeof *link);
    if (link == NULL || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) != 0)
        abort();
    *link = (struct link_thread){
        {.has_pin = call->has_pin, .connect_ms = call->connect_ms, .handshake_ms = call->handshake_ms},
        {pair[1], node},
        ""};
    if (keeper_paths != NULL)
        (void)snprintf(link->cut_path, sizeof link->cut_path, "%s/cut", keeper_paths->data);
    TEXT_COPY(link->order.target, call->target);
    memcpy(link->order.seed, call->identity->seed, sizeof link->order.seed);
    memcpy(link->order.pin, call->identity->pin, sizeof link->order.pin);
    uplink->fd = pair[0];
    start_thread(run_link, link);
    return STATUS_OK;
}

/* --- supervisors --- */

/* A process would have its copies from fork(). The rest of `host` is the keeper's, which waits until it was read. */
struct supervisor_thread {
    struct supervision supervision;
    struct supervisor_host host;
    struct run_assignment assignment;
    struct buffer encoded;
    char name[256];
    sem_t has_read_host;
    const volatile int64_t *skew_ms;
};
static _Thread_local struct supervisor_thread *own;

enum status __real_setup_make(const struct supervisor_host *host, const struct run_assignment *assignment,
                              struct setup *ret, struct error *err);
enum status __wrap_setup_make(const struct supervisor_host *host, const struct run_assignment *assignment,
                              struct setup *ret, struct error *err);
/* It empties the environment, which the node shares here. */
enum status __wrap_setup_make(const struct supervisor_host *host, const struct run_assignment *assignment,
                              struct setup *ret, struct error *err)
{
    char **const environment = environ;
    const enum status status = __real_setup_make(host, assignment, ret, err);
    environ = environment;
    (void)sem_post(&own->has_read_host);
    return status;
}

static void *run_supervisor(void *arg)
{
    own = arg;
    skew_ms = own->skew_ms;
    supervise(&own->supervision);
    (void)sem_post(&own->has_read_host); /* it may have ended before setup_make */
    buffer_deinit(&own->encoded);
    return NULL;
}

enum status __wrap_supervisor_start(struct supervisor_slot slot, const struct supervisor_host *host,
                                    const struct run_assignment *assignment, int64_t lease_until_ms, int *ret_watch,
                                    struct error *err);
enum status __wrap_supervisor_start(struct supervisor_slot slot, const struct supervisor_host *host,
                                    const struct run_assignment *assignment, int64_t lease_until_ms, int *ret_watch,
                                    struct error *err)
{
    struct slot_files files;
    if (slot_open(slot, &files, err) != STATUS_OK)
        return err->code;
    struct supervisor_thread *thread = calloc(1, sizeof *thread);
    if (thread == NULL)
        abort();
    buffer_init(&thread->encoded, RUN_ASSIGNMENT_MAX);
    run_assignment_encode(assignment, &thread->encoded);
    if (run_assignment_decode(buffer_bytes(&thread->encoded), &thread->assignment, err) != STATUS_OK)
        abort();
    thread->skew_ms = skew_ms;
    thread->host = *host;
    TEXT_COPY(thread->name, host->name);
    thread->host.name = thread->name;
    thread->host.plugin_directory = WORLD_PLUGINS;
    thread->supervision = (struct supervision){&thread->host, &thread->assignment, lease_until_ms, files};
    (void)sem_init(&thread->has_read_host, 0, 0);
    *ret_watch = supervisor_watch(slot);
    start_thread(run_supervisor, thread);
    (void)sem_wait(&thread->has_read_host);
    return STATUS_OK;
}
