/* Takes the words from the response. Only an overview has them; for other responses, the node's own function supplies
 * them. */
#include "ctl/terminal/result.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/words/result.h"

static void append_words(const cJSON *run, bool has_label, struct buffer *out)
{
    const char *supplied = json_get_string(json_get(run, RESULT_DESCRIPTION), has_label ? "text" : "detail");
    if (supplied != NULL) {
        buffer_append_string(out, supplied);
        return;
    }

    struct result_words words;
    result_describe(run, &words);
    buffer_append_string(out, has_label ? words.text : words.detail);
}

const char *result_label(const cJSON *run)
{
    const char *supplied = json_get_string(json_get(run, RESULT_DESCRIPTION), "label");
    if (supplied != NULL)
        return supplied;

    struct result_words words;
    result_describe(run, &words);
    return words.label;
}

void result_append_text(const cJSON *run, struct buffer *out)
{
    append_words(run, true, out);
}

void result_append_wait(const char *reason, struct buffer *out)
{
    if (strcmp(reason, "no_node") == 0) {
        buffer_append_string(out, " for a node that can run the job");
        return;
    }

    auto_json cJSON *run = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(run, "status", "pending"); /* without memory, less is shown */
    (void)cJSON_AddStringToObject(run, "reason", reason);

    struct result_words words;
    result_describe(run, &words);
    buffer_append_string(out, words.text + strlen(words.label));
}

void result_append_detail(const cJSON *run, struct buffer *out)
{
    /* A detail such as "for approval" needs its label, because the status does not read "waits". */
    const bool is_open = json_has_string(run, "status", "pending") || json_has_string(run, "status", "running");
    append_words(run, is_open, out);
}
