/* Linked into programs with --wrap=state_apply: writes the entries of each state that begins empty to a file in
 * TAP_FOLDER, each as its term (u64) and its command (blob). A build that does not define it reads that variable. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "state/state.h"

#ifndef TAP_FOLDER
#define TAP_FOLDER getenv("TAP_FOLDER")
#endif

enum { TAPS_MAX = 64 };

static struct tap {
    const struct state *state;
    uint64_t next_index;
    char path[4096];
} taps[TAPS_MAX];
static unsigned tap_count;

__typeof__(state_apply) __real_state_apply, __wrap_state_apply;

/* NULL: the state came from a snapshot or from the disk. */
static struct tap *tap_of(const struct state *state, uint64_t index)
{
    const char *folder = TAP_FOLDER;
    struct tap *found = NULL;
    if (folder == NULL)
        return NULL;
    for (unsigned i = 0; i < TAPS_MAX; i++)
        if (taps[i].state == state)
            found = &taps[i];
    if (index != 1)
        return found != NULL && found->next_index == index ? found : NULL;
    if (found == NULL)
        found = &taps[tap_count++ % TAPS_MAX];
    *found = (struct tap){.state = state};
    (void)snprintf(found->path, sizeof found->path, "%s/XXXXXX", folder); /* process ids repeat in a long run */
    if (close(mkstemp(found->path)) != 0)
        abort();
    return found;
}

enum status __wrap_state_apply(struct state *state, const struct state_entry *entries, uint32_t count,
                               struct apply_result *results, struct state_changes *changes, struct error *err)
{
    const enum status status = __real_state_apply(state, entries, count, results, changes, err);
    struct tap *tap = status || count == 0 ? NULL : tap_of(state, entries[0].index);
    FILE *file = tap != NULL ? fopen(tap->path, "ae") : NULL;
    if (file == NULL)
        return status;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t size = (uint32_t)entries[i].command.size;
        if (fwrite(&entries[i].term, sizeof entries[i].term, 1, file) != 1 ||
            fwrite(&size, sizeof size, 1, file) != 1 ||
            (size > 0 && fwrite(entries[i].command.data, size, 1, file) != 1))
            abort();
    }
    tap->next_index = entries[0].index + count;
    if (fclose(file) != 0)
        abort();
    return status;
}
