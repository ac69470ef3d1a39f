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

static char lower(char byte)
{
    return (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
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
enum rank { RANK_PLAIN, RANK_CLOSING, RANK_BEFORE_CLOSING, RANK_ERROR_WORD, RANK_EXCEPTION };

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

/* Whether the line only says that there were errors. */
static bool is_closing(const char *line)
{
    /* In lower case. "#" is a number, and "\n" is either end of the line. */
    /* clang-format off */
    static const char *const phrases[] = {
        "previous error", "earlier error", "errors above", "error above", "above error", "see above",
        "vorheriger fehler", "erreurs précédentes",
        " # errors\n", " # errors.", "\n# errors\n", " error generated.", " errors generated.", " errors occurred\n",
        "exit code #\n", "exit code #.\n", "exit status #\n", "exit status #.\n", "exited with code #\n",
        "returned # exit status", "returned an error code (#)",
        "error is not recoverable", "child returned status #", "\nrsync error: ",
        "] error #\n", "] fehler #\n", "] erreur #\n", "build stopped: ", "\nbuild failed", "build failure\n",
        "some index files failed to download", "unable to fetch some archives", "failed to push some refs",
        "a complete log of this run", "background on this error"};
    /* clang-format on */
    char shape[OUTPUT_LINE_SIZE + 2] = "\n";
    size_t size = 1;
    while (*line != '\0') {
        const size_t digits = strspn(line, DIGITS);
        shape[size++] = (char)(digits > 0 ? '#' : lower(*line));
        line += digits > 0 ? digits : 1;
    }
    shape[size] = '\n';

    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
        if (strstr(shape, phrases[i]) != NULL)
            return true;
    return false;
}

/* Whether the line has the form in which programs complain, as in "gzip: stdin: not in gzip format". */
static bool is_diagnostic(const char *line)
{
    const size_t name = strspn(line, "abcdefghijklmnopqrstuvwxyz" DIGITS "/._-");
    return name > strspn(line, DIGITS) && begins_with(line + name, ": ") && !begins_with(line, "make: ");
}

/* Of several closing lines, the first is the nearest to the error. */
static void offer_closing(struct best_line *best, const char *line, const char *previous)
{
    if (is_diagnostic(previous) && !is_closing(previous))
        offer(best, RANK_BEFORE_CLOSING, previous);
    else if (best->rank < RANK_CLOSING)
        offer(best, RANK_CLOSING, line);
}

/* Finds the line that the run's machine has noted before the gap. */
static bool find_note(struct bytes rest, char ret[ERROR_LINE_SIZE])
{
    while (rest.size > 0) {
        char line[OUTPUT_LINE_SIZE];
        take_line(&rest, line);
        if (!begins_with(line, ERROR_NOTE_BEGIN) || line[strlen(line) - 1] != ']' || !begins_with_gap(rest))
            continue;

        const char *text = line + strlen(ERROR_NOTE_BEGIN);
        (void)snprintf(ret, ERROR_LINE_SIZE, "%.*s", (int)utf8_cut(text, strlen(text) - 1, ERROR_LINE_SIZE - 1), text);
        return true;
    }
    return false;
}

void error_line_find(struct bytes output, char ret[ERROR_LINE_SIZE])
{
    if (find_note(output, ret))
        return;

    struct best_line best = {.text = ""};
    char previous[OUTPUT_LINE_SIZE] = ""; /* "": it cannot be an exception, or the cause of a closing line */
    bool follows_frames = false;

    struct output_lines lines = {.rest = output};
    while (output_lines_next(&lines)) {
        const char *line = lines.text;
        if (!lines.follows_gap && previous[0] != '\0' && is_frame_after_exception(line))
            offer(&best, RANK_EXCEPTION, previous);

        const bool may_be_exception = !lines.follows_gap && !is_indented(line);
        const enum rank rank = follows_frames && may_be_exception ? RANK_EXCEPTION : rank_of(line);
        const bool is_complaint = rank == RANK_ERROR_WORD || (rank == RANK_PLAIN && is_diagnostic(line));
        if (is_complaint && is_closing(line))
            offer_closing(&best, line, lines.follows_gap ? "" : previous);
        else
            offer(&best, rank, line);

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
    for (size_t i = 0; i < word.size; i++)
        spaced[1 + i] = lower(word.text[i]);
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

/* Whether the word looks like the six random letters of mkdtemp, as in systemd's "logind.service-kQzPwa". */
static bool is_random_suffix(struct word word, struct word before)
{
    if (word.size != strlen("XXXXXX") || before.size == 0 || strchr(".-", word.text[-1]) == NULL)
        return false;

    bool has_small = false, has_inner_capital = false;
    for (size_t i = 0; i < word.size; i++) {
        const bool is_capital = lower(word.text[i]) != word.text[i];
        has_small |= !is_capital;
        has_inner_capital |= is_capital && i > 0;
    }
    return has_small && has_inner_capital;
}

/* Whether a word without a digit is an id, or a part of one. `before` is the previous word. */
static bool is_id(struct word word, struct word before)
{
    const bool has_hyphen = word.text[word.size] == '-' || (before.size > 0 && word.text[-1] == '-');
    if (is_hexadecimal(word) && word.size >= (has_hyphen ? HEX_GROUP_SIZE_MIN : HEX_ID_SIZE_MIN))
        return true;

    const bool is_of_mktemp = is_listed(before, " tmp ") && word.text[-1] == '.';
    return is_of_mktemp || is_random_suffix(word, before) || (is_listed(before, " id ") && word.text[-1] == '=');
}

/* Whether the text before `end` ends with the whole word or words of `label`, which is in lower case. */
static bool ends_with_label(const char *text, const char *end, const char *label)
{
    if ((size_t)(end - text) < strlen(label))
        return false;

    const char *begin = end - strlen(label);
    for (size_t i = 0; label[i] != '\0'; i++)
        if (lower(begin[i]) != label[i])
            return false;
    return begin == text || !is_word_byte(begin[-1]);
}

/* Whether this word of the text is the HTTP status of a failure. Exit codes are lower. */
static bool is_http_status(const char *text, struct word word)
{
    if (word.size != strlen("500") || count_leading(word, DIGITS) != word.size || strchr("345", word.text[0]) == NULL)
        return false;

    const char *after = word.text + word.size;
    if (begins_with(after, " Client Error") || begins_with(after, " Server Error") ||
        begins_with(after, " error responses"))
        return true;

    const char *end = word.text;
    while (end > text && strchr(" :=('\"", end[-1]) != NULL)
        end--;
    if (*end == ':' && after[0] == ' ' && after[1] >= 'a' && after[1] <= 'z')
        return false; /* as in "status: 350 rows failed" */
    if (end + 1 == word.text && after[0] == ':' && ends_with_label(text, end, "error"))
        return true; /* wget */

    static const char *const labels[] = {"returned error", "http",        "http/1.0",   "http/1.1",    "http/2",
                                         "http/3",         "http error",  "httperror",  "http code",   "http_code",
                                         "status",         "status code", "statuscode", "status_code", "response code"};
    for (size_t i = 0; i < sizeof labels / sizeof *labels; i++)
        if (ends_with_label(text, end, labels[i]))
            return true;
    return false;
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
        const size_t size = is_http_status(text, word) ? word.size : lasting_size(word, before);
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
