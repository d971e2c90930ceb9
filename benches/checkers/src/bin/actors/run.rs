//! One search of one model by one checker.

use clap::ValueEnum;
use proofmark_bench_checkers::cost::Cost;
use proofmark_check::actors::{self, Actors, CheckableActor, CheckableHistory};
use proofmark_check::{Identity, Options, Outcome, SearchStrategy, check};
use proofmark_vocabulary::Plain;
use stateright::actor::{ActorModel, Id};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;
use stateright::{Checker, Expectation, Model};
use std::sync::Arc;

/// A checker.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Subject {
    /// The unchanged model, as `Registry::actors` checks it.
    Actors,
    /// The same, depth first.
    DepthFirst,
    /// The same as `actors`, with linearizability declared as a property of the history.
    History,
    /// The unchanged model, as `Registry::plain` checks it.
    Plain,
    /// Stateright's breadth-first search.
    Bfs,
    /// Stateright's depth-first search.
    Dfs,
}

/// The settings of a search.
pub struct Job {
    pub subject: Subject,
    pub threads: usize,
    pub depth: Option<usize>,
}

impl Subject {
    pub fn name(self) -> &'static str {
        match self {
            Subject::Actors => "proofmark",
            Subject::DepthFirst => "proofmark, depth first",
            Subject::History => "proofmark, history property",
            Subject::Plain => "proofmark, plain",
            Subject::Bfs => "stateright 0.31 bfs",
            Subject::Dfs => "stateright 0.31 dfs",
        }
    }
}

impl Job {
    /// Searches a model of a register.
    pub fn run_register<A: CheckableActor, C: Send + Sync + 'static>(
        &self,
        model: ActorModel<A, C, LinearizabilityTester<Id, Register<char>>>,
    ) -> Cost {
        self.run(model, |actors| {
            actors.history_property(Expectation::Always, "linearizable", |_, history| {
                history.serialized_history().is_some()
            })
        })
    }

    /// Searches a model. `declare` is the change for [`Subject::History`].
    pub fn run<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
        &self,
        model: ActorModel<A, C, H>,
        declare: impl FnOnce(Actors<A, C, H>) -> Actors<A, C, H>,
    ) -> Cost {
        let max_depth = self.depth.map(|depth| depth as u64);
        let options = Options {
            threads: self.threads,
            identity: Identity::Fingerprints,
            max_depth,
            strategy: if self.subject == Subject::DepthFirst {
                SearchStrategy::DepthFirst
            } else {
                SearchStrategy::BreadthFirst
            },
            ..Options::default()
        };
        let states = |checked: Result<Outcome, String>| checked.expect("the options fit").distinct;
        let packed = |model| states(actors::check(&Arc::new(model), |_| true, &options, &()));
        let peer = |model: ActorModel<A, C, H>| {
            model.checker().threads(self.threads).target_max_depth(self.depth.unwrap_or(0))
        };
        // Stateright's clock stops before its tables are freed, and ours afterwards.
        let finish = Cost::start();
        match self.subject {
            Subject::Actors | Subject::DepthFirst => finish(packed(Actors::new(model))),
            Subject::History => finish(packed(declare(Actors::new(model)))),
            Subject::Plain => finish(states(check(&Arc::new(Plain(model)), |_| true, &options, &()))),
            Subject::Bfs => finish(peer(model).spawn_bfs().join().unique_state_count() as u64),
            Subject::Dfs => finish(peer(model).spawn_dfs().join().unique_state_count() as u64),
        }
    }
}
