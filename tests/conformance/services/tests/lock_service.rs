//! The judge of a cluster's log rejects the bugs of the state machine.

use proofmark_impl::Planted;
use proofmark_impl::locks::service::{Acquire, Bug, Command, Mode, Request, SessionId, Ticket};
use proofmark_mapping_services::lock_service::LogJudge;

fn ticket(number: u64, attempt: u64) -> Ticket {
    Ticket { session: SessionId { number, nonce: 0 }, handle: 0, attempt }
}

fn acquire(number: u64, attempt: u64) -> Command {
    let acquire = Acquire { name: "a".into(), mode: Mode::Exclusive, waits: true, lock_delay_ms: 1 };
    Command::Client(Request::Acquire(ticket(number, attempt), acquire))
}

fn release(number: u64, attempt: u64) -> Command {
    Command::Client(Request::Release(ticket(number, attempt)))
}

/// Returns the index of the first command that diverges. The countdowns 1 to 3 are the leases, and 4 the lock-delay.
fn divergence(planted: Planted<Bug>, commands: &[Command]) -> Option<usize> {
    let mut judge = LogJudge::new(planted);
    for _ in 0..3 {
        judge.take(&Command::Client(Request::Open { nonce: 0, lease_ms: 1_000 })).unwrap();
    }
    commands.iter().position(|command| judge.take(command).is_err())
}

#[test]
fn each_bug_diverges_at_the_command_that_shows_it() {
    let expire = Command::Expire;
    for (bug, commands) in [
        (Bug::ReleaseIgnoresAttempt, vec![acquire(1, 1), release(1, 1), acquire(1, 2), release(1, 1)]),
        (Bug::RepeatRequeues, vec![acquire(1, 1), acquire(2, 1), acquire(3, 1), acquire(2, 1)]),
        (Bug::NoLockDelay, vec![acquire(1, 1), expire(1)]),
        (Bug::GrantsInLockDelay, vec![acquire(1, 1), expire(1), acquire(2, 1)]),
        (Bug::DelayEndServesNobody, vec![acquire(1, 1), acquire(2, 1), expire(1), expire(4)]),
        (Bug::ExpiryKeepsWaiter, vec![acquire(1, 1), acquire(2, 1), expire(2)]),
    ] {
        assert_eq!(divergence(Planted::none(), &commands), None, "{bug:?}");
        assert_eq!(divergence(Planted::some(bug), &commands), Some(commands.len() - 1), "{bug:?}");
    }
}
