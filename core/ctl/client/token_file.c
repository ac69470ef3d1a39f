#include "ctl/client/token_file.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/client/permissions.h"
#include "ctl/terminal/problem.h"
#include "lib/auth/token.h"
#include "lib/base/encoding.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

/* --- a text that holds one token --- */

static struct bytes trimmed(struct bytes text)
{
    const char *at = text.data, *end = at + text.size;
    while (at < end && strchr(" \t\r\n", *at) != NULL && *at != '\0')
        at++;
    while (end > at && strchr(" \t\r\n", end[-1]) != NULL && end[-1] != '\0')
        end--;
    return (struct bytes){at, (size_t)(end - at)};
}

enum status token_from_text(const char *where, struct bytes text, struct buffer *ret, struct error *err)
{
    const char *problem = text_of_file(text, &text);
    if (problem != NULL)
        return error_set(err, STATUS_INVALID, "%s: %s", where, problem);
    struct bytes token = trimmed(text);
    if (!token_is_sound(token))
        return error_set(
            err, STATUS_INVALID,
            "%s holds no token: that is %d to %d letters, digits and \"-._~+/\" from a random source, alone; `chronosctl "
            "token generate NAME` makes one",
            where, TOKEN_MIN, TOKEN_MAX);
    buffer_append(ret, token.data, token.size);
    return ret->failed == STATUS_OK ? STATUS_OK : error_set(err, ret->failed, "out of memory");
}

static enum status read_token_file(const char *path, struct buffer *ret, struct error *err)
{
    struct buffer text;
    buffer_init(&text, TOKEN_FILE_MAX);
    enum status status = file_read(path, &text, err);
    if (status != STATUS_OK)
        (void)error_wrap(err, "--token-file");
    else if (file_is_open_to_others(path))
        warn_user(NULL, "others can read or change the token in %s; chmod 600 it", path);
    if (status == STATUS_OK)
        status = token_from_text(path, text.size > 0 ? buffer_bytes(&text) : (struct bytes){"", 0}, ret, err);
    if (text.data != NULL)
        explicit_bzero(text.data, text.size);
    buffer_deinit(&text);
    return status;
}

enum status token_find(const struct arguments *arguments, struct buffer *ret, struct error *err)
{
    const char *path = arguments_text(arguments, "token-file"), *variable = getenv("CHRONOS_TOKEN");
    if (path != NULL)
        return read_token_file(path, ret, err);
    if (variable != NULL && *variable != '\0')
        return token_from_text("the variable CHRONOS_TOKEN", (struct bytes){variable, strlen(variable)}, ret, err);
    return STATUS_OK;
}

/* --- the token of the installation --- */

#ifdef CHRONOS_SYSCONFDIR
static const char *path_of_installation(void)
{
    return CHRONOS_SYSCONFDIR "/chronos/admin.token";
}
#else
/* PREFIX/etc for PREFIX/bin/chronosctl, and /etc for the prefix /usr, as packaging/install.cmake does it. */
static const char *path_of_installation(void)
{
    static const char name[] = "/etc/chronos/admin.token";
    static char path[FILE_PATH_SIZE];
    ssize_t size = readlink("/proc/self/exe", path, sizeof path - sizeof name);
    char *end;
    path[size > 0 ? size : 0] = '\0';
    for (int i = 0; i < 2 && (end = strrchr(path, '/')) != NULL; i++)
        *end = '\0';
    return strcat(strcmp(path, "/usr") == 0 ? strcpy(path, "") : path, name);
}
#endif

void token_of_installation(struct buffer *ret, uid_t *ret_owner)
{
    const char *installed = path_of_installation();
    struct error err;
    struct buffer text;
    const struct passwd *service = access(installed, R_OK) == 0 ? getpwnam("chronos") : NULL;
    if (service == NULL)
        return;
    *ret_owner = service->pw_uid;
    buffer_init(&text, TOKEN_FILE_MAX);
    if (file_read(installed, &text, &err) != STATUS_OK ||
        token_from_text(installed, text.size > 0 ? buffer_bytes(&text) : (struct bytes){"", 0}, ret, &err) != STATUS_OK)
        warn_user(NULL, "%s", err.message);
    if (text.data != NULL)
        explicit_bzero(text.data, text.size);
    buffer_deinit(&text);
}

const char *token_of_installation_hint(const struct response *response)
{
    static char hint[2 * FILE_PATH_SIZE + 200];
    const bool was_sent = response->is_told_for_owner;
    const char *installed = path_of_installation();
    if (!was_sent && access(installed, F_OK) != 0)
        return NULL;
    if (was_sent)
        (void)snprintf(hint, sizeof hint, "that was the token of %s; name another with --token-file", installed);
    else if (response->is_not_of_owner)
        (void)snprintf(
            hint, sizeof hint,
            "the token in %s was not sent, because the server is on another machine; if it belongs to the same "
            "cluster, add --token-file %s",
            installed, installed);
    else if (access(installed, R_OK) == 0)
        (void)snprintf(hint, sizeof hint,
                       "the token in %s was not sent, because the program that listens there does not run as the user "
                       "chronos; is the service running (`systemctl status chronos`)?",
                       installed);
    else
        (void)snprintf(
            hint, sizeof hint,
            "on this machine root and the group chronos-admin need no token: `sudo usermod -aG chronos-admin "
            "\"$USER\"`, then log in again; that group can run commands as each allowed user, even as root");
    return hint;
}

/* --- new files --- */

int token_file_create(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int code = fd < 0 ? errno : posix_fallocate(fd, 0, TOKEN_TEXT_SIZE); /* a full disk must not lose a new token */
    if (code == 0)
        return fd;
    complain(NULL, "--save %s: %s", path,
             code == EEXIST ? "the file already exists; choose another name, or remove it" : strerror(code));
    if (fd >= 0) {
        (void)close(fd); /* it is removed */
        (void)unlink(path);
    }
    return -1;
}

/* Asks the server whether the secret is, or was, that of the token `name`. */
static enum status check_secret(struct client *client, const char *name, struct bytes secret, struct error *err)
{
    if (!token_is_sound(secret))
        return error_set(err, STATUS_EXISTS, "the file exists, and its content is not a token; choose another name");

    char header[sizeof "Authorization: Bearer " + TOKEN_MAX];
    (void)snprintf(header, sizeof header, "Authorization: Bearer %.*s", (int)secret.size, (const char *)secret.data);
    const struct request request = {.method = "GET", .path = "/api/v1/session", .authorization = header};
    struct response response;
    const enum status status = client_call(client, &request, &response, err);
    explicit_bzero(header, sizeof header);
    TRY(status);

    /* The refusal of an expired or replaced secret has its token as the subject. */
    auto_json cJSON *body = cJSON_ParseWithLength(response.body.data, response.body.size);
    const cJSON *owner = response.is_problem ? json_get(body, "subject") : body;
    response_deinit(&response);
    if (json_has_string(owner, "name", name))
        return STATUS_OK;
    return error_set(err, STATUS_EXISTS,
                     "the file holds another token than \"%s\"; check that name, or choose another file", name);
}

int token_file_reopen(struct client *client, const char *name, const char *path)
{
    /* With O_CREAT, the kernel refuses a file that another user has put into /tmp (fs.protected_regular). */
    const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        complain(NULL, "--save %s: %s", path, strerror(errno));
        return -1;
    }

    char text[2 * TOKEN_MAX];
    const ssize_t size = pread(fd, text, sizeof text, 0);
    const struct bytes content = {text, size > 0 ? (size_t)size : 0};
    struct error err;
    const enum status status = check_secret(client, name, trimmed(content), &err);
    explicit_bzero(text, sizeof text);
    if (status != STATUS_OK) {
        complain(NULL, "--save %s: %s", path, err.message);
        (void)close(fd); /* nothing was written */
        return -1;
    }

    if (file_is_open_to_others(path))
        warn_user(NULL, "others can read or change the token in %s; chmod 600 it", path);
    return fd;
}

int token_file_finish(int fd, const char *path, const char *token)
{
    size_t size = token != NULL ? strlen(token) : 0;
    bool good = token != NULL && write(fd, token, size) == (ssize_t)size && write(fd, "\n", 1) == 1 &&
                ftruncate(fd, (off_t)size + 1) == 0 && fsync(fd) == 0;
    int code = errno;
    if (close(fd) == 0 && good)
        return EXIT_CODE_OK;
    if (token != NULL)
        complain(NULL, "--save %s: %s", path, strerror(good ? errno : code));
    (void)unlink(path); /* an incomplete token is useless */
    return EXIT_CODE_REFUSED;
}
