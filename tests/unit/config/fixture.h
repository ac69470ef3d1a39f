/* Loads a configuration and collects every message, for all tests of this module. */
#ifndef CHRONOS_TESTS_CONFIG_FIXTURE_H
#define CHRONOS_TESTS_CONFIG_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/buffer.h"
#include "lib/base/limits.h"
#include "node/config/loader.h"

struct outcome {
    enum status status;
    struct config *config; /* NULL unless OK */
    struct error err;
    char *messages[CONFIG_PROBLEMS_MAX + 1]; /* ended by NULL */
    uint32_t count;
};

/* Text NULL: no file. */
struct outcome outcome_of(const struct config_sources *sources, const char *text, size_t size);
struct outcome outcome_of_text(const char *text);                           /* as the file "chronos.yaml" */
struct outcome outcome_of_variable(const char *variable, const char *text); /* text may be NULL */
void outcome_deinit(struct outcome *outcome);

/* Checks that this is the only message. */
void assert_refused(const char *text, const char *message);
void assert_variable_refused(const char *variable, const char *message);
/* Checks that there is no problem. Free the result with outcome_deinit. */
struct outcome accepted(const char *text);
/* Checks the JSON text of `value` (NULL: "none"). */
void assert_json(const cJSON *value, const char *expected);

struct refusal {
    const char *text, *message;
};
void assert_all_refused(const struct refusal *refusals, size_t count);

#endif
