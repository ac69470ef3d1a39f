/* The time in which a crontab changes its scheduler.
 *
 * Lines are due at the start of a minute, and cron rereads changed files just before it starts them. So a switch within
 * one minute loses and doubles nothing. The margins cover a slow cron, clock skew to the leader, and a slow request. */
#include "ctl/migrate/machine/machine.h"
#include "lib/base/system_clock.h"

enum { MINUTE_MS = 60000, OPENS_MS = 10000, CLOSES_MS = 45000 };

static int64_t time_until_open_ms(void)
{
    const int64_t at_ms = clock_wall_ms() % MINUTE_MS;
    if (at_ms >= OPENS_MS && at_ms < CLOSES_MS)
        return 0;
    return (MINUTE_MS + OPENS_MS - at_ms) % MINUTE_MS;
}

struct switch_window switch_begin(void)
{
    for (int64_t wait_ms = time_until_open_ms(); wait_ms > 0; wait_ms = time_until_open_ms()) {
        inform("Waiting %d s for the middle of a minute, when no line is due.", (int)((wait_ms + 999) / 1000));
        (void)clock_poll(NULL, 0, wait_ms + 1);
    }

    static const int endings[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGPIPE};
    sigset_t blocked;
    (void)sigemptyset(&blocked); /* these calls fail only for invalid arguments */
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        (void)sigaddset(&blocked, endings[i]);

    struct switch_window window = {.begin_ms = clock_wall_ms()};
    (void)sigprocmask(SIG_BLOCK, &blocked, &window.signals);
    return window;
}

int switch_end(const struct switch_window *window, const struct machine_crontab *crontab, int code)
{
    const bool is_late = clock_wall_ms() / MINUTE_MS != window->begin_ms / MINUTE_MS;
    if (is_late)
        complain(crontab->label,
                 "the switch lasted into the next minute, so lines that were due then may have run twice");

    (void)sigprocmask(SIG_SETMASK, &window->signals, NULL);
    return is_late ? EXIT_CODE_REFUSED : code;
}
