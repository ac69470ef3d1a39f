/* The tables and the command of homes, and which jobs have a home. */
#include <stdio.h>
#include <string.h>

#include "state/homes/homes.h"
#include "state/homes/programs.h"
#include "state/nodes/match.h"
#include "state/nodes/replacement.h"
#include "state/state_internal.h"
#include "state/trials/names.h"

/* Tags are on disk: append only. */
static const struct member_field home_fields[] = {STRING(1, job_home, node), STRING(2, job_home, former)};
static const struct member_field unfit_fields[] = {TEXTS(1, unfit_nodes, causes)};
static const struct member_field note_fields[] = {INT(1, placement_note, kind), INT(2, placement_note, at_ms),
                                                  STRING(3, placement_note, node), TEXTS(4, placement_note, absent)};

const struct row_table homes_table = {
    .name = "homes",
    .store = STATE_COPIES,
    .key = {KEY_KIND(182), KEY_U64},
    ROW_FIELDS(job_home, home_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table unfit_nodes_table = {
    .name = "unfit_nodes",
    .store = STATE_COPIES,
    .key = {KEY_KIND(183), KEY_U64},
    ROW_FIELDS(unfit_nodes, unfit_fields),
    .owns_bytes = true,
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table placement_notes_table = {
    .name = "placement_notes",
    .store = STATE_COPIES,
    .key = {KEY_KIND(184), KEY_U64},
    ROW_FIELDS(placement_note, note_fields),
    .owns_bytes = true,
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

bool executor_uses_node_files(const char *executor)
{
    return strcmp(executor, "shell") == 0 || strcmp(executor, "container") == 0;
}

bool job_uses_node_files(const struct job_spec *spec)
{
    return executor_uses_node_files(spec->executor) || job_program_kind(spec) == PROGRAM_LOCAL;
}

bool run_uses_node_files(const struct open_run *run)
{
    return executor_uses_node_files(run->executor) || run->extras.program == PROGRAM_LOCAL;
}

static bool runs_on_nodes(const struct job_rules *rules)
{
    return rules->hosts.size == 0 && rules->ping_grace_ms == 0;
}

bool job_keeps_home(const struct job_spec *spec)
{
    const struct job_rules *rules = &spec->rules;
    const bool is_spread = spec->placement != PLACEMENT_ANY || rules->set_count > 0;
    if (!runs_on_nodes(rules) || is_spread)
        return false;

    /* Any notifier may depend on its machine, such as on the mail server at localhost. */
    return rules->tells != 0 || job_uses_node_files(spec);
}

bool job_is_checked_on_nodes(const struct job_spec *spec)
{
    const bool is_of_user = strcmp(spec->name, BACKUP_JOB) != 0 && !job_name_is_trial(spec->name);
    return is_of_user && runs_on_nodes(&spec->rules);
}

bool job_follows_parent(const struct job_spec *spec)
{
    const bool is_plain_step = spec->rules.depends_count > 0 && spec->node_tag_count == 0;
    return is_plain_step && job_keeps_home(spec);
}

bool run_continues_pipeline(const struct open_run *run)
{
    const bool is_step = run->trigger == TRIGGER_DEPENDENCY || run->trigger == TRIGGER_REPLAY;
    return is_step && run->extras.parent_node.size > 0;
}

enum status state_get_home(struct state_view *view, const struct job_spec *spec, struct job_home *ret,
                           struct error *err)
{
    struct job_home stored = {.node = ""};
    if (job_keeps_home(spec))
        TRY(row_get_or_zeros(view, KEY(&homes_table, spec->serial), &stored, err));

    struct node_row node = {.name = ""};
    if (stored.node[0] != '\0')
        TRY(or_absent(state_find_node_or_heir(view, stored.node, &node, err)));
    bool is_removed = false;
    if (node.name[0] != '\0')
        TRY(state_was_removed(view, node.name, &is_removed, err));
    *ret = (struct job_home){.node = ""};
    if (!is_removed)
        memcpy(ret->node, node.name, sizeof ret->node);
    return STATUS_OK;
}

enum status state_get_used_home(struct state_view *view, const struct job_spec *spec, struct job_home *ret,
                                struct error *err)
{
    *ret = (struct job_home){.node = ""};
    if (spec_named_node(spec) != NULL || spec->rules.has_hook != 0) /* calls are spread */
        return STATUS_OK;

    TRY(state_get_home(view, spec, ret, err));
    if (ret->node[0] != '\0') {
        struct node_row node;
        TRY(state_get_node(view, ret->node, &node, err));
        if (!node_is_selected(&node, spec, NULL))
            ret->node[0] = '\0';
    }
    if (ret->node[0] == '\0' && spec->rules.first_home.size > 0)
        (void)snprintf(ret->node, sizeof ret->node, "%s", texts_next(spec->rules.first_home, NULL));
    return STATUS_OK;
}

bool node_pairs_next(struct bytes pairs, struct node_pair *pair)
{
    pair->node = texts_next(pairs, pair->text);
    pair->text = pair->node != NULL ? texts_next(pairs, pair->node) : NULL;
    return pair->text != NULL;
}

const char *node_pairs_find(struct bytes pairs, const char *node)
{
    for (struct node_pair pair = {NULL, NULL}; node_pairs_next(pairs, &pair);)
        if (strcmp(pair.node, node) == 0)
            return pair.text;
    return NULL;
}

void node_pairs_add(struct buffer *pairs, const char *node, const char *text)
{
    texts_add(pairs, node);
    texts_add(pairs, text);
}

void unfit_node_encode(uint64_t job, const char *node, const char *cause, struct buffer *out)
{
    put_tagged_header(out, COMMAND_UNFIT_NODE);
    put_u64(out, job);
    put_string(out, node);
    put_string(out, cause);
    fields_end(out, fields_begin(out));
}

enum status state_walk_placement_notes(struct state_view *view, placement_note_walk walk, void *arg, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&placement_notes_table), err);

    struct placement_note note;
    for (int count = 0; count < SCAN_ROWS_MAX && rows_next(&rows, &note); count++) {
        struct job_spec job;
        const enum status status = state_get_spec(view, key_number(&rows.key, 0), &job, err);
        if (status != STATUS_OK)
            return rows_end(&rows, or_absent(status));

        const bool fits_placement = (note.kind == NOTE_LEFT_OUT) == (job.placement == PLACEMENT_ALL);
        const bool is_current = job.enabled && fits_placement;
        if (is_current && !walk(arg, &job, &note))
            break;
    }
    return rows_end(&rows, STATUS_OK);
}
