/* What the crontab says about a job: after a crash, twice a minute, and before each start. */
#include "agent/cron/adoptions_internal.h"

#include <dirent.h>
#include <stdio.h>

#include "agent/cron/secrets.h"
#include "agent/text.h"
#include "lib/base/logging.h"

/* NULL: the file or the line is missing. Valid until the next find_place. */
struct place {
    const struct crontab *crontab;
    const struct crontab_line *marked, *unmarked;
    struct cron_marked_line edits;
};

void follow_unload(struct adoptions *adoptions, bool keeps_old)
{
    for (uint32_t i = 0; i < LOADED_MAX; i++) {
        if (keeps_old && adoptions->loaded[i] != NULL && adoptions->loaded[i]->is_old)
            continue;
        crontab_free(adoptions->loaded[i]);
        adoptions->loaded[i] = NULL;
    }
}

static enum status load(struct adoptions *adoptions, const char *path, const struct crontab **ret, struct error *err)
{
    struct crontab **slot = NULL;
    for (uint32_t i = 0; i < LOADED_MAX; i++)
        if (adoptions->loaded[i] != NULL && strcmp(adoptions->loaded[i]->path, path) == 0)
            slot = &adoptions->loaded[i];
    if (slot == NULL || !crontab_is_current(*slot)) {
        slot = slot != NULL ? slot : &adoptions->loaded[adoptions->next_loaded++ % LOADED_MAX];
        crontab_free(*slot);
        *slot = NULL;
        if (crontab_load(adoptions->config.root, path, slot, err) != STATUS_OK)
            return err->code;
    }
    *ret = *slot;
    return crontab_check_size(*slot, err);
}

/* The id of the entry tells, unless the line has changed. A lost record or a rebuilt host has nothing else. */
static void choose_masks(struct adoptions *adoptions, struct adoption *adoption, struct crontab_line *marked)
{
    crontab_line_choose_masks(marked, adoption->has_old_masks);
    if (id_compare(&marked->entry, &adoption->entry) == 0 || id_compare(&marked->other.entry, &adoption->entry) != 0)
        return;
    adoption->has_old_masks = !adoption->has_old_masks;
    adoptions->ledger.is_dirty = adoptions->is_inventory_old = true;
    crontab_line_choose_masks(marked, adoption->has_old_masks);
}

static struct place compare(const struct crontab *crontab, const struct adoption *adoption)
{
    struct place place = {.crontab = crontab,
                          .edits = {.marker = adoption->job, .digests[CRON_SAME_TEXT] = adoption->wording}};
    place.edits.digests[adoption->has_old_masks ? CRON_SAME_OLD_ENTRY : CRON_SAME_ENTRY] = adoption->entry;
    cron_find_edits(&place.edits, 1, crontab->present, crontab->count);

    if (place.edits.marked != NULL)
        place.marked = &crontab->lines[place.edits.marked - crontab->present];
    if (place.edits.copy != NULL)
        place.unmarked = &crontab->lines[place.edits.copy - crontab->present];
    return place;
}

static enum status look_in_file(struct adoptions *adoptions, struct adoption *adoption, struct place *ret,
                                struct error *err)
{
    *ret = (struct place){0};
    const enum status status = load(adoptions, adoption->path, &ret->crontab, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    struct crontab_line *marked = crontab_find_marked(ret->crontab, &adoption->job);
    if (marked != NULL)
        choose_masks(adoptions, adoption, marked);
    *ret = compare(ret->crontab, adoption);
    return STATUS_OK;
}

static bool is_ours(const struct place *place)
{
    return place->marked != NULL && place->unmarked == NULL;
}

/* --- lines that have moved --- */

static bool is_followed(const struct adoption *adoption)
{
    return adoption->state.stage != ADOPTION_FAILED && adoption->state.stage != ADOPTION_RELEASED;
}

/* Only root can write the files of /etc, while any user can copy a marker into a crontab of their own. */
static bool may_have_moved(const struct adoption *adoption, const struct place *place)
{
    return place->marked == NULL && place->unmarked == NULL && cron_path_owner(adoption->path) == NULL;
}

static bool has_line(const struct crontab *crontab, const struct adoption *adoption)
{
    const bool needs_marker = adoption->state.stage == ADOPTION_PENDING || adoption->state.stage == ADOPTION_RELEASING;
    const struct place place = compare(crontab, adoption);
    return place.marked != NULL || (!needs_marker && place.unmarked != NULL);
}

/* A rename to a name that cron ignores is the usual way to turn a file off. Its markers can still be removed. */
static void search_file(struct adoptions *adoptions, const char *path)
{
    const struct crontab *crontab = NULL;
    struct error ignored;                              /* the inventory has a note */
    enum cron_obstacle obstacle = CRON_OBSTACLE_COUNT; /* not asked yet: that can be slow */
    uint32_t line;
    if (load(adoptions, path, &crontab, &ignored) != STATUS_OK || crontab == NULL)
        return;
    for (size_t i = 0; i < cron_ledger_count(&adoptions->ledger); i++) {
        struct adoption *adoption = cron_ledger_at(&adoptions->ledger, i);
        if (!adoption->is_missing || !has_line(crontab, adoption))
            continue;
        if (obstacle == CRON_OBSTACLE_COUNT)
            obstacle = cron_file_obstacle(&crontab->system, path, &crontab->file, &line);
        if (obstacle != CRON_OBSTACLE_NONE && adoption->state.stage != ADOPTION_RELEASING)
            continue;
        LOG_INFO("adopted line has moved", LOG_STRING("from", adoption->path), LOG_STRING("to", path));
        TEXT_COPY(adoption->path, path);
        adoption->is_missing = false;
        adoptions->ledger.is_dirty = adoptions->is_inventory_old = true;
        adoptions->changes++;
    }
}

/* For all jobs at once, so that each file is read once. */
static void search_files(struct adoptions *adoptions)
{
    char path[FILE_PATH_SIZE];
    struct place place;
    struct error ignored; /* each start and each edit reports it */
    for (size_t i = 0; i < cron_ledger_count(&adoptions->ledger); i++) {
        struct adoption *adoption = cron_ledger_at(&adoptions->ledger, i);
        adoption->is_missing = is_followed(adoption) &&
                               look_in_file(adoptions, adoption, &place, &ignored) == STATUS_OK &&
                               may_have_moved(adoption, &place);
    }
    search_file(adoptions, "/etc/crontab");
    (void)snprintf(path, sizeof path, "%s/etc/cron.d", adoptions->config.root);
    DIR *listing = opendir(path);
    if (listing == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        (void)snprintf(path, sizeof path, "/etc/cron.d/%s", entry->d_name);
        if (entry->d_name[0] != '.')
            search_file(adoptions, path);
    }
    (void)closedir(listing);
}

/* May change the path of any job. */
static enum status search_place(struct adoptions *adoptions, struct adoption *adoption, struct place *ret,
                                struct error *err)
{
    const enum status status = look_in_file(adoptions, adoption, ret, err);
    const bool is_missing = status == STATUS_OK && may_have_moved(adoption, ret);
    adoption->is_missing &= is_missing;
    if (!is_missing || adoption->is_missing)
        return status;
    search_files(adoptions);
    return look_in_file(adoptions, adoption, ret, err);
}

/* A file counts as deleted only if its folder is there and does not have it. */
static enum status check_deleted(const char *root, const char *path, struct error *err)
{
    char full[FILE_PATH_SIZE];
    struct stat file;
    (void)snprintf(full, sizeof full, "%s%s", root, path);
    if (lstat(full, &file) == 0)
        return error_set(err, STATUS_IO, "%.200s is not a regular file", full);
    char *slash = strrchr(full, '/');
    if (slash != NULL)
        *slash = '\0';
    return stat(full, &file) == 0 ? STATUS_OK : error_set(err, STATUS_IO, "the folder %.200s is missing", full);
}

/* As search_place. A job whose crontab cannot be read stays ACTIVE and says so, and each of its starts fails. */
static enum status find_place(struct adoptions *adoptions, struct adoption *adoption, struct place *ret,
                              struct error *err)
{
    char text[ADOPTION_TEXT_SIZE];
    enum status status = search_place(adoptions, adoption, ret, err);
    if (adoption->state.stage != ADOPTION_ACTIVE)
        return status;
    if (status == STATUS_OK && ret->crontab == NULL)
        status = check_deleted(adoptions->config.root, adoption->path, err);
    if (status == STATUS_OK)
        return STATUS_OK;
    (void)snprintf(text, sizeof text, "the job cannot start, because the agent cannot read its crontab: %.180s",
                   err->message);
    adoption_move(adoptions, adoption, ADOPTION_ACTIVE, text);
    return status;
}

/* --- stages --- */

static bool is_job(void *arg, const struct id *job)
{
    return id_compare(arg, job) == 0;
}

static bool has_marker(struct adoption *adoption, const struct place *place)
{
    return place->marked != NULL ||
           (place->crontab != NULL &&
            crontab_text_has_marker(buffer_bytes(&place->crontab->file.text), is_job, &adoption->job));
}

bool follow_has_marker(struct adoptions *adoptions, struct adoption *adoption)
{
    struct place place;
    struct error ignored; /* the next look tries again */
    return look_in_file(adoptions, adoption, &place, &ignored) != STATUS_OK || has_marker(adoption, &place);
}

/* A line that cron has back may be edited further. It counts as deleted only if the file has fewer lines, too. */
static bool is_still_with_cron(struct adoption *adoption, const struct crontab *crontab)
{
    if (adoption->state.stage != ADOPTION_STOOD_DOWN || adoption->back_count == 0 || crontab == NULL)
        return false;
    const uint32_t count = changes_count_unmarked(crontab);
    bool is_there = count >= adoption->back_count;
    for (size_t i = 0; i < crontab->count && !is_there; i++)
        is_there =
            id_is_zero(&crontab->lines[i].job) && id_compare(&crontab->lines[i].wording, &adoption->back_wording) == 0;
    adoption->back_count = count;
    return is_there;
}

/* A marker behind a "#" counts as deleted. */
static bool begins_a_line(const struct id *job, const struct buffer *text)
{
    char marker[1 + CRON_MARKER_SIZE + 1] = "\n";
    cron_marker_format(job, marker + 1);
    return text->size >= CRON_MARKER_SIZE && (memcmp(text->data, marker + 1, CRON_MARKER_SIZE) == 0 ||
                                              memmem(text->data, text->size, marker, 1 + CRON_MARKER_SIZE) != NULL);
}

static bool runs_once(const struct adoptions *adoptions, const struct adoption *adoption)
{
    const struct adoptions_config *config = &adoptions->config;
    const struct job_copy *job = config->find_job != NULL ? config->find_job(config->arg, &adoption->job) : NULL;
    return job != NULL && !job->spec.rules.is_autonomous;
}

static void follow_loss(struct adoptions *adoptions, struct adoption *adoption, const struct place *place)
{
    char text[ADOPTION_TEXT_SIZE];
    enum adoption_stage stage = ADOPTION_STOOD_DOWN;
    const bool is_known = adoption->state.stage == stage && adoption->back_count > 0 && !adoption->is_to_give_back;
    adoption->is_to_give_back = false;
    adoption->state.can_adopt_again =
        place->unmarked != NULL && place->marked == NULL && id_compare(&place->unmarked->entry, &adoption->entry) == 0;
    if (place->unmarked != NULL) {
        adoption->back_wording = place->unmarked->wording;
        adoption->back_count = changes_count_unmarked(place->crontab);
        if (runs_once(adoptions, adoption))
            (void)snprintf(text, sizeof text,
                           "the line is back in %.100s, so the work is done twice: by cron here, and by the job on its "
                           "other hosts; delete the line %s",
                           adoption->path,
                           adoption->state.can_adopt_again ? "or adopt it again" : "that has no marker");
        else if (is_known && strstr(adoption->state.text, adoption->path) != NULL) /* it says how cron got the line */
            return;
        else
            (void)snprintf(text, sizeof text, "the line is back in %.150s, and cron runs it", adoption->path);
    } else if (place->crontab != NULL && begins_a_line(&adoption->job, &place->crontab->file.text)) {
        (void)snprintf(text, sizeof text, "the marked line in %.150s is not valid, so nothing runs it", adoption->path);
        adoption->back_count = 0;
    } else if (is_still_with_cron(adoption, place->crontab)) {
        return;
    } else {
        (void)snprintf(text, sizeof text, "the marked line is gone from %.140s, so the job does not run there",
                       adoption->path);
        adoption->state.since_ms = 0;
        stage = ADOPTION_LOST;
    }
    adoption_move(adoptions, adoption, stage, text);
}

/* An order without a digest, as for a rebuilt host, only continues a job. */
static bool waits_for_marker(const struct adoption *adoption)
{
    return adoption->state.stage == ADOPTION_PENDING &&
           memcmp(adoption->digest, (const uint8_t[CRON_DIGEST_SIZE]){0}, CRON_DIGEST_SIZE) != 0;
}

static void follow(struct adoptions *adoptions, struct adoption *adoption, const struct place *place)
{
    if (place->marked != NULL && id_is_zero(&adoption->shape) &&
        id_compare(&place->marked->entry, &adoption->entry) == 0) {
        adoption->shape = place->marked->shape;
        adoptions->ledger.is_dirty = true;
    }
    if (adoption->state.stage == ADOPTION_RELEASING) {
        if (!has_marker(adoption, place) &&
            (place->crontab == NULL || !crontab_text_has_needless_notice(buffer_bytes(&place->crontab->file.text))))
            adoption_move(adoptions, adoption, ADOPTION_RELEASED, "");
    } else if (is_ours(place)) {
        changes_follow(adoptions, adoption, place->crontab, place->marked, &place->edits);
    } else if (!waits_for_marker(adoption) || place->marked != NULL) {
        follow_loss(adoptions, adoption, place);
    }
}

void follow_file(struct adoptions *adoptions, struct adoption *adoption)
{
    struct place place;
    struct error ignored; /* each start and each edit reports it */
    if (is_followed(adoption) && find_place(adoptions, adoption, &place, &ignored) == STATUS_OK)
        follow(adoptions, adoption, &place);
}

/* By the inode's time, which `cp -p` and a rename do not keep. Some file systems have only whole seconds. */
int64_t adoptions_changed_ms(struct adoptions *adoptions, const struct id *job)
{
    const struct adoption *adoption = cron_ledger_find(&adoptions->ledger, job);
    const struct crontab *crontab = NULL;
    struct error ignored; /* each start and each edit reports it */
    if (adoption == NULL || load(adoptions, adoption->path, &crontab, &ignored) != STATUS_OK || crontab == NULL)
        return adoptions_now_ms(adoptions);
    return ((int64_t)crontab->file.status.st_ctim.tv_sec + 1) * 1000;
}

/* --- the start of an attempt --- */

static enum status check(struct adoptions *adoptions, struct adoption *adoption, struct place *ret, struct error *err)
{
    if (!is_followed(adoption) || adoption->state.stage == ADOPTION_PENDING)
        return error_set(err, STATUS_CONFLICT, "the line of this job is not adopted on this host");
    if (find_place(adoptions, adoption, ret, err) != STATUS_OK)
        return err->code;
    follow(adoptions, adoption, ret);
    const struct adoption_state *state = &adoption->state;
    if (is_ours(ret) && (state->stage == ADOPTION_ACTIVE || state->stage == ADOPTION_RELEASING))
        return STATUS_OK;
    return error_set(err, STATUS_CONFLICT, "%s", state->text[0] != '\0' ? state->text : "the line is released");
}

/* A user can write any text in the place of a secret, so it must not reach the command of another user. */
static enum status fill_secrets(const struct adoption *adoption, const struct crontab *crontab,
                                const struct crontab_line *line, struct adopted_start *start, struct error *err)
{
    const bool is_foreign =
        !start->is_system_line && strcmp(line->user, "root") != 0 && !cron_runs_as(&start->assignment, line->user);
    const size_t size = is_foreign ? 0 : line->secrets_size;
    const struct bytes secrets = {size > 0 ? crontab->secrets.data + line->secrets_begin : NULL, size};
    const bool is_edited = id_is_zero(&line->shape) || id_compare(&line->shape, &adoption->shape) != 0;
    const enum status status = cron_secrets_fill(secrets, is_edited, &start->assignment, &start->memory, err);
    if (status == STATUS_NOT_FOUND && is_foreign)
        return error_set(err, STATUS_FORBIDDEN, "only a command that runs as %s gets the secrets of that crontab",
                         line->user);
    return status;
}

static enum status prepare(struct adoptions *adoptions, struct adoption *adoption, struct adopted_start *start,
                           struct error *err)
{
    struct place place = {0};
    const struct run_assignment *assignment = &start->assignment;
    const enum status status = check(adoptions, adoption, &place, err);
    if (status != STATUS_OK || place.marked == NULL)
        return status;
    if ((assignment->trigger == TRIGGER_SCHEDULE || assignment->trigger == TRIGGER_CATCHUP) &&
        assignment->scheduled_ms <= adoption->state.since_ms &&
        adoption->state.since_ms <= adoptions_now_ms(adoptions)) /* otherwise the clock was set back */
        return error_set(err, STATUS_CONFLICT, "cron had the line at that time");
    const struct crontab_line *line = place.marked;
    if (!settings_allow_user(adoptions->config.settings, line->user))
        return error_set(err, STATUS_FORBIDDEN, "agent.yaml does not allow %s, the user of the line", line->user);
    if (assignment->check == 0)
        adoption->started_ms = adoptions_now_ms(adoptions);
    start->is_system_line = cron_path_owner(adoption->path) == NULL;
    return fill_secrets(adoption, place.crontab, line, start, err);
}

enum status adoptions_prepare(struct adoptions *adoptions, const struct run_assignment *assignment,
                              struct adopted_start *ret, struct error *err)
{
    struct adoption *adoption = cron_ledger_find(&adoptions->ledger, &assignment->job_id);
    struct adopted_start start = {.is_adopted = adoption != NULL, .assignment = *assignment};
    buffer_init(&start.memory, 2 * RUN_ASSIGNMENT_MAX);
    const enum status status = adoption != NULL ? prepare(adoptions, adoption, &start, err) : STATUS_OK;
    if (status == STATUS_OK)
        *ret = start;
    else
        adopted_start_deinit(&start);
    return status;
}

void adopted_start_deinit(struct adopted_start *start)
{
    if (start->memory.size > 0)
        explicit_bzero(start->memory.data, start->memory.size);
    buffer_deinit(&start->memory);
}
