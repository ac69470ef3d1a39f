/* Parsing is half of the work for a job. So a large apply keeps what the check has made of the document, and the
 * write stores that. This is only right for a job whose check depends on nothing that may change in between. The write
 * of a new job still checks teams and shares, and apply checks the name and the token. The write of an update names the
 * version that the parser has seen, and repeats all checks but those of the parser and the executor. */
#include <stdlib.h>

#include "node/api/plans/plan.h"

enum { PREPARED_BYTES_MAX = 128 << 20 }; /* of one plan; further jobs are parsed again */

static bool depends_on_time(const struct job_spec *spec)
{
    for (uint32_t i = 0; i < spec->schedule_count; i++) {
        if (strcasestr(spec->schedules[i], "@at") != NULL)
            return true;
    }
    return spec->rules.end_ms != 0;
}

static bool is_self_contained(const struct job_spec *spec)
{
    const struct job_rules *rules = &spec->rules;
    const size_t names_size = rules->exclude.size + rules->only.size + rules->locks.size + rules->notify.size +
                              rules->variables.size + rules->hosts.size;
    const bool has_url = rules->has_hook || rules->ping_grace_ms > 0;
    return names_size == 0 && !has_url && !depends_on_time(spec);
}

/* The check may have changed `enabled` of a disabled job. For a job with runs, the answer has the whole document. */
static bool allows_prepared_write(const struct plan_item *item)
{
    if (item->stored.version == 0)
        return true;
    return item->stored.is_enabled && item->stored.is_plain && item->stored.is_idle;
}

void plan_prepare(const struct plan_step *step)
{
    struct plan *plan = step->plan;
    const struct buffer *document = &step->part.document, *encoded = &step->part.spec;
    const size_t size = document->size + 1 + encoded->size;
    const bool is_wanted = plan->applies && step->is_brief && !step->item->is_linked && plan->show != SHOW_DOCUMENTS;
    const bool fits = document->size > 0 && !document->failed && plan->prepared_bytes + size <= PREPARED_BYTES_MAX;
    if (!is_wanted || !fits || !allows_prepared_write(step->item))
        return;

    struct job_spec spec;
    struct error ignored; /* the write parses the document */
    if (job_spec_decode(0, buffer_bytes(encoded), &spec, &ignored) != STATUS_OK)
        return;
    if (!is_self_contained(&spec))
        return;

    struct prepared_job *job = malloc(sizeof *job + size);
    if (job == NULL)
        return;
    job->document_size = document->size;
    memcpy(job->document, document->data, document->size);
    job->document[document->size] = '\0';
    job->spec = (struct bytes){memcpy(job->document + document->size + 1, encoded->data, encoded->size), encoded->size};

    step->item->prepared = job;
    plan->prepared_bytes += size;
}
