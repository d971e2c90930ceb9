//! The leader's clock, and the calls that it holds back.

use super::{acquire, open, ticket};
use proofmark_core::Time;
use proofmark_impl::Planted;
use proofmark_impl::locks::service::{Command, Locks, Master, Mode, Request, Response};
use proofmark_impl::replicated::StateMachine;
use std::time::Duration;

fn at(millis: u64) -> Time {
    Time::default() + Duration::from_millis(millis)
}

/// etcd-io/etcd#9888: each new leader restarted all leases, so that they never ended.
#[test]
fn a_lease_ends_although_no_leader_lasts_as_long() {
    let mut locks = Locks::default();
    let session = open(&mut locks, 10_000);
    for leader in 1..=10 {
        assert!(locks.is_open(session), "leader {leader}");
        for command in Master::new(at(0), &locks, Planted::none()).due(at(1_000), &locks) {
            locks.apply(&command);
        }
    }
    assert!(!locks.is_open(session));
}

#[test]
fn a_renewed_lease_needs_no_commands_and_a_lost_expiry_is_proposed_again() {
    let mut locks = Locks::default();
    let mut master = Master::new(at(0), &locks, Planted::none());
    let session = open(&mut locks, 10_000);
    for millis in (0..=50_000).step_by(2_500) {
        assert_eq!(master.due(at(millis), &locks), []);
        locks.execute(&Request::KeepAlive(session));
        master.observe(at(millis), &locks);
    }
    assert!(matches!(master.due(at(59_999), &locks)[..], [Command::Checkpoint { left_ms: 1, .. }]));
    let expiries = [60_000, 60_499, 60_500].map(|millis| master.due(at(millis), &locks));
    assert!(matches!(&expiries.each_ref().map(Vec::as_slice), [[Command::Expire(_)], [], [Command::Expire(_)]]));
}

#[test]
fn a_grant_and_a_change_are_noticed_among_any_number_of_others() {
    for others in [0, 5_000] {
        let mut locks = Locks::default();
        let [holder, waiter] = [(); 2].map(|()| ticket(open(&mut locks, 1_000), 0));
        let mut master = Master::new(at(0), &locks, Planted::none());
        locks.execute(&acquire(holder, "a", Mode::Exclusive, 0));
        let queued = locks.execute(&acquire(waiter, "a", Mode::Exclusive, 0));
        let unchanged = locks.execute(&Request::Watch(locks.view(&"a".into())));
        assert_eq!([master.answer(at(0), 1, queued, &locks), master.answer(at(0), 2, unchanged, &locks)], [None, None]);
        assert_eq!([master.observe(at(0), &locks), master.end_waits(at(499), &locks)], [[], []]);
        assert!(master.clone().resign().eq([1, 2]));
        assert!(matches!(
            master.clone().end_waits(at(500), &locks)[..],
            [(1, Response::Queued(_)), (2, Response::Unchanged(_))]
        ));

        locks.execute(&Request::Release(holder));
        for _ in 0..others {
            let other = ticket(open(&mut locks, 1_000), 0);
            locks.execute(&acquire(other, "b", Mode::Shared, 0));
        }
        let answers = master.observe(at(1), &locks);
        assert!(
            matches!(answers[..], [(1, Response::Granted { sequencer: 2, .. }), (2, Response::View(_))]),
            "{answers:?}"
        );
    }
}
