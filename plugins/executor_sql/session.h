/* The connection of one run. A function that returns false has given the run its end. */
#ifndef EXECUTOR_SQL_SESSION_H
#define EXECUTOR_SQL_SESSION_H

#include <libpq-fe.h>

#include "columns.h"
#include "notices.h"
#include "row_list.h"
#include "rows.h"
#include "sql_job.h"
#include "statement.h"

struct session {
    const struct sql_job *job;
    struct run_thread *thread;
    struct run_end *end;
    PGconn *connection;
    struct statement statement;
    struct text text;         /* rows that are not passed on yet */
    int hidden;               /* the next results are those of so many statements that the job has not written */
    int hidden_rows;          /* of the newest of these */
    long long hidden_number;  /* the newest column transaction_number of these; 0: none */
    long long first_number;   /* that of the transaction before a routine; 0: unknown */
    int syncs;                /* that the server has answered in a pipeline */
    int cancel_requests;      /* that were sent */
    int64_t next_request_ns;  /* when the next one is due */
    bool is_sent;             /* the server may have the statement */
    bool has_refused_copy;    /* see ended_early */
    bool is_pooled;           /* a pool may give each transaction another session of the server */
    bool is_first_try;        /* the statement follows our BEGIN, and has had no result yet */
    bool must_run_alone;      /* see refuses_transaction */
    bool wants_commit;        /* that is because a procedure commits */
    bool has_names;           /* those of the current result are written */
    bool is_held;             /* the statement runs in a transaction that we have begun */
    bool has_own_transaction; /* the job's text has begun or committed one */
    bool has_committed;       /* a part of the job's text, or it may have */
    struct columns columns;
    struct row_list row_list;
    struct notices notices;
};

bool session_connect(struct session *s);
/* Reads the results of one query, and passes them on. */
bool session_read(struct session *s);
/* Ends the run with the first line of `why`; the whole text is in the output. */
bool session_end(struct session *s, int32_t outcome, const char *why);
/* Ends the run because the connection has ended. */
bool session_lost(struct session *s);
void session_close(struct session *s);

#endif
