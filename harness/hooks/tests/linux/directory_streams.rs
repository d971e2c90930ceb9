//! Makes the same calls of `dirent.h` on Linux and on a simulated host. The same assertions must hold for both.

use crate::support::{passes, simulation};
use libc::{DIR, c_long, dirent64};
use nix::dir::{Dir, Type};
use nix::errno::Errno;
use nix::fcntl::OFlag;
use nix::sys::stat::Mode;
use proofmark_sim::Plan;
use std::ffi::{CStr, CString};
use std::fs::{self, File};
use std::mem::offset_of;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::{future, io, iter, ptr};

/// The names in the directory that each test gets. Only `d` is a further directory.
const NAMES: [&str; 6] = [".", "..", "a", "b", "c", "d"];

fn on_linux_and_simulated(test: fn(&Path)) {
    let run = move |root: &Path| {
        fs::create_dir_all(root.join("d")).unwrap();
        for name in ["a", "b", "c"] {
            fs::write(root.join(name), "").unwrap();
        }
        test(root);
    };
    let real = tempfile::tempdir().unwrap();
    run(real.path());

    let empty = tempfile::tempdir().unwrap();
    let root = empty.path().join("simulated");
    let simulation = simulation(2, move |cluster| {
        let root = root.clone();
        cluster.server("a", async move || {
            run(&root);
            future::pending::<io::Result<()>>().await
        });
    });
    // The seed decides the order of the entries.
    for seed in 0..4 {
        passes(&simulation, &Plan::new(seed, 20, Vec::new()));
    }
    assert_eq!(fs::read_dir(&empty).unwrap().count(), 0);
}

/// A stream that is open until it is dropped.
struct Stream(*mut DIR);

impl Stream {
    fn open(path: &Path) -> Self {
        let path = CString::new(path.as_os_str().as_bytes()).unwrap();
        // SAFETY: The path ends with a NUL.
        let directory = unsafe { libc::opendir(path.as_ptr()) };
        assert!(!directory.is_null());
        Self(directory)
    }

    fn read(&self) -> Option<String> {
        Errno::clear();
        // SAFETY: The stream is open.
        let entry = unsafe { libc::readdir64(self.0) };
        if entry.is_null() {
            assert_eq!(Errno::last_raw(), 0);
            return None;
        }
        // SAFETY: The entry is valid until the next read, and its name ends with a NUL.
        let offset = unsafe { (*entry).d_off };
        // SAFETY: The name lies in the same entry.
        let name = unsafe { &raw const (*entry).d_name };
        // SAFETY: The name of an entry ends with a NUL.
        let name = unsafe { CStr::from_ptr(name.cast()) };
        assert_eq!(offset, self.tell());
        Some(name.to_str().unwrap().to_owned())
    }

    fn rest(&self) -> Vec<String> {
        iter::from_fn(|| self.read()).collect()
    }

    fn tell(&self) -> c_long {
        // SAFETY: The stream is open.
        unsafe { libc::telldir(self.0) }
    }

    fn seek(&self, position: c_long) {
        // SAFETY: The stream is open.
        unsafe { libc::seekdir(self.0, position) };
    }

    fn rewind(&self) {
        // SAFETY: The stream is open.
        unsafe { libc::rewinddir(self.0) };
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        // SAFETY: The stream is open, and this is its last use.
        assert_eq!(unsafe { libc::closedir(self.0) }, 0);
    }
}

fn sorted(mut names: Vec<String>) -> Vec<String> {
    names.sort();
    names
}

#[test]
fn each_iterator_of_nix_starts_again_and_sees_changes() {
    on_linux_and_simulated(|root| {
        let mut directory = Dir::open(root, OFlag::O_RDONLY, Mode::empty()).unwrap();
        let mut files = || {
            let files = directory.iter().map(Result::unwrap).filter(|entry| entry.file_type() == Some(Type::File));
            sorted(files.map(|entry| entry.file_name().to_str().unwrap().to_owned()).collect())
        };
        fs::remove_file(root.join("c")).unwrap();
        assert_eq!(files(), ["a", "b"]);
        fs::rename(root.join("a"), root.join("e")).unwrap();
        assert_eq!(files(), ["b", "e"]);

        // This reaches `dirfd`.
        let mut below = Dir::openat(&directory, "d", OFlag::O_RDONLY, Mode::empty()).unwrap();
        assert_eq!(below.iter().count(), 2);
    });
}

#[test]
fn rewinddir_repeats_the_entries_in_their_order() {
    on_linux_and_simulated(|root| {
        let stream = Stream::open(root);
        let names = stream.rest();
        assert_eq!(stream.read(), None);
        stream.rewind();
        assert_eq!(stream.rest(), names);
        assert_eq!(sorted(names), NAMES);
    });
}

#[test]
fn seekdir_returns_to_each_result_of_telldir() {
    on_linux_and_simulated(|root| {
        let stream = Stream::open(root);
        let mut positions = vec![stream.tell()];
        let mut names = Vec::new();
        while let Some(name) = stream.read() {
            names.push(name);
            positions.push(stream.tell());
        }
        for (index, &position) in positions.iter().enumerate().rev() {
            stream.seek(position);
            assert_eq!(stream.tell(), position);
            assert_eq!(stream.rest(), names[index..]);
        }

        // Removing an entry does not move the later ones.
        let next = 1 + names.iter().position(|name| root.join(name).is_file()).unwrap();
        fs::remove_file(root.join(&names[next - 1])).unwrap();
        stream.seek(positions[next]);
        assert_eq!(stream.rest(), names[next..]);
    });
}

#[test]
fn readdir_r_writes_no_more_than_the_longest_name_needs() {
    #[repr(align(8))]
    struct Buffer([u8; size_of::<dirent64>()]);

    on_linux_and_simulated(|root| {
        let longest = "x".repeat(255);
        fs::write(root.join(&longest), "").unwrap();
        let stream = Stream::open(root);
        let mut names = Vec::new();
        loop {
            let mut buffer = Buffer([0xff; _]);
            let entry = (&raw mut buffer).cast::<dirent64>();
            let mut result = ptr::dangling_mut::<dirent64>();
            let code = if names.len().is_multiple_of(2) {
                // SAFETY: The stream is open, and the buffer has the size and alignment of both types of entry.
                unsafe { libc::readdir_r(stream.0, entry.cast(), (&raw mut result).cast()) }
            } else {
                // SAFETY: The stream is open, and the buffer has the size and alignment of both types of entry.
                unsafe { libc::readdir64_r(stream.0, entry, &raw mut result) }
            };
            assert_eq!(code, 0);
            if result.is_null() {
                break;
            }

            assert_eq!(result, entry);
            let (name, padding) = buffer.0[offset_of!(dirent64, d_name)..].split_at(longest.len() + 1);
            assert_eq!(padding, [0xff; 5]);
            names.push(CStr::from_bytes_until_nul(name).unwrap().to_str().unwrap().to_owned());
        }
        assert_eq!(sorted(names), [&NAMES[..], &[&longest]].concat());
    });
}

#[test]
fn fdopendir_refuses_a_file_and_leaves_it_open() {
    on_linux_and_simulated(|root| {
        let file = File::open(root.join("a")).unwrap();
        // SAFETY: The call takes no pointer, and takes over only the descriptor of a directory.
        assert!(unsafe { libc::fdopendir(file.as_raw_fd()) }.is_null());
        assert_eq!(Errno::last(), Errno::ENOTDIR);
        assert!(file.metadata().unwrap().is_file());
    });
}

#[test]
fn each_function_that_the_header_declares_for_a_stream_has_a_hook() {
    let header = fs::read_to_string("/usr/include/dirent.h").expect("the headers of glibc are not installed");
    let declarations = header.lines().filter_map(|line| line.strip_prefix("extern ")?.split_once(" (DIR *"));
    // `__REDIRECT` only gives one of the functions the name of another.
    let heads = declarations.map(|(head, _)| head).filter(|head| !head.contains("__REDIRECT"));
    let functions: Vec<_> = heads.filter_map(|head| head.rsplit([' ', '*']).next()).collect();
    assert!(functions.contains(&"rewinddir"), "{functions:?}");

    let source = include_str!("../../src/symbols/directory_streams.rs");
    let definitions = source.lines().filter_map(|line| line.trim().strip_prefix("fn ")?.split_once('('));
    let hooks: Vec<_> = definitions.flat_map(|(names, _)| names.split(" | ")).collect();
    for function in functions {
        assert!(hooks.contains(&function), "`{function}` has no hook");
    }
}
