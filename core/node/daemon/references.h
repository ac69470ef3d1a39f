/* Tells the resolver of jobs' references what belongs to this node, and what secrets.references allows. */
#ifndef CHRONOS_NODE_DAEMON_REFERENCES_H
#define CHRONOS_NODE_DAEMON_REFERENCES_H

#include "node/config/config.h"

/* Once, before any other thread starts. `file`: of the configuration; NULL: none. */
must_use enum status references_guard(const struct config *config, const char *file, struct error *err);

#endif
