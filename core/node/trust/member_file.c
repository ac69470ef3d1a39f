#include "node/trust/member_file.h"

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

struct file_field {
    const char *name;
    size_t offset, size;
};
#define FIELD(name)                                                                                                    \
    {                                                                                                                  \
#name, offsetof(struct member_file, name), sizeof((struct member_file *)NULL)->name                            \
    }

static const struct file_field texts[] = {FIELD(name), FIELD(address), FIELD(advertise), FIELD(agents_address),
                                          FIELD(peers)};
static const struct file_field binaries[] = {FIELD(seed), FIELD(next_seed), FIELD(used_token), FIELD(own_sign_in),
                                             FIELD(own_keys)};

static struct bytes text_of(const cJSON *json, const char *name)
{
    const char *text = json_get_text(json, name);
    return (struct bytes){text, strlen(text)};
}

static bool decode(const cJSON *json, struct member_file *file)
{
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        const struct bytes text = text_of(json, texts[i].name);
        if (text.size >= texts[i].size)
            return false;
        memcpy((char *)file + texts[i].offset, text.data, text.size + 1);
    }
    for (size_t i = 0; i < sizeof binaries / sizeof *binaries; i++)
        if (!hex_parse(text_of(json, binaries[i].name), (char *)file + binaries[i].offset, binaries[i].size))
            return false;

    file->address_source = (enum address_source)json_get_int(json, "address_source", ADDRESS_SOURCE_UNKNOWN);
    file->is_clone = json_has_true(json, "is_clone");
    file->needs_tokens = json_has_true(json, "needs_tokens");
    file->has_local_socket = json_has_true(json, "local_socket");
    file->has_old_data = json_has_true(json, "has_old_data");
    file->sign_in_version = json_get_int(json, "sign_in_version", 0);
    buffer_append_string(&file->sign_in, json_get_text(json, "sign_in"));
    file->has_own_sign_in = json_has_true(json, "has_own_sign_in");
    file->inherits_sign_in = json_has_true(json, "inherits_sign_in");
    buffer_init(&file->previous_sign_in, SIGN_IN_SIZE_MAX);
    buffer_init(&file->sign_in_changes, SIGN_IN_SIZE_MAX);
    buffer_append_string(&file->previous_sign_in, json_get_text(json, "previous_sign_in"));
    buffer_append_string(&file->sign_in_changes, json_get_text(json, "sign_in_changes"));
    if (file->sign_in.failed || file->previous_sign_in.failed || file->sign_in_changes.failed)
        return false;
    return roster_read_json(json, &file->roster);
}

enum status member_file_read(const char *data_dir, struct member_file *ret, struct error *err)
{
    *ret = (struct member_file){.sign_in = {.limit = SIGN_IN_SIZE_MAX}};
    random_bytes_secure(ret->seed, sizeof ret->seed);
    random_bytes_secure(ret->next_seed, sizeof ret->next_seed);

    char path[FILE_PATH_SIZE];
    auto_buffer struct buffer text = {.limit = MEMBER_FILE_MAX};
    TRY(path_join(path, sizeof path, data_dir, MEMBER_FILE, err));
    TRY(file_read(path, &text, err));

    auto_json cJSON *json = NULL;
    if (json_parse(text.size > 0 ? text.data : "", text.size, &json, err) != STATUS_OK)
        return error_wrap(err, "%s", path);
    if (!decode(json, ret))
        return error_set(
            err, STATUS_CORRUPT,
            "%s is damaged; empty the data directory, and replace this node with `chronosctl node token create --replace NAME`",
            path);
    return STATUS_OK;
}

enum status keys_directory_write(const char *data_dir, const char *name, const struct buffer *text, struct error *err)
{
    if (text->failed != STATUS_OK)
        return error_no_memory(err);

    char path[FILE_PATH_SIZE];
    TRY(path_join(path, sizeof path, data_dir, KEYS_DIRECTORY, err));
    TRY(directory_make(path, 0700, err));
    TRY(directory_sync(data_dir, err));

    TRY(path_join(path, sizeof path, data_dir, name, err));
    return file_write_atomic(path, text->data, text->size, 0600, err);
}

enum status member_file_write(const char *data_dir, const struct member_file *file, struct error *err)
{
    auto_buffer struct buffer text = {.limit = MEMBER_FILE_MAX};
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        json_member_string(&w, texts[i].name, (const char *)file + texts[i].offset);
    for (size_t i = 0; i < sizeof binaries / sizeof *binaries; i++) {
        char digits[2 * TLS_KEY_SIZE + 1];
        hex_format((const char *)file + binaries[i].offset, binaries[i].size, digits);
        json_member_string(&w, binaries[i].name, digits);
    }

    json_member_int(&w, "address_source", file->address_source);
    json_member_bool(&w, "is_clone", file->is_clone);
    json_member_bool(&w, "needs_tokens", file->needs_tokens);
    json_member_bool(&w, "local_socket", file->has_local_socket);
    json_member_bool(&w, "has_old_data", file->has_old_data);
    json_member_int(&w, "sign_in_version", file->sign_in_version);
    json_member_string(&w, "sign_in", file->sign_in.size > 0 ? file->sign_in.data : "");
    json_member_bool(&w, "has_own_sign_in", file->has_own_sign_in);
    json_member_bool(&w, "inherits_sign_in", file->inherits_sign_in);
    json_member_string(&w, "previous_sign_in", file->previous_sign_in.size > 0 ? file->previous_sign_in.data : "");
    json_member_string(&w, "sign_in_changes", file->sign_in_changes.size > 0 ? file->sign_in_changes.data : "");
    roster_write_json(&file->roster, &w);
    json_object_end(&w);
    return keys_directory_write(data_dir, MEMBER_FILE, &text, err);
}

void member_file_deinit(struct member_file *file)
{
    buffer_deinit(&file->sign_in);
    buffer_deinit(&file->previous_sign_in);
    buffer_deinit(&file->sign_in_changes);
    explicit_bzero(file, sizeof *file);
}
