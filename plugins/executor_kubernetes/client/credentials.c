#include "credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec_credential.h"
#include "exec_plugin.h"
#include "kubeconfig.h"
#include "text.h"

struct failure {
    char why[CLIENT_WHY_SIZE];
    bool lacks_file;
};

static bool read_open_file(int fd, const char *path, char **ret, char *why)
{
    struct stat about;
    size_t size = 0;
    ssize_t got = 1;

    if (fstat(fd, &about) != 0 || !S_ISREG(about.st_mode) || about.st_size > CREDENTIALS_FILE_MAX) {
        return text_why(why, "%s must be a file of at most %d bytes", path, CREDENTIALS_FILE_MAX);
    }
    char *text = calloc(1, (size_t)about.st_size + 1);
    while (text != NULL && size < (size_t)about.st_size && got > 0) {
        got = read(fd, text + size, (size_t)about.st_size - size);
        size += got > 0 ? (size_t)got : 0;
    }
    if (text == NULL || got < 0) {
        (void)text_why(why, "cannot read %s: %s", path, strerror(errno));
        text_wipe(text);
        return false;
    }
    text_wipe(*ret);
    *ret = text;
    return true;
}

/* Replaces `*ret`. A relative name starts at the first `folder_size` bytes of `folder`. */
static bool read_file(const char *folder, size_t folder_size, const char *name, char **ret, struct failure *failure)
{
    char *why = failure->why;
    char *path = name[0] == '/' || folder == NULL ? strdup(name) : text_new("%.*s/%s", (int)folder_size, folder, name);

    if (path == NULL) {
        return text_why(why, "out of memory");
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    failure->lacks_file = fd < 0 && (errno == ENOENT || errno == EMFILE || errno == ENFILE);
    bool ok = fd >= 0 ? read_open_file(fd, path, ret, why) : text_why(why, "cannot read %s: %s", path, strerror(errno));
    if (fd >= 0) {
        (void)close(fd);
    }
    free(path);
    return ok;
}

static bool is_one_word(const char *text)
{
    const char *end = text;

    while (*end > ' ' && *end < 0x7f) {
        end++;
    }
    return end > text && *end == '\0';
}

bool credentials_trim_token(char *token)
{
    text_trim_end(token, " \t\r\n");
    return is_one_word(token) && strlen(token) <= CREDENTIALS_TOKEN_MAX;
}

static bool check(struct credentials *found, char *why)
{
    if (found->server != NULL) {
        text_trim_end(found->server, "/");
    }
    if (found->server == NULL || strncmp(found->server, "https://", 8) != 0 || !is_one_word(found->server) ||
        strpbrk(found->server, "@?#") != NULL) {
        return text_why(why, "server must have the form https://HOST:PORT");
    }
    if (found->token != NULL && !credentials_trim_token(found->token)) {
        return text_why(why, "the token must be one word of 1 to %d characters", CREDENTIALS_TOKEN_MAX);
    }
    if ((found->certificate == NULL) != (found->key == NULL)) {
        return text_why(why, "give client-certificate and client-key together");
    }
    return found->token != NULL || found->certificate != NULL || found->exec != NULL ||
           text_why(why, "the user needs token, tokenFile, exec or client-certificate");
}

/* As in kubectl: data in the text wins over a file, but tokenFile wins over token. */
static bool read_named_files(const char *path, struct kubeconfig *config, struct failure *failure)
{
    const char *slash = strrchr(path, '/'), *folder = slash != NULL ? path : NULL;
    size_t size = slash != NULL ? (size_t)(slash - path) : 0;
    struct credentials *given = &config->given;

    return (config->token_file == NULL || read_file(folder, size, config->token_file, &given->token, failure)) &&
           (config->authority_file == NULL || given->authority != NULL ||
            read_file(folder, size, config->authority_file, &given->authority, failure)) &&
           (config->certificate_file == NULL || given->certificate != NULL ||
            read_file(folder, size, config->certificate_file, &given->certificate, failure)) &&
           (config->key_file == NULL || given->key != NULL ||
            read_file(folder, size, config->key_file, &given->key, failure));
}

static bool prepare_plugin(const char *kubeconfig, struct credentials *found, char *why)
{
    return found->exec == NULL || (exec_plugin_locate(found->exec, kubeconfig, why) &&
                                   (exec_credential_add_info(found) || text_why(why, "out of memory")));
}

static bool load_kubeconfig(const struct credentials_source *source, struct credentials *found, struct failure *failure)
{
    char *text = NULL;
    struct failure detail = {.lacks_file = false};
    struct kubeconfig config;

    if (!read_file(NULL, 0, source->kubeconfig, &text, failure)) {
        return false;
    }
    bool ok = kubeconfig_parse(text, source->context, &config, detail.why);
    text_wipe(text);
    if (ok) {
        ok = read_named_files(source->kubeconfig, &config, &detail) && check(&config.given, detail.why) &&
             prepare_plugin(source->kubeconfig, &config.given, detail.why);
        *found = config.given;
        config.given = (struct credentials){.server = NULL};
        kubeconfig_deinit(&config);
    }
    failure->lacks_file = detail.lacks_file;
    return ok || text_why(failure->why, "%s: %s", source->kubeconfig, detail.why);
}

static bool load_service_account(const char *folder, struct credentials *found, struct failure *failure)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");

    if (host == NULL || host[0] == '\0' || port == NULL) {
        return text_why(failure->why, "this node does not run in a pod; set executors.kubernetes.kubeconfig");
    }
    found->server =
        strchr(host, ':') != NULL ? text_new("https://[%s]:%s", host, port) : text_new("https://%s:%s", host, port);
    return read_file(folder, strlen(folder), "token", &found->token, failure) &&
           read_file(folder, strlen(folder), "ca.crt", &found->authority, failure) && check(found, failure->why);
}

bool credentials_load(const struct credentials_source *source, struct credentials *ret, char why[CLIENT_WHY_SIZE],
                      bool *ret_is_fault)
{
    struct credentials found = {.server = NULL};
    struct failure failure = {.lacks_file = false};
    const char *folder = source->folder != NULL ? source->folder : SERVICE_ACCOUNT_FOLDER;

    if (source->kubeconfig != NULL ? load_kubeconfig(source, &found, &failure)
                                   : load_service_account(folder, &found, &failure)) {
        *ret = found;
        return true;
    }
    credentials_deinit(&found);
    if (ret_is_fault != NULL) {
        *ret_is_fault = !failure.lacks_file;
    }
    return text_why(why, "%s", failure.why);
}

void credentials_deinit(struct credentials *credentials)
{
    free(credentials->server);
    free(credentials->authority);
    text_wipe(credentials->token);
    text_wipe(credentials->certificate); /* one file may hold the key, too */
    text_wipe(credentials->key);
    text_wipe(credentials->proxy);
    free(credentials->server_name);
    free(credentials->context_namespace);
    json_wipe(credentials->exec);
    *credentials = (struct credentials){.server = NULL};
}

char *credentials_own_namespace(const char *folder)
{
    char *name = NULL;
    struct failure failure;

    folder = folder != NULL ? folder : SERVICE_ACCOUNT_FOLDER;
    if (read_file(folder, strlen(folder), "namespace", &name, &failure)) {
        text_trim_end(name, " \t\r\n");
    }
    return name;
}
