/* How a dry run begins the warning that the answering node would refuse the runs of a job. `job check` looks for it. */
#ifndef CHRONOS_NODE_JOB_NODE_REFUSAL_H
#define CHRONOS_NODE_JOB_NODE_REFUSAL_H

#define NODE_REFUSES_WORDS "this node cannot run it: "

#endif
