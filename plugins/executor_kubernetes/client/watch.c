#include "watch.h"

#include <stdlib.h>
#include <string.h>

#include "inside.h"
#include "text.h"
#include "transfer.h"

enum {
    /* The server ends each stream after this time or up to a fifth more. One that outlasts it hangs. */
    STREAM_S = 50,
    STREAM_LATE_S = 15,
    STREAM_HEALTHY_MS = 5000, /* a stream that lasted so long has worked, even without an event */
};

struct watch {
    struct client *client;
    struct watch_options options;
    char *url;     /* the path and the selectors; more of the query may follow */
    char *version; /* the resourceVersion to resume from, escaped; NULL: a list is due */
    unsigned page_size, failures;
    int64_t stream_began_ms;
    size_t searched_size; /* bytes of the stream's data that are known to hold no newline */
    bool has_trouble;
    bool is_busy, is_stopped; /* a watch that a callback stops is freed when that has returned */
    struct timer pause;
    struct request *page;
    struct transfer stream;
};

static void on_pause_end(void *arg);

static void watch_free(struct watch *watch)
{
    timer_stop(&watch->pause);
    request_stop(watch->page);
    transfer_stop(&watch->stream);
    free(watch->url);
    free(watch->version);
    free(watch);
}

static void leave(struct watch *watch)
{
    watch->is_busy = false;
    if (watch->is_stopped) {
        watch_free(watch);
    }
}

static void tell(struct watch *watch, void (*callback)(void *arg))
{
    if (callback != NULL && !watch->is_stopped) {
        callback(watch->options.arg);
    }
}

static void tell_object(struct watch *watch, const cJSON *object, bool is_deleted)
{
    if (!watch->is_stopped) {
        watch->options.on_object(watch->options.arg, object, is_deleted);
    }
}

static void tell_trouble(struct watch *watch, int status, const char *why)
{
    bool is_news = why != NULL || watch->has_trouble;

    watch->has_trouble = why != NULL;
    if (is_news && watch->options.on_trouble != NULL && !watch->is_stopped) {
        watch->options.on_trouble(watch->options.arg, status, why);
    }
}

static void set_version(struct watch *watch, const char *version)
{
    free(watch->version);
    watch->version = version[0] != '\0' ? request_escape(version) : NULL;
}

/* Ends the stream, if there is one, and goes on after a pause. */
static void back_off(struct watch *watch, int64_t at_least_ms)
{
    int64_t pause_ms = client_backoff_ms(watch->client, ++watch->failures);

    transfer_stop(&watch->stream);
    timer_start(watch->client, &watch->pause, pause_ms > at_least_ms ? pause_ms : at_least_ms, on_pause_end, watch);
}

/* ---- The stream ---- */

/* 410: the version is too old. 504: it is newer than all that the server has, as after a restore of etcd. */
static void fail_stream(struct watch *watch, int status, int64_t retry_after_ms, const char *why)
{
    if (status == 410 || status == 504) {
        set_version(watch, "");
    }
    back_off(watch, retry_after_ms);
    if (status != 410) {
        tell_trouble(watch, status, why);
    }
}

static int number_at(const cJSON *json, const char *path, int most)
{
    const cJSON *number = json_at(json, path);

    return number == NULL || !cJSON_IsNumber(number) || number->valueint < 0 ? 0
           : number->valueint < most                                         ? number->valueint
                                                                             : most;
}

static void take_error(struct watch *watch, const cJSON *status)
{
    int code = number_at(status, "code", 999);
    char why[CLIENT_WHY_SIZE];

    (void)text_why(why, "the API server answers %d: %s", code, json_text_at(status, "message"));
    fail_stream(watch, code, 1000 * (int64_t)number_at(status, "details.retryAfterSeconds", RETRY_AFTER_MAX_MS / 1000),
                why);
}

/* To resume would bring the same event again. */
static void list_instead(struct watch *watch)
{
    set_version(watch, "");
    back_off(watch, 0);
}

/* False: the stream has been ended. */
static bool take_event(struct watch *watch, const char *line, size_t size)
{
    cJSON *event = size <= WATCH_EVENT_MAX ? cJSON_ParseWithLength(line, size) : NULL;
    const cJSON *object = json_at(event, "object");
    const char *type = json_text_at(event, "type"), *version = json_text_at(object, "metadata.resourceVersion");
    bool goes_on = false;

    if (strcmp(type, "ERROR") == 0) {
        take_error(watch, object);
    } else if (version[0] == '\0') {
        list_instead(watch);
    } else {
        goes_on = true;
        watch->failures = 0;
        set_version(watch, version);
        if (strcmp(type, "BOOKMARK") != 0) {
            tell_object(watch, object, strcmp(type, "DELETED") == 0);
        }
    }
    cJSON_Delete(event);
    return goes_on;
}

/* False: the stream has been ended. */
static bool take_events(struct watch *watch)
{
    struct transfer *stream = &watch->stream;
    size_t start = 0;

    for (size_t from = watch->searched_size; from < stream->size; from = start) {
        const char *end = memchr(stream->data + from, '\n', stream->size - from);

        if (end == NULL) {
            break;
        }
        size_t size = (size_t)(end - stream->data) - start;
        if (size > 0 && !take_event(watch, stream->data + start, size)) {
            return false;
        }
        start += size + 1;
    }
    transfer_consume(stream, start);
    watch->searched_size = stream->size;
    if (stream->size > WATCH_EVENT_MAX) {
        list_instead(watch);
        return false;
    }
    return true;
}

static void end_stream(struct watch *watch)
{
    struct transfer *stream = &watch->stream;
    char why[CLIENT_WHY_SIZE];

    if (!transfer_is_good(stream)) {
        transfer_explain(stream, why);
        fail_stream(watch, stream->status == 403 && transfer_met_outage(stream) ? 0 : stream->status,
                    stream->retry_after_ms, why);
    } else if (client_now_ms() - watch->stream_began_ms < STREAM_HEALTHY_MS) {
        back_off(watch, 0);
    } else {
        watch->failures = 0;
        transfer_stop(stream);
        timer_start(watch->client, &watch->pause, 0, on_pause_end, watch);
    }
}

static void on_stream(void *arg)
{
    struct watch *watch = arg;
    bool goes_on = true;

    watch->is_busy = true;
    if (transfer_is_good(&watch->stream)) {
        tell_trouble(watch, 0, NULL);
        goes_on = take_events(watch);
    }
    if (goes_on && watch->stream.is_over) {
        end_stream(watch);
    }
    leave(watch);
}

static void start_stream(struct watch *watch)
{
    unsigned seconds = STREAM_S + client_random(watch->client, STREAM_S / 5);
    char *path = text_new("%swatch=true&allowWatchBookmarks=true&timeoutSeconds=%u&resourceVersion=%s", watch->url,
                          seconds, watch->version);
    struct transfer_options options = {
        .path = path,
        .timeout_ms = 1000 * (int64_t)(seconds + STREAM_LATE_S),
        .is_stream = true,
        .on_progress = on_stream,
        .arg = watch,
    };

    watch->stream_began_ms = client_now_ms();
    watch->searched_size = 0;
    transfer_start(watch->client, &watch->stream, &options);
    free(path);
}

/* ---- The list ---- */

static void on_page(void *arg, const struct answer *answer);

static void on_page_trouble(void *arg, const char *why)
{
    struct watch *watch = arg;

    watch->is_busy = true;
    tell_trouble(watch, 0, why);
    leave(watch);
}

static void request_page(struct watch *watch, const char *token)
{
    char *escaped = request_escape(token);
    char *path = escaped == NULL ? NULL
                                 : text_new("%slimit=%u%s%s", watch->url, watch->page_size,
                                            token[0] != '\0' ? "&continue=" : "", escaped);
    struct request_options options = {
        .path = path,
        .is_urgent = true,
        .on_answer = on_page,
        .on_trouble = on_page_trouble,
        .arg = watch,
    };

    watch->page = path != NULL ? request_start(watch->client, &options) : NULL;
    if (watch->page == NULL) {
        back_off(watch, 0);
    }
    free(path);
    free(escaped);
}

static void take_page(struct watch *watch, const cJSON *page)
{
    const cJSON *items = json_at(page, "items"), *item;
    const char *token = json_text_at(page, "metadata.continue");

    cJSON_ArrayForEach(item, items) {
        tell_object(watch, item, false);
    }
    if (token[0] != '\0') {
        request_page(watch, token);
        return;
    }
    set_version(watch, json_text_at(page, "metadata.resourceVersion"));
    tell_trouble(watch, 0, NULL);
    tell(watch, watch->options.on_list_end);
    timer_start(watch->client, &watch->pause, 0, on_pause_end, watch);
}

static void on_page(void *arg, const struct answer *answer)
{
    struct watch *watch = arg;

    watch->is_busy = true;
    watch->page = NULL;
    if (answer->status == 200 && json_text_at(answer->json, "metadata.resourceVersion")[0] != '\0') {
        take_page(watch, answer->json);
    } else if (answer->status == 0 && watch->page_size > 1) {
        watch->page_size = (watch->page_size + 3) / 4;
        back_off(watch, 0);
    } else {
        back_off(watch, 0);
        if (answer->status != 410) { /* the token of the next page has expired */
            tell_trouble(watch, answer->status,
                         answer->message[0] != '\0' ? answer->message : "the API server answers with no list");
        }
    }
    leave(watch);
}

static void on_pause_end(void *arg)
{
    struct watch *watch = arg;

    watch->is_busy = true;
    if (watch->version != NULL) {
        start_stream(watch);
    } else {
        tell(watch, watch->options.on_list_begin);
        request_page(watch, "");
    }
    leave(watch);
}

/* "NAME=VALUE&", or "" without a value. */
static char *parameter_new(const char *name, const char *value)
{
    if (value == NULL) {
        return strdup("");
    }
    char *escaped = request_escape(value), *parameter = escaped != NULL ? text_new("%s=%s&", name, escaped) : NULL;
    free(escaped);
    return parameter;
}

struct watch *watch_start(struct client *client, const struct watch_options *options)
{
    char *labels = parameter_new("labelSelector", options->labels);
    char *fields = parameter_new("fieldSelector", options->fields);
    char *url = labels != NULL && fields != NULL ? text_new("%s?%s%s", options->path, labels, fields) : NULL;
    struct watch *watch = url != NULL ? malloc(sizeof(*watch)) : NULL;

    free(labels);
    free(fields);
    if (watch == NULL) {
        free(url);
        return NULL;
    }
    *watch = (struct watch){.client = client, .options = *options, .url = url, .page_size = WATCH_PAGE_SIZE};
    timer_start(client, &watch->pause, 0, on_pause_end, watch);
    return watch;
}

void watch_stop(struct watch *watch)
{
    if (watch != NULL && watch->is_busy) {
        watch->is_stopped = true;
    } else if (watch != NULL) {
        watch_free(watch);
    }
}
