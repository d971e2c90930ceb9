//! The entries that a log must have, to check what it returns.

use std::ops::{Bound, Range};

/// Indexes that a read asks for.
pub(crate) type Bounds = (Bound<u64>, Bound<u64>);

/// The indexes of the entries that were appended, and neither truncated nor purged. They count from 0, as in openraft.
#[derive(Default)]
pub(crate) struct LogRange(Range<u64>);

impl LogRange {
    /// Notes the last purged entry and the last entry that the log reports.
    pub(crate) fn found(&mut self, purged: Option<u64>, last: Option<u64>) {
        let [start, end] = [purged, last].map(|index| index.map_or(0, |index| index + 1));
        self.0 = start..end.max(start);
    }

    pub(crate) fn appended(&mut self, last: Option<u64>) {
        self.0.end = last.map_or(self.0.end, |last| last + 1);
    }

    pub(crate) fn truncated(&mut self, since: u64) {
        self.0.end = self.0.end.min(since).max(self.0.start);
    }

    pub(crate) fn purged(&mut self, last: u64) {
        self.0 = self.0.start.max(last + 1)..self.0.end.max(last + 1);
    }

    /// Returns what is wrong with the indexes that a read has returned. A limited read may stop after the first entry.
    /// Purged entries may still be returned, since a log may delete them in whole segments.
    pub(crate) fn mistake(&self, (start, end): Bounds, is_limited: bool, found: &[u64]) -> Option<String> {
        let start = match start {
            Bound::Included(index) => index,
            Bound::Excluded(index) => index.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let end = match end {
            Bound::Included(index) => index.saturating_add(1),
            Bound::Excluded(index) => index,
            Bound::Unbounded => u64::MAX,
        };
        let purged = found.iter().take_while(|index| (start..end.min(self.0.start)).contains(*index)).count();
        let wanted = start.max(self.0.start)..end.min(self.0.end);
        let length = if is_limited && !found.is_empty() { found.len() - purged } else { usize::MAX };
        let is_right = found[purged..].iter().copied().eq(wanted.take(length));
        (!is_right).then(|| {
            format!(
                "the log has the entries {:?}, but a read of {start}..{end} returns [{}] (openraft's indexes)",
                self.0,
                in_ranges(found)
            )
        })
    }
}

/// Returns indexes as text, with consecutive ones as a range.
fn in_ranges(indexes: &[u64]) -> String {
    let text = |run: &[u64]| match run {
        [first, .., last] => format!("{first}..{}", last + 1),
        _ => run[0].to_string(),
    };
    indexes.chunk_by(|one, next| one + 1 == *next).map(text).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_returns_the_stored_entries_of_its_range_in_order() {
        let mut log = LogRange::default();
        log.appended(Some(9));
        log.purged(2);
        log.truncated(7);
        let mistake = |range: Range<u64>, is_limited, found: &[u64]| {
            log.mistake((Bound::Included(range.start), Bound::Excluded(range.end)), is_limited, found)
        };
        for found in [&[3, 4, 5, 6][..], &[2, 3, 4, 5, 6]] {
            assert_eq!(mistake(1..9, false, found), None);
        }
        assert_eq!((mistake(4..9, true, &[4]), mistake(7..9, true, &[])), (None, None));
        for found in [&[][..], &[5], &[4, 6], &[3, 4], &[4, 5, 6, 7]] {
            assert!(mistake(4..9, true, found).is_some(), "{found:?}");
        }
        assert!(mistake(4..9, false, &[4, 5]).is_some());
        assert!(mistake(3..7, false, &[6, 3, 4, 5]).unwrap().contains("returns [6, 3..6]"));
    }
}
