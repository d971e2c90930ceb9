//! The system calls that have a hook, or that take a path or the descriptor of a file, a socket or an epoll.

use libc::c_long;

pub(super) struct SystemCall {
    constant: &'static str,
    pub(super) operands: &'static [Operand],
    pub(super) hook: Option<Hook>,
}

/// An argument that may be simulated. A number is its index, which is otherwise 0.
#[derive(Clone, Copy)]
pub(super) enum Operand {
    Descriptor(usize),
    /// The descriptor of a file that the call changes, even if that was opened only for reading.
    ChangedFile,
    /// An array of `pollfd`, followed by its length.
    Polled,
    /// A path at which nothing changes.
    Reads(usize),
    /// A path at which something changes.
    Changes(usize),
    /// A path, followed by the flags of `open`.
    #[cfg(target_arch = "x86_64")]
    Opens,
    /// Like `Reads`, for a directory that is followed by a path.
    ReadsAt(usize),
    /// Like `Changes`, for a directory that is followed by a path.
    ChangesAt(usize),
    /// A directory, followed by a path and the flags of `open`.
    OpensAt,
}

/// The address of a function with the arguments of a system call, by the type of its result.
#[derive(Clone, Copy)]
pub(super) enum Hook {
    Int(*const ()),
    Long(*const ()),
    /// An `int` that is 0 or the number of an error.
    ErrorNumber(*const ()),
}

impl SystemCall {
    pub(super) fn name(&self) -> &'static str {
        self.constant.trim_start_matches("SYS_")
    }
}

/// Returns whether a call fails with `ENOSYS`, as on an older kernel, so that programs use ordinary ones.
///
/// All calls that are newer than Linux 6.4 do so, since the table does not know their operands.
pub(super) fn is_absent(number: c_long) -> bool {
    matches!(number, libc::SYS_io_uring_setup | libc::SYS_io_setup | libc::SYS_openat2)
        || number > libc::SYS_set_mempolicy_home_node
}

/// Returns from the function if a number is among the calls.
macro_rules! calls {
    (@hook) => { None };
    (@hook $result:ident $function:ident) => { Some(Hook::$result(libc::$function as *const ())) };
    ($number:ident; $($operands:tt: $($constant:ident $(=> $result:ident($function:ident))?),+;)+) => {
        match $number {
            $($(libc::$constant => {
                let hook = calls!(@hook $($result $function)?);
                return Some(SystemCall { constant: stringify!($constant), operands: &$operands, hook });
            })+)+
            _ => {}
        }
    };
}

pub(super) fn find(number: c_long) -> Option<SystemCall> {
    use Operand::{ChangedFile, Changes, ChangesAt, Descriptor, OpensAt, Polled, Reads, ReadsAt};
    calls! {
        number;
        []: SYS_getrandom => Long(getrandom), SYS_clock_gettime => Int(clock_gettime),
            SYS_gettimeofday => Int(gettimeofday), SYS_nanosleep => Int(nanosleep),
            SYS_clock_nanosleep => ErrorNumber(clock_nanosleep), SYS_socket => Int(socket),
            SYS_epoll_create1 => Int(epoll_create1), SYS_eventfd2 => Int(eventfd), SYS_munmap => Int(munmap),
            SYS_mremap => Long(mremap), SYS_mprotect => Int(mprotect), SYS_msync => Int(msync),
            SYS_getpid => Int(getpid), SYS_kill => Int(kill);
        [Descriptor(0)]: SYS_read => Long(read), SYS_readv => Long(readv), SYS_pread64 => Long(pread),
            SYS_preadv => Long(preadv), SYS_preadv2 => Long(preadv2), SYS_write => Long(write),
            SYS_writev => Long(writev), SYS_pwrite64 => Long(pwrite), SYS_pwritev => Long(pwritev),
            SYS_pwritev2 => Long(pwritev2), SYS_lseek => Long(lseek), SYS_close => Int(close), SYS_dup => Int(dup),
            SYS_fcntl => Int(fcntl), SYS_ioctl => Int(ioctl), SYS_flock => Int(flock), SYS_fsync => Int(fsync),
            SYS_fdatasync => Int(fdatasync), SYS_syncfs => Int(syncfs), SYS_ftruncate => Int(ftruncate),
            SYS_fallocate => Int(fallocate), SYS_fstat => Int(fstat), SYS_fstatfs => Int(fstatfs),
            SYS_fchmod => Int(fchmod), SYS_fchown => Int(fchown), SYS_fchdir => Int(fchdir);
        [Descriptor(0)]: SYS_recvfrom => Long(recvfrom), SYS_recvmsg => Long(recvmsg), SYS_recvmmsg => Int(recvmmsg),
            SYS_sendto => Long(sendto), SYS_sendmsg => Long(sendmsg), SYS_sendmmsg => Int(sendmmsg),
            SYS_bind => Int(bind), SYS_listen => Int(listen), SYS_accept => Int(accept), SYS_accept4 => Int(accept4),
            SYS_connect => Int(connect), SYS_shutdown => Int(shutdown), SYS_getsockname => Int(getsockname),
            SYS_getpeername => Int(getpeername), SYS_getsockopt => Int(getsockopt), SYS_setsockopt => Int(setsockopt),
            SYS_epoll_pwait => Int(epoll_pwait);
        [Descriptor(0)]: SYS_getdents64, SYS_readahead, SYS_fgetxattr, SYS_flistxattr, SYS_vmsplice, SYS_epoll_pwait2,
            SYS_pselect6, SYS_signalfd4, SYS_timerfd_settime, SYS_timerfd_gettime, SYS_inotify_rm_watch,
            SYS_open_by_handle_at, SYS_setns, SYS_finit_module, SYS_quotactl_fd, SYS_io_uring_enter,
            SYS_io_uring_register;
        [Descriptor(0), Descriptor(1)]: SYS_dup3, SYS_tee;
        [Descriptor(0), Descriptor(2)]: SYS_copy_file_range => Long(copy_file_range), SYS_splice => Long(splice),
            SYS_epoll_ctl => Int(epoll_ctl);
        [Descriptor(1)]: SYS_pidfd_getfd;
        [Descriptor(4)]: SYS_mmap => Long(mmap);
        [ChangedFile]: SYS_fsetxattr, SYS_fremovexattr;
        [Polled]: SYS_ppoll => Int(ppoll);
        [OpensAt]: SYS_openat => Int(openat);
        [Reads(0)]: SYS_statfs => Int(statfs), SYS_getxattr, SYS_lgetxattr, SYS_listxattr, SYS_llistxattr;
        [ReadsAt(0)]: SYS_newfstatat => Int(fstatat), SYS_statx => Int(statx), SYS_faccessat => Int(faccessat),
            SYS_faccessat2 => Int(faccessat), SYS_readlinkat => Long(readlinkat), SYS_name_to_handle_at, SYS_open_tree,
            SYS_fspick;
        [Reads(1)]: SYS_inotify_add_watch, SYS_quotactl;
        [ReadsAt(3)]: SYS_fanotify_mark;
        [Changes(0)]: SYS_truncate => Int(truncate), SYS_chdir => Int(chdir), SYS_setxattr, SYS_lsetxattr,
            SYS_removexattr, SYS_lremovexattr, SYS_chroot, SYS_pivot_root, SYS_acct, SYS_swapon, SYS_swapoff,
            SYS_umount2;
        [Changes(1)]: SYS_mount;
        [ChangesAt(0)]: SYS_mkdirat => Int(mkdirat), SYS_unlinkat => Int(unlinkat), SYS_fchmodat => Int(fchmodat),
            SYS_fchownat => Int(fchownat), SYS_utimensat => Int(utimensat), SYS_mknodat, SYS_mount_setattr;
        [ChangesAt(1)]: SYS_symlinkat => Int(symlinkat);
        [ChangesAt(0), ChangesAt(2)]: SYS_renameat2 => Int(renameat2), SYS_linkat => Int(linkat), SYS_move_mount;
    }
    #[cfg(target_arch = "x86_64")]
    calls! {
        number;
        []: SYS_time => Long(time), SYS_epoll_create => Int(epoll_create);
        [Descriptor(0)]: SYS_epoll_wait => Int(epoll_wait), SYS_fadvise64 => ErrorNumber(posix_fadvise),
            SYS_sync_file_range => Int(sync_file_range), SYS_getdents, SYS_select, SYS_signalfd;
        [Descriptor(0), Descriptor(1)]: SYS_sendfile => Long(sendfile), SYS_dup2 => Int(dup2);
        [Polled]: SYS_poll => Int(poll);
        [Operand::Opens]: SYS_open => Int(open);
        [Reads(0)]: SYS_stat => Int(stat), SYS_lstat => Int(lstat), SYS_access => Int(access),
            SYS_readlink => Long(readlink), SYS_uselib;
        [Changes(0)]: SYS_creat => Int(creat), SYS_mkdir => Int(mkdir), SYS_rmdir => Int(rmdir),
            SYS_unlink => Int(unlink), SYS_chmod => Int(chmod), SYS_chown => Int(chown), SYS_lchown => Int(lchown),
            SYS_utime => Int(utime), SYS_utimes => Int(utimes), SYS_mknod;
        [Changes(1)]: SYS_symlink => Int(symlink);
        [Changes(0), Changes(1)]: SYS_rename => Int(rename), SYS_link => Int(link);
        [ChangesAt(0)]: SYS_futimesat;
        [ChangesAt(0), ChangesAt(2)]: SYS_renameat => Int(renameat);
    }
    None
}
