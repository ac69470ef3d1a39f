/* The errors and warnings of validate. */
#ifndef CHRONOS_CTL_VALIDATE_FINDINGS_H
#define CHRONOS_CTL_VALIDATE_FINDINGS_H

#include "ctl/client/invocation.h"
#include "ctl/manifest/manifest.h"

enum { FINDINGS_MAX = 1000 }; /* errors that are shown, and as many warnings; all are counted */

enum finding_level { FINDING_ERROR, FINDING_WARNING, FINDING_LEVELS };

/* Starts zeroed. */
struct findings {
    struct finding {
        cJSON *json;
        uint32_t index;
    } items[FINDING_LEVELS * FINDINGS_MAX];
    uint32_t count, of_level[FINDING_LEVELS];
    bool no_memory;
};
void findings_deinit(struct findings *findings);

/* `field`: a JSON pointer, or "". */
void findings_add(struct findings *findings, enum finding_level level, const struct manifest_item *item, uint32_t line,
                  const char *field, const char *message);
/* For a message of the reader of files, which may begin with the file, a line and a column. `file` NULL: it does. */
void findings_add_text(struct findings *findings, enum finding_level level, const char *file, const char *text);

/* Prints them by file and line, in the format of the invocation. Returns an exit code for the printing alone. */
int findings_show(struct findings *findings, size_t document_count, struct invocation *invocation);

#endif
