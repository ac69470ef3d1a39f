#include "model/command_text.h"

#include <stdbool.h>
#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/lookalike.h"

/* The closing quote, or the end of the text. */
static const char *quote_end(const char *at)
{
    const char quote = *at++;
    while (*at != '\0' && *at != quote)
        at += quote == '"' && at[0] == '\\' && at[1] != '\0' ? 2 : 1;
    return at;
}

/* Within a word, a dash or an apostrophe is probably part of a name. */
static bool is_syntax(const struct lookalike *found, bool begins_word)
{
    return found->ascii == ' ' || found->ascii == '"' || begins_word;
}

/* Stops at a here-document, whose text is free. */
static const struct lookalike *find_unquoted(const char *command)
{
    const char *end = command + strlen(command);
    for (const char *at = command; at < end && !(at[0] == '<' && at[1] == '<'); at++) {
        const bool begins_word = at == command || strchr(" \t\n=", at[-1]) != NULL;
        const struct lookalike *found = lookalike_at(at, (size_t)(end - at));
        if (found != NULL && is_syntax(found, begins_word))
            return found;
        if (*at == '"' || *at == '\'')
            at = quote_end(at);
        else if (*at == '#' && begins_word)
            at += strcspn(at, "\n");
        else if (*at == '\\' && at + 1 < end)
            at++;
    }
    return NULL;
}

void command_warn_of_lookalike(const cJSON *config, struct warnings *warnings)
{
    const char *command = json_get_string(config, "command");
    const struct lookalike *found = command != NULL ? find_unquoted(string_without_mark(command)) : NULL;
    if (found != NULL)
        warnings_add(warnings, "lookalike_character", "/config/command",
                     "has %s, which the shell takes as part of a word; %s", found->name, found->advice);
}
