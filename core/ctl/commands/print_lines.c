/* run output --timestamps: each line with the time when the node received it. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/output.h"
#include "lib/base/json_get.h"

enum { TIME_WIDTH = 24 /* 2026-10-12T02:30:00.125Z */ };

static void append_number(struct buffer *path, const char *name, int64_t value)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, value);
    query_append(path, name, number);
}

static void print_line(struct invocation *invocation, const cJSON *line)
{
    const char *at = json_get_string(line, "at"), *text = json_get_string(line, "text");
    buffer_appendf(&invocation->out, "%-*s  ", TIME_WIDTH, at != NULL ? at : "-");
    if (text != NULL && invocation->out_is_terminal)
        output_append(&invocation->out, text, strlen(text), invocation->colour && invocation->format == FORMAT_TABLE);
    else if (text != NULL)
        buffer_append_string(&invocation->out, text);
    buffer_append_char(&invocation->out, '\n');
}

/* *ret_count: the lines that were printed. */
static int print_some(struct invocation *invocation, const char *execution, int64_t attempt, int64_t after,
                      int64_t *ret_count, bool *ret_complete)
{
    struct buffer path;
    cJSON *answer;
    const cJSON *line;
    api_path(&path, "executions", execution, "/output");
    query_append(&path, "format", "lines");
    append_number(&path, "after", after);
    append_host_filter(invocation, &path);
    if (attempt > 0)
        append_number(&path, "attempt", attempt);
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    *ret_count = 0;
    *ret_complete = json_has_true(answer, "complete");
    cJSON_ArrayForEach(line, json_get(answer, "lines")) {
        print_line(invocation, line);
        (*ret_count)++;
    }
    cJSON_Delete(answer);
    return invocation_print(invocation);
}

int print_output_lines(struct invocation *invocation, const char *execution, int64_t attempt)
{
    int64_t after = 0, count = 1;
    bool complete = false;
    int code = EXIT_CODE_OK;
    while (code == EXIT_CODE_OK && !complete && count > 0) {
        code = print_some(invocation, execution, attempt, after, &count, &complete);
        after += count;
    }
    if (code == EXIT_CODE_OK && !complete)
        complain(NULL, "the output is incomplete: the run is still running, or its output exceeds 4 MiB");
    return code;
}
