#include "lib/base/messages/field_errors.h"

#include <stdarg.h>
#include <stdio.h>

#include "lib/base/messages/scramble.h"

void field_errors_add(struct field_errors *errors, const char *field, const char *format, ...)
{
    va_list args;
    uint32_t i = errors->count++;
    if (i >= API_FIELD_ERRORS_MAX)
        return;
    (void)snprintf(errors->items[i].field, sizeof errors->items[i].field, "%s", field);
    va_start(args, format);
    (void)vsnprintf(errors->items[i].message, sizeof errors->items[i].message, format, args);
    va_end(args);
    message_scramble(errors->items[i].message);
    cause_init(&errors->items[i].cause, "invalid_value", NO_SUBJECT);
    errors->items[i].is_advice = false;
}

void field_errors_set_cause(struct field_errors *errors, const char *code, struct message_subject subject)
{
    const bool is_listed = errors->count > 0 && errors->count <= API_FIELD_ERRORS_MAX;
    if (is_listed && code[0] != '\0')
        cause_init(&errors->items[errors->count - 1].cause, code, subject);
}

void field_errors_set_advice(struct field_errors *errors, const char *fix, uint32_t fix_line)
{
    if (errors->count == 0 || errors->count > API_FIELD_ERRORS_MAX)
        return;

    const uint32_t i = errors->count - 1;
    errors->items[i].is_advice = true;
    errors->items[i].fix_line = fix_line;
    (void)snprintf(errors->items[i].fix, sizeof errors->items[i].fix, "%s", fix != NULL ? fix : "");
}

void field_errors_add_error(struct field_errors *errors, const char *field, const struct error *err)
{
    field_errors_add(errors, field, "%s", err->message);
    if (errors->count <= API_FIELD_ERRORS_MAX && err->cause.code[0] != '\0')
        errors->items[errors->count - 1].cause = err->cause;
}

void field_errors_summarize(const struct field_errors *errors, char out[FIELD_ERRORS_SUMMARY_SIZE])
{
    const char *field = errors->items[0].field;
    int at = snprintf(out, FIELD_ERRORS_SUMMARY_SIZE, "%s%s%s", field[0] == '/' ? field + 1 : field,
                      field[0] != '\0' ? ": " : "", errors->items[0].message);
    if (errors->count > 1 && at >= 0 && at < FIELD_ERRORS_SUMMARY_SIZE)
        (void)snprintf(out + at, (size_t)(FIELD_ERRORS_SUMMARY_SIZE - at), "; and %u more", errors->count - 1);
}
