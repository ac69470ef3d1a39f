#include "ctl/terminal/phrases.h"

#include <string.h>

/* # stands for a number. */
static const struct {
    const char *of_node, *for_people;
} phrases[] = {
    {"a failure alerts nobody, because no notifier covers it", "none for this job; see chronosctl notifier set --help"},
    {"nobody will get one, because there is no notifier", "none will be sent, because no alerts are set up"},
    {"runs on its parent's node or", "runs on the node of the job that it follows, or else on"},
    {"runs on only", "runs only on"},
    {"1 due time had no run", "1 scheduled run did not start"},
    {"# due times had no run", "# scheduled runs did not start"},
    {") runs", ") gets a new run"},
    {"has changed since its run; the present version # runs",
     "was edited after that run; the retry uses the new settings (version #)"},
};

/* Returns the size of the phrase in `text`, or 0. */
static size_t match(const char *text, const char *phrase, struct bytes *ret_number)
{
    const char *at = text;
    for (; *phrase != '\0'; phrase++) {
        const size_t size = *phrase == '#' ? strspn(at, "0123456789") : (size_t)(*at == *phrase);
        if (size == 0)
            return 0;
        if (*phrase == '#')
            *ret_number = (struct bytes){at, size};
        at += size;
    }

    const bool ends_word = strchr(" ,;:.", *at) != NULL;
    return ends_word ? (size_t)(at - text) : 0;
}

size_t phrase_simplify(const char *text, struct buffer *out)
{
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++) {
        struct bytes number = {"", 0};
        const size_t size = match(text, phrases[i].of_node, &number);
        if (size == 0)
            continue;

        for (const char *at = phrases[i].for_people; *at != '\0'; at++) {
            if (*at == '#')
                buffer_append(out, number.data, number.size);
            else
                buffer_append_char(out, *at);
        }
        return size;
    }
    return 0;
}
