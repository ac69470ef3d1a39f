#include "api/notifier_health.h"

#include <stdio.h>
#include <string.h>

#include "state/members.h"

enum { PREFIX_SIZE = sizeof NOTIFIER_PREFIX - 1 };

/* No pause covers a notifier, and a message that takes long is about to fail or to succeed: the time stays 0. */
enum status notifier_health_read(struct state_view *view, const char *name, struct job_health *ret, struct error *err)
{
    static const struct scope all;
    char full[PREFIX_SIZE + JOB_NAME_TEXT_SIZE];
    struct job_row row;
    struct id id;
    int size = snprintf(full, sizeof full, NOTIFIER_PREFIX "%.*s", JOB_NAME_MAX, name);
    enum status status = state_find_job(view, full, (size_t)size, &id, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &id, &row, err);
    return status == STATUS_OK ? job_health_read(&(struct health_reader){.scope = &all}, view, row.serial, ret, err)
                               : status;
}

static bool collect_name(void *arg, struct bytes key, struct bytes row)
{
    (void)row;
    if (key.size <= PREFIX_SIZE || memcmp(key.data, NOTIFIER_PREFIX, PREFIX_SIZE) != 0)
        return false;
    buffer_append(arg, (const char *)key.data + PREFIX_SIZE, key.size - PREFIX_SIZE);
    buffer_append_char(arg, '\0');
    return true;
}

enum status notifiers_walk_health(struct state_view *view,
                                  void (*take)(void *arg, const char *name, const struct job_health *health), void *arg,
                                  struct error *err)
{
    struct buffer names;
    buffer_init(&names, (size_t)(NOTIFIERS_MAX + 1) * JOB_NAME_TEXT_SIZE);
    enum status status = state_walk_table(view, STATE_NAMES, (struct bytes){NOTIFIER_PREFIX, PREFIX_SIZE}, false,
                                          collect_name, &names, err);
    if (status == STATUS_OK && names.failed != STATUS_OK)
        status = error_set(err, names.failed, "out of memory");
    for (const char *name = NULL; status == STATUS_OK && (name = texts_next(texts_of(&names), name)) != NULL;) {
        struct job_health health;
        status = notifier_health_read(view, name, &health, err);
        if (status == STATUS_OK)
            take(arg, name, &health);
    }
    buffer_deinit(&names);
    return status;
}

static void write_failing(void *arg, const char *name, const struct job_health *health)
{
    struct json_writer *w = arg;
    if (!health_needs_attention(health->state))
        return;
    json_object_begin(w);
    json_member_string(w, "name", name);
    json_key(w, "health");
    job_health_json(health, w);
    json_object_end(w);
}

enum status notifiers_write_failing(const struct health_reader *reader, struct state_view *view, struct buffer *out,
                                    struct error *err)
{
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    enum status status = scope_is_all(reader->scope) ? notifiers_walk_health(view, write_failing, &w, err) : STATUS_OK;
    json_array_end(&w);
    return status;
}
