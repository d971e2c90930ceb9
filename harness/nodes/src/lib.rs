//! Tests the nodes of a distributed protocol against a specification, without a model.
//!
//! [`Nodes`] takes closures that start a node, hand it a message and take its outputs. It owns the network, the clocks
//! and the crashes, and shrinks a failure to the events that matter. The guide is `docs/how-to/nodes.md`.

// | Module | Job |
// | --- | --- |
// | `contract`, `clock`, `builder`, `test` | what the user states, and the same without its types |
// | `checker` | the specifications: their requests, safety rules and goals |
// | `event`, `links`, `story`, `world` | a cluster that takes events, and refuses those that the contract excludes |
// | `schedule`, `recovery`, `measure` | the choice of events: under faults, after them, and without any |
// | `run`, `search`, `coverage` | one run, many runs, and what they have tested |
// | `shrink`, `report`, `page`, `pin` | a failure, for people and for files |

#![forbid(unsafe_code)]

mod builder;
mod checker;
mod clock;
mod contract;
mod coverage;
mod event;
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
pub use proofmark_monitors::{self as monitors, Phase};
pub use test::Start;
