/* Reads output line by line. Nothing here depends on the locale, because each node must get the same result. */
#include "lib/base/text/error_line.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/escape.h"
#include "lib/base/text/error_words.h"

#define BLANKS " \t"
#define DIGITS "0123456789"

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* --- lines --- */

/* Moves the first line of `rest` to `ret`. A carriage return ends a line too, as in a progress bar. */
static void take_line(struct bytes *rest, char ret[OUTPUT_LINE_SIZE])
{
    const char *begin = rest->data;
    size_t size = 0;
    while (size < rest->size && begin[size] != '\n' && begin[size] != '\r' && begin[size] != '\0')
        size++;
    const size_t taken = size < rest->size ? size + 1 : size;
    *rest = (struct bytes){begin + taken, rest->size - taken};

    enum escape_state escape = ESCAPE_NONE;
    size = escape_strip(&escape, begin, utf8_cut(begin, size, OUTPUT_LINE_SIZE - 1), ret);
    while (size > 0 && (ret[size - 1] == ' ' || ret[size - 1] == '\t'))
        size--;
    ret[size] = '\0';
}

/* Whether the line stands for the middle of a long output (CAPTURE_GAP_LINE). */
static bool is_gap(const char *line)
{
    if (!begins_with(line, "... "))
        return false;

    const char *count = line + strlen("... ");
    return strcmp(count + strspn(count, DIGITS), " bytes left out ...") == 0;
}

static bool begins_with_gap(struct bytes rest)
{
    if (rest.size == 0 || *(const char *)rest.data != '.')
        return false;

    char line[OUTPUT_LINE_SIZE];
    take_line(&rest, line);
    return is_gap(line);
}

bool output_lines_next(struct output_lines *lines)
{
    lines->follows_gap = false;
    while (lines->rest.size > 0) {
        take_line(&lines->rest, lines->text);
        if (is_gap(lines->text)) {
            lines->follows_gap = true;
        } else if (lines->text[0] != '\0' && !begins_with(lines->text, "[chronos: ")) {
            lines->precedes_gap = begins_with_gap(lines->rest);
            return true;
        }
    }
    return false;
}

/* --- the error line --- */

/* A line replaces an earlier one of the same or a lower rank. */
enum rank { RANK_PLAIN, RANK_ERROR_WORD, RANK_EXCEPTION };

struct best_line {
    enum rank rank;
    char text[ERROR_LINE_SIZE];
};

static void offer(struct best_line *best, enum rank rank, const char *line)
{
    if (rank < best->rank)
        return;

    line += strspn(line, BLANKS);
    best->rank = rank;
    (void)snprintf(best->text, sizeof best->text, "%.*s", (int)utf8_cut(line, strlen(line), ERROR_LINE_SIZE - 1), line);
}

static bool is_indented(const char *line)
{
    return strspn(line, BLANKS) > 0;
}

/* Python prints the exception after its frames. */
static bool is_frame_before_exception(const char *line)
{
    return begins_with(line, "  File \"") && strstr(line, "\", line ") != NULL;
}

/* Java, JavaScript, .NET and Ruby print the exception first. */
static bool is_frame_after_exception(const char *line)
{
    const bool is_call = is_indented(line) && begins_with(line + strspn(line, BLANKS), "at ");
    return (is_call || begins_with(line, "\tfrom ")) && strpbrk(line, ":(") != NULL;
}

/* The name in "KeyError: 'id'" counts as an error word, because a logger may have put a prefix before the frames. */
static enum rank rank_of(const char *line)
{
    if (begins_with(line, "panic: "))
        return RANK_EXCEPTION;
    if (strstr(line, "Traceback (most recent call last):") != NULL)
        return RANK_PLAIN;
    if (error_words_are_in(line))
        return RANK_ERROR_WORD;

    static const char *const endings[] = {"Error: ", "Exception: "};
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        const char *ending = strstr(line, endings[i]);
        if (ending != NULL && ending > line && ending[-1] != ' ')
            return RANK_ERROR_WORD;
    }
    return RANK_PLAIN;
}

void error_line_find(struct bytes output, char ret[ERROR_LINE_SIZE])
{
    struct best_line best = {.text = ""};
    char previous[OUTPUT_LINE_SIZE] = ""; /* "": it cannot be an exception */
    bool follows_frames = false;

    struct output_lines lines = {.rest = output};
    while (output_lines_next(&lines)) {
        const char *line = lines.text;
        if (!lines.follows_gap && previous[0] != '\0' && is_frame_after_exception(line))
            offer(&best, RANK_EXCEPTION, previous);

        const bool may_be_exception = !lines.follows_gap && !is_indented(line);
        offer(&best, follows_frames && may_be_exception ? RANK_EXCEPTION : rank_of(line), line);

        const bool continues_frames = follows_frames && is_indented(line) && !lines.follows_gap;
        follows_frames = continues_frames || is_frame_before_exception(line);
        (void)snprintf(previous, sizeof previous, "%s", may_be_exception ? line : "");
    }
    memcpy(ret, best.text, sizeof best.text);
}

/* --- fingerprints --- */

enum {
    NAME_SIZE_MIN = 3,      /* of the letters in "sda1" */
    HEX_GROUP_SIZE_MIN = 4, /* as in a UUID */
    HEX_ID_SIZE_MIN = 7,    /* as in a commit */
    LISTED_WORD_MAX = 12,
    FIRST_NON_ASCII = 0x80,
};

/* These lists have a space on each side of each word. */
static const char time_words[] =
    " mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday jan feb mar apr may jun jul "
    "aug sep sept oct nov dec january february march april june july august september october november december am pm "
    "utc gmt bst cet cest eet eest est edt cst cdt mst mdt pst pdt aest aedt ";
static const char units[] = " ns us ms s sec secs second seconds m min mins minute minutes h hour hours d day days "
                            "b byte bytes k kb kib mb mib g gb gib t tb tib ";

struct word {
    const char *text;
    size_t size;
};

static bool is_word_byte(char byte)
{
    const bool is_letter = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
    return is_letter || (byte >= '0' && byte <= '9') || (uint8_t)byte >= FIRST_NON_ASCII;
}

/* Returns the first word of the text, which is empty at the end. */
static struct word first_word(const char *text)
{
    while (*text != '\0' && !is_word_byte(*text))
        text++;

    struct word word = {text, 0};
    while (is_word_byte(text[word.size]))
        word.size++;
    return word;
}

static bool is_listed(struct word word, const char *list)
{
    if (word.size == 0 || word.size > LISTED_WORD_MAX)
        return false;

    char spaced[LISTED_WORD_MAX + sizeof "  "] = " ";
    for (size_t i = 0; i < word.size; i++) {
        const char byte = word.text[i];
        spaced[1 + i] = (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
    }
    spaced[1 + word.size] = ' ';
    return strstr(list, spaced) != NULL;
}

static size_t count_leading(struct word word, const char *set)
{
    size_t count = 0;
    while (count < word.size && strchr(set, word.text[count]) != NULL)
        count++;
    return count;
}

static bool has_digit(struct word word)
{
    for (size_t i = 0; i < word.size; i++)
        if (word.text[i] >= '0' && word.text[i] <= '9')
            return true;
    return false;
}

static bool is_hexadecimal(struct word word)
{
    return count_leading(word, "abcdefABCDEF") == word.size;
}

/* Whether a word without a digit is an id, or a part of one. `before` is the previous word. */
static bool is_id(struct word word, struct word before)
{
    const bool has_hyphen = word.text[word.size] == '-' || (before.size > 0 && word.text[-1] == '-');
    if (is_hexadecimal(word) && word.size >= (has_hyphen ? HEX_GROUP_SIZE_MIN : HEX_ID_SIZE_MIN))
        return true;

    const bool is_of_mktemp = is_listed(before, " tmp ") && word.text[-1] == '.';
    return is_of_mktemp || (is_listed(before, " id ") && word.text[-1] == '=');
}

/* Returns how many bytes of the word count, from its beginning. */
static size_t lasting_size(struct word word, struct word before)
{
    if (has_digit(word)) {
        const struct word name = {word.text, count_leading(word, "abcdefghijklmnopqrstuvwxyz")};
        const struct word number = {word.text + name.size, word.size - name.size};
        const bool is_numbered_name = name.size >= NAME_SIZE_MIN && count_leading(number, DIGITS) == number.size;
        return is_numbered_name && !is_hexadecimal(name) ? name.size : 0;
    }
    if (is_id(word, before) || is_listed(word, time_words))
        return 0;
    if (!has_digit(before))
        return word.size;

    /* The number decides the unit, and whether the noun is a plural. */
    if (is_listed(word, units))
        return 0;
    return word.size - (word.text[word.size - 1] == 's');
}

uint32_t error_fingerprint(const char *text)
{
    uint64_t hash = 0;
    struct word before = {text, 0};
    for (struct word word = first_word(text); word.size > 0; word = first_word(word.text + word.size)) {
        const size_t size = lasting_size(word, before);
        if (size > 0)
            hash = hash64(hash, word.text, size);
        before = word;
    }
    return (uint32_t)hash != 0 ? (uint32_t)hash : 1;
}

uint32_t output_fingerprint(struct bytes output)
{
    enum { SET_BYTES = 8192, BITS = 8 };
    uint8_t set[SET_BYTES] = {0}; /* a bit for each fingerprint */

    struct output_lines lines = {.rest = output};
    while (output_lines_next(&lines)) {
        const uint32_t bit = error_fingerprint(lines.text) % (SET_BYTES * BITS);
        set[bit / BITS] |= (uint8_t)(1U << bit % BITS);
    }

    const uint32_t hash = (uint32_t)hash64(0, set, sizeof set);
    return hash != 0 ? hash : 1;
}
