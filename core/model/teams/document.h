/* Checks the document of a team (state/resources/team.h), and writes it normalised. */
#ifndef CHRONOS_MODEL_TEAMS_DOCUMENT_H
#define CHRONOS_MODEL_TEAMS_DOCUMENT_H

#include "lib/base/messages/field_errors.h"
#include "state/resources/team.h"

/* `input` may be changed. `teams`: those that exist. `errors` gets every reason. */
void team_document(cJSON *input, const char *name, const struct teams *teams, struct buffer *out,
                   struct field_errors *errors);

#endif
