#include "node/trust/join.h"

#include <stdio.h>
#include <unistd.h>

#include "exec/agent_protocol/token.h"
#include "lib/base/cleanup.h"
#include "lib/base/data_dir.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "lib/transport/visit.h"
#include "node/config/sharing.h"
#include "node/trust/addresses.h"
#include "node/trust/member_mark.h"
#include "node/trust/trust_internal.h"
#include "state/level.h"

enum { PATIENCE_MS = 15000, PAUSE_MIN_MS = 20, PAUSE_MAX_MS = 500, DIFFERENCES_MAX = 4096 };

/* One visit to one member. */
struct call {
    struct join *join;
    struct visit visit;
    struct address member, own;
    bool may_move; /* several nodes share this machine, and nobody has chosen a port */
};

/* --- the request --- */

static enum status choose_link(struct call *call, struct error *err)
{
    struct join *join = call->join;
    const char *listener = join->config->cluster_raft.address;
    const char *given = join->address[0] != '\0' ? join->address : NULL;
    join->file.address_source = given != NULL ? ADDRESS_SOURCE_GIVEN : ADDRESS_SOURCE_CHOSEN;
    call->own = (struct address){.kind = strchr(call->visit.own_host, ':') != NULL ? ADDRESS_IPV6 : ADDRESS_IPV4};
    memcpy(call->own.host, call->visit.own_host, sizeof call->own.host);
    if (given != NULL)
        TRY(addresses_parse(given, &call->own, err));

    struct address usual = {.port = (uint16_t)(call->member.port + join->ports_skipped)};
    if (listener != NULL)
        (void)address_split(listener, &usual); /* the configuration has checked it */
    call->may_move = call->own.port == 0 && listener == NULL && call->visit.is_same_machine;
    if (call->own.port == 0)
        call->own.port = usual.port;

    if (listener != NULL)
        (void)snprintf(join->file.address, sizeof join->file.address, "%s", listener);
    else
        TRY(addresses_choose(&call->own, call->may_move, join->file.address, err));
    addresses_format(&call->own, join->file.advertise);
    return STATUS_OK;
}

static void write_request(const struct call *call, struct buffer *out)
{
    const struct join *join = call->join;
    char secret[2 * NODE_TOKEN_SECRET_SIZE + 1];
    hex_format(join->token.secret, sizeof join->token.secret, secret);

    /* Jobs name the machine as it was called before it lost its data. */
    struct member_mark mark = {.name = ""};
    member_mark_read(&mark, join->config->cluster.data_dir);
    const char *usual_name = config_name_is_good(mark.name) ? mark.name : join->config->cluster.node_id;

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "secret", secret);
    json_member_int(&w, "roster_version", join->token.roster_version);
    json_member_int(&w, "level", feature_level_known());
    json_member_string(&w, "name", join->name[0] != '\0' ? join->name : usual_name);
    json_member_bool(&w, "needs_name", join->name[0] != '\0');
    json_member_string(&w, "address", join->file.advertise);
    json_member_bool(&w, "may_move", call->may_move);
    json_member_bool(&w, "exposes_api", exposes_plain_api(join->config));
    json_member_bool(&w, "is_open", config_http_is_open(join->config));
    json_object_end(&w);
}

/* --- the response --- */

/* Nodes on one machine keep the distance of their link ports, so that two joins never choose the same port. */
static enum status choose_agents(const struct call *call, const char *of_member, struct error *err)
{
    struct address agents, own = call->own;
    if (of_member == NULL || call->join->config->agents.address != NULL)
        return STATUS_OK;
    if (address_split(of_member, &agents) != NULL)
        return error_set(err, STATUS_MALFORMED, "the response has an invalid address for agents");

    if (strncmp(agents.host, "127.", 4) == 0 || strcmp(agents.host, "::1") == 0)
        own = agents;
    own.port = agents.port;
    const int beside = agents.port + call->own.port - call->member.port;
    const bool shifts = call->visit.is_same_machine && agents.port != 0 && beside > 1024 && beside <= UINT16_MAX;
    if (shifts)
        own.port = (uint16_t)beside;
    return addresses_choose(&own, call->visit.is_same_machine, call->join->file.agents_address, err);
}

static enum status compare_settings(struct join *join, const cJSON *of_member, struct error *err)
{
    auto_json cJSON *own = NULL;
    TRY(common_settings(join->config, &own, err));

    const cJSON *setting;
    cJSON_ArrayForEach(setting, own) {
        const cJSON *other = json_get(of_member, setting->string);
        const bool differs = other != NULL && !cJSON_Compare(setting, other, true);
        if (differs && !config_inherits(join->config, setting->string))
            buffer_appendf(&join->differences, "%s%s", join->differences.size > 0 ? ", " : "", setting->string);
    }
    return STATUS_OK;
}

/* The cluster's sign-in settings replace those that this node had. */
static void forget_own_cluster(struct join *join)
{
    struct member_file *file = &join->file;
    file->has_old_data = data_dir_age(join->config->cluster.data_dir) != DATA_DIR_NONE;
    file->sign_in_version = 0;
    file->inherits_sign_in = true;
    buffer_clear(&file->sign_in);
    buffer_clear(&file->previous_sign_in);
    buffer_clear(&file->sign_in_changes);
    sign_in_digest(join->config, file->own_sign_in);
    memset(file->own_keys, 0, sizeof file->own_keys);
}

static enum status take_welcome(const struct call *call, const cJSON *welcome, struct error *err)
{
    struct join *join = call->join;
    struct member_file *file = &join->file;
    const struct id before = file->roster.cluster;
    const char *name = json_get_text(welcome, "name");
    const bool has_name = strlen(name) <= NODE_NAME_MAX && config_name_is_good(name);
    const bool has_roster = roster_read_json(welcome, &file->roster);
    if (!has_name || !has_roster)
        return error_set(err, STATUS_MALFORMED, "the response is damaged");

    /* After an earlier try the cluster may know the raft id in the log, so the log must stay. */
    if (id_compare(&before, &file->roster.cluster) != 0 || strcmp(name, file->name) != 0)
        forget_own_cluster(join);
    memcpy(file->name, name, strlen(name) + 1);
    file->needs_tokens = json_has_true(welcome, "needs_tokens");
    file->has_local_socket = json_has_true(welcome, "local_socket");
    protocol_digest(join->token.secret, sizeof join->token.secret, file->used_token);

    const cJSON *peer;
    file->peers[0] = '\0';
    cJSON_ArrayForEach(peer, json_get(welcome, "peers"))
        if (cJSON_IsString(peer))
            (void)protocol_list_add(file->peers, sizeof file->peers, peer->valuestring); /* all members fit */

    TRY(choose_agents(call, json_get_string(welcome, "agents_address"), err));
    return compare_settings(join, json_get(welcome, "settings"), err);
}

static enum status exchange(struct call *call, struct error *err)
{
    auto_buffer struct buffer request = {.limit = TRANSPORT_HELLO_MAX};
    auto_buffer struct buffer response = {.limit = VISIT_RESPONSE_MAX};
    TRY(choose_link(call, err));
    write_request(call, &request);
    call->join->may_be_pinned = true;
    TRY(visit_ask(&call->visit, buffer_bytes(&request), &response, err));

    auto_json cJSON *json = NULL;
    TRY(json_parse(response.size > 0 ? response.data : "", response.size, &json, err));
    const int64_t status = json_get_int(json, "status", STATUS_MALFORMED);
    if (status == STATUS_OK)
        return take_welcome(call, json, err);

    const bool moves = status == STATUS_EXISTS && call->may_move;
    if (moves)
        call->join->ports_skipped = (uint16_t)(call->own.port + 1 - call->member.port);
    call->join->may_be_pinned = status == STATUS_BUSY;
    return error_set(err, moves || status == STATUS_BUSY ? STATUS_BUSY : STATUS_CONFLICT, "%s",
                     json_get_text(json, "message"));
}

/* --- all members --- */

static const char *advice_for(enum status status, bool has_tls_failed)
{
    if (has_tls_failed)
        return "check that a node listens there, and that OpenSSL allows TLS 1.3 with Ed25519 on both machines";
    if (status == STATUS_UNAUTHENTICATED)
        return "if its key was rotated, create a new token on a member with `chronosctl node token create`";
    return "check that the node runs, and that its port is open";
}

/* BUSY if one member is busy, and no other decides. */
static enum status ask_members(struct join *join, struct tls_context *tls, struct error *err)
{
    err->code = STATUS_IO;
    for (uint32_t i = 0; i < join->token.contact_count; i++) {
        const struct contact_node *contact = &join->token.contacts[i];
        struct call call = {.join = join};
        struct error failure = {.code = STATUS_IO};
        (void)address_split(contact->address, &call.member); /* the parser of the token has checked it */
        enum status status = visit_open(&call.visit, tls, contact->address, contact->key, &failure);
        const bool has_tls_failed = call.visit.tls != NULL && !tls_session_is_ready(call.visit.tls);
        if (status == STATUS_OK)
            status = exchange(&call, &failure);
        visit_close(&call.visit);

        if (status == STATUS_OK)
            return STATUS_OK;
        if (status == STATUS_CONFLICT || status == STATUS_BUSY)
            *err = failure;
        else if (i == 0)
            (void)error_set(err, STATUS_CONFLICT, "cannot reach the cluster at %s: %s; %s", contact->address,
                            failure.message, advice_for(status, has_tls_failed));
        if (status == STATUS_CONFLICT)
            return status;
    }
    return err->code;
}

static enum status ask_patiently(struct join *join, struct error *err)
{
    struct tls_context *tls = NULL;
    TRY(tls_context_new_pinned(join->file.seed, &tls, err));

    const int64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    enum status status = ask_members(join, tls, err);
    for (int64_t pause_ms = PAUSE_MIN_MS; status == STATUS_BUSY && clock_monotonic_ms() < deadline_ms;) {
        (void)clock_poll(NULL, 0, pause_ms);
        pause_ms = pause_ms < PAUSE_MAX_MS ? 2 * pause_ms : pause_ms;
        status = ask_members(join, tls, err);
    }
    tls_context_free(tls);
    return status;
}

static void remove_new_file(const char *data_dir)
{
    static const char *const names[] = {MEMBER_FILE, KEYS_DIRECTORY};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[FILE_PATH_SIZE];
        struct error ignored;
        if (path_join(path, sizeof path, data_dir, names[i], &ignored) == STATUS_OK)
            (void)remove(path); /* a key that nobody knows does no harm */
    }
}

/* The old key stays on disk until the join succeeds, so a repetition takes another use of the token. */
static void renew_identity(struct member_file *file)
{
    random_bytes_secure(file->seed, sizeof file->seed);
    random_bytes_secure(file->next_seed, sizeof file->next_seed);
    file->name[0] = '\0';
    file->is_clone = false;
}

enum status join_ask(struct join *join, struct error *err)
{
    const char *data_dir = join->config->cluster.data_dir;
    if (join->config->cluster_raft.tls_cert_file != NULL)
        return error_set(err, STATUS_CONFLICT,
                         "this node has cluster.raft.tls, but a cluster with tokens uses no CA; remove that setting");

    /* The key is on disk before the cluster learns of it. */
    buffer_init(&join->differences, DIFFERENCES_MAX);
    const enum status found = member_file_read(data_dir, &join->file, err);
    TRY(or_absent(found));
    if (found == STATUS_NOT_FOUND)
        TRY(member_file_write(data_dir, &join->file, err));
    if (join->needs_new_identity)
        renew_identity(&join->file);

    const enum status status = ask_patiently(join, err);
    if (found == STATUS_NOT_FOUND && !join->may_be_pinned)
        remove_new_file(data_dir);
    return status;
}

enum status join_store(struct join *join, struct error *err)
{
    return member_file_write(join->config->cluster.data_dir, &join->file, err);
}

void join_deinit(struct join *join)
{
    member_file_deinit(&join->file);
    buffer_deinit(&join->differences);
    explicit_bzero(&join->token, sizeof join->token);
}
