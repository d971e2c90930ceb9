//! The bytes of a file, in pages that the copies of a disk share until one of them writes.

use super::disk::SharedMap;
use crate::util::hash;
use proofmark_scenario::disk::PAGE;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// A sparse file. No page has bytes beyond the length.
#[derive(Clone, Default)]
pub(super) struct Contents {
    length: u64,
    /// The groups by their index. Each keeps its hash, so the fingerprint of a large file takes few steps.
    groups: SharedMap<u64, Arc<Group>>,
}

/// Up to [`GROUP_PAGES`] adjacent pages.
#[derive(Clone, Default)]
struct Group {
    /// The pages by their index in the file. A missing one is a hole.
    pages: BTreeMap<u64, Arc<Page>>,
    hash: OnceLock<u64>,
}

#[derive(Clone, Default)]
struct Page {
    /// The first bytes. The others are zeros.
    bytes: Vec<u8>,
    /// Whether `fallocate` has reserved its space, even beyond the length.
    is_reserved: bool,
    hash: OnceLock<u64>,
}

impl Contents {
    pub(super) fn len(&self) -> u64 {
        self.length
    }

    /// Fills a buffer up to the end of the file, and returns the number of bytes.
    pub(super) fn read(&self, offset: u64, buffer: &mut [u8]) -> usize {
        let count = self.length.saturating_sub(offset).min(buffer.len() as u64);
        buffer[..count as usize].fill(0);
        for (index, page) in self.pages(offset..offset + count) {
            let start = offset.max(index * PAGE);
            let stored = page.bytes.get((start % PAGE) as usize..).unwrap_or_default();
            let target = &mut buffer[(start - offset) as usize..];
            let common = stored.len().min(target.len());
            target[..common].copy_from_slice(&stored[..common]);
        }
        count as usize
    }

    /// Returns the bytes of a range, without a hole at its end.
    pub(super) fn stored(&self, range: Range<u64>) -> Vec<u8> {
        let last = self.pages(range.clone()).filter(|(_, page)| !page.bytes.is_empty()).last();
        let end = last.map_or(0, |(index, page)| index * PAGE + page.bytes.len() as u64);
        let mut bytes = vec![0; end.min(range.end).saturating_sub(range.start) as usize];
        self.read(range.start, &mut bytes);
        bytes
    }

    pub(super) fn write(&mut self, mut offset: u64, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let start = (offset % PAGE) as usize;
            let (part, rest) = bytes.split_at(bytes.len().min(PAGE as usize - start));
            let stored = &mut self.page_mut(offset / PAGE).bytes;
            if stored.len() < start {
                stored.resize(start, 0);
            }
            let (replacing, appended) = part.split_at(part.len().min(stored.len() - start));
            stored[start..][..replacing.len()].copy_from_slice(replacing);
            stored.extend_from_slice(appended);

            bytes = rest;
            offset += part.len() as u64;
            self.length = self.length.max(offset);
        }
    }

    pub(super) fn resize(&mut self, length: u64) {
        if length < self.length {
            let last = length / PAGE;
            let beyond: Vec<_> = self.groups.range(last / GROUP_PAGES + 1..).map(|(&index, _)| index).collect();
            for index in beyond {
                self.groups.remove_cow(&index);
            }
            let pages = &mut self.group_mut(last).pages;
            pages.retain(|&index, _| index * PAGE < length);
            if pages.contains_key(&last) {
                self.page_mut(last).bytes.truncate((length % PAGE) as usize);
            }
        }
        self.length = length;
    }

    /// Reserves the space of a range, and keeps the length.
    pub(super) fn reserve(&mut self, range: Range<u64>) {
        for index in range.start / PAGE..range.end.div_ceil(PAGE) {
            self.page_mut(index).is_reserved = true;
        }
    }

    /// Returns the parts of a range that have no space yet, in ascending order.
    pub(super) fn holes(&self, range: Range<u64>) -> Vec<Range<u64>> {
        let mut holes = Vec::new();
        let mut start = range.start;
        for (index, page) in self.pages(range.clone()) {
            holes.push(start..index * PAGE);
            let end = (index + 1) * PAGE;
            start = start.max(if page.is_reserved { end } else { end.min(self.length) });
        }
        holes.push(start..range.end);
        holes.retain(|hole| !hole.is_empty());
        holes
    }

    /// Returns the space that the file takes from an offset on.
    pub(super) fn space_from(&self, offset: u64) -> u64 {
        let holes: u64 = self.holes(offset..u64::MAX).iter().map(|hole| hole.end - hole.start).sum();
        u64::MAX - offset - holes
    }

    /// Returns a hash of the length and the bytes. A hole equals written zeros.
    pub(super) fn fingerprint(&self) -> u64 {
        hash((self.length, self.groups.into_iter().fold(0, |all, (_, group)| all ^ group.fingerprint())))
    }

    /// Returns the pages that a range touches, with their indices.
    fn pages(&self, range: Range<u64>) -> impl Iterator<Item = (u64, &Page)> {
        let first = range.start / PAGE;
        let end = range.end.div_ceil(PAGE);
        let groups = self.groups.range(first / GROUP_PAGES..=end / GROUP_PAGES);
        groups.flat_map(move |(_, group)| group.pages.range(first..end)).map(|(&index, page)| (index, &**page))
    }

    fn group_mut(&mut self, page: u64) -> &mut Group {
        let group = Arc::make_mut(self.groups.get_or_default_cow(page / GROUP_PAGES));
        group.hash.take();
        group
    }

    fn page_mut(&mut self, index: u64) -> &mut Page {
        let page = Arc::make_mut(self.group_mut(index).pages.entry(index).or_default());
        page.hash.take();
        page
    }
}

impl Group {
    fn fingerprint(&self) -> u64 {
        *self.hash.get_or_init(|| self.pages.iter().fold(0, |all, (&index, page)| all ^ page.fingerprint(index)))
    }
}

impl Page {
    /// Returns 0 for a page of zeros. A page never changes its index, so the cached hash may include that.
    fn fingerprint(&self, index: u64) -> u64 {
        *self.hash.get_or_init(|| {
            let bytes = self.without_last_zeros();
            if bytes.is_empty() { 0 } else { hash((index, bytes)) }
        })
    }

    /// Returns its bytes up to the last one that is not zero. Comparing slices is fast in an unoptimised build too.
    fn without_last_zeros(&self) -> &[u8] {
        static ZEROS: [u8; PAGE as usize] = [0; _];
        let mut bytes = self.bytes.as_slice();
        for power in (0..=PAGE.ilog2()).rev() {
            bytes = bytes.strip_suffix(&ZEROS[..1 << power]).unwrap_or(bytes);
        }
        bytes
    }
}

const GROUP_PAGES: u64 = 64;

#[cfg(test)]
mod tests {
    use super::{Contents, GROUP_PAGES, PAGE};
    use proofmark_scenario::Rng;

    #[test]
    fn contents_agree_with_a_vector_and_leave_their_copies_alone() {
        let mut rng = Rng::of(0, &[]);
        let mut contents = Contents::default();
        let mut expected = Vec::new();
        for _ in 0..100 {
            let copy = contents.clone();
            let before = expected.clone();
            let page = *rng.pick(&[0, 1, GROUP_PAGES - 1, GROUP_PAGES]).unwrap();
            let offset = page * PAGE + *rng.pick(&[0, 1, PAGE - 1]).unwrap();
            let end = offset + *rng.pick(&[1, 2, PAGE, 2 * PAGE + 1]).unwrap();
            match rng.below(4) {
                0 => {
                    contents.resize(offset);
                    expected.resize(offset as usize, 0);
                }
                1 => contents.reserve(offset..end),
                _ => {
                    expected.resize(expected.len().max(end as usize), 0);
                    let written = &mut expected[offset as usize..end as usize];
                    written.fill(rng.below(3) as u8);
                    contents.write(offset, written);
                    assert_eq!(contents.holes(offset..end), []);
                }
            }

            for (contents, expected) in [(&contents, &expected), (&copy, &before)] {
                let mut buffer = vec![9; expected.len() + 1];
                let count = contents.read(1, &mut buffer);
                assert!(buffer[..count] == *expected.get(1..).unwrap_or_default());
            }
            let mut dense = Contents::default();
            dense.write(0, &expected);
            assert_eq!(contents.fingerprint(), dense.fingerprint());
            assert_eq!(contents.fingerprint() == copy.fingerprint(), expected == before);
        }
    }
}
