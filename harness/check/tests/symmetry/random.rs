//! Random systems of three actors. Their states name no actor, so Stateright's representative leaves ties unsorted.

use proofmark_check::actors::Actors;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, Network, Out};
use std::borrow::Cow;
use std::hash::{DefaultHasher, Hash, Hasher};

#[derive(Clone, Copy, Debug)]
pub(super) struct System {
    pub(super) seed: u64,
    pub(super) flaw: Flaw,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flaw {
    None,
    /// The first actor has another role, which its state shows. That is sound, although the representative moves it.
    Roles,
    /// The property names the last actor.
    Property,
    /// The last actor handles some inputs differently.
    Handler,
}

impl Flaw {
    pub(super) const ALL: [Self; 4] = [Self::None, Self::Roles, Self::Property, Self::Handler];
}

impl System {
    pub(super) fn model(self) -> Actors<Self, Self> {
        let model = ActorModel::new(self, ())
            .actors([self; 3])
            .init_network(Network::new_unordered_nonduplicating([]))
            .property(Expectation::Always, "safe", |model, state| model.cfg.is_safe(state));
        Actors::new(model).symmetric()
    }

    fn is_safe(self, state: &ActorModelState<Self>) -> bool {
        let mut locals: Vec<_> = state.actor_states.iter().map(|local| **local % OTHER_ROLE).collect();
        let named = (self.flaw == Flaw::Property).then_some(locals[2]);
        locals.sort_unstable();
        self.draw((locals, named), 25) > 0
    }

    fn draw(self, input: impl Hash, bound: u8) -> u8 {
        let mut hasher = DefaultHasher::new();
        (self.seed, input).hash(&mut hasher);
        (hasher.finish() % u64::from(bound)) as u8
    }
}

impl Actor for System {
    type Msg = u8;
    type State = u8;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        for other in (0..3).map(Id::from).filter(|&other| other != id) {
            out.send(other, 0);
        }
        if self.flaw == Flaw::Roles && id == Id::from(0) { OTHER_ROLE } else { 0 }
    }

    fn on_msg(&self, id: Id, state: &mut Cow<u8>, from: Id, message: u8, out: &mut Out<Self>) {
        let role = if self.flaw == Flaw::Roles && id == Id::from(0) { OTHER_ROLE } else { 0 };
        let differs =
            self.flaw == Flaw::Handler && id == Id::from(2) && self.draw((**state, message, "differs"), 4) == 0;
        let input = (**state, message, role, differs);
        *state.to_mut() = role + self.draw(input, 5);
        if message == 0 && self.draw((input, "answers"), 3) == 0 {
            out.send(from, 1);
        }
    }
}

/// The least state of the other role.
const OTHER_ROLE: u8 = 100;
