/* Runs the statement of a job so that it reads the values of its own run, also behind a connection pool. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "../accepted_warnings.h"
#include "../run_params.h"
#include "session.h"

enum { VALUES = 8 };

/* Statements read these with current_setting(). */
static const char *const value_names[VALUES] = {
    "chronos.execution_id",  "chronos.idempotency_key", "chronos.scheduled_time", "chronos.fencing_number",
    "chronos.original_date", "chronos.original_time",   "chronos.previous_date",  "chronos.previous_time"};
#define VALUES_OF(job)                                                                                                 \
    (job)->execution_id, (job)->idempotency_key, (job)->scheduled_time, (job)->fencing_number, (job)->period[0],       \
        (job)->period[1], (job)->period[2], (job)->period[3]

/* For the session, so that they outlast a COMMIT or ROLLBACK of the job. NULL removes a value. */
#define SET_VALUES                                                                                                     \
    "SELECT set_config('chronos.execution_id', $1, false), set_config('chronos.idempotency_key', $2, false), "         \
    "set_config('chronos.scheduled_time', $3, false), set_config('chronos.fencing_number', $4, false), "               \
    "set_config('chronos.original_date', $5, false), set_config('chronos.original_time', $6, false), "                 \
    "set_config('chronos.previous_date', $7, false), set_config('chronos.previous_time', $8, false)"

/* A session numbers its transactions. No response says that a routine has committed, but a gap in the numbers does. */
#define TRANSACTION_NUMBER                                                                                             \
    "SELECT split_part(virtualxid, '/', 2) AS transaction_number FROM pg_catalog.pg_locks "                            \
    "WHERE locktype = 'virtualxid' AND pid = pg_backend_pid() AND mode = 'ExclusiveLock'"

/* With values a query has one statement; without them several, which form one transaction. */
static bool send_query(struct session *s, const char *query, int count, const char *const *values)
{
    int is_sent = count > 0 ? PQsendQueryParams(s->connection, query, count, NULL, values, NULL, NULL, 0)
                            : PQsendQuery(s->connection, query);

    return is_sent == 1 || session_end(s, CHRONOS_OUTCOME_FAILED, PQerrorMessage(s->connection));
}

/* Runs statements of our own, without output. */
static bool run_hidden(struct session *s, const char *query, int count, const char *const *values)
{
    s->hidden = INT32_MAX;
    bool is_good = send_query(s, query, count, values) && session_read(s);
    s->hidden = 0;
    return is_good;
}

/* Returns 0 if the server does not tell the number. The run's end stays as it is. */
static long long read_transaction_number(struct session *s)
{
    struct run_end *end = s->end, ignored = {.outcome = 0};

    s->end = &ignored;
    s->hidden_number = 0;
    (void)run_hidden(s, TRANSACTION_NUMBER, 0, NULL);
    s->end = end;
    return s->hidden_number;
}

/* Call it when a routine has failed, with the number of the next transaction. */
static void judge_failed_routine(struct session *s, long long number)
{
    const bool had_one_transaction = s->first_number != 0 && number == s->first_number + 2;

    s->has_committed = s->has_committed || !had_one_transaction;
}

/* Whether the run has failed by the server's verdict, so that the session can answer further queries. */
static bool has_failed_routine(const struct session *s)
{
    return s->statement.is_routine && s->statement.kind == STATEMENT_SINGLE && s->end->retry != CHRONOS_RETRY_NO;
}

/* `text` ends with the job's statement. */
static bool run_text(struct session *s, const char *text)
{
    if (!send_query(s, text, s->job->value_count, (const char *const *)s->job->values)) {
        return false;
    }
    s->is_sent = true;
    (void)PQsetSingleRowMode(s->connection); /* memory for one row, however many there are */
    return session_read(s);
}

/* A pool makes up the process id that it tells its client. Its sessions serve others too, so they get no values yet. */
static bool set_values_unless_pooled(struct session *s)
{
    char process[16];
    const char *const values[] = {VALUES_OF(s->job), process};

    (void)snprintf(process, sizeof(process), "%d", PQbackendPID(s->connection));
    bool is_good = run_hidden(s, SET_VALUES " WHERE pg_backend_pid() = $9", VALUES + 1, values);
    s->is_pooled = s->hidden_rows == 0;
    return is_good;
}

/* Lets the server end the statement when this connection has closed, as after a crash of the node. Otherwise the next
 * attempt would run beside it. A pool would pass the setting on to other clients, and some systems refuse it. */
static bool end_statement_with_connection(struct session *s)
{
    enum { FIRST_VERSION_WITH_CHECK = 140000 };
    static const char query[] =
        "SELECT set_config('client_connection_check_interval', '250ms', false) "
        "WHERE current_setting('client_connection_check_interval', true) = '0' AND version() LIKE '%linux%'";

    if (s->is_pooled || PQserverVersion(s->connection) < FIRST_VERSION_WITH_CHECK) {
        return true;
    }
    return run_hidden(s, query, 0, NULL);
}

static struct statement read_statement(const struct session *s)
{
    const char *conforms = PQparameterStatus(s->connection, "standard_conforming_strings");
    struct statement read = statement_read(s->job->statement, conforms != NULL && strcmp(conforms, "off") == 0);

    read.kind = s->job->value_count > 0 ? STATEMENT_SINGLE : read.kind;
    return read;
}

/* Returns the statements that set the values, between `before` and `after`; NULL: the run has ended. They use SET,
 * because a text can set the isolation level only before the first SELECT. */
static char *write_settings(struct session *s, const char *before, bool are_local, const char *after)
{
    const char *const values[] = {VALUES_OF(s->job)};
    char *query = NULL;
    size_t size;
    FILE *out = open_memstream(&query, &size);
    bool is_good = out != NULL && fprintf(out, "%s%s", before, are_local ? "" : "BEGIN;") >= 0;

    for (int i = 0; is_good && i < VALUES; i++) {
        char *literal = values[i] != NULL ? PQescapeLiteral(s->connection, values[i], strlen(values[i])) : NULL;
        is_good = (literal != NULL || values[i] == NULL) &&
                  fprintf(out, "SET %s%s=%s;", are_local ? "LOCAL " : "", value_names[i], literal ? literal : "''") > 0;
        PQfreemem(literal);
    }
    is_good = is_good && fprintf(out, "%s%s", are_local ? "" : "COMMIT;", after) >= 0;
    if (out == NULL || fclose(out) != 0 || !is_good) {
        text_free_secret(query);
        (void)session_end(s, CHRONOS_OUTCOME_FAILED, "no memory for the statement");
        return NULL;
    }
    return query;
}

/* A pool cannot change the session during one query. Values that are local to a transaction leave nothing behind. */
static bool run_after_settings(struct session *s, bool are_local)
{
    char *query = write_settings(s, "", are_local, s->job->statement);

    s->hidden = are_local ? VALUES : VALUES + 2;
    bool is_good = query != NULL && run_text(s, query);
    text_free_secret(query);
    return is_good;
}

/* Runs the statement in a transaction that stays open, unless the text ends it. If the statement cannot run in one,
 * nothing has happened, and `must_run_alone` is set. */
static bool run_held(struct session *s)
{
    const bool are_local = s->statement.kind != STATEMENT_OWN_TRANSACTIONS;
    char *query =
        s->is_pooled ? write_settings(s, are_local ? "BEGIN;" : "", are_local, are_local ? "" : "BEGIN") : NULL;
    bool is_good = (query != NULL || !s->is_pooled) && run_hidden(s, query != NULL ? query : "BEGIN", 0, NULL);

    free(query);
    s->is_held = s->is_first_try = true;
    if (!is_good || !run_text(s, s->job->statement)) {
        return false;
    }
    if (s->must_run_alone) {
        s->is_held = s->is_sent = false;
        return run_hidden(s, "ROLLBACK", 0, NULL);
    }
    return true;
}

#ifdef LIBPQ_HAS_PIPELINING
static bool read_until_sync(struct session *s, int number)
{
    bool is_good = true;

    while (s->syncs < number && is_good) {
        is_good = session_read(s);
    }
    return is_good;
}

/* The statement's result stands, whatever happens to the removal of the values. */
static void await_removal(struct session *s)
{
    struct run_end *end = s->end, ignored = {.outcome = 0};

    s->end = &ignored;
    s->hidden = INT32_MAX;
    s->hidden_number = 0;
    (void)read_until_sync(s, 2);
    s->end = end;
}

static bool queue(PGconn *c, const char *query, int count, const char *const *values)
{
    return PQsendQueryParams(c, query, count, NULL, values, NULL, NULL, 0) == 1;
}

/* libpq sends at each sync. The cork makes the pool get the removal together with the statement. */
static bool send_pipeline(const struct session *s)
{
    const char *const values[] = {VALUES_OF(s->job)}, *const none[VALUES] = {NULL};
    PGconn *c = s->connection;
    const bool is_numbered = s->first_number != 0;

    (void)setsockopt(PQsocket(c), IPPROTO_TCP, TCP_CORK, &(int){1}, sizeof(int));
    bool is_sent = PQenterPipelineMode(c) && queue(c, "BEGIN", 0, NULL) && queue(c, SET_VALUES, VALUES, values) &&
                   (!is_numbered || queue(c, TRANSACTION_NUMBER, 0, NULL)) && queue(c, "COMMIT", 0, NULL) &&
                   queue(c, s->job->statement, s->job->value_count, (const char *const *)s->job->values) &&
                   PQpipelineSync(c) && queue(c, SET_VALUES, VALUES, none) &&
                   (!is_numbered || queue(c, TRANSACTION_NUMBER, 0, NULL)) && PQpipelineSync(c);
    (void)setsockopt(PQsocket(c), IPPROTO_TCP, TCP_CORK, &(int){0}, sizeof(int));
    return is_sent;
}

/* A pool keeps the session until all of a pipeline is answered. After our COMMIT the statement is in no transaction,
 * so it may be VACUUM, or a procedure that commits. */
static bool run_single(struct session *s)
{
    s->is_sent = true;
    bool is_good = send_pipeline(s) || session_lost(s);

    for (s->hidden = s->first_number != 0 ? 4 : 3; is_good && s->hidden > 0;) {
        is_good = session_read(s);
    }
    if (!is_good) {
        return false;
    }

    s->first_number = s->hidden_number; /* this may be another session of the pool */
    (void)PQsetSingleRowMode(s->connection);
    is_good = read_until_sync(s, 1);
    if (is_good || has_failed_routine(s)) {
        await_removal(s);
    }
    if (!is_good && has_failed_routine(s)) {
        judge_failed_routine(s, s->hidden_number);
    }
    return is_good;
}
#else
static bool reads_no_values(struct session *s)
{
    static const char query[] = "SELECT FROM (SELECT prosrc FROM pg_proc UNION ALL SELECT $1) texts WHERE prosrc ~* "
                                "'chronos[.](execution_id|idempotency_key|scheduled_time|fencing_number|"
                                "(original|previous)_(date|time))' LIMIT 1";

    return run_hidden(s, query, 1, (const char *const[]){s->job->statement}) &&
           (s->hidden_rows == 0 ||
            session_end(s, CHRONOS_OUTCOME_FAILED,
                        "behind a pool, a procedure that commits needs libpq 14 to read chronos.* values; "
                        "connect to the database directly"));
}

/* libpq 13 has no pipelines, so a statement that refuses a transaction gets any session, and no values. */
static bool run_single(struct session *s)
{
    if (!s->must_run_alone) {
        s->is_first_try = true;
        if (s->job->value_count == 0 ? !run_after_settings(s, true) : !run_held(s)) {
            return false;
        }
    }
    if (!s->must_run_alone) {
        return !s->is_held || run_hidden(s, "COMMIT", 0, NULL);
    }
    if (s->wants_commit && !reads_no_values(s)) {
        return false;
    }
    s->has_committed = s->wants_commit;
    return run_text(s, s->job->statement);
}
#endif

static bool is_open(const struct session *s)
{
    return PQtransactionStatus(s->connection) == PQTRANS_INTRANS;
}

static bool is_closed(struct session *s)
{
    return !is_open(s) ||
           session_end(s, CHRONOS_OUTCOME_FAILED,
                       "the statement left a transaction open, and the server rolls it back; end it with COMMIT");
}

static bool run_statement(struct session *s)
{
    if (s->statement.is_routine) {
        s->first_number = read_transaction_number(s);
    }
    if (!s->is_pooled) {
        const bool is_good = run_text(s, s->job->statement);
        if (!is_good && has_failed_routine(s)) {
            judge_failed_routine(s, read_transaction_number(s));
        }
        return is_good && is_closed(s);
    }
    const enum statement_kind kind = s->statement.kind;
    return (kind == STATEMENT_SINGLE ? run_single(s) : run_after_settings(s, kind == STATEMENT_ONE_TRANSACTION)) &&
           is_closed(s);
}

/* Writes all warnings of a success as one text, or "". */
static void write_warning(const struct session *s, char ret[RUN_MESSAGE_SIZE])
{
    char of_server[NOTICES_TEXT_SIZE], of_rows[COLUMNS_PROBLEM_SIZE];
    notices_describe(&s->notices, of_server);
    columns_describe_lost_rows(&s->columns, of_rows);
    const bool changes_pool = s->is_pooled && s->statement.sets_session;
    const char *const parts[] = {
        of_server, of_rows,
        changes_pool ? "behind a pool, SET also changes what other clients run; write SET LOCAL" : ""};

    ret[0] = '\0';
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        const size_t used = strlen(ret);
        if (parts[i][0] != '\0') {
            (void)snprintf(ret + used, RUN_MESSAGE_SIZE - used, "%s%s", used > 0 ? "; " : "", parts[i]);
        }
    }
}

/* Whether the job has accepted that its outputs leave out rows: alone, or together with the run's other warnings. */
static bool accepts_lost_rows(const struct session *s)
{
    char of_rows[COLUMNS_PROBLEM_SIZE], all[RUN_MESSAGE_SIZE];

    columns_describe_lost_rows(&s->columns, of_rows);
    write_warning(s, all);
    return warning_is_accepted(s->job->accepted_warnings, of_rows) ||
           warning_is_accepted(s->job->accepted_warnings, all);
}

static bool has_usable_outputs(struct session *s, char problem[COLUMNS_PROBLEM_SIZE])
{
    struct run_outputs *outputs = run_outputs_of(s->thread);

    if (!accepts_lost_rows(s) && !columns_check_rows(&s->columns, outputs, problem)) {
        return false;
    }
    return columns_check(&s->columns, outputs, problem);
}

/* Commits only if the outputs can be used. Otherwise the end of the connection rolls back. */
static bool run_for_outputs(struct session *s)
{
    char problem[COLUMNS_PROBLEM_SIZE];
    const bool is_routine = s->statement.is_routine; /* it may commit, and must not be begun twice */

    if (!is_routine && !run_held(s)) {
        return false;
    }
    if (is_routine || s->must_run_alone ? !run_statement(s) : s->has_own_transaction && !is_closed(s)) {
        return false;
    }
    bool is_usable = has_usable_outputs(s, problem);
    if (is_open(s) && !is_usable) {
        return run_ends(s->end, CHRONOS_OUTCOME_FAILED, "%s; the transaction is rolled back", problem);
    }
    if (is_open(s) && !run_hidden(s, "COMMIT", 0, NULL)) {
        return false;
    }
    s->end->retry = CHRONOS_RETRY_NO; /* also for a success: the node can still refuse an output */
    return is_usable || run_ends(s->end, CHRONOS_OUTCOME_FAILED,
                                 "%s; the statement has committed, so the run is not retried", problem);
}

static bool run_job(struct session *s)
{
    if (!session_connect(s) || !set_values_unless_pooled(s)) {
        return false;
    }
    if (!end_statement_with_connection(s)) {
        return false;
    }
    s->statement = read_statement(s);
    return run_outputs_of(s->thread)->count > 0 ? run_for_outputs(s) : run_statement(s);
}

void transactions_run(void *job, struct run_thread *thread, struct run_end *ret)
{
    struct session s = {.job = job, .thread = thread, .end = ret};

    if (run_job(&s)) {
        char warning[RUN_MESSAGE_SIZE];
        write_warning(&s, warning);
        ret->outcome = CHRONOS_OUTCOME_SUCCESS;
        run_outputs_of(thread)->warning = warning[0] != '\0' ? strdup(warning) : NULL; /* lost without memory */
    }
    session_close(&s);
}
