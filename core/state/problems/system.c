/* Keys, words and readers of system problems. A serial has the kind above 32 bits of the subject's hash. The variant
 * has the whole hash, so two subjects with one serial share only their alert. */
#include "state/problems/system.h"

#include <stdio.h>

#include "state/rows/fields.h"
#include "state/state_internal.h"

enum { KIND_SHIFT = 32 };

#define X(symbol, name, words, end) {name, words, end},
static const struct {
    const char *name, *words;
    enum system_end end;
} kinds[] = {SYSTEM_KIND_TABLE(X)};
#undef X

const char *system_kind_name(enum system_kind kind)
{
    return kinds[kind].name;
}

enum system_end system_kind_end(enum system_kind kind)
{
    return kinds[kind].end;
}

enum system_kind system_kind_of(uint64_t serial)
{
    /* The remainder keeps a damaged key within the table. */
    return (enum system_kind)(((serial - SYSTEM_SERIAL_FIRST) >> KIND_SHIFT) % SYSTEM_KIND_COUNT);
}

struct problem_key system_problem_key(enum system_kind kind, const char *subject)
{
    const uint64_t hash = hash64(0, subject, utf8_cut(subject, strlen(subject), PROBLEM_VALUES_SIZE - 1));
    const uint64_t serial = SYSTEM_SERIAL_FIRST + ((uint64_t)kind << KIND_SHIFT) + (uint32_t)hash;
    return (struct problem_key){.serial = serial, .kind = PROBLEM_SYSTEM, .variant = hash};
}

void system_problem_title(enum system_kind kind, const char *subject, char ret[JOB_NAME_TEXT_SIZE])
{
    const bool is_of_labels = kind == SYSTEM_JOBS_FILE && strstr(subject, LABELS_SUBJECT_MARK) != NULL;
    const char *words = is_of_labels ? "needs attention" : kinds[kind].words;
    const size_t size = utf8_cut(subject, strlen(subject), JOB_NAME_MAX - strlen(words) - 1);
    (void)snprintf(ret, JOB_NAME_TEXT_SIZE, "%.*s %s", (int)size, subject, words);
}

int64_t notifier_events_for(const struct job_rules *rules, uint64_t serial)
{
    const int64_t events = notifier_events(rules);
    if (problem_serial_is_system(serial) && (events & TROUBLE_FAILED) != 0)
        return events | TROUBLE_HELD;
    return events;
}

enum status state_get_system_problem(struct state_view *view, enum system_kind kind, const char *subject,
                                     struct problem *ret, struct error *err)
{
    const struct problem_key key = system_problem_key(kind, subject);
    return row_get(view, KEY(&problems_table, key.serial, key.values, key.kind, key.variant), ret, err);
}

enum status state_walk_system_problems(struct state_view *view, problem_visit visit, void *arg, struct error *err)
{
    struct rows rows = rows_from(view, KEY(&problems_table), KEY(&problems_table, SYSTEM_SERIAL_FIRST), err);
    struct problem problem;
    while (rows_next(&rows, &problem)) {
        if (!problem_serial_is_system(problem.key.serial) || !visit(arg, &problem))
            break;
    }
    return rows_end(&rows, STATUS_OK);
}

static void put_cut(struct buffer *out, const char *text, size_t size)
{
    char cut[ERROR_TEXT_SIZE] = "";
    if (text != NULL)
        (void)snprintf(cut, sizeof cut, "%.*s", (int)utf8_cut(text, strlen(text), size - 1), text);
    put_string(out, cut);
}

static void put_problem(const struct system_problem *problem, struct buffer *out)
{
    put_tagged_header(out, COMMAND_SYSTEM_PROBLEM);
    put_u8(out, (uint8_t)problem->kind);
    put_cut(out, problem->subject, PROBLEM_VALUES_SIZE);
    put_cut(out, problem->cause, ERROR_TEXT_SIZE);
    put_cut(out, problem->command, PROBLEM_REMEDY_SIZE);
}

void system_problem_encode(const struct system_problem *problem, struct buffer *out)
{
    if (problem->kind == SYSTEM_CRONTAB) {
        crontab_problem_encode(problem, 0, out);
        return;
    }

    put_problem(problem, out);
    fields_end(out, fields_begin(out));
}

void crontab_problem_encode(const struct system_problem *problem, uint64_t job, struct buffer *out)
{
    put_problem(problem, out);
    put_u64(out, job);
    fields_end(out, fields_begin(out));
}
