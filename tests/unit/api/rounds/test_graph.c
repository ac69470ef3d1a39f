/* The limit of a graph. tests/integration/pipelines/test_pipelines.py has its order and its critical path. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/views/rounds/graph.h"

static void a_full_graph_says_so(void **state)
{
    struct graph_node *node;
    struct graph graph;
    struct error err;
    (void)state;
    graph_init(&graph, NULL, &err);
    for (uint64_t serial = 1; serial <= GRAPH_JOBS_MAX; serial++)
        assert_int_equal(graph_add(&graph, serial, &node), STATUS_OK);
    assert_int_equal(graph_add(&graph, 7, &node), STATUS_OK);
    assert_ptr_equal(node, graph.nodes[6]);
    assert_false(graph.is_truncated);
    assert_int_equal(graph_add(&graph, GRAPH_JOBS_MAX + 1, &node), STATUS_OK);
    assert_null(node);
    assert_true(graph.is_truncated);
    assert_int_equal(graph.count, GRAPH_JOBS_MAX);
    graph_deinit(&graph);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_full_graph_says_so)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
