#include "node/daemon/condition/downtime.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/cleanup.h"

enum { SAVE_EVERY_MS = 30 * 1000, OUTAGE_MIN_MS = 2 * SAVE_EVERY_MS };

/* --- the file --- */

void downtime_open(struct downtime *downtime, const char *data_dir)
{
    const int size = snprintf(downtime->path, sizeof downtime->path, "%s/alive", data_dir);
    if (size >= (int)sizeof downtime->path)
        downtime->path[0] = '\0';

    struct stat file;
    if (stat(downtime->path, &file) == 0)
        downtime->up_ms = (int64_t)file.st_mtime * 1000;
}

/* A file with an old time would make an outage look longer than it was. */
static void save(const char *path, int64_t at_ms)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        (void)unlink(path);
        return;
    }

    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = (time_t)(at_ms / 1000)}};
    if (futimens(fd, times) != 0)
        (void)unlink(path);
    (void)close(fd);
}

static void on_work(uv_work_t *work)
{
    const struct downtime *downtime = work->data;
    save(downtime->path, downtime->saved_ms);
}

static void on_saved(uv_work_t *work, int status)
{
    struct downtime *downtime = work->data;
    (void)status; /* Nothing cancels the work. */
    downtime->is_saving = false;
}

void downtime_look(struct downtime *downtime, uv_loop_t *loop, bool is_up, int64_t now_ms)
{
    downtime->is_up = is_up;
    if (!is_up)
        return;
    downtime->up_ms = now_ms;

    const bool is_fresh = now_ms >= downtime->saved_ms && now_ms - downtime->saved_ms < SAVE_EVERY_MS;
    if (is_fresh || downtime->is_saving)
        return;
    downtime->saved_ms = now_ms;
    downtime->work.data = downtime;
    downtime->is_saving = uv_queue_work(loop, &downtime->work, on_work, on_saved) == 0;
}

void downtime_close(struct downtime *downtime, int64_t now_ms)
{
    if (downtime->is_up)
        save(downtime->path, now_ms);
    downtime->is_up = false;
}

/* --- the leader --- */

/* A node that was away alone has an old time, too. But it wins no election before it has followed another leader. */
void downtime_lead(struct downtime *downtime, const struct cluster *cluster)
{
    const int64_t now_ms = cluster_wall_ms(cluster), followed_ago_ms = cluster_followed_ms(cluster);
    int64_t from_ms = downtime->up_ms;
    if (followed_ago_ms >= 0 && now_ms - followed_ago_ms > from_ms)
        from_ms = now_ms - followed_ago_ms;

    if (from_ms > 0 && now_ms - from_ms >= OUTAGE_MIN_MS)
        downtime->unreported = (struct cluster_outage){from_ms, now_ms};
    downtime->is_up = true;
    downtime->up_ms = now_ms;
}

static void on_reported(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome; /* A second proposal could count the outage twice. */
}

void downtime_report(struct downtime *downtime, struct cluster *cluster)
{
    if (downtime->unreported.to_ms == 0)
        return;

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    outage_encode(&downtime->unreported, &command);
    if (command.failed)
        return;

    struct error ignored; /* The next turn tries again. */
    const struct waiter waiter = {on_reported, downtime, 0};
    if (cluster_propose(cluster, PROPOSE_DECISION, buffer_bytes(&command), waiter, &ignored) == STATUS_OK)
        downtime->unreported.to_ms = 0;
}
