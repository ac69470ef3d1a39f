/* Runs a command in a container that is already running. A shell supervises it, as exec_request.h describes.
 *
 * If that shell does not start because the container has none, the command runs directly, and nothing can stop it. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cjson/cJSON.h>

#include "../run_params.h"
#include "exec_request.h"
#include "target.h"

enum { LOOK_MS = 50, GREETING_MAX = 16, EARLY_OUTPUT_MAX = 1024 };

struct command {
    struct work *work;
    const struct target *target;
    bool is_direct; /* no shell supervises it */
    struct engine_call output;
    int connection; /* a descriptor of its own, so it stays valid if libcurl closes the socket */
    enum run_wish told;

    /* An engine reports a missing shell as output. So the output waits here until the shell has greeted. */
    bool awaits_greeting;
    char early[EARLY_OUTPUT_MAX];
    size_t early_size;
    char greeting[GREETING_MAX]; /* the digits of the shell's process id */
    size_t greeting_size;
};

/* ---- Output ---- */

static void pass_early_output(struct command *command)
{
    if (command->early_size > 0) {
        run_output(command->work->thread, CHRONOS_STREAM_STDERR, command->early, command->early_size);
    }
    command->early_size = 0;
}

/* Takes the beginning of the standard output as the greeting, if it is one. Returns the number of bytes taken. */
static size_t take_greeting(struct command *command, const char *data, size_t size)
{
    size_t taken = 0;

    while (taken < size && data[taken] >= '0' && data[taken] <= '9' && command->greeting_size < GREETING_MAX - 1) {
        command->greeting[command->greeting_size++] = data[taken++];
    }
    if (taken < size && data[taken] == '\n' && command->greeting_size > 0) {
        command->awaits_greeting = false;
        taken++;
    }
    return taken;
}

/* Leaves out the zero bytes of the heartbeat. */
static void pass_errors(const struct command *command, const char *data, size_t size)
{
    const bool has_heartbeat = engine_is_over_tcp(&command->work->engine) && !command->is_direct;

    for (size_t at = 0; at < size; at++) {
        const size_t part = has_heartbeat ? strnlen(data + at, size - at) : size;
        if (part > 0) {
            run_output(command->work->thread, CHRONOS_STREAM_STDERR, data + at, part);
        }
        at += part;
    }
}

static void on_text(void *arg, int stream, const char *data, size_t size)
{
    struct command *command = arg;
    const bool is_error = stream == 2;

    if (command->awaits_greeting && !is_error) {
        const size_t taken = take_greeting(command, data, size);
        data += taken;
        size -= taken;
    }
    if (command->awaits_greeting && size <= sizeof(command->early) - command->early_size) {
        memcpy(command->early + command->early_size, data, size);
        command->early_size += size;
        return;
    }

    command->awaits_greeting = false;
    pass_early_output(command);
    if (is_error) {
        pass_errors(command, data, size);
    } else if (size > 0) {
        run_output(command->work->thread, CHRONOS_STREAM_STDOUT, data, size);
    }
}

/* ---- Requests ---- */

static int on_socket(void *arg, curl_socket_t socket, curlsocktype purpose)
{
    struct command *command = arg;

    (void)purpose; /* there is only the connection */
    if (command->connection >= 0) {
        (void)close(command->connection);
    }
    command->connection = fcntl(socket, F_DUPFD_CLOEXEC, 0);
    return command->connection >= 0 ? CURL_SOCKOPT_OK : CURL_SOCKOPT_ERROR;
}

/* The supervising shell must know the container's variables, to pass all of them on. NULL: it has ended the run. */
static char *write_request(struct work *w, const struct command *command)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *container = NULL;

    (void)snprintf(path, sizeof(path), "/containers/%s/json", command->target->id);
    const bool needs_variables = !command->is_direct && command->target->state != TARGET_UNKNOWN;
    if (needs_variables && work_look_up(w, path, "the container cannot be looked up", &container) == LOOKUP_FAILED) {
        return NULL;
    }

    const cJSON *variables = engine_member(engine_member(container, "Config"), "Env");
    char *request = command->is_direct
                        ? strdup(w->job->request)
                        : exec_request_supervised(w->job->request, variables, engine_is_over_tcp(&w->engine));
    cJSON_Delete(container);
    if (request == NULL) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "no memory for a request");
    }
    return request;
}

static bool create(struct work *w, const struct command *command)
{
    struct engine_call call = {.easy = NULL};
    char path[ENGINE_PATH_SIZE];
    char *request = write_request(w, command);
    if (request == NULL) {
        return false;
    }

    (void)snprintf(path, sizeof(path), "/containers/%s/exec", command->target->id);
    bool is_good = work_begin(w, &call, "POST", path, request);
    if (is_good) {
        is_good = work_finish_call(w, &call, true);
    }
    if (is_good && call.status != 201) {
        is_good = work_fails(w, &call, "the command cannot start");
    }
    if (is_good) {
        is_good = work_keep_id(w, call.body != NULL ? call.body : "");
    }
    engine_end(&w->engine, &call);
    text_free_secret(request);
    return is_good;
}

static bool start(struct work *w, struct command *command)
{
    char path[ENGINE_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/exec/%s/start", w->id);
    if (!work_begin(w, &command->output, "POST", path, "{\"Detach\":false,\"Tty\":false}")) {
        return false;
    }
    (void)curl_easy_setopt(command->output.easy, CURLOPT_FRESH_CONNECT, 1L); /* these options need no memory */
    (void)curl_easy_setopt(command->output.easy, CURLOPT_SOCKOPTFUNCTION, on_socket);
    (void)curl_easy_setopt(command->output.easy, CURLOPT_SOCKOPTDATA, command);
    return true;
}

/* Sends a request, and waits for its end, but only a short time after the grace period. */
static void post(struct work *w, struct engine_call *call, const char *path, const char *json)
{
    engine_end(&w->engine, call);
    if (json != NULL && engine_begin(&w->engine, call, "POST", path, json)) {
        (void)work_finish_call(w, call, false); /* without a response, there is no body */
    }
}

/* Signals the command with a second one. If that fails, the end of the connection still kills it. */
static void send_signal(struct work *w, const struct command *command, bool kills)
{
    struct engine_call call = {.easy = NULL};
    char path[ENGINE_PATH_SIZE];

    const long supervisor = strtol(command->greeting, NULL, 10);
    if (supervisor <= 1) {
        return; /* `kill -1` would signal every process of the container. */
    }

    char *request = exec_request_signal(w->job->request, supervisor, kills);
    (void)snprintf(path, sizeof(path), "/containers/%s/exec", command->target->id);
    post(w, &call, path, request);
    cJSON *created = call.status == 201 && call.body != NULL ? cJSON_Parse(call.body) : NULL;
    if (created != NULL) {
        (void)snprintf(path, sizeof(path), "/exec/%s/start", engine_text(created, "Id"));
        post(w, &call, path, "{\"Detach\":true}");
    }

    cJSON_Delete(created);
    engine_end(&w->engine, &call);
    text_free_secret(request);
}

static void pass_wish(struct work *w, struct command *command)
{
    const enum run_wish wish = run_wish(w->thread);
    long status = 0;

    (void)curl_easy_getinfo(command->output.easy, CURLINFO_RESPONSE_CODE, &status);
    const bool needs_second_command = engine_is_over_tcp(&w->engine) && !command->is_direct;
    /* Before its response, the engine would take the line for HTTP. The second command needs the greeting. */
    const bool is_ready = needs_second_command ? !command->awaits_greeting : status != 0;
    const bool is_too_early = wish == RUN_CANCEL && !is_ready && !command->is_direct;
    if (wish == command->told || is_too_early) {
        return;
    }

    command->told = wish;
    if (command->is_direct) { /* it has the grace period to end by itself */
        w->give_up_ns = wish == RUN_FORCE ? run_now_ns(w->thread) : 0;
        return;
    }
    if (needs_second_command && !command->awaits_greeting) {
        send_signal(w, command, wish == RUN_FORCE);
        w->give_up_ns = wish == RUN_FORCE ? run_now_ns(w->thread) + (int64_t)CONFIRM_MS * NS_PER_MS : 0;
        return;
    }
    if (wish == RUN_CANCEL) {
        (void)send(command->connection, "\n", 1, MSG_NOSIGNAL); /* if it fails, the next step still ends the command */
        return;
    }
    (void)shutdown(command->connection, SHUT_WR);
    w->give_up_ns = run_now_ns(w->thread) + (int64_t)CONFIRM_MS * NS_PER_MS;
}

static void follow(struct work *w, struct command *command)
{
    for (engine_turn(&w->engine); !command->output.is_over; engine_turn(&w->engine)) {
        pass_wish(w, command);
        if (command->output.is_over || (w->give_up_ns != 0 && run_now_ns(w->thread) >= w->give_up_ns)) {
            return;
        }
        engine_wait(&w->engine, run_wake_fd(w->thread), run_wish(w->thread) == RUN_GO_ON ? WAIT_MS : LOOK_MS);
        run_woken(w->thread);
    }
}

enum progress { COMMAND_ENDED, COMMAND_RUNNING, COMMAND_FORGOTTEN, COMMAND_UNKNOWN };

/* Asks the engine about the command, and keeps the exit code of one that has ended. */
static enum progress read_progress(struct work *w)
{
    struct engine_call call = {.easy = NULL};
    char path[ENGINE_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/exec/%s/json", w->id);
    if (work_begin(w, &call, "GET", path, NULL)) {
        (void)work_finish_call(w, &call, false); /* without a response, there is no body */
    }

    cJSON *answer = call.body != NULL ? cJSON_Parse(call.body) : NULL;
    const cJSON *code = cJSON_GetObjectItemCaseSensitive(answer, "ExitCode");
    enum progress progress = call.status == 404 ? COMMAND_FORGOTTEN : COMMAND_UNKNOWN;
    if (cJSON_IsTrue(engine_member(answer, "Running"))) {
        progress = COMMAND_RUNNING;
    } else if (cJSON_IsFalse(engine_member(answer, "Running")) && cJSON_IsNumber(code)) {
        progress = COMMAND_ENDED;
        w->end->exit_code = code->valueint;
    }
    cJSON_Delete(answer);
    engine_end(&w->engine, &call);
    return progress;
}

/* Without a shell there is no heartbeat, so a proxy cuts a silent command. That continues, but its further output is
 * lost. Waits for its end. */
static void follow_without_output(struct work *w, struct command *command)
{
    for (int64_t cut_ns = run_now_ns(w->thread); read_progress(w) == COMMAND_RUNNING;) {
        w->end->is_output_lost |= command->output.failed != CURLE_OK || work_may_be_cut(w, cut_ns);
        pass_wish(w, command);
        if (w->give_up_ns != 0) {
            break;
        }
        run_wait(w->thread, -1, 0, run_now_ns(w->thread) + (int64_t)CUT_AFTER_MS / 2 * NS_PER_MS);
    }

    w->end->is_output_lost |= command->output.failed != CURLE_OK;
    if (w->end->is_output_lost) {
        run_say(w->thread, "\n[chronos: log lost: the socket proxy cut the connection of the silent command]\n");
    }
}

/* ---- The end ---- */

static int32_t outcome_of_failure(const struct command *command)
{
    return command->told != RUN_GO_ON ? CHRONOS_OUTCOME_CANCELLED : CHRONOS_OUTCOME_FAILED;
}

static void end_as_stopped(struct work *w, const struct command *command)
{
    (void)run_ends(w->end, outcome_of_failure(command),
                   "the container %.100s was stopped or restarted while the command ran", command->target->name);
}

/* Ends a run whose command has not been seen to end. */
static void end_unconfirmed(struct work *w, const struct command *command)
{
    const int32_t outcome = command->told != RUN_GO_ON ? CHRONOS_OUTCOME_CANCELLED : CHRONOS_OUTCOME_LOST;

    if (!command->is_direct) {
        (void)run_ends(w->end, outcome, "%s did not confirm the end of the command", w->engine.socket);
        return;
    }

    w->end->retry = CHRONOS_RETRY_NO; /* a second copy would run beside the first */
    w->end->cause = CAUSE_STILL_RUNNING;
    (void)run_ends(w->end, outcome, "the command may still run, because the container %.100s has no /bin/sh to stop it",
                   command->target->name);
}

/* True if the end of the container has killed the command. The engine learns of that end a moment later. */
static bool was_killed_with_container(struct work *w, const struct command *command)
{
    const int64_t until_ns = run_now_ns(w->thread) + (int64_t)CONFIRM_MS * NS_PER_MS;

    const bool was_killed = w->end->exit_code == EXIT_KILLED || w->end->exit_code < 0; /* the second with Podman */
    if (!(was_killed || command->awaits_greeting) || command->target->state == TARGET_UNKNOWN) {
        return false;
    }
    while (!target_has_stopped(w, command->target)) {
        const int64_t now_ns = run_now_ns(w->thread);
        if (now_ns >= until_ns || run_wish(w->thread) != RUN_GO_ON) {
            return false;
        }
        run_wait(w->thread, -1, 0, now_ns + (int64_t)LOOK_MS * NS_PER_MS);
    }
    return true;
}

/* The output may end a moment before the engine has recorded the exit code. */
static void conclude(struct work *w, const struct command *command)
{
    const int64_t until_ns = run_now_ns(w->thread) + (int64_t)CONFIRM_MS * NS_PER_MS;

    for (enum progress progress = read_progress(w); progress != COMMAND_ENDED; progress = read_progress(w)) {
        /* Podman forgets the commands of a container that stops. A lost run would be repeated, although this one has
         * only failed, as it does with Docker. */
        if (progress == COMMAND_FORGOTTEN) {
            end_as_stopped(w, command);
            return;
        }
        const int64_t now_ns = run_now_ns(w->thread);
        if (now_ns >= (w->give_up_ns != 0 ? w->give_up_ns : until_ns)) {
            end_unconfirmed(w, command);
            return;
        }
        run_wait(w->thread, -1, 0, now_ns + (int64_t)LOOK_MS * NS_PER_MS);
    }

    if (w->end->exit_code == 0 && command->is_direct && command->told != RUN_GO_ON) {
        w->end->retry = CHRONOS_RETRY_NO; /* It got no signal, so a further attempt would repeat its work. */
        w->end->cause = CAUSE_PARTLY_COMMITTED;
        (void)run_ends(w->end, CHRONOS_OUTCOME_CANCELLED,
                       "the container %.100s has no /bin/sh to stop the command, which then exited with 0",
                       command->target->name);
    } else if (w->end->exit_code == 0) { /* The supervising shell never exits with 0 after a signal. */
        (void)run_ends(w->end, CHRONOS_OUTCOME_SUCCESS, "%s", "");
    } else if (command->told != RUN_GO_ON) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_CANCELLED, "%s", "");
    } else if (was_killed_with_container(w, command)) {
        end_as_stopped(w, command);
    } else {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "exit code %d", w->end->exit_code);
    }
}

/* True if the shell has never greeted, and the reason is that it does not exist. Then the command has not begun. */
static bool has_found_no_shell(struct work *w, const struct command *command)
{
    if (!command->awaits_greeting || command->told != RUN_GO_ON) {
        return false;
    }
    if (!target_lacks_shell(w, command->target)) {
        return false;
    }
    return !target_has_stopped(w, command->target); /* a removed container lacks each file */
}

/* Runs the command once. False: the container has no shell, and the run has no end yet. */
static bool execute(struct work *w, const struct target *target, bool is_direct)
{
    struct command command = {.work = w,
                              .target = target,
                              .is_direct = is_direct,
                              .output = {.on_data = work_on_frames, .arg = &w->frames},
                              .connection = -1,
                              .awaits_greeting = !is_direct};

    if (!create(w, &command)) {
        return true;
    }

    w->frames = (struct frames){.text = on_text, .arg = &command};
    if (start(w, &command)) {
        follow(w, &command);
    }
    const bool lacks_shell = has_found_no_shell(w, &command);
    const bool is_refused = command.output.is_over && command.output.status != 200;
    if (is_refused && !lacks_shell) {
        (void)work_fails(w, &command.output, "the command cannot start");
    }
    w->end->is_output_lost = w->frames.left > 0 || w->frames.head_size > 0;
    if (is_direct && !is_refused && command.output.is_over && engine_is_over_tcp(&w->engine)) {
        follow_without_output(w, &command);
    }
    w->frames.arg = NULL;
    engine_end(&w->engine, &command.output);
    if (command.connection >= 0) {
        (void)close(command.connection);
    }
    if (lacks_shell) {
        return false;
    }

    pass_early_output(&command);
    if (w->end->outcome == 0) {
        conclude(w, &command);
    }
    return true;
}

void container_exec(struct work *w)
{
    struct target target;

    if (!work_agree_on_version(w)) {
        return;
    }
    if (!target_await(w, &target)) {
        return;
    }
    if (!target_is_usable(w, &target)) {
        return;
    }

    if (!execute(w, &target, false)) {
        (void)execute(w, &target, true);
    }
}
