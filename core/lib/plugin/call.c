#include "lib/plugin/call.h"

#include <signal.h>

static _Thread_local struct plugin_call *current;
static _Thread_local bool has_called;

enum { SIGNAL_STACK_SIZE = 32 * 1024 };

/* Leaves the stack of a sanitizer, which frees it by itself. */
static void use_signal_stack(void)
{
    static _Thread_local char memory[SIGNAL_STACK_SIZE];
    const stack_t stack = {.ss_sp = memory, .ss_size = sizeof memory};
    stack_t present;
    if (sigaltstack(NULL, &present) == 0 && (present.ss_flags & SS_DISABLE) != 0)
        (void)sigaltstack(&stack, NULL); /* without it, the crash is not noted if the stack is used up */
}

void plugin_call_begin(struct plugin_call *call)
{
    if (!has_called)
        use_signal_stack();
    has_called = true;
    call->outer = current;
    current = call;
}

void plugin_call_end(const struct plugin_call *call)
{
    current = call->outer;
}

const struct plugin_call *plugin_call_current(void)
{
    return current;
}

bool plugin_call_any(void)
{
    return has_called;
}
