#include "lib/crontab/obstacle.h"

#include <string.h>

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

bool cron_obstacle_is_ignored(enum cron_obstacle obstacle)
{
    return obstacle != CRON_OBSTACLE_NONE && strcmp(cron_obstacle_word(obstacle), "ignored") == 0;
}
