/* Encodes the order of a supervisor. Each pointer of the structs must be listed here. */
#include "agent/supervisor/order.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"

#define HOST_TEXTS(X)                                                                                                  \
    X(name)                                                                                                            \
    X(config_path) X(plugin_directory) X(data_dir) X(units) X(default_user) X(crontabs_root) X(cgroup) X(failed_output)
#define ASSIGNMENT_BYTES(X) X(config) X(overrides) X(variables) X(values)

static void put_optional(struct buffer *out, const char *text)
{
    if (text == NULL)
        put_blob(out, "", 0);
    else
        put_blob(out, text, strlen(text) + 1);
}

static const char *take_optional(struct reader *r)
{
    const struct bytes text = take_blob(r);
    return text.size > 0 ? text.data : NULL;
}

static void put_executor(struct buffer *out, const struct supervisor_executor *executor)
{
    auto_buffer struct buffer options = {.limit = SUPERVISION_SIZE_MAX};
    if (executor->options != NULL)
        json_print(&options, executor->options);
    if (options.failed != STATUS_OK)
        out->failed = options.failed;

    put_optional(out, executor->name);
    put_optional(out, executor->file);
    put_optional(out, executor->sha256);
    put_u8(out, executor->is_unconfined);
    put_optional(out, options.data);
}

static void take_executor(struct reader *r, struct supervisor_executor *ret)
{
    ret->name = take_optional(r);
    ret->file = take_optional(r);
    ret->sha256 = take_optional(r);
    ret->is_unconfined = take_u8(r) != 0;

    const char *options = take_optional(r);
    if (options == NULL)
        return;
    ret->options = cJSON_Parse(options);
    r->failed |= ret->options == NULL;
}

void supervision_encode(const struct supervision *supervision, struct buffer *out)
{
    const struct supervisor_host *host = supervision->host;
    const struct run_assignment *assignment = supervision->assignment;
    buffer_append(out, supervision, sizeof *supervision);
    buffer_append(out, host, sizeof *host);
    buffer_append(out, assignment, sizeof *assignment);

#define X(member) put_optional(out, host->member);
    HOST_TEXTS(X)
#undef X
#define X(member) put_blob(out, assignment->member.data, assignment->member.size);
    ASSIGNMENT_BYTES(X)
#undef X

    for (uint32_t i = 0; i < host->user_count; i++)
        put_optional(out, host->users[i]);
    for (uint32_t i = 0; i < host->executor_count; i++)
        put_executor(out, &host->executors[i]);
}

const struct supervision *supervision_decode(struct bytes encoded)
{
    static struct supervision supervision;
    static struct supervisor_host host;
    static struct run_assignment assignment;
    struct reader r = reader_of(encoded.data, encoded.size);
    take_raw(&r, &supervision, sizeof supervision);
    take_raw(&r, &host, sizeof host);
    take_raw(&r, &assignment, sizeof assignment);
    supervision.host = &host;
    supervision.assignment = &assignment;

#define X(member) host.member = take_optional(&r);
    HOST_TEXTS(X)
#undef X
#define X(member) assignment.member = take_blob(&r);
    ASSIGNMENT_BYTES(X)
#undef X

    const char **users = calloc((size_t)host.user_count + 1, sizeof *users);
    struct supervisor_executor *executors = calloc((size_t)host.executor_count + 1, sizeof *executors);
    host.users = users;
    host.executors = executors;
    if (users == NULL || executors == NULL)
        return NULL;

    for (uint32_t i = 0; i < host.user_count; i++)
        users[i] = take_optional(&r);
    for (uint32_t i = 0; i < host.executor_count; i++)
        take_executor(&r, &executors[i]);
    return reader_done(&r) ? &supervision : NULL;
}
