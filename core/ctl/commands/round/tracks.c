#include "ctl/commands/round/tracks.h"

enum { NONE = TRACKS_MAX, PARENTS_APART_MAX = 3 /* a step with more parents gets them in one track */ };
enum input { INPUT_NONE, INPUT_GOES_ON, INPUT_ENDS };

struct track_row tracks_passing(const struct tracks *tracks, const char *line)
{
    struct track_row row = {{NULL}};
    for (size_t i = 0; i < TRACKS_MAX; i++)
        row.cells[2 * i] = tracks->targets[i].count > 0 ? line : NULL;
    return row;
}

/* It passes behind other tracks. */
static void draw_line(struct track_row *row, size_t from, size_t to)
{
    for (size_t i = 2 * from + 1; i < 2 * to; i++)
        if (row->cells[i] == NULL)
            row->cells[i] = "─";
}

static void take_inputs(struct tracks *tracks, uint32_t index, enum input inputs[TRACKS_MAX])
{
    for (size_t i = 0; i < TRACKS_MAX; i++) {
        struct step_list *targets = &tracks->targets[i];
        inputs[i] = INPUT_NONE;
        if (targets->count > 0 && targets->items[0] == index) {
            targets->items++;
            inputs[i] = --targets->count > 0 ? INPUT_GOES_ON : INPUT_ENDS;
        }
    }
}

static uint32_t find_free(const struct tracks *tracks, uint32_t from, uint32_t count)
{
    for (uint32_t i = from; i + count <= TRACKS_MAX; i++)
        if (tracks->targets[i].count == 0 && tracks->targets[i + count - 1].count == 0)
            return i;
    return NONE;
}

static uint32_t choose_column(const struct tracks *tracks, const struct drawn_step *step, uint32_t index,
                              const enum input inputs[TRACKS_MAX])
{
    uint32_t behind_inputs = 0;
    if (index > step->first_sibling)
        return tracks->column;
    for (uint32_t i = 0; i < TRACKS_MAX; i++) {
        if (inputs[i] == INPUT_ENDS && index == step->last_sibling)
            return i;
        behind_inputs = inputs[i] != INPUT_NONE ? i + 1 : behind_inputs;
    }
    if (index == step->last_sibling)
        return find_free(tracks, 0, 1);
    return find_free(tracks, behind_inputs, step->children.count > 0 ? 2 : 1);
}

static void draw_inputs(struct tracks *tracks, const enum input inputs[TRACKS_MAX])
{
    static const char *const shapes[][3] = {[INPUT_GOES_ON] = {"├", "┼", "┤"}, [INPUT_ENDS] = {"╰", "┴", "╯"}};
    size_t left = tracks->column, right = tracks->column;
    for (size_t i = 0; i < TRACKS_MAX; i++) {
        left = inputs[i] != INPUT_NONE && i < left ? i : left;
        right = inputs[i] != INPUT_NONE && i > right ? i : right;
    }
    tracks->row = tracks_passing(tracks, "│");
    for (size_t i = left; i <= right; i++)
        if (inputs[i] != INPUT_NONE)
            tracks->row.cells[2 * i] = shapes[inputs[i]][i == left ? 0 : i < right ? 1 : 2];
    draw_line(&tracks->row, left, right);
    tracks->row.cells[2 * (size_t)tracks->column] = NULL;
}

static uint32_t find_equal(const struct tracks *tracks, uint32_t own)
{
    const struct step_list *wanted = &tracks->targets[own];
    for (uint32_t i = 0; i < TRACKS_MAX; i++)
        if (i != own && tracks->targets[i].count == wanted->count &&
            memcmp(tracks->targets[i].items, wanted->items, wanted->count * sizeof *wanted->items) == 0)
            return i;
    return NONE;
}

/* The right one of the two tracks goes on in the left one. */
static void move_left(struct tracks *tracks, size_t a, size_t b)
{
    const size_t to = a < b ? a : b, from = a < b ? b : a;
    tracks->below = tracks_passing(tracks, "│");
    tracks->below.cells[2 * to] = tracks->targets[to].count > 0 ? "├" : "╭";
    tracks->below.cells[2 * from] = "╯";
    draw_line(&tracks->below, to, from);
    tracks->targets[to] = tracks->targets[from];
    tracks->targets[from].count = 0;
    tracks->has_below = true;
}

static void draw_output(struct tracks *tracks, const struct drawn_steps *steps, uint32_t index)
{
    const struct drawn_step *step = &steps->items[index];
    const bool is_rung = step->first_sibling < step->last_sibling;
    const uint32_t own = tracks->column + is_rung;
    tracks->targets[own] = step->children;
    if (is_rung) {
        tracks->row.cells[2 * (size_t)own - 1] = "→";
        tracks->row.cells[2 * (size_t)own] = index == step->first_sibling ? "╮" : "┤";
    }
    if (index < step->last_sibling)
        return;
    const bool may_join = is_rung || steps->items[step->children.items[0]].parents.count > PARENTS_APART_MAX;
    uint32_t other = may_join ? find_equal(tracks, own) : NONE;
    if (other == NONE && is_rung && find_free(tracks, 0, 1) < tracks->column)
        other = find_free(tracks, 0, 1);
    if (other != NONE)
        move_left(tracks, own, other);
}

bool tracks_add(struct tracks *tracks, const struct drawn_steps *steps, uint32_t index)
{
    enum input inputs[TRACKS_MAX];
    take_inputs(tracks, index, inputs);
    tracks->column = choose_column(tracks, &steps->items[index], index, inputs);
    if (tracks->column == NONE)
        return false;
    tracks->has_below = false;
    draw_inputs(tracks, inputs);
    if (steps->items[index].children.count > 0)
        draw_output(tracks, steps, index);
    for (uint32_t i = tracks->width; i < 2 * TRACKS_MAX; i++)
        if (tracks->row.cells[i] != NULL || i == 2 * tracks->column)
            tracks->width = i + 1;
    return true;
}
