//! The reads and writes that only sockets have.

use super::pointers::{In, array};
use super::sockets::{read_address, write_address};
use super::transfers::Buffers;
use super::{owner_of_change, owner_or_escape, unsupported, value};
use crate::{Escape, System, Transfer};
use libc::{c_int, c_uint, c_void, cmsghdr, mmsghdr, msghdr, sockaddr, socklen_t, timespec};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;

hooks! {
    fn recv(descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int) -> isize {
        let call = Call::new("recv", descriptor, flags)?;
        // SAFETY: `recv` requires room for `length` bytes.
        Some(value(unsafe { call.receive(Buffers::one(buffer, length)) }.map(|received| received.count)))
    }

    fn recvfrom(
        descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int, sender: *mut sockaddr, size: *mut socklen_t
    ) -> isize {
        let call = Call::new("recvfrom", descriptor, flags)?;
        // SAFETY: `recvfrom` requires room for `length` bytes.
        let received = unsafe { call.receive(Buffers::one(buffer, length)) };
        Some(value(received.map(|received| {
            // SAFETY: `recvfrom` requires that `sender` is null, or has the room that `size` gives.
            unsafe { write_address(received.sender, sender, size) };
            received.count
        })))
    }

    fn recvmsg(descriptor: c_int, message: *mut msghdr, flags: c_int) -> isize {
        let call = Call::new("recvmsg", descriptor, flags)?;
        // SAFETY: `recvmsg` requires a header that nobody else uses.
        let message = unsafe { message.as_mut() }?;
        // SAFETY: `recvmsg` requires that the header describes writable memory.
        Some(value(unsafe { call.receive_message(message) }))
    }

    fn recvmmsg(
        descriptor: c_int, messages: *mut mmsghdr, count: c_uint, flags: c_int, timeout: In<'_, timespec>
    ) -> c_int {
        let mut call = Call::new("recvmmsg", descriptor, flags)?;
        if timeout.get().is_some() {
            return unsupported("recvmmsg", descriptor);
        }
        Some(value(batch(count, |index| {
            // Unlike `recvmsg`, it reports a pending error before any data.
            if index == 0 && let Some(error) = call.system.error(descriptor)? {
                return Err(error);
            }
            if index > 0 && flags & libc::MSG_WAITFORONE != 0 {
                call.flags |= libc::MSG_DONTWAIT;
            }
            // SAFETY: `recvmmsg` requires `count` headers that nobody else uses, and the index is below that.
            let message = unsafe { &mut *messages.wrapping_add(index) };
            // SAFETY: `recvmmsg` requires that each header describes writable memory.
            let received = unsafe { call.receive_message(&mut message.msg_hdr) };
            if index > 0 && let Err(error) = &received {
                call.postpone(error);
            }
            message.msg_len = received? as c_uint;
            Ok(true)
        })))
    }

    fn send(descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int) -> isize {
        let call = Call::new("send", descriptor, flags)?;
        // SAFETY: `send` requires `length` bytes.
        Some(value(unsafe { call.send(Buffers::one(buffer, length), None) }.map(|sent| sent.count)))
    }

    fn sendto(
        descriptor: c_int, buffer: *mut c_void, length: usize, flags: c_int, receiver: *const sockaddr, size: socklen_t
    ) -> isize {
        let call = Call::new("sendto", descriptor, flags)?;
        // SAFETY: `sendto` requires that `receiver` is null, or has `size` bytes.
        let receiver = unsafe { read_address(receiver, size) }.ok();
        // SAFETY: `sendto` requires `length` bytes.
        Some(value(unsafe { call.send(Buffers::one(buffer, length), receiver) }.map(|sent| sent.count)))
    }

    fn sendmsg(descriptor: c_int, message: In<'_, msghdr>, flags: c_int) -> isize {
        let call = Call::new("sendmsg", descriptor, flags)?;
        // SAFETY: `sendmsg` requires that the header describes readable memory.
        Some(value(unsafe { call.send_message(&message.get()?) }.map(|sent| sent.count)))
    }

    fn sendmmsg(descriptor: c_int, messages: *mut mmsghdr, count: c_uint, flags: c_int) -> c_int {
        let call = Call::new("sendmmsg", descriptor, flags)?;
        Some(value(batch(count, |index| {
            // SAFETY: `sendmmsg` requires `count` headers that nobody else uses, and the index is below that.
            let message = unsafe { &mut *messages.wrapping_add(index) };
            // SAFETY: `sendmmsg` requires that each header describes readable memory.
            let sent = unsafe { call.send_message(&message.msg_hdr) }?;
            message.msg_len = sent.count as c_uint;
            Ok(sent.is_whole)
        })))
    }
}

/// A call for a simulated descriptor.
struct Call {
    system: &'static dyn System,
    name: &'static str,
    descriptor: c_int,
    flags: c_int,
}

struct Received {
    /// The result of the call.
    count: isize,
    sender: Option<SocketAddr>,
    is_truncated: bool,
}

struct Sent {
    count: isize,
    is_whole: bool,
}

impl Call {
    fn new(name: &'static str, descriptor: c_int, flags: c_int) -> Option<Self> {
        let owner = if name.starts_with("send") { owner_of_change } else { owner_or_escape };
        Some(Self { system: owner(name, descriptor)?, name, descriptor, flags })
    }

    /// Receives a datagram, or the next bytes of a stream.
    ///
    /// # Safety
    /// As for [`Buffers::scatter`].
    unsafe fn receive(&self, buffers: Buffers) -> io::Result<Received> {
        let is_stream = self.is_stream()?;
        let waits_for_all = is_stream && self.has(libc::MSG_WAITALL);
        if self.has(libc::MSG_OOB) || waits_for_all && self.has(libc::MSG_PEEK) {
            return Err(self.refuse());
        }
        if self.has(libc::MSG_ERRQUEUE) {
            return Err(ErrorKind::WouldBlock.into());
        }

        let mut sender = None;
        let mut length = 0;
        let read = |room| {
            let wanted = if is_stream { room } else { usize::MAX };
            let (mut bytes, address) = self.system.read(self.descriptor, wanted, self.transfer(None))?;
            while waits_for_all && (1..room).contains(&bytes.len()) {
                match self.system.read(self.descriptor, room - bytes.len(), self.transfer(None)) {
                    Ok((more, _)) if !more.is_empty() => bytes.extend(more),
                    Ok(_) => break,
                    Err(error) => {
                        self.postpone(&error);
                        break;
                    }
                }
            }
            sender = address;
            length = bytes.len();
            Ok(bytes)
        };
        // SAFETY: The contract is the same.
        let copied = unsafe { buffers.scatter(read) }?;
        let count = if self.has(libc::MSG_TRUNC) { length } else { copied };
        Ok(Received { count: count as isize, sender, is_truncated: copied < length })
    }

    /// Receives into a header, without control messages.
    ///
    /// # Safety
    /// The header's buffers must be writable, and so must its name unless that is null.
    unsafe fn receive_message(&self, message: &mut msghdr) -> io::Result<isize> {
        // SAFETY: The buffers are writable.
        let received = unsafe { self.receive(Buffers::Many(message.msg_iov, message.msg_iovlen)) }?;
        // SAFETY: The name is null, or has the room that the header gives.
        unsafe { write_address(received.sender, message.msg_name.cast(), &raw mut message.msg_namelen) };
        message.msg_controllen = 0;
        message.msg_flags = if received.is_truncated { libc::MSG_TRUNC } else { 0 };
        Ok(received.count)
    }

    /// Sends to an address, or else to the peer.
    ///
    /// # Safety
    /// As for [`Buffers::gather`].
    unsafe fn send(&self, buffers: Buffers, receiver: Option<SocketAddr>) -> io::Result<Sent> {
        let joins_datagrams = !self.is_stream()? && self.has(libc::MSG_MORE);
        if joins_datagrams || self.has(libc::MSG_OOB | libc::MSG_FASTOPEN) {
            return Err(self.refuse());
        }
        // SAFETY: The contract is the same.
        let bytes = unsafe { buffers.gather() }?;
        let count = self.system.write(self.descriptor, &bytes, self.transfer(receiver))?;
        Ok(Sent { count: count as isize, is_whole: count == bytes.len() })
    }

    /// Sends what a header describes. Control messages have no effect, and one that would split the data is refused.
    ///
    /// # Safety
    /// The header's buffers must be readable, and so must its name and its control messages unless they are null.
    unsafe fn send_message(&self, message: &msghdr) -> io::Result<Sent> {
        let mut offset = 0;
        while message.msg_controllen.saturating_sub(offset) >= size_of::<cmsghdr>() {
            let start = message.msg_control.wrapping_byte_add(offset).cast_const().cast::<cmsghdr>();
            // SAFETY: The control messages have room for a header here, at a multiple of their alignment.
            let [control] = (unsafe { array(&start, 1) }) else { break };
            if control.cmsg_level == libc::SOL_UDP {
                return Err(self.refuse());
            }
            let length = control.cmsg_len.clamp(size_of::<cmsghdr>(), message.msg_controllen);
            offset += length.next_multiple_of(align_of::<cmsghdr>());
        }

        // SAFETY: The name is null, or has the size that the header gives.
        let receiver = unsafe { read_address(message.msg_name.cast(), message.msg_namelen) }.ok();
        // SAFETY: The buffers are readable.
        unsafe { self.send(Buffers::Many(message.msg_iov, message.msg_iovlen), receiver) }
    }

    /// Leaves an error for the next call.
    fn postpone(&self, error: &io::Error) {
        if error.kind() != ErrorKind::WouldBlock {
            _ = self.system.restore_error(self.descriptor, error);
        }
    }

    fn is_stream(&self) -> io::Result<bool> {
        self.system.is_stream(self.descriptor)
    }

    fn has(&self, flags: c_int) -> bool {
        self.flags & flags != 0
    }

    fn transfer(&self, address: Option<SocketAddr>) -> Transfer {
        Transfer {
            offset: None,
            address,
            peeks: self.has(libc::MSG_PEEK),
            is_nonblocking: self.has(libc::MSG_DONTWAIT),
        }
    }

    fn refuse(&self) -> io::Error {
        self.system.refuse(Escape::Unsupported(self.name, self.descriptor));
        ErrorKind::Unsupported.into()
    }
}

/// Transfers messages while the function returns true, and returns their number. Only an error of the first counts.
fn batch(count: c_uint, mut transfer: impl FnMut(usize) -> io::Result<bool>) -> io::Result<c_int> {
    let count = count.min(libc::UIO_MAXIOV as c_uint) as c_int;
    for index in 0..count {
        match transfer(index as usize) {
            Ok(true) => {}
            Ok(false) => return Ok(index + 1),
            Err(error) if index == 0 => return Err(error),
            Err(_) => return Ok(index),
        }
    }
    Ok(count)
}
