#include "container_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cjson/cJSON.h>

#include <chronos/ext/draft/reattach.h>
#include <chronos/plugin_log.h>

#include "../run_params.h"
#include "archive.h"
#include "engine.h"
#include "frames.h"
#include "new_container.h"
#include "node_login.h"
#include "owner.h"
#include "pull_stream.h"
#include "stops.h"
#include "target.h"
#include "volumes.h"
#include "work.h"

enum { PATH_SIZE = ENGINE_PATH_SIZE, REASON_SIZE = 16 * 1024 };

/* ---- Requests ---- */

/* Waits for the end of a request. False: the run is cancelled, and `stops` says to end then. */
bool work_finish_call(struct work *w, struct engine_call *call, bool stops)
{
    for (engine_turn(&w->engine); !call->is_over; engine_turn(&w->engine)) {
        enum run_wish wish = run_wish(w->thread);
        if (stops && wish != RUN_GO_ON) {
            return run_ends(w->end, CHRONOS_OUTCOME_CANCELLED, "cancelled before the container started");
        }
        if (wish == RUN_FORCE && w->give_up_ns == 0) {
            w->give_up_ns = run_now_ns(w->thread) + (int64_t)CONFIRM_MS * NS_PER_MS;
        }
        if (w->give_up_ns != 0 && run_now_ns(w->thread) >= w->give_up_ns) {
            return false;
        }
        engine_wait(&w->engine, run_wake_fd(w->thread), wish == RUN_GO_ON ? WAIT_MS : 200);
        run_woken(w->thread);
    }
    return true;
}

/* Always false. The cause is at the end of a reason, so the output gets one that is too long for the error. */
static bool fails_with(struct work *w, const char *what, const char *reason)
{
    if (w->end->outcome == 0 && strlen(what) + strlen(": ") + strlen(reason) >= RUN_MESSAGE_SIZE) {
        run_say(w->thread, reason);
        run_say(w->thread, "\n");
    }
    return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "%s: %s", what, reason);
}

/* Always false. */
bool work_fails(struct work *w, const struct engine_call *call, const char *what)
{
    char *reason = engine_reason(call), silent[RUN_MESSAGE_SIZE];

    (void)snprintf(silent, sizeof(silent), "no answer of %s", w->engine.socket);
    (void)fails_with(w, call->status == 0 ? silent : what, reason != NULL ? reason : "no memory");
    free(reason);
    return false;
}

bool work_begin(struct work *w, struct engine_call *call, const char *method, const char *path, const char *json)
{
    return engine_begin(&w->engine, call, method, path, json) ||
           run_ends(w->end, CHRONOS_OUTCOME_FAILED, "no memory for a request");
}

/* Any answer will do: a proxy before the engine may refuse this request and allow the others. */
bool work_agree_on_version(struct work *w)
{
    struct engine_call call = {.easy = NULL};
    bool is_good = engine_begin_ping(&w->engine, &call) && work_finish_call(w, &call, true) &&
                   (call.status != 0 || work_fails(w, &call, ""));

    engine_end(&w->engine, &call);
    return is_good;
}

enum lookup work_look_up(struct work *w, const char *path, const char *what, cJSON **ret)
{
    struct engine_call call = {.easy = NULL};

    if (engine_begin(&w->engine, &call, "GET", path, NULL)) {
        (void)work_finish_call(w, &call, what != NULL); /* without a response, there is no status */
    }
    *ret = call.status == 200 && call.body != NULL ? cJSON_Parse(call.body) : NULL;

    enum lookup result = LOOKUP_FOUND;
    if (*ret == NULL) {
        result = call.status == 404 ? LOOKUP_MISSING : LOOKUP_FAILED;
    }
    if (result == LOOKUP_FAILED && what != NULL) {
        w->is_uncertain = true; /* a proxy may refuse this request, and allow those of a run */
        (void)work_fails(w, &call, what);
    }
    engine_end(&w->engine, &call);
    return result;
}

int64_t work_wall_ns(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* This clock exists. */
    return (int64_t)now.tv_sec * 1000 * NS_PER_MS + now.tv_nsec;
}

bool work_may_be_cut(const struct work *w, int64_t silent_since_ns)
{
    return engine_is_over_tcp(&w->engine) &&
           run_now_ns(w->thread) - silent_since_ns >= (int64_t)CUT_AFTER_MS * NS_PER_MS;
}

/* ---- Image ---- */

struct pull {
    struct image_name name;
    struct login login;
    char *header; /* NULL: without a login */
    char problem[LOGIN_PROBLEM_SIZE];
    struct pull_stream stream;
    struct engine_call call;
};

static void on_progress(void *arg, const char *data, size_t size)
{
    pull_stream_add(arg, data, size);
}

/* With a login, a short name gets its registry: a proxy may hide that the engine is Podman. */
static bool begin_pull(struct work *w, struct pull *p)
{
    char *name = curl_easy_escape(NULL, w->job->image, 0), path[PATH_SIZE];
    const char *last = strrchr(w->job->image, '/');
    bool has_tag = strpbrk(last != NULL ? last : w->job->image, ":@") != NULL;

    (void)snprintf(path, sizeof(path), "/images/create?fromImage=%s%s%s",
                   p->name.is_short && p->header != NULL ? "docker.io%2F" : "", name != NULL ? name : "",
                   has_tag ? "" : "&tag=latest"); /* without a tag Docker gets all of them */
    curl_free(name);
    p->call = (struct engine_call){.header = p->header, .on_data = on_progress, .arg = &p->stream};
    return work_begin(w, &p->call, "POST", path, NULL);
}

/* The words of Docker, Podman and the usual registries. */
static bool asks_for_login(const char *reason)
{
    static const char *const words[] = {"unauthorized", "authentication required", "access denied",
                                        "resource is denied", "no basic auth"};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasestr(reason, words[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Always false. Engines quote what a registry answers, and a registry may quote the login. */
static bool pull_fails(struct work *w, const struct pull *p)
{
    char *own = p->stream.has_failed ? NULL : engine_reason(&p->call);
    const char *reason = p->stream.has_failed ? p->stream.reason : own;
    char what[IMAGE_NAME_SIZE + LOGIN_PROBLEM_SIZE + 32], masked[REASON_SIZE];

    login_mask(&p->login, p->header, reason != NULL ? reason : "the engine's reason cannot be read", masked,
               sizeof(masked));
    free(own);
    if (p->header != NULL) {
        (void)snprintf(what, sizeof(what), "cannot pull %s with the node's login", w->job->image);
    } else if (p->problem[0] == '\0' && asks_for_login(masked)) {
        (void)snprintf(what, sizeof(what), "cannot pull %s (the node has no login for %.200s)", w->job->image,
                       p->name.is_short && w->engine.is_podman ? "a name without a registry" : p->name.registry);
    } else {
        (void)snprintf(what, sizeof(what), "cannot pull %s%s%s%s", w->job->image, p->problem[0] != '\0' ? " (" : "",
                       p->problem, p->problem[0] != '\0' ? ")" : "");
    }
    return fails_with(w, what, masked);
}

/* A login that cannot be read is no failure yet: the image may be public, and Podman has logins of its own. */
static bool pull(struct work *w)
{
    struct pull p = {.header = NULL};

    if (w->job->pull != PULL_NEWER) {
        run_say(w->thread, "getting the image\n");
    }
    image_name_parse(w->job->image, &p.name);
    /* Podman's registries.conf may lead a short name to a registry that must not get the login for Docker Hub. */
    if (!(p.name.is_short && w->engine.is_podman) && node_login_find(&p.name, w->thread, &p.login, p.problem)) {
        p.header = login_header(&p.login, &p.name);
    }
    bool is_good = run_wish(w->thread) == RUN_GO_ON && begin_pull(w, &p) && work_finish_call(w, &p.call, true);
    pull_stream_end(&p.stream);
    if (is_good && (p.stream.has_failed || p.call.failed != CURLE_OK || p.call.status != 200)) {
        is_good = pull_fails(w, &p);
    }
    engine_end(&w->engine, &p.call);
    pull_stream_deinit(&p.stream);
    text_free_secret(p.header);
    login_deinit(&p.login);
    return is_good;
}

/* ---- Container ---- */

bool work_keep_id(struct work *w, const char *body)
{
    cJSON *answer = cJSON_Parse(body);
    const char *id = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(answer, "Id"));
    bool fits = id != NULL && strspn(id, "0123456789abcdef") == strlen(id) && strlen(id) < sizeof(w->id);

    if (fits) {
        (void)snprintf(w->id, sizeof(w->id), "%s", id);
    }
    cJSON_Delete(answer);
    return fits || run_ends(w->end, CHRONOS_OUTCOME_FAILED, "%s answered without an id", w->engine.socket);
}

/* With `may_pull`, a missing image is false without an end of the run. A missing network has the same status. */
static bool create(struct work *w, bool may_pull)
{
    struct engine_call call = {.easy = NULL};
    char *request = new_container_write_request(w);
    if (request == NULL) {
        return false;
    }

    /* Not ended by a cancel: the engine might make a container whose id the plugin never gets. */
    bool is_good = work_begin(w, &call, "POST", "/containers/create", request) && work_finish_call(w, &call, false);

    if (is_good && call.status != 201) {
        is_good = may_pull && call.status == 404 ? false : work_fails(w, &call, "the container cannot be created");
    } else if (is_good) {
        is_good = work_keep_id(w, call.body != NULL ? call.body : "");
    }
    engine_end(&w->engine, &call);
    text_free_secret(request);
    return is_good;
}

/* After a crash the host gives the name to the next process of this node, which may be in another PID namespace. */
static void keep_owner(struct work *w)
{
    const struct chronos_host *host = run_host(w->thread);
    const struct chronos_reattach_host *notes = host->ops->get_extension(host, CHRONOS_REATTACH);
    char owner[OWNER_SIZE];

    owner_name(owner);
    if (notes != NULL) {
        (void)notes->keep(host, run_token_of(w->thread), OWNER_FORMAT, &(struct chronos_bytes){owner, strlen(owner)});
    }
}

/* Tries to pull, and else creates the container from the local image. The engine's reason goes only to the log, because
 * its words would be a warning of each run of an image that no registry has. */
static bool create_from_newest(struct work *w)
{
    struct run_end *end = w->end, of_pull = *end;

    w->end = &of_pull;
    const bool is_pulled = pull(w);
    w->end = end;
    if (is_pulled) {
        return create(w, false);
    }
    if (run_wish(w->thread) != RUN_GO_ON) {
        return false;
    }

    if (!create(w, true)) {
        return run_ends(end, CHRONOS_OUTCOME_FAILED, "%s", of_pull.message); /* unless it has an end */
    }
    plugin_log(run_host(w->thread), CHRONOS_LOG_INFO, "a run takes the local image: %s", of_pull.message);
    return true;
}

static bool prepare(struct work *w)
{
    keep_owner(w);
    if (!work_agree_on_version(w)) {
        return false;
    }
    if (!volumes_exist(w)) {
        return false;
    }
    if (w->job->pull == PULL_NEWER) {
        return create_from_newest(w);
    }
    if (w->job->pull == PULL_ALWAYS && !pull(w)) {
        return false;
    }
    if (create(w, w->job->pull == PULL_MISSING)) {
        return true;
    }
    return w->end->outcome == 0 && pull(w) && create(w, false);
}

static void path_of(const struct work *w, const char *action, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "/containers/%s%s", w->id, action);
}

static void on_text(void *arg, int stream, const char *data, size_t size)
{
    run_output(arg, stream == 2 ? CHRONOS_STREAM_STDERR : CHRONOS_STREAM_STDOUT, data, size);
}

void work_on_frames(void *arg, const char *data, size_t size)
{
    frames_add(arg, data, size);
}

/* ---- Outputs: the engine copies the file, so it needs no folder in common with the node ---- */

static bool put_outputs_file(struct work *w)
{
    struct engine_call call = {.archive_size = ARCHIVE_EMPTY_SIZE, .header = "Expect:"};
    char path[PATH_SIZE], archive[ARCHIVE_EMPTY_SIZE];

    if (run_outputs_of(w->thread)->count == 0) {
        return true;
    }
    archive_write_empty(archive);
    path_of(w, "/archive?path=/", path);
    bool is_good = work_begin(w, &call, "PUT", path, archive) && work_finish_call(w, &call, true) &&
                   (call.status == 200 || work_fails(w, &call, "the file for outputs cannot be made"));
    engine_end(&w->engine, &call);
    return is_good;
}

static bool read_outputs(struct work *w, const struct engine_call *call)
{
    char problem[OUTPUTS_PROBLEM_SIZE] = "$" OUTPUTS_VARIABLE " is no regular file";
    const char *text;
    size_t size;

    if (call->failed != CURLE_OK || call->status != 200) {
        return work_fails(w, call, "$" OUTPUTS_VARIABLE " cannot be read");
    }
    return (archive_read(call->body, call->size, &text, &size) &&
            run_outputs_read(run_outputs_of(w->thread), text, size, problem)) ||
           run_ends(w->end, CHRONOS_OUTCOME_FAILED, "%s", problem);
}

static bool get_outputs(struct work *w)
{
    struct engine_call call = {.easy = NULL};
    char path[PATH_SIZE];

    if (run_outputs_of(w->thread)->count == 0) {
        return true;
    }
    path_of(w, "/archive?path=/" CONTAINER_OUTPUTS_FILE, path);
    bool is_good =
        work_begin(w, &call, "GET", path, NULL) && work_finish_call(w, &call, false) && read_outputs(w, &call);
    if (!is_good) {
        run_outputs_clear(run_outputs_of(w->thread));
    }
    engine_end(&w->engine, &call);
    return is_good;
}

/* ---- Until its end ---- */

struct calls {
    struct work *work;
    struct engine_call output, wait, stop;
    struct stops stops;
    enum run_wish told;  /* what the engine has been asked for */
    bool is_interrupted; /* it was asked before it reported the end of the container */

    /* For requests that a proxy cuts. The first three times are monotonic. */
    int64_t wait_begun_ns;
    int64_t silent_since_ns; /* of `output` */
    int64_t output_ended_ns; /* 0: it has not ended, or will not be resumed */
    int64_t resume_at_ns;    /* the real time from which the log has output that is missing here; 0: not chosen yet */
    bool is_output_final;    /* `output` began after the end of the container, or will not be resumed */
};

static void on_output(void *arg, const char *data, size_t size)
{
    struct calls *calls = arg;
    struct work *w = calls->work;

    calls->silent_since_ns = run_now_ns(w->thread);
    calls->resume_at_ns = 0;
    if (w->has_terminal) {
        run_output(w->thread, CHRONOS_STREAM_STDOUT, data, size);
    } else {
        frames_add(&w->frames, data, size);
    }
}

static bool begin_output(struct work *w, struct calls *calls, const char *method, const char *action)
{
    char path[PATH_SIZE];

    path_of(w, action, path);
    engine_end(&w->engine, &calls->output);
    calls->output = (struct engine_call){.on_data = on_output, .arg = calls};
    calls->silent_since_ns = run_now_ns(w->thread);
    return work_begin(w, &calls->output, method, path, NULL);
}

static bool begin_wait(struct work *w, struct calls *calls)
{
    char path[PATH_SIZE];

    path_of(w, "/wait", path);
    engine_end(&w->engine, &calls->wait);
    calls->wait_begun_ns = run_now_ns(w->thread);
    return work_begin(w, &calls->wait, "POST", path, NULL);
}

/* False: the response to `wait` has no exit code. */
static bool read_exit_code(const struct calls *calls, int32_t *ret)
{
    cJSON *answer = calls->wait.body != NULL ? cJSON_Parse(calls->wait.body) : NULL;
    const cJSON *code = engine_member(answer, "StatusCode");

    const bool is_known = calls->wait.failed == CURLE_OK && calls->wait.status == 200 && cJSON_IsNumber(code);
    if (is_known) {
        *ret = code->valueint;
    }
    cJSON_Delete(answer);
    return is_known;
}

/* Follows the output from the first byte: Podman's logs can end before the last lines are in them. */
static bool attach(struct work *w, struct calls *calls)
{
    long status = 0;

    if (!begin_output(w, calls, "POST", "/attach?stream=1&stdout=1&stderr=1")) {
        return false;
    }
    for (engine_turn(&w->engine); status == 0 && !calls->output.is_over; engine_turn(&w->engine)) {
        (void)curl_easy_getinfo(calls->output.easy, CURLINFO_RESPONSE_CODE, &status);
        if (status == 0) {
            if (run_wish(w->thread) != RUN_GO_ON) {
                return run_ends(w->end, CHRONOS_OUTCOME_CANCELLED, "cancelled before the container started");
            }
            engine_wait(&w->engine, run_wake_fd(w->thread), WAIT_MS);
            run_woken(w->thread);
        }
    }
    return (status == 200 && !calls->output.is_over) || work_fails(w, &calls->output, "the container cannot start");
}

/* Waits for a start whose request a proxy has cut. False: the engine does not confirm it. */
static bool await_start(struct work *w, const char *earlier_start)
{
    const int64_t until_ns = run_now_ns(w->thread) + (int64_t)WAIT_MS * NS_PER_MS;
    char path[PATH_SIZE];

    path_of(w, "/json", path);
    while (run_now_ns(w->thread) < until_ns && run_wish(w->thread) != RUN_FORCE) {
        cJSON *container = NULL;
        const enum lookup found = work_look_up(w, path, NULL, &container);
        const cJSON *state = engine_member(container, "State");
        const bool has_started = words_have("running exited ", engine_text(state, "Status")) &&
                                 strcmp(engine_text(state, "StartedAt"), earlier_start) != 0;
        cJSON_Delete(container);
        if (has_started || found == LOOKUP_MISSING) {
            return has_started;
        }
        run_wait(w->thread, -1, 0, run_now_ns(w->thread) + (int64_t)CUT_AFTER_MS / 2 * NS_PER_MS);
    }
    return false;
}

/* `earlier_start` is the container's StartedAt before this run, or "" for a new container. */
static bool start(struct work *w, const char *earlier_start)
{
    struct engine_call call = {.easy = NULL};
    char path[PATH_SIZE];

    path_of(w, "/start", path);
    bool is_good = work_begin(w, &call, "POST", path, NULL) && work_finish_call(w, &call, false);
    if (is_good && call.status == 304) {
        is_good = run_ends(w->end, CHRONOS_OUTCOME_FAILED, "the container is already running, so it was not started");
    } else if (is_good && (call.status == 0 || call.status == 504)) {
        const bool is_cut = engine_is_over_tcp(&w->engine) && engine_was_accepted(&call);
        if (!is_cut || !await_start(w, earlier_start)) { /* a wait could give the exit code of an earlier start */
            is_good = run_ends(w->end, CHRONOS_OUTCOME_LOST, "%s did not say whether the container started",
                               w->engine.socket);
        }
    } else if (is_good && call.status >= 300) {
        is_good = work_fails(w, &call, "the container cannot start");
    }
    engine_end(&w->engine, &call);
    return is_good;
}

/* First SIGTERM, or the signal that the image names; after the grace period SIGKILL. */
static void pass_wish(struct work *w, struct calls *calls)
{
    enum run_wish wish = run_wish(w->thread);
    char path[PATH_SIZE];

    if (wish == calls->told) {
        return;
    }
    calls->told = wish;
    calls->is_interrupted |= !calls->wait.is_over;
    engine_end(&w->engine, &calls->stop);
    path_of(w, wish == RUN_FORCE ? "/kill" : "/stop?t=3600", path); /* the grace period is the run's own */
    (void)work_begin(w, &calls->stop, "POST", path, NULL);
    if (wish == RUN_FORCE) {
        w->give_up_ns = run_now_ns(w->thread) + (int64_t)CONFIRM_MS * NS_PER_MS;
    }
}

/* Continues output that a proxy has cut for its silence. The container's log has the rest, from the middle of that
 * silence on. Such a cut can look like the usual end, so this waits a moment for the end of the container. */
static void resume_output(struct work *w, struct calls *calls)
{
    if (!calls->output.is_over || calls->is_output_final) {
        return;
    }
    if (calls->output_ended_ns == 0) {
        calls->is_output_final = !work_may_be_cut(w, calls->silent_since_ns) || !engine_was_accepted(&calls->output);
        calls->output_ended_ns = run_now_ns(w->thread);
    }
    if (calls->resume_at_ns == 0) {
        calls->resume_at_ns = work_wall_ns() - (calls->output_ended_ns - calls->silent_since_ns) / 2;
    }

    calls->is_output_final |= calls->wait.is_over && calls->output.failed == CURLE_OK;
    const bool has_waited = work_may_be_cut(w, calls->output_ended_ns) || calls->wait.is_over;
    if (calls->is_output_final || !has_waited) {
        return;
    }

    char action[PATH_SIZE / 2], since[ENGINE_TIME_SIZE];
    (void)snprintf(action, sizeof(action), "/logs?follow=1&stdout=1&stderr=1&since=%s",
                   engine_format_time(calls->resume_at_ns, since));
    calls->output_ended_ns = 0;
    calls->is_output_final = calls->wait.is_over;
    (void)begin_output(w, calls, "GET", action); /* After a failure, the run has an end. */
}

/* Begins the requests again that a proxy has cut. Returns whether the container and its output have ended. */
static bool keep_following(struct work *w, struct calls *calls)
{
    int32_t code = 0;

    const bool is_wait_cut = calls->wait.is_over && engine_was_accepted(&calls->wait) && !read_exit_code(calls, &code);
    if (is_wait_cut && work_may_be_cut(w, calls->wait_begun_ns)) {
        (void)begin_wait(w, calls); /* After a failure, the run has an end. */
    }
    resume_output(w, calls);
    stops_follow(w, &calls->stops);
    return w->end->outcome != 0 || (calls->wait.is_over && calls->output.is_over);
}

/* False: the engine does not confirm the end of a cancelled container. */
static bool follow(struct work *w, struct calls *calls)
{
    for (engine_turn(&w->engine); !keep_following(w, calls); engine_turn(&w->engine)) {
        pass_wish(w, calls);
        if (w->give_up_ns != 0 && run_now_ns(w->thread) >= w->give_up_ns) {
            return false;
        }

        const bool has_timer = calls->told != RUN_GO_ON || (calls->output.is_over && !calls->is_output_final);
        engine_wait(&w->engine, run_wake_fd(w->thread), has_timer ? 200 : WAIT_MS);
        run_woken(w->thread);
    }
    return true;
}

static bool ran_out_of_memory(struct work *w)
{
    struct engine_call call = {.easy = NULL};
    char path[PATH_SIZE];

    path_of(w, "/json", path);
    bool is_known = work_begin(w, &call, "GET", path, NULL) && work_finish_call(w, &call, false) && call.body != NULL;
    cJSON *answer = is_known ? cJSON_Parse(call.body) : NULL;
    bool is_true =
        cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(answer, "State"), "OOMKilled"));
    cJSON_Delete(answer);
    engine_end(&w->engine, &call);
    return is_true;
}

/* Some engines do not report that the kernel killed a container for its memory. */
static void conclude_killed(struct work *w)
{
    cJSON *request = w->job->request != NULL ? cJSON_Parse(w->job->request) : NULL;
    const cJSON *limit =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(request, "HostConfig"), "Memory");
    const double mib = cJSON_IsNumber(limit) ? limit->valuedouble / (1024 * 1024) : 0;
    const bool is_reported = ran_out_of_memory(w);

    cJSON_Delete(request);
    if (mib > 0) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "%s needed more than its memory of %.0fMiB",
                       is_reported ? "the container" : "exit code 137 (killed); the container may have", mib);
    } else {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "%s",
                       is_reported ? "the container needed more than its memory" : "exit code 137");
    }
}

/* Many programs exit with 0 on SIGTERM, so that code counts only if nobody has stopped the container. */
static void conclude(struct work *w, struct calls *calls)
{
    if (!read_exit_code(calls, &w->end->exit_code)) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_LOST, "%s did not say how the container ended", w->engine.socket);
    }
    if (w->end->outcome != 0) {
        return;
    }

    const bool has_ended_before = calls->stop.is_over && calls->stop.status == 304 && w->end->exit_code == 0;
    if (calls->is_interrupted && !has_ended_before) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_CANCELLED, "%s", "");
    } else if (w->end->exit_code == 0) {
        if (stops_rule_out(w, &calls->stops)) {
            (void)run_ends(w->end, get_outputs(w) ? CHRONOS_OUTCOME_SUCCESS : CHRONOS_OUTCOME_CANCELLED, "%s", "");
            return;
        }
    } else if (w->end->exit_code == EXIT_KILLED) {
        conclude_killed(w);
    } else {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "exit code %d", w->end->exit_code);
    }
    (void)get_outputs(w); /* the run keeps its end */
}

/* The container goes on after its output has broken off, so its exit code does not show that. */
static void check_output(struct work *w, const struct calls *calls)
{
    const bool is_complete = calls->output.failed == CURLE_OK && calls->output.status == 200;
    w->end->is_output_lost = !is_complete || w->frames.left > 0 || w->frames.head_size > 0;
    if (w->end->is_output_lost) {
        run_say(w->thread, "\n[chronos: log lost: the engine broke off the output]\n");
    }
}

static void start_and_follow(struct work *w, const char *earlier_start)
{
    struct calls calls = {.work = w, .told = RUN_GO_ON, .stops = {.since_ns = work_wall_ns()}};

    calls.resume_at_ns = calls.stops.since_ns;
    stops_follow(w, &calls.stops);
    if (attach(w, &calls) && start(w, earlier_start) && begin_wait(w, &calls)) {
        if (follow(w, &calls)) {
            check_output(w, &calls);
            conclude(w, &calls);
        } else {
            (void)run_ends(w->end, CHRONOS_OUTCOME_CANCELLED, "cancelled; %s did not confirm the end of the container",
                           w->engine.socket);
        }
    }
    engine_end(&w->engine, &calls.output);
    engine_end(&w->engine, &calls.wait);
    engine_end(&w->engine, &calls.stop);
    stops_end(w, &calls.stops);
}

static void remove_container(struct work *w)
{
    struct engine_call call = {.easy = NULL};
    char path[PATH_SIZE];

    path_of(w, "?force=1&v=1", path);
    if (!work_begin(w, &call, "DELETE", path, NULL) || !work_finish_call(w, &call, false) || call.status >= 300) {
        run_say(w->thread, "the container could not be removed\n");
    }
    engine_end(&w->engine, &call);
}

/* Gets the image, starts a new container, passes its output on, and removes it. */
static void run_new(struct work *w)
{
    if (prepare(w) && put_outputs_file(w)) {
        start_and_follow(w, "");
    }
    if (w->id[0] != '\0') {
        remove_container(w);
    }
}

/* Starts the container of `start`, which belongs to the user and so is never removed. */
static void run_existing(struct work *w)
{
    struct target target;

    if (!work_agree_on_version(w)) {
        return;
    }
    if (!target_find(w, w->job->existing, &target)) {
        return;
    }
    if (!target_is_usable(w, &target)) {
        return;
    }

    (void)snprintf(w->id, sizeof(w->id), "%.*s", ID_SIZE - 1, target.id);
    w->has_terminal = target.has_terminal;
    start_and_follow(w, target.started_at);
}

static void perform(struct work *w)
{
    if (w->job->mode != MODE_IMAGE && run_outputs_of(w->thread)->count > 0) {
        w->end->retry = CHRONOS_RETRY_NO;
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "%s has no outputs; use image",
                       w->job->mode == MODE_EXEC ? "exec: such a command" : "start: such a container");
    } else if (w->job->is_check) {
        container_check(w);
    } else if (w->job->mode == MODE_EXEC) {
        container_exec(w);
    } else if (w->job->mode == MODE_START) {
        run_existing(w);
    } else {
        run_new(w);
    }
}

void container_run(void *job, struct run_thread *thread, struct run_end *ret)
{
    struct work w = {.job = job, .thread = thread, .end = ret, .frames = {.text = on_text, .arg = thread}};

    if (engine_init(&w.engine, engine_socket(run_host(thread)))) {
        perform(&w);
    }
    engine_deinit(&w.engine);
    (void)run_ends(ret, run_wish(thread) != RUN_GO_ON ? CHRONOS_OUTCOME_CANCELLED : CHRONOS_OUTCOME_FAILED,
                   "the container did not run"); /* unless it has an end */
}
