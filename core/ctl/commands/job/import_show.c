/* Output of job import. Errors are reported where they occur. */
#include <string.h>

#include "ctl/commands/job/import.h"
#include "ctl/commands/job/secret_urls.h"
#include "model/files/yaml_to_json.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

static const char *const fate_words[] = {
    [FATE_NOT_DONE] = "not done", [FATE_CREATE] = "created",      [FATE_REPLACE] = "replaced",
    [FATE_SKIP] = "skipped",      [FATE_UNCHANGED] = "unchanged", [FATE_FAIL] = "failed",
};
static const char *const would_words[] = {
    [FATE_NOT_DONE] = "not done",     [FATE_CREATE] = "would be created", [FATE_REPLACE] = "would be replaced",
    [FATE_SKIP] = "would be skipped", [FATE_UNCHANGED] = "unchanged",     [FATE_FAIL] = "failed",
};

static const char *import_fate_word(enum import_fate fate, bool would)
{
    return would ? would_words[fate] : fate_words[fate];
}

static bool gets_ping_url(const struct import_item *item)
{
    return item->gets_ping_url && (item->fate == FATE_CREATE || item->fate == FATE_REPLACE);
}

static void append_ping_url(struct invocation *invocation, const char *name, const struct import_item *item)
{
    struct buffer *out = &invocation->out, url;
    if (!gets_ping_url(item))
        return;
    buffer_appendf(out, ", with a new %s URL", item->has_hook ? "hook" : "ping");
    if (item->new_ping_url == NULL)
        return;
    buffer_append_string(out, ": ");
    buffer_init(&url, CELL_TEXT_MAX);
    if (item->has_hook || arguments_has(&invocation->arguments, "source"))
        secret_url_append(invocation, name, item->new_ping_url, SHOWS_NO_URL, &url);
    else
        buffer_append_string(&url, item->new_ping_url); /* as released versions print it, without the server */
    text_append_safe(out, url.data, url.size, TEXT_ONE_LINE);
    buffer_deinit(&url);
}

static void append_item(struct import *import, size_t at)
{
    struct buffer *out = &import->invocation->out;
    const struct manifest_item *job = &import->manifest.items[at];
    const char *name = json_get_string(job->json, "name");
    enum import_fate fate = import->items[at].fate;
    if (fate == FATE_FAIL || fate == FATE_NOT_DONE)
        return;
    if (import->invocation->format == FORMAT_NAME) {
        if (fate == FATE_CREATE || fate == FATE_REPLACE)
            text_append_safe(out, name, strlen(name), TEXT_ONE_LINE);
        else
            return;
    } else {
        text_append_safe(out, job->label, strlen(job->label), TEXT_ONE_LINE);
        buffer_appendf(out, ": %s", import_fate_word(fate, import->would));
        append_ping_url(import->invocation, name, &import->items[at]);
    }
    buffer_append_char(out, '\n');
}

static bool is_text(const struct import *import)
{
    return import->invocation->format == FORMAT_TABLE || import->invocation->format == FORMAT_NAME;
}

static void count_fates(const struct import *import, size_t counts[FATE_COUNT])
{
    memset(counts, 0, FATE_COUNT * sizeof *counts);
    for (size_t i = 0; i < import->manifest.count; i++)
        counts[import->items[i].fate]++;
}

/* --- JSON and YAML --- */

static bool add_row(cJSON *rows, const struct import *import, size_t at)
{
    const struct manifest_item *job = &import->manifest.items[at];
    cJSON *row = cJSON_CreateObject();
    const char *url = gets_ping_url(&import->items[at]) ? import->items[at].new_ping_url : NULL;
    uint32_t line = yaml_line_of(job->json);
    bool done =
        row != NULL && cJSON_AddStringToObject(row, "name", json_get_string(job->json, "name")) != NULL &&
        cJSON_AddStringToObject(row, "file", job->file) != NULL &&
        (line > 0 ? cJSON_AddNumberToObject(row, "line", line) : cJSON_AddNullToObject(row, "line")) != NULL &&
        cJSON_AddStringToObject(row, "result", import_fate_word(import->items[at].fate, import->would)) != NULL &&
        (url == NULL ||
         cJSON_AddStringToObject(row, import->items[at].has_hook ? "hook_url" : "ping_url", url) != NULL) &&
        cJSON_AddItemToArray(rows, row);
    if (done)
        secret_urls_prepare(import->invocation, row, SHOWS_PING_URL);
    else
        cJSON_Delete(row);
    return done;
}

/* The list of the rows of this kind; NULL: out of memory. */
static cJSON *rows_of(cJSON *answer, enum kind kind)
{
    cJSON *rows = json_get(answer, kinds[kind].list);
    return rows != NULL ? rows : cJSON_AddArrayToObject(answer, kinds[kind].list);
}

static int show_document(struct import *import)
{
    size_t counts[FATE_COUNT];
    cJSON *answer = cJSON_CreateObject();
    bool done = answer != NULL && rows_of(answer, KIND_JOB) != NULL;
    for (size_t i = 0; i < import->manifest.count && done; i++) {
        cJSON *rows = rows_of(answer, import->manifest.items[i].kind);
        done = rows != NULL && add_row(rows, import, i);
    }
    count_fates(import, counts);
    if (done && import->left_out != NULL)
        done = cJSON_AddItemReferenceToObject(answer, "left_out", import->left_out);
    done = done && cJSON_AddBoolToObject(answer, "imported", !import->would) != NULL;
    for (int fate = FATE_NOT_DONE; fate < FATE_COUNT && done; fate++)
        done = cJSON_AddNumberToObject(answer, fate == FATE_NOT_DONE ? "not_done" : import_fate_word(fate, false),
                                       (double)counts[fate]) != NULL;
    int code = EXIT_CODE_REFUSED;
    if (done)
        code = invocation_show(import->invocation, answer);
    else
        (void)complain_no_memory();
    cJSON_Delete(answer);
    return code;
}

/* --- text --- */

/* Writes "1 calendar, 3 jobs". */
static void append_kinds(const struct import *import, struct buffer *out)
{
    size_t counts[KIND_IN_FILES] = {0};
    const char *between = "";
    for (size_t i = 0; i < import->manifest.count; i++)
        counts[import->manifest.items[i].kind]++;
    for (int kind = 0; kind < KIND_IN_FILES; kind++) {
        if (counts[kind] == 0)
            continue;
        buffer_appendf(out, "%s%zu %s", between, counts[kind], counts[kind] == 1 ? kinds[kind].noun : kinds[kind].list);
        between = ", ";
    }
}

/* Writes "3 jobs: 2 created, 1 skipped". */
static void append_sum(const struct import *import, const size_t counts[FATE_COUNT], bool would, struct buffer *out)
{
    const char *between = ": ";
    append_kinds(import, out);
    for (int fate = FATE_CREATE; fate <= FATE_COUNT; fate++) { /* failures come last */
        enum import_fate at = (enum import_fate)(fate % FATE_COUNT);
        if (counts[at] == 0)
            continue;
        buffer_appendf(out, "%s%zu %s", between, counts[at], import_fate_word(at, would));
        between = ", ";
    }
    buffer_append_char(out, '\n');
}

static void tell_of_urls(const struct import *import, bool of_hooks)
{
    size_t count = 0;
    for (size_t i = 0; i < import->manifest.count; i++)
        count += gets_ping_url(&import->items[i]) && import->items[i].has_hook == of_hooks;
    if (count > 0)
        complain(NULL, "%zu job%s %s a new %s URL; give it to each sender of %s", count, count == 1 ? "" : "s",
                 import->would ? "would get" : "got", of_hooks ? "hook" : "ping", of_hooks ? "events" : "pings");
}

int import_show(struct import *import)
{
    size_t counts[FATE_COUNT], count = import->manifest.count;
    bool mixed = count > 0 && import->manifest.items[0].kind != KIND_JOB; /* jobs come last */
    bool dry_run = arguments_switch(&import->invocation->arguments, "dry-run", false);
    count_fates(import, counts);
    if (import->would && !dry_run && counts[FATE_FAIL] > 0)
        complain(NULL, "nothing was imported, because the check failed for %zu of %zu %s", counts[FATE_FAIL], count,
                 mixed ? "items" : "jobs");
    if (dry_run || !import->would) {
        tell_of_urls(import, false);
        tell_of_urls(import, true);
    }
    if (!is_text(import))
        return show_document(import);
    for (size_t i = 0; i < import->manifest.count && (dry_run || !import->would); i++)
        append_item(import, i);
    if (import->invocation->format == FORMAT_TABLE && count > 0 && (dry_run || !import->would))
        append_sum(import, counts, import->would, &import->invocation->out);
    return EXIT_CODE_OK;
}
