#include "exec/attempt/variable_values.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/limits.h"
#include "lib/secrets/variable.h"
#include "lib/base/messages/cause.h"

static const char *next_text(const char *text)
{
    return text + strlen(text) + 1;
}

/* "": there is none. */
static const char *find_row(struct bytes rows, const char *wanted)
{
    for (size_t at = 0; at < rows.size;) {
        const char *name = (const char *)rows.data + at, *row = next_text(name);
        if (strcmp(name, wanted) == 0)
            return row;
        at += (size_t)(next_text(row) - name);
    }
    return "";
}

static enum status read_row(const struct keyring *keys, const char *name, const char *row, struct buffer *out,
                            struct error *err)
{
    struct variable ignored;
    switch (row[0]) {
    case '\0':
        return error_set_cause(err, STATUS_NOT_FOUND, "reference_missing", SUBJECT("variable", name),
                               "there is no variable \"%.128s\"", name);
    case ASSIGNED_WITHHELD:
        return error_set(err, STATUS_FORBIDDEN, "the variable \"%.128s\" serves only jobs that have its tags", name);
    case ASSIGNED_UNREADABLE:
        return error_set(err, STATUS_NOT_FOUND, "%s", row + 1);
    case ASSIGNED_PLAIN:
    case ASSIGNED_SECRET:
        buffer_append_string(out, row + 1);
        return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "a variable does not fit");
    default:
        return variable_read(keys, name, (struct bytes){row, strlen(row)}, &ignored, out, err);
    }
}

static enum status resolve(void *arg, const char *kind, const char *name, struct buffer *out, struct error *err)
{
    const struct variables *variables = arg;
    if (strcmp(kind, "var") != 0)
        return plugin_secret_resolver_jobs.resolve(plugin_secret_resolver_jobs.arg, kind, name, out, err);
    return read_row(variables->keys, name, find_row(variables->rows, name), out, err);
}

struct plugin_secret_resolver variables_resolver(struct variables *variables)
{
    return (struct plugin_secret_resolver){.resolve = resolve, .arg = variables};
}

/* Agents of 0.9.0 refuse other kinds than plain and secret. So a variable whose name suggests a secret has a second
 * row, "?NAME", whose value is its enum secrecy as a digit. Those agents ignore it, and nodes of 0.9.0 do not send it.
 */
enum { SECRECY_ROW_NAME_SIZE = 1 + JOB_NAME_MAX + 1 };

static const char *name_secrecy_row(const char *name, char out[SECRECY_ROW_NAME_SIZE])
{
    (void)snprintf(out, SECRECY_ROW_NAME_SIZE, "?%s", name); /* no variable has a longer name */
    return out;
}

static enum secrecy secrecy_of(const struct variable *variable)
{
    if (variable->is_by_name)
        return SECRECY_BY_NAME;
    return variable->is_secret ? SECRECY_FULL : SECRECY_NONE;
}

enum secrecy variables_secrecy(const struct variables *variables, const char *name)
{
    const char *row = find_row(variables->rows, name);
    if (row[0] == '{') {
        struct variable variable;
        struct error ignored; /* the resolver reports it */
        const enum status status = variable_look(name, (struct bytes){row, strlen(row)}, &variable, &ignored);
        return status == STATUS_OK ? secrecy_of(&variable) : SECRECY_FULL;
    }

    char second_name[SECRECY_ROW_NAME_SIZE];
    const char *second = find_row(variables->rows, name_secrecy_row(name, second_name));
    if (second[0] != '\0' && second[1] >= '0' && second[1] <= '0' + SECRECY_FULL)
        return (enum secrecy)(second[1] - '0');
    if (row[0] != ASSIGNED_PLAIN)
        return SECRECY_FULL;
    return variable_name_is_secret(name) ? SECRECY_BY_NAME : SECRECY_NONE;
}

static void assign_value(const struct variables *variables, const char *name, enum secrecy secrecy, const char *value,
                         struct buffer *out)
{
    /* An agent of 0.9.0 would fail an output that contains the value. */
    const bool is_secret = secrecy == SECRECY_FULL || (secrecy == SECRECY_BY_NAME && !variables->has_outputs);
    run_assignment_add_variable(out, name, is_secret ? ASSIGNED_SECRET : ASSIGNED_PLAIN, value);
    if (secrecy == SECRECY_FULL || !variable_name_is_secret(name))
        return;

    char second_name[SECRECY_ROW_NAME_SIZE];
    const char digit[] = {(char)('0' + secrecy), '\0'};
    run_assignment_add_variable(out, name_secrecy_row(name, second_name), ASSIGNED_PLAIN, digit);
}

static void assign(const struct variables *variables, const char *name, const char *row, struct buffer *out)
{
    const struct keyring *keys = variables->keys;
    struct variable variable;
    struct buffer value;
    struct error err;
    buffer_init(&value, PLUGIN_PARAMS_BYTES_MAX);
    if (row[0] == ASSIGNED_WITHHELD)
        run_assignment_add_variable(out, name, ASSIGNED_WITHHELD, "");
    else if (variable_read(keys, name, (struct bytes){row, strlen(row)}, &variable, &value, &err) != STATUS_OK)
        run_assignment_add_variable(out, name, ASSIGNED_UNREADABLE, err.message);
    else
        assign_value(variables, name, secrecy_of(&variable), value.size > 0 ? value.data : "", out);
    if (value.size > 0)
        explicit_bzero(value.data, value.size);
    buffer_deinit(&value);
}

void variables_assign(const struct variables *variables, struct buffer *out)
{
    for (size_t at = 0; at < variables->rows.size;) {
        const char *name = (const char *)variables->rows.data + at, *row = next_text(name);
        assign(variables, name, row, out);
        at += (size_t)(next_text(row) - name);
    }
}
