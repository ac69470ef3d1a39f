/* ssh exits with 255 for each of its own failures, so only its messages tell them apart. OpenSSH does not translate
 * them. A message that this file does not know is passed on, and allows a retry. */
#include "login.h"

#include "lib/base/cleanup.h"

enum { EXIT_OF_SSH = 255, KEY_BYTES_MAX = 16 << 10, SHOWN_KEY_MAX = 100, SHOWN_ERROR_MAX = 160 };

static enum status explain_host_key(const struct target *target, bool shows_key, struct error *err)
{
    if (!shows_key)
        return error_set(err, STATUS_INVALID,
                         "the key of %.64s is not in host_key; \"chronosctl job check\" shows the offered key",
                         target->host);

    auto_buffer struct buffer key = {.limit = KEY_BYTES_MAX}, fingerprint = {.limit = KEY_BYTES_MAX};
    if (!client_fetch_host_key(target, &key, &fingerprint))
        return error_set(err, STATUS_INVALID, "the key of %.64s is not in host_key", target->host);
    if (key.size <= SHOWN_KEY_MAX)
        return error_set(err, STATUS_INVALID, "%.64s offers a key that is not in host_key: %s (%s)", target->host,
                         key.data, fingerprint.data);

    /* A message has no space for a key of RSA or ECDSA. */
    return error_set(err, STATUS_INVALID,
                     "%.64s offers a key that is not in host_key: %.*s (%s); ssh-keyscan prints it", target->host,
                     (int)strcspn(key.data, " "), key.data, fingerprint.data);
}

static struct bytes last_line_of(const char *text)
{
    const char *end = text + strlen(text);
    while (end > text && strchr("\r\n", end[-1]) != NULL)
        end--;

    const char *begin = end;
    while (begin > text && begin[-1] != '\n')
        begin--;
    return (struct bytes){begin, utf8_cut(begin, (size_t)(end - begin), SHOWN_ERROR_MAX)};
}

enum status login_explain(const struct target *target, int exit_code, const char *errors, bool shows_key,
                          struct error *err)
{
    const struct bytes line = last_line_of(errors);
    const char *text = line.data, *colon = line.size > 0 ? ": " : "";

    /* A forced command has run by now, so a retry would repeat it. */
    if (exit_code >= 0 && exit_code != EXIT_OF_SSH)
        return error_set(err, STATUS_INVALID,
                         "%.64s has not started sh, perhaps because of a forced command or the user's shell%s%.*s",
                         target->host, colon, (int)line.size, text);

    if (strstr(errors, "Host key verification failed") != NULL)
        return explain_host_key(target, shows_key, err);
    if (strstr(errors, "Load key \"") != NULL)
        return error_set(err, STATUS_INVALID, "key: is no private key that OpenSSH can read");
    if (strstr(errors, "Permission denied (") != NULL)
        return error_set(err, STATUS_INVALID,
                         "%.64s has refused the key; check user, authorized_keys, and that the key has no passphrase",
                         target->host);
    return error_set(err, STATUS_IO, "cannot log in to %.64s%s%.*s", target->host, colon, (int)line.size, text);
}
