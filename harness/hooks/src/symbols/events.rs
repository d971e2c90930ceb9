//! `epoll`, `poll` and `eventfd`.

use super::fence::waits;
use super::pointers::In;
use super::processes::duration;
use super::{fail, owner, owner_or_escape, status, system, value};
use crate::{Interest, Readiness};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, c_int, c_uint, epoll_event, nfds_t, pollfd, timespec};
use std::time::Duration;

hooks! {
    fn epoll_create | epoll_create1(_flags: c_int) -> c_int {
        Some(value(system()?.create_epoll()?))
    }

    fn eventfd(count: c_uint, flags: c_int) -> c_int {
        Some(value(system()?.create_counter(count.into(), flags & libc::EFD_NONBLOCK != 0)?))
    }

    fn epoll_ctl(epoll: c_int, operation: c_int, descriptor: c_int, event: In<'_, epoll_event>) -> c_int {
        let system = owner_or_escape("epoll_ctl", epoll)?;
        if operation == libc::EPOLL_CTL_DEL {
            return Some(status(system.watch(epoll, descriptor, None)));
        }
        let epoll_event { events, u64: token } = event.get()?;
        let interest = Interest {
            token,
            wanted: readiness(events as c_int),
            is_edge_triggered: events as c_int & libc::EPOLLET != 0,
            is_one_shot: events as c_int & libc::EPOLLONESHOT != 0,
        };
        Some(status(system.watch(epoll, descriptor, Some(interest))))
    }

    fn epoll_wait(epoll: c_int, events: *mut epoll_event, count: c_int, timeout_ms: c_int) -> c_int {
        // SAFETY: Without a mask, the contract is the same.
        let call = || unsafe { epoll_pwait(epoll, events, count, timeout_ms, 0) };
        Some(waits::wait_for_epoll(epoll, || call().into()) as c_int)
    }

    // A host gets no signals, so their mask has no effect.
    fn epoll_pwait(epoll: c_int, events: *mut epoll_event, count: c_int, timeout_ms: c_int, _mask: usize) -> c_int {
        let system = owner(epoll)?;
        if count <= 0 {
            return Some(fail(libc::EINVAL));
        }
        Some(value(system.next_events(epoll, count as usize, timeout(timeout_ms)).map(|next| {
            for (index, &(token, ready)) in (0..count as usize).zip(&next) {
                // SAFETY: `epoll_wait` requires room for `count` events, and the index is below that.
                unsafe { events.wrapping_add(index).write(epoll_event { events: flags(ready) as u32, u64: token }) };
            }
            next.len() as c_int
        })))
    }

    fn poll(entries: *mut pollfd, count: nfds_t, timeout_ms: c_int) -> c_int {
        // SAFETY: `poll` requires `count` writable entries.
        unsafe { poll_entries(entries, count, timeout(timeout_ms)) }
    }

    fn ppoll(entries: *mut pollfd, count: nfds_t, time: In<'_, timespec>, _mask: usize) -> c_int {
        let timeout = match time.get() {
            Some(time) => Some(duration(time)?),
            None => None,
        };
        // SAFETY: `ppoll` requires `count` writable entries.
        unsafe { poll_entries(entries, count, timeout) }
    }
}

/// Returns `None` if no descriptor is simulated.
///
/// # Safety
/// Unless it is null, `entries` must point to `count` entries that nobody else uses.
unsafe fn poll_entries(entries: *mut pollfd, count: nfds_t, timeout: Option<Duration>) -> Option<c_int> {
    if entries.is_null() || count == 0 {
        return None;
    }
    // SAFETY: The pointer is not null, and the contract gives the rest.
    let entries = unsafe { std::slice::from_raw_parts_mut(entries, count as usize) };
    let system = entries.iter().find_map(|entry| owner(entry.fd))?;
    let wanted: Vec<_> = entries.iter().map(|entry| (entry.fd, readiness(entry.events.into()))).collect();
    Some(value(system.poll(&wanted, timeout).map(|states| {
        for (entry, ready) in entries.iter_mut().zip(states) {
            entry.revents = flags(ready) as i16 & (entry.events | libc::POLLERR | libc::POLLHUP);
        }
        entries.iter().filter(|entry| entry.revents != 0).count() as c_int
    })))
}

fn timeout(milliseconds: c_int) -> Option<Duration> {
    milliseconds.try_into().ok().map(Duration::from_millis)
}

/// Reads the flags of `epoll`, which are also those of `poll`.
fn readiness(flags: c_int) -> Readiness {
    let [is_readable, is_writable, has_ended] = [EPOLLIN, EPOLLOUT, EPOLLRDHUP].map(|flag| flags & flag != 0);
    Readiness { is_readable, is_writable, has_ended, has_failed: true }
}

fn flags(Readiness { is_readable, is_writable, has_ended, has_failed }: Readiness) -> c_int {
    let all = [
        (is_readable, EPOLLIN),
        (is_writable, EPOLLOUT),
        (has_ended, EPOLLRDHUP),
        (has_failed, EPOLLERR),
        (has_failed && has_ended, EPOLLHUP),
    ];
    all.into_iter().filter_map(|(is_set, flag)| is_set.then_some(flag)).sum()
}
