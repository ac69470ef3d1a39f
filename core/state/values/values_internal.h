/* Shared by the files of this module. */
#ifndef CHRONOS_STATE_VALUES_VALUES_INTERNAL_H
#define CHRONOS_STATE_VALUES_VALUES_INTERNAL_H

#include "lib/base/limits.h"
#include "lib/base/value_reference.h"
#include "state/rounds/values.h"
#include "state/values/params.h"

enum { VALUE_DEPTH_MAX = 16 }; /* answers hold a value some levels down, and must stay below JSON_DEPTH_MAX */
enum { QUOTED_MAX = 64, DATE_SIZE = sizeof "2027-01-31" - 1 };

enum param_type { PARAM_TEXT, PARAM_NUMBER, PARAM_BOOLEAN, PARAM_DATE, PARAM_JSON };

/* A value in the form that compares fast. */
struct comparable {
    char *text;         /* NULL: there is none */
    long double number; /* of the type number; ids of 64 bits need more digits than a double has */
};

struct param {
    char name[VALUE_REFERENCE_NAME_MAX + 1];
    enum param_type type;
    bool is_indistinct;        /* `distinct: false` */
    char *default_text;        /* NULL: it has none */
    size_t default_size;       /* its part of `defaults` */
    struct buffer choices;     /* texts, as values of the type, in the given order */
    struct comparable *sorted; /* the same; they borrow the texts */
    uint32_t choice_count;
    struct comparable least, most;
    char *pattern_text;
    struct pattern *pattern;
    uint64_t rules; /* a hash of the rules above; 0: it has none */
};

struct params {
    struct buffer json, defaults;
    uint32_t count;
    bool uses_distinct, is_stored;
    const struct param **by_name; /* in the order of a list of values */
    struct param items[];
};

static inline enum value_kind param_kind(const struct param *param)
{
    return param->type == PARAM_TEXT || param->type == PARAM_DATE ? VALUE_TEXT : VALUE_JSON;
}

struct comparable comparable_of(enum param_type type, const char *text); /* borrows it */
int comparable_compare(enum param_type type, const struct comparable *a, const struct comparable *b);
bool value_is_shallow(const cJSON *value);
/* Replaces `text` by the value in the form of the parameter's type, if it keeps all rules that are set. INVALID without
 * a field; NO_MEMORY; BUSY: the budget is spent (lib/base/loop/budget.h). */
must_use enum status param_convert(const struct param *param, const cJSON *value, struct buffer *text,
                                   struct error *err);
/* Sets the field of `err` to "/params/NAME/MEMBER"; `member` may be NULL. Returns its code. */
enum status param_blame(struct error *err, const char *name, const char *member);

#endif
