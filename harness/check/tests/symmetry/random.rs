//! Random systems of three actors. Their states name no actor, so Stateright's representative leaves ties unsorted.

use crate::models::script::{Input, Local, Message, Script, State, Wrapped, always, scripts};
use stateright::actor::{Id, Out};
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
    pub(super) fn model(self) -> Wrapped {
        let model = scripts(3, move |id, input, local, out| self.handle(id, input, local, out));
        Wrapped::new(always(model, "safe", move |state| self.is_safe(state))).symmetric()
    }

    fn handle(self, id: Id, input: Input, local: &mut Cow<Local>, out: &mut Out<Script>) {
        let role = if self.flaw == Flaw::Roles && id == Id::from(0) { OTHER_ROLE } else { 0 };
        let Input::Message(from, Message(message)) = input else {
            (0..3).map(Id::from).filter(|&other| other != id).for_each(|other| out.send(other, Message(0)));
            local.to_mut().number = role;
            return;
        };

        let differs =
            self.flaw == Flaw::Handler && id == Id::from(2) && self.draw((local.number, message, "differs"), 4) == 0;
        let input = (local.number, message, role, differs);
        local.to_mut().number = role + self.draw(input, 5);
        if message == 0 && self.draw((input, "answers"), 3) == 0 {
            out.send(from, Message(1));
        }
    }

    fn is_safe(self, state: &State) -> bool {
        let mut locals: Vec<_> = state.actor_states.iter().map(|local| local.number % OTHER_ROLE).collect();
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

/// The least state of the other role.
const OTHER_ROLE: u8 = 100;
