#include "lib/options/forms.h"

#include <assert.h>
#include <string.h>

const struct notifier_form notifier_forms[] = {
    {.name = "slack",
     .label = "Slack",
     .member = "url",
     .address_label = "URL of the incoming webhook",
     .flag_value = "URL",
     .flag_help = "incoming webhook of Slack"},
    {.name = "teams",
     .label = "Microsoft Teams",
     .member = "url",
     .address_label = "URL of the workflow",
     .flag_value = "URL",
     .flag_help = "incoming webhook of Microsoft Teams"},
    {.name = "pagerduty",
     .label = "PagerDuty",
     .member = "routing_key",
     .url = "https://events.pagerduty.com/v2/enqueue",
     .address_label = "Integration key",
     .flag_value = "KEY",
     .flag_help = "integration key of PagerDuty's Events API v2"},
    {.name = "ntfy",
     .label = "ntfy",
     .member = "url",
     .address_label = "URL of the topic",
     .flag_value = "URL",
     .flag_help = "topic of ntfy, such as https://ntfy.sh/TOPIC"},
    {.name = "discord",
     .label = "Discord",
     .member = "url",
     .address_label = "URL of the webhook",
     .flag_value = "URL",
     .flag_help = "webhook of a Discord channel"},
    {.name = "telegram",
     .label = "Telegram",
     .member = "url",
     .address_label = "URL of sendMessage, with chat_id",
     .flag_value = "URL",
     .flag_help = "sendMessage URL of a Telegram bot, with ?chat_id=CHAT"},
};
const size_t notifier_form_count = sizeof notifier_forms / sizeof *notifier_forms;
static_assert(sizeof notifier_forms / sizeof *notifier_forms <= NOTIFIER_FORMS_MAX, "chronosctl has a flag for each");

const struct notifier_form *notifier_form_find(const char *name, size_t size)
{
    for (const struct notifier_form *form = notifier_forms; form < notifier_forms + notifier_form_count; form++)
        if (strlen(form->name) == size && memcmp(form->name, name, size) == 0)
            return form;
    return NULL;
}
