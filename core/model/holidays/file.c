#include "model/holidays/calendar.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/encoding.h"
#include "lib/base/limits.h"
#include "model/files/yaml_to_json.h"
#include "model/holidays/icalendar_file.h"
#include "model/holidays/table_row.h"

enum { DATE_SIZE = 10, YEARLY_SIZE = 5, LINE_SIZE = TABLE_ROW_SIZE, TITLE_ROWS_MAX = 16 };
enum { WORDS_MAX = CALENDAR_DAYS_MAX + CALENDAR_WEEKLY_MAX + CALENDAR_PERIODS_MAX };

/* Whether the "#" begins a cell such as #N/A of a spreadsheet, and no comment. */
static bool is_error_cell(const char *begin, const char *at, const char *end)
{
    const bool begins_cell = at > begin && (at[-1] == ',' || at[-1] == ';' || at[-1] == '"');
    return begins_cell && end - at > 2 && isupper((unsigned char)at[1]) && !islower((unsigned char)at[2]);
}

/* The next line that is not empty, without its comment and the spaces around it; size 0 at the end. */
static struct bytes next_line(struct bytes *text)
{
    const char *at = text->data, *end = at + text->size;
    struct bytes line = {at, 0};
    while (at < end && line.size == 0) {
        while (at < end && isspace((unsigned char)*at))
            at++;
        const char *begin = at, *last = at;
        for (bool is_comment = false; at < end && *at != '\n' && *at != '\r'; at++) {
            is_comment |= *at == '#' && !is_error_cell(begin, at, end);
            last = is_comment || isspace((unsigned char)*at) ? last : at + 1;
        }
        line = (struct bytes){begin, (size_t)(last - begin)};
    }
    *text = (struct bytes){at, (size_t)(end - at)};
    return line;
}

/* The first character that is not punctuation of a list is a digit; a document has a key there. */
static bool begins_with_day(struct bytes text, bool *ret_is_list)
{
    *ret_is_list = false;
    for (struct bytes line; (line = next_line(&text)).size > 0;)
        for (const char *at = line.data; at < (const char *)line.data + line.size; at++) {
            if (*at == '\0' || strchr("-[\"' \t", *at) == NULL)
                return isdigit((unsigned char)*at);
            *ret_is_list = true;
        }
    return false;
}

static void copy_line(struct bytes line, char out[LINE_SIZE])
{
    (void)snprintf(out, LINE_SIZE, "%.*s", (int)(line.size < LINE_SIZE ? line.size : LINE_SIZE),
                   (const char *)line.data);
}

/* As next_line, but it also skips the empty rows and the rules of a table, such as ";;" and "---,---". */
static struct bytes next_row(struct bytes *text, char out[LINE_SIZE])
{
    struct bytes line;
    do {
        line = next_line(text);
        copy_line(line, out);
    } while (line.size > 0 && strspn(out, ",;|\t \"-=_+`") == line.size);
    return line;
}

static bool is_header(const char *line)
{
    static const char *const words[] = {"date", "datum", "data", "dato", "fecha"};
    if (strpbrk(line, ":{[") != NULL)
        return false;
    for (const char *at = line; *at != '\0'; at++) {
        const bool is_in_word = at > line && (isalnum((unsigned char)at[-1]) || at[-1] == '_'); /* as in iso_3166 */
        if (isdigit((unsigned char)*at) && !is_in_word)
            return false;
    }
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcasestr(line, words[i]) != NULL)
            return true;
    return false;
}

/* A title, such as "Holidays 2027", has no part of a document or of a day. */
static bool is_title(const char *line)
{
    const char *first = line + (*line == '"');
    return isalpha((unsigned char)*first) && strpbrk(line, ":{[-") == NULL;
}

static enum status add_word(struct bytes text, const char *label, int *count, cJSON *words, struct error *err)
{
    if (++*count > WORDS_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s: a calendar has at most %d days", label, CALENDAR_DAYS_MAX);
    char *word = strndup(text.data, text.size);
    const bool is_added = word != NULL && cJSON_AddItemToArray(words, cJSON_CreateString(word));
    free(word);
    return is_added ? STATUS_OK : error_no_memory(err);
}

/* The size of the day at the start of `text`, 2027-12-24 or 12-24; 0: there is none. */
static int day_size(const char *text)
{
    char time[TIME_TEXT_SIZE];
    struct error ignored;
    int64_t ms;
    const int size = strcspn(text, "-") == 2 ? YEARLY_SIZE : DATE_SIZE;
    (void)snprintf(time, sizeof time, "%s%.*sT00:00:00Z", size == YEARLY_SIZE ? "2000-" : "", size, text);
    return time_parse(time, strlen(time), &ms, &ignored) == STATUS_OK ? size : 0;
}

/* Skips "/", or a dash of any length, with the spaces around it. NULL: there is none. */
static const char *skip_dash(const char *text)
{
    static const char *const dashes[] = {"/", "-", "\xE2\x80\x93", "\xE2\x80\x94"};
    text += strspn(text, " \t");
    for (size_t i = 0; i < sizeof dashes / sizeof *dashes; i++) {
        const size_t size = strlen(dashes[i]);
        if (strncmp(text, dashes[i], size) == 0)
            return text + size + strspn(text + size, " \t");
    }
    return NULL;
}

/* True if the text after a day is its name. A number may be a time or a last day, except in "2. Weihnachtstag". */
static bool is_name(const char *text)
{
    const size_t gap = strspn(text, " \t,;:\"");
    const char *name = text + gap;
    if (isdigit((unsigned char)name[0]) && name[1] == '.' && name[2] == ' ')
        name++;
    return *text == '\0' || (gap > 0 && strpbrk(name, "0123456789") == NULL);
}

/* Returns the column with the day. Only names without digits may come before it, so no other day is skipped. */
static const char *find_day(const char *line)
{
    const char *digit = line + strcspn(line, "0123456789");
    const char *column = digit;
    while (column > line && strchr(" \"", column[-1]) != NULL)
        column--;
    const bool follows_name = column > line && strchr(",;\t", column[-1]) != NULL;
    if (follows_name && day_size(digit) == DATE_SIZE)
        return digit;
    return line + (*line == '"');
}

/* Skips the header of a table (CSV), such as "date,name", and the titles above that header. It skips no day. */
static bool skip_header(struct bytes *text, char out[LINE_SIZE])
{
    struct bytes rest = *text;
    bool has_header = false;
    for (int row = 0; row <= TITLE_ROWS_MAX; row++) {
        char line[LINE_SIZE];
        (void)next_row(&rest, line);
        const char *day = find_day(line);
        const bool opens_value = line[0] != '\0' && strchr(":|>[{", line[strlen(line) - 1]) != NULL; /* in a document */
        struct table_row ignored;
        if (has_header && table_row_read(out, SLASH_DAY_FIRST, line, &ignored))
            break;
        if (isdigit((unsigned char)*day) && strchr("-./", day[strspn(day, "0123456789")]) != NULL)
            break;
        if (opens_value || strpbrk(line, "[{") != NULL)
            break;
        if (is_header(line)) {
            has_header = true;
            memcpy(out, line, strlen(line) + 1);
            *text = rest;
        }
    }
    return has_header;
}

/* Reduces a day or a range to its entry. Weekly windows and periods stay. Returns the problem, or NULL. */
static const char *make_entry(char line[LINE_SIZE])
{
    const char *first = find_day(line);
    const int size = day_size(first);
    const bool has_time = strchr(line, ':') != NULL;
    char entry[2 * DATE_SIZE + 2];
    if (size == 0)
        return has_time || strpbrk(line, "0123456789") == NULL
                   ? NULL
                   : "does not begin with a day such as 2027-12-24 or 12-24";
    const char *last = skip_dash(first + size);
    const bool is_range = last != NULL && day_size(last) == size;
    if (!is_name((is_range ? last : first) + size))
        return has_time && strchr(line, '/') != NULL
                   ? NULL
                   : "has more than a day and a name; write a range as 2027-12-24/2027-12-31, hours as "
                     "2027-12-24 12:00/18:00, and \"#\" before a name with digits";
    if (is_range && size == DATE_SIZE && strncmp(last, first, DATE_SIZE) < 0)
        return "ends before it begins";
    (void)snprintf(entry, sizeof entry, "%.*s%s%.*s", size, first, is_range ? "/" : "", size, is_range ? last : "");
    memcpy(line, entry, strlen(entry) + 1);
    return NULL;
}

/* True for a table without a header that begins with a name. A title there is read like any line, because it could
 * be a misspelt entry. */
static bool begins_with_name(struct bytes text)
{
    char line[LINE_SIZE];
    copy_line(next_line(&text), line);
    if (is_title(line))
        copy_line(next_line(&text), line);
    return strpbrk(line, ":{[") == NULL && day_size(find_day(line)) == DATE_SIZE;
}

bool calendar_file_detect(struct bytes text)
{
    bool ignored;
    char header[LINE_SIZE];
    if (text_of_file(text, &text) != NULL)
        return false;
    return ics_file_detect(text) || skip_header(&text, header) || begins_with_name(text) ||
           begins_with_day(text, &ignored);
}

static unsigned line_number(const char *begin, const char *at)
{
    unsigned number = 1;
    for (; begin < at; begin++)
        number += *begin == '\n' || (*begin == '\r' && begin[1] != '\n');
    return number;
}

static enum slash_order find_slash_order(const char *header, struct bytes text)
{
    char row[LINE_SIZE];
    unsigned orders = SLASH_UNKNOWN;
    for (int count = 0; count < WORDS_MAX && next_row(&text, row).size > 0; count++)
        orders |= table_row_find_order(header, row);
    return orders == (SLASH_DAY_FIRST | SLASH_MONTH_FIRST) ? SLASH_UNKNOWN : (enum slash_order)orders;
}

static bool has_open_quote(const char *line)
{
    bool is_open = false;
    for (; *line != '\0'; line++)
        is_open ^= *line == '"';
    return is_open;
}

/* A quoted name may continue in the next line. A line with a digit stays a row, because it may have a day. */
static void skip_rest_of_name(const char *row, struct bytes *text)
{
    char next[LINE_SIZE];
    struct bytes rest = *text;
    (void)next_row(&rest, next);
    const bool closes_name = has_open_quote(row) && has_open_quote(next);
    if (closes_name && strpbrk(next, "0123456789") == NULL)
        *text = rest;
}

/* Copies what a line has besides its days, such as "Good Friday". */
static void find_name(const char *line, char out[LINE_SIZE])
{
    static const char punctuation[] = " \t,;:\"";
    const char *day = find_day(line);
    const char *last = skip_dash(day + day_size(day));
    const char *name = last != NULL ? last + day_size(last) : day + day_size(day);
    size_t size = strlen(name);
    if (day > line + 1) {
        name = line;
        size = (size_t)(day - line);
    }

    const size_t gap = strspn(name, punctuation);
    while (size > gap && strchr(punctuation, name[size - 1]) != NULL)
        size--;
    (void)snprintf(out, LINE_SIZE, "%.*s", day_size(day) > 0 && size > gap ? (int)(size - gap) : 0, name + gap);
}

/* Returns the problem, or NULL. `entry` then has the text for the message. */
static const char *read_row(const char *header, enum slash_order order, const char *line, struct table_row *ret)
{
    const bool is_table = header[0] != '\0';
    if (is_table && table_row_read(header, order, line, ret))
        return make_entry(ret->entry); /* it refuses 30 February */

    const bool lacks_order = is_table && (table_row_read(header, SLASH_DAY_FIRST, line, ret) ||
                                          table_row_read(header, SLASH_MONTH_FIRST, line, ret));
    *ret = (struct table_row){.entry = ""};
    memcpy(ret->entry, line, strlen(line) + 1);
    if (lacks_order)
        return "has a date with slashes, and the file does not show whether the day or the month comes first; write "
               "dates as 2027-11-01";
    find_name(line, ret->name);

    const char *day = find_day(line);
    const bool has_single_day = day_size(day) > 0 && skip_dash(day + day_size(day)) == NULL;
    const char *problem = make_entry(ret->entry);
    if (problem != NULL && is_table && has_single_day)
        return "has more than a day and a name; remove the columns with a second date, a time or a number of days, and "
               "write a range as 2027-12-24/2027-12-31";
    return problem;
}

/* `begin`: of the file. `header` is "" unless the file is a table. */
static enum status read_lines(const char *begin, const char *header, struct bytes text,
                              const struct icalendar_options *options, cJSON *words, struct error *err)
{
    int count = 0;
    char row_text[LINE_SIZE];
    const enum slash_order order = find_slash_order(header, text);
    for (struct bytes line; (line = next_row(&text, row_text)).size > 0;) {
        if (header[0] != '\0')
            skip_rest_of_name(row_text, &text);

        struct table_row row;
        const char *problem = read_row(header, order, row_text, &row);
        if (problem != NULL)
            return error_set(err, STATUS_MALFORMED, "%s:%u: \"%.48s\" %s", options->label,
                             line_number(begin, line.data), row.entry, problem);
        if (!holiday_select(options->selection, row.name, row.category))
            continue;

        holiday_note_day(options->selection, row.entry, options->now_ms);
        TRY(add_word((struct bytes){row.entry, strlen(row.entry)}, options->label, &count, words, err));
    }
    return STATUS_OK;
}

/* These are about values such as 010 or `no`. None of them is a day, so each gets an error. */
static void ignore_warning(const struct file_text *file, const struct yaml_fault *warning)
{
    (void)file;
    (void)warning;
}

static enum status read_list(struct bytes text, const char *label, cJSON *words, struct error *err)
{
    cJSON *documents;
    int count = 0;
    const struct file_text file = {text.data, text.size, label, YAML_JOBS, ignore_warning, NULL};
    enum status status = yaml_file_to_json(&file, &documents, err);
    if (status != STATUS_OK)
        return status;
    const cJSON *list = documents->child;
    if (!cJSON_IsArray(list) || list->next != NULL)
        status = error_set(err, STATUS_MALFORMED, "%s: write one list of days, such as [12-25, 2027-01-01]", label);
    for (const cJSON *day = status == STATUS_OK ? list->child : NULL; day != NULL && status == STATUS_OK;
         day = day->next)
        status =
            cJSON_IsString(day)
                ? add_word((struct bytes){day->valuestring, strlen(day->valuestring)}, label, &count, words, err)
                : error_set(err, STATUS_MALFORMED, "%s: member %d is not a day such as 2027-01-01", label, count + 1);
    cJSON_Delete(documents);
    return status;
}

enum status calendar_file_read(struct bytes text, const struct icalendar_options *options, cJSON *words,
                               struct buffer *out_notes, struct error *err)
{
    const int before = cJSON_GetArraySize(words);
    enum status status = STATUS_OK;
    bool is_list;
    char header[LINE_SIZE] = "";
    text = text_without_mark(text.data, text.size);
    const char *begin = text.data;
    if (ics_file_detect(text))
        status = icalendar_read(text, options, words, out_notes, err);
    else if (skip_header(&text, header) || begins_with_name(text) || (begins_with_day(text, &is_list) && !is_list))
        status = read_lines(begin, header, text, options, words, err);
    else if (holiday_select(options->selection, "", ""))
        status = read_list(text, options->label, words, err);
    const struct holiday_selection *selection = options->selection;
    const bool selects = selection != NULL && selection->pick.count + selection->omit.count > 0;
    if (status == STATUS_OK && cJSON_GetArraySize(words) == before && !selects)
        return error_set(err, STATUS_MALFORMED, "%s: the file has no day and no period", options->label);
    return status;
}
