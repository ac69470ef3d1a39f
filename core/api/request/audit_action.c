#include "api/request/audit_action.h"

#include <string.h>

#include "base/json.h"

static const char *const actions[] = {"job",
                                      "job.create",
                                      "job.update",
                                      "job.delete",
                                      "job.enable",
                                      "job.disable",
                                      "job.renew_ping_url",
                                      "job.trigger",
                                      "job.rollback",
                                      "job.backfill",
                                      "job.handover",
                                      "job.drop_copy",
                                      "backfill",
                                      "backfill.delete",
                                      "execution",
                                      "execution.cancel",
                                      "execution.replay",
                                      "execution.pause",
                                      "execution.resume",
                                      "execution.give_up",
                                      "host",
                                      "host.join",
                                      "host.update",
                                      "host.replace",
                                      "host.delete",
                                      "host_token",
                                      "host_token.create",
                                      "host_token.delete",
                                      "host_key",
                                      "host_key.rotate",
                                      "cron",
                                      "cron.adopt",
                                      "cron.release",
                                      "calendar",
                                      "calendar.create",
                                      "calendar.update",
                                      "calendar.delete",
                                      "lock",
                                      "lock.create",
                                      "lock.update",
                                      "lock.delete",
                                      "notifier",
                                      "notifier.create",
                                      "notifier.update",
                                      "notifier.delete",
                                      "notifier.test",
                                      "variable",
                                      "variable.create",
                                      "variable.update",
                                      "variable.delete",
                                      "team",
                                      "team.create",
                                      "team.update",
                                      "team.delete",
                                      "pause",
                                      "pause.create",
                                      "pause.delete",
                                      "token",
                                      "token.create",
                                      "token.delete",
                                      "executor",
                                      "executor.test",
                                      "executor.release",
                                      "node",
                                      "node.join",
                                      "node.remove",
                                      "leader",
                                      "leader.transfer",
                                      "snapshot",
                                      "snapshot.create",
                                      "session",
                                      "session.create",
                                      "session.delete",
                                      NULL};

enum status audit_action_check(const char *text, struct error *err)
{
    for (const char *const *action = actions; *action != NULL; action++)
        if (strcmp(*action, text) == 0)
            return STATUS_OK;
    const char *near = nearest_word(text, actions);
    return near != NULL ? error_set(err, STATUS_MALFORMED,
                                    "query parameter action: there is no \"%s\"; did you mean \"%s\"?", text, near)
                        : error_set(err, STATUS_MALFORMED,
                                    "query parameter action: there is no \"%s\"; write job.update, say, or job for all "
                                    "changes of jobs",
                                    text);
}
