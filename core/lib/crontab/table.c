#include "lib/crontab/table.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/zoneinfo.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/emulation.h"
#include "lib/crontab/lines.h"
#include "lib/crontab/script.h"

enum { FILE_VARIABLES_MAX = 256, TEXT_MAX = 8 * CRON_ENTRY_SIZE_MAX /* masks make a text longer */, SHOWN_MAX = 1000 };
/* Each entry repeats the variables above it, so a small file can cost much time. No inventory holds more than this. */
enum { SPENT_MAX = CRON_INVENTORY_SIZE_MAX };

struct variable {
    char *name, *value; /* one allocation */
    bool is_cut;
};

struct table {
    const struct cron_system *system;
    enum cron_dialect dialect;
    bool is_plain;                                 /* see cron_table_read_plain */
    const struct cron_emulation *emulation;        /* NULL: the system is not emulated */
    struct variable variables[FILE_VARIABLES_MAX]; /* in the order of the names */
    uint32_t count;
    bool lacks_variables, failed;
    size_t variables_size; /* of names and values, as last settled */
    size_t spent;          /* its sum over the entries so far */
    /* What follows from the variables; made for the first entry after a change. */
    bool is_settled, has_random_delay;
    struct buffer environment;
    const char *zone;
    enum cron_obstacle obstacle;
    size_t masks_size;
    uint32_t masks_numbered;
    /* Of the current line. */
    struct cron_masks masks;
    struct buffer raw_command, raw_input, masked, written, user, command, input, encoded;
};

/* --- variables --- */

static void free_variable(struct variable *variable)
{
    explicit_bzero(variable->value, strlen(variable->value));
    free(variable->name);
}

static void set_variable(struct table *table, const char *name, const char *value, bool is_cut)
{
    if (*name == '\0' || strcmp(name, "LOGNAME") == 0) /* cron sets it */
        return;
    uint32_t at = 0;
    while (at < table->count && strcmp(table->variables[at].name, name) < 0)
        at++;
    const bool is_new = at == table->count || strcmp(table->variables[at].name, name) != 0;
    const size_t name_size = strlen(name) + 1, size = name_size + strlen(value) + 1;
    table->is_settled = false;
    if ((is_new && table->count == FILE_VARIABLES_MAX) || size > CRON_ENTRY_SIZE_MAX) {
        table->lacks_variables = true;
        return;
    }
    char *text = malloc(size);
    table->failed |= text == NULL;
    if (text == NULL)
        return;
    struct variable *slot = &table->variables[at];
    if (is_new)
        memmove(slot + 1, slot, (table->count++ - at) * sizeof *slot);
    else
        free_variable(slot);
    *slot = (struct variable){strcpy(text, name), strcpy(text + name_size, value), is_cut};
}

bool cron_zone_is_known(const char *name)
{
    struct buffer data;
    struct error ignored;
    buffer_init(&data, ZONE_FILE_MAX);
    const bool is_known = strlen(name) <= CRON_ZONE_MAX && utf8_valid(name, strlen(name), NULL) &&
                          (strcmp(name, "UTC") == 0 || zoneinfo_load(NULL, name, &data, &ignored) == STATUS_OK);
    buffer_deinit(&data);
    return is_known;
}

/* The shell executor sets these itself. */
static bool is_reserved(const char *name)
{
    return strncmp(name, "CHRONOS_", 8) == 0 || strcmp(name, "TRACEPARENT") == 0;
}

static enum cron_obstacle judge_variable(struct table *table, const struct variable *variable, const char *masked)
{
    const char *name = variable->name, *value = variable->value;
    const bool is_cronie = table->system->flavour == CRON_FLAVOUR_CRONIE;
    if (variable->is_cut)
        return CRON_OBSTACLE_SIZE;
    if (!utf8_valid(name, strlen(name), NULL) || !utf8_valid(value, strlen(value), NULL))
        return CRON_OBSTACLE_BYTES;
    if (is_reserved(name) || ((strcmp(name, "SHELL") == 0 || strcmp(name, "HOME") == 0) && *masked != '/'))
        return CRON_OBSTACLE_VARIABLE;
    if (is_cronie && strcmp(name, "RANDOM_DELAY") == 0)
        table->has_random_delay = value[strspn(value, "0")] != '\0';
    const bool has_own_zones = is_cronie || table->dialect == CRON_DIALECT_LENIENT;
    if (has_own_zones && strcmp(name, "CRON_TZ") == 0 && *value != '\0')
        table->zone = cron_zone_is_known(value) ? value : "";
    return CRON_OBSTACLE_NONE;
}

static void settle_variables(struct table *table)
{
    buffer_clear(&table->environment);
    cron_masks_clear(&table->masks);
    table->zone = table->system->zone;
    table->has_random_delay = table->system->has_random_delay;
    table->obstacle = table->lacks_variables ? CRON_OBSTACLE_SIZE : CRON_OBSTACLE_NONE;
    table->variables_size = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct variable *variable = &table->variables[i];
        table->variables_size += strlen(variable->name) + strlen(variable->value);
        if (table->variables_size > CRON_ENTRY_SIZE_MAX || table->spent > SPENT_MAX) {
            table->obstacle = CRON_OBSTACLE_SIZE;
            break;
        }
        buffer_clear(&table->masked);
        if (table->is_plain)
            buffer_append_string(&table->masked, variable->value);
        else
            cron_mask_variable(&table->masks, variable->name, variable->value, &table->masked);
        table->failed |= table->masked.failed != STATUS_OK;
        cron_append_utf8(&table->environment, variable->name, strlen(variable->name));
        buffer_append_char(&table->environment, '=');
        cron_append_utf8(&table->environment, cron_text_of(&table->masked), table->masked.size);
        buffer_append_char(&table->environment, '\0');
        const enum cron_obstacle obstacle = judge_variable(table, variable, cron_text_of(&table->masked));
        table->obstacle = table->obstacle != CRON_OBSTACLE_NONE ? table->obstacle : obstacle;
    }
    if (table->emulation != NULL) {
        table->zone = table->emulation->zone;
        table->has_random_delay = false; /* The schedules include it. */
    }
    table->masks_size = table->masks.values.size;
    table->masks_numbered = table->masks.numbered;
    table->is_settled = true;
}

/* --- entries --- */

static const char *shown(const struct buffer *text, size_t max, struct buffer *out)
{
    buffer_clear(out);
    cron_append_utf8(out, cron_text_of(text), text->size < max ? text->size : max);
    return cron_text_of(out);
}

static const char *masked(struct table *table, const struct buffer *raw, struct buffer *out)
{
    if (table->is_plain)
        return shown(raw, TEXT_MAX, out);

    buffer_clear(&table->masked);
    if (raw == &table->raw_input)
        cron_mask_input(&table->masks, cron_text_of(&table->raw_command), cron_text_of(raw), &table->masked);
    else
        cron_mask_text(&table->masks, cron_text_of(raw), &table->masked);
    table->failed |= table->masked.failed != STATUS_OK;
    return shown(&table->masked, TEXT_MAX, out);
}

/* If a line lacks its user, "PASSWORD=x" may stand in that place. */
static size_t shown_of_user(const char *user)
{
    const size_t size = strcspn(user, "=") + 1;
    return size < CRON_USER_MAX ? size : CRON_USER_MAX;
}

static struct cron_entry make_entry(struct table *table, const struct cron_syntax *syntax)
{
    table->masks.values.size = table->masks_size;
    table->masks.numbered = table->masks_numbered;
    buffer_clear(&table->raw_command);
    buffer_clear(&table->raw_input);
    if (strlen(syntax->command) <= CRON_ENTRY_SIZE_MAX)
        (void)cron_syntax_split(syntax, &table->raw_command, &table->raw_input);
    struct cron_entry entry = {
        .kind = CRON_KIND_CRONTAB,
        .flavour = table->system->flavour,
        .written = shown(&syntax->written, SHOWN_MAX, &table->written),
        .schedules = {syntax->fields.at_boot ? "@reboot" : cron_text_of(&syntax->fields.schedule)},
        .schedule_count = syntax->obstacle == CRON_OBSTACLE_NONE && *table->zone != '\0',
        .vixie = syntax->fields.vixie,
        .zone = table->zone,
        .user = shown(&syntax->user, shown_of_user(cron_text_of(&syntax->user)), &table->user),
        .command = masked(table, &table->raw_command, &table->command),
        .environment = buffer_bytes(&table->environment),
    };
    entry.input = masked(table, &table->raw_input, &table->input);
    return entry;
}

static enum cron_obstacle judge_entry(const struct table *table, const struct cron_syntax *syntax)
{
    if (syntax->obstacle != CRON_OBSTACLE_NONE)
        return syntax->obstacle;
    if (strlen(syntax->command) > CRON_ENTRY_SIZE_MAX || syntax->user.size > CRON_USER_MAX)
        return CRON_OBSTACLE_SIZE;
    if (!cron_syntax_is_utf8(syntax) || !utf8_valid(cron_text_of(&syntax->user), syntax->user.size, NULL))
        return CRON_OBSTACLE_BYTES;
    if (*syntax->command == '-')
        return CRON_OBSTACLE_OPTION;
    if (table->has_random_delay)
        return CRON_OBSTACLE_RANDOM;
    return *table->zone == '\0' ? CRON_OBSTACLE_ZONE : table->obstacle;
}

/* An entry that is too large keeps only the beginning of its command. */
static void encode(struct table *table, struct cron_line *line)
{
    buffer_clear(&table->encoded);
    cron_entry_encode(&line->entry, &table->encoded);
    if (table->encoded.size > CRON_ENTRY_SIZE_MAX || table->encoded.failed == STATUS_TOO_LARGE) {
        line->obstacle = CRON_OBSTACLE_SIZE;
        line->entry.command = shown(&table->command, SHOWN_MAX, &table->masked);
        line->entry.input = "";
        line->entry.environment.size = 0;
        buffer_clear(&table->encoded);
        cron_entry_encode(&line->entry, &table->encoded);
    }
    line->encoded = buffer_bytes(&table->encoded);
    line->id = cron_entry_id(line->encoded);
}

static void fill_line(struct table *table, const struct cron_syntax *syntax, struct cron_line *line)
{
    if (!table->is_settled || table->spent > SPENT_MAX)
        settle_variables(table);
    if (table->dialect == CRON_DIALECT_MACHINE) /* The other callers limit their jobs. */
        table->spent += table->variables_size;
    line->entry = make_entry(table, syntax);
    line->obstacle = judge_entry(table, syntax);
    line->masks = &table->masks;
    encode(table, line);
    const struct buffer *const used[] = {
        &table->environment, &table->masks.values, &table->raw_command, &table->raw_input, &table->masked,
        &table->written,     &table->user,         &table->command,     &table->input,     &table->encoded};
    for (size_t i = 0; i < sizeof used / sizeof *used; i++)
        table->failed |= used[i]->failed != STATUS_OK;
}

/* A second table gets the same variables, and masks only what a visitor asks for. */
struct cron_old_reading {
    struct table table;
    const struct cron_syntax *syntax;
    /* For an emulated system: */
    struct cron_emulation emulation;
    struct table brief; /* has only the variables of the mail; see fill_brief_line */
};

const struct cron_syntax *cron_line_syntax(const struct cron_line *line)
{
    return line->old->syntax;
}

struct cron_line cron_line_with_old_masks(const struct cron_line *line)
{
    struct cron_line old = *line;
    fill_line(&line->old->table, line->old->syntax, &old);
    old.obstacle = line->obstacle;
    return old;
}

bool cron_line_write_script(const struct cron_line *line, struct buffer *out)
{
    struct cron_emulation *emulation = &line->old->emulation;
    emulation->scripted_size += emulation->assignments.size;
    if (emulation->scripted_size > SPENT_MAX)
        return false;

    const struct cron_syntax *syntax = line->old->syntax;
    const bool has_user = strcmp(cron_text_of(&syntax->user), line->entry.user) == 0;
    const bool has_variables = emulation->assignments.failed == STATUS_OK && line->entry.environment.size > 0;
    const bool is_known = line->entry.schedule_count > 0 && has_user && has_variables;
    if (!is_known)
        return false;

    auto_buffer struct buffer command = {.limit = TEXT_MAX};
    auto_buffer struct buffer input = {.limit = TEXT_MAX};
    (void)cron_syntax_split(syntax, &command, &input);
    if (command.failed != STATUS_OK || input.failed != STATUS_OK)
        return false;

    cron_script_write(buffer_bytes(&emulation->assignments), cron_text_of(&command), cron_text_of(&input), out);
    buffer_append_char(out, '\0');
    return out->failed == STATUS_OK;
}

/* A script runs a line that is too large for an entry, so the entry only needs to name the line and address its mail.
 * A long command keeps only its program, because the masks might not recognize a part of a secret. */
static void fill_brief_line(struct table *brief, struct cron_syntax syntax, struct cron_line *line)
{
    char program[SHOWN_MAX + sizeof " ..."];
    if (strlen(syntax.command) > SHOWN_MAX) {
        const size_t size = strcspn(syntax.command, " \t%=");
        (void)snprintf(program, sizeof program, "%.*s ...", size < SHOWN_MAX ? (int)size : 0, syntax.command);
        syntax.command = program;
    }

    fill_line(brief, &syntax, line);
    if (line->obstacle == CRON_OBSTACLE_NONE)
        line->obstacle = CRON_OBSTACLE_SIZE;
}

/* True: the line is one for the visitor. */
static bool take_line(struct table *table, const struct cron_syntax *syntax, bool has_newline, struct cron_line *line)
{
    const bool is_marked = !id_is_zero(&line->job);
    struct table *const both[] = {table, &line->old->table};
    for (size_t i = 0; i < 2 && syntax->kind == CRON_SYNTAX_VARIABLE && !is_marked; i++)
        set_variable(both[i], cron_text_of(&syntax->name), cron_text_of(&syntax->value),
                     syntax->obstacle != CRON_OBSTACLE_NONE);
    const bool is_emulated = table->emulation != NULL && !is_marked;
    const bool is_of_mail =
        syntax->kind == CRON_SYNTAX_VARIABLE && cron_variable_is_of_mail(cron_text_of(&syntax->name));
    if (is_emulated && is_of_mail)
        set_variable(&line->old->brief, cron_text_of(&syntax->name), cron_text_of(&syntax->value), false);
    line->old->syntax = syntax;
    line->is_refused = syntax->kind == CRON_SYNTAX_REFUSED && !is_marked;
    if (syntax->kind != CRON_SYNTAX_ENTRY)
        return line->is_refused || table->is_plain;
    fill_line(table, syntax, line);
    const bool is_too_large = line->obstacle == CRON_OBSTACLE_SIZE || table->obstacle == CRON_OBSTACLE_SIZE;
    if (is_emulated && is_too_large)
        fill_brief_line(&line->old->brief, *syntax, line);
    line->mails_only_failures = syntax->mails_only_failures;
    if (!has_newline)
        line->obstacle = CRON_OBSTACLE_NO_NEWLINE;
    return !table->failed;
}

static void read_lines(struct table *table, struct cron_old_reading *old, const char *owner, struct bytes text,
                       bool (*visit)(void *arg, const struct cron_line *line), void *arg)
{
    struct bytes bytes;
    bool goes_on = true;
    uint32_t number = 0;
    for (size_t at = 0; goes_on && !table->failed && cron_next_line(text, &at, &bytes);) {
        struct cron_line line = {.number = ++number, .begin = at - 1 - bytes.size, .end = at - 1, .old = old};
        struct cron_syntax syntax;
        if (cron_marker_parse(bytes, &line.job))
            bytes = (struct bytes){(const char *)bytes.data + CRON_MARKER_SIZE, bytes.size - CRON_MARKER_SIZE};
        const bool is_read = cron_syntax_read(table->dialect, table->system, owner, bytes, &syntax);
        const bool is_emulated = table->emulation != NULL && id_is_zero(&line.job);
        if (is_read && is_emulated)
            cron_emulation_apply(&old->emulation, &syntax);
        if (!is_read)
            table->failed = true;
        else if (take_line(table, &syntax, at <= text.size, &line))
            goes_on = visit(arg, &line);
        cron_syntax_deinit(&syntax);
    }
}

#define TEXTS_OF(table)                                                                                                \
    {                                                                                                                  \
        &(table)->environment, &(table)->raw_command, &(table)->raw_input, &(table)->masked, &(table)->written,        \
            &(table)->user, &(table)->command, &(table)->input, &(table)->encoded                                      \
    }

static void table_init(struct table *table, const struct cron_system *system)
{
    *table = (struct table){.system = system, .dialect = CRON_DIALECT_MACHINE};
    struct buffer *const texts[] = TEXTS_OF(table);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_init(texts[i], TEXT_MAX);
    cron_masks_init(&table->masks);
    set_variable(table, "PATH", system->default_path, false);
}

static void table_deinit(struct table *table)
{
    struct buffer *const texts[] = TEXTS_OF(table);
    for (uint32_t i = 0; i < table->count; i++)
        free_variable(&table->variables[i]);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_wipe(texts[i]);
    cron_masks_deinit(&table->masks);
}

/* Deinits the table. */
static enum status read_table(struct table *table, const char *owner, struct bytes text,
                              bool (*visit)(void *arg, const struct cron_line *line), void *arg)
{
    const struct cron_system *system = table->system;
    struct cron_old_reading old;
    table_init(&old.table, system);
    old.table.masks.is_old = true;
    table_init(&old.brief, system);
    cron_emulation_init(&old.emulation, system);
    if (system->is_emulated)
        table->emulation = old.brief.emulation = &old.emulation;
    read_lines(table, &old, owner, text, visit, arg);
    table_deinit(table);
    table_deinit(&old.table);
    table_deinit(&old.brief);
    cron_emulation_deinit(&old.emulation);
    table->failed |= old.brief.failed;
    return table->failed || old.table.failed ? STATUS_NO_MEMORY : STATUS_OK;
}

enum status cron_table_read(const struct cron_system *system, const char *path, struct bytes text,
                            bool (*visit)(void *arg, const struct cron_line *line), void *arg)
{
    struct table table;
    table_init(&table, system);
    return read_table(&table, cron_path_owner(path), text, visit, arg);
}

enum status cron_table_read_plain(enum cron_dialect dialect, const struct cron_system *system, const char *owner,
                                  struct bytes text, bool (*visit)(void *arg, const struct cron_line *line), void *arg)
{
    struct table table;
    table_init(&table, system);
    table.dialect = dialect;
    table.is_plain = true;
    return read_table(&table, owner, text, visit, arg);
}
