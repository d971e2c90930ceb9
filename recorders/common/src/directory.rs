//! The directory of a simulated node, in which a crash loses the changes that were not synced.
//!
//! The files are real, so the simulation sees neither writes nor syncs. The storage reports each sync with [`synced`],
//! which takes a copy, and a crash rebuilds the directory from those copies. As on Linux, the sync of a file makes its
//! contents durable, and the sync of a directory the names in it.

use crate::sim::Schedule;
use proofmark_base::lock;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use tempfile::TempDir;

/// Reports that a file or a directory has just been synced. Call it after each sync of your storage, on any thread.
///
/// From the first call on, a simulated crash can discard all other changes in the node's directory. A new, renamed or
/// removed name is durable only after the sync of its directory. Outside a simulation, this does nothing.
///
/// # Errors
/// If the path is in the directory of a simulated node, and cannot be read.
pub fn synced(path: impl AsRef<Path>) -> io::Result<()> {
    // Other systems do not show the identity of a file.
    if !cfg!(unix) || IS_CRASHING.get() || lock(&DIRECTORIES).is_empty() {
        return Ok(());
    }
    let resolved = path.as_ref().canonicalize();
    let path = resolved.as_deref().unwrap_or(path.as_ref());
    let directories = lock(&DIRECTORIES);
    let Some(durable) = path.ancestors().find_map(|root| directories.get(root)).cloned() else { return Ok(()) };
    drop(directories);
    lock(&durable).sync(path).map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))
}

/// Stops a storage, and ignores the syncs that this thread reports meanwhile. A real crash would run no `Drop`.
pub fn ignoring_syncs<T>(stop: impl FnOnce() -> T) -> T {
    struct Reset;
    impl Drop for Reset {
        fn drop(&mut self) {
            IS_CRASHING.set(false);
        }
    }
    IS_CRASHING.set(true);
    let _reset = Reset;
    stop()
}

/// The temporary directory of one node. It is removed when this is dropped.
pub struct Directory {
    root: PathBuf,
    durable: Arc<Mutex<Durable>>,
    _temporary: TempDir,
}

/// The part of a directory that survives each crash.
struct Durable {
    root: PathBuf,
    /// A directory with a hard link to each of the `objects` that is no directory, so that its inode is not reused.
    links: PathBuf,
    schedule: Schedule,
    tracking: Tracking,
    /// The files and directories by their inodes. They include all that `names` refers to.
    objects: BTreeMap<u64, Object>,
    names: Names,
}

/// The inode for each name, with the inode of the directory that has the name.
type Names = BTreeMap<(u64, OsString), u64>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Tracking {
    /// The storage has not reported a sync yet.
    Off,
    /// Likewise, but its files have survived a crash, and so count as durable.
    OffAfterCrash,
    On,
}

enum Object {
    /// A regular file, with its synced contents.
    File(Vec<u8>),
    /// A directory. The handle keeps its inode from being reused.
    Directory { _handle: File },
    /// An object without contents to sync, such as a symbolic link.
    Other,
}

impl Directory {
    /// Creates an empty directory for a node of this run.
    ///
    /// # Errors
    /// If it cannot be created.
    pub fn new(schedule: &Schedule) -> io::Result<Self> {
        let temporary = TempDir::with_prefix("proofmark-")?;
        let parent = temporary.path().canonicalize()?;
        let (root, links) = (parent.join("node"), parent.join("links"));
        fs::create_dir(&root)?;
        fs::create_dir(&links)?;
        let durable = Arc::new(Mutex::new(Durable {
            root: root.clone(),
            links,
            schedule: schedule.clone(),
            tracking: Tracking::Off,
            objects: BTreeMap::new(),
            names: Names::new(),
        }));
        lock(&DIRECTORIES).insert(root.clone(), Arc::clone(&durable));
        Ok(Self { root, durable, _temporary: temporary })
    }

    /// Returns its path.
    pub fn path(&self) -> &Path {
        &self.root
    }

    /// Applies a crash, which keeps all unsynced changes or none. It keeps all if the storage has reported no sync.
    /// Whatever survives is durable from then on.
    ///
    /// # Errors
    /// If the files cannot be read or written.
    pub fn crash(&self, keeps_unsynced: bool) -> io::Result<()> {
        let mut durable = lock(&self.durable);
        if durable.tracking != Tracking::On {
            durable.tracking = Tracking::OffAfterCrash;
            return Ok(());
        }
        if !keeps_unsynced {
            durable.schedule.note(|coverage| coverage.has_rebuilt_directory = true);
            for entry in fs::read_dir(&self.root)? {
                let entry = entry?;
                let remove = if entry.file_type()?.is_dir() { fs::remove_dir_all } else { fs::remove_file };
                remove(entry.path())?;
            }
            durable.rebuild(&self.root, inode(&fs::metadata(&self.root)?))?;
        }
        durable.sync_everything()
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        lock(&DIRECTORIES).remove(&self.root);
    }
}

impl Durable {
    fn sync(&mut self, path: &Path) -> io::Result<()> {
        let metadata = fs::metadata(path)?;
        if self.tracking == Tracking::OffAfterCrash {
            self.sync_everything()?;
        }
        self.tracking = Tracking::On;
        self.schedule.note(|coverage| coverage.can_lose_unsynced = true);

        if metadata.is_dir() {
            return self.sync_names(inode(&metadata));
        }
        self.add(path, &metadata)?;
        self.sync_contents(inode(&metadata))
    }

    fn sync_contents(&mut self, file: u64) -> io::Result<()> {
        let link = self.link(file);
        if let Some(Object::File(contents)) = self.objects.get_mut(&file) {
            *contents = fs::read(link)?;
        }
        Ok(())
    }

    fn sync_names(&mut self, directory: u64) -> io::Result<()> {
        let current = self.current_names()?;
        // A rename is atomic, so a move from or to another directory becomes durable in both.
        let here = self.names.iter().chain(&current).filter(|((parent, _), _)| *parent == directory);
        let affected: BTreeSet<u64> = here.map(|(_, object)| *object).collect();
        self.names.retain(|_, object| !affected.contains(object));
        let changed = current.iter().filter(|(_, object)| affected.contains(object));
        self.names.extend(changed.map(|(name, object)| (name.clone(), *object)));
        self.forget_unused(&current)
    }

    fn sync_everything(&mut self) -> io::Result<()> {
        self.names = self.current_names()?;
        self.forget_unused(&Names::new())?;
        let objects: Vec<u64> = self.objects.keys().copied().collect();
        objects.into_iter().try_for_each(|object| self.sync_contents(object))
    }

    /// Returns the names that the storage sees now, and adds their objects.
    fn current_names(&mut self) -> io::Result<Names> {
        let mut names = Names::new();
        let root = self.root.clone();
        self.scan(&root, inode(&fs::metadata(&root)?), &mut names)?;
        Ok(names)
    }

    fn scan(&mut self, path: &Path, directory: u64, names: &mut Names) -> io::Result<()> {
        for entry in fs::read_dir(path)? {
            let entry = entry?;
            let scanned = entry.metadata().and_then(|metadata| {
                self.add(&entry.path(), &metadata)?;
                names.insert((directory, entry.file_name()), inode(&metadata));
                if metadata.is_dir() { self.scan(&entry.path(), inode(&metadata), names) } else { Ok(()) }
            });
            match scanned {
                // Another thread of the storage has removed it meanwhile.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                scanned => scanned?,
            }
        }
        Ok(())
    }

    /// Adds an object without synced contents, unless it is known.
    fn add(&mut self, path: &Path, metadata: &Metadata) -> io::Result<()> {
        if self.objects.contains_key(&inode(metadata)) {
            return Ok(());
        }
        let object = if metadata.is_dir() {
            Object::Directory { _handle: File::open(path)? }
        } else {
            fs::hard_link(path, self.link(inode(metadata)))?;
            if metadata.is_file() { Object::File(Vec::new()) } else { Object::Other }
        };
        self.objects.insert(inode(metadata), object);
        Ok(())
    }

    /// Frees the objects that have neither a durable name nor one of these.
    fn forget_unused(&mut self, current: &Names) -> io::Result<()> {
        let used: BTreeSet<u64> = self.names.values().chain(current.values()).copied().collect();
        let unused: Vec<_> = self.objects.extract_if(.., |object, _| !used.contains(object)).collect();
        for (number, object) in unused {
            if !matches!(object, Object::Directory { .. }) {
                fs::remove_file(self.link(number))?;
            }
        }
        Ok(())
    }

    /// Fills an empty directory with the durable names and contents of another.
    fn rebuild(&self, path: &Path, directory: u64) -> io::Result<()> {
        for ((_, name), &object) in self.names.iter().filter(|((parent, _), _)| *parent == directory) {
            let path = path.join(name);
            match &self.objects[&object] {
                Object::Directory { .. } => {
                    fs::create_dir(&path)?;
                    self.rebuild(&path, object)?;
                }
                Object::File(contents) => {
                    fs::hard_link(self.link(object), &path)?;
                    if fs::read(&path)? != *contents {
                        fs::write(&path, contents)?;
                    }
                }
                Object::Other => fs::hard_link(self.link(object), &path)?,
            }
        }
        Ok(())
    }

    fn link(&self, object: u64) -> PathBuf {
        self.links.join(object.to_string())
    }
}

fn inode(metadata: &Metadata) -> u64 {
    cfg_select! {
        unix => std::os::unix::fs::MetadataExt::ino(metadata),
        _ => unreachable!("no sync is tracked here, so {metadata:?} needs no inode"),
    }
}

/// The directories of all running simulations, by their paths.
static DIRECTORIES: Mutex<BTreeMap<PathBuf, Arc<Mutex<Durable>>>> = Mutex::new(BTreeMap::new());

thread_local! {
    static IS_CRASHING: Cell<bool> = const { Cell::new(false) };
}

#[cfg(all(test, unix))]
mod tests {
    use super::{Directory, ignoring_syncs, synced};
    use crate::sim::{Plan, Schedule};
    use std::fs;
    use std::path::Path;

    /// Runs commands such as `write a 1; sync a; lose`, and returns the files with their contents.
    fn after(script: &str) -> String {
        let directory = Directory::new(&Schedule::new(&Plan::new(0, 0, Vec::new()), 1)).unwrap();
        let path = |name: &str| directory.path().join(name);
        for command in script.split("; ") {
            let done = match command.split(' ').collect::<Vec<_>>()[..] {
                ["write", name, text] => fs::write(path(name), text),
                ["mkdir", name] => fs::create_dir(path(name)),
                ["rename", from, to] => fs::rename(path(from), path(to)),
                ["remove", name] => fs::remove_file(path(name)),
                ["sync", name] => synced(path(name)),
                ["sync-in-drop", name] => ignoring_syncs(|| synced(path(name))),
                ["lose"] => directory.crash(false),
                ["keep"] => directory.crash(true),
                _ => panic!("`{command}` is unknown"),
            };
            done.unwrap_or_else(|error| panic!("{command}: {error}"));
        }
        list(directory.path())
    }

    fn list(path: &Path) -> String {
        if path.is_file() {
            return format!("={}", fs::read_to_string(path).unwrap());
        }
        let entries = fs::read_dir(path).unwrap().map(Result::unwrap);
        let mut lines: Vec<_> = entries.map(|it| format!("{}{}", it.file_name().display(), list(&it.path()))).collect();
        lines.sort();
        format!("[{}]", lines.join(" "))
    }

    #[test]
    fn a_crash_keeps_the_synced_contents_under_the_synced_names() {
        for (changes, expected) in [
            ("write a 2", "[a=1]"),
            ("write a 2; sync a", "[a=2]"),
            ("write a 2; sync-in-drop a", "[a=1]"),
            ("write b 2; sync b", "[a=1]"),
            ("write b 2; sync .", "[a=1 b=]"),
            ("remove a", "[a=1]"),
            ("remove a; sync .", "[]"),
            ("remove a; write a 2; sync a", "[a=1]"),
            ("write b 2; sync b; rename b a; write b 3; sync b", "[a=1]"),
            ("write b 2; rename b a; sync .", "[a=]"),
            ("write b 2; sync b; rename b a; sync .", "[a=2]"),
            ("mkdir d; write d/b 2; sync d/b; sync d", "[a=1]"),
            ("mkdir d; write d/b 2; sync d/b; sync d; rename d e; sync .", "[a=1 e[b=2]]"),
            ("mkdir d; sync .; rename a d/a; sync d", "[d[a=1]]"),
            ("mkdir d; sync .; rename a d/a; sync .", "[d[a=1]]"),
            ("mkdir d; write d/b 2; keep; write d/b 3; lose; remove d/b", "[a=1 d[b=2]]"),
        ] {
            assert_eq!(after(&format!("write a 1; sync a; sync .; {changes}; lose")), expected, "{changes}");
        }
    }

    #[test]
    fn files_are_kept_until_a_sync_is_reported() {
        assert_eq!(after("write a 1; lose; write b 2; lose"), "[a=1 b=2]");
        assert_eq!(after("write a 1; lose; sync a; write b 2; lose"), "[a=1]");
    }

    #[test]
    fn only_a_path_of_a_simulation_must_exist() {
        let directory = Directory::new(&Schedule::new(&Plan::new(0, 0, Vec::new()), 1)).unwrap();
        assert!(synced(directory.path().join("missing")).unwrap_err().to_string().contains("missing"));
        synced(directory.path().with_file_name("missing")).unwrap();
    }
}
