#include "exec_plugin.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <openssl/crypto.h>

#include "../json_build.h"
#include "inside.h"
#include "request.h"
#include "text.h"
#include "trusted_path.h"

enum {
    LOOK_MS = 20,
    READS_PER_LOOK = 128, /* of the errors: enough for a full pipe */
    MASKED_VALUE_MIN = 8, /* letters; a value such as "token" would hide the plugin's own words */
    MASKED_WORD_MIN = 32
};

/* --- the program --- */

static char *search(const char *name)
{
    for (const char *folder = EXEC_SEARCH_PATH; folder[0] != '\0'; folder += strspn(folder, ":")) {
        const size_t size = strcspn(folder, ":");
        char *path = text_new("%.*s/%s", (int)size, folder, name);

        if (path != NULL && access(path, X_OK) == 0) {
            return path;
        }
        free(path);
        folder += size;
    }
    return NULL;
}

bool exec_plugin_locate(cJSON *exec, const char *kubeconfig, char why[CLIENT_WHY_SIZE])
{
    const char *command = json_text_at(exec, "command");
    char detail[CLIENT_WHY_SIZE];

    if (command[0] != '/') {
        char *path = strchr(command, '/') == NULL ? search(command) : NULL;

        (void)text_why(why,
                       "exec: \"%.80s\" is not in " EXEC_SEARCH_PATH "; install it there, or write its absolute path",
                       command);
        const bool is_found = path != NULL && json_put_text(exec, "command", path);
        free(path);
        if (!is_found) {
            return false;
        }
        command = json_text_at(exec, "command");
    }
    if (access(command, X_OK) != 0) {
        return text_why(why, "exec: cannot run %s: %s", command, strerror(errno));
    }
    return (path_is_trusted(kubeconfig, detail) && path_is_trusted(command, detail)) ||
           text_why(why, "exec: %s", detail);
}

/* --- the start --- */

static void words_free(char **words)
{
    for (size_t i = 0; words != NULL && words[i] != NULL; i++) {
        text_wipe(words[i]);
    }
    free(words);
}

/* NULL: out of memory. */
static char **arguments_new(const cJSON *exec)
{
    const cJSON *list = json_member(exec, "args"), *item;
    char **words = calloc((size_t)cJSON_GetArraySize(list) + 2, sizeof(*words)), **end = words;
    bool fits = words != NULL && (*end++ = strdup(json_text_at(exec, "command"))) != NULL;

    cJSON_ArrayForEach(item, list) {
        fits = fits && (*end++ = strdup(item->valuestring)) != NULL;
    }
    if (!fits) {
        words_free(words);
    }
    return fits ? words : NULL;
}

/* Nothing of the node's own environment. Plugins find their configuration below HOME. NULL: out of memory. */
static char **environment_new(const cJSON *exec)
{
    const cJSON *given = json_member(exec, "env"), *item;
    char **words = calloc((size_t)cJSON_GetArraySize(given) + 4, sizeof(*words)), **end = words, memory[4096];
    struct passwd entry, *user = NULL;

    (void)getpwuid_r(geteuid(), &entry, memory, sizeof(memory), &user);
    const char *const own[][2] = {{"PATH", EXEC_SEARCH_PATH},
                                  {"HOME", user != NULL ? user->pw_dir : "/"},
                                  {"KUBERNETES_EXEC_INFO", json_text_at(exec, "info")}};
    bool fits = words != NULL;

    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        fits = fits &&
               (json_member(given, own[i][0]) != NULL || (*end++ = text_new("%s=%s", own[i][0], own[i][1])) != NULL);
    }
    cJSON_ArrayForEach(item, given) {
        fits = fits && (*end++ = text_new("%s=%s", item->string, item->valuestring)) != NULL;
    }
    if (!fits) {
        words_free(words);
    }
    return fits ? words : NULL;
}

/* In a process group of its own, and without the signals that the node blocks or ignores. Returns an errno. */
static int spawn(pid_t *ret, char **arguments, char **environment, int output_fd, int errors_fd)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    int code = arguments == NULL || environment == NULL ? ENOMEM : posix_spawn_file_actions_init(&files);

    if (code != 0) {
        return code;
    }
    (void)sigemptyset(&none); /* these fail only for invalid arguments */
    (void)sigfillset(&all);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    code = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    code = code != 0 ? code : posix_spawn_file_actions_adddup2(&files, output_fd, STDOUT_FILENO);
    code = code != 0 ? code : posix_spawn_file_actions_adddup2(&files, errors_fd, STDERR_FILENO);
    code = code != 0 ? code : posix_spawn(ret, arguments[0], &files, &attributes, arguments, environment);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attributes);
    return code;
}

static void close_fd(int fd)
{
    if (fd >= 0) {
        (void)close(fd); /* a pipe loses nothing by that */
    }
}

/* Only the node's end does not block. Returns an errno. */
static int open_pipe(int *ret_read, int *ret_write)
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return errno;
    }
    *ret_read = ends[0];
    *ret_write = ends[1];
    return fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0 ? 0 : errno;
}

static void look(void *arg);

bool exec_plugin_start(struct client *client, struct exec_plugin *plugin, const cJSON *exec,
                       void (*on_end)(struct client *, char *, const char *), char why[CLIENT_WHY_SIZE])
{
    char **arguments = arguments_new(exec), **environment = environment_new(exec);
    int output_end = -1, errors_end = -1;

    *plugin = (struct exec_plugin){.exec = exec,
                                   .client = client,
                                   .on_end = on_end,
                                   .output_fd = -1,
                                   .errors_fd = -1,
                                   .output = calloc(1, EXEC_OUTPUT_MAX + 2),
                                   .deadline_ms = client_now_ms() + client->options.source.exec_timeout_ms};
    int code = plugin->output == NULL ? ENOMEM : open_pipe(&plugin->output_fd, &output_end);
    code = code != 0 ? code : open_pipe(&plugin->errors_fd, &errors_end);
    code = code != 0 ? code : spawn(&plugin->pid, arguments, environment, output_end, errors_end);
    close_fd(output_end);
    close_fd(errors_end);
    words_free(arguments);
    words_free(environment);
    if (code != 0) {
        plugin->pid = 0;
        exec_plugin_stop(plugin);
        return text_why(why, "cannot start the credential plugin %s: %s", json_text_at(exec, "command"),
                        strerror(code));
    }
    timer_start(client, &plugin->timer, LOOK_MS, look, plugin);
    return true;
}

/* --- the end --- */

void exec_plugin_stop(struct exec_plugin *plugin)
{
    if (plugin->exec == NULL) {
        return;
    }
    if (plugin->pid > 0) {
        (void)kill(-plugin->pid, SIGKILL);
        (void)waitpid(plugin->pid, NULL, 0);
    }
    close_fd(plugin->output_fd);
    close_fd(plugin->errors_fd);
    timer_stop(&plugin->timer);
    if (plugin->output != NULL) {
        OPENSSL_cleanse(plugin->output, plugin->output_size);
        free(plugin->output);
    }
    OPENSSL_cleanse(plugin, sizeof(*plugin)); /* with zeros */
}

static void read_pipes(struct exec_plugin *plugin)
{
    const size_t half = sizeof(plugin->errors) / 2;
    ssize_t got = 1;

    while (got > 0 && plugin->output_size <= EXEC_OUTPUT_MAX) {
        got = read(plugin->output_fd, plugin->output + plugin->output_size, EXEC_OUTPUT_MAX + 1 - plugin->output_size);
        plugin->output_size += got > 0 ? (size_t)got : 0;
    }
    got = 1;
    for (unsigned i = 0; got > 0 && i < READS_PER_LOOK; i++) {
        size_t size = strlen(plugin->errors);

        if (size > half) {
            memmove(plugin->errors, plugin->errors + size - half, half + 1);
            size = half;
        }
        got = read(plugin->errors_fd, plugin->errors + size, half - 1);
        plugin->errors[size + (got > 0 ? (size_t)got : 0)] = '\0';
    }
}

static void mask(char *text, const char *value)
{
    const size_t size = strlen(value);

    for (char *at = text; size >= MASKED_VALUE_MIN && (at = strstr(at, value)) != NULL; at += size) {
        memset(at, '*', size);
    }
}

/* The plugin's words explain most failures, but may quote a value of its arguments or its environment, or a token. */
static const char *last_error(struct exec_plugin *plugin)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+=_-";
    char *text = plugin->errors;
    const cJSON *value;

    cJSON_ArrayForEach(value, json_member(plugin->exec, "env")) {
        mask(text, value->valuestring);
    }
    cJSON_ArrayForEach(value, json_member(plugin->exec, "args")) {
        const char *word = value->valuestring, *equals = strchr(word, '=');

        mask(text, word[0] != '-' ? word : equals != NULL ? equals + 1 : "");
    }
    for (char *at = text; *(at += strcspn(at, letters)) != '\0';) {
        const size_t size = strspn(at, letters);

        memset(at, '*', size >= MASKED_WORD_MIN ? size : 0);
        at += size;
    }
    text_trim_end(text, " \t\r\n");
    return strrchr(text, '\n') != NULL ? strrchr(text, '\n') + 1 : text;
}

static void end(struct exec_plugin *plugin, int state)
{
    struct client *client = plugin->client;
    void (*on_end)(struct client *, char *, const char *) = plugin->on_end;
    char what[CLIENT_WHY_SIZE], why[CLIENT_WHY_SIZE], *output = NULL;
    const char *error = last_error(plugin);

    if (plugin->killed_for != NULL) {
        (void)text_why(what, "%s", plugin->killed_for);
    } else if (WIFSIGNALED(state)) {
        (void)text_why(what, "was ended by signal %d", WTERMSIG(state));
    } else {
        (void)text_why(what, "ended with exit code %d", WEXITSTATUS(state));
    }
    (void)text_why(why, "the credential plugin %s %s%s%s", json_text_at(plugin->exec, "command"), what,
                   error[0] != '\0' ? ": " : "", error);
    if (state == 0 && plugin->killed_for == NULL) {
        output = plugin->output;
        plugin->output = NULL;
    }
    plugin->pid = 0;
    exec_plugin_stop(plugin);
    on_end(client, output, why);
}

/* The end of the program counts, not that of its pipes, which a helper in the background may keep open. */
static void look(void *arg)
{
    struct exec_plugin *plugin = arg;
    int state = 0;
    const bool has_ended = waitpid(plugin->pid, &state, WNOHANG) != 0;

    read_pipes(plugin);
    if (plugin->output_size > EXEC_OUTPUT_MAX) {
        plugin->killed_for = "writes more than 256 KiB";
    } else if (!has_ended && client_now_ms() >= plugin->deadline_ms) {
        plugin->killed_for = "did not end within exec_timeout";
    }
    if (has_ended) {
        end(plugin, state);
        return;
    }
    if (plugin->killed_for != NULL) {
        (void)kill(-plugin->pid, SIGKILL);
    }
    timer_start(plugin->client, &plugin->timer, LOOK_MS, look, plugin);
}
