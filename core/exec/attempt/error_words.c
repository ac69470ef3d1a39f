/* Finds error words. A new word gives jobs new ids of warnings, which their owners must accept again. */
#include "exec/attempt/error_words.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The lead bytes of UTF-8 from Latin-1's letters to the end of Cyrillic. Other characters, such as quotation marks and
 * the no-break space, separate words. */
enum { LETTER_LEAD_FIRST = 0xC3, LETTER_LEAD_LAST = 0xD4, BYTE_COUNT = 256 };

struct error_word {
    const char *text;  /* in lower case; NULL ends a list */
    bool is_countable; /* a summary may give its number, as in "0 failed" */
};

#define WORDS(...) ((const struct error_word[]){__VA_ARGS__, {NULL, false}})

/* By the first byte, so that most words of the output need no comparison. */
/* clang-format off */
static const struct error_word *const error_words[BYTE_COUNT] = {
    ['a'] = WORDS({"aucun fichier", false}, {"aucun espace", false}),
    ['c'] = WORDS({"cannot", false}, {"can't", false}, {"could not", false}),
    ['d'] = WORDS({"denied", true}, {"does not exist", false}),
    ['e'] = WORDS({"error", true}, {"exception", true}, {"erreur", true}),
    ['f'] = WORDS({"fatal", true}, {"failed", true}, {"failure", true}, {"fehler", true}, {"fehlgeschlagen", true}),
    ['i'] = WORDS({"impossible", false}, {"introuvable", true}),
    ['k'] = WORDS({"keine berechtigung", false}, {"kein speicherplatz", false}),
    ['n'] = WORDS({"not found", true}, {"no such", false}, {"no space left", false}, {"nicht gefunden", true}),
    ['r'] = WORDS({"refused", true}, {"read-only file system", false}),
    ['t'] = WORDS({"traceback", false}, {"timed out", true}),
    ['u'] = WORDS({"unable to", false}),
    [LETTER_LEAD_FIRST] = WORDS({"échec", true}, {"Échec", true}), /* lower() knows only ASCII */
};
/* clang-format on */

/* --- characters --- */

static uint8_t lower(char byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte - 'A' + 'a') : (uint8_t)byte;
}

static bool is_digit(char byte)
{
    return byte >= '0' && byte <= '9';
}

/* Returns the number of bytes of the letter or digit at this place, or 0 for any other character. */
static size_t letter_size(const char *at)
{
    const uint8_t first = (uint8_t)at[0];
    const bool is_ascii_letter = (uint8_t)((first | ('a' - 'A')) - 'a') <= 'z' - 'a';
    if (is_ascii_letter || is_digit(at[0]))
        return 1;

    const bool is_lead = first >= LETTER_LEAD_FIRST && first <= LETTER_LEAD_LAST;
    return is_lead && at[1] != '\0' ? 2 : 0;
}

static const char *skip_word(const char *at)
{
    for (size_t size = letter_size(at); size > 0; size = letter_size(at))
        at += size;
    return at;
}

/* Returns the end of `word` if the text begins with it as a whole word, and otherwise NULL. */
static const char *match_word(const char *text, const char *word)
{
    for (; *word != '\0'; text++, word++)
        if (lower(*text) != (uint8_t)*word)
            return NULL;
    return letter_size(text) == 0 ? text : NULL;
}

/* --- the context of a word --- */

static bool joins_name(char byte)
{
    return byte == '/' || byte == '-' || byte == '_';
}

/* As in "/var/log/error", "on-failure", "app.error" and "error.log". The dots of "Saving...failed" join no name. */
static bool is_part_of_name(const char *line, const char *begin, const char *end)
{
    const bool has_extension = end[0] == '.' && letter_size(end + 1) > 0;
    if (has_extension || joins_name(end[0]))
        return true;
    if (begin == line)
        return false;

    const bool follows_dots = begin - line >= 2 && begin[-2] == '.';
    return joins_name(begin[-1]) || (begin[-1] == '.' && !follows_dots);
}

/* As in "0 failed" and "no error". A time such as "12:00:0" and a name such as "md-0" end with no count. */
static bool follows_negation(const char *line, const char *begin)
{
    static const char *const negations[] = {"0",      "no",   "without", "kein",   "keine",
                                            "keinen", "ohne", "aucun",   "aucune", "sans"};
    if (begin == line || begin[-1] != ' ')
        return false;

    const char *before = begin - 1;
    while (before > line && strchr(" \t([", before[-1]) == NULL)
        before--;
    for (size_t i = 0; i < sizeof negations / sizeof *negations; i++)
        if (match_word(before, negations[i]) == begin - 1)
            return true;
    return false;
}

/* Returns the end of the value at this place if it means "nothing", and otherwise NULL. */
static const char *match_empty_value(const char *value)
{
    static const char *const values[] = {"0", "none", "null", "nil", "<nil>", "false", "\"\"", "''", "[]", "{}"};
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        const char *end = match_word(value, values[i]);
        if (end != NULL)
            return end;
    }
    return NULL;
}

/* As in "failed: 0", "failed=0" and `"error": null`. In "error: 0 bytes written", the number begins a sentence. */
static bool has_empty_value(const char *end)
{
    const char *sign = end + (*end == '"' || *end == '\'');
    sign += strspn(sign, " ");
    if (*sign != ':' && *sign != '=')
        return false;

    const char *rest = match_empty_value(sign + 1 + strspn(sign + 1, " \t"));
    if (rest == NULL)
        return false;
    if (*rest == '.' || *rest == ':')
        return !is_digit(rest[1]);
    if (*sign == '=' || *rest != ' ')
        return true;

    const char *after_next_word = skip_word(rest + 1);
    const bool is_next_field = *after_next_word == ':' || *after_next_word == '=';
    return after_next_word == rest + 1 || is_next_field;
}

/* Whether an error word begins at this place. `candidates` are the words with its first byte. */
static bool is_error_word(const char *line, const char *begin, const struct error_word *candidates)
{
    for (const struct error_word *word = candidates; word->text != NULL; word++) {
        const char *end = match_word(begin, word->text);
        if (end == NULL)
            continue;
        if (is_part_of_name(line, begin, end))
            return false;

        const bool is_negated = follows_negation(line, begin) || has_empty_value(end);
        return !word->is_countable || !is_negated;
    }
    return false;
}

bool error_words_are_in(const char *line)
{
    for (const char *at = line; *at != '\0';) {
        if (letter_size(at) == 0) {
            at++;
            continue;
        }

        const struct error_word *candidates = error_words[lower(*at)];
        if (candidates != NULL && is_error_word(line, at, candidates))
            return true;
        at = skip_word(at);
    }
    return false;
}
