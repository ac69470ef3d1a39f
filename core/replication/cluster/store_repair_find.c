/* Finds what is intact in a data directory. Opening a store writes, so the backend gets a copy. Damaged pages can crash
 * a backend, so it reads the copy in a child process, which leaves a file in a format with checksums. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "replication/applier/state_mark.h"
#include "replication/cluster/store_repair_internal.h"
#include "replication/log/released.h"
#include "state/snapshot/snapshot.h"

enum status repair_scratch(const struct repair *repair, const char *name, char ret[DATA_DIR_PATH_SIZE],
                           struct error *err)
{
    enum status status = path_join(ret, DATA_DIR_PATH_SIZE, repair->work, name, err);
    if (status == STATUS_OK)
        status = directory_remove(ret, err);
    return status == STATUS_OK ? directory_make(ret, 0700, err) : status;
}

/* Notes damage, and returns other errors: those must not cost data. */
static enum status bear(const struct repair *repair, enum status status, const char *what, struct error *err)
{
    if (status != STATUS_CORRUPT && status != STATUS_NOT_FOUND)
        return status;
    (void)error_wrap(err, "%s", what);
    repair->note(repair->note_arg, err->message);
    return STATUS_OK;
}

static bool is_released(const struct repair *repair)
{
    return data_dir_format(repair->config->from.data_dir) == 1;
}

/* --- a store, in a child process --- */

/* In memory that parent and child share. */
struct reading {
    char copy[DATA_DIR_PATH_SIZE], out[DATA_DIR_PATH_SIZE];
    struct state_position applied;
    int64_t stamp_ms;
    enum status status;
    struct error err;
};
typedef enum status (*store_reader)(const struct repair *repair, struct reading *reading, struct error *err);

static enum status run_child(const struct repair *repair, store_reader reader, struct reading *shared,
                             struct error *err)
{
    shared->status = error_set(&shared->err, STATUS_CORRUPT, "the storage backend crashes when it reads the files");
    (void)fflush(NULL); /* or the child could print it again */
    const pid_t child = fork();
    if (child < 0)
        return error_set_errno(err, STATUS_NO_MEMORY, errno, "start a process");
    if (child == 0) {
        struct error failure = {.code = STATUS_OK};
        const enum status status = reader(repair, shared, &failure);
        shared->err = failure;
        shared->status = status;
        _exit(0);
    }
    while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
    *err = shared->err;
    /* The copy was just written, so the cause is in its bytes. That includes a format that seems to be newer. */
    if (shared->status != STATUS_OK && shared->status != STATUS_NO_SPACE && shared->status != STATUS_NO_MEMORY)
        return err->code = STATUS_CORRUPT;
    return shared->status;
}

static enum status read_store(const struct repair *repair, const char *directory, store_reader reader,
                              struct reading *reading, struct error *err)
{
    struct error ignored; /* the end of the repair removes it, too */
    struct reading *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED)
        return error_no_memory(err);
    *shared = *reading;
    enum status status = repair_scratch(repair, "store", shared->copy, err);
    if (status == STATUS_OK)
        status = directory_copy(directory, shared->copy, err);
    if (status == STATUS_OK)
        status = run_child(repair, reader, shared, err);
    (void)!directory_remove(shared->copy, &ignored);
    *reading = *shared;
    (void)munmap(shared, sizeof *shared); /* fails only for an invalid address */
    return status;
}

/* --- the log --- */

static enum status export_released_log(const struct repair *repair, struct reading *reading, struct error *err)
{
    const struct store_options options = {.role = CHRONOS_STORAGE_LOG, .directory = reading->copy, .max_readers = 2};
    const struct state_store_config *config = &repair->store;
    struct store *store = NULL;
    enum status status =
        store_open(config->backend, "log", config->backend_options, config->clock, &options, &store, err);
    if (status == STATUS_OK)
        status = released_log_export(store, reading->out, err);
    store_close(store);
    return status;
}

static void note_log(const struct repair *repair, const char *path)
{
    const struct log_salvage *log = &repair->log;
    struct error text;
    if (log->end_least == 0)
        (void)error_set(&text, STATUS_CORRUPT,
                        "%s: it has no entries. If storage.log_dir is set, mount its disk and "
                        "give --config",
                        path);
    else if (log->damaged > 0 || log->end_most == LOG_END_UNKNOWN)
        (void)error_set(&text, STATUS_CORRUPT, "%s: damaged or missing records: %" PRIu64 "%s", path, log->damaged,
                        log->end_most == LOG_END_UNKNOWN ? ", and its end" : "");
    else
        return;
    repair->note(repair->note_arg, text.message);
}

static enum status find_log(struct repair *repair, struct error *err)
{
    const struct store_check_config *from = &repair->config->from;
    char path[DATA_DIR_PATH_SIZE];
    struct reading reading = {.status = STATUS_OK};
    enum status status =
        path_join(path, sizeof path, from->log_dir != NULL ? from->log_dir : from->data_dir, "log", err);
    if (status == STATUS_OK && is_released(repair)) {
        status = repair_scratch(repair, "log", reading.out, err);
        if (status == STATUS_OK)
            status = bear(repair, read_store(repair, path, export_released_log, &reading, err), path, err);
    }
    if (status == STATUS_OK)
        status = log_salvage_read(is_released(repair) ? reading.out : path, &repair->log, err);
    if (status != STATUS_OK)
        return status;
    if (repair->log.end_least == 0 && repair->log.damaged == 0)
        log_salvage_deinit(&repair->log); /* a start without the log has made it */
    note_log(repair, path);
    repair->cluster_id = repair->log.hard.cluster_id;
    repair->conf = repair->log.hard.conf;
    repair->end_least = repair->log.end_least;
    repair->end_most = repair->log.end_most;
    return STATUS_OK;
}

/* A state or a snapshot shows that the node had this entry. */
static void witness(struct repair *repair, uint64_t index, int64_t ms)
{
    if (index < repair->end_least)
        return;
    repair->end_least = index;
    repair->end_ms = ms;
    if (index > repair->end_most)
        repair->end_most = LOG_END_UNKNOWN; /* the newest files of the log are missing */
}

/* --- snapshots --- */

static enum status add_snapshot(struct repair *repair, const char *folder, const char *name, struct error *err)
{
    struct repair_source *source = &repair->sources[repair->source_count];
    struct snapshot_info info;
    if (strncmp(name, "snapshot-", strlen("snapshot-")) != 0 || strchr(name, '.') != NULL ||
        repair->source_count == REPAIR_SOURCES_MAX - 1) /* the last one is for the state */
        return STATUS_OK;
    enum status status = path_join(source->file, sizeof source->file, folder, name, err);
    if (status == STATUS_OK)
        status = snapshot_read_info(source->file, &info, err);
    if (status == STATUS_NOT_IMPLEMENTED) /* the marker of the directory names a known format */
        status = STATUS_CORRUPT;
    if (status != STATUS_OK)
        return bear(repair, status, name, err);
    source->cluster_id = info.cluster_id;
    source->created_ms = info.created_ms;
    source->at = (struct log_position){.index = info.last.index, .term = info.last.term, .hash = info.hash};
    if (raft_conf_decode((struct bytes){info.conf, info.conf_size}, &source->conf) != STATUS_OK)
        source->conf.count = 0;
    repair->source_count++;
    return STATUS_OK;
}

/* Snapshots from before a restore stay in the folder. */
static void drop_foreign_snapshots(struct repair *repair)
{
    const struct repair_source *newest = &repair->sources[0];
    for (uint32_t i = 1; i < repair->source_count; i++)
        if (repair->sources[i].created_ms >= newest->created_ms)
            newest = &repair->sources[i];
    if (id_is_zero(&repair->cluster_id))
        repair->cluster_id = newest->cluster_id;
    if (repair->conf.count == 0 && id_compare(&newest->cluster_id, &repair->cluster_id) == 0)
        repair->conf = newest->conf;
    for (uint32_t i = 1; i < repair->source_count; i++) {
        struct repair_source *source = &repair->sources[i];
        const struct log_entry *entry = log_salvage_entry(&repair->log, source->at.index);
        source->is_tried = id_compare(&source->cluster_id, &repair->cluster_id) != 0 ||
                           (entry != NULL && entry->hash != source->at.hash);
        if (!source->is_tried)
            witness(repair, source->at.index, source->created_ms);
    }
}

static enum status find_snapshots(struct repair *repair, struct error *err)
{
    char folder[DATA_DIR_PATH_SIZE];
    const struct dirent *entry;
    enum status status = path_join(folder, sizeof folder, repair->config->from.data_dir, "snapshots", err);
    DIR *directory = status == STATUS_OK ? opendir(folder) : NULL;
    if (status == STATUS_OK && directory == NULL && errno != ENOENT)
        return error_set_errno(err, STATUS_IO, errno, "open %s", folder);
    while (directory != NULL && status == STATUS_OK && (entry = readdir(directory)) != NULL)
        status = add_snapshot(repair, folder, entry->d_name, err);
    if (directory != NULL)
        (void)closedir(directory); /* only read, so nothing can be lost */
    drop_foreign_snapshots(repair);
    return status;
}

/* --- the state --- */

static void keep_first_problem(void *arg, const char *problem)
{
    struct error *first = arg;
    if (first->code == STATUS_OK)
        (void)error_set(first, STATUS_CORRUPT, "%s", problem);
}

static enum status write_checked(const struct state *state, const char *file, struct error *err)
{
    const struct snapshot_info info = {.node = "repair"};
    struct error first = {.code = STATUS_OK};
    struct state_contents contents;
    struct snapshot_summary summary;
    struct state_view view;
    enum status status = state_check(state, keep_first_problem, &first, &contents, err);
    if (status == STATUS_OK && contents.problems > 0)
        status = error_set(err, STATUS_CORRUPT, "%s", first.message);
    if (status == STATUS_OK)
        status = state_view_begin(state, &view, err);
    if (status != STATUS_OK)
        return status;
    status = snapshot_write(&view, &info, file, NULL, NULL, &summary, err);
    state_view_end(&view);
    return status;
}

/* reading->out "": reads only the position. */
static enum status export_state(const struct repair *repair, struct reading *reading, struct error *err)
{
    struct state_store_config config = repair->store;
    struct store *store = NULL;
    struct state *state = NULL;
    config.is_plain = is_released(repair);
    enum status status = state_store_open(&config, reading->copy, &store, err);
    if (status == STATUS_OK)
        status = state_open(store, &state, err);
    if (status == STATUS_OK) {
        reading->applied = state_applied(state);
        reading->stamp_ms = state_last_stamp(state);
    }
    if (status == STATUS_OK && reading->out[0] != '\0')
        status = write_checked(state, reading->out, err);
    state_free(state);
    store_close(store);
    return status;
}

static enum status refuse_mixture(const struct repair *repair, struct error *err)
{
    return error_set(
        err, STATUS_CONFLICT,
        "log and state of %s belong to different nodes: move away the one that does not belong here, log or "
        "state-*, and repair again",
        repair->config->from.data_dir);
}

static enum status add_state(struct repair *repair, const struct reading *reading, struct error *err)
{
    const struct log_entry *entry = log_salvage_entry(&repair->log, reading->applied.index);
    if (entry != NULL && entry->term != reading->applied.term)
        return refuse_mixture(repair, err);
    struct repair_source *source = &repair->sources[repair->source_count++];
    *source = (struct repair_source){
        .is_state = true,
        .at = {
            .index = reading->applied.index, .term = reading->applied.term, .hash = entry != NULL ? entry->hash : 0}};
    memcpy(source->file, reading->out, sizeof source->file);
    /* A node answers and starts runs only from its state, and a clean stop syncs that. 0.1.0 leaves no mark. */
    if (!state_mark_is_there(repair->config->from.data_dir) && !is_released(repair) &&
        reading->applied.index == repair->end_least)
        repair->end_most = repair->end_least;
    return STATUS_OK;
}

static enum status find_state(struct repair *repair, struct error *err)
{
    const char *data_dir = repair->config->from.data_dir, *lost = NULL;
    const uint64_t node = repair->log.hard.node != 0 ? repair->log.hard.node : state_mark_node(data_dir);
    struct reading reading = {.status = STATUS_OK};
    enum status status = state_mark_look(data_dir, node, &lost, err);
    if (status == STATUS_CONFLICT && repair->log.hard.node != 0)
        return refuse_mixture(repair, err);
    if (status != STATUS_OK)
        lost = "its file state-in-use is damaged";
    status = state_store_find(data_dir, repair->log.hard.live, repair->state_path, sizeof repair->state_path, err);
    if (status == STATUS_OK && lost == NULL)
        status = path_join(reading.out, sizeof reading.out, repair->work, "state", err);
    if (status == STATUS_OK)
        status = read_store(repair, repair->state_path, export_state, &reading, err);
    if (status == STATUS_OK || !is_released(repair)) /* the position has a checksum */
        witness(repair, reading.applied.index, reading.stamp_ms);
    if (status == STATUS_OK && lost != NULL)
        status = error_set(err, STATUS_CORRUPT, "it cannot be trusted: %s", lost);
    return status == STATUS_OK ? add_state(repair, &reading, err) : bear(repair, status, "the state", err);
}

enum status repair_find(struct repair *repair, struct error *err)
{
    repair->source_count = 1; /* the empty state */
    enum status status = find_log(repair, err);
    if (status == STATUS_OK)
        status = find_snapshots(repair, err);
    return status == STATUS_OK ? find_state(repair, err) : status;
}
