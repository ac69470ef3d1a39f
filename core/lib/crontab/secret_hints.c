#include "lib/crontab/secret_hints.h"

#include <string.h>
#include <strings.h>

static bool is_path_character(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (c != '\0' && strchr("_./-~+@", c) != NULL);
}

static bool has_secret_name(const char *name, size_t size)
{
    static const char *const parts[] = {"PASS",    "PWD",    "SECRET",     "TOKEN",       "CREDENTIAL",
                                        "API_KEY", "APIKEY", "ACCESS_KEY", "PRIVATE_KEY", NULL};
    bool folder = (size == 3 && memcmp(name, "PWD", 3) == 0) || (size == 6 && memcmp(name, "OLDPWD", 6) == 0);
    for (const char *const *part = parts; *part != NULL && !folder; part++)
        for (size_t i = 0, length = strlen(*part); i + length <= size; i++)
            if (strncasecmp(name + i, *part, length) == 0)
                return true;
    return false;
}

/* The position of the user in scheme://user:password@host, or NULL. */
static const char *find_login(const char *text)
{
    while ((text = strstr(text, "://")) != NULL) {
        text += 3;
        size_t size = strcspn(text, "/ \t\"'");
        const char *at = memchr(text, '@', size), *colon = memchr(text, ':', size);
        if (at != NULL && colon != NULL && colon < at)
            return text;
    }
    return NULL;
}

bool command_is_secret(const char *name, const char *value)
{
    return *value != '\0' && *value != '$' && (has_secret_name(name, strlen(name)) || find_login(value) != NULL);
}

const char *command_find_secret(const char *command, size_t *ret_size)
{
    const char *login = find_login(command);
    if (login != NULL) { /* the scheme, because the user may be a token */
        const char *scheme = login - strlen("://");
        while (scheme > command && scheme[-1] >= 'a' && scheme[-1] <= 'z')
            scheme--;
        *ret_size = (size_t)(login - scheme);
        return scheme;
    }
    for (const char *at = command; (at = strchr(at, '=')) != NULL; at++) {
        const char *begin = at;
        while (begin > command && is_path_character(begin[-1]) && begin[-1] != '/')
            begin--;
        if (has_secret_name(begin, (size_t)(at - begin)) && at[1] != '$' && strncmp(at + 1, "\"$", 2) != 0 &&
            strchr(" \t/", at[1]) == NULL) {
            *ret_size = (size_t)(at - begin);
            return begin;
        }
    }
    return NULL;
}
