#include "lib/base/loop/budget.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/id.h"

struct budget_answer {
    uint64_t question;
    int answer;
};

static _Thread_local struct budget *current;

void budget_deinit(struct budget *budget)
{
    free(budget->answers);
}

void budget_enter(struct budget *budget)
{
    budget->next = 0;
    budget->has_begun = budget->is_spent = budget->has_progress = false;
    budget->outer = current;
    current = budget;
}

bool budget_leave(struct budget *budget)
{
    current = budget->outer;
    return budget->is_spent;
}

bool budget_is_spent(void)
{
    if (current == NULL)
        return false;
    if (!current->has_begun)
        current->slice = turn_slice_begin();
    else if (!current->is_spent)
        current->is_spent = turn_slice_is_over(current->slice);
    current->has_begun = true;
    return current->is_spent;
}

enum status budget_refusal(struct error *err)
{
    return error_set(err, STATUS_BUSY, "the check continues later");
}

/* Forgets the answers behind it: they belong to a try that asked other questions. */
static void remember(struct budget *budget, struct budget_answer answer)
{
    if (!ARRAY_RESERVE(&budget->answers, &budget->capacity, budget->next + 1))
        return;
    budget->answers[budget->next++] = answer;
    budget->count = budget->next;
    budget->has_progress = true;
}

bool budget_ask(uint64_t rules, struct bytes text, int (*answer)(const void *arg, struct bytes text), const void *arg,
                int *ret)
{
    struct budget *budget = current;
    if (budget == NULL) {
        *ret = answer(arg, text);
        return true;
    }
    if (budget->seed == 0) /* so that nobody can choose a value that gets the answer for another one */
        random_bytes_secure(&budget->seed, sizeof budget->seed);
    const uint64_t question = hash64(budget->seed ^ rules, text.data, text.size);
    if (budget->next < budget->count && budget->answers[budget->next].question == question) {
        *ret = budget->answers[budget->next++].answer;
        return true;
    }
    if (budget_is_spent())
        return false;
    *ret = answer(arg, text);
    remember(budget, (struct budget_answer){question, *ret});
    return true;
}
