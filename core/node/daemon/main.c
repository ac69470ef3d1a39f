/* chronos: one node of the distributed cron. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <chronos/launcher_capabilities.h>

#include "lib/base/json_get.h"
#include "lib/base/process/start.h"
#include "node/config/config.h"
#include "node/config/warnings.h"
#include "node/daemon/backend_change.h"
#include "node/daemon/daemon.h"
#include "node/daemon/doors.h"
#include "node/daemon/drill.h"
#include "node/daemon/jobs_file/init.h"
#include "node/daemon/join_option.h"
#include "node/daemon/options.h"
#include "node/daemon/startup_checks.h"
#include "node/daemon/store_check_command.h"
#include "node/daemon/store_convert_command.h"
#include "node/daemon/store_dump_command.h"
#include "node/daemon/store_repair_command.h"
#include "node/daemon/tokens_mark.h"

enum { EXIT_USAGE = 2, EXIT_DATA = 65, EXIT_CONFIG = 78, EXIT_SECOND_CLUSTER = 79 };
enum { PATH_SIZE = 4096, HEAP_ARENAS = 2, MAPPED_BYTES_MIN = 128 << 10, ARGUMENTS_MAX = 256 };

extern char **environ;

/* The directory of this program, for ../lib/chronos/plugins. */
static const char *program_directory(void)
{
    static char path[PATH_SIZE];
    ssize_t size = readlink("/proc/self/exe", path, sizeof path - 1);
    if (size <= 0)
        return ".";
    path[size] = '\0';
    char *slash = strrchr(path, '/');
    *(slash != NULL ? slash : path) = '\0';
    return path;
}

/* A parent may start the daemon with closed standard descriptors. The first files opened must not get their numbers, or
 * log lines would go into them. SIGPIPE is ignored, so that a lost client or log reader does not end the process. */
static void secure_descriptors(void)
{
    int fd;
    do
        fd = open("/dev/null", O_RDWR);
    while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0)
        (void)close(fd);
    (void)signal(SIGPIPE, SIG_IGN); /* cannot fail for this signal */
}

/* Jobs may run as the same user. Without this, they could read the daemon's memory, environment and descriptors in
 * /proc. It also prevents core dumps; docs/operation/installation.md says how to get one. */
static void hide_memory(void)
{
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); /* cannot fail for this value */
}

/* Drops CAP_SETUID, CAP_SETGID and CAP_KILL, for this process and everything that it starts. The launcher
 * (chronos-shell-guardian) does the same; this is for a unit whose ExecStart= names the daemon itself. Does nothing for
 * root. Call it before any thread starts. */
static enum status give_up_capabilities(struct error *err)
{
    capability_sets sets;
    if (geteuid() == 0 || capabilities_get(sets) != 0 || !launcher_capabilities_remove(sets))
        return STATUS_OK;
    int failed = capabilities_set(sets);
    if (failed == 0)
        return STATUS_OK;
    return error_set(err, STATUS_INTERNAL,
                     "cannot give up CAP_SETUID, CAP_SETGID and CAP_KILL, which jobs would have: %s", strerror(failed));
}

static void print_problem(void *arg, const char *message)
{
    int *count = arg;
    (*count)++;
    (void)fprintf(stderr, "chronos: %s\n", message);
}

static struct config_sources sources_of(const struct options *options)
{
    return (struct config_sources){
        .file = options->config_file,
        .environment = (const char *const *)environ,
        .overrides = options->overrides,
        .override_count = options->override_count,
        .program_directory = program_directory(),
        .jobs = options->jobs.paths[0],
    };
}

static void print_warning(void *arg, const char *message)
{
    (void)arg;
    (void)fprintf(stderr, "chronos: warning: %s\n", message);
}

static struct config *load(const struct options *options)
{
    const struct config_sources sources = sources_of(options);
    struct config *config = NULL;
    struct error err = {.code = STATUS_OK};
    int count = 0;
    if (config_load(&sources, print_problem, &count, &config, &err) != STATUS_OK) {
        if (count == 0)
            print_problem(&count, err.message);
        return NULL;
    }
    config_report_warnings(config, print_warning, NULL);
    return config;
}

/* The file is merged with the defaults, so it need not name all of them. Scripts read the standard output. */
static void print_plugins(const struct config *config)
{
    const cJSON *executors = config->executors.options, *executor;
    (void)fprintf(stderr, "chronos: storage: %s; executors:", config->storage.backend);
    cJSON_ArrayForEach(executor, executors)
        (void)fprintf(stderr, " %s,", executor->string);
    (void)fputs(" systemd (built in, only on hosts); \"executors: {NAME: false}\" turns a plugin off\n", stderr);
}

static int validate(const struct options *options, const struct config *config)
{
    struct error err;
    int count = 0;
    if (checks_all(config, print_problem, &count, &err) != STATUS_OK) {
        if (count == 0)
            print_problem(&count, err.message);
        return EXIT_CONFIG;
    }
    if (backend_change_check(config, print_warning, NULL, &err) != STATUS_OK) {
        print_problem(&count, err.message);
        return EXIT_CONFIG;
    }
    checks_warn(config, print_warning, NULL);
    if (doors_check_cluster_port(config, true, &err) != STATUS_OK) /* the file may be that of an existing node */
        print_warning(NULL, err.message);
    print_plugins(config);
    (void)printf("%s: valid\n", options->config_file);
    return EXIT_SUCCESS;
}

/* Without DIRECTORY: that of the configuration. False: the configuration is not valid. */
static bool find_directory(struct options *options)
{
    static char path[PATH_SIZE];
    if (options->path != NULL)
        return true;
    struct config *config = load(options);
    if (config == NULL)
        return false;
    (void)snprintf(path, sizeof path, "%s", config->cluster.data_dir); /* cut: there is no such directory */
    options->path = path;
    config_free(config);
    return true;
}

/* Returns the exit code. */
static int use_directory(const struct options *options, const struct config *config)
{
    if (options->action == ACTION_STORE_REPAIR)
        return store_repair_directory(config, options->to, options->as_restore, print_problem);

    bool is_done;
    if (options->action == ACTION_STORE_CONVERT)
        is_done = store_convert_directory(config, options->to, print_problem);
    else if (options->action == ACTION_STORE_DUMP)
        is_done = store_dump(config, print_problem);
    else
        is_done = store_check_directory(config, print_problem);
    return is_done ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* A snapshot needs no configuration. A directory is read with the backend that wrote it and the options in the
 * configuration. */
static int use_store(struct options *options)
{
    struct error err;
    bool is_directory = false;
    char backend[STORE_CHECK_BACKEND_SIZE];
    if (!find_directory(options))
        return EXIT_CONFIG;
    if (store_check_look(options->path, &is_directory, backend, &err) != STATUS_OK) {
        (void)fprintf(stderr, "chronos: %s\n", err.message);
        return EXIT_FAILURE;
    }
    if (!is_directory && options->action != ACTION_STORE_CHECK) {
        (void)fprintf(stderr, "chronos: %s is not a data directory of Chronos\n", options->path);
        return EXIT_FAILURE;
    }
    if (!is_directory)
        return store_check_snapshot(options->path) ? EXIT_SUCCESS : EXIT_FAILURE;
    const struct config_override overrides[] = {{"cluster.data_dir", options->path, "DIRECTORY"},
                                                {"storage.backend", backend, "DIRECTORY"}};
    memcpy(options->overrides, overrides, sizeof overrides);
    options->override_count = sizeof overrides / sizeof overrides[0];
    struct config *config = load(options);
    if (config == NULL)
        return EXIT_CONFIG;
    int code = use_directory(options, config);
    config_free(config);
    return code;
}

/* Starts the program again, with an empty data directory: the node asks a cluster to admit it, and neither creates nor
 * restores one. */
static int begin_anew(char **argv, const char *join)
{
    char option[sizeof "--join=" + NODE_ADDRESS_MAX], *words[ARGUMENTS_MAX + 2], **to = words;
    for (char **from = argv; *from != NULL && to < words + ARGUMENTS_MAX; from++) {
        bool is_dropped = strcmp(*from, "--bootstrap") == 0 || strcmp(*from, "--restore-catch-up") == 0 ||
                          strncmp(*from, "--restore-snapshot", strlen("--restore-snapshot")) == 0 ||
                          strncmp(*from, "--join=", strlen("--join=")) == 0;
        if (is_dropped && strcmp(*from, "--restore-snapshot") == 0 && from[1] != NULL)
            from++;
        else if (!is_dropped)
            *to++ = *from;
    }
    (void)snprintf(option, sizeof option, "--join=%s", join); /* fits */
    if (join[0] != '\0')
        *to++ = option;
    *to = NULL;
    if (setenv("CHRONOS_CLUSTER_RAFT_BOOTSTRAP", "false", 1) == 0)
        process_start_again(words); /* returns only if it fails */
    (void)fprintf(stderr, "chronos: cannot start again: %s\n", strerror(errno));
    return EXIT_FAILURE;
}

/* --- --print KEY: the service's launcher uses it to get the users that jobs may run as --- */

static const cJSON *find_option(const cJSON *options, const char *key)
{
    char part[128];
    const cJSON *at = options;
    while (at != NULL && *key != '\0') {
        size_t size = strcspn(key, ".");
        (void)snprintf(part, sizeof part, "%.*s", (int)size, key);
        at = json_get(at, part);
        key += size + (key[size] == '.');
    }
    return at;
}

static void print_value(const cJSON *value)
{
    char *text = cJSON_IsString(value) ? NULL : cJSON_PrintUnformatted(value);
    if (cJSON_IsString(value))
        (void)puts(value->valuestring);
    else if (text != NULL)
        (void)puts(text);
    cJSON_free(text);
}

/* `key`: "executors.shell.allowed_users". Prints one line for each element of a list, and nothing if the option is not
 * set. False: no executor has this option. */
static bool print_option(const struct config *config, const char *key)
{
    static const char group[] = "executors.";
    if (strncmp(key, group, strlen(group)) != 0)
        return false;
    const cJSON *value = find_option(config->executors.options, key + strlen(group)), *element;
    if (value != NULL && !cJSON_IsArray(value))
        print_value(value);
    else
        cJSON_ArrayForEach(element, value)
            print_value(element);
    return true;
}

static int print(const struct config *config, const char *key)
{
    if (strcmp(key, "has-plain-port") == 0) { /* packaging/consent-setup asks before an upgrade restarts the node */
        (void)puts(config_raft_is_plain(config) ? "yes" : "no");
        return EXIT_SUCCESS;
    }
    if (print_option(config, key))
        return EXIT_SUCCESS;
    (void)fprintf(stderr,
                  "chronos: --print supports only options of executors, such as executors.shell.allowed_users\n");
    return EXIT_USAGE;
}

static int run(const struct options *options, const struct config *config, char **argv)
{
    struct error err;
    int count = 0;
    struct daemon_end end = {.why = DAEMON_STOPPED};
    const struct daemon_restore restore =
        options->drill_file != NULL
            ? (struct daemon_restore){.file = options->drill_file,
                                      .drill = options->is_check ? DRILL_ENDS : DRILL_STAYS}
            : (struct daemon_restore){.file = options->restore_file, .catch_up = options->restore_catch_up};
    const struct config_sources sources = sources_of(options);
    if (options->drill_file == NULL) {
        if (!tokens_mark_update(config->auth.enabled, config_raft_is_plain(config)))
            return EXIT_FAILURE;
    }
    if (daemon_run(config, &sources, &options->jobs, &restore, print_problem, &count, &end, &err) == STATUS_OK)
        return end.why == DAEMON_BEGINS_ANEW   ? begin_anew(argv, end.join)
               : end.why == DAEMON_IS_SECOND   ? EXIT_SECOND_CLUSTER
               : end.why == DAEMON_INTERRUPTED ? EXIT_FAILURE
                                               : EXIT_SUCCESS;
    if (count > 0) /* problems of the configuration, already reported */
        return EXIT_CONFIG;
    (void)fprintf(stderr, "chronos: cannot start: %s\n", err.message);
    if (err.code == STATUS_INVALID) /* it contradicts the data, such as another name of the node */
        return EXIT_CONFIG;
    bool is_data = err.code == STATUS_CORRUPT || err.code == STATUS_NOT_IMPLEMENTED; /* or a newer version's */
    return is_data ? EXIT_DATA : EXIT_FAILURE;
}

/* The node founds no cluster, and asks that address before its own peers. */
static int run_joining(const struct options *options, const struct config *given, char **argv)
{
    static char *peers[CONFIG_LIST_MAX], address[NODE_ADDRESS_MAX + 1];
    static struct config config;
    uint32_t count = 0;
    (void)snprintf(address, sizeof address, "%s", options->join); /* options_parse has checked it */
    peers[count++] = address;
    for (uint32_t i = 0; i < given->cluster_raft.peer_count && count < CONFIG_LIST_MAX; i++)
        if (strcmp(given->cluster_raft.peers[i], address) != 0)
            peers[count++] = given->cluster_raft.peers[i];
    config = *given;
    config.cluster_raft.peers = peers;
    config.cluster_raft.peer_count = count;
    config.cluster_raft.bootstrap = false;
    config.cluster_raft.bootstrap_expect = 0;
    return run(options, &config, argv);
}

static int run_drill(const struct options *options, const struct config *config, char **argv)
{
    static struct drill drill;
    struct error err;
    const enum drill_access access = options->is_check                              ? DRILL_CLOSED
                                     : options_sets(options, "server.http.address") ? DRILL_SOCKET_HTTP
                                                                                    : DRILL_SOCKET;
    if (drill_begin(&drill, config, access, &err) != STATUS_OK) {
        (void)fprintf(stderr, "chronos: cannot start: %s\n", err.message);
        return EXIT_FAILURE;
    }
    if (!options_sets(options, "logging.level"))
        drill.config.logging.level = LOG_LEVEL_WARN;
    int code = run(options, &drill.config, argv);
    drill_end(&drill);
    return code;
}

/* `argv` begins with "agent". */
static int become_agent(char **argv)
{
    static const char below[] = "/../lib/chronos/chronos-agent";
    static char name[] = "chronos-agent";
    char path[PATH_MAX] = "";
    char *slash = readlink("/proc/self/exe", path, sizeof path - sizeof below) > 0 ? strrchr(path, '/') : NULL;
    memcpy(slash != NULL ? slash : path, below, sizeof below);
    argv[0] = name;
    (void)execv(path, argv);
    (void)fprintf(stderr, "chronos: cannot run %s: %s; install the package chronos-agent\n", path, strerror(errno));
    return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    struct options options;
    struct error err;
    init_resume();
    if (argc > 1 && strcmp(argv[1], "agent") == 0)
        return become_agent(argv + 1);
    process_start_record();
    hide_memory();
    secure_descriptors();
#ifdef M_ARENA_MAX
    (void)mallopt(M_ARENA_MAX, HEAP_ARENAS); /* one malloc arena for each thread would multiply the idle memory */
#endif
    if (give_up_capabilities(&err) != STATUS_OK) {
        (void)fprintf(stderr, "chronos: cannot start: %s\n", err.message);
        return EXIT_FAILURE;
    }
    if (options_parse(argc, argv, &options, &err) != STATUS_OK) {
        (void)fprintf(stderr, "chronos: %s\n", err.message);
        return EXIT_USAGE;
    }
    if (options.action == ACTION_HELP) {
        (void)fputs(options_help, stdout);
        return EXIT_SUCCESS;
    }
    if (options.action == ACTION_VERSION) {
        (void)printf("chronos %s\n", CHRONOS_VERSION);
        return EXIT_SUCCESS;
    }
    if (options.action == ACTION_STORE_CHECK || options.action == ACTION_STORE_CONVERT ||
        options.action == ACTION_STORE_DUMP || options.action == ACTION_STORE_REPAIR)
        return use_store(&options);
#ifdef M_MMAP_THRESHOLD
    if (options.jobs.path_count >
        0) /* glibc would raise it, and then clear 3 MiB of tables that a small node never uses */
        (void)mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES_MIN);
#endif
    if (options.jobs.path_count > 0 && init_leave(&err) != STATUS_OK) {
        (void)fprintf(stderr, "chronos: cannot start: %s\n", err.message);
        return EXIT_FAILURE;
    }
    struct config *config = load(&options);
    if (config == NULL)
        return EXIT_CONFIG;
    if (options.join_token != NULL && options.action == ACTION_RUN) {
        const enum status status = join_option_run(config, options.join_token, argv, &err);
        (void)fprintf(stderr, "chronos: cannot join: %s\n", err.message);
        config_free(config);
        return status == STATUS_INVALID ? EXIT_USAGE : EXIT_FAILURE;
    }
    int code = options.action == ACTION_PRINT                                 ? print(config, options.print)
               : options.action == ACTION_CONFIG_VALIDATE                     ? validate(&options, config)
               : options.drill_file != NULL                                   ? run_drill(&options, config, argv)
               : options.join != NULL && config->cluster_raft.address != NULL ? run_joining(&options, config, argv)
                                                                              : run(&options, config, argv);
    config_free(config);
    return code;
}
