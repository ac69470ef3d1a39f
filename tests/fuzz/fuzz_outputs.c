/* Outputs from a file, the archive of a container, and the answer of a webhook. What is taken from an answer is the
 * value that the pointer names. */
#include <string.h>

#include "check.h"
#include "executor_container/archive.h"
#include "executor_http/answer_outputs.h"
#include "executor_http/assertions.h"

static const struct chronos_kv declared[] = {{{"a", 1}, {"", 0}}, {{"b", 1}, {"/b/1/c", 6}}};
static const struct chronos_run run = {.struct_size = sizeof run, .outputs = declared, .n_outputs = 2};

static void check_answer(struct run_outputs *outputs, const char *text, size_t size)
{
    char why[300];
    if (!answer_outputs_take(outputs, text, size, why, sizeof why) || outputs->items[1].size == CHRONOS_OUTPUTS_MAX)
        return;
    cJSON *document = cJSON_Parse(text);
    const cJSON *wanted = pointer_child(pointer_child(pointer_child(document, "b"), "1"), "c");
    cJSON *taken = cJSON_ParseWithLength(outputs->items[1].value, outputs->items[1].size);
    CHECK(cJSON_IsString(wanted) ? strlen(wanted->valuestring) == outputs->items[1].size
                                 : taken != NULL && taken->type == wanted->type);
    cJSON_Delete(taken);
    cJSON_Delete(document);
}

/* In a file without blocks, the first line that begins with "a=" has the value. */
static void check_plain_line(const struct run_outputs *outputs, const char *text, size_t size)
{
    const char *line = size >= 2 && memcmp(text, "a=", 2) == 0 ? text : NULL, *found = memmem(text, size, "\na=", 3);
    line = line != NULL ? line : found != NULL ? found + 1 : NULL;
    if (line == NULL || memmem(text, size, "<<", 2) != NULL || outputs->items[0].size == CHRONOS_OUTPUTS_MAX)
        return;
    const char *value = line + 2, *end = memchr(value, '\n', (size_t)(text + size - value));
    end = end != NULL ? end : text + size;
    end -= end > value && end[-1] == '\r';
    CHECK(outputs->items[0].value != NULL && outputs->items[0].size == (size_t)(end - value));
    CHECK(memcmp(outputs->items[0].value, value, outputs->items[0].size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run_outputs outputs;
    char *text = calloc(1, size + 1), problem[OUTPUTS_PROBLEM_SIZE];
    const char *file;
    size_t file_size;
    CHECK(text != NULL && run_outputs_init(&outputs, &run));
    if (size > 0)
        memcpy(text, data, size);
    if (run_outputs_read(&outputs, text, size, problem))
        check_plain_line(&outputs, text, size);
    else
        CHECK(strstr(problem, OUTPUTS_VARIABLE) != NULL && strchr(problem, '\n') == NULL);
    CHECK(outputs.warning == NULL || (strncmp(outputs.warning, "line ", 5) == 0 && strlen(outputs.warning) < 512));
    CHECK(outputs.items[0].value == NULL || memmem(text, size, outputs.items[0].value, outputs.items[0].size) != NULL);
    if (archive_read(text, size, &file, &file_size))
        CHECK(file >= text && file_size <= size - (size_t)(file - text));
    check_answer(&outputs, text, size);
    run_outputs_deinit(&outputs);
    free(text);
    return 0;
}
