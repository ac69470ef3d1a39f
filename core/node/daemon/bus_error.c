#include "node/daemon/bus_error.h"

#include <signal.h>
#include <stddef.h>

#include "lib/base/fatal.h"
#include "replication/applier/state_mark.h"

static const char *state_dir;

/* Logging is safe here: the signal interrupts a read of the mapped file, never a function that holds a lock of the log
 * or of malloc. */
static void on_bus_error(int number, siginfo_t *info, void *context)
{
    (void)number;
    (void)context;
    if (info->si_code != BUS_ADRERR && info->si_code != BUS_OBJERR)
        return; /* another cause repeats at once, and then the default action applies */
    if (state_dir != NULL)
        state_mark_damaged(state_dir);
    fatal("a storage file cannot be read: it was truncated while in use, or its disk failed", NULL);
}

void bus_errors_catch(const char *data_dir)
{
    state_dir = data_dir;
    struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO | (int)SA_RESETHAND};
    (void)sigemptyset(&action.sa_mask); /* both fail only for an invalid signal number */
    (void)sigaction(SIGBUS, &action, NULL);
}
