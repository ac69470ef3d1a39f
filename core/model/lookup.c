#include "model/lookup.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json.h"
#include "state/copies/read.h"
#include "state/inventory/inventory.h"
#include "state/jobs/selection.h"
#include "lib/base/messages/cause.h"
#include "state/trials/trials.h"

#define ENTRY_PREFIX "cron_" /* as in lib/crontab/entry.h */

enum { QUOTED_MAX = 140 };

enum status job_missing(struct bytes text, struct error *err)
{
    char name[QUOTED_MAX + 1];
    (void)snprintf(name, sizeof name, "%.*s", (int)utf8_cut(text.data, text.size, QUOTED_MAX), (const char *)text.data);
    (void)error_set_cause(err, STATUS_NOT_FOUND, "not_found", SUBJECT("job", name), "there is no job \"%s\"", name);
    return error_advise(err, "GET /api/v1/jobs lists them");
}

bool job_is_notifier(struct bytes document)
{
    static const char front[] = "{\"name\":\"" NOTIFIER_PREFIX;
    return document.size >= sizeof front - 1 && memcmp(document.data, front, sizeof front - 1) == 0;
}

static bool job_is_trial(struct bytes document)
{
    return document.size > 0 &&
           text_names_trial((struct bytes){document.data, document.size - document_behind_name(document).size});
}

bool job_is_hidden(struct bytes document)
{
    static const char front[] = "{\"name\":\"" BACKUP_JOB "\"";
    return job_is_notifier(document) || job_is_trial(document) ||
           (document.size >= sizeof front - 1 && memcmp(document.data, front, sizeof front - 1) == 0);
}

bool job_name_is_hidden(const char *name)
{
    return strncmp(name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0 || strcmp(name, BACKUP_JOB) == 0 ||
           job_name_is_trial(name);
}

static bool next_entry_has(struct state_view *view, struct bytes digits, struct id *id, char out[ID_TEXT_SIZE])
{
    struct error ignored; /* the caller reports that there is no job */
    uint32_t hosts;
    if (state_next_entry(view, id, &hosts, &ignored) != STATUS_OK)
        return false;
    id_format(ENTRY_PREFIX, id, out);
    return memcmp(out + strlen(ENTRY_PREFIX), digits.data, digits.size) == 0;
}

/* The watched or adopted job of the only entry whose id begins like this, as `cron list` shows it. */
static bool find_by_entry(struct state_view *view, struct bytes text, struct id *ret)
{
    enum { DIGITS_MIN = 8, DIGITS = 26, PREFIX_SIZE = sizeof ENTRY_PREFIX - 1 };
    char lowest[DIGITS], entry[ID_TEXT_SIZE], other[ID_TEXT_SIZE];
    struct error ignored; /* as above */
    struct job_row row;
    if (text.size > PREFIX_SIZE && memcmp(text.data, ENTRY_PREFIX, PREFIX_SIZE) == 0)
        text = (struct bytes){(const char *)text.data + PREFIX_SIZE, text.size - PREFIX_SIZE};
    if (text.size < DIGITS_MIN || text.size > DIGITS)
        return false;
    memset(lowest, '0', sizeof lowest);
    memcpy(lowest, text.data, text.size);
    if (!id_parse("", lowest, sizeof lowest, ret))
        return false;
    id_format(ENTRY_PREFIX, ret, entry);
    if (text.size < DIGITS && !next_entry_has(view, text, ret, entry))
        return false;
    struct id next = *ret;
    if (next_entry_has(view, text, &next, other))
        return false;
    return (state_get_job(view, ret, &row, &ignored) == STATUS_OK && document_is_watched(row.document)) ||
           state_find_adopted_job(view, entry, ret, &ignored) == STATUS_OK;
}

static enum status find(struct state_view *view, struct bytes text, bool with_notifiers, struct id *ret,
                        struct error *err)
{
    struct job_row row = {.serial = 0};
    struct id id;
    bool is_id = id_parse(JOB_ID_PREFIX, text.data, text.size, &id);
    enum status status =
        is_id ? state_get_job(view, &id, &row, err) : state_find_job(view, text.data, text.size, &id, err);
    if (status == STATUS_NOT_FOUND && !is_id && find_by_entry(view, text, &id))
        status = STATUS_OK;
    bool is_notifier = is_id ? status == STATUS_OK && job_is_notifier(row.document)
                             : text.size >= sizeof NOTIFIER_PREFIX &&
                                   memcmp(text.data, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0;
    const bool is_trial = is_id ? job_is_trial(row.document) : text_names_trial(text);
    if (status == STATUS_NOT_FOUND || ((is_notifier || is_trial) && !with_notifiers))
        return job_missing(text, err);
    if (status == STATUS_OK)
        *ret = id;
    return status;
}

enum status job_lookup(struct state_view *view, struct bytes text, struct id *ret, struct error *err)
{
    return find(view, text, false, ret, err);
}

enum status job_lookup_any(struct state_view *view, struct bytes text, struct id *ret, struct error *err)
{
    return find(view, text, true, ret, err);
}
