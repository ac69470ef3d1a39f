"""Descriptors of processes and of files in memory. Portable builds of Python lack these calls, because they target an old glibc."""
import ctypes
import os
import signal

libc = ctypes.CDLL(None, use_errno=True)
SYS_PIDFD_SEND_SIGNAL, SYS_PIDFD_OPEN, MFD_CLOEXEC = 424, 434, 1  # the same on each architecture


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def pidfd_open(pid):
    return checked(libc.syscall(SYS_PIDFD_OPEN, pid, 0))


def pidfd_kill(process):
    checked(libc.syscall(SYS_PIDFD_SEND_SIGNAL, process, int(signal.SIGKILL), None, 0))


def memfd_create(name):
    return checked(libc.memfd_create(name.encode(), MFD_CLOEXEC))
