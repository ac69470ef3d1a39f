#include "state/hosts/match.h"

#include <stdio.h>
#include <string.h>

#include "state/rows/members.h"

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

bool host_pattern_is_valid(const char *pattern)
{
    pattern += host_pattern_excludes(pattern);
    const size_t size = strspn(pattern, LETTERS_AND_DIGITS ".-_*?");
    return size > 0 && size <= HOST_NAME_BYTES_MAX && pattern[size] == '\0' && strchr(".-_", pattern[0]) == NULL;
}

static bool is_plain(const char *pattern)
{
    return strpbrk(pattern, "*?!") == NULL;
}

bool host_name_is_valid(const char *name)
{
    return host_pattern_is_valid(name) && is_plain(name);
}

/* Only the newest "*" takes more, so the time is at most the product of both lengths. */
bool host_pattern_matches(const char *pattern, const char *name)
{
    const char *after_star = NULL, *taken = NULL;
    pattern += host_pattern_excludes(pattern);
    while (*name != '\0') {
        if (*pattern == '*') {
            after_star = ++pattern;
            taken = name;
        } else if (*pattern == '?' || *pattern == *name) {
            pattern++;
            name++;
        } else if (after_star != NULL) {
            pattern = after_star;
            name = ++taken;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

bool host_patterns_match(struct bytes patterns, const char *name)
{
    bool is_included = false, only_excludes = patterns.size > 0;
    for (const char *pattern = NULL; (pattern = texts_next(patterns, pattern)) != NULL;) {
        if (!host_pattern_excludes(pattern)) {
            only_excludes = false;
            is_included = is_included || host_pattern_matches(pattern, name);
        } else if (host_pattern_matches(pattern, name)) {
            return false;
        }
    }
    return is_included || only_excludes;
}

static bool shares_value(struct bytes host_scopes, struct bytes scope_tags, const char *tag)
{
    const size_t key_size = strcspn(tag, "=") + 1;
    for (const char *other = NULL; (other = texts_next(host_scopes, other)) != NULL;)
        if (strncmp(other, tag, key_size) == 0 && texts_have(scope_tags, other))
            return true;
    return false;
}

bool host_serves_scope(struct bytes host_scopes, struct bytes scope_tags)
{
    for (const char *tag = NULL; (tag = texts_next(host_scopes, tag)) != NULL;)
        if (!shares_value(host_scopes, scope_tags, tag))
            return false;
    return host_scopes.size > 0;
}

bool host_matches(const struct host_row *host, const struct job_spec *spec)
{
    for (uint32_t i = 0; i < spec->node_tag_count; i++)
        if (!texts_have(host->tags, spec->node_tags[i]))
            return false;
    return host_patterns_match(spec->rules.hosts, host->name) &&
           (spec->rules.hosts_for.size == 0 || host_serves_scope(host->scopes, spec->rules.hosts_for));
}

const char *job_named_host(const struct job_rules *rules)
{
    const char *first = texts_next(rules->hosts, NULL);
    return first != NULL && texts_next(rules->hosts, first) == NULL && is_plain(first) ? first : NULL;
}

void host_names_add(struct host_names *names, const char *name)
{
    enum { NAMES_SHOWN = 10 };
    const size_t size = strlen(names->text);
    if (names->is_full)
        return;
    names->is_full = names->count++ == NAMES_SHOWN || size + strlen(name) + sizeof ", , ..." > sizeof names->text;
    (void)snprintf(names->text + size, sizeof names->text - size, "%s%s", size > 0 ? ", " : "",
                   names->is_full ? "..." : name);
}
