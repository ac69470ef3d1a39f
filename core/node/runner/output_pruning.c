#include "node/runner/output_pruning.h"

#include "lib/base/cleanup.h"
#include "state/retention/history.h"

enum {
    ROWS_PER_STEP = 256,
    KEYS_BYTES_MAX = 64 << 20,
    /* A node stores the output of a host before the cluster gets the report, which may create the run. */
    REPORT_WAIT_MS = 10 * 60 * 1000,
};

static enum status delete_all(struct local_store *local, const struct buffer *keys, struct error *err)
{
    const struct local_key *all = (const void *)keys->data;
    const size_t count = keys->size / sizeof *all;
    for (size_t at = 0; at < count;) {
        struct store_txn txn = {0};
        enum status status = local_begin(local, false, &txn, err);
        for (size_t i = 0; i < ROWS_PER_STEP && at < count && status == STATUS_OK; i++)
            status = local_delete_stored(local, &txn, &all[at++], err);
        if (status == STATUS_OK)
            status = store_commit(&txn, err);
        store_abort(&txn);
        TRY(status);
    }
    return STATUS_OK;
}

static bool is_important(struct state_view *view, const struct stored_output *stored)
{
    struct error ignored; /* the next write of the state reports it */
    bool is_kept = true;
    return history_needs_output(view, &stored->run, &is_kept, &ignored) != STATUS_OK || is_kept;
}

static bool stays_beyond_age(struct state_view *view, const struct stored_output *stored)
{
    struct error ignored; /* as above */
    bool is_kept = true;
    return history_keeps_output(view, &stored->run, &is_kept, &ignored) != STATUS_OK || is_kept;
}

/* --- deleted runs and old output --- */

struct step {
    struct output_pruning *pruning;
    uint32_t rows;
    struct buffer *keys;
};

static bool is_run_deleted(const struct output_pruning *pruning, const struct local_key *key,
                           const struct stored_output *stored)
{
    const bool is_of_host = memcmp(key->bytes, stored->run.bytes, sizeof stored->run.bytes) != 0;
    if (is_of_host && pruning->now_ms - stored->stored_ms < REPORT_WAIT_MS)
        return false;

    struct execution_row row;
    struct error ignored; /* the next write of the state reports it */
    if (state_get_execution(pruning->view, &stored->run, &row, &ignored) != STATUS_NOT_FOUND)
        return false;
    return !is_important(pruning->view, stored); /* the run is open, or the state is behind */
}

static bool has_expired(const struct output_pruning *pruning, const struct stored_output *stored)
{
    if (pruning->retention_ms == 0 || id_time_ms(&stored->run) >= pruning->now_ms - pruning->retention_ms)
        return false;
    return !pruning->keeps_newest || !stays_beyond_age(pruning->view, stored);
}

/* `stored` NULL: the attempt stays. */
static bool judge(void *arg, const struct local_key *key, const struct stored_output *stored)
{
    struct step *step = arg;
    struct output_pruning *pruning = step->pruning;
    if (stored != NULL && (has_expired(pruning, stored) || is_run_deleted(pruning, key, stored)))
        buffer_append(step->keys, key, sizeof *key);
    else
        pruning->place.kept_marks += pruning->place.is_in_marks;
    pruning->place.after = *key;
    return ++step->rows < ROWS_PER_STEP;
}

enum status output_prune(struct output_pruning *pruning, bool *ret_has_more, struct error *err)
{
    auto_buffer struct buffer keys = {.limit = KEYS_BYTES_MAX};
    struct step step = {.pruning = pruning, .keys = &keys};
    const struct local_key after = pruning->place.after;
    *ret_has_more = false;
    if (pruning->place.is_in_marks)
        TRY(local_read_lone_marks(pruning->local, &after, judge, &step, err));
    else
        TRY(local_read_stored(pruning->local, &after, judge, &step, err));

    TRY(delete_all(pruning->local, &keys, err));

    const bool is_at_end = step.rows < ROWS_PER_STEP;
    const bool begins_marks = is_at_end && !pruning->place.is_in_marks && !pruning->skips_marks;
    if (begins_marks)
        pruning->place = (struct pruning_place){.is_in_marks = true};
    *ret_has_more = !is_at_end || begins_marks;
    return STATUS_OK;
}

/* --- a low disk --- */

struct choice {
    struct state_view *view; /* NULL: it only adds up the sizes */
    uint64_t wanted_bytes, bytes;
    struct buffer *keys;
};

static bool choose(void *arg, const struct local_key *key, const struct stored_output *stored)
{
    struct choice *choice = arg;
    if (!stored->is_file || (choice->view != NULL && is_important(choice->view, stored)))
        return true;

    if (choice->view != NULL)
        buffer_append(choice->keys, key, sizeof *key);
    choice->bytes += stored->kept;
    return choice->bytes < choice->wanted_bytes && choice->keys->failed == STATUS_OK;
}

enum status output_give_way(struct local_store *local, struct state_view *view, struct output_space space,
                            uint64_t *ret_bytes, struct error *err)
{
    static const struct local_key start;
    const int64_t free_bytes = local_free_bytes(local);
    *ret_bytes = 0;
    if (!output_space_is_low(space, free_bytes))
        return STATUS_OK;

    /* More than is needed, so that the next output does not start the same work again. */
    const int64_t wanted_bytes = space.floor_bytes + space.margin_bytes * 3 / 2 - free_bytes;
    const int64_t needed_bytes = space.floor_bytes - free_bytes;
    auto_buffer struct buffer keys = {.limit = KEYS_BYTES_MAX};

    /* Judging each run is slow, so the sizes alone are tried first. */
    struct choice choice = {.wanted_bytes = (uint64_t)wanted_bytes, .keys = &keys};
    TRY(local_read_stored(local, &start, choose, &choice, err));
    if ((int64_t)choice.bytes < needed_bytes)
        return STATUS_OK;

    choice = (struct choice){.view = view, .wanted_bytes = (uint64_t)wanted_bytes, .keys = &keys};
    TRY(local_read_stored(local, &start, choose, &choice, err));
    if ((int64_t)choice.bytes < needed_bytes)
        return STATUS_OK;

    TRY(delete_all(local, &keys, err));
    *ret_bytes = choice.bytes;
    return STATUS_OK;
}
