/* The verdict on unusual runs, on seeded histories. With arguments, it prints the figures of the manual:
 * test_state_unusual_judge FIRST_SEED SEEDS [KINDS] */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state/unusual/judge.h"

enum { MINUTE = 60000, HOUR = 60, DAY = 24 * HOUR, WEEK = 7 * DAY, A_SUNDAY = 20457 /* 2026-01-04 */ };

struct job {
    struct usual_history history;
    struct usual_hour hours[24];
    char note[USUAL_NOTE_SIZE];
};

/* As apply does it. `minute` counts from a Sunday. */
static struct usual_verdict judge(struct job *job, int64_t minute, double duration_ms, double bytes)
{
    const struct usual_run run = {((int64_t)A_SUNDAY * DAY + minute) * MINUTE, {(int64_t)duration_ms, (int64_t)bytes}};
    const unsigned hour = usual_hour_of(run.due_ms);
    struct usual_hours hours = {.own = job->hours[hour]};
    if (usual_needs_neighbours(&hours.own, run.due_ms)) {
        hours.before = job->hours[(hour + 23) % 24];
        hours.after = job->hours[(hour + 1) % 24];
    }
    const struct usual_verdict verdict = usual_judge(&job->history, &hours, &run);
    job->hours[hour] = hours.own;
    usual_describe(&run, &verdict, job->note);
    return verdict;
}

static const char *note_of(struct job *job, int64_t minute, double duration_ms, double bytes)
{
    (void)judge(job, minute, duration_ms, bytes);
    return job->note;
}

/* --- rules --- */

static const char *after_ten_days(double usual_ms, double usual_bytes, double duration_ms, double bytes)
{
    static struct job job;
    memset(&job, 0, sizeof job);
    for (int day = 0; day < 10; day++)
        assert_string_equal(note_of(&job, day * DAY, usual_ms, usual_bytes), "");
    return note_of(&job, 10 * DAY, duration_ms, bytes);
}

static void the_note_has_both_values(void **state)
{
    (void)state;
    assert_string_equal(after_ten_days(3e6, 4e4, 2000, 4e4), "succeeded in 2 s, usually 50 min");
    assert_string_equal(after_ten_days(3e6, 4e4, 3e6, 0), "printed nothing, usually 40 kB");
    assert_string_equal(after_ten_days(3e6, 0, 3.06e7, 2.5e6),
                        "took 8.5 h, usually 50 min; printed 2.5 MB, usually nothing");
    assert_string_equal(after_ten_days(3e6, 4e4, 1e6, 1.2e5), "");
    assert_string_equal(after_ten_days(3e6, 4e4, -1, -1), "");
    assert_non_null(strstr(after_ten_days(3e6, 4e4, 9e18, 9e18), "usually 40 kB"));
}

static void small_values_are_no_news(void **state)
{
    (void)state;
    assert_string_equal(after_ten_days(30, 150, 3, 0), "");
    assert_string_equal(after_ten_days(30, 0, 4900, 1900), "");
    assert_string_equal(after_ten_days(30, 0, 5000, 0), "took 5 s, usually 30 ms");
    assert_string_equal(after_ten_days(1000, 200, 3, 0),
                        "succeeded in 3 ms, usually 1 s; printed nothing, usually 200 B");
}

static void a_short_history_gives_no_verdict(void **state)
{
    (void)state;
    for (int runs = USUAL_RUNS_MIN - 1; runs <= USUAL_RUNS_MIN; runs++) {
        struct job job = {.note = ""};
        for (int i = 0; i < runs; i++)
            (void)judge(&job, i, 6e4, 0);
        assert_int_equal(note_of(&job, runs, 10, 0)[0] != '\0', runs == USUAL_RUNS_MIN);
    }
}

/* The clocks change on day 30. */
static void a_full_backup_is_compared_with_full_backups(void **state)
{
    struct job job = {.note = ""};
    (void)state;
    for (int day = 0; day < 42; day++)
        assert_string_equal(note_of(&job, day * DAY - (day >= 30) * HOUR + 30, day % 7 == 0 ? 3e6 : 2.4e5, 500), "");
    assert_string_equal(note_of(&job, 42 * DAY - 30, 2.4e5, 500), "succeeded in 4 min, usually 50 min");
}

static void a_lasting_change_becomes_usual(void **state)
{
    static const int periods[] = {7, HOUR, DAY, WEEK};
    (void)state;
    for (size_t i = 0; i < sizeof periods / sizeof *periods; i++) {
        struct job job = {.note = ""};
        const int before = 40 * DAY / periods[i] + 10;
        int notes = 0;
        for (int run = 0; run < 2 * before; run++)
            notes += note_of(&job, run * periods[i], run < before ? 6e4 : 1.2e6, 0)[0] != '\0';
        assert_in_range(notes, 2, 3);
    }
}

static void a_monthly_run_becomes_usual(void **state)
{
    static const int firsts[] = {28, 56, 87, 117, 148, 178, 209};
    struct job job = {.note = ""};
    (void)state;
    for (int day = 0, month = 0; month < 7; day++) {
        const bool is_first = day == firsts[month];
        assert_int_equal(note_of(&job, day * DAY, is_first ? 3e6 : 6e4, 0)[0] != '\0', is_first && month < 2);
        month += is_first;
    }
}

/* --- seeded histories --- */

static uint64_t dice;

static double uniform(void)
{
    uint64_t x = dice += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return ((double)((x ^ x >> 31) >> 11) + 0.5) / 9007199254740992.0;
}

static double normal(void)
{
    const double radius = sqrt(-2 * log(uniform()));
    return radius * cos(2 * M_PI * uniform());
}

static void any_stored_words_are_accepted(void **state)
{
    struct job job;
    (void)state;
    for (int i = 0; i < 200; i++) {
        for (size_t at = 0; at < sizeof job; at++)
            ((uint8_t *)&job)[at] = (uint8_t)(256 * uniform());
        assert_true(strlen(note_of(&job, i * 997, exp(40 * uniform()), exp(40 * uniform()))) < USUAL_NOTE_SIZE);
    }
}

enum noise { LOGNORMAL, UNIFORM, HEAVY_TAILS, WANDERING };
struct kind {
    const char *name;
    int period, days; /* minutes between runs; of the history */
    double spread;    /* the deviation of the logarithm; UNIFORM: the largest share */
    enum noise noise;
    double growth;                        /* a day */
    double sunday, weekend, night, first; /* factors; 0: none. `first`: of the month */
    double step, idle;                    /* a lasting factor from the middle on; the share of runs without work */
    bool changes_clocks, is_irregular, is_beyond; /* is_beyond: the figures are not promised */
};

static const struct kind kinds[] = {
    {"daily, 10 % noise", DAY, 400, 0.1, .growth = 0},
    {"daily, 30 % noise, growth 0.5 % a day", DAY, 400, 0.3, .growth = 0.005},
    {"daily, 20 % noise, growth, Sundays x12", DAY, 400, 0.2, .growth = 0.005, .sunday = 12},
    {"daily, 30 % noise, weekends /5", DAY, 400, 0.3, .weekend = 0.2},
    {"hourly, 25 % noise, growth, nights and weekends /4", HOUR, 60, 0.25, .growth = 0.01, .weekend = .25,
     .night = .25},
    {"every 15 min, 20 % noise, Sundays x10", 15, 35, 0.2, .sunday = 10},
    {"weekly, 25 % noise, growth", WEEK, 1400, 0.25, .growth = 0.002},
    {"every 6 h, uniform noise of 50 %, Sundays x3", 6 * HOUR, 200, 0.5, UNIFORM, .sunday = 3},
    {"daily, shrinks 1 % a day, Sundays x30, clocks change", DAY, 300, 0.15, .growth = -0.01, .sunday = 30,
     .changes_clocks = true},
    {"daily, growth 2 % a day, weekends x2", DAY, 200, 0.2, .growth = 0.02, .weekend = 2},
    {"daily, wandering level, weekends /10", DAY, 400, 0.15, WANDERING, .weekend = 0.1},
    {"every 5 min, 30 % noise, nights /8", 5, 30, 0.3, .night = 0.125},
    {"at random times, 25 % noise, growth", 10 * HOUR, 300, 0.25, .growth = 0.005, .is_irregular = true},
    {"daily, three times slower from one day on", DAY, 400, 0.2, .step = 3, .sunday = 8, .is_beyond = true},
    {"every 2 h, wandering level, Sundays x20, nights /3", 2 * HOUR, 100, 0.2, WANDERING, .sunday = 20, .night = 0.33},
    {"every 12 h, uniform noise of 40 %, growth, weekends /20", 12 * HOUR, 300, 0.4, UNIFORM, 0.003, .weekend = 0.05},
    {"every 30 min, 15 % noise, twice as fast from one day on", 30, 60, 0.15, .step = 0.5, .weekend = 3},
    {"daily, 40 % noise", DAY, 400, 0.4, .is_beyond = true},
    {"daily, 60 % noise", DAY, 400, 0.6, .is_beyond = true},
    {"daily, 20 % noise with heavy tails", DAY, 400, 0.2, HEAVY_TAILS, .is_beyond = true},
    {"daily, the first of the month x15", DAY, 400, 0.2, .first = 15, .is_beyond = true},
    {"hourly, 3 in 10 runs have no work", HOUR, 60, 0.2, .idle = 0.3, .is_beyond = true},
    {"hourly, nights x6, clocks change", HOUR, 120, 0.2, .night = 6, .changes_clocks = true, .is_beyond = true},
    {"every 7 h, weekends /10", 7 * HOUR, 200, 0.2, .weekend = 0.1, .is_beyond = true},
};

static double pattern_of(const struct kind *kind, int minute)
{
    static const int firsts[] = {28, 56, 87, 117, 148, 178, 209, 240, 270, 301, 331, 362, 393};
    const int day = minute / DAY;
    double factor = pow(1 + kind->growth, day);
    factor *= kind->sunday > 0 && day % 7 == 0 ? kind->sunday : 1;
    factor *= kind->weekend > 0 && (day + 1) % 7 < 2 ? kind->weekend : 1;
    factor *= kind->night > 0 && minute % DAY < 7 * HOUR ? kind->night : 1;
    factor *= kind->step > 0 && day > kind->days / 2 ? kind->step : 1;
    for (size_t i = 0; kind->first > 0 && i < sizeof firsts / sizeof *firsts; i++)
        factor *= day == firsts[i] ? kind->first : 1;
    return uniform() < kind->idle ? factor / 50 : factor;
}

static double noise_of(const struct kind *kind, double *level)
{
    double squares = 0;
    if (kind->noise == UNIFORM)
        return 1 + kind->spread * (2 * uniform() - 1);
    if (kind->noise == WANDERING)
        *level = 0.98 * *level + 0.06 * normal();
    for (int i = 0; kind->noise == HEAVY_TAILS && i < 3; i++) /* Student's t */
        squares += pow(normal(), 2) / 3;
    return exp(fmin(*level + kind->spread * normal() / (squares > 0 ? sqrt(squares) : 1), 10));
}

struct figures {
    long off, found, others, flagged;
};

/* After two weeks and ten runs, 2 in 100 runs are ten times off, in one measure and one direction. */
static void live(const struct kind *kind, uint64_t seed, struct figures *figures)
{
    struct job job = {.note = ""};
    dice = seed * 1000003 + (uint64_t)(kind - kinds);
    const double usual[] = {1e5 * exp(3 * uniform()), 3e4 * exp(4 * uniform())};
    double levels[] = {0, 0};
    int minute = (int)(uniform() * WEEK);
    for (int run = 0, begin = minute; minute < begin + kind->days * DAY; run++) {
        const double pattern = pattern_of(kind, minute);
        const bool counts = run >= 10 && minute >= begin + 2 * WEEK;
        const int off = counts && uniform() < 0.02 ? (int)(2 * uniform()) : -1;
        double values[2];
        for (int m = 0; m < 2; m++) {
            values[m] = usual[m] * pattern * noise_of(kind, &levels[m]);
            values[m] *= m != off ? 1 : uniform() < 0.5 ? 10 : 0.1;
        }
        const int shift = kind->changes_clocks && minute / DAY % 180 > 80 ? HOUR : 0;
        const struct usual_verdict verdict = judge(&job, minute - shift, values[0], values[1]);
        figures->off += off >= 0;
        figures->found += off >= 0 && verdict.usual[off] >= 0;
        figures->others += counts && off < 0;
        figures->flagged += counts && off < 0 && job.note[0] != '\0';
        minute += kind->is_irregular ? 1 + (int)(-log(uniform()) * kind->period) : kind->period;
    }
}

static void it_finds_95_of_100_and_flags_1_other_in_1000(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct figures f = {0, 0, 0, 0};
        for (uint64_t seed = 1; !kinds[i].is_beyond && f.others < 30000; seed++)
            live(&kinds[i], seed, &f);
        if (100 * f.found < 95 * f.off || 1000 * f.flagged > f.others)
            fail_msg("%s: found %ld of %ld, flagged %ld of %ld", kinds[i].name, f.found, f.off, f.flagged, f.others);
    }
}

static void print_figures(uint64_t first, uint64_t count, size_t kind_count)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && i < kind_count; i++) {
        struct figures f = {0, 0, 0, 0};
        for (uint64_t seed = first; seed < first + count; seed++)
            live(&kinds[i], seed, &f);
        printf("| %s | %.1f | %.2f |\n", kinds[i].name, 100.0 * (double)f.found / (double)f.off,
               1000.0 * (double)f.flagged / (double)f.others);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_note_has_both_values),
        cmocka_unit_test(small_values_are_no_news),
        cmocka_unit_test(a_short_history_gives_no_verdict),
        cmocka_unit_test(a_full_backup_is_compared_with_full_backups),
        cmocka_unit_test(a_lasting_change_becomes_usual),
        cmocka_unit_test(a_monthly_run_becomes_usual),
        cmocka_unit_test(any_stored_words_are_accepted),
        cmocka_unit_test(it_finds_95_of_100_and_flags_1_other_in_1000),
    };
    if (argc < 3)
        return cmocka_run_group_tests(tests, NULL, NULL);
    print_figures(strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10),
                  argc > 3 ? strtoul(argv[3], NULL, 10) : SIZE_MAX);
    return 0;
}
