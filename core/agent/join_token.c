#include "agent/join_token.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "lib/base/encoding.h"

#define PREFIX "chronos1_"
enum { TOKEN_INPUT_MAX = 16 << 10 };

enum status join_token_find(struct bytes text, struct protocol_token *ret, struct error *err)
{
    char word[PROTOCOL_TOKEN_TEXT_SIZE];
    size_t size = 0;
    const char *problem = text_of_file(text, &text);
    if (problem != NULL)
        return error_set(err, STATUS_MALFORMED, "the token: %s", problem);
    const char *at = memmem(text.data, text.size, PREFIX, strlen(PREFIX)), *end = (const char *)text.data + text.size;
    if (at == NULL)
        return protocol_token_parse(text, ret, err);
    enum status status = STATUS_MALFORMED;
    do { /* the checksum tells whether a line break is inside the token */
        for (; at < end && size < sizeof word && (isalnum((unsigned char)*at) || *at == '_' || *at == '-'); at++)
            word[size++] = *at;
        status = protocol_token_parse((struct bytes){word, size}, ret, err);
    } while (status != STATUS_OK && at < end && isspace((unsigned char)*at++));
    explicit_bzero(word, sizeof word);
    return status;
}

/* From a terminal it takes one line. */
static enum status read_from(int fd, struct protocol_token *ret, struct error *err)
{
    char text[TOKEN_INPUT_MAX];
    size_t size = 0;
    ssize_t got;
    while ((got = read(fd, text + size, sizeof text - size)) > 0 && (size += (size_t)got) < sizeof text && !isatty(fd))
        continue;
    enum status status = got < 0     ? error_set_errno(err, STATUS_IO, errno, "read the token")
                         : size == 0 ? error_set(err, STATUS_MALFORMED, "the input has no token; it is empty")
                                     : join_token_find((struct bytes){text, size}, ret, err);
    explicit_bzero(text, size);
    return status;
}

enum status join_token_read(const char *operand, struct protocol_token *ret, struct error *err)
{
    if (strcmp(operand, "-") == 0)
        return read_from(STDIN_FILENO, ret, err);
    if (strstr(operand, PREFIX) != NULL && strchr(operand, '/') == NULL)
        return join_token_find((struct bytes){operand, strlen(operand)}, ret, err);
    int fd = open(operand, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && strpbrk(operand, "/.") != NULL)
        return error_set_errno(err, STATUS_IO, errno, "open the file with the token");
    if (fd < 0)
        return protocol_token_parse((struct bytes){operand, strlen(operand)}, ret, err);
    enum status status = read_from(fd, ret, err);
    (void)close(fd);
    return status;
}
