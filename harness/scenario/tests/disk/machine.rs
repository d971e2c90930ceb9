//! A file system in memory that records its calls as a tool does. The comparison with ext4 uses it too.

use fastrand::Rng;
use proofmark_scenario::disk::{
    Before, Contents, CrashStates, Disk, Id, Name, NameChange, Object, Outcome, PAGE, Settings, Stamp, State,
};
use std::collections::BTreeMap;
use std::ops::Range;

#[derive(Clone)]
pub(crate) struct Machine {
    pub(crate) disk: Disk,
    names: BTreeMap<Name, Object>,
    /// The contents of each object by its number. The root is 0.
    pub(crate) files: Vec<Vec<u8>>,
}

pub(crate) type Path = &'static str;

/// The contents of each path. A directory has `None`.
pub(crate) type Tree = BTreeMap<String, Option<Vec<u8>>>;

/// A call, together with the opening and closing of its file. A write fills its range with one byte.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    Create(Path),
    Mkdir(Path),
    Link(Path, Path),
    Remove(Path),
    Rename(Path, Path),
    Exchange(Path, Path),
    Write(Path, Range<u64>, u8),
    WriteDirect(Path, Range<u64>, u8),
    WriteDsync(Path, Range<u64>, u8),
    /// A write of this length with `O_TRUNC`.
    Rewrite(Path, u64, u8),
    Resize(Path, u64),
    Allocate(Path, Range<u64>),
    Punch(Path, Range<u64>),
    Fsync(Path),
    Fdatasync(Path),
    Sync,
}

impl Machine {
    pub(crate) fn new(settings: Settings) -> Self {
        Self { disk: Disk::new(settings), names: BTreeMap::new(), files: vec![Vec::new()] }
    }

    /// Makes calls that must succeed.
    pub(crate) fn run(&mut self, calls: &[Call]) {
        for call in calls {
            assert!(self.call(call).is_some(), "{call:?} has failed");
        }
    }

    /// Makes a random call that succeeds. Its offsets are multiples of `unit` below `end`, or the end of a file.
    pub(crate) fn random_call(&mut self, rng: &mut Rng, unit: u64, end: u64) -> Call {
        loop {
            let [path, other] = [(); 2].map(|()| rng.choice(["a", "a", "a", "b", "b", "c", "d/a", "e/a"]).unwrap());
            let [directory, target] = [(); 2].map(|()| rng.choice(["d", "e", "d/e", "e/d"]).unwrap());
            let length = self.file(path).map_or(0, |file| self.length(file));
            let start = if rng.u8(..3) == 0 { length } else { rng.u64(..end / unit) * unit };
            let range = start..start + rng.u64(1..=end / unit / 2) * unit;
            let byte = rng.u8(1..);

            let call = match rng.u8(..36) {
                0..4 => Call::Create(path),
                4 => Call::Mkdir(directory),
                5 => Call::Link(path, other),
                6 => Call::Remove(if rng.bool() { path } else { directory }),
                7..10 => Call::Rename(path, other),
                10 => Call::Rename(directory, target),
                11 => Call::Exchange(path, other),
                12 if end > PAGE => {
                    Call::WriteDirect(path, start / PAGE * PAGE..range.end.next_multiple_of(PAGE), byte)
                }
                13 | 14 => Call::WriteDsync(path, range, byte),
                15 => Call::Rewrite(path, range.end - start, byte),
                16..19 => Call::Resize(path, start),
                19 => Call::Allocate(path, range),
                20 => Call::Punch(path, range),
                21 => Call::Fsync(path),
                22 => Call::Fsync(if rng.bool() { "" } else { directory }),
                23 | 24 => Call::Fdatasync(path),
                _ => Call::Write(path, range, byte),
            };
            if self.call(&call).is_some() {
                return call;
            }
        }
    }

    pub(crate) fn states(&self) -> CrashStates {
        self.disk.crash_states(self)
    }

    /// Returns the files after a crash.
    pub(crate) fn tree(&self, outcome: &Outcome) -> Tree {
        let contents = |object: Object| {
            let mut bytes = self.files[object.id as usize].clone();
            if let Some(file) = outcome.files.iter().find(|file| file.file == object.id) {
                file.apply(&mut bytes);
            }
            (!object.is_directory).then_some(bytes)
        };
        self.paths(&outcome.lost_names).into_iter().map(|(path, object)| (path, contents(object))).collect()
    }

    /// Returns the states that leave a tree and lose the latest directory operations, one for each number of those.
    pub(crate) fn explain(&self, states: &CrashStates, tree: &Tree) -> Vec<State> {
        let stamps: Vec<_> = self.disk.unsynced_names().map(|(stamp, _)| stamp).collect();
        let explain = |kept: usize| {
            let paths = self.paths(&stamps[kept..]);
            let files = paths.iter().filter_map(|(path, object)| Some((object.id, tree.get(path)?.clone()?)));
            let state = states.find(&stamps[kept..], &files.collect())?;
            (self.tree(&states.outcome(&state)) == *tree).then_some(state)
        };
        (0..=stamps.len()).filter_map(explain).collect()
    }

    pub(crate) fn file(&self, path: &str) -> Option<Id> {
        self.object(path).filter(|object| !object.is_directory).map(|object| object.id)
    }

    /// Makes a call, or returns `None` without any effect.
    fn call(&mut self, call: &Call) -> Option<()> {
        match call.clone() {
            Call::Write(path, range, byte) => self.fill(self.file(path)?, range, byte, Disk::write),
            Call::WriteDirect(path, range, byte) => self.fill(self.file(path)?, range, byte, Disk::write_direct),
            Call::WriteDsync(path, range, byte) => {
                self.fill(self.file(path)?, range.clone(), byte, Disk::write);
                self.disk.sync_range(self.file(path)?, range, self.disk.stamp());
            }
            Call::Rewrite(path, length, byte) => {
                let file = self.file(path)?;
                self.resize(file, 0);
                self.fill(file, 0..length, byte, Disk::write);
                self.disk.close(file, length);
            }
            Call::Resize(path, length) => {
                self.resize(self.file(path)?, length);
                self.disk.close(self.file(path)?, length);
            }
            Call::Allocate(path, range) => {
                let file = self.file(path)?;
                let length = self.length(file);
                self.disk.allocate(file, range.end, length);
                self.files[file as usize].resize(length.max(range.end) as usize, 0);
            }
            Call::Punch(path, range) => {
                let file = self.file(path)?;
                let length = self.length(file);
                self.fill(file, range, 0, Disk::punch);
                self.files[file as usize].truncate(length as usize);
            }
            Call::Fsync(path) => match self.object(path)? {
                Object { id, is_directory: true } => self.disk.sync_directory(id, self.disk.stamp()),
                Object { id, is_directory: false } => self.disk.fsync(id, self.disk.stamp()),
            },
            Call::Fdatasync(path) => self.disk.fdatasync(self.file(path)?, self.disk.stamp()),
            Call::Sync => self.disk.sync_all(self.disk.stamp()),
            _ => {
                let change = self.name_change(call)?;
                for (name, [_, after]) in entries(&change) {
                    set(&mut self.names, name, after);
                }
                if matches!(change, NameChange::Create { .. }) {
                    self.files.push(Vec::new());
                }
                self.disk.change_name(change);
            }
        }
        Some(())
    }

    fn name_change(&self, call: &Call) -> Option<NameChange> {
        let free = |path| self.name(path).filter(|name| !self.names.contains_key(name));
        let is_empty = |object: &Object| self.names.keys().all(|name| name.directory != object.id);
        let new = Object { id: self.files.len() as Id, is_directory: matches!(call, Call::Mkdir(_)) };
        Some(match *call {
            Call::Create(path) | Call::Mkdir(path) => NameChange::Create { name: free(path)?, object: new },
            Call::Link(from, to) => NameChange::Link { name: free(to)?, object: self.object(from)? },
            Call::Remove(path) => {
                NameChange::Remove { name: self.name(path)?, object: self.object(path).filter(is_empty)? }
            }
            Call::Rename(from, to) | Call::Exchange(from, to) if self.object(from) == self.object(to) => return None,
            Call::Rename(from, to) if !to.starts_with(from) && self.object(to).iter().all(is_empty) => {
                NameChange::Rename {
                    from: self.name(from)?,
                    to: self.name(to)?,
                    object: self.object(from)?,
                    replaced: self.object(to),
                }
            }
            Call::Exchange(one, other) => NameChange::Exchange {
                names: [self.name(one)?, self.name(other)?],
                objects: [self.object(one)?, self.object(other)?],
            },
            _ => return None,
        })
    }

    fn fill(
        &mut self,
        file: Id,
        range: Range<u64>,
        byte: u8,
        record: fn(&mut Disk, Id, Range<u64>, Before<'_>) -> Stamp,
    ) {
        let contents = &mut self.files[file as usize];
        record(&mut self.disk, file, range.clone(), before(contents, range.start));
        contents.resize(contents.len().max(range.end as usize), 0);
        contents[range.start as usize..range.end as usize].fill(byte);
    }

    fn resize(&mut self, file: Id, length: u64) {
        let contents = &mut self.files[file as usize];
        self.disk.resize(file, length, before(contents, length));
        contents.resize(length as usize, 0);
    }

    /// Returns the paths after some directory operations are undone. Each must find its names as it has left them.
    fn paths(&self, lost: &[Stamp]) -> BTreeMap<String, Object> {
        let mut names = self.names.clone();
        for (_, change) in self.disk.unsynced_names().rev().filter(|(stamp, _)| lost.contains(stamp)) {
            for (name, [before, after]) in entries(change) {
                assert_eq!(set(&mut names, name, before), after, "cannot undo {change:?}");
            }
        }

        let mut paths = BTreeMap::new();
        let mut directories = vec![(String::new(), 0)];
        while let Some((prefix, directory)) = directories.pop() {
            for (name, &object) in names.iter().filter(|(name, _)| name.directory == directory) {
                let path = format!("{prefix}{}", name.name.display());
                directories.push((format!("{path}/"), object.id));
                paths.insert(path, object);
            }
        }
        paths
    }

    fn name(&self, path: &str) -> Option<Name> {
        let (parent, name) = path.rsplit_once('/').unwrap_or(("", path));
        Some(Name { directory: self.object(parent)?.id, name: name.into() })
    }

    fn object(&self, path: &str) -> Option<Object> {
        if path.is_empty() {
            Some(Object { id: 0, is_directory: true })
        } else {
            self.names.get(&self.name(path)?).copied()
        }
    }
}

impl Contents for Machine {
    fn length(&self, file: Id) -> u64 {
        self.files[file as usize].len() as u64
    }

    fn read(&self, file: Id, offset: u64, buffer: &mut [u8]) {
        buffer.copy_from_slice(&self.files[file as usize][offset as usize..][..buffer.len()]);
    }
}

/// Returns a text such as `a=7x4096,0x10 d/`, with the byte and the length of each run.
pub(crate) fn describe(tree: &Tree) -> String {
    let describe = |(path, contents): (&String, &Option<Vec<u8>>)| {
        let Some(bytes) = contents else { return format!("{path}/") };
        let runs: Vec<_> = bytes.chunk_by(u8::eq).map(|run| format!("{}x{}", run[0], run.len())).collect();
        format!("{path}={}", runs.join(","))
    };
    tree.iter().map(describe).collect::<Vec<_>>().join(" ")
}

fn before(contents: &[u8], offset: u64) -> Before<'_> {
    Before { length: contents.len() as u64, bytes: contents.get(offset as usize..).unwrap_or_default() }
}

/// Returns the names of a change, each with its objects before and after it.
fn entries(change: &NameChange) -> Vec<(Name, [Option<Object>; 2])> {
    match change.clone() {
        NameChange::Create { name, object } | NameChange::Link { name, object } => vec![(name, [None, Some(object)])],
        NameChange::Remove { name, object } => vec![(name, [Some(object), None])],
        NameChange::Rename { from, to, object, replaced } => {
            vec![(from, [Some(object), None]), (to, [replaced, Some(object)])]
        }
        NameChange::Exchange { names: [one, other], objects: [first, second] } => {
            vec![(one, [Some(first), Some(second)]), (other, [Some(second), Some(first)])]
        }
    }
}

fn set(names: &mut BTreeMap<Name, Object>, name: Name, object: Option<Object>) -> Option<Object> {
    match object {
        Some(object) => names.insert(name, object),
        None => names.remove(&name),
    }
}
