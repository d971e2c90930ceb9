//! A watchdog is not told when the token moves. All actors run the same handlers, and the property names none of them.
//! But Stateright's `Representative` does not rename an `Id` in a timer, so it merges unlike states.

use crate::models::script::{Input, Local, Message, Scripts, always, scripts};
use stateright::actor::{Id, Timers, model_timeout};

const WATCHDOG: u8 = 0;
const HOLDER: u8 = 1;
const IDLE: u8 = 2;

/// The watchdog's timer names the actor that it watches. That of the holder names none, and passes the token on.
pub(super) fn model() -> Scripts {
    let model = scripts(3, |id, input, local, out| {
        let (number, peer) = match (input, usize::from(id)) {
            (Input::Start, 0) => (WATCHDOG, None),
            (Input::Start, 1) => (HOLDER, Some(Id::from(2))),
            (Input::Start, _) => (IDLE, Some(Id::from(1))),
            (Input::Message(from, _), _) => (HOLDER, Some(from)),
            (Input::Timeout(None), _) => {
                out.send(local.peer.unwrap(), Message(0));
                (IDLE, local.peer)
            }
            (Input::Timeout(watched), _) => return out.set_timer(watched, model_timeout()),
        };
        *local.to_mut() = Local { number, peer, ..Local::default() };
        match number {
            WATCHDOG => out.set_timer(Some(Id::from(1)), model_timeout()),
            HOLDER => out.set_timer(None, model_timeout()),
            _ => {}
        }
    });
    always(model, "the holder is watched", |state| {
        let mut timers = state.timers_set.iter().flat_map(Timers::iter);
        let holder = state.actor_states.iter().position(|local| local.number == HOLDER);
        holder.is_none_or(|holder| timers.any(|&timer| timer == Some(Id::from(holder))))
    })
}
