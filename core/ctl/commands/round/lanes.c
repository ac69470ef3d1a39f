#include "ctl/commands/round/lanes.h"

enum { NONE = LANES_MAX, PARENTS_APART_MAX = 3 /* a step with more parents gets them in one lane */ };
enum input { INPUT_NONE, INPUT_GOES_ON, INPUT_ENDS };

struct lane_row lanes_passing(const struct lanes *lanes, const char *line)
{
    struct lane_row row = {{NULL}};
    for (size_t i = 0; i < LANES_MAX; i++)
        row.cells[2 * i] = lanes->targets[i].count > 0 ? line : NULL;
    return row;
}

/* It passes behind other lanes. */
static void draw_line(struct lane_row *row, size_t from, size_t to)
{
    for (size_t i = 2 * from + 1; i < 2 * to; i++)
        if (row->cells[i] == NULL)
            row->cells[i] = "─";
}

static void take_inputs(struct lanes *lanes, uint32_t index, enum input inputs[LANES_MAX])
{
    for (size_t i = 0; i < LANES_MAX; i++) {
        struct step_list *targets = &lanes->targets[i];
        inputs[i] = INPUT_NONE;
        if (targets->count > 0 && targets->items[0] == index) {
            targets->items++;
            inputs[i] = --targets->count > 0 ? INPUT_GOES_ON : INPUT_ENDS;
        }
    }
}

static uint32_t find_free(const struct lanes *lanes, uint32_t from, uint32_t count)
{
    for (uint32_t i = from; i + count <= LANES_MAX; i++)
        if (lanes->targets[i].count == 0 && lanes->targets[i + count - 1].count == 0)
            return i;
    return NONE;
}

static uint32_t choose_column(const struct lanes *lanes, const struct drawn_step *step, uint32_t index,
                              const enum input inputs[LANES_MAX])
{
    uint32_t behind_inputs = 0;
    if (index > step->first_sibling)
        return lanes->column;
    for (uint32_t i = 0; i < LANES_MAX; i++) {
        if (inputs[i] == INPUT_ENDS && index == step->last_sibling)
            return i;
        behind_inputs = inputs[i] != INPUT_NONE ? i + 1 : behind_inputs;
    }
    if (index == step->last_sibling)
        return find_free(lanes, 0, 1);
    return find_free(lanes, behind_inputs, step->children.count > 0 ? 2 : 1);
}

static void draw_inputs(struct lanes *lanes, const enum input inputs[LANES_MAX])
{
    static const char *const shapes[][3] = {[INPUT_GOES_ON] = {"├", "┼", "┤"}, [INPUT_ENDS] = {"╰", "┴", "╯"}};
    size_t left = lanes->column, right = lanes->column;
    for (size_t i = 0; i < LANES_MAX; i++) {
        left = inputs[i] != INPUT_NONE && i < left ? i : left;
        right = inputs[i] != INPUT_NONE && i > right ? i : right;
    }
    lanes->row = lanes_passing(lanes, "│");
    for (size_t i = left; i <= right; i++)
        if (inputs[i] != INPUT_NONE)
            lanes->row.cells[2 * i] = shapes[inputs[i]][i == left ? 0 : i < right ? 1 : 2];
    draw_line(&lanes->row, left, right);
    lanes->row.cells[2 * (size_t)lanes->column] = NULL;
}

static uint32_t find_equal(const struct lanes *lanes, uint32_t own)
{
    const struct step_list *wanted = &lanes->targets[own];
    for (uint32_t i = 0; i < LANES_MAX; i++)
        if (i != own && lanes->targets[i].count == wanted->count &&
            memcmp(lanes->targets[i].items, wanted->items, wanted->count * sizeof *wanted->items) == 0)
            return i;
    return NONE;
}

/* The right one of the two lanes goes on in the left one. */
static void move_left(struct lanes *lanes, size_t a, size_t b)
{
    const size_t to = a < b ? a : b, from = a < b ? b : a;
    lanes->below = lanes_passing(lanes, "│");
    lanes->below.cells[2 * to] = lanes->targets[to].count > 0 ? "├" : "╭";
    lanes->below.cells[2 * from] = "╯";
    draw_line(&lanes->below, to, from);
    lanes->targets[to] = lanes->targets[from];
    lanes->targets[from].count = 0;
    lanes->has_below = true;
}

static void draw_output(struct lanes *lanes, const struct drawn_steps *steps, uint32_t index)
{
    const struct drawn_step *step = &steps->items[index];
    const bool is_rung = step->first_sibling < step->last_sibling;
    const uint32_t own = lanes->column + is_rung;
    lanes->targets[own] = step->children;
    if (is_rung) {
        lanes->row.cells[2 * (size_t)own - 1] = "→";
        lanes->row.cells[2 * (size_t)own] = index == step->first_sibling ? "╮" : "┤";
    }
    if (index < step->last_sibling)
        return;
    const bool may_join = is_rung || steps->items[step->children.items[0]].parents.count > PARENTS_APART_MAX;
    uint32_t other = may_join ? find_equal(lanes, own) : NONE;
    if (other == NONE && is_rung && find_free(lanes, 0, 1) < lanes->column)
        other = find_free(lanes, 0, 1);
    if (other != NONE)
        move_left(lanes, own, other);
}

bool lanes_add(struct lanes *lanes, const struct drawn_steps *steps, uint32_t index)
{
    enum input inputs[LANES_MAX];
    take_inputs(lanes, index, inputs);
    lanes->column = choose_column(lanes, &steps->items[index], index, inputs);
    if (lanes->column == NONE)
        return false;
    lanes->has_below = false;
    draw_inputs(lanes, inputs);
    if (steps->items[index].children.count > 0)
        draw_output(lanes, steps, index);
    for (uint32_t i = lanes->width; i < 2 * LANES_MAX; i++)
        if (lanes->row.cells[i] != NULL || i == 2 * lanes->column)
            lanes->width = i + 1;
    return true;
}
