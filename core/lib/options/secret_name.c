#include "lib/options/secret_name.h"

#include <string.h>
#include <strings.h>

enum {
    TAIL_SIZE = 128, /* of a longer name only the end is checked */
    WORDS_MAX = TAIL_SIZE,
};

/* Secret only as a whole word: "key" is one in API_KEY, but not in KEYBOARD. */
static const char *const whole_words[] = {"key", "pass", "pwd",  "pw",  "auth",    "jwt",
                                          "otp", "sig",  "cred", "dsn", "session", NULL};
/* Also secret at the end of a longer word: PGPASSWORD, authtoken. */
static const char *const endings[] = {"password",  "passwd",     "passphrase", "passcode",   "secret",
                                      "token",     "credential", "cookie",     "signature",  "apikey",
                                      "accesskey", "secretkey",  "privatekey", "accountkey", "authorization",
                                      "sessionid", "sessid",     NULL};
/* "key" after one of these words is not secret. */
static const char *const open_keys[] = {"public", "primary", "foreign", "sort", "partition", "idempotency", NULL};
/* A name that ends with one of these describes the secret but does not contain it. */
static const char *const describing[] = {
    "file",    "path",    "dir",      "url",        "uri",      "endpoint", "host",   "port",      "name",
    "id",      "user",    "username", "email",      "type",     "mode",     "format", "algorithm", "ttl",
    "timeout", "expires", "expiry",   "expiration", "age",      "length",   "size",   "limit",     "count",
    "prefix",  "version", "enabled",  "required",   "provider", "stdin",    "socket", "sock",      NULL};

struct word {
    const char *text;
    size_t size;
};

static bool is_upper(char c)
{
    return c >= 'A' && c <= 'Z';
}

static bool is_letter(char c)
{
    return is_upper(c) || (c >= 'a' && c <= 'z');
}

/* Compares the first letter first, which matters for a text with many names. */
static bool word_equals(struct word word, const char *text)
{
    return (word.text[0] | 0x20) == text[0] && strlen(text) == word.size &&
           strncasecmp(word.text, text, word.size) == 0;
}

static bool is_one_of(struct word word, const char *const *list)
{
    for (; *list != NULL; list++)
        if (word_equals(word, *list))
            return true;
    return false;
}

static bool ends_in_one_of(struct word word, const char *const *list)
{
    for (; *list != NULL; list++) {
        size_t size = strlen(*list);
        if (word.size >= size && (word.text[word.size - 1] | 0x20) == (*list)[size - 1] &&
            strncasecmp(word.text + word.size - size, *list, size) == 0)
            return true;
    }
    return false;
}

/* "tokens" becomes "token"; "pass" stays. */
static struct word singular(struct word word)
{
    bool is_plural =
        word.size > 3 && (word.text[word.size - 1] | 0x20) == 's' && (word.text[word.size - 2] | 0x20) != 's';
    return (struct word){word.text, word.size - is_plural};
}

/* Finds the end of a word: before a character that is no letter, in apiKey before the K, in HTTPToken before the T. */
static size_t word_size(const char *at, const char *end)
{
    size_t size = 1, left = (size_t)(end - at);
    while (size < left && is_letter(at[size])) {
        bool rises = is_upper(at[size]) && !is_upper(at[size - 1]);
        bool begins = is_upper(at[size]) && size + 1 < left && is_letter(at[size + 1]) && !is_upper(at[size + 1]);
        if (rises || begins)
            break;
        size++;
    }
    return size;
}

static size_t split(const char *name, size_t size, struct word *words)
{
    const char *end = name + size;
    size_t count = 0;
    while (name < end) {
        if (!is_letter(*name)) {
            name++;
            continue;
        }
        words[count] = (struct word){name, word_size(name, end)};
        name += words[count++].size;
    }
    return count;
}

/* Joins letters that only letter case separates: "passWord" is "password". */
static bool any_run_ends_secret(const char *name, size_t size)
{
    for (size_t at = 0; at < size;) {
        size_t run = 0;
        while (at + run < size && is_letter(name[at + run]))
            run++;
        if (run > 0 && ends_in_one_of(singular((struct word){name + at, run}), endings))
            return true;
        at += run + 1;
    }
    return false;
}

static bool is_secret_word(const struct word *words, size_t at)
{
    struct word word = singular(words[at]);
    if (word.size < 2)
        return false;
    if (word_equals(word, "key") && at > 0 && is_one_of(words[at - 1], open_keys))
        return false;
    return is_one_of(word, whole_words) || ends_in_one_of(word, endings);
}

/* True for SECRET_NAME and MAX_TOKENS. False for the id of a session or SECRET_ID, which are secrets themselves. */
static bool only_describes(const struct word *words, size_t count)
{
    if (is_one_of(words[0], (const char *const[]){"max", "min", NULL}))
        return true;
    if (count > 1 && word_equals(words[count - 1], "id") &&
        is_one_of(words[count - 2], (const char *const[]){"session", "secret", NULL}))
        return false;
    return is_one_of(words[count - 1], describing);
}

bool secret_name(const char *name, size_t size)
{
    struct word words[WORDS_MAX];
    if (size > TAIL_SIZE) {
        name += size - TAIL_SIZE;
        size = TAIL_SIZE;
    }
    size_t count = split(name, size, words);
    bool is_directory = size >= 3 && memcmp(name + size - 3, "PWD", 3) == 0 &&
                        (size == 3 || (size == 6 && memcmp(name, "OLD", 3) == 0));
    if (count == 0 || is_directory || only_describes(words, count))
        return false;
    for (size_t i = 0; i < count; i++)
        if (is_secret_word(words, i))
            return true;
    return any_run_ends_secret(name, size);
}
