/* Types of frames on node links (docs/internals/formats.md, "Node links"). Other nodes read these numbers: never
 * renumber. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_FRAMES_H
#define CHRONOS_REPLICATION_CONSENSUS_FRAMES_H

enum cluster_frame {
    FRAME_MESSAGE = 16,  /* a message of the raft core */
    FRAME_JOIN = 17,     /* a node without a cluster asks for admission */
    FRAME_ADMITTED = 18, /* the answer to FRAME_JOIN, or an invitation */
    FRAME_REQUEST = 19,  /* a request to the leader */
    FRAME_ANSWER = 20,
    FRAME_BEAT = 21, /* a heartbeat of a runner for the leader */
    FRAME_BEAT_ANSWER = 22,
    FRAME_OUTPUT_WANTED = 23, /* asks for the output of a run on the receiver */
    FRAME_OUTPUT = 24,
    FRAME_COME = 25,     /* the sender's cluster invites a node that founded its own cluster */
    FRAME_COMES = 26,    /* the answer to FRAME_COME */
    FRAME_PASSED = 27,   /* a client's request that the receiver is to answer, with FRAME_OUTPUT */
    FRAME_DIVERGED = 28, /* the sender ends, because it has committed entries that the receiver lacks */
    FRAME_NOTICE = 29,   /* pins, keys and sign-in settings; only over TLS */
    FRAME_MOVED = 30,    /* the introduction of a member whose new address is not in the log yet */
    FRAME_PRESENCE = 31, /* asks whether a member still runs, or responds to that */
};

#endif
