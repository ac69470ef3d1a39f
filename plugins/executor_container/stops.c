/* See stops.h. */
#include "stops.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { HTTP_FORBIDDEN = 403, HTTP_BAD_GATEWAY = 502, EVENTS_WAIT_MS = 30000 };

/* ---- Events ---- */

static bool ends_programs(long signal)
{
    return signal == SIGINT || signal == SIGQUIT || signal == SIGKILL || signal == SIGTERM;
}

/* Docker reports a stop as a `kill` before the container dies. Podman reports `stop`, and names no signal. */
static void take_event(struct stops *stops, const cJSON *event)
{
    const char *action = engine_text(event, "Action");
    const char *signal = engine_text(engine_member(engine_member(event, "Actor"), "Attributes"), "signal");

    if (strcmp(action, "die") == 0) {
        stops->has_died = true;
    } else if (strcmp(action, "stop") == 0) {
        stops->is_stopped = true;
    } else if (strcmp(action, "kill") == 0 && !stops->has_died) {
        stops->is_stopped |= signal[0] == '\0' || ends_programs(strtol(signal, NULL, 10));
        stops->has_other_signal = true;
    }
}

static void on_events(void *arg, const char *data, size_t size)
{
    struct stops *stops = arg;

    if (stops->line == NULL) {
        stops->line = malloc(STOPS_LINE_MAX);
    }
    for (size_t i = 0; i < size && stops->line != NULL; i++) {
        if (data[i] != '\n') {
            stops->line[stops->size] = data[i];
            stops->size += stops->size < STOPS_LINE_MAX - 1;
            continue;
        }

        cJSON *event = cJSON_ParseWithLength(stops->line, stops->size);
        take_event(stops, event);
        cJSON_Delete(event);
        stops->size = 0;
    }
}

/* Asks for all events since the start. `until` is "" or a further part of the query. */
static void begin(struct work *w, struct stops *stops, const char *until)
{
    char path[ENGINE_PATH_SIZE], since[ENGINE_TIME_SIZE];

    /* {"container":["ID"],"event":["kill","stop","die"]} */
    (void)snprintf(path, sizeof(path),
                   "/events?since=%s%s&filters=%%7B%%22container%%22%%3A%%5B%%22%s%%22%%5D%%2C%%22event%%22%%3A%%5B"
                   "%%22kill%%22%%2C%%22stop%%22%%2C%%22die%%22%%5D%%7D",
                   engine_format_time(stops->since_ns, since), until, w->id);
    engine_end(&w->engine, &stops->call);
    stops->call = (struct engine_call){.on_data = on_events, .arg = stops};
    stops->begun_ns = run_now_ns(w->thread);
    stops->size = 0;
    (void)engine_begin(&w->engine, &stops->call, "GET", path, NULL); /* stops_rule_out notices a missing response */
}

void stops_follow(struct work *w, struct stops *stops)
{
    const bool is_cut = stops->call.is_over && engine_was_accepted(&stops->call) && work_may_be_cut(w, stops->begun_ns);

    if (stops->begun_ns == 0 || is_cut) {
        begin(w, stops, "");
    }
}

/* ---- The end ---- */

/* Podman may report `stop` after `die`. */
static bool is_decided(const struct work *w, const struct stops *stops)
{
    return stops->is_stopped || (stops->has_died && !w->engine.is_podman);
}

/* Reads the events up to the present, because the last ones may still be on their way. */
static void catch_up(struct work *w, struct stops *stops)
{
    char until[sizeof("&until=") + ENGINE_TIME_SIZE], now[ENGINE_TIME_SIZE];

    (void)snprintf(until, sizeof(until), "&until=%s", engine_format_time(work_wall_ns(), now));
    begin(w, stops, until);

    const int64_t until_ns = stops->begun_ns + (int64_t)EVENTS_WAIT_MS * NS_PER_MS;
    for (engine_turn(&w->engine); stops->call.easy != NULL && !stops->call.is_over; engine_turn(&w->engine)) {
        if (is_decided(w, stops) || run_now_ns(w->thread) >= until_ns || run_wish(w->thread) == RUN_FORCE) {
            return;
        }
        engine_wait(&w->engine, -1, CUT_AFTER_MS);
    }
}

/* Whether the container stops on another signal than the usual ones. `compose down` may have removed it already. */
static bool may_have_own_signal(struct work *w)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *container = NULL;

    (void)snprintf(path, sizeof(path), "/containers/%s/json", w->id);
    if (work_look_up(w, path, NULL, &container) != LOOKUP_FOUND) {
        return true;
    }

    const char *name = engine_text(engine_member(container, "Config"), "StopSignal");
    const bool is_usual = name[0] == '\0' || strstr(name, "TERM") != NULL || ends_programs(strtol(name, NULL, 10));
    cJSON_Delete(container);
    return !is_usual;
}

bool stops_rule_out(struct work *w, struct stops *stops)
{
    if (!is_decided(w, stops)) {
        catch_up(w, stops);
    }
    if (!stops->is_stopped && stops->has_other_signal) {
        stops->is_stopped = may_have_own_signal(w);
    }
    if (stops->is_stopped) {
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED,
                        "the container was stopped while it ran, as by docker stop, compose down or a restart of the "
                        "engine, so its exit code 0 does not count");
    }

    long status = 0;
    if (stops->call.easy != NULL) {
        (void)curl_easy_getinfo(stops->call.easy, CURLINFO_RESPONSE_CODE, &status);
    }
    if (stops->has_died) {
        return true;
    }
    if (status == HTTP_FORBIDDEN) {
        return run_ends(w->end, CHRONOS_OUTCOME_LOST,
                        "the container exited with 0, but may have been stopped; the socket proxy must allow /events");
    }
    if (status == 0 || status >= HTTP_BAD_GATEWAY) {
        return run_ends(w->end, CHRONOS_OUTCOME_LOST,
                        "the container exited with 0, but %s did not say whether it was stopped", w->engine.socket);
    }
    return true; /* Podman can be set up to keep no events. */
}

void stops_end(struct work *w, struct stops *stops)
{
    engine_end(&w->engine, &stops->call);
    free(stops->line);
}
