//! The calls of the C library for sockets, which may block their thread.

#![expect(clippy::redundant_closure_for_method_calls, reason = "a path would fix the lifetime of `Stack`")]

use super::descriptors::{Object, Shared, add, find};
use super::{Kernel, escape, host};
use crate::kernel::preemption;
use crate::kernel::socket::{Socket, SocketId, Stack};
use crate::kernel::threads::{self, Cause, Waited};
use crate::kernel::world::{self, World};
use proofmark_hooks::{Errno, Outcome, SocketOption, Sockets, Transfer};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::time::Duration;

impl Sockets for Kernel {
    fn resolve(&self, name: &str) -> Outcome<IpAddr> {
        Some(host()?.and_then(|_| world::with(|world| world.roster.resolve(name))))
    }

    fn create_socket(&self, is_stream: bool, is_ipv6: bool) -> Outcome<i32> {
        Some(host()?.map(|host| describe(world::with(|world| world.stack().create_socket(host, is_stream, is_ipv6)))))
    }

    fn bind(&self, descriptor: i32, address: SocketAddr) -> io::Result<()> {
        call(descriptor, |stack, id| stack.bind(id, address))
    }

    fn listen(&self, descriptor: i32) -> io::Result<()> {
        call(descriptor, |stack, id| stack.listen(id))
    }

    fn accept(&self, descriptor: i32) -> io::Result<i32> {
        repeat(find_socket(descriptor)?, false, |socket| socket.read_timeout, |stack, id| stack.accept(id))
            .map(describe)
    }

    fn connect(&self, descriptor: i32, address: SocketAddr) -> io::Result<()> {
        call(descriptor, |stack, id| stack.connect(id, address))?;
        repeat(find_socket(descriptor)?, false, |socket| socket.write_timeout, |stack, id| stack.finish_connecting(id))
    }

    fn shutdown(&self, descriptor: i32, how: Shutdown) -> io::Result<()> {
        call(descriptor, |stack, id| {
            let connected = stack.socket_mut(id)?.require_peer();
            stack.shutdown(id, how).and(connected)
        })
    }

    fn address(&self, descriptor: i32, of_peer: bool) -> io::Result<SocketAddr> {
        call(descriptor, |stack, id| {
            stack.socket_mut(id).and_then(|it| if of_peer { it.peer_address() } else { Ok(it.local_address()) })
        })
    }

    fn error(&self, descriptor: i32) -> io::Result<Option<io::Error>> {
        call(descriptor, |stack, id| Ok(stack.socket_mut(id)?.take_error()))
    }

    fn set_option(&self, descriptor: i32, option: SocketOption) -> io::Result<()> {
        call(descriptor, |stack, id| stack.set_option(id, option))
    }

    fn is_stream(&self, descriptor: i32) -> io::Result<bool> {
        call(descriptor, |stack, id| Ok(stack.socket_mut(id)?.is_stream()))
    }

    fn require_peer(&self, descriptor: i32) -> io::Result<()> {
        call(descriptor, |stack, id| stack.socket_mut(id)?.require_peer())
    }

    fn restore_error(&self, descriptor: i32, error: &io::Error) -> io::Result<()> {
        call(descriptor, |stack, id| {
            *stack.socket_mut(id)?.pending_error().ok_or(ErrorKind::NotConnected)? = Some(error.kind());
            Ok(())
        })
    }

    fn store_option(&self, descriptor: i32, level: i32, name: i32, value: &[u8]) -> io::Result<()> {
        call(descriptor, |stack, id| {
            stack.socket_mut(id)?.options.insert((level, name), value.to_vec());
            Ok(())
        })
    }

    fn stored_option(&self, descriptor: i32, level: i32, name: i32) -> io::Result<Option<Vec<u8>>> {
        call(descriptor, |stack, id| Ok(stack.socket_mut(id)?.options.get(&(level, name)).cloned()))
    }
}

pub(super) fn read(id: SocketId, length: usize, how: Transfer) -> io::Result<(Vec<u8>, Option<SocketAddr>)> {
    let read = |stack: &mut Stack<'_>, id| {
        if stack.socket_mut(id)?.is_stream() {
            stack.read_stream(id, length, how.peeks).map(|bytes| (bytes, None))
        } else {
            stack.read_datagram(id, length, how.peeks).map(|(bytes, sender)| (bytes, Some(sender)))
        }
    };
    repeat(id, how.is_nonblocking, |socket| socket.read_timeout, read)
}

pub(super) fn write(id: SocketId, bytes: &[u8], how: Transfer) -> io::Result<usize> {
    let write = |stack: &mut Stack<'_>, id| {
        let is_stream = stack.socket_mut(id)?.is_stream();
        if is_stream { stack.write_stream(id, bytes) } else { stack.send_datagram(id, bytes, how.address) }
    };
    repeat(id, how.is_nonblocking, |socket| socket.write_timeout, write)
}

/// Blocks the thread until a condition holds, and returns whether it does.
pub(super) fn await_network(
    host: usize,
    timeout: Option<Duration>,
    is_ready: impl Fn(&World) -> bool + Send + Sync + 'static,
) -> io::Result<bool> {
    let is_alone = world::with(|world| world.roster.is_standalone);
    let waited = threads::block(host, if is_alone { Cause::Thread } else { Cause::Network }, timeout, is_ready);
    // The process may have ended meanwhile.
    super::host().transpose()?;
    if waited == Waited::Stuck {
        escape::note(if is_alone { escape::NO_NETWORK } else { escape::BLOCKING_SOCKET });
        return Err(ErrorKind::Unsupported.into());
    }
    Ok(waited == Waited::Ready)
}

/// Repeats a call after each change of its socket, for as long as it would block and may do so.
fn repeat<R>(
    id: SocketId,
    is_nonblocking: bool,
    timeout: fn(&Socket) -> Option<Duration>,
    mut function: impl FnMut(&mut Stack<'_>, SocketId) -> io::Result<R>,
) -> io::Result<R> {
    preemption::switch_threads_finely();
    loop {
        let (result, state) = world::with(|world| {
            let result = function(&mut world.stack(), id);
            let blocking = id.find(&world.hosts).filter(|socket| !socket.is_nonblocking && !is_nonblocking);
            (result, blocking.map(|socket| (socket.changes, timeout(socket))))
        });
        let would_block = result.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
        let Some((changes, timeout)) = state.filter(|_| would_block) else { return result };
        if !await_network(id.host, timeout, move |world| id.find(&world.hosts).is_none_or(|it| it.changes != changes))?
        {
            return result;
        }
    }
}

fn call<R>(descriptor: i32, function: impl FnOnce(&mut Stack<'_>, SocketId) -> io::Result<R>) -> io::Result<R> {
    let id = find_socket(descriptor)?;
    world::with(|world| function(&mut world.stack(), id))
}

fn find_socket(descriptor: i32) -> io::Result<SocketId> {
    if let (_, Object::Shared(Shared::Socket(id))) = find(descriptor)? { Ok(id) } else { Err(Errno::NotSocket.into()) }
}

/// Returns a new descriptor for a socket.
fn describe(id: SocketId) -> i32 {
    add(id.host, Object::Shared(Shared::Socket(id)))
}
