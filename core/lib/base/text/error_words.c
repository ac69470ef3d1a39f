/* Finds error words. A new word gives jobs new ids of warnings, which their owners must accept again.
 * Apply uses them, too: see error_line.h. */
#include "lib/base/text/error_words.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The lead bytes of UTF-8 from Latin-1's letters to the end of Cyrillic. Other characters, such as quotation marks and
 * the no-break space, separate words. */
enum { LETTER_LEAD_FIRST = 0xC3, LETTER_LEAD_LAST = 0xD4, BYTE_COUNT = 256 };
enum { COUNTED_WORDS_MAX = 3 }; /* between a count and its participle, as in "0 loaded units failed" */

/* How a summary may give the number of a word. */
enum counting {
    UNCOUNTED,
    NOUN,       /* "0 error" and "error: 0" are harmless */
    PARTICIPLE, /* and so is "0 files failed" */
    PLURAL,     /* it needs a number above zero, because "checking for errors" is harmless */
};

struct error_word {
    const char *text; /* in lower case; NULL ends a list */
    enum counting counting;
};

#define WORDS(...) ((const struct error_word[]){__VA_ARGS__, {NULL, UNCOUNTED}})

/* By the first byte, so that most words of the output need no comparison. */
/* clang-format off */
static const struct error_word *const error_words[BYTE_COUNT] = {
    ['a'] = WORDS({"aucun fichier", UNCOUNTED}, {"aucun espace", UNCOUNTED}),
    ['c'] = WORDS({"cannot", UNCOUNTED}, {"can't", UNCOUNTED}, {"could not", UNCOUNTED}),
    ['d'] = WORDS({"denied", PARTICIPLE}, {"does not exist", UNCOUNTED}),
    ['e'] = WORDS({"error", NOUN}, {"errors", PLURAL}, {"exception", NOUN}, {"exceptions", PLURAL},
                  {"erreur", NOUN}, {"erreurs", PLURAL}),
    ['f'] = WORDS({"fatal", NOUN}, {"failed", PARTICIPLE}, {"failure", NOUN}, {"failures", PLURAL},
                  {"fehler", NOUN}, {"fehlgeschlagen", PARTICIPLE}),
    ['i'] = WORDS({"impossible", UNCOUNTED}, {"introuvable", PARTICIPLE}),
    ['k'] = WORDS({"keine berechtigung", UNCOUNTED}, {"kein speicherplatz", UNCOUNTED}),
    ['n'] = WORDS({"not found", PARTICIPLE}, {"no such", UNCOUNTED}, {"no space left", UNCOUNTED},
                  {"nicht gefunden", PARTICIPLE}),
    ['r'] = WORDS({"refused", PARTICIPLE}, {"read-only file system", UNCOUNTED}),
    ['t'] = WORDS({"traceback", UNCOUNTED}, {"timed out", PARTICIPLE}),
    ['u'] = WORDS({"unable to", UNCOUNTED}),
    /* lower() knows only ASCII. */
    [LETTER_LEAD_FIRST] = WORDS({"échec", NOUN}, {"Échec", NOUN}, {"échecs", PLURAL}, {"Échecs", PLURAL}),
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

/* Returns the beginning of the text that one space separates from `begin`, or NULL. */
static const char *find_previous(const char *line, const char *begin)
{
    if (begin == line || begin[-1] != ' ')
        return NULL;

    const char *before = begin - 1;
    while (before > line && strchr(" \t([", before[-1]) == NULL)
        before--;
    return before;
}

/* As in "0 failed" and "no error". A time such as "12:00:0" and a name such as "md-0" end with no count. */
static bool follows_negation(const char *line, const char *begin)
{
    static const char *const negations[] = {"0",      "no",   "without", "kein",   "keine",
                                            "keinen", "ohne", "aucun",   "aucune", "sans"};
    const char *before = find_previous(line, begin);
    if (before == NULL)
        return false;

    for (size_t i = 0; i < sizeof negations / sizeof *negations; i++)
        if (match_word(before, negations[i]) == begin - 1)
            return true;
    return false;
}

/* Whether the word looks like "files", and not like "has", "process", "status" or "analysis". */
static bool is_plural(const char *word, const char *end)
{
    const bool is_long = (size_t)(end - word) > strlen("has");
    return is_long && lower(end[-1]) == 's' && strchr("siu", lower(end[-2])) == NULL;
}

/* As in "0 files failed". It needs a plural, because the number in "shard 0 upload failed" is a name. */
static bool follows_zero_things(const char *line, const char *begin)
{
    for (int i = 0; i < COUNTED_WORDS_MAX; i++) {
        const char *word = find_previous(line, begin);
        if (word == NULL || is_digit(*word) || skip_word(word) != begin - 1)
            return false;
        if (i == 0 && !is_plural(word, begin - 1))
            return false;

        const char *count = find_previous(line, word);
        if (count != NULL && (match_word(count, "0") == word - 1 || match_word(count, "no") == word - 1))
            return true;
        begin = word;
    }
    return false;
}

/* Returns the end of a number such as "12" or "1,024", or NULL. A time, a date and a version are no numbers. */
static const char *match_number(const char *text)
{
    const char *end = text;
    while (is_digit(*end) || (end > text && *end == ',' && is_digit(end[1])))
        end++;
    if (end == text || letter_size(end) > 0)
        return NULL;

    const bool continues = *end != '\0' && strchr(".:-/", *end) != NULL && is_digit(end[1]);
    return continues ? NULL : end;
}

static bool is_above_zero(const char *number)
{
    return match_number(number) > number + strspn(number, "0,");
}

/* Returns the ":" or "=" after a word that ends here, or NULL. */
static const char *find_sign(const char *end)
{
    const char *sign = end + (*end == '"' || *end == '\'');
    sign += strspn(sign, " ");
    return *sign == ':' || *sign == '=' ? sign : NULL;
}

static const char *value_after(const char *sign)
{
    return sign + 1 + strspn(sign + 1, " \t");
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
    const char *sign = find_sign(end);
    if (sign == NULL)
        return false;

    const char *rest = match_empty_value(value_after(sign));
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

/* As in "error count 0" and "error count: 0". */
static bool has_zero_count(const char *end)
{
    const char *after_count = match_word(end, " count");
    if (after_count == NULL)
        return false;

    const bool has_number = *after_count == ' ' && match_number(after_count + 1) != NULL;
    return has_number ? !is_above_zero(after_count + 1) : has_empty_value(after_count);
}

/* As in "3 errors" and "Errors: 12". In "Files: 12 Errors: 0" and "sent 12 errors 0", the later number counts. */
static bool has_count_above_zero(const char *line, const char *begin, const char *end)
{
    const char *sign = find_sign(end);
    if (sign != NULL && match_number(value_after(sign)) != NULL)
        return is_above_zero(value_after(sign));

    const char *after_zero = match_word(end, " 0");
    if (has_empty_value(end) || (after_zero != NULL && *after_zero != ' '))
        return false;

    const char *count = find_previous(line, begin);
    return count != NULL && match_number(count) == begin - 1 && is_above_zero(count);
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
        if (word->counting == PLURAL)
            return has_count_above_zero(line, begin, end);
        if (word->counting == PARTICIPLE && follows_zero_things(line, begin))
            return false;

        const bool is_negated = follows_negation(line, begin) || has_empty_value(end) || has_zero_count(end);
        return word->counting == UNCOUNTED || !is_negated;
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
