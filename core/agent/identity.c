#include "agent/identity.h"

#include <stdio.h>

#include "agent/cron/ledger.h"
#include "agent/machine.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "lib/base/encoding.h"
#include "lib/base/file.h"

enum { IDENTITY_FILE_MAX = 16 << 10 };

#define AT(member) offsetof(struct identity, member), sizeof((struct identity *)0)->member
static const struct field {
    const char *name;
    bool is_hex;
    size_t offset, size;
} fields[] = {
    {"name", false, AT(name)},
    {"private_key", true, AT(seed)},
    {"machine_id", false, AT(machine.id)},
    {"hardware_uuid", false, AT(machine.uuid)},
    {"machine_digest", true, AT(machine_digest)},
    {"cluster_key", true, AT(pin)},
    {"socket", false, AT(socket)},
    {"addresses", false, AT(addresses)},
    {"learned_addresses", false, AT(learned)},
    {"removed_nodes", false, AT(removed)},
};
enum { FIELD_COUNT = sizeof fields / sizeof *fields };

void identity_generate(struct identity *ret)
{
    *ret = (struct identity){0};
    random_bytes_secure(ret->seed, sizeof ret->seed);
    machine_read(&ret->machine);
    protocol_digest(&ret->machine, sizeof ret->machine, ret->machine_digest);
}

static bool read_field(const struct field *field, const char *text, struct identity *identity)
{
    size_t name_size = strlen(field->name);
    char *member = (char *)identity + field->offset;
    for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1) {
        if (strncmp(text, field->name, name_size) != 0 || text[name_size] != '=')
            continue;
        struct bytes value = {text + name_size + 1, (size_t)(end - text) - name_size - 1};
        if (field->is_hex)
            return hex_parse(value, member, field->size);
        if (value.size < field->size)
            memcpy(member, value.data, value.size);
        return value.size < field->size;
    }
    return false;
}

enum status identity_read(const char *path, struct identity *ret, struct error *err)
{
    struct identity identity = {0};
    struct buffer text;
    buffer_init(&text, IDENTITY_FILE_MAX);
    enum status status = file_read(path, &text, err);
    for (const struct field *field = fields; status == STATUS_OK && field < fields + FIELD_COUNT; field++)
        if (text.size == 0 || !read_field(field, text.data, &identity))
            status = error_set(err, STATUS_CORRUPT,
                               "%s is damaged (%s); delete it, and join with a token of `chronosctl host replace`",
                               path, field->name);
    buffer_erase(&text);
    if (status == STATUS_OK)
        *ret = identity;
    explicit_bzero(identity.seed, sizeof identity.seed);
    return status;
}

/* The ledger lies beside the identity. */
static size_t count_adopted_lines(const char *identity_path)
{
    char folder[FILE_PATH_SIZE];
    struct ledger ledger;
    struct error ignored; /* none is known */
    size_t count = 0;
    const char *slash = strrchr(identity_path, '/');
    (void)snprintf(folder, sizeof folder, "%.*s", slash != NULL ? (int)(slash - identity_path) : 0, identity_path);
    const bool is_read = cron_ledger_load(&ledger, folder, &ignored) == STATUS_OK;
    for (size_t i = 0; is_read && i < cron_ledger_count(&ledger); i++) {
        const enum adoption_stage stage = cron_ledger_at(&ledger, i)->state.stage;
        count += stage == ADOPTION_ACTIVE || stage == ADOPTION_RELEASING;
    }
    cron_ledger_deinit(&ledger);
    return count;
}

/* An agent cannot tell a clone from a machine that has moved. */
static enum status refuse_machine(const char *path, const char *name, const char *difference, struct error *err)
{
    const size_t count = count_adopted_lines(path);
    char lines[160] = "";
    if (count > 0)
        (void)snprintf(lines, sizeof lines,
                       ". %zu adopted %s stopped; `chronos agent release --all` gives %s back to cron", count,
                       count == 1 ? "line has" : "lines have", count == 1 ? "it" : "them");
    return error_set(err, STATUS_FORBIDDEN,
                     "the key of %s belongs to another %s. If this is a clone, run `chronos agent join TOKEN`; if the "
                     "machine has moved, join with a token of `chronosctl host replace`%s",
                     name, difference, lines);
}

enum status identity_load(const char *path, struct identity *ret, struct error *err)
{
    struct identity identity;
    struct machine machine;
    enum status status = identity_read(path, &identity, err);
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && identity.name[0] == '\0'))
        return error_set(err, STATUS_NOT_FOUND,
                         "this host has not joined a cluster (%s); run `chronos agent join TOKEN`", path);
    if (status != STATUS_OK)
        return status;
    machine_read(&machine);
    const char *difference = machine_difference(&identity.machine, &machine);
    if (difference != NULL)
        status = refuse_machine(path, identity.name, difference, err);
    else
        *ret = identity;
    explicit_bzero(identity.seed, sizeof identity.seed);
    return status;
}

enum status identity_write(const char *path, const struct identity *identity, struct error *err)
{
    char hex[2 * PROTOCOL_DIGEST_SIZE + 1];
    struct buffer text;
    buffer_init(&text, IDENTITY_FILE_MAX);
    buffer_expect(&text, IDENTITY_FILE_MAX);
    buffer_append_string(&text, "# Written by the agent of Chronos. Keep it secret, and do not copy it.\n");
    for (const struct field *field = fields; field < fields + FIELD_COUNT; field++) {
        const char *member = (const char *)identity + field->offset;
        if (field->is_hex)
            hex_format(member, field->size, hex);
        buffer_appendf(&text, "%s=%s\n", field->name, field->is_hex ? hex : member);
    }
    enum status status = text.failed ? error_set(err, text.failed, "write %s: out of memory", path)
                                     : file_write_atomic(path, text.data, text.size, 0600, err);
    buffer_erase(&text);
    return status;
}

static bool learn_text(char *known, size_t size, const char *told)
{
    bool is_new = strcmp(known, told) != 0;
    text_copy(known, size, told);
    return is_new;
}

bool identity_learn(struct identity *identity, const struct protocol_welcome *welcome)
{
    static const uint8_t no_pin[PROTOCOL_DIGEST_SIZE];
    bool is_new = learn_text(identity->removed, sizeof identity->removed, welcome->removed);
    if (welcome->host[0] != '\0')
        is_new |= learn_text(identity->name, sizeof identity->name, welcome->host);
    if (welcome->addresses[0] != '\0')
        is_new |= learn_text(identity->learned, sizeof identity->learned, welcome->addresses);
    if (memcmp(welcome->pin, no_pin, sizeof no_pin) != 0) {
        is_new |= memcmp(identity->pin, welcome->pin, sizeof identity->pin) != 0;
        memcpy(identity->pin, welcome->pin, sizeof identity->pin);
    }
    return is_new;
}
