/* Compares paths segment by segment, so that a long common prefix makes no two routes similar. */
#include "node/api/request/route_hint.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/text/synonyms.h"

enum { SEGMENTS_MAX = 8, PATH_TEXT_SIZE = 192 };

/* Without "api" and the version, which people leave out or guess. */
struct segments {
    char text[PATH_TEXT_SIZE];
    const char *items[SEGMENTS_MAX];
    size_t count;
};

static void split(const char *path, struct segments *ret)
{
    (void)snprintf(ret->text, sizeof ret->text, "%s", path);
    ret->count = 0;
    for (char *rest = ret->text; rest != NULL && ret->count < SEGMENTS_MAX;) {
        const char *word = strsep(&rest, "/");
        const bool is_version = word[0] == 'v' && word[1] >= '0' && word[1] <= '9';
        const bool is_prefix = ret->count == 0 && (is_version || strcmp(word, "api") == 0);
        if (*word != '\0' && !is_prefix)
            ret->items[ret->count++] = word;
    }
}

static bool means_segment(const char *word, const char *segment)
{
    char singular[PATH_TEXT_SIZE];
    (void)snprintf(singular, sizeof singular, "%.*s", (int)strlen(segment) - 1, segment);
    if (synonym_means(SYNONYM_VERB, word, segment) || synonym_means(SYNONYM_NOUN, word, singular))
        return true;
    return synonym_find_misspelt(word, (const char *const[]){segment, NULL}) != NULL;
}

/* The higher, the better the route fits; 0: it does not. */
static size_t score_route(const struct route *route, enum http_method method, const struct segments *asked)
{
    struct segments known;
    split(route->pattern, &known);

    /* /nodes means /cluster/nodes. */
    const size_t skipped = known.count == asked->count + 1 && strcmp(known.items[0], "cluster") == 0;
    if (known.count != asked->count + skipped || asked->count == 0)
        return 0;

    size_t score = route->method == method ? 2 : 1;
    for (size_t i = 0; i < asked->count; i++) {
        const char *segment = known.items[i + skipped];
        if (strcmp(segment, asked->items[i]) == 0)
            score += 2;
        else if (segment[0] != ':' && !means_segment(asked->items[i], segment))
            return 0;
    }
    return score;
}

/* Writes a parameter as the manual does: /jobs/{job}. */
static void append_pattern(const char *pattern, struct buffer *out)
{
    while (*pattern != '\0') {
        const size_t size = 1 + strcspn(pattern + 1, "/");
        if (pattern[1] == ':')
            buffer_appendf(out, "/{%.*s}", (int)size - 2, pattern + 2);
        else
            buffer_append(out, pattern, size);
        pattern += size;
    }
}

/* For an action on a job that another resource or method provides. */
static const struct synonym *find_job_hint(const struct segments *asked)
{
    if (asked->count != 3 || !means_segment(asked->items[0], "jobs"))
        return NULL;

    const struct synonym *hint = synonym_next(SYNONYM_ROUTE_HINT, "", asked->items[2], NULL);
    const struct synonym *verb = synonym_next(SYNONYM_VERB, "", asked->items[2], NULL);
    if (hint != NULL || verb == NULL)
        return hint;
    return synonym_next(SYNONYM_ROUTE_HINT, "", verb->meant, NULL);
}

/* Returns the place in the table of synonyms that has the hints for the path's last word, or NULL. */
static const char *find_place(const struct segments *asked)
{
    if (asked->count == 1)
        return "top";
    if (asked->count == 3 && strcmp(asked->items[0], "executions") == 0)
        return "run";
    if (asked->count == 3 && strcmp(asked->items[0], "hosts") == 0)
        return "host";
    if (asked->count == 4 && strcmp(asked->items[1], "nodes") == 0)
        return "node";
    return NULL;
}

/* Finds the fixed hint for a path of one word, such as /dashboard, or for an action on a run, host, node or job. */
static const struct synonym *find_hint(const struct segments *asked)
{
    const char *place = find_place(asked);
    if (place == NULL)
        return find_job_hint(asked);

    const struct synonym *hint = synonym_next(SYNONYM_ROUTE_HINT, place, asked->items[asked->count - 1], NULL);
    const bool is_about_job = hint != NULL && hint->places[0] == '\0';
    return is_about_job ? NULL : hint;
}

void route_hint_append(const struct route *routes, size_t count, enum http_method method, const char *path,
                       struct buffer *out)
{
    struct segments asked;
    split(path, &asked);

    /* A caller who reads alerts usually wants those that are firing, not their destinations. */
    const bool is_alerts = asked.count == 1 && strcmp(asked.items[0], "alerts") == 0;
    if (is_alerts && method == METHOD_GET) {
        buffer_append_string(out, "/api/v1/problems (what needs attention), or /api/v1/notifiers (where alerts go)");
        return;
    }
    if (is_alerts && method == METHOD_POST) {
        buffer_append_string(out, "PUT /api/v1/notifiers/{notifier}");
        return;
    }

    const struct synonym *hint = find_hint(&asked);
    if (hint != NULL) {
        buffer_append_string(out, hint->meant);
        return;
    }

    const struct route *best = NULL;
    size_t best_score = 0;
    for (size_t i = 0; i < count; i++) {
        const size_t score = score_route(&routes[i], method, &asked);
        if (score > best_score) {
            best = &routes[i];
            best_score = score;
        }
    }
    if (best == NULL)
        return;

    if (best->method != method)
        buffer_appendf(out, "%s ", http_method_name(best->method));
    append_pattern(best->pattern, out);
}

/* Whether `pattern` is the path of a list, followed by one parameter. */
static bool is_item_of(const char *pattern, const char *list)
{
    const size_t size = strlen(list);
    if (strncmp(pattern, list, size) != 0 || strncmp(pattern + size, "/:", 2) != 0)
        return false;
    return strchr(pattern + size + 1, '/') == NULL;
}

void route_hint_append_for_method(const struct route *routes, size_t count, enum http_method method, const char *path,
                                  struct buffer *out)
{
    struct segments asked;
    split(path, &asked);
    const bool is_node = asked.count == 3 && strcmp(asked.items[1], "nodes") == 0;
    if (is_node && method == METHOD_GET) {
        buffer_append_string(out, "; GET /api/v1/nodes lists the nodes");
        return;
    }

    /* A list without POST gets new items by PUT. */
    const enum http_method meant = method == METHOD_POST ? METHOD_PUT : method;
    for (size_t i = 0; i < count; i++) {
        if (routes[i].method != meant || !is_item_of(routes[i].pattern, path))
            continue;
        buffer_appendf(out, "; did you mean %s ", http_method_name(meant));
        append_pattern(routes[i].pattern, out);
        buffer_append_string(out, "?");
        return;
    }
}
