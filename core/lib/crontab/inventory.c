#include "lib/crontab/inventory.h"

#include "lib/crontab/crontab_internal.h"

enum { NOTE_SIZE_MAX = CRON_PATH_MAX + 6, ITEMS_SIZE_MAX = CRON_INVENTORY_SIZE_MAX - CRON_NOTES_SIZE_MAX - 4 };

static void put_path(struct buffer *out, const char *path)
{
    const size_t begin = out->size;
    cron_append_utf8(out, path, strnlen(path, CRON_PATH_MAX));
    for (size_t i = begin; i < out->size; i++)
        if ((unsigned char)out->data[i] < ' ' || out->data[i] == 0x7f)
            out->data[i] = '?';
    buffer_append_char(out, '\0');
}

/* The stored inventory has no value for two obstacles. CLUSTERED is DIALECT without
 * the digest, which only an adoption needs. LINK is PACKAGE in the same way. */
static const uint8_t no_digest[CRON_DIGEST_SIZE];

void cron_place_encode(const struct cron_place *place, struct buffer *out)
{
    enum cron_obstacle known = place->obstacle;
    if (known == CRON_OBSTACLE_CLUSTERED)
        known = CRON_OBSTACLE_DIALECT;
    if (known == CRON_OBSTACLE_LINK)
        known = CRON_OBSTACLE_PACKAGE;
    put_path(out, place->path);
    put_u32(out, place->line);
    put_u8(out, (uint8_t)known);
    buffer_append(out, known != place->obstacle ? no_digest : place->file_digest, CRON_DIGEST_SIZE);
    if (!id_is_zero(&place->job))
        buffer_append(out, &place->job, sizeof place->job);
}

bool cron_place_decode(struct bytes bytes, struct cron_place *ret)
{
    struct reader reader = reader_of(bytes.data, bytes.size);
    struct cron_place place = {.path = cron_take_text(&reader, CRON_PATH_MAX)};
    place.line = take_u32(&reader);
    place.obstacle = take_u8(&reader);
    take_raw(&reader, place.file_digest, CRON_DIGEST_SIZE);
    if (!reader_done(&reader))
        take_raw(&reader, &place.job, sizeof place.job);
    if (!reader_done(&reader) || place.obstacle >= CRON_OBSTACLE_COUNT)
        return false;
    if (place.obstacle == CRON_OBSTACLE_DIALECT && memcmp(place.file_digest, no_digest, sizeof no_digest) == 0)
        place.obstacle = CRON_OBSTACLE_CLUSTERED;
    if (place.obstacle == CRON_OBSTACLE_PACKAGE && memcmp(place.file_digest, no_digest, sizeof no_digest) == 0)
        place.obstacle = CRON_OBSTACLE_LINK;
    *ret = place;
    return true;
}

bool cron_note_next(struct reader *notes, struct cron_note *ret)
{
    if (notes->failed || reader_done(notes))
        return false;
    struct cron_note note = {.kind = take_u8(notes)};
    note.line = take_u32(notes);
    note.path = cron_take_text(notes, CRON_PATH_MAX);
    notes->failed |= note.kind >= CRON_NOTE_COUNT;
    if (note.kind == CRON_NOTE_UNREADABLE && strcmp(note.path, CRON_PID_FILE) == 0)
        note.kind = CRON_NOTE_STOPPED;
    if (note.kind == CRON_NOTE_UNREADABLE && note.line == CRON_REFUSAL_LINE)
        note.kind = CRON_NOTE_REFUSAL;
    if (!notes->failed)
        *ret = note;
    return !notes->failed;
}

bool cron_notes_say_stopped(struct bytes encoded)
{
    struct reader notes = reader_of(encoded.data, encoded.size);
    for (struct cron_note note; cron_note_next(&notes, &note);)
        if (note.kind == CRON_NOTE_STOPPED)
            return true;
    return false;
}

static bool are_valid_notes(struct bytes bytes)
{
    struct reader notes = reader_of(bytes.data, bytes.size);
    uint32_t count = 0;
    for (struct cron_note note; bytes.size <= CRON_NOTES_SIZE_MAX && cron_note_next(&notes, &note);)
        count++;
    return reader_done(&notes) && count <= CRON_NOTES_MAX;
}

struct cron_inventory_reader cron_inventory_reader_of(struct bytes inventory)
{
    struct cron_inventory_reader reader = {.notes = {"", 0}, .items = reader_of("", 0)};
    if (inventory.size == 0)
        return reader;
    reader.items = reader_of(inventory.data, inventory.size);
    const struct bytes notes = take_blob(&reader.items);
    reader.failed = reader.items.failed || inventory.size > CRON_INVENTORY_SIZE_MAX || !are_valid_notes(notes);
    if (!reader.failed)
        reader.notes = notes;
    return reader;
}

bool cron_inventory_next(struct cron_inventory_reader *reader, struct cron_item *ret)
{
    if (reader->failed || reader_done(&reader->items))
        return false;
    struct cron_item item = {.entry_bytes = take_blob(&reader->items)};
    item.place_bytes = take_blob(&reader->items);
    reader->failed = reader->items.failed || ++reader->count > CRON_INVENTORY_ENTRIES_MAX ||
                     !cron_entry_decode(item.entry_bytes, &item.entry) ||
                     !cron_place_decode(item.place_bytes, &item.place);
    if (!reader->failed)
        *ret = item;
    return !reader->failed;
}

void cron_inventory_writer_init(struct cron_inventory_writer *writer)
{
    *writer = (struct cron_inventory_writer){.count = 0};
    buffer_init(&writer->notes, CRON_NOTES_SIZE_MAX);
    buffer_init(&writer->items, ITEMS_SIZE_MAX);
}

void cron_inventory_add_note(struct cron_inventory_writer *writer, const struct cron_note *note)
{
    if (writer->has_last_note)
        return;
    writer->has_last_note =
        writer->note_count + 1 >= CRON_NOTES_MAX || writer->notes.size + 2 * NOTE_SIZE_MAX > CRON_NOTES_SIZE_MAX;
    writer->note_count++;
    /* The stored inventory has no value for this kind. */
    const enum cron_note_kind kind = note->kind == CRON_NOTE_STOPPED ? CRON_NOTE_UNREADABLE : note->kind;
    put_u8(&writer->notes, (uint8_t)(writer->has_last_note ? CRON_NOTE_LIMIT : kind));
    put_u32(&writer->notes, note->line);
    put_path(&writer->notes, note->path);
}

void cron_inventory_add(struct cron_inventory_writer *writer, struct bytes entry, const struct cron_place *place)
{
    struct buffer *out = &writer->items;
    if (writer->is_full)
        return;
    if (writer->count == CRON_INVENTORY_ENTRIES_MAX ||
        out->size + entry.size + CRON_PLACE_SIZE_MAX + 8 > ITEMS_SIZE_MAX) {
        writer->is_full = true;
        cron_inventory_add_note(writer, &(struct cron_note){CRON_NOTE_LIMIT, place->path, place->line});
        return;
    }
    writer->count++;
    put_blob(out, entry.data, entry.size);
    put_u32(out, 0);
    const size_t begin = out->size;
    cron_place_encode(place, out);
    if (out->failed == STATUS_OK)
        store_le32(out->data + begin - 4, (uint32_t)(out->size - begin));
}

bool cron_inventory_finish(struct cron_inventory_writer *writer, struct buffer *out)
{
    const bool is_whole = writer->notes.failed == STATUS_OK && writer->items.failed == STATUS_OK;
    if (is_whole && writer->count + writer->note_count > 0) {
        put_blob(out, writer->notes.data, writer->notes.size);
        buffer_append(out, writer->items.data, writer->items.size);
    }
    buffer_deinit(&writer->notes);
    buffer_deinit(&writer->items);
    return is_whole && out->failed == STATUS_OK;
}
