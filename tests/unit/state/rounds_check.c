/* The counters and references between the tables of rounds, health and hosts, and the others. */
#include <inttypes.h>
#include <string.h>

#include "lib/base/codec.h"
#include "state/health/alerts.h"
#include "state/sets/items.h"
#include "state/tables.h"
#include "state_check.h"
#include "state/problems/problems.h"

#define BROKEN(...) error_set(err, STATUS_CORRUPT, __VA_ARGS__)

/* What belongs to a round, or to one step of it. */
struct census {
    int64_t runs, starts, events, waiting, superseded;
    int64_t summaries, lists; /* open ones */
};

/* The index of the first row whose key is not below the prefix. */
static uint32_t first_row_from(const struct table_rows *rows, const struct row_key *prefix)
{
    uint32_t low = 0, high = rows->count;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        const struct bytes key = rows->items[middle].key;
        const int order = memcmp(key.data, prefix->bytes, key.size < prefix->size ? key.size : prefix->size);
        if (order < 0 || (order == 0 && key.size < prefix->size))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool has_prefix(const struct table_rows *rows, uint32_t index, const struct row_key *prefix)
{
    if (index >= rows->count)
        return false;

    const struct bytes key = rows->items[index].key;
    return key.size >= prefix->size && memcmp(key.data, prefix->bytes, prefix->size) == 0;
}

static enum status count_runs(const struct table_rows *open, const struct id *round, uint64_t serial,
                              struct census *census, struct error *err)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < open->count && !status; i++) {
        struct open_run run;
        struct id execution;
        memcpy(execution.bytes, open->items[i].key.data, sizeof(struct id));
        status = open_run_decode(&execution, open->items[i].row, &run, err);
        census->runs += !status && (run.extras.round_flags & STEP_HAS_ROW) != 0 &&
                        id_compare(run_round(&run), round) == 0 && (serial == 0 || run.serial == serial);
    }
    return status;
}

/* An event with the count -1 stands for a run that has ended, and that its step still counts as open. */
static enum status count_events(const struct table_rows *events, const struct id *round, uint64_t serial,
                                struct census *census, struct error *err)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < events->count && !status; i++) {
        struct event_row event;
        status = row_decode(&events_table, events->items[i].row, &event, err);
        if (status || id_compare(&event.round, round) != 0 || (serial != 0 && (uint64_t)event.serial != serial))
            continue;
        census->events++;
        census->starts += event.kind == EVENT_START || event.count == -1;
    }
    return status;
}

/* A superseded step stays open until the newer step has its result. */
static void count_superseded(const struct table_rows *tables, const struct id *round, uint64_t serial,
                             struct census *census)
{
    const struct table_rows *rows = &tables[superseded_steps_table.store];
    const struct row_key *prefix = serial != 0 ? KEY(&superseded_steps_table, serial) : KEY(&superseded_steps_table);

    for (uint32_t i = first_row_from(rows, prefix); has_prefix(rows, i, prefix); i++) {
        const struct bytes key = rows->items[i].key;
        const uint8_t *own_round = (const uint8_t *)key.data + key.size - sizeof *round;
        census->superseded += memcmp(own_round, round->bytes, sizeof *round) == 0;
    }
}

static enum status count_open_lists(const struct table_rows *tables, const struct id *round, struct census *census,
                                    struct error *err)
{
    const struct table_rows *rows = &tables[fan_outs_table.store];
    const struct row_key *prefix = KEY(&fan_outs_table, round);
    for (uint32_t i = first_row_from(rows, prefix); has_prefix(rows, i, prefix); i++) {
        struct fan_out_row list;
        TRY(row_decode(&fan_outs_table, rows->items[i].row, &list, err));
        census->lists += list.counts[RUN_RUNNING] > 0;
    }
    return STATUS_OK;
}

/* A key of `rounds`; what it lacks is zero. False: it is none. */
static bool round_key_read(struct bytes bytes, const struct row_table **ret_table, struct id *ret_round,
                           uint64_t *ret_serial)
{
    struct row_key key;
    struct error ignored;
    if (state_parse_key(STATE_ROUNDS, bytes, &key, &ignored))
        return false;
    const bool has_serial_first = key.table == &waiting_steps_table || key.table == &listed_rounds_table;
    *ret_table = key.table;
    memcpy(ret_round->bytes, key.bytes + (has_serial_first ? 9 : 1), sizeof ret_round->bytes);
    *ret_serial = load_be64(key.bytes + (has_serial_first ? 1 : 17));
    return true;
}

/* Much cheaper than parsing the key, which each round would do for each row. */
static bool may_be_of_round(struct bytes key, const struct id *round)
{
    const uint8_t *bytes = key.data;
    if (key.size <= sizeof *round)
        return false;
    return memcmp(bytes + 1, round->bytes, sizeof *round) == 0 ||
           memcmp(bytes + key.size - sizeof *round, round->bytes, sizeof *round) == 0;
}

static bool has_values(const struct row_table *table)
{
    return table->fields == round_params_table.fields;
}

static enum status check_step(const struct table_rows *tables, const struct id *round, uint64_t serial,
                              struct bytes row, const struct census *census, struct error *err)
{
    const struct row_key *head = KEY(&rounds_table, round), *listed = KEY(&waiting_steps_table, serial, round);
    struct step_row step;
    enum status status = row_decode(&steps_table, row, &step, err);
    if (status)
        return status;
    if (table_rows_find(&tables[STATE_ROUNDS], head->bytes, head->size) == NULL)
        return BROKEN("a step of job %" PRIu64 " stays without its round", serial);
    const int64_t open = census->runs + census->starts + census->superseded + (step.summary == SUMMARY_OPEN);
    if (step.open != open)
        return BROKEN("a step of job %" PRIu64 " counts %" PRId64 " open runs, and has %" PRId64, serial, step.open,
                      open);
    if ((table_rows_find(&tables[STATE_ROUNDS], listed->bytes, listed->size) != NULL) != (step.is_waiting != 0))
        return BROKEN("the list of waiting steps is wrong about job %" PRIu64, serial);
    return STATUS_OK;
}

static enum status check_round(const struct table_rows *rounds, const struct id *round, struct bytes row,
                               struct census *census, struct error *err)
{
    struct round_row head;
    enum status status = row_decode(&rounds_table, row, &head, err);
    if (status)
        return status;
    int64_t counts[STEP_STATUS_COUNT] = {0}, value_bytes = 0;
    for (uint32_t i = 0; i < rounds->count && !head.is_deleted; i++) {
        const struct row_table *table;
        struct values_row values;
        struct step_row step;
        struct id id;
        uint64_t serial;
        if (!may_be_of_round(rounds->items[i].key, round))
            continue;
        if (!round_key_read(rounds->items[i].key, &table, &id, &serial) || id_compare(&id, round) != 0)
            continue;
        census->waiting += table == &waiting_steps_table;
        if (table == &steps_table && !row_decode(&steps_table, rounds->items[i].row, &step, err)) {
            counts[step_status(&step)]++;
            census->summaries += step.summary == SUMMARY_OPEN;
        }
        if (has_values(table) && !row_decode(&round_params_table, rounds->items[i].row, &values, err))
            value_bytes += (int64_t)values.list.size;
    }
    if (memcmp(counts, head.counts, sizeof counts) != 0 || value_bytes != head.value_bytes)
        return BROKEN("a round counts other steps or values than it has");
    const int64_t active = census->runs + census->events + census->superseded + census->summaries + census->lists;
    if (head.active != active || head.waiting != census->waiting)
        return BROKEN("a round counts %" PRId64 " active and %" PRId64 " waiting, and has %" PRId64 " and %" PRId64,
                      head.active, head.waiting, active, census->waiting);
    if (head.active == 0 && !head.is_deleted && (head.waiting > 0 || head.runs == 0 || head.work != ROUND_WORK_NONE))
        return BROKEN("a round stays that nothing will end");
    return STATUS_OK;
}

static enum status check_row_of_rounds(const struct table_rows *tables, const struct table_row *row, struct error *err)
{
    struct census census = {.runs = 0};
    const struct row_table *table;
    struct id round;
    uint64_t serial;
    if (!round_key_read(row->key, &table, &round, &serial))
        return BROKEN("a key of rounds is unknown");
    const struct row_key *owner = KEY(&steps_table, &round, has_values(table) ? 0 : serial);
    if (table == &newest_failures_table)
        return table_rows_find(&tables[STATE_SCHED], (const uint8_t *)row->key.data + 1 + sizeof round, 8) != NULL
                   ? STATUS_OK
                   : BROKEN("the newest failure of job %" PRIu64 " stays without the job", serial);
    if (table != &rounds_table && table != &steps_table)
        return table_rows_find(&tables[STATE_ROUNDS], owner->bytes, owner->size) != NULL
                   ? STATUS_OK
                   : BROKEN("a row of %s about job %" PRIu64 " stays without its step or round", table->name, serial);
    enum status status = count_runs(&tables[STATE_OPEN], &round, serial, &census, err);
    if (!status)
        status = count_events(&tables[STATE_EVENTS], &round, serial, &census, err);
    if (status)
        return status;
    count_superseded(tables, &round, serial, &census);
    TRY(count_open_lists(tables, &round, &census, err));
    return serial == 0 ? check_round(&tables[STATE_ROUNDS], &round, row->row, &census, err)
                       : check_step(tables, &round, serial, row->row, &census, err);
}

static enum status check_alert(const struct table_rows *tables, const struct table_row *row, struct error *err)
{
    struct alert_row alert;
    enum status status = row_decode(&alerts_table, row->row, &alert, err);
    if (!status && table_rows_find(&tables[STATE_SCHED], row->key.data, 8) == NULL)
        return BROKEN("an alert stays without its notifier");
    if (!status && !id_is_zero(&alert.message) &&
        table_rows_find(&tables[STATE_OPEN], alert.message.bytes, sizeof(struct id)) == NULL)
        return BROKEN("an alert waits for a message that has ended");
    return status;
}

enum status state_check_rounds(const struct table_rows tables[STATE_TABLE_COUNT], struct error *err)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < tables[STATE_ROUNDS].count && !status; i++)
        status = check_row_of_rounds(tables, &tables[STATE_ROUNDS].items[i], err);
    for (uint32_t i = 0; i < tables[STATE_ALERTS].count && !status; i++)
        status = check_alert(tables, &tables[STATE_ALERTS].items[i], err);
    for (uint32_t i = 0; i < tables[STATE_HEALTH].count && !status; i++)
        if (table_rows_find(&tables[STATE_SCHED], tables[STATE_HEALTH].items[i].key.data, 8) == NULL &&
            !problem_serial_is_system(load_be64(tables[STATE_HEALTH].items[i].key.data)))
            status = BROKEN("a row of health stays without its job");
    return status;
}
