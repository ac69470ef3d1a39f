#include "node/daemon/starting.h"

#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "lib/base/address.h"
#include "lib/base/clock.h"
#include "lib/base/id.h"
#include "lib/base/system_clock.h"

enum { REQUEST_MAX = 2048, ANSWER_MAX = 512, DETAIL_MAX = 80, BACKLOG = 16 };

static void describe(const struct starting *starting, char out[DETAIL_MAX])
{
    const unsigned percent = atomic_load(&starting->percent);
    const bool converts = atomic_load(&starting->converts);
    if (converts && percent < 100)
        (void)snprintf(out, DETAIL_MAX, "this node converts its data to another backend: %u %%", percent);
    else if (converts)
        (void)snprintf(out, DETAIL_MAX, "this node has converted its data, and loads its jobs");
    else if (percent < 100)
        (void)snprintf(out, DETAIL_MAX, "this node rebuilds its state: %u %%", percent);
    else
        (void)snprintf(out, DETAIL_MAX, "this node has rebuilt its state, and loads its jobs");
}

static void write_problem(const struct starting *starting, char *out, size_t size)
{
    char detail[DETAIL_MAX], request[ID_TEXT_SIZE];
    struct id_source source;
    id_source_init(&source, 0);
    const struct id id = id_next(&source, clock_wall_ms());
    id_format("req_", &id, request);
    describe(starting, detail);
    (void)snprintf(out, size,
                   "{\"type\":\"about:blank\",\"title\":\"Not ready\",\"status\":503,\"code\":\"NOT_READY\","
                   "\"detail\":\"%s\",\"request_id\":\"%s\"}",
                   detail, request);
}

static void answer(const struct starting *starting, int client)
{
    static const char live[] = "GET /live ";
    const struct timeval patience = {.tv_sec = 1};
    char request[REQUEST_MAX], body[ANSWER_MAX / 2], out[ANSWER_MAX];
    (void)setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &patience,
                     sizeof patience); /* it only protects the others from a silent client */
    ssize_t size = recv(client, request, sizeof request, 0);
    const bool is_live = size >= (ssize_t)sizeof live - 1 && memcmp(request, live, sizeof live - 1) == 0;
    if (is_live)
        (void)snprintf(body, sizeof body, "{\"live\":true}");
    else
        write_problem(starting, body, sizeof body);
    int length = snprintf(
        out, sizeof out,
        "HTTP/1.1 %s\r\nContent-Type: application/%sjson\r\nContent-Length: %zu\r\n%sConnection: close\r\n\r\n%s",
        is_live ? "200 OK" : "503 Service Unavailable", is_live ? "" : "problem+", strlen(body),
        is_live ? "" : "Retry-After: 1\r\n", body);
    (void)send(client, out, (size_t)length, MSG_NOSIGNAL); /* the client asks again */
    (void)shutdown(client, SHUT_WR);
    (void)recv(client, request, sizeof request, 0); /* so that the answer is not lost by a reset */
}

static void *run(void *arg)
{
    const struct starting *starting = arg;
    struct pollfd wanted[] = {{.fd = starting->listener, .events = POLLIN},
                              {.fd = starting->stop[0], .events = POLLIN}};
    (void)pthread_setname_np(pthread_self(), "starting");
    while (poll(wanted, 2, -1) >= 0 && wanted[1].revents == 0) {
        int client = accept4(starting->listener, NULL, NULL, SOCK_CLOEXEC);
        if (client < 0)
            continue;
        answer(starting, client);
        (void)close(client);
    }
    return NULL;
}

static int listen_on(const char *text)
{
    const int yes = 1;
    struct address address;
    struct sockaddr_storage where;
    const char *wrong = address_split(text, &address);
    if (wrong != NULL || address.port == 0 || (address.kind != ADDRESS_IPV4 && address.kind != ADDRESS_IPV6))
        return -1;
    address_to_sockaddr(&address, &where);
    int fd = socket(where.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const socklen_t size = where.ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
                    bind(fd, (const struct sockaddr *)&where, size) != 0 || listen(fd, BACKLOG) != 0)) {
        (void)close(fd);
        fd = -1;
    }
    return fd;
}

static void begin(struct starting *starting)
{
    starting->listener =
        starting->config->server.tls_cert_file == NULL ? listen_on(starting->config->server.http_address) : -1;
    if (starting->listener < 0)
        return; /* the log has the progress */
    if (pipe(starting->stop) != 0) {
        (void)close(starting->listener);
        return;
    }
    starting->is_running = pthread_create(&starting->thread, NULL, run, starting) == 0;
    if (starting->is_running)
        return;
    (void)close(starting->listener);
    (void)close(starting->stop[0]);
    (void)close(starting->stop[1]);
}

static void set_progress(struct starting *starting, bool converts, uint64_t done, uint64_t total)
{
    const bool is_first = !starting->has_begun;
    atomic_store(&starting->converts, converts);
    atomic_store(&starting->percent, done < total ? (unsigned)(done * 100 / total) : total > 0 ? 99 : 0);
    starting->has_begun = true;
    if (is_first)
        begin(starting);
}

void starting_tell(struct starting *starting, uint64_t done, uint64_t total)
{
    set_progress(starting, false, done, total);
}

unsigned starting_tell_conversion(struct starting *starting, uint64_t done, uint64_t total)
{
    set_progress(starting, true, done, total);
    return atomic_load(&starting->percent);
}

void starting_rebuilt(struct starting *starting)
{
    atomic_store(&starting->percent, 100);
}

void starting_end(struct starting *starting)
{
    if (!starting->is_running)
        return;
    (void)!write(starting->stop[1], "", 1); /* an empty pipe always takes one byte */
    (void)pthread_join(starting->thread, NULL);
    (void)close(starting->listener);
    (void)close(starting->stop[0]);
    (void)close(starting->stop[1]);
    starting->is_running = false;
}
