#include "node/daemon/key_watch.h"

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/daemon/warnings.h"

enum { LOOK_MS = 1000 };

/* Pool thread. Waits until the files are at rest: a writer may be in the middle of one, or between certificate and
 * key. */
static void look_at(const struct config *config, enum key_files_kind kind, struct watched_files *watched)
{
    const uint64_t before = watched->seen;
    watched->seen = key_files_stamp(config, kind);
    watched->is_read = false;
    if (watched->seen == watched->known || watched->seen != before)
        return;
    key_files_read(config, kind, &watched->read);
    tls_thread_deinit();
    watched->seen = key_files_stamp(config, kind);
    watched->is_read = watched->seen == before;
}

static void look(uv_work_t *work)
{
    struct key_watch *watch = work->data;
    for (enum key_files_kind kind = 0; kind < KEY_FILES_KINDS; kind++)
        look_at(watch->config, kind, &watch->kinds[kind]);
}

/* After a failure that can pass without a change of the files, such as a lack of descriptors, each look tries again. */
static void settle(struct watched_files *watched, uint64_t stamp, enum status status)
{
    watched->settled = status == STATUS_IO || status == STATUS_NO_MEMORY ? 0 : stamp;
    watched->warned = status == STATUS_OK ? 0 : stamp;
}

static void conclude(struct node *node, enum key_files_kind kind, struct watched_files *watched)
{
    if (watched->read.status == STATUS_OK) {
        key_files_use(node, kind, &watched->read);
        if (kind == KEY_FILES_LINK_TLS || kind == KEY_FILES_HTTP_TLS)
            warn_of_new_certificates(node);
    } else if (watched->warned != watched->seen) {
        LOG_WARN(key_files_failure(kind), LOG_ERROR_FIELD(&watched->read.err));
    }
    settle(watched, watched->seen, watched->read.status);
}

static void on_timer(uv_timer_t *timer);

static void on_looked(uv_work_t *work, int status)
{
    struct key_watch *watch = work->data;
    (void)status; /* nobody cancels it */
    for (enum key_files_kind kind = 0; kind < KEY_FILES_KINDS; kind++) {
        struct watched_files *watched = &watch->kinds[kind];
        if (watched->is_read && !watch->is_outdated && !watch->node->stopping)
            conclude(watch->node, kind, watched);
        key_files_deinit(&watched->read);
    }
    if (!watch->node->stopping)
        timer_start(&watch->timer, on_timer, LOOK_MS, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct key_watch *watch = timer->data;
    watch->is_outdated = false;
    for (enum key_files_kind kind = 0; kind < KEY_FILES_KINDS; kind++)
        watch->kinds[kind].known = watch->kinds[kind].settled;
    (void)uv_queue_work(timer->loop, &watch->look, look, on_looked); /* fails only without a callback */
}

void key_watch_init(struct key_watch *watch, struct node *node)
{
    *watch = (struct key_watch){.node = node, .config = node->config, .look.data = watch};
    for (enum key_files_kind kind = 0; kind < KEY_FILES_KINDS; kind++)
        watch->kinds[kind].settled = key_files_stamp(watch->config, kind);
}

bool key_watch_start(struct key_watch *watch)
{
    bool has_files = false;
    for (enum key_files_kind kind = 0; kind < KEY_FILES_KINDS; kind++)
        has_files |= watch->kinds[kind].settled != 0;
    if (!has_files)
        return true;
    if (uv_timer_init(&watch->node->loop, &watch->timer) != 0)
        return false;
    watch->timer.data = watch;
    timer_start(&watch->timer, on_timer, LOOK_MS, 0);
    return true;
}

void key_watch_reload(struct key_watch *watch)
{
    watch->is_outdated = true;
    for (enum key_files_kind kind = 0; kind < KEY_FILES_KINDS && !watch->node->stopping; kind++) {
        struct key_files read;
        const uint64_t stamp = key_files_stamp(watch->config, kind);
        if (stamp == 0)
            continue;
        key_files_read(watch->config, kind, &read);
        if (read.status == STATUS_OK)
            key_files_use(watch->node, kind, &read);
        else
            LOG_ERROR(key_files_failure(kind), LOG_ERROR_FIELD(&read.err));
        settle(&watch->kinds[kind], stamp, read.status);
        key_files_deinit(&read);
    }
    warn_of_new_certificates(watch->node);
}

void key_watch_close(struct key_watch *watch)
{
    if (watch->timer.data != NULL && !uv_is_closing((uv_handle_t *)&watch->timer))
        uv_close((uv_handle_t *)&watch->timer, NULL);
}
