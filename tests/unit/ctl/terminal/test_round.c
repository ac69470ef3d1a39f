/* The drawing of a round. */
#include <stdio.h>
#include <stdlib.h>

#include "../check.h"
#include "ctl/commands/round/draw.h"
#include "ctl/commands/round/tracks.h"

static cJSON *new_round(void)
{
    return cJSON_Parse("{\"id\":\"exec_1\",\"job_name\":\"s0\",\"status\":\"success\",\"steps\":[]}");
}

/* Its parents are the steps from `first` to before `end`. */
static cJSON *add_step(cJSON *round, int number, const char *status, int first, int end)
{
    char name[24];
    cJSON *step = cJSON_CreateObject(), *parents = cJSON_AddArrayToObject(step, "parents");
    (void)snprintf(name, sizeof name, "s%d", number);
    cJSON_AddStringToObject(step, "job_name", name);
    cJSON_AddStringToObject(step, "status", status);
    for (int i = first; i < end; i++)
        cJSON_AddItemToArray(parents, cJSON_CreateNumber(i));
    cJSON_AddItemToArray(cJSON_GetObjectItem(round, "steps"), step);
    return step;
}

static char *drawn(cJSON *round, struct round_drawing how)
{
    struct buffer out;
    buffer_init(&out, 16 << 20);
    round_draw(round, &how, &out);
    cJSON_Delete(round);
    assert_int_equal(out.failed, STATUS_OK);
    return buffer_steal(&out, NULL);
}

static int count_lines(const char *text)
{
    int count = 0;
    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

static cJSON *new_fan(int width, int failed)
{
    cJSON *round = new_round();
    add_step(round, 0, "success", 0, 0);
    for (int i = 1; i <= width; i++)
        add_step(round, i, i == failed ? "failed" : "success", 0, 1);
    add_step(round, width + 1, "skipped", 1, width + 1);
    return round;
}

static void test_a_wide_round_is_folded_around_its_failure(void **state)
{
    (void)state;
    char *text = drawn(new_fan(10000, 5000), (struct round_drawing){.columns = 100});
    assert_contains(text, "●      s0      success\n"
                          "├─●→╮  s1      success\n"
                          "├─●→┤  s2      success\n"
                          "┊ ┊ ┊  4997 more (4997 success): s[3-4999]\n"
                          "├─✗→┤  s5000   failed\n"
                          "┊ ┊ ┊  4999 more (4999 success): s[5001-9999]\n"
                          "╰─●→┤  s10000  success\n"
                          "╭───╯\n"
                          "◌      s10001  skipped\n");
    assert_contains(text, "--all");
    free(text);
    text = drawn(new_fan(300, 0), (struct round_drawing){.is_whole = true});
    assert_in_range(count_lines(text), 302, 310);
    free(text);
}

static void test_a_long_chain_keeps_its_ends_and_the_running_step(void **state)
{
    (void)state;
    cJSON *round = new_round();
    for (int i = 0; i < 1000; i++)
        add_step(round, i, i < 400 ? "success" : i == 400 ? "running" : "waiting", i > 0 ? i - 1 : 0, i);
    char *text = drawn(round, (struct round_drawing){.columns = 80});
    assert_contains(text, "┊  395 more (395 success): s[5-399]\n◐  s400  running\n┊  594 more (594 waiting)");
    assert_in_range(count_lines(text), 13, 20);
    free(text);
}

static void test_too_many_tracks_become_names(void **state)
{
    (void)state;
    cJSON *round = new_round();
    for (int i = 0; i < 2 * (TRACKS_MAX + 1); i++)
        add_step(round, i, "success", i > TRACKS_MAX ? i - TRACKS_MAX - 1 : 0, i > TRACKS_MAX ? i - TRACKS_MAX : 0);
    char *text = drawn(round, (struct round_drawing){.columns = 80});
    assert_contains(text, "●  s13  success  after s0\n");
    free(text);
}

static void test_bars_leave_out_idle_time_and_text_is_safe(void **state)
{
    (void)state;
    char *text = drawn(
        cJSON_Parse("{\"steps\":[{\"job_name\":\"a\",\"status\":\"success\",\"parents\":[0,7,-1],\"is_critical\":true,"
                    "\"started_at\":\"2026-01-01T00:00:00Z\",\"duration_ms\":1000},"
                    "{\"job_name\":null,\"status\":\"failed\",\"parents\":[0,0],\"error\":\"\\u001b[2J and much more "
                    "than a line has space for\",\"started_at\":\"2026-01-02T00:00:00Z\",\"duration_ms\":3000}]}"),
        (struct round_drawing){.columns = 70});
    assert_contains(text, "●  a         success  1.0s  ████\n"
                          "✗  (hidden)  failed   3.0s      ░░░░░░░░░░░░  \\x1b[2J and much more t…\n");
    free(text);
}

/* --- a reader who follows the lines finds exactly the parents of each step --- */

static bool is_one_of(const char *cell, const char *shapes)
{
    return cell != NULL && strstr(shapes, cell) != NULL;
}

/* `sources`: for each track, the bits of the steps from which its line comes. Returns those that meet in this row. */
static uint32_t read_row(const struct track_row *row, uint32_t sources[TRACKS_MAX], size_t own)
{
    uint32_t met = 0;
    for (size_t i = 0; i < TRACKS_MAX; i++) {
        const char *cell = row->cells[2 * i];
        if (i == own + 1 && is_one_of(row->cells[2 * i - 1], "→"))
            continue;
        if (i != own)
            assert_int_equal(sources[i] != 0, is_one_of(cell, "│├┼┤╰┴╯"));
        met |= i == own || is_one_of(cell, "├┼┤╰┴╯") ? sources[i] : 0;
        sources[i] = is_one_of(cell, "│├┼┤") ? sources[i] : 0;
    }
    return met;
}

static void read_picture(const struct drawn_steps *steps, const uint32_t *parents)
{
    struct tracks tracks = {.width = 0};
    uint32_t sources[TRACKS_MAX] = {0};
    for (uint32_t i = 0; i < steps->count; i++) {
        assert_true(tracks_add(&tracks, steps, i));
        const size_t own = tracks.column;
        assert_int_equal(read_row(&tracks.row, sources, own), parents[i]);
        if (steps->items[i].children.count > 0)
            sources[own + is_one_of(tracks.row.cells[2 * own + 1], "→")] |= 1U << i;
        const uint32_t moved = tracks.has_below ? read_row(&tracks.below, sources, TRACKS_MAX) : 0;
        for (size_t k = 0; k < TRACKS_MAX && tracks.has_below; k++)
            sources[k] = is_one_of(tracks.below.cells[2 * k], "├╭") ? moved : sources[k];
    }
}

static void test_lines_are_the_dependencies(void **state)
{
    enum { STEPS = 9 };
    unsigned seed = 1;
    (void)state;
    for (int graph = 0; graph < 2000; graph++) {
        uint32_t parents[STEPS] = {0};
        struct drawn_steps steps;
        cJSON *round = new_round();
        for (int i = 0; i < STEPS; i++) {
            cJSON *list = cJSON_GetObjectItem(add_step(round, i, "success", 0, 0), "parents");
            const uint32_t bits = (uint32_t)(rand_r(&seed) & (graph % 2 ? rand_r(&seed) : -1)) & ((1U << i) - 1);
            parents[i] = i > 0 && rand_r(&seed) % 3 == 0 ? parents[i - 1] : bits;
            for (int k = 0; k < i; k++)
                if ((parents[i] >> k & 1) != 0)
                    cJSON_AddItemToArray(list, cJSON_CreateNumber(k));
        }
        assert_true(drawn_steps_init(&steps, round, 0));
        read_picture(&steps, parents);
        drawn_steps_deinit(&steps);
        cJSON_Delete(round);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_wide_round_is_folded_around_its_failure),
                                       cmocka_unit_test(test_a_long_chain_keeps_its_ends_and_the_running_step),
                                       cmocka_unit_test(test_too_many_tracks_become_names),
                                       cmocka_unit_test(test_bars_leave_out_idle_time_and_text_is_safe),
                                       cmocka_unit_test(test_lines_are_the_dependencies)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
