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

/* --- patterns, in time proportional to their size --- */

enum { WORDS_MAX = HOST_NAME_BYTES_MAX / 64 + 1, ASCII = 128 };

/* A bit for each offset in a name, its end included. */
struct offsets {
    uint64_t words[WORDS_MAX];
};

struct subject {
    const char *name;
    size_t size;
    bool has_index;
    struct offsets of[ASCII]; /* where each character is; "?" is everywhere */
};

static void subject_init(struct subject *subject, const char *name)
{
    subject->name = name;
    subject->size = strnlen(name, HOST_NAME_BYTES_MAX);
    subject->has_index = false; /* most patterns need none */
}

static void index_subject(struct subject *subject)
{
    memset(subject->of, 0, sizeof subject->of);
    for (size_t at = 0; at < subject->size; at++) {
        const uint8_t c = (uint8_t)subject->name[at];
        subject->of[c < ASCII ? c : '?'].words[at / 64] |= UINT64_C(1) << at % 64;
        subject->of['?'].words[at / 64] |= UINT64_C(1) << at % 64;
    }
    subject->has_index = true;
}

/* Follows all offsets at which the rest of the pattern can begin, so nothing is tried twice. */
static bool rest_matches(const char *pattern, const struct subject *subject, size_t from)
{
    const size_t count = subject->size / 64 + 1;
    struct offsets reached = {{0}};
    reached.words[from / 64] = UINT64_C(1) << from % 64;
    for (uint8_t c; (c = (uint8_t)*pattern) != '\0'; pattern++) {
        uint64_t carry = 0, any = 0;
        for (size_t i = 0; i < count && c == '*'; i++) /* the lowest offset, and all above it */
            any |= reached.words[i] = any != 0 ? UINT64_MAX : reached.words[i] | -reached.words[i];
        for (size_t i = 0; i < count && c != '*' && c < ASCII; i++) {
            const uint64_t bits = reached.words[i] & subject->of[c].words[i];
            any |= reached.words[i] = bits << 1 | carry;
            carry = bits >> 63;
        }
        if (any == 0)
            return false;
    }
    return (reached.words[count - 1] >> subject->size % 64 & 1) != 0;
}

static bool subject_matches(const char *pattern, struct subject *subject)
{
    size_t at = 0;
    for (pattern += host_pattern_excludes(pattern); *pattern != '*'; pattern++, at++) {
        if (*pattern == '\0' || at == subject->size)
            return *pattern == subject->name[at];
        if (*pattern != '?' && *pattern != subject->name[at])
            return false;
    }
    if (pattern[1] == '\0')
        return true;
    if (!subject->has_index)
        index_subject(subject);
    return rest_matches(pattern, subject, at);
}

bool host_pattern_matches(const char *pattern, const char *name)
{
    struct subject subject;
    subject_init(&subject, name);
    return subject_matches(pattern, &subject);
}

bool host_patterns_match(struct bytes patterns, const char *name)
{
    bool is_included = false, only_excludes = patterns.size > 0;
    struct subject subject;
    subject_init(&subject, name);
    for (const char *pattern = NULL; (pattern = texts_next(patterns, pattern)) != NULL;) {
        if (!host_pattern_excludes(pattern)) {
            only_excludes = false;
            is_included = is_included || subject_matches(pattern, &subject);
        } else if (subject_matches(pattern, &subject)) {
            return false;
        }
    }
    return is_included || only_excludes;
}

/* --- scopes and jobs --- */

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
