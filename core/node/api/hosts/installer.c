/* Each node has its own files, and they can change at any time. So the state knows nothing of them, and a request asks
 * the members one after the other (docs/internals/formats.md, "Installer"). */
#include "node/api/hosts/installer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/agent_protocol/token.h"
#include "node/agent_server/install_files.h"
#include "node/agent_server/server.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"

enum { TEXT_MAX = 64 * 1024 };

/* What one node serves. */
struct offer {
    char node[NODE_TEXT_SIZE];
    bool is_known;                      /* the node has answered */
    char addresses[HOST_ADDRESSES_MAX]; /* with commas; "": it does not listen for agents */
    struct install_files files;         /* "": see `problem` */
    char problem[ERROR_MESSAGE_SIZE];
};

/* --- this node's offer --- */

struct own_offer {
    struct api *api;
    const char *directory;
    struct offer offer;
    uint64_t asker, id; /* of a passed request */
};

static void own_offer_init(struct own_offer *own, struct api *api)
{
    *own = (struct own_offer){.api = api, .directory = api->config.config->agents.install_directory};
    (void)snprintf(own->offer.node, sizeof own->offer.node, "%s", cluster_node_id(api->config.cluster));
    (void)snprintf(own->offer.addresses, sizeof own->offer.addresses, "%s",
                   agent_server_addresses(api->config.agent_server));
}

/* On the thread pool. */
static enum status read_files(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct own_offer *own = data;
    (void)view;
    (void)out;
    if (own->offer.addresses[0] != '\0' && install_files_read(own->directory, &own->offer.files, err) != STATUS_OK)
        (void)snprintf(own->offer.problem, sizeof own->offer.problem, "%s", err->message);
    own->offer.is_known = true;
    return STATUS_OK;
}

static void send_offer(void *data)
{
    struct own_offer *own = data;
    struct buffer message;
    buffer_init(&message, TEXT_MAX);
    put_string(&message, own->offer.addresses);
    put_string(&message, own->offer.files.sha256);
    put_string(&message, own->offer.files.archives);
    put_string(&message, own->offer.problem);
    if (own->offer.is_known && own->api->server != NULL && message.failed == STATUS_OK)
        cluster_answer_passed(own->api->config.cluster, own->asker, own->id, buffer_bytes(&message));
    buffer_deinit(&message);
    free(own);
}

/* Without an answer, the other node's wait ends by itself. */
void installer_serve(struct api *api, uint64_t node, uint64_t id)
{
    struct own_offer *own = malloc(sizeof *own);
    if (own == NULL)
        return;
    own_offer_init(own, api);
    own->asker = node;
    own->id = id;
    if (!scan_quietly(api, read_files, own, send_offer))
        free(own);
}

/* The texts become part of a shell command. */
static void take_offer(struct bytes message, struct offer *offer)
{
    struct offer read = *offer;
    uint8_t digest[TOKEN_DIGEST_SIZE];
    struct reader r = reader_of(message.data, message.size);
    take_string(&r, read.addresses, sizeof read.addresses);
    take_string(&r, read.files.sha256, sizeof read.files.sha256);
    take_string(&r, read.files.archives, sizeof read.files.archives);
    take_string(&r, read.problem, sizeof read.problem);
    const struct bytes sha256 = {read.files.sha256, strlen(read.files.sha256)};
    read.is_known = reader_done(&r) && protocol_addresses_valid(read.addresses) &&
                    (sha256.size == 0 || token_digest_parse(sha256, digest));
    if (read.is_known)
        *offer = read;
}

/* --- the answer --- */

struct survey {
    struct own_offer own;                     /* first, for read_files */
    struct offer offers[CLUSTER_MEMBERS_MAX]; /* the first is this node's */
    uint32_t count, asked;
};

/* The one for most kinds of machines. NULL: no node serves the agent. */
static const struct offer *best_offer(const struct survey *survey)
{
    const struct offer *best = NULL;
    for (const struct offer *offer = survey->offers; offer < survey->offers + survey->count; offer++)
        if (strlen(offer->files.archives) > (best != NULL ? strlen(best->files.archives) : 0))
            best = offer;
    return best;
}

static void find_addresses(const struct survey *survey, const struct install_files *files,
                           char out[PROTOCOL_ADDRESSES_SIZE])
{
    char address[HOST_ADDRESSES_MAX];
    for (const struct offer *offer = survey->offers; offer < survey->offers + survey->count; offer++) {
        if (strcmp(offer->files.sha256, files->sha256) != 0 || strcmp(offer->files.archives, files->archives) != 0)
            continue;
        for (const char *at = offer->addresses; protocol_list_next(&at, address, sizeof address);)
            (void)protocol_list_add(out, PROTOCOL_ADDRESSES_SIZE, address); /* a host needs only one of them */
    }
}

/* For any POSIX shell, busybox included. The token stays on standard input, where no list of processes shows it, and
 * words after the command become flags of the script. */
static void append_command(const char *addresses, const char *sha256, struct buffer *out)
{
    char address[HOST_ADDRESSES_MAX];
    buffer_append_string(out, "sh -c 'f=$(mktemp) || exit; trap \"rm -f \\\"$f\\\"\" EXIT; "
                              "s=sudo; [ \"$(id -u)\" = 0 ] && s=; "
                              "get=\"wget -t 2 -O\"; "
                              "command -v curl >/dev/null && get=\"curl --connect-timeout 10 --retry 2 -fsSgo\"; "
                              "for u in");
    while (protocol_list_next(&addresses, address, sizeof address))
        buffer_appendf(out, " \"http://%s" INSTALL_PATH "\"", address);
    buffer_appendf(out,
                   "; do e=$($get \"$f\" \"$u/" INSTALL_SCRIPT "\" 2>&1) || { echo \"$u: $e\" >&2; continue; }; "
                   "echo \"%s  $f\" | sha256sum -c >/dev/null && "
                   "{ $s sh \"$f\" agent --from \"$u\" --join - \"$@\"; exit; }; done; "
                   "echo \"no node sent the expected " INSTALL_SCRIPT "\" >&2; exit 1' install",
                   sha256);
}

static void append_reason(const struct survey *survey, struct buffer *out)
{
    const struct offer *end = survey->offers + survey->count;
    for (const struct offer *offer = survey->offers; offer < end; offer++)
        if (offer->problem[0] != '\0')
            buffer_appendf(out, "%snode %s: %s", out->size > 0 ? ". " : "", offer->node, offer->problem);
    if (out->size == 0)
        buffer_append_string(out, AGENTS_ARE_OFF);
    for (const struct offer *offer = survey->offers; offer < end; offer++)
        if (!offer->is_known)
            buffer_appendf(out, ". node %s: no answer", offer->node);
}

static void answer(struct operation *operation)
{
    const struct survey *survey = operation->data;
    const struct offer *best = best_offer(survey);
    char addresses[PROTOCOL_ADDRESSES_SIZE] = "", archive[INSTALL_NAME_SIZE];
    struct buffer text, body;
    buffer_init(&text, TEXT_MAX);
    buffer_init(&body, API_ANSWER_MAX);
    if (best != NULL) {
        find_addresses(survey, &best->files, addresses);
        append_command(addresses, best->files.sha256, &text);
    } else {
        append_reason(survey, &text);
    }
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "command", best != NULL && text.failed == STATUS_OK ? text.data : NULL);
    json_member_string(&w, "reason", text.failed != STATUS_OK ? "out of memory" : best == NULL ? text.data : NULL);
    json_key(&w, "archives");
    json_array_begin(&w);
    for (const char *at = best != NULL ? best->files.archives : ""; protocol_list_next(&at, archive, sizeof archive);)
        json_string(&w, archive);
    json_array_end(&w);
    json_object_end(&w);
    buffer_deinit(&text);
    answer_json(operation->api, operation->token, 200, &body, NULL);
    operation_end(operation);
}

/* --- the request --- */

static void ask_next(struct operation *operation)
{
    static const uint8_t mark = INSTALLER_MARK;
    struct survey *survey = operation->data;
    struct cluster *cluster = operation->api->config.cluster;
    const struct waiter waiter = {operation_outcome, operation->api, operation_token(operation)};
    struct error ignored; /* the offer stays unknown */
    while (++survey->asked < survey->count)
        if (cluster_pass(cluster, survey->offers[survey->asked].node, (struct bytes){&mark, sizeof mark}, waiter,
                         &ignored) == STATUS_OK)
            return;
    answer(operation);
}

static void on_offer(struct operation *operation, const struct outcome *outcome)
{
    struct survey *survey = operation->data;
    if (outcome->status == STATUS_OK)
        take_offer(outcome->output->piece, &survey->offers[survey->asked]);
    ask_next(operation);
}

static int compare_nodes(const void *a, const void *b)
{
    return strcmp(((const struct offer *)a)->node, ((const struct offer *)b)->node);
}

static void on_own_offer(struct operation *operation, enum status status, const struct error *err)
{
    struct survey *survey = operation->data;
    struct cluster_status cluster;
    if (status != STATUS_OK) {
        operation_refuse(operation, err);
        return;
    }
    survey->offers[survey->count++] = survey->own.offer;
    cluster_status_get(operation->api->config.cluster, &cluster);
    for (uint32_t i = 0; i < cluster.member_count && survey->count < CLUSTER_MEMBERS_MAX; i++)
        if (strcmp(cluster.members[i].name, survey->own.offer.node) != 0)
            (void)snprintf(survey->offers[survey->count++].node, NODE_TEXT_SIZE, "%s", cluster.members[i].name);
    qsort(survey->offers + 1, survey->count - 1, sizeof *survey->offers, compare_nodes);
    ask_next(operation);
}

static void handle_installer(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    (void)match;
    if (query_check(request, (const char *const[]){NULL}, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct survey *survey = calloc(1, sizeof *survey);
    if (survey == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    own_offer_init(&survey->own, api);
    struct operation *operation = operation_begin(api, request, on_offer, survey, free);
    if (operation != NULL)
        scan_for(operation, read_files, on_own_offer);
}

const struct route installer_routes[] = {
    {METHOD_GET, "/api/v1/host-installer", handle_installer, ROLE_ADMINISTRATOR, NULL},
    {.pattern = NULL},
};
