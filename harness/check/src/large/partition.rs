//! A partition of the visited set that continues on disk, with delayed duplicate detection.

use super::files::FileRecord;
use super::messages::{Bits, Halt};
use super::runs::Runs;
use super::width::Width;
use crate::identity::Print;
use crate::search::{Answer, Batch, Origin, Partition};

/// A hash table in front of sorted runs.
///
/// Until the table is full for the first time, it has all fingerprints. Then it is written and cleared, and holds only
/// recent ones. From then on, a fingerprint that is new to the table is *tentative*. [`Self::confirm`] looks up many of
/// these in one pass over the runs.
pub(super) struct Spilling {
    table: Partition,
    runs: Option<Runs>,
    width: Width,
    /// Whether the table has every fingerprint of the partition.
    is_complete: bool,
    /// Whether the table was cleared since the last confirmation.
    was_cleared: bool,
    /// Confirmed fingerprints that are in the table but in no run. A search without checkpoints does not list them
    /// while the table is complete.
    unwritten: Vec<Print>,
    /// The words of the tentative fingerprints, in the order of the search.
    tentative: Vec<u64>,
    /// For each batch since the last confirmation: its sender, the number of fingerprints that were new to the table,
    /// and whether they are tentative.
    arrivals: Vec<(u8, u32, bool)>,
    /// The most bytes of the table, and of the unwritten fingerprints.
    limits: (u64, u64),
    /// The table's limit for now: less if the rest of the process leaves less.
    table_limit: u64,
    batch: Batch,
    answer: Answer,
}

impl Spilling {
    /// Returns a partition with an empty table. `is_complete` says that the runs are empty too.
    pub(super) fn new(runs: Option<Runs>, is_complete: bool, width: Width, limits: (u64, u64)) -> Self {
        Self {
            table: Partition::new(width.is_wide(), false),
            runs,
            width,
            is_complete,
            was_cleared: false,
            unwritten: Vec::new(),
            tentative: Vec::new(),
            arrivals: Vec::new(),
            limits,
            table_limit: limits.0,
            batch: Batch::default(),
            answer: Answer::default(),
        }
    }

    /// Adds the next batch in the order of the search. Appends a bit for each fingerprint: whether it may be new.
    pub(super) fn absorb(
        &mut self,
        sender: usize,
        prints: impl Iterator<Item = Print>,
        fresh: &mut Bits,
    ) -> Result<(), Halt> {
        self.batch.clear();
        prints.for_each(|print| self.batch.push(print, self.width.is_wide(), Origin::default()));
        if self.table.growth(self.batch.len()) > self.table_limit {
            self.spill()?;
        }
        self.table.absorb(&self.batch, &mut self.answer);
        let first = fresh.extend(self.batch.len());
        let is_listed = self.runs.as_ref().is_some_and(Runs::is_durable);
        for &(_, at) in &self.answer.fresh {
            fresh.set(first + at as usize);
            let (print, _) = self.batch.get(at as usize);
            if !self.is_complete {
                self.width.push(&mut self.tentative, print);
            } else if is_listed {
                self.unwritten.push(print);
            }
        }
        self.arrivals.push((sender as u8, self.answer.fresh.len() as u32, !self.is_complete));
        Ok(self.flush_if_full()?)
    }

    /// Limits the table to the bytes that are left for it, and spills a larger table if there is a disk.
    pub(super) fn limit_table(&mut self, bytes: u64) -> Result<(), Halt> {
        let is_lower = bytes < self.table_limit;
        // It rises only to half of what is left, so that a table does not grow and shrink in turn.
        self.table_limit = self.table_limit.clamp(bytes / 2, bytes).min(self.limits.0);
        if is_lower && self.table.bytes() > bytes && self.runs.is_some() {
            self.spill()?;
            self.table = Partition::new(self.width.is_wide(), false);
        }
        Ok(())
    }

    /// Writes the confirmed fingerprints of the table, and clears it.
    fn spill(&mut self) -> Result<(), Halt> {
        let runs = self.runs.as_mut().ok_or(Halt::Memory)?;
        if self.is_complete && !runs.is_durable() {
            runs.add(|writer| self.table.sorted(|print| writer.push(print)))?;
        }
        self.flush()?;
        self.table.clear();
        (self.is_complete, self.was_cleared) = (false, true);
        Ok(())
    }

    /// Returns for each sender a bit for each fingerprint that `absorb` has marked: whether it is new.
    pub(super) fn confirm(&mut self, senders: usize) -> Result<Vec<Bits>, Halt> {
        let tentative = std::mem::take(&mut self.tentative);
        let mut new: Vec<_> = self.width.read(bytemuck::cast_slice(&tentative)).zip(0..).collect();
        drop(tentative);
        let mut is_new = vec![false; new.len()];
        // A cleared table lets a fingerprint pass twice. The first one stays.
        new.sort_unstable();
        new.dedup_by_key(|(print, _)| *print);
        if let Some(runs) = &mut self.runs {
            runs.remove_known(&mut new)?;
            for &(_, at) in &new {
                is_new[at as usize] = true;
            }
            // Whatever the table has forgotten must be in a run.
            if std::mem::take(&mut self.was_cleared) || bytes(new.len()) > self.limits.1 {
                runs.add(|writer| new.iter().try_for_each(|&(print, _)| writer.push(print)))?;
            } else {
                self.unwritten.extend(new.iter().map(|&(print, _)| print));
                self.flush_if_full()?;
            }
        }
        let (mut answers, mut is_new) = (vec![Bits::default(); senders], is_new.into_iter());
        for (sender, count, is_tentative) in self.arrivals.drain(..) {
            let answer = &mut answers[usize::from(sender)];
            let first = answer.extend(count as usize);
            for at in (first..first + count as usize).filter(|_| !is_tentative || is_new.next() == Some(true)) {
                answer.set(at);
            }
        }
        Ok(answers)
    }

    fn flush_if_full(&mut self) -> Result<(), String> {
        if bytes(self.unwritten.len()) > self.limits.1 { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<(), String> {
        let Some(runs) = self.runs.as_mut().filter(|_| !self.unwritten.is_empty()) else { return Ok(()) };
        let mut unwritten = std::mem::take(&mut self.unwritten);
        unwritten.sort_unstable();
        runs.add(|writer| unwritten.into_iter().try_for_each(|print| writer.push(print)))
    }

    /// Makes all confirmed fingerprints durable, and returns their files. A finished search needs none.
    pub(super) fn save(&mut self, is_finished: bool) -> Result<Vec<FileRecord>, String> {
        if is_finished {
            self.unwritten.clear();
            self.runs.iter_mut().for_each(Runs::clear);
        }
        self.flush()?;
        self.runs.as_mut().map_or(Ok(Vec::new()), Runs::save)
    }

    /// Deletes the files that the last checkpoint does not name.
    pub(super) fn prune(&mut self) -> Result<(), String> {
        self.runs.as_mut().map_or(Ok(()), Runs::prune)
    }

    pub(super) fn has_spilled(&self) -> bool {
        !self.is_complete
    }

    pub(super) fn table_bytes(&self) -> u64 {
        self.table.bytes()
    }

    /// Returns the bytes that the next confirmation frees.
    pub(super) fn pending_bytes(&self) -> u64 {
        (self.tentative.capacity() * 8 + self.arrivals.capacity() * 8) as u64
    }
}

fn bytes(prints: usize) -> u64 {
    (prints * size_of::<Print>()) as u64
}
