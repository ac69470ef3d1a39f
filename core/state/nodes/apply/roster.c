/* ROSTER replaces the whole document. Its version makes sure that two nodes never spend the same use of a token. */
#include "state/homes/apply/homes_internal.h"
#include "state/nodes/replacement.h"
#include "state/nodes/roster.h"

enum status apply_roster(struct apply *a)
{
    char admitted[NODE_NAME_MAX + 1];
    struct roster_row row = {.version = take_i64(&a->body)};
    row.document = take_blob(&a->body);
    take_string(&a->body, admitted, sizeof admitted);
    const struct id token = take_id(&a->body);
    const bool is_possible = row.version > 0 && row.document.size <= ROSTER_SIZE_MAX;
    if (!reader_done(&a->body) || !is_possible)
        return apply_malformed(a);

    char replaced[NODE_TEXT_SIZE] = "";
    const struct bytes given = a->own.values[COMMAND_FIELD_NODE - COMMAND_FIELD_OWN];
    if (given.data != NULL && !take_text_value(given, replaced, sizeof replaced))
        return apply_malformed(a);

    struct roster_row stored;
    TRY(apply_get_or_zeros(a, KEY(&roster_table), &stored));
    if (stored.version != row.version - 1)
        return apply_refuse(a, STATUS_STALE);

    if (admitted[0] != '\0')
        TRY(note_removed(a, admitted, false));
    if (admitted[0] != '\0' && has_rule(a, RULE_HOMES)) {
        TRY(replacement_admit(a, admitted, &token));
        TRY(homes_follow_admission(a, admitted));
    }
    if (replaced[0] != '\0' && has_rule(a, RULE_HOMES))
        TRY(replacement_begin(a, replaced, &token));
    a->changes->roster = true;
    a->result->id = token;
    return apply_put(a, KEY(&roster_table), &row);
}
