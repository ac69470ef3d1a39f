#include "agent/cron/inventory.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "agent/autonomous/copies_internal.h"
#include "agent/child.h"
#include "agent/cron/adoptions.h"
#include "agent/image.h"
#include "agent/keeper.h"
#include "agent/sockets.h"
#include "lib/base/fd.h"
#include "lib/base/system_clock.h"

enum {
    READ_EVERY_MS = 60 * 60 * 1000, /* the stamp does not cover users from the network, or the database of rpm */
    SCAN_MS = 5 * 60 * 1000,
    PIECE_SIZE = 64 << 10,
};

/* What the child writes; the inventory follows it. */
struct answer {
    uint64_t stamp, size;
    uint8_t digest[PROTOCOL_DIGEST_SIZE];
    uint64_t has_read; /* 0: the stamp is the old one */
};

void inventory_init(struct inventory *inventory)
{
    *inventory = (struct inventory){.pipe = -1};
    buffer_init(&inventory->bytes, sizeof(struct answer) + CRON_INVENTORY_SIZE_MAX + PIECE_SIZE);
    buffer_init(&inventory->incoming, inventory->bytes.limit);
}

/* Does not wait: a process that reads a dead disk cannot end. The keeper's loop reaps it. */
static void stop_child(struct inventory *inventory)
{
    if (inventory->child != 0)
        (void)kill(inventory->child, SIGKILL);
    fd_close(&inventory->pipe);
    buffer_deinit(&inventory->incoming);
    buffer_init(&inventory->incoming, inventory->bytes.limit);
}

void inventory_deinit(struct inventory *inventory)
{
    stop_child(inventory);
    buffer_deinit(&inventory->bytes);
}

void inventory_refresh(struct inventory *inventory)
{
    inventory->look_ms = inventory->read_ms = 0;
}

void inventory_reaped(struct inventory *inventory, pid_t pid)
{
    if (pid == inventory->child)
        inventory->child = 0;
}

void inventory_key(const struct keeper *keeper, uint8_t out[CRON_KEY_SIZE])
{
    _Static_assert((int)CRON_KEY_SIZE == (int)PROTOCOL_DIGEST_SIZE, "the key is a digest");
    uint8_t text[16 + PROTOCOL_KEY_SIZE] = "crontab digests";
    memcpy(text + 16, keeper->identity.seed, PROTOCOL_KEY_SIZE);
    protocol_digest(text, sizeof text, out);
    explicit_bzero(text, sizeof text);
}

/* --- the child --- */

static bool allows_user(const void *arg, const char *user)
{
    const struct settings *settings = arg;
    uid_t uid = 0;
    return allowed_has(&settings->users, user) ||
           (settings_allow_user(settings, user) &&
            cron_system_has_user(&(struct cron_system){.root = settings->cron_root}, user, &uid) && uid != 0);
}

static bool has_too_many_twins(struct bytes lines)
{
    static struct id seen[PROTOCOL_LINES_MAX];
    struct reader reader = reader_of(lines.data, lines.size);
    struct surveyed_line line;
    for (uint32_t count = 0; count < PROTOCOL_LINES_MAX && survey_next(&reader, &line); count++) {
        uint32_t twins = 1;
        for (uint32_t i = 0; i < count; i++)
            twins += id_compare(&seen[i], &line.id) == 0;
        if (twins > LINE_TWINS_MAX)
            return true;
        seen[count] = line.id;
    }
    return false;
}

/* Why `replace-cron` would leave the lines to cron; NULL: it would not. */
static const char *find_refusal(const struct keeper *keeper)
{
    static struct survey survey;
    const struct survey_order order = {keeper->settings.cron_root, keeper->takeover.program, keeper->paths->plugins,
                                       buffer_bytes(&keeper->takeover.errands.lines)};
    if (order.root[0] == '\0' && geteuid() != 0)
        return "the agent does not run as root";
    if (order.root[0] != '\0' && keeper->settings.is_cron_stopped)
        return "cron is stopped";

    const int64_t free_bytes = disk_free_bytes(keeper->paths->data);
    if (free_bytes >= 0 && free_bytes < TAKEOVER_FREE_BYTES_MIN)
        return "the disk of the agent is full";

    struct buffer lines = {.limit = SURVEY_SIZE_MAX};
    const bool is_whole = survey_make(&order, &survey, &lines);
    const bool has_many_twins = lines.size > 0 && has_too_many_twins(buffer_bytes(&lines));
    buffer_erase(&lines);
    if (has_many_twins)
        return "the crontabs have too many equal lines";
    if (!is_whole)
        return "the crontabs are too large";
    return survey.cause.word[0] != '\0' ? survey.cause.text : NULL;
}

static bool look(const struct keeper *keeper, bool must_read)
{
    const struct settings *settings = &keeper->settings;
    struct cron_scan_options options = {.root = settings->cron_root,
                                        .allows_adoption = settings->allows_adopt,
                                        .replaces_cron = keeper->takeover.is_wanted,
                                        .is_cron_stopped = settings->is_cron_stopped,
                                        .has_old_masks = adoptions_has_old_masks,
                                        .jobs = keeper->adoptions,
                                        .allows_user = allows_user,
                                        .arg = settings};
    struct answer answer = {.stamp = cron_scan_stamp(options.root)};
    struct buffer bytes;
    buffer_init(&bytes, CRON_INVENTORY_SIZE_MAX);
    inventory_key(keeper, options.key);
    answer.has_read = must_read || answer.stamp != keeper->inventory.stamp;
    if (answer.has_read)
        options.refusal = find_refusal(keeper);
    if (answer.has_read && cron_scan(&options, &bytes) != STATUS_OK)
        return false;
    answer.size = bytes.size;
    if (bytes.size > 0)
        protocol_digest(bytes.data, bytes.size, answer.digest);
    return fd_write_all(CHILD_ANSWER_FD, (struct bytes){&answer, sizeof answer}) &&
           fd_write_all(CHILD_ANSWER_FD, (struct bytes){bytes.data, bytes.size});
}

/* --- the keeper --- */

static void give_up(struct inventory *inventory, const char *cause)
{
    LOG_WARN("cannot read the inventory; trying again", LOG_STRING("cause", cause));
    inventory->read_ms = 0;
    stop_child(inventory);
}

static void start_child(struct keeper *keeper, int64_t now_ms)
{
    struct inventory *inventory = &keeper->inventory;
    const bool must_read = now_ms >= inventory->read_ms;
    const pid_t pid = child_start(&inventory->pipe);
    if (pid == 0) {
        (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + 5);
        _exit(look(keeper, must_read) ? 0 : 1);
    }
    inventory->child = pid > 0 ? pid : 0;
    inventory->deadline_ms = now_ms + SCAN_MS;
    if (must_read)
        inventory->read_ms = now_ms + READ_EVERY_MS;
    if (pid < 0)
        give_up(inventory, strerror(errno));
}

/* Takes the bytes of `incoming`. */
static void replace(struct inventory *inventory, const uint8_t digest[PROTOCOL_DIGEST_SIZE])
{
    const struct buffer old = inventory->bytes;
    inventory->bytes = inventory->incoming;
    inventory->incoming = old;
    inventory->is_told &= memcmp(inventory->digest, digest, PROTOCOL_DIGEST_SIZE) == 0;
    memcpy(inventory->digest, digest, PROTOCOL_DIGEST_SIZE);
    inventory->is_known = true;
}

static void take_answer(struct inventory *inventory)
{
    struct answer answer = {.size = UINT64_MAX};
    if (inventory->incoming.size >= sizeof answer) {
        memcpy(&answer, inventory->incoming.data, sizeof answer);
        buffer_consume(&inventory->incoming, sizeof answer);
    }
    if (answer.size != inventory->incoming.size) {
        give_up(inventory, "its process ended early");
        return;
    }
    inventory->stamp = answer.stamp;
    if (answer.has_read)
        replace(inventory, answer.digest);
    stop_child(inventory);
}

struct pollfd inventory_pollfd(const struct inventory *inventory)
{
    return (struct pollfd){.fd = inventory->pipe, .events = POLLIN};
}

void inventory_handle(struct keeper *keeper)
{
    struct inventory *inventory = &keeper->inventory;
    char piece[PIECE_SIZE];
    const ssize_t size = read(inventory->pipe, piece, sizeof piece);
    if (size == 0)
        take_answer(inventory);
    else if (size > 0)
        buffer_append(&inventory->incoming, piece, (size_t)size);
}

static void start_look(struct keeper *keeper, int64_t now_ms)
{
    struct inventory *inventory = &keeper->inventory;
    inventory->look_ms = now_ms + INVENTORY_LOOK_MS;
    if (image_is_outdated())
        return; /* The keeper restarts soon. */
    if (keeper->settings.has_inventory) {
        start_child(keeper, now_ms);
        return;
    }
    replace(inventory, (const uint8_t[PROTOCOL_DIGEST_SIZE]){0});
    stop_child(inventory);
    inventory->look_ms = INT64_MAX;
}

/* --- the link --- */

static struct protocol_piece whole(const struct inventory *inventory)
{
    struct protocol_piece piece = {.size = (uint32_t)inventory->bytes.size};
    memcpy(piece.digest, inventory->digest, sizeof piece.digest);
    return piece;
}

void inventory_relink(struct inventory *inventory)
{
    inventory->is_told = false;
}

void inventory_answer(struct keeper *keeper, const struct protocol_piece *asked)
{
    struct protocol_piece piece = whole(&keeper->inventory);
    piece.offset = asked->offset < piece.size ? asked->offset : 0;
    const size_t rest = piece.size - piece.offset;
    if (rest > 0)
        piece.data = (struct bytes){keeper->inventory.bytes.data + piece.offset,
                                    rest < PROTOCOL_PIECE_MAX ? rest : PROTOCOL_PIECE_MAX};
    uplink_send(&keeper->connection.uplink, PROTOCOL_PIECE, &piece);
}

static void tell(struct keeper *keeper)
{
    struct inventory *inventory = &keeper->inventory;
    if (!inventory->is_known || inventory->is_told || keeper->connection.stage != CONNECTION_UP)
        return;
    const struct protocol_piece piece = whole(inventory);
    uplink_send(&keeper->connection.uplink, PROTOCOL_INVENTORY, &piece);
    inventory->is_told = true;
}

int64_t inventory_work(struct keeper *keeper)
{
    struct inventory *inventory = &keeper->inventory;
    const int64_t now_ms = clock_boot_ms();
    if (inventory->pipe >= 0 && now_ms >= inventory->deadline_ms)
        give_up(inventory, "a disk or the user database does not answer");
    if (inventory->pipe < 0 && inventory->child == 0 && now_ms >= inventory->look_ms)
        start_look(keeper, now_ms);
    tell(keeper);
    if (inventory->pipe >= 0)
        return inventory->deadline_ms;
    return inventory->child != 0 ? INT64_MAX : inventory->look_ms; /* the child's end wakes the loop */
}
