/* Replaces getrandom(2) in the fuzz targets. The seeds of hash tables decide which branches an input reaches, and so
 * which inputs libFuzzer tries next. */
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

ssize_t __wrap_getrandom(void *out, size_t size, unsigned flags);

ssize_t __wrap_getrandom(void *out, size_t size, unsigned flags)
{
    static _Thread_local uint64_t state;
    (void)flags;
    for (size_t i = 0; i < size; i++) {
        state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407); /* Knuth's MMIX */
        ((uint8_t *)out)[i] = (uint8_t)(state >> 56);
    }
    return (ssize_t)size;
}
