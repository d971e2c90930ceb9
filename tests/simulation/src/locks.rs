//! Clients of the lock service use the data of each lock as a register. The history must be linearizable.

use crate::holders::{EXCLUSION, Grant, HELD_AT_RETURN, Holders};
use crate::host::{self, FAST_DISK};
use crate::nodes::{self, ALONE, ANY_SIZE, Bugs};
use crate::{EVIDENCE, SEEDS, assert_killed, pick, violation, with_faults_of_nodes};
use proofmark_impl::Planted;
use proofmark_impl::kv::Protocol;
use proofmark_impl::locks::client::{self, Client, Guard, LockOptions, Mode, Options, Status};
use proofmark_impl::locks::service::Bug;
use proofmark_sim::{Error, FaultKind, Reply, Request, Simulation, Value, now, workload};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

#[test]
fn on_raft() {
    simulation(Protocol::Raft, None).seeds(SEEDS).assert_ok();
}

#[test]
fn on_paxos() {
    simulation(Protocol::Paxos, None).seeds(SEEDS).assert_ok();
}

#[test]
fn mutant_returns_lapsed_lock() {
    kill(Bug::ReturnsLapsedLock, FaultKind::SlowDisk, HELD_AT_RETURN);
}

#[test]
fn mutant_renewals_end_at_timeout() {
    kill(Bug::RenewalsEndAtTimeout, FaultKind::Kill, NO_NEEDLESS_LOSS);
}

#[test]
fn mutant_waits_to_be_told() {
    kill(Bug::WaitsToBeTold, FaultKind::Partition, EXCLUSION);
}

/// Checks that a kind of fault makes a bug violate a property.
#[track_caller]
fn kill(bug: Bug, fault: FaultKind, property: &'static str) {
    assert_killed(simulation(Protocol::Raft, Some((bug, property))).faults([fault]), property);
}

fn simulation(protocol: Protocol, mutant: Option<(Bug, &'static str)>) -> Simulation {
    let planted = mutant.map_or(Planted::none(), |(bug, _)| Planted::some(bug));
    let simulation = Simulation::new(move |cluster| {
        EVIDENCE.set(mutant.map(|(_, property)| property));
        // A slow disk would leave no time to renew the shortest lease.
        host::install(cluster.seed(), &[FAST_DISK]);
        let sizes = if mutant.is_some() { ALONE } else { ANY_SIZE };
        let addresses = nodes::add(cluster, protocol, Bugs::default(), sizes).addresses;
        let (sessions, holders) = Default::default();
        let lockers = Rc::new(Lockers { addresses, planted, locks: pick(&[1, 2, 4]), sessions, holders });
        let observer = Rc::clone(&lockers);
        cluster.invariant("holders and sessions", move || {
            observer.holders.borrow_mut().check();
            observer.check_sessions();
            Ok(())
        });
        let connect = async |index| Ok(index);
        cluster.clients(CLIENTS, workload::cas_register(), connect, async move |index, request| {
            lockers.execute(*index, request).await
        });
    });
    // A leader whose clock jumps may end a lease early. The service assumes that clocks only drift.
    with_faults_of_nodes(simulation).timeout(TIMEOUT).duration(4 * TIMEOUT).without([FaultKind::ClockJump])
}

/// The clients of a run.
struct Lockers {
    addresses: Vec<String>,
    planted: Planted<Bug>,
    /// The number of locks among which the registers are divided.
    locks: usize,
    /// The session of each client, with its status a millisecond ago. It outlasts operations that fail.
    sessions: RefCell<[Option<(Client, Status)>; CLIENTS]>,
    holders: RefCell<Holders>,
}

impl Lockers {
    /// Takes a lock, uses its data, keeps it for a while, and gives it up in one of three ways.
    async fn execute(&self, index: usize, request: &Request) -> Result<Reply, Error> {
        let key = usize::try_from(request.key.as_int().expect("a key is a number"))?;
        let (lock, options) = (format!("lock-{}", key % self.locks), lock_options(request));
        let acquire = async {
            let session = self.session(index).await?;
            Ok::<_, client::Error>((session.lock_with(&lock, options).await?, session))
        };
        // Sometimes the caller drops the future.
        let (mut guard, session) = match timeout(pick(&[TIMEOUT / 20, LONG, LONG, LONG, LONG]), acquire).await {
            Ok(Ok(granted)) => granted,
            Ok(Err(error)) => return Ok(Reply::fail(error)),
            Err(_) => return Ok(Reply::fail("the caller has given up")),
        };
        let LockOptions { mode, lock_delay, .. } = options;
        let grant = Grant { lock, mode, sequencer: guard.sequencer(), lock_delay, time: now() };
        let holder = self.holders.borrow_mut().add(grant, session.clone());
        let reply = apply(&mut guard, key, request).await?;
        let longest = if fastrand::u8(..8) == 0 { TIMEOUT } else { TIMEOUT / 100 };
        sleep(longest.mul_f64(fastrand::f64())).await;
        // The operation has taken effect, whatever becomes of the lock.
        _ = guard.recovered().await;
        drop(holder);
        match fastrand::u8(..21) {
            0 => {
                self.sessions.borrow_mut()[index] = None;
                _ = session.close().await;
            }
            1..=10 => _ = guard.release().await,
            _ => drop(guard),
        }
        Ok(reply)
    }

    /// Returns the session of a client, or a new one with random settings if that is lost.
    async fn session(&self, index: usize) -> Result<Client, client::Error> {
        if let Some((session, Status::Held | Status::Jeopardy)) = &self.sessions.borrow()[index] {
            return Ok(session.clone());
        }
        let mut options = Options::default();
        options.lease = pick(&[TIMEOUT / 4, TIMEOUT / 4, TIMEOUT / 2, 2 * TIMEOUT]);
        options.grace = pick(&[TIMEOUT / 4, options.grace]);
        options.network.timeout = pick(&[TIMEOUT / 4, options.network.timeout]);
        options.network.attempt_timeout = pick(&[TIMEOUT / 5, options.network.attempt_timeout]);
        options.planted = self.planted;
        let mut addresses = self.addresses.clone();
        fastrand::shuffle(&mut addresses);
        let (called, lease) = (now(), options.lease);
        let session = Client::connect(addresses, options).await?;
        // The session has not been renewed yet, and the leader may have opened it right after the call.
        if session.status() == Status::Held && now() > called + lease {
            violation(FIRST_LEASE, format_args!("A session that client-{index} asked for at {called:?} is held."));
        }
        self.sessions.borrow_mut()[index] = Some((session.clone(), session.status()));
        Ok(session)
    }

    /// Checks that a session is lost only by way of jeopardy, and is in jeopardy only after a recent fault.
    fn check_sessions(&self) {
        for (index, entry) in self.sessions.borrow_mut().iter_mut().enumerate() {
            let Some((session, last)) = entry else { continue };
            let status = session.status();
            let problem = match (std::mem::replace(last, status), status) {
                (Status::Held, Status::Lost) => "has ended before its lease".to_owned(),
                (_, Status::Jeopardy) if is_calm() => format!("is in jeopardy after {SETTLING:?} without faults"),
                _ => continue,
            };
            violation(NO_NEEDLESS_LOSS, format_args!("The session of client-{index} {problem}."));
        }
    }
}

fn lock_options(request: &Request) -> LockOptions {
    let mut options = LockOptions::default();
    if request.function == "read" {
        options.mode = pick(&[Mode::Shared, Mode::Shared, Mode::Exclusive]);
    }
    options.wait = pick(&[None, None, None, Some(Duration::ZERO), Some(TIMEOUT / 10), Some(TIMEOUT)]);
    options.lock_delay = pick(&[Duration::ZERO, TIMEOUT / 2]).mul_f64(fastrand::f64());
    options
}

/// Reads or changes a register. The lock's data has 8 bytes for each, which are zero before the first write.
async fn apply(guard: &mut Guard, key: usize, request: &Request) -> Result<Reply, client::Error> {
    let mut data = guard.data().to_vec();
    data.resize(data.len().max(8 * (key + 1)), 0);
    let register = &mut data.as_chunks_mut().0[key];
    let old = Some(i64::from_le_bytes(*register)).filter(|&number| number != 0).map_or(Value::NIL, Value::from);
    let new = match request.value.as_tuple() {
        _ if request.function == "read" => return Ok(Reply::ok(old)),
        Some([expected, _]) if expected != old => return Ok(Reply::fail("the register has another value")),
        Some([_, new]) => new,
        None => request.value.clone(),
    };
    *register = new.as_int().expect("a value is a number").to_le_bytes();
    // Earlier writes of the holder change only the padding, so the loss of the last one shows in the register.
    for _ in 0..pick(&[0, 0, 1, 2]) {
        let mut padded = guard.data().to_vec();
        let used = padded.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        padded.resize(used.max(pick(&[0, 100, 1_024])), 0);
        guard.set_data(padded).await?;
    }
    guard.set_data(data).await?;
    Ok(Reply::ok(request.value.clone()))
}

/// Returns whether the cluster and its clients have had time to recover from their start, and from each fault so far.
fn is_calm() -> bool {
    let faults = proofmark_sim::plan().faults;
    let mut outages =
        faults.iter().filter(|fault| ![FaultKind::ShortWrite, FaultKind::ClockDrift].contains(&fault.kind));
    // A message or a sync that begins at the end of a fault is still delayed.
    now() > SETTLING
        && outages.all(|fault| {
            let [start, end] = [fault.start_ms, fault.end_ms + fault.amount_ms].map(Duration::from_millis);
            !(start..end + SETTLING).contains(&now())
        })
}

const FIRST_LEASE: &str = "the first lease counts from the request";
const NO_NEEDLESS_LOSS: &str = "no session is lost needlessly";

const CLIENTS: usize = 3;
const TIMEOUT: Duration = Duration::from_millis(800);
/// Longer than the simulator waits for an operation.
const LONG: Duration = Duration::from_mins(1);
/// The time for a restart, some elections, and a client's search for the leader.
const SETTLING: Duration = Duration::from_millis(1_500);
