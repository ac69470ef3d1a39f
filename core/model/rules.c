#include "model/rules.h"

#include "model/calendar_moves.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "model/dependencies.h"
#include "model/fields.h"
#include "model/uses.h"
#include "model/values.h"
#include "state/rows/members.h"
#include "state/warnings/kinds.h"

struct reading {
    const struct fields *fields;
    const struct job_defaults *defaults;
    struct job_document *job;
    struct json_writer *out;
    const cJSON *stored;
};

/* --- lists of names --- */

static void item_pointer(const char *key, bool is_list, int index, char out[ERROR_FIELD_SIZE])
{
    (void)snprintf(out, ERROR_FIELD_SIZE, is_list ? "/%s/%d" : "/%s", key, index);
}

static bool is_name(const char *text)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t size = strlen(text);
    return size >= 1 && size <= JOB_NAME_MAX && strspn(text, allowed) == size;
}

/* Not in a dry run, because the same file may set the lock first. */
static void warn_of_shared_lock(const struct reading *r, const struct job_user *user, const char *name)
{
    if (user->scope == NULL || scope_is_all(user->scope) || r->defaults->is_dry_run ||
        !job_use_is_new_implied_lock(user, name))
        return;
    const bool may_set = user->scope->name_prefix[0] == '\0';
    warnings_add_about(&r->job->warnings, "lock_undefined", "/locks", SUBJECT("lock", name),
                       "the lock \"%s\" is not defined, so all jobs share it%s%s%s", name,
                       may_set ? "; chronosctl lock set " : "", may_set ? name : "", may_set ? " makes it yours" : "");
}

/* Calendars and notifiers must exist. Apply checks calendars again. */
static void check_use(const struct reading *r, enum resource_kind kind, const char *name, const char *pointer)
{
    const struct scheduler *scheduler = r->defaults->scheduler;
    const struct job_user user = {.state = r->defaults->state,
                                  .scope = r->defaults->scope,
                                  .tags = field_get(r->fields, "tags"),
                                  .stored = r->stored};
    const struct job_set *set = r->defaults->set;              /* then job_use_check decides, from the draft */
    if (set != NULL && set->is_blind && kind == RESOURCE_LOCK) /* a refusal would name the lock of another scope */
        return;
    const bool is_known = set != NULL                 ? true
                          : kind == RESOURCE_CALENDAR ? scheduler_calendar(scheduler, name) != NULL
                          : kind == RESOURCE_NOTIFIER ? scheduler_has_notifier(scheduler, name)
                                                      : true;
    struct error err;
    if (r->defaults->files != NULL)
        return;
    if (kind == RESOURCE_LOCK)
        warn_of_shared_lock(r, &user, name);
    if (!is_known)
        (void)error_set_cause(&err, STATUS_NOT_FOUND, "reference_missing", SUBJECT(resource_kind_name(kind), name),
                              "there is no %s \"%s\"", resource_kind_name(kind), name);
    else if (job_use_check(&user, kind, name, &err) == STATUS_OK)
        return;
    field_errors_add_error(r->fields->errors, pointer, &err);
    r->fields->errors->is_of_state = true;
}

static void read_name(const struct reading *r, enum resource_kind kind, const cJSON *item, const char *pointer,
                      struct buffer *names)
{
    struct field_errors *errors = r->fields->errors;
    if (!cJSON_IsString(item))
        field_errors_add(errors, pointer, "must be a name");
    else if (!is_name(item->valuestring))
        field_errors_add(errors, pointer, "a name has 1 to %d letters, digits, \".\", \"_\" and \"-\"", JOB_NAME_MAX);
    else if (texts_have(texts_of(names), item->valuestring))
        field_errors_add(errors, pointer, "\"%s\" is given twice", item->valuestring);
    else {
        check_use(r, kind, item->valuestring, pointer);
        texts_add(names, item->valuestring);
    }
}

/* A single name may stand without a list. */
static struct bytes read_names(const struct reading *r, const struct job_field *field, struct buffer *names)
{
    const char *key = field->name;
    const enum resource_kind kind = (enum resource_kind)field->resource;
    const int most = (int)field->most;
    const cJSON *value = field_get(r->fields, key), *item;
    char pointer[ERROR_FIELD_SIZE];
    int index = 0;
    buffer_init(names, (size_t)most * (JOB_NAME_MAX + 1));
    if (value == NULL)
        return (struct bytes){NULL, 0};
    if (cJSON_IsString(value)) {
        item_pointer(key, false, 0, pointer);
        read_name(r, kind, value, pointer, names);
    } else if (!cJSON_IsArray(value) || cJSON_GetArraySize(value) > most) {
        field_refuse(r->fields, key, "must be a list of at most %d names", most);
    } else {
        cJSON_ArrayForEach(item, value) {
            item_pointer(key, true, index++, pointer);
            read_name(r, kind, item, pointer, names);
        }
    }
    const char *name = texts_next(texts_of(names), NULL);
    if (name == NULL)
        return (struct bytes){NULL, 0};
    json_key(r->out, key);
    json_array_begin(r->out);
    for (; name != NULL; name = texts_next(texts_of(names), name))
        json_string(r->out, name);
    json_array_end(r->out);
    return texts_of(names);
}

static void refuse_common(const struct reading *r)
{
    const struct job_rules *rules = &r->job->spec.rules;
    for (const char *name = NULL; (name = texts_next(rules->only, name)) != NULL;)
        if (texts_have(rules->exclude, name))
            field_refuse(r->fields, "only", "\"%s\" is in \"exclude\", too", name);
}

/* --- all rules --- */

static const cJSON *get_value(const cJSON *object, const char *key)
{
    const cJSON *value = json_get(object, key);
    if (cJSON_IsArray(value) && cJSON_GetArraySize(value) == 1)
        value = value->child; /* a name may stand without a list */
    return cJSON_IsNull(value) ? NULL : value;
}

static bool read_instant(const cJSON *value, int64_t *ret_ms)
{
    struct error ignored;
    return cJSON_IsString(value) &&
           time_parse(value->valuestring, strlen(value->valuestring), ret_ms, &ignored) == STATUS_OK;
}

static bool has_same(const cJSON *stored, const cJSON *input, const char *key)
{
    const cJSON *before = get_value(stored, key), *after = get_value(input, key);
    int64_t before_ms, after_ms;
    if (before == NULL || after == NULL)
        return before == after;
    if (read_instant(before, &before_ms) && read_instant(after, &after_ms))
        return before_ms == after_ms;
    return cJSON_Compare(before, after, true);
}

static void check_end(const struct reading *r)
{
    const struct job_rules *rules = &r->job->spec.rules;
    if (rules->end_ms == 0)
        return;
    if (rules->end_ms <= rules->start_ms)
        field_refuse(r->fields, "end_at", "must be after start_at");
    else if (rules->end_ms <= r->defaults->now_ms &&
             (r->stored == NULL || !has_same(r->stored, r->fields->object, "end_at")))
        field_refuse(r->fields, "end_at", "is in the past");
}

static void check_accepted_warnings(const struct reading *r)
{
    const cJSON *given = field_get(r->fields, ACCEPTED_WARNINGS);
    const cJSON *item;
    JOB_FILE_EACH_REFERENCE(item, given) {
        if (!cJSON_IsString(item))
            continue;

        if (warning_id_kind(item->valuestring) != WARNING_NONE)
            continue;

        auto_buffer struct buffer kinds = {.limit = ERROR_TEXT_SIZE};
        for (int kind = WARNING_NONE + 1; kind < WARNING_KIND_COUNT; kind++)
            buffer_appendf(&kinds, "%s%s", kinds.size > 0 ? ", " : "", warning_kind_name((enum warning_kind)kind));
        field_refuse(r->fields, ACCEPTED_WARNINGS,
                     "must have ids of warnings, such as output-3f2a9c1b, or these kinds: %s",
                     kinds.size > 0 ? kinds.data : "");
        return;
    }
}

/* Compares a field with earlier ones. Called after each field, so that errors are in the order of the fields. */
static void cross_check(const struct reading *r, const struct job_field *field)
{
    if (field->offset == offsetof(struct job_spec, rules.end_ms))
        check_end(r);
    else if (field->offset == offsetof(struct job_spec, rules.only))
        refuse_common(r);
    else if (field->offset == offsetof(struct job_spec, rules.failover_after.ms))
        r->job->spec.rules.failover_after.is_set = field_get(r->fields, field->name) != NULL;
}

void rules_read(const struct fields *document, const cJSON *stored, const struct job_defaults *defaults,
                struct job_document *job, struct json_writer *out)
{
    const struct reading reading = {document, defaults, job, out, stored};
    const struct job_target target = {defaults->feature_level, &job->spec, out};
    size_t list_count = 0;
    job_values_check_level(document, defaults->feature_level);
    for (const struct job_field *const *row = job_field_rows(JOB_ROWS_RULES); *row != NULL; row++) {
        const struct job_field *field = *row;
        if (field->value == JOB_VALUE_NAMES) {
            assert(list_count < JOB_LISTS_MAX);
            const struct bytes names = read_names(&reading, field, &job->lists[list_count++]);
            memcpy((char *)&job->spec + field->offset, &names, sizeof names);
        } else {
            (void)job_value_copy(document, field, &target);
        }
        cross_check(&reading, field);
    }
    check_accepted_warnings(&reading);
    depends_read(document, defaults, job, out);
}

/* --- due times --- */

static bool is_unchanged(const cJSON *stored, const cJSON *input, const char *zone)
{
    static const char *const keys[] = {"schedule", "start_at", "end_at", "exclude", "only", "on_excluded"};
    const char *stored_zone = cJSON_GetStringValue(get_value(stored, "timezone"));
    bool same = stored_zone != NULL && strcmp(stored_zone, zone) == 0;
    for (size_t i = 0; same && i < sizeof keys / sizeof *keys; i++)
        same = has_same(stored, input, keys[i]);
    return same;
}

static uint32_t find_calendars(const struct scheduler *scheduler, struct bytes names, const struct calendar *out[],
                               const char *out_names[])
{
    uint32_t count = 0;
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL && count < JOB_CALENDARS_MAX;) {
        out[count] = scheduler_calendar(scheduler, name);
        out_names[count] = name;
        count += out[count] != NULL;
    }
    return count;
}

void rules_find_calendars(const struct scheduler *scheduler, const struct job_rules *rules, struct rules_calendars *ret)
{
    ret->exclude_count = find_calendars(scheduler, rules->exclude, ret->exclude, ret->exclude_names);
    ret->only_count = find_calendars(scheduler, rules->only, ret->only, ret->only_names);
}

static struct calendar_rules calendar_rules_of(const struct rules_calendars *calendars)
{
    return (struct calendar_rules){.exclude = calendars->exclude,
                                   .only = calendars->only,
                                   .exclude_count = calendars->exclude_count,
                                   .only_count = calendars->only_count};
}

const char *rules_refuse(const struct rules_calendars *calendars, const struct zone *zone, int64_t due_time_ms,
                         int64_t *ret_until_ms)
{
    const struct calendar_rules rules = calendar_rules_of(calendars);
    if (rules.exclude_count + rules.only_count == 0)
        return NULL;
    int index = calendar_rules_refuse(&rules, zone, due_time_ms, ret_until_ms);
    if (index < 0)
        return NULL;
    return (uint32_t)index < rules.exclude_count ? calendars->exclude_names[index] : calendars->only_names[0];
}

/* A calendar of `only` that no file has may allow any time. */
static void find_in_files(const struct job_files *files, const struct job_rules *rules, struct rules_calendars *ret)
{
    for (const char *name = NULL; (name = texts_next(rules->exclude, name)) != NULL;)
        ret->exclude_count += (ret->exclude[ret->exclude_count] = files->calendar(files->arg, name)) != NULL;
    for (const char *name = NULL; (name = texts_next(rules->only, name)) != NULL;)
        ret->only_count += (ret->only[ret->only_count] = files->calendar(files->arg, name)) != NULL;
    if (ret->only_count < texts_count(rules->only))
        ret->only_count = 0;
}

static uint32_t find_planned(const struct job_defaults *defaults, struct bytes names, const struct calendar *out[])
{
    uint32_t count = 0;
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL && count < JOB_CALENDARS_MAX;) {
        const struct calendar *planned = defaults->set->find_calendar(defaults->set, name);
        out[count] = planned != NULL ? planned : scheduler_calendar(defaults->scheduler, name);
        count += out[count] != NULL;
    }
    return count;
}

void rules_check_due_times(const struct fields *document, const cJSON *stored, const struct job_defaults *defaults,
                           struct schedule **compiled, struct job_document *job)
{
    const struct job_spec *spec = &job->spec;
    const struct job_rules *rules = &spec->rules;
    struct rules_calendars found;
    rules_find_calendars(defaults->scheduler, rules, &found);
    if (defaults->files != NULL)
        find_in_files(defaults->files, rules, &found);
    if (defaults->set != NULL) {
        found.exclude_count = find_planned(defaults, rules->exclude, found.exclude);
        found.only_count = find_planned(defaults, rules->only, found.only);
    }
    const struct calendar_rules calendars = calendar_rules_of(&found);
    calendar_moves_check(document, stored == NULL, defaults, &calendars, compiled, job);

    struct schedule *schedule = *compiled;
    int64_t from_ms = rules->start_ms > defaults->now_ms ? rules->start_ms - 1 : defaults->now_ms, due_time_ms;
    if (schedule_after_ms(schedule) > 0)
        schedule_count_from(schedule, defaults->now_ms, rules->start_ms, &calendars);
    bool is_bounded = rules->start_ms != 0 || rules->end_ms != 0;
    if ((!is_bounded && calendars.exclude_count + calendars.only_count == 0) || schedule_is_manual(schedule) ||
        is_unchanged(stored, document->object, spec->timezone))
        return;
    if (!schedule_next(schedule, from_ms, &due_time_ms)) {
        if (rules->start_ms != 0) /* otherwise it was over before */
            field_refuse(document, "start_at", "the schedule has no time after it");
    } else if (rules->end_ms != 0 && due_time_ms >= rules->end_ms)
        field_refuse(document, "end_at", "the schedule has no time before it");
    else if (!schedule_next_allowed(schedule, &calendars, from_ms, &due_time_ms))
        field_refuse(document, calendars.only_count > 0 ? "only" : "exclude",
                     "leaves no time of the schedule in the next %d years, counted from its first time",
                     SCHEDULE_YEARS_MAX);
    else if (rules->end_ms != 0 && due_time_ms >= rules->end_ms)
        field_refuse(document, calendars.only_count > 0 ? "only" : "exclude",
                     "leaves no time of the schedule before end_at");
}
