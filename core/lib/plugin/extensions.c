#include "lib/plugin/extensions.h"

#include <string.h>

_Thread_local enum chronos_thread plugin_thread;

static struct plugin_extensions *extensions_of(const struct chronos_host *host)
{
    return host->data;
}

/* -- thread check -------------------------------------------------------------------------------------------------- */

static int32_t current_thread(const struct chronos_host *host)
{
    (void)host;
    return plugin_thread;
}

static const struct chronos_thread_check thread_check = {.struct_size = sizeof thread_check, .current = current_thread};

/* -- loop ---------------------------------------------------------------------------------------------------------- */

static bool may_use_loop(void)
{
    return plugin_thread == CHRONOS_THREAD_SETUP || plugin_thread == CHRONOS_THREAD_EXECUTOR;
}

static int32_t watch(const struct chronos_host *host, int32_t fd, uint32_t events, chronos_loop_ready ready, void *arg)
{
    return may_use_loop() ? plugin_loop_watch(extensions_of(host)->loop, fd, events, ready, arg) : CHRONOS_MISUSE;
}

static int32_t start_timer(const struct chronos_host *host, uint64_t delay_ms, chronos_loop_due due, void *arg,
                           uint64_t *out_timer)
{
    return may_use_loop() ? plugin_loop_start_timer(extensions_of(host)->loop, delay_ms, due, arg, out_timer)
                          : CHRONOS_MISUSE;
}

static int32_t stop_timer(const struct chronos_host *host, uint64_t timer)
{
    return may_use_loop() ? plugin_loop_stop_timer(extensions_of(host)->loop, timer) : CHRONOS_MISUSE;
}

static const struct chronos_loop loop_table = {
    .struct_size = sizeof loop_table, .watch = watch, .start_timer = start_timer, .stop_timer = stop_timer};

/* The dispatcher looks for the loop after create(), so it must exist by then. */
static const void *get_loop(struct plugin_extensions *extensions)
{
    if (!extensions->loop && extensions->spawn && plugin_thread == CHRONOS_THREAD_SETUP)
        extensions->loop = plugin_loop_new(extensions->clock);
    return extensions->loop ? &loop_table : NULL;
}

/* -- spawn --------------------------------------------------------------------------------------------------------- */

static int32_t start_program(const struct chronos_host *host, const struct chronos_spawn_program *program,
                             struct chronos_spawn_child *out, struct chronos_error *err)
{
    return plugin_spawn_start(extensions_of(host)->spawn, program, out, err);
}

static int32_t signal_program(const struct chronos_host *host, int32_t pid, int32_t number)
{
    return plugin_spawn_signal(extensions_of(host)->spawn, pid, number);
}

static int32_t end_program(const struct chronos_host *host, int32_t pid, struct chronos_spawn_result *out)
{
    return plugin_spawn_end(extensions_of(host)->spawn, pid, out);
}

static const struct chronos_spawn spawn_table = {
    .struct_size = sizeof spawn_table, .start = start_program, .signal = signal_program, .end = end_program};

/* -- all ----------------------------------------------------------------------------------------------------------- */

enum status plugin_extensions_init(struct plugin_extensions *extensions, int32_t kind, const struct clock *clock,
                                   struct error *err)
{
    *extensions = (struct plugin_extensions){.clock = clock};
    if (kind != CHRONOS_KIND_EXECUTOR)
        return STATUS_OK;
    extensions->spawn = plugin_spawn_new();
    return extensions->spawn ? STATUS_OK : error_no_memory(err);
}

void plugin_extensions_deinit(struct plugin_extensions *extensions)
{
    plugin_loop_free(extensions->loop);
    plugin_spawn_free(extensions->spawn);
    *extensions = (struct plugin_extensions){.loop = NULL};
}

const void *plugin_extensions_get(struct plugin_extensions *extensions, const char *id)
{
    if (strcmp(id, CHRONOS_THREAD_CHECK) == 0)
        return &thread_check;
    if (strcmp(id, CHRONOS_LOOP) == 0)
        return get_loop(extensions);
    if (strcmp(id, CHRONOS_SPAWN) == 0)
        return extensions->spawn ? &spawn_table : NULL;
    return NULL;
}
