#include "agent/redial.h"

#include "agent/text.h"

enum { SHUFFLED_MAX = 64, NEXT_ADDRESS_MS = 100, FIRST_WAIT_MS = 1000, DOUBLINGS_MAX = 12 };

void redial_init(struct redial *redial, uint64_t seed)
{
    *redial = (struct redial){0};
    random_seed(&redial->random, seed);
}

static void add_shuffled(struct redial *redial, const char *list)
{
    const char *words[SHUFFLED_MAX];
    char word[NETWORK_TARGET_SIZE];
    uint32_t count = 0;
    for (const char *start = list; count < SHUFFLED_MAX && protocol_list_next(&list, word, sizeof word); start = list)
        words[count++] = start;
    for (; count > 0; count--) {
        uint64_t index = random_below(&redial->random, count);
        if (protocol_list_next(&words[index], word, sizeof word) && strcmp(word, redial->target) != 0)
            (void)protocol_list_add(redial->pass, sizeof redial->pass, word);
        words[index] = words[count - 1];
    }
}

static void begin_pass(struct redial *redial, const struct identity *identity)
{
    redial->next = 0;
    TEXT_COPY(redial->pass, identity->socket);
    if (identity->socket[0] != '\0')
        return;
    add_shuffled(redial, identity->learned);
    add_shuffled(redial, identity->addresses);
    if (protocol_list_has(identity->learned, redial->target) || protocol_list_has(identity->addresses, redial->target))
        (void)protocol_list_add(redial->pass, sizeof redial->pass, redial->target);
}

bool redial_pass_is_over(const struct redial *redial)
{
    return redial->pass[redial->next] == '\0';
}

void redial_take(struct redial *redial, const struct identity *identity)
{
    if (redial_pass_is_over(redial))
        begin_pass(redial, identity);
    const char *cursor = redial->pass + redial->next;
    if (!protocol_list_next(&cursor, redial->target, sizeof redial->target))
        redial->target[0] = '\0';
    redial->next = (size_t)(cursor - redial->pass);
}

static int64_t between(struct redial *redial, int64_t least_ms, int64_t most_ms)
{
    return least_ms + (int64_t)random_below(&redial->random, (uint64_t)(most_ms - least_ms + 1));
}

static int64_t back_off(struct redial *redial, int64_t limit_ms)
{
    int64_t wait_ms = (int64_t)FIRST_WAIT_MS << redial->failed_passes;
    redial->failed_passes += redial->failed_passes < DOUBLINGS_MAX;
    redial->next = strlen(redial->pass);
    if (wait_ms > limit_ms)
        wait_ms = limit_ms;
    return between(redial, wait_ms / 2, wait_ms);
}

int64_t redial_after_loss(struct redial *redial, enum urgency urgency)
{
    redial->failed_passes = 0;
    redial->next = strlen(redial->pass);
    if (urgency == URGENCY_LEASED)
        return between(redial, 0, NEXT_ADDRESS_MS);
    return between(redial, NEXT_ADDRESS_MS, urgency == URGENCY_OPEN ? FIRST_WAIT_MS : REDIAL_SPREAD_MS);
}

int64_t redial_after_failure(struct redial *redial, enum urgency urgency)
{
    if (!redial_pass_is_over(redial))
        return between(redial, 0, NEXT_ADDRESS_MS);
    return back_off(redial, urgency == URGENCY_LEASED ? FIRST_WAIT_MS : REDIAL_WAIT_MAX_MS);
}

int64_t redial_after_refusal(struct redial *redial, bool is_certain)
{
    if (is_certain)
        redial->failed_passes = DOUBLINGS_MAX;
    return back_off(redial, REDIAL_REFUSED_MAX_MS);
}
