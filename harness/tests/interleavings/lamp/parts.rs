//! The node, the service, the mapping and the model of the lamp. They do the least that a linked system needs.

use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use proofmark_harness::cluster::{Envelope, Event, Member};
use proofmark_harness::history::Sequential;
use proofmark_harness::mapping::{Field, Mapping};
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Describe, Model, Mutant, Value,
};
use std::convert::Infallible;
use std::time::Duration;

/// A node that records a press, and reports it to itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Lamp;

impl Core for Lamp {
    type Config = ();
    type Message = ();
    type Record = ();
    type Request = ();
    type Reply = ();
    type Timer = ();

    fn recover((): &(), _: &[()]) -> (Self, Effects<Self>) {
        (Self, Effects::none())
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        match input {
            Input::Request(()) => Effects::none().write(()).send(NodeId(0), ()).arm((), Wait::of(Duration::ZERO)),
            Input::Receive { .. } => Effects::none().reply(()),
            Input::Fired(()) => Effects::none(),
        }
    }
}

/// An object that answers anything.
pub(crate) struct Silent;

impl Sequential for Silent {
    type State = ();
    type Operation = ();
    type Response = ();

    fn initial(&self) {}

    fn after(&self, (): &(), (): &(), _: Option<&()>) -> Option<()> {
        Some(())
    }
}

/// The lamp says nothing, so every step is a stutter.
pub(crate) struct Still(pub(super) Dark);

impl Mapping for Still {
    type Core = Lamp;
    type Spec = Dark;
    type Instance = u8;

    fn spec(&self) -> &Dark {
        &self.0
    }

    fn of_message(&self, (): &()) -> Option<u8> {
        None
    }

    fn of_timer(&self, (): &()) -> Option<u8> {
        None
    }

    fn said(&self, (): &mut (), _: &Envelope<()>) {}

    fn holds(&self, (): &mut (), _: &u8, _: NodeId, _: &Member<Lamp>) {}

    fn fields(&self, _: NodeId) -> Vec<Field> {
        Vec::new()
    }

    fn explanations(&self, _: &Event<Lamp>) -> Vec<Vec<()>> {
        Vec::new()
    }

    fn actor(&self, (): &()) -> NodeId {
        NodeId(0)
    }

    fn leaves_out(&self, (): &(), (): &()) -> Option<&'static str> {
        None
    }
}

/// A model that does nothing.
pub(crate) struct Dark;

impl Model for Dark {
    type State = ();
    type Action = ();

    fn init_states(&self) -> Vec<()> {
        vec![()]
    }

    fn actions(&self, (): &(), _: &mut Vec<()>) {}

    fn next_state(&self, (): &(), (): ()) -> Option<()> {
        None
    }
}

impl Describe for Dark {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, (): &()) -> usize {
        0
    }

    fn action_in_words(&self, (): &()) -> String {
        String::new()
    }

    fn value(&self, (): &()) -> Value {
        Value::Record([].into())
    }
}

impl Catalogued for Dark {
    type Bug = Infallible;

    const NAME: &'static str = "dark";
    const ABOUT: &'static str = "A model that does nothing.";
    const MUTANTS: &'static [Mutant<Infallible>] = &[];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&[], "", &[BoundRow::new("ci").about("one lamp")])
    }

    fn new(_: &Constants, _: Option<Infallible>) -> Result<Self, ConstantError> {
        Ok(Self)
    }
}
