/* Files below /etc name a user in each line and the crontabs of users do not, but neither states its kind. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/crontab/convert.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/lines.h"
#include "lib/shell/command_uses.h"

enum { ENTRIES_MAX = 20000 }; /* Further ones do not count, because no caller converts so many. */

bool crontab_may_begin_with_user(const char *text, char ret[CRON_USER_MAX + 1])
{
    const size_t size = strcspn(text, " \t");
    const char *command = text + size + strspn(text + size, " \t");
    const bool is_letter = ((*text | 0x20) >= 'a' && (*text | 0x20) <= 'z') || *text == '_';
    const bool is_name = is_letter && size <= CRON_USER_MAX && strcspn(text, "/$=\"'`;&|<>(){}*?!%:,#\\") >= size;
    if (!is_name || *command == '\0' || *command == '-')
        return false;

    (void)snprintf(ret, CRON_USER_MAX + 1, "%.*s", (int)size, text);
    return !command_is_among(ret,
                             " env cd test echo sh bash python python3 php perl ruby node make if for while export "
                             "set umask exec source sleep eval ");
}

enum crontab_format crontab_read_format(struct bytes text, crontab_word_visitor *visit, void *arg)
{
    auto_buffer struct buffer path = {.limit = text.size};
    uint32_t number = 0, entries = 0, of_anacron = 0, words = 0;
    bool lacks_user = false, names_root = false;
    struct bytes line;
    for (size_t at = 0; entries < ENTRIES_MAX && cron_next_line(text, &at, &line);) {
        auto_cron_syntax struct cron_syntax syntax;
        number++;
        if (!cron_syntax_read(CRON_DIALECT_LENIENT, NULL, "", line, &syntax))
            return CRONTAB_GUESS;

        if (syntax.kind == CRON_SYNTAX_VARIABLE && strcmp(cron_text_of(&syntax.name), "PATH") == 0) {
            buffer_clear(&path);
            buffer_append_string(&path, cron_text_of(&syntax.value));
        }
        if (syntax.kind == CRON_SYNTAX_NOTHING || syntax.kind == CRON_SYNTAX_VARIABLE)
            continue;

        entries++;
        of_anacron += crontab_is_of_anacron(syntax.text.data);
        if (syntax.kind == CRON_SYNTAX_REFUSED || syntax.command[0] == '\0' || lacks_user)
            continue;

        char word[CRON_USER_MAX + 1];
        lacks_user = !crontab_may_begin_with_user(syntax.command, word);
        if (lacks_user)
            continue;
        words++;
        names_root |= strcmp(word, "root") == 0;
        if (visit != NULL)
            visit(arg, number, word, cron_text_of(&path));
    }

    if (entries > 0 && of_anacron == entries)
        return CRONTAB_OF_ANACRON;
    if (words == 0 || lacks_user)
        return CRONTAB_USER;
    return names_root ? CRONTAB_SYSTEM : CRONTAB_GUESS;
}
