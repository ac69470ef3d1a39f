#include "agent/unit/executor.h"

#include <chronos/plugin_error.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include "agent/text.h"
#include "agent/unit/run.h"
#include "lib/base/system_clock.h"

static void *work(void *order)
{
    unit_run(order);
    return NULL;
}

static int32_t start_unit(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    struct unit_order *order = self;
    pthread_t thread;
    if (run->n_params != 1) /* the host has checked the config */
        return plugin_error(err, CHRONOS_INVALID, 0, "unit: is required");
    order->token = run->run_token;
    TEXT_COPY(order->unit, run->params[0].value.data);
    order->wakeup = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    const int cause = order->wakeup < 0 ? errno : pthread_create(&thread, NULL, work, order);
    if (cause != 0)
        return plugin_error_retryable(err, CHRONOS_BUSY, cause, "no descriptor or thread is left for the run");
    (void)pthread_detach(thread);
    return CHRONOS_OK;
}

/* The supervisor repeats it only with an earlier end. */
static void cancel_unit(void *self, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    struct unit_order *order = self;
    (void)token, (void)reason;
    atomic_store(&order->kill_ms, clock_boot_ms() + (int64_t)grace_ms);
    (void)eventfd_write(order->wakeup, 1); /* fails only if no run has started */
}

static int32_t create_order(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct unit_order *order = calloc(1, sizeof *order);
    if (order == NULL)
        return plugin_error(err, CHRONOS_NOMEM, 0, "out of memory");
    order->host = host;
    order->wakeup = -1;
    *self = order;
    return CHRONOS_OK;
}

/* The thread of a run that was given up may still use the order, and the process ends next. */
static void leave_order(void *self)
{
    (void)self;
}

enum status unit_executor_new(const struct plugin_component **ret, struct error *err)
{
    struct plugin_component *component;
    if (unit_component_new(&component, err) != STATUS_OK)
        return err->code;
    component->create = create_order;
    component->destroy = leave_order;
    component->ops.executor = (struct chronos_executor_ops){
        .struct_size = sizeof(struct chronos_executor_ops), .start = start_unit, .cancel = cancel_unit};
    *ret = component;
    return STATUS_OK;
}
