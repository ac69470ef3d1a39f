#include "node/index/job_filter.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"
#include "model/scope.h"
#include "node/job/url_search.h"
#include "node/views/run_member.h"
#include "lib/base/text/json_slice.h"
#include "node/job/masks.h"
#include "state/jobs/selection.h"
#include "state/sources/sources.h"
#include "state/tables.h"

static bool equals(struct bytes a, const char *b)
{
    return a.size == strlen(b) && memcmp(a.data, b, a.size) == 0;
}

/* A normalised document begins with the name, which needs no escapes. */
struct bytes document_name(struct bytes document)
{
    static const char key[] = "{\"name\":\"";
    const size_t size = sizeof key - 1;
    if (document.size <= size || memcmp(document.data, key, size) != 0)
        return (struct bytes){"", 0};
    const char *at = (const char *)document.data + size;
    const char *quote = memchr(at, '"', document.size - size);
    return (struct bytes){at, quote != NULL ? (size_t)(quote - at) : 0};
}

struct bytes document_command(struct bytes document)
{
    const struct bytes config = json_member_text(document, "config");
    if (config.data != NULL && equals(document_executor(document), "http"))
        return json_member_text(config, "url");
    if (config.data == NULL || !equals(document_executor(document), "shell"))
        return (struct bytes){NULL, 0};

    const struct bytes command = json_member_text(config, "command");
    return command.data != NULL ? command : json_member_text(config, "argv");
}

void job_filter_search_commands(struct job_filter *filter)
{
    char *out = filter->command_words;
    for (const char *at = filter->words; *at != '\0'; at++) {
        if (*at == '"' || *at == '\\')
            *out++ = '\\';
        *out++ = *at;
    }
    *out = '\0';
}

static char lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

bool text_holds(struct bytes text, const char *words)
{
    size_t size = strlen(words);
    const char *at = text.data;
    for (size_t left = text.size; left >= size; left--, at++)
        if (size == 0 || (lower(*at) == lower(*words) && strncasecmp(at, words, size) == 0))
            return true;
    return false;
}

static bool command_matches(const struct job_filter *filter, struct bytes document)
{
    if (!text_holds(document_command(document), filter->command_words))
        return false;
    return !equals(document_executor(document), "http") || url_search_matches(document, filter->words);
}

static bool tags_match(const struct job_filter *filter, const cJSON *document)
{
    const cJSON *tags = json_get(document, "tags");
    for (uint32_t i = 0; i < filter->tag_count; i++) {
        const cJSON *value = json_get(tags, filter->tags[i].key);
        if (!cJSON_IsString(value) || strcmp(value->valuestring, filter->tags[i].value) != 0)
            return false;
    }
    return true;
}

static bool words_match(const struct job_filter *filter, const cJSON *document)
{
    const cJSON *text = json_get(document, "description");
    return cJSON_IsString(text) && strcasestr(text->valuestring, filter->words) != NULL;
}

bool job_filter_has_prefix(const struct job_filter *filter, struct bytes name)
{
    size_t size = strlen(filter->prefix);
    return name.size >= size && memcmp(name.data, filter->prefix, size) == 0;
}

bool job_filter_reads_jobs(const struct job_filter *filter)
{
    return filter->has_enabled || filter->has_watched || filter->prefix[0] != '\0' || filter->executor[0] != '\0' ||
           filter->words[0] != '\0' || filter->source[0] != '\0' || filter->tag_count > 0 ||
           !scope_sees_all(&filter->scope);
}

/* A normalised document has such a text without escapes. */
static bool is_plain(const char *text)
{
    size_t size = strlen(text);
    return plain_text_size(text, size) == size;
}

static bool may_have_tag(struct bytes document, const struct tag_filter *tag)
{
    char text[sizeof tag->key + sizeof tag->value + sizeof "\"\":\"\""];
    int size = snprintf(text, sizeof text, "\"%s\":\"%s\"", tag->key, tag->value); /* always fits */
    return !is_plain(tag->key) || !is_plain(tag->value) ||
           memmem(document.data, document.size, text, (size_t)size) != NULL;
}

/* Most documents of other jobs need no parsing, which takes longer than reading them. */
static bool may_match(const struct job_filter *filter, struct bytes document, bool is_named)
{
    for (uint32_t i = 0; i < filter->tag_count; i++)
        if (!may_have_tag(document, &filter->tags[i]))
            return false;
    return is_named || !is_plain(filter->words) || text_holds(json_member_text(document, "description"), filter->words);
}

/* Only what the filters read: a page can look at SCAN_ROWS_MAX jobs. */
static enum status parse_filtered(struct bytes document, cJSON **ret, struct error *err)
{
    static const char *const filtered[] = {"name", "watched", "tags", "description", NULL};
    struct buffer text;
    buffer_init(&text, JOB_TEXT_MAX);
    buffer_append_char(&text, '{');
    json_append_chosen(document, filtered, &text);
    buffer_append_char(&text, '}');
    enum status status = text.failed == STATUS_OK ? json_parse(text.data, text.size, ret, err)
                                                  : error_set(err, text.failed, "out of memory");
    buffer_deinit(&text);
    return status;
}

/* Checks cheap filters first; only tags and descriptions need a parsed document. */
enum status job_filter_matches(const struct job_filter *filter, const struct job_row *row, bool *ret, struct error *err)
{
    struct bytes name = document_name(row->document);
    bool named = filter->words[0] == '\0' || text_holds(name, filter->words);
    cJSON *document = NULL;
    *ret = false;
    if (job_is_hidden(row->document) || (filter->has_enabled && filter->enabled != row->enabled) ||
        (filter->has_watched && filter->watched != document_is_watched(row->document)) ||
        !job_filter_has_prefix(filter, name) ||
        (filter->executor[0] != '\0' && !equals(document_executor(row->document), filter->executor)))
        return STATUS_OK;
    if (!named && filter->command_words[0] != '\0')
        named = command_matches(filter, row->document);
    if (named && filter->tag_count == 0 && scope_sees_all(&filter->scope)) {
        *ret = true;
        return STATUS_OK;
    }
    if (!may_match(filter, row->document, named))
        return STATUS_OK;
    enum status status = parse_filtered(row->document, &document, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored job");
    *ret = scope_has_document(&filter->scope, document) && tags_match(filter, document) &&
           (named || words_match(filter, document));
    cJSON_Delete(document);
    return STATUS_OK;
}

enum status job_filter_matches_run(const struct job_filter *filter, struct state_view *view, uint64_t serial, bool *ret,
                                   struct error *err)
{
    char node[NODE_TEXT_SIZE];
    struct job_marks marks;
    *ret = true;
    if (filter->source[0] != '\0') {
        struct job_spec spec;
        struct source_row row;
        TRY(state_get_spec(view, serial, &spec, err));
        TRY(row_get_or_zeros(view, KEY(&sources_table, MANAGED_JOB, spec.name), &row, err));
        *ret = strcmp(row.source, filter->source) == 0;
    }
    if (!*ret || (filter->statuses == 0 && filter->node[0] == '\0'))
        return STATUS_OK;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CORRUPT, "a job has no marks");
    *ret = status == STATUS_OK && (filter->statuses == 0 || (filter->statuses >> marks.last_status & 1) != 0);
    if (!*ret || filter->node[0] == '\0')
        return status;
    status = last_run_node(view, &marks, node, err);
    *ret = strcmp(node, filter->node) == 0;
    return status;
}
