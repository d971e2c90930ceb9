//! Tests the nodes of a distributed protocol against a specification, without a model.
//!
//! The nodes must do no I/O, and need no traits. [`Nodes`] takes closures that start a node, take its outgoing messages
//! and hand it a message. It owns the network, the clocks and the crashes, and shrinks a failure to the events that
//! matter.
//!
//! In this protocol, node 0 decides each value, and keeps sending its log to the others. So any node but that one
//! may stay down:
//!
//! ```
//! use proofmark_testing::nodes::{Network, Nodes, Start};
//!
//! struct Replica {
//!     start: Start,
//!     log: Vec<u64>,
//!     outbox: Vec<(usize, Vec<u64>)>,
//! }
//!
//! impl Replica {
//!     fn propose(&mut self, value: u64) {
//!         if self.start.id == 0 {
//!             self.log.push(value);
//!         }
//!     }
//!
//!     fn tick(&mut self) {
//!         if self.start.id == 0 {
//!             self.outbox.extend((1..self.start.nodes).map(|peer| (peer, self.log.clone())));
//!         }
//!     }
//! }
//!
//! # let test = || {
//! Nodes::new(
//!     Network::Datagrams,
//!     |start, disk: &mut Vec<u64>| Replica { start, log: disk.clone(), outbox: Vec::new() },
//!     |replica| std::mem::take(&mut replica.outbox),
//!     |replica, _sender, log| replica.log = log,
//! )
//! .crash(|replica, disk, _| *disk = replica.log.clone())
//! .tick(1, Replica::tick)
//! .may_stay_down(|_, id| id != 0)
//! .replicated_log(Replica::propose, |replica| replica.log.clone())
//! .assert_ok();
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # assert!(report.contains("The nodes violate `no lost decision`"), "{report}");
//! ```
//!
//! The test fails with ``The nodes violate `no lost decision` ``: a late message replaces a longer log. The fix is to
//! accept only a log that is longer than the replica's own.
//!
//! # The parts of a test
//! | Part | Methods |
//! | --- | --- |
//! | the faults that the protocol tolerates | [`Network`], [`without`](Nodes::without), [`tolerated_failures`](Nodes::tolerated_failures), [`may_stay_down`](Nodes::may_stay_down), [`max_drift`](Nodes::max_drift), [`max_offset`](Nodes::max_offset) |
//! | its storage, which survives a crash | [`crash`](Nodes::crash), or a shared handle such as an `Rc` |
//! | its time | [`tick`](Nodes::tick) or [`deadline`](Nodes::deadline) |
//! | a ready specification | [`replicated_log`](Nodes::replicated_log), [`consensus`](Nodes::consensus), [`atomic_commitment`](Nodes::atomic_commitment) or [`lock`](Nodes::lock) |
//! | further rules of a log | [`leaders`](Nodes::leaders), [`reads`](Nodes::reads), [`at_most_once`](Nodes::at_most_once) |
//! | your own rules | [`invariant`](Nodes::invariant), [`eventually`](Nodes::eventually), [`model`](Nodes::model) |
//!
//! Each run has faults at first, under which the safety rules must hold. Then the faults end, and the nodes must make
//! progress within 200 of their longest timeouts. A test is *vacuous* if it shows too little, for example if nothing is
//! decided before the faults end.
//!
//! Store only what the protocol asks you to store, since a copy of its memory would hide a missing write. Take random
//! numbers from [`Start::seed`], and sort messages that come out of a `HashMap`, or failures will not repeat.
//!
//! # Limits
//! - The search is random, so a pass is no proof.
//! - Delays have no bound, so a protocol that needs one for safety, such as three-phase commit, fails.
//! - Messages are never corrupted or forged.

// | Module | Job |
// | --- | --- |
// | `contract`, `clock`, `builder`, `test` | what the user states, and the same without its types |
// | `checker` | the specifications: their requests, safety rules and goals |
// | `event`, `links`, `story`, `world` | a cluster that takes events, and refuses those that the contract excludes |
// | `schedule`, `recovery`, `measure` | the choice of events: under faults, after them, and without any |
// | `run`, `search`, `coverage` | one run, many runs, and what they have tested |
// | `shrink`, `report`, `page`, `pin` | a failure, for people and for files |

mod builder;
mod checker;
mod clock;
mod contract;
mod coverage;
mod event;
mod gaps;
mod links;
mod measure;
mod page;
mod pin;
mod recovery;
mod report;
mod run;
mod schedule;
mod search;
mod shrink;
mod story;
mod test;
mod world;

pub use builder::Nodes;
pub use checker::commitment::Transaction;
pub use checker::lock::LockState;
pub use clock::Clock;
pub use contract::{Fault, Network};
pub use coverage::Coverage;
pub use proofmark_base::monitors::{self as monitors, Phase};
pub use test::Start;

/// The items that only proofmark's own crates use.
#[doc(hidden)]
pub mod internal {
    pub use crate::nodes::gaps::KINDS;
}
