#include "state/values/pattern.h"

#include <stdlib.h>

#include "lib/base/limits.h"

enum { WORDS = PATTERN_POSITIONS_MAX / 64, ASCII = 128, UNLIMITED = INT32_MAX };
enum { WIDE_RANGES_MAX = PARAM_PATTERN_MAX / 2 }; /* each has a character of at least two bytes */

struct positions {
    uint64_t words[WORDS];
};

/* Of the pattern or a part of it: the positions at which a match can begin and end. */
struct part {
    struct positions first, last;
    bool matches_empty;
};

struct pattern {
    struct part whole;
    uint32_t count;                                 /* of positions */
    struct positions follow[PATTERN_POSITIONS_MAX]; /* those that can come after each position */
    struct positions ascii[ASCII];                  /* those whose class lists the character */
    struct positions negated;                       /* those that accept what their class does not list */
    uint32_t wide_count;
    struct wide_range {
        uint32_t low, high;
        struct positions listed;
    } wide[WIDE_RANGES_MAX];
};

static void add(struct positions *set, uint32_t position)
{
    set->words[position / 64] |= UINT64_C(1) << position % 64;
}

static void unite(struct positions *set, const struct positions *other)
{
    for (int i = 0; i < WORDS; i++)
        set->words[i] |= other->words[i];
}

static struct positions shifted(const struct positions *set, uint32_t by)
{
    struct positions result = {{0}};
    for (uint32_t to = by / 64, from = 0; to < WORDS; to++, from++)
        result.words[to] =
            set->words[from] << by % 64 | (from > 0 && by % 64 != 0 ? set->words[from - 1] >> (64 - by % 64) : 0);
    return result;
}

/* The character must be valid UTF-8 of this size. */
static uint32_t decode(const char *text, size_t size)
{
    uint32_t code = (uint8_t)text[0] & (size == 1 ? 0x7fu : 0xffu >> (size + 1));
    for (size_t i = 1; i < size; i++)
        code = code << 6 | ((uint8_t)text[i] & 0x3fu);
    return code;
}

/* --- compiling --- */

struct parser {
    struct pattern *pattern;
    const char *at, *end;
    uint32_t count;      /* of positions */
    const char *problem; /* the first one */
    /* The position whose class each one has: itself, unless {n,m} has copied it. */
    uint8_t origins[PATTERN_POSITIONS_MAX];
};

static void fail(struct parser *p, const char *problem)
{
    p->problem = p->problem != NULL ? p->problem : problem;
    p->at = p->end;
}

static bool take(struct parser *p, char c)
{
    const bool is_next = p->at < p->end && *p->at == c;
    p->at += is_next;
    return is_next;
}

/* Lists the characters in the class of the newest position. */
static void list_range(struct parser *p, uint32_t low, uint32_t high)
{
    struct pattern *pattern = p->pattern;
    for (uint32_t c = low; c <= high && c < ASCII; c++)
        add(&pattern->ascii[c], p->count - 1);
    if (high < ASCII)
        return;
    struct wide_range *range = pattern->wide;
    while (range < pattern->wide + pattern->wide_count && (range->low != low || range->high != high))
        range++;
    if (range == pattern->wide + pattern->wide_count)
        pattern->wide[pattern->wide_count++] = (struct wide_range){.low = low, .high = high};
    add(&range->listed, p->count - 1);
}

/* \d, \w and \s; their capitals only if `may_negate`. */
static bool take_named_class(struct parser *p, bool may_negate)
{
    const char letter = p->at[0] == '\\' ? (char)(p->at[1] | 0x20) : '\0';
    const char *pairs = letter == 'd' ? "09" : letter == 'w' ? "09AZ__az" : letter == 's' ? "\t\r  " : NULL;
    if (pairs == NULL || (p->at[1] != letter && !may_negate))
        return false;
    if (p->at[1] != letter)
        add(&p->pattern->negated, p->count - 1);
    for (; *pairs != '\0'; pairs += 2)
        list_range(p, (uint32_t)pairs[0], (uint32_t)pairs[1]);
    p->at += 2;
    return true;
}

static uint32_t take_character(struct parser *p)
{
    const bool is_escaped = take(p, '\\');
    const size_t size = p->at < p->end ? utf8_sequence_size(p->at, (size_t)(p->end - p->at)) : 0;
    if (size == 0) {
        fail(p, "ends too early");
        return 0;
    }
    const uint32_t c = decode(p->at, size);
    p->at += size;
    if (!is_escaped || !((c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z')))
        return c;
    if (c != 'n' && c != 'r' && c != 't')
        fail(p,
             "has an unknown escape; there are \\d, \\w, \\s, \\n, \\r and \\t, and outside of [ ] \\D, \\W and \\S");
    return c == 'n' ? '\n' : c == 'r' ? '\r' : '\t';
}

/* After "[". A "]" at the beginning is a character. */
static void take_class(struct parser *p)
{
    if (take(p, '^'))
        add(&p->pattern->negated, p->count - 1);
    do {
        if (p->at == p->end)
            fail(p, "lacks a ]");
        else if (p->at[0] == '[' && p->at[1] == ':')
            fail(p, "has a class such as [:alpha:]; write a range such as a-z");
        if (p->problem != NULL || take_named_class(p, false))
            continue;
        const uint32_t low = take_character(p);
        const bool is_range = p->at[0] == '-' && p->at[1] != ']' && take(p, '-');
        const uint32_t high = is_range ? take_character(p) : low;
        if (high < low)
            fail(p, "has a range that ends before it begins");
        list_range(p, low, high);
    } while (p->problem == NULL && !take(p, ']'));
}

static bool has_positions(struct parser *p, uint32_t count)
{
    if (p->count + count <= PATTERN_POSITIONS_MAX)
        return true;
    fail(p, "stands for more than 256 characters; use + or * in place of a large {n,m}");
    return false;
}

static struct part take_position(struct parser *p)
{
    struct part part = {.matches_empty = false};
    if (!has_positions(p, 1))
        return part;
    p->origins[p->count] = (uint8_t)p->count;
    add(&part.first, p->count++);
    part.last = part.first;
    if (take(p, '[')) {
        take_class(p);
    } else if (take(p, '.')) {
        add(&p->pattern->negated, p->count - 1);
        list_range(p, '\n', '\n');
    } else if (strchr("*+?{^$", *p->at) != NULL) {
        fail(p, "has one of * + ? { ^ $ in a wrong place; for the character itself, write \\ before it");
    } else if (!take_named_class(p, true)) {
        const uint32_t c = take_character(p);
        list_range(p, c, c);
    }
    return part;
}

static void link_parts(struct parser *p, const struct part *before, const struct part *after)
{
    for (uint32_t i = 0; i < WORDS; i++)
        for (uint64_t bits = before->last.words[i]; bits != 0; bits &= bits - 1)
            unite(&p->pattern->follow[64 * i + (uint32_t)__builtin_ctzll(bits)], &after->first);
}

static void append(struct parser *p, struct part *part, const struct part *next)
{
    link_parts(p, part, next);
    if (part->matches_empty)
        unite(&part->first, &next->first);
    if (next->matches_empty)
        unite(&part->last, &next->last);
    else
        part->last = next->last;
    part->matches_empty = part->matches_empty && next->matches_empty;
}

static struct part take_alternatives(struct parser *p, bool is_top);

/* The size of the pattern limits the depth. */
static struct part take_atom(struct parser *p)
{
    if (!take(p, '('))
        return take_position(p);
    if (take(p, '?') && !take(p, ':'))
        fail(p, "has a group with (?; only (?: is known");
    const struct part part = take_alternatives(p, false);
    if (!take(p, ')'))
        fail(p, "lacks a )");
    return part;
}

/* -1: there is none. */
static int32_t take_number(struct parser *p)
{
    int32_t number = -1;
    for (; *p->at >= '0' && *p->at <= '9' && number < 100000; p->at++)
        number = (number < 0 ? 0 : 10 * number) + *p->at - '0';
    return number;
}

static void take_quantifier(struct parser *p, int32_t *ret_least, int32_t *ret_most)
{
    const char c = *p->at;
    *ret_least = c != '*' && c != '?';
    *ret_most = c == '*' || c == '+' ? UNLIMITED : 1;
    if (take(p, '{')) {
        *ret_least = *ret_most = take_number(p);
        if (take(p, ',') && (*ret_most = take_number(p)) < 0)
            *ret_most = UNLIMITED;
        if (!take(p, '}') || *ret_least < 0 || *ret_most < *ret_least || *ret_most == 0)
            fail(p, "has a wrong count; write {3}, {3,} or {1,3}");
    } else if (!take(p, '*') && !take(p, '+') && !take(p, '?')) {
        return;
    }
    (void)take(p, '?'); /* lazy or not makes no difference to a whole match */
}

/* Copies the newest `width` positions, which are `atom`. Nothing may follow them yet. */
static struct part copy_atom(struct parser *p, const struct part *atom, uint32_t width)
{
    for (const uint32_t end = p->count + width; p->count < end; p->count++) {
        p->pattern->follow[p->count] = shifted(&p->pattern->follow[p->count - width], width);
        p->origins[p->count] = p->origins[p->count - width];
    }
    return (struct part){shifted(&atom->first, width), shifted(&atom->last, width), atom->matches_empty};
}

/* Each copy adds a position, which limits the work. */
static struct part take_repetition(struct parser *p)
{
    const uint32_t before = p->count;
    struct part copy = take_atom(p), part = copy;
    struct positions ends = {{0}};
    int32_t least, most;
    take_quantifier(p, &least, &most);
    const uint32_t width = p->count - before;
    const int32_t copies = width == 0 ? 1 : most == UNLIMITED ? least : most;
    for (int32_t done = 1; done < copies && p->problem == NULL && has_positions(p, width); done++) {
        if (done >= least)
            unite(&ends, &part.last);
        copy = copy_atom(p, &copy, width);
        append(p, &part, &copy);
    }
    if (most == UNLIMITED)
        link_parts(p, &copy, &copy);
    unite(&part.last, &ends);
    part.matches_empty = part.matches_empty || least == 0;
    return part;
}

static struct part take_sequence(struct parser *p, bool is_top)
{
    struct part part = {.matches_empty = true};
    if (is_top)
        (void)take(p, '^');
    while (p->at < p->end && *p->at != '|' && *p->at != ')') {
        if (is_top && (p->at[1] == '\0' || p->at[1] == '|') && take(p, '$'))
            break;
        const struct part next = take_repetition(p);
        append(p, &part, &next);
    }
    return part;
}

static struct part take_alternatives(struct parser *p, bool is_top)
{
    struct part part = take_sequence(p, is_top);
    while (take(p, '|')) {
        const struct part other = take_sequence(p, is_top);
        unite(&part.first, &other.first);
        unite(&part.last, &other.last);
        part.matches_empty = part.matches_empty || other.matches_empty;
    }
    return part;
}

static void add_copies(struct positions *set, const struct positions *copies)
{
    const struct positions origins = *set;
    for (uint32_t i = 0; i < WORDS; i++)
        for (uint64_t bits = origins.words[i]; bits != 0; bits &= bits - 1)
            unite(set, &copies[64 * i + (uint32_t)__builtin_ctzll(bits)]);
}

static void give_classes_to_copies(const struct parser *p)
{
    struct positions copies[PATTERN_POSITIONS_MAX];
    memset(copies, 0, p->count * sizeof *copies);
    for (uint32_t i = 0; i < p->count; i++)
        add(&copies[p->origins[i]], i);
    add_copies(&p->pattern->negated, copies);
    for (uint32_t c = 0; c < ASCII; c++)
        add_copies(&p->pattern->ascii[c], copies);
    for (uint32_t i = 0; i < p->pattern->wide_count; i++)
        add_copies(&p->pattern->wide[i].listed, copies);
}

enum status pattern_compile(const char *text, struct pattern **ret, struct error *err)
{
    struct parser p = {.at = text, .end = text + strlen(text)};
    if (p.end - p.at > PARAM_PATTERN_MAX)
        return error_set(err, STATUS_INVALID, "is longer than %d bytes", PARAM_PATTERN_MAX);
    if ((p.pattern = calloc(1, sizeof *p.pattern)) == NULL)
        return error_no_memory(err);
    p.pattern->whole = take_alternatives(&p, true);
    if (p.at < p.end)
        fail(&p, "lacks a (");
    if (p.problem != NULL) {
        free(p.pattern);
        return error_set(err, STATUS_INVALID, "%s", p.problem);
    }
    give_classes_to_copies(&p);
    p.pattern->count = p.count;
    *ret = p.pattern;
    return STATUS_OK;
}

/* --- matching --- */

static struct positions listing(const struct pattern *pattern, uint32_t c)
{
    struct positions listed = {{0}};
    if (c < ASCII)
        return pattern->ascii[c];
    for (const struct wide_range *range = pattern->wide; range < pattern->wide + pattern->wide_count; range++)
        if (c >= range->low && c <= range->high)
            unite(&listed, &range->listed);
    return listed;
}

/* For each group of 4 positions, and each subset of it: the positions that can come next. With it, a character costs
 * at most 64 steps. It is too large to keep with each pattern. */
enum { GROUP = 4, SUBSETS = 1 << GROUP };
struct successors {
    struct positions of[PATTERN_POSITIONS_MAX / GROUP][SUBSETS];
};

static void list_successors(const struct pattern *pattern, struct successors *ret)
{
    for (uint32_t group = 0; group * GROUP < pattern->count; group++) {
        struct positions *of = ret->of[group];
        of[0] = (struct positions){{0}};
        for (uint32_t subset = 1; subset < SUBSETS; subset++) {
            of[subset] = of[subset & (subset - 1)];
            unite(&of[subset], &pattern->follow[group * GROUP + (uint32_t)__builtin_ctz(subset)]);
        }
    }
}

static struct positions successors_of(const struct successors *successors, const struct positions *set)
{
    struct positions next = {{0}};
    for (uint32_t i = 0; i < WORDS; i++) {
        uint32_t group = i * (64 / GROUP);
        for (uint64_t bits = set->words[i]; bits != 0; bits >>= GROUP)
            unite(&next, &successors->of[group++][bits % SUBSETS]);
    }
    return next;
}

bool pattern_matches(const struct pattern *pattern, struct bytes value)
{
    const char *text = value.data;
    struct successors successors;
    struct positions next = pattern->whole.first, reached = {{0}};
    list_successors(pattern, &successors);
    for (size_t at = 0, size; at < value.size; at += size) {
        size = (uint8_t)text[at] < ASCII ? 1 : utf8_sequence_size(text + at, value.size - at);
        if (size == 0)
            return false;
        const struct positions listed = listing(pattern, decode(text + at, size));
        uint64_t any = 0, changed = 0;
        for (uint32_t i = 0; i < WORDS; i++) {
            const uint64_t bits = next.words[i] & (listed.words[i] ^ pattern->negated.words[i]);
            changed |= bits ^ reached.words[i];
            any |= reached.words[i] = bits;
        }
        if (any == 0)
            return false;
        if (changed != 0)
            next = successors_of(&successors, &reached);
    }
    for (uint32_t i = 0; i < WORDS; i++)
        if ((reached.words[i] & pattern->whole.last.words[i]) != 0)
            return true;
    return value.size == 0 && pattern->whole.matches_empty;
}
