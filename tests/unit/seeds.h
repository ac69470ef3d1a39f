/* The seeds of a random test. CHRONOS_TEST_SEED is the first one (default 1), and CHRONOS_TEST_SEEDS their number.
 *
 *     for (struct seeds seeds = seeds_of(12); seeds_next(&seeds);)
 *         play(seeds.current);
 */
#ifndef CHRONOS_TESTS_SEEDS_H
#define CHRONOS_TESTS_SEEDS_H

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

struct seeds {
    uint64_t current, left;
};

static inline struct seeds seeds_of(uint64_t default_count)
{
    const char *first = getenv("CHRONOS_TEST_SEED"), *count = getenv("CHRONOS_TEST_SEEDS");
    return (struct seeds){.current = (first != NULL ? strtoull(first, NULL, 10) : 1) - 1,
                          .left = count != NULL ? strtoull(count, NULL, 10) : default_count};
}

/* Prints the seed before it runs, so that the output of a crash has it, too. */
static inline bool seeds_next(struct seeds *seeds)
{
    if (seeds->left == 0)
        return false;
    seeds->left--;
    (void)fprintf(stderr, "CHRONOS_TEST_SEED=%" PRIu64 "\n", ++seeds->current);
    return true;
}

#endif
