//! Sorted runs of fingerprints: the part of a partition that is on disk.

use super::files::{CHUNK, Directory, FileRecord, Stored};
use super::width::Width;
use crate::identity::Print;

/// Files of sorted fingerprints, from old and large to new and small.
pub(super) struct Runs {
    directory: Directory,
    list: Vec<Run>,
    width: Width,
    /// A run is merged with the later ones when these are together this many quarters as large.
    merge_at: u64,
}

/// A file of fingerprints in ascending order, in the machine's byte order.
struct Run {
    file: Stored,
    /// The first fingerprint of each block.
    index: Vec<Print>,
}

/// Writes a run.
pub(super) struct Writer {
    run: Run,
    width: Width,
    buffer: Vec<u64>,
}

/// Reads a run from its start.
struct Reader<'a> {
    file: &'a mut Stored,
    offset: u64,
    buffer: Vec<u64>,
    at: usize,
}

impl Runs {
    /// Opens the runs of a partition.
    pub(super) fn open(
        directory: Directory,
        partition: usize,
        width: Width,
        saved: &[FileRecord],
    ) -> Result<Self, String> {
        let reopen = |record| {
            let mut index = Vec::new();
            let file = directory.reopen(record, |chunk| {
                index.extend(chunk.chunks(BLOCK * 8).filter_map(|block| width.read(block).next()));
            })?;
            Ok(Run { file, index })
        };
        let list = saved.iter().map(reopen).collect::<Result<_, String>>()?;
        // A merge needs room for a second copy, so partitions merge at different sizes.
        Ok(Self { directory, list, width, merge_at: 12 + partition as u64 })
    }

    pub(super) fn is_durable(&self) -> bool {
        self.directory.is_durable()
    }

    /// Adds a run, which `fill` writes in ascending order.
    pub(super) fn add(&mut self, fill: impl FnOnce(&mut Writer) -> Result<(), String>) -> Result<(), String> {
        self.write(fill)?;
        let later = |at: usize| self.list[at + 1..].iter().map(|run| run.file.len()).sum::<u64>();
        let Some(first) = (0..self.list.len()).find(|&at| later(at) * 4 >= self.list[at].file.len() * self.merge_at)
        else {
            return Ok(());
        };
        let (mut old, width) = (self.list.split_off(first), self.width);
        self.write(|writer| merge(&mut old, width, writer))?;
        for run in old {
            self.directory.retire(run.file);
        }
        Ok(())
    }

    fn write(&mut self, fill: impl FnOnce(&mut Writer) -> Result<(), String>) -> Result<(), String> {
        let run = Run { file: self.directory.create()?, index: Vec::new() };
        let mut writer = Writer { run, width: self.width, buffer: Vec::new() };
        fill(&mut writer)?;
        writer.flush()?;
        if writer.run.file.len() > 0 {
            self.list.push(writer.run);
        }
        Ok(())
    }

    /// Removes the entries whose fingerprints are on disk. They must be sorted.
    pub(super) fn remove_known(&mut self, wanted: &mut Vec<(Print, u32)>) -> Result<(), String> {
        let mut buffer = Vec::new();
        // Duplicates are mostly of recent states.
        self.list.iter_mut().rev().try_for_each(|run| run.remove_known(self.width, wanted, &mut buffer))
    }

    /// Makes all runs durable, and returns their records.
    pub(super) fn save(&mut self) -> Result<Vec<FileRecord>, String> {
        let records = self.list.iter_mut().map(|run| run.file.save()).collect::<Result<_, _>>()?;
        self.directory.sync()?;
        Ok(records)
    }

    /// Gives up all runs.
    pub(super) fn clear(&mut self) {
        self.list.drain(..).for_each(|run| self.directory.retire(run.file));
    }

    /// Deletes the files that are not among the runs.
    pub(super) fn prune(&mut self) -> Result<(), String> {
        self.directory.prune(self.list.iter().map(|run| &run.file))
    }
}

impl Run {
    /// Reads only the blocks that could hold a wanted fingerprint, and neighbouring ones in one go.
    fn remove_known(
        &mut self,
        width: Width,
        wanted: &mut Vec<(Print, u32)>,
        buffer: &mut Vec<u64>,
    ) -> Result<(), String> {
        let mut next = wanted.partition_point(|(print, _)| *print < self.index[0]);
        let mut kept = next;
        while next < wanted.len() {
            let first = self.index.partition_point(|start| *start <= wanted[next].0) - 1;
            let (mut end, mut blocks) = (next, first..first);
            while end < wanted.len() && blocks.len() < CHUNK / 8 / BLOCK {
                let limit = self.index.get(blocks.end + 1);
                let inside = wanted[end..].iter().take_while(|(print, _)| limit.is_none_or(|limit| print < limit));
                match inside.count() {
                    0 => break,
                    count => end += count,
                }
                blocks.end += 1;
            }
            let offset = (blocks.start * BLOCK * 8) as u64;
            buffer.resize((blocks.len() * BLOCK).min((self.file.len() - offset) as usize / 8), 0);
            self.file.read(offset, bytemuck::cast_slice_mut(buffer))?;
            let mut rest = buffer.as_slice();
            for at in next..end {
                if !width.skip_to(&mut rest, wanted[at].0) {
                    wanted[kept] = wanted[at];
                    kept += 1;
                }
            }
            next = end;
        }
        wanted.truncate(kept);
        Ok(())
    }
}

impl Writer {
    #[inline]
    pub(super) fn push(&mut self, print: Print) -> Result<(), String> {
        if self.buffer.len().is_multiple_of(BLOCK) {
            self.run.index.push(print);
        }
        self.width.push(&mut self.buffer, print);
        if self.buffer.len() * 8 == CHUNK { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<(), String> {
        self.run.file.append(bytemuck::cast_slice(&self.buffer))?;
        self.buffer.clear();
        Ok(())
    }
}

impl Reader<'_> {
    fn next(&mut self, width: Width) -> Result<Option<Print>, String> {
        if self.at == self.buffer.len() {
            self.buffer.resize((self.file.len() - self.offset).min(CHUNK as u64 / 4) as usize / 8, 0);
            self.file.read(self.offset, bytemuck::cast_slice_mut(&mut self.buffer))?;
            (self.offset, self.at) = (self.offset + self.buffer.len() as u64 * 8, 0);
            if self.buffer.is_empty() {
                return Ok(None);
            }
        }
        self.at += width.words();
        Ok(Some(width.first(&self.buffer[self.at - width.words()..])))
    }
}

fn merge(runs: &mut [Run], width: Width, writer: &mut Writer) -> Result<(), String> {
    let mut heads = Vec::new();
    for run in runs {
        let mut reader = Reader { file: &mut run.file, offset: 0, buffer: Vec::new(), at: 0 };
        heads.extend(reader.next(width)?.map(|print| (print, reader)));
    }
    while let Some(least) = (0..heads.len()).min_by_key(|&at| heads[at].0) {
        writer.push(heads[least].0)?;
        match heads[least].1.next(width)? {
            Some(print) => heads[least].0 = print,
            None => drop(heads.swap_remove(least)),
        }
    }
    Ok(())
}

/// Words in a block of a run: a page of 4 KiB.
const BLOCK: usize = 512;
