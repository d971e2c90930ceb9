//! A hash of a value's `Debug` text that ignores the order within sets and maps.

use foldhash::quality::FixedState;
use std::fmt::Debug;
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
    of_text(format!("{value:?}").as_bytes())
}

fn of_text(text: &[u8]) -> u64 {
    let (mut outer, mut group) = (Vec::new(), Group::default());
    let (mut start, mut at) = (0, 0);
    while let Some(&byte) = text.get(at) {
        let before = &text[start..at];
        at += 1;
        match byte {
            b'"' | b'\'' => {
                at += literal_length(byte, &text[at..]);
                continue;
            }
            b'{' | b'[' | b'(' => {
                group.add(&text[start..at]);
                outer.push(std::mem::replace(&mut group, Group { is_unordered: byte == b'{', ..Group::default() }));
            }
            b',' if group.is_unordered => {
                group.end_member(before);
                // The first member of a set has no space before it, and the others have.
                at += usize::from(text.get(at) == Some(&b' '));
            }
            b'}' | b']' | b')' => {
                let Some(parent) = outer.pop() else { continue };
                group.end_member(before);
                let members = std::mem::replace(&mut group, parent).members;
                group.add(&members.to_le_bytes());
            }
            _ => continue,
        }
        start = at;
    }
    group.end_member(&text[start..]);
    // A hand-written text may leave brackets open.
    outer.iter().fold(group.members, |all, open| HASH.hash_one((all, open.members, open.current)))
}

/// Returns the length of the rest of a string or a character, which may contain brackets; 0 for a lone quote.
fn literal_length(quote: u8, rest: &[u8]) -> usize {
    if quote == b'\'' {
        return match rest {
            [b'\\', _, b'\'', ..] => 3,
            [_, b'\'', ..] => 2,
            _ => 0,
        };
    }
    let mut at = 0;
    while let Some(&byte) = rest.get(at) {
        at += if byte == b'\\' { 2 } else { 1 };
        if byte == quote {
            return at;
        }
    }
    0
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
            prop_assert_ne!(of_text(format!("{text}x").as_bytes()), of_text(format!("{text}y").as_bytes()));
        }
    }

    #[test]
    fn the_place_of_a_member_counts_outside_sets() {
        let (full, empty) = (HashSet::from([7]), HashSet::new());
        assert_ne!(digest(&[&full, &empty]), digest(&[&empty, &full]));
        assert_ne!(digest(&HashMap::from([(1, 2), (3, 4)])), digest(&HashMap::from([(1, 4), (3, 2)])));
    }
}
