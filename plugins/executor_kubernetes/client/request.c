#include "request.h"

#include <stdlib.h>
#include <string.h>

#include "inside.h"
#include "text.h"
#include "transfer.h"

enum { REQUEST_TIMEOUT_MS = 40000 }; /* the server gives up a write after 34 s */

struct request {
    struct client *client;
    struct request_options options;
    char *path, *body;
    struct place place;
    bool has_turn; /* counts in active_count */
    unsigned failures;
    struct timer timer; /* while it waits in line: to tell the trouble of the others; else the pause */
    struct transfer transfer;
};

static void on_end(void *arg);

static void send_request(void *arg)
{
    struct request *request = arg;
    struct transfer_options options = {
        .method = request->options.method,
        .path = request->path,
        .body = request->body,
        .timeout_ms = REQUEST_TIMEOUT_MS,
        .on_progress = on_end,
        .arg = request,
    };

    transfer_start(request->client, &request->transfer, &options);
}

static void give_turns(struct request_lines *lines)
{
    while (lines->active_count < REQUESTS_ACTIVE_MAX) {
        struct request *request = line_first(line_first(&lines->urgent) != NULL ? &lines->urgent : &lines->ordinary);

        if (request == NULL) {
            return;
        }
        line_join(&lines->others, &request->place, request);
        timer_stop(&request->timer);
        request->has_turn = true;
        lines->active_count++;
        send_request(request);
    }
}

static void end_turn(struct request *request)
{
    struct request_lines *lines = &request->client->requests;

    if (request->has_turn) {
        request->has_turn = false;
        lines->active_count--;
        if (!atomic_load(&request->client->is_stopping)) {
            give_turns(lines);
        }
    }
}

static void tell_trouble_of_others(void *arg)
{
    struct request *request = arg;
    const char *trouble = request->client->requests.trouble;

    if (trouble[0] != '\0' && request->options.on_trouble != NULL) {
        request->options.on_trouble(request->options.arg, trouble);
    }
}

static void join_line(void *arg)
{
    struct request *request = arg;
    struct request_lines *lines = &request->client->requests;

    line_join(request->options.is_urgent ? &lines->urgent : &lines->ordinary, &request->place, request);
    if (lines->trouble[0] != '\0') {
        timer_start(request->client, &request->timer, 0, tell_trouble_of_others, request);
    }
    give_turns(lines);
}

static void spread_trouble(struct client *client, const char *why)
{
    struct request_lines *lines = &client->requests;
    struct place *waiting[] = {&lines->urgent, &lines->ordinary};

    if (strcmp(lines->trouble, why) == 0) {
        return;
    }
    (void)text_why(lines->trouble, "%s", why);
    for (size_t i = 0; i < 2; i++) {
        for (struct place *place = waiting[i]->next; place->owner != NULL; place = place->next) {
            struct request *request = place->owner;

            timer_start(client, &request->timer, 0, tell_trouble_of_others, request);
        }
    }
}

/* In an outage the request keeps its turn, so the server gets few tries however many requests wait. After an error of
 * its own, such as that of one namespace's webhook, it lets the others pass. */
static void repeat(struct request *request, bool is_outage)
{
    int64_t pause_ms = transfer_pause_ms(&request->transfer, ++request->failures);
    char why[CLIENT_WHY_SIZE];

    transfer_explain(&request->transfer, why);
    transfer_stop(&request->transfer);
    timer_start(request->client, &request->timer, pause_ms, is_outage ? send_request : join_line, request);
    if (is_outage) {
        spread_trouble(request->client, why);
    } else {
        end_turn(request);
    }
    if (request->options.on_trouble != NULL) {
        request->options.on_trouble(request->options.arg, why);
    }
}

static void deliver(struct request *request, const cJSON *json)
{
    const struct transfer *transfer = &request->transfer;
    struct request_options options = request->options;
    char why[CLIENT_WHY_SIZE];
    struct answer answer = {
        .status = transfer->is_too_large ? 0 : transfer->status,
        .json = json,
        .reason = "",
        .message = "",
        .was_repeated = request->failures > 0 || transfer->was_resent,
    };

    if (transfer->is_too_large) {
        answer.message = "the answer of the API server is too large";
    } else if (!transfer_is_good(transfer)) {
        transfer_explain(transfer, why);
        answer.reason = json_text_at(json, "reason");
        answer.message = json_text_at(json, "message")[0] != '\0' ? json_text_at(json, "message") : why;
    }
    request->client->requests.trouble[0] = '\0';
    request_stop(request);
    if (options.on_answer != NULL) {
        options.on_answer(options.arg, &answer);
    }
}

static void on_end(void *arg)
{
    struct request *request = arg;
    const struct transfer *transfer = &request->transfer;

    if (transfer->is_too_large) {
        deliver(request, NULL);
        return;
    }
    if (transfer_met_outage(transfer)) {
        repeat(request, true);
        return;
    }
    cJSON *json = cJSON_Parse(transfer->data);
    if (transfer->status >= 500 || transfer->status == 408 || (transfer_is_good(transfer) && !cJSON_IsObject(json))) {
        repeat(request, false);
    } else {
        deliver(request, json);
    }
    cJSON_Delete(json);
}

struct request *request_start(struct client *client, const struct request_options *options)
{
    struct request *request = calloc(1, sizeof(*request));

    if (request == NULL) {
        return NULL;
    }
    request->client = client;
    request->options = *options;
    request->path = strdup(options->path);
    request->body = options->body != NULL ? strdup(options->body) : NULL;
    if (request->path == NULL || (options->body != NULL && request->body == NULL)) {
        request_stop(request);
        return NULL;
    }
    join_line(request);
    return request;
}

void request_stop(struct request *request)
{
    if (request == NULL) {
        return;
    }
    transfer_stop(&request->transfer);
    timer_stop(&request->timer);
    line_leave(&request->place);
    end_turn(request);
    free(request->path);
    text_wipe(request->body);
    free(request);
}

void requests_stop_all(struct client *client)
{
    struct place *lines[] = {&client->requests.urgent, &client->requests.ordinary, &client->requests.others};

    for (size_t i = 0; i < 3; i++) {
        while (line_first(lines[i]) != NULL) {
            request_stop(line_first(lines[i]));
        }
    }
}
