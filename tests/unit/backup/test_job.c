/* The leader's look at the job of the backups, over a real state. */
#include "../state/fixture.h"
#include "node/backup/job.h"

static struct fixture *fixture;
static uint32_t looks;

const struct state *__wrap_cluster_state(const struct cluster *cluster);
const char *__wrap_cluster_node_id(const struct cluster *cluster);

const struct state *__wrap_cluster_state(const struct cluster *cluster)
{
    (void)cluster;
    looks++;
    return fixture->state;
}

const char *__wrap_cluster_node_id(const struct cluster *cluster)
{
    (void)cluster;
    return "n1";
}

static void without_backups_nothing_is_read_again(void **state)
{
    static const struct backup_config none = {.schedule = NULL};
    struct backup_job job;
    fixture = *state;
    backup_job_init(&job, &none, NULL, NULL);
    backup_job_lead(&job);
    assert_int_equal(backup_job_step(&job, START_MS), INT64_MAX);
    assert_int_equal(backup_job_step(&job, START_MS + 3600000), INT64_MAX);
    assert_int_equal(looks, 1);
    backup_job_nodes_changed(&job);
    (void)backup_job_step(&job, START_MS + 3600001);
    assert_int_equal(looks, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(without_backups_nothing_is_read_again, fixture_setup, fixture_teardown),
    };
    fixture_use("lmdb");
    return cmocka_run_group_tests_name("job of the backups", tests, NULL, NULL);
}
