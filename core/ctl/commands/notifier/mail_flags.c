#include "ctl/commands/notifier/mail_flags.h"

#include <string.h>

#include <chronos/secret_reference.h>

#include "ctl/commands/notifier/mail_url.h"
#include "lib/base/json_get.h"

const char *mail_flags_first(const struct arguments *arguments)
{
    static const char *const names[] = {"email", "smtp", "sender", "password", "tls"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (arguments_has(arguments, names[i]))
            return names[i];
    return NULL;
}

/* "" removes the option. False: out of memory. */
static bool put_text(cJSON *config, const char *name, const char *text)
{
    cJSON_DeleteItemFromObjectCaseSensitive(config, name);
    return text[0] == '\0' || cJSON_AddStringToObject(config, name, text) != NULL;
}

/* The URL replaces all that it can say, so that a new server inherits neither a port nor `tls: none`. */
static int put_server(const struct arguments *arguments, cJSON *config)
{
    struct mail_url url;
    struct error err;
    if (mail_url_parse(arguments_text(arguments, "smtp"), &url, &err) != STATUS_OK)
        return complain_usage("--smtp: %s", err.message);
    if (url.begins_with_tls && arguments_has(arguments, "tls"))
        return complain_usage("smtps:// always uses TLS; leave out --tls, or write smtp://");

    bool is_whole = put_text(config, "host", url.host);
    is_whole &= put_text(config, "tls", url.begins_with_tls ? "implicit" : "starttls");
    is_whole &= put_text(config, "user", url.user);
    if (url.user[0] == '\0') {
        cJSON_DeleteItemFromObjectCaseSensitive(config, "password");
        cJSON_DeleteItemFromObjectCaseSensitive(config, "oauth");
    }

    cJSON_DeleteItemFromObjectCaseSensitive(config, "port");
    if (url.port != 0)
        is_whole &= cJSON_AddNumberToObject(config, "port", url.port) != NULL;
    return is_whole ? EXIT_CODE_OK : complain_no_memory();
}

static bool is_reference(const char *text)
{
    const bool is_one_term = strncmp(text, "${", 2) == 0 && strcspn(text, "}") == strlen(text) - 1;
    return is_one_term && text_has_secret(text);
}

int mail_flags_put(const struct arguments *arguments, cJSON *config)
{
    if (arguments_has(arguments, "password") && !is_reference(arguments_text(arguments, "password")))
        return complain_usage("--password takes a reference in single quotes, not the password: '${var:NAME}' for a "
                              "secret variable, or '${file:/path}' for a file on each node");

    if (arguments_has(arguments, "smtp")) {
        const int code = put_server(arguments, config);
        if (code != EXIT_CODE_OK)
            return code;
    }

    static const struct {
        const char *flag, *option;
    } texts[] = {{"sender", "from"}, {"password", "password"}, {"tls", "tls"}};
    bool is_whole = true;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (arguments_has(arguments, texts[i].flag))
            is_whole &= put_text(config, texts[i].option, arguments_text(arguments, texts[i].flag));
    return is_whole ? EXIT_CODE_OK : complain_no_memory();
}

static const char *find_missing(const cJSON *config)
{
    if (json_get(config, "host") == NULL)
        return "a mail server: add --smtp smtp://HOST, or for one on each node --smtp smtp://localhost --tls none";
    if (json_get(config, "from") == NULL)
        return "a sender: add --sender ADDRESS";
    if (json_get(config, "to") == NULL)
        return "a recipient: add --email ADDRESS";

    const bool has_user = json_get_string(config, "user") != NULL;
    const bool has_secret = json_get_string(config, "password") != NULL || cJSON_IsObject(json_get(config, "oauth"));
    if (has_user == has_secret)
        return NULL;
    return has_user ? "the password of its user: add --password '${var:NAME}'"
                    : "a user for its login: write --smtp smtp://USER@HOST";
}

int mail_flags_check(const cJSON *config)
{
    const char *missing = find_missing(config);
    if (missing == NULL)
        return EXIT_CODE_OK;

    complain(NULL, "the notifier needs %s", missing);
    return EXIT_CODE_REFUSED; /* as if the server had refused it */
}
