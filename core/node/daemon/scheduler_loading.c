#include "node/daemon/scheduler_loading.h"

static void *load(void *arg)
{
    struct scheduler_loading *loading = arg;
    struct state_view view;
    loading->status = state_view_begin(loading->state, &view, &loading->err);
    if (loading->status != STATUS_OK)
        return NULL;
    loading->status = scheduler_load(loading->scheduler, &view, &loading->err);
    state_view_end(&view);
    return NULL;
}

void scheduler_loading_start(struct scheduler_loading *loading, struct scheduler *scheduler, const struct state *state)
{
    *loading = (struct scheduler_loading){.scheduler = scheduler, .state = state};
    loading->is_running = pthread_create(&loading->thread, NULL, load, loading) == 0;
    if (!loading->is_running)
        (void)load(loading); /* it returns nothing */
}

enum status scheduler_loading_wait(struct scheduler_loading *loading, struct error *err)
{
    if (loading->is_running)
        (void)pthread_join(loading->thread, NULL); /* cannot fail: it was started and is joined once */
    loading->is_running = false;
    if (loading->status != STATUS_OK)
        *err = loading->err;
    return loading->status;
}
