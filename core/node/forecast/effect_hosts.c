/* The hosts that an edited job gains and loses, and how many get the edit at once. */
#include <stdio.h>
#include <string.h>

#include "node/forecast/effects_internal.h"

struct host_list {
    uint32_t count;
    char names[PLACE_SIZE];
};

static const char *words_hosts(struct forecast_words *out, const struct host_list *list)
{
    (void)snprintf(out->text, sizeof out->text, "%.50s: %.250s", WORDS(words_count, list->count, "host"),
                   WORDS(words_names, list->names, list->count));
    return out->text;
}

/* Each host of an autonomous job gets its copy at once. */
static void tell_rollout(struct forecast_comparison *c, struct forecast_edit *edit, const struct job_rules *rules,
                         uint32_t count)
{
    const int64_t share = (count * rules->at_once_percent + 99) / 100;
    const int64_t at_once = rules->at_once > 0 ? rules->at_once : share > 0 ? share : count;
    const char *hosts = WORDS(words_count, count, "host");
    char first[PLACE_SIZE] = "";
    if (count < 2 || !rules->on_all_hosts)
        return;
    if (rules->first > 0 && rules->first < count)
        (void)snprintf(first, sizeof first, "%.50s first, and then ", WORDS(words_number, (uint64_t)rules->first));
    if (!rules->is_autonomous && at_once < count)
        forecast_effect_add(c->edits, edit, "rollout", 0, "Its %s get this: %s%s at a time.", hosts, first,
                            WORDS(words_number, (uint64_t)at_once));
    else if (!rules->is_autonomous && first[0] != '\0')
        forecast_effect_add(c->edits, edit, "rollout", 0, "Its %s get this: %sall others at once.", hosts, first);
    else if (rules->spread_ms > 0)
        forecast_effect_add(c->edits, edit, "rollout", 0, "All its %s get this within %s.", hosts,
                            WORDS(words_duration, rules->spread_ms));
    else
        forecast_effect_add(c->edits, edit, "rollout", 0, "All its %s get this at once.", hosts);
}

/* A job that does not exist has no hosts. */
static enum status read_spec(struct forecast_model *m, const struct forecast_member *member, enum forecast_side side,
                             struct job_spec *ret)
{
    const enum status status = forecast_model_spec(m, member, side, ret);
    if (status == STATUS_NOT_FOUND)
        *ret = (struct job_spec){.enabled = false};
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status forecast_tell_hosts(struct forecast_comparison *c, const struct forecast_member *member)
{
    struct forecast_model *m = &c->model;
    struct forecast_edit *edit = member->edit;
    struct host_list all = {0}, gained = {0}, lost = {0};
    struct job_spec before, after;
    enum status status = read_spec(m, member, AFTER, &after);
    if (status || (status = read_spec(m, member, BEFORE, &before)) ||
        before.rules.hosts.size + after.rules.hosts.size == 0)
        return status;
    if (m->work > m->work_max)
        return STATUS_TOO_LARGE;
    if (!c->has_hosts && ((status = forecast_hosts_load(&c->hosts, m, (struct bytes){NULL, 0})) ||
                          (status = read_spec(m, member, BEFORE, &before))))
        return status;
    c->has_hosts = true;
    for (uint32_t i = 0; i < c->hosts.count; i++) {
        const struct forecast_host *host = &c->hosts.items[i];
        const bool had = forecast_host_runs(m, host, &before), has = forecast_host_runs(m, host, &after);
        if (has)
            words_add_name(all.names, all.count++, host->name);
        if (had != has)
            words_add_name(has ? gained.names : lost.names, has ? gained.count++ : lost.count++, host->name);
    }
    const bool is_new = member->serial == 0;
    if (all.count == 0 && after.rules.hosts.size > 0 && (lost.count > 0 || before.rules.hosts.size == 0))
        forecast_effect_add(c->edits, edit, "never", EFFECT_WARNS,
                            "It will not run until a host matches its placement.");
    if (gained.count > 0)
        forecast_effect_add(c->edits, edit, "hosts", 0, "It %s %s.",
                            !is_new                                      ? "gains"
                            : after.rules.on_all_hosts || all.count == 1 ? "runs on"
                                                                         : "runs on one of",
                            WORDS(words_hosts, &gained));
    if (lost.count > 0)
        forecast_effect_add(c->edits, edit, "hosts", 0, "It %s %s.", edit->is_deleted ? "stops on" : "loses",
                            WORDS(words_hosts, &lost));
    if (after.enabled)
        tell_rollout(c, edit, &after.rules, all.count);
    return STATUS_OK;
}
