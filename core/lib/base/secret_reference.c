#include "lib/base/secret_reference.h"

#include <string.h>
#include <strings.h>

#include "lib/base/limits.h"
#include "lib/base/nearest.h"

static bool begins_with(const char *text, const char *begin)
{
    return strncmp(text, begin, strlen(begin)) == 0;
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/* Of an environment variable or a shared one. */
static size_t variable_name_size(const char *name)
{
    size_t size = 0;
    for (; size <= PLUGIN_REFERENCE_MAX; size++) {
        char c = name[size];
        if (!is_letter(c) && c != '_' && !(size > 0 && c >= '0' && c <= '9'))
            break;
    }
    return size;
}

/* A path also ends at the next "${", so that the time stays linear. */
static size_t file_path_size(const char *path)
{
    size_t size = 0;
    for (; path[0] == '/' && size <= PLUGIN_REFERENCE_MAX; size++) {
        unsigned char c = (unsigned char)path[size];
        if (c < 0x20 || c == 0x7f || c == '}' || (c == '$' && path[size + 1] == '{'))
            break;
    }
    return size > 1 ? size : 0;
}

/* `text` begins with "${". Returns an empty SECRET_LITERAL if it is no reference. */
static struct secret_piece read_reference(const char *text)
{
    struct secret_piece piece = {.kind = SECRET_LITERAL};
    if (begins_with(text + 2, "env:"))
        piece = (struct secret_piece){SECRET_REFERENCE, text + 6, variable_name_size(text + 6), "env"};
    else if (begins_with(text + 2, "var:"))
        piece = (struct secret_piece){SECRET_REFERENCE, text + 6, variable_name_size(text + 6), "var"};
    else if (begins_with(text + 2, "file:"))
        piece = (struct secret_piece){SECRET_REFERENCE, text + 7, file_path_size(text + 7), "file"};
    if (piece.size == 0 || piece.size > PLUGIN_REFERENCE_MAX || piece.text[piece.size] != '}')
        return (struct secret_piece){.kind = SECRET_LITERAL};
    return piece;
}

bool variable_name_is_valid(const char *name)
{
    size_t size = variable_name_size(name);
    return size > 0 && size <= JOB_NAME_MAX && name[size] == '\0';
}

size_t secret_reference_size(const char *text)
{
    struct secret_piece piece =
        begins_with(text, "${") ? read_reference(text) : (struct secret_piece){.kind = SECRET_LITERAL};
    return piece.kind == SECRET_REFERENCE ? (size_t)(piece.text - text) + piece.size + 1 : 0;
}

/* The position of the next "$${" or reference, or the end. */
static const char *literal_end(const char *at)
{
    while (*(at += strcspn(at, "$")) != '\0') {
        size_t dollars = strspn(at, "$");
        const char *last = at + dollars - 1;
        if (last[1] == '{' && dollars > 1)
            return last - 1;
        if (last[1] == '{' && read_reference(last).kind == SECRET_REFERENCE)
            return last;
        at = last + 1;
    }
    return at;
}

struct secret_piece secret_next(const char **at)
{
    const char *begin = *at;
    if (*begin == '\0')
        return (struct secret_piece){.kind = SECRET_END, .text = begin};
    struct secret_piece piece =
        begins_with(begin, "${") ? read_reference(begin) : (struct secret_piece){.kind = SECRET_LITERAL};
    if (piece.kind == SECRET_REFERENCE) {
        *at = piece.text + piece.size + 1;
        return piece;
    }
    const bool is_escape = begins_with(begin, "$${");
    *at = literal_end(begin + (is_escape ? 3 : begins_with(begin, "${") ? 2 : 0));
    piece.text = begin + is_escape;
    piece.size = (size_t)(*at - piece.text);
    return piece;
}

bool secret_text_has_reference(const char *text)
{
    struct secret_piece piece;
    do
        piece = secret_next(&text);
    while (piece.kind == SECRET_LITERAL);
    return piece.kind == SECRET_REFERENCE;
}

bool secret_text_has_variable(const char *text)
{
    for (struct secret_piece piece; (piece = secret_next(&text)).kind != SECRET_END;)
        if (piece.kind == SECRET_REFERENCE && strcmp(piece.reference, "var") == 0)
            return true;
    return false;
}

bool secret_text_is_reference(const char *text)
{
    bool any = false;
    for (;; any = true) {
        struct secret_piece piece = secret_next(&text);
        if (piece.kind != SECRET_REFERENCE)
            return piece.kind == SECRET_END && any;
    }
}

void secret_text_escape(struct buffer *out, const char *text)
{
    const char *from = text;
    for (const char *at = text; (at = strstr(at, "${")) != NULL; at += 2) {
        if ((at == text || at[-1] != '$') && secret_reference_size(at) == 0)
            continue;
        buffer_append(out, from, (size_t)(at - from));
        buffer_append_char(out, '$');
        from = at;
    }
    buffer_append_string(out, from);
}

/* "evn" for "env": edit_distance counts two wrong letters. */
static bool is_swapped(const char *word, size_t size, const char *kind)
{
    size_t at = 0;
    if (size != strlen(kind))
        return false;
    while (at < size && word[at] == kind[at])
        at++;
    return at + 1 < size && word[at] == kind[at + 1] && word[at + 1] == kind[at] &&
           strncmp(word + at + 2, kind + at + 2, size - at - 2) == 0;
}

/* "${env:" and the like, with at most one wrong letter or two swapped ones: returns the size with the colon, or 0. */
static size_t nearly_kind_size(const char *at)
{
    static const char *const kinds[] = {"env", "var", "file"};
    size_t size = 0;
    while (is_letter(at[2 + size]))
        size++;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && at[2 + size] == ':'; i++)
        if (edit_distance(at + 2, size, kinds[i], strlen(kinds[i])) <= 1 || is_swapped(at + 2, size, kinds[i]))
            return size + 3;
    return 0;
}

bool secret_text_has_near_miss(const char *text)
{
    for (const char *at = text; (at = strstr(at, "${")) != NULL; at += 2) {
        size_t size = nearly_kind_size(at);
        bool is_escaped = at > text && at[-1] == '$';
        char c = size > 0 && !is_escaped ? at[size] : '-';
        bool is_name = is_letter(c) || c == '_' || c == '.' || c == '/' || c == '}';
        if (is_name && secret_reference_size(at) == 0)
            return true;
    }
    return false;
}

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_CHARACTERS LETTERS "0123456789_-."

/* Also with more words, as in "aws-sm". */
static bool is_store(const char *word)
{
    static const char *const stores[] = {"vault",      "bao",     "ssm",    "secret", "secrets", "secretsmanager",
                                         "sm",         "aws",     "gcp",    "gsm",    "azure",   "keyvault",
                                         "kms",        "kv",      "op",     "sops",   "consul",  "k8s",
                                         "kubernetes", "doppler", "keyring"};
    size_t size = strcspn(word, ":_-.");
    for (size_t i = 0; i < sizeof stores / sizeof *stores; i++)
        if (strlen(stores[i]) == size && strncasecmp(word, stores[i], size) == 0)
            return true;
    return false;
}

/* A shell reads what follows the colon as a number, so "${text:start}" is an expansion, but "${text:a/b}" hardly. */
static bool is_other_reference(const char *word)
{
    size_t size = strspn(word, NAME_CHARACTERS);
    if (size == 0 || word[size] != ':' || strchr(LETTERS, word[0]) == NULL)
        return false;
    if (memchr(word, '-', size) != NULL && !is_store(word)) /* a default, as in "${url-http://host}" */
        return false;
    const char *name = word + size + 1, *rest = name + strspn(name, NAME_CHARACTERS);
    if (name[0] == '/')
        return true;
    if (name[0] == '\0' || strchr(LETTERS "_", name[0]) == NULL)
        return false;
    return is_store(word) || (rest[0] == '/' && rest[1] != '\0' && strchr(LETTERS, rest[1]) != NULL);
}

size_t secret_other_store_size(const char *text)
{
    if (strncmp(text, "${", 2) != 0)
        return 0;
    const size_t size = 2 + strspn(text + 2, NAME_CHARACTERS ":/#");
    const bool is_one = text[size] == '}' && is_other_reference(text + 2) && is_store(text + 2);
    return is_one && strncasecmp(text + 2, "secret", strlen("secret")) != 0 ? size + 1 : 0;
}

bool secret_text_names_other_store(const char *text)
{
    for (const char *at = text; (at = strstr(at, "${")) != NULL; at += 2) {
        bool is_escaped = at > text && at[-1] == '$';
        if (!is_escaped && nearly_kind_size(at) == 0 && is_other_reference(at + 2))
            return true;
    }
    return false;
}
