/* What happens to a job whose line still has its marker (docs/guides/fleet-cron.md, "Changes of the crontab"). */
#include "agent/cron/adoptions_internal.h"

#include <errno.h>
#include <stdio.h>

#include "agent/cron/handover.h"
#include "agent/text.h"
#include "lib/base/json.h"
#include "lib/crontab/work.h"

enum { LOOK_UP_EVERY_MS = 10 * 60 * 1000, LOOK_UP_SLOW_MS = 1000 };

uint32_t changes_count_unmarked(const struct crontab *crontab)
{
    uint32_t count = 0;
    for (size_t i = 0; i < crontab->count; i++)
        count += id_is_zero(&crontab->lines[i].job);
    return count;
}

/* --- the user --- */

/* A database on the network can hold up the keeper. So it asks only after a change of /etc/passwd, or rarely. */
static bool lacks_user(struct adoptions *adoptions, struct adoption *adoption, const struct crontab *crontab,
                       const char *user)
{
    char path[FILE_PATH_SIZE];
    struct stat file = {.st_ino = 0};
    const int64_t now_ms = adoptions_now_ms(adoptions);
    (void)snprintf(path, sizeof path, "%s/etc/passwd", adoptions->config.root);
    (void)stat(path, &file); /* zeros stand for a missing file */
    const int64_t facts[] = {(int64_t)file.st_ino, file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec,
                             now_ms / LOOK_UP_EVERY_MS};
    const uint64_t stamp = hash64(hash64(0, user, strlen(user)), facts, sizeof facts);
    if (stamp == adoption->users_stamp ||
        (now_ms < adoptions->lookups_ms && now_ms + 2 * LOOK_UP_EVERY_MS > adoptions->lookups_ms))
        return adoption->lacks_user;
    errno = 0;
    adoption->lacks_user = !cron_system_has_user(&crontab->system, user, NULL) && (errno == 0 || errno == ENOENT);
    adoption->users_stamp = stamp;
    if (adoptions_now_ms(adoptions) > now_ms + LOOK_UP_SLOW_MS)
        adoptions->lookups_ms = now_ms + LOOK_UP_EVERY_MS;
    return adoption->lacks_user;
}

/* --- the time zone --- */

/* The job follows the host, unless a person has given it another zone. */
static void follow_zone(struct adoptions *adoptions, struct adoption *adoption, const struct crontab_line *line,
                        const char *of_job)
{
    const bool is_first = adoption->agreed_zone[0] == '\0', is_same = strcmp(line->zone, of_job) == 0;
    const char *agreed = is_first && id_compare(&line->entry, &adoption->entry) == 0 ? line->zone : of_job;
    if ((is_first || is_same) && strcmp(adoption->agreed_zone, agreed) != 0) {
        TEXT_COPY(adoption->agreed_zone, agreed);
        adoptions->ledger.is_dirty = true;
    }
    const char *zone = !is_same && strcmp(adoption->agreed_zone, of_job) == 0 ? line->zone : "";
    if (strcmp(zone, adoption->state.zone) == 0)
        return;
    TEXT_COPY(adoption->state.zone, zone);
    adoption->state.zone_ms = adoptions_now_ms(adoptions);
    adoptions->changes++;
    adoptions->ledger.is_dirty = true;
}

/* --- edits --- */

static struct id work_of(const struct job_copy *job)
{
    cJSON *document = NULL;
    struct error ignored; /* zero is the work of no line */
    if (json_parse(job->document.data, job->document.size, &document, &ignored) != STATUS_OK)
        return (struct id){{0}};
    const struct id work = cron_job_work(document);
    cJSON_Delete(document);
    return work;
}

/* An edit that the job has, too, is none. */
static bool is_edited(struct adoptions *adoptions, struct adoption *adoption, const struct crontab_line *line,
                      bool is_same, const struct job_copy *job)
{
    if (is_same && !id_is_zero(&adoption->work))
        return false;
    const struct id work = job != NULL ? work_of(job) : (struct id){{0}};
    const bool is_of_job = !id_is_zero(&work) && id_compare(&work, &line->work) == 0;
    const bool is_first = id_is_zero(&adoption->wording) && id_compare(&line->entry, &adoption->entry) == 0;
    if (!is_same && !is_first && !is_of_job)
        return true;
    adoption->wording = line->wording;
    adoption->work = line->work;
    adoption->shape = line->shape;
    adoptions->ledger.is_dirty |= !id_is_zero(&line->work);
    return false;
}

/* As cron_job_document makes it. Tags, notifiers and deadlines only watch the job, so they do not count. */
static bool has_manners_of_cron(const struct job_spec *spec)
{
    const struct job_rules *rules = &spec->rules;
    const bool has_no_limit = spec->timeout_ms == 0 || spec->timeout_ms == INT64_C(365) * 86400000;
    return spec->concurrency == CONCURRENCY_ALLOW && spec->missed_policy == MISSED_POLICY_IGNORE && has_no_limit &&
           spec->retry.max_attempts == 1 && rules->exclude.size + rules->only.size == 0 &&
           (rules->start_ms | rules->end_ms | rules->jitter_ms | rules->spread_ms) == 0;
}

/* Why cron would not do what the job does; NULL: it would, as far as the agent knows. */
static const char *reason_of_job(const struct adoptions *adoptions, const struct adoption *adoption,
                                 const struct job_copy *job)
{
    int64_t until_ms;
    const struct id work = work_of(job);
    if (!job->spec.rules.is_autonomous)
        return "its job runs once for all hosts";
    if (!job->spec.enabled)
        return "its job is disabled";
    if (job_copy_is_paused(job->pauses, adoptions_now_ms(adoptions), &until_ms))
        return "its job is paused";
    if ((!id_is_zero(&adoption->work) && id_compare(&work, &adoption->work) != 0) || !has_manners_of_cron(&job->spec) ||
        (adoption->agreed_zone[0] != '\0' && strcmp(adoption->agreed_zone, job->spec.timezone) != 0))
        return "its job was edited in the cluster";
    return NULL;
}

const char *adoptions_reason_to_keep(const struct adoptions *adoptions, const struct job_copy *job)
{
    const struct adoption *adoption = cron_ledger_find(&adoptions->ledger, &job->spec.id);
    return adoption != NULL ? reason_of_job(adoptions, adoption, job) : NULL;
}

/* Why cron must not get the edited line; NULL: it may. */
static const char *reason_to_keep(const struct adoptions *adoptions, const struct adoption *adoption,
                                  const struct job_copy *job)
{
    const char *reason = reason_of_job(adoptions, adoption, job);
    if (reason != NULL)
        return reason;
    if (job->is_draining || *adoptions->config.is_paused)
        return "the host is drained or paused";
    return id_is_zero(&adoption->work) ? "the agent does not know which of line and job has changed" : NULL;
}

static void activate(struct adoptions *adoptions, struct adoption *adoption, const char *text)
{
    if (adoption->state.stage != ADOPTION_ACTIVE) /* with an intent, a crash has cut the adoption after its rename */
        adoption->state.since_ms = adoption->intent_ms != 0 ? adoption->intent_ms : adoptions_now_ms(adoptions);
    adoption_move(adoptions, adoption, ADOPTION_ACTIVE, text);
}

/* `failure` NULL: there was none. */
static void stand_down(struct adoptions *adoptions, struct adoption *adoption, const struct error *failure)
{
    char text[ADOPTION_TEXT_SIZE];
    if (failure == NULL)
        (void)snprintf(text, sizeof text,
                       "the marked line in %.120s was edited or copied, so cron runs it, and not its job",
                       adoption->path);
    else
        (void)snprintf(text, sizeof text, "nothing runs the edited line, because its marker cannot be removed: %.160s",
                       failure->message);
    adoption_move(adoptions, adoption, ADOPTION_STOOD_DOWN, text);
}

static void follow_edit(struct adoptions *adoptions, struct adoption *adoption, const struct crontab *crontab,
                        const struct crontab_line *line, const struct job_copy *job)
{
    char text[ADOPTION_TEXT_SIZE];
    const char *reason = reason_to_keep(adoptions, adoption, job);
    if (reason != NULL) {
        (void)snprintf(text, sizeof text, "an edit of the marked line in %.120s has no effect, because %s",
                       adoption->path, reason);
        activate(adoptions, adoption, text);
        return;
    }
    if (!adoption->is_to_give_back)
        stand_down(adoptions, adoption, NULL);
    adoption->is_to_give_back = true;
    adoption->back_wording = line->wording;
    adoption->back_count = changes_count_unmarked(crontab) + 1;
}

void changes_follow(struct adoptions *adoptions, struct adoption *adoption, const struct crontab *crontab,
                    const struct crontab_line *line, const struct cron_marked_line *edits)
{
    const struct adoptions_config *config = &adoptions->config;
    const struct job_copy *job = config->find_job != NULL ? config->find_job(config->arg, &adoption->job) : NULL;
    const bool differs = is_edited(adoptions, adoption, line, !edits->is_edited, job) || edits->is_marked_twice;
    char text[ADOPTION_TEXT_SIZE];
    if (lacks_user(adoptions, adoption, crontab, line->user)) {
        (void)snprintf(text, sizeof text, "the user %s of the marked line in %.140s is deleted", line->user,
                       adoption->path);
        adoption_move(adoptions, adoption, ADOPTION_LOST, text);
    } else if (job == NULL) {
        if (!differs || adoption->state.stage != ADOPTION_STOOD_DOWN)
            activate(adoptions, adoption, "");
    } else if (differs) {
        follow_edit(adoptions, adoption, crontab, line, job);
    } else if (line->zone[0] == '\0') {
        activate(adoptions, adoption, "the host's time zone has no known name, so the job keeps the one before");
    } else {
        follow_zone(adoptions, adoption, line, job->spec.timezone);
        activate(adoptions, adoption, "");
    }
}

/* --- back to cron --- */

struct giving {
    struct adoptions *adoptions;
    const char *path;
    int64_t now_ms;
};

/* The job starts nothing more, so the sooner cron has the line, the better. But cron may not have read its files in
 * this minute yet. */
static bool goes_now(void *arg, const struct id *job)
{
    const struct giving *giving = arg;
    const struct adoption *adoption = cron_ledger_find(&giving->adoptions->ledger, job);
    const int64_t opening_ms = handover_opening_ms(giving->now_ms);
    return adoption != NULL && adoption->is_to_give_back && strcmp(adoption->path, giving->path) == 0 &&
           (giving->now_ms >= opening_ms || handover_opening_ms(adoption->started_ms) != opening_ms);
}

static enum status give_back_file(struct giving *giving)
{
    struct adoptions *adoptions = giving->adoptions;
    struct crontab *crontab = NULL;
    struct error err;
    int64_t at_ms;
    enum status status = crontab_load(adoptions->config.root, giving->path, &crontab, &err);
    if (status == STATUS_OK)
        status = crontab_store(crontab, goes_now, giving, adoptions->config.clock, INT64_MAX, &at_ms, &err);
    crontab_free(crontab);
    for (size_t i = 0; status != STATUS_STALE && i < cron_ledger_count(&adoptions->ledger); i++) {
        struct adoption *adoption = cron_ledger_at(&adoptions->ledger, i);
        if (!adoption->is_to_give_back || !goes_now(giving, &adoption->job))
            continue;
        stand_down(adoptions, adoption, status != STATUS_OK ? &err : NULL);
        adoption->is_to_give_back = status != STATUS_OK;
        adoptions->is_inventory_old |= status == STATUS_OK;
    }
    return status;
}

bool changes_give_back(struct adoptions *adoptions)
{
    const char *tried = "";
    bool is_done = true;
    for (size_t i = 0; i < cron_ledger_count(&adoptions->ledger); i++) {
        const struct adoption *adoption = cron_ledger_at(&adoptions->ledger, i);
        struct giving giving = {adoptions, adoption->path, adoptions_now_ms(adoptions)};
        if (!adoption->is_to_give_back || strcmp(adoption->path, tried) == 0 || !goes_now(&giving, &adoption->job))
            continue;
        tried = adoption->path;
        is_done &= give_back_file(&giving) != STATUS_STALE;
    }
    return is_done;
}
