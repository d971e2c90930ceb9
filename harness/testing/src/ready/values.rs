//! The values that the models store, and their bytes.
//!
//! The bytes of a value depend only on its action, and not on earlier steps. So a run keeps its meaning when it is
//! shrunk, or when a failed call leaves the model's state in doubt.

use std::fmt::{self, Debug, Formatter};
use std::ops::{Bound, Range, RangeBounds};

/// The sizes in bytes that the code accepts.
#[derive(Clone, Copy)]
pub(super) struct Sizes {
    min: usize,
    max: usize,
}

impl Sizes {
    pub(super) const ANY: Self = Self { min: 0, max: usize::MAX };

    #[track_caller]
    pub(super) fn new(range: &impl RangeBounds<usize>) -> Self {
        let min = match range.start_bound() {
            Bound::Included(&min) => min,
            Bound::Excluded(&below) => below.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let max = match range.end_bound() {
            Bound::Included(&max) => max,
            Bound::Excluded(&above) => above.saturating_sub(1),
            Bound::Unbounded => usize::MAX,
        };
        assert!(range.contains(&min), "the range of sizes is empty");
        Self { min, max }
    }

    /// Returns the accepted size that is nearest to this one.
    pub(super) fn nearest(self, size: usize) -> usize {
        size.clamp(self.min, self.max)
    }
}

/// A value, without its bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Value {
    size: usize,
    /// Tells the values of one size apart. It counts from 1, or is [`SHARED_VERSION`].
    version: u8,
    /// Whether it starts and ends with zeros, as unwritten parts of a file do. Other values have no zero at all.
    has_zeros: bool,
}

impl Value {
    /// Returns whether it has the same bytes under each key.
    pub(super) fn is_shared(self) -> bool {
        self.version == SHARED_VERSION
    }

    /// Returns the positions of the bytes that are not zero.
    fn noisy_part(self) -> Range<usize> {
        if self.has_zeros { self.size / 4..self.size / 2 } else { 0..self.size }
    }
}

impl Debug for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let zeros = if self.has_zeros { " with zeros" } else { "" };
        match self.size {
            0 => f.write_str("0 bytes"),
            1 if self.is_shared() => f.write_str("1 shared byte"),
            size if self.is_shared() => write!(f, "{size} shared bytes"),
            1 => write!(f, "1 byte #{}{zeros}", self.version),
            size => write!(f, "{size} bytes #{}{zeros}", self.version),
        }
    }
}

/// The values of a test. No two have the same bytes under one key.
pub(super) struct Values {
    pub(super) all: Vec<Value>,
    /// Bytes without a zero. Each value is another slice of them.
    noise: Vec<u8>,
    /// The first byte of each shared value. No other value starts with it under any key.
    start_of_shared: u8,
}

impl Values {
    /// Returns the values that the code accepts, with this many versions of each that is not large.
    pub(super) fn new(sizes: Sizes, versions: usize) -> Self {
        let small = SMALL.iter().cycle().take(versions * SMALL.len());
        let mut all: Vec<Value> = Vec::new();
        for &(size, has_zeros) in small.chain(LARGE) {
            let size = sizes.nearest(size);
            let earlier: Vec<_> = all.iter().filter(|other| other.size == size).collect();
            let value = Value { size, version: earlier.len() as u8 + 1, has_zeros };
            let is_blank = |value: &Value| value.noisy_part().is_empty();
            if !(is_blank(&value) && earlier.into_iter().any(is_blank)) {
                all.push(value);
            }
        }

        let largest = all.iter().map(|value| value.size).max().unwrap_or(0);
        let mut random = 1_u64;
        let noise = (0..largest + OFFSETS).map(|_| {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            ((random >> 56) as u8).max(1)
        });
        Self { all, noise: noise.collect(), start_of_shared: 0 }
    }

    /// Adds values that have the same bytes under all these keys, as code that stores equal data only once needs.
    pub(super) fn add_shared(&mut self, sizes: Sizes, keys: &[Vec<u8>]) {
        let is_taken = |byte| keys.iter().any(|key| self.all.iter().any(|&value| start(hash(key), value) == byte));
        self.start_of_shared = (1..=u8::MAX).find(|&byte| !is_taken(byte)).expect("there are few keys and versions");

        for size in SHARED.map(|size| sizes.nearest(size)) {
            let value = Value { size, version: SHARED_VERSION, has_zeros: false };
            if size > 0 && !self.all.contains(&value) {
                self.all.push(value);
            }
        }
    }

    /// Returns the bytes of a value. They differ between keys unless it is shared, and a log has the empty key.
    pub(super) fn bytes(&self, key: &[u8], value: Value) -> Vec<u8> {
        let of_key = if value.is_shared() { 0 } else { hash(key) };
        let offset = (257 * of_key + 4_099 * usize::from(value.version) + 13 * (value.size % OFFSETS)) % OFFSETS;
        let part = value.noisy_part();

        let mut bytes = vec![0; value.size];
        if !part.is_empty() {
            bytes[part.clone()].copy_from_slice(&self.noise[offset..offset + part.len()]);
            // Even values of one byte must differ.
            bytes[part.start] = if value.is_shared() { self.start_of_shared } else { start(of_key, value) };
        }
        bytes
    }

    /// Identifies the bytes that the code has returned for a key.
    pub(super) fn identify(&self, key: &[u8], bytes: &[u8]) -> Found {
        let mut of_size = self.all.iter().filter(|value| value.size == bytes.len());
        if let Some(&value) = of_size.find(|&&value| self.bytes(key, value) == bytes) {
            return Found::Value(value);
        }

        let common = |value| self.bytes(key, value).iter().zip(bytes).take_while(|(one, other)| one == other).count();
        let nearest = self.all.iter().map(|&value| (common(value), value.size == bytes.len(), value));
        let (common, _, nearest) = nearest.max_by_key(|&(common, same_size, _)| (common, same_size)).expect("a value");
        Found::Damaged { size: bytes.len(), nearest, common }
    }
}

fn hash(key: &[u8]) -> usize {
    key.iter().fold(key.len(), |hash, &byte| (31 * hash + usize::from(byte)) % OFFSETS)
}

/// Returns the first byte that is not zero of a value that is not shared.
fn start(hash_of_key: usize, value: Value) -> u8 {
    ((hash_of_key + usize::from(value.version)) % 255) as u8 + 1
}

/// The bytes that the code has returned.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Found {
    Value(Value),
    /// The bytes are no value of this key. Their first `common` ones are those of `nearest`.
    Damaged {
        size: usize,
        nearest: Value,
        common: usize,
    },
}

impl Debug for Found {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Value(value) => value.fmt(f),
            Self::Damaged { size, common: 0, .. } => write!(f, "{size} wrong bytes"),
            Self::Damaged { size, nearest, common } => {
                write!(f, "{size} wrong bytes, which match {nearest:?} only before byte {common}")
            }
        }
    }
}

/// The size of each value, and whether it has zeros. Equal sizes let the code overwrite a value in place. The larger
/// ones cross a sector, nearly fill a page, and overflow it with any header.
const SMALL: &[(usize, bool)] = &[
    (10, false),
    (10, false),
    (10, true),
    (0, false),
    (1, false),
    (200, false),
    (200, false),
    (1_000, true),
    (4_000, false),
    (4_096, false),
];
/// These overflow a length of 16 bits, fill segments and buffers, and make files grow.
const LARGE: &[(usize, bool)] = &[(70_000, false), (600_000, false)];
/// The sizes of the shared values. Code may store only its small values once, or only its large ones.
const SHARED: [usize; 3] = [10, 4_096, 70_000];
const SHARED_VERSION: u8 = 0;
/// Number of places in the noise at which a value can start.
const OFFSETS: usize = 65_521;
