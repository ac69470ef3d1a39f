#include "archive.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The header of POSIX ustar. */
enum { BLOCK = 512, AT_MODE = 100, AT_SIZE = 124, SIZE_DIGITS = 12, AT_SUM = 148, AT_TYPE = 156, AT_MAGIC = 257 };

void archive_write_empty(char out[ARCHIVE_EMPTY_SIZE])
{
    unsigned sum = 0;

    memset(out, 0, ARCHIVE_EMPTY_SIZE);
    memcpy(out, CONTAINER_OUTPUTS_FILE, sizeof(CONTAINER_OUTPUTS_FILE));
    memset(out + AT_MODE, '0', AT_SUM - AT_MODE); /* owner, group, size and time are 0 */
    memcpy(out + AT_MODE, "0000666", 8);
    memset(out + AT_SUM, ' ', AT_TYPE - AT_SUM);
    out[AT_TYPE] = '0';
    memcpy(out + AT_MAGIC, "ustar", 6);
    memset(out + AT_MAGIC + 6, '0', 2);
    for (size_t i = 0; i < BLOCK; i++) {
        sum += (unsigned char)out[i];
    }
    (void)snprintf(out + AT_SUM, AT_TYPE - AT_SUM, "%06o", sum & 0777777);
}

bool archive_read(const char *archive, size_t size, const char **ret, size_t *ret_size)
{
    for (size_t at = 0; at + BLOCK <= size;) {
        char digits[SIZE_DIGITS + 1] = "", type = archive[at + AT_TYPE];
        memcpy(digits, archive + at + AT_SIZE, SIZE_DIGITS);
        unsigned long long content = strtoull(digits, NULL, 8);
        at += BLOCK;
        if (content > size - at) {
            return false;
        }
        if (type != 'x' && type != 'g') { /* those are extended headers */
            *ret = archive + at;
            *ret_size = (size_t)content;
            return type == '0';
        }
        at += ((size_t)content + BLOCK - 1) / BLOCK * BLOCK;
    }
    return false;
}
