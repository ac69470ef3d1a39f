#include "node/daemon/options.h"

#include <string.h>

#include "lib/base/address.h"
#include "lib/base/json.h"
#include "lib/base/limits.h"

const char options_help[] =
    "Usage: chronos [OPTION]...\n"
    "       chronos agent join|run|status|pause ...    (see chronos agent --help)\n"
    "       chronos config validate -f FILE\n"
    "       chronos store check DIRECTORY|SNAPSHOT [-f FILE]\n"
    "       chronos store convert --to lmdb|sqlite [DIRECTORY] [-f FILE]\n"
    "       chronos store dump [DIRECTORY] [-f FILE]\n"
    "       chronos store repair --to NEW_DIRECTORY [--as-restore] [DIRECTORY] [-f FILE]\n"
    "\n"
    "Runs a node of Chronos, the distributed cron. Without a configuration file, the node listens on\n"
    "127.0.0.1:8080 and stores its data in ./chronos-data.\n"
    "\n"
    "  -f, --config FILE         configuration file (YAML)\n"
    "  --jobs PATH               run the jobs of a crontab, a YAML file or a directory, and reload it\n"
    "                            when it changes. They get this environment, and log their output.\n"
    "                            Repeatable. With docker: or docker:label=KEY=VALUE as PATH, the jobs\n"
    "                            come from the labels of containers, as in ofelia\n"
    "  --dialect NAME            with --jobs: cron, supercronic or busybox; the program that ran the crontabs\n"
    "  --user-column             with --jobs: each line of a crontab names its user, as in /etc/cron.d\n"
    "  --data-dir DIR            data directory (cluster.data_dir)\n"
    "  --http-address ADDRESS    address of the HTTP API (server.http.address): 127.0.0.1:8080, or none\n"
    "  --log-level LEVEL         debug, info, warn or error (logging.level)\n"
    "  --bootstrap               found a new cluster if the data directory is empty\n"
    "  --join ADDRESS            never create a cluster; ask ADDRESS and the peers for admission. A node\n"
    "                            sets this itself when it restarts to join a restored cluster\n"
    "  --join-token TOKEN        join the cluster of `chronosctl node token create`, if the data\n"
    "                            directory is empty. A value with a slash is a file with the token\n"
    "  --restore-snapshot FILE   found a new cluster with the data of a snapshot; old data is moved\n"
    "                            aside. A second start with the same file does nothing\n"
    "  --restore-catch-up        with --restore-snapshot: treat times since the snapshot as missed,\n"
    "                            by the policies of the jobs\n"
    "  --drill FILE              start from a snapshot in a temporary directory ($TMPDIR), without\n"
    "                            executors, notifiers and node links. Listens on a Unix socket, and\n"
    "                            on a port only with --http-address\n"
    "  --check                   with --drill: exit when the snapshot is restored\n"
    "  --print KEY               print an option of an executor, one element a line, and exit:\n"
    "                            executors.shell.allowed_users\n"
    "  --version                 print the version\n"
    "  -h, --help                print this help\n"
    "\n"
    "config validate checks the configuration and the environment, and prints errors with line and key.\n"
    "store check reads the data directory of a stopped node, or a snapshot, and names what is damaged.\n"
    "store convert moves a stopped node to another storage backend. store dump prints its state as\n"
    "lines of JSON, without secrets. store repair makes a new data directory from what is intact in a\n"
    "damaged one, and says what is lost; with --as-restore it begins a new cluster that runs no past due\n"
    "time. Without DIRECTORY, these three take cluster.data_dir.\n"
    "\n"
    "The environment can set every key of the configuration: CHRONOS_SERVER_HTTP_ADDRESS is\n"
    "server.http.address.\n"
    "\n"
    "Exit codes: 0 stopped as asked, 1 could not start or store check found damage, 2 wrong usage,\n"
    "3 store repair could not save everything, 65 data is damaged or of a newer version,\n"
    "74 the disk failed, 78 the configuration is not valid, 79 the node founded a cluster, but belongs\n"
    "to another one, 80 the node has a committed entry that the leader lacks.\n";

static const struct {
    const char *name, *key;
} keyed[] = {
    {"--data-dir", "cluster.data_dir"},
    {"--http-address", "server.http.address"},
    {"--log-level", "logging.level"},
};

static const char *const known_options[] = {"--config",
                                            "--data-dir",
                                            "--http-address",
                                            "--log-level",
                                            "--version",
                                            "--help",
                                            "--bootstrap",
                                            "--restore-snapshot",
                                            "--restore-catch-up",
                                            "--print",
                                            "--drill",
                                            "--check",
                                            "--join",
                                            "--join-token",
                                            "--jobs",
                                            "--dialect",
                                            "--user-column",
                                            NULL};

static enum status unknown(const char *argument, struct error *err)
{
    const char *near = argument[0] == '-' ? nearest_word(argument, known_options) : NULL;
    if (near != NULL)
        return error_set(err, STATUS_INVALID, "unknown option %s; did you mean %s?", argument, near);
    if (argument[0] == '-')
        return error_set(err, STATUS_INVALID, "unknown option %s; see chronos --help", argument);
    if (strcmp(argument, "daemon") == 0)
        return error_set(
            err, STATUS_INVALID,
            "unknown command \"daemon\"; in place of ofelia's `daemon --docker`, write `--jobs " JOBS_LABELS_PREFIX
            "`");
    return error_set(err, STATUS_INVALID, "unknown command \"%s\"; see chronos --help", argument);
}

/* The value of `name` in "--name value" or "--name=value"; moves *i past it. NULL: another option. */
static const char *value_of(const char *name, int argc, char **argv, int *i, bool *ret_missing)
{
    size_t size = strlen(name);
    if (strncmp(argv[*i], name, size) != 0 || (argv[*i][size] != '\0' && argv[*i][size] != '='))
        return NULL;
    if (argv[*i][size] == '=')
        return argv[*i] + size + 1;
    if (*i + 1 == argc || strncmp(argv[*i + 1], "--", 2) == 0) {
        *ret_missing = true;
        return "";
    }
    return argv[++*i];
}

/* The same for the configuration file, whose option has two names. */
static const char *config_of(int argc, char **argv, int *i, bool *ret_missing)
{
    const char *value = value_of("--config", argc, argv, i, ret_missing);
    return value != NULL ? value : value_of("-f", argc, argv, i, ret_missing);
}

static enum status parse_validate(int argc, char **argv, struct options *options, struct error *err)
{
    if (argc < 3 || strcmp(argv[2], "validate") != 0)
        return error_set(err, STATUS_INVALID, "usage: chronos config validate -f FILE");
    options->action = ACTION_CONFIG_VALIDATE;
    for (int i = 3; i < argc; i++) {
        bool missing = false;
        const char *config = config_of(argc, argv, &i, &missing);
        if (missing)
            return error_set(err, STATUS_INVALID, "%s needs a value; usage: chronos config validate -f FILE", argv[i]);
        if (config == NULL)
            return error_set(err, STATUS_INVALID, "chronos config validate: unexpected argument \"%s\"; usage: -f FILE",
                             argv[i]);
        options->config_file = config;
    }
    return options->config_file != NULL ? STATUS_OK
                                        : error_set(err, STATUS_INVALID, "chronos config validate: -f FILE is missing");
}

static const struct {
    const char *name, *usage;
    enum action action;
} store_commands[] = {
    {"check", "chronos store check DIRECTORY|SNAPSHOT [-f FILE]", ACTION_STORE_CHECK},
    {"convert", "chronos store convert --to lmdb|sqlite [DIRECTORY] [-f FILE]", ACTION_STORE_CONVERT},
    {"dump", "chronos store dump [DIRECTORY] [-f FILE]", ACTION_STORE_DUMP},
    {"repair", "chronos store repair --to NEW_DIRECTORY [--as-restore] [DIRECTORY] [-f FILE]", ACTION_STORE_REPAIR},
};
enum { STORE_COMMANDS = sizeof store_commands / sizeof store_commands[0] };

static enum status check_store_options(const struct options *options, const char *usage, struct error *err)
{
    const char *to = options->to;
    if (options->action == ACTION_STORE_CHECK && options->path == NULL)
        return error_set(err, STATUS_INVALID, "usage: %s", usage);
    if (options->action == ACTION_STORE_REPAIR && (to == NULL || to[0] == '\0'))
        return error_set(err, STATUS_INVALID, "--to is missing; usage: %s", usage);
    if (options->action != ACTION_STORE_CONVERT)
        return STATUS_OK;
    return to != NULL && (strcmp(to, "lmdb") == 0 || strcmp(to, "sqlite") == 0)
               ? STATUS_OK
               : error_set(err, STATUS_INVALID, "--to takes lmdb or sqlite; usage: %s", usage);
}

static enum status parse_store(int argc, char **argv, struct options *options, struct error *err)
{
    size_t command = 0;
    while (command < STORE_COMMANDS && (argc < 3 || strcmp(argv[2], store_commands[command].name) != 0))
        command++;
    if (command == STORE_COMMANDS)
        return error_set(err, STATUS_INVALID,
                         "usage: chronos store check, convert, dump or repair; see chronos --help");
    const char *usage = store_commands[command].usage;
    options->action = store_commands[command].action;
    const bool has_to = options->action == ACTION_STORE_CONVERT || options->action == ACTION_STORE_REPAIR;
    for (int i = 3; i < argc; i++) {
        bool missing = false;
        const char *config = config_of(argc, argv, &i, &missing);
        const char *to = config == NULL && has_to ? value_of("--to", argc, argv, &i, &missing) : NULL;
        if (missing)
            return error_set(err, STATUS_INVALID, "%s needs a value", argv[i]);
        if (config != NULL)
            options->config_file = config;
        else if (to != NULL)
            options->to = to;
        else if (options->action == ACTION_STORE_REPAIR && strcmp(argv[i], "--as-restore") == 0)
            options->as_restore = true;
        else if (argv[i][0] != '-' && options->path == NULL)
            options->path = argv[i];
        else
            return error_set(err, STATUS_INVALID, "chronos store %s: unexpected argument \"%s\"; usage: %s", argv[2],
                             argv[i], usage);
    }
    return check_store_options(options, usage, err);
}

static enum status parse_one(int argc, char **argv, int *i, struct options *options, struct error *err)
{
    bool missing = false;
    const char *name = argv[*i];
    const char *value = config_of(argc, argv, i, &missing);
    if (value != NULL)
        options->config_file = value;
    const char *restore = value == NULL ? value_of("--restore-snapshot", argc, argv, i, &missing) : NULL;
    if (restore != NULL)
        options->restore_file = value = restore;
    const char *drill = value == NULL ? value_of("--drill", argc, argv, i, &missing) : NULL;
    if (drill != NULL)
        options->drill_file = value = drill;
    const char *join = value == NULL ? value_of("--join", argc, argv, i, &missing) : NULL;
    if (join != NULL)
        options->join = value = join;
    const char *token = value == NULL ? value_of("--join-token", argc, argv, i, &missing) : NULL;
    if (token != NULL)
        options->join_token = value = token;
    const char *jobs = value == NULL ? value_of("--jobs", argc, argv, i, &missing) : NULL;
    if (jobs != NULL) {
        value = jobs;
        TRY(jobs_settings_add_path(&options->jobs, jobs, err));
    }
    const char *dialect = value == NULL ? value_of("--dialect", argc, argv, i, &missing) : NULL;
    if (dialect != NULL) {
        value = dialect;
        TRY(jobs_settings_set_dialect(&options->jobs, dialect, err));
    }
    const char *print = value == NULL ? value_of("--print", argc, argv, i, &missing) : NULL;
    if (print != NULL) {
        options->print = value = print;
        options->action = ACTION_PRINT;
    }
    for (size_t k = 0; k < sizeof keyed / sizeof keyed[0] && value == NULL; k++) {
        value = value_of(keyed[k].name, argc, argv, i, &missing);
        if (value != NULL && options->override_count < OPTION_OVERRIDES_MAX)
            options->overrides[options->override_count++] =
                (struct config_override){.key = keyed[k].key, .value = value, .source = keyed[k].name};
    }
    if (missing)
        return error_set(err, STATUS_INVALID, "%s needs a value", name);
    if (value != NULL)
        return STATUS_OK;
    if (strcmp(name, "--restore-catch-up") == 0)
        options->restore_catch_up = true;
    else if (strcmp(name, "--check") == 0)
        options->is_check = true;
    else if (strcmp(name, "--user-column") == 0)
        options->jobs.has_user_column = true;
    else if (strcmp(name, "--bootstrap") == 0 && options->override_count < OPTION_OVERRIDES_MAX)
        options->overrides[options->override_count++] =
            (struct config_override){.key = "cluster.raft.bootstrap", .value = "true", .source = name};
    else if (strcmp(name, "--version") == 0)
        options->action = ACTION_VERSION;
    else if (strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0)
        options->action = ACTION_HELP;
    else
        return unknown(name, err);
    return STATUS_OK;
}

bool options_sets(const struct options *options, const char *key)
{
    for (uint32_t i = 0; i < options->override_count; i++)
        if (strcmp(options->overrides[i].key, key) == 0)
            return true;
    return false;
}

static enum status check_jobs(const struct options *options, struct error *err)
{
    const bool has_jobs = options->jobs.path_count > 0;
    if (has_jobs && options->drill_file != NULL)
        return error_set(err, STATUS_INVALID, "a drill runs no jobs: leave out --jobs");
    if (options->jobs.labels != NULL && options->join_token != NULL)
        return error_set(err, STATUS_INVALID, JOBS_LABELS_NEED_ONE_NODE);
    if (!has_jobs && options->jobs.dialect != CRON_DIALECT_UNNAMED)
        return error_set(err, STATUS_INVALID, "--dialect needs --jobs PATH");
    if (!has_jobs && options->jobs.has_user_column)
        return error_set(err, STATUS_INVALID, "--user-column needs --jobs PATH");
    return STATUS_OK;
}

static enum status check_together(const struct options *options, struct error *err)
{
    struct address address;
    TRY(check_jobs(options, err));
    if (options->join != NULL && (strlen(options->join) > NODE_ADDRESS_MAX ||
                                  address_split(options->join, &address) != NULL || !address_is_callable(&address)))
        return error_set(err, STATUS_INVALID, "--join takes the address of a node's link, as in 10.0.0.1:7000");
    if (options->join_token != NULL && (options->restore_file != NULL || options->drill_file != NULL))
        return error_set(err, STATUS_INVALID, "a node either joins or starts from a snapshot: leave out --join-token");
    if (options->restore_catch_up && options->restore_file == NULL)
        return error_set(err, STATUS_INVALID, "--restore-catch-up needs --restore-snapshot FILE");
    if (options->drill_file == NULL)
        return options->is_check ? error_set(err, STATUS_INVALID, "--check needs --drill FILE") : STATUS_OK;
    if (options->restore_file != NULL)
        return error_set(err, STATUS_INVALID, "--drill names the snapshot itself: leave out --restore-snapshot");
    if (options_sets(options, "cluster.data_dir"))
        return error_set(err, STATUS_INVALID, "--drill never uses --data-dir; set TMPDIR to choose its disk");
    return STATUS_OK;
}

enum status options_parse(int argc, char **argv, struct options *ret, struct error *err)
{
    struct options options = {.action = ACTION_RUN};
    enum status status = STATUS_OK;
    if (argc > 1 && strcmp(argv[1], "config") == 0)
        status = parse_validate(argc, argv, &options, err);
    else if (argc > 1 && strcmp(argv[1], "store") == 0)
        status = parse_store(argc, argv, &options, err);
    else
        for (int i = 1; i < argc && status == STATUS_OK; i++)
            status = parse_one(argc, argv, &i, &options, err);
    if (status == STATUS_OK)
        status = check_together(&options, err);
    if (status == STATUS_OK)
        *ret = options;
    return status;
}
