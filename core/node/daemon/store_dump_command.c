#include "node/daemon/store_dump_command.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/json.h"
#include "node/daemon/daemon.h"
#include "node/daemon/plugins.h"
#include "node/job/masks.h"
#include "replication/cluster/store_rows.h"
#include "state/audit/rows.h"
#include "state/rows/record.h"

enum { LINE_MAX_BYTES = 64 << 20 };

struct dump {
    const struct plugin_registry *registry;
    struct buffer line, part;
    struct error err;
};

/* --- the parts of a line --- */

static void put_hexadecimal(struct dump *dump, struct json_writer *w, const char *name, struct bytes bytes)
{
    static const char digits[] = "0123456789abcdef";
    const uint8_t *at = bytes.data;
    buffer_clear(&dump->part);
    for (size_t i = 0; i < bytes.size; i++) {
        buffer_append_char(&dump->part, digits[at[i] >> 4]);
        buffer_append_char(&dump->part, digits[at[i] & 15]);
    }
    json_key(w, name);
    json_string_bytes(w, dump->part.data, dump->part.size);
}

static void put_id(struct json_writer *w, const char *name, const char *prefix, const void *bytes)
{
    struct id id;
    char text[ID_TEXT_SIZE];
    memcpy(id.bytes, bytes, sizeof id.bytes);
    id_format(prefix, &id, text);
    json_member_string(w, name, text);
}

static void put_raw(struct json_writer *w, const char *name, struct bytes json)
{
    json_key(w, name);
    json_raw(w, json.data, json.size);
}

static enum status put_job(struct dump *dump, struct json_writer *w, struct bytes row)
{
    struct job_row job;
    enum status status = job_row_decode(row, &job, &dump->err);
    if (status != STATUS_OK)
        return status;
    json_member_int(w, "serial", (int64_t)job.serial);
    json_member_int(w, "version", job.version);
    json_member_bool(w, "enabled", job.enabled);
    json_member_time(w, "created_at", job.created_ms);
    json_member_time(w, "updated_at", job.updated_ms);
    cJSON *document = NULL;
    status = json_parse(job.document.data, job.document.size, &document, &dump->err);
    if (status == STATUS_OK && !masks_apply(dump->registry, document, PLUGIN_READER_KNOWN))
        status = error_no_memory(&dump->err);
    if (status == STATUS_OK) {
        json_key(w, "job");
        json_tree(w, document);
    }
    cJSON_Delete(document);
    return status;
}

static enum status put_execution(struct dump *dump, struct json_writer *w, struct bytes row)
{
    struct execution_row execution;
    enum status status = execution_row_decode(row, &execution, &dump->err);
    if (status == STATUS_OK)
        put_raw(w, "execution", execution.json);
    return status;
}

static enum status put_open(struct dump *dump, struct json_writer *w, struct bytes key, struct bytes row)
{
    static struct open_run run;
    struct id id;
    memcpy(id.bytes, key.data, sizeof id.bytes);
    enum status status = open_run_decode(&id, row, &run, &dump->err);
    if (status != STATUS_OK)
        return status;
    buffer_clear(&dump->part);
    open_run_json(&run, 0, &dump->part);
    put_raw(w, "execution", buffer_bytes(&dump->part));
    return STATUS_OK;
}

static enum status put_audit(struct dump *dump, struct json_writer *w, struct bytes key, struct bytes row)
{
    struct audit_row entry;
    uint64_t number = load_be64(key.data);
    enum status status = audit_row_decode(number, row, &entry, &dump->err);
    json_member_int(w, "number", (int64_t)number);
    if (status == STATUS_OK)
        put_raw(w, "entry", entry.json);
    return status;
}

/* --- a line --- */

/* The row cannot hold a secret: it has only numbers, ids and names. */
static bool is_plain(enum state_table table)
{
    return table != STATE_RESOURCES && table != STATE_EVENTS && table != STATE_BACKFILLS &&
           table != STATE_IDEMPOTENCY && table != STATE_FLEET && table != STATE_CALLS;
}

static enum status put_row(struct dump *dump, struct json_writer *w, enum state_table table, struct bytes key,
                           struct bytes row)
{
    switch (table) {
    case STATE_JOBS:
        put_id(w, "id", "job_", key.data);
        return put_job(dump, w, row);
    case STATE_VERSIONS:
        return put_job(dump, w, row);
    case STATE_EXECUTIONS:
        put_id(w, "id", "exec_", key.data);
        return put_execution(dump, w, row);
    case STATE_OPEN:
        put_id(w, "id", "exec_", key.data);
        return put_open(dump, w, key, row);
    case STATE_AUDIT:
        return put_audit(dump, w, key, row);
    default:
        put_hexadecimal(dump, w, "key", key);
        if (is_plain(table))
            put_hexadecimal(dump, w, "row", row);
        else
            json_member_string(w, "row", "********");
        return STATUS_OK;
    }
}

static bool print_row(void *arg, enum state_table table, struct bytes key, struct bytes row)
{
    struct dump *dump = arg;
    struct json_writer w = json_writer_on(&dump->line);
    buffer_clear(&dump->line);
    json_object_begin(&w);
    json_member_string(&w, "table", state_table_name(table));
    if (put_row(dump, &w, table, key, row) != STATUS_OK) {
        (void)store_wrap_row(&dump->err, state_table_name(table), key);
        return false;
    }
    json_object_end(&w);
    buffer_append_char(&dump->line, '\n');
    if (dump->line.failed != STATUS_OK)
        (void)error_set(&dump->err, dump->line.failed, "out of memory");
    else if (fwrite(dump->line.data, 1, dump->line.size, stdout) != dump->line.size)
        (void)error_set_errno(&dump->err, STATUS_IO, errno, "write to standard output");
    return dump->err.code == STATUS_OK;
}

bool store_dump(const struct config *config, config_report report)
{
    struct plugins plugins;
    struct error err = {.code = STATUS_OK};
    int told = 0;
    if (!plugins_load_for_command(config, report, &plugins))
        return false;
    const struct store_check_config from = {
        .data_dir = config->cluster.data_dir,
        .log_dir = daemon_log_dir(config),
        .backend = plugins.backend,
        .backend_options = config->storage.options,
        .clock = &clock_system,
    };
    struct dump dump = {.registry = plugins.registry, .err = {.code = STATUS_OK}};
    buffer_init(&dump.line, LINE_MAX_BYTES);
    buffer_init(&dump.part, LINE_MAX_BYTES);
    enum status status = store_rows(&from, print_row, &dump, &err);
    if (status == STATUS_OK && dump.err.code == STATUS_OK && fflush(stdout) != 0)
        (void)error_set_errno(&dump.err, STATUS_IO, errno, "write to standard output");
    if (status != STATUS_OK || dump.err.code != STATUS_OK)
        report(&told, status != STATUS_OK ? err.message : dump.err.message);
    buffer_deinit(&dump.line);
    buffer_deinit(&dump.part);
    plugins_unload(&plugins);
    return status == STATUS_OK && dump.err.code == STATUS_OK;
}
