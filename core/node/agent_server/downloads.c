#include "node/agent_server/downloads.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/limits.h"
#include "lib/http/http.h"
#include "node/agent_server/install_files.h"

struct downloads {
    uv_loop_t *loop;
    const char *directory;
    struct http_server *http; /* NULL: stopped */
    uint32_t openings, openings_max;
};

/* The thread pool opens the file, so that the loop does not wait for the disk. */
struct opening {
    uv_work_t work;
    struct downloads *downloads;
    struct http_token token;
    char name[INSTALL_NAME_SIZE];
    enum status status;
    int fd;
    uint64_t size;
};

/* Anybody can ask, so no text names a path of this machine. */
static void refuse(struct downloads *downloads, struct http_token token, int status, const char *text)
{
    const char *headers = status == 405 ? "Allow: GET, HEAD\r\n" : status == 503 ? "Retry-After: 1\r\n" : "";
    http_respond(downloads->http, token,
                 &(struct http_response){.status = status,
                                         .content_type = "text/plain; charset=utf-8",
                                         .body = {text, strlen(text)},
                                         .headers = {headers, strlen(headers)},
                                         .close = true});
}

static void refuse_unknown(struct downloads *downloads, struct http_token token)
{
    refuse(downloads, token, 404, "There is no such file. This is the port for agents of Chronos.\n");
}

static void open_file(uv_work_t *work)
{
    struct opening *opening = work->data;
    struct error ignored; /* `host token create --install` shows it to an administrator */
    opening->status =
        install_file_open(opening->downloads->directory, opening->name, &opening->fd, &opening->size, &ignored);
}

static void answer(struct downloads *downloads, const struct opening *opening)
{
    if (opening->status == STATUS_OK)
        http_respond(downloads->http, opening->token,
                     &(struct http_response){.status = 200,
                                             .content_type = "application/octet-stream",
                                             .has_file = true,
                                             .file = opening->fd,
                                             .file_size = opening->size,
                                             .close = true});
    else if (opening->status == STATUS_NOT_FOUND)
        refuse_unknown(downloads, opening->token);
    else
        refuse(downloads, opening->token, 500, "The node cannot read this file.\n");
}

static void on_opened(uv_work_t *work, int cancelled)
{
    struct opening *opening = work->data;
    struct downloads *downloads = opening->downloads;
    (void)cancelled; /* nothing cancels it */
    downloads->openings--;
    if (downloads->http != NULL)
        answer(downloads, opening);
    else if (opening->status == STATUS_OK)
        (void)close(opening->fd); /* opened read-only */
    free(opening);
}

static void begin_opening(struct downloads *downloads, struct http_token token, struct bytes name)
{
    struct opening *opening = downloads->openings < downloads->openings_max ? calloc(1, sizeof *opening) : NULL;
    if (opening == NULL) {
        refuse(downloads, token, 503, "Too many downloads; try again in a second.\n");
        return;
    }
    *opening = (struct opening){.work.data = opening, .downloads = downloads, .token = token};
    memcpy(opening->name, name.data, name.size);
    downloads->openings++;
    (void)uv_queue_work(downloads->loop, &opening->work, open_file, on_opened); /* fails only without a callback */
}

static void handle(void *arg, const struct http_request *request)
{
    static const char prefix[] = INSTALL_PATH "/";
    const size_t skipped = strlen(prefix);
    const struct bytes path = request->path;
    if (request->method != METHOD_GET)
        refuse(arg, request->token, 405, "These files are read-only.\n");
    else if (path.size <= skipped || path.size - skipped >= INSTALL_NAME_SIZE ||
             memcmp(path.data, prefix, skipped) != 0)
        refuse_unknown(arg, request->token);
    else
        begin_opening(arg, request->token, (struct bytes){(const char *)path.data + skipped, path.size - skipped});
}

enum status downloads_new(uv_loop_t *loop, const char *directory, uint32_t connections_max, struct downloads **ret,
                          struct error *err)
{
    struct downloads *downloads = calloc(1, sizeof *downloads);
    if (downloads == NULL)
        return error_no_memory(err);
    *downloads = (struct downloads){.loop = loop, .directory = directory, .openings_max = connections_max};
    const struct http_server_config config = {
        .loop = loop,
        .limits = {.header_timeout_ms = DOWNLOAD_PATIENCE_MS,
                   .body_timeout_ms = DOWNLOAD_PATIENCE_MS,
                   .idle_timeout_ms = DOWNLOAD_PATIENCE_MS,
                   .write_timeout_ms = DOWNLOAD_STALL_MS,
                   .lifetime_ms = DOWNLOAD_MAX_MS,
                   .max_connections = connections_max,
                   .max_connections_per_ip = connections_max / 2,
                   .max_files = connections_max,
                   .max_output_total_bytes = HTTP_OUTPUT_TOTAL_MAX},
        .handler = handle,
        .handler_arg = downloads,
    };
    const enum status status = http_server_new(&config, &downloads->http, err);
    if (status == STATUS_OK)
        *ret = downloads;
    else
        free(downloads);
    return status;
}

void downloads_take(struct downloads *downloads, int fd)
{
    http_server_take(downloads->http, fd);
}

static void on_closed(void *arg)
{
    (void)arg; /* the end of the loop shows it */
}

void downloads_stop(struct downloads *downloads)
{
    if (downloads == NULL)
        return;
    http_server_close(downloads->http, on_closed, NULL);
    downloads->http = NULL;
}

void downloads_free(struct downloads *downloads)
{
    free(downloads);
}
