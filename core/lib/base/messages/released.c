/* Patterns for the sentences of released versions. */
#include "lib/base/messages/released.h"

#include <stdio.h>
#include <string.h>

struct pattern {
    const char *words;
    const char *code;
};

/* The list ends with a row without words. */
static const char *find_code(const struct pattern *patterns, const char *text)
{
    for (; patterns->words != NULL; patterns++)
        if (strstr(text, patterns->words) != NULL)
            return patterns->code;
    return "";
}

const char *released_run_warning_kind(const char *text)
{
    static const struct pattern patterns[] = {
        {"the shell did not find a command, but continued", "missing_command"},
        {"the shell could not use a file or directory, but continued", "unusable_file"},
        {"Python printed a traceback, but the exit code was 0", "traceback"},
        {"a program needs a terminal, which a job does not have", "needs_terminal"},
        {"a relative path was not found; if it depends on the job's directory", "relative_path"},
        {"", "executor"},
        {NULL, NULL},
    };
    return find_code(patterns, text);
}

/* The text after `front`, or NULL if the text begins differently. */
static const char *after(const char *text, const char *front)
{
    const size_t size = strlen(front);
    return strncmp(text, front, size) == 0 ? text + size : NULL;
}

size_t released_query_phrase(const char *text, struct bytes *ret_parameter)
{
    const char *name = after(text, "query parameter ");
    if (name == NULL)
        return 0;

    *ret_parameter = (struct bytes){name, strspn(name, "abcdefghijklmnopqrstuvwxyz_")};
    return (size_t)(name - text) + ret_parameter->size;
}

/* "; GET /api/v1/jobs lists them" becomes "; chronosctl job list shows all". */
static size_t list_phrase(const char *text, struct buffer *out)
{
    const char *plural = after(text, "; GET /api/v1/");
    if (plural == NULL)
        return 0;

    const size_t size = strspn(plural, "abcdefghijklmnopqrstuvwxyz");
    const char *end = after(plural + size, " lists them");
    if (size == 0 || end == NULL)
        return 0;

    buffer_appendf(out, "; chronosctl %.*s list shows all", (int)size - 1, plural);
    return (size_t)(end - text);
}

size_t released_advice_phrase(const char *text, struct buffer *out)
{
    static const struct {
        const char *for_api, *for_ctl;
    } phrases[] = {
        {" (a + is written %2B)", ""},
        {"; meanwhile, the execution itself shows", "; chronosctl run get shows"},
        {"send the header \"Authorization: Bearer <token>\"",
         "name a file that holds it with --token-file, or put it into the variable CHRONOS_TOKEN"},
    };

    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++) {
        if (after(text, phrases[i].for_api) == NULL)
            continue;
        buffer_append_string(out, phrases[i].for_ctl);
        return strlen(phrases[i].for_api);
    }
    return list_phrase(text, out);
}

struct bytes released_summary_place(const char *sentence)
{
    const char *place = after(sentence, "runs ");
    if (place == NULL)
        place = sentence;

    const char *zone = strstr(place, "; its time zone is ");
    return (struct bytes){place, zone != NULL ? (size_t)(zone - place) : strlen(place)};
}

char *released_find_late_step(char *text)
{
    return strstr(text, ", and a step ");
}

bool released_blames_lost_run(const char *text)
{
    return strstr(text, " was lost") != NULL;
}

struct bytes released_find_failed_hosts(const char *text)
{
    for (; *text != '\0'; text++) {
        int size = 0;
        (void)sscanf(text, "%*[0-9] of %*[0-9] hos%*[ts] failed: %n", &size);
        if (size > 0)
            return (struct bytes){text, (size_t)size};
    }
    return (struct bytes){text, 0};
}

size_t released_host_size(const char *error)
{
    return strcspn(error, ":");
}

const char *released_after_host(const char *error, const char *host)
{
    const char *colon = host != NULL ? after(error, host) : strstr(error, ": ");
    const char *text = colon != NULL ? after(colon, ": ") : NULL;
    return text != NULL ? text : error;
}

bool released_introduces_error(const char *word)
{
    return after(word, "failed:") != NULL;
}

const char *released_after_preposition(const char *text)
{
    return after(text, "at ");
}

char *released_find_strict_note(char *output)
{
    return strstr(output, "\nstrict: stopped at line ");
}

bool released_denies_priority(const char *error)
{
    return strstr(error, "(nice): Permission denied") != NULL;
}

static const char progress[] = "[progress: delivered ";

bool released_has_progress(const char *error)
{
    return after(error, progress) != NULL;
}

bool released_has_delivered_part(const char *error)
{
    const char *parts = after(error, progress);
    return parts != NULL && parts[0] != 'n'; /* numbers, or "none" */
}
