#include "sql_job.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libpq-fe.h>

#include "../run_params.h"
#include "authorities.h"
#include "columns.h"
#include "hosts.h"
#include "rows.h"

enum { NS_PER_MS = 1000000, MS_PER_S = 1000, FLUSH_AT = 32 * 1024 };

struct session {
    const struct sql_job *job;
    struct run_thread *thread;
    struct run_end *end;
    PGconn *connection;
    struct text text;         /* rows that are not passed on yet */
    bool is_sent;             /* the server may have the statement */
    bool has_asked;           /* the server was asked to cancel it */
    bool has_refused_copy;    /* see ended_early */
    bool is_pooled;           /* a pool may give each transaction another session of the server */
    bool skips_commit;        /* the next result is that of a COMMIT that the job has not written */
    bool is_first_try;        /* the statement follows our COMMIT or BEGIN, and has had no result yet */
    bool must_run_alone;      /* see refuses_transaction */
    bool has_names;           /* those of the current result are written */
    bool is_held;             /* the statement runs in the transaction of run_held */
    bool has_own_transaction; /* the job's text has begun or committed one */
    struct columns columns;
};

/* The first line; the whole text is in the output. */
static bool finish(struct session *s, int32_t outcome, const char *why)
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

/* Hides the warning that the job's BEGIN gets after that of run_held. */
static void on_notice(void *arg, const PGresult *notice)
{
    struct session *s = arg;

    if (!s->is_held || !has_state(notice, active_transaction)) {
        run_say(s->thread, PQresultErrorMessage(notice));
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

/* Asks the server once; it then answers with an error, or with the result if it was faster. */
static void ask_server(struct session *s)
{
    char reason[256];
    PGcancel *cancel = PQgetCancel(s->connection);

    s->has_asked = true;
    if (cancel == NULL || !PQcancel(cancel, reason, sizeof(reason))) {
        run_say(s->thread, "the server did not accept the cancellation\n");
    }
    PQfreeCancel(cancel);
}

/* Waits for the socket or `until_ns` (0: without end). False: the session has ended. */
static bool wait_for(struct session *s, short events, int64_t until_ns)
{
    enum run_wish wish = run_wish(s->thread);

    if (wish != RUN_GO_ON && !s->is_sent) {
        return finish(s, CHRONOS_OUTCOME_CANCELLED, "cancelled before the statement was sent");
    }
    if (wish != RUN_GO_ON &&
        !s->has_asked) { /* also if the grace period is 0: without it the statement keeps running */
        ask_server(s);
    }
    if (wish == RUN_FORCE) {
        return finish(s, CHRONOS_OUTCOME_CANCELLED, "cancelled; the server did not confirm it in time");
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
 * passwords. No file can have this name; for /dev/null libpq would print a warning. */
static PGconn *begin_connection(const struct sql_job *job, const PQconninfoOption *url)
{
    char application[64];
    const char *authorities = authorities_choose(setting(url, "sslmode"), setting(url, "sslrootcert"));
    const char *const names[] = {"tcp_user_timeout",
                                 "keepalives_idle",
                                 "fallback_application_name",
                                 "dbname",
                                 "passfile",
                                 "client_encoding",
                                 "password",
                                 "sslrootcert",
                                 "sslmode",
                                 NULL};
    const char *const values[] = {"30000",
                                  "60",
                                  application,
                                  job->url,
                                  "/dev/null/none",
                                  "UTF8",
                                  job->password,
                                  authorities,
                                  authorities != NULL ? "verify-full" : NULL,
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
        return finish(s, CHRONOS_OUTCOME_TIMEOUT, line);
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
    return finish(s, CHRONOS_OUTCOME_FAILED, why);
}

static bool connect_to(struct session *s)
{
    struct chronos_error err = {.struct_size = sizeof(err)};
    char name[HOSTS_NAME_SIZE];
    enum attempt attempt;

    if (sql_job_check_files(s->job, run_host(s->thread), &err) != CHRONOS_OK) {
        return finish(s, CHRONOS_OUTCOME_FAILED, err.msg);
    }
    PQconninfoOption *url = PQconninfoParse(s->job->url, NULL);
    int64_t limit_ns = url != NULL ? connect_limit_ns(s->job, url) : 0;
    s->connection = url != NULL ? begin_connection(s->job, url) : NULL;
    PQconninfoFree(url);
    if (s->connection == NULL) {
        return finish(s, CHRONOS_OUTCOME_FAILED, "no memory for a connection");
    }
    while ((attempt = try_hosts(s, limit_ns, name)) == ATTEMPT_SILENT && skip_silent(s, name)) {
    }
    return attempt == ATTEMPT_DONE && is_connected(s);
}

/* ---- Results ---- */

static bool lost(struct session *s)
{
    run_say(s->thread, PQerrorMessage(s->connection));
    return finish(s, CHRONOS_OUTCOME_LOST,
                  "the connection ended before the server's answer; the statement may have taken effect");
}

/* The code query_canceled has several causes besides statement_timeout. */
static int32_t ended_early(const struct session *s, const char *message)
{
    if (s->has_asked) {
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
        return lost(s);
    }
    (void)snprintf(text, sizeof(text), "%.400s (%s)", primary != NULL ? primary : "error", state);
    run_say(s->thread, PQresultErrorMessage(result));
    return finish(s, strcmp(state, "57014") == 0 ? ended_early(s, primary) : CHRONOS_OUTCOME_FAILED, text);
}

static bool add_rows(struct session *s, const PGresult *result)
{
    if (!s->has_names && run_outputs_of(s->thread)->count > 0) {
        columns_take(&s->columns, run_outputs_of(s->thread), result);
    }
    bool fits = s->has_names || rows_add_names(&s->text, result);

    s->has_names = true;
    for (int row = 0; fits && row < PQntuples(result); row++) {
        fits = rows_add(&s->text, result, row);
    }
    if (s->text.size >= FLUSH_AT) {
        flush_rows(s);
    }
    return fits || finish(s, CHRONOS_OUTCOME_LOST, "no memory for a row; the statement may have taken effect");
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
            return lost(s);
        }
    }
    return true; /* PQgetResult tells how it ended */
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
        run_say(s->thread, command);
        run_say(s->thread, "\n");
        return true;
    case PGRES_COPY_OUT:
        return copy_out(s);
    case PGRES_COPY_IN:
        s->has_refused_copy = true;
        return PQputCopyEnd(s->connection, "a job has no input to copy") == 1 || lost(s);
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
            return lost(s);
        }
        unsent = unsent > 0 ? PQflush(s->connection) : 0;
    }
    return unsent == 0 || lost(s);
}

/* A statement such as VACUUM chronos.events names a schema, cannot read the values, and has done nothing yet. A
 * procedure that commits is refused at its first COMMIT, and the server undoes its work. */
static bool refuses_transaction(const struct session *s, const PGresult *result)
{
    return has_state(result, active_transaction) || (s->is_held && has_state(result, invalid_termination));
}

/* True for a result that only run_pooled or run_held has caused. */
static bool hides(struct session *s, const PGresult *result)
{
    if (s->skips_commit) {
        s->skips_commit = false;
        return PQresultStatus(result) == PGRES_COMMAND_OK;
    }
    bool is_refused = s->is_first_try && refuses_transaction(s, result);
    s->is_first_try = false;
    s->must_run_alone = s->must_run_alone || is_refused;
    return is_refused;
}

/* Reads every result. After an error in one of several statements the server runs none of the rest. */
static bool read_results(struct session *s)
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
        good = (hides(s, result) || take(s, result)) && good;
        PQclear(result);
        if (s->end->outcome == CHRONOS_OUTCOME_LOST || PQstatus(s->connection) == CONNECTION_BAD) {
            return good || finish(s, CHRONOS_OUTCOME_LOST, "the connection has ended");
        }
    }
}

/* ---- The run ---- */

/* Statements read these with current_setting('chronos.idempotency_key'). They are set for the session, so that they
 * outlast a COMMIT or ROLLBACK of the job. */
static const char set_values[] = "SELECT pg_backend_pid(), set_config('chronos.execution_id', $1, false), "
                                 "set_config('chronos.idempotency_key', $2, false), "
                                 "set_config('chronos.scheduled_time', $3, false), "
                                 "set_config('chronos.fencing_number', $4, false)";

/* Runs a query before the job's statement, without output. */
static bool prepare(struct session *s, const char *query)
{
    const char *const values[] = {s->job->execution_id, s->job->idempotency_key, s->job->scheduled_time,
                                  s->job->fencing_number};
    bool is_good = (query == set_values ? PQsendQueryParams(s->connection, query, 4, NULL, values, NULL, NULL, 0)
                                        : PQsendQuery(s->connection, query)) == 1;
    PGresult *result;

    while (is_good && receive(s) && (result = PQgetResult(s->connection)) != NULL) {
        if (PQresultStatus(result) == PGRES_TUPLES_OK) {
            /* A pool makes up the process id that it tells its client. */
            s->is_pooled = PQntuples(result) != 1 || atoi(PQgetvalue(result, 0, 0)) != PQbackendPID(s->connection);
        } else if (PQresultStatus(result) != PGRES_COMMAND_OK) {
            run_say(s->thread, PQresultErrorMessage(result));
            is_good = false;
        }
        PQclear(result);
    }
    if (s->end->outcome == CHRONOS_OUTCOME_LOST) { /* before the statement: nothing has taken effect */
        s->end->outcome = 0;
        is_good = false;
    }
    return s->end->outcome == 0 && (is_good || finish(s, CHRONOS_OUTCOME_FAILED, "the server ended the new session"));
}

/* With parameters a text has one statement; without them several, which form one transaction. */
static bool run_text(struct session *s, const char *text, int value_count)
{
    int is_sent = value_count > 0 ? PQsendQueryParams(s->connection, text, value_count, NULL,
                                                      (const char *const *)s->job->values, NULL, NULL, 0)
                                  : PQsendQuery(s->connection, text);

    if (!is_sent) {
        return finish(s, CHRONOS_OUTCOME_FAILED, PQerrorMessage(s->connection));
    }
    s->is_sent = true;
    (void)PQsetSingleRowMode(s->connection); /* memory for one row, however many there are */
    return read_results(s);
}

/* Runs COMMIT and then `text` as one query, during which a pool cannot change the session. */
static bool run_after_commit(struct session *s, const char *text)
{
    char *query = NULL;

    if (asprintf(&query, "COMMIT;%s", text) < 0) {
        return finish(s, CHRONOS_OUTCOME_FAILED, "no memory for the statement");
    }
    s->skips_commit = true;
    bool is_good = run_text(s, query, 0);
    text_free_secret(query);
    return is_good;
}

/* BEGIN makes the pool keep the session that gets the values. A text without parameters may have transactions of its
 * own, so ours ends just before it. One with parameters is a single statement, and runs inside ours. */
static bool run_pooled(struct session *s)
{
    const struct sql_job *job = s->job;

    if (!prepare(s, "BEGIN") || !prepare(s, set_values)) {
        return false;
    }
    if (job->value_count > 0) {
        return run_text(s, job->statement, job->value_count) && run_after_commit(s, "");
    }
    s->is_first_try = true;
    return run_after_commit(s, job->statement) && (!s->must_run_alone || run_text(s, job->statement, 0));
}

static bool needs_session(const struct session *s)
{
    return s->is_pooled && strcasestr(s->job->statement, "chronos.") != NULL;
}

static bool is_closed(struct session *s)
{
    return PQtransactionStatus(s->connection) == PQTRANS_IDLE ||
           finish(s, CHRONOS_OUTCOME_FAILED,
                  "the statement left a transaction open, and the server rolls it back; end it with COMMIT");
}

static bool run_statement(struct session *s)
{
    return (needs_session(s) ? run_pooled(s) : run_text(s, s->job->statement, s->job->value_count)) && is_closed(s);
}

/* Runs the statement in a transaction that stays open, unless the text ends it or cannot run in one. Behind a pool
 * this is a second transaction, because the text can set the isolation level only before the first query. */
static bool run_held(struct session *s)
{
    if (!prepare(s, "BEGIN") || (needs_session(s) && !(prepare(s, set_values) && prepare(s, "COMMIT;BEGIN")))) {
        return false;
    }
    s->is_held = s->is_first_try = true;
    if (!run_text(s, s->job->statement, s->job->value_count)) {
        return false;
    }
    if (!s->must_run_alone) {
        return !s->has_own_transaction || is_closed(s);
    }
    s->is_held = s->must_run_alone = s->is_sent = false;
    return prepare(s, "ROLLBACK") && run_statement(s);
}

/* Commits only if the outputs can be used. Otherwise the end of the connection rolls back. */
static bool run_for_outputs(struct session *s)
{
    char problem[COLUMNS_PROBLEM_SIZE];

    if (!run_held(s)) {
        return false;
    }
    bool is_open = PQtransactionStatus(s->connection) != PQTRANS_IDLE;
    bool is_usable = columns_check(&s->columns, run_outputs_of(s->thread), problem);
    if (is_open && !is_usable) {
        return run_ends(s->end, CHRONOS_OUTCOME_FAILED, "%s; the transaction is rolled back", problem);
    }
    if (is_open && !run_after_commit(s, "")) {
        return false;
    }
    s->end->retry = CHRONOS_RETRY_NO; /* also for a success: the node can still refuse an output */
    return is_usable || run_ends(s->end, CHRONOS_OUTCOME_FAILED,
                                 "%s; the statement has committed, so the run is not retried", problem);
}

void session_run(void *job, struct run_thread *thread, struct run_end *ret)
{
    struct session s = {.job = job, .thread = thread, .end = ret};

    if (connect_to(&s) && PQsetnonblocking(s.connection, 1) == 0 && prepare(&s, set_values) &&
        (run_outputs_of(thread)->count > 0 ? run_for_outputs(&s) : run_statement(&s))) {
        ret->outcome = CHRONOS_OUTCOME_SUCCESS;
    }
    flush_rows(&s);
    (void)finish(&s, CHRONOS_OUTCOME_FAILED, "the connection cannot be used"); /* unless it has an end */
    PQfinish(s.connection);
    free(s.text.data);
}
