#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "chance.h"
#include "disk.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "life.h"
#include "released.h"

enum { POWER_CUT = 90, KILLED = 91, LIVES_MAX = 6, STEPS_MAX = 60, LIFE_SECONDS_MAX = 60, CUT_AT_BITS_MAX = 12 };

static struct options {
    const char *backend, *lost;
    uint64_t first, last;
    uint32_t seconds;
    bool is_verbose, wants_failure;
} options;

static char work[PATH_MAX];

/* --- files --- */

static int remove_entry(const char *path, const struct stat *about, int type, struct FTW *walk)
{
    (void)about;
    (void)type;
    (void)walk;
    return remove(path);
}

static void clean_up(void)
{
    (void)nftw(work, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

static void make_work(void)
{
    const char *base = getenv("TMPDIR");
    (void)snprintf(work, sizeof work, "%s/chronos-power-XXXXXX", base != NULL ? base : "/tmp");
    if (mkdtemp(work) == NULL) {
        perror(work);
        exit(2);
    }
}

/* A user may do so while the node is stopped. */
static void delete_snapshots(const char *data_dir)
{
    char path[PATH_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/snapshots", data_dir);
    (void)nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

/* Copies the snapshot that the node has saved. False: there is none. */
static bool copy_saved(const char *data_dir, uint64_t index, const char *to)
{
    char path[PATH_MAX + 64];
    struct buffer content;
    struct error err;
    (void)snprintf(path, sizeof path, "%s/snapshots/snapshot-%" PRIu64, data_dir, index);
    buffer_init(&content, 64 << 20);
    bool is_copied = file_read(path, &content, &err) == STATUS_OK &&
                     file_write_atomic(to, content.data, content.size, 0600, &err) == STATUS_OK;
    buffer_deinit(&content);
    return is_copied;
}

/* --- one seed --- */

static const struct plugin_component *load_backend(void)
{
    struct plugin_registry *registry;
    struct error err;
    char file[64];
    (void)snprintf(file, sizeof file, "storage_%s.so", options.backend);
    if (plugin_registry_new(&registry, &err) != STATUS_OK ||
        plugin_load(registry, PLUGIN_DIRECTORY, file, NULL, &err) != STATUS_OK) {
        (void)fprintf(stderr, "%s\n", err.message);
        exit(2);
    }
    return plugin_find(registry, CHRONOS_KIND_STORAGE, options.backend);
}

/* Only one thread runs at a time, and handing over is cheaper on one processor. */
static void stay_on_this_processor(void)
{
    cpu_set_t here;
    CPU_ZERO(&here);
    CPU_SET(sched_getcpu(), &here);
    (void)sched_setaffinity(0, sizeof here, &here);
}

/* The exit code of the node; 128 and the signal that ended it. */
static int run(void (*life)(const struct life_plan *, struct promises *), const struct life_plan *plan,
               struct promises *promises)
{
    int status;
    pid_t child = fork();
    if (child < 0) {
        perror("fork");
        exit(2);
    }
    if (child == 0) {
        (void)alarm(LIFE_SECONDS_MAX);
        stay_on_this_processor();
        life(plan, promises);
    }
    if (waitpid(child, &status, 0) != child)
        exit(2);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static bool run_seed(const struct plugin_component *backend, uint64_t number, struct promises *promises)
{
    uint64_t seed = number;
    char data_dir[PATH_MAX + 16], log_dir[PATH_MAX + 16], saved[PATH_MAX + 16];
    uint32_t lives = 2 + (uint32_t)chance(&seed, LIVES_MAX - 1);
    (void)snprintf(data_dir, sizeof data_dir, "%s/node/data", work);
    (void)snprintf(log_dir, sizeof log_dir, "%s/node/log-disk", work);
    (void)snprintf(saved, sizeof saved, "%s/saved", work);
    struct life_plan plan = {
        .backend = backend, .data_dir = data_dir, .log_dir = chance(&seed, 4) == 0 ? log_dir : NULL};
    memset(promises, 0, sizeof *promises);
    promises->first = 1;
    promises->now_ns = UINT64_C(1000000000000);
    clean_up();
    (void)mkdir(work, 0700);
    disk_begin(work);
    disk_lose_syncs(options.lost);
    disk_trace(options.is_verbose);
    if (HAS_MOVE && chance(&seed, 4) == 0) {
        plan.seed = chance(&seed, UINT64_MAX);
        if (run(released_write, &plan, promises) != 0)
            return false;
    }
    for (uint32_t i = 1; i <= lives; i++) {
        plan.seed = chance(&seed, UINT64_MAX);
        plan.steps = i == lives ? 0 : (uint32_t)chance(&seed, STEPS_MAX);
        plan.saves = plan.steps > 0 && chance(&seed, 4) == 0;
        promises->saved_index = 0;
        uint64_t at = 1 + chance(&seed, UINT64_C(1) << (2 + chance(&seed, CUT_AT_BITS_MAX - 1)));
        bool is_kill = chance(&seed, 4) == 0;
        disk_end_at(i == lives ? 0 : at, is_kill ? KILLED : POWER_CUT);
        int code = run(life_run, &plan, promises);
        if (options.is_verbose)
            (void)fprintf(stderr, "seed %" PRIu64 ", start %u of %u: code %d after %" PRIu64 " operations\n", number, i,
                          lives, code, disk_operations());
        if (code != LIFE_ENDED && code != LIFE_OPENED && code != KILLED && code != POWER_CUT) {
            (void)fprintf(stderr,
                          "seed %" PRIu64 " failed at start %u with code %d; repeat it: chronos-power %s %" PRIu64
                          " -v\n",
                          number, i, code, options.backend, number);
            return false;
        }
        if (code == LIFE_ENDED && promises->saved_index > 0 && copy_saved(data_dir, promises->saved_index, saved)) {
            plan.restore_file = saved; /* stays in the configuration */
            promises_restore(promises);
        }
        uint64_t then = chance(&seed, 4);
        if (code == POWER_CUT || (code != KILLED && then < 2))
            disk_cut_power(chance(&seed, UINT64_MAX));
        if (code == LIFE_ENDED && then == 2) {
            disk_settle();
            delete_snapshots(data_dir);
        }
    }
    return true;
}

/* --- options --- */

static _Noreturn void usage(void)
{
    (void)fputs("usage: chronos-power lmdb|sqlite FIRST[-LAST] [options]\n"
                "  -s SECONDS  stop after this time, also if seeds are left\n"
                "  -l PART     syncs of files whose path has this part do nothing\n"
                "  -f          succeed if a seed fails (with -l)\n"
                "  -v          print each operation on the disk\n",
                stderr);
    exit(2);
}

static void read_options(int count, char **arguments)
{
    int option;
    if (count < 3)
        usage();
    options.backend = arguments[1];
    int fields = sscanf(arguments[2], "%" SCNu64 "-%" SCNu64, &options.first, &options.last);
    if (fields < 1)
        usage();
    if (fields == 1)
        options.last = options.first;
    while ((option = getopt(count - 2, arguments + 2, "s:l:fv")) != -1) {
        if (option == 's')
            options.seconds = (uint32_t)strtoul(optarg, NULL, 10);
        else if (option == 'l')
            options.lost = optarg;
        else if (option == 'f')
            options.wants_failure = true;
        else if (option == 'v')
            options.is_verbose = true;
        else
            usage();
    }
}

int main(int count, char **arguments)
{
    read_options(count, arguments);
    log_setup(options.is_verbose ? LOG_LEVEL_DEBUG : LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, STDERR_FILENO);
    const struct plugin_component *backend = load_backend();
    struct promises *promises = mmap(NULL, sizeof *promises, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (backend == NULL || promises == MAP_FAILED)
        exit(2);
    make_work();
    time_t began = time(NULL);
    uint64_t seed = options.first;
    bool is_good = true;
    for (; seed <= options.last && is_good; seed++) {
        if (options.seconds > 0 && time(NULL) - began >= (time_t)options.seconds)
            break;
        is_good = run_seed(backend, seed, promises);
    }
    clean_up();
    (void)printf("%s: %" PRIu64 " seeds from %" PRIu64 " in %ld s%s\n", options.backend, seed - options.first,
                 options.first, (long)(time(NULL) - began), is_good ? "" : "; the last one failed");
    return is_good == options.wants_failure;
}
