/* The jobs that labels give: which container is trusted, and random labels on random containers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../seeds.h"
#include "executor_container/labels/collect.h"
#include "executor_container/labels/container.h"
#include "executor_container/labels/preview.h"
#include "label_laws.h"

#define PICK(state, list) (list)[(size_t)rand_r(state) % (sizeof(list) / sizeof *(list))]
#define CHRONOS "chronos --jobs docker:"

enum { TEXT_SIZE = 128, ROUNDS = 100 };

struct engine {
    cJSON *containers, *images;
};

static void engine_free(struct engine *engine)
{
    cJSON_Delete(engine->containers);
    cJSON_Delete(engine->images);
}

#define ENGINE(name)                                                                                                   \
    __attribute__((cleanup(engine_free))) struct engine name = {cJSON_CreateArray(), cJSON_CreateObject()}

/* Takes both sets of labels. The container and its image have the name as their id. */
static cJSON *add(struct engine *engine, const char *name, const char *command, cJSON *labels, cJSON *of_image)
{
    cJSON *container = cJSON_CreateObject();
    const cJSON *label;
    cJSON_ArrayForEach(label, of_image)
        if (json_get(labels, label->string) == NULL)
            cJSON_AddStringToObject(labels, label->string, label->valuestring);
    cJSON_AddItemToObject(engine->images, name, image_digests(of_image));
    cJSON_Delete(of_image);

    cJSON_AddStringToObject(container, "Id", name);
    cJSON_AddStringToObject(container, "ImageID", name);
    cJSON_AddStringToObject(container, "State", "running");
    cJSON_AddStringToObject(container, "Command", command);
    cJSON_AddItemToObject(container, "Labels", labels);
    cJSON_AddItemToArray(engine->containers, container);
    return container;
}

static cJSON *add_job(cJSON *labels, const char *job, const char *command)
{
    char key[TEXT_SIZE];
    (void)snprintf(key, sizeof key, "ofelia.%s.schedule", job);
    cJSON_AddStringToObject(labels, key, "@daily");
    (void)snprintf(key, sizeof key, "chronos.%s.command", job);
    cJSON_AddStringToObject(labels, key, command);
    return labels;
}

static cJSON *enabled(void)
{
    return cJSON_Parse("{\"ofelia.enabled\":\"true\"}");
}

static cJSON *collect(const struct engine *engine, const char *own, const cJSON *previous)
{
    cJSON *file =
        labels_collect(&(struct collect_input){engine->containers, engine->images, previous, "", "UTC", own, 1000});
    const char *law = broken_law_of_labels(file);
    if (law != NULL)
        fail_msg("not true: %s", law);
    return file;
}

/* `expected` has the names of the jobs, "|", and the subjects of the problems. */
static void assert_result(const cJSON *file, const char *expected)
{
    auto_buffer struct buffer text = {.limit = 1 << 16};
    const cJSON *one;
    cJSON_ArrayForEach(one, json_get(file, "jobs"))
        buffer_appendf(&text, "%s,", json_get_text(one, "name"));
    buffer_append_char(&text, '|');
    cJSON_ArrayForEach(one, json_get(file, "problems"))
        buffer_appendf(&text, "%s,", json_get_text(one, "subject"));
    assert_string_equal(text.data, expected);
}

static void the_image_of_the_own_container_defines_no_job(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *of_image = add_job(add_job(cJSON_CreateObject(), "job-local.a", "env"), "job-exec.b", "env");
    cJSON_AddStringToObject(of_image, "ofelia.job-local.c.environment", "LD_PRELOAD=/x");
    add(&engine, "cron", CHRONOS, add_job(add_job(enabled(), "job-local.c", "date"), "job-local.d", "date"), of_image);
    auto_json cJSON *file = collect(&engine, "cron", NULL);
    assert_result(file, "cron.d,|cron.c,cron.a,cron.b,");
}

static void a_container_whose_network_the_node_uses_is_not_trusted(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *vpn = add(&engine, "vpn", "vpn", add_job(enabled(), "job-local.a", "env"), NULL);
    cJSON *cron = add(&engine, "cron", CHRONOS, add_job(cJSON_CreateObject(), "job-local.b", "date"), NULL);
    cJSON_AddItemToObject(cron, "HostConfig", cJSON_Parse("{\"NetworkMode\":\"container:vpn\"}"));
    auto_json cJSON *file = collect(&engine, "vpn", NULL);
    assert_result(file, "cron.b,|vpn.a,");

    cJSON_ReplaceItemInObject(vpn, "Command", cJSON_CreateString(CHRONOS));
    auto_json cJSON *unclear = collect(&engine, "vpn", file);
    assert_result(unclear, "|vpn.a,the container of Chronos,");
}

static void an_image_cannot_claim_to_be_a_service_or_hide_its_container(void **unused)
{
    (void)unused;
    ENGINE(engine);
    add(&engine, "cron", CHRONOS, cJSON_CreateObject(), NULL);
    add(&engine, "other", "sh", add_job(enabled(), "job-exec.a", "id"),
        cJSON_Parse("{\"com.docker.compose.project\":\"shop\",\"com.docker.compose.service\":\"db\","
                    "\"com.docker.compose.oneoff\":\"True\",\"chronos.execution\":\"x\"}"));
    auto_json cJSON *file = collect(&engine, "cron", NULL);
    assert_result(file, "other.a,|");
}

static void a_renamed_scheduler_does_not_keep_its_old_jobs(void **unused)
{
    (void)unused;
    ENGINE(before);
    ENGINE(after);
    add(&before, "first", CHRONOS, add_job(cJSON_CreateObject(), "job-local.a", "date"), NULL);
    add(&after, "second", CHRONOS, add_job(cJSON_CreateObject(), "job-local.a", "date"), NULL);
    auto_json cJSON *first = collect(&before, "first", NULL);
    auto_json cJSON *second = collect(&after, "second", first);
    assert_result(second, "second.a,|");
}

static void an_unknown_image_keeps_the_jobs_and_adds_none(void **unused)
{
    (void)unused;
    ENGINE(engine);
    add(&engine, "cron", CHRONOS, cJSON_CreateObject(), NULL);
    cJSON *db = add(&engine, "db", "sh", add_job(enabled(), "job-exec.a", "id"), NULL);
    auto_json cJSON *first = collect(&engine, "cron", NULL);
    add_job(json_get(db, "Labels"), "job-exec.b", "id");
    cJSON_DeleteItemFromObject(engine.images, "db");
    auto_json cJSON *second = collect(&engine, "cron", first);
    assert_result(second, "db.a,|image of db,");
}

static void a_job_whose_container_is_missing_has_a_note(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *labels = add_job(cJSON_CreateObject(), "job-exec.a", "id");
    cJSON_AddStringToObject(labels, "ofelia.job-exec.a.container", "db");
    cJSON_AddStringToObject(labels, "com.docker.compose.project", "shop");
    cJSON_AddStringToObject(labels, "com.docker.compose.service", "cron");
    cJSON_AddStringToObject(labels, "com.docker.compose.oneoff", "False");
    add(&engine, "cron", CHRONOS, labels, NULL);
    auto_json cJSON *without = collect(&engine, "cron", NULL);
    assert_result(without, "shop.cron.a,|");
    assert_string_equal(cJSON_GetStringValue(cJSON_GetArrayItem(json_get(without, "notes"), 0)),
                        "shop.cron.a: its runs fail while there is no container or Compose service db");

    add(&engine, "first", "sh",
        cJSON_Parse("{\"com.docker.compose.project\":\"shop\",\"com.docker.compose.service\":\"db\","
                    "\"com.docker.compose.oneoff\":\"False\"}"),
        NULL);
    auto_json cJSON *with = collect(&engine, "cron", without);
    assert_int_equal(cJSON_GetArraySize(json_get(with, "notes")), 0);
}

/* Adds the labels that each version of Compose sets. `hash` is the name of the label that differs between them. */
static cJSON *of_service(cJSON *labels, const char *project, const char *service, const char *hash)
{
    cJSON_AddStringToObject(labels, "com.docker.compose.project", project);
    cJSON_AddStringToObject(labels, "com.docker.compose.service", service);
    cJSON_AddStringToObject(labels, "com.docker.compose.container-number", "1");
    cJSON_AddStringToObject(labels, hash, service);
    return labels;
}

#define HASH "com.docker.compose.config-hash"

static const char *first_word(const cJSON *file)
{
    return json_get(json_get(json_get(file, "jobs")->child, "container"), "args")->child->valuestring;
}

static void the_labels_of_the_user_outrank_those_of_the_image(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *labels = cJSON_Parse("{\"ofelia.enabled\":\"true\",\"ofelia.job-exec.a b.command\":\"own\"}");
    cJSON *of_image = add_job(add_job(cJSON_CreateObject(), "job-exec.a-b", "other"), "job-exec.a b", "other");
    add(&engine, "db", "sh", labels, of_image);
    auto_json cJSON *file = collect(&engine, "", NULL);
    assert_result(file, "db.a-b,|db.a-b,");
    assert_string_equal(first_word(file), "own");
}

static void only_compose_makes_a_container_a_replica(void **unused)
{
    (void)unused;
    ENGINE(engine);
    add(&engine, "first", "sh",
        of_service(add_job(enabled(), "job-exec.a", "id"), "shop", "db", "io.podman.compose.config-hash"),
        cJSON_Parse("{\"com.docker.compose.oneoff\":\"True\"}"));
    add(&engine, "second", "sh",
        of_service(add_job(enabled(), "job-exec.a", "id"), "shop", "db", "io.podman.compose.config-hash"), NULL);
    cJSON *claim =
        add(&engine, "claim", "sh", cJSON_CreateObject(), of_service(cJSON_CreateObject(), "shop", "db", HASH));
    cJSON_AddNumberToObject(claim, "Created", 1);
    auto_json cJSON *file = collect(&engine, "", NULL);
    assert_result(file, "shop.db.a,|");

    cJSON_DeleteItemFromObject(engine.images, "claim");
    cJSON_DeleteItemFromArray(engine.containers, 1);
    auto_json cJSON *unknown = collect(&engine, "", file);
    assert_result(unknown, "shop.db.a,|");
}

static void a_container_that_becomes_a_replica_was_not_removed(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *labels = add_job(enabled(), "job-exec.a", "id");
    add(&engine, "shop_db_1", "sh", labels, NULL);
    auto_json cJSON *file = collect(&engine, "", NULL);
    assert_result(file, "shop_db_1.a,|");

    of_service(labels, "shop", "db", "io.podman.compose.config-hash");
    auto_json cJSON *as_replica = collect(&engine, "", file);
    assert_result(as_replica, "shop.db.a,|");
}

static void only_the_own_container_reads_files_and_takes_volumes(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *own = add_job(cJSON_CreateObject(), "job-local.a", "id"),
          *other = add_job(add_job(enabled(), "job-exec.a", "id"), "job-exec.b", "id");
    cJSON_AddStringToObject(own, "ofelia.job-local.a.env-file", "/etc/a.env");
    cJSON_AddStringToObject(other, "ofelia.job-exec.a.env-file", "/etc/a.env");
    cJSON_AddStringToObject(other, "ofelia.job-exec.b.volumes-from", "cron");
    add(&engine, "cron", CHRONOS, own, NULL);
    add(&engine, "db", "sh", other, NULL);
    auto_json cJSON *file = collect(&engine, "cron", NULL);
    assert_result(file, "cron.a,|db.a,db.b,");
}

static void a_project_has_one_problem_for_five_fields(void **unused)
{
    static const char *const services[][3] = {
        {"shop", "db", "ofelia"}, {"shop", "web", "ofelia"}, {"blog", "app", "chronos"}};
    (void)unused;
    ENGINE(engine);
    for (size_t i = 0; i < sizeof services / sizeof *services; i++) {
        char key[TEXT_SIZE];
        (void)snprintf(key, sizeof key, "%s.job-exec.a.schedule", services[i][2]);
        cJSON *labels = of_service(enabled(), services[i][0], services[i][1], HASH);
        cJSON_AddStringToObject(labels, key, "0 0 1 * *");
        cJSON_AddStringToObject(labels, "ofelia.job-exec.a.command", "id");
        add(&engine, services[i][1], "sh", labels, NULL);
    }
    auto_json cJSON *file = collect(&engine, "", NULL);
    assert_result(file, "blog.app.a,shop.db.a,shop.web.a,|schedules of shop,");

    ENGINE(empty);
    auto_json cJSON *removed = collect(&empty, "", file);
    assert_result(removed, "blog.app.a,shop.db.a,shop.web.a,|schedules of shop,");
}

static void assert_advice(const struct engine *engine, const char *expected)
{
    auto_json cJSON *preview = labels_preview(engine->containers, engine->images, "", "");
    assert_string_equal(json_get(preview, "advice")->child->valuestring, expected);
    assert_null(json_get(preview, "problems")->child);
}

static void the_preview_names_the_recipe(void **unused)
{
    static const char for_shop[] =
        "ofelia in cron serves shop; use the recipe for one project: `--jobs docker:label=com.docker.compose.project=shop`";
    (void)unused;
    ENGINE(engine);
    add(&engine, "cron", "ofelia daemon --docker",
        of_service(add_job(cJSON_CreateObject(), "job-local.a", "id"), "shop", "cron", HASH), enabled());
    add(&engine, "db", "sh", of_service(add_job(enabled(), "job-exec.a", "id"), "shop", "db", HASH), NULL);
    assert_advice(&engine, for_shop);

    add(&engine, "web", "sh", of_service(add_job(enabled(), "job-exec.a", "id"), "blog", "web", HASH), NULL);
    assert_advice(&engine, "ofelia in cron serves shop, blog; use one scheduler for all projects: `--jobs docker:`");

    add(&engine, "second", "ofelia daemon --docker", of_service(cJSON_CreateObject(), "blog", "cron", HASH), enabled());
    assert_advice(&engine, for_shop);
}

static void a_filter_hides_no_project_from_the_recipe(void **unused)
{
    (void)unused;
    ENGINE(engine);
    add(&engine, "cron", "ofelia daemon --docker", of_service(cJSON_CreateObject(), "shop", "cron", HASH), enabled());
    add(&engine, "db", "sh", of_service(add_job(enabled(), "job-exec.a", "id"), "shop", "db", HASH), NULL);
    add(&engine, "web", "sh", of_service(add_job(enabled(), "job-exec.a", "id"), "blog", "web", HASH), NULL);
    auto_json cJSON *preview =
        labels_preview(engine.containers, engine.images, "label=com.docker.compose.project=shop", "");
    assert_result(preview, "shop.db.a,|");
    assert_string_equal(json_get(preview, "advice")->child->valuestring,
                        "ofelia in cron serves shop, blog; use one scheduler for all projects: `--jobs docker:`");
}

static void the_preview_names_the_ini_file_of_the_fork(void **unused)
{
    (void)unused;
    ENGINE(engine);
    cJSON *fork = add(&engine, "cron", "ofelia daemon --config /etc/ofelia.ini", cJSON_CreateObject(), NULL);
    cJSON_AddStringToObject(fork, "Image", "ghcr.io/netresearch/ofelia");
    assert_advice(&engine, "ofelia in cron reads an ini file; convert that with `chronosctl migrate ofelia FILE`");
}

static void an_escaped_nul_cuts_no_command(void **unused)
{
    (void)unused;
    char body[] = "[\"a\\u0000b\",\"a\\\\u0000b\"]";
    auto_json cJSON *texts = engine_response_parse(body, strlen(body));
    assert_string_equal(texts->child->valuestring, "a" JSON_REPLACEMENT "b");
    assert_string_equal(texts->child->next->valuestring, "a\\u0000b");
}

/* --- random labels --- */

static cJSON *random_labels(unsigned *state)
{
    static const char *const jobs[] = {"job-exec.a",  "job-exec.b", "job-run.a",
                                       "job-local.c", "job-x.d",    "job-exec.e f"};
    static const char *const commands[] = {"date", "date", "echo ${var:A} $${env:B} \"${param:c}\"", "a | b", "'", ""};
    static const char *const extras[][2] = {{"container", "cron"},
                                            {"container", "db"},
                                            {"image", "${file:/a}"},
                                            {"user", "${env:U}"},
                                            {"environment", "[\"A=${var:A}\"]"},
                                            {"environment", "[1"},
                                            {"volume", "/:/host"},
                                            {"privileged", "true"},
                                            {"no-overlap", "maybe"},
                                            {"dir", "${var:D}"},
                                            {"env-file", "/${var:D}"},
                                            {"volumes-from", "cron"},
                                            {"entrypoint", "${env:E}"},
                                            {"\n\x1b[2J", "x"},
                                            {"Max-Attempts", "3"}};
    cJSON *labels = rand_r(state) % 3 > 0 ? enabled() : cJSON_CreateObject();
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        if (rand_r(state) % 3 > 0)
            continue;
        add_job(labels, jobs[i], PICK(state, commands));

        char key[TEXT_SIZE];
        const char *const *extra = PICK(state, extras);
        (void)snprintf(key, sizeof key, "ofelia.%s.%s", jobs[i], extra[0]);
        if (rand_r(state) % 2 == 0)
            cJSON_AddStringToObject(labels, key, extra[1]);
    }
    return labels;
}

static bool has_entry(const cJSON *list, const char *field, const char *text)
{
    const cJSON *one;
    cJSON_ArrayForEach(one, list)
        if (json_has_string(one, field, text))
            return true;
    return false;
}

static void play(unsigned *state)
{
    ENGINE(engine);
    cJSON *of_image = rand_r(state) % 2 == 0 ? random_labels(state) : NULL;
    add(&engine, "cron", CHRONOS, random_labels(state), NULL);
    add(&engine, "web", "sh", random_labels(state), of_image);
    cJSON *labels = add_job(random_labels(state), "job-exec.good", "true");
    cJSON_AddStringToObject(labels, "chronos.enabled", "true");
    add(&engine, "db", "sh", labels, NULL);

    /* No other label spoils a good job, and each job of an enabled container runs or has a problem. */
    auto_json cJSON *file = collect(&engine, "cron", NULL);
    assert_true(has_entry(json_get(file, "jobs"), "name", "db.good"));
    const cJSON *label;
    cJSON_ArrayForEach(label, labels) {
        char name[TEXT_SIZE] = "db.";
        if (sscanf(label->string, "chronos.%*[^.].%100[^.].", name + strlen("db.")) != 1)
            continue;
        for (char *blank = strchr(name, ' '); blank != NULL; blank = strchr(name, ' '))
            *blank = '-';
        assert_true(has_entry(json_get(file, "jobs"), "name", name) ||
                    has_entry(json_get(file, "problems"), "subject", name));
    }

    /* The same containers in another order give the same file. */
    cJSON_AddItemToArray(engine.containers, cJSON_DetachItemFromArray(engine.containers, 0));
    auto_json cJSON *again = collect(&engine, "cron", file);
    auto_free char *first_text = cJSON_PrintUnformatted(file);
    auto_free char *second_text = cJSON_PrintUnformatted(again);
    assert_string_equal(first_text, second_text);

    /* A removed container keeps its jobs. */
    cJSON_DeleteItemFromArray(engine.containers, rand_r(state) % 2);
    auto_json cJSON *without = collect(&engine, "cron", again);
    assert_int_equal(cJSON_GetArraySize(json_get(without, "jobs")), cJSON_GetArraySize(json_get(file, "jobs")));
}

static void random_labels_keep_the_laws(void **unused)
{
    (void)unused;
    for (struct seeds seeds = seeds_of(10); seeds_next(&seeds);) {
        unsigned state = (unsigned)seeds.current;
        for (int round = 0; round < ROUNDS; round++)
            play(&state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_image_of_the_own_container_defines_no_job),
        cmocka_unit_test(a_container_whose_network_the_node_uses_is_not_trusted),
        cmocka_unit_test(an_image_cannot_claim_to_be_a_service_or_hide_its_container),
        cmocka_unit_test(a_renamed_scheduler_does_not_keep_its_old_jobs),
        cmocka_unit_test(an_unknown_image_keeps_the_jobs_and_adds_none),
        cmocka_unit_test(a_job_whose_container_is_missing_has_a_note),
        cmocka_unit_test(the_labels_of_the_user_outrank_those_of_the_image),
        cmocka_unit_test(only_compose_makes_a_container_a_replica),
        cmocka_unit_test(a_container_that_becomes_a_replica_was_not_removed),
        cmocka_unit_test(only_the_own_container_reads_files_and_takes_volumes),
        cmocka_unit_test(a_project_has_one_problem_for_five_fields),
        cmocka_unit_test(the_preview_names_the_recipe),
        cmocka_unit_test(a_filter_hides_no_project_from_the_recipe),
        cmocka_unit_test(the_preview_names_the_ini_file_of_the_fork),
        cmocka_unit_test(an_escaped_nul_cuts_no_command),
        cmocka_unit_test(random_labels_keep_the_laws),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
