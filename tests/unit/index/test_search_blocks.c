/* The records of jobs against the filter itself: a search finds each job that matches, in order, and hardly any other.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/index/search_blocks.h"
#include "state/rows/members.h"

enum { JOBS = 3000, CHANGES = 20000, PAGE = 50 };

static struct made {
    bool is_there;
    bool enabled;
    char document[512];
} jobs[JOBS]; /* by name */

static struct job_row row_of(int i)
{
    return (struct job_row){.enabled = jobs[i].enabled, .document = {jobs[i].document, strlen(jobs[i].document)}};
}

static void make(int i)
{
    static const char *const words[] = {"", "Nightly copy", "reads \\\"quoted\\\" text",
                                        "a long text about the report for the board, which nobody reads any more"};
    static const char *const executors[] = {"shell", "http"};
    char tags[128] = "";
    if (rand() % 3 == 0)
        (void)snprintf(tags, sizeof tags, "\"team\":\"t%d\",\"only\":\"%d\"", rand() % 5, i);
    (void)snprintf(jobs[i].document, sizeof jobs[i].document,
                   "{\"name\":\"Job-%04d\",\"description\":\"%s\",\"executor\":\"%s\",\"tags\":{%s}}", i,
                   words[rand() % 4], executors[rand() % 2], tags);
    jobs[i].enabled = rand() % 10 != 0;
    jobs[i].is_there = true;
}

static void change(struct search_blocks *names, int i)
{
    uint8_t record[RECORD_MAX];
    char name[16];
    if (jobs[i].is_there && rand() % 2 == 0) {
        (void)snprintf(name, sizeof name, "Job-%04d", i);
        search_blocks_remove(names, (struct bytes){name, strlen(name)});
        jobs[i].is_there = false;
        return;
    }
    make(i);
    const struct job_row row = row_of(i);
    const size_t size = search_key_make(&row, record);
    assert_int_equal(search_key_size(record), size);
    assert_int_equal(search_blocks_put(names, record), STATUS_OK);
}

/* Goes through all pages. */
static void compare(const struct search_blocks *names, const struct job_filter *filter)
{
    struct job_search search;
    struct buffer found;
    char next[JOB_NAME_TEXT_SIZE] = "", from[JOB_NAME_TEXT_SIZE];
    uint32_t wrong = 0;
    int i = 0;
    job_search_init(&search, filter);
    buffer_init(&found, 1024 * 1024);
    do {
        memcpy(from, next, sizeof from);
        buffer_clear(&found);
        search_blocks_take(names, &search, (struct bytes){from, strlen(from)}, PAGE, &found, next);
        for (const char *name = NULL; (name = texts_next(buffer_bytes(&found), name)) != NULL;) {
            bool matches = false;
            for (; i < atoi(name + 4); i++) {
                struct error err;
                const struct job_row row = row_of(i);
                assert_int_equal(job_filter_matches(filter, &row, &matches, &err), STATUS_OK);
                assert_false(jobs[i].is_there && matches);
            }
            assert_true(jobs[i].is_there);
            struct error err;
            const struct job_row row = row_of(i++);
            assert_int_equal(job_filter_matches(filter, &row, &matches, &err), STATUS_OK);
            wrong += !matches;
        }
    } while (next[0] != '\0');
    for (; i < JOBS; i++) {
        bool matches = false;
        struct error err;
        const struct job_row row = row_of(i);
        if (jobs[i].is_there)
            assert_int_equal(job_filter_matches(filter, &row, &matches, &err), STATUS_OK);
        assert_false(matches);
    }
    assert_in_range(wrong, 0, filter->words[0] != '\0' ? JOBS / 3 : 2); /* escaped texts may hold any word */
    buffer_deinit(&found);
}

static void a_search_finds_what_the_filter_matches(void **state)
{
    struct search_blocks names = {.count = 0};
    (void)state;
    srand(11);
    for (int i = 0; i < JOBS; i++)
        make(i);
    for (int i = 0; i < JOBS; i++)
        jobs[i].is_there = false;
    for (int round = 0; round < 5; round++) {
        for (int i = 0; i < CHANGES; i++)
            change(&names, rand() % JOBS);
        compare(&names, &(struct job_filter){.has_enabled = true, .enabled = false});
        compare(&names, &(struct job_filter){.has_enabled = true, .enabled = true, .prefix = "Job-1"});
        compare(&names, &(struct job_filter){.tag_count = 1, .tags = {{"team", "t3"}}});
        compare(&names, &(struct job_filter){.tag_count = 2, .tags = {{"team", "t3"}, {"only", "77"}}});
        compare(&names, &(struct job_filter){.tag_count = 1, .tags = {{"only", "1234"}}});
        compare(&names, &(struct job_filter){.executor = "http", .words = "BOARD"});
        compare(&names, &(struct job_filter){.words = "b-00"});
        compare(&names, &(struct job_filter){.words = "y"});
        compare(&names, &(struct job_filter){.scope = {.name_prefix = "Job-2", .tags_size = 8, .tags = "team=t1"}});
    }
    search_blocks_deinit(&names);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_search_finds_what_the_filter_matches)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
