/* Finds the reasons why an alert would not arrive. */
#include <stdio.h>

#include "model/notifier_scope.h"
#include "node/views/findings/kinds.h"
#include "node/views/mutes.h"
#include "node/views/notifier_health.h"
#include "state/health/subscriptions.h"

static bool sees_notifier(const struct finding_list *list, const char *name)
{
    if (scope_is_all(list->reader->scope))
        return true;

    struct job_row row;
    struct id id;
    struct error ignored; /* its health was just read */
    const enum status status = notifier_get(list->view, name, &id, &row, &ignored);
    return status == STATUS_OK && scope_has_notifier(list->view, row.serial, list->reader->scope);
}

/* A notifier with a failed message has a problem instead. */
static void visit_notifier(void *arg, const char *name, const struct job_health *health)
{
    struct finding_list *list = arg;
    const bool is_unfit = health_needs_attention(health->state) && id_is_zero(&health->execution);
    if (!is_unfit || !sees_notifier(list, name))
        return;

    char subject[sizeof "the notifier " + JOB_NAME_TEXT_SIZE];
    (void)snprintf(subject, sizeof subject, "the notifier %s", name);
    struct listed_finding *listed = finding_add(
        list, &(struct finding){.kind = FINDING_NOTIFIER_UNFIT, .subject = subject, .quote = health->reason});
    if (listed != NULL)
        buffer_appendf(&listed->link, "#/settings/notifiers/%s", name);
}

enum status find_unfit_notifiers(struct finding_list *list)
{
    return notifiers_walk_health(list->view, visit_notifier, list, list->err);
}

enum status find_mutes(struct finding_list *list)
{
    auto_mutes struct mutes all = {.count = 0};
    TRY(mutes_load(list->view, list->reader->now_ms, &all, list->err));

    for (uint32_t i = 0; i < all.count; i++) {
        const struct mute *mute = &all.items[i];
        if (!mute_is_visible(list->view, mute, list->reader->scope))
            continue;

        char subject[MUTE_SUBJECT_SIZE];
        mute_subject(list->view, mute, subject);
        const struct finding finding = {
            .kind = FINDING_MUTE, .subject = subject, .at_ms = mute->until_ms, .quote = mute->comment};
        struct listed_finding *listed = finding_add(list, &finding);
        if (listed != NULL)
            buffer_appendf(&listed->advice, "to end it: chronosctl mute delete %s", mute->id);
    }
    return STATUS_OK;
}
