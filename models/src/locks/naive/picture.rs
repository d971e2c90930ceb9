//! The picture of a state: the clients, and the key at the server and at its replica.

use super::{Client, NaiveLock, State, grant_is_never_lost, holder_crashed};
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &NaiveLock, s: &State) -> Picture {
    let mut picture = Picture::default();
    let has_conflict = m.count_in_phase(s, Client::Holding) > 1;
    if has_conflict {
        let holders = listed("Client", &mut (0..m.clients).filter(|&c| s.client.get(c) == Client::Holding));
        picture.note(&format_args!("{holders} hold the lock at once."));
    }

    let owner = s.key.map(usize::from);
    for c in 0..m.clients {
        let phase = s.client.get(c);
        if phase == Client::Crashed {
            picture.process(c).down(true);
        } else {
            picture.process(c).role(&phase.name()).highlight_if(has_conflict && phase == Client::Holding);
        }

        if phase == Client::Holding && owner != Some(c) {
            picture.note(&format_args!("Client {c} believes that it holds the lock, but the server lacks its key."));
            picture.process(c).highlight_if(true);
        }
        if let Some(owner) = owner
            && phase == Client::Waiting
            && owner != c
        {
            picture.arrow(c, owner, &"waits for").highlight_if(!grant_is_never_lost(m, s));
        }
    }

    for (process, key) in [(m.clients, s.key), (m.clients + 1, s.replica)] {
        let role = if key.is_some() { "locked" } else { "free" };
        picture.process(process).role(&role).value("held by", &numbered("client", key));
    }

    if let Some(owner) = owner
        && !grant_is_never_lost(m, s)
    {
        let status = if holder_crashed(s) { "has crashed" } else { "does not hold the lock" };
        picture.note(&format_args!("Client {owner} {status}, but its key is still at the server and never expires."));
        picture.process(owner).highlight_if(true);
        picture.process(m.clients).highlight_if(true);
    }
    picture
}
