#include "agent/control.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/dial.h"
#include "agent/keeper.h"
#include "exec/attempt/unit.h"
#include "agent/sockets.h"
#include "lib/base/system_clock.h"

enum { REQUEST_MS = 5000, ANSWER_MS = 20 * 1000, ANSWER_MAX = 192 << 10, BACKLOG = 16, RUNS_SHOWN = 10 };

/* The path goes through a descriptor of the folder, because the path of a socket has at most 107 bytes. Returns that
 * descriptor, or -1. */
static int find_socket(const struct paths *paths, struct sockaddr_un *ret)
{
    int folder = open(paths->data, O_PATH | O_DIRECTORY | O_CLOEXEC);
    *ret = (struct sockaddr_un){.sun_family = AF_UNIX};
    (void)snprintf(ret->sun_path, sizeof ret->sun_path, "/proc/self/fd/%d/agent.sock", folder);
    return folder;
}

/* --- the keeper's side --- */

enum status control_open(struct control *control, const struct paths *paths, struct error *err)
{
    struct sockaddr_un address;
    int folder = find_socket(paths, &address);
    enum status status = STATUS_OK;
    (void)unlink(address.sun_path);
    control->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (control->listener < 0 || bind(control->listener, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(control->listener, BACKLOG) != 0) {
        status = error_set_errno(err, STATUS_IO, errno, "listen on %s/agent.sock", paths->data);
        fd_close(&control->listener);
    }
    fd_close(&folder);
    return status;
}

void control_close(struct control *control)
{
    fd_close(&control->client);
    fd_close(&control->listener);
}

struct pollfd control_pollfd(const struct control *control)
{
    return (struct pollfd){.fd = control->client >= 0 ? control->client : control->listener, .events = POLLIN};
}

int64_t control_work(struct control *control)
{
    if (control->client >= 0 && clock_boot_ms() >= control->deadline_ms)
        fd_close(&control->client);
    return control->client >= 0 ? control->deadline_ms : INT64_MAX;
}

static void write_run(const struct keeper *keeper, struct journal_record *record, struct json_writer *w)
{
    char run[ID_TEXT_SIZE];
    if (record->is_open)
        assigned_describe(&keeper->assigned, record);
    id_format("exec_", &record->execution, run);
    json_object_begin(w);
    json_member_string(w, "id", run);
    json_member_string(w, "job", record->job);
    json_member_int(w, "attempt", record->attempt);
    json_member_time(w, "started_at", record->taken_ms);
    json_member_string(w, "status", run_status_name(record->outcome));
    if (record->exit_code >= 0)
        json_member_int(w, "exit_code", record->exit_code);
    if (record->refusal[0] != '\0')
        json_member_string(w, "error", record->refusal);
    json_member_bool(w, "reported", !record->is_open);
    json_object_end(w);
}

static void write_runs(const struct keeper *keeper, struct json_writer *w)
{
    struct journal_record record;
    json_key(w, "runs");
    json_array_begin(w);
    for (int count = 0, index = -1; count < RUNS_SHOWN && (index = journal_older(&keeper->journal, index)) >= 0;
         count++)
        if (journal_read(&keeper->journal, index, &record))
            write_run(keeper, &record, w);
    json_array_end(w);
}

static void write_link(const struct connection *connection, struct json_writer *w)
{
    static const char *const troubles[] = {NULL, "name", "route", "busy", "key", "refusal"};
    bool is_up = connection->stage == CONNECTION_UP;
    json_member_string(w, "state", is_up ? "connected" : connection->trouble >= TROUBLE_KEY ? "refused" : "connecting");
    json_member_time(w, "since", clock_wall_ms() - (clock_boot_ms() - connection->changed_ms));
    if (is_up) {
        json_member_string(w, "node", connection->node);
        json_member_string(w, "address", connection->redial.target);
        json_member_int(w, "clock_ahead_ms", connection->clock_ahead_ms);
    } else if (connection->trouble != TROUBLE_NONE) {
        json_member_string(w, "problem", troubles[connection->trouble]);
        json_member_string(w, "message", connection->message);
    }
    if (connection->stage == CONNECTION_WAITING)
        json_member_int(w, "next_try_ms", connection->deadline_ms - clock_boot_ms());
}

static void write_units(const char *units, struct json_writer *w)
{
    char name[UNIT_NAME_SIZE];
    json_key(w, "units");
    json_array_begin(w);
    while (protocol_list_next(&units, name, sizeof name))
        json_string(w, name);
    json_array_end(w);
}

static void write_names(const char *key, const struct allowed *list, struct json_writer *w)
{
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = 0; i < list->count; i++)
        json_string(w, list->names[i]);
    json_array_end(w);
}

/* `error`: of the request; NULL: none. */
static void answer(const struct keeper *keeper, const char *error)
{
    struct buffer out;
    buffer_init(&out, ANSWER_MAX);
    struct json_writer w = json_writer_on(&out);
    json_object_begin(&w);
    json_member_string(&w, "name", keeper->identity.name);
    json_member_string(&w, "version", CHRONOS_VERSION);
    write_link(&keeper->connection, &w);
    json_member_bool(&w, "paused", keeper->journal.is_paused);
    json_member_int(&w, "running", keeper_running(keeper));
    write_names("users", &keeper->settings.users, &w);
    write_names("executors", &keeper->settings.executors, &w);
    write_units(keeper->settings.units, &w);
    json_member_bool(&w, "allow_crontab_users", keeper->settings.allows_crontab_users);
    if (keeper->reload_error[0] != '\0')
        json_member_string(&w, "reload_error", keeper->reload_error);
    if (error != NULL)
        json_member_string(&w, "error", error);
    copies_describe(keeper->autonomy.copies, &w);
    takeover_describe(keeper, &w);
    write_runs(keeper, &w);
    json_object_end(&w);
    (void)fd_send_some(keeper->control.client, &out); /* it fits into the socket's buffer */
    buffer_deinit(&out);
}

static enum status set_paused(struct keeper *keeper, bool is_paused, struct error *err)
{
    if (keeper->journal.is_paused == is_paused)
        return STATUS_OK;
    if (journal_set_paused(&keeper->journal, is_paused, err) != STATUS_OK)
        return err->code;
    LOG_INFO(is_paused ? "paused" : "resumed");
    connection_refresh(keeper);
    return STATUS_OK;
}

void control_handle(struct keeper *keeper)
{
    struct control *control = &keeper->control;
    struct error err;
    char request = 0;
    if (control->client < 0) {
        control->client = accept4(control->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        control->deadline_ms = clock_boot_ms() + REQUEST_MS;
        return;
    }
    if (recv(control->client, &request, 1, 0) == 1) {
        if (request == CONTROL_RELOAD)
            keeper_reload(keeper);
        if (request == CONTROL_RELINK)
            connection_restart(keeper);
        bool has_failed = (request == CONTROL_PAUSE || request == CONTROL_RESUME) &&
                          set_paused(keeper, request == CONTROL_PAUSE, &err) != STATUS_OK;
        answer(keeper, has_failed ? err.message : NULL);
    }
    fd_close(&control->client);
}

/* --- the side of the commands --- */

static enum status exchange(int fd, char request, struct buffer *text, struct error *err)
{
    int64_t deadline_ms = clock_boot_ms() + ANSWER_MS;
    char piece[4096];
    ssize_t size = fd_send_all(fd, (struct bytes){&request, 1}, deadline_ms);
    while (size > 0) {
        if (!fd_wait(fd, POLLIN, deadline_ms))
            return error_set(err, STATUS_TIMEOUT, "the agent does not answer; restart it");
        if ((size = recv(fd, piece, sizeof piece, 0)) > 0)
            buffer_append(text, piece, (size_t)size);
    }
    return text->size > 0 ? STATUS_OK : error_set(err, STATUS_NOT_FOUND, "the agent has just stopped");
}

enum status control_ask(const struct paths *paths, enum control_request request, cJSON **ret, struct error *err)
{
    struct sockaddr_un address;
    struct buffer text;
    int folder = find_socket(paths, &address), fd = -1;
    buffer_init(&text, ANSWER_MAX);
    enum status status = dial_unix(address.sun_path, &fd, err);
    if (status == STATUS_OK)
        status = exchange(fd, (char)request, &text, err);
    else
        (void)error_wrap(err, "%s/agent.sock", paths->data);
    if (status == STATUS_OK)
        status = json_parse(text.data, text.size, ret, err);
    buffer_deinit(&text);
    fd_close(&fd);
    fd_close(&folder);
    return status;
}
