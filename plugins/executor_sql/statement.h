/* What the text of a job consists of, as far as a connection pool makes that matter. */
#ifndef EXECUTOR_SQL_STATEMENT_H
#define EXECUTOR_SQL_STATEMENT_H

#include <stdbool.h>

enum statement_kind {
    STATEMENT_SINGLE,          /* it may commit by itself, as a procedure or VACUUM does */
    STATEMENT_ONE_TRANSACTION, /* several statements, or COPY */
    STATEMENT_OWN_TRANSACTIONS /* one of its statements is BEGIN, COMMIT or the like */
};

struct statement {
    enum statement_kind kind;
    bool is_routine;   /* a single CALL or DO */
    bool sets_session; /* it has a SET that outlasts the transaction */
};

/* `has_escapes`: standard_conforming_strings is off. A semicolon in a body without quotes, as after BEGIN ATOMIC,
 * counts as the end of a statement; such a text runs correctly as the later kinds. */
struct statement statement_read(const char *text, bool has_escapes);

#endif
