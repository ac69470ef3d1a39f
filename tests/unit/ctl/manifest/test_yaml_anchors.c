/* Anchors, aliases and merge keys in files of jobs, their limits, and the warnings of the reader. */
#include <stdio.h>

#include "../check.h"
#include "ctl/manifest/manifest.h"
#include "lib/base/json.h"
#include "lib/base/json_members.h"
#include "lib/base/limits.h"
#include "lib/yaml/read.h"

static cJSON *read_valid(const char *text)
{
    cJSON *documents = NULL;
    struct error err;
    if (yaml_to_json(text, strlen(text), "f", &documents, &err) != STATUS_OK)
        fail_msg("%s: %s", text, err.message);
    return documents;
}

static void assert_means(const char *text, const char *plain)
{
    cJSON *read = read_valid(text), *expected = read_valid(plain);
    if (!json_equal(read, expected))
        fail_msg("%s\nis not\n%s", text, plain);
    cJSON_Delete(read);
    cJSON_Delete(expected);
}

static void assert_refused(const char *text, const char *message)
{
    cJSON *documents;
    struct error err;
    assert_int_not_equal(yaml_to_json(text, strlen(text), "f", &documents, &err), STATUS_OK);
    assert_contains(err.message, message);
}

static void test_aliases_and_merges(void **state)
{
    (void)state;
    assert_means("[&a '1', *a, &a 1, *a, &b [&b x], *b]", "['1', '1', 1, 1, [x], x]");
    assert_means("[&a {k: 1, l: {m: 1}}, {k: 2, <<: *a, l: {n: 2}}]", "[{k: 1, l: {m: 1}}, {k: 2, l: {n: 2}}]");
    assert_means("[&a {k: 1}, &b {k: 2, l: 2}, {<<: [*a, *b]}]", "[{k: 1}, {k: 2, l: 2}, {k: 1, l: 2}]");
    assert_means("[{<<: &a {k: &b 1}, k: 2}, *a, *b]", "[{k: 2}, {k: 1}, 1]");
    assert_means("'<<': {a: 1}", "{\"<<\": {a: 1}}");
    assert_refused("a: &a [*a]", "f:1:8: *a needs a complete value with the anchor &a before it");
    assert_refused("a: &a 1\n---\nb: *a", "f:3:4: *a needs");
    assert_refused("a: &a 1\nb: {<<: *a}", "f:2:5: << merges a group of keys, not a single value");
    assert_refused("a: &a {}\n<<: *a\n<<: *a", "f:3:1: << is repeated");
    assert_refused("- &a name: x", "&a would name only the key");
    assert_refused("a: &my.part {}", "the name of an anchor has letters");
}

static void test_keys_for_shared_parts(void **state)
{
    (void)state;
    assert_means("x-a: &a {k: 1}\n.b: {c: &c 2}\njobs: [{<<: *a, l: *c}]", "jobs: [{k: 1, l: 2}]");
    assert_means("- .defaults: &a {k: 1}\n- {<<: *a, x-b: &b 2, l: *b}", "- {k: 1, l: 2}");
    cJSON *kept = read_valid("x-defaults: {k: 1}\nheaders: {x-key: &k a}");
    assert_int_equal(cJSON_GetArraySize(kept->child), 2);
    assert_non_null(cJSON_GetObjectItem(cJSON_GetObjectItem(kept->child, "headers"), "x-key"));
    cJSON_Delete(kept);
}

static void test_a_job_has_the_line_of_its_alias(void **state)
{
    cJSON *documents = read_valid("- &a\n  tags: {}\n- *a\n- <<: *a\n");
    (void)state;
    for (int i = 1; i <= 2; i++) {
        const cJSON *job = cJSON_GetArrayItem(documents->child, i);
        assert_int_equal(yaml_line_of(job), 2 + i);
        assert_int_equal(yaml_line_of(job->child), 2);
    }
    cJSON_Delete(documents);
}

/* test_chronosctl_readers.py reaches YAML_FILE_NODES_MAX. */
static void test_limits_count_the_expansion(void **state)
{
    struct buffer text;
    (void)state;
    buffer_init(&text, YAML_FILE_SIZE_MAX / 32);
    buffer_appendf(&text, "- &a x%0*d\n", YAML_FILE_SIZE_MAX / 64, 0);
    for (int i = 0; i < 64; i++)
        buffer_append_string(&text, "- *a\n");
    assert_refused(text.data, "f:63:3: larger than 128 MiB with its aliases expanded");
    buffer_clear(&text);
    buffer_append_string(&text, "- &a x\n");
    for (int i = 0; i < YAML_DEPTH_MAX; i++)
        buffer_appendf(&text, "- &%c [*%c]\n", 'b' + i, 'a' + i);
    assert_refused(text.data, "f:17:7: nested deeper than 16 levels");
    buffer_clear(&text);
    buffer_append_string(&text, "- &a\n");
    for (int i = 0; i < JSON_MEMBERS_MAX; i++)
        buffer_appendf(&text, "  k%d: 1\n", i);
    buffer_append_string(&text, "- {more: 1, <<: *a}\n");
    assert_refused(text.data, "an object has at most 4096 members");
    buffer_deinit(&text);
}

/* --- random files, written with aliases and without --- */

enum { NAMES = 4, KEYS = 4 };
struct writing {
    uint64_t seed;
    struct buffer text;
    cJSON *anchors[NAMES];
};

static uint32_t pick(struct writing *w, uint32_t count)
{
    w->seed = w->seed * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (uint32_t)(w->seed >> 33) % count;
}

static cJSON *write_value(struct writing *w, int depth);

/* Returns the members that are merged. */
static cJSON *write_merge(struct writing *w)
{
    cJSON *merged = cJSON_CreateObject();
    const cJSON *member;
    buffer_append_string(&w->text, "<<: [");
    for (int i = 0; i < 2; i++) {
        const uint32_t name = pick(w, NAMES);
        if (!cJSON_IsObject(w->anchors[name]))
            continue;
        buffer_appendf(&w->text, "*a%u ,", name);
        cJSON_ArrayForEach(member, w->anchors[name])
            if (!cJSON_HasObjectItem(merged, member->string))
                cJSON_AddItemToObject(merged, member->string, cJSON_Duplicate(member, true));
    }
    buffer_append_string(&w->text, "],");
    return merged;
}

static cJSON *write_object(struct writing *w, int depth)
{
    cJSON *object = cJSON_CreateObject(), *merged = NULL;
    const cJSON *member;
    buffer_append_char(&w->text, '{');
    for (char key[] = "k"; *key < 'k' + KEYS; ++*key) {
        if (merged == NULL && pick(w, 4) == 0)
            merged = write_merge(w);
        if (pick(w, 2) == 0)
            continue;
        buffer_appendf(&w->text, "%s: ", key);
        cJSON_AddItemToObject(object, key, write_value(w, depth + 1));
        buffer_append_string(&w->text, " ,");
    }
    buffer_append_char(&w->text, '}');
    cJSON_ArrayForEach(member, merged)
        if (!cJSON_HasObjectItem(object, member->string))
            cJSON_AddItemToObject(object, member->string, cJSON_Duplicate(member, true));
    cJSON_Delete(merged);
    return object;
}

static cJSON *write_value(struct writing *w, int depth)
{
    const uint32_t name = pick(w, NAMES), kind = pick(w, 4), number = pick(w, 100);
    if (kind == 0 && w->anchors[name] != NULL) {
        buffer_appendf(&w->text, "*a%u", name);
        return cJSON_Duplicate(w->anchors[name], true);
    }
    if (kind == 1) {
        buffer_appendf(&w->text, "&a%u ", name);
        cJSON_Delete(w->anchors[name]);
        w->anchors[name] = NULL;
    }
    const bool is_object = depth == 0 || (depth < 3 && number % 3 != 0);
    if (!is_object)
        buffer_appendf(&w->text, "%u", number);
    cJSON *value = is_object ? write_object(w, depth) : cJSON_CreateNumber(number);
    if (kind == 1 && w->anchors[name] == NULL)
        w->anchors[name] = cJSON_Duplicate(value, true);
    return value;
}

static void test_random_files_mean_their_expansion(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 500; seed++) {
        struct writing w = {.seed = seed};
        struct buffer plain;
        buffer_init(&w.text, 1 << 20);
        buffer_init(&plain, 1 << 20);
        cJSON *expected = write_object(&w, -1);
        json_print(&plain, expected);
        assert_means(w.text.data, plain.data);
        for (int i = 0; i < NAMES; i++)
            cJSON_Delete(w.anchors[i]);
        cJSON_Delete(expected);
        buffer_deinit(&plain);
        buffer_deinit(&w.text);
    }
}

/* --- warnings --- */

static void collect(void *arg, const struct yaml_fault *fault)
{
    assert_int_equal(fault->code, STATUS_OK);
    buffer_appendf(arg, "%u: %s\n", fault->line, fault->sentence);
}

/* `part` NULL: there is no warning. Returns their number. */
static int assert_warning(const char *text, const char *part)
{
    struct buffer said;
    int count = 0;
    buffer_init(&said, 1 << 16);
    tree_free(yaml_read(text, strlen(text), YAML_JOBS, collect, &said));
    for (size_t i = 0; i < said.size; i++)
        count += said.data[i] == '\n';
    assert_int_equal(count > 0, part != NULL);
    if (part != NULL)
        assert_contains(said.data, part);
    buffer_deinit(&said);
    return count;
}

static void test_warnings(void **state)
{
    struct buffer many;
    (void)state;
    assert_warning("a: \u00e4\"\r\nb: \u00e4 \"see #ops\" >> log\r\n", "2: \" #\" begins a comment");
    assert_warning("a: echo\n  'it is\t#1'", "2: \" #\" begins a comment");
    assert_warning("a: echo \"b\" # \"c\"\nd: it's so # isn't it\ne: 5\" disk # old\nf: \\\" # \"", NULL);
    assert_warning("a: 'echo \"b #c\"'\nd: |\n  echo \"e #f\"\n  \u00a0g", NULL);
    assert_warning("a:\n\u00a0\u00a0b: 1", "2: YAML takes a no-break space (U+00A0) as text");
    assert_warning("a:\n  -\u202fb", "2: YAML takes a narrow no-break space");
    assert_warning("a:\n  b:\u00a0c", "2: YAML takes a no-break space");
    assert_warning("a: \u201cb\u201d", "1: YAML takes a curly quote (U+201C) as text; write \"");
    assert_warning("a: 10\u00a0GB \u2013 \u201cb\u201d", NULL);
    assert_warning("command:\r\n  cd /tmp\r\n  echo hi\r\n", "2: YAML joins the lines");
    assert_warning("config:\n  command: a \\\n    -b", "2: YAML joins the lines");
    assert_warning("command: &c\n  a\n  --b c |\n  d\n  && e\n\n  f\ndescription: g\n  h #i", NULL);
    assert_warning("a: \u00e4\ncommand: echo \u00e4 #b", "2: \" #\" begins a comment, so the command ends");
    assert_int_equal(assert_warning("command: echo 'a #b'", "inside an open quote"), 1);
    assert_warning("- command: a  # b\n- command: a # b\n- command: a  #b\n- command: >-\n    a\n    b #c", NULL);
    buffer_init(&many, 4096);
    for (int i = 0; i <= YAML_WARNINGS_MAX; i++)
        buffer_append_string(&many, "- \u00a0a\n");
    assert_int_equal(assert_warning(many.data, "no-break"), YAML_WARNINGS_MAX);
    buffer_deinit(&many);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_aliases_and_merges),
        cmocka_unit_test(test_keys_for_shared_parts),
        cmocka_unit_test(test_a_job_has_the_line_of_its_alias),
        cmocka_unit_test(test_limits_count_the_expansion),
        cmocka_unit_test(test_random_files_mean_their_expansion),
        cmocka_unit_test(test_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
