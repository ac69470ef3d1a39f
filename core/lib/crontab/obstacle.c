#include "lib/crontab/obstacle.h"

#include <stddef.h>

struct wording {
    const char *word, *text;
};

#define X(name, word, text) {word, text},
static const struct wording obstacles[] = {CRON_OBSTACLE_TABLE(X)}, notes[] = {CRON_NOTE_TABLE(X)};
#undef X

const char *cron_obstacle_word(enum cron_obstacle obstacle)
{
    return obstacles[obstacle].word;
}

const char *cron_obstacle_text(enum cron_obstacle obstacle)
{
    return obstacles[obstacle].text;
}

const char *cron_note_word(enum cron_note_kind kind)
{
    return notes[kind].word;
}

const char *cron_note_text(enum cron_note_kind kind)
{
    return notes[kind].text;
}
