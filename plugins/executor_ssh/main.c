/* chronos-ssh: the program of the executor `ssh` (core/lib/program/ssh.h). It reads its options as any program executor
 * does. Its argument is --check, or else the node's grace period in milliseconds. It exits with the code of the remote
 * command, and writes a result line (exec/attempt/program_result.h) if it has no such code. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "exec/attempt/program_result.h"
#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/value_reference.h"
#include "session.h"

enum {
    INPUT_BYTES_MAX = 8 << 20,
    CONNECT_TIMEOUT_S = 20,
    CHECK_CONNECT_TIMEOUT_S = 7, /* a check has 10 seconds */
    CHECKS_AT_ONCE = 16,
};

static enum status read_input(cJSON **ret, struct error *err)
{
    auto_buffer struct buffer input = {.limit = INPUT_BYTES_MAX};
    const enum status status = fd_read_to_end(STDIN_FILENO, &input);
    if (status != STATUS_OK || input.size == 0)
        return error_set(err, STATUS_INVALID, "only the executor ssh starts this program, with JSON as its input");
    return json_parse(input.data, input.size, ret, err);
}

/* --- a run --- */

static int run(const struct session_request *request)
{
    static const char *const starts[] = {[SESSION_FAILED] = RESULT_FAILED,
                                         [SESSION_REFUSED] = RESULT_FAILED_FINALLY,
                                         [SESSION_LOST] = RESULT_LOST,
                                         [SESSION_UNCONFIRMED] = RESULT_LOST_FINALLY};

    const struct session_result result = session_run(request);
    if (result.outcome == SESSION_EXITED)
        return result.exit_code;
    (void)printf("%s%s%s\n", result.has_open_line ? "\n" : "", starts[result.outcome], result.error.message);
    return EXIT_FAILURE;
}

/* --- a check --- */

static int check_host(const struct session_request *request)
{
    const struct session_result result = session_run(request);
    if (result.error.message[0] == '\0')
        return EXIT_SUCCESS;
    (void)printf("%s\n", result.error.message);
    return result.outcome == SESSION_EXITED ? EX_TEMPFAIL : EXIT_FAILURE; /* A remark makes the result "unknown". */
}

static bool is_first_line_of(const char *host, const char *keys, const struct ssh_host_key *line)
{
    struct ssh_host_key key;
    while (ssh_host_key_next(&keys, &key))
        if (ssh_host_key_names(&key, host))
            return key.key.data == line->key.data;
    return false;
}

/* Waits for one check, and returns whether it has succeeded. */
static bool await_check(void)
{
    int status = -1;
    while (wait(&status) < 0 && errno == EINTR)
        continue;
    return status == 0;
}

/* A check has no parameters, so it tries the first host of each line of host_key. */
static int check_all_hosts(struct session_request request)
{
    char host[SSH_NAME_MAX + 1];
    request.target.host = host;
    int running = 0;
    bool is_fine = true;
    struct ssh_host_key key;
    for (const char *at = request.target.host_keys; ssh_host_key_next(&at, &key);) {
        if (key.hosts.size == 0)
            continue;
        const struct bytes name = ssh_hosts_take(&key.hosts);
        (void)snprintf(host, sizeof host, "%.*s", (int)name.size, (const char *)name.data);
        if (!is_first_line_of(host, request.target.host_keys, &key))
            continue;

        if (running == CHECKS_AT_ONCE) {
            is_fine &= await_check();
            running--;
        }
        const pid_t child = fork();
        if (child == 0)
            return check_host(&request);
        if (child < 0)
            is_fine &= check_host(&request) == EXIT_SUCCESS;
        running += child > 0;
    }

    for (; running > 0; running--)
        is_fine &= await_check();
    return is_fine ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* ssh inherits the blocked SIGTERM and the limit. */
static void prepare_process(void)
{
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}); /* A core file would have the key. */
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
}

int main(int count, char **arguments)
{
    prepare_process();

    auto_json cJSON *input = NULL;
    struct error err;
    if (read_input(&input, &err) != STATUS_OK) {
        (void)printf(RESULT_FAILED "%s\n", err.message);
        return EXIT_FAILURE;
    }

    const char *argument = count > 1 ? arguments[1] : "";
    const bool is_check = strcmp(argument, "--check") == 0;
    const cJSON *options = json_get(input, "options");
    const struct session_request request = {
        .target = {.host = json_get_text(options, "host"),
                   .user = json_get_string(options, "user"),
                   .port = (int)json_get_int(options, "port", 0),
                   .connect_timeout_s = is_check ? CHECK_CONNECT_TIMEOUT_S : CONNECT_TIMEOUT_S,
                   .key = json_get_text(options, "key"),
                   .host_keys = json_get_text(options, "host_key")},
        .options = options,
        .is_check = is_check,
        .grace_ms = strtoll(argument, NULL, 10)};
    if (!is_check)
        return run(&request);

    const struct bytes host = {request.target.host, strlen(request.target.host)};
    return value_reference_is_in(host) ? check_all_hosts(request) : check_host(&request);
}
