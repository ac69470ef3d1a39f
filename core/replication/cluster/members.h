/* Administration of the cluster: members, snapshots, and the links between nodes. Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_MEMBERS_H
#define CHRONOS_REPLICATION_CLUSTER_MEMBERS_H

#include "replication/cluster/cluster.h"
#include "replication/consensus/job_callbacks.h"

/* --- members --- */

bool cluster_has_member(const struct cluster *cluster, const char *name); /* in the newest configuration */
/* For the leader: whether the member would keep leadership, as far as its log, disk and clock are concerned. */
bool cluster_member_can_lead(const struct cluster *cluster, const struct cluster_member *member);

/* Changes of membership. Any node can be asked; the leader makes them. If a call removes or replaces a member, the
 * audit log names `requester`, which is borrowed for the call. */
struct requester;
/* Connects to the node at `address`, which belongs to no cluster yet, and admits it if its name is `name`: first as
 * a learner, which becomes a voter once it has caught up. For a member, only records its address. NOT_FOUND: no node
 * answers there in time. NAME_TAKEN: another node has that name. */
must_use enum status cluster_invite(struct cluster *cluster, const char *name, const char *address,
                                    const struct requester *requester, struct waiter waiter, struct error *err);
/* Removes a member. A leader that removes itself transfers leadership first. OK with result.status BUSY: the node
 * gets no new runs, and leaves once its runs have ended, or after lease_timeout_ms. cluster_invite cancels that.
 * NOT_FOUND: no such member. CONFLICT: it is the last voter, or the other nodes would have no quorum. */
must_use enum status cluster_remove(struct cluster *cluster, const char *name, const struct requester *requester,
                                    struct waiter waiter, struct error *err);
/* Transfers leadership to member `name`; "": to the one that has caught up furthest. Answers when that node leads,
 * or TIMEOUT. */
must_use enum status cluster_transfer(struct cluster *cluster, const char *name, struct waiter waiter,
                                      struct error *err);

/* --- another cluster of the same origin: see replication/membership/origin.h --- */

/* The id of the pause with which a cluster holds its jobs. */
#define CLUSTER_HOLD_PAUSE "pause_00000000000000000000000001"
bool cluster_twin(const struct cluster *cluster, struct twin *ret); /* false: none with a leader was seen recently */
void cluster_set_held(struct cluster *cluster, bool is_held);       /* whether that pause is in force */

/* --- output of runs --- */

/* Reads a part of the output of an attempt that member `node` ran. NOT_FOUND: the node has no such output, or is not
 * a member. OUTPUT_UNAVAILABLE: the node cannot be reached or does not answer in time. BUSY: OUTPUT_REQUESTS_MAX
 * requests wait. */
must_use enum status cluster_ask_output(struct cluster *cluster, const char *node, const struct output_range *range,
                                        struct waiter waiter, struct error *err);

/* --- requests of clients that another member answers: see forward.h --- */

must_use enum status cluster_pass(struct cluster *cluster, const char *node, struct bytes request, struct waiter waiter,
                                  struct error *err);
/* Attach NULL before the end of `arg`. */
void cluster_attach_passed(struct cluster *cluster, void (*handle)(void *arg, uint64_t node, uint64_t id, struct bytes),
                           void *arg);
void cluster_answer_passed(struct cluster *cluster, uint64_t node, uint64_t id, struct bytes answer);

/* --- snapshots --- */

struct cluster_snapshot {
    uint64_t index, term, size; /* bytes of its file */
    int64_t created_ms;
};

/* Writes a snapshot of this node's state to data_dir/snapshots; result.index is its index. */
must_use enum status cluster_take_snapshot(struct cluster *cluster, struct waiter waiter, struct error *err);
/* Lists the snapshots, newest first; returns their number. */
enum { CLUSTER_PATH_SIZE = 4096 };
void cluster_snapshot_path(const struct cluster *cluster, uint64_t index, char out[CLUSTER_PATH_SIZE]);
uint32_t cluster_list_snapshots(const struct cluster *cluster, struct cluster_snapshot out[], uint32_t max);

/* --- links --- */

/* Expiry of this node's certificate for links, Unix time; INT64_MAX: it has none. */
int64_t cluster_tls_expires_s(const struct cluster *cluster);
/* Of the links, until the next turn of the loop; NULL: they have no TLS. */
const struct tls_context *cluster_tls(const struct cluster *cluster);
/* The revocation list for links is past its next update. It stays in use, but newer revocations may be missing. */
bool cluster_crl_is_old(const struct cluster *cluster);
/* Refused connections of other nodes since the start, by reason. Returns the number of reasons, at most
 * CLUSTER_REFUSALS_MAX. 0: this node has no links. */
enum { CLUSTER_REFUSALS_MAX = 8 };
struct cluster_refusals {
    const char *reason;
    uint64_t count;
};
uint32_t cluster_refusals(const struct cluster *cluster, struct cluster_refusals ret[CLUSTER_REFUSALS_MAX]);

#endif
