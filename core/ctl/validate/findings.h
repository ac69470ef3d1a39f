/* The errors and warnings of validate. */
#ifndef CHRONOS_CTL_VALIDATE_FINDINGS_H
#define CHRONOS_CTL_VALIDATE_FINDINGS_H

#include "ctl/client/invocation.h"
#include "ctl/manifest/manifest.h"
#include "lib/base/messages/warnings.h"

enum { FINDINGS_MAX = 1000 }; /* errors that are shown, and as many of each other level; all are counted */

enum finding_level { FINDING_ERROR, FINDING_WARNING, FINDING_NOTE /* changes no exit code */, FINDING_LEVELS };

/* Starts zeroed. */
struct findings {
    struct finding {
        cJSON *json;
        uint32_t index;
    } items[FINDING_LEVELS * FINDINGS_MAX];
    uint32_t count, of_level[FINDING_LEVELS];
    uint32_t advice_count; /* among the warnings */
    bool no_memory;
};
void findings_deinit(struct findings *findings);

/* `facts` describe an error in the same way as a warning. Their `field` is a JSON pointer, or "". */
void findings_add(struct findings *findings, enum finding_level level, const struct manifest_item *item, uint32_t line,
                  const struct warning *facts, const char *message);
/* The message may begin with its place: the file, a line and a column. */
void findings_add_file_error(struct findings *findings, const char *file, const struct error *err);
/* `warning` is an item of file_warnings_list. */
void findings_add_file_warning(struct findings *findings, const cJSON *warning);

/* Prints them by file and line, in the format of the invocation. Returns an exit code for the printing alone. */
int findings_show(struct findings *findings, size_t document_count, struct invocation *invocation);

#endif
