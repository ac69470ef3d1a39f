/* Shared by the tests of `migrate`: convert text to jobs. */
#ifndef CHRONOS_TESTS_CTL_MIGRATE_H
#define CHRONOS_TESTS_CTL_MIGRATE_H

#include "../check.h"
#include "ctl/migrate/migrate.h"

/* Both use the name "file" for messages. Free the result with migration_deinit. */
struct migration migrated_crontab(const char *text, struct crontab_options options); /* timezone: UTC if NULL */
struct migration migrated_manifests(const char *text);
struct migration migrated_manifests_with(const char *text, struct kube_options options);
struct migration migrated_dkron(const char *text); /* jobs without a time zone: Europe/Berlin */

/* Checks a member of a job in printed form: "\"0 2 * * *\"", "{\"A\":\"b\"}"; "" if the job does not have it. */
void assert_member(const struct migration *migration, size_t job, const char *name, const char *expected);
/* Checks that the file has a warning with this text, also as a comment: beside the job, or at the top if `job` is
 * -1. */
void assert_warned(const struct migration *migration, int job, const char *text);
/* Checks that the file has a remark with this text, also at its top. */
void assert_noted(const struct migration *migration, const char *text);
void assert_not_warned(const struct migration *migration, const char *text);

#endif
