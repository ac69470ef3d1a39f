#include "exec/attempt/crash_notes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"

#define NOTES_MAGIC "CHRNOTES"
enum { NOTES_FORMAT = 1, TOKEN_SLOT_MASK = (1 << 20) - 1 };

struct noted_plugin {
    char executor[STRIKE_EXECUTOR_SIZE], version[STRIKE_VERSION_SIZE];
};

struct noted_run {
    atomic_uint_least64_t token; /* 0: free; written last */
    struct id execution;
    uint32_t plugin;
    uint32_t reserved;
};

/* The layout of the file, in the byte order of the machine, which alone reads it. */
struct notes {
    char magic[8];
    uint32_t format;
    atomic_uint plugin_count;
    struct id id; /* random; that of the crash, if one comes */
    struct {
        uint32_t is_there; /* written last */
        int32_t signal;    /* 0: the plugin called exit() */
        uint32_t plugin;
        char function[STRIKE_FUNCTION_SIZE];
        struct id execution;
    } crash;
    struct noted_plugin plugins[NODE_EXECUTORS_MAX];
    struct noted_run runs[RUN_ATTEMPTS_MAX];
};

static struct notes *notes; /* NULL: there is no file */
static int notes_fd = -1;
static const struct plugin_component *components[NODE_EXECUTORS_MAX]; /* in the order of notes->plugins */
static char told_path[FILE_PATH_SIZE]; /* the notes of a crash, until the cluster knows of it */

static void cut_text(char *out, size_t out_size, const char *text)
{
    size_t size = utf8_cut(text, strlen(text), out_size - 1);
    memcpy(out, text, size);
    out[size] = '\0';
}

/* --- the file of an earlier process --- */

static bool is_text(const char *text, size_t size)
{
    return memchr(text, '\0', size) != NULL;
}

/* Another version or a damaged file: its crash counts nowhere. */
static bool is_valid(const struct notes *old)
{
    const struct noted_plugin *plugin = &old->plugins[old->crash.plugin % NODE_EXECUTORS_MAX];
    return memcmp(old->magic, NOTES_MAGIC, sizeof old->magic) == 0 && old->format == NOTES_FORMAT &&
           old->plugin_count <= NODE_EXECUTORS_MAX && old->crash.plugin < NODE_EXECUTORS_MAX &&
           is_text(old->crash.function, sizeof old->crash.function) &&
           is_text(plugin->executor, sizeof plugin->executor) && is_text(plugin->version, sizeof plugin->version);
}

/* NULL: there is no such file, or it is not valid. */
static struct notes *map_old(const char *path)
{
    struct stat file;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return NULL;
    void *old = fstat(fd, &file) == 0 && file.st_size == (off_t)sizeof(struct notes)
                    ? mmap(NULL, sizeof(struct notes), PROT_READ, MAP_PRIVATE, fd, 0)
                    : MAP_FAILED;
    (void)close(fd); /* the mapping stays */
    if (old == MAP_FAILED)
        return NULL;
    if (is_valid(old))
        return old;
    (void)munmap(old, sizeof(struct notes));
    return NULL;
}

/* False: out of memory. */
static bool read_runs(const struct notes *old, struct earlier_crash *ret)
{
    bool is_one = !id_is_zero(&old->crash.execution), is_all = !is_one && old->crash.function[0] == '\0';
    uint32_t count = is_one;
    for (uint32_t i = 0; is_all && i < RUN_ATTEMPTS_MAX; i++)
        count += old->runs[i].token != 0 && old->runs[i].plugin == old->crash.plugin;
    ret->count = 0;
    ret->executions = calloc(count + 1U, sizeof *ret->executions);
    if (ret->executions == NULL)
        return false;
    if (is_one)
        ret->executions[ret->count++] = old->crash.execution;
    for (uint32_t i = 0; is_all && i < RUN_ATTEMPTS_MAX && ret->count < count; i++)
        if (old->runs[i].token != 0 && old->runs[i].plugin == old->crash.plugin)
            ret->executions[ret->count++] = old->runs[i].execution;
    return true;
}

static bool read_crash(const struct notes *old, struct earlier_crash *ret)
{
    const struct noted_plugin *plugin = &old->plugins[old->crash.plugin];
    ret->id = old->id;
    memcpy(ret->executor, plugin->executor, sizeof ret->executor);
    memcpy(ret->version, plugin->version, sizeof ret->version);
    memcpy(ret->function, old->crash.function, sizeof ret->function);
    return read_runs(old, ret);
}

/* Keeps the notes if they must be reported to the cluster. */
static void look_back(const char *path)
{
    struct earlier_crash crash = {.count = 0};
    struct notes *old = map_old(path);
    if (old == NULL)
        return;
    if (old->crash.is_there != 0 && read_crash(old, &crash)) {
        LOG_ERROR("a plugin crashed this node before this start", LOG_STRING("executor", crash.executor),
                  LOG_STRING("version", crash.version),
                  LOG_STRING("function", crash.function[0] != '\0' ? crash.function : "(a thread of the plugin)"),
                  LOG_INT("signal", old->crash.signal), LOG_U64("runs", crash.count),
                  LOG_HINT("plugins.load[].isolation: process keeps a plugin out of the node"));
        if (crash.count > 0 && rename(path, told_path) != 0)
            LOG_ERROR("cannot report a crash to the cluster", LOG_STRING("reason", strerror(errno)));
        free(crash.executions);
    }
    (void)munmap(old, sizeof *old);
}

bool crash_notes_take(struct earlier_crash *ret)
{
    struct notes *old = told_path[0] != '\0' ? map_old(told_path) : NULL;
    if (old == NULL)
        return false;
    bool is_there = old->crash.is_there != 0 && read_crash(old, ret);
    (void)munmap(old, sizeof *old);
    return is_there;
}

void crash_notes_forget(void)
{
    if (told_path[0] != '\0')
        (void)unlink(told_path); /* if it stays, the crash is reported again, and counts once */
}

/* --- the own file --- */

/* Returns the descriptor, or -1. Every byte gets its block now, because the disk may be full at the crash. */
static int make_file(const char *path, struct error *err)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        (void)error_set_errno(err, STATUS_IO, errno, "create %s", path); /* the caller logs it */
        return -1;
    }

    const int failed = posix_fallocate(fd, 0, sizeof(struct notes));
    if (failed == 0)
        return fd;
    (void)error_set_errno(err, STATUS_IO, failed, "allocate %s", path); /* likewise */
    (void)close(fd);
    return -1;
}

/* For signal handlers. The part with `is_there` comes last. */
static void write_file(void)
{
    const size_t head = offsetof(struct notes, plugins), rest = sizeof *notes - head;
    if (pwrite(notes_fd, (const char *)notes + head, rest, (off_t)head) == (ssize_t)rest)
        (void)!pwrite(notes_fd, notes, head, 0); /* the process ends anyway */
}

void crash_notes_open(const char *data_dir)
{
    char path[FILE_PATH_SIZE];
    struct error err;
    if (path_join(path, sizeof path, data_dir, "plugin-calls", &err) != STATUS_OK ||
        path_join(told_path, sizeof told_path, data_dir, "plugin-crash", &err) != STATUS_OK) {
        told_path[0] = '\0';
        return; /* the path of the data directory is too long for its other files, too */
    }
    look_back(path);
    const int fd = make_file(path, &err);
    if (fd < 0) {
        LOG_WARN("cannot record which job crashed an executor in this node", LOG_ERROR_FIELD(&err));
        return;
    }

    /* Only the pages that are used take memory. */
    struct notes *made = mmap(NULL, sizeof *made, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (made == MAP_FAILED) {
        (void)close(fd);
        return;
    }
    (void)madvise(made, sizeof *made, MADV_NOHUGEPAGE);

    memcpy(made->magic, NOTES_MAGIC, sizeof made->magic);
    made->format = NOTES_FORMAT;
    random_bytes_secure(made->id.bytes, sizeof made->id.bytes);
    if (notes != NULL) { /* a test opens several */
        (void)munmap(notes, sizeof *notes);
        (void)close(notes_fd);
    }
    notes = made;
    notes_fd = fd;
}

/* The place of the component in the file; NODE_EXECUTORS_MAX: there is none left. Only the dispatcher of an executor
 * adds it, so no two threads add the same. */
static uint32_t place_of(const struct plugin_component *component)
{
    uint32_t count = atomic_load(&notes->plugin_count);
    for (uint32_t i = 0; i < count && i < NODE_EXECUTORS_MAX; i++)
        if (components[i] == component)
            return i;
    uint32_t place = atomic_fetch_add(&notes->plugin_count, 1);
    if (place >= NODE_EXECUTORS_MAX) {
        atomic_store(&notes->plugin_count, NODE_EXECUTORS_MAX);
        return NODE_EXECUTORS_MAX;
    }
    cut_text(notes->plugins[place].executor, sizeof notes->plugins[place].executor, component->id);
    cut_text(notes->plugins[place].version, sizeof notes->plugins[place].version, component->plugin_version);
    components[place] = component;
    return place;
}

static struct noted_run *run_of(uint64_t token)
{
    uint64_t slot = token & TOKEN_SLOT_MASK;
    return notes != NULL && slot < RUN_ATTEMPTS_MAX ? &notes->runs[slot] : NULL;
}

void crash_notes_begin(const struct plugin_component *component, uint64_t token, const struct id *execution)
{
    struct noted_run *run = run_of(token);
    uint32_t plugin = run != NULL ? place_of(component) : NODE_EXECUTORS_MAX;
    if (plugin == NODE_EXECUTORS_MAX)
        return;
    run->execution = *execution;
    run->plugin = plugin;
    atomic_store(&run->token, token);
}

void crash_notes_end(uint64_t token)
{
    struct noted_run *run = run_of(token);
    uint_least64_t own = token; /* a plugin can name any run */
    if (run != NULL)
        (void)atomic_compare_exchange_strong(&run->token, &own, 0); /* false: it ended before */
}

bool crash_notes_find(uint64_t token, struct id *ret_execution)
{
    const struct noted_run *run = run_of(token);
    bool is_there = run != NULL && atomic_load(&run->token) == token;
    if (is_there)
        *ret_execution = run->execution;
    return is_there;
}

void crash_notes_write(const struct plugin_component *component, const char *function, const struct id *execution,
                       int signal)
{
    if (notes == NULL)
        return;
    uint32_t plugin = place_of(component);
    if (plugin == NODE_EXECUTORS_MAX)
        return;
    notes->crash.plugin = plugin;
    notes->crash.signal = signal;
    cut_text(notes->crash.function, sizeof notes->crash.function, function);
    if (execution != NULL)
        notes->crash.execution = *execution;
    notes->crash.is_there = 1;
    write_file();
}
