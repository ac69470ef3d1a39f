/* The upgrade is no edit: a notifier keeps its version, its author, its source and its health. Its document becomes the
 * one that a save without `on` writes, so a file that omits the field has no difference. */
#include "state/jobs/apply/notifier_defaults.h"

#include "lib/base/cleanup.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"

/* These are results of a log entry, so they do not follow the table of events. */
enum {
    EARLIER_DEFAULT = 1 << EVENT_FAILED | 1 << EVENT_MISSED | 1 << EVENT_RECOVERED | 1 << EVENT_RUNNING_TOO_LONG |
                      1 << EVENT_SILENT | 1 << EVENT_HELD | 1 << EVENT_DELETED | 1 << EVENT_APPROVAL |
                      1 << EVENT_DEADLINE_AT_RISK | 1 << EVENT_DEADLINE_MISSED,
    ADDED_EVENTS = 1 << EVENT_EARLY_WARNING | 1 << EVENT_WARNING,
};
#define ADDED_WORDS ",\"early_warning\",\"warning\""

static bool is_for_pagerduty(struct bytes document)
{
    const struct bytes config = document_member(document, "config");
    if (config.size == 0)
        return false;

    const struct bytes form = document_member_text(config, "form");
    return form.size == strlen("pagerduty") && memcmp(form.data, "pagerduty", form.size) == 0;
}

/* Appends the document with ADDED_WORDS at the end of `events`, which is a list within it. */
static void append_with_words(struct bytes document, struct bytes events, struct buffer *out)
{
    const char *begin = document.data, *bracket = (const char *)events.data + events.size - 1;
    const size_t before = (size_t)(bracket - begin);
    buffer_append(out, begin, before);
    buffer_append_string(out, ADDED_WORDS);
    buffer_append(out, bracket, document.size - before);
}

static enum status upgrade_notifier(struct apply *a, const struct id *id)
{
    struct job_row row;
    struct job_spec spec;
    struct job_marks marks;
    TRY(apply_need(a, KEY(&jobs_table, id), &row));
    TRY(need_marks(a, row.serial, &marks));
    TRY(need_spec(a, row.serial, &spec));
    if (spec.rules.tells != EARLIER_DEFAULT)
        return STATUS_OK;

    const struct bytes events = document_member(row.document, "on");
    if (events.size == 0 || is_for_pagerduty(row.document))
        return STATUS_OK;

    auto_buffer struct buffer document = {.limit = ENTRY_SIZE_MAX};
    append_with_words(row.document, events, &document);
    if (document.failed)
        return apply_buffer_failed(a, &document, "a notifier");
    row.document = buffer_bytes(&document);
    TRY(apply_put(a, KEY(&jobs_table, id), &row));

    spec.rules.tells |= ADDED_EVENTS;
    TRY(save_spec(a, &spec));
    return publish_job(a, &spec, &marks);
}

enum status notifiers_upgrade_events(struct apply *a)
{
    struct rows rows = apply_rows(a, KEY(&names_table, NOTIFIER_PREFIX));
    enum status status = STATUS_OK;
    struct id notifier;
    while (status == STATUS_OK && rows_next(&rows, &notifier))
        status = upgrade_notifier(a, &notifier);
    return rows_end(&rows, status);
}
