/* The input is a kubeconfig, the answer of a credential plugin, and a container's log that comes twice: the second
 * time, nothing in it is new. */
#include <string.h>

#include "check.h"
#include "executor_kubernetes/client/exec_credential.h"
#include "executor_kubernetes/client/kubeconfig.h"
#include "executor_kubernetes/client/log_cursor.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(1, size + 1), why[CLIENT_WHY_SIZE];
    struct log_cursor cursor = {.has_anchor = false};
    struct kubeconfig config;
    struct credentials issued;
    int64_t expiry_ms;
    bool has_gap = false;

    CHECK(text != NULL);
    if (kubeconfig_parse(memcpy(text, data, size), NULL, &config, why)) {
        kubeconfig_deinit(&config);
    }
    CHECK(!exec_credential_read(text, "v1", &issued, &expiry_ms, why) || issued.token != NULL || issued.key != NULL);
    credentials_deinit(&issued);
    CHECK(log_cursor_begin(&cursor) == 0 && log_cursor_read(&cursor, text, size, &has_gap) <= size);
    CHECK(log_cursor_begin(&cursor) >= 0 && log_cursor_read(&cursor, memcpy(text, data, size), size, &has_gap) == 0);
    free(text);
    return 0;
}
