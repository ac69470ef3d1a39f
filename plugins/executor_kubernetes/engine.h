/* Hands the calls of the host over to the thread of the client. All functions: any other thread. */
#ifndef EXECUTOR_KUBERNETES_ENGINE_H
#define EXECUTOR_KUBERNETES_ENGINE_H

#include "attempt.h"
#include "dry_run.h"

struct engine;

enum mail { MAIL_BEGIN = 1, MAIL_COMMITTED = 2, MAIL_CANCEL = 4, MAIL_DETACH = 8 };

/* Borrows `namespaces`, which the sweep visits. NULL: out of memory or threads. */
struct engine *engine_start(const struct chronos_host *host, const struct credentials_source *source,
                            unsigned followed_logs_max, const cJSON *namespaces);
void engine_stop(struct engine *engine); /* leaves Kubernetes as it is, and frees the engine */

struct site *engine_site(struct engine *engine);
void engine_add(struct engine *engine, struct attempt *attempt);         /* takes it; its handle is set */
void engine_post(struct engine *engine, uint64_t token, unsigned mail);  /* ignores an unknown token */
void engine_release(struct engine *engine, const struct handle *handle); /* without memory, the time to live does it */
void engine_dry_run(struct engine *engine, struct dry_run *dry);         /* returns when it is done */

#endif
