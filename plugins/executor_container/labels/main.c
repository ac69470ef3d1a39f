/* chronos-docker-jobs: polls the engine, and keeps the file of jobs up to date. The daemon starts it, with its
 * settings as one argument and a socket as descriptor 3. A byte on that socket asks for a poll, and its end ends the
 * program. After a failed poll, the file stays as it is.
 *
 * For `chronosctl migrate ofelia`, it polls once, and sends the result of preview.h on that socket. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../engine.h"
#include "../own_container.h"
#include "collect.h"
#include "container.h"
#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "model/jobs_file/labels.h"
#include "preview.h"

#define IMAGE_ID_CHARACTERS "0123456789abcdefsh:"

enum { NODE_SOCKET = 3, POLL_MS = 5000, REQUEST_MS = 10000, LOCK_TRIES = 20, LOCK_PAUSE_MS = 100 };
enum { HTTP_OK = 200, HTTP_NOT_FOUND = 404, HTTP_SERVER_ERROR = 500 };

struct source {
    const char *path, *filter, *zone, *socket; /* `socket` NULL: the default */
    char mounted_id[CONTAINER_ID_SIZE];
    bool is_preview, has_lock;
    cJSON *file;        /* the last one; NULL: none */
    struct buffer text; /* of that file on disk */
};

/* --- the engine --- */

/* INVALID: only a person can make the socket usable. */
static enum status check_socket(const struct source *source, const char *path, struct error *err)
{
    if (!engine_socket_is_valid(path)) /* The message omits the address, which may have a password. */
        return error_set(err, STATUS_INVALID, "the engine's address is not valid; " ENGINE_ADDRESS_FORM);
    if (engine_address_has_scheme(path))
        return STATUS_OK;

    struct stat facts;
    const bool is_denied = access(path, W_OK) != 0 && errno == EACCES;
    if (is_denied)
        return error_set(err, STATUS_INVALID,
                         "the user %u may not use %s; in Compose, add `user: root` to this service", (unsigned)getuid(),
                         path);
    if (stat(path, &facts) == 0 && S_ISSOCK(facts.st_mode))
        return STATUS_OK;

    const char *wanted = source->socket != NULL ? path : DOCKER_SOCKET;
    return error_set(err, STATUS_INVALID,
                     "the engine's socket %s is missing; in Compose, add `" DOCKER_SOCKET
                     ":%s` to the volumes of this service",
                     wanted, wanted);
}

/* Ends a request that has begun. `ret` NULL: the body does not matter. NOT_READY. */
static enum status finish(struct engine *engine, struct engine_call *call, cJSON **ret, struct error *err)
{
    enum status status = STATUS_OK;
    if (!engine_finish(engine, call, REQUEST_MS) || call->status != HTTP_OK) {
        auto_free char *reason = engine_reason(call);
        status = error_set(err, STATUS_NOT_READY, "%s: %s", engine->socket, reason != NULL ? reason : "out of memory");
    } else if (ret != NULL) {
        *ret = engine_response_parse(call->body, call->size);
        if (*ret == NULL)
            status = error_set(err, STATUS_NOT_READY, "%s: the response is not JSON", engine->socket);
    }

    engine_end(engine, call);
    return status;
}

static enum status get(struct engine *engine, const char *path, cJSON **ret, struct error *err)
{
    struct engine_call call = {.easy = NULL};
    if (!engine_begin(engine, &call, "GET", path, NULL))
        return error_no_memory(err);
    return finish(engine, &call, ret, err);
}

/* Adds the labels of an image, unless the engine lacks it or cannot read it. An image never changes, so the last file
 * is a cache. */
static enum status add_image(const struct source *source, struct engine *engine, const char *id, cJSON *images,
                             struct error *err)
{
    const bool is_id = id[0] != '\0' && id[strspn(id, IMAGE_ID_CHARACTERS)] == '\0' && strlen(id) < TARGET_NAME_SIZE;
    if (!is_id || json_get(images, id) != NULL)
        return STATUS_OK;
    const char *known = json_get_string(json_get(source->file, IMAGES_FIELD), id);
    if (known != NULL) {
        (void)cJSON_AddStringToObject(images, id, known);
        return STATUS_OK;
    }

    char path[ENGINE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "/images/%s/json", id);
    auto_json cJSON *image = NULL;
    struct engine_call call = {.easy = NULL};
    if (!engine_begin(engine, &call, "GET", path, NULL))
        return error_no_memory(err);
    (void)engine_finish(engine, &call, REQUEST_MS); /* finish reports a failure */
    if (call.status == HTTP_NOT_FOUND || call.status == HTTP_SERVER_ERROR) {
        engine_end(engine, &call);
        return STATUS_OK;
    }
    TRY(finish(engine, &call, &image, err));

    (void)cJSON_AddItemToObject(images, id, image_digests(json_get(json_get(image, "Config"), "Labels")));
    return STATUS_OK;
}

/* Gives a container of ofelia the member PREVIEW_ZONE_FIELD, if it has the variable TZ. */
static enum status add_zone(struct engine *engine, cJSON *container, struct error *err)
{
    char path[ENGINE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "/containers/%.*s/json", TARGET_NAME_SIZE, json_get_text(container, "Id"));
    auto_json cJSON *details = NULL;
    TRY(get(engine, path, &details, err));

    const cJSON *variable;
    cJSON_ArrayForEach(variable, json_get(json_get(details, "Config"), "Env"))
        if (cJSON_IsString(variable) && strncmp(variable->valuestring, "TZ=", strlen("TZ=")) == 0)
            (void)cJSON_AddStringToObject(container, PREVIEW_ZONE_FIELD, variable->valuestring + strlen("TZ="));
    return STATUS_OK;
}

static enum status list_containers(const struct source *source, cJSON **ret, cJSON *images, struct error *err)
{
    const char *socket = source->socket != NULL ? source->socket : engine_default_socket();
    TRY(check_socket(source, socket, err));

    __attribute__((cleanup(engine_deinit))) struct engine engine = {.multi = NULL};
    struct engine_call ping = {.easy = NULL};
    if (!engine_init(&engine, socket))
        return error_no_memory(err);
    if (!engine_begin_ping(&engine, &ping))
        return error_no_memory(err);
    TRY(finish(&engine, &ping, NULL, err));

    /* The filter is applied here, because the node's own container and other schedulers may not match it. */
    TRY(get(&engine, "/containers/json?all=1", ret, err));
    if (!cJSON_IsArray(*ret))
        return error_set(err, STATUS_NOT_READY, "%s: the response is no list of containers", socket);

    cJSON *container;
    cJSON_ArrayForEach(container, *ret) {
        if (container_needs_image(container))
            TRY(add_image(source, &engine, json_get_text(container, "ImageID"), images, err));
        if (source->is_preview && preview_is_ofelia(container))
            TRY(add_zone(&engine, container, err));
    }
    return STATUS_OK;
}

/* --- the file --- */

/* The node locks its data directory only later. Without this lock, a second node would replace the file of the first.
 * The descriptor stays open. */
static enum status lock_file(const struct source *source, struct error *err)
{
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s.lock", source->path);
    const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return error_set_errno(err, STATUS_INVALID, errno, "open %s", path);

    for (int i = 0; i < LOCK_TRIES; i++) { /* the program of a killed node may just be ending */
        if (flock(fd, LOCK_EX | LOCK_NB) == 0)
            return STATUS_OK;
        (void)clock_poll(NULL, 0, LOCK_PAUSE_MS);
    }
    (void)close(fd);
    return error_set(err, STATUS_INVALID, "another node uses this data directory, and has locked %s", path);
}

static enum status check_filter(const struct source *source, struct error *err)
{
    if (!filter_is_valid(source->filter))
        return error_set(err, STATUS_INVALID,
                         "write the filter as docker:label=KEY or docker:label=KEY=VALUE, with commas between several");
    return STATUS_OK;
}

static enum status open_file(struct source *source, struct error *err)
{
    TRY(check_filter(source, err));
    TRY(lock_file(source, err));
    source->has_lock = true;

    struct error ignored; /* the first poll replaces a missing or damaged file */
    if (file_read(source->path, &source->text, &ignored) != STATUS_OK || source->text.size == 0)
        return STATUS_OK;
    if (json_parse(source->text.data, source->text.size, &source->file, &ignored) != STATUS_OK)
        source->file = NULL;
    return STATUS_OK;
}

static enum status write_file(struct source *source, struct error *err)
{
    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    json_print(&text, source->file);
    if (text.failed)
        return error_set(err, text.failed, "the labels need more than %d MiB", LABELS_FILE_BYTES_MAX >> 20);

    const bool is_same = text.size == source->text.size && memcmp(text.data, source->text.data, text.size) == 0;
    if (is_same && access(source->path, F_OK) == 0)
        return STATUS_OK;
    buffer_clear(&source->text);
    TRY(file_write_atomic(source->path, text.data, text.size, S_IRUSR | S_IWUSR, err));
    buffer_append(&source->text, text.data, text.size);
    return STATUS_OK;
}

static enum status poll_engine(struct source *source, struct error *err)
{
    if (!source->has_lock)
        TRY(open_file(source, err));

    auto_json cJSON *containers = NULL;
    auto_json cJSON *images = cJSON_CreateObject();
    TRY(list_containers(source, &containers, images, err));

    cJSON *file = labels_collect(&(struct collect_input){.containers = containers,
                                                         .images = images,
                                                         .previous = source->file,
                                                         .filter = source->filter,
                                                         .zone = source->zone,
                                                         .mounted_id = source->mounted_id,
                                                         .now_ms = clock_wall_ms()});
    cJSON_Delete(source->file);
    source->file = file;
    return write_file(source, err);
}

/* --- chronosctl --- */

static enum status make_preview(const struct source *source, cJSON **ret, struct error *err)
{
    auto_json cJSON *containers = NULL;
    auto_json cJSON *images = cJSON_CreateObject();
    TRY(check_filter(source, err));
    TRY(list_containers(source, &containers, images, err));

    *ret = labels_preview(containers, images, source->filter, source->zone);
    return STATUS_OK;
}

/* Sends the preview, or an object with `error`. */
static int send_preview(const struct source *source)
{
    auto_json cJSON *preview = NULL;
    struct error err;
    if (make_preview(source, &preview, &err) != STATUS_OK) {
        preview = cJSON_CreateObject();
        (void)cJSON_AddStringToObject(preview, "error", err.message);
    }

    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    json_print(&text, preview);
    if (text.failed)
        return EXIT_FAILURE;
    return fd_write_all(NODE_SOCKET, buffer_bytes(&text)) ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* --- the node --- */

static void send_status(enum status status, const struct error *err)
{
    const char kind = status == STATUS_INVALID ? LABELS_UNUSABLE : LABELS_SILENT;
    char message[ERROR_MESSAGE_SIZE + 2] = {LABELS_CURRENT, '\n'};
    if (status != STATUS_OK)
        (void)snprintf(message, sizeof message, "%c%.*s\n", kind, (int)strcspn(err->message, "\n"), err->message);
    (void)send(NODE_SOCKET, message, strlen(message), MSG_NOSIGNAL); /* await_turn notices a closed socket */
}

/* False: the node has ended. */
static bool await_turn(void)
{
    char requests[ERROR_MESSAGE_SIZE];
    if (clock_poll(&(struct pollfd){.fd = NODE_SOCKET, .events = POLLIN}, 1, POLL_MS) <= 0)
        return true;
    return recv(NODE_SOCKET, requests, sizeof requests, 0) > 0;
}

/* A file that silently lacks a job would be worse than a restart. */
static void *allocate_or_end(size_t size)
{
    void *memory = malloc(size);
    if (memory == NULL)
        _exit(EXIT_FAILURE);
    return memory;
}

int main(int argc, char **argv)
{
    cJSON_InitHooks(&(cJSON_Hooks){allocate_or_end, free});
    auto_json cJSON *settings = argc == 2 ? cJSON_Parse(argv[1]) : NULL;
    const bool is_preview = json_has_true(settings, "preview");
    if (json_get_string(settings, "file") == NULL && !is_preview) {
        (void)fprintf(stderr, LABELS_PROGRAM ": only the daemon starts this program (chronos --jobs docker:)\n");
        return EXIT_FAILURE;
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0); /* otherwise it ends after its present request */
    (void)curl_global_init(CURL_GLOBAL_NOTHING);     /* a failure shows when the engine is asked */

    struct source source = {.path = json_get_text(settings, "file"),
                            .filter = json_get_text(settings, "filter"),
                            .zone = json_get_text(settings, "zone"),
                            .socket = json_get_string(settings, "socket"),
                            .is_preview = is_preview,
                            .text = {.limit = LABELS_FILE_BYTES_MAX}};
    if (is_preview)
        return send_preview(&source);
    (void)own_container_id(source.mounted_id); /* on a host, it stays empty */

    do {
        struct error err;
        send_status(poll_engine(&source, &err), &err);
    } while (await_turn());

    cJSON_Delete(source.file);
    buffer_deinit(&source.text);
    return EXIT_SUCCESS;
}
