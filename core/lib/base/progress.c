#include "lib/base/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"

enum { BAR_WIDTH = 20, PAUSE_MS = 100, AMOUNT_SIZE = 32 };

#define CLEAR "\r\x1b[K"

void progress_init(struct progress *progress, const char *what, uint64_t total, enum progress_unit unit)
{
    const char *terminal = getenv("TERM");
    *progress = (struct progress){.what = what, .total = total, .unit = unit, .shown_ms = INT64_MIN / 2};
    progress->is_wanted = isatty(STDERR_FILENO) == 1 && (terminal == NULL || strcmp(terminal, "dumb") != 0);
}

static void format_amount(const struct progress *progress, uint64_t amount, char out[AMOUNT_SIZE])
{
    if (progress->unit == PROGRESS_ITEMS)
        (void)snprintf(out, AMOUNT_SIZE, "%" PRIu64, amount);
    else
        (void)snprintf(out, AMOUNT_SIZE, "%.1f", (double)amount / (1 << 20));
}

void progress_show(struct progress *progress, uint64_t at)
{
    int64_t now_ms = clock_monotonic_ms();
    char done[AMOUNT_SIZE], all[AMOUNT_SIZE], bar[BAR_WIDTH + 1];
    const char *unit = progress->unit == PROGRESS_BYTES ? " MiB" : "";
    if (!progress->is_wanted || now_ms - progress->shown_ms < PAUSE_MS)
        return;
    progress->shown_ms = now_ms;
    progress->is_shown = true;
    format_amount(progress, at, done);
    if (progress->total == 0) {
        (void)fprintf(stderr, CLEAR "%s %s%s", progress->what, done, unit);
        return;
    }
    double part = at < progress->total ? (double)at / (double)progress->total : 1;
    for (int i = 0; i < BAR_WIDTH; i++)
        bar[i] = i < (int)(part * BAR_WIDTH) ? '#' : '.';
    bar[BAR_WIDTH] = '\0';
    format_amount(progress, progress->total, all);
    (void)fprintf(stderr, CLEAR "%s [%s] %3d%%  %s of %s%s", progress->what, bar, (int)(part * 100), done, all, unit);
}

void progress_clear(struct progress *progress)
{
    if (progress->is_shown)
        (void)fprintf(stderr, CLEAR);
    progress->is_shown = false;
}
