/* Refuses each pattern that would silently match nothing. */
#include "lib/base/jobs/file_pattern.h"

static bool has_alternatives(const char *names)
{
    const char *brace = strchr(names, '{');
    const char *comma = brace != NULL ? strchr(brace, ',') : NULL;
    return comma != NULL && strchr(comma, '}') != NULL;
}

const char *file_pattern_split(const char *text, struct file_pattern *ret)
{
    if (text[0] != '/')
        return "must begin with \"/\", as in /srv/incoming/*.csv";

    const char *names = strrchr(text, '/') + 1;
    if (text + strcspn(text, "*?") < names)
        return "can have wildcards only after its last \"/\"; use one job for each directory";
    if (names[0] == '.')
        return "matches nothing, because names that begin with a dot are not listed";
    if (has_alternatives(names))
        return "cannot have alternatives in { }; use *, ? and [ ], or one job for each ending";

    *ret = (struct file_pattern){.directory = {text, (size_t)(names - text)}, .names = names[0] != '\0' ? names : "*"};
    return NULL;
}
