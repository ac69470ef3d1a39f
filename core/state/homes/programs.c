/* The table and the command with which nodes announce their programs. */
#include "state/homes/programs.h"

#include <string.h>

#include "state/state_internal.h"

/* Tags are on disk: append only. */
static const struct member_field program_fields[] = {TEXTS(1, node_programs, list)};

const struct row_table node_programs_table = {
    .name = "node_programs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(207), KEY_NAME(1, NODE_NAME_MAX)},
    ROW_FIELDS(node_programs, program_fields),
    .limit = {LIMIT_COUNT, "the nodes at the newest NODE_PROGRAMS", NULL},
};

void node_programs_add(struct buffer *list, const char *executor, enum program_kind kind)
{
    buffer_append_char(list, (char)('0' + kind));
    texts_add(list, executor);
}

enum program_kind node_programs_find(struct bytes list, const char *executor)
{
    for (const char *entry = NULL; (entry = texts_next(list, entry)) != NULL;)
        if (entry[0] != '\0' && strcmp(entry + 1, executor) == 0)
            return entry[0] == '0' + PROGRAM_ANYWHERE ? PROGRAM_ANYWHERE : PROGRAM_LOCAL;
    return PROGRAM_NONE;
}

void node_programs_encode(const char *node, struct bytes list, struct buffer *out)
{
    put_tagged_header(out, COMMAND_NODE_PROGRAMS);
    put_string(out, node);
    put_blob(out, list.data, list.size);
    fields_end(out, fields_begin(out));
}

enum status state_get_program_kind(struct state_view *view, const char *executor, enum program_kind *ret,
                                   struct error *err)
{
    *ret = PROGRAM_NONE;
    struct node_programs row;
    struct rows rows = rows_of(view, KEY(&node_programs_table), err);
    while (rows_next(&rows, &row)) {
        const enum program_kind kind = node_programs_find(row.list, executor);
        if (kind > *ret)
            *ret = kind;
    }
    return rows_end(&rows, STATUS_OK);
}

enum program_kind job_program_kind(const struct job_spec *spec)
{
    if (spec->rules.program == PROGRAM_NONE)
        return PROGRAM_NONE;

    const bool runs_anywhere = spec->rules.program == PROGRAM_ANYWHERE && spec->rules.user[0] == '\0';
    return runs_anywhere ? PROGRAM_ANYWHERE : PROGRAM_LOCAL;
}

void run_note_program(const struct job_spec *spec, struct open_run *run)
{
    /* A replay may have the executor of an older version. */
    const bool is_of_program = spec->rules.program != PROGRAM_NONE && strcmp(run->executor, spec->executor) == 0;
    run->extras.program = is_of_program ? job_program_kind(spec) : PROGRAM_NONE;
}

bool run_is_command(const struct open_run *run)
{
    return run->extras.program != PROGRAM_NONE || strcmp(run->executor, "shell") == 0;
}
