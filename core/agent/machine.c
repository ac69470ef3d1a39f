#include "agent/machine.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/text.h"
#include "lib/base/encoding.h"
#include "lib/base/id.h"
#include "lib/base/system_clock.h"

/* The beginning of a file; "" if it cannot be read. */
static void read_text(const char *path, char *out, size_t out_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? 0 : read(fd, out, out_size - 1);
    out[size > 0 ? size : 0] = '\0';
    if (fd >= 0)
        (void)close(fd);
}

/* The 32 digits of a UUID, in lower case; "" if the file has anything else, such as "uninitialized". */
static void read_uuid(const char *path, char out[MACHINE_TEXT_SIZE])
{
    char text[MACHINE_TEXT_SIZE];
    size_t size = 0;
    read_text(path, text, sizeof text);
    for (const char *at = text; hex_value(*at) >= 0 || *at == '-'; at++)
        if (*at != '-')
            out[size++] = "0123456789abcdef"[hex_value(*at)];
    out[size == 2 * BOOT_ID_SIZE ? size : 0] = '\0';
}

void boot_id_read(uint8_t out[BOOT_ID_SIZE])
{
    char text[MACHINE_TEXT_SIZE];
    read_uuid("/proc/sys/kernel/random/boot_id", text);
    if (!hex_parse((struct bytes){text, strlen(text)}, out, BOOT_ID_SIZE))
        random_bytes_secure(out, BOOT_ID_SIZE);
}

int64_t system_start_read(void)
{
    enum { NAME_FIELD = 2, START_FIELD = 22 }; /* proc(5); the name may have blanks and brackets */
    char text[1024];
    read_text("/proc/1/stat", text, sizeof text);
    const char *at = strrchr(text, ')');
    for (int field = NAME_FIELD; at != NULL && field < START_FIELD; field++)
        at = strchr(at + 1, ' ');
    const uint64_t ticks = at != NULL ? strtoull(at, NULL, 10) : 0, tick_ms = 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
    /* In a time namespace that began after process 1, the number has wrapped around. */
    return ticks <= (uint64_t)clock_boot_ms() / tick_ms ? (int64_t)(ticks * tick_ms) : 0;
}

void machine_read(struct machine *ret)
{
    *ret = (struct machine){0};
    read_uuid("/etc/machine-id", ret->id);
    read_uuid("/sys/class/dmi/id/product_uuid", ret->uuid);
}

static bool differ(const char *a, const char *b)
{
    return a[0] != '\0' && b[0] != '\0' && strcmp(a, b) != 0;
}

const char *machine_difference(const struct machine *stored, const struct machine *present)
{
    if (differ(stored->id, present->id))
        return "machine id";
    return differ(stored->uuid, present->uuid) ? "hardware UUID" : NULL;
}

void system_name_read(char out[SYSTEM_NAME_SIZE])
{
    static const char key[] = "\nPRETTY_NAME=";
    char text[2048] = "\n";
    read_text("/etc/os-release", text + 1, sizeof text - 1);
    char *name = strstr(text, key);
    if (name != NULL) {
        name += strlen(key);
        name += *name == '"';
        name[strcspn(name, "\"\n")] = '\0';
    }
    text_copy(out, SYSTEM_NAME_SIZE, name != NULL ? name : "Linux");
}
