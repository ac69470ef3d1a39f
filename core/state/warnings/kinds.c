/* Names, ids and hashes of warnings. */
#include "state/warnings/kinds.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/messages/released.h"
#include "state/level.h"
#include "state/runs/warning.h"

enum { HASH_DIGITS = 8 };

#define X(symbol, name) name,
static const char *const names[] = {WARNING_KIND_TABLE(X)};
#undef X

const char *warning_kind_name(enum warning_kind kind)
{
    return names[kind];
}

uint32_t warning_kind_level(enum warning_kind kind)
{
    if (kind == WARNING_UNSETTLED)
        return LEVEL_NEW_ITEMS;
    return kind >= WARNING_ERROR_WORD ? LEVEL_ALERTS : LEVEL_OWNERS;
}

void warning_id_format(enum warning_kind kind, uint32_t hash, char ret[WARNING_ID_SIZE])
{
    (void)snprintf(ret, WARNING_ID_SIZE, "%s-%08" PRIx32, names[kind], hash);
}

enum warning_kind warning_id_kind(const char *text)
{
    const size_t size = strcspn(text, "-");
    if (text[size] == '-') {
        const char *hash = text + size + 1;
        if (strlen(hash) != HASH_DIGITS || strspn(hash, "0123456789abcdef") != HASH_DIGITS)
            return WARNING_NONE;
    }

    for (int kind = WARNING_NONE + 1; kind < WARNING_KIND_COUNT; kind++)
        if (strlen(names[kind]) == size && strncmp(names[kind], text, size) == 0)
            return (enum warning_kind)kind;
    return WARNING_NONE;
}

int64_t warning_id_number(const char *id)
{
    return (int64_t)(hash64(0, id, strlen(id)) >> 1 | 1);
}

bool warning_kind_may_alternate(enum warning_kind kind)
{
    return kind == WARNING_ERROR_WORD || kind == WARNING_SECOND_GUARD || kind == WARNING_EXECUTOR;
}

/* FNV-1a. The offset basis is removed from the result, so that an empty text has the hash 0. */
uint32_t warning_hash_add(uint32_t hash, struct bytes text)
{
    const uint32_t basis = UINT32_C(2166136261);
    const uint32_t prime = UINT32_C(16777619);
    const uint8_t *bytes = text.data;

    hash ^= basis;
    for (size_t i = 0; i < text.size; i++)
        if (bytes[i] < '0' || bytes[i] > '9')
            hash = (hash ^ bytes[i]) * prime;
    return hash ^ basis;
}

bool report_has_warning(const struct run_report *report)
{
    if (report->outcome != RUN_SUCCESS || report->error.size == 0)
        return false;
    return report->cause.size == strlen(WARNING_CAUSE) &&
           memcmp(report->cause.data, WARNING_CAUSE, report->cause.size) == 0;
}

/* Gives the warning SECOND_GUARD to a run that a probe has declined, unless the run has another warning. */
static void warn_of_probe(struct run_report *report, uint32_t probe)
{
    static const char text[] = "a check after the first guard (grep -q, pgrep, pidof or cmp) was false, so the rest of "
                               "the command did not run; that is harmless only if the check is a guard, too";
    const bool is_declined = report->outcome == RUN_SUCCESS && report->reason == REASON_SKIPS_REST;
    if (!is_declined || report_has_warning(report))
        return;

    report->cause = (struct bytes){WARNING_CAUSE, strlen(WARNING_CAUSE)};
    report->error = (struct bytes){text, strlen(text)};
    report->warning.kind = WARNING_SECOND_GUARD;
    report->warning.lines_hash = probe;
}

void report_fit_warning(struct run_report *report)
{
    struct reported_warning *warning = &report->warning;

    /* No machine of this version sends such a kind. A newer agent may. */
    if (warning->kind >= WARNING_ERROR_WORD)
        warning->kind = WARNING_EXECUTOR;
    if (warning->declined_probe != 0)
        warn_of_probe(report, warning->declined_probe);
    warning->declined_probe = 0;

    if (report->warning.kind != WARNING_NONE || !report_has_warning(report))
        return;

    char text[ERROR_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%.*s", (int)report->error.size, (const char *)report->error.data);
    report->warning.kind = warning_id_kind(released_run_warning_kind(text));
}
