#include "ctl/terminal/problem.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/token_file.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/flag_advice.h"
#include "ctl/commands/job/flags.h"
#include "ctl/terminal/people.h"
#include "ctl/terminal/repeats.h"
#include "ctl/terminal/text.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/lookalike.h"
#include "lib/base/messages/released.h"
#include "lib/base/cleanup.h"

enum { PROBLEM_TEXT_MAX = 1 << 20, USAGE_TEXT_MAX = 16384, BODY_SHOWN = 200 };

static const char program_prefix[] = "chronosctl: ";
static const char session_ended[] = "your session has ended; run chronosctl login again";

static void begin(struct buffer *out, const char *prefix)
{
    buffer_append_string(out, program_prefix);
    if (prefix == NULL)
        return;
    text_append_safe(out, prefix, strlen(prefix), TEXT_ONE_LINE);
    buffer_append_string(out, ": ");
}

static struct buffer *captured;
static struct complaints *recorded;
static bool is_for_people;

void complain_for_people(bool is_wanted)
{
    is_for_people = is_wanted;
}

bool complain_is_for_people(void)
{
    return is_for_people;
}

void complain_into(struct buffer *sink)
{
    captured = sink;
}

void complain_record(struct complaints *list)
{
    recorded = list;
}

/* Keeps the lines of a message. `out` begins as begin() writes it, and further lines may do so too. */
static void record(const struct buffer *out, bool is_warning)
{
    const char *line = out->data;
    while (line != NULL && *line != '\0' && recorded->count < COMPLAINTS_MAX) {
        if (strncmp(line, program_prefix, strlen(program_prefix)) == 0)
            line += strlen(program_prefix);

        const size_t size = strcspn(line, "\n");
        struct complaint *item = &recorded->items[recorded->count++];
        item->is_warning = is_warning;
        (void)snprintf(item->text, sizeof item->text, "%.*s", (int)utf8_cut(line, size, sizeof item->text - 1), line);
        line += size + (line[size] == '\n');
    }
}

static void print(struct buffer *out, bool is_warning)
{
    if (recorded != NULL)
        record(out, is_warning);
    (void)fflush(stdout); /* keeps the order of standard output and standard error */
    if (is_for_people)
        wrap_lines(out, 0, people_width());
    if (captured != NULL)
        buffer_append(captured, out->data, out->size);
    else if (out->failed == STATUS_OK)
        (void)fwrite(out->data, 1, out->size, stderr);
    buffer_deinit(out);
}

/* `out` begins as begin() writes it for `prefix`. */
static void print_unless_repeated(const char *prefix, struct buffer *out, bool is_warning)
{
    struct buffer front;
    buffer_init(&front, 4 * PROBLEM_TEXT_MAX);
    begin(&front, prefix);
    if (prefix != NULL && out->size > front.size &&
        repeats_hide((struct bytes){out->data + front.size, out->size - front.size}))
        buffer_deinit(out);
    else
        print(out, is_warning);
    buffer_deinit(&front);
}

static void vcomplain(const char *prefix, bool is_warning, const char *format, va_list args)
    __attribute__((format(printf, 3, 0)));

static void vcomplain(const char *prefix, bool is_warning, const char *format, va_list args)
{
    struct buffer text, out;
    buffer_init(&text, PROBLEM_TEXT_MAX);
    buffer_init(&out, 4 * PROBLEM_TEXT_MAX);
    buffer_vappendf(&text, format, args);
    begin(&out, prefix);
    if (is_warning)
        buffer_append_string(&out, "warning: ");
    text_append_safe(&out, text.data, text.size, TEXT_ONE_LINE);
    buffer_append_char(&out, '\n');
    buffer_deinit(&text);
    print_unless_repeated(prefix, &out, is_warning);
}

void complain(const char *prefix, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vcomplain(prefix, false, format, args);
    va_end(args);
}

void warn_user(const char *prefix, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vcomplain(prefix, true, format, args);
    va_end(args);
}

void inform(const char *format, ...)
{
    auto_buffer struct buffer text = {.limit = PROBLEM_TEXT_MAX};
    va_list args;
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);

    struct buffer out = {.limit = 8 * PROBLEM_TEXT_MAX};
    if (!is_for_people)
        begin(&out, NULL);
    else if (text.size > 0)
        text.data[0] = (char)toupper((unsigned char)text.data[0]);
    text_append_safe(&out, text.data, text.size, TEXT_ONE_LINE);
    buffer_append_char(&out, '\n');
    print(&out, false);
}

void complain_lines(const struct buffer *lines)
{
    struct buffer out;
    buffer_init(&out, SIZE_MAX);
    for (const char *at = lines->data, *end; at != NULL && (end = strchr(at, '\n')) != NULL; at = end + 1) {
        begin(&out, NULL);
        buffer_append(&out, at, (size_t)(end + 1 - at));
        if (out.size > PROBLEM_TEXT_MAX || end[1] == '\0')
            print(&out, false); /* leaves it empty */
    }
    buffer_deinit(&out);
}

int complain_no_memory(void)
{
    complain(NULL, "out of memory");
    return EXIT_CODE_REFUSED;
}

int complain_usage(const char *format, ...)
{
    char text[USAGE_TEXT_MAX];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    lookalike_explain(text, sizeof text, text, strlen(text));
    complain(NULL, "%s", text);
    return EXIT_CODE_USAGE;
}

int complain_error(const char *prefix, const struct error *err)
{
    complain(prefix, "%s", err->message);
    return err->code == STATUS_IO || err->code == STATUS_TIMEOUT ? EXIT_CODE_UNREACHABLE
           : err->code == STATUS_NOT_FOUND                       ? EXIT_CODE_NOT_FOUND
                                                                 : EXIT_CODE_REFUSED;
}

static const char *member_text(const cJSON *object, const char *name)
{
    const cJSON *member = json_get(object, name);
    return cJSON_IsString(member) && member->valuestring[0] != '\0' ? member->valuestring : NULL;
}

/* --- the server names fields of the API; a user of chronosctl has flags --- */

/* Compares complete parts: "/tags" begins "/tags/a", but not "/tagss". Returns the text after it, or NULL. */
static const char *behind(const char *field, const char *beginning)
{
    size_t size = strlen(beginning);
    return strncmp(field, beginning, size) == 0 && (field[size] == '/' || field[size] == '\0') ? field + size : NULL;
}

/* Returns the command's flag for a field or parameter that has another name in the API: "since" for "from". NULL: the
 * command has no such flag. */
static const char *renamed_flag(const struct arguments *arguments, struct bytes name)
{
    static const struct {
        const char *in_api, *flag;
    } names[] = {{"from", "since"}, {"to", "until"}, {"reason", "comment"}, {"for", "scope"}, {"host", "hosts"}};

    for (size_t i = 0; arguments != NULL && i < sizeof names / sizeof *names; i++) {
        const bool is_named =
            strlen(names[i].in_api) == name.size && memcmp(names[i].in_api, name.data, name.size) == 0;
        if (!is_named || arguments_flag(arguments->command, names[i].in_api) != NULL)
            continue;
        if (arguments_flag(arguments->command, names[i].flag) != NULL)
            return names[i].flag;
    }
    return NULL;
}

/* Returns the given flag that sets `field` or a part above it, and the text after that part. NULL: none. */
static const char *find_flag(const struct arguments *arguments, const char *field, const char **ret_rest)
{
    const char *found = NULL;
    size_t longest = 0;
    for (const struct flag *flag = arguments->command->flags; flag != NULL && flag->name != NULL; flag++) {
        char own[JOB_FLAG_FIELD_SIZE];
        job_flag_field(flag->name, own);
        const char *rest = behind(field, own);
        if (rest == NULL || strlen(own) <= longest || !arguments_has(arguments, flag->name))
            continue;
        found = flag->name;
        longest = strlen(own);
        *ret_rest = rest;
    }
    const size_t size = strcspn(field + 1, "/");
    const char *renamed =
        found == NULL && field[0] == '/' ? renamed_flag(arguments, (struct bytes){field + 1, size}) : NULL;
    if (renamed != NULL && arguments_has(arguments, renamed)) {
        *ret_rest = field + 1 + size;
        return renamed;
    }
    if (found != NULL || (*ret_rest = behind(field, "/config")) == NULL)
        return found;
    return arguments_has(arguments, "webhook")   ? "webhook" /* message of the executor about the whole config */
           : arguments_has(arguments, "command") ? "command"
                                                 : NULL;
}

/* Writes "--tag (a)" for "/tags/a" if --tag was given, "--schedule number 1" for "/schedule/0", otherwise "tags/a". */
static void append_name(struct buffer *out, const struct arguments *arguments, const char *field)
{
    const char *rest = NULL, *flag = arguments != NULL ? find_flag(arguments, field, &rest) : NULL;
    if (flag == NULL) {
        buffer_append_string(out, field[0] == '/' ? field + 1 : field);
        return;
    }
    buffer_appendf(out, "--%s", flag);
    if (*rest != '\0' && rest[1 + strspn(rest + 1, "0123456789")] == '\0')
        buffer_appendf(out, " number %ld", strtol(rest + 1, NULL, 10) + 1);
    else if (*rest != '\0')
        buffer_appendf(out, " (%s)", rest + 1);
}

/* "--last-status" for "query parameter last_status". Returns the length of what it has replaced, or 0. */
static size_t append_flag(struct buffer *out, const struct arguments *arguments, const char *sentence)
{
    struct bytes parameter;
    const size_t size = released_query_phrase(sentence, &parameter);
    if (size == 0)
        return 0;

    const char *name = parameter.data;
    const char *renamed = renamed_flag(arguments, parameter);
    buffer_appendf(out, "--%s", renamed != NULL ? renamed : "");
    for (size_t i = 0; i < parameter.size && renamed == NULL; i++)
        buffer_append_char(out, name[i] == '_' ? '-' : name[i]);
    return size;
}

/* Appends a message of the server without advice that only helps callers of the REST API. */
static void append_sentence(struct buffer *out, const struct arguments *arguments, const char *sentence)
{
    while (*sentence != '\0') {
        size_t size = append_flag(out, arguments, sentence);
        if (size == 0)
            size = released_advice_phrase(sentence, out);
        if (size == 0)
            buffer_append_char(out, *sentence);
        sentence += size > 0 ? size : 1;
    }
}

/* An executor reports at "/config", and begins its message with the option: "user: ...". If a given flag sets that
 * option, appends "--user" and returns the length of the option's name; otherwise 0. */
static size_t append_option_flag(struct buffer *out, const struct arguments *arguments, const char *message)
{
    const size_t size = strspn(message, "abcdefghijklmnopqrstuvwxyz_");
    char field[JOB_FLAG_FIELD_SIZE];
    const char *rest = NULL;
    if (arguments == NULL || size == 0 || strncmp(message + size, ": ", 2) != 0 ||
        snprintf(field, sizeof field, "/config/%.*s", (int)size, message) >= (int)sizeof field)
        return 0;
    const char *flag = find_flag(arguments, field, &rest);
    if (flag == NULL || *rest != '\0')
        return 0;
    buffer_appendf(out, "--%s", flag);
    return size;
}

/* Appends "<field>: <message>". */
static void append_field(struct buffer *out, const struct arguments *arguments, const cJSON *error)
{
    const char *field = member_text(error, "field"), *message = member_text(error, "message");
    const size_t replaced =
        field != NULL && strcmp(field, "/config") == 0 ? append_option_flag(out, arguments, message) : 0;
    if (field != NULL && replaced == 0) {
        append_name(out, arguments, field);
        buffer_append_string(out, ": ");
    }

    const char *rest = NULL;
    const bool is_of_flag = arguments != NULL && field != NULL && find_flag(arguments, field, &rest) != NULL;
    if (is_of_flag && json_has_true(error, "advice"))
        append_refusal_as_flags(error, out);
    else
        append_sentence(out, arguments, message + replaced);
}

/* Appends one sentence: for a single wrong field, for the code, or the server's own. */
static void append_detail(struct buffer *out, const struct arguments *arguments, const cJSON *problem,
                          const cJSON *only, int count)
{
    const char *detail = member_text(problem, "detail"), *title = member_text(problem, "title");
    const char *code = member_text(problem, "code");
    if (only != NULL && (detail == NULL || strstr(detail, member_text(only, "message")) != NULL))
        append_field(out, arguments, only);
    else if (count > 1)
        buffer_appendf(out, "%d fields are wrong:", count);
    else if (code != NULL && strcmp(code, "VERSION_MISMATCH") == 0)
        buffer_append_string(out, "another user changed the job in the meantime: check it, then repeat the command");
    else
        append_sentence(out, arguments, detail != NULL ? detail : title != NULL ? title : "refused");
}

static void append_problem(struct buffer *out, const struct arguments *arguments, const cJSON *problem)
{
    const cJSON *error, *errors = json_get(problem, "errors"), *last = NULL;
    struct buffer line;
    int count = 0;
    cJSON_ArrayForEach(error, errors) {
        if (member_text(error, "message") == NULL)
            continue;
        last = error;
        count++;
    }
    buffer_init(&line, PROBLEM_TEXT_MAX);
    append_detail(&line, arguments, problem, count == 1 ? last : NULL, count);
    text_append_safe(out, line.data, line.size, TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
    cJSON_ArrayForEach(error, errors) {
        if (count < 2 || member_text(error, "message") == NULL)
            continue;
        buffer_clear(&line);
        append_field(&line, arguments, error);
        buffer_append_string(out, "  ");
        text_append_safe(out, line.data, line.size, TEXT_ONE_LINE);
        buffer_append_char(out, '\n');
    }
    buffer_deinit(&line);
}

/* The response does not come from Chronos but from a proxy, or from another program on that port. */
static void append_strange(struct buffer *out, const char *server, const struct response *response)
{
    size_t size = response->body.size < BODY_SHOWN ? response->body.size : BODY_SHOWN;
    size = response->body.size > size ? utf8_cut(response->body.data, response->body.size, size) : size;
    buffer_appendf(out, "%s answered %d without a problem document; is it Chronos?", server, response->status);
    if (size > 0) {
        buffer_append_string(out, " It says: ");
        text_append_safe(out, response->body.data, size, TEXT_ONE_LINE);
    }
    buffer_append_char(out, '\n');
}

static void append_hint(struct buffer *out, const char *hint)
{
    if (hint == NULL)
        return;
    begin(out, NULL);
    text_append_safe(out, hint, strlen(hint), TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
}

void problem_text(const struct arguments *arguments, const char *prefix, const char *server,
                  const struct response *response, struct buffer *out)
{
    cJSON *problem = NULL;
    struct error err;
    begin(out, prefix);
    if (response->status == 401 && response->is_of_session && response->is_problem) { /* its advice is for tokens */
        buffer_appendf(out, "%s\n", session_ended);
        return;
    }
    if (response->is_problem && json_parse(response->body.data, response->body.size, &problem, &err) == STATUS_OK &&
        cJSON_IsObject(problem))
        append_problem(out, arguments, problem);
    else
        append_strange(out, server, response);
    cJSON_Delete(problem);
    const bool needs_no_token = arguments != NULL && arguments->command == &command_login;
    if (response->status != 401 || needs_no_token)
        return;
    append_hint(out, response->withheld);
    if (response->is_of_session)
        append_hint(out, session_ended);
    else if (response->is_told_for_owner || response->is_untold || response->is_not_of_owner)
        append_hint(out, token_of_installation_hint(response));
}

/* The user has given a flag a wrong value. */
static bool is_about_query(const struct response *response)
{
    if (response->status != 400 || !response->is_problem)
        return false;

    auto_json cJSON *problem = cJSON_ParseWithLength(response->body.data, response->body.size);
    return json_has_string(problem, "cause", "invalid_query");
}

int problem_report(const struct arguments *arguments, const char *prefix, const char *server,
                   const struct response *response)
{
    struct buffer out;
    buffer_init(&out, 8 * PROBLEM_TEXT_MAX);
    problem_text(arguments, prefix, server, response, &out);
    print_unless_repeated(prefix, &out, false);
    return response->status == 404    ? EXIT_CODE_NOT_FOUND
           : is_about_query(response) ? EXIT_CODE_USAGE
                                      : EXIT_CODE_REFUSED;
}
