#include "progress.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_context.h>

size_t progress_find(const struct progress *progress, enum part_state state, size_t from)
{
    while (from < progress->count && progress->parts[from] != state) {
        from++;
    }
    return from;
}

bool progress_has(const struct progress *progress, enum part_state state)
{
    return progress_find(progress, state, 0) < progress->count;
}

/* ---- Reading ---- */

static bool skip(const char **at, const char *text)
{
    bool is_there = strncmp(*at, text, strlen(text)) == 0;

    *at += is_there ? strlen(text) : 0;
    return is_there;
}

/* 0: there is no number. */
static size_t read_number(const char **at)
{
    size_t digits = strspn(*at, "0123456789"), number = digits > 0 && digits < 9 ? (size_t)atoi(*at) : 0;

    *at += digits;
    return number;
}

/* "1-50,52" or "none". */
static bool read_parts(struct progress *progress, enum part_state state, const char **at)
{
    if (skip(at, "none")) {
        return true;
    }
    do {
        size_t first = read_number(at), last = skip(at, "-") ? read_number(at) : first;
        if (first == 0 || last < first || last > progress->count) {
            return false;
        }
        memset(progress->parts + first - 1, (int)state, last - first + 1);
    } while (skip(at, ","));
    return true;
}

static bool is_of_same_list(const struct progress *progress, const char **at)
{
    const size_t list = skip(at, "; list ") ? read_number(at) : 0;

    return list == progress->list;
}

static bool read_progress(struct progress *progress, const char *at)
{
    return skip(&at, PLUGIN_PROGRESS_PREFIX "delivered ") && read_parts(progress, PART_DELIVERED, &at) &&
           skip(&at, " of ") && read_number(&at) == progress->count &&
           (!skip(&at, "; refused ") || read_parts(progress, PART_REFUSED, &at)) && is_of_same_list(progress, &at) &&
           skip(&at, "]");
}

void progress_of_run_init(struct progress *progress, const struct chronos_run *run, size_t count)
{
    progress_of_list_init(progress, run, count, 0);
}

void progress_of_list_init(struct progress *progress, const struct chronos_run *run, size_t count, size_t list)
{
    const char *earlier = plugin_context_get(run, "progress");

    *progress = (struct progress){.count = count, .list = list};
    if (earlier != NULL && !read_progress(progress, earlier)) { /* of another version: better twice than never */
        *progress = (struct progress){.count = count, .list = list};
    }
    if (progress_has(progress, PART_OPEN)) {
        return;
    }

    /* The receiver may accept from this node what it has refused from another. */
    for (size_t i = 0; (i = progress_find(progress, PART_REFUSED, i)) < count; i++) {
        progress->parts[i] = PART_OPEN;
    }
    if (!progress_has(progress, PART_OPEN)) { /* the node stopped just when the last part was answered */
        progress->parts[count - 1] = PART_OPEN;
    }
}

/* ---- Writing ---- */

static void append(char out[PROGRESS_MESSAGE_SIZE], const char *text)
{
    size_t size = strlen(out);

    (void)snprintf(out + size, PROGRESS_MESSAGE_SIZE - size, "%s", text);
}

static void append_number(char out[PROGRESS_MESSAGE_SIZE], const char *before, size_t number)
{
    char digits[24];

    (void)snprintf(digits, sizeof(digits), "%zu", number);
    append(out, before);
    append(out, digits);
}

static void append_parts(char out[PROGRESS_MESSAGE_SIZE], const struct progress *progress, enum part_state state)
{
    size_t first, end = 0;

    while ((first = progress_find(progress, state, end)) < progress->count) {
        append_number(out, end > 0 ? "," : "", first + 1);
        for (end = first + 1; end < progress->count && progress->parts[end] == state; end++) {
        }
        if (end > first + 1) {
            append_number(out, "-", end);
        }
    }
    append(out, end > 0 ? "" : "none");
}

void progress_report(const struct progress *progress, struct chronos_result *result, char out[PROGRESS_MESSAGE_SIZE])
{
    if (result->outcome == CHRONOS_OUTCOME_SUCCESS ||
        (!progress_has(progress, PART_DELIVERED) && !progress_has(progress, PART_REFUSED))) {
        return;
    }
    if (!progress_has(progress, PART_OPEN)) {
        result->retry = CHRONOS_RETRY_NO;
    }
    if (progress->count == 1) {
        return;
    }
    out[0] = '\0';
    append(out, PLUGIN_PROGRESS_PREFIX "delivered ");
    append_parts(out, progress, PART_DELIVERED);
    append_number(out, " of ", progress->count);
    if (progress_has(progress, PART_REFUSED)) {
        append(out, "; refused ");
        append_parts(out, progress, PART_REFUSED);
    }
    if (progress->list != 0) {
        append_number(out, "; list ", progress->list);
    }
    append(out, "] ");
    append(out, result->message != NULL ? result->message : "");
    result->message = out;
}
