#include "model/holidays/icalendar_rule.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "lib/base/limits.h"

/* --- the timer --- */

static char words_of_file[256], words_of_rule[256];
static volatile sig_atomic_t is_in_rule;

static void on_timeout(int signal_number)
{
    (void)signal_number;
    const char *words = is_in_rule ? words_of_rule : words_of_file;
    const ssize_t ignored = write(STDERR_FILENO, words, strlen(words));
    (void)ignored;
    _exit(ICS_TIMER_EXIT_CODE);
}

void ics_rule_start_timer(const char *label)
{
    (void)snprintf(words_of_file, sizeof words_of_file,
                   "chronosctl: %.100s: reading the file takes more than %d s; export fewer events\n", label,
                   ICALENDAR_SECONDS_MAX);
    (void)sigaction(SIGVTALRM, &(struct sigaction){.sa_handler = on_timeout}, NULL); /* neither can fail */
    (void)setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = ICALENDAR_SECONDS_MAX}, NULL);
}

void ics_rule_stop_timer(void)
{
    (void)setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = 0}, NULL);
}

/* --- libical --- */

#ifndef CHRONOS_HAS_LIBICAL

enum status ics_rule_expand(const struct ics_rule *rule, struct buffer *out_days, struct error *err)
{
    (void)rule;
    (void)out_days;
    return error_set(err, STATUS_NOT_READY, "this RRULE needs libical 3, and Chronos was built without it");
}

#else

#include <dlfcn.h>
#include <stdlib.h>

#include <libical/ical.h>

#include "lib/base/clock.h"

static struct {
    struct icalrecurrencetype (*parse)(const char *text);
    icalrecur_iterator *(*begin)(struct icalrecurrencetype rule, struct icaltimetype start);
    struct icaltimetype (*next)(icalrecur_iterator *iterator);
    void (*end)(icalrecur_iterator *iterator);
} libical;

static bool find_function(void *library, const char *name, void *ret_function)
{
    void *address = dlsym(library, name);
    memcpy(ret_function, &address, sizeof address);
    return address != NULL;
}

static enum status load_library(struct error *err)
{
    if (libical.end != NULL)
        return STATUS_OK;
    void *library = dlopen("libical.so.3", RTLD_NOW | RTLD_LOCAL);
    if (library != NULL && find_function(library, "icalrecurrencetype_from_string", &libical.parse) &&
        find_function(library, "icalrecur_iterator_new", &libical.begin) &&
        find_function(library, "icalrecur_iterator_next", &libical.next) &&
        find_function(library, "icalrecur_iterator_free", &libical.end))
        return STATUS_OK;
    return error_set(err, STATUS_NOT_READY, "this RRULE needs libical; install the package libical3 or libical: %s",
                     dlerror());
}

/* --- rules --- */

static struct icaltimetype date_of(int64_t day)
{
    struct icaltimetype date = {.is_date = 1};
    int64_t year;
    civil_from_days(day, &year, &date.month, &date.day);
    date.year = (int)year;
    return date;
}

static enum status append_days(const struct ics_rule *rule, struct icalrecurrencetype *parsed, struct buffer *out,
                               struct error *err)
{
    parsed->count = 0;
    parsed->until = date_of(rule->last_day);
    icalrecur_iterator *iterator = libical.begin(*parsed, date_of(rule->first_day));
    if (iterator == NULL)
        return error_set(err, STATUS_MALFORMED, "RRULE has no day, or parts that do not go together");
    for (struct icaltimetype date; (date = libical.next(iterator)).year != 0 && out->failed == STATUS_OK;) {
        const int64_t day = days_from_civil(date.year, date.month, date.day);
        buffer_append(out, &day, sizeof day);
    }
    libical.end(iterator);
    return out->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

enum status ics_rule_expand(const struct ics_rule *rule, struct buffer *out_days, struct error *err)
{
    enum status status = load_library(err);
    if (status != STATUS_OK)
        return status;
    (void)snprintf(words_of_rule, sizeof words_of_rule,
                   "chronosctl: %.100s:%u: the rules up to this RRULE take more than %d s; check that it has any day\n",
                   rule->label, rule->line, ICALENDAR_SECONDS_MAX);
    is_in_rule = true;
    struct icalrecurrencetype parsed = libical.parse(rule->text);
    if (parsed.freq == ICAL_NO_RECURRENCE)
        status = error_set(err, STATUS_MALFORMED, "RRULE is not a rule such as FREQ=YEARLY;BYMONTH=11;BYDAY=4TH");
    else
        status = append_days(rule, &parsed, out_days, err);
    is_in_rule = false;
    free(parsed.rscale);
    return status;
}

#endif
