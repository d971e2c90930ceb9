//! Liveness properties, which are judged on the state graph once the search has recorded it.

mod beyond_boundary;
mod column;
mod components;
mod coverage;
mod fair_cycles;
mod graph;
mod maximal_paths;
mod predicates;
mod reachability;
mod recording;
mod short_loops;

pub(crate) use beyond_boundary::{needs_probe, probe_beyond_boundary};
pub(crate) use coverage::Coverage;
pub use coverage::{LEFT, PENDING};
pub(crate) use fair_cycles::counterexample;
pub(crate) use graph::{Graph, Stopped};
pub(crate) use predicates::{ClassSet, Classes, Form, GraphClaim};
pub(crate) use recording::{Position, Recording};
