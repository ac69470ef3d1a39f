#include "state/scheduler/items/lists.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "state/level.h"
#include "state/policy/old_rules.h"
#include "state/rows/members.h"
#include "state/scheduler/items/filter.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/values/list.h"

enum {
    ITEMS_PER_TURN = 1000,
    /* A line of the list gets the name of its parameter, and the head of a set. */
    LIST_SETS_BYTES_MAX = RUN_LISTS_BYTES_MAX + ITEMS_MAX * 128,
};

/* A list that is being read or stored. */
struct list_reading {
    struct event_key start;
    uint32_t job_version;
    struct params *params;
    struct buffer text, sets;
    struct list_reader reader;
    enum status status; /* BUSY: items are left to read */
    struct error err;
    struct long_value stored; /* size 0: the sets have no name yet */
    uint64_t source;          /* the job that gives the list */
    struct list_filter filter;
};

static void reading_deinit(struct list_reading *reading)
{
    list_reader_deinit(&reading->reader);
    list_filter_deinit(&reading->filter);
    buffer_deinit(&reading->text);
    buffer_deinit(&reading->sets);
    params_free(reading->params);
    reading->params = NULL;
}

/* --- the output --- */

/* Copies the text of the output that has the list to `text`, from which *ret borrows. INVALID: the round lacks it. */
static enum status copy_output(struct state_view *view, const struct id *round, const struct job_spec *spec,
                               const struct value_reference *reference, uint64_t *ret_source, struct buffer *text,
                               struct value *ret, struct error *err)
{
    const char *name = reference->name.data;
    enum status status = state_find_referred_output(view, round, spec->serial, reference, ret_source, ret, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_INVALID, "the round has no list: the output \"%s\" that \"each\" names is missing",
                         name);
    TRY(status);

    struct long_value stored;
    if (long_value_parse_stub(*ret_source, ret->text, &stored)) {
        ret->kind = stored.is_json ? VALUE_JSON : VALUE_TEXT;
        status = state_read_long_value(view, &stored, 0, stored.size, text, err);
    } else {
        buffer_append_string(text, ret->text);
    }
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_INVALID, "the list \"%s\" is no longer stored; repeat the job that gives it",
                         name);
    TRY(status);

    *ret = (struct value){.name = name, .text = text->size > 0 ? text->data : "", .kind = ret->kind};
    return text->failed ? error_no_memory(err) : STATUS_OK;
}

/* As copy_output. INVALID also if it is no list. */
static enum status read_output(struct state_view *view, const struct id *round, const struct job_spec *spec,
                               uint64_t *ret_source, struct buffer *text, struct value *ret, struct error *err)
{
    const char *use = texts_next(spec->rules.list_output, NULL), *dot = strrchr(use, '.');
    if (dot == NULL)
        return error_set(err, STATUS_INVALID, "\"each\" names no output");

    const struct value_reference reference = {.job = {use, (size_t)(dot - use)}, .name = {dot + 1, strlen(dot + 1)}};
    TRY(copy_output(view, round, spec, &reference, ret_source, text, ret, err));
    if (list_is_array(ret))
        return STATUS_OK;

    /* Only a program writes lines. In a response, any other value is no list, and may be the text of an error. */
    struct job_spec giver;
    TRY(state_get_spec(view, *ret_source, &giver, err));
    if (strcmp(giver.executor, "http") != 0)
        return STATUS_OK;
    return error_set(
        err, STATUS_INVALID,
        "the output \"%s\" of the webhook is not a JSON array; check its response, and its pointer in outputs",
        dot + 1);
}

/* `reading` is zeroed, and must not move afterwards. */
static enum status reading_begin(struct list_reading *reading, struct state_view *view, const struct id *round,
                                 const struct job_spec *spec, struct error *err)
{
    uint32_t level = 0;
    TRY(state_get_feature_level(view, &level, err));
    const bool may_be_long = level_has_rule(level, RULE_LONG_LISTS);
    buffer_init(&reading->text, LONG_VALUE_MAX);
    buffer_init(&reading->sets, may_be_long ? LIST_SETS_BYTES_MAX : JOB_DOCUMENT_MAX);

    struct value output = {.name = NULL};
    struct job_row job;
    TRY(read_output(view, round, spec, &reading->source, &reading->text, &output, err));
    TRY(state_get_job(view, &spec->id, &job, err));
    TRY(params_of_document(job.document, &reading->params, err));
    TRY(list_reader_init(&reading->reader, reading->params, &output, &reading->sets, err));
    if (!may_be_long)
        reading->reader.count_max = OLD_ITEMS_MAX;
    if (!spec->rules.only_new)
        return STATUS_OK;

    reading->reader.identities = &reading->filter.identities;
    return list_filter_init(&reading->filter, view, round, reading->source, output.text, err);
}

enum status list_check_of_round(struct state_view *view, const struct id *round, const struct job_spec *spec,
                                struct error *err)
{
    __attribute__((cleanup(reading_deinit))) struct list_reading reading = {.params = NULL};
    TRY(reading_begin(&reading, view, round, spec, err));
    return list_reader_read(&reading.reader, UINT32_MAX, err);
}

/* --- the lists that the leader is reading --- */

/* Returns the place of this event's reading, or with `start` NULL a free place. NULL: there is none. */
static struct list_reading **find_place(struct scheduler *s, const struct event_key *start)
{
    for (size_t i = 0; i < LISTS_READ_MAX; i++) {
        const struct list_reading *reading = s->lists[i];
        if (start == NULL ? reading == NULL : reading != NULL && memcmp(&reading->start, start, sizeof *start) == 0)
            return &s->lists[i];
    }
    return NULL;
}

static void free_place(struct list_reading **place)
{
    if (*place != NULL)
        reading_deinit(*place);
    free(*place);
    *place = NULL;
}

void lists_forget(struct scheduler *s, const struct event_key *start)
{
    struct list_reading **place = start != NULL ? find_place(s, start) : NULL;
    if (place != NULL)
        free_place(place);
    for (size_t i = 0; i < LISTS_READ_MAX && start == NULL; i++)
        free_place(&s->lists[i]);
}

/* Finds the round and the job of the event. NOT_FOUND: the start expands no list. */
static enum status read_start(struct state_view *view, const struct event_key *start, struct id *ret_round,
                              struct job_spec *ret_spec, struct error *err)
{
    struct row_key key;
    struct event_row event;
    (void)key_parse(&events_table, (struct bytes){start->bytes, sizeof start->bytes}, &key); /* any bytes are a key */
    TRY(row_get(view, &key, &event, err));
    *ret_round = event.round;
    TRY(state_get_spec(view, (uint64_t)event.serial, ret_spec, err));

    bool fans_out = false;
    TRY(state_step_fans_out(view, ret_round, ret_spec, &fans_out, err));
    const bool needs_list = fans_out && event.reason == REASON_NONE && ret_spec->rules.list_output.size > 0;
    return needs_list ? STATUS_OK : STATUS_NOT_FOUND;
}

/* Writes the next piece of the sets that the state lacks, or else the field that names them. */
static enum list_progress store_sets(struct list_reading *reading, struct state_view *view, uint64_t serial,
                                     struct buffer *out)
{
    const struct bytes sets = buffer_bytes(&reading->sets);
    const bool is_first = reading->stored.size == 0;
    if (is_first && !long_value_of_text(serial, sets, &reading->stored))
        return LIST_IS_UNREADABLE;

    uint32_t stored = 0;
    if (state_count_stored_bytes(view, &reading->stored, &stored, &reading->err) != STATUS_OK)
        return LIST_IS_UNREADABLE;

    /* The first piece also keeps the sets of an earlier round from expiring. */
    if (is_first || stored < sets.size) {
        long_piece_encode(&reading->stored, sets, stored, out);
        return LIST_HAS_PIECE;
    }
    put_u8(out, LIST_STORED);
    buffer_append(out, reading->stored.id.bytes, sizeof reading->stored.id);
    put_u32(out, reading->stored.size);
    return LIST_IS_READY;
}

/* Reads further items of a step with `only_new`, if any of them can start. The memory may change between two turns, so
 * each turn looks at it. False: the list must wait. */
static bool read_new_items(struct list_reading *reading, struct state_view *view, const struct job_spec *spec,
                           int64_t wall_ms)
{
    enum filter_verdict verdict = FILTER_IS_DONE;
    reading->status = list_filter_judge(&reading->filter, view, spec, wall_ms, &verdict, &reading->err);
    if (reading->status || verdict != FILTER_NEEDS_ITEMS) {
        buffer_clear(&reading->sets);
        return reading->status || verdict != FILTER_MUST_WAIT;
    }

    reading->status = list_reader_read(&reading->reader, ITEMS_PER_TURN, &reading->err);
    if (reading->status == STATUS_OK)
        reading->status = list_filter_choose(&reading->filter, view, spec, &reading->sets, &reading->err);
    return true;
}

static enum list_progress continue_reading(struct list_reading *reading, struct state_view *view,
                                           const struct job_spec *spec, int64_t wall_ms, struct buffer *out)
{
    if (reading->status == STATUS_BUSY && !spec->rules.only_new)
        reading->status = list_reader_read(&reading->reader, ITEMS_PER_TURN, &reading->err);
    else if (reading->status == STATUS_BUSY && !read_new_items(reading, view, spec, wall_ms))
        return LIST_IS_IN_LINE;
    if (reading->status == STATUS_BUSY)
        return LIST_IS_READING;

    buffer_deinit(&reading->text);
    if (reading->status == STATUS_INVALID || reading->status == STATUS_TOO_LARGE) {
        put_u8(out, LIST_REFUSED);
        buffer_append_string(out, reading->err.message);
        return LIST_IS_READY;
    }
    if (reading->status != STATUS_OK)
        return LIST_IS_UNREADABLE;
    if (reading->sets.size > JOB_DOCUMENT_MAX)
        return store_sets(reading, view, spec->serial, out);

    put_u8(out, LIST_VALID);
    buffer_append(out, reading->sets.data, reading->sets.size);
    return LIST_IS_READY;
}

static enum list_progress prepare_list(struct scheduler *s, struct state_view *view, const struct event_key *start,
                                       struct buffer *out, struct buffer *review, uint32_t *ret_version)
{
    struct id round;
    struct job_spec spec = {.version = 0};
    struct error ignored; /* the leader tries again */
    const enum status status = read_start(view, start, &round, &spec, &ignored);
    *ret_version = spec.version;
    if (status == STATUS_NOT_FOUND)
        put_u8(out, LIST_REFUSED);
    if (status)
        return status == STATUS_NOT_FOUND ? LIST_IS_READY : LIST_IS_UNREADABLE;

    struct list_reading **place = find_place(s, start);
    const struct list_reading *begun = place != NULL ? *place : NULL;
    if (begun != NULL && begun->job_version != spec.version)
        free_place(place);
    if (place == NULL)
        place = find_place(s, NULL);
    if (place == NULL)
        return LIST_IS_IN_LINE;

    if (*place == NULL) {
        struct list_reading *reading = *place = must_have(calloc(1, sizeof *reading));
        *reading = (struct list_reading){.start = *start, .job_version = spec.version};
        reading->status = reading_begin(reading, view, &round, &spec, &reading->err);
        if (reading->status == STATUS_OK)
            reading->status = STATUS_BUSY;
    }

    const enum list_progress progress = continue_reading(*place, view, &spec, s->wall_ms, out);
    if (progress == LIST_IS_READY)
        buffer_append(review, (*place)->filter.field.data, (*place)->filter.field.size);
    if (progress != LIST_IS_READING && progress != LIST_HAS_PIECE)
        free_place(place);
    return progress;
}

enum list_progress list_of_start(struct scheduler *s, const struct event_key *start, struct buffer *out,
                                 struct buffer *review, uint32_t *ret_version)
{
    struct state_view view;
    if (!flight_can_begin(s) || s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return LIST_IS_UNREADABLE;

    const enum list_progress progress = prepare_list(s, &view, start, out, review, ret_version);
    state_view_end(&view);
    return out->failed || review->failed ? LIST_IS_UNREADABLE : progress;
}
