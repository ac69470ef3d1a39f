#include "model/read_member.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/lookalike.h"
#include "lib/base/scalar.h"
#include "lib/base/text/synonyms.h"
#include "model/fields.h"

enum { QUOTED_MAX = 60, CHOICES_TEXT = 200, ADVICE_SIZE = 240 };

/* Hashes three letters, because many names share the first two, such as `description` and `depends_on`. */
static uint64_t filter_bit(const char *name)
{
    if (name[0] == '\0' || name[1] == '\0')
        return 1;

    const unsigned hash = 25U * (uint8_t)name[0] + 5U * (uint8_t)name[1] + (uint8_t)name[2];
    return UINT64_C(1) << hash % 64;
}

void fields_index(struct fields *fields)
{
    fields->absent = UINT64_MAX;
    const cJSON *member;
    cJSON_ArrayForEach(member, fields->object)
        fields->absent &= ~filter_bit(member->string);
}

const cJSON *field_get(const struct fields *fields, const char *key)
{
    if ((fields->absent & filter_bit(key)) != 0)
        return NULL;

    const cJSON *value;
    cJSON_ArrayForEach(value, fields->object)
        if (value->string != NULL && field_name_equals(value->string, key))
            return cJSON_IsNull(value) ? NULL : value;
    return NULL;
}

void pointer_append(char *pointer, size_t size, const char *part)
{
    size_t at = strlen(pointer);
    if (at + 1 < size)
        pointer[at++] = '/';
    for (; *part != '\0' && at + 3 < size; part++) {
        if (*part == '~' || *part == '/') {
            pointer[at++] = '~';
            pointer[at++] = *part == '~' ? '0' : '1';
        } else {
            pointer[at++] = *part;
        }
    }
    pointer[utf8_cut(pointer, at, at)] = '\0';
}

/* Names a character of `text` (NULL: of the message, which quotes the text) that only looks like ASCII. */
static void add_member_error(const struct fields *fields, const char *key, const char *text, const char *format,
                             va_list args) __attribute__((format(printf, 4, 0)));
static void add_member_error(const struct fields *fields, const char *key, const char *text, const char *format,
                             va_list args)
{
    char pointer[ERROR_FIELD_SIZE], message[ERROR_MESSAGE_SIZE];
    (void)snprintf(pointer, sizeof pointer, "%s", fields->prefix);
    pointer_append(pointer, sizeof pointer, key);
    (void)vsnprintf(message, sizeof message, format, args);
    text = text != NULL ? text : message;
    lookalike_explain(message, sizeof message, text, strnlen(text, ERROR_MESSAGE_SIZE));
    field_errors_add(fields->errors, pointer, "%s", message);
}

void field_refuse(const struct fields *fields, const char *key, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    add_member_error(fields, key, NULL, format, args);
    va_end(args);
}

/* For a message that does not quote the value. */
static void refuse_value(const struct fields *fields, const char *key, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void refuse_value(const struct fields *fields, const char *key, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    add_member_error(fields, key, cJSON_GetStringValue(field_get(fields, key)), format, args);
    va_end(args);
}

const char *field_string(const struct fields *fields, const char *key, const char *fallback)
{
    const cJSON *value = field_get(fields, key);
    if (value == NULL)
        return fallback;
    if (cJSON_IsString(value))
        return value->valuestring;
    field_refuse(fields, key, "must be a string");
    field_errors_set_cause(fields->errors, "wrong_type", NO_SUBJECT);
    return fallback;
}

bool field_bool(const struct fields *fields, const char *key, bool fallback)
{
    const cJSON *value = field_get(fields, key);
    if (value == NULL)
        return fallback;
    bool given;
    if (cJSON_IsBool(value))
        return cJSON_IsTrue(value);
    if (cJSON_IsString(value) && scalar_read_bool(value->valuestring, &given))
        return given;
    refuse_value(fields, key, "must be true or false");
    field_errors_set_cause(fields->errors, "wrong_type", NO_SUBJECT);
    return fallback;
}

int64_t field_time(const struct fields *fields, const char *key)
{
    const cJSON *value = field_get(fields, key);
    struct error ignored;
    int64_t ms = 0;
    if (value == NULL)
        return 0;
    if (!cJSON_IsString(value) || time_parse(value->valuestring, strlen(value->valuestring), &ms, &ignored))
        refuse_value(
            fields, key,
            "must be a time such as \"2027-01-01T09:00:00+01:00\", or \"2027-01-01 09:00\" or \"2027-01-01\" in the job's time zone");
    else if (ms <= 0)
        field_refuse(fields, key, "must be after 1970");
    return ms > 0 ? ms : 0;
}

static bool read_number(const cJSON *value, double *ret)
{
    if (cJSON_IsNumber(value))
        *ret = value->valuedouble;
    return cJSON_IsNumber(value) || (cJSON_IsString(value) && scalar_read_number(value->valuestring, ret));
}

int64_t field_int(const struct fields *fields, const char *key, int64_t fallback)
{
    const cJSON *value = field_get(fields, key);
    double number;
    if (value == NULL)
        return fallback;
    const struct job_field *field = job_field_find(fields->prefix, key);
    if (read_number(value, &number) && number >= (double)field->least && number <= (double)field->most &&
        number == (double)(int64_t)number)
        return (int64_t)number;
    refuse_value(fields, key, "must be a whole number from %lld to %lld", (long long)field->least,
                 (long long)field->most);
    field_errors_set_cause(fields->errors, "out_of_range", NO_SUBJECT);
    return fallback;
}

uint32_t field_thousandths(const struct fields *fields, const char *key, uint32_t fallback)
{
    const cJSON *value = field_get(fields, key);
    if (value == NULL)
        return fallback;
    const struct job_field *field = job_field_find(fields->prefix, key);
    double number, thousandths = read_number(value, &number) ? number * 1000 : -1;
    if (thousandths >= (double)field->least && thousandths <= (double)field->most)
        return (uint32_t)(thousandths + 0.5);
    refuse_value(fields, key, "must be a number from %g to %g", (double)field->least / 1000,
                 (double)field->most / 1000);
    field_errors_set_cause(fields->errors, "out_of_range", NO_SUBJECT);
    return fallback;
}

int64_t field_duration(const struct fields *fields, const char *key, int64_t fallback_ms)
{
    const cJSON *value = field_get(fields, key);
    char least[DURATION_TEXT_SIZE], most[DURATION_TEXT_SIZE];
    struct error err;
    int64_t ms;
    if (value == NULL)
        return fallback_ms;
    const struct job_field *field = job_field_find(fields->prefix, key);
    if (!cJSON_IsString(value)) {
        field_refuse(fields, key, "must be a duration such as \"30s\" or \"1h30m\"");
        return fallback_ms;
    }
    if (field->value == JOB_VALUE_DURATION_OR_UNLIMITED && strcmp(value->valuestring, "unlimited") == 0)
        return 0;
    if (duration_parse(value->valuestring, strlen(value->valuestring), &ms, &err) != STATUS_OK) {
        field_refuse(fields, key, "%s", err.message);
        return fallback_ms;
    }
    if (ms >= field->least && ms <= field->most)
        return ms;
    duration_format(field->least, least);
    duration_format(field->most, most);
    field_refuse(fields, key, "must be from %s to %s", least, most);
    field_errors_set_cause(fields->errors, "out_of_range", NO_SUBJECT);
    return fallback_ms;
}

static void list_choices(const char *const *choices, char *out, size_t size)
{
    size_t at = 0;
    out[0] = '\0';
    for (uint32_t i = 0; choices[i] != NULL && at < size; i++)
        at += (size_t)snprintf(out + at, size - at, "%s\"%s\"",
                               i == 0                   ? ""
                               : choices[i + 1] == NULL ? " or "
                                                        : ", ",
                               choices[i]);
}

uint32_t field_choice(const struct fields *fields, const char *key, uint32_t fallback)
{
    const cJSON *value = field_get(fields, key);
    char all[CHOICES_TEXT];
    if (value == NULL)
        return fallback;
    const char *const *words = job_field_find(fields->prefix, key)->words;
    for (uint32_t i = 0; cJSON_IsString(value) && words[i] != NULL; i++)
        if (strcmp(value->valuestring, words[i]) == 0)
            return i;
    list_choices(words, all, sizeof all);
    refuse_value(fields, key, "must be %s", all);
    field_errors_set_cause(fields->errors, "unknown_choice", NO_SUBJECT);
    return fallback;
}

static bool is_among(const char *word, const char *const *words)
{
    for (; *words != NULL; words++)
        if (field_name_equals(word, *words))
            return true;
    return false;
}

/* The meaning of a word counts before its spelling. */
static const char *find_meant(const struct field_names *names, const char *word)
{
    const char *meant = synonym_find_setting(word, names->known);
    if (meant == NULL)
        meant = synonym_find_setting(word, names->more);
    if (meant == NULL)
        meant = synonym_find_misspelt(word, names->known);
    return meant != NULL ? meant : synonym_find_misspelt(word, names->more);
}

/* Writes a sentence for the end of the message; "" without a similar name. */
static void advise(const struct field_names *names, const char *word, char out[ADVICE_SIZE])
{
    const char *advice = names->advise != NULL ? names->advise(word, names->known, names->more) : NULL;
    const char *near = advice == NULL ? find_meant(names, word) : NULL;
    out[0] = '\0';
    if (advice != NULL)
        (void)snprintf(out, ADVICE_SIZE, "; %s", advice);
    else if (near != NULL)
        (void)snprintf(out, ADVICE_SIZE, "; did you mean \"%s\"?", near);
}

void fields_check_names(const struct fields *fields, const struct field_names *names)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, fields->object) {
        char advice[ADVICE_SIZE];
        if (is_among(member->string, names->known) || is_among(member->string, names->more) ||
            is_among(member->string, names->silent))
            continue;
        if (fields->errors->count >= API_FIELD_ERRORS_MAX) {
            fields->errors->count++; /* the error is not listed, so skip the slow search for the nearest name */
            continue;
        }
        advise(names, member->string, advice);
        field_refuse(fields, member->string, "unknown field \"%.*s\"%s",
                     (int)utf8_cut(member->string, strlen(member->string), QUOTED_MAX), member->string, advice);
        field_errors_set_cause(fields->errors, "unknown_field", NO_SUBJECT);
    }
}

void fields_check_known(const struct fields *fields, const char *const *known, const char *const *more)
{
    static const char *const nothing[] = {NULL};
    const struct field_names names = {.known = known, .more = more, .silent = nothing};
    fields_check_names(fields, &names);
}
