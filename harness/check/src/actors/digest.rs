//! Hashes of the parts of a state, which add up to the hash of the state.

use crate::collections::intern::Pool;
use crate::display::state_text;
use crate::identity::Texts;
use foldhash::quality::FixedState;
use proofmark_base::lock;
use std::collections::HashSet;
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::{Add, Sub};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock};

/// A hash of 128 bits. That of a state is the sum over its parts, so a step changes only a few terms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Digest(pub(super) u64, u64);

/// The processes that must agree on digests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// Only this one. Unequal parts with the same hash are told apart by their numbers.
    Process,
    /// All processes of a search, and those that continue its checkpoints. They number parts differently, so the
    /// `Debug` text of each part enters its digest.
    Search,
}

/// A pool that gives unequal values different digests.
pub(super) struct Digested<T> {
    pool: Pool<Entry<T>>,
    /// The kind of value, such as "message". It enters the digests.
    kind: &'static str,
    scope: Scope,
    /// All digests, if they depend on texts.
    taken: Mutex<HashSet<Digest, FixedState>>,
    /// The number of values that were equal to a known one.
    repeated: AtomicUsize,
    /// Whether two equal values had different texts, so that `==` omits a variable.
    is_equality_partial: AtomicBool,
}

struct Entry<T> {
    value: T,
    digest: OnceLock<Digest>,
}

impl Digest {
    /// Returns another digest of the same value, for each role that the value can have in a state.
    #[inline]
    pub(super) fn in_role(self, role: u64) -> Self {
        let role = role.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        Self(mix(self.0 ^ role), mix(self.1 ^ role))
    }

    fn of(value: &impl Hash) -> Self {
        let [low, high] = [1, 2].map(|seed| FixedState::with_seed(seed).hash_one(value));
        Self(mix(low), mix(high))
    }
}

impl Add for Digest {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self(self.0.wrapping_add(other.0), self.1.wrapping_add(other.1))
    }
}

impl Sub for Digest {
    type Output = Self;

    #[inline]
    fn sub(self, other: Self) -> Self {
        Self(self.0.wrapping_sub(other.0), self.1.wrapping_sub(other.1))
    }
}

impl<T: PartialEq + Hash + Debug> Digested<T> {
    pub(super) fn new(kind: &'static str, scope: Scope) -> Self {
        Self {
            pool: Pool::default(),
            kind,
            scope,
            taken: Mutex::default(),
            repeated: AtomicUsize::new(0),
            is_equality_partial: AtomicBool::new(false),
        }
    }

    /// Returns the number of a value, after adding it if it is new.
    pub(super) fn intern(&self, value: T) -> u32 {
        let (number, equal) = self.pool.find_or_add(Entry { value, digest: OnceLock::new() });
        assert!(
            !self.pool.is_overwhelmed(),
            "too many values of the kind `{}` have the same hash, and their Debug text cannot tell them apart: make \
             Hash cover the variables that == compares",
            self.kind
        );
        if let Some(equal) = equal {
            self.compare_texts(self.get(number), &equal.value);
        }
        number
    }

    /// Compares the texts of a sample of the equal values.
    fn compare_texts(&self, known: &T, equal: &T) {
        let count = self.repeated.fetch_add(1, Relaxed);
        let is_due = count < ALL_COMPARED || count.is_multiple_of(COMPARED_EVERY);
        if is_due && !self.is_equality_partial() && Texts::of(known, equal).differ {
            assert!(
                self.scope == Scope::Process,
                "{NEEDS_TEXT}, but these are equal and have different texts: {known:?} and {equal:?}"
            );
            self.is_equality_partial.store(true, Relaxed);
        }
    }

    pub(super) fn is_equality_partial(&self) -> bool {
        self.is_equality_partial.load(Relaxed)
    }

    #[inline]
    pub(super) fn get(&self, number: u32) -> &T {
        &self.pool.get(number).value
    }

    #[inline]
    pub(super) fn digest(&self, number: u32) -> Digest {
        *self.pool.get(number).digest.get_or_init(|| self.compute(number))
    }

    fn compute(&self, number: u32) -> Digest {
        let (value, identity @ (hash, _)) = (self.get(number), self.pool.identity(number));
        if self.scope == Scope::Process {
            return Digest::of(&(self.kind, identity));
        }
        let digest = Digest::of(&(self.kind, hash, state_text::digest(value)));
        let is_new = lock(&self.taken).insert(digest);
        assert!(is_new, "{NEEDS_TEXT}, but two unequal values have the same hash and this text: {value:?}");
        digest
    }
}

impl<T: PartialEq> PartialEq for Entry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Hash> Hash for Entry<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.value.hash(hasher);
    }
}

impl<T: Debug> Debug for Entry<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

/// The finaliser of `MurmurHash3`. Sums of digests would cancel if related values had related digests.
#[inline]
fn mix(mut word: u64) -> u64 {
    word = (word ^ word >> 33).wrapping_mul(0xff51_afd7_ed55_8ccd);
    word = (word ^ word >> 33).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    word ^ word >> 33
}

/// The texts of so many first pairs of equal values are compared, and then those of one pair in [`COMPARED_EVERY`].
const ALL_COMPARED: usize = 4096;
const COMPARED_EVERY: usize = 64;

const NEEDS_TEXT: &str = "with checkpoints or several processes, Debug must show exactly what == compares in the \
                          states, messages and history of an actor model";
