#include "node/api/access/first_sign_in.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/auth/owner_token.h"
#include "lib/base/logging.h"
#include "lib/base/process/socket_owner.h"
#include "node/api/access/access_internal.h"
#include "node/api/request/users.h"
#include "state/resources/rows.h"

#define NS_PER_MINUTE UINT64_C(60000000000)
enum { LINK_SIZE = 1024 };

static bool has_administrator(const struct api *api)
{
    const struct config *config = users_config(api);
    const struct issued_token *token;
    if (api->tokens != NULL && (tokens_count(api->tokens) > 0 || config_has_people(config)))
        return true;
    for (uint32_t cursor = 0; (token = map_next(&api->indexes.issued.by_digest, &cursor)) != NULL;)
        if (token->caller.role == ROLE_ADMINISTRATOR && token->end_ms > cluster_wall_ms(api->config.cluster))
            return true;
    return false;
}

static bool is_wanted(const struct api *api)
{
    struct cluster_status cluster;
    cluster_status_get(api->config.cluster, &cluster);
    const bool has_link = api->tokens != NULL ? config_has_first_sign_in(users_config(api))
                                              : config_trusts_only_owner(api->config.config);
    return has_link && cluster.member_count == 1 && !api->config.is_drill && !has_administrator(api);
}

static enum status refuse_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    (void)arg;
    (void)key;
    (void)row;
    return error_set(err, STATUS_CONFLICT, "the node has data");
}

static bool counts_as_data(enum resource_kind kind, bool has_jobs_file)
{
    return has_jobs_file ? kind == RESOURCE_TOKEN || kind == RESOURCE_VARIABLE : kind != RESOURCE_SESSION;
}

/* Readers of the log must not get at jobs or secrets because a token has expired or a file is not mounted. Sessions and
 * the job of the backups do not count. False also if the state cannot be read. */
static bool is_empty(const struct api *api)
{
    struct state_view view;
    struct id id;
    struct error ignored;
    if (api->indexes.hosts.entries.count > 0 ||
        state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    const bool has_backups = state_find_job(&view, BACKUP_JOB, strlen(BACKUP_JOB), &id, &ignored) == STATUS_OK;
    const bool has_file = api->config.config->jobs.is_used; /* its log has the output of the jobs anyway */
    bool has_data = !has_file && state_count_jobs(&view) > (has_backups ? 1 : 0);
    for (enum resource_kind kind = 0; kind < RESOURCE_KIND_COUNT && !has_data; kind++)
        has_data =
            counts_as_data(kind, has_file) && resource_rows_load(&view, kind, refuse_row, NULL, &ignored) != STATUS_OK;
    state_view_end(&view);
    return !has_data;
}

/* Only the container's runtime reads the output of process 1. */
static bool is_log_of_container(const struct stat *log)
{
    static const char *const outputs[] = {"/proc/1/fd/1", "/proc/1/fd/2"};
    struct stat output;
    for (size_t i = 0; i < sizeof outputs / sizeof *outputs; i++)
        if (stat(outputs[i], &output) == 0 && output.st_dev == log->st_dev && output.st_ino == log->st_ino)
            return true;
    return false;
}

/* False: other accounts may read what is written to `fd`. A pipe or socket can end anywhere, as in the file of `tee` or
 * in the journal. */
static bool make_private(int fd)
{
    struct stat log;
    if (fstat(fd, &log) != 0)
        return false;
    if (!S_ISREG(log.st_mode))
        return isatty(fd) || is_log_of_container(&log);
    if (!user_is_own_or_root(log.st_uid) && log.st_uid != owner_token_user())
        return false;
    return (log.st_mode & (S_IRGRP | S_IROTH)) == 0 || fchmod(fd, log.st_mode & S_IRWXU) == 0;
}

static bool hide_log(const char *output)
{
    if (strcmp(output, "stdout") == 0)
        return make_private(STDOUT_FILENO);
    if (strcmp(output, "stderr") == 0)
        return make_private(STDERR_FILENO);

    const int fd = open(output, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_private = make_private(fd);
    (void)close(fd); /* nothing was written */
    return is_private;
}

/* The owner of a node without tokens can always use chronosctl, so a missing link is no warning. An owner whom the node
 * cannot recognize gets the link at each start. */
static bool may_offer_to_owner(const struct api *api)
{
    const bool is_too_late = !api->has_owner_token && !is_empty(api);
    if (!is_too_late && hide_log(api->config.config->logging.output))
        return true;

    LOG_INFO(
        "this node logs no link that signs in",
        LOG_STRING("reason", is_too_late ? "it has data" : "other accounts may read this log"),
        LOG_HINT("if the web page asks for a token, run `chronosctl token create NAME --role administrator` here"));
    return false;
}

/* The code is in the fragment, which browsers and link previews do not send. Each logging.level shows the line. */
static void log_link(const char *page_url, const char *code)
{
    char link[LINK_SIZE];
    (void)snprintf(link, sizeof link, "%s#/sign-in/first/%s", page_url, code);
    const struct log_field fields[] = {{.key = "open this link to sign in as the administrator; it works once"},
                                       LOG_INT("minutes", FIRST_SIGN_IN_MINUTES),
                                       LOG_STRING("link", link),
                                       {.key = NULL}};
    log_write(LOG_LEVEL_INFO, fields);
}

void api_offer_first_sign_in(struct api *api, const char *page_url)
{
    struct first_sign_in *first = &api->access->first;
    char token[TOKEN_TEXT_SIZE];
    struct error ignored; /* the next start tries again */
    if (first->is_decided)
        return;
    first->is_decided = true;
    if (!is_wanted(api) || page_url[0] == '\0')
        return;
    if (api->tokens == NULL && !may_offer_to_owner(api))
        return;
    if (api->tokens != NULL && !is_empty(api)) {
        LOG_WARN("the node has no administrator's token, and only a node without data logs a link that signs in",
                 LOG_HINT("put a token into auth.tokens_file; `chronosctl token generate NAME` makes one"));
        return;
    }
    token_generate(token);
    const char *code = strchr(token, '_') + 1; /* it must not look like a token */
    first->end_ns = api_monotonic_ns(api) + FIRST_SIGN_IN_MINUTES * NS_PER_MINUTE;
    first->is_made = token_digest((struct bytes){code, strlen(code)}, first->digest, &ignored) == STATUS_OK;
    if (first->is_made)
        log_link(page_url, code);
    explicit_bzero(token, sizeof token);
}

enum status first_sign_in_take(struct api *api, const uint8_t digest[TOKEN_DIGEST_SIZE], struct error *err)
{
    struct first_sign_in *first = &api->access->first;
    if (!first->is_made || memcmp(digest, first->digest, sizeof first->digest) != 0)
        return STATUS_NOT_FOUND;
    if (!is_wanted(api))
        return error_set(err, STATUS_UNAUTHENTICATED, "this link has ended; sign in with an administrator's token");
    if (api_monotonic_ns(api) >= first->end_ns)
        return error_set(err, STATUS_UNAUTHENTICATED, "this link %s; a node without data logs a new one at each start",
                         first->end_ns == 0 ? "was used" : "has expired");
    first->end_ns = 0;
    return STATUS_OK;
}
