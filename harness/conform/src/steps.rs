//! Checks code against its model step by step.
//!
//! Each step of the code happens at one node. The check takes what the node held before, the event, what the node holds
//! afterwards, and the messages that it sent. Some actions of the model must lead from the first to the last. So a
//! model can have variables that no node holds, such as budgets and history variables, and the protocol need not
//! terminate.
//!
//! This is sound if each action of the model reads and changes only what one server holds, the message that it
//! receives, and variables that no action reads.
//!
//! `harness/examples/stop_and_wait.rs` is a complete protocol in one file.

mod alignment;
mod cache;
mod cluster;
mod code;
mod event;
mod exhaustive;
mod framed;
mod judge;
mod links;
mod missing;
mod node;
mod nodes;
mod runs;
mod scenario;
mod shared;
mod trace;

pub use cluster::{Cluster, State};
pub use event::Event;
pub use links::links_of;
pub use node::Node;
pub use runs::{FAULT_FREE_PERIOD, NO_MESSAGE_STORM, ObservedEvent, Run};
pub use scenario::Scenario;
pub use trace::Recorder;

use crate::cluster::Envelope;
use crate::links::CodeMutant;
use crate::sim::Checkpoint;
use proofmark_core::{Core, NodeId, Time};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Model, Temporal, Value};

/// The code of a protocol, and how it is compared with its model.
pub trait Protocol: Clone + Send + Sync + 'static {
    /// The code of a node.
    type Core: Core;
    /// The model.
    type Model: Catalogued;
    /// A bug that can be planted in the code.
    type Bug: Copy + Send + Sync + 'static;

    /// The name on the command line.
    const NAME: &'static str;
    /// A description in one or two sentences.
    const ABOUT: &'static str;
    /// The mutants of the code, each with the evidence that must catch it.
    const MUTANTS: &'static [CodeMutant<Self::Bug>];

    /// The kinds of the model's actions that the code does not have, each with the reason.
    const ABSENT: &'static [(&'static str, &'static str)] = &[];
    /// The names of the properties that [`Self::judge_run`] checks.
    const RUN_PROPERTIES: &'static [&'static str] = &[];

    /// The constants.
    fn constants() -> Vec<Constant>;

    /// The bounds at which a cluster is explored. The first is `ci`.
    fn bounds() -> Vec<Bound>;

    /// Returns the protocol with these constants, and with a planted bug if one is named.
    ///
    /// # Errors
    /// If the constants do not fit together.
    fn new(constants: &Constants, bug: Option<Self::Bug>) -> Result<Self, ConstantError>;

    /// The nodes of a cluster, and what can happen to them.
    fn scenario(&self) -> Scenario<Self::Core>;

    /// The model with the constants that fit the cluster.
    fn model(&self) -> Self::Model;

    /// Sets the variables of the model that `node` holds. Variables that no node holds stay as they are.
    fn holds(&self, state: &mut ModelState<Self>, node: NodeId, held: &Node<Self::Core>);

    /// Adds a message to those in flight.
    fn sends(&self, state: &mut ModelState<Self>, message: &Envelope<MessageOf<Self>>);

    /// Adds what the environment brings to a node with an event: by default the message that the node receives.
    fn brings(&self, state: &mut ModelState<Self>, event: &Event<Self::Core>) {
        if let Event::Receive(message) = event {
            self.sends(state, message);
        }
    }

    /// The sequences of actions that can explain an event, after which the node sent these messages. `from` is the
    /// model's state before the event. An empty sequence allows the node to do nothing that the model can see.
    fn explanations(
        &self,
        from: &ModelState<Self>,
        event: &Event<Self::Core>,
        sent: &[Envelope<MessageOf<Self>>],
    ) -> Vec<Vec<ModelAction<Self>>>;

    /// Returns the reason if the code intentionally does not take this step of the model.
    fn leaves_out(&self, state: &ModelState<Self>, action: &ModelAction<Self>) -> Option<&'static str> {
        let _ = (state, action);
        None
    }

    /// Returns whether a request can reach a node at all. Simulated runs and L3 try all that can, also those that the
    /// scenario does not accept. Override it if requests stand for events of the environment.
    fn is_possible(node: &Self::Core, request: &<Self::Core as Core>::Request) -> bool {
        let _ = (node, request);
        true
    }

    /// Returns whether a node takes the steps of a process of the model. By default, each runs the one with its number.
    fn runs(&self, node: NodeId, process: usize) -> bool {
        node.index() == process
    }

    /// The constants of the cluster in which the code must take every step of the model (L3), as changes to those of
    /// the first bound.
    fn driven() -> Vec<(&'static str, Value)> {
        Vec::new()
    }

    /// The guards of the model that the code has, by name, each with a model that lacks it and one in which it never
    /// holds. `mutants` checks that the links notice both.
    fn wrong_guards(&self) -> Vec<(&'static str, [Self::Model; 2])> {
        Vec::new()
    }

    /// The constants for the simulated run of a seed, as changes to those of the first bound.
    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        let _ = seed;
        Vec::new()
    }

    /// Returns the protocol with a view of the nodes that fits the model for one step. Runs are long, and models have
    /// room for small numbers. `None` if the step does not fit. Runs count it as undecided; an exhaustive
    /// search ends with an error. `now` is the node's clock in runs of a scenario that
    /// [relies on clocks](Scenario::relies_on_clocks). Otherwise it stands still.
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

    /// Returns the checkpoint of a node whose records are all durable, if the code has checkpoints. L2 requires that
    /// recovery from it, with the records that follow, equals recovery from the full log. It requires the same of
    /// [`Core::compact`], also without this method.
    fn checkpoint_of(&self, node: &Self::Core) -> Option<Checkpoint<Self::Core>> {
        let _ = node;
        None
    }

    /// Judges a simulated run by what clients and applications see (L5).
    ///
    /// # Errors
    /// The property that is violated, one of [`Self::RUN_PROPERTIES`], and why.
    fn judge_run(&self, run: &Run<Self::Core>) -> Result<(), (&'static str, String)> {
        let _ = run;
        Ok(())
    }

    /// Properties of the cluster, in addition to the refinement of the model.
    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        Vec::new()
    }
}

/// A state of a protocol's model.
pub type ModelState<P> = <<P as Protocol>::Model as Model>::State;
/// An action of a protocol's model.
pub type ModelAction<P> = <<P as Protocol>::Model as Model>::Action;
/// A message between the nodes of a protocol.
pub type MessageOf<P> = <<P as Protocol>::Core as Core>::Message;

/// The name of the property that the code can take every step that the model allows (L3).
pub const TAKES_ALL: &str = "the code can take every step of the model";
/// The name of the property that every step of the code is one of the model's.
pub const REFINES: &str = "every step is one of the model";

// Former names, which released programs use.
#[doc(hidden)]
pub use self::{FAULT_FREE_PERIOD as CALM, NO_MESSAGE_STORM as ENDLESS, ObservedEvent as Seen};
