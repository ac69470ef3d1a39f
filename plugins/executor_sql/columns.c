#include "columns.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "../accepted_warnings.h"

enum { VALUE_FRAME_SIZE = 3 /* what the node adds to a name and its value */ };

static uint64_t bit_of(size_t index)
{
    return UINT64_C(1) << (index % 64);
}

static void list_names(char out[COLUMNS_NAMES_SIZE], const PGresult *result)
{
    char *end = out;

    for (int i = 0; i < PQnfields(result); i++) {
        const char *name = PQfname(result, i);
        bool fits = (size_t)(end - out) + strlen(name) + sizeof(", , ...") <= COLUMNS_NAMES_SIZE;
        end = stpcpy(stpcpy(end, i > 0 ? ", " : ""), fits ? name : "...");
        if (!fits) {
            return;
        }
    }
}

/* NULL: no value. */
static const char *value_of(const PGresult *result, int column)
{
    if (PQntuples(result) == 0 || PQgetisnull(result, 0, column)) {
        return NULL;
    }
    const char *value = PQgetvalue(result, 0, column);
    if (PQftype(result, column) == TYPE_BOOLEAN) {
        return value[0] == 't' ? "true" : "false"; /* as JSON and most programs write it */
    }
    return value;
}

void columns_take(struct columns *columns, struct run_outputs *outputs, const PGresult *result)
{
    list_names(columns->names, result);
    columns->of_current_result = columns->row_count = 0;
    for (int column = 0; column < PQnfields(result); column++) {
        const char *name = PQfname(result, column), *value = value_of(result, column);
        run_outputs_set(outputs, name, strlen(name), value, value != NULL ? strlen(value) : 0);
        for (size_t i = 0; i < outputs->count; i++) {
            uint64_t bit = strcasecmp(outputs->items[i].name, name) == 0 ? bit_of(i) : 0;
            columns->seen |= bit;
            columns->of_current_result |= bit;
            columns->of_several_rows &= ~bit;
            columns->without_row = (columns->without_row & ~bit) | (PQntuples(result) == 0 ? bit : 0);
        }
    }
}

void columns_count_rows(struct columns *columns, const PGresult *result)
{
    columns->row_count += (uint64_t)PQntuples(result);
    if (columns->row_count > 1 && columns->of_current_result != 0) {
        columns->of_several_rows |= columns->of_current_result;
        columns->several_count = columns->row_count;
    }
}

void columns_describe_lost_rows(const struct columns *columns, char ret[COLUMNS_PROBLEM_SIZE])
{
    ret[0] = '\0';
    if (columns->of_several_rows != 0) {
        (void)snprintf(ret, COLUMNS_PROBLEM_SIZE,
                       "the query has %" PRIu64 " rows, and only the first gives the outputs; "
                       "combine the rows with string_agg or json_agg, or add LIMIT 1",
                       columns->several_count);
    }
}

bool columns_check_rows(const struct columns *columns, struct run_outputs *outputs, char problem[COLUMNS_PROBLEM_SIZE])
{
    const char *name = NULL;
    for (size_t i = 0; i < outputs->count; i++) {
        if ((columns->of_several_rows & bit_of(i)) != 0) {
            name = outputs->items[i].name;
            run_outputs_set(outputs, name, strlen(name), NULL, 0);
        }
    }
    if (name == NULL) {
        return true;
    }

    char warning[COLUMNS_PROBLEM_SIZE], id[EXECUTOR_WARNING_ID_SIZE];
    columns_describe_lost_rows(columns, warning);
    (void)snprintf(problem, COLUMNS_PROBLEM_SIZE,
                   "the query has %" PRIu64 " rows, but the output %.64s holds one value; pass all rows with "
                   "outputs: {list: /rows}, combine them with string_agg or json_agg, or add LIMIT 1" ACCEPT_ADVICE,
                   columns->several_count, name, executor_warning_id(warning, id));
    return false;
}

static const char *why_missing(const struct columns *columns, uint64_t bit)
{
    if ((columns->seen & bit) != 0) {
        return (columns->without_row & bit) != 0 ? "the result has no rows" : "its column is NULL";
    }
    return columns->names[0] != '\0' ? "the result has only the columns " : "the statement returns no columns";
}

bool columns_check(const struct columns *columns, const struct run_outputs *outputs, char problem[COLUMNS_PROBLEM_SIZE])
{
    size_t size = 0, list_size = 0;

    for (size_t i = 0; i < outputs->count; i++) {
        const struct run_output_value *item = &outputs->items[i];
        if (item->value == NULL && item->is_optional) {
            continue;
        }
        if (item->value == NULL) {
            (void)snprintf(problem, COLUMNS_PROBLEM_SIZE, "the output %.64s is missing: %s%s", item->name,
                           why_missing(columns, bit_of(i)), (columns->seen & bit_of(i)) != 0 ? "" : columns->names);
            return false;
        }
        list_size += item->is_list ? item->size : 0;
        if (list_size > CHRONOS_LIST_MAX) {
            (void)snprintf(problem, COLUMNS_PROBLEM_SIZE,
                           "the output %.64s is a list of more than 4 MiB; select fewer columns, or split it",
                           item->name);
            return false;
        }
        size += strlen(item->name) + (item->is_list ? 0 : item->size) + VALUE_FRAME_SIZE;
        if (size > CHRONOS_OUTPUTS_MAX) {
            (void)snprintf(problem, COLUMNS_PROBLEM_SIZE,
                           "the output %.64s makes the outputs larger than 16 KiB together", item->name);
            return false;
        }
    }
    return true;
}
