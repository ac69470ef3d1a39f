/* Feature level 10 has changed what some omitted options mean, such as `strict`. A job or notifier that an earlier
 * release has stored or exported keeps the meaning that it had. earlier_defaults.c has a row for each such option.
 *
 * Those documents name no version. But they spell out all other defaults, which people and converters do not, and each
 * newer document spells out the changed options too. Pure. */
#ifndef CHRONOS_MODEL_DESCRIBE_EARLIER_DEFAULTS_H
#define CHRONOS_MODEL_DESCRIBE_EARLIER_DEFAULTS_H

#include <cjson/cJSON.h>

#include "lib/base/status.h"

/* The meaning of what a document omits. */
enum defaults_era { DEFAULTS_CURRENT, DEFAULTS_EARLIER };

/* Returns DEFAULTS_EARLIER for a job or notifier that is as a cluster stores or exports it. */
enum defaults_era defaults_era_of(const cJSON *document);

/* Adds each changed option that the document omits, with its value in that era. The document has `executor` and
 * `config`. If it replaces `stored` (or NULL), which omits the option too, it gets only a value that changes its runs.
 * False: out of memory. */
must_use bool defaults_spell_out(cJSON *document, enum defaults_era era, const cJSON *stored);

/* Whether this option of a config only spells out what `stored` means by omitting it. The new version then omits it
 * too, so that an edit or an import changes no more than it was asked to. `stored` may be NULL. */
bool defaults_is_implied(const cJSON *option, const cJSON *stored);

#endif
