#include "state/trends/sketch.h"

#include <string.h>

void sketch_init(struct sketch *sketch)
{
    sketch->bits = SKETCH_BITS_MAX;
    sketch->bin_count = 0;
    sketch->min = sketch->max = 0;
}

uint64_t sketch_clamp(int64_t value)
{
    return value < 0 ? 0 : (uint64_t)(value < SKETCH_VALUE_MAX ? value : SKETCH_VALUE_MAX);
}

/* The number of values that share a bin with this one. */
static uint64_t bin_width(uint64_t value, uint32_t bits)
{
    return value >> bits == 0 ? 1 : UINT64_C(1) << (64 - __builtin_clzll(value >> bits));
}

uint64_t sketch_round(uint64_t value, uint32_t bits)
{
    return value & ~(bin_width(value, bits) - 1);
}

static void drop_bit(struct sketch *sketch)
{
    uint32_t kept = 0;
    sketch->bits--;
    for (uint32_t i = 0; i < sketch->bin_count; i++) {
        const struct sketch_bin bin = {sketch_round(sketch->bins[i].value, sketch->bits), sketch->bins[i].count};
        if (kept > 0 && sketch->bins[kept - 1].value == bin.value)
            sketch->bins[kept - 1].count += bin.count;
        else
            sketch->bins[kept++] = bin;
    }
    sketch->bin_count = kept;
}

void sketch_add(struct sketch *sketch, int64_t given)
{
    const uint64_t exact = sketch_clamp(given), value = sketch_round(exact, sketch->bits);
    struct sketch_bin *at = sketch->bins, *const end = at + sketch->bin_count;
    if (at == end || exact < sketch->min)
        sketch->min = exact;
    if (exact > sketch->max)
        sketch->max = exact;
    while (at < end && at->value < value)
        at++;
    if (at < end && at->value == value) {
        at->count++;
        return;
    }
    memmove(at + 1, at, (size_t)(end - at) * sizeof *at);
    *at = (struct sketch_bin){value, 1};
    sketch->bin_count++;
    while (sketch->bin_count > SKETCH_BINS_WANTED && sketch->bits > SKETCH_BITS_MIN)
        drop_bit(sketch);
}

/* `rank` counts from 0. */
static uint64_t value_at(const struct sketch *sketch, uint64_t rank)
{
    const struct sketch_bin *bin = sketch->bins;
    for (; rank >= bin->count; bin++)
        rank -= bin->count;
    const uint64_t middle = bin->value + bin_width(bin->value, sketch->bits) / 2;
    return middle < sketch->min ? sketch->min : middle > sketch->max ? sketch->max : middle;
}

struct trend_values sketch_values(const struct sketch *sketch)
{
    struct trend_values values = {.min = (int64_t)sketch->min, .max = (int64_t)sketch->max};
    for (uint32_t i = 0; i < sketch->bin_count; i++)
        values.count += sketch->bins[i].count;
    if (values.count > 0)
        values.median = (int64_t)((value_at(sketch, (values.count - 1) / 2) + value_at(sketch, values.count / 2)) / 2);
    return values;
}
