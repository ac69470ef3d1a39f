#include "ctl/commands/job/secret_urls.h"

#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

static bool is_shown(const struct invocation *invocation, const char *url, enum shown_urls shown)
{
    if (invocation->out_is_terminal || shown == SHOWS_ALL_URLS)
        return true;
    return shown == SHOWS_PING_URL && strcmp(job_file_url_member(url), "ping_url") == 0 &&
           !arguments_has(&invocation->arguments, "source");
}

/* Without server.public_url the node gives a path. No sender can use the address of a Unix socket. */
static void append_whole(const struct invocation *invocation, const char *url, struct buffer *out)
{
    const char *server = client_server(invocation->client);
    buffer_appendf(out, "%s%s", url[0] == '/' && strncmp(server, "http", strlen("http")) == 0 ? server : "", url);
}

static void make_whole(const struct invocation *invocation, cJSON *url)
{
    struct buffer whole;
    buffer_init(&whole, CELL_TEXT_MAX);
    append_whole(invocation, url->valuestring, &whole);
    if (whole.failed == STATUS_OK)
        (void)cJSON_SetValuestring(url, whole.data); /* without memory the path stays */
    buffer_deinit(&whole);
}

void secret_urls_prepare(const struct invocation *invocation, cJSON *job, enum shown_urls shown)
{
    const char *url = job_file_url(job);
    if (url != NULL && !is_shown(invocation, url, shown))
        cJSON_DeleteItemFromObjectCaseSensitive(job, job_file_url_member(url));
    if (json_get_string(job, "hook_url") != NULL)
        make_whole(invocation, json_get(job, "hook_url"));
    if (cJSON_IsObject(json_get(job, "document")))
        secret_urls_prepare(invocation, json_get(job, "document"), shown);
}

void secret_url_append(const struct invocation *invocation, const char *job, const char *url, enum shown_urls shown,
                       struct buffer *out)
{
    if (is_shown(invocation, url, shown))
        append_whole(invocation, url, out);
    else
        buffer_appendf(out, "the URL that `chronosctl job get %s` shows", job);
}
