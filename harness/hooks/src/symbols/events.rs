//! `epoll`, `poll` and `eventfd`.

use super::{array, owner, owner_or_escape, status, system, value};
use crate::{Interest, Readiness};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, c_int, c_uint, epoll_event, nfds_t, pollfd};
use std::time::Duration;

hooks! {
    fn epoll_create | epoll_create1(_flags: c_int) -> c_int {
        Some(value(system()?.create_epoll()?))
    }

    fn eventfd(count: c_uint, flags: c_int) -> c_int {
        Some(value(system()?.create_counter(count.into(), flags & libc::EFD_NONBLOCK != 0)?))
    }

    fn epoll_ctl(epoll: c_int, operation: c_int, descriptor: c_int, event: *mut epoll_event) -> c_int {
        let system = owner_or_escape("epoll_ctl", epoll)?;
        let interest = (operation != libc::EPOLL_CTL_DEL).then(|| {
            let epoll_event { events, u64: token } = event.read();
            let has = |flag: c_int| events & flag as u32 != 0;
            let (is_edge_triggered, is_one_shot) = (has(libc::EPOLLET), has(libc::EPOLLONESHOT));
            Interest { token, wanted: readiness(events as c_int), is_edge_triggered, is_one_shot }
        });
        Some(status(system.watch(epoll, descriptor, interest)))
    }

    fn epoll_wait(epoll: c_int, events: *mut epoll_event, count: c_int, timeout_ms: c_int) -> c_int {
        let next = owner(epoll)?.next_events(epoll, count.max(0) as usize, timeout(timeout_ms));
        Some(value(next.map(|next| {
            for (index, &(token, ready)) in (0..count as usize).zip(&next) {
                events.add(index).write(epoll_event { events: flags(ready) as u32, u64: token });
            }
            next.len() as c_int
        })))
    }

    fn poll(entries: *mut pollfd, count: nfds_t, timeout_ms: c_int) -> c_int {
        let given = array(entries, count as usize);
        let system = given.iter().find_map(|entry| owner(entry.fd))?;
        let wanted: Vec<_> = given.iter().map(|entry| (entry.fd, readiness(entry.events.into()))).collect();
        Some(value(system.poll(&wanted, timeout(timeout_ms)).map(|states| {
            for (index, &ready) in (0..wanted.len()).zip(&states) {
                (*entries.add(index)).revents = flags(ready) as _;
            }
            states.iter().filter(|&&ready| ready != Readiness::default()).count() as c_int
        })))
    }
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
    let all =
        [(is_readable, EPOLLIN), (is_writable, EPOLLOUT), (has_ended, EPOLLRDHUP), (has_failed, EPOLLERR | EPOLLHUP)];
    all.into_iter().filter_map(|(is_set, flag)| is_set.then_some(flag)).sum()
}
