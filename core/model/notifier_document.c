#include "model/notifier_document.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/messages/cause.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "model/describe/earlier_defaults.h"
#include "model/fields.h"
#include "model/read_member.h"
#include "model/resource_document.h"
#include "state/rows/members.h"

enum { GROUP_WAIT_MS = 10000, GROUP_WAIT_MS_MAX = 3600000 };
static const char *const own_names[] = {"on",         "repeat", "group_wait", "output",
                                        "skip_empty", "report", "report_at",  NULL};

static bool is_among(const char *word, const char *const *words)
{
    while (*words != NULL && strcmp(*words, word) != 0)
        words++;
    return *words != NULL;
}

/* --- fields of its own --- */

const char *notifier_event_name(uint32_t kind)
{
    const struct event_type *type = job_event_type((enum job_event)kind);
    return type->choice == SENT_NEVER || type->choice == SENT_WITH_OTHER ? NULL : type->name;
}

void notifier_event_words(const char *separator, struct buffer *out)
{
    buffer_append_string(out, RECOMMENDED_EVENTS);
    for (uint32_t kind = 0; kind < EVENT_COUNT; kind++)
        if (notifier_event_name(kind) != NULL)
            buffer_appendf(out, "%s%s", separator, notifier_event_name(kind));
}

static bool is_for_pagerduty(const cJSON *config)
{
    const char *form = json_get_string(config, "form");
    return form != NULL && strcmp(form, "pagerduty") == 0;
}

/* Whether an incident that this event opens in PagerDuty would stay open until a person resolves it. */
static bool stays_unresolved(const struct event_type *type)
{
    return type->role != CLOSES_ALERT && type->closed_by == EVENT_NONE;
}

/* Returns the bits of the default events that suit the receiver. */
static int64_t default_events(bool is_pagerduty)
{
    int64_t events = 0;
    for (enum job_event kind = EVENT_NONE; kind < EVENT_COUNT; kind++) {
        const struct event_type *type = job_event_type(kind);
        const bool is_unsuitable = is_pagerduty && stays_unresolved(type);
        if (type->choice == SENT_BY_DEFAULT && !is_unsuitable)
            events |= INT64_C(1) << kind;
    }
    return events;
}

/* Returns the bits of the events that a word in `on` stands for, or 0 for an unknown word. */
static int64_t events_of_word(const char *word, bool is_pagerduty)
{
    if (strcmp(word, RECOMMENDED_EVENTS) == 0)
        return default_events(is_pagerduty);

    const enum job_event kind = job_event_parse(word);
    return notifier_event_name(kind) != NULL ? INT64_C(1) << kind : 0;
}

/* Returns the bits of the events in `on`, or 0 if that is no list of known words. */
static int64_t events_of_list(const cJSON *list, bool is_pagerduty)
{
    if (!cJSON_IsArray(list))
        return 0;

    int64_t events = 0;
    const cJSON *word;
    cJSON_ArrayForEach(word, list) {
        const int64_t more = cJSON_IsString(word) ? events_of_word(word->valuestring, is_pagerduty) : 0;
        if (more == 0)
            return 0;
        events |= more;
    }
    return events;
}

static void refuse_event_words(const struct fields *fields)
{
    auto_buffer struct buffer words = {.limit = JOB_DOCUMENT_MAX};
    notifier_event_words(", ", &words);
    field_refuse(fields, "on", "must be a list of these words: %s", words.failed ? RECOMMENDED_EVENTS : words.data);
}

/* Returns `tells` of the notifier. The bit of `deleted` says that the list was made at level 3: see notifier_events. */
static int64_t read_events(const struct fields *fields, bool is_pagerduty)
{
    const cJSON *list = field_get(fields, "on");
    const int64_t events = list != NULL ? events_of_list(list, is_pagerduty) : default_events(is_pagerduty);
    if (events == 0) {
        refuse_event_words(fields);
        return 0;
    }

    return events | INT64_C(1) << EVENT_DELETED;
}

static int64_t read_group_wait(const struct fields *fields)
{
    const char *text = field_string(fields, "group_wait", NULL);
    struct error err;
    int64_t ms = GROUP_WAIT_MS;
    if (text != NULL && (duration_parse(text, strlen(text), &ms, &err) != STATUS_OK || ms > GROUP_WAIT_MS_MAX))
        field_refuse(fields, "group_wait", "must be a duration from 0s to 1h");
    return ms;
}

/* "07:30" as minutes; -1: invalid. */
static int minute_of_day(const char *text)
{
    char whole[TIME_TEXT_SIZE];
    int64_t ms = 0;
    struct error ignored;
    if (strlen(text) != strlen("07:30"))
        return -1;
    (void)snprintf(whole, sizeof whole, "2000-01-01T%.5s:00Z", text);
    if (time_parse(whole, strlen(whole), &ms, &ignored) != STATUS_OK)
        return -1;
    return (int)(ms / 60000 % 1440);
}

/* `report` in `on` asks for a daily one, so that a notifier can send nothing else. */
static void read_report(const struct fields *fields, struct job_rules *rules)
{
    const char *period = field_string(fields, "report", (rules->tells >> EVENT_REPORT & 1) != 0 ? "daily" : NULL);
    if (period == NULL) {
        if (field_get(fields, "report_at") != NULL)
            field_refuse(fields, "report_at", "needs report");
        if (field_get(fields, "timezone") != NULL)
            field_refuse(fields, "timezone", "is the zone of report_at, and needs report");
        return;
    }

    rules->report_days = strcmp(period, "weekly") == 0 ? 7 : 1;
    if (rules->report_days == 1 && strcmp(period, "daily") != 0)
        field_refuse(fields, "report", "must be \"daily\" or \"weekly\"");

    rules->report_minute = minute_of_day(field_string(fields, "report_at", "08:00"));
    if (rules->report_minute < 0)
        field_refuse(fields, "report_at", "must be a time of day, such as \"07:30\"");
}

/* Takes the config of the parsed job, which is the same for each spelling. Returns false after a refusal. */
static bool fit_to_receiver(const struct fields *fields, const cJSON *config, struct job_rules *rules)
{
    if (!is_for_pagerduty(config))
        return true;

    rules->tells = read_events(fields, true);
    if (rules->report_days == 0 && (rules->tells >> EVENT_SUCCESS & 1) == 0)
        return true;

    const char *key = rules->report_days > 0 ? "report" : "on";
    field_refuse(fields, key, "PagerDuty would open an incident for each success or report; use another notifier");
    return false;
}

/* --- the job --- */

/* Fields of jobs that a notifier decides itself are unknown ones for the user. */
static void refuse_job_fields(const struct fields *fields)
{
    static const char *const shared[] = {"name",     "description",           "executor",     "config", "tags",
                                         "timezone", "notify_after_failures", "notify_after", NULL};
    const cJSON *member;
    cJSON_ArrayForEach(member, fields->object)
        if (is_among(member->string, job_field_names(JOB_NAMES_ALL)) && !is_among(member->string, shared) &&
            !is_among(member->string, resource_answer_names))
            field_refuse(fields, member->string, "unknown field \"%s\": a notifier has none", member->string);
}

/* Moves the members that notifiers share with jobs, and gives the rest. NULL: out of memory. */
static cJSON *make_job(cJSON *input, const char *name)
{
    cJSON *job = cJSON_Parse("{\"schedule\":\"@manually\",\"concurrency\":\"allow\",\"timeout\":\"1m\","
                             "\"retry_policy\":{\"max_attempts\":5,\"initial_interval\":\"5s\",\"max_interval\":\"5m\","
                             "\"multiplier\":4}}");
    bool done = job != NULL && cJSON_AddStringToObject(job, "name", name) != NULL;
    for (cJSON *member = input->child, *next; member != NULL && done; member = next) {
        next = member->next;
        if (is_among(member->string, own_names) || is_among(member->string, resource_answer_names))
            continue;
        cJSON *moved = cJSON_DetachItemViaPointer(input, member);
        done = cJSON_AddItemToObject(job, moved->string, moved);
        if (!done)
            cJSON_Delete(moved);
    }
    if (!done) {
        cJSON_Delete(job);
        return NULL;
    }
    return job;
}

static void take_tags(const cJSON *tags, struct buffer *out)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, tags) {
        buffer_appendf(out, "%s=", tag->string);
        texts_add(out, tag->valuestring);
    }
}

/* The job's text begins with the name, which gets the prefix; the notifier's members follow those of the job. */
static void write_text(struct notifier_document *document, const char *name)
{
    static const char front[] = "{\"name\":\"";
    const struct job_rules *rules = &document->job.spec.rules;
    const struct buffer *job = &document->job.text;
    struct buffer *out = &document->text, own;
    buffer_init(&own, JOB_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&own);
    json_object_begin(&w);
    json_key(&w, "on");
    json_array_begin(&w);
    for (uint32_t kind = 0; kind < EVENT_COUNT; kind++)
        if ((rules->tells >> kind & 1) != 0 && notifier_event_name(kind) != NULL)
            json_string(&w, notifier_event_name(kind));
    json_array_end(&w);
    json_member_bool(&w, "repeat", rules->tells_repeats != 0);
    json_member_duration(&w, "group_wait", rules->group_wait_ms);
    if (rules->tells_output)
        json_member_bool(&w, "output", true);
    if (rules->skips_empty)
        json_member_bool(&w, "skip_empty", true);
    if (rules->report_days > 0) {
        char at[32];
        (void)snprintf(at, sizeof at, "%02d:%02d", (int)rules->report_minute / 60, (int)rules->report_minute % 60);
        json_member_string(&w, "report", rules->report_days > 1 ? "weekly" : "daily");
        json_member_string(&w, "report_at", at);
    }
    json_object_end(&w);
    if (own.failed == STATUS_OK) {
        size_t begin = sizeof front - 1 + strlen(name);
        buffer_appendf(out, "%s" NOTIFIER_PREFIX "%s", front, name);
        buffer_append(out, job->data + begin, job->size - begin - 1);
        buffer_append_char(out, ',');
        buffer_append(out, own.data + 1, own.size - 1);
    } else {
        out->failed = own.failed;
    }
    buffer_deinit(&own);
}

/* A notifier that has become one for PagerDuty keeps the default events that it had before. */
static void advise_on_unresolved_events(struct notifier_document *document)
{
    if (!is_for_pagerduty(json_get(document->input, "config")))
        return;

    const int64_t usual = default_events(false), suitable = default_events(true);
    const int64_t unresolved = document->job.spec.rules.tells & usual & ~suitable;
    if (unresolved != 0)
        warnings_put(&document->job.warnings,
                     &(struct warning){.code = "stays_unresolved", .field = "/on", .is_advice = true},
                     "nothing resolves an incident in PagerDuty that the event %s opens; --on recommended leaves out "
                     "such events",
                     notifier_event_name((uint32_t)__builtin_ctzll((uint64_t)unresolved)));
}

static void add_warnings(struct notifier_document *document)
{
    const struct job_rules *rules = &document->job.spec.rules;
    if (rules->skips_empty && (rules->tells >> EVENT_SUCCESS & 1) == 0)
        warnings_add(&document->job.warnings, "no_effect", "/skip_empty", "has no effect without the event success");

    const cJSON *oauth = json_get(json_get(document->input, "config"), "oauth");
    const char *url = json_get_text(oauth, "token_url");
    const bool is_microsoft =
        strcasestr(url, "://login.microsoft") != NULL || strcasestr(url, "://login.windows.net/") != NULL;
    if (is_microsoft && json_get_string(oauth, "refresh_token") != NULL)
        warnings_add(&document->job.warnings, "refresh_token_expires", "/config/oauth/refresh_token",
                     "expires after 90 days at Microsoft, and then no e-mail is sent; use the application login: "
                     "remove it, and set client_secret and the scope https://outlook.office365.com/.default");
}

static bool finish(struct notifier_document *document, const char *name, enum status *ret_code,
                   struct field_errors *errors)
{
    struct job_spec *spec = &document->job.spec;
    take_tags(json_get(document->input, "tags"), &document->tells_of);
    spec->rules.tells_of = buffer_bytes(&document->tells_of);
    memcpy(spec->name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1);
    memcpy(spec->name + sizeof NOTIFIER_PREFIX - 1, name, strlen(name) + 1);
    write_text(document, name);
    if (document->text.failed == STATUS_OK && document->tells_of.failed == STATUS_OK)
        return true;
    *ret_code = document->text.failed == STATUS_TOO_LARGE ? STATUS_INVALID : STATUS_NO_MEMORY;
    field_errors_add(errors, "", *ret_code == STATUS_INVALID ? "the notifier is too large" : "out of memory");
    return false;
}

static void refuse_job_list(const struct fields *fields)
{
    static const char *const guesses[] = {"job", "jobs"};
    for (size_t i = 0; i < sizeof guesses / sizeof *guesses; i++) {
        if (field_get(fields, guesses[i]) == NULL)
            continue;
        field_refuse(fields, guesses[i],
                     "unknown field \"%s\"; a notifier with \"tags\" reports only on the jobs that have these tags, "
                     "or that name it in their field \"notify\"",
                     guesses[i]);
        field_errors_set_cause(fields->errors, "unknown_field", NO_SUBJECT);
    }
}

bool notifier_document_parse(cJSON *input, const char *name, const cJSON *stored, const struct job_defaults *defaults,
                             struct notifier_document *ret, enum status *ret_code, struct field_errors *errors)
{
    const struct fields fields = {.object = input, .prefix = "", .errors = errors};
    struct notifier_document document = {.input = NULL};
    *ret_code = STATUS_INVALID;
    errors->count = 0;
    resource_check_name(&fields, name);
    if (strlen(name) > NOTIFIER_NAME_MAX)
        field_errors_add(errors, "/name", "has at most %d bytes", NOTIFIER_NAME_MAX);
    refuse_job_fields(&fields);
    refuse_job_list(&fields);
    struct job_rules rules = {.tells = read_events(&fields, false),
                              .tells_output = field_bool(&fields, "output", false),
                              .skips_empty = field_bool(&fields, "skip_empty", false),
                              .tells_repeats = field_bool(&fields, "repeat", false),
                              .group_wait_ms = read_group_wait(&fields)};
    read_report(&fields, &rules);
    if (errors->count > 0)
        return false;
    const enum defaults_era era = defaults_era_of(input);
    document.input = make_job(input, name);
    if (document.input != NULL && era == DEFAULTS_EARLIER && !defaults_spell_out(document.input, era, NULL)) {
        cJSON_Delete(document.input);
        document.input = NULL;
    }
    if (document.input == NULL) {
        field_errors_add(errors, "", "out of memory");
        *ret_code = STATUS_NO_MEMORY;
        return false;
    }
    buffer_init(&document.text, JOB_DOCUMENT_MAX);
    buffer_init(&document.tells_of, JOB_DOCUMENT_MAX);
    struct job_defaults for_notifier = *defaults;
    for_notifier.is_notifier = true;
    for_notifier.is_edited = era == DEFAULTS_EARLIER;
    bool done = job_document_parse(document.input, stored, &for_notifier, &document.job, ret_code, errors);
    if (done && !fit_to_receiver(&fields, json_get(document.input, "config"), &rules)) {
        *ret_code = STATUS_INVALID;
        done = false;
    }
    if (done) {
        rules.variables = document.job.spec.rules.variables;
        rules.notify_after_failures = document.job.spec.rules.notify_after_failures;
        rules.notify_after_ms = document.job.spec.rules.notify_after_ms;
        document.job.spec.rules = rules;
        add_warnings(&document);
        advise_on_unresolved_events(&document);
        done = finish(&document, name, ret_code, errors);
    }
    if (done)
        *ret = document;
    else
        notifier_document_deinit(&document);
    return done;
}

void notifier_document_deinit(struct notifier_document *document)
{
    job_document_deinit(&document->job);
    buffer_deinit(&document->text);
    buffer_deinit(&document->tells_of);
    cJSON_Delete(document->input);
}

bool notifier_document_show(const cJSON *document, struct buffer *out)
{
    static const char *const shown[] = {
        "description",  "on",         "tags",      "executor",   "config",
        "repeat",       "group_wait", "output",    "skip_empty", "notify_after_failures",
        "notify_after", "report",     "report_at", NULL};
    const cJSON *name = json_get(document, "name");
    if (!cJSON_IsString(name) || strncmp(name->valuestring, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) != 0)
        return false;
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", name->valuestring + sizeof NOTIFIER_PREFIX - 1);
    for (const char *const *key = shown; *key != NULL; key++) {
        const cJSON *value = json_get(document, *key);
        if (value == NULL)
            continue;
        json_key(&w, *key);
        json_tree(&w, value);
    }
    if (json_get(document, "report") != NULL)
        json_member_string(&w, "timezone", json_get_text(document, "timezone"));
    json_object_end(&w);
    return true;
}
