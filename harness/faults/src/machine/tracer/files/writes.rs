//! The system calls that change the contents or the length of a file.

use super::{Answer, Call, Effect, Status, read_words, status_of};
use crate::machine::disk::{Disk, Edit, Scope};
use crate::machine::space::used_bytes;
use nix::libc;
use proofmark_scenario::disk::{Id, PAGE, Stamp};
use proofmark_scenario::{FaultKind, Moment};
use rustix::fs::{IFlags, ioctl_getflags};
use std::ops::Range;
use std::path::Path;
use std::{fs, io};

/// The data of a write.
#[derive(Clone, Copy)]
pub(super) enum Data {
    /// The third argument is its length.
    Buffer,
    /// The second and the third argument are a list of buffers.
    Vector,
    /// Data from another descriptor, at the offset that an address may hold. The argument with the index `limit`
    /// limits its length.
    Copy { source: u64, offset_address: u64, limit: usize },
    /// A range of this many bytes that is shared with another file.
    Clone(u64),
}

/// A write with `O_DSYNC` or the like.
pub(in crate::machine::tracer) struct SyncedWrite {
    id: Id,
    stamp: Stamp,
    range: Range<u64>,
    old_length: u64,
    syncs_inode: bool,
}

impl Call<'_> {
    pub(super) fn write(
        &mut self,
        descriptor: u64,
        offset: Option<u64>,
        data: Data,
        options: i32,
    ) -> io::Result<Answer> {
        let path = self.descriptor(descriptor);
        let metadata = fs::metadata(&path)?;
        if !metadata.is_file() {
            return Ok(Answer::Pass);
        }
        let Status { flags, position } = status_of(self.thread, descriptor as i32)?;
        let asks_for_sync = flags & libc::O_DSYNC != 0 || options & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0;
        let Some(id) = self.file(&path, &metadata)? else {
            if asks_for_sync {
                self.synced_file(&path, &metadata)?;
            }
            return Ok(Answer::Pass);
        };
        let is_synced = asks_for_sync || self.has_sync_attribute(id);
        let is_direct = flags & libc::O_DIRECT != 0;

        let old_length = metadata.len();
        // Linux appends even if the call has an offset.
        let appends = flags & libc::O_APPEND != 0 && options & RWF_NOAPPEND == 0 || options & libc::RWF_APPEND != 0;
        let start = if appends { old_length } else { offset.unwrap_or(position) };
        let mut range = start..start.saturating_add(self.count(data)?);

        if let Some(answer) = self.obstacle(is_synced.then_some(Moment::BeforeSync)) {
            return Ok(answer);
        }
        if self.state.faults.fail_call(&mut self.state.rng).is_some() {
            return Ok(self.fail(libc::EIO));
        }

        let original_arguments = self.arguments;
        let holes = self.holes(id, &range)?;
        let fitting = self.state.faults.fit_write(&range, &holes, old_length, &mut self.state.rng);
        if start + fitting < range.end {
            // A direct write of a part of a block would get `EINVAL`.
            range.end = start + self.shorten(data, if is_direct { fitting / PAGE * PAGE } else { fitting })?;
            if range.is_empty() {
                return Ok(self.fail(libc::ENOSPC));
            }
            self.state.has_failed = true;
        }

        self.state.remarks.has_written = true;
        let edit = if is_direct { Edit::DirectWrite(range.clone()) } else { Edit::Write(range.clone()) };
        let stamp = self.state.disk.edit(id, edit)?;
        if is_synced {
            let syncs_inode = flags & libc::O_SYNC == libc::O_SYNC || options & libc::RWF_SYNC != 0;
            return Ok(self.follow(Effect::SyncedWrite(SyncedWrite { id, stamp, range, old_length, syncs_inode })));
        }
        Ok(if self.arguments == original_arguments { Answer::Pass } else { Answer::Follow(self.arguments, None) })
    }

    /// Takes the arguments of an `ioctl` with `FICLONE` or `FICLONERANGE`.
    pub(super) fn clone_blocks(&mut self, descriptor: u64, request: u64, argument: u64) -> io::Result<Answer> {
        let is_whole = request as i32 == libc::FICLONE as i32;
        let [source, source_offset, mut count, offset] =
            if is_whole { [argument, 0, 0, 0] } else { read_words(self.thread, argument)? };
        if count == 0 {
            count = fs::metadata(self.descriptor(source))?.len().saturating_sub(source_offset);
        }
        self.write(descriptor, Some(offset), Data::Clone(count), 0)
    }

    pub(super) fn resize(&mut self, path: &Path, length: u64) -> io::Result<Answer> {
        let metadata = fs::metadata(path)?;
        let Some(id) = self.file(path, &metadata)? else { return Ok(Answer::Pass) };
        if let Some(answer) = self.obstacle(None) {
            return Ok(answer);
        }
        self.state.faults.release(metadata.len().saturating_sub(length).min(used_bytes(&metadata)));
        self.state.disk.edit(id, Edit::Resize(length))?;
        Ok(Answer::Pass)
    }

    pub(super) fn allocate(&mut self, descriptor: u64, mode: i32, range: Range<u64>) -> io::Result<Answer> {
        let path = self.descriptor(descriptor);
        let Some(id) = self.file(&path, &fs::metadata(&path)?)? else { return Ok(Answer::Pass) };
        if let Some(answer) = self.obstacle(None) {
            return Ok(answer);
        }

        let missing: u64 = self.holes(id, &range)?.iter().map(|hole| hole.end - hole.start).sum();
        if mode & (libc::FALLOC_FL_COLLAPSE_RANGE | libc::FALLOC_FL_INSERT_RANGE) != 0 {
            self.state.disk.edit(id, Edit::Punch(range.start..u64::MAX))?;
        } else if mode & libc::FALLOC_FL_PUNCH_HOLE != 0 {
            self.state.faults.release(range.end - range.start - missing);
            self.state.disk.edit(id, Edit::Punch(range))?;
        } else if self.state.faults.fit_allocation(missing) {
            let keeps_length = mode & libc::FALLOC_FL_KEEP_SIZE != 0;
            if mode & libc::FALLOC_FL_ZERO_RANGE != 0 {
                self.state.disk.edit(id, Edit::Punch(range.clone()))?;
            }
            self.state.disk.edit(id, Edit::Allocate { range, keeps_length })?;
        } else {
            return Ok(self.fail(libc::ENOSPC));
        }
        Ok(Answer::Pass)
    }

    /// Returns whether an open file has the attribute of `chattr +S`.
    fn has_sync_attribute(&self, id: Id) -> bool {
        let flags = self.state.disk.file(id).and_then(|file| ioctl_getflags(&file.handle).ok());
        flags.is_some_and(|flags| flags.contains(IFlags::SYNC))
    }

    /// Returns the parts of a range that need space. It looks for them only while the disk is full.
    fn holes(&self, id: Id, range: &Range<u64>) -> io::Result<Vec<Range<u64>>> {
        if self.state.faults.has(FaultKind::FullDisk) { self.state.disk.holes(id, range) } else { Ok(Vec::new()) }
    }

    /// Returns the most bytes that the call writes.
    fn count(&self, data: Data) -> io::Result<u64> {
        match data {
            Data::Buffer => Ok(self.arguments[2]),
            Data::Vector => Ok(self.buffer_lengths()?.into_iter().fold(0, u64::saturating_add)),
            Data::Clone(count) => Ok(count),
            Data::Copy { source, offset_address, limit } => {
                let metadata = fs::metadata(self.descriptor(source))?;
                // Pipes and the files of /proc have no length.
                if metadata.len() == 0 {
                    return Ok(self.arguments[limit]);
                }
                let position = status_of(self.thread, source as i32)?.position;
                let offset = self.offset_at(offset_address)?.unwrap_or(position);
                Ok(self.arguments[limit].min(metadata.len().saturating_sub(offset)))
            }
        }
    }

    /// Changes the arguments so that the call writes at most this many bytes, and returns their number.
    fn shorten(&mut self, data: Data, most: u64) -> io::Result<u64> {
        match data {
            Data::Buffer => self.arguments[2] = most,
            Data::Copy { limit, .. } => self.arguments[limit] = most,
            Data::Clone(_) => return Ok(0),
            Data::Vector => {
                // The list is in the program's memory, so only whole buffers can be left out.
                let lengths = self.buffer_lengths()?;
                let mut count = 0;
                self.arguments[2] = 0;
                for length in lengths {
                    if length > most - count {
                        break;
                    }
                    count += length;
                    self.arguments[2] += 1;
                }
                return Ok(count);
            }
        }
        Ok(most)
    }

    fn buffer_lengths(&self) -> io::Result<Vec<u64>> {
        let [_, address, count, ..] = self.arguments;
        let mut words = vec![[0; 8]; 2 * count.min(libc::UIO_MAXIOV.unsigned_abs().into()) as usize];
        self.thread.read(address, words.as_flattened_mut())?;
        Ok(words.into_iter().skip(1).step_by(2).map(u64::from_ne_bytes).collect())
    }

    /// Reads an offset from the thread's memory, unless the address is null.
    pub(super) fn offset_at(&self, address: u64) -> io::Result<Option<u64>> {
        if address == 0 { Ok(None) } else { read_words(self.thread, address).map(|[offset]| Some(offset)) }
    }
}

impl SyncedWrite {
    /// Records the sync at the end of the call.
    ///
    /// If another change of the file has raced with the write, their order and their offsets may differ from the
    /// recorded ones. Undoing that change could then lose the write, so the sync covers the whole file.
    pub(super) fn finish(self, disk: &mut Disk) -> io::Result<()> {
        let has_raced = match disk.file(self.id) {
            Some(file) => file.last_change != self.stamp || file.length()? > self.old_length.max(self.range.end),
            None => false,
        };
        let mut scopes = vec![if has_raced { Scope::Data(self.id) } else { Scope::Range(self.id, self.range) }];
        if self.syncs_inode {
            scopes.push(Scope::Inode(self.id));
        }
        disk.sync(&scopes)
    }
}

/// The flag of `pwritev2` since Linux 6.9, which the crate libc lacks.
const RWF_NOAPPEND: i32 = 0x20;
