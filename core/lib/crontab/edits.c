#include "lib/crontab/edits.h"

static bool is_same(const struct id *a, const struct id *b)
{
    return id_compare(a, b) == 0;
}

static bool shares_digest(const struct id *known, const struct cron_present_line *line, enum cron_digest digest)
{
    return !id_is_zero(&known[digest]) && is_same(&known[digest], &line->digests[digest]);
}

static bool is_free(const struct cron_present_line *line)
{
    return id_is_zero(&line->marker) && !line->is_matched;
}

static void find_marked(struct cron_marked_line *known, const struct cron_present_line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!is_same(&lines[i].marker, &known->marker))
            continue;
        known->is_marked_twice = known->marked != NULL;
        if (known->marked == NULL)
            known->marked = &lines[i];
    }
    known->is_edited = known->marked != NULL && !shares_digest(known->digests, known->marked, CRON_SAME_TEXT);
}

/* Beside a marked line, an equal line under other variables does other work, so it is a new line. */
static void find_copy(struct cron_marked_line *known, const struct id *digests, enum cron_digest digest,
                      struct cron_present_line *lines, size_t count)
{
    for (size_t i = 0; i < count && known->copy == NULL; i++) {
        const bool has_other_variables =
            known->marked != NULL && !is_same(&lines[i].variables, &known->marked->variables);
        if (!is_free(&lines[i]) || has_other_variables || !shares_digest(digests, &lines[i], digest))
            continue;
        lines[i].is_matched = true;
        known->copy = &lines[i];
    }
}

/* Cron may have the line as it was, or as its marked line is now. Masks can make different lines one entry, so an entry
 * only counts if the marked line has lost it. */
static void find_any_copy(struct cron_marked_line *known, struct cron_present_line *lines, size_t count)
{
    for (enum cron_digest digest = CRON_SAME_ENTRY; digest <= CRON_SAME_TEXT; digest++)
        if (known->marked == NULL || !shares_digest(known->digests, known->marked, digest))
            find_copy(known, known->digests, digest, lines, count);
    if (known->marked != NULL)
        find_copy(known, known->marked->digests, CRON_SAME_TEXT, lines, count);
}

/* With CRON_DIGEST_COUNT, any new line succeeds it. */
static void find_successor(struct cron_marked_line *known, enum cron_digest digest, struct cron_present_line *lines,
                           size_t count)
{
    const bool is_gone = known->marked == NULL && known->copy == NULL;
    for (size_t i = 0; i < count && is_gone && known->successor == NULL; i++) {
        const bool is_alike = digest == CRON_DIGEST_COUNT || shares_digest(known->digests, &lines[i], digest);
        if (!is_free(&lines[i]) || lines[i].was_of_cron || !is_alike)
            continue;
        lines[i].is_matched = true;
        known->successor = &lines[i];
    }
}

void cron_find_edits(struct cron_marked_line *known, size_t known_count, struct cron_present_line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++)
        lines[i].is_matched = false;

    /* Of several equal lines, those that have lost their marker are the first to be back. */
    for (size_t i = 0; i < known_count; i++) {
        find_marked(&known[i], lines, count);
        if (known[i].marked == NULL)
            find_any_copy(&known[i], lines, count);
    }
    for (size_t i = 0; i < known_count; i++)
        if (known[i].marked != NULL)
            find_any_copy(&known[i], lines, count);

    for (enum cron_digest digest = CRON_SAME_COMMAND; digest <= CRON_DIGEST_COUNT; digest++)
        for (size_t i = 0; i < known_count; i++)
            find_successor(&known[i], digest, lines, count);
}
