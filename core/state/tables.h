/* The tables of a state's store, for code that copies whole stores. */
#ifndef CHRONOS_STATE_TABLES_H
#define CHRONOS_STATE_TABLES_H

#include "lib/plugin/store.h"
#include "state/state.h"

/* Creates missing tables. */
must_use enum status state_open_tables(struct store *store, uint32_t ret[STATE_TABLE_COUNT], struct error *err);

#endif
