#include "lib/base/jobs/job_graph.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static const struct job_node *define(struct job_graph *graph, const char *name, const char *depends_on)
{
    cJSON *json = cJSON_Parse(depends_on);
    const struct job_node *node = job_graph_define(graph, name, json);
    cJSON_Delete(json);
    assert_non_null(node);
    return node;
}

static void test_order_levels_and_cycles(void **state)
{
    static const struct {
        const char *name;
        uint32_t level;
        bool has_cycle;
    } rows[] = {{"top", 0, false}, {"middle", 1, false}, {"join", 2, false}, {"alone", 0, false},
                {"y", 0, true},    {"x", 1, true},       {"below", 1, true}, {"self", 0, true}};
    struct job_graph graph;
    (void)state;
    job_graph_init(&graph);
    define(&graph, "join", "[\"top\", {\"job\": \"middle\"}, 7]");
    define(&graph, "alone", "null");
    define(&graph, "middle", "\"top\"");
    define(&graph, "x", "{\"job\": \"y\"}");
    define(&graph, "y", "[\"x\"]");
    define(&graph, "below", "[\"y\"]");
    define(&graph, "self", "[\"self\"]");
    assert_false(job_graph_find(&graph, "top")->is_defined);
    const struct job_node *node = job_graph_sort(&graph);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++, node = node->next_sorted) {
        assert_string_equal(node->name, rows[i].name);
        assert_int_equal(node->level, rows[i].level);
        assert_int_equal(node->has_cycle, rows[i].has_cycle);
    }
    assert_null(node);
    job_graph_deinit(&graph);
}

static void test_a_chain_as_long_as_a_file(void **state)
{
    enum { COUNT = 100000 };
    struct job_graph graph;
    char name[32], parent[32];
    (void)state;
    job_graph_init(&graph);
    for (int i = COUNT; i > 0; i--) {
        (void)snprintf(name, sizeof name, "j%d", i);
        (void)snprintf(parent, sizeof parent, "\"j%d\"", i - 1);
        define(&graph, name, parent);
    }
    assert_string_equal(job_graph_sort(&graph)->name, "j0");
    assert_int_equal(graph.first->level, COUNT);
    job_graph_deinit(&graph);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_order_levels_and_cycles),
                                       cmocka_unit_test(test_a_chain_as_long_as_a_file)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
