#include "state/nodes/requester.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"

void put_requester(struct buffer *out, const struct requester *requester)
{
    put_string(out, requester->node);
    put_string(out, requester->principal);
    put_string(out, requester->address);
    put_string(out, requester->request);
}

struct requester take_requester(struct reader *r)
{
    struct requester requester = {.node = ""};
    take_string(r, requester.node, sizeof requester.node);
    take_string(r, requester.principal, sizeof requester.principal);
    take_string(r, requester.address, sizeof requester.address);
    take_string(r, requester.request, sizeof requester.request);
    return requester;
}

void requester_sign_removal(const struct requester *requester, const char *removed, struct buffer *command)
{
    if (requester->node[0] == '\0')
        return;

    auto_buffer struct buffer target = {.limit = ENTRY_SIZE_MAX};
    struct json_writer w = json_writer_on(&target);
    json_object_begin(&w);
    json_member_string(&w, "type", "node");
    json_member_string(&w, "name", removed);
    json_object_end(&w);
    if (target.failed != STATUS_OK) {
        command->failed = target.failed;
        return;
    }

    static const char action[] = "node.remove";
    struct command_origin origin = {.audit = {.action = {action, sizeof action - 1},
                                              .target = buffer_bytes(&target),
                                              .node = {requester->node, strlen(requester->node)}}};
    memcpy(origin.principal, requester->principal, sizeof origin.principal);
    memcpy(origin.address, requester->address, sizeof origin.address);
    memcpy(origin.request, requester->request, sizeof origin.request);
    if (command_format_of(buffer_bytes(command)) == COMMAND_FORMAT)
        command_raise(command, &origin);
    else
        command_sign(command, &origin);
}
