#include "ctl/commands/node/disk_faults.h"

#include <string.h>

#include "lib/base/messages/warnings.h"

bool status_has_disk_fault(const cJSON *cluster)
{
    static const char *const codes[] = {"node_disk_stalled", "node_disk_slow", "node_data_missing"};
    for (struct warning_reader reader = warnings_of(cluster); warnings_next(&reader);)
        for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
            if (strcmp(reader.warning.code, codes[i]) == 0)
                return true;
    return false;
}
