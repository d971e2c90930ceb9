//! The picture of a state: the phase of each participant.

use super::{Phase, State, TransactionCommit};
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &TransactionCommit, s: &State) -> Picture {
    let mut picture = Picture::default();
    for p in 0..m.participants {
        picture.process(p).role(&s.phases.get(p).name());
    }

    let members = |phase| (0..m.participants).filter(move |&p| s.phases.get(p) == phase);
    for (phase, fault) in [(Phase::Aborted, "but aborted at"), (Phase::Working, "without a yes from")] {
        if m.some(s, Phase::Committed) && m.some(s, phase) {
            let committed = listed("participant", &mut members(Phase::Committed));
            let others = listed("participant", &mut members(phase));
            picture.note(&format_args!("The transaction is committed at {committed}, {fault} {others}."));
            for p in members(Phase::Committed).chain(members(phase)) {
                picture.process(p).highlight_if(true);
            }
        }
    }
    picture
}
