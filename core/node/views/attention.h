/* What the overview shows of a job whose health needs attention. Any thread, unless noted. */
#ifndef CHRONOS_NODE_VIEWS_ATTENTION_H
#define CHRONOS_NODE_VIEWS_ATTENTION_H

#include "node/views/health.h"
#include "lib/options/schema.h"
#include "lib/auth/caller.h"
#include "lib/plugin/registry.h"

struct attention_reader {
    const struct plugin_registry *registry;
    enum plugin_reader reader; /* of documents */
    struct health_reader health;
};
/* Loop thread. `caller` is borrowed. False: no memory. Deinitialise `health`. */
must_use bool attention_reader_init(struct attention_reader *reader, const struct plugin_registry *registry,
                                    struct scheduler *scheduler, int64_t now_ms, const struct caller *caller);

/* Higher for a job that fails more often; 0 for a blocked one, which is shown behind its parent. */
uint32_t attention_urgency(const struct job_health *health);

struct attention {
    bool is_needed; /* false: nothing was written */
    uint32_t urgency;
    int64_t since_ms;
};
/* Appends a JSON object without its closing brace, so that the caller can add members. */
must_use enum status attention_write(const struct attention_reader *reader, struct state_view *view, uint64_t serial,
                                     struct attention *ret, struct buffer *out, struct error *err);

#endif
