//! Closes, duplicates and configures descriptors.

use super::pointers::In;
use super::{fail, owner, status, unsupported, value};
use crate::System;
use libc::{c_int, c_ulong, c_void};
use std::io;

hooks! {
    fn close(descriptor: c_int) -> c_int {
        owner(descriptor)?.close(descriptor);
        Some(0)
    }

    fn dup(descriptor: c_int) -> c_int {
        Some(value(owner(descriptor)?.duplicate(descriptor)))
    }

    fn dup2(descriptor: c_int, new: c_int) -> c_int {
        unsupported("dup2", descriptor).or_else(|| unsupported("dup2", new))
    }

    fn fcntl | fcntl64(descriptor: c_int, command: c_int, argument: *mut c_void) -> c_int {
        let system = owner(descriptor)?;
        Some(match command {
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => value(system.duplicate(descriptor)),
            // Rust aborts if this fails for a descriptor that it is about to close.
            libc::F_GETFD => libc::FD_CLOEXEC,
            libc::F_GETFL => value(flags(system, descriptor)),
            libc::F_SETFL => status(set_flags(system, descriptor, argument.addr() as c_int)),
            // These locks only keep other processes out, and a host has one.
            libc::F_SETFD | libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => 0,
            libc::F_GETLK | libc::F_OFD_GETLK => {
                // SAFETY: These commands require that the argument points to a writable lock.
                unsafe { (*argument.cast::<libc::flock>()).l_type = libc::F_UNLCK as _ };
                0
            }
            _ => unsupported("fcntl", descriptor)?,
        })
    }

    fn ioctl(descriptor: c_int, request: c_ulong, argument: In<'_, c_int>) -> c_int {
        let system = owner(descriptor)?;
        Some(match request {
            libc::FIONBIO => status(system.nonblocking(descriptor, Some(argument.get()? != 0))),
            libc::FIOCLEX | libc::FIONCLEX => 0,
            // Programs expect no error from these, since every socket has them.
            libc::FIONREAD | libc::TIOCOUTQ => unsupported("ioctl", descriptor)?,
            _ => fail(libc::ENOTTY),
        })
    }
}

fn flags(system: &dyn System, descriptor: c_int) -> io::Result<c_int> {
    let flag = |is_set, flag| if is_set { flag } else { 0 };
    let nonblocking = flag(system.nonblocking(descriptor, None)?, libc::O_NONBLOCK);
    let Some(open) = system.flags(descriptor) else {
        return Ok(libc::O_RDWR | nonblocking);
    };

    let access = flag(open.write, if open.read { libc::O_RDWR } else { libc::O_WRONLY });
    let sync = flag(open.sync, libc::O_DSYNC) | flag(open.sync_inode, libc::O_SYNC);
    Ok(access | sync | flag(open.append, libc::O_APPEND) | flag(open.direct, libc::O_DIRECT))
}

fn set_flags(system: &dyn System, descriptor: c_int, flags: c_int) -> io::Result<()> {
    system.nonblocking(descriptor, Some(flags & libc::O_NONBLOCK != 0))?;
    system.set_flags(descriptor, flags & libc::O_APPEND != 0, flags & libc::O_DIRECT != 0);
    Ok(())
}
