/* The folder `copies`: a file for each job, and the file `records`, whose places are written before they are needed. A
 * place has two halves. A write goes to the half that is not the durable one, so a power cut leaves one whole. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/autonomous/copies_internal.h"
#include "agent/sockets.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"

enum { PLACE_SIZE = 2 * RECORD_SIZE, JOB_HEADER_SIZE = 12, PATH_SIZE = AGENT_PATH_SIZE + 512 };

static_assert((int)PROTOCOL_LINES_MAX <= (int)PROTOCOL_COPIES_MAX, "each line has a place");

static const char *path_of(const struct copies *copies, const char *name, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "%s/%s", copies->folder, name);
    return out;
}

static const char *job_path(const struct copies *copies, const struct copy *copy, char out[PATH_SIZE])
{
    char name[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &copy->kept.id, name);
    return path_of(copies, name, out);
}

static enum status open_files(struct copies *copies, struct error *err)
{
    char path[PATH_SIZE];
    if (copies->records >= 0)
        return STATUS_OK;
    fd_close(&copies->details);
    fd_close(&copies->slots);
    if (directory_make(path_of(copies, "output", path), 0700, err) != STATUS_OK)
        return err->code;
    if ((copies->details = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0 ||
        (copies->slots = open(copies->host.runs_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0 ||
        (copies->records = open(path_of(copies, "records", path), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0)
        return error_set_errno(err, STATUS_IO, errno, "open the files in %s", copies->folder);
    file_disable_copy_on_write(copies->records);
    return directory_sync(copies->host.data_dir, err);
}

/* --- records --- */

static off_t offset_of(uint32_t index, uint64_t sequence)
{
    return (off_t)index * PLACE_SIZE + (off_t)(sequence % 2) * RECORD_SIZE;
}

/* Writes real blocks: filling those of fallocate() can need space for metadata. */
static bool clear_place(const struct copies *copies, uint32_t index)
{
    void *zeros = calloc(1, PLACE_SIZE);
    errno = ENOSPC; /* of a short write */
    const bool is_written =
        zeros != NULL && pwrite(copies->records, zeros, PLACE_SIZE, offset_of(index, 0)) == PLACE_SIZE;
    free(zeros);
    return is_written;
}

enum status copy_store_reserve(struct copies *copies, struct copy *copy, struct error *err)
{
    bool is_used[PROTOCOL_COPIES_MAX + 1] = {false};
    uint32_t index = 0;
    if (copy->index != UINT32_MAX)
        return STATUS_OK;
    if (open_files(copies, err) != STATUS_OK)
        return err->code;
    for (uint32_t i = 0; i < copies->count; i++)
        if (copies->items[i]->index < PROTOCOL_COPIES_MAX)
            is_used[copies->items[i]->index] = true;
    while (is_used[index])
        index++;
    if (!clear_place(copies, index))
        return error_set_errno(err, STATUS_IO, errno, "write %s/records", copies->folder);
    copy->index = index;
    return STATUS_OK;
}

void copy_store_erase(struct copies *copies, const struct copy *copy)
{
    static const char zeros[8];
    for (uint64_t sequence = copy->sequence + 1; sequence <= copy->sequence + 2; sequence++) /* the durable one last */
        if (pwrite(copies->records, zeros, sizeof zeros, offset_of(copy->index, sequence)) < 0)
            return; /* the next link lists the copy again */
    copies->needs_sync = true;
}

bool copy_store_write(struct copies *copies, struct copy *copy)
{
    struct buffer record;
    buffer_init(&record, RECORD_SIZE);
    copy->seen_ms = copies->seen_ms;
    record_encode(copy, copy->sequence + 1, &record);
    const bool is_written =
        !record.failed && pwrite(copies->records, record.data, record.size,
                                 offset_of(copy->index, copy->sequence + 1)) == (ssize_t)record.size;
    buffer_deinit(&record);
    copy->is_written = true;
    copy->is_dirty = !is_written;
    return is_written;
}

void copy_store_remove_job(struct copies *copies, struct copy *copy)
{
    char path[PATH_SIZE];
    struct error ignored; /* the next start or order deletes the file again */
    (void)unlink(job_path(copies, copy, path));
    copy->has_file = directory_sync(copies->folder, &ignored) != STATUS_OK;
}

static void note_sync(struct copies *copies, struct copy *copy, bool is_synced)
{
    copy->is_dirty |= copy->is_written && !is_synced; /* the kernel may have dropped the pages */
    if (!is_synced)
        return;
    copy->sequence += copy->is_written;
    copy->is_written = false;
    if (copy->kept.stage == KEPT_DROPPED && copy->has_file)
        copy_store_remove_job(copies, copy);
}

bool copy_store_sync(struct copies *copies)
{
    struct error err;
    bool is_synced = true;
    for (uint32_t i = 0; i < copies->count && is_synced; i++)
        is_synced = !copies->items[i]->is_dirty || copy_store_write(copies, copies->items[i]);
    is_synced = is_synced && fdatasync(copies->records) == 0;
    if (!is_synced && !copies->has_sync_failed) {
        (void)error_set_errno(&err, STATUS_IO, errno, "write %s/records", copies->folder);
        LOG_ERROR("no autonomous run starts until its record can be written", LOG_ERROR_FIELD(&err));
    }
    for (uint32_t i = 0; i < copies->count; i++)
        note_sync(copies, copies->items[i], is_synced);
    copies->has_sync_failed = !is_synced;
    copies->flush_boot_ms = 0;
    return is_synced;
}

/* --- jobs --- */

enum status copy_store_put_job(struct copies *copies, struct copy *copy, uint64_t stamp, struct bytes encoded,
                               struct error *err)
{
    char path[PATH_SIZE];
    struct buffer file;
    buffer_init(&file, JOB_HEADER_SIZE + JOB_COPY_MAX);
    buffer_expect(&file, JOB_HEADER_SIZE + encoded.size);
    put_u32(&file, 0);
    put_u64(&file, stamp);
    buffer_append(&file, encoded.data, encoded.size);
    if (!file.failed)
        store_le32(file.data, crc32c(0, file.data + 4, file.size - 4));
    const enum status status = file.failed
                                   ? error_set(err, file.failed, "out of memory")
                                   : file_write_atomic(job_path(copies, copy, path), file.data, file.size, 0600, err);
    buffer_erase(&file);
    copy->has_file |= status == STATUS_OK;
    return status;
}

static enum status load_job(struct copies *copies, struct copy *copy, struct error *err)
{
    char path[PATH_SIZE];
    struct buffer file;
    buffer_init(&file, JOB_HEADER_SIZE + JOB_COPY_MAX);
    enum status status = file_read(job_path(copies, copy, path), &file, err);
    copy->has_file = status != STATUS_NOT_FOUND;
    if (status == STATUS_OK &&
        (file.size < JOB_HEADER_SIZE || load_le32(file.data) != crc32c(0, file.data + 4, file.size - 4)))
        status = error_set(err, STATUS_INVALID, "%s is damaged", path);
    if (status == STATUS_OK)
        status = copy_set_job(copy, load_le64(file.data + 4),
                              (struct bytes){file.data + JOB_HEADER_SIZE, file.size - JOB_HEADER_SIZE}, err);
    buffer_erase(&file);
    return status;
}

/* --- the start --- */

static enum status load_record(struct copies *copies, uint32_t index, const char *place, struct error *err)
{
    const struct bytes halves[2] = {{place, RECORD_SIZE}, {place + RECORD_SIZE, RECORD_SIZE}};
    struct copy *copy = copy_new(&(struct id){{0}});
    if (copy == NULL)
        return error_no_memory(err);
    enum status status = record_decode(halves[record_sequence(halves[1]) > record_sequence(halves[0])], copy, err);
    if (status == STATUS_OK && copies_find(copies, &copy->kept.id) != NULL)
        status = STATUS_INVALID;
    if (status == STATUS_OK && !copies_insert(copies, copy))
        status = error_no_memory(err);
    if (status != STATUS_OK) {
        copy_free(copy);
        return status == STATUS_INVALID ? STATUS_OK : status; /* the place is free */
    }
    copy->index = index;
    if (copies->has_lines)
        return STATUS_OK;
    copy->has_file = true;
    if (copy->kept.stage == KEPT_DROPPED) {
        note_sync(copies, copy, true);
    } else if (load_job(copies, copy, err) != STATUS_OK) {
        LOG_ERROR("an autonomous job cannot run until a node sends it again", LOG_ERROR_FIELD(err));
        copy_set_text(&copy->problem, err->message);
    }
    return STATUS_OK;
}

static enum status load_records(struct copies *copies, struct error *err)
{
    char *place = malloc(PLACE_SIZE);
    enum status status = place == NULL ? error_no_memory(err) : STATUS_OK;
    (void)fdatasync(copies->records); /* the newer half of each place must be the durable one */
    for (uint32_t index = 0; status == STATUS_OK && index < PROTOCOL_COPIES_MAX; index++) {
        const ssize_t size = pread(copies->records, place, PLACE_SIZE, offset_of(index, 0));
        if (size == 0)
            break;
        if (size == PLACE_SIZE)
            status = load_record(copies, index, place, err);
    }
    free(place);
    return status;
}

/* A job without a record may have run until now. */
static void load_stray(struct copies *copies, const struct id *job)
{
    struct copy *copy = copy_new(job);
    struct error err;
    if (copy == NULL)
        return;
    if (copies->count >= PROTOCOL_COPIES_MAX || load_job(copies, copy, &err) != STATUS_OK ||
        copy_store_reserve(copies, copy, &err) != STATUS_OK || !copies_insert(copies, copy)) {
        copy_free(copy);
        return;
    }
    copy_begin(copies, copy, time_max(copies->now_ms, copy->job->start_after_ms));
    LOG_WARN("an autonomous job has no record, so it continues from now", LOG_STRING("job", copy->name));
}

static void look_at_file(struct copies *copies, const char *name)
{
    char path[PATH_SIZE];
    struct id job;
    if (strstr(name, ".tmp") != NULL)
        (void)unlink(path_of(copies, name, path));
    else if (id_parse(JOB_ID_PREFIX, name, strlen(name), &job) && copies_find(copies, &job) == NULL)
        load_stray(copies, &job);
}

enum status copy_store_load(struct copies *copies, struct error *err)
{
    const char *name = copies->has_lines ? "lines" : "copies";
    if (path_join(copies->folder, sizeof copies->folder, copies->host.data_dir, name, err) != STATUS_OK)
        return err->code;
    DIR *folder = opendir(copies->folder);
    if (folder == NULL)
        return errno == ENOENT ? STATUS_OK : error_set_errno(err, STATUS_IO, errno, "open %s", copies->folder);
    enum status status = open_files(copies, err);
    if (status == STATUS_OK)
        status = load_records(copies, err);
    for (const struct dirent *entry; status == STATUS_OK && (entry = readdir(folder)) != NULL;)
        look_at_file(copies, entry->d_name);
    (void)closedir(folder);
    return status;
}
