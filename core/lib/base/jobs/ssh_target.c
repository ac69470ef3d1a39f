#include "lib/base/jobs/ssh_target.h"

#include <strings.h>

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define DIGITS "0123456789"

bool ssh_name_is_valid(const char *name)
{
    const size_t size = strspn(name, LETTERS DIGITS ".-_:@");
    const bool has_valid_size = size > 0 && size <= SSH_NAME_MAX;
    return has_valid_size && name[size] == '\0' && name[0] != '-';
}

bool ssh_variable_is_valid(const char *name)
{
    return strspn(name, LETTERS "_") > 0 && name[strspn(name, LETTERS DIGITS "_")] == '\0';
}

/* Returns the next word of the line, which is empty at its end. */
static struct bytes take_word(const char **at)
{
    *at += strspn(*at, " \t\r");
    const struct bytes word = {*at, strcspn(*at, " \t\r\n")};
    *at += word.size;
    return word;
}

/* A key begins with the length of its type's name, as four bytes in base64. */
static bool is_key(struct bytes word)
{
    return strncmp(word.data, "AAAA", strlen("AAAA")) == 0 && strspn(word.data, LETTERS DIGITS "+/=") == word.size;
}

static bool is_type(struct bytes word)
{
    return strspn(word.data, LETTERS DIGITS "-.@") == word.size && memchr(word.data, '-', word.size) != NULL;
}

bool ssh_host_key_next(const char **at, struct ssh_host_key *ret)
{
    *at += strspn(*at, " \t\r\n");
    while (**at == '#') {
        *at += strcspn(*at, "\n");
        *at += strspn(*at, " \t\r\n");
    }
    if (**at == '\0')
        return false;

    const struct bytes first = take_word(at);
    const struct bytes second = take_word(at);
    if (is_key(second))
        *ret = (struct ssh_host_key){.type = first, .key = second};
    else
        *ret = (struct ssh_host_key){.hosts = first, .type = second, .key = take_word(at)};
    ret->is_valid = is_type(ret->type) && is_key(ret->key);

    *at += strcspn(*at, "\n");
    return true;
}

struct bytes ssh_hosts_take(struct bytes *hosts)
{
    const char *begin = hosts->data, *comma = memchr(begin, ',', hosts->size);
    const size_t size = comma != NULL ? (size_t)(comma - begin) : hosts->size;
    const size_t taken = comma != NULL ? size + 1 : size;
    *hosts = (struct bytes){begin + taken, hosts->size - taken};

    const char *bracket = memchr(begin, ']', size);
    if (bracket != NULL && begin[0] == '[')
        return (struct bytes){begin + 1, (size_t)(bracket - begin) - 1};
    return (struct bytes){begin, size};
}

bool ssh_host_key_names(const struct ssh_host_key *key, const char *host)
{
    for (struct bytes hosts = key->hosts; key->is_valid && hosts.size > 0;) {
        const struct bytes name = ssh_hosts_take(&hosts);
        if (name.size == strlen(host) && strncasecmp(name.data, host, name.size) == 0)
            return true;
    }
    return false;
}
