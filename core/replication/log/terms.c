#include "replication/log/terms.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"

static enum status note_conf(struct log_terms *terms, const struct log_entry *entry, struct error *err)
{
    if (entry->type != LOG_ENTRY_CONF)
        return STATUS_OK;
    if (!ARRAY_RESERVE(&terms->confs, &terms->conf_capacity, terms->conf_count + 1))
        return error_no_memory(err);
    struct log_conf *to = &terms->confs[terms->conf_count];
    if (raft_conf_decode(entry->data, &to->conf) != STATUS_OK)
        return error_set(err, STATUS_CORRUPT, "log entry %llu holds a configuration that is damaged",
                         (unsigned long long)entry->index);
    to->index = entry->index;
    to->term = entry->term;
    terms->conf_count++;
    return STATUS_OK;
}

static enum status note_term(struct log_terms *terms, const struct log_entry *entry, struct error *err)
{
    if (terms->run_count > 0 && terms->runs[terms->run_count - 1].term == entry->term)
        return STATUS_OK;
    if (!ARRAY_RESERVE(&terms->runs, &terms->run_capacity, terms->run_count + 1))
        return error_no_memory(err);
    terms->runs[terms->run_count++] = (struct raft_term_run){.term = entry->term, .first = entry->index};
    return STATUS_OK;
}

enum status terms_note(struct log_terms *terms, const struct log_entry *entry, struct error *err)
{
    enum status status = note_term(terms, entry, err);
    return status == STATUS_OK ? note_conf(terms, entry, err) : status;
}

void terms_drop_from(struct log_terms *terms, uint64_t from)
{
    while (terms->conf_count > 0 && terms->confs[terms->conf_count - 1].index >= from)
        terms->conf_count--;
    while (terms->run_count > 0 && terms->runs[terms->run_count - 1].first >= from)
        terms->run_count--;
}

uint32_t terms_confs_until(const struct log_terms *terms, uint64_t until)
{
    uint32_t count = 0;
    while (count < terms->conf_count && terms->confs[count].index <= until)
        count++;
    return count;
}

void terms_drop_until(struct log_terms *terms, uint64_t until, uint64_t last)
{
    uint32_t gone = terms_confs_until(terms, until), runs = 0;
    if (gone > 0)
        memmove(terms->confs, terms->confs + gone, (terms->conf_count - gone) * sizeof terms->confs[0]);
    terms->conf_count -= gone;
    while (runs < terms->run_count && until >= (runs + 1 < terms->run_count ? terms->runs[runs + 1].first - 1 : last))
        runs++;
    if (runs > 0)
        memmove(terms->runs, terms->runs + runs, (terms->run_count - runs) * sizeof terms->runs[0]);
    terms->run_count -= runs;
    if (terms->run_count > 0 && terms->runs[0].first <= until)
        terms->runs[0].first = until + 1;
}

void terms_deinit(struct log_terms *terms)
{
    free(terms->runs);
    free(terms->confs);
    *terms = (struct log_terms){.confs = NULL};
}
