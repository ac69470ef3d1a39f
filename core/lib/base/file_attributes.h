/* The attributes of a file that chattr(1) sets. They only tune a file system, so one that lacks them is no error. */
#ifndef CHRONOS_LIB_BASE_FILE_ATTRIBUTES_H
#define CHRONOS_LIB_BASE_FILE_ATTRIBUTES_H

/* Writes to the file need no new blocks. Only btrfs has and needs this, and only an empty file can get it. */
void file_disable_copy_on_write(int fd);
/* Reads of the file do not update its access time, and so never wait for the journal. */
void file_disable_access_time(int fd);

#endif
