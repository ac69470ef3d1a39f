/* Writes a text of a config with its secrets and values, in one pass: nothing that is inserted is searched again. */
#include <string.h>

#include <chronos/plugin_json.h>

#include "lib/options/schema_internal.h"
#include "lib/options/value_places.h"

struct writer {
    const struct value_text *job;
    struct buffer *out;
    size_t begin; /* of this text in `out` */
    enum value_escape escape;
    bool escapes_secrets;
    bool is_in_string, is_after_backslash; /* of JSON, at the end of what the job has written so far */
    struct error *err;
};

/* --- escapes --- */

static bool is_unreserved(unsigned char c)
{
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || strchr("-._~", c) != NULL;
}

static void add_escaped(struct buffer *out, enum value_escape escape, const char *value)
{
    for (; *value != '\0'; value++) {
        const unsigned char c = (unsigned char)*value;
        const bool is_control = c < ' ' || c == 0x7f;
        if ((escape == VALUE_IN_URL || escape == VALUE_IN_FORM) && !is_unreserved(c))
            buffer_appendf(out, "%%%02X", c);
        else if (escape == VALUE_IN_JSON && (c < ' ' || c == '"' || c == '\\'))
            buffer_appendf(out, c < ' ' ? "\\u%04x" : "\\%c", c);
        else if (escape == VALUE_IN_XML && strchr("&<>\"'\r\n\t", c) != NULL)
            buffer_appendf(out, "&#%d;", c);
        else if (escape == VALUE_IN_TOPIC && (is_control || strchr("+#/$", c) != NULL))
            buffer_append_char(out, '_');
        else
            buffer_append_char(out, is_control && (escape == VALUE_IN_HEADER || escape == VALUE_IN_XML) ? ' ' : *value);
    }
}

static bool is_one_json_value(const char *text)
{
    cJSON *json = NULL;
    struct error ignored; /* it is text then */
    const bool is = (unsigned char)text[0] < 0x80 && json_parse(text, strlen(text), &json, &ignored) == STATUS_OK;
    cJSON_Delete(json);
    return is;
}

/* --- pieces --- */

static void add_literal(struct writer *w, const char *at, const char *end)
{
    buffer_append(w->out, at, (size_t)(end - at));
    for (; at < end; at++) {
        w->is_in_string ^= *at == '"' && !w->is_after_backslash;
        w->is_after_backslash = *at == '\\' && !w->is_after_backslash;
    }
}

/* Returns whether `written`, the text so far, ends in the value of a pair of a URL's query or of a form, as "?t=" does.
 * Only an option that its plugin declares as a URL or a body has such pairs. */
static bool ends_in_pair_value(const struct value_text *text, const char *written)
{
    if ((text->option->flags & CHRONOS_OPTION_VALUES_MASK) == 0)
        return false;

    const enum value_escape escape = value_escape_of(text->schema, text->config, text->option, text->item);
    const char *pairs = escape == VALUE_IN_FORM ? written : NULL;
    if (escape == VALUE_IN_URL && strchr(written, '#') == NULL)
        pairs = strchr(written, '?');
    if (pairs == NULL)
        return false;

    const char *last = strrchr(pairs, '&');
    return strchr(last != NULL ? last : pairs, '=') != NULL;
}

/* Returns whether somebody has written this secret for a query: it has a further pair, or it is percent-encoded. */
static bool is_query_text(const char *secret)
{
    const char *further = strchr(secret, '&');
    if (further != NULL && strchr(further, '=') != NULL)
        return true;

    const char *percent = strchr(secret, '%');
    if (percent == NULL)
        return false;
    for (; percent != NULL; percent = strchr(percent + 1, '%'))
        if (strspn(percent + 1, "0123456789abcdefABCDEF") < 2)
            return false;
    return true;
}

enum status value_text_add_secret(const struct value_text *text, const struct secret_piece *piece, size_t begin,
                                  bool is_in_json_string, struct buffer *out, struct error *err)
{
    struct buffer secret;
    buffer_init(&secret, out->limit);
    const enum status status = schema_resolve(text->resolver, piece, &secret, err);
    if (status == STATUS_OK && secret.size > 0) {
        const bool is_pair_value = out->size > begin && ends_in_pair_value(text, out->data + begin);
        enum value_escape escape = is_in_json_string ? VALUE_IN_JSON : VALUE_IN_TEXT;
        if (is_pair_value && !is_query_text(secret.data))
            escape = VALUE_IN_URL;
        add_escaped(out, escape, secret.data);
    }

    if (secret.failed != STATUS_OK)
        out->failed = secret.failed;
    if (secret.size > 0)
        explicit_bzero(secret.data, secret.size);
    buffer_deinit(&secret);
    return status;
}

static enum status add_secret(struct writer *w, const struct secret_piece *piece)
{
    return value_text_add_secret(w->job, piece, w->begin, w->escapes_secrets && w->is_in_string, w->out, w->err);
}

static enum status fail_at_reference(const struct writer *w, const struct value_reference *reference, const char *why)
{
    return error_set(w->err, STATUS_INVALID, "the %s %.*s %s", reference->job.size > 0 ? "output" : "parameter",
                     (int)reference->name.size, (const char *)reference->name.data, why);
}

static bool is_place_for_value(const struct writer *w)
{
    if (w->escape == VALUE_IN_URL)
        return w->out->size > w->begin &&
               value_url_has_server(w->out->data + w->begin, w->out->data + w->out->size, true);
    return w->escape != VALUE_REFUSED && !(w->escape == VALUE_IN_JSON && w->is_after_backslash);
}

static enum status add_value(struct writer *w, const struct value_reference *reference)
{
    const struct plugin_secret_resolver *resolver = w->job->resolver;
    bool is_json = false;
    const char *value = resolver->find_value(resolver->arg, reference, &is_json);
    if (value == NULL)
        return fail_at_reference(w, reference, "has no value in this run");
    if (w->out->failed != STATUS_OK)
        return STATUS_OK; /* the caller checks `out` */
    if (!is_place_for_value(w))
        return fail_at_reference(w, reference, "cannot stand in this place");
    const size_t at = w->out->size;
    const bool stands_alone = w->escape == VALUE_IN_JSON && !w->is_in_string;
    const bool is_itself = stands_alone && (reference->job.size > 0 ? is_one_json_value(value) : is_json);
    buffer_append(w->out, "\"", stands_alone && !is_itself);
    add_escaped(w->out, is_itself ? VALUE_IN_TEXT : w->escape, value);
    buffer_append(w->out, "\"", stands_alone && !is_itself);
    const struct chronos_span span = {w->job->param, (uint32_t)(at - w->begin), (uint32_t)(w->out->size - at)};
    buffer_append(w->job->spans, &span, sizeof span);
    return STATUS_OK;
}

static enum status add_text(struct writer *w, const struct secret_piece *piece)
{
    const char *at = piece->text, *end = at + piece->size;
    const bool is_escaped = at > w->job->item->valuestring && at[-1] == '$';
    struct bytes rest = {at + is_escaped, piece->size - is_escaped};
    for (struct value_reference reference; value_reference_next(&rest, &reference); at = rest.data) {
        add_literal(w, at, reference.whole.data);
        if (add_value(w, &reference) != STATUS_OK)
            return w->err->code;
    }
    add_literal(w, at, end);
    return STATUS_OK;
}

/* Clients and servers resolve "." and "..", also if they are encoded, and many drop an empty segment. */
static enum status check_segments(const struct writer *w, size_t first_span)
{
    const char *url = w->out->data + w->begin;
    const size_t path_size = strcspn(url, "?#");
    struct chronos_span span;
    for (size_t at = first_span; at < w->job->spans->size; at += sizeof span) {
        memcpy(&span, w->job->spans->data + at, sizeof span);
        if (span.offset > path_size)
            break;
        const char *segment = url + span.offset;
        while (url + span.offset - segment < 3 && segment[-1] == '.') /* the server is before it */
            segment--;
        const size_t dots = strspn(segment, ".");
        if (segment[-1] == '/' && dots <= 2 && strchr("/?#;", segment[dots]) != NULL)
            return error_set(w->err, STATUS_INVALID, "a value would make a segment of the path empty, \".\" or \"..\"");
    }
    return STATUS_OK;
}

enum status value_text_write(const struct value_text *job, struct buffer *out, struct error *err)
{
    const char *at = job->item->valuestring;
    const size_t first_span = job->spans->size;
    struct writer w = {.job = job,
                       .out = out,
                       .begin = out->size,
                       .escape = value_escape_of(job->schema, job->config, job->option, job->item),
                       .escapes_secrets = (job->option->flags & CHRONOS_OPTION_CONTENT) && plugin_text_is_json(at),
                       .err = err};
    enum status status = STATUS_OK;
    for (struct secret_piece piece; status == STATUS_OK && (piece = secret_next(&at)).kind != SECRET_END;)
        status = piece.kind == SECRET_LITERAL ? add_text(&w, &piece) : add_secret(&w, &piece);
    if (job->spans->failed != STATUS_OK)
        out->failed = job->spans->failed;
    return status == STATUS_OK && out->failed == STATUS_OK && w.escape == VALUE_IN_URL ? check_segments(&w, first_span)
                                                                                       : status;
}
