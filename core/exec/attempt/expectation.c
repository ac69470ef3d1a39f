#include "exec/attempt/expectation.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/escape.h"
#include "lib/base/json_get.h"

/* --- rules: i64 min_duration in ms, then for each text u8 is_wanted and a blob --- */

enum { TEXTS_MAX = 2 * EXPECT_TEXTS_MAX };
static_assert(TEXTS_MAX <= 32, "each text has a bit");

struct rules {
    int64_t min_duration_ms;
    uint32_t count;
    struct rule {
        bool is_wanted;
        struct bytes text;
    } texts[TEXTS_MAX];
};

static void encode_texts(const cJSON *list, bool is_wanted, struct buffer *out)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list) {
        if (!cJSON_IsString(item))
            continue;
        put_u8(out, is_wanted);
        put_blob(out, item->valuestring, strlen(item->valuestring));
    }
}

void expectation_encode(const cJSON *expect, struct buffer *out)
{
    if (expect == NULL)
        return;
    const char *duration = json_get_string(expect, "min_duration");
    struct error ignored; /* valid since the job was saved */
    int64_t ms = 0;
    put_i64(out, duration != NULL && duration_parse(duration, strlen(duration), &ms, &ignored) == STATUS_OK ? ms : 0);
    encode_texts(json_get(expect, "output_lacks"), false, out);
    encode_texts(json_get(expect, "output_contains"), true, out);
}

static bool decode(struct bytes encoded, struct rules *ret)
{
    ret->min_duration_ms = ret->count = 0;
    if (encoded.size == 0)
        return true;
    struct reader r = reader_of(encoded.data, encoded.size);
    ret->min_duration_ms = take_i64(&r);
    while (!r.failed && r.at < r.end && ret->count < TEXTS_MAX) {
        struct rule *rule = &ret->texts[ret->count++];
        rule->is_wanted = take_u8(&r) != 0;
        rule->text = take_blob(&r);
        r.failed |= rule->text.size == 0 || rule->text.size > EXPECT_TEXT_MAX;
    }
    return reader_done(&r) && ret->min_duration_ms >= 0;
}

bool expectation_is_valid(struct bytes rules)
{
    struct rules decoded;
    return decode(rules, &decoded);
}

bool expectation_judges_output(struct bytes rules)
{
    return rules.size > sizeof(int64_t);
}

/* --- the watch --- */

enum { STREAMS = 3, PIECE_SIZE = 8192, CARRY_MAX = EXPECT_TEXT_MAX - 1 };

struct watched_stream {
    enum escape_state escape;
    size_t carried; /* the last bytes of text, where a match may have begun */
    uint8_t carry[CARRY_MAX];
};

struct output_watch {
    atomic_uint references;
    pthread_mutex_t lock;
    uint32_t found; /* a bit for each text */
    struct watched_stream streams[STREAMS];
    struct rules rules; /* borrows from `encoded` */
    char encoded[];
};

bool output_watch_new(struct bytes rules, struct output_watch **ret)
{
    *ret = NULL;
    if (!expectation_judges_output(rules))
        return true;
    struct output_watch *watch = *ret = calloc(1, sizeof *watch + rules.size);
    if (watch == NULL)
        return false;
    atomic_init(&watch->references, 1);
    (void)pthread_mutex_init(&watch->lock, NULL); /* needs no resource that could run out */
    memcpy(watch->encoded, rules.data, rules.size);
    (void)decode((struct bytes){watch->encoded, rules.size}, &watch->rules); /* they are valid */
    return true;
}

struct output_watch *output_watch_ref(struct output_watch *watch)
{
    if (watch != NULL)
        atomic_fetch_add(&watch->references, 1);
    return watch;
}

void output_watch_unref(struct output_watch *watch)
{
    if (watch == NULL || atomic_fetch_sub(&watch->references, 1) > 1)
        return;
    (void)pthread_mutex_destroy(&watch->lock);
    free(watch);
}

static void search_piece(struct output_watch *watch, struct watched_stream *stream, const uint8_t *data, size_t size)
{
    uint8_t window[CARRY_MAX + PIECE_SIZE];
    memcpy(window, stream->carry, stream->carried);
    const size_t filled = stream->carried + escape_strip(&stream->escape, data, size, window + stream->carried);
    for (uint32_t i = 0; i < watch->rules.count; i++) {
        const struct bytes text = watch->rules.texts[i].text;
        if ((watch->found >> i & 1) == 0 && memmem(window, filled, text.data, text.size) != NULL)
            watch->found |= UINT32_C(1) << i;
    }
    stream->carried = filled < CARRY_MAX ? filled : CARRY_MAX;
    memcpy(stream->carry, window + filled - stream->carried, stream->carried);
}

void output_watch_write(struct output_watch *watch, int32_t stream, struct bytes data)
{
    if (watch == NULL)
        return;
    assert(stream >= 1 && stream <= STREAMS);
    (void)pthread_mutex_lock(&watch->lock);
    for (size_t at = 0; at < data.size; at += PIECE_SIZE)
        search_piece(watch, &watch->streams[stream - 1], (const uint8_t *)data.data + at,
                     data.size - at < PIECE_SIZE ? data.size - at : PIECE_SIZE);
    (void)pthread_mutex_unlock(&watch->lock);
}

static uint32_t found_by(struct output_watch *watch)
{
    if (watch == NULL)
        return 0;
    (void)pthread_mutex_lock(&watch->lock);
    const uint32_t found = watch->found;
    (void)pthread_mutex_unlock(&watch->lock);
    return found;
}

/* --- the check --- */

static bool say(const struct rule *rule, const char *what, char out[ERROR_TEXT_SIZE])
{
    (void)snprintf(out, ERROR_TEXT_SIZE, "%s \"%.*s\" (expect.output_%s)", what, (int)rule->text.size,
                   (const char *)rule->text.data, rule->is_wanted ? "contains" : "lacks");
    return true;
}

bool expectation_is_broken(struct bytes encoded, const struct attempt_facts *facts, char out[ERROR_TEXT_SIZE])
{
    struct rules rules;
    const struct rule *unknown = NULL;
    const uint32_t found = found_by(facts->watch);
    (void)decode(encoded, &rules); /* they are valid */
    for (uint32_t i = 0; i < rules.count; i++) {
        const struct rule *rule = &rules.texts[i];
        const bool is_found = (found >> i & 1) != 0;
        if (!is_found && facts->is_output_lost)
            unknown = unknown != NULL ? unknown : rule;
        else if (is_found != rule->is_wanted)
            return say(rule, is_found ? "the output contains" : "the output does not contain", out);
    }
    if (facts->duration_ms < rules.min_duration_ms) {
        char text[DURATION_TEXT_SIZE];
        duration_format(rules.min_duration_ms, text);
        (void)snprintf(out, ERROR_TEXT_SIZE, "the run took less than %s (expect.min_duration)", text);
        return true;
    }
    if (unknown != NULL && facts->is_output_on_host) {
        (void)snprintf(
            out, ERROR_TEXT_SIZE,
            "expect needs the output, which stays on the host; add the user to cron_output in its agent.yaml");
        return true;
    }
    return unknown != NULL && say(unknown, "a part of the output is lost, and may or may not contain", out);
}
