/* The rules are those of cronie 1.4.11 to 1.7.2. Debian's cron has none of these features. */
#include "lib/crontab/emulation.h"

#include <stdlib.h>

#include "lib/crontab/script.h"

#define BLANKS " \t"

enum { DELAY_MINUTES_MAX = 24 * 60, SCALE_STEPS = 1 << 16 };

int cron_parse_random_delay(const char *text)
{
    const long minutes = strtol(text, NULL, 10);
    if (minutes < 0 || minutes > DELAY_MINUTES_MAX)
        return 0; /* Cronie logs an error, and runs the line on time. */
    return (int)minutes;
}

static void take_variable(struct cron_emulation *emulation, const char *name, const char *value)
{
    const bool is_cronie = emulation->system->flavour == CRON_FLAVOUR_CRONIE;
    const bool is_set_by_cron = strcmp(name, "LOGNAME") == 0 || (is_cronie && strcmp(name, "USER") == 0);
    if (*name == '\0' || is_set_by_cron)
        return;

    buffer_appendf(&emulation->assignments, "%s=", name);
    cron_put_text(&emulation->assignments, value);
    if (!is_cronie)
        return;

    if (strcmp(name, "RANDOM_DELAY") == 0)
        emulation->random_delay_minutes = cron_parse_random_delay(value);
    else if (strcmp(name, "CRON_TZ") == 0 && *value == '\0')
        memcpy(emulation->zone, emulation->system->zone, sizeof emulation->zone);
    else if (strcmp(name, "CRON_TZ") == 0)
        cron_find_zone_of_variable(value, &emulation->zone_searches, emulation->zone);
}

void cron_emulation_init(struct cron_emulation *emulation, const struct cron_system *system)
{
    *emulation = (struct cron_emulation){.system = system, .random_delay_minutes = system->random_delay_minutes};
    memcpy(emulation->zone, system->zone, sizeof emulation->zone);
    buffer_init(&emulation->assignments, CRON_SCRIPT_SIZE_MAX);
    take_variable(emulation, "PATH", system->default_path);
}

void cron_emulation_deinit(struct cron_emulation *emulation)
{
    if (emulation->assignments.size > 0)
        explicit_bzero(emulation->assignments.data, emulation->assignments.size);
    buffer_deinit(&emulation->assignments);
}

/* False: cronie refuses the schedule. */
static bool choose_times(const struct cron_emulation *emulation, struct cron_syntax *syntax)
{
    const struct cron_system *system = emulation->system;
    const bool needs_new_parser = syntax->obstacle == CRON_OBSTACLE_RANDOM || syntax->obstacle == CRON_OBSTACLE_DIALECT;
    if (needs_new_parser && system->has_strict_ranges)
        return false;

    /* Cronie scales all delays of a machine by one factor, which keeps the distances between its lines. */
    const int scale = (int)(system->seed % SCALE_STEPS);
    const struct cron_choices choices = {.seed = hash64(system->seed, syntax->text.data, syntax->text.size),
                                         .delay_minutes = emulation->random_delay_minutes * scale / SCALE_STEPS};
    struct cron_fields *fields = &syntax->fields;
    cron_fields_deinit(fields);
    if (cron_fields_choose(cron_text_of(&syntax->written), &choices, fields) == NULL)
        return false;
    if (fields->has_trailing_text)
        return false;

    /* "sat-sun" is empty in 1.7.2, and a weekend in later builds with the same version. A guess could lose runs. */
    syntax->obstacle = fields->has_range_to_zero ? CRON_OBSTACLE_DIALECT : cron_syntax_judge_fields(fields);
    return true;
}

/* False: cronie refuses an option. A cronie without options gives such a word to the shell. */
static bool take_options(const struct cron_system *system, struct cron_syntax *syntax)
{
    if (*syntax->command != '-' || !system->has_line_options)
        return true;
    if (syntax->command[1] != 'n' || strcspn(syntax->command, BLANKS) != strlen("-n"))
        return false;

    syntax->mails_only_failures = true;
    syntax->command += strlen("-n");
    syntax->command += strspn(syntax->command, BLANKS);
    return *syntax->command != '\0' && *syntax->command != '-';
}

void cron_emulation_apply(struct cron_emulation *emulation, struct cron_syntax *syntax)
{
    if (syntax->kind == CRON_SYNTAX_VARIABLE)
        take_variable(emulation, cron_text_of(&syntax->name), cron_text_of(&syntax->value));
    if (syntax->kind != CRON_SYNTAX_ENTRY || emulation->system->flavour != CRON_FLAVOUR_CRONIE)
        return;

    const bool has_valid_times = choose_times(emulation, syntax);
    const bool has_valid_options = take_options(emulation->system, syntax);
    if (!has_valid_times || !has_valid_options)
        syntax->kind = CRON_SYNTAX_REFUSED;
}
