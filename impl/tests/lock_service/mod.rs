//! The lock service without I/O, and the fence. The links cover one lock with few clients; these tests cover the rest.

mod fence;
mod master;
mod state;

use proofmark_impl::locks::service::{Acquire, Locks, Mode, Request, Response, SessionId, Ticket};

fn open(locks: &mut Locks, lease_ms: u64) -> SessionId {
    let Response::Opened(id) = locks.execute(&Request::Open { nonce: 7, lease_ms }) else { panic!("no session") };
    id
}

fn ticket(session: SessionId, handle: u16) -> Ticket {
    Ticket { session, handle, attempt: 1 }
}

fn acquire(ticket: Ticket, name: &str, mode: Mode, lock_delay_ms: u64) -> Request {
    Request::Acquire(ticket, Acquire { name: name.into(), mode, waits: true, lock_delay_ms })
}
