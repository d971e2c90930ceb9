//! The picture of a state: the holders of the lock, with their modes and sequencers.

use super::{MutualExclusion, State, compatible_modes, shared_generation};
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &MutualExclusion, s: &State) -> Picture {
    let mut picture = Picture::default();
    let holders = listed("Client", &mut m.holders(s));
    let is_sound = compatible_modes(m, s) && shared_generation(m, s);
    if !compatible_modes(m, s) {
        picture.note(&format_args!("{holders} hold the lock at once, in conflicting modes."));
    } else if !is_sound {
        picture.note(&format_args!("{holders} share the lock, but have different sequencers."));
    }

    for client in 0..m.clients {
        let process = picture.process(client);
        let Some(sequencer) = s.sequencer.get(client) else {
            process.role(&"idle");
            continue;
        };

        let role = if s.exclusive.contains(client) { "exclusive holder" } else { "shared holder" };
        process.role(&role).highlight_if(!is_sound);
        if m.has_sequencers() {
            process.value("sequencer", &sequencer);
        }
    }

    if m.has_sequencers() {
        picture.value("last exclusive holder", &numbered("sequencer", s.last_exclusive));
        picture.value("last shared holder", &numbered("sequencer", s.last_shared));
    }
    picture
}
