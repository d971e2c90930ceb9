//! System calls that bypass their function in the C library, as those of rustix and tempfile do.
//!
//! On x86-64, Linux 5.11 can send `SIGSYS` for each call whose instruction lies outside of a range of addresses. We
//! exempt the shared libraries, so only the program's own instructions trap, and the handler calls `syscall` for them.
//! That signal comes only at such an instruction, so its handler may do all that an ordinary function may.

use super::{fail, owner, system, unsupported};
use libc::{c_int, c_long};
use std::mem::transmute;

type Arguments = [usize; 6];

/// Calls the function that has the arguments and the result of a system call, if there is one.
pub(super) unsafe fn redirect(number: c_long, mut arguments: Arguments) -> Option<c_long> {
    macro_rules! calls {
        ($result:ty: $($number:ident $function:ident),*) => {
            match number {
                $(libc::$number => {
                    type Function = unsafe extern "C" fn(usize, usize, usize, usize, usize, usize) -> $result;
                    let ([a, b, c, d, e, f], address) = (arguments, libc::$function as *const ());
                    // SAFETY: The function takes these numbers in their registers, and ignores further ones.
                    return Some(c_long::from(unsafe { transmute::<*const (), Function>(address)(a, b, c, d, e, f) }));
                })*
                _ => {}
            }
        };
    }
    let system = system()?;
    match number {
        // Programs then use ordinary calls.
        libc::SYS_io_uring_setup | libc::SYS_io_setup | libc::SYS_openat2 => {
            return system.is_process().then(|| fail(libc::ENOSYS));
        }
        libc::SYS_faccessat | libc::SYS_fchmodat => arguments[3] = 0,
        libc::SYS_utimensat if arguments[1] == 0 => return owner(arguments[0] as c_int).map(|_| 0),
        libc::SYS_sync => return system.sync_all_disks().map(|_| 0),
        libc::SYS_getdents64 => return unsupported("getdents64", arguments[0] as c_int),
        libc::SYS_fstatfs => return unsupported("fstatfs", arguments[0] as c_int),
        _ => {}
    }
    calls!(c_long: SYS_read read, SYS_readv readv, SYS_pread64 pread, SYS_preadv preadv, SYS_write write,
        SYS_writev writev, SYS_pwrite64 pwrite, SYS_pwritev pwritev, SYS_lseek lseek, SYS_getrandom getrandom,
        SYS_recvfrom recvfrom, SYS_recvmsg recvmsg, SYS_sendto sendto, SYS_sendmsg sendmsg,
        SYS_copy_file_range copy_file_range);
    calls!(c_int: SYS_openat openat, SYS_close close, SYS_dup dup, SYS_fcntl fcntl, SYS_ioctl ioctl, SYS_flock flock,
        SYS_fsync fsync, SYS_fdatasync fdatasync, SYS_ftruncate ftruncate, SYS_truncate truncate,
        SYS_fallocate fallocate, SYS_fstat fstat, SYS_newfstatat fstatat, SYS_statx statx, SYS_faccessat faccessat,
        SYS_faccessat2 faccessat, SYS_mkdirat mkdirat, SYS_unlinkat unlinkat, SYS_renameat2 renameat2,
        SYS_linkat linkat, SYS_symlinkat symlinkat, SYS_fchmod fchmod, SYS_fchmodat fchmodat, SYS_fchown fchown,
        SYS_utimensat utimensat, SYS_chdir chdir, SYS_clock_gettime clock_gettime, SYS_nanosleep nanosleep,
        SYS_socket socket, SYS_bind bind, SYS_listen listen, SYS_accept accept, SYS_accept4 accept4,
        SYS_connect connect, SYS_shutdown shutdown, SYS_getsockname getsockname, SYS_getpeername getpeername,
        SYS_syncfs syncfs, SYS_epoll_create1 epoll_create1, SYS_epoll_ctl epoll_ctl, SYS_eventfd2 eventfd,
        SYS_getsockopt getsockopt, SYS_setsockopt setsockopt);
    #[cfg(target_arch = "x86_64")]
    calls!(c_int: SYS_open open, SYS_stat stat, SYS_lstat lstat, SYS_access access, SYS_mkdir mkdir, SYS_rmdir rmdir,
        SYS_unlink unlink, SYS_rename rename, SYS_renameat renameat, SYS_link link, SYS_symlink symlink,
        SYS_chmod chmod);
    None
}

/// Traps the program's own system calls on this thread, and returns whether that works.
#[cfg(target_arch = "x86_64")]
pub(crate) fn trap() -> bool {
    const SET_SYSCALL_USER_DISPATCH: c_int = 59;
    const DISPATCH_ON: usize = 1;
    static HANDLER: std::sync::Once = std::sync::Once::new();
    unsafe extern "C" {
        /// The end of the program's code.
        static etext: u8;
    }
    let start = (&raw const etext).addr();
    // Without a limit of the stack, Linux maps the libraries below the program.
    if super::Original::new("syscall\0").address().is_none_or(|library| library.addr() < start) {
        return false;
    }
    // SAFETY: The handler has the signature that its flag demands, and `prctl` gets no pointer.
    unsafe {
        HANDLER.call_once(|| {
            let (sa_sigaction, sa_flags) = ((handle as *const ()).addr(), libc::SA_SIGINFO | libc::SA_NODEFER);
            let action = libc::sigaction { sa_sigaction, sa_flags, ..std::mem::zeroed() };
            libc::sigaction(libc::SIGSYS, &raw const action, std::ptr::null_mut());
        });
        libc::prctl(SET_SYSCALL_USER_DISPATCH, DISPATCH_ON, start, usize::MAX - start, 0_usize) == 0
    }
}

#[cfg(not(target_arch = "x86_64"))]
pub(crate) fn trap() -> bool {
    false
}

#[cfg(target_arch = "x86_64")]
unsafe extern "C" fn handle(_: c_int, info: *mut libc::siginfo_t, context: *mut libc::ucontext_t) {
    use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RSI};
    const SYS_USER_DISPATCH: c_int = 2;
    // SAFETY: The kernel has given both pointers, and the program has asked for this call.
    unsafe {
        if (*info).si_code != SYS_USER_DISPATCH {
            libc::abort();
        }
        let (registers, errno) = (&mut (*context).uc_mcontext.gregs, libc::__errno_location());
        let [number, rest @ ..] =
            [REG_RAX, REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9].map(|name| registers[name as usize]);
        let earlier = errno.read();
        let result = libc::syscall(number, rest[0], rest[1], rest[2], rest[3], rest[4], rest[5]);
        let error = errno.replace(earlier);
        registers[REG_RAX as usize] = if result == -1 { -c_long::from(error) } else { result };
    }
}
