/* Finds the hosts that a command line names. */
#include "ctl/commands/host/host.h"

#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/text.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/hosts/match.h"
#include "ctl/commands/selection.h"

enum { QUERY_PATTERNS_MAX = 16 }; /* with more, chronosctl filters the list itself */

int host_patterns(const char *const *words, size_t count, cJSON **ret)
{
    struct error err;
    cJSON *patterns = cJSON_CreateArray();
    if (patterns == NULL)
        return complain_no_memory();
    for (size_t i = 0; i < count; i++) {
        if (name_ranges_expand(words[i], patterns, &err) == STATUS_OK)
            continue;
        cJSON_Delete(patterns);
        return complain_usage("%s", err.message);
    }
    *ret = patterns;
    return EXIT_CODE_OK;
}

bool host_is_pattern(const char *text)
{
    return strpbrk(text, "*?!") != NULL;
}

void host_query_patterns(struct buffer *path, const cJSON *patterns)
{
    const cJSON *pattern;
    struct buffer text;
    buffer_init(&text, PATH_BYTES_MAX);
    cJSON_ArrayForEach(pattern, patterns)
        buffer_appendf(&text, "%s%s", text.size > 0 ? "," : "", pattern->valuestring);
    if (text.failed != STATUS_OK)
        path->failed = text.failed;
    else if (text.size > 0)
        query_append(path, "name", text.data);
    buffer_deinit(&text);
}

/* As host_patterns_match. */
static bool matches_list(const void *arg, const cJSON *host)
{
    const char *name = json_get_text(host, "name");
    const cJSON *patterns = arg, *pattern;
    bool is_included = false, only_excludes = true;
    cJSON_ArrayForEach(pattern, patterns) {
        const bool excludes = host_pattern_excludes(pattern->valuestring);
        const bool matches = host_pattern_matches(pattern->valuestring, name);
        if (excludes && matches)
            return false;
        is_included |= matches;
        only_excludes &= excludes;
    }
    return is_included || only_excludes;
}

static int list_matching(struct invocation *invocation, const cJSON *patterns, bool is_filtered, int64_t limit,
                         struct row_list *hosts)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool is_long = cJSON_GetArraySize(patterns) > QUERY_PATTERNS_MAX;
    struct buffer path;
    api_path(&path, "hosts", NULL, NULL);
    if (!is_long)
        host_query_patterns(&path, patterns);
    selection_query(arguments, "status", "status", &path);
    if (arguments_has(arguments, "joined-with"))
        query_append(&path, "token", arguments_text(arguments, "joined-with"));
    int code = is_filtered ? append_tag_filters(invocation, &path) : EXIT_CODE_OK;
    if (code == EXIT_CODE_OK && path.failed != STATUS_OK)
        code = complain_usage("the filters are too long");
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, is_long ? 0 : limit, hosts);
    if (code == EXIT_CODE_OK && is_long)
        code = row_list_keep(hosts, "name", matches_list, patterns, limit);
    buffer_deinit(&path);
    return code;
}

int host_list(struct invocation *invocation, bool is_filtered, int64_t limit, struct row_list *hosts)
{
    cJSON *patterns = NULL;
    int code = host_patterns(invocation->arguments.operands, invocation->arguments.operand_count, &patterns);
    if (code == EXIT_CODE_OK)
        code = list_matching(invocation, patterns, is_filtered, limit, hosts);
    cJSON_Delete(patterns);
    return code;
}

/* The server suggests a name when it is asked for that one host. NULL: it has not answered so. */
static cJSON *ask_for_refusal(struct invocation *invocation, const char *name)
{
    struct buffer path;
    struct response response;
    struct error ignored; /* then there is no suggestion */
    cJSON *refusal = NULL;
    api_path(&path, "hosts", name, NULL);
    if (!client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored)) {
        if (response.status != 404 || json_parse(response.body.data, response.body.size, &refusal, &ignored))
            refusal = NULL;
        response_deinit(&response);
    }
    buffer_deinit(&path);
    return refusal;
}

int host_complain_of_pattern(struct invocation *invocation, const char *pattern)
{
    const char *name = pattern + host_pattern_excludes(pattern);
    cJSON *refusal = host_name_is_valid(name) ? ask_for_refusal(invocation, name) : NULL;
    const char *similar = json_get_string(refusal, "suggestion");
    if (similar != NULL)
        complain(NULL, "no host matches \"%s\"; did you mean \"%s\"?", pattern, similar);
    else
        complain(NULL, "no host matches \"%s\"; chronosctl host list shows all", pattern);
    cJSON_Delete(refusal);
    return EXIT_CODE_NOT_FOUND;
}

/* A mistyped exclusion would leave out nothing. */
static int check_exclusion(struct invocation *invocation, const char *pattern)
{
    struct buffer path;
    cJSON *answer = NULL;
    api_path(&path, "hosts", NULL, NULL);
    query_append(&path, "name", pattern + 1);
    int code = path.failed != STATUS_OK ? complain_no_memory() : rest_list(invocation, path.data, "hosts", 1, &answer);
    if (code == EXIT_CODE_OK && cJSON_GetArraySize(json_get(answer, "hosts")) == 0)
        code = host_complain_of_pattern(invocation, pattern);
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

static int check_each_matches(struct invocation *invocation, const cJSON *patterns, const cJSON *rows, bool has_filter)
{
    const cJSON *pattern;
    if (has_filter && rows->child == NULL) {
        complain(NULL, "no host matches the names and the filters; chronosctl host list shows all");
        return EXIT_CODE_NOT_FOUND;
    }
    cJSON_ArrayForEach(pattern, patterns) {
        const cJSON *row = rows->child;
        while (row != NULL && (json_get_string(row, "name") == NULL ||
                               !host_pattern_matches(pattern->valuestring, json_get_string(row, "name"))))
            row = row->next;
        if (row == NULL && !has_filter && !(host_pattern_excludes(pattern->valuestring) && rows->child != NULL))
            return host_complain_of_pattern(invocation, pattern->valuestring);
    }
    return EXIT_CODE_OK;
}

static int take_names(const cJSON *rows, cJSON **ret)
{
    const cJSON *row;
    cJSON *names = cJSON_CreateArray();
    cJSON_ArrayForEach(row, rows) {
        if (cJSON_AddItemToArray(names, cJSON_CreateString(json_get_string(row, "name"))))
            continue;
        cJSON_Delete(names);
        return complain_no_memory();
    }
    *ret = names;
    return EXIT_CODE_OK;
}

int host_select(struct invocation *invocation, bool is_filtered, cJSON **ret, bool *ret_is_exact)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool has_filter = is_filtered && (arguments_has(arguments, "tag") || arguments_has(arguments, "status") ||
                                            arguments_has(arguments, "joined-with"));
    cJSON *patterns = NULL, *answer = NULL;
    const cJSON *pattern;
    bool is_exact = true;
    int code = host_patterns(arguments->operands, arguments->operand_count, &patterns);
    auto_row_list struct row_list hosts = {.member = "hosts"};
    if (code == EXIT_CODE_OK)
        code = list_matching(invocation, patterns, is_filtered, 0, &hosts);
    if (code == EXIT_CODE_OK)
        code = row_list_to_json(&hosts, &answer);
    const cJSON *rows = json_get(answer, "hosts");
    if (code == EXIT_CODE_OK)
        code = check_each_matches(invocation, patterns, rows, has_filter);
    cJSON_ArrayForEach(pattern, patterns)
        if (code == EXIT_CODE_OK && host_pattern_excludes(pattern->valuestring))
            code = check_exclusion(invocation, pattern->valuestring);
    if (code == EXIT_CODE_OK)
        code = take_names(rows, ret);
    cJSON_ArrayForEach(pattern, patterns)
        is_exact = is_exact && !host_is_pattern(pattern->valuestring);
    if (ret_is_exact != NULL)
        *ret_is_exact = is_exact;
    cJSON_Delete(answer);
    cJSON_Delete(patterns);
    return code;
}

int host_call(struct invocation *invocation, const char *method, const char *collection, const char *name,
              const char *tail, const cJSON *body, cJSON **ret)
{
    struct buffer path;
    struct response response;
    cJSON *answer = NULL;
    api_path(&path, collection, name, tail);
    const struct request request = {.method = method,
                                    .path = path.data,
                                    .once = strcmp(method, "POST") == 0,
                                    .repeatable = strcmp(method, "PATCH") == 0};
    int code;
    if (path.failed != STATUS_OK || (name != NULL && name[0] == '\0'))
        code = complain_usage("\"%.40s\" is not a name", name);
    else if (body != NULL)
        code = send_job(invocation, NULL, &request, body, &answer, NULL);
    else if (ret != NULL)
        code = rest_json(invocation, NULL, &request, &answer, NULL);
    else if ((code = rest_call(invocation, NULL, &request, &response)) == EXIT_CODE_OK)
        response_deinit(&response);
    buffer_deinit(&path);
    if (code == EXIT_CODE_OK && ret != NULL)
        *ret = answer;
    else
        cJSON_Delete(answer);
    return code;
}

void host_append_names(struct invocation *invocation, const cJSON *rows, const char *name)
{
    const cJSON *row;
    cJSON_ArrayForEach(row, rows) {
        const char *text = cJSON_IsString(row) ? row->valuestring : json_get_string(row, name);
        if (text == NULL)
            continue;
        text_append_safe(&invocation->out, text, strlen(text), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}
