//! Compact lists of a value for each state or step of the graph.

/// Values that are stored up to the last one that is not zero. Most models need only some columns.
#[derive(Clone, Default)]
pub(super) struct Column<T>(Vec<T>);

impl<T: Copy + Default + PartialEq> Column<T> {
    /// Sets a value whose index exceeds all earlier ones.
    #[inline]
    pub(super) fn append(&mut self, index: usize, value: T) {
        if value != T::default() {
            self.store(index, value);
        }
    }

    #[inline(never)]
    fn store(&mut self, index: usize, value: T) {
        self.0.resize(index, T::default());
        self.0.push(value);
    }

    pub(super) fn get(&self, index: usize) -> T {
        if index < self.0.len() { self.0[index] } else { T::default() }
    }

    /// Returns whether all values are zero.
    pub(super) fn is_zero(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn bytes(&self) -> usize {
        self.0.capacity() * size_of::<T>()
    }
}

/// Numbers of 64 bits that take the size of `Small` each, as long as all of them fit into it.
#[derive(Clone, Default)]
pub(super) struct Numbers<Small> {
    /// The numbers before the first that does not fit.
    small: Vec<Small>,
    /// All later numbers.
    large: Vec<u64>,
}

impl<Small: Copy + Into<u64> + TryFrom<u64>> Numbers<Small> {
    pub(super) fn push(&mut self, number: u64) {
        match Small::try_from(number) {
            Ok(small) if self.large.is_empty() => {
                reserve(&mut self.small, 1, RESERVED_BYTES);
                self.small.push(small);
            }
            _ => self.large.push(number),
        }
    }

    pub(super) fn get(&self, index: usize) -> u64 {
        let small = self.small.as_slice();
        if index < small.len() { small[index].into() } else { self.large[index - small.len()] }
    }

    pub(super) fn len(&self) -> usize {
        self.small.len() + self.large.len()
    }

    pub(super) fn truncate(&mut self, len: usize) {
        self.large.truncate(len.saturating_sub(self.small.len()));
        self.small.truncate(len);
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.small.as_slice()) + size_of_val(self.large.as_slice())
    }
}

/// Makes room for `more` values. A list that is no longer short grows to `reserved_bytes` at once.
///
/// Unused capacity takes little memory, whereas outgrown buffers stay with the allocator for a while. mimalloc also
/// takes a huge page for each class of sizes between 84 and 512 KiB.
pub(super) fn reserve<T>(list: &mut Vec<T>, more: usize, reserved_bytes: usize) {
    const SHORT_BYTES: usize = 64 << 10;

    if list.len() + more > list.capacity() {
        let mut capacity = (list.len() + more).next_power_of_two();
        if capacity * size_of::<T>() > SHORT_BYTES {
            capacity = capacity.max(reserved_bytes / size_of::<T>());
        }
        list.reserve_exact(capacity - list.len());
    }
}

/// Bytes that are reserved for a list with a value for each state.
pub(super) const RESERVED_BYTES: usize = 1 << 20;

#[cfg(test)]
mod tests {
    use super::Numbers;

    #[test]
    fn numbers_keep_their_order_after_one_that_does_not_fit() {
        let pushed = [0, 255, 256, 1, u64::MAX];
        let mut numbers = Numbers::<u8>::default();
        for number in pushed {
            numbers.push(number);
        }

        let stored: Vec<_> = (0..numbers.len()).map(|index| numbers.get(index)).collect();
        assert_eq!(stored, pushed);

        for len in [3, 1] {
            numbers.truncate(len);
            assert_eq!((numbers.len(), numbers.get(len - 1)), (len, pushed[len - 1]));
        }
    }
}
