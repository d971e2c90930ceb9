//! Comparison and serialisation by contents, for the parts of the store whose form in memory differs between replicas.
//!
//! Each replica purges deleted keys at its own pace, and a replica that has read a snapshot lacks the previous keys of
//! events. Replicas that have applied the same commands must still be equal, and encode the same bytes.

use serde::ser::{SerializeMap, SerializeSeq};
use serde::{Serialize, Serializer};

/// A sequence of this length, whose items come from a function.
pub(super) struct Seq<F>(pub(super) usize, pub(super) F);

/// A map of this length, whose entries come from a function.
pub(super) struct Map<F>(pub(super) usize, pub(super) F);

impl<F: Fn() -> I, I: Iterator<Item: Serialize>> Serialize for Seq<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut items = serializer.serialize_seq(Some(self.0))?;
        self.1().try_for_each(|item| items.serialize_element(&item))?;
        items.end()
    }
}

impl<F: Fn() -> I, I: Iterator<Item = (K, V)>, K: Serialize, V: Serialize> Serialize for Map<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut entries = serializer.serialize_map(Some(self.0))?;
        self.1().try_for_each(|(key, value)| entries.serialize_entry(&key, &value))?;
        entries.end()
    }
}

/// Implements `Eq`, `Ord`, `Hash` and `Debug` for a type by a function that returns an iterator and one more value.
macro_rules! compare_by {
    ($type:ident, |$this:pat_param| $contents:expr) => {
        impl $type {
            fn contents(
                &self,
            ) -> (
                impl Iterator<Item: Ord + std::hash::Hash + std::fmt::Debug>,
                impl Ord + std::hash::Hash + std::fmt::Debug,
            ) {
                let $this = self;
                $contents
            }
        }

        impl Ord for $type {
            fn cmp(&self, other: &Self) -> std::cmp::Ordering {
                let (this, other) = (self.contents(), other.contents());
                this.0.cmp(other.0).then(this.1.cmp(&other.1))
            }
        }

        impl PartialOrd for $type {
            fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
                Some(self.cmp(other))
            }
        }

        impl PartialEq for $type {
            fn eq(&self, other: &Self) -> bool {
                self.cmp(other).is_eq()
            }
        }

        impl Eq for $type {}

        impl std::hash::Hash for $type {
            fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
                let (items, rest) = self.contents();
                (items.map(|item| item.hash(state)).count(), rest).hash(state);
            }
        }

        impl std::fmt::Debug for $type {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                let (items, rest) = self.contents();
                f.debug_tuple(stringify!($type)).field(&items.collect::<Vec<_>>()).field(&rest).finish()
            }
        }
    };
}

pub(super) use compare_by;
