//! Reads, writes, and the other calls that take any descriptor.

use super::sockets::{read_address, write_address};
use super::{array, fail, owner, owner_or_escape, status, unsupported, value};
use crate::{System, Transfer};
use libc::{c_int, c_uint, c_ulong, c_void, iovec, msghdr, off_t, sockaddr, socklen_t};
use std::io;
use std::net::SocketAddr;
use std::ptr;

hooks! {
    fn read(descriptor: c_int, buffer: *mut c_void, length: usize) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        Some(scatter(system, descriptor, &part(buffer, length), Transfer::default()).0)
    }

    fn readv(descriptor: c_int, parts: *const iovec, count: c_int) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        Some(scatter(system, descriptor, array(parts, count as usize), Transfer::default()).0)
    }

    fn pread | pread64(descriptor: c_int, buffer: *mut c_void, length: usize, offset: off_t) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        Some(scatter(system, descriptor, &part(buffer, length), at(offset)).0)
    }

    fn preadv | preadv64(descriptor: c_int, parts: *const iovec, count: c_int, offset: off_t) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        Some(scatter(system, descriptor, array(parts, count as usize), at(offset)).0)
    }

    fn recv(descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int) -> isize {
        Some(scatter(owner_or_escape("recv", descriptor)?, descriptor, &part(buffer, length), with(flags, None)).0)
    }

    fn recvfrom(
        descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int, sender: *mut sockaddr, size: *mut socklen_t
    ) -> isize {
        let system = owner_or_escape("recvfrom", descriptor)?;
        let (result, address) = scatter(system, descriptor, &part(buffer, length), with(flags, None));
        if let Some(address) = address {
            write_address(address, sender, size);
        }
        Some(result)
    }

    fn recvmsg(descriptor: c_int, message: *mut msghdr, flags: c_int) -> isize {
        let (system, message) = (owner_or_escape("recvmsg", descriptor)?, &mut *message);
        let parts = array(message.msg_iov, message.msg_iovlen);
        let (result, address) = scatter(system, descriptor, parts, with(flags, None));
        if let Some(address) = address {
            write_address(address, message.msg_name.cast(), &raw mut message.msg_namelen);
        }
        (message.msg_controllen, message.msg_flags) = (0, 0);
        Some(result)
    }

    fn write(descriptor: c_int, buffer: *mut c_void, length: usize) -> isize {
        Some(gather(owner_or_escape("write", descriptor)?, descriptor, &part(buffer, length), Transfer::default()))
    }

    fn writev(descriptor: c_int, parts: *const iovec, count: c_int) -> isize {
        let system = owner_or_escape("writev", descriptor)?;
        Some(gather(system, descriptor, array(parts, count as usize), Transfer::default()))
    }

    fn pwrite | pwrite64(descriptor: c_int, buffer: *mut c_void, length: usize, offset: off_t) -> isize {
        Some(gather(owner_or_escape("pwrite", descriptor)?, descriptor, &part(buffer, length), at(offset)))
    }

    fn pwritev | pwritev64(descriptor: c_int, parts: *const iovec, count: c_int, offset: off_t) -> isize {
        Some(gather(owner_or_escape("pwritev", descriptor)?, descriptor, array(parts, count as usize), at(offset)))
    }

    fn send(descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int) -> isize {
        Some(gather(owner_or_escape("send", descriptor)?, descriptor, &part(buffer, length), with(flags, None)))
    }

    fn sendto(
        descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int, receiver: *const sockaddr, size: socklen_t
    ) -> isize {
        let system = owner_or_escape("sendto", descriptor)?;
        Some(gather(system, descriptor, &part(buffer, length), with(flags, read_address(receiver, size).ok())))
    }

    fn sendmsg(descriptor: c_int, message: *const msghdr, flags: c_int) -> isize {
        let (system, message) = (owner_or_escape("sendmsg", descriptor)?, &*message);
        let how = with(flags, read_address(message.msg_name.cast(), message.msg_namelen).ok());
        Some(gather(system, descriptor, array(message.msg_iov, message.msg_iovlen), how))
    }

    fn recvmmsg(descriptor: c_int, _messages: usize, _count: c_uint, _flags: c_int, _timeout: usize) -> c_int {
        unsupported("recvmmsg", descriptor)
    }

    fn sendmmsg(descriptor: c_int, _messages: usize, _count: c_uint, _flags: c_int) -> c_int {
        unsupported("sendmmsg", descriptor)
    }

    // After these errors, programs copy with reads and writes.
    fn copy_file_range | splice(
        from: c_int, _start: usize, to: c_int, _offset: usize, _length: usize, _flags: c_uint
    ) -> isize {
        owner_or_escape("splice", to).or(owner(from)).map(|_| fail(libc::EINVAL))
    }

    fn sendfile | sendfile64(to: c_int, from: c_int, _start: usize, _length: usize) -> isize {
        owner_or_escape("sendfile", to).or(owner(from)).map(|_| fail(libc::EINVAL))
    }

    fn close(descriptor: c_int) -> c_int {
        owner(descriptor)?.close(descriptor);
        Some(0)
    }

    fn dup(descriptor: c_int) -> c_int {
        Some(value(owner(descriptor)?.duplicate(descriptor)))
    }

    fn dup2(descriptor: c_int, _new: c_int) -> c_int {
        unsupported("dup2", descriptor)
    }

    fn fcntl | fcntl64(descriptor: c_int, command: c_int, argument: usize) -> c_int {
        Some(value(control(owner(descriptor)?, descriptor, command, argument)?))
    }

    fn ioctl(descriptor: c_int, request: c_ulong, argument: *mut c_int) -> c_int {
        let system = owner(descriptor)?;
        Some(match request {
            libc::FIONBIO => status(system.nonblocking(descriptor, Some(argument.read() != 0))),
            libc::FIOCLEX | libc::FIONCLEX => 0,
            _ => fail(libc::ENOTTY),
        })
    }
}

unsafe fn control(
    system: &dyn System,
    descriptor: c_int,
    command: c_int,
    argument: usize,
) -> Option<io::Result<c_int>> {
    let flags = |is_nonblocking| libc::O_RDWR | if is_nonblocking { libc::O_NONBLOCK } else { 0 };
    Some(match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => system.duplicate(descriptor),
        // Rust aborts if this fails for a descriptor that it is about to close.
        libc::F_GETFD => Ok(libc::FD_CLOEXEC),
        libc::F_GETFL => system.nonblocking(descriptor, None).map(flags),
        libc::F_SETFL => system.nonblocking(descriptor, Some(argument as c_int & libc::O_NONBLOCK != 0)).map(|_| 0),
        // These locks only keep other processes out, and a host has one.
        libc::F_SETFD | libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => Ok(0),
        libc::F_GETLK | libc::F_OFD_GETLK => {
            // SAFETY: The argument of these commands is a lock.
            unsafe { (*ptr::with_exposed_provenance_mut::<libc::flock>(argument)).l_type = libc::F_UNLCK as _ };
            Ok(0)
        }
        _ => return unsupported("fcntl", descriptor).map(Ok),
    })
}

fn part(buffer: *mut c_void, length: usize) -> [iovec; 1] {
    [iovec { iov_base: buffer, iov_len: length }]
}

fn at(offset: off_t) -> Transfer {
    Transfer { offset: Some(offset as u64), ..Transfer::default() }
}

fn with(flags: c_int, address: Option<SocketAddr>) -> Transfer {
    Transfer {
        offset: None,
        address,
        peeks: flags & libc::MSG_PEEK != 0,
        is_nonblocking: flags & libc::MSG_DONTWAIT != 0,
    }
}

/// Reads into the caller's buffers. Returns the result of the call, and the sender of a datagram.
unsafe fn scatter(
    system: &dyn System,
    descriptor: c_int,
    parts: &[iovec],
    how: Transfer,
) -> (isize, Option<SocketAddr>) {
    let (bytes, sender) = match system.read(descriptor, parts.iter().map(|part| part.iov_len).sum(), how) {
        Ok(read) => read,
        Err(error) => return (value(Err(error)), None),
    };
    let mut rest = &bytes[..];
    for part in parts {
        let (head, tail) = rest.split_at(part.iov_len.min(rest.len()));
        // SAFETY: The caller's buffer has room for these bytes.
        unsafe { part.iov_base.cast::<u8>().copy_from_nonoverlapping(head.as_ptr(), head.len()) };
        rest = tail;
    }
    ((bytes.len() - rest.len()) as isize, sender)
}

/// Writes the caller's buffers, and returns the result of the call.
unsafe fn gather(system: &dyn System, descriptor: c_int, parts: &[iovec], how: Transfer) -> isize {
    // SAFETY: The caller has given these buffers.
    let bytes = |part: &iovec| unsafe { array(part.iov_base.cast::<u8>(), part.iov_len) };
    let written = match parts {
        [part] => system.write(descriptor, bytes(part), how),
        _ => system.write(descriptor, &parts.iter().map(bytes).collect::<Vec<_>>().concat(), how),
    };
    value(written.map(|length| length as isize))
}
