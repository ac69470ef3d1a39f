#include "node/daemon/turn_watch.h"

static void on_check(uv_check_t *check)
{
    (void)check;
    turn_end();
}

void turn_watch_start(struct turn_watch *watch, uv_loop_t *loop)
{
    (void)uv_check_init(loop, &watch->check);      /* always 0 */
    (void)uv_check_start(&watch->check, on_check); /* fails only without a callback */
    uv_unref((uv_handle_t *)&watch->check);
    turn_start(&turn_clock_system, &watch->stats);
}

void turn_watch_close(struct turn_watch *watch)
{
    turn_stop();
    if (watch->check.loop != NULL && !uv_is_closing((uv_handle_t *)&watch->check))
        uv_close((uv_handle_t *)&watch->check, NULL);
}
