/* After random changes, the table of pauses gives the same answers as a plain list. Each change fails first for lack of
 * memory, at each new place. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../seeds.h"
#include "../state/faults.h"
#include "lib/base/clock.h"
#include "state/scheduler/pause_table.h"

/* Jobs have a letter as their name, and tags are numbered. Times are seconds from 0 to END. */
enum { PAUSES = 6, NAMES = 4, TAGS = 3, END = 12, STEPS = 60 };

struct plain_pause {
    bool exists, is_named;
    uint32_t names, tags, owner_tags; /* bits */
    int64_t from, until;              /* beyond END: no end */
};

static struct {
    struct pause_table *table;
    struct plain_pause pauses[PAUSES];
    struct random random;
} world;

static uint32_t below(uint32_t bound)
{
    return (uint32_t)random_below(&world.random, bound);
}

static void write_tags(struct json_writer *w, uint32_t bits)
{
    json_key(w, "tags");
    json_object_begin(w);
    for (int tag = 0; tag < TAGS; tag++)
        if (bits >> tag & 1)
            json_member_string(w, (char[]){(char)('x' + tag), '\0'}, "yes");
    json_object_end(w);
}

static void write_pause(const struct plain_pause *pause, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_time(&w, "from", pause->from * 1000);
    if (pause->until <= END)
        json_member_time(&w, "until", pause->until * 1000);
    json_key(&w, "jobs");
    json_array_begin(&w);
    for (int i = 0; i < 2 * NAMES; i++) /* each one twice */
        if (pause->names >> i % NAMES & 1)
            json_string(&w, (char[]){(char)('a' + i % NAMES), '\0'});
    json_array_end(&w);
    write_tags(&w, pause->tags);
    json_key(&w, "owner");
    json_object_begin(&w);
    json_member_string(&w, "name_prefix", "");
    write_tags(&w, pause->owner_tags);
    json_object_end(&w);
    json_object_end(&w);
}

struct put {
    char id[2];
    struct resource_row row;
};

static enum status put(void *arg, struct error *err)
{
    const struct put *given = arg;
    const enum status status = pause_table_put(world.table, given->id, &given->row);
    return status ? error_set(err, status, "no memory") : STATUS_OK;
}

static void put_random_pause(uint32_t index)
{
    struct plain_pause *pause = &world.pauses[index];
    struct buffer document;
    struct error err;
    *pause = (struct plain_pause){.exists = true, .from = 1 + below(END)};
    pause->until = pause->from + below(5);
    pause->names = below(2) * below(1 << NAMES);
    pause->is_named = pause->names != 0;
    pause->tags = below(2) * below(1 << TAGS);
    pause->owner_tags = below(3) == 0 ? 1U << below(TAGS) : 0;
    buffer_init(&document, 1000);
    write_pause(pause, &document);
    struct put given = {{(char)('0' + index)}, {.document = buffer_bytes(&document)}};
    assert_int_equal(faults_try("pause_table_put", true, put, &given, &err), STATUS_OK);
    buffer_deinit(&document);
}

/* `to` NAMES: the job is deleted. */
static void rename_job(uint32_t from, uint32_t to)
{
    const char before = (char)('a' + from), after = (char)('a' + to);
    assert_int_equal(pause_table_rename(world.table, (struct bytes){&before, 1}, (struct bytes){&after, to < NAMES}),
                     STATUS_OK);
    for (struct plain_pause *pause = world.pauses; pause < world.pauses + PAUSES; pause++)
        if (pause->names >> from & 1)
            pause->names = (pause->names & ~(1U << from)) | (to < NAMES ? 1U << to : 0);
}

/* The pause of the job in force that began last, of those the one with the last id; -1: none. */
static int plain_find(uint32_t name, uint32_t tags, int64_t at)
{
    int found = -1;
    for (int i = 0; i < PAUSES; i++) {
        const struct plain_pause *p = &world.pauses[i];
        if (p->exists && p->from <= at && (at < p->until || p->until > END) && (!p->is_named || p->names >> name & 1) &&
            ((p->tags | p->owner_tags) & ~tags) == 0 && (found < 0 || p->from >= world.pauses[found].from))
            found = i;
    }
    return found;
}

static void compare_job(uint32_t name, uint32_t tags)
{
    struct job_label label = {.name = {(char)('a' + name)}, .tags = cJSON_CreateObject()};
    struct pause_sweep sweep;
    for (int tag = 0; tag < TAGS; tag++)
        if (tags >> tag & 1)
            cJSON_AddStringToObject(label.tags, (char[]){(char)('x' + tag), '\0'}, "yes");
    pause_sweep_begin(&sweep, world.table, &label);
    for (int64_t at = 0; at <= END; at++) {
        struct pause_found found = {.id = ""};
        const int expected = plain_find(name, tags, at);
        assert_int_equal(pause_table_find(world.table, &label, at * 1000, &found) ? found.id[0] - '0' : -1, expected);
        assert_int_equal(pause_sweep_to(&sweep, at * 1000) && sweep.from_ms <= at * 1000, expected >= 0);
        if (expected >= 0 && sweep.until_ms != INT64_MAX) /* spans that touch are one */
            assert_int_equal(plain_find(name, tags, sweep.until_ms / 1000), -1);
    }
    pause_sweep_end(&sweep);
}

static void step(void)
{
    const uint32_t index = below(PAUSES), name = below(NAMES), kind = below(6);
    if (kind == 0) {
        pause_table_remove(world.table, (char[]){(char)('0' + index), '\0'});
        world.pauses[index].exists = false;
    } else if (kind == 1) {
        rename_job(name, (name + 1 + below(NAMES)) % (NAMES + 1));
    } else {
        put_random_pause(index);
    }
    for (uint32_t job = 0; job < NAMES; job++)
        compare_job(job, below(1 << TAGS));
}

static void the_table_follows_a_plain_list(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(20); seeds_next(&seeds);) {
        memset(&world, 0, sizeof world);
        random_seed(&world.random, seeds.current);
        world.table = pause_table_new();
        for (int i = 0; i < STEPS; i++)
            step();
        pause_table_unref(world.table);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_table_follows_a_plain_list)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
