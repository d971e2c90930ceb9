//! Copies a disk, and applies and describes the states that a crash may leave of it.

#![cfg_attr(not(feature = "crash-points"), allow(dead_code, reason = "only crash points compare disks"))]

use super::model::{self, Model};
use super::{Disk, Inode, Node, ROOT, SharedMap};
use crate::kernel::fs::call::SyncScope;
use crate::kernel::fs::contents::Contents;
use proofmark_scenario::Rng;
use proofmark_scenario::disk::{CrashStates, Lost, Name, NameChange, Stamp, State};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// A change that a crash has undone, wholly or in part.
#[derive(Clone, Debug)]
pub(crate) struct Loss {
    pub(crate) stamp: Stamp,
    /// A phrase such as `the bytes 0..4096 of /db`.
    pub(crate) phrase: String,
    /// The number of the file or directory whose sync would have kept the change.
    pub(crate) number: u64,
    /// The path of that file or directory.
    pub(crate) path: PathBuf,
    /// Whether it is a change of a name.
    pub(crate) is_name: bool,
    /// The word `growth` or `truncation`, if it only sets the length of a file.
    pub(crate) resize: Option<&'static str>,
    /// Whether nothing is left of the change.
    pub(crate) is_whole: bool,
}

/// A disk at one moment. It shares most of its memory with the other snapshots of that disk.
pub(crate) struct Snapshot {
    /// The names and the contents, with an empty model.
    files: Disk,
    model: model::Snapshot,
    stamp: Stamp,
}

impl Snapshot {
    /// Returns the disk as [`Disk::fork`] would have returned it.
    pub(crate) fn restore(&self) -> Disk {
        self.files.fork_with(self.model.restore())
    }

    /// Returns the stamp of the latest change.
    pub(crate) fn stamp(&self) -> Stamp {
        self.stamp
    }
}

impl Disk {
    /// Returns an independent copy with the same unsynced changes, but without locks and open files.
    pub(crate) fn fork(&self) -> Self {
        self.fork_with(Model::new(self.model.clone()))
    }

    /// Returns a snapshot. The caller must first [record the closes](Self::record_closes).
    pub(crate) fn snapshot(&mut self) -> Snapshot {
        let empty = Model::new(proofmark_scenario::disk::Disk::new(self.model.settings()));
        Snapshot { files: self.fork_with(empty), model: self.model.snapshot(), stamp: self.stamp() }
    }

    fn fork_with(&self, model: Model) -> Self {
        let mut fork = Self {
            model,
            entries: self.entries.clone(),
            nodes: self.nodes.clone(),
            last_number: self.last_number,
            removed: self.removed.clone(),
            freed_bytes: 0,
            handles: self.handles.clone(),
            locks: Vec::new(),
            mirrors: BTreeMap::new(),
            synchronous_writes: BTreeMap::new(),
            underlay: self.underlay.clone(),
            caches_discards: false,
            syncs_origins: self.syncs_origins,
            stores: None,
            wall_time: self.wall_time,
        };
        fork.record_closes();
        fork.handles = Vec::new();
        fork
    }

    /// Returns a hash of all that a program can reach: the names, the hard links and the contents.
    pub(crate) fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.hash_directory(ROOT, &mut BTreeMap::new(), &mut hasher);
        hasher.finish()
    }

    /// Returns whether all changes are durable.
    pub(crate) fn is_synced(&self) -> bool {
        self.model.unsynced_names().len() == 0
            && self.model.unsynced_files().next().is_none()
            && !self.has_unwritten_pages()
    }

    /// Returns whether data that a failed sync has discarded is still in the cache.
    pub(crate) fn has_unwritten_pages(&self) -> bool {
        self.nodes.into_iter().any(|(_, node)| !node.unwritten.is_empty())
    }

    pub(crate) fn sync_everything(&mut self) {
        self.sync(ROOT.number, &SyncScope::Disk, self.stamp());
    }

    pub(crate) fn crash_states(&self) -> CrashStates {
        self.model.crash_states(self)
    }

    /// Draws the state of a torn crash in a plan without `reordering`. Saved plans depend on the order of the files.
    pub(crate) fn draw_without_reordering(&self, states: &CrashStates, rng: &mut Rng) -> State {
        states.random_prefix_of_each_write(&mut |end| rng.below(end), |lost_names| {
            let mut disk = self.fork();
            disk.undo_names(lost_names);
            disk.entries.into_iter().map(|(_, inode)| inode.number).collect()
        })
    }

    /// Returns the disk that a crash leaves in one of its [`crash_states`](Self::crash_states).
    pub(crate) fn after_crash(&self, states: &CrashStates, state: &State) -> Self {
        let mut disk = self.fork();
        disk.crash(states, state);
        disk
    }

    /// Puts the disk into one of its [`crash_states`](Self::crash_states), in which everything is durable.
    pub(crate) fn crash(&mut self, states: &CrashStates, state: &State) {
        let outcome = states.outcome(state);
        self.undo_names(&outcome.lost_names);
        for file in outcome.files {
            if let Ok(contents) = self.contents_mut(file.file) {
                contents.resize(file.length);
                for patch in file.patches {
                    contents.write(patch.offset, &patch.bytes);
                }
            }
        }

        // The other nodes stay shared with the copies of this disk.
        let affected = self.nodes.into_iter().filter(|(_, node)| node.links == 0 || !node.unwritten.is_empty());
        for number in affected.map(|(&number, _)| number).collect::<Vec<_>>() {
            match self.nodes.get_mut_cow(&number) {
                Some(Node { links: 1.., contents: Some(contents), unwritten, .. }) => unwritten.evict(contents),
                _ => _ = self.nodes.remove_cow(&number),
            }
        }

        self.model = Model::new(proofmark_scenario::disk::Disk::new(self.model.settings()));
        self.removed = SharedMap::new();
        self.synchronous_writes.clear();
    }

    /// Returns the changes that one of its [`crash_states`](Self::crash_states) lacks, the oldest first.
    pub(crate) fn losses(&self, states: &CrashStates, state: &State) -> Vec<Loss> {
        let names: BTreeMap<_, _> = self.model.unsynced_names().collect();
        let describe = |loss: proofmark_scenario::disk::Loss| {
            let path = self.latest_path(loss.file);
            let mut resize = None;
            let phrase = match &loss.what {
                Lost::Name => return self.loss_of_name(loss.stamp, names[&loss.stamp]),
                Lost::Bytes(ranges) => describe_bytes(ranges, &path),
                Lost::Length { kept, written } => {
                    let change = if kept < written { "growth" } else { "truncation" };
                    resize = Some(change);
                    format!("the {change} of {} from {kept} to {written} bytes", path.display())
                }
            };
            Loss { stamp: loss.stamp, phrase, number: loss.file, path, is_name: false, resize, is_whole: loss.is_whole }
        };
        states.losses(state).into_iter().map(describe).collect()
    }

    fn loss_of_name(&self, stamp: Stamp, change: &NameChange) -> Loss {
        let path = |name: &Name| self.latest_path(name.directory).join(&name.name).display().to_string();
        let (name, phrase) = match change {
            NameChange::Create { name, .. } => (name, format!("the creation of {}", path(name))),
            NameChange::Link { name, .. } => (name, format!("the link {}", path(name))),
            NameChange::Remove { name, .. } => (name, format!("the removal of {}", path(name))),
            NameChange::Rename { from, to, .. } | NameChange::Exchange { names: [from, to], .. } => {
                (to, format!("the rename of {} to {}", path(from), path(to)))
            }
        };
        Loss {
            stamp,
            phrase,
            number: name.directory,
            path: self.latest_path(name.directory),
            is_name: true,
            resize: None,
            is_whole: true,
        }
    }

    /// Undoes the directory operations with these stamps, which must be in ascending order.
    fn undo_names(&mut self, stamps: &[Stamp]) {
        let lost = self.model.unsynced_names().filter(|(stamp, _)| stamps.binary_search(stamp).is_ok());
        let lost: Vec<_> = lost.map(|(_, change)| change.clone()).collect();
        for change in lost.iter().rev() {
            self.undo(change);
        }
    }

    /// Hashes a tree. `ranks` numbers its inodes in the order of the walk, so that hard links count.
    fn hash_directory(&self, directory: Inode, ranks: &mut BTreeMap<u64, usize>, hasher: &mut DefaultHasher) {
        self.removed_real_names(directory).hash(hasher);
        let entries: Vec<_> = self.list(directory).filter(|(_, inode)| !self.is_hidden(*inode)).collect();
        entries.len().hash(hasher);
        for (name, inode) in entries {
            let next = ranks.len();
            let rank = *ranks.entry(inode.number).or_insert(next);
            (name, rank, self.contents(inode.number).ok().map(Contents::fingerprint)).hash(hasher);
            if inode.is_directory && rank == next {
                self.hash_directory(inode, ranks, hasher);
            }
        }
    }
}

impl proofmark_scenario::disk::Contents for Disk {
    fn length(&self, file: u64) -> u64 {
        self.contents(file).map_or(0, Contents::len)
    }

    fn read(&self, file: u64, offset: u64, buffer: &mut [u8]) {
        if let Ok(contents) = self.contents(file) {
            contents.read(offset, buffer);
        }
    }
}

fn describe_bytes(ranges: &[Range<u64>], path: &Path) -> String {
    let shown: Vec<_> = ranges.iter().take(SHOWN_RANGES).map(|range| format!("{range:?}")).collect();
    let rest = if ranges.len() > SHOWN_RANGES { " and more" } else { "" };
    format!("the bytes {}{rest} of {}", shown.join(", "), path.display())
}

const SHOWN_RANGES: usize = 3;

#[cfg(test)]
mod tests {
    use super::Disk;
    use crate::kernel::fs::call::SyncScope;
    use proofmark_scenario::Rng;
    use proofmark_scenario::disk::{Durability, Settings};
    use std::path::Path;

    /// Returns a disk with these unsynced files.
    fn disk_with(paths: &[&str]) -> Disk {
        let mut disk = Disk::default();
        for path in paths.iter().map(Path::new) {
            let creation = disk.prepare_creation(path, false).unwrap();
            disk.change_name(creation);
            disk.write(disk.find(path).unwrap().number, 0, path.as_os_str().as_encoded_bytes(), false).unwrap();
        }
        disk
    }

    #[test]
    fn the_fingerprint_covers_hard_links_but_not_inode_numbers() {
        let mut copied = disk_with(&["a", "b"]);
        assert_eq!(copied.fingerprint(), disk_with(&["b", "a"]).fingerprint());

        copied.write(copied.find(Path::new("b")).unwrap().number, 0, b"a", false).unwrap();
        let mut linked = disk_with(&["a"]);
        let link = linked.prepare_link(Path::new("a"), Path::new("b")).unwrap();
        linked.change_name(link);
        assert_ne!(linked.fingerprint(), copied.fingerprint());
    }

    #[test]
    fn each_snapshot_restores_the_disk_of_its_moment() {
        for durability in [Durability::Strict, Durability::Ext4] {
            let mut rng = Rng::of(0, &[]);
            let mut disk = Disk::new(Settings { durability, atomic_sectors: false });
            let mut copies = Vec::new();
            for step in 0..300 {
                change_randomly(&mut disk, &mut rng);
                disk.advance(step * 20);
                disk.record_closes();
                copies.push((disk.snapshot(), disk.fork()));
            }

            for (snapshot, fork) in copies {
                let restored = snapshot.restore();
                assert_eq!(format!("{:?}", *restored.model), format!("{:?}", *fork.model));
                assert_eq!((snapshot.stamp(), restored.fingerprint()), (fork.stamp(), fork.fingerprint()));
            }
        }
    }

    fn change_randomly(disk: &mut Disk, rng: &mut Rng) {
        let name = rng.below(40).to_string();
        let path = Path::new(&name);
        let Ok(file) = disk.find(path).map(|inode| inode.number) else {
            let creation = disk.prepare_creation(path, false).unwrap();
            return disk.change_name(creation);
        };
        match rng.below(12) {
            0 => disk.change_name(disk.prepare_removal(path, false).unwrap()),
            1 => disk.sync(file, &SyncScope::Data, disk.stamp()),
            2 => _ = disk.discard(file, disk.stamp()),
            3 => disk.resize(file, rng.below(20)).unwrap(),
            4 => disk.punch_hole(file, 2..5).unwrap(),
            _ => disk.write(file, rng.below(20), name.as_bytes(), false).unwrap(),
        }
    }

    #[test]
    fn a_crash_restores_a_replaced_file_unless_the_syncs_of_its_losses_are_made() {
        let mut disk = disk_with(&["a", "b"]);
        disk.sync_everything();
        let synced = disk.fork();
        disk.write(disk.find(Path::new("a")).unwrap().number, 0, b"x", false).unwrap();
        let rename = disk.prepare_rename(Path::new("a"), Path::new("b")).unwrap().unwrap();
        disk.change_name(rename);

        let states = disk.crash_states();
        assert_eq!(disk.after_crash(&states, &states.all_lost()).fingerprint(), synced.fingerprint());
        assert_ne!(disk.fingerprint(), synced.fingerprint());

        let losses = disk.losses(&states, &states.all_lost());
        let phrases: Vec<_> = losses.iter().map(|loss| loss.phrase.as_str()).collect();
        assert_eq!(phrases, ["the bytes 0..1 of /b", "the rename of /a to /b"]);
        for loss in losses {
            assert!(!disk.is_synced());
            disk.sync(loss.number, &SyncScope::File, disk.stamp());
        }
        assert!(disk.is_synced());
    }
}
