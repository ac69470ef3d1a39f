/* Converts the jobs of an ofelia.ini, with the translation that `chronos --jobs docker:` uses for labels. */
#ifndef CHRONOS_CTL_MIGRATE_OFELIA_H
#define CHRONOS_CTL_MIGRATE_OFELIA_H

#include "ctl/migrate/jobs.h"
#include "ctl/migrate/text.h"

/* `zone`: the time zone of ofelia's container. */
void migrate_ofelia(struct migration *migration, const struct migrate_text *text, const char *zone);

#endif
