//! A hash of a value's `Debug` text that ignores the order within sets and maps.
//!
//! A search may compute it for each state. No stored file contains it.

use crate::display::debug_tokens::{SingleQuotes, brackets_and_commas};
use foldhash::quality::FixedState;
use std::fmt::{Debug, Write as _};
use std::hash::BuildHasher;

/// A pair of brackets that is open.
#[derive(Default)]
struct Group {
    /// Whether they are braces. The fields of a struct have names, so their order can be ignored like that of a set.
    is_unordered: bool,
    /// The sum of the hashes of the finished members.
    members: u64,
    /// The hash of the current member so far.
    current: u64,
}

/// Returns a hash of the text that `{:?}` writes. It is the same on every run, and in any order of a `HashSet`.
pub(crate) fn digest(value: &(impl Debug + ?Sized)) -> u64 {
    // `format!` would start with no room, and move the text each time that it doubles.
    let mut text = String::with_capacity(USUAL_TEXT_BYTES);
    write!(text, "{value:?}").expect("a `Debug` implementation returned an error");
    of_text(&text)
}

fn of_text(text: &str) -> u64 {
    // Two apostrophes must not join the members of a set, whose order would then count.
    let marks = brackets_and_commas(text, SingleQuotes::Character);
    let text = text.as_bytes();
    let (mut outer, mut group) = (Vec::new(), Group::default());
    // The text before this offset has been hashed.
    let mut start = 0;
    for (at, mark) in marks {
        let mut end = at + 1;
        match mark {
            b'{' | b'[' | b'(' => {
                group.add(&text[start..end]);
                outer.push(std::mem::replace(&mut group, Group { is_unordered: mark == b'{', ..Group::default() }));
            }
            b',' if group.is_unordered => {
                group.end_member(&text[start..at]);
                // The first member of a set has no space before it, and the others have.
                end += usize::from(text.get(end) == Some(&b' '));
            }
            b'}' | b']' | b')' => {
                let Some(parent) = outer.pop() else { continue };
                group.end_member(&text[start..at]);
                let members = std::mem::replace(&mut group, parent).members;
                group.add(&members.to_le_bytes());
            }
            _ => continue,
        }
        start = end;
    }
    group.end_member(&text[start..]);
    // A hand-written text may leave brackets open.
    outer.iter().fold(group.members, |all, open| HASH.hash_one((all, open.members, open.current)))
}

impl Group {
    fn add(&mut self, bytes: &[u8]) {
        self.current = HASH.hash_one((self.current, bytes));
    }

    fn end_member(&mut self, rest: &[u8]) {
        self.add(rest);
        self.members = self.members.wrapping_add(std::mem::take(&mut self.current));
    }
}

const USUAL_TEXT_BYTES: usize = 512;
const HASH: FixedState = FixedState::with_seed(0x1319_8a2e_0370_7344);

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::{HashMap, HashSet};

    type Nested = Vec<(HashMap<String, HashSet<char>>, Option<Vec<u8>>)>;

    /// Few values, so that equal ones occur, made of the characters that the digest treats specially.
    fn nested() -> impl Strategy<Value = Nested> {
        let characters = prop::sample::select(vec!['{', '}', ',', '\'', '"', '\\', ' ', ']', 'é', '\u{7f}']);
        let set = prop::collection::hash_set(characters, 0..4);
        let map = prop::collection::hash_map(r#"[{},'"\\ (]{0,2}"#, set, 0..4);
        prop::collection::vec((map, prop::option::of(prop::collection::vec(0..2_u8, 0..3))), 0..3)
    }

    /// Returns an equal value whose sets and maps have other orders.
    fn shuffled(value: &Nested) -> Nested {
        let map = |map: &HashMap<String, HashSet<char>>| {
            map.iter().map(|(key, set)| (key.clone(), set.iter().copied().collect())).collect()
        };
        value.iter().map(|(entries, list)| (map(entries), list.clone())).collect()
    }

    proptest! {
        #[test]
        fn values_have_one_digest_exactly_if_they_are_equal(values in prop::collection::vec(nested(), 1..30)) {
            for one in &values {
                let again = digest(&shuffled(one));
                for other in &values {
                    prop_assert_eq!(again == digest(other), one == other, "{:?} and {:?}", one, other);
                }
            }
        }

        #[test]
        fn a_hand_written_text_counts_to_its_end(text in r#"[\[\]{}(),'"\\ a]{0,12}"#) {
            prop_assert_ne!(of_text(&format!("{text}x")), of_text(&format!("{text}y")));
        }
    }

    #[test]
    fn apostrophes_do_not_hide_the_members_of_a_set() {
        assert_eq!(of_text("{Ann's, Bob's}"), of_text("{Bob's, Ann's}"));
    }

    #[test]
    fn the_place_of_a_member_counts_outside_sets() {
        let (full, empty) = (HashSet::from([7]), HashSet::new());
        assert_ne!(digest(&[&full, &empty]), digest(&[&empty, &full]));
        assert_ne!(digest(&HashMap::from([(1, 2), (3, 4)])), digest(&HashMap::from([(1, 4), (3, 2)])));
    }
}
