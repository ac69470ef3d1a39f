/* Resolves references to secrets from the environment and from files. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/encoding.h"
#include "lib/base/fd.h"
#include "lib/base/limits.h"
#include "lib/options/reference_guard.h"
#include "lib/options/schema_internal.h"
#include "lib/options/secret_file.h"

static enum status append_secret(struct buffer *out, const char *data, size_t size, struct error *err)
{
    if (size > PLUGIN_SECRET_MAX)
        return error_set(err, STATUS_TOO_LARGE, "the secret is longer than %d bytes", PLUGIN_SECRET_MAX);
    buffer_append(out, data, size);
    return out->failed ? error_set(err, out->failed, "the secret does not fit") : STATUS_OK;
}

static enum status resolve_env(const struct reference_guard *guard, const char *name, struct buffer *out,
                               struct error *err)
{
    if (guard != NULL && reference_guard_check_name(guard, name, err) != STATUS_OK)
        return error_wrap(err, "environment variable %.128s", name);
    const char *value = getenv(name);
    if (!value)
        return error_set(err, STATUS_NOT_FOUND, "the environment variable %.128s is not set on this node", name);
    enum status status = append_secret(out, value, strlen(value), err);
    return status == STATUS_OK ? STATUS_OK : error_wrap(err, "environment variable %.128s", name);
}

/* Reads at most one byte more than allowed, to detect a longer file. */
static enum status read_secret(int fd, char *into, size_t *ret_size, struct error *err)
{
    const ssize_t size = fd_read_full(fd, into, PLUGIN_SECRET_MAX + 1);
    if (size < 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot read");
    *ret_size = (size_t)size;
    return STATUS_OK;
}

/* Removes what editors add: a byte order mark, and the newline at the end. */
static enum status append_secret_of_file(struct buffer *out, struct bytes content, struct error *err)
{
    struct bytes text;
    const char *problem = text_of_file(content, &text);
    if (problem != NULL)
        return error_set(err, STATUS_INVALID, "%s", problem);
    if (content.size > PLUGIN_SECRET_MAX)
        return append_secret(out, content.data, content.size, err); /* append_secret reports the error */

    const char *begin = text.data;
    if (text.size > 0 && begin[text.size - 1] == '\n')
        text.size -= text.size > 1 && begin[text.size - 2] == '\r' ? 2 : 1;
    return append_secret(out, begin, text.size, err);
}

static enum status append_file(int fd, struct buffer *out, struct error *err)
{
    struct stat facts;
    if (fstat(fd, &facts) != 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot examine");
    if (!S_ISREG(facts.st_mode))
        return error_set(err, STATUS_INVALID, "not a regular file");
    char *data = malloc(PLUGIN_SECRET_MAX + 1);
    if (!data)
        return error_no_memory(err);
    size_t size = 0;
    enum status status = read_secret(fd, data, &size, err);
    if (status == STATUS_OK)
        status = append_secret_of_file(out, (struct bytes){data, size}, err);
    explicit_bzero(data, PLUGIN_SECRET_MAX + 1);
    free(data);
    return status;
}

/* Follows symbolic links, because container platforms mount secrets as links. O_NONBLOCK, because opening a pipe could
 * block. */
static enum status resolve_file(const struct reference_guard *guard, const struct secret_file_rule *rule,
                                const char *path, struct buffer *out, struct error *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    const int cause = errno;
    enum status status = guard != NULL ? reference_guard_check_file(guard, path, fd, err) : STATUS_OK;
    if (status == STATUS_OK && fd < 0) {
        status = cause == ENOENT ? STATUS_NOT_FOUND : cause == EACCES ? STATUS_FORBIDDEN : STATUS_IO;
        (void)error_set_errno(err, status, cause, "cannot open");
    } else if (status == STATUS_OK) {
        if (rule != NULL)
            status = rule->check(rule->arg, fd, err);
        if (status == STATUS_OK)
            status = append_file(fd, out, err);
    }
    if (fd >= 0)
        close(fd);
    return status == STATUS_OK ? STATUS_OK : error_wrap(err, "secret file %.200s", path);
}

enum status secret_file_read(const char *path, const struct secret_file_rule *rule, struct buffer *out,
                             struct error *err)
{
    return resolve_file(plugin_secret_resolver_jobs.arg, rule, path, out, err);
}

static enum status resolve_system(void *arg, const char *kind, const char *name, struct buffer *out, struct error *err)
{
    if (strcmp(kind, "env") == 0)
        return resolve_env(arg, name, out, err);
    if (strcmp(kind, "file") == 0)
        return resolve_file(arg, NULL, name, out, err);
    if (strcmp(kind, "var") == 0)
        return error_set(err, STATUS_INVALID, "${var:%.64s} is only for jobs; use ${env:NAME} or ${file:/path}", name);
    return error_set(err, STATUS_INVALID, "\"%.16s\" is no kind of reference", kind);
}

const struct plugin_secret_resolver plugin_secret_resolver_system = {.resolve = resolve_system, .arg = NULL};
struct plugin_secret_resolver plugin_secret_resolver_jobs = {.resolve = resolve_system, .arg = NULL};
