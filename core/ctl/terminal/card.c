#include "ctl/terminal/card.h"

#include <ctype.h>
#include <stdio.h>

#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"

enum { LABEL_SIZE = 256 };

static void append_safe(struct buffer *out, const char *text)
{
    if (text != NULL)
        text_append_safe(out, text, strlen(text), TEXT_ONE_LINE);
}

void say_wrap(const struct invocation *invocation, struct buffer *out, size_t begin)
{
    if (invocation->for_people)
        wrap_lines(out, begin, people_width());
}

void say_state(struct invocation *invocation, const char *before, enum cell_style style, const char *state,
               const char *after)
{
    auto_buffer struct buffer word = {.limit = CELL_TEXT_MAX};
    append_safe(&word, state);
    if (*before == '\0' && word.size > 0)
        word.data[0] = (char)toupper((unsigned char)word.data[0]);

    struct buffer *out = &invocation->out;
    const size_t begin = out->size;
    append_safe(out, before);
    style_append(out, style, invocation->colour, word.data, word.size);
    append_safe(out, after);
    buffer_append_char(out, '\n');
    say_wrap(invocation, out, begin);
}

void say_line(struct invocation *invocation, const char *format, ...)
{
    auto_buffer struct buffer text = {.limit = OUT_BYTES_MAX};
    va_list args;
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    say_state(invocation, "", CELL_PLAIN, "", text.data);
}

int say_if_outdated(struct invocation *invocation)
{
    if (!complain_is_for_people() || !client_take_leaderless(invocation->client))
        return EXIT_CODE_OK;

    const int code = invocation_print(invocation);
    warn_user(NULL, "this node has no leader, so the list may be outdated; see chronosctl cluster status");
    return code;
}

const char *say_id(const struct invocation *invocation, const char *id)
{
    return invocation->for_people ? people_short_id(id) : id;
}

/* --- times --- */

/* The zone of this machine has no known name, and a zone without data on this machine is shown as UTC. */
void say_zone(const struct zone *zone, bool has_name, int64_t at_ms, struct buffer *out)
{
    if (zone != NULL && has_name) {
        buffer_appendf(out, " %s", zone_name(zone));
        return;
    }

    const int minutes = zone != NULL ? zone_offset(zone, at_ms / 1000) / 60 : 0;
    buffer_append_string(out, " UTC");
    if (minutes != 0)
        buffer_appendf(out, "%c%02d:%02d", minutes < 0 ? '-' : '+', abs(minutes) / 60, abs(minutes) % 60);
}

/* The time is in UTC, so a card adds the clock of its own zone if that differs. */
static void append_plain_time(const struct invocation *invocation, int64_t at_ms, struct buffer *out)
{
    char exact[TIME_TEXT_SIZE];
    time_format(at_ms, exact);
    buffer_appendf(out, "%s (", exact);

    const struct zone *zone = invocation->card != NULL ? invocation->card->zone.zone : NULL;
    if (zone != NULL && zone_offset(zone, at_ms / 1000) != 0) {
        people_append_clock(out, at_ms, invocation->now_ms, zone);
        buffer_appendf(out, " %s, ", zone_name(zone));
    }

    char relative[RELATIVE_TEXT_SIZE];
    show_relative(at_ms, invocation->now_ms, relative);
    buffer_appendf(out, "%s)", relative);
}

void say_time(const struct invocation *invocation, int64_t at_ms, const char *timezone, struct buffer *out)
{
    if (!invocation->for_people) {
        append_plain_time(invocation, at_ms, out);
        return;
    }

    struct card *card = invocation->card;
    if (card != NULL) {
        people_append_clock(out, at_ms, invocation->now_ms, card->zone.zone);
        if (!card->has_named_zone || card->zone.zone == NULL)
            say_zone(card->zone.zone, true, at_ms, out);
        card->has_named_zone = true;
    } else {
        struct when_zone zone;
        when_zone_open(timezone, &zone);
        people_append_clock(out, at_ms, invocation->now_ms, zone.zone);
        say_zone(zone.zone, timezone != NULL, at_ms, out);
        when_zone_close(&zone);
    }

    buffer_append_string(out, ", ");
    people_append_distance(out, at_ms, invocation->now_ms);
}

/* --- cards --- */

void card_begin(struct invocation *invocation, struct card *card, const char *timezone)
{
    static const char *const headers[] = {"", "", NULL};
    *card = (struct card){.has_named_zone = false};
    table_init(&card->table, headers);
    when_zone_open(timezone != NULL ? timezone : "UTC", &card->zone);
    invocation->card = card;
}

void card_add(const struct invocation *invocation, const char *name, enum cell_style style, const char *text)
{
    if (text == NULL)
        return;

    char label[LABEL_SIZE];
    (void)snprintf(label, sizeof label, "%s", *name != '\0' ? name : " ");
    label[0] = (char)toupper((unsigned char)label[0]);
    for (char *at = strchr(label, '_'); at != NULL; at = strchr(at, '_'))
        *at = ' ';

    table_cell(&invocation->card->table, CELL_PLAIN, label);
    table_cell(&invocation->card->table, style, text);
}

void card_end(struct invocation *invocation)
{
    struct card *card = invocation->card;
    table_print_card(&card->table, invocation->for_people ? people_width() : 0, invocation->colour, &invocation->out);
    table_deinit(&card->table);
    when_zone_close(&card->zone);
    invocation->card = NULL;
}
