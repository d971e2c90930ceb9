//! The state machine.

use super::{acquire, open, ticket};
use proofmark_impl::locks::service::{Acquire, Command, Locks, Mode, Request, Response, SessionId, Subject, Ticket};
use proofmark_impl::replicated::StateMachine;
use proptest::prelude::*;

fn expire(locks: &mut Locks, subject: &Subject) {
    locks.apply(&Command::Expire(locks.countdown(subject).unwrap().0));
}

fn write(ticket: Ticket, number: u64, data: &[u8]) -> Request {
    Request::Write { ticket, number, data: data.to_vec().into() }
}

/// Burrows, section 2.4: a lock that is released normally is available at once, but not one whose holder has failed.
#[test]
fn only_an_expiry_starts_the_lock_delay_and_the_longest_counts() {
    let (mut locks, delay) = (Locks::default(), Subject::Delay("a".into()));
    let sessions = [60_000, 5_000, 1_000].map(|lock_delay_ms| {
        let session = open(&mut locks, 1_000);
        locks.execute(&acquire(ticket(session, 0), "a", Mode::Shared, lock_delay_ms));
        session
    });
    locks.execute(&Request::Close(sessions[0]));
    assert_eq!(locks.countdown(&delay), None);
    expire(&mut locks, &Subject::Session(sessions[1].number));
    let (replaced, _) = locks.countdown(&delay).unwrap();
    expire(&mut locks, &Subject::Session(sessions[2].number));
    locks.apply(&Command::Expire(replaced));
    assert_eq!(locks.countdown(&delay).unwrap().1, 5_000);
}

#[test]
fn a_lock_does_not_pass_to_the_session_that_expires() {
    let mut locks = Locks::default();
    let [dead, live] = [(); 2].map(|()| open(&mut locks, 1_000));
    for ticket in [ticket(dead, 0), ticket(dead, 1), ticket(live, 0)] {
        locks.execute(&acquire(ticket, "a", Mode::Exclusive, u64::from(ticket.handle)));
    }
    expire(&mut locks, &Subject::Session(dead.number));
    let holder = locks.parties("a").next().unwrap();
    assert_eq!((holder.session, holder.sequencer), (live.number, Some(2)));
}

#[test]
fn a_client_of_an_earlier_cluster_cannot_use_a_session_with_its_number() {
    let mut locks = Locks::default();
    let stranger = SessionId { nonce: 8, ..open(&mut locks, 1_000) };
    for request in [Request::KeepAlive(stranger), Request::Close(stranger), Request::Release(ticket(stranger, 0))] {
        assert_eq!(locks.answer(&request), Some(Response::SessionEnded));
    }
}

#[test]
fn a_late_write_has_no_effect() {
    let mut locks = Locks::default();
    let [holder, waiter] = [(); 2].map(|()| ticket(open(&mut locks, 1_000), 0));
    for ticket in [holder, waiter] {
        locks.execute(&acquire(ticket, "a", Mode::Exclusive, 0));
    }
    let requests =
        [write(holder, 2, b"new"), write(holder, 1, b"old"), write(waiter, 1, b"early"), Request::Release(holder)];
    assert_eq!(
        requests.map(|request| locks.execute(&request)),
        [Response::Done, Response::Done, Response::Over, Response::Over]
    );
    assert_eq!(locks.execute(&write(holder, 3, b"late")), Response::Over);
    assert_eq!(locks.view(&"a".into()).data, "new");
}

#[test]
fn limits_refuse_requests_until_there_is_room() {
    let mut locks = Locks::default();
    let sessions: Vec<_> = (0..65_536).map(|_| open(&mut locks, 1_000)).collect();
    assert_eq!(locks.execute(&Request::Open { nonce: 0, lease_ms: 1_000 }), Response::Full);
    let tickets = || sessions.iter().flat_map(|&session| (0..4).map(move |handle| ticket(session, handle)));
    let mut written = 0;
    for (name, ticket) in tickets().enumerate() {
        let granted = locks.execute(&acquire(ticket, &format!("{name:08}"), Mode::Exclusive, 0));
        assert!(matches!(granted, Response::Granted { .. }));
        written += usize::from(name < 30_000 && locks.execute(&write(ticket, 1, &[0; 1_024])) == Response::Done);
    }
    assert_eq!(written, (32 << 20) / (8 + 1_024 + 256));
    let (first, last) = (ticket(sessions[0], 0), tickets().last().unwrap());
    assert_eq!(locks.execute(&write(first, 2, b"")), Response::Done);
    assert_eq!(locks.execute(&write(last, 1, &[0; 1_024])), Response::Done);

    let refused = acquire(ticket(sessions[0], 4), "more", Mode::Exclusive, 0);
    assert_eq!(locks.execute(&refused), Response::Full);
    locks.execute(&Request::Release(first));
    assert_eq!(locks.execute(&refused), Response::Over, "a repetition must not succeed behind its client's back");
    assert!(matches!(
        locks.execute(&acquire(ticket(sessions[0], 5), "more", Mode::Shared, 0)),
        Response::Granted { .. }
    ));
}

fn any_command() -> impl Strategy<Value = Command> {
    let session = (1..5_u64).prop_map(|number| SessionId { number, nonce: 7 });
    let ticket = (session.clone(), 0..2_u16, 1..4_u64).prop_map(|(session, handle, attempt)| Ticket {
        session,
        handle,
        attempt,
    });
    let acquire = ("[ab]", any::<[bool; 2]>(), 0..2_u64).prop_map(|(name, [shares, waits], lock_delay_ms)| Acquire {
        name: name.into(),
        mode: if shares { Mode::Shared } else { Mode::Exclusive },
        waits,
        lock_delay_ms,
    });
    let request = prop_oneof![
        2 => Just(Request::Open { nonce: 7, lease_ms: 1_000 }),
        1 => session.clone().prop_map(Request::KeepAlive),
        1 => session.prop_map(Request::Close),
        9 => (ticket.clone(), acquire).prop_map(|(ticket, acquire)| Request::Acquire(ticket, acquire)),
        3 => ticket.clone().prop_map(Request::Release),
        3 => (ticket, 1..3_u64, "x?").prop_map(|(ticket, number, data)| write(ticket, number, data.as_bytes())),
    ];
    prop_oneof![9 => request.prop_map(Command::Client), 1 => (0..12_u64).prop_map(Command::Expire)]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn any_commands_can_be_repeated_and_survive_a_snapshot(commands in prop::collection::vec(any_command(), 0..80)) {
        let mut locks = Locks::default();
        for command in &commands {
            let response = locks.apply(command);
            let mut copy: Locks = postcard::from_bytes(&postcard::to_vec(&locks).unwrap()).unwrap();
            if let Command::Client(Request::Acquire(..) | Request::Release(_) | Request::Write { .. }) = command {
                prop_assert_eq!(copy.apply(command), response);
            }
            prop_assert_eq!(&copy, &locks);
            for name in ["a", "b"] {
                let view = locks.view(&name.into());
                prop_assert!(view.holders.is_none_or(|holders| holders.count == 1 || holders.mode == Mode::Shared));
                prop_assert!(view.waiters == 0 || view.holders.is_some() || view.is_delayed);
                let is_open = |number| locks.is_open(SessionId { number, nonce: 7 });
                prop_assert!(locks.parties(name).all(|party| is_open(party.session)));
            }
        }
    }
}
