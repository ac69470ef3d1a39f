/* The daily or weekly report about the jobs that a notifier covers. */
#ifndef CHRONOS_NODE_VIEWS_MESSAGES_REPORT_H
#define CHRONOS_NODE_VIEWS_MESSAGES_REPORT_H

#include "node/views/messages/details.h"

/* Adds `headline`, `report` and the number of lines of each section to the event. */
must_use enum status report_complete(const struct message_reader *reader, cJSON *event);

#endif
