/* The adoptions and releases of one file. The order makes them safe against a crash: intents, sync, rename, stages. */
#include "agent/cron/adoptions_internal.h"

#include "agent/cron/handover.h"
#include "lib/base/logging.h"

struct edit {
    struct adoptions *adoptions;
    const char *path;
    struct crontab *crontab;
    int64_t now_ms;
    uint32_t adopted, released;
};

bool edit_is_wanted(const struct adoptions *adoptions, const struct adoption *adoption, int64_t now_ms)
{
    if (adoption->state.stage == ADOPTION_PENDING)
        return adoptions->config.inventory->is_known;
    return adoption->state.stage == ADOPTION_RELEASING &&
           handover_opening_ms(adoption->failed_ms) != handover_opening_ms(now_ms);
}

/* The next job from *index on that takes part; NULL: none. */
static struct adoption *next_job(const struct edit *edit, size_t *index)
{
    while (*index < cron_ledger_count(&edit->adoptions->ledger)) {
        struct adoption *adoption = cron_ledger_at(&edit->adoptions->ledger, (*index)++);
        if (edit_is_wanted(edit->adoptions, adoption, edit->now_ms) && strcmp(adoption->path, edit->path) == 0)
            return adoption;
    }
    return NULL;
}

/* --- what may be adopted --- */

/* Whether it is the digest of the same text, made while cron was stopped. */
static bool is_of_stopped_cron(const uint8_t given[CRON_DIGEST_SIZE], const uint8_t digest[CRON_DIGEST_SIZE])
{
    uint8_t toggled[CRON_DIGEST_SIZE];
    memcpy(toggled, digest, sizeof toggled);
    cron_digest_toggle_stopped(toggled);
    return memcmp(given, toggled, sizeof toggled) == 0;
}

static bool is_of_same_text(const uint8_t given[CRON_DIGEST_SIZE], const uint8_t digest[CRON_DIGEST_SIZE])
{
    return memcmp(given, digest, CRON_DIGEST_SIZE) == 0 || is_of_stopped_cron(given, digest);
}

/* The digest covers each byte but markers and notice, so the lines have the order of the inventory. */
static void note_offers(const struct edit *edit, const uint8_t digest[CRON_DIGEST_SIZE])
{
    struct cron_inventory_reader reader =
        cron_inventory_reader_of(buffer_bytes(&edit->adoptions->config.inventory->bytes));
    const struct crontab *crontab = edit->crontab;
    size_t index = 0;
    for (struct cron_item item; cron_inventory_next(&reader, &item);) {
        if (item.place.obstacle != CRON_OBSTACLE_NONE || !id_is_zero(&item.place.job) ||
            strcmp(item.place.path, edit->path) != 0 || !is_of_same_text(item.place.file_digest, digest))
            continue;
        const struct id entry = cron_entry_id(item.entry_bytes);
        while (index < crontab->count && id_compare(&crontab->lines[index].entry, &entry) != 0)
            index++;
        if (index < crontab->count)
            crontab->lines[index].is_offered = true;
    }
}

/* NULL: no reason against it. `line` may be NULL. */
static const char *refusal(const struct adoptions_config *config, const struct adoption *adoption,
                           const struct crontab_line *line, const uint8_t digest[CRON_DIGEST_SIZE])
{
    const struct settings *settings = config->settings;
    if (config->replaces_cron != NULL && *config->replaces_cron)
        return "the agent replaces cron on this host, so only the files say what runs";
    if (!settings->allows_adopt)
        return cron_obstacle_text(CRON_OBSTACLE_HOST_NOT_ALLOWED);
    if (!is_of_same_text(adoption->digest, digest))
        return "the file has changed since the preview; adopt the line again";
    if (line == NULL || !id_is_zero(&line->new_job))
        return "the file does not have the line, or another job has adopted it";
    if (!settings_allow_user(settings, line->user))
        return cron_obstacle_text(CRON_OBSTACLE_USER_NOT_ALLOWED);
    if (!allowed_has(&settings->executors, "shell"))
        return "agent.yaml does not allow the executor shell";
    return settings->has_inventory && line->is_offered ? NULL : "the inventory of this host does not offer the line";
}

/* `of_file`: a reason against all lines, or NULL. */
static void plan_adoption(struct edit *edit, struct adoption *adoption, const uint8_t digest[CRON_DIGEST_SIZE],
                          const char *of_file)
{
    struct crontab_line *line = crontab_find_unmarked(edit->crontab, &adoption->entry);
    const char *reason = refusal(&edit->adoptions->config, adoption, line, digest);
    const bool is_cron_running = edit->crontab->system.is_running && !edit->adoptions->config.settings->is_cron_stopped;
    if (reason == NULL && !is_cron_running && !is_of_stopped_cron(adoption->digest, digest))
        reason = "cron has stopped since the preview; start it, or adopt the line with --force";
    if (reason != NULL || of_file != NULL) {
        adoption_move(edit->adoptions, adoption, ADOPTION_FAILED, reason != NULL ? reason : of_file);
        return;
    }
    line->new_job = adoption->job;
    adoption->shape = line->shape;
    adoption->has_old_masks = false;
    adoption->wording = line->wording;
    adoption->work = line->work;
    adoption->intent_ms = edit->now_ms;
    edit->adoptions->ledger.is_dirty = true;
    edit->adopted++;
}

static void plan(struct edit *edit)
{
    const struct crontab *crontab = edit->crontab;
    uint8_t digest[CRON_DIGEST_SIZE];
    uint32_t line;
    size_t index = 0;
    const enum cron_obstacle obstacle = cron_file_obstacle(&crontab->system, edit->path, &crontab->file, &line);
    cron_table_digest(buffer_bytes(&crontab->file.text), edit->adoptions->config.key, digest);
    note_offers(edit, digest);
    for (struct adoption *adoption; (adoption = next_job(edit, &index)) != NULL;) {
        if (adoption->state.stage == ADOPTION_PENDING)
            plan_adoption(edit, adoption, digest, cron_obstacle_text(obstacle));
        else
            edit->released++;
    }
}

/* --- the rename and its outcome --- */

static bool is_releasing(void *arg, const struct id *job)
{
    const struct adoption *adoption = cron_ledger_find(arg, job);
    return adoption != NULL && adoption->state.stage == ADOPTION_RELEASING;
}

/* A release is safe without its intent, because the check before each start finds the line. So a full data directory
 * does not hold it up. */
static enum status store(const struct edit *edit, int64_t *ret_ms, struct error *err)
{
    struct ledger *ledger = &edit->adoptions->ledger;
    if (cron_ledger_sync(ledger, err) != STATUS_OK && edit->adopted > 0)
        return err->code;
    return crontab_store(edit->crontab, is_releasing, ledger, edit->adoptions->config.clock,
                         handover_closing_ms(edit->now_ms), ret_ms, err);
}

static void complete(const struct edit *edit, int64_t at_ms)
{
    size_t index = 0;
    for (struct adoption *adoption; (adoption = next_job(edit, &index)) != NULL;) {
        const bool is_adopted = adoption->state.stage == ADOPTION_PENDING;
        if (is_adopted)
            adoption->state.since_ms = at_ms;
        adoption_move(edit->adoptions, adoption, is_adopted ? ADOPTION_ACTIVE : ADOPTION_RELEASED, "");
    }
    LOG_INFO("crontab changed", LOG_STRING("file", edit->path), LOG_U64("adopted", edit->adopted),
             LOG_U64("released", edit->released));
}

/* A job whose release has failed continues to run. */
static void take_back(const struct edit *edit, const struct error *err)
{
    size_t index = 0;
    for (struct adoption *adoption; (adoption = next_job(edit, &index)) != NULL;) {
        const bool is_release = adoption->state.stage == ADOPTION_RELEASING;
        adoption->intent_ms = 0;
        if (err->code == STATUS_STALE)
            continue;
        adoption->failed_ms = is_release ? edit->now_ms : 0;
        adoption_move(edit->adoptions, adoption, is_release ? ADOPTION_RELEASING : ADOPTION_FAILED, err->message);
    }
    edit->adoptions->ledger.is_dirty = true;
}

bool edit_file(struct adoptions *adoptions, const char *path)
{
    struct edit edit = {adoptions, path, .now_ms = adoptions_now_ms(adoptions)};
    struct error err;
    int64_t at_ms = 0;
    if (!handover_is_open(edit.now_ms))
        return false;
    enum status status = crontab_load(adoptions->config.root, path, &edit.crontab, &err);
    if (status == STATUS_OK)
        plan(&edit);
    if (edit.adopted + edit.released > 0 && (status = store(&edit, &at_ms, &err)) == STATUS_OK)
        complete(&edit, at_ms);
    if (status != STATUS_OK)
        take_back(&edit, &err);
    crontab_free(edit.crontab);
    return status != STATUS_STALE;
}
