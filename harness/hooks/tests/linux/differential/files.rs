//! Calls for files, directories and mappings. No path leads out of the test's directory.

use super::{Process, pick, runs, show};
use crate::support::{Mapping, checked};
use nix::fcntl::{AT_FDCWD, FallocateFlags, FcntlArg, OFlag, RenameFlags, fallocate, fcntl, open, openat, renameat2};
use nix::sys::stat::Mode;
use nix::unistd::{Whence, ftruncate, lseek, truncate};
use proofmark_sim::Rng;
use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, IoSlice, IoSliceMut, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

pub struct Files {
    root: PathBuf,
    slots: [Option<File>; SLOTS],
    /// A mapping, with the file that gives its valid length.
    mapping: Option<(Mapping, File)>,
}

#[derive(Clone, Debug)]
pub enum Call {
    Open { slot: usize, path: String, flags: OFlag },
    OpenAt { slot: usize, directory: usize, name: &'static str, flags: OFlag },
    Duplicate { slot: usize, from: usize },
    Close(usize),
    At(String, PathCall),
    On(usize, FileCall),
    Map { slot: usize, access: i32, flags: i32 },
    Load(usize),
    Store(usize, u8),
    SyncPage(usize),
    Unmap,
    ReadEverything,
}

#[derive(Clone, Debug)]
pub enum PathCall {
    CreateDirectory,
    RemoveDirectory,
    Unlink,
    Rename(String, RenameFlags),
    Link(String),
    Truncate(i64),
    Stat,
    List,
    ReadLink,
}

#[derive(Clone, Copy, Debug)]
pub enum FileCall {
    Read(usize),
    ReadAt { offset: i64, length: usize },
    ReadParts(usize),
    Write { byte: u8, length: usize },
    WriteAt { offset: i64, byte: u8, length: usize },
    WriteParts { byte: u8, length: usize },
    Seek(i64, Whence),
    Truncate(i64),
    Allocate { mode: FallocateFlags, offset: i64, length: usize },
    Sync,
    Stat,
    Lock(i32),
    GetFlags,
    SetFlags(OFlag),
    Listen,
}

impl Process for Files {
    type Call = Call;
    const REAL_PAUSES_MS: &[u64] = &[0];
    const ERRORS: &[i32] = &[
        libc::EACCES,
        libc::EAGAIN,
        libc::EBADF,
        libc::EBUSY,
        libc::EEXIST,
        libc::EINVAL,
        libc::EISDIR,
        libc::ENAMETOOLONG,
        libc::ENODEV,
        libc::ENOENT,
        libc::ENOTDIR,
        libc::ENOTEMPTY,
        libc::ENOTSOCK,
        libc::EPERM,
    ];

    fn generate(rng: &mut Rng) -> Vec<Call> {
        let mut calls = vec![
            Call::At("a".into(), PathCall::CreateDirectory),
            Call::Open { slot: 0, path: "b".into(), flags: OFlag::O_RDWR | OFlag::O_CREAT },
            Call::Open { slot: 1, path: pick(rng, &NAMES).into(), flags: OFlag::O_RDONLY },
        ];
        calls.extend((0..80).map(|_| random_call(rng)));
        calls.push(Call::ReadEverything);
        calls
    }

    fn duration_ms(call: &Call) -> u64 {
        if matches!(call, Call::SyncPage(_) | Call::On(_, FileCall::Sync)) { 3 } else { 0 }
    }

    fn may_send(_: &Call) -> bool {
        false
    }

    fn start(directory: &Path) -> Self {
        Self { root: directory.to_owned(), slots: Default::default(), mapping: None }
    }

    fn call(&mut self, call: &Call) -> Option<io::Result<String>> {
        Some(match *call {
            Call::Open { slot, ref path, flags } => {
                show(open(&self.path(path), flags, Mode::S_IRWXU).map(|new| self.slots[slot] = Some(new.into())))
            }
            Call::OpenAt { slot, directory, name, flags } => {
                let opened = openat(self.slots[directory].as_ref()?, name, flags, Mode::S_IRWXU);
                show(opened.map(|new| self.slots[slot] = Some(new.into())))
            }
            Call::Duplicate { slot, from } => {
                show(self.slots[from].as_ref()?.try_clone().map(|new| self.slots[slot] = Some(new)))
            }
            Call::Close(slot) => show(nix::unistd::close(self.slots[slot].take()?)),
            Call::At(ref from, PathCall::Rename(ref to, _)) if has_ambiguous_error([from, to]) => return None,
            Call::At(ref path, ref call) => self.call_at(&self.path(path), call),
            Call::On(slot, call) => call_on(self.slots[slot].as_ref()?, call)?,
            Call::Map { slot, access, flags } => {
                let file = self.slots[slot].as_ref()?.try_clone().unwrap();
                show(Mapping::new(&file, MAPPED_BYTES, access, flags).map(|new| self.mapping = Some((new, file))))
            }
            Call::Load(offset) => Ok(self.mapping_with(offset)?.load(offset).to_string()),
            Call::Store(offset, byte) => show(self.mapping_with(offset)?.store(offset, byte)),
            Call::SyncPage(offset) => show(self.mapping_with(offset)?.sync(offset)),
            Call::Unmap => self.mapping.take().map(|_| Ok(String::new()))?,
            Call::ReadEverything => read_tree(&self.root),
        })
    }
}

impl Files {
    fn call_at(&self, path: &Path, call: &PathCall) -> io::Result<String> {
        match call {
            PathCall::CreateDirectory => show(fs::create_dir(path)),
            PathCall::RemoveDirectory => show(fs::remove_dir(path)),
            PathCall::Unlink => show(fs::remove_file(path)),
            PathCall::Rename(to, flags) => show(renameat2(AT_FDCWD, path, AT_FDCWD, &self.path(to), *flags)),
            PathCall::Link(to) => show(fs::hard_link(path, self.path(to))),
            PathCall::Truncate(length) => show(truncate(path, *length)),
            PathCall::Stat => Ok(describe(&fs::metadata(path)?)),
            PathCall::List => read_tree(path),
            PathCall::ReadLink => show(fs::read_link(path)),
        }
    }

    fn path(&self, path: &str) -> PathBuf {
        self.root.join(path.replace("LONG", &"x".repeat(256)))
    }

    /// Returns the mapping if its file has a byte at an offset.
    fn mapping_with(&self, offset: usize) -> Option<&Mapping> {
        let (mapping, file) = self.mapping.as_ref()?;
        if file.metadata().unwrap().len() > offset as u64 { Some(mapping) } else { None }
    }
}

fn call_on(mut file: &File, call: FileCall) -> Option<io::Result<String>> {
    let mut buffer = vec![0; MAPPED_BYTES];
    Some(match call {
        FileCall::Read(length) => show(file.read(&mut buffer[..length]).map(|count| runs(&buffer[..count]))),
        FileCall::ReadAt { offset, length } => {
            show(file.read_at(&mut buffer[..length], offset as u64).map(|count| runs(&buffer[..count])))
        }
        FileCall::ReadParts(length) => {
            let (first, second) = buffer[..length + 2].split_at_mut(length);
            let read = file.read_vectored(&mut [first, second].map(IoSliceMut::new));
            show(read.map(|count| runs(&buffer[..count])))
        }
        FileCall::Write { byte, length } => show(file.write(&vec![byte; length])),
        FileCall::WriteAt { offset, byte, length } => show(file.write_at(&vec![byte; length], offset as u64)),
        FileCall::WriteParts { byte, length } => {
            show(file.write_vectored(&[IoSlice::new(&vec![byte; length]), IoSlice::new(&[!byte])]))
        }
        FileCall::Seek(..) if file.metadata().unwrap().is_dir() => return None,
        FileCall::Seek(offset, origin) => show(lseek(file, offset, origin)),
        FileCall::Truncate(length) => show(ftruncate(file, length)),
        FileCall::Allocate { mode, offset, length } => show(fallocate(file, mode, offset, length as i64)),
        FileCall::Sync => show(file.sync_data()),
        FileCall::Stat => file.metadata().map(|metadata| describe(&metadata)),
        // SAFETY: The call gets no pointer.
        FileCall::Lock(kind) => show(checked(unsafe { libc::flock(file.as_raw_fd(), kind | libc::LOCK_NB) })),
        FileCall::GetFlags => {
            show(fcntl(file, FcntlArg::F_GETFL).map(|flags| flags & (libc::O_ACCMODE | libc::O_APPEND)))
        }
        FileCall::SetFlags(flags) => show(fcntl(file, FcntlArg::F_SETFL(flags))),
        // SAFETY: The call gets no pointer.
        FileCall::Listen => show(checked(unsafe { libc::listen(file.as_raw_fd(), 1) })),
    })
}

/// Returns whether a rename may have both a trailing slash and one path within the other. Kernels differ in which of
/// these errors they find first.
fn has_ambiguous_error(paths: [&str; 2]) -> bool {
    paths.iter().any(|path| path.ends_with('/')) && paths.iter().any(|path| path.trim_end_matches('/').contains('/'))
}

fn describe(metadata: &Metadata) -> String {
    if metadata.is_dir() { "directory".into() } else { format!("{} bytes, {} links", metadata.len(), metadata.nlink()) }
}

fn read_tree(directory: &Path) -> io::Result<String> {
    let mut entries = BTreeMap::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let contents = if entry.file_type()?.is_dir() {
            read_tree(&entry.path())
        } else {
            show(fs::read(entry.path()).map(|bytes| runs(&bytes)))
        };
        entries.insert(entry.file_name(), contents?);
    }
    let entries: Vec<_> = entries.iter().map(|(name, contents)| format!("{}: {contents}", name.display())).collect();
    Ok(format!("{{{}}}", entries.join(", ")))
}

fn random_call(rng: &mut Rng) -> Call {
    let slot = rng.below(SLOTS as u64) as usize;
    let other = rng.below(SLOTS as u64) as usize;
    let offset = pick(rng, &SIZES);
    match rng.below(50) {
        0..6 => Call::Open { slot, path: random_path(rng), flags: random_flags(rng) },
        6 => Call::OpenAt { slot, directory: other, name: pick(rng, &NAMES), flags: random_flags(rng) },
        7 => Call::Duplicate { slot, from: other },
        8 => Call::Close(slot),
        9..12 => {
            let access = libc::PROT_READ | pick(rng, &[0, libc::PROT_WRITE]);
            Call::Map { slot, access, flags: pick(rng, &[libc::MAP_SHARED, libc::MAP_SHARED, libc::MAP_PRIVATE]) }
        }
        12..15 => Call::Load(offset),
        15..18 => Call::Store(offset, rng.below(256) as u8),
        18 if rng.one_in(2) => Call::SyncPage(offset),
        18 => Call::Unmap,
        19..31 => Call::At(random_path(rng), random_path_call(rng)),
        _ => Call::On(slot, random_file_call(rng)),
    }
}

fn random_path_call(rng: &mut Rng) -> PathCall {
    match rng.below(14) {
        0..3 => PathCall::CreateDirectory,
        3 => PathCall::RemoveDirectory,
        4 => PathCall::Unlink,
        5..7 => PathCall::Rename(random_path(rng), RenameFlags::empty()),
        7 => PathCall::Rename(random_path(rng), RenameFlags::RENAME_NOREPLACE),
        8..10 => PathCall::Link(random_path(rng)),
        10 => PathCall::Truncate(random_offset(rng)),
        11 => PathCall::Stat,
        12 => PathCall::List,
        _ => PathCall::ReadLink,
    }
}

fn random_file_call(rng: &mut Rng) -> FileCall {
    let offset = random_offset(rng);
    let length = pick(rng, &SIZES);
    let byte = rng.below(256) as u8;
    let keep_size = FallocateFlags::FALLOC_FL_KEEP_SIZE;
    match rng.below(20) {
        0 => FileCall::Read(length),
        1..3 => FileCall::ReadAt { offset, length },
        3 => FileCall::ReadParts(length),
        4..6 => FileCall::Write { byte, length },
        6..8 => FileCall::WriteAt { offset, byte, length },
        8 => FileCall::WriteParts { byte, length },
        9..11 => FileCall::Seek(offset, pick(rng, &[Whence::SeekSet, Whence::SeekCur, Whence::SeekEnd])),
        11 => FileCall::Truncate(offset),
        12..14 => {
            let mode =
                pick(rng, &[FallocateFlags::empty(), keep_size, keep_size | FallocateFlags::FALLOC_FL_PUNCH_HOLE]);
            FileCall::Allocate { mode, offset, length }
        }
        14 => FileCall::Stat,
        15..17 => FileCall::Lock(pick(rng, &[libc::LOCK_SH, libc::LOCK_EX, libc::LOCK_UN])),
        17 => FileCall::GetFlags,
        18 => FileCall::SetFlags(pick(rng, &[OFlag::empty(), OFlag::O_APPEND])),
        _ => pick(rng, &[FileCall::Sync, FileCall::Listen]),
    }
}

/// Returns a name, sometimes with a prefix or a suffix. Each `..` follows a name of its own.
fn random_path(rng: &mut Rng) -> String {
    let prefix =
        if rng.one_in(3) { pick(rng, &["a/", "a/", "c//", "a/c/", "./", "a/../", "c/../", "b/./"]) } else { "" };
    let name = if rng.one_in(30) { "LONG" } else { pick(rng, &NAMES) };
    let suffix = if rng.one_in(6) { pick(rng, &["/", "/", "/.", "/.."]) } else { "" };
    [prefix, name, suffix].concat()
}

fn random_flags(rng: &mut Rng) -> OFlag {
    let mut flags = pick(rng, &[OFlag::O_RDONLY, OFlag::O_WRONLY, OFlag::O_RDWR, OFlag::O_RDWR]);
    // The result of both together has changed in Linux 6.4.
    flags |= pick(rng, &[OFlag::O_CREAT, OFlag::O_CREAT, OFlag::O_CREAT, OFlag::empty(), OFlag::O_DIRECTORY]);
    for flag in [OFlag::O_EXCL, OFlag::O_TRUNC, OFlag::O_APPEND] {
        flags.set(flag, rng.one_in(6));
    }
    flags
}

fn random_offset(rng: &mut Rng) -> i64 {
    if rng.one_in(10) { -2 } else { pick(rng, &SIZES) as i64 }
}

const SLOTS: usize = 3;
const NAMES: [&str; 3] = ["a", "b", "c"];
/// Lengths and offsets, some of them at the end of a page.
const SIZES: [usize; 7] = [0, 1, 3, 100, 4_095, 4_096, 5_000];
const MAPPED_BYTES: usize = 8_192;
