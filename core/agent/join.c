#include "agent/join.h"

#include <ctype.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/control.h"
#include "agent/exit.h"
#include "agent/join_call.h"
#include "agent/join_token.h"
#include "agent/journal.h"
#include "agent/machine.h"
#include "agent/sockets.h"
#include "agent/takeover/command.h"
#include "agent/text.h"
#include "agent/user.h"
#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json_get.h"

#define LOCAL_SOCKET "/run/chronos/agents.sock"

struct join {
    const struct paths *paths;
    const struct agent_arguments *arguments;
    struct protocol_token token; /* zero for a local join */
    struct settings settings;
    struct identity identity;
    char former_name[PROTOCOL_NAME_SIZE];      /* on a clone, that of the original; "": none */
    bool is_running, is_connected, is_refused; /* of the keeper */
    bool has_dead_link;                        /* the keeper takes it for connected */
    bool is_new, is_updated;
};

/* --- what the caller asks for --- */

static enum status allow_user(struct join *join, const char *user, struct error *err)
{
    struct settings own;
    settings_init(&own);
    if (geteuid() != 0 && strcmp(user, own.users.names[0]) != 0)
        return error_set(err, STATUS_INVALID, "without root, jobs run only as %s; use sudo", own.users.names[0]);
    if (geteuid() == 0 && getpwnam(user) == NULL)
        (void)complain(0, "warning: this host has no user %s yet", user);
    return allowed_add(&join->settings.users, user, err);
}

static enum status allow_executor(struct join *join, const char *name, struct error *err)
{
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/executor_%s.so", join->paths->plugins, name);
    cJSON *plugins = cJSON_Parse(join->settings.plugins);
    bool is_listed = cJSON_HasObjectItem(plugins, name) || allowed_has(&join->settings.executors, name);
    cJSON_Delete(plugins);
    if (!is_listed && strcmp(name, FILES_EXECUTOR) != 0 && access(path, F_OK) != 0)
        return error_set(err, STATUS_INVALID, "this host has no executor %s: %s is missing", name, path);
    return allowed_add(&join->settings.executors, name, err);
}

static enum status take_arguments(struct join *join, struct error *err)
{
    const struct agent_arguments *arguments = join->arguments;
    if (!arguments->is_local && join_token_read(arguments->token, &join->token, err) != STATUS_OK)
        return err->code;
    for (uint32_t i = 0; i < arguments->users.count; i++)
        if (allow_user(join, arguments->users.names[i], err) != STATUS_OK)
            return error_wrap(err, "--allow-user");
    for (uint32_t i = 0; i < arguments->executors.count; i++)
        if (allow_executor(join, arguments->executors.names[i], err) != STATUS_OK)
            return error_wrap(err, "--allow-executor");
    join->settings.shares_all_output |= arguments->shares_cron_output;
    join->settings.allows_adopt |= arguments->allow_adopt;
    join->settings.allows_crontab_users |= arguments->allow_crontab_users;
    if (arguments->proxy[0] != '\0')
        TEXT_COPY(join->settings.proxy, arguments->proxy);
    if (arguments->socket != NULL &&
        (arguments->socket[0] != '/' || strlen(arguments->socket) >= IDENTITY_SOCKET_SIZE ||
         strpbrk(arguments->socket, ",\n") != NULL))
        return error_set(err, STATUS_INVALID, "--socket needs an absolute path of at most %d bytes, without a comma",
                         IDENTITY_SOCKET_SIZE - 1);
    for (const char *at = arguments->name; at != NULL && *at != '\0'; at++)
        if (!isgraph((unsigned char)*at) || at - arguments->name == PROTOCOL_NAME_SIZE - 1)
            return error_set(err, STATUS_INVALID, "--name takes up to %d letters, digits, '-' and '.'",
                             PROTOCOL_NAME_SIZE - 1);
    return STATUS_OK;
}

/* --- what the host has --- */

/* The journal of a clone has the attempts of the original. */
static enum status forget_runs(const struct paths *paths, struct error *err)
{
    int lock = -1;
    if (paths_lock(paths, &lock, err) != STATUS_OK)
        return error_wrap(err, "stop the agent before this host gets a new key");
    (void)unlink(paths->journal);
    enum status status = directory_remove(paths->runs, err);
    fd_close(&lock);
    return status == STATUS_OK ? paths_make(paths, err) : status;
}

/* A new key stays in this file until a cluster has accepted it, so a host that has an identity has joined. */
static void new_key_path(const struct paths *paths, char out[FILE_PATH_SIZE])
{
    (void)snprintf(out, FILE_PATH_SIZE, "%s/new-key", paths->data);
}

static enum status remove_copies(const struct paths *paths, struct error *err)
{
    static const char *const folders[] = {"copies/output", "copies", "lines/output", "lines"};
    char path[FILE_PATH_SIZE];
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", paths->data, folders[i]);
        if (access(path, F_OK) == 0 && directory_remove(path, err) != STATUS_OK)
            return err->code;
    }
    return STATUS_OK;
}

/* Copies of jobs and their secrets belong to the name that got them. A running keeper erases them when it reloads. */
static enum status store_identity(const struct join *join, struct error *err)
{
    char path[FILE_PATH_SIZE];
    const bool is_other = join->former_name[0] != '\0' && strcmp(join->former_name, join->identity.name) != 0;
    if ((is_other && !join->is_running && remove_copies(join->paths, err) != STATUS_OK) ||
        identity_write(join->paths->identity, &join->identity, err) != STATUS_OK)
        return err->code;
    new_key_path(join->paths, path);
    (void)unlink(path); /* there is none if the host has kept its key */
    return STATUS_OK;
}

static bool is_of_this_machine(const struct identity *identity)
{
    struct machine machine;
    machine_read(&machine);
    return machine_difference(&identity->machine, &machine) == NULL;
}

/* The key is on disk before the agent sends it, so a repeated join costs no second use of the token. */
static enum status find_key(struct join *join, struct error *err)
{
    char path[FILE_PATH_SIZE];
    const enum status status = identity_read(join->paths->identity, &join->identity, err);
    TEXT_COPY(join->former_name, join->identity.name);
    if (status == STATUS_OK && is_of_this_machine(&join->identity))
        return STATUS_OK;
    if ((status != STATUS_OK && status != STATUS_NOT_FOUND) || forget_runs(join->paths, err) != STATUS_OK)
        return err->code;
    new_key_path(join->paths, path);
    if (identity_read(path, &join->identity, err) == STATUS_OK && is_of_this_machine(&join->identity))
        return STATUS_OK;
    identity_generate(&join->identity);
    return identity_write(path, &join->identity, err);
}

static void ask_keeper(struct join *join)
{
    struct error err;
    cJSON *answer = NULL;
    join->is_running = control_ask(join->paths, CONTROL_STATUS, &answer, &err) == STATUS_OK;
    join->is_connected = strcmp(json_get_text(answer, "state"), "connected") == 0;
    join->is_refused = strcmp(json_get_text(answer, "state"), "refused") == 0;
    cJSON_Delete(answer);
}

/* A token from before a rotation has another pin, but still an address of the cluster. */
static bool is_same_cluster(const struct join *join)
{
    const struct identity *identity = &join->identity;
    char address[PROTOCOL_ADDRESSES_SIZE];
    if (join->arguments->is_local)
        return identity->socket[0] != '\0';
    for (const char *at = join->token.addresses; protocol_list_next(&at, address, sizeof address);)
        if (protocol_list_has(identity->learned, address) || protocol_list_has(identity->addresses, address))
            return true;
    return memcmp(identity->pin, join->token.pin, sizeof identity->pin) == 0;
}

/* --- joining --- */

static void choose_name(const struct join *join, char name[PROTOCOL_NAME_SIZE])
{
    if (join->arguments->name != NULL) {
        text_copy(name, PROTOCOL_NAME_SIZE, join->arguments->name);
    } else if (name[0] == '\0' && gethostname(name, PROTOCOL_NAME_SIZE - 1) == 0) {
        name[strcspn(name, ".")] = '\0';
        for (char *at = name; *at != '\0'; at++)
            *at = (char)tolower((unsigned char)*at);
    }
}

static int call_cluster(struct join *join)
{
    const struct agent_arguments *arguments = join->arguments;
    struct identity *identity = &join->identity, before = *identity;
    struct error err;
    bool is_proxied;
    choose_name(join, identity->name);
    TEXT_COPY(identity->socket, !arguments->is_local        ? ""
                                : arguments->socket != NULL ? arguments->socket
                                                            : LOCAL_SOCKET);
    TEXT_COPY(identity->addresses, join->token.addresses);
    memcpy(identity->pin, join->token.pin, sizeof identity->pin);
    identity->learned[0] = '\0';
    const bool was_member = !join->is_refused && !join->has_dead_link && strcmp(before.name, identity->name) == 0 &&
                            (arguments->is_local || join_call_is_member(identity, &join->settings));
    int code = join_call(identity, &join->settings, join->token.secret, &is_proxied);
    if (code != AGENT_EXIT_OK)
        return code;
    if (is_proxied) { /* the service lacks the environment of this shell */
        TEXT_COPY(join->settings.proxy, settings_proxy(&join->settings));
        TEXT_COPY(join->settings.no_proxy, settings_no_proxy(&join->settings));
    }
    join->is_new = !was_member || strcmp(before.name, identity->name) != 0 ||
                   memcmp(before.pin, identity->pin, sizeof before.pin) != 0;
    if (store_identity(join, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    return AGENT_EXIT_OK;
}

static int check_connected(const struct join *join)
{
    const char *name = join->arguments->name;
    if (!is_same_cluster(join))
        return complain(
            AGENT_EXIT_FAILED,
            "this host is connected as %s, but not to those nodes; to move it, stop the agent and join again",
            join->identity.name);
    if (name != NULL && strcmp(name, join->identity.name) != 0)
        return complain(AGENT_EXIT_FAILED,
                        "this host has joined as %s; to rename it, run `chronosctl host delete %s` and join again",
                        join->identity.name, join->identity.name);
    return AGENT_EXIT_OK;
}

/* The keeper may not know yet that the cluster has replaced or removed its host. */
static int join_connected(struct join *join)
{
    const int code = check_connected(join);
    if (code != AGENT_EXIT_OK || join_call_is_member(&join->identity, &join->settings))
        return code;
    join->has_dead_link = true;
    return call_cluster(join);
}

/* While the disk has space. A running keeper has made its journal. */
static enum status make_journal(const struct paths *paths, struct error *err)
{
    static struct journal journal;
    int lock = -1;
    if (access(paths->journal, F_OK) == 0 || paths_lock(paths, &lock, err) != STATUS_OK)
        return STATUS_OK;
    enum status status = journal_open(paths->journal, &journal, err);
    journal_close(&journal);
    fd_close(&lock);
    return status;
}

/* --- the service --- */

static bool enable_service(void)
{
    static char program[] = "systemctl", enable[] = "enable", now[] = "--now", quiet[] = "--quiet",
                unit[] = "chronos-agent.service";
    pid_t pid;
    int status;
    return posix_spawnp(&pid, program, NULL, NULL, (char *[]){program, enable, now, quiet, unit, NULL}, environ) == 0 &&
           waitpid(pid, &status, 0) == pid && status == 0;
}

static enum status tell_keeper(const struct paths *paths, enum control_request request, struct error *err)
{
    cJSON *answer = NULL;
    const enum status status = control_ask(paths, request, &answer, err);
    cJSON_Delete(answer);
    return status;
}

static int start_agent(const struct join *join)
{
    const struct paths *paths = join->paths;
    struct error err;
    if ((join->has_dead_link && tell_keeper(paths, CONTROL_RELINK, &err) != STATUS_OK) ||
        (join->is_running && tell_keeper(paths, CONTROL_RELOAD, &err) != STATUS_OK))
        return complain(AGENT_EXIT_FAILED, "the running agent has not read the change: %s", err.message);
    if (paths->is_default && !join->arguments->no_start && access("/run/systemd/system", F_OK) == 0) {
        if (!enable_service())
            return complain(AGENT_EXIT_FAILED, "cannot start chronos-agent.service; install the package chronos-agent, "
                                               "or start `chronos agent run` in another way");
        (void)puts("The service chronos-agent is running. `chronos agent status` shows its link and runs.");
    } else if (!join->is_running) {
        (void)printf("Start the agent: chronos agent run%s%s\n", paths->is_default ? "" : " --data-dir ",
                     paths->is_default ? "" : paths->data);
    }
    return AGENT_EXIT_OK;
}

static void print_result(const struct join *join)
{
    const struct allowed *users = &join->settings.users;
    (void)printf(join->is_new ? "%s as %s." : "%s %s, which has already joined.",
                 join->is_new       ? "Joined"
                 : join->is_updated ? "Updated"
                                    : "Unchanged",
                 join->identity.name);
    for (uint32_t i = 0; i < users->count; i++)
        (void)printf("%s%s", i == 0 ? " Jobs run as " : i == 1 ? ", or on request as " : ", ", users->names[i]);
    (void)puts(users->count > 0 ? "." : "");
    (void)fflush(stdout);
    if (geteuid() == 0 && users->count > 0 && getpwnam(users->names[0]) == NULL)
        (void)complain(0, "warning: jobs that name no user fail until the user %s exists; or change `users` in %s",
                       users->names[0], join->paths->settings);
}

static int run(struct join *join)
{
    struct error err;
    if (settings_load(join->paths->settings, &join->settings, &err) != STATUS_OK)
        return complain(AGENT_EXIT_CONFIG, "%s", err.message);
    if (geteuid() == 0 && access(join->paths->settings, F_OK) != 0 && getpwnam(AGENT_JOBS_USER) == NULL)
        TEXT_COPY(join->settings.users.names[0], "nobody"); /* without the package */
    if (take_arguments(join, &err) != STATUS_OK)
        return complain(AGENT_EXIT_USAGE, "%s", err.message);
    if (paths_make(join->paths, &err) != STATUS_OK || find_key(join, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    ask_keeper(join);
    int code = join->is_connected ? join_connected(join) : call_cluster(join);
    if (code != AGENT_EXIT_OK)
        return code;
    if (settings_store(join->paths->settings, &join->settings, &join->is_updated, &err) != STATUS_OK ||
        make_journal(join->paths, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    join->is_updated |= join->arguments->replaces_cron && access(join->paths->replace_cron, F_OK) != 0;
    print_result(join);
    if (!join->is_running) /* one that has started meanwhile may have been refused, and would not call again */
        ask_keeper(join);
    code = start_agent(join);
    if (code == AGENT_EXIT_OK && join->arguments->replaces_cron)
        code = replace_cron_main(join->paths, true);
    return code;
}

int join_main(const struct paths *paths, const struct agent_arguments *arguments)
{
    struct join join = {.paths = paths, .arguments = arguments};
    int code = run(&join);
    explicit_bzero(&join, sizeof join);
    return code;
}
