#include "lib/base/file_attributes.h"

#include <linux/fs.h>
#include <sys/ioctl.h>

static void add_attribute(int fd, int attribute)
{
    int attributes = 0;
    if (ioctl(fd, FS_IOC_GETFLAGS, &attributes) != 0)
        return;

    attributes |= attribute;
    (void)ioctl(fd, FS_IOC_SETFLAGS, &attributes);
}

void file_disable_copy_on_write(int fd)
{
    add_attribute(fd, FS_NOCOW_FL);
}

void file_disable_access_time(int fd)
{
    add_attribute(fd, FS_NOATIME_FL);
}
