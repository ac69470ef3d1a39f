#include "session.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../run_params.h"
#include "authorities.h"
#include "cancel_request.h"
#include "hosts.h"

enum { NS_PER_MS = 1000000, MS_PER_S = 1000, FLUSH_AT = 32 * 1024 };
enum { CANCEL_INTERVAL_MS = 500, CANCEL_REQUESTS_MAX = 20 };

bool session_end(struct session *s, int32_t outcome, const char *why)
{
    return run_ends(s->end, outcome, "%.*s", (int)strcspn(why, "\n"), why);
}

/* ---- Output ---- */

static bool has_state(const PGresult *result, const char *wanted)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);

    return state != NULL && strcmp(state, wanted) == 0;
}

static const char active_transaction[] = "25001", invalid_termination[] = "2D000";

/* Hides the warning that the job's BEGIN gets after ours. */
static void on_notice(void *arg, const PGresult *notice)
{
    struct session *s = arg;

    if (s->is_held && has_state(notice, active_transaction)) {
        return;
    }
    run_say(s->thread, PQresultErrorMessage(notice));
    if (s->is_sent) { /* A warning at the login is about the database, and not about the job's work. */
        notices_take(&s->notices, notice);
    }
}

static void flush_rows(struct session *s)
{
    if (s->text.size > 0) {
        run_output(s->thread, CHRONOS_STREAM_STDOUT, s->text.data, s->text.size);
    }
    s->text.size = 0;
}

/* ---- Waiting ---- */

/* Sends the next request to cancel if it is due, and returns the time of the one after it, or 0 for never. The server
 * then answers the statement with an error, or with the result if it was faster.
 *
 * One request is not enough, because a load balancer can give it to a pool that does not know the statement. */
static int64_t ask_server(struct session *s)
{
    const int64_t now_ns = run_now_ns(s->thread);

    if (s->cancel_requests < CANCEL_REQUESTS_MAX && now_ns >= s->next_request_ns) {
        cancel_request_send(s->connection);
        s->cancel_requests++;
        s->next_request_ns = now_ns + (int64_t)CANCEL_INTERVAL_MS * NS_PER_MS;
    }
    return s->cancel_requests < CANCEL_REQUESTS_MAX ? s->next_request_ns : 0;
}

/* Ends a run without the server's verdict. Another attempt could run beside the statement, so there is none. */
static bool end_in_doubt(struct session *s, int32_t outcome, const char *why)
{
    if (s->end->outcome == 0) {
        s->end->retry = CHRONOS_RETRY_NO;
        s->end->cause = CAUSE_STILL_RUNNING;
    }
    return session_end(s, outcome, why);
}

static bool end_unconfirmed(struct session *s)
{
    return end_in_doubt(
        s, CHRONOS_OUTCOME_CANCELLED,
        "the server did not confirm the cancellation, so the statement may still be running and the run "
        "is not retried; look for it in pg_stat_activity");
}

/* Waits for the socket or `until_ns` (0: without end). False: the session has ended. */
static bool wait_for(struct session *s, short events, int64_t until_ns)
{
    enum run_wish wish = run_wish(s->thread);

    if (wish != RUN_GO_ON && !s->is_sent) {
        run_say(s->thread, "the statement was not sent: the server or its pool had not answered yet\n");
        return session_end(s, CHRONOS_OUTCOME_CANCELLED, "cancelled before the statement was sent");
    }
    if (wish != RUN_GO_ON) { /* also if the grace period is 0: without it the statement keeps running */
        until_ns = ask_server(s);
    }
    if (wish == RUN_FORCE) {
        return end_unconfirmed(s);
    }
    run_wait(s->thread, PQsocket(s->connection), events, until_ns);
    return true;
}

/* ---- Connecting ---- */

/* NULL: the URL does not set it. */
static const char *setting(const PQconninfoOption *url, const char *keyword)
{
    while (url->keyword != NULL && strcmp(url->keyword, keyword) != 0) {
        url++;
    }
    return url->val != NULL && url->val[0] != '\0' ? url->val : NULL;
}

/* Later settings win, so the URL can change those before it. passfile: never the daemon's own
 * passwords. No file can have this name; for /dev/null libpq would print a warning.
 *
 * Linux ends a connection that has received nothing for tcp_user_timeout, however few probes it has sent. So this limit
 * covers the idle time, an outage of a minute, and the next probe or retransmission. */
static PGconn *begin_connection(const struct sql_job *job, const PQconninfoOption *url)
{
    char application[64];
    const char *authorities = authorities_choose(setting(url, "sslmode"), setting(url, "sslrootcert"));
    const char *const names[] = {"tcp_user_timeout",
                                 "keepalives_idle",
                                 "keepalives_interval",
                                 "fallback_application_name",
                                 "dbname",
                                 "passfile",
                                 "client_encoding",
                                 "password",
                                 "sslrootcert",
                                 "sslmode",
                                 NULL};
    const char *const values[] = {"120000",    "30",
                                  "10",        application,
                                  job->url,    "/dev/null/none",
                                  "UTF8",      job->password,
                                  authorities, authorities != NULL ? "verify-full" : NULL,
                                  NULL};

    (void)snprintf(application, sizeof(application), "chronos %s", job->name != NULL ? job->name : "");
    return PQconnectStartParams(names, values, 1);
}

/* PQconnectPoll ignores connect_timeout in the URL. */
static int64_t connect_limit_ns(const struct sql_job *job, const PQconninfoOption *url)
{
    const char *text = setting(url, "connect_timeout");
    long long seconds = text != NULL ? strtoll(text, NULL, 10) : 0;

    return (seconds > 0 && seconds <= INT32_MAX ? seconds * MS_PER_S : job->connect_timeout_ms) * NS_PER_MS;
}

/* False: no other address is left. */
static bool skip_silent(struct session *s, const char *name)
{
    char line[RUN_MESSAGE_SIZE];
    PGconn *next = hosts_skip_current(s->connection);

    (void)snprintf(line, sizeof(line), "the server at %s did not answer within connect_timeout\n", name);
    if (next == NULL) {
        return session_end(s, CHRONOS_OUTCOME_TIMEOUT, line);
    }
    run_say(s->thread, line);
    PQfinish(s->connection);
    s->connection = next;
    return true;
}

/* PQconnectPoll takes a socket that is still connecting for a connected one. */
static bool is_ready(const struct session *s, short events)
{
    struct pollfd socket = {.fd = PQsocket(s->connection), .events = events};

    return poll(&socket, 1, 0) != 0;
}

/* Lets libpq try its hosts until it has a result, or one address has been silent for `limit_ns`. */
enum attempt { ATTEMPT_DONE, ATTEMPT_SILENT, ATTEMPT_CANCELLED };
static enum attempt try_hosts(struct session *s, int64_t limit_ns, char name[HOSTS_NAME_SIZE])
{
    PostgresPollingStatusType state = PGRES_POLLING_WRITING;
    char current[HOSTS_NAME_SIZE];
    int64_t until_ns = 0;

    (void)PQsetNoticeReceiver(s->connection, on_notice, s);
    while (PQstatus(s->connection) != CONNECTION_BAD && state != PGRES_POLLING_OK && state != PGRES_POLLING_FAILED) {
        short events = state == PGRES_POLLING_READING ? POLLIN : POLLOUT;
        hosts_name_current(s->connection, current);
        if (until_ns == 0 || strcmp(current, name) != 0) {
            memcpy(name, current, sizeof(current));
            until_ns = run_now_ns(s->thread) + limit_ns;
        } else if (run_now_ns(s->thread) >= until_ns) {
            return ATTEMPT_SILENT;
        }
        if (!wait_for(s, events, until_ns)) {
            return ATTEMPT_CANCELLED;
        }
        state = is_ready(s, events) ? PQconnectPoll(s->connection) : state;
    }
    return ATTEMPT_DONE;
}

static bool is_connected(struct session *s)
{
    if (PQstatus(s->connection) == CONNECTION_OK) {
        return true;
    }
    const char *why = hosts_last_error(s->connection);
    run_say(s->thread, PQerrorMessage(s->connection));
    if (PQconnectionNeedsPassword(s->connection)) {
        why = "the server asks for a password; set password in the job";
    } else if (strstr(why, "certificate verify failed") != NULL || strstr(why, "root certificate file") != NULL) {
        return run_ends(s->end, CHRONOS_OUTCOME_FAILED,
                        "%.*s; sslrootcert in url names the certificate of a private CA", (int)strcspn(why, "\n"), why);
    }
    return session_end(s, CHRONOS_OUTCOME_FAILED, why);
}

bool session_connect(struct session *s)
{
    struct chronos_error err = {.struct_size = sizeof(err)};
    char name[HOSTS_NAME_SIZE];
    enum attempt attempt;

    if (sql_job_check_files(s->job, run_host(s->thread), &err) != CHRONOS_OK) {
        return session_end(s, CHRONOS_OUTCOME_FAILED, err.msg);
    }
    PQconninfoOption *url = PQconninfoParse(s->job->url, NULL);
    int64_t limit_ns = url != NULL ? connect_limit_ns(s->job, url) : 0;
    s->connection = url != NULL ? begin_connection(s->job, url) : NULL;
    PQconninfoFree(url);
    if (s->connection == NULL) {
        return session_end(s, CHRONOS_OUTCOME_FAILED, "no memory for a connection");
    }
    while ((attempt = try_hosts(s, limit_ns, name)) == ATTEMPT_SILENT && skip_silent(s, name)) {
    }
    return attempt == ATTEMPT_DONE && is_connected(s) && PQsetnonblocking(s->connection, 1) == 0;
}

/* ---- Results ---- */

/* Ends a run whose statement was sent, and has no answer. */
static bool end_unanswered(struct session *s, const char *why)
{
    char text[RUN_MESSAGE_SIZE];

    if (s->cancel_requests > 0) {
        return end_unconfirmed(s);
    }
    (void)snprintf(text, sizeof(text),
                   "%.300s; the statement may have taken effect or still be running, so the run is not retried", why);
    return end_in_doubt(s, CHRONOS_OUTCOME_LOST, text);
}

bool session_lost(struct session *s)
{
    run_say(s->thread, PQerrorMessage(s->connection));
    if (!s->is_sent) {
        return session_end(s, CHRONOS_OUTCOME_FAILED, "the server ended the new session");
    }
    return end_unanswered(s, "the connection ended before the server's answer");
}

/* Such an error says why the connection ends, and not what became of the statement. A pool sends one when it gives a
 * statement up, which the server then finishes. Pools do not translate the severity, and some omit the newer field. */
static bool ends_connection(const PGresult *result)
{
    const char *severity = PQresultErrorField(result, PG_DIAG_SEVERITY_NONLOCALIZED);

    severity = severity != NULL ? severity : PQresultErrorField(result, PG_DIAG_SEVERITY);
    return severity != NULL && (strcmp(severity, "FATAL") == 0 || strcmp(severity, "PANIC") == 0);
}

/* The code query_canceled has several causes besides statement_timeout. */
static int32_t ended_early(const struct session *s, const char *message)
{
    if (s->cancel_requests > 0) {
        return CHRONOS_OUTCOME_CANCELLED;
    }
    bool is_by_others = message != NULL && strstr(message, "user request") != NULL; /* pg_cancel_backend */
    return s->has_refused_copy || is_by_others ? CHRONOS_OUTCOME_FAILED : CHRONOS_OUTCOME_TIMEOUT;
}

/* "ERROR: relation \"x\" does not exist (42P01)" */
static bool failed(struct session *s, const PGresult *result)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *primary = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    char text[RUN_MESSAGE_SIZE];

    if (state == NULL) { /* the error is libpq's own */
        return session_lost(s);
    }
    (void)snprintf(text, sizeof(text), "%.400s (%s)%s", primary != NULL ? primary : "error", state,
                   strcmp(state, active_transaction) == 0 ? "; it must be the only statement of its job" : "");
    run_say(s->thread, PQresultErrorMessage(result));
    if (s->is_sent && ends_connection(result)) {
        return end_unanswered(s, text);
    }
    return session_end(s, strcmp(state, "57014") == 0 ? ended_early(s, primary) : CHRONOS_OUTCOME_FAILED, text);
}

static bool add_rows(struct session *s, const PGresult *result)
{
    if (row_list_is_wanted(run_outputs_of(s->thread))) {
        row_list_add(&s->row_list, run_outputs_of(s->thread), result);
    } else if (!s->has_names && run_outputs_of(s->thread)->count > 0) {
        columns_take(&s->columns, run_outputs_of(s->thread), result);
    }
    columns_count_rows(&s->columns, result);
    bool fits = s->has_names || rows_add_names(&s->text, result);

    s->has_names = true;
    for (int row = 0; fits && row < PQntuples(result); row++) {
        fits = rows_add(&s->text, result, row);
    }
    if (s->text.size >= FLUSH_AT) {
        flush_rows(s);
    }
    return fits || end_unanswered(s, "no memory for a row");
}

/* COPY ... TO STDOUT. */
static bool copy_out(struct session *s)
{
    char *line = NULL;
    int size;

    while ((size = PQgetCopyData(s->connection, &line, 1)) >= 0) {
        if (size > 0) {
            run_output(s->thread, CHRONOS_STREAM_STDOUT, line, (size_t)size);
            PQfreemem(line);
        } else if (!wait_for(s, POLLIN, 0)) {
            return false;
        } else if (!PQconsumeInput(s->connection)) {
            return session_lost(s);
        }
    }
    return true; /* PQgetResult tells how it ended */
}

/* END has the tag COMMIT, too. A prepared transaction outlasts the session. */
static bool is_commit(const char *command)
{
    return strcmp(command, "COMMIT") == 0 || strcmp(command, "COMMIT PREPARED") == 0 ||
           strcmp(command, "PREPARE TRANSACTION") == 0;
}

/* False: the session has ended. */
static bool take(struct session *s, const PGresult *result)
{
    const char *command = PQcmdStatus((PGresult *)result);

    switch (PQresultStatus(result)) {
    case PGRES_SINGLE_TUPLE:
        return add_rows(s, result);
    case PGRES_TUPLES_OK: { /* the end of the rows */
        bool fits = add_rows(s, result);
        s->has_names = false;
        flush_rows(s);
        return fits;
    }
    case PGRES_COMMAND_OK:
        s->has_own_transaction = s->has_own_transaction || strcmp(command, "BEGIN") == 0 ||
                                 strcmp(command, "START TRANSACTION") == 0 || strcmp(command, "COMMIT") == 0;
        s->has_committed = s->has_committed || is_commit(command);
        run_say(s->thread, command);
        run_say(s->thread, "\n");
        return true;
    case PGRES_COPY_OUT:
        return copy_out(s);
    case PGRES_COPY_IN:
        s->has_refused_copy = true;
        return PQputCopyEnd(s->connection, "a job has no input to copy") == 1 || session_lost(s);
    case PGRES_EMPTY_QUERY:
        return true;
    default:
        return failed(s, result);
    }
}

/* Sends all of a query and waits until a result can be read without blocking. */
static bool receive(struct session *s)
{
    int unsent = PQflush(s->connection);

    while (unsent > 0 || (unsent == 0 && PQisBusy(s->connection))) {
        if (!wait_for(s, unsent > 0 ? POLLIN | POLLOUT : POLLIN, 0)) {
            return false;
        }
        if (!PQconsumeInput(s->connection)) {
            return session_lost(s);
        }
        unsent = unsent > 0 ? PQflush(s->connection) : 0;
    }
    return unsent == 0 || session_lost(s);
}

/* VACUUM and its kind have done nothing yet. A procedure that commits is refused at its first COMMIT, and the server
 * undoes its work. */
static bool refuses_transaction(const PGresult *result)
{
    return has_state(result, active_transaction) || has_state(result, invalid_termination);
}

/* True for a result that the job's text has not caused. An error in one of our statements counts as the job's. */
static bool hides(struct session *s, const PGresult *result)
{
    if (s->hidden > 0 && (PQresultStatus(result) == PGRES_COMMAND_OK || PQresultStatus(result) == PGRES_TUPLES_OK)) {
        s->hidden--;
        s->hidden_rows = PQntuples(result);
        if (s->hidden_rows > 0 && PQnfields(result) > 0 && strcmp(PQfname(result, 0), "transaction_number") == 0) {
            s->hidden_number = strtoll(PQgetvalue(result, 0, 0), NULL, 10);
        }
        return true;
    }
    bool is_refused = s->is_first_try && refuses_transaction(result);
    s->is_first_try = false;
    s->must_run_alone = s->must_run_alone || is_refused;
    s->wants_commit = s->wants_commit || (is_refused && has_state(result, invalid_termination));
    return is_refused;
}

static bool is_sync(const PGresult *result)
{
#ifdef LIBPQ_HAS_PIPELINING
    return PQresultStatus(result) == PGRES_PIPELINE_SYNC;
#else
    (void)result;
    return false;
#endif
}

/* After an error in one of several statements the server runs none of the rest. */
bool session_read(struct session *s)
{
    bool good = true;

    for (;;) {
        if (!receive(s)) {
            return false;
        }
        PGresult *result = PQgetResult(s->connection);
        if (result == NULL) {
            return good;
        }
        if (is_sync(result)) {
            s->syncs++;
            PQclear(result);
            return good;
        }
        good = (hides(s, result) || take(s, result)) && good;
        PQclear(result);
        if (s->end->outcome == CHRONOS_OUTCOME_LOST || PQstatus(s->connection) == CONNECTION_BAD) {
            return good && session_lost(s);
        }
    }
}

/* A retry would repeat the part that the text has committed. */
static void forbid_retry_after_commit(struct session *s)
{
    struct run_end *end = s->end;
    char error[RUN_MESSAGE_SIZE];

    if (!s->has_committed || end->outcome == CHRONOS_OUTCOME_SUCCESS || end->retry == CHRONOS_RETRY_NO) {
        return;
    }
    end->retry = CHRONOS_RETRY_NO;
    end->cause = CAUSE_PARTLY_COMMITTED;
    memcpy(error, end->message, sizeof(error));
    (void)snprintf(end->message, sizeof(end->message), "%.400s; what it has committed stays, so the run is not retried",
                   error);
}

void session_close(struct session *s)
{
    flush_rows(s);
    (void)session_end(s, CHRONOS_OUTCOME_FAILED, "the connection cannot be used"); /* unless it has an end */
    forbid_retry_after_commit(s);
    PQfinish(s->connection);
    free(s->text.data);
    free(s->row_list.json);
}
