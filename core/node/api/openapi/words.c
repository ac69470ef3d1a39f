/* The values that the description of the API takes from other tables of the code. */
#include <string.h>

#include "node/api/jobs/explain.h"
#include "node/api/openapi/type.h"
#include "model/notifier_document.h"
#include "node/views/health.h"

bool openapi_status_is_sent(enum status status)
{
    static const enum status internal[] = {STATUS_OK,     STATUS_STALE,     STATUS_PRECONDITION_REQUIRED,
                                           STATUS_EXISTS, STATUS_CANCELLED, STATUS_MISUSE};
    for (size_t i = 0; i < sizeof internal / sizeof *internal; i++)
        if (status == internal[i])
            return false;
    return true;
}

/* --- words --- */

static const char *code_word(uint32_t i)
{
    return openapi_status_is_sent((enum status)i) ? status_name((enum status)i) : NULL;
}

static const char *event_word(uint32_t i)
{
    return i < EVENT_COUNT ? notifier_event_name(i) : RECOMMENDED_EVENTS;
}

#define WORDS(function, name, type)                                                                                    \
    static const char *function(uint32_t i)                                                                            \
    {                                                                                                                  \
        return name((type)i);                                                                                          \
    }
WORDS(role_word, role_name, enum role)
WORDS(run_status_word, run_status_name, enum run_status)
WORDS(run_trigger_word, run_trigger_name, enum run_trigger)
WORDS(reason_word, reason_name, enum reason)
WORDS(not_due_word, not_due_name, enum not_due)
WORDS(explain_result_word, explain_result_name, enum explain_result)
WORDS(disabled_word, disabled_reason_name, enum disabled_reason)
WORDS(health_word, health_name, enum health_state)

static const struct words {
    const char *type;
    const char *(*word)(uint32_t i); /* NULL: not one for clients */
    uint32_t from, until;
    bool grows; /* a new version can add words, which clients have to accept */
} words[] = {{"Code", code_word, STATUS_OK + 1, STATUS_COUNT, true},
             {"Role", role_word, ROLE_VIEWER, ROLE_COUNT, false},
             {"RunStatus", run_status_word, 0, RUN_STATUS_COUNT, false},
             {"RunTrigger", run_trigger_word, 0, RUN_TRIGGER_COUNT, true},
             {"Reason", reason_word, REASON_NONE + 1, REASON_COUNT, true},
             {"NotDue", not_due_word, 0, NOT_DUE_COUNT, true},
             {"ExplainResult", explain_result_word, 0, EXPLAIN_RESULT_COUNT, true},
             {"DisabledReason", disabled_word, DISABLED_NONE + 1, DISABLED_COUNT, true},
             {"HealthState", health_word, 0, HEALTH_COUNT, true},
             {"NotifierEvent", event_word, 0, EVENT_COUNT + 1, false}};

static bool is_name(struct bytes text, const char *name)
{
    return text.size == strlen(name) && memcmp(text.data, name, text.size) == 0;
}

const char *openapi_word(struct bytes type, uint32_t *cursor)
{
    const char *word = NULL;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (!is_name(type, words[i].type))
            continue;
        while (word == NULL && words[i].from + *cursor < words[i].until)
            word = words[i].word(words[i].from + (*cursor)++);
    }
    return word;
}

const char *openapi_word_type(uint32_t index, bool *ret_grows)
{
    if (index >= sizeof words / sizeof *words)
        return NULL;
    *ret_grows = words[index].grows;
    return words[index].type;
}

/* --- limits --- */

#define LIMIT(name)                                                                                                    \
    {                                                                                                                  \
#name, name                                                                                                    \
    }
static const struct {
    const char *name;
    int64_t value;
} limits[] = {LIMIT(APPROVAL_COMMENT_MAX),
              LIMIT(ATTEMPTS_KEPT),
              LIMIT(EXPECT_TEXT_MAX),
              LIMIT(SOURCE_NAME_MAX),
              LIMIT(EXPECT_TEXTS_MAX),
              LIMIT(HOST_PATTERNS_MAX),
              LIMIT(BACKFILL_PARALLEL_MAX),
              LIMIT(CALL_GROUP_MAX),
              LIMIT(CALL_KEY_MAX),
              LIMIT(CALLS_PER_REQUEST_MAX),
              LIMIT(CALENDAR_DAYS_MAX),
              LIMIT(CALENDAR_PERIODS_MAX),
              LIMIT(CALENDAR_WEEKLY_MAX),
              LIMIT(DEPENDS_ON_MAX),
              LIMIT(IDEMPOTENCY_KEY_MAX),
              LIMIT(JOB_DESCRIPTION_MAX),
              LIMIT(JOB_NAME_MAX),
              LIMIT(JOB_OUTPUTS_MAX),
              LIMIT(JOB_PARAMS_MAX),
              LIMIT(HOOK_FILTER_MAX),
              LIMIT(HOOK_TEXT_MAX),
              LIMIT(PARAM_CHOICES_MAX),
              LIMIT(JOBS_MAX),
              LIMIT(PAUSES_MAX),
              LIMIT(JOB_SCHEDULES_MAX),
              LIMIT(JOB_SCHEDULE_TEXT_MAX),
              LIMIT(JOB_TAGS_MAX),
              LIMIT(LOCK_CAPACITY_MAX),
              LIMIT(NODE_ADDRESS_MAX),
              LIMIT(NODE_NAME_MAX),
              LIMIT(NODE_TAGS_MAX),
              LIMIT(PAGE_MAX),
              LIMIT(PASSWORD_MAX),
              LIMIT(PAUSE_JOBS_MAX),
              LIMIT(PAUSE_REASON_MAX),
              LIMIT(ROLLOUT_NUMBER_MAX),
              LIMIT(SEARCH_MATCHES_MAX),
              LIMIT(SEARCH_TEXT_MAX),
              LIMIT(TOKEN_NAME_MAX),
              LIMIT(UPCOMING_COUNT_MAX)};

bool openapi_limit(struct bytes name, int64_t *ret)
{
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        if (!is_name(name, limits[i].name))
            continue;
        *ret = limits[i].value;
        return true;
    }
    return false;
}
