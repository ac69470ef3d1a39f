/* Tells the resolver of jobs' references what belongs to this node, and what secrets.references allows. */
#ifndef CHRONOS_DAEMON_REFERENCES_H
#define CHRONOS_DAEMON_REFERENCES_H

#include "config/config.h"

/* Once, before any other thread starts. `file`: of the configuration; NULL: none. */
must_use enum status references_guard(const struct config *config, const char *file, struct error *err);

#endif
