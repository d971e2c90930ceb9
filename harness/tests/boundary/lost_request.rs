//! A request may be lost, and is never sent again. An unrelated clock ticks, and the boundary limits it.

use stateright::{Model, Property};

pub(super) struct LostRequest {
    /// Whether the request can be lost.
    pub(super) is_lossy: bool,
    /// Number of ticks that the answer takes.
    pub(super) delay: u32,
    /// The time from which the model panics.
    pub(super) breaks_at: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Request {
    InFlight,
    /// The answer arrives at this time.
    Accepted(u32),
    Lost,
    Answered,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Lose,
    Accept,
    Tick,
}

impl Model for LostRequest {
    type State = (Request, u32);
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(Request::InFlight, 0)]
    }

    fn actions(&self, &(request, _): &Self::State, actions: &mut Vec<Action>) {
        if request == Request::InFlight {
            actions.extend(self.is_lossy.then_some(Action::Lose));
            actions.push(Action::Accept);
        }
        actions.push(Action::Tick);
    }

    fn next_state(&self, &(request, clock): &Self::State, action: Action) -> Option<Self::State> {
        assert!(clock < self.breaks_at, "the clock overflows");
        let (request, clock) = match action {
            Action::Lose => (Request::Lost, clock),
            Action::Accept => (Request::Accepted(clock + self.delay), clock),
            Action::Tick => (request, clock + 1),
        };
        Some((if request == Request::Accepted(clock) { Request::Answered } else { request }, clock))
    }

    fn within_boundary(&self, &(_, clock): &Self::State) -> bool {
        clock <= 3
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually("the request is answered", |_, (request, _)| *request == Request::Answered)]
    }
}
