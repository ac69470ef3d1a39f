#include "replication/applier/state_mark.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/base/id.h"
#include "replication/log/entry.h"

enum { LOG_TEXT_SIZE = 21, LOG_LINE_SIZE = LOG_TEXT_SIZE + 1, BOOT_SIZE = 100, TEXT_SIZE = 256 };

static const char name[] = "state-in-use", damaged[] = "damaged\n";
const char *state_mark_boot_file = "/proc/sys/kernel/random/boot_id";

static void describe_log(uint64_t node, char out[LOG_LINE_SIZE])
{
    (void)snprintf(out, LOG_LINE_SIZE, "log %016" PRIx64 "\n", node); /* always fits */
}

/* The log, and what keeps unsynced pages: this boot of the kernel, and the file system, which has one device number on
 * all its mounts. If /proc hides the boot, nothing does: the text is another one each time. */
static void describe(const char *data_dir, uint64_t node, char out[TEXT_SIZE])
{
    char log[LOG_LINE_SIZE], boot[BOOT_SIZE];
    struct stat about = {.st_dev = 0};
    struct buffer found;
    struct error err;
    uint64_t unique;
    describe_log(node, log);
    buffer_init(&found, BOOT_SIZE - 1);
    if (file_read(state_mark_boot_file, &found, &err) == STATUS_OK && found.size > 0) {
        (void)snprintf(boot, sizeof boot, "%.*s", (int)strcspn(found.data, "\n"), found.data);
    } else {
        random_bytes_secure(&unique, sizeof unique);
        (void)snprintf(boot, sizeof boot, "unknown %016" PRIx64, unique);
    }
    buffer_deinit(&found);
    (void)stat(data_dir, &about); /* the caller writes there, and reports an error */
    (void)snprintf(out, TEXT_SIZE, "%sboot %s\ndevice %u:%u\n", log, boot, major(about.st_dev), minor(about.st_dev));
}

static bool is_of_another_log(const struct buffer *mark, uint64_t node)
{
    char log[LOG_LINE_SIZE];
    describe_log(node, log);
    return mark->size >= strlen(log) && memcmp(mark->data, "log ", 4) == 0 && memcmp(mark->data, log, strlen(log)) != 0;
}

static bool is_text(const char *path, const char *text)
{
    struct buffer found;
    struct error err;
    buffer_init(&found, 2 * TEXT_SIZE);
    const bool is_same = file_read(path, &found, &err) == STATUS_OK && found.size == strlen(text) &&
                         memcmp(found.data, text, found.size) == 0;
    buffer_deinit(&found);
    return is_same;
}

static bool is_damaged(const struct buffer *mark)
{
    return mark->size >= LOG_TEXT_SIZE + sizeof damaged - 1 &&
           memcmp(mark->data + LOG_TEXT_SIZE, damaged, sizeof damaged - 1) == 0;
}

enum status state_mark_look(const char *data_dir, uint64_t node, const char **ret_lost, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE], now[TEXT_SIZE];
    struct buffer found;
    *ret_lost = NULL;
    buffer_init(&found, 2 * TEXT_SIZE);
    enum status status = path_join(path, sizeof path, data_dir, name, err);
    if (status == STATUS_OK)
        status = file_read(path, &found, err);
    if (status == STATUS_OK && is_of_another_log(&found, node)) {
        status = error_set(err, STATUS_CONFLICT,
                           "the state in %s was in use with another log than the one that is there: is the disk of "
                           "storage.log_dir mounted? If its log is lost: " LOG_MEND,
                           data_dir);
    } else if (status == STATUS_OK) {
        describe(data_dir, node, now);
        if (is_damaged(&found))
            *ret_lost = "it is damaged";
        else if (!is_text(path, now))
            *ret_lost = "the system stopped, or the disk changed, while the node ran";
    }
    buffer_deinit(&found);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

uint64_t state_mark_node(const char *data_dir)
{
    char path[DATA_DIR_PATH_SIZE];
    struct buffer found;
    struct error err;
    uint64_t node = 0;
    buffer_init(&found, 2 * TEXT_SIZE);
    if (path_join(path, sizeof path, data_dir, name, &err) != STATUS_OK || file_read(path, &found, &err) != STATUS_OK ||
        found.size == 0 || sscanf(found.data, "log %" SCNx64, &node) != 1)
        node = 0;
    buffer_deinit(&found);
    return node;
}

bool state_mark_is_there(const char *data_dir)
{
    char path[DATA_DIR_PATH_SIZE];
    struct error err;
    return path_join(path, sizeof path, data_dir, name, &err) != STATUS_OK || access(path, F_OK) == 0;
}

/* After a crash on a full disk, the file is there and could not be written again. */
enum status state_mark_set(const char *data_dir, uint64_t node, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE], text[TEXT_SIZE];
    enum status status = path_join(path, sizeof path, data_dir, name, err);
    describe(data_dir, node, text);
    if (status != STATUS_OK)
        return status;
    return is_text(path, text) ? directory_sync(data_dir, err) : file_write_atomic(path, text, strlen(text), 0600, err);
}

void state_mark_clear(const char *data_dir)
{
    char path[DATA_DIR_PATH_SIZE];
    struct error err;
    if (path_join(path, sizeof path, data_dir, name, &err) == STATUS_OK)
        (void)unlink(path); /* if it stays, the next start may rebuild the state for nothing */
}

/* The process ends after this, perhaps in a handler of a signal, and others may hold the locks of malloc. It replaces
 * the line after the log, so that the file does not grow with each start. */
void state_mark_damaged(const char *data_dir)
{
    char path[DATA_DIR_PATH_SIZE];
    struct error err;
    if (path_join(path, sizeof path, data_dir, name, &err) != STATUS_OK)
        return;
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return;
    (void)!pwrite(fd, damaged, sizeof damaged - 1,
                  LOG_TEXT_SIZE); /* without it, the next start finds the damage again */
    (void)close(fd);
}
