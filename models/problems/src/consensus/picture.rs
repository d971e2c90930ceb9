//! The picture of a state: the proposed values, and those that are chosen.

use super::{Consensus, State, agreement};
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &Consensus, s: &State) -> Picture {
    let mut picture = Picture::default();
    let disagree = !agreement(m, s);
    if disagree {
        picture.note(&format_args!("More than one value is chosen: {}.", listed("value", &mut s.chosen.iter())));
    }

    let row = picture.row(&"proposed");
    for value in 0..m.values {
        let cell = row.cell(&format_args!("value {value}"));
        if s.chosen.contains(value) {
            cell.colour(&value).mark(&"chosen").highlight_if(disagree);
        }
    }
    picture
}
