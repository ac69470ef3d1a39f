#include "ctl/commands/problem/causes.h"

#include <ctype.h>
#include <string.h>

#include "ctl/terminal/output.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { CAUSE_TEXT_MAX = 1 << 20 };

/* The size of the match at the beginning of the text, or 0. "#" stands for a number. */
static size_t match_size(const char *text, const char *pattern)
{
    const char *at = text;
    for (; *pattern != '\0'; pattern++) {
        const size_t size = *pattern == '#' ? strspn(at, "0123456789") : *at == *pattern;
        if (size == 0)
            return 0;
        at += size;
    }
    return (size_t)(at - text);
}

/* Leaves out what differs between two runs of one outage. */
static void append_lasting(const char *text, struct buffer *out)
{
    static const char *const passing[] = {" # times in a row", " after # ms", "#-#-#", "#:#:#.#",
                                          "#:#:#,#",           "#:#:#",       "[#]"};
    while (*text != '\0') {
        size_t size = 0;
        for (size_t i = 0; i < sizeof passing / sizeof *passing && size == 0; i++)
            size = match_size(text, passing[i]);
        if (size == 0)
            buffer_append_char(out, *text++);
        text += size;
    }
}

/* The error, and the error line of the output. A timeout or a response has none, so its last line counts. */
static void write_key(const cJSON *problem, struct buffer *out)
{
    const char *output = json_get_string(problem, "last_error");
    if (output == NULL)
        output = json_get_text(problem, "output");
    size_t end = strlen(output);
    while (end > 0 && isspace((unsigned char)output[end - 1]))
        end--;
    size_t begin = end;
    while (begin > 0 && output[begin - 1] != '\n')
        begin--;

    auto_buffer struct buffer line = {.limit = CAUSE_TEXT_MAX};
    output_append(&line, output + begin, end - begin, false);
    append_lasting(json_get_text(problem, "cause"), out);
    buffer_append_char(out, '\n');
    if (line.size > 0)
        append_lasting(line.data, out);
}

cJSON *problems_by_cause(const cJSON *problems)
{
    auto_json cJSON *groups = cJSON_CreateObject();
    cJSON *problem;
    cJSON_ArrayForEach(problem, problems) {
        auto_buffer struct buffer key = {.limit = CAUSE_TEXT_MAX};
        write_key(problem, &key);
        if (key.failed != STATUS_OK)
            return NULL;

        const bool is_of_job = json_get_string(problem, "job_name") != NULL;
        cJSON *group = is_of_job ? json_get(groups, key.data) : NULL;
        if (group == NULL)
            group = cJSON_AddArrayToObject(groups, is_of_job ? key.data : "");
        if (!cJSON_AddItemReferenceToArray(group, problem))
            return NULL;
    }

    cJSON *result = groups;
    groups = NULL;
    return result;
}
