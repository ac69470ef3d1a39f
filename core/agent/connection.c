#include "agent/connection.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "agent/keeper.h"
#include "agent/machine.h"
#include "agent/text.h"
#include "exec/attempt/unit.h"
#include "exec/isolation/landlock.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/process/service_manager.h"
#include "lib/base/system_clock.h"
#include "lib/program/description.h"

/* Timeouts. A host with a lease gives a node less time, so that it can try another before the lease ends. */
static const struct patience {
    uint32_t connect_ms, handshake_ms, welcome_ms, answer_ms;
} usual = {4000, 10000, PROTOCOL_WELCOME_MS, 10000}, hurried = {2000, 3000, 5000, 3000};
enum { RESOLVE_MS = 30 * 1000, RETRY_AFTER_MAX_MS = 60 * 1000 };

static enum urgency urgency_of(const struct keeper *keeper)
{
    if (assigned_has_lease(&keeper->assigned))
        return URGENCY_LEASED;
    return keeper->assigned.count > 0 ? URGENCY_OPEN : URGENCY_IDLE;
}

static const struct patience *patience_of(const struct keeper *keeper)
{
    return assigned_has_lease(&keeper->assigned) ? &hurried : &usual;
}

void connection_init(struct connection *connection)
{
    uint64_t seed;
    random_bytes_secure(&seed, sizeof seed);
    *connection = (struct connection){.changed_ms = clock_boot_ms()};
    uplink_init(&connection->uplink);
    redial_init(&connection->redial, seed);
}

static void list_names(const struct allowed *allowed, bool has_more, char out[PROTOCOL_LIST_SIZE])
{
    for (uint32_t i = 0; i < allowed->count; i++)
        has_more |= !protocol_list_add(out, PROTOCOL_LIST_SIZE - sizeof PROTOCOL_MORE_NAMES, allowed->names[i]);
    if (has_more)
        (void)protocol_list_add(out, PROTOCOL_LIST_SIZE, PROTOCOL_MORE_NAMES);
}

static void list_units(const char *units, char out[PROTOCOL_LIST_SIZE])
{
    char name[UNIT_NAME_SIZE];
    bool has_more = false;
    while (protocol_list_next(&units, name, sizeof name))
        has_more |= !protocol_list_add(out, PROTOCOL_LIST_SIZE - sizeof PROTOCOL_MORE_NAMES, name);
    if (has_more)
        (void)protocol_list_add(out, PROTOCOL_LIST_SIZE, PROTOCOL_MORE_NAMES);
}

void facts_collect(const struct settings *settings, bool is_paused, struct protocol_facts *ret)
{
    char system[SYSTEM_NAME_SIZE];
    struct utsname names;
    *ret = (struct protocol_facts){.version = CHRONOS_VERSION, .is_paused = is_paused};
    system_name_read(system);
    text_make_printable(system);
    TEXT_COPY(ret->system, utf8_valid(system, strlen(system), NULL) ? system : "Linux");
    if (uname(&names) == 0)
        TEXT_COPY(ret->architecture, names.machine);
    list_names(&settings->executors, false, ret->executors);
    list_names(&settings->users, settings->allows_crontab_users, ret->users);
    list_units(settings->units, ret->units);
}

/* Returns whether a compiled plugin should be confined, and can read the agent's data for lack of Landlock. */
static bool exposes_data(const struct settings *settings)
{
    /* Under an agent of root, plugins run as the first allowed user, and only root can enter the data directory. */
    const bool is_root_first = settings->users.count > 0 && strcmp(settings->users.names[0], "root") == 0;
    const bool runs_as_agent = geteuid() != 0 || is_root_first;
    if (!runs_as_agent)
        return false;

    auto_json cJSON *plugins = cJSON_Parse(settings->plugins);
    for (uint32_t i = 0; i < settings->executors.count; i++) {
        const cJSON *plugin = json_get(plugins, settings->executors.names[i]);
        const char *file = json_get_string(plugin, "path");
        const bool is_compiled = file != NULL && !program_is_description(file);
        if (is_compiled && !cJSON_IsFalse(json_get(plugin, "confine")))
            return !landlock_is_available();
    }
    return false;
}

static void state_facts(struct keeper *keeper, struct protocol_facts *ret)
{
    facts_collect(&keeper->settings, keeper->journal.is_paused, ret);
    ret->syncs_journal = true;
    ret->exposes_data = exposes_data(&keeper->settings);
    ret->is_booting = keeper->connection.said_booting = keeper->boot.is_booting;
}

static void send_facts(struct keeper *keeper)
{
    struct protocol_facts facts;
    state_facts(keeper, &facts);
    uplink_send(&keeper->connection.uplink, PROTOCOL_FACTS, &facts);
}

/* --- the end of a link --- */

static void tell_service(const char *what, const char *detail)
{
    char line[ERROR_MESSAGE_SIZE + 64];
    (void)snprintf(line, sizeof line, "STATUS=%s %s", what, detail);
    (void)service_manager_tell(line);
}

/* Logs a trouble when its kind changes, so that a long outage does not fill the log. */
static void note_trouble(struct connection *connection, enum trouble trouble, const char *text)
{
    struct error err;
    (void)error_set(&err, STATUS_IO, "%s: %s", connection->redial.target, text);
    if (connection->stage == CONNECTION_UP)
        LOG_WARN("link lost; running commands continue", LOG_STRING("node", connection->node), LOG_ERROR_FIELD(&err));
    else
        LOG_EVENT(trouble > connection->trouble ? LOG_LEVEL_WARN : LOG_LEVEL_DEBUG, "cannot connect; retrying",
                  LOG_ERROR_FIELD(&err));
    if (trouble < connection->trouble && (!connection->is_pass_new || connection->trouble == TROUBLE_REFUSAL))
        return;
    connection->is_pass_new = false;
    connection->trouble = trouble;
    TEXT_COPY(connection->message, err.message);
    tell_service("not connected:", err.message);
}

static void wait_for(struct connection *connection, int64_t wait_ms)
{
    if (connection->stage == CONNECTION_UP)
        connection->changed_ms = clock_boot_ms();
    uplink_close(&connection->uplink);
    connection->stage = CONNECTION_WAITING;
    connection->deadline_ms = clock_boot_ms() + wait_ms;
}

static int64_t next_wait_ms(struct connection *connection, enum urgency urgency)
{
    return connection->stage == CONNECTION_UP ? redial_after_loss(&connection->redial, urgency)
                                              : redial_after_failure(&connection->redial, urgency);
}

static void fail(struct keeper *keeper, enum trouble trouble, const char *text)
{
    note_trouble(&keeper->connection, trouble, text);
    wait_for(&keeper->connection, next_wait_ms(&keeper->connection, urgency_of(keeper)));
}

/* The agents of a silent node notice it at different times, so they need no random delay of several seconds. */
static void leave_silent_node(struct keeper *keeper)
{
    struct connection *connection = &keeper->connection;
    const enum urgency urgency = urgency_of(keeper);
    note_trouble(connection, TROUBLE_ROUTE, "the node has stopped answering");
    wait_for(connection, next_wait_ms(connection, urgency == URGENCY_IDLE ? URGENCY_OPEN : urgency));
}

static void fail_with(struct keeper *keeper, struct error *err)
{
    if (err->code == STATUS_FORBIDDEN)
        fail(keeper, TROUBLE_KEY,
             "the node does not have the cluster key that this host trusts; if the cluster is new, join it again");
    else
        fail(keeper, err->code == STATUS_NOT_FOUND ? TROUBLE_NAME : TROUBLE_ROUTE, err->message);
}

static void take_refusal(struct keeper *keeper, const struct protocol_refusal *refusal)
{
    struct connection *connection = &keeper->connection;
    const char *text = refusal->text[0] != '\0' ? refusal->text : protocol_refusal_name(refusal->code);
    bool is_final = protocol_refusal_is_final(refusal->code);
    note_trouble(connection, is_final || refusal->code == PROTOCOL_REFUSED_DUPLICATE ? TROUBLE_REFUSAL : TROUBLE_BUSY,
                 text);
    if (refusal->code == PROTOCOL_REFUSED_REMOVED) {
        autonomy_erase(keeper, refusal->may_return);
        takeover_end(keeper);
    }
    if (is_final) {
        wait_for(connection, redial_after_refusal(&connection->redial, refusal->code == PROTOCOL_REFUSED_REMOVED));
        return;
    }
    enum urgency urgency = urgency_of(keeper);
    int64_t wait_ms = next_wait_ms(
        connection, urgency == URGENCY_IDLE && refusal->code == PROTOCOL_REFUSED_ELSEWHERE ? URGENCY_OPEN : urgency);
    bool has_no_other = redial_pass_is_over(&connection->redial) && connection->stage != CONNECTION_UP;
    if (has_no_other && urgency != URGENCY_LEASED)
        wait_ms += refusal->retry_after_ms < RETRY_AFTER_MAX_MS ? refusal->retry_after_ms : RETRY_AFTER_MAX_MS;
    wait_for(connection, wait_ms);
}

void connection_restart(struct keeper *keeper)
{
    wait_for(&keeper->connection, redial_after_loss(&keeper->connection.redial, URGENCY_LEASED));
}

/* --- the beginning of a link --- */

static void dial(struct keeper *keeper)
{
    struct connection *connection = &keeper->connection;
    const struct patience *patience = patience_of(keeper);
    struct error err;
    connection->is_pass_new = redial_pass_is_over(&connection->redial);
    redial_take(&connection->redial, &keeper->identity);
    memcpy(connection->seed, keeper->identity.seed, sizeof connection->seed);
    connection->stage = CONNECTION_DIALING;
    connection->deadline_ms = clock_boot_ms() + RESOLVE_MS + patience->connect_ms + patience->handshake_ms;
    struct uplink_call call = {
        .target = connection->redial.target,
        .identity = &keeper->identity,
        .settings = &keeper->settings,
        .has_pin = true,
        .connect_ms = patience->connect_ms,
        .handshake_ms = patience->handshake_ms,
    };
    if (uplink_dial(&connection->uplink, &call, &err) != STATUS_OK)
        fail_with(keeper, &err);
}

static void greet(struct keeper *keeper)
{
    struct connection *connection = &keeper->connection;
    struct protocol_hello hello = {.level = PROTOCOL_LEVEL, .now_boot_ms = clock_boot_ms()};
    struct buffer open;
    buffer_init(&open, PROTOCOL_OPEN_MAX * PROTOCOL_OPEN_SIZE);
    assigned_list_open(&keeper->assigned, &open);
    hello.open = buffer_bytes(&open);
    TEXT_COPY(hello.name, keeper->identity.name);
    memcpy(hello.machine, keeper->identity.machine_digest, sizeof hello.machine);
    memcpy(hello.boot_id, keeper->boot_id, sizeof hello.boot_id);
    memcpy(hello.journal_id, &keeper->journal.id, sizeof hello.journal_id);
    memcpy(hello.whole_journal_id, &keeper->journal.whole_id, sizeof hello.whole_journal_id);
    state_facts(keeper, &hello.facts);
    uplink_send(&connection->uplink, PROTOCOL_HELLO, &hello);
    connection->stage = CONNECTION_GREETING;
    connection->beat_ms = hello.now_boot_ms;
    connection->deadline_ms = hello.now_boot_ms + patience_of(keeper)->welcome_ms;
    if (open.failed)
        fail(keeper, TROUBLE_ROUTE, "out of memory");
    buffer_deinit(&open);
}

/* Changes the file, not the keeper's copy of it: `join` may have written since. */
static void learn(struct keeper *keeper, const struct protocol_welcome *welcome)
{
    struct identity stored;
    struct error err;
    const char *path = keeper->paths->identity;
    (void)identity_learn(&keeper->identity, welcome);
    if (identity_read(path, &stored, &err) != STATUS_OK ||
        (memcmp(stored.seed, keeper->identity.seed, sizeof stored.seed) == 0 && identity_learn(&stored, welcome) &&
         identity_write(path, &stored, &err) != STATUS_OK))
        LOG_WARN("cannot store the cluster's key and addresses; the next link tries again", LOG_ERROR_FIELD(&err));
    explicit_bzero(stored.seed, sizeof stored.seed);
}

static void take_update(struct keeper *keeper, const struct protocol_welcome *welcome)
{
    learn(keeper, welcome);
    if (protocol_list_has(keeper->identity.removed, keeper->connection.node))
        fail(keeper, TROUBLE_BUSY, "this node was removed from the cluster");
}

static void take_welcome(struct keeper *keeper, const struct protocol_welcome *welcome)
{
    struct connection *connection = &keeper->connection;
    if (protocol_list_has(keeper->identity.removed, welcome->node)) {
        fail(keeper, TROUBLE_BUSY, "a node of this name was removed; if this is a restored cluster, join it again");
        return;
    }
    connection->clock_ahead_ms = welcome->wall_ms != 0 ? clock_wall_ms() - welcome->wall_ms : 0;
    learn(keeper, welcome);
    connection->stage = CONNECTION_UP;
    connection->changed_ms = clock_boot_ms();
    connection->trouble = TROUBLE_NONE;
    connection->unanswered_ms = 0;
    connection->beat_every_ms = PROTOCOL_BEAT_MS;
    keeper->differences.changed = keeper->differences.checked;
    inventory_relink(&keeper->inventory);
    TEXT_COPY(connection->node, welcome->node);
    assigned_relink(&keeper->assigned);
    assigned_recall(keeper, welcome);
    autonomy_relink(&keeper->autonomy);
    LOG_INFO("connected", LOG_STRING("node", welcome->node), LOG_STRING("address", connection->redial.target));
    tell_service("connected to", welcome->node);
}

void connection_refresh(struct keeper *keeper)
{
    struct connection *connection = &keeper->connection;
    if (connection->stage != CONNECTION_UP ||
        memcmp(connection->seed, keeper->identity.seed, sizeof connection->seed) != 0) {
        connection->trouble = TROUBLE_NONE;
        connection_restart(keeper);
        return;
    }
    send_facts(keeper);
}

/* --- a link that is up --- */

static void beat(struct keeper *keeper)
{
    struct connection *connection = &keeper->connection;
    double load = 0;
    struct protocol_beat message = {
        .now_boot_ms = clock_boot_ms(), .running = keeper_running(keeper), .wall_ms = clock_wall_ms()};
    if (getloadavg(&load, 1) == 1)
        message.load_thousandths = (uint32_t)(load * 1000);
    uplink_send(&connection->uplink, PROTOCOL_BEAT, &message);
    connection->beat_ms = message.now_boot_ms;
    if (connection->unanswered_ms == 0)
        connection->unanswered_ms = message.now_boot_ms;
}

void connection_report(struct keeper *keeper)
{
    struct differences *set = &keeper->differences;
    struct uplink *uplink = &keeper->connection.uplink;
    if (keeper->connection.stage == CONNECTION_UP && keeper->connection.said_booting != keeper->boot.is_booting)
        send_facts(keeper);

    for (uint32_t kind = 0; set->changed >> kind != 0 && keeper->connection.stage == CONNECTION_UP; kind++) {
        struct buffer list;
        if ((set->changed >> kind & 1) == 0 || !uplink_has_room(uplink))
            continue;
        buffer_init(&list, DIFFERENCES_LIST_MAX);
        differences_encode(set, kind, &list);
        if (!list.failed) {
            uplink_send(uplink, PROTOCOL_DIFFERENCES, &(struct protocol_differences){kind, buffer_bytes(&list)});
            set->changed &= ~(1u << kind);
        }
        buffer_deinit(&list);
        uplink_flush(uplink);
    }
}

static void take_lease(struct keeper *keeper, const struct protocol_lease *lease)
{
    bool is_usable = lease->next_ms > 0 && lease->next_ms <= PROTOCOL_BEAT_MS;
    keeper->connection.beat_every_ms = is_usable ? lease->next_ms : PROTOCOL_BEAT_MS;
    if (lease->until_boot_ms != 0)
        assigned_extend(&keeper->assigned, lease->until_boot_ms);
}

static void take_message(struct keeper *keeper, const struct protocol_message *message)
{
    keeper->connection.unanswered_ms = 0;
    if (keeper->connection.stage == CONNECTION_UP)
        autonomy_take(keeper, message);
    if (message->type == PROTOCOL_WELCOME || message->type == PROTOCOL_UPDATE)
        takeover_welcome(&keeper->takeover, message);
    checks_take(keeper, message);
    if (message->type == PROTOCOL_REFUSAL)
        take_refusal(keeper, &message->refusal);
    else if (keeper->connection.stage != CONNECTION_UP && message->type == PROTOCOL_WELCOME)
        take_welcome(keeper, &message->welcome);
    else if (keeper->connection.stage != CONNECTION_UP)
        return;
    else if (message->type == PROTOCOL_UPDATE)
        take_update(keeper, &message->welcome);
    else if (message->type == PROTOCOL_ASK && id_is_zero(&message->piece.job))
        inventory_answer(keeper, &message->piece);
    else if (message->type == PROTOCOL_LEASE)
        take_lease(keeper, &message->lease);
    else if (message->type == PROTOCOL_ASSIGN)
        assigned_assign(keeper, &message->assign);
    else if (message->type == PROTOCOL_CANCEL)
        assigned_cancel(&keeper->assigned, &message->cancel);
    else if (message->type == PROTOCOL_RESEND)
        assigned_resend(&keeper->assigned, &message->output);
    else if (message->type == PROTOCOL_ACK)
        assigned_acknowledge(keeper, &message->ack);
    else if (message->type == PROTOCOL_PROBE && message->probe.number == 0)
        beat(keeper);
    else if (message->type == PROTOCOL_PROBE)
        assigned_probe(keeper, &message->probe);
}

void connection_handle(struct keeper *keeper)
{
    struct uplink *uplink = &keeper->connection.uplink;
    struct protocol_message message;
    struct error err;
    uplink_read(uplink);
    for (enum uplink_event event; (event = uplink_next(uplink, &message, &err)) != UPLINK_NOTHING;) {
        if (event == UPLINK_OPENED)
            greet(keeper);
        else if (event == UPLINK_MESSAGE)
            take_message(keeper, &message);
        else
            fail_with(keeper, &err);
    }
}

static int64_t beat_due_ms(const struct keeper *keeper)
{
    const struct connection *connection = &keeper->connection;
    return connection->beat_ms +
           (assigned_has_lease(&keeper->assigned) ? PROTOCOL_BEAT_LEASED_MS : connection->beat_every_ms);
}

static int64_t answer_due_ms(const struct keeper *keeper)
{
    int64_t since_ms = keeper->connection.unanswered_ms;
    return since_ms != 0 ? since_ms + patience_of(keeper)->answer_ms : INT64_MAX;
}

int64_t connection_work(struct keeper *keeper)
{
    struct connection *connection = &keeper->connection;
    int64_t now_ms = clock_boot_ms();
    if (connection->stage == CONNECTION_UP) {
        if (now_ms >= answer_due_ms(keeper))
            leave_silent_node(keeper);
        else if (now_ms >= beat_due_ms(keeper))
            beat(keeper);
    } else if (now_ms >= connection->deadline_ms) {
        if (connection->stage == CONNECTION_WAITING)
            dial(keeper);
        else if (connection->stage == CONNECTION_DIALING)
            fail(keeper, TROUBLE_NAME, "the name does not resolve in time; check DNS");
        else
            fail(keeper, TROUBLE_BUSY, "the node does not welcome this host in time; the cluster may have no leader");
    }
    uplink_flush(&connection->uplink);
    if (connection->stage != CONNECTION_UP)
        return connection->deadline_ms;
    return beat_due_ms(keeper) < answer_due_ms(keeper) ? beat_due_ms(keeper) : answer_due_ms(keeper);
}
