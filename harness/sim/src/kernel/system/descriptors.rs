//! The descriptors of a process.
//!
//! No two processes of the test program get the same number. So one that a `static` has kept is recognised.

use super::events::{Counter, Epoll};
use super::files::OpenFile;
use super::mappings::Mapping;
use super::{Kernel, Processes, escape, events, host, sockets};
use crate::kernel::preemption;
use crate::kernel::socket::SocketId;
use crate::kernel::world::{self, World};
use proofmark_hooks::{Descriptors, FIRST_DESCRIPTOR, Transfer};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};

/// The objects that a process has opened.
pub(crate) struct Table {
    open: BTreeMap<i32, Object>,
    /// These two have numbers of their own.
    pub(super) epolls: BTreeMap<i32, Epoll>,
    pub(super) counters: BTreeMap<i32, Counter>,
    pub(super) mappings: Vec<Mapping>,
    /// The addresses that the previous process had mapped. Its threads still use them while they end.
    pub(super) former_addresses: Vec<Range<usize>>,
    /// The epoll of the process's runtime.
    pub(super) runtime: Option<i32>,
    /// The number of its disk. Some databases share state between all files of the program with the same numbers.
    pub(super) device: i32,
}

#[derive(Clone)]
pub(super) enum Object {
    File(OpenFile),
    /// `/dev/urandom`
    Random,
    Shared(Shared),
}

/// An object that the world has, and that ends with its last descriptor.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shared {
    Socket(SocketId),
    Epoll(i32),
    Counter(i32),
}

impl Default for Table {
    fn default() -> Self {
        let (open, epolls, counters) = Default::default();
        Self {
            open,
            epolls,
            counters,
            mappings: Vec::new(),
            former_addresses: Vec::new(),
            runtime: None,
            device: new_number(),
        }
    }
}

impl Table {
    /// Drops all that a process has opened and mapped.
    pub(crate) fn clear(&mut self) {
        let former_addresses = self.mappings.drain(..).map(|mapping| mapping.addresses).collect();
        *self = Self { former_addresses, ..Self::default() };
    }

    /// Returns a new descriptor for an object.
    pub(super) fn add(&mut self, object: Object) -> i32 {
        let number = new_number();
        let descriptor = if let Object::Shared(Shared::Counter(_)) = object { number + 1 } else { number };
        self.open.insert(descriptor, object);
        descriptor
    }

    pub(super) fn shared(&self, descriptor: i32) -> Option<Shared> {
        if let Object::Shared(shared) = self.open.get(&descriptor)? { Some(*shared) } else { None }
    }
}

impl Descriptors for Kernel {
    fn read(&self, descriptor: i32, length: usize, how: Transfer) -> io::Result<(Vec<u8>, Option<SocketAddr>)> {
        let bytes = match find(descriptor)? {
            (_, Object::File(file)) => file.read(length, how.offset)?,
            (_, Object::Shared(_)) if how.offset.is_some() => return Err(ErrorKind::NotSeekable.into()),
            (_, Object::Shared(Shared::Socket(id))) => {
                return sockets::read(id, length, how).inspect(|_| preemption::shorten_budget());
            }
            (host, Object::Shared(Shared::Counter(number))) => events::read_counter(host, number)?,
            (_, Object::Shared(Shared::Epoll(_))) => return Err(ErrorKind::InvalidInput.into()),
            (_, Object::Random) => {
                let mut bytes = vec![0; length];
                self.random(&mut bytes);
                bytes
            }
        };
        Ok((bytes, None))
    }

    fn write(&self, descriptor: i32, bytes: &[u8], how: Transfer) -> io::Result<usize> {
        if descriptor < FIRST_DESCRIPTOR && how.offset.is_none() {
            return escape::discard(descriptor, bytes);
        }
        // Anybody may wake a runtime, even one that has ended, and tokio panics if that fails.
        if is_counter(descriptor) {
            world::try_with(|world| events::add_to_counter(world, descriptor, bytes));
            return Ok(bytes.len());
        }
        match find(descriptor)? {
            (host, Object::File(file)) => file.write(host, bytes, how.offset),
            (_, Object::Shared(_)) if how.offset.is_some() => Err(ErrorKind::NotSeekable.into()),
            (_, Object::Shared(Shared::Socket(id))) => sockets::write(id, bytes, how),
            _ => Err(ErrorKind::InvalidInput.into()),
        }
    }

    fn close(&self, descriptor: i32) {
        world::try_with(|world| (0..world.hosts.len()).for_each(|host| close(world, host, descriptor)));
    }

    fn duplicate(&self, descriptor: i32) -> io::Result<i32> {
        find(descriptor).map(|(host, object)| add(host, object))
    }

    fn nonblocking(&self, descriptor: i32, new: Option<bool>) -> io::Result<bool> {
        let (_, Object::Shared(Shared::Socket(id))) = find(descriptor)? else { return Ok(false) };
        world::with(|world| {
            let mut stack = world.stack();
            let socket = stack.socket_mut(id)?;
            socket.is_nonblocking = new.unwrap_or(socket.is_nonblocking);
            Ok(socket.is_nonblocking)
        })
    }
}

pub(super) fn add(host: usize, object: Object) -> i32 {
    world::with(|world| world.hosts[host].descriptors.add(object))
}

/// Returns the calling host, and the object for which its process has a descriptor.
pub(super) fn find(descriptor: i32) -> io::Result<(usize, Object)> {
    let unknown = || io::Error::other("the descriptor belongs to another process");
    let host = host().ok_or_else(unknown)??;
    let object = world::with(|world| world.hosts[host].descriptors.open.get(&descriptor).cloned());
    object.map(|object| (host, object)).ok_or_else(|| {
        escape::note(escape::OLD_DESCRIPTOR);
        unknown()
    })
}

fn close(world: &mut World, host: usize, descriptor: i32) {
    let table = &mut world.hosts[host].descriptors;
    let Some(Object::Shared(shared)) = table.open.remove(&descriptor) else { return };
    if table.open.values().any(|other| matches!(other, Object::Shared(other) if *other == shared)) {
        return;
    }
    table.epolls.values_mut().for_each(|epoll| epoll.forget(shared));
    match shared {
        Shared::Socket(id) => world.stack().close(id),
        Shared::Epoll(number) => _ = table.epolls.remove(&number),
        Shared::Counter(number) => _ = table.counters.remove(&number),
    }
}

/// Returns whether a descriptor is that of a counter, even if its process has ended.
fn is_counter(descriptor: i32) -> bool {
    descriptor >= FIRST_DESCRIPTOR && descriptor % 2 == 1
}

/// Returns an even number. The descriptor of a counter is the odd one after it.
pub(super) fn new_number() -> i32 {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    FIRST_DESCRIPTOR + (COUNT.fetch_add(2, Ordering::Relaxed) % FIRST_DESCRIPTOR.cast_unsigned()).cast_signed()
}
