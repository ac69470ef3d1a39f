#include "agent/cron/ledger.h"

#include "agent/cron/crontab.h"
#include "lib/base/logging.h"

enum { FILE_SIZE_MAX = LEDGER_RECORDS_MAX * 2048, CHECKSUM_SIZE = 4 };

size_t cron_ledger_count(const struct ledger *ledger)
{
    return ledger->memory.size / sizeof(struct adoption);
}

struct adoption *cron_ledger_at(const struct ledger *ledger, size_t index)
{
    return (struct adoption *)(void *)ledger->memory.data + index;
}

struct adoption *cron_ledger_find(const struct ledger *ledger, const struct id *job)
{
    for (size_t i = 0; i < cron_ledger_count(ledger); i++)
        if (memcmp(&cron_ledger_at(ledger, i)->job, job, sizeof *job) == 0)
            return cron_ledger_at(ledger, i);
    return NULL;
}

void cron_ledger_remove(struct ledger *ledger, struct adoption *adoption)
{
    memmove(adoption, cron_ledger_at(ledger, cron_ledger_count(ledger) - 1), sizeof *adoption);
    ledger->memory.size -= sizeof *adoption;
    ledger->is_dirty = true;
}

struct adoption *cron_ledger_add(struct ledger *ledger, const struct id *job)
{
    const struct adoption adoption = {.job = *job};
    for (size_t i = 0; cron_ledger_count(ledger) == LEDGER_RECORDS_MAX && i < LEDGER_RECORDS_MAX; i++)
        if (cron_ledger_at(ledger, i)->is_forgotten && cron_ledger_at(ledger, i)->state.stage == ADOPTION_RELEASED)
            cron_ledger_remove(ledger, cron_ledger_at(ledger, i));
    ledger->memory.failed = STATUS_OK;
    buffer_append(&ledger->memory, &adoption, sizeof adoption);
    return ledger->memory.failed == STATUS_OK ? cron_ledger_at(ledger, cron_ledger_count(ledger) - 1) : NULL;
}

/* --- the file --- */

static void encode(const struct adoption *adoption, struct buffer *out)
{
    const size_t begin = out->size;
    put_u32(out, 0);
    buffer_append(out, adoption->job.bytes, sizeof adoption->job.bytes);
    buffer_append(out, adoption->entry.bytes, sizeof adoption->entry.bytes);
    buffer_append(out, adoption->digest, sizeof adoption->digest);
    put_string(out, adoption->path);
    put_u8(out, (uint8_t)adoption->state.stage);
    put_i64(out, adoption->state.since_ms);
    put_string(out, adoption->state.text);
    put_i64(out, adoption->intent_ms);
    put_i64(out, adoption->restored_ms);
    put_u8(out, adoption->is_forgotten);
    buffer_append(out, adoption->shape.bytes, sizeof adoption->shape.bytes);
    put_u8(out, adoption->has_old_masks);
    buffer_append(out, &adoption->wording, sizeof adoption->wording);
    buffer_append(out, &adoption->work, sizeof adoption->work);
    buffer_append(out, &adoption->back_wording, sizeof adoption->back_wording);
    put_u32(out, adoption->back_count);
    put_i64(out, adoption->lost_ms);
    put_string(out, adoption->agreed_zone);
    put_string(out, adoption->state.zone);
    put_i64(out, adoption->state.zone_ms);
    if (out->failed == STATUS_OK)
        store_le32(out->data + begin, (uint32_t)(out->size - begin - sizeof(uint32_t)));
}

static bool decode(struct bytes bytes, struct adoption *ret)
{
    struct reader reader = reader_of(bytes.data, bytes.size);
    take_raw(&reader, ret->job.bytes, sizeof ret->job.bytes);
    take_raw(&reader, ret->entry.bytes, sizeof ret->entry.bytes);
    take_raw(&reader, ret->digest, sizeof ret->digest);
    take_string(&reader, ret->path, sizeof ret->path);
    ret->state.stage = take_u8(&reader);
    ret->state.since_ms = take_i64(&reader);
    take_string(&reader, ret->state.text, sizeof ret->state.text);
    ret->intent_ms = take_i64(&reader);
    ret->restored_ms = take_i64(&reader);
    ret->is_forgotten = take_u8(&reader) != 0;
    take_raw(&reader, ret->shape.bytes, sizeof ret->shape.bytes);
    ret->has_old_masks = reader_done(&reader) || take_u8(&reader) != 0;
    if (!reader.failed && !reader_done(&reader)) { /* 0.3.0 has no more */
        take_raw(&reader, &ret->wording, sizeof ret->wording);
        take_raw(&reader, &ret->work, sizeof ret->work);
        take_raw(&reader, &ret->back_wording, sizeof ret->back_wording);
        ret->back_count = take_u32(&reader);
        ret->lost_ms = take_i64(&reader);
        take_string(&reader, ret->agreed_zone, sizeof ret->agreed_zone);
        take_string(&reader, ret->state.zone, sizeof ret->state.zone);
        ret->state.zone_ms = take_i64(&reader);
    }
    return !reader.failed && ret->state.stage != ADOPTION_NONE && ret->state.stage <= ADOPTION_LOST;
}

static bool decode_all(struct ledger *ledger, struct bytes file)
{
    struct reader reader = reader_of(file.data, file.size);
    const uint32_t checksum = take_u32(&reader);
    if (reader.failed || checksum != crc32c(0, reader.at, file.size - CHECKSUM_SIZE))
        return false;
    while (!reader_done(&reader)) {
        struct adoption adoption = {0};
        const struct bytes record = take_blob(&reader);
        if (reader.failed || !decode(record, &adoption))
            return false;
        buffer_append(&ledger->memory, &adoption, sizeof adoption);
    }
    return true;
}

enum status cron_ledger_load(struct ledger *ledger, const char *data_dir, struct error *err)
{
    struct buffer file;
    *ledger = (struct ledger){0};
    buffer_init(&ledger->memory, LEDGER_RECORDS_MAX * sizeof(struct adoption));
    buffer_init(&file, FILE_SIZE_MAX);
    enum status status = path_join(ledger->path, sizeof ledger->path, data_dir, "adoptions", err);
    if (status == STATUS_OK)
        status = file_read(ledger->path, &file, err);
    if (status == STATUS_OK && (file.size == 0 || !decode_all(ledger, buffer_bytes(&file)))) {
        LOG_WARN("the file is damaged; the markers in the crontabs count", LOG_STRING("file", ledger->path));
        buffer_clear(&ledger->memory);
    }
    buffer_deinit(&file);
    if (ledger->memory.failed != STATUS_OK)
        return error_set(err, ledger->memory.failed, "cannot hold the adoptions");
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void cron_ledger_deinit(struct ledger *ledger)
{
    buffer_deinit(&ledger->memory);
}

enum status cron_ledger_sync(struct ledger *ledger, struct error *err)
{
    struct buffer file;
    if (!ledger->is_dirty)
        return STATUS_OK;
    buffer_init(&file, FILE_SIZE_MAX);
    put_u32(&file, 0);
    for (size_t i = 0; i < cron_ledger_count(ledger); i++)
        encode(cron_ledger_at(ledger, i), &file);
    if (file.failed == STATUS_OK)
        store_le32(file.data, crc32c(0, file.data + CHECKSUM_SIZE, file.size - CHECKSUM_SIZE));
    const enum status status = file.failed != STATUS_OK
                                   ? error_no_memory(err)
                                   : file_write_atomic(ledger->path, file.data, file.size, 0600, err);
    buffer_deinit(&file);
    ledger->is_dirty = status != STATUS_OK;
    return status;
}

/* --- the check of another root --- */

static bool is_job(void *arg, const struct id *job)
{
    return id_compare(arg, job) == 0;
}

static bool has_marker(const char *root, struct adoption *adoption)
{
    struct cron_file file;
    struct error ignored; /* the caller names the file */
    const bool is_found = cron_file_read(root, adoption->path, &file, &ignored) == STATUS_OK &&
                          crontab_text_has_marker(buffer_bytes(&file.text), is_job, &adoption->job);
    cron_file_deinit(&file);
    return is_found;
}

enum status cron_ledger_check_markers(const char *data_dir, const char *root, struct error *err)
{
    struct ledger ledger;
    enum status status = cron_ledger_load(&ledger, data_dir, err);
    for (size_t i = 0; status == STATUS_OK && i < cron_ledger_count(&ledger); i++) {
        struct adoption *adoption = cron_ledger_at(&ledger, i);
        const enum adoption_stage stage = adoption->state.stage;
        if ((stage == ADOPTION_ACTIVE || stage == ADOPTION_RELEASING) && !has_marker(root, adoption))
            status = error_set(err, STATUS_INVALID, "an adopted line is missing in %.100s%.100s; release it first",
                               root, adoption->path);
    }
    cron_ledger_deinit(&ledger);
    return status;
}
