//! The real files in memory that a process maps in place of its simulated ones.
//!
//! Each call that changes a file changes its mirror too. Stores go the other way: they are found by comparing the two,
//! and become writes of whole pages. That must happen before any other use of the file.

use super::Disk;
use proofmark_hooks::{create_memory_file, outside};
use proofmark_scenario::disk::{PAGE, Stamp};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;

/// A copy of a file, with the same length.
pub(super) struct Mirror {
    file: File,
    descriptor: i32,
    /// Whether a shared mapping has been writable.
    may_have_stores: bool,
}

/// Adjacent pages that have changed through a mapping.
pub(crate) struct Store {
    pub(crate) file: u64,
    pub(crate) range: Range<u64>,
    /// The stamp of the disk's last change before it.
    #[cfg_attr(not(feature = "crash-points"), allow(dead_code, reason = "only crash points list stores"))]
    pub(crate) stamp_before: Stamp,
}

impl Disk {
    /// Returns the real descriptor of a file's mirror, which it creates if there is none.
    pub(crate) fn mirror(&mut self, number: u64) -> io::Result<i32> {
        if let Some(mirror) = self.mirrors.get(&number) {
            return Ok(mirror.descriptor);
        }
        let (file, descriptor) = create_memory_file()?;
        self.mirrors.insert(number, Mirror { file, descriptor, may_have_stores: false });
        self.update_mirror(number, 0..u64::MAX)?;
        Ok(descriptor)
    }

    /// Notes that a file has a shared mapping that is writable.
    pub(crate) fn expect_stores(&mut self, number: u64) {
        if let Some(mirror) = self.mirrors.get_mut(&number) {
            mirror.may_have_stores = true;
        }
    }

    /// Writes the pages of a file that have changed through its mappings.
    pub(crate) fn observe_stores(&mut self, number: u64) {
        if self.mirrors.get(&number).is_some_and(|mirror| mirror.may_have_stores)
            // The writes must not go back to the mirror.
            && let Some(mirror) = self.mirrors.remove(&number)
        {
            outside(|| self.copy_from(number, &mirror.file)).expect("a mirror has the length of its file");
            self.mirrors.insert(number, mirror);
        }
    }

    pub(crate) fn observe_all_stores(&mut self) {
        for number in self.mirrors.keys().copied().collect::<Vec<_>>() {
            self.observe_stores(number);
        }
    }

    /// Takes the last stores of a file. Mappings that remain no longer reach the disk.
    pub(super) fn drop_mirror(&mut self, number: u64) {
        self.observe_stores(number);
        self.mirrors.remove(&number);
    }

    pub(crate) fn drop_all_mirrors(&mut self) {
        self.observe_all_stores();
        self.mirrors.clear();
    }

    /// Copies the length of a file and a range of its bytes to its mirror, if it has one.
    pub(super) fn update_mirror(&self, number: u64, range: Range<u64>) -> io::Result<()> {
        let Some(mut file) = self.mirrors.get(&number).map(|mirror| &mirror.file) else { return Ok(()) };
        let contents = self.contents(number)?;
        outside(|| {
            file.set_len(contents.len())?;
            file.seek(SeekFrom::Start(range.start))?;
            file.write_all(&contents.stored(range))
        })
    }

    fn note_store(&mut self, file: u64, range: Range<u64>) {
        let stamp_before = self.stamp();
        let Some(stores) = &mut self.stores else { return };
        match stores.last_mut() {
            Some(last) if last.file == file && last.range.end == range.start => last.range.end = range.end,
            _ => stores.push(Store { file, range, stamp_before }),
        }
    }

    fn copy_from(&mut self, number: u64, mut mirror: &File) -> io::Result<()> {
        let length = self.contents(number)?.len();
        let mut old = vec![0; length.min(CHUNK_BYTES) as usize];
        let mut new = old.clone();

        mirror.rewind()?;
        for start in (0..length).step_by(CHUNK_BYTES as usize) {
            let count = self.contents(number)?.read(start, &mut old);
            mirror.read_exact(&mut new[..count])?;
            let pages = old[..count].chunks(PAGE as usize).zip(new[..count].chunks(PAGE as usize));
            for (index, (old, new)) in (0..).zip(pages) {
                if old != new {
                    let offset = start + index * PAGE;
                    self.note_store(number, offset..offset + new.len() as u64);
                    self.write(number, offset, new, false)?;
                }
            }
        }
        Ok(())
    }
}

/// The size of one read of a mirror.
const CHUNK_BYTES: u64 = 16 * PAGE;
