//! Checks code against its model step by step.
//!
//! Implement [`Protocol`] to link a [`Core`] to a model. `docs/tutorials/check-code.md` does so from an empty crate,
//! and `docs/how-to/link-code.md` has the rules for the model, the nodes and the mapping.
//!
//! Each step of the code happens at one node, and is checked without the other nodes:
//!
//! 1. The check starts from the model's initial state. [`Protocol::holds`] overwrites the node's variables with their
//!    values before the step, and [`Protocol::brings`] adds the message that it receives.
//! 2. [`Protocol::explanations`] lists the sequences of actions that may explain the step.
//! 3. One sequence must be enabled, give the node's variables their values after the step, and send every message that
//!    the node sent. It may send more, since the network could have lost those.
//!
//! So a model can have variables that no node holds, such as budgets and history variables, and the protocol need not
//! terminate. The check is sound if each action of the model reads and changes only one node's variables, the message
//! that it receives, and variables that no action reads.

mod alignment;
mod clients;
mod cluster;
mod code;
mod event;
mod exhaustive;
mod framed;
mod invariants;
mod judge;
mod links;
mod missing;
mod node;
mod nodes;
mod plain;
mod runs;
mod scenario;
mod shared;
mod trace;

pub use crate::cluster::Envelope;
pub use crate::mismatch::TAKES_ALL;
pub use clients::{ObservedEvent, Run};
pub use cluster::{Cluster, State};
pub use event::Event;
pub use links::links_of;
pub(crate) use links::links_without_model;
pub use node::Node;
pub use plain::{Described, PlainModel};
pub use runs::{FAULT_FREE_PERIOD, NO_MESSAGE_STORM};
pub use scenario::Scenario;
pub use trace::Recorder;

use crate::links::CodeMutant;
use crate::sim::Checkpoint;
use proofmark_core::{Core, NodeId, Time};
use proofmark_vocabulary::{
    Bound, Catalogued, Constant, ConstantError, Constants, Model, Profile, PropertySet, Temporal, Value,
};

/// The link between the code of a protocol and its model.
///
/// The required methods are [`new`](Self::new), [`scenario`](Self::scenario), [`model`](Self::model),
/// [`holds`](Self::holds), [`sends`](Self::sends) and [`explanations`](Self::explanations).
pub trait Protocol: Clone + Send + Sync + 'static {
    /// The code of a node.
    type Core: Core;
    /// The model. For a plain Stateright model `M`, implement [`PlainModel`] and use [`Described<M>`].
    type Model: Catalogued;
    /// A bug that can be planted in the code; [`Never`](proofmark_core::Never) if there are no mutants.
    type Bug: Copy + Send + Sync + 'static;

    /// The name on the command line.
    const NAME: &'static str;
    /// A description in one or two sentences.
    const ABOUT: &'static str = "";
    /// The mutants of the code, each with the evidence that must catch it.
    const MUTANTS: &'static [CodeMutant<Self::Bug>] = &[];

    /// The kinds of the model's actions that the code does not have, each with the reason.
    const ABSENT: &'static [(&'static str, &'static str)] = &[];
    /// The names of the gaps that the links of this protocol may have, each with the reason.
    const ACCEPTED_GAPS: &'static [(&'static str, &'static str)] = &[];
    /// The names of the properties that [`Self::judge_run`] checks. If there are none, that method is not called.
    const RUN_PROPERTIES: &'static [&'static str] = &[];
    /// Whether guided runs kill its mutants sooner than consecutive seeds do, which `mutants --guided` measures. If so,
    /// `conform` and `verify` give them a part of the time of trace validation.
    const GAINS_FROM_GUIDANCE: bool = false;

    /// Returns the constants that bounds and `--set` choose, such as the number of nodes. By default there are none.
    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    /// Returns the bounds at which the cluster is explored: see [`bound`]. The first is named `ci`, and each gives
    /// every constant a value. The default is one bound, for a protocol without constants.
    fn bounds() -> Vec<Bound> {
        vec![bound("ci", "the default bound", &[])]
    }

    /// Returns the protocol with these constants, and with a planted bug if one is named.
    ///
    /// # Errors
    /// If the constants do not fit together.
    fn new(constants: &Constants, bug: Option<Self::Bug>) -> Result<Self, ConstantError>;

    /// Returns the nodes, the clients' requests, the faults, and the limits of the exhaustive search.
    fn scenario(&self) -> Scenario<Self::Core>;

    /// Returns the model for this cluster. Its actions must allow the longer simulated runs too, so limit its own
    /// search in [`Model::within_boundary`], which the links ignore. If the model has no constants of its own, as a
    /// [`PlainModel`], refinement also checks the invariants of this value at each bound.
    fn model(&self) -> Self::Model;

    /// Overwrites the model's variables that belong to `node`, and no others. It is also called for a node that is
    /// down: see [`Node::core_or_recovered`].
    fn holds(&self, state: &mut ModelState<Self>, node: NodeId, held: &Node<Self::Core>);

    /// Adds a message of the code to the model's network. Adding it twice must equal adding it once, as in a set.
    fn sends(&self, state: &mut ModelState<Self>, message: &Envelope<MessageOf<Self>>);

    /// Adds an event's input to the model's state before the step. By default, that is the message that is received.
    fn brings(&self, state: &mut ModelState<Self>, event: &Event<Self::Core>) {
        if let Event::Receive(message) = event {
            self.sends(state, message);
        }
    }

    /// Returns the sequences of actions that may explain an event; one of them must fit. `from` is the model's state
    /// before the event, and `sent` has the messages that the node sent.
    ///
    /// `vec![vec![]]` allows only a stuttering step, which changes no variable of the model. `vec![]` allows nothing.
    fn explanations(
        &self,
        from: &ModelState<Self>,
        event: &Event<Self::Core>,
        sent: &[Envelope<MessageOf<Self>>],
    ) -> Vec<Vec<ModelAction<Self>>>;

    /// Exempts a step of the model from the model-driven tests: returns the reason why the code never takes it.
    fn leaves_out(&self, state: &ModelState<Self>, action: &ModelAction<Self>) -> Option<&'static str> {
        let _ = (state, action);
        None
    }

    /// Returns whether a request can reach a node at all. Simulated runs and model-driven testing try all that can,
    /// also those that the scenario does not accept. Override it if requests stand for events of the environment.
    fn is_possible(node: &Self::Core, request: &<Self::Core as Core>::Request) -> bool {
        let _ = (node, request);
        true
    }

    /// Returns whether a node implements a process of the model. By default, node `i` implements process `i`.
    fn runs(&self, node: NodeId, process: usize) -> bool {
        node.index() == process
    }

    /// Returns the constants for the model-driven tests, as changes to those of the first bound.
    fn driven() -> Vec<(&'static str, Value)> {
        Vec::new()
    }

    /// Returns the names of the guards that the code implements, each with a model that lacks the guard and one in
    /// which it never holds. `mutants` checks that the links notice both.
    fn wrong_guards(&self) -> Vec<(&'static str, [Self::Model; 2])> {
        Vec::new()
    }

    /// Returns the constants for the simulated run of a seed, as changes to those of the first bound.
    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        let _ = seed;
        Vec::new()
    }

    /// Returns a copy of the protocol whose mapping suits one step. Override it if the model stores small numbers, so
    /// that the terms or indices of a long run must be shifted into their range.
    ///
    /// `None` means that the step exceeds the range. An exhaustive search then ends with an error. Trace validation
    /// skips the step, and has the gap `unjudged-steps` if it skips most simulated steps, or any of a recorded trace.
    ///
    /// `now` is the node's clock in simulated runs of a scenario that [relies on clocks](Scenario::relies_on_clocks),
    /// and zero otherwise.
    fn fitted(
        &self,
        now: Time,
        before: &Node<Self::Core>,
        event: &Event<Self::Core>,
        after: &Node<Self::Core>,
        sent: &[Envelope<MessageOf<Self>>],
    ) -> Option<Self> {
        let _ = (now, before, event, after, sent);
        Some(self.clone())
    }

    /// Returns the checkpoint of a node whose records are all durable, if the code has checkpoints. Trace validation
    /// requires that recovery from it, with the records that follow, equals recovery from the full log. It requires the
    /// same of [`Core::compact`], also without this method.
    fn checkpoint_of(&self, node: &Self::Core) -> Option<Checkpoint<Self::Core>> {
        let _ = node;
        None
    }

    /// Checks the requests and replies of a simulated run, for example with [`Run::check_linearizable`].
    ///
    /// # Errors
    /// The property that is violated, one of [`Self::RUN_PROPERTIES`], and why.
    fn judge_run(&self, run: &Run<Self::Core>) -> Result<(), (&'static str, String)> {
        let _ = run;
        Ok(())
    }

    /// Returns further properties for the exhaustive search, such as invariants of state that the model lacks.
    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        Vec::new()
    }
}

/// Returns a bound with these integer constants. It checks all properties, and belongs to the profile `ci`.
pub fn bound(name: &'static str, about: &'static str, constants: &[(&'static str, i64)]) -> Bound {
    let constants = constants.iter().map(|&(name, value)| (name, value.into())).collect();
    Bound {
        name,
        about,
        profile: Profile::Ci,
        constants,
        properties: PropertySet::All,
        expected: &[],
        counts: None,
        keeps_fingerprints: false,
    }
}

/// A state of a protocol's model.
pub type ModelState<P> = <<P as Protocol>::Model as Model>::State;
/// An action of a protocol's model.
pub type ModelAction<P> = <<P as Protocol>::Model as Model>::Action;
/// A message between the nodes of a protocol.
pub type MessageOf<P> = <<P as Protocol>::Core as Core>::Message;

/// The name of the property that every step of the code is one of the model's.
pub const REFINES: &str = "the code refines the model";
