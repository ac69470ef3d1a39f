#include "lib/base/json.h"

#include <assert.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/limits.h"
#include "lib/base/lookalike.h"
#include "lib/base/map.h"
#include "lib/base/nearest.h"
#include "lib/base/scalar.h"

/* cJSON copies at most so many characters of a number and silently ignores the rest. */
enum { NUMBER_TEXT_MAX = 63 };
static_assert(JSON_MEMBERS_MAX == 4096 && JSON_VALUES_MAX == 32768, "messages below name them");

/* cJSON accepts more than RFC 8259 and reports no position. So this strict scanner checks the text first, and cJSON
 * only builds the tree. */
struct scanner {
    const char *begin, *at, *end;
    uint64_t keys_left; /* keys to pass until the scan stops; 0: it does not stop */
    const char *found;  /* the key at which it stopped */
    bool is_limited;    /* JSON_MEMBERS_MAX and JSON_VALUES_MAX apply */
    bool is_one_line;   /* errors name only the column */
    uint32_t values;
    bool keeps_numbers; /* json_print would write one of the numbers differently */
    const char *bad_at; /* position and reason of the first error */
    const char *problem;
    enum status code; /* MALFORMED or TOO_LARGE */
};

static bool record_malformed(struct scanner *s, const char *at, const char *problem)
{
    s->bad_at = at;
    s->problem = problem;
    s->code = STATUS_MALFORMED;
    return false;
}

static bool refuse_size(struct scanner *s, const char *at, const char *problem)
{
    (void)record_malformed(s, at, problem);
    s->code = STATUS_TOO_LARGE;
    return false;
}

/* The next byte, or -1 at the end. A NUL in the text is a byte like any other. */
static int peek(const struct scanner *s)
{
    return s->at < s->end ? (unsigned char)*s->at : -1;
}

static void skip_space(struct scanner *s)
{
    while (s->at < s->end && (*s->at == ' ' || *s->at == '\t' || *s->at == '\n' || *s->at == '\r'))
        s->at++;
}

static bool is_digit(int c)
{
    return c >= '0' && c <= '9';
}

/* The four digits after "\u", or -1. */
static int hex_quad(struct scanner *s)
{
    int value = 0;
    for (int i = 0; i < 4; i++, s->at++) {
        int digit = s->at < s->end ? hex_value(*s->at) : -1;
        if (digit < 0)
            return -1;
        value = value * 16 + digit;
    }
    return value;
}

static bool scan_unicode_escape(struct scanner *s)
{
    const char *begin = s->at - 2;
    int unit = hex_quad(s);
    if (unit < 0)
        return record_malformed(s, begin, "\"\\u\" must be followed by four hexadecimal digits");
    if (unit == 0)
        return record_malformed(s, begin, "a string must not hold NUL");
    if (unit >= 0xDC00 && unit <= 0xDFFF)
        return record_malformed(s, begin, "a low surrogate without a high one before it");
    if (unit < 0xD800 || unit > 0xDBFF)
        return true;
    int low = -1;
    if (s->end - s->at >= 2 && s->at[0] == '\\' && s->at[1] == 'u') {
        s->at += 2;
        low = hex_quad(s);
    }
    if (low < 0xDC00 || low > 0xDFFF)
        return record_malformed(s, begin, "a high surrogate without a low one after it");
    return true;
}

static bool scan_string(struct scanner *s)
{
    const char *begin = s->at++;
    for (;;) {
        s->at += plain_text_size(s->at, (size_t)(s->end - s->at));
        int c = peek(s);
        if (c < 0)
            return record_malformed(s, begin, "a string without its closing '\"'");
        if (c == 0)
            return record_malformed(s, s->at, "a string must not hold NUL");
        if (c < 0x20)
            return record_malformed(s, s->at, "a control character in a string must be escaped");
        s->at++;
        if (c == '"')
            return true;
        if (c != '\\')
            continue;
        int escape = peek(s);
        if (escape <= 0 || !strchr("\"\\/bfnrtu", escape))
            return record_malformed(s, s->at - 1, "\"\\\" must be followed by one of \" \\ / b f n r t u");
        s->at++;
        if (escape == 'u' && !scan_unicode_escape(s))
            return false;
    }
}

static bool scan_digits(struct scanner *s)
{
    if (!is_digit(peek(s)))
        return record_malformed(s, s->at, "expected a digit");
    while (is_digit(peek(s)))
        s->at++;
    return true;
}

/* strtod uses the locale's decimal point, and a plugin may have set a locale. cJSON does the same. */
static bool is_finite_number(const char *text, size_t size)
{
    char copy[NUMBER_TEXT_MAX + 1];
    memcpy(copy, text, size);
    copy[size] = '\0';
    if (strpbrk(copy, "eE") == NULL) /* too short to overflow */
        return true;
    char *point = strchr(copy, '.');
    if (point)
        *point = localeconv()->decimal_point[0];
    return isfinite(strtod(copy, NULL));
}

/* RFC 8259 section 6. */
static bool scan_number(struct scanner *s)
{
    const char *begin = s->at;
    if (peek(s) == '-')
        s->at++;
    bool zero = peek(s) == '0';
    if (!scan_digits(s))
        return false;
    if (zero && s->at - begin > 1 + (*begin == '-'))
        return record_malformed(s, begin, "a number must not begin with 0");
    if (peek(s) == '.') {
        s->at++;
        if (!scan_digits(s))
            return false;
    }
    if (peek(s) == 'e' || peek(s) == 'E') {
        s->at++;
        if (peek(s) == '+' || peek(s) == '-')
            s->at++;
        if (!scan_digits(s))
            return false;
    }
    if (s->at - begin > NUMBER_TEXT_MAX)
        return record_malformed(s, begin, "a number must have at most 63 characters");
    if (!is_finite_number(begin, (size_t)(s->at - begin)))
        return record_malformed(s, begin, "the number is too large");
    s->keeps_numbers |= !scalar_number_is_plain(begin, (size_t)(s->at - begin));
    return true;
}

static bool scan_word(struct scanner *s, const char *word)
{
    size_t size = strlen(word);
    if ((size_t)(s->end - s->at) < size || memcmp(s->at, word, size) != 0)
        return record_malformed(s, s->at, "expected a value");
    s->at += size;
    return true;
}

static bool scan_value(struct scanner *s, int depth);

static bool scan_key(struct scanner *s)
{
    skip_space(s);
    if (peek(s) != '"')
        return record_malformed(s, s->at, "expected a key in double quotes");
    if (s->keys_left > 0 && --s->keys_left == 0) {
        s->found = s->at;
        return false;
    }
    if (!scan_string(s))
        return false;
    skip_space(s);
    if (peek(s) != ':')
        return record_malformed(s, s->at, "expected \":\" after a key");
    s->at++;
    return true;
}

/* An object or an array, from its opening bracket. */
static bool scan_members(struct scanner *s, int depth, bool object)
{
    if (depth > JSON_DEPTH_MAX)
        return record_malformed(s, s->at, "nested too deeply");
    const char *begin = s->at;
    int close = object ? '}' : ']';
    uint32_t members = 0;
    s->at++;
    skip_space(s);
    if (peek(s) == close) {
        s->at++;
        return true;
    }
    for (;;) {
        if (object && s->is_limited && ++members > JSON_MEMBERS_MAX)
            return refuse_size(s, begin, "this object has more than 4096 members");
        if (object && !scan_key(s))
            return false;
        if (!scan_value(s, depth))
            return false;
        skip_space(s);
        int c = peek(s);
        if (c != ',' && c != close)
            return record_malformed(
                s, s->at, object ? "expected \",\" or \"}\" after a value" : "expected \",\" or \"]\" after a value");
        const char *comma = s->at++;
        if (c == close)
            return true;
        skip_space(s);
        if (peek(s) == close)
            return record_malformed(s, comma, "JSON allows no comma after the last value; remove it");
    }
}

/* Recursion is bounded by JSON_DEPTH_MAX. */
static bool scan_value(struct scanner *s, int depth)
{
    skip_space(s);
    int c = peek(s);
    if (s->is_limited && ++s->values > JSON_VALUES_MAX)
        return refuse_size(s, s->at, "a request has at most 32768 values");
    switch (c) {
    case '{':
    case '[':
        return scan_members(s, depth + 1, c == '{');
    case '"':
        return scan_string(s);
    case 't':
        return scan_word(s, "true");
    case 'f':
        return scan_word(s, "false");
    case 'n':
        return scan_word(s, "null");
    default:
        if (c == '-' || is_digit(c))
            return scan_number(s);
        return record_malformed(s, s->at, "expected a value");
    }
}

static bool scan_document(struct scanner *s)
{
    size_t bad = 0;
    if (!utf8_valid(s->begin, (size_t)(s->end - s->begin), &bad))
        return record_malformed(s, s->begin + bad, "not valid UTF-8");
    if (!scan_value(s, 0))
        return false;
    skip_space(s);
    if (s->at < s->end)
        return record_malformed(s, s->at, "unexpected text after the value");
    return true;
}

/* Columns count characters, not bytes. */
static enum status refused_at(struct error *err, enum status code, const struct scanner *s, const char *at,
                              const char *problem)
{
    size_t line = 1, column = 1;
    for (const char *c = s->begin; c < at; c++) {
        if (*c == '\n') {
            line++;
            column = 1;
        } else if (((unsigned char)*c & 0xC0) != 0x80) {
            column++;
        }
    }
    if (s->is_one_line)
        return error_set(err, code, "column %zu: %s", column, problem);
    return error_set(err, code, "line %zu, column %zu: %s", line, column, problem);
}

/* Adds the cause if the scanner has stopped at something that people take for JSON. */
static enum status refuse_scanned(const struct scanner *s, struct error *err)
{
    char problem[ERROR_MESSAGE_SIZE];
    const size_t left = (size_t)(s->end - s->bad_at);
    const struct lookalike *found = lookalike_at(s->bad_at, left);
    const bool is_comment = left >= 2 && (memcmp(s->bad_at, "//", 2) == 0 || memcmp(s->bad_at, "/*", 2) == 0);
    (void)snprintf(problem, sizeof problem, "%s%s", s->problem, is_comment ? "; JSON has no comments" : "");
    if (found != NULL)
        lookalike_explain(problem, sizeof problem, s->bad_at, left);
    return refused_at(err, s->code, s, s->bad_at, problem);
}

/* Counts keys in the order in which they stand in the text, over all objects. */
struct key_check {
    uint64_t count;
    uint64_t duplicate; /* number of the first duplicate key; 0: none */
    const char *name;
};

static must_use enum status check_tree(const cJSON *value, struct key_check *check);

/* Comparing all keys with each other is fastest for small objects; larger ones use a map. */
enum { SMALL_OBJECT = 32 }; /* a job's document is one; a map costs a call of the kernel */

static bool is_small(const cJSON *object)
{
    int count = 0;
    for (const cJSON *member = object->child; member && count <= SMALL_OBJECT; member = member->next)
        count++;
    return count <= SMALL_OBJECT;
}

/* Does an earlier member of the object have the same key? Larger objects use `seen`. */
static must_use enum status has_before(const cJSON *object, cJSON *member, struct map *seen, bool *ret)
{
    if (seen) {
        void *before = NULL;
        enum status status = map_put(seen, member->string, strlen(member->string), member, &before);
        *ret = before != NULL;
        return status;
    }
    const cJSON *before = object->child;
    while (before != member && (before->string[0] != member->string[0] || strcmp(before->string, member->string) != 0))
        before = before->next;
    *ret = before != member;
    return STATUS_OK;
}

static must_use enum status check_object(const cJSON *object, struct map *seen, struct key_check *check)
{
    for (cJSON *member = object->child; member && !check->duplicate; member = member->next) {
        bool repeated = false;
        enum status status = has_before(object, member, seen, &repeated);
        check->count++;
        if (repeated) {
            check->duplicate = check->count;
            check->name = member->string;
        } else if (status == STATUS_OK) {
            status = check_tree(member, check);
        }
        if (status != STATUS_OK)
            return status;
    }
    return STATUS_OK;
}

static must_use enum status check_array(const cJSON *array, struct key_check *check)
{
    for (const cJSON *element = array->child; element && !check->duplicate; element = element->next) {
        enum status status = check_tree(element, check);
        if (status != STATUS_OK)
            return status;
    }
    return STATUS_OK;
}

/* The scanner has limited the depth of the recursion. */
static enum status check_tree(const cJSON *value, struct key_check *check)
{
    if (value->child == NULL)
        return STATUS_OK;
    if (cJSON_IsArray(value))
        return check_array(value, check);
    if (is_small(value))
        return check_object(value, NULL, check);
    struct map seen;
    map_init(&seen);
    enum status status = check_object(value, &seen, check);
    map_deinit(&seen);
    return status;
}

/* Scans again up to that key to find its position; only for texts that are refused. */
static enum status refuse_duplicate(const struct scanner *first, const struct key_check *check, struct error *err)
{
    struct scanner s = {.begin = first->begin, .at = first->begin, .end = first->end, .keys_left = check->duplicate};
    (void)scan_document(&s); /* returns false because it stops at the key */
    assert(s.found);
    char problem[128];
    size_t kept = utf8_cut(check->name, strlen(check->name), 64);
    (void)snprintf(problem, sizeof problem, "the key \"%.*s\" is repeated", (int)kept, check->name);
    return refused_at(err, STATUS_MALFORMED, first, s.found, problem);
}

enum { PARSE_LIMITED = 1, PARSE_UNIQUE_KEYS = 2, PARSE_ONE_LINE = 4 };

static enum status parse(const char *text, size_t size, unsigned flags, cJSON **ret, struct error *err)
{
    struct scanner s = {.begin = text, .is_limited = flags & PARSE_LIMITED, .is_one_line = flags & PARSE_ONE_LINE};
    struct bytes content;
    const char *problem = text_of_file((struct bytes){text, size}, &content);
    if (problem != NULL)
        return refused_at(err, STATUS_MALFORMED, &s, memchr(text, '\0', size), problem);
    text = content.data;
    size = content.size;
    if (size == 0)
        return refused_at(err, STATUS_MALFORMED, &s, s.begin, "expected a value");
    s.begin = s.at = text;
    s.end = text + size;
    if (!scan_document(&s))
        return refuse_scanned(&s, err);
    cJSON *tree = cJSON_ParseWithLength(text, size);
    if (!tree)
        return error_set(err, STATUS_NO_MEMORY, "read JSON of %zu bytes: out of memory", size);
    struct key_check check = {0};
    enum status status = (flags & PARSE_UNIQUE_KEYS) != 0 ? check_tree(tree, &check) : STATUS_OK;
    if (status == STATUS_OK && s.keeps_numbers && !scalar_keep_numbers(tree, text, size))
        status = STATUS_NO_MEMORY;
    if (status != STATUS_OK) {
        (void)error_set(err, status, "check the keys of JSON of %zu bytes: out of memory", size);
        goto delete_tree;
    }
    if (check.duplicate) {
        status = refuse_duplicate(&s, &check, err);
        goto delete_tree;
    }
    *ret = tree;
    return STATUS_OK;

delete_tree:
    cJSON_Delete(tree);
    return status;
}

enum status json_parse(const char *text, size_t size, cJSON **ret, struct error *err)
{
    return parse(text, size, PARSE_UNIQUE_KEYS, ret, err);
}

enum status json_parse_line(const char *text, size_t size, cJSON **ret, struct error *err)
{
    return parse(text, size, PARSE_UNIQUE_KEYS | PARSE_ONE_LINE, ret, err);
}

enum status json_parse_request(const char *text, size_t size, cJSON **ret, struct error *err)
{
    return parse(text, size, PARSE_LIMITED | PARSE_UNIQUE_KEYS, ret, err);
}

/* The replacement is as long as the escape, so errors keep their columns. True: the text has changed. */
static bool repair_escapes(char *text, size_t size)
{
    static const char digits[] = {'f', 'f', 'f', 'd'};
    bool is_repaired = false;
    for (size_t at = 0; at + 1 < size; at++) {
        if (text[at] != '\\')
            continue;
        at++;
        struct scanner s = {.begin = text, .at = text + at + 1, .end = text + size}, ahead = s;
        if (text[at] != 'u' || hex_quad(&ahead) < 0)
            continue;

        if (scan_unicode_escape(&s)) {
            at = (size_t)(s.at - text) - 1;
        } else {
            memcpy(text + at + 1, digits, sizeof digits);
            is_repaired = true;
        }
    }
    return is_repaired;
}

enum status json_parse_foreign(const char *text, size_t size, cJSON **ret, bool *ret_is_repaired, struct error *err)
{
    *ret_is_repaired = false;
    enum status status = parse(text, size, PARSE_LIMITED, ret, err);
    if (status != STATUS_MALFORMED || size == 0)
        return status;

    char *copy = malloc(size);
    if (copy == NULL)
        return error_no_memory(err);
    memcpy(copy, text, size);
    *ret_is_repaired = repair_escapes(copy, size);
    if (*ret_is_repaired)
        status = parse(copy, size, PARSE_LIMITED, ret, err);
    free(copy);
    return status;
}

const char *nearest_word(const char *word, const char *const *known)
{
    size_t size = strnlen(word, NEAREST_WORD_MAX + 1);
    if (size > NEAREST_WORD_MAX)
        return NULL;
    const char *nearest = NULL;
    size_t nearest_distance = 1 + size / 3;
    for (; *known; known++) {
        size_t known_size = strnlen(*known, NEAREST_WORD_MAX + 1);
        if (known_size > NEAREST_WORD_MAX)
            continue;
        size_t distance = edit_distance(word, size, *known, known_size);
        if (nearest ? distance < nearest_distance : distance <= nearest_distance) {
            nearest = *known;
            nearest_distance = distance;
        }
    }
    return nearest;
}
