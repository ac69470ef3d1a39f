#include "model/holidays/selection.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"

enum status holiday_patterns_add(struct holiday_patterns *patterns, const char *text, struct error *err)
{
    if (text[0] == '\0')
        return error_set(err, STATUS_INVALID, "needs a part of a name or category, such as \"Public holiday\"");
    if (patterns->count == HOLIDAY_PATTERNS_MAX)
        return error_set(err, STATUS_INVALID, "takes at most %d texts", HOLIDAY_PATTERNS_MAX);

    patterns->texts[patterns->count++] = text;
    return STATUS_OK;
}

const char *holiday_patterns_find_unused(const struct holiday_patterns *patterns)
{
    for (uint32_t i = 0; i < patterns->count; i++)
        if (!patterns->has_matched[i])
            return patterns->texts[i];
    return NULL;
}

static bool match(struct holiday_patterns *patterns, const char *name, const char *category)
{
    bool is_any = false;
    for (uint32_t i = 0; i < patterns->count; i++) {
        const char *text = patterns->texts[i];
        const bool is_match = strcasestr(name, text) != NULL || strcasestr(category, text) != NULL;
        patterns->has_matched[i] |= is_match;
        is_any |= is_match;
    }
    return is_any;
}

/* Cuts the text between two characters of UTF-8. */
static void copy_text(const char *text, char out[HOLIDAY_TEXT_SIZE])
{
    size_t size = strnlen(text, HOLIDAY_TEXT_SIZE - 1);
    while (size > 0 && ((unsigned char)text[size] & 0xC0) == 0x80)
        size--;
    memcpy(out, text, size);
    out[size] = '\0';
}

/* Returns NULL if the list is full. */
static struct holiday_name *find_or_add(struct holiday_selection *selection, const struct holiday_name *wanted)
{
    struct holiday_name *names = (void *)selection->names.data;
    const size_t count = selection->names.size / sizeof *names;
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i].name, wanted->name) == 0 && strcmp(names[i].category, wanted->category) == 0)
            return &names[i];

    if (count < HOLIDAY_NAMES_LISTED_MAX)
        buffer_append(&selection->names, wanted, sizeof *wanted);
    if (selection->names.size / sizeof *names == count) {
        selection->has_more_names = true;
        return NULL;
    }
    names = (void *)selection->names.data;
    return &names[count];
}

bool holiday_select(struct holiday_selection *selection, const char *name, const char *category)
{
    if (selection == NULL)
        return true;

    const bool is_picked = match(&selection->pick, name, category) || selection->pick.count == 0;
    const bool is_omitted = match(&selection->omit, name, category);
    struct holiday_name listed = {.is_taken = is_picked && !is_omitted};
    copy_text(name, listed.name);
    copy_text(category, listed.category);

    const bool has_words = name[0] != '\0' || category[0] != '\0';
    selection->current = has_words ? find_or_add(selection, &listed) : NULL;
    return listed.is_taken;
}

void holiday_note_day(struct holiday_selection *selection, const char *day, int64_t now_ms)
{
    if (selection == NULL || selection->current == NULL)
        return;

    char today[TIME_TEXT_SIZE];
    time_format(now_ms, today);
    today[strlen("2027-12-24")] = '\0';

    struct holiday_name *listed = selection->current;
    const bool is_past = strcmp(day, today) < 0;
    const bool is_later = strcmp(day, listed->day) > 0;
    const bool is_nearer = strcmp(listed->day, today) < 0 ? is_later : !is_past && !is_later;
    if (is_nearer)
        (void)snprintf(listed->day, sizeof listed->day, "%s", day);
    listed->day_count++;
}

enum status holiday_selection_check(const struct holiday_selection *selection, bool has_days, struct error *err)
{
    const char *unused = holiday_patterns_find_unused(&selection->pick);
    if (unused != NULL)
        return error_set(
            err, STATUS_INVALID,
            "pick: no name or category contains \"%.64s\"; `chronosctl calendar set NAME -f FILE --dry-run` "
            "lists them",
            unused);
    if (!has_days)
        return error_set(err, STATUS_INVALID, "pick and omit leave no day");
    return STATUS_OK;
}
