/* Problem documents, RFC 9457. */
#include "node/api/request/problem.h"

#include "node/api/request/context.h"
#include "lib/base/messages/field_errors.h"

static void write_cause(struct json_writer *w, const struct message_cause *cause)
{
    if (cause->code[0] != '\0')
        json_member_string(w, "cause", cause->code);
    subject_write(w, cause_subject(cause));
}

static void write_advice(struct json_writer *w, const char *fix, uint32_t fix_line)
{
    if (fix[0] != '\0')
        json_member_string(w, "fix", fix);
    if (fix_line > 0)
        json_member_int(w, "fix_line", fix_line);
    json_member_bool(w, "advice", true);
}

static void write_field_errors(struct json_writer *w, const struct field_errors *errors)
{
    uint32_t listed = errors->count < API_FIELD_ERRORS_MAX ? errors->count : API_FIELD_ERRORS_MAX;
    json_key(w, "errors");
    json_array_begin(w);
    for (uint32_t i = 0; i < listed; i++) {
        json_object_begin(w);
        json_member_string(w, "field", errors->items[i].field);
        json_member_string(w, "message", errors->items[i].message);
        write_cause(w, &errors->items[i].cause);
        if (errors->items[i].is_advice)
            write_advice(w, errors->items[i].fix, errors->items[i].fix_line);
        json_object_end(w);
    }
    json_array_end(w);
}

void problem_write(struct buffer *out, enum status code, int http_status, const char *detail, const char *request_id,
                   const struct field_errors *errors)
{
    problem_write_with_cause(out, code, http_status, detail, request_id, errors, NULL);
}

void problem_write_with_cause(struct buffer *out, enum status code, int http_status, const char *detail,
                              const char *request_id, const struct field_errors *errors,
                              const struct message_cause *cause)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "type", "about:blank");
    json_member_string(&w, "title", status_title(code));
    json_member_int(&w, "status", http_status);
    if (detail[0] != '\0')
        json_member_string(&w, "detail", detail);
    json_member_string(&w, "code", status_name(code));
    if (cause != NULL)
        write_cause(&w, cause);
    if (errors != NULL && errors->count > 0)
        write_field_errors(&w, errors);
    json_member_string(&w, "request_id", request_id);
    json_object_end(&w);
}
