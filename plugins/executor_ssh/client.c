#include "client.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/jobs/ssh_target.h"

#define ALIAS "target" /* the name under which ssh looks for the host key */

enum { WORDS_MAX = 32, WORD_SIZE = 96, PID_SIZE = 24, KEYS_BYTES_MAX = 8 << 20, STREAM_COUNT = 3 };

/* --- files in memory --- */

void client_close_pipe(int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
    *fd = -1;
}

/* ssh refuses a key that others can read, or that lacks its last line break. */
static enum status make_file(const char *text, int *ret, struct error *err)
{
    *ret = memfd_create("ssh", MFD_CLOEXEC);
    if (*ret < 0 || fchmod(*ret, S_IRUSR | S_IWUSR) != 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot make a file in memory");

    for (const char *at = text + strspn(text, " \r\n"); *at != '\0'; at += strspn(at, "\r\n")) {
        const struct bytes line = {at, strcspn(at, "\r\n")};
        if (!fd_write_all(*ret, line) || !fd_write_all(*ret, (struct bytes){"\n", 1}))
            return error_set_errno(err, STATUS_IO, errno, "cannot write a file in memory");
        at += line.size;
    }
    return STATUS_OK;
}

/* /proc may belong to another PID namespace than this process. */
static void write_path(const char *prefix, int file, char out[WORD_SIZE])
{
    char pid[PID_SIZE] = "";
    (void)!readlink("/proc/self", pid, sizeof pid - 1); /* otherwise ssh names the missing file */
    (void)snprintf(out, WORD_SIZE, "%s/proc/%s/fd/%d", prefix, pid, file);
}

static enum status make_host_file(const struct target *target, int *ret, struct error *err)
{
    auto_buffer struct buffer lines = {.limit = KEYS_BYTES_MAX};
    struct ssh_host_key key;
    for (const char *at = target->host_keys; ssh_host_key_next(&at, &key);) {
        const bool is_for_any_host = key.is_valid && key.hosts.size == 0;
        if (is_for_any_host || ssh_host_key_names(&key, target->host))
            buffer_appendf(&lines, ALIAS " %.*s %.*s\n", (int)key.type.size, (const char *)key.type.data,
                           (int)key.key.size, (const char *)key.key.data);
    }

    if (lines.failed != STATUS_OK)
        return error_no_memory(err);
    if (lines.size == 0)
        return error_set(err, STATUS_INVALID, "host_key has no key for %s", target->host);
    return make_file(lines.data, ret, err);
}

/* --- processes --- */

/* The child inherits the blocked SIGTERM of this program, so a cancel does not end it. */
static enum status spawn(const char *const *words, struct client *client, struct error *err)
{
    int *const own_ends[STREAM_COUNT] = {&client->input, &client->output, &client->errors};
    int other_ends[STREAM_COUNT] = {-1, -1, -1};
    posix_spawn_file_actions_t actions;
    int failure = posix_spawn_file_actions_init(&actions);
    if (failure != 0)
        return error_no_memory(err);

    for (int stream = 0; stream < STREAM_COUNT && failure == 0; stream++) {
        int ends[2];
        if (pipe2(ends, O_CLOEXEC) != 0) {
            failure = errno;
            break;
        }
        *own_ends[stream] = ends[stream == STDIN_FILENO];
        other_ends[stream] = ends[stream != STDIN_FILENO];
        (void)fcntl(*own_ends[stream], F_SETFL, O_NONBLOCK); /* cannot fail for a new pipe */
        failure = posix_spawn_file_actions_adddup2(&actions, other_ends[stream], stream);
    }

    char *const *arguments;
    memcpy(&arguments, &words, sizeof arguments); /* posix_spawnp does not change them */
    if (failure == 0)
        failure = posix_spawnp(&client->pid, words[0], &actions, NULL, arguments, environ);
    for (int stream = 0; stream < STREAM_COUNT; stream++)
        client_close_pipe(&other_ends[stream]);
    (void)posix_spawn_file_actions_destroy(&actions);

    if (failure == ENOENT)
        return error_set(err, STATUS_NOT_FOUND, "this node has no program %s; install OpenSSH's client", words[0]);
    return failure == 0 ? STATUS_OK : error_set_errno(err, STATUS_IO, failure, "cannot start %s", words[0]);
}

/* Without a key file, ssh does not log in, and stores the offered host key. */
static enum status spawn_ssh(const struct target *target, struct client *client, struct error *err)
{
    char port[WORD_SIZE], timeout[WORD_SIZE], host_file[WORD_SIZE], key_file[WORD_SIZE];
    (void)snprintf(port, sizeof port, "-p%d", target->port);
    (void)snprintf(timeout, sizeof timeout, "-oConnectTimeout=%d", target->connect_timeout_s);
    write_path("-oUserKnownHostsFile=", client->host_file, host_file);
    write_path("-oIdentityFile=", client->key_file, key_file);

    /* The client gives a silent connection up after the target has: 2 s times 32 is more than SSH_SILENCE_MS. */
    const char *words[WORDS_MAX] = {"ssh",
                                    "-F/dev/null",
                                    "-Tax",
                                    "-oBatchMode=yes",
                                    "-oIdentitiesOnly=yes",
                                    "-oLogLevel=ERROR",
                                    "-oGlobalKnownHostsFile=/dev/null",
                                    ("-oHostKeyAlias=" ALIAS),
                                    "-oCheckHostIP=no",
                                    "-oUpdateHostKeys=no",
                                    "-oServerAliveInterval=2",
                                    "-oServerAliveCountMax=32",
                                    port,
                                    timeout,
                                    host_file};
    size_t count = 0;
    while (words[count] != NULL)
        count++;

    if (client->key_file >= 0) {
        words[count++] = "-oStrictHostKeyChecking=yes";
        words[count++] = "-oPreferredAuthentications=publickey";
        words[count++] = key_file;
    } else {
        words[count++] = "-oStrictHostKeyChecking=no";
        words[count++] = "-oPreferredAuthentications=none";
    }
    if (target->user != NULL) {
        words[count++] = "-l";
        words[count++] = target->user;
    }
    words[count++] = "--";
    words[count++] = target->host;
    words[count] = "sh -s";
    return spawn(words, client, err);
}

static struct client closed_client(void)
{
    return (struct client){.input = -1, .output = -1, .errors = -1, .key_file = -1, .host_file = -1};
}

static enum status start(const struct target *target, struct client *client, struct error *err)
{
    if (!ssh_name_is_valid(target->host))
        return error_set(err, STATUS_INVALID, "host: " SSH_NAME_RULE);
    if (target->user != NULL && !ssh_name_is_valid(target->user))
        return error_set(err, STATUS_INVALID, "user: " SSH_NAME_RULE);

    TRY(make_host_file(target, &client->host_file, err));
    TRY(make_file(target->key, &client->key_file, err));
    return spawn_ssh(target, client, err);
}

enum status client_start(const struct target *target, struct client *ret, struct error *err)
{
    *ret = closed_client();
    const enum status status = start(target, ret, err);
    if (status != STATUS_OK)
        (void)client_end(ret);
    return status;
}

void client_hide_key(struct client *client)
{
    client_close_pipe(&client->key_file);
    (void)prctl(PR_SET_DUMPABLE, 0); /* cannot fail */
}

int client_end(struct client *client)
{
    int status = -1;
    if (client->pid > 0) {
        /* ssh that has closed its errors is exiting, and its code counts. */
        if (client->errors >= 0)
            (void)kill(client->pid, SIGKILL);
        while (waitpid(client->pid, &status, 0) < 0 && errno == EINTR)
            continue;
    }

    int *const files[] = {&client->input, &client->output, &client->errors, &client->key_file, &client->host_file};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        client_close_pipe(files[i]);
    client->pid = 0;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* --- the offered host key --- */

/* Waits until the program has closed its output. */
static bool read_output(struct client *client, struct buffer *out)
{
    client_close_pipe(&client->input);
    (void)fcntl(client->output, F_SETFL, 0);
    return fd_read_to_end(client->output, out) == STATUS_OK;
}

/* ssh-keygen prints "BITS FINGERPRINT COMMENT (TYPE)". */
static bool write_fingerprint(int host_file, struct buffer *out)
{
    char path[WORD_SIZE];
    write_path("", host_file, path);

    struct client keygen = closed_client();
    auto_buffer struct buffer line = {.limit = KEYS_BYTES_MAX};
    struct error ignored; /* the message then names no key */
    const enum status status = spawn((const char *const[]){"ssh-keygen", "-lf", path, NULL}, &keygen, &ignored);
    const bool has_line = status == STATUS_OK && read_output(&keygen, &line) && line.size > 0;
    (void)client_end(&keygen);

    const char *blank = has_line ? strchr(line.data, ' ') : NULL;
    if (blank != NULL)
        buffer_append(out, blank + 1, strcspn(blank + 1, " \n"));
    return out->size > 0;
}

static bool fetch_host_key(const struct target *target, struct client *client, struct buffer *key,
                           struct buffer *fingerprint)
{
    struct error ignored; /* the message then names no key */
    if (make_file("", &client->host_file, &ignored) != STATUS_OK)
        return false;
    if (spawn_ssh(target, client, &ignored) != STATUS_OK)
        return false;

    auto_buffer struct buffer output = {.limit = KEYS_BYTES_MAX}, stored = {.limit = KEYS_BYTES_MAX};
    if (!read_output(client, &output))
        return false;
    if (fd_read_to_end(client->host_file, &stored) != STATUS_OK || stored.size == 0)
        return false;

    const char *at = stored.data;
    struct ssh_host_key line;
    if (!ssh_host_key_next(&at, &line) || !line.is_valid)
        return false;
    buffer_appendf(key, "%.*s %.*s", (int)line.type.size, (const char *)line.type.data, (int)line.key.size,
                   (const char *)line.key.data);
    return key->failed == STATUS_OK && write_fingerprint(client->host_file, fingerprint);
}

bool client_fetch_host_key(const struct target *target, struct buffer *key, struct buffer *fingerprint)
{
    struct client client = closed_client();
    const bool has_key = fetch_host_key(target, &client, key, fingerprint);
    (void)client_end(&client);
    return has_key;
}
