/* What the tests about hosts share. A CASE begins with a world of six hosts. */
#ifndef CHRONOS_TESTS_SCHEDULER_HOST_CASES_H
#define CHRONOS_TESTS_SCHEDULER_HOST_CASES_H

#include "fleet.h"

#define TEXTS(literal) ((struct bytes){literal, sizeof literal})
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int setup(void **state);
int teardown(void **state);
void end_on(struct world *w, uint32_t host, enum run_status outcome);
void set_presence(struct world *w, uint32_t host, enum presence_kind kind);
void assert_member(struct world *w, const struct id *run, const char *key, const char *expected);
int hosts_of(struct world *w, const struct id *run, const char *status);
int64_t troubles_of(struct world *w, uint64_t job);
enum join_verdict join(struct world *w, struct host_join item);
enum status add_token(struct world *w, struct host_token token);
void edit(struct world *w, uint64_t job, uint32_t version, struct job_spec spec);

#endif
