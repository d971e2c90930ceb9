//! Nodes and messages that many states share.

use foldhash::quality::FixedState;
use proofmark_check::intern;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;
use std::sync::{Arc, OnceLock, Weak};

/// A value that many states share. Its hash and its renamings are computed once, when they are needed.
pub(super) struct Shared<T>(Arc<Inner<T>>);

/// Threads change the reference count all the time, so the rest begins in another cache line.
#[repr(align(64))]
struct Inner<T> {
    digest: OnceLock<Digest>,
    renamed: OnceLock<Box<[Renamed<T>]>>,
    value: T,
}

/// Two hashes, so that a search by 128 bits gets as many.
pub(super) type Digest = [u64; 2];

/// A value under other names. Renamings refer to each other, so only the pool owns them.
pub(super) struct Renamed<T> {
    pub(super) digest: Digest,
    value: Weak<Inner<T>>,
}

/// One copy of each value.
pub(super) struct Pool<T>(intern::Pool<Shared<T>>);

impl<T: Eq + Hash + fmt::Debug> Pool<T> {
    pub(super) fn new() -> Self {
        Self(intern::Pool::default())
    }

    /// Returns the pool's copy of a value.
    pub(super) fn share(&self, value: Shared<T>) -> Shared<T> {
        self.0.get(self.0.intern(value)).clone()
    }

    /// Returns a value after every renaming, which `renamings` yields the first time.
    pub(super) fn renamed<'a>(&self, value: &'a Shared<T>, renamings: impl Iterator<Item = T>) -> &'a [Renamed<T>] {
        value.0.renamed.get_or_init(|| {
            let shared = renamings.map(|renamed| self.share(Shared::new(renamed)));
            shared.map(|shared| Renamed { digest: shared.digest(), value: Arc::downgrade(&shared.0) }).collect()
        })
    }
}

impl<T> Renamed<T> {
    pub(super) fn get(&self) -> Shared<T> {
        Shared(self.value.upgrade().expect("a state is renamed by its own cluster"))
    }
}

impl<T: Hash> Shared<T> {
    pub(super) fn new(value: T) -> Self {
        Self(Arc::new(Inner { digest: OnceLock::new(), renamed: OnceLock::new(), value }))
    }

    pub(super) fn digest(&self) -> Digest {
        *self.0.digest.get_or_init(|| [0, 1].map(|seed| FixedState::with_seed(seed).hash_one(&**self)))
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: Eq + Hash> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.digest() == other.digest() && **self == **other
    }
}

impl<T: Eq + Hash> Eq for Shared<T> {}

impl<T: Ord + Hash> Ord for Shared<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        (**self).cmp(other)
    }
}

impl<T: Ord + Hash> PartialOrd for Shared<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T: Hash> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let [low, high] = self.digest();
        (low, high).hash(state);
    }
}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}
