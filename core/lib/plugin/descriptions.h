/* Descriptions of executors, so that a process can read, compare and mask the options of a plugin that it lacks.
 *
 * A description is a JSON object: the component's names, and "options" with the members of struct chronos_option for
 * each option of jobs. That of a program also has "program" with its kind. It leaves out RUN_AS_OPTION, because
 * version 0.8.0 refuses that name. */
#ifndef CHRONOS_LIB_PLUGIN_DESCRIPTIONS_H
#define CHRONOS_LIB_PLUGIN_DESCRIPTIONS_H

#include "lib/base/json.h"
#include "lib/plugin/program_kind.h"
#include "lib/plugin/registry.h"

void plugin_description_write(const struct plugin_component *executor, struct json_writer *w);

/* Lets the registry find the executor from now on, without its functions. An executor that is loaded keeps its own
 * options. In both cases an option stays secret or restricted once any description has said so.
 *
 * One thread calls this. Others may read the registry meanwhile, and what they have found stays valid. */
must_use enum status plugin_description_learn(struct plugin_registry *registry, const cJSON *description,
                                              struct error *err);
bool plugin_is_only_described(const struct plugin_component *component);
enum program_kind plugin_program_kind(const struct plugin_component *component); /* loaded, or only described */

#endif
