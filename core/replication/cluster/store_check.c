#include "replication/cluster/store_check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "replication/applier/state_mark.h"
#include "replication/log/released.h"
#include "replication/snapshot/rebuild.h"

enum { READERS = 4 };

struct checking {
    const struct store_check_config *config;
    bool is_released;  /* 0.1.0 wrote the data */
    bool is_log_wrong; /* it ends before the state, or is of another node */
    struct store *state_store;
    struct log *log;
    struct state *state;
    struct store_findings findings;
    state_problem report;
    void *arg;
};

static void tell(struct checking *c, const char *problem)
{
    c->findings.problems++;
    c->report(c->arg, problem);
}

/* A storage backend creates a missing store, so check for the file first. */
static enum status open_store(struct checking *c, const char *label, const char *path, int32_t role, struct store **ret,
                              struct error *err)
{
    struct stat about;
    if (stat(path, &about) != 0)
        return error_set_errno(err, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, errno, "open %s", path);
    struct store_options options = {
        .role = role, .directory = path, .max_readers = READERS, .has_checksums = !c->is_released};
    return store_open(c->config->backend, label, c->config->backend_options, c->config->clock, &options, ret, err);
}

static enum status inspect_log(const struct store_check_config *config, const char *path, struct log **ret,
                               struct error *err)
{
    struct log_config log = {.clock = config->clock, .directory = path};
    return log_inspect(&log, ret, err);
}

static enum status log_path(const struct checking *c, char ret[DATA_DIR_PATH_SIZE], struct error *err)
{
    const char *directory = c->config->log_dir != NULL ? c->config->log_dir : c->config->data_dir;
    return path_join(ret, DATA_DIR_PATH_SIZE, directory, "log", err);
}

/* `ret_at`: where entry `index` stands. */
static enum status read_released_log(struct checking *c, uint64_t index, struct log_position *ret_at, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct store *store = NULL;
    enum status status = log_path(c, path, err);
    if (status == STATUS_OK)
        status = open_store(c, "log", path, CHRONOS_STORAGE_LOG, &store, err);
    if (status == STATUS_OK)
        status = released_log_check(store, index, &c->findings.hard, &c->findings.last, ret_at, err);
    store_close(store);
    return status;
}

static enum status read_log(struct checking *c, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct log_position ignored;
    if (c->is_released)
        return read_released_log(c, 0, &ignored, err);
    enum status status = log_path(c, path, err);
    if (status == STATUS_OK)
        status = inspect_log(c->config, path, &c->log, err);
    if (status != STATUS_OK)
        return status;
    c->findings.hard = *log_hard(c->log);
    c->findings.last = *log_last(c->log);
    return STATUS_OK;
}

static void check_log(struct checking *c)
{
    struct error err;
    enum status status = read_log(c, &err);
    if (status == STATUS_NOT_FOUND && c->config->log_dir == NULL)
        (void)error_wrap(&err, "there is no log (if storage.log_dir is set, give --config)");
    if (status != STATUS_OK) {
        (void)error_wrap(&err, "the log");
        tell(c, err.message);
        return;
    }
    c->findings.has_log = true;
}

/* Finds the state directory that the log names; without a log, the newest one. False: none. */
static bool find_live(struct checking *c, uint64_t *ret)
{
    *ret = c->findings.has_log ? c->findings.hard.live : state_store_newest(c->config->data_dir);
    return *ret > 0;
}

static void check_contents(struct checking *c)
{
    struct error err;
    c->findings.has_state = true;
    c->findings.applied = state_applied(c->state);
    if (state_check(c->state, c->report, c->arg, &c->findings.contents, &err) != STATUS_OK)
        tell(c, err.message);
    c->findings.problems += c->findings.contents.problems;
}

static const char cannot_rebuild[] = "the state is lost, and there is no snapshot that the log continues; " LOG_MEND;

static bool can_rebuild(struct checking *c)
{
    if (!c->findings.has_log || c->is_released)
        return c->findings.has_log && c->findings.hard.base.index == 0;
    return rebuild_is_possible(c->config->data_dir, c->log);
}

/* After a power failure the state may be a mixture, which not every backend can read. */
static bool is_lost(struct checking *c)
{
    struct error err;
    if (c->is_released || !c->findings.has_log)
        return false;
    if (state_mark_look(c->config->data_dir, c->findings.hard.node, &c->findings.lost, &err) != STATUS_OK) {
        tell(c, err.message);
        return true;
    }
    if (c->findings.lost != NULL && !can_rebuild(c))
        tell(c, cannot_rebuild);
    return c->findings.lost != NULL;
}

static void check_state(struct checking *c)
{
    char name[32], path[DATA_DIR_PATH_SIZE];
    struct error err;
    if (is_lost(c))
        return;
    if (!find_live(c, &c->findings.live)) {
        tell(c, "the state: there is none");
        return;
    }
    (void)snprintf(name, sizeof name, "state-%" PRIu64, c->findings.live); /* the name always fits */
    enum status status = path_join(path, sizeof path, c->config->data_dir, name, &err);
    if (status == STATUS_OK)
        status = open_store(c, name, path, CHRONOS_STORAGE_STATE, &c->state_store, &err);
    if (status == STATUS_OK)
        status = state_open(c->state_store, &c->state, &err);
    if (status == STATUS_OK) {
        check_contents(c);
        return;
    }
    if (status == STATUS_NOT_FOUND && c->findings.has_log) {
        c->findings.lost = "it is missing";
        if (!can_rebuild(c))
            tell(c, cannot_rebuild);
        return;
    }
    (void)error_wrap(&err, "the state");
    tell(c, err.message);
}

static enum status position_of(struct checking *c, uint64_t index, struct log_position *ret, struct error *err)
{
    return c->is_released ? read_released_log(c, index, ret, err) : log_position(c->log, index, ret, err);
}

/* Compares log and state as a starting node does. */
static void compare(struct checking *c)
{
    const struct store_findings *f = &c->findings;
    struct log_position at;
    struct error err;
    if (!f->has_log || !f->has_state)
        return;
    if (f->applied.index < f->hard.base.index) {
        (void)error_set(&err, STATUS_CORRUPT,
                        "the state ends at entry %" PRIu64 " but the log begins after %" PRIu64
                        ": the state lost synced data",
                        f->applied.index, f->hard.base.index);
    } else if (f->applied.index > f->last.index) {
        (void)error_set(&err, STATUS_CORRUPT,
                        "the state ends at entry %" PRIu64 " and the log at %" PRIu64
                        ": log and state are not of one node, or of different moments. Put the right log back. If it "
                        "is lost: " LOG_MEND,
                        f->applied.index, f->last.index);
        c->is_log_wrong = true;
    } else if (position_of(c, f->applied.index, &at, &err) != STATUS_OK) {
        (void)error_set(&err, STATUS_CORRUPT, "entry %" PRIu64 ", where the state ends, cannot be read again",
                        f->applied.index);
    } else if (at.term == f->applied.term) {
        return;
    } else {
        (void)error_set(&err, STATUS_CORRUPT,
                        "entry %" PRIu64 " has term %" PRIu64 " in the state and %" PRIu64
                        " in the log, which belongs to another node. Put the right log back. If it is lost: " LOG_MEND,
                        f->applied.index, f->applied.term, at.term);
        c->is_log_wrong = true;
    }
    tell(c, err.message);
}

enum status store_check(const struct store_check_config *config, state_problem report, void *arg,
                        struct store_findings *ret, struct error *err)
{
    struct checking c = {.config = config, .report = report, .arg = arg};
    struct data_dir data = {.lock_fd = -1}, log_dir = {.lock_fd = -1};
    enum status status = data_dir_lock(config->data_dir, &data, err);
    if (status == STATUS_OK && config->log_dir != NULL)
        status = data_dir_lock(config->log_dir, &log_dir, err);
    c.is_released = data_dir_format(config->data_dir) == 1;
    if (status == STATUS_OK) {
        check_log(&c);
        const uint64_t of_log = c.findings.problems;
        check_state(&c);
        compare(&c);
        c.findings.is_log_enough = c.findings.problems > of_log && !c.is_released && !c.is_log_wrong && can_rebuild(&c);
        *ret = c.findings;
    }
    state_free(c.state);
    store_close(c.state_store);
    log_close(c.log);
    data_dir_close(&log_dir);
    data_dir_close(&data);
    return status;
}
