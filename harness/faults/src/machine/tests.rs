//! Recording and undoing on real files, without a tracer. `proofmark_scenario::disk` tests the rules, and `tests/machine.rs` the
//! system calls.

use super::disk::{Disk, Edit, Scope};
use super::file::id_of;
use super::names::Entry;
use proofmark_scenario::Rng;
use proofmark_scenario::disk::{Durability, Id, SECTOR, Settings};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, chown, symlink};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::{fs, io};
use tempfile::TempDir;

/// Changes a directory, and tells its disk as the tracer does.
struct Node {
    disk: Disk,
    _parent: TempDir,
}

/// The contents of each file and the target of each link. A directory has `None`.
type Tree = BTreeMap<PathBuf, Option<Vec<u8>>>;

impl Node {
    fn new(durability: Durability) -> Self {
        let directory = TempDir::new().unwrap();
        let root = directory.path().canonicalize().unwrap().join("node");
        fs::create_dir(&root).unwrap();
        Self { disk: Disk::new(root, Settings { durability, atomic_sectors: true }), _parent: directory }
    }

    fn path(&self, name: &str) -> PathBuf {
        match name.strip_prefix("../") {
            Some(outside) => self.disk.root.with_file_name(outside),
            None => self.disk.root.join(name),
        }
    }

    fn change<T>(&mut self, names: &[&str], call: impl FnOnce(&[PathBuf]) -> io::Result<T>) {
        let paths: Vec<_> = names.iter().map(|name| self.path(name)).collect();
        let entries: Option<_> = paths.iter().map(|path| Entry::look_up(path.clone()).unwrap()).collect();
        _ = call(&paths);
        if let Some(entries) = entries {
            self.disk.change_names(entries);
        }
    }

    fn create(&mut self, name: &str) {
        self.change(&[name], |paths| fs::File::create_new(&paths[0]));
    }

    fn rename(&mut self, from: &str, to: &str) {
        self.change(&[from, to], |paths| fs::rename(&paths[0], &paths[1]));
    }

    fn open(&mut self, name: &str) -> Option<(Id, fs::File)> {
        let path = self.path(name);
        let id = id_of(&fs::symlink_metadata(&path).ok().filter(fs::Metadata::is_file)?);
        self.disk.open(id, &path).unwrap();
        Some((id, fs::File::options().write(true).open(path).unwrap()))
    }

    fn write(&mut self, name: &str, offset: u64, bytes: &[u8]) {
        if let Some((id, file)) = self.open(name) {
            self.disk.edit(id, Edit::Write(offset..offset + bytes.len() as u64)).unwrap();
            file.write_all_at(bytes, offset).unwrap();
        }
    }

    fn truncate(&mut self, name: &str, size: u64) {
        if let Some((id, file)) = self.open(name) {
            self.disk.edit(id, Edit::Resize(size)).unwrap();
            file.set_len(size).unwrap();
        }
    }

    fn sync(&mut self, name: &str) {
        if let Ok(metadata) = fs::symlink_metadata(self.path(name)) {
            let scope = if metadata.is_dir() { Scope::Directory } else { Scope::File };
            self.disk.sync(&[scope(id_of(&metadata))]).unwrap();
        }
    }

    /// Creates durable files.
    fn with(mut self, files: &[(&str, &str)]) -> Self {
        for (name, text) in files {
            self.create(name);
            self.write(name, 0, text.as_bytes());
        }
        self.disk.sync(&[Scope::All]).unwrap();
        self
    }

    /// Makes a random call, which often fails.
    fn act(&mut self, rng: &mut Rng) {
        let [name, other] = [(); 2].map(|()| *rng.pick(&["a", "b", "c", "d", "d/a", "d/b", "c/a"]).unwrap());
        match rng.below(12) {
            0 | 1 => self.create(name),
            2 => self.change(&[name], |paths| fs::create_dir(&paths[0])),
            3 => self.change(&[name], |paths| fs::remove_file(&paths[0]).or_else(|_| fs::remove_dir(&paths[0]))),
            4 | 5 => self.rename(name, other),
            6 => {
                let original = self.path(other);
                self.change(&[name], |paths| fs::hard_link(original, &paths[0]));
            }
            7 => self.change(&[name], |paths| symlink("nowhere", &paths[0])),
            8 => self.truncate(name, rng.below(3) * 700),
            _ => self.write(name, rng.below(2_000), &vec![1 + rng.below(255) as u8; rng.below(1_500) as usize]),
        }
    }

    fn crash(&mut self, tears: bool, seed: u64) -> Vec<String> {
        let mut rng = Rng::of(seed, &[]);
        let below = &mut |limit| rng.below(limit);
        self.disk.crash(|states| if tears { states.random(below) } else { states.all_lost() }).unwrap()
    }

    fn tree(&self) -> Tree {
        let mut tree = Tree::new();
        let mut directories = vec![self.disk.root.clone()];
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
                let target = fs::read_link(entry.path()).map(|it| it.into_os_string().into_encoded_bytes());
                let contents = target.or_else(|_| fs::read(entry.path())).ok();
                directories.extend(contents.is_none().then(|| entry.path()));
                tree.insert(entry.path().strip_prefix(&self.disk.root).unwrap().to_owned(), contents);
            }
        }
        tree
    }

    /// Returns a text such as `a=old b=`.
    fn text(&self) -> String {
        let show = |(name, contents): (PathBuf, Option<Vec<u8>>)| {
            format!("{}={}", name.display(), String::from_utf8(contents.unwrap_or_default()).unwrap())
        };
        self.tree().into_iter().map(show).collect::<Vec<_>>().join(" ")
    }
}

/// Returns the files after a crash with ext4's rules and with the strict ones.
fn after(steps: impl Fn(&mut Node)) -> [String; 2] {
    [Durability::Ext4, Durability::Strict].map(|durability| {
        let mut node = Node::new(durability).with(&[("a", "old"), ("z", "")]);
        steps(&mut node);
        node.crash(false, 0);
        node.text()
    })
}

/// fsync(2): "Calling `fsync()` does not necessarily ensure that the entry in the directory containing the file has
/// also reached disk."
#[test]
fn only_ext4_keeps_the_name_of_a_new_file_that_was_synced() {
    let create = |node: &mut Node| {
        node.create("b");
        node.write("b", 0, b"new");
        node.sync("b");
    };
    assert_eq!(after(create), ["a=old b=new z=", "a=old z="]);
    let with_directory = |node: &mut Node| {
        create(node);
        node.sync("");
    };
    assert_eq!(after(with_directory), ["a=old b=new z="; 2]);
}

#[test]
fn a_rename_across_the_border_of_the_directory_is_undone() {
    let mut node = Node::new(Durability::Ext4).with(&[("a", "old"), ("b", "moved"), ("c", "deleted")]);
    for text in ["first", "second"] {
        fs::write(node.path("../new"), text).unwrap();
        node.rename("../new", "a");
    }
    node.rename("b", "../b");
    node.rename("c", "../c");
    fs::remove_file(node.path("../c")).unwrap();

    node.crash(false, 0);
    assert_eq!(node.text(), "a=old b=moved c=deleted");
    assert_eq!(fs::read_to_string(node.path("../new")).unwrap(), "second");
    assert!(!node.path("../b").exists());
}

#[test]
fn a_name_is_lost_in_a_directory_whose_later_rename_survives() {
    let steps = |node: &mut Node| {
        node.change(&["d"], |paths| fs::create_dir(&paths[0]));
        node.create("d/f");
        node.rename("d", "e");
        node.sync("");
    };
    assert_eq!(after(steps), ["a=old e= e/f= z=", "a=old e= z="]);
}

#[test]
fn an_undone_change_keeps_the_metadata() {
    let mut node = Node::new(Durability::Strict);
    fs::create_dir(node.path("d")).unwrap();
    node = node.with(&[("written", "old"), ("d/removed", "old")]);
    let paths = ["written", "d/removed", "d"].map(|name| node.path(name));
    for path in &paths {
        // These two need root and a file system with extended attributes.
        _ = chown(path, Some(1), Some(2));
        _ = rustix::fs::setxattr(path, "user.tag", b"tag", rustix::fs::XattrFlags::empty());
        fs::set_permissions(path, fs::Permissions::from_mode(0o741)).unwrap();
        fs::File::open(path).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    }
    let metadata_of = |path: &PathBuf| {
        let metadata = fs::metadata(path).unwrap();
        let mut tag = [0_u8; 3];
        _ = rustix::fs::getxattr(path, "user.tag", &mut tag);
        (metadata.uid(), metadata.gid(), metadata.mode(), metadata.mtime(), tag)
    };
    let before = paths.each_ref().map(metadata_of);

    node.write("written", 0, b"new");
    node.write("d/removed", 0, b"new");
    node.change(&["d/removed"], |paths| fs::remove_file(&paths[0]));
    node.change(&["d"], |paths| fs::remove_dir(&paths[0]));
    node.crash(false, 0);
    assert_eq!(paths.each_ref().map(metadata_of), before);
}

#[test]
fn a_durable_file_survives_its_move_into_a_directory_whose_name_is_not_synced() {
    let steps = |node: &mut Node| {
        node.change(&["d"], |paths| fs::create_dir(&paths[0]));
        node.rename("a", "d/a");
        node.sync("d");
    };
    assert_eq!(after(steps), ["d= d/a=old z="; 2]);
}

#[test]
fn hard_links_come_back_as_one_file() {
    let mut node = Node::new(Durability::Strict).with(&[("a", "old")]);
    fs::hard_link(node.path("a"), node.path("b")).unwrap();
    for name in ["a", "b"] {
        node.change(&[name], |paths| fs::remove_file(&paths[0]));
    }
    node.crash(false, 0);
    node.write("a", 0, b"new");
    assert_eq!(node.text(), "a=new b=new");
}

#[test]
fn a_sync_covers_only_the_writes_before_its_start() {
    let steps = |node: &mut Node| {
        node.write("a", 3, b"1");
        let scopes = [Scope::File(node.open("a").unwrap().0)];
        let until = node.disk.begin_sync(&scopes).unwrap();
        node.write("a", 4, b"2");
        node.disk.end_sync(&scopes, until);
    };
    assert_eq!(after(steps), ["a=old1 z="; 2]);
}

#[test]
fn a_crash_names_what_it_has_lost() {
    let mut node = Node::new(Durability::Strict).with(&[("a", &"x".repeat(5_000)), ("b", "")]);
    node.write("a", 10, b"xyzx");
    node.write("a", 5_000, b"tail");
    node.rename("a", "b");
    node.create("c");
    assert_eq!(
        node.crash(false, 0),
        ["the bytes 11..13, 5000..5004 of b", "the rename of a to b", "the creation of c"]
    );
    assert_eq!(node.crash(false, 0), [""; 0]);
}

#[test]
fn a_crash_undoes_any_calls_since_the_last_sync_of_everything() {
    for seed in 0..300 {
        let (mut node, rng) = (Node::new(Durability::Strict), &mut Rng::of(seed, &[]));
        (0..30).for_each(|_| node.act(rng));
        node.disk.sync(&[Scope::All]).unwrap();
        let synced = node.tree();
        (0..30).for_each(|_| node.act(rng));
        node.crash(false, seed);
        assert_eq!(node.tree(), synced, "seed {seed}");
    }
}

#[test]
fn no_crash_loses_a_file_that_was_synced_with_its_directories() {
    for seed in 0..600 {
        let rng = &mut Rng::of(seed, &[]);
        let mut node = Node::new(if rng.one_in(2) { Durability::Ext4 } else { Durability::Strict });
        for _ in 0..40 {
            node.act(rng);
            if rng.one_in(10) {
                node.sync(rng.pick(&["", "a", "c", "d"]).unwrap());
            }
        }
        let mut promised = node.tree();
        promised
            .retain(|name, contents| contents.is_some() && rng.one_in(2) && !node.disk.root.join(name).is_symlink());
        for name in promised.keys().flat_map(|name| name.ancestors()) {
            node.sync(name.to_str().unwrap());
        }
        node.crash(rng.one_in(2), seed);
        let tree = node.tree();
        assert!(promised.iter().all(|(name, contents)| tree.get(name) == Some(contents)), "seed {seed}");
    }
}

#[test]
fn the_names_on_ext4_are_those_of_some_time_since_the_last_sync() {
    let names = |node: &Node| node.tree().into_keys().collect::<Vec<_>>();
    let mut positions = BTreeSet::new();
    for seed in 0..300 {
        let (mut node, rng) = (Node::new(Durability::Ext4), &mut Rng::of(seed, &[]));
        (0..20).for_each(|_| node.act(rng));
        node.sync("");
        let mut states = vec![names(&node)];
        for _ in 0..10 {
            node.act(rng);
            states.push(names(&node));
        }
        node.crash(true, seed);
        let names = names(&node);
        positions.insert(states.iter().position(|state| *state == names).unwrap_or_else(|| panic!("seed {seed}")));
    }
    assert_eq!(positions.len(), 11);
}

#[test]
fn a_torn_write_keeps_whole_sectors_in_any_order_and_may_leave_zeros() {
    let mut outcomes = BTreeSet::new();
    for seed in 0..500 {
        let mut node = Node::new(Durability::Strict).with(&[("a", &"o".repeat(2 * SECTOR as usize))]);
        node.write("a", 0, &[b'n'; 2 * SECTOR as usize]);
        node.write("a", 2 * SECTOR, &[b'n'; 2 * SECTOR as usize]);
        node.crash(true, seed);
        let contents = fs::read(node.path("a")).unwrap();
        let sectors = contents.chunks(SECTOR as usize);
        assert!(sectors.clone().all(|sector| sector == [sector[0]; SECTOR as usize]), "seed {seed}");
        outcomes.insert(sectors.map(|sector| char::from(sector[0])).collect::<String>());
    }
    for expected in ["nn", "nnnn", "nonn", "onnn", "oo"] {
        assert!(outcomes.contains(expected), "{outcomes:?}");
    }
    assert!(outcomes.iter().any(|outcome| outcome.ends_with('\0')), "{outcomes:?}");
}

#[test]
fn damage_hits_only_data_that_the_node_has_written_and_outlasts_a_crash() {
    let mut kinds = BTreeSet::new();
    for seed in 0..40 {
        let mut node = Node::new(Durability::Ext4).with(&[("other", "text"), ("wal", "")]);
        fs::write(node.path("wal.conf"), "given by the test").unwrap();
        node.truncate("wal", 100_000);
        node.write("wal", 0, b"records");
        let mut before = node.tree();
        let damage = node.disk.damage("wal", &mut Rng::of(seed, &[])).unwrap().unwrap();
        node.crash(false, seed);
        let mut after = node.tree();
        let [old, new] = [&mut before, &mut after].map(|tree| tree.remove(Path::new("wal")).unwrap().unwrap());
        assert_eq!(after, before);
        let flipped: u32 = old.iter().zip(&new).take(7).map(|(old, new)| (old ^ new).count_ones()).sum();
        assert!(if damage.ends_with("flipped") { flipped == 1 } else { flipped == 0 && new.len() < 7 }, "{damage}");
        kinds.insert(flipped);
    }
    assert_eq!(kinds.len(), 2);
    assert_eq!(Node::new(Durability::Ext4).disk.damage("", &mut Rng::of(0, &[])).unwrap(), None);
}
