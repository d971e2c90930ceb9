//! `epoll`, `poll` and `eventfd`, through which runtimes wait for their sockets.

use super::descriptors::{Object, Shared, find, new_number};
use super::sockets::await_network;
use super::{Caller, Kernel, escape, host};
use crate::kernel::preemption;
use crate::kernel::process::idle;
use crate::kernel::threads;
use crate::kernel::world::{self, Host, World};
use proofmark_hooks::{Escape, Events, FIRST_DESCRIPTOR, Interest, Outcome, Readiness};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::time::Duration;

#[derive(Default)]
pub(super) struct Epoll {
    registrations: BTreeMap<i32, Registration>,
    /// The host's number of changes at which it has had no events. This spares most milliseconds a search.
    idle_at: Option<u64>,
}

/// An `eventfd`.
pub(super) struct Counter {
    value: u64,
    changes: u64,
    is_nonblocking: bool,
}

struct Registration {
    source: Shared,
    interest: Interest,
    /// The source's number of changes at its latest event.
    reported_at: Option<u64>,
}

impl Events for Kernel {
    fn create_epoll(&self) -> Outcome<i32> {
        Some(host()?.map(|host| {
            world::with(|world| {
                let (number, Host { descriptors: table, pace, .. }) = (new_number(), &mut world.hosts[host]);
                table.epolls.insert(number, Epoll::default());
                if pace.is_none() {
                    table.runtime = Some(number);
                }
                table.add(Object::Shared(Shared::Epoll(number)))
            })
        }))
    }

    fn create_counter(&self, value: u64, is_nonblocking: bool) -> Outcome<i32> {
        Some(host()?.map(|host| {
            world::with(|world| {
                let (number, table) = (new_number(), &mut world.hosts[host].descriptors);
                table.counters.insert(number, Counter { value, changes: 0, is_nonblocking });
                table.add(Object::Shared(Shared::Counter(number)))
            })
        }))
    }

    fn watch(&self, epoll: i32, descriptor: i32, interest: Option<Interest>) -> io::Result<()> {
        if descriptor < FIRST_DESCRIPTOR {
            // Each runtime of tokio waits for real signals, which a host never gets.
            let waits = interest.is_some_and(|interest| interest.token != TOKEN_OF_SIGNALS);
            return waits.then(|| escape::refuse(Escape::Real("epoll_ctl", descriptor))).flatten().map_or(Ok(()), Err);
        }
        let (host, number) = find_epoll(epoll)?;
        let (_, Object::Shared(source)) = find(descriptor)? else { return Err(ErrorKind::PermissionDenied.into()) };
        world::with(|world| {
            world.hosts[host].changes += 1;
            let registrations = &mut world.hosts[host].descriptors.epolls.entry(number).or_default().registrations;
            match interest {
                Some(interest) => {
                    registrations.insert(descriptor, Registration { source, interest, reported_at: None })
                }
                None => registrations.remove(&descriptor),
            }
        });
        Ok(())
    }

    fn next_events(&self, epoll: i32, count: usize, timeout: Option<Duration>) -> io::Result<Vec<(u64, Readiness)>> {
        threads::polling::note_call();
        let events = wait_for_events(epoll, count, timeout);
        if !matches!(Caller::current(), Some(Caller::Ending(_) | Caller::Released)) {
            return events;
        }
        // An error would make a runtime with several threads abort the test program.
        if threads::is_secondary() {
            threads::stop();
        }
        Ok(Vec::new())
    }

    fn poll(&self, wanted: &[(i32, Readiness)], timeout: Option<Duration>) -> io::Result<Vec<Readiness>> {
        let mut sources = Vec::new();
        let mut caller = 0;
        for &(descriptor, wanted) in wanted {
            if (0..FIRST_DESCRIPTOR).contains(&descriptor) {
                escape::refuse(Escape::Real("poll", descriptor));
            }
            let found = (descriptor >= FIRST_DESCRIPTOR).then(|| find(descriptor)).transpose()?;
            caller = found.as_ref().map_or(caller, |found| found.0);
            sources.push(found.map(|(_, object)| (object, wanted)));
        }
        let states = move |world: &World| -> Vec<_> {
            let state = |(object, wanted): &(Object, Readiness)| match object {
                Object::Shared(source) => among(state(world, caller, *source).0, *wanted),
                Object::File(_) | Object::Random => Readiness { has_ended: false, has_failed: false, ..*wanted },
            };
            sources.iter().map(|source| source.as_ref().map_or_default(state)).collect()
        };
        let its_states = states.clone();
        await_network(caller, timeout, move |world| its_states(world).iter().any(|&it| it != Readiness::default()))?;
        Ok(world::with(|world| states(world)))
    }
}

impl Epoll {
    pub(super) fn forget(&mut self, source: Shared) {
        self.registrations.retain(|_, registration| registration.source != source);
    }
}

/// Returns whether the runtime of a host has events of its sockets to handle.
pub(crate) fn has_events(world: &World, host: usize) -> bool {
    world.hosts[host].descriptors.runtime.is_some_and(|number| events(world, host, number).next().is_some())
}

pub(super) fn add_to_counter(world: &mut World, descriptor: i32, bytes: &[u8]) {
    for host in &mut world.hosts {
        if let Some(Shared::Counter(number)) = host.descriptors.shared(descriptor)
            && let Some(counter) = host.descriptors.counters.get_mut(&number)
        {
            counter.value = counter.value.saturating_add(bytes.try_into().map_or(0, u64::from_ne_bytes));
            counter.changes += 1;
            host.changes += 1;
        }
    }
}

pub(super) fn read_counter(host: usize, number: i32) -> io::Result<Vec<u8>> {
    let is_ready = move |world: &World| {
        world.hosts[host].descriptors.counters.get(&number).is_none_or(|it| it.value > 0 || it.is_nonblocking)
    };
    await_network(host, None, is_ready)?;
    let value =
        world::with(|world| Some(std::mem::take(&mut world.hosts[host].descriptors.counters.get_mut(&number)?.value)));
    Ok(value.filter(|&value| value > 0).ok_or(ErrorKind::WouldBlock)?.to_ne_bytes().to_vec())
}

fn find_epoll(descriptor: i32) -> io::Result<(usize, i32)> {
    match find(descriptor)? {
        (host, Object::Shared(Shared::Epoll(number))) => Ok((host, number)),
        _ => Err(ErrorKind::InvalidInput.into()),
    }
}

fn wait_for_events(epoll: i32, count: usize, timeout: Option<Duration>) -> io::Result<Vec<(u64, Readiness)>> {
    let (host, number) = find_epoll(epoll)?;
    // Our runtime on the main thread parks only to end its millisecond.
    if threads::is_secondary() || world::with(|world| world.roster.is_standalone) {
        let is_gone = move |world: &World| !world.hosts[host].descriptors.epolls.contains_key(&number);
        await_network(host, timeout, move |world| is_gone(world) || events(world, host, number).next().is_some())?;
    }
    Ok(world::with(|world| {
        idle::note_wait_for_events(world, host, timeout);
        take_events(world, host, number, count)
    }))
}

fn take_events(world: &mut World, host: usize, number: i32, count: usize) -> Vec<(u64, Readiness)> {
    let mut found: Vec<_> = events(world, host, number).take(count).collect();
    preemption::reorder(world, host, &mut found);
    let changes = world.hosts[host].changes;
    let Some(epoll) = world.hosts[host].descriptors.epolls.get_mut(&number) else { return Vec::new() };
    epoll.idle_at = found.is_empty().then_some(changes);
    let report = |(descriptor, ready, changes)| {
        let registration = epoll.registrations.get_mut(&descriptor)?;
        registration.reported_at = Some(changes);
        Some((registration.interest.token, ready))
    };
    found.into_iter().filter_map(report).collect()
}

/// Returns the descriptors that an epoll must report, each with its state and its number of changes.
fn events(world: &World, host: usize, number: i32) -> impl Iterator<Item = (i32, Readiness, u64)> {
    let epoll = world.hosts[host].descriptors.epolls.get(&number);
    let epoll = epoll.filter(|epoll| epoll.idle_at != Some(world.hosts[host].changes));
    epoll.into_iter().flat_map(|epoll| &epoll.registrations).filter_map(move |(&descriptor, registration)| {
        let Registration { source, interest, reported_at } = *registration;
        let (ready, changes) = state(world, host, source);
        let is_old = reported_at.is_some_and(|at| interest.is_one_shot || interest.is_edge_triggered && at == changes);
        let ready = among(ready, interest.wanted);
        (!is_old && ready != Readiness::default()).then_some((descriptor, ready, changes))
    })
}

/// Returns the readiness of an object, and its number of changes.
fn state(world: &World, host: usize, source: Shared) -> (Readiness, u64) {
    let counter = match source {
        Shared::Socket(id) => {
            let changes = id.find(&world.hosts).map_or(u64::MAX, |socket| socket.changes);
            return (id.readiness(&world.hosts, world.options.socket_buffer), changes);
        }
        Shared::Counter(number) => world.hosts[host].descriptors.counters.get(&number),
        Shared::Epoll(_) => None,
    };
    let is_readable = counter.is_some_and(|counter| counter.value > 0);
    (Readiness { is_readable, ..Readiness::default() }, counter.map_or(0, |counter| counter.changes))
}

fn among(ready: Readiness, wanted: Readiness) -> Readiness {
    Readiness {
        is_readable: ready.is_readable && wanted.is_readable,
        is_writable: ready.is_writable && wanted.is_writable,
        has_ended: ready.has_ended && (wanted.has_ended || ready.has_failed),
        has_failed: ready.has_failed,
    }
}

/// `TOKEN_SIGNAL` in tokio's driver of I/O. Its other tokens are addresses.
const TOKEN_OF_SIGNALS: u64 = 1;
