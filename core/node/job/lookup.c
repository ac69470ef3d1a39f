#include "node/job/lookup.h"

#include <string.h>

#include "lib/base/json.h"

enum { QUOTED_MAX = 140 };

enum status job_missing(struct bytes text, struct error *err)
{
    int size = (int)utf8_cut(text.data, text.size, QUOTED_MAX);
    return error_set(err, STATUS_NOT_FOUND, "there is no job \"%.*s\"; GET /api/v1/jobs lists them", size,
                     (const char *)text.data);
}

bool job_is_notifier(struct bytes document)
{
    static const char front[] = "{\"name\":\"" NOTIFIER_PREFIX;
    return document.size >= sizeof front - 1 && memcmp(document.data, front, sizeof front - 1) == 0;
}

bool job_is_hidden(struct bytes document)
{
    static const char front[] = "{\"name\":\"" BACKUP_JOB "\"";
    return job_is_notifier(document) ||
           (document.size >= sizeof front - 1 && memcmp(document.data, front, sizeof front - 1) == 0);
}

bool job_name_is_hidden(const char *name)
{
    return strncmp(name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0 || strcmp(name, BACKUP_JOB) == 0;
}

static enum status find(struct state_view *view, struct bytes text, bool with_notifiers, struct id *ret,
                        struct error *err)
{
    struct job_row row = {.serial = 0};
    struct id id;
    bool is_id = id_parse(JOB_ID_PREFIX, text.data, text.size, &id);
    enum status status =
        is_id ? state_get_job(view, &id, &row, err) : state_find_job(view, text.data, text.size, &id, err);
    bool is_notifier = is_id ? status == STATUS_OK && job_is_notifier(row.document)
                             : text.size >= sizeof NOTIFIER_PREFIX &&
                                   memcmp(text.data, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0;
    if (status == STATUS_NOT_FOUND || (is_notifier && !with_notifiers))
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
