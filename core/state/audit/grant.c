#include "state/audit/grant.h"

#include "state/command_decode.h"
#include "state/rows/fields.h"

struct bytes audit_grant_of(struct bytes command)
{
    struct reader body = command_body(command);
    struct reader fields = take_fields(&body);
    struct bytes value;
    for (uint16_t tag = 0; next_field(&fields, &tag, &value);)
        if (tag == COMMAND_FIELD_GRANT)
            return value;
    return (struct bytes){NULL, 0};
}
