/* The fields of a job, one row each. A row supplies parsing and writing (values.h), `?fields=`, the flag of chronosctl,
 * the OpenAPI type, docs/reference/jobs.md and node/web/page/fields.js. docs/internals/recipes.md shows how to add one.
 *
 * All functions work on any thread. */
#ifndef CHRONOS_MODEL_FIELDS_H
#define CHRONOS_MODEL_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define JOB_LEASE_LOSS_CONTINUE "continue" /* value of on_lease_loss in a job's document */

enum job_value {
    JOB_VALUE_OWN,      /* has its own parser; `form` describes the value */
    JOB_VALUE_BOOLEAN,  /* the member holds 0 or 1 */
    JOB_VALUE_CHOICE,   /* one of `words`; the member holds its index */
    JOB_VALUE_NUMBER,   /* an integer from `least` to `most` */
    JOB_VALUE_DECIMAL,  /* in thousandths */
    JOB_VALUE_DURATION, /* in milliseconds */
    JOB_VALUE_DURATION_OR_UNLIMITED,
    JOB_VALUE_DURATION_OR_NEVER, /* "never" is 0, or FAILOVER_NEVER if 0 is a valid duration */
    JOB_VALUE_TIME,              /* milliseconds since 1970 */
    JOB_VALUE_NAMES,             /* at most `most` names of resources; the member is a struct bytes with texts */
    JOB_VALUE_SHARE,             /* a number of hosts in the member, or a percentage in the member after it */
    JOB_VALUE_TEXTS,             /* at most `most` lines of at most `text_max` bytes; only the document has them */
    JOB_VALUE_MAP,               /* at most `most` entries with keys of the user's choice; only the document has them */
    JOB_VALUE_GROUP,             /* a map whose fields are the rows that have it as their `parent` */
    JOB_VALUE_ANSWER,            /* read-only: accepted in requests and ignored */
};

/* The headings in the help of `chronosctl job create`, in their order. */
/* clang-format off */
#define JOB_TOPIC_TABLE(X)                                                                                             \
    X(NAME, "Name")                                                                                                    \
    X(WHAT, "What to run")                                                                                             \
    X(WHEN, "When")                                                                                                    \
    X(WHERE, "Where")                                                                                                  \
    X(FAILURE, "On failure")                                                                                           \
    X(NOTIFY, "Notifications")                                                                                         \
    X(OVERLAP, "Overlapping runs")                                                                                     \
    X(PIPELINE, "Pipelines and approval")                                                                              \
    X(ROLLOUT, "Rolling over many hosts")                                                                              \
    X(CALLS, "Calls")
/* clang-format on */
#define X(symbol, title) JOB_TOPIC_##symbol,
enum job_topic { JOB_TOPIC_TABLE(X) JOB_TOPIC_COUNT };
#undef X

struct job_flag {
    enum job_topic topic;
    const char *name;  /* without "--"; NULL: the field has no flag, or chronosctl defines it */
    const char *value; /* "DURATION"; NULL: a switch */
    const char *help;
    char letter;
    bool is_repeatable; /* implied for JOB_VALUE_NAMES and JOB_VALUE_TEXTS */
};

struct job_field {
    const char *parent; /* such as "/retry_policy"; NULL: a field of the job itself */
    const char *name;
    const char *standard; /* the default: a value, or the configuration key that has it; NULL: none */
    const char *help;     /* short sentences */

    enum job_value value;
    const char *form;
    const char *own_type;     /* of JOB_VALUE_OWN, for clients: "text", "list", "map" or "other" */
    const char *example;      /* of a map or group, for the error about a value of another type */
    const char *const *words; /* NULL-terminated, in the order of the enum that they name */
    int64_t least, most;
    uint32_t text_max;
    bool may_be_true;  /* of a group: `true` stands for an empty map */
    uint32_t resource; /* of JOB_VALUE_NAMES: enum resource_kind */

    /* The feature level that the field needs; 0: any. */
    uint32_t level;

    bool is_simple;      /* the loops over the table read and write it; otherwise a parser asks for it by name */
    size_t offset, size; /* of its member in struct job_spec; size 0: only the document has it */
    bool keeps_zero;     /* a 0 or false that was given is stored; see job_value_copy */
    bool is_not_cloned;  /* it ties the job to a line of a crontab, so a copy of the job must not have it */
    bool is_transient;   /* only a change or its answer has it, so `?fields=` does not know it */

    struct job_flag flag;
    const char *label, *hint;       /* for forms; each writable field has a label */
    const char *const *word_labels; /* one for each of `words` */
};

/* In the order of the stored document. */
extern const struct job_field job_fields[];
extern const uint32_t job_field_count;
enum { JOB_FIELDS_MAX = 128 }; /* rows and aliases */

enum job_name_list {
    JOB_NAMES_WRITABLE,
    JOB_NAMES_READ_ONLY,
    JOB_NAMES_ALL, /* both */
    JOB_NAMES_SELECTABLE,
    JOB_NAMES_COUNT
};
/* A static NULL-terminated list. */
const char *const *job_field_names(enum job_name_list which);

/* The rows that the parser visits for each job. A walk through the whole table would fill the CPU's first cache. */
enum job_row_list {
    JOB_ROWS_POLICIES, /* simple fields of the job itself that need no feature level */
    JOB_ROWS_RULES,    /* its other simple fields */
    JOB_ROWS_RETRY,
    JOB_ROWS_COUNT
};
/* A static NULL-terminated list, in the order of the table. */
const struct job_field *const *job_field_rows(enum job_row_list which);

/* Parsing a job compares some hundred names. Without the first test, the benchmark `create` loses more than 3 %. */
static inline bool field_name_equals(const char *a, const char *b)
{
    if (a[0] != b[0])
        return false;
    if (a[0] == '\0')
        return true;
    return a[1] == b[1] && strcmp(a, b) == 0;
}

static inline bool job_value_is_duration(enum job_value value)
{
    return value == JOB_VALUE_DURATION || value == JOB_VALUE_DURATION_OR_UNLIMITED ||
           value == JOB_VALUE_DURATION_OR_NEVER;
}

/* `parent` is a JSON pointer; "": the job itself. */
bool job_field_is_in(const struct job_field *field, const char *parent);
/* NULL: there is no such field. */
const struct job_field *job_field_lookup(const char *parent, const char *name);
/* The row must exist. */
const struct job_field *job_field_find(const char *parent, const char *name);
/* The word for a choice of the job itself. */
const char *job_field_word(const char *name, uint32_t index);

#endif
