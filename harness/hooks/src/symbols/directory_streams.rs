//! The functions of `dirent.h` that take or return a `DIR*`.
//!
//! A simulated `DIR*` is the address of a [`Stream`] with its lowest bit set. Those from glibc's `malloc` are
//! even. glibc would take ours for its own structure, so **every** function that takes a `DIR*` must be defined here.

use super::files::open_at;
use super::pointers::Text;
use super::{keeping_errno, number_of, owner, value};
use crate::{Status, System};
use libc::{AT_FDCWD, DIR, c_char, c_int, c_long, dirent64};
use std::cell::UnsafeCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::mem::{offset_of, take};
use std::os::unix::ffi::OsStrExt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{io, ptr};

hooks! {
    fn opendir(path: Text<'_>) -> *mut DIR {
        let descriptor = match open_at(AT_FDCWD, path, libc::O_DIRECTORY)? {
            Ok(descriptor) => descriptor,
            Err(error) => return Some(value(Err(error))),
        };
        let system = owner(descriptor)?;
        Some(value(Stream::open(system, descriptor).inspect_err(|_| system.close(descriptor))))
    }

    fn fdopendir(descriptor: c_int) -> *mut DIR {
        Some(value(Stream::open(owner(descriptor)?, descriptor)))
    }

    fn readdir | readdir64(directory: *mut DIR) -> *mut dirent64 {
        // SAFETY: `readdir` requires an open stream.
        let stream = unsafe { Stream::of(&directory) }?;
        // SAFETY: The buffer is a whole `dirent64`. The caller may not use the previous entry once it makes this call.
        Some(value(unsafe { stream.read_into(stream.buffer.get()) }))
    }

    fn readdir_r | readdir64_r(directory: *mut DIR, buffer: *mut dirent64, result: *mut *mut dirent64) -> c_int {
        // SAFETY: `readdir_r` requires an open stream.
        let stream = unsafe { Stream::of(&directory) }?;
        // SAFETY: `readdir_r` requires a buffer for an entry whose name has `NAME_MAX` bytes.
        let (entry, code) = match unsafe { stream.read_into(buffer) } {
            Ok(entry) => (entry, 0),
            Err(error) => (ptr::null_mut(), number_of(&error)),
        };
        // SAFETY: `readdir_r` requires that `result` points to a writable pointer.
        unsafe { result.write(entry) };
        Some(code)
    }

    fn rewinddir(directory: *mut DIR) -> () {
        // SAFETY: `rewinddir` requires an open stream.
        unsafe { Stream::of(&directory) }.map(|stream| stream.cursor().seek(0))
    }

    fn seekdir(directory: *mut DIR, position: c_long) -> () {
        // SAFETY: `seekdir` requires an open stream.
        unsafe { Stream::of(&directory) }.map(|stream| stream.cursor().seek(position as usize))
    }

    fn telldir(directory: *mut DIR) -> c_long {
        // SAFETY: `telldir` requires an open stream.
        unsafe { Stream::of(&directory) }.map(|stream| stream.cursor().position as c_long)
    }

    fn dirfd(directory: *mut DIR) -> c_int {
        // SAFETY: `dirfd` requires an open stream.
        unsafe { Stream::of(&directory) }.map(|stream| stream.descriptor)
    }

    fn closedir(directory: *mut DIR) -> c_int {
        // SAFETY: `closedir` requires an open stream that nobody uses again. A tagged one is a box of `Stream::open`.
        let stream = unsafe { Box::from_raw(untag(directory)?) };
        stream.system.close(stream.descriptor);
        Some(0)
    }
}

/// A simulated `DIR`.
struct Stream {
    system: &'static dyn System,
    descriptor: c_int,
    /// Locked as in glibc, where threads may share a stream.
    cursor: Mutex<Cursor>,
    /// The entry that `readdir` has last returned. Written only while `cursor` is locked.
    buffer: UnsafeCell<dirent64>,
}

/// The entries of a directory, and a position among them.
struct Cursor {
    /// The entries by position. Each keeps its position, so that results of `telldir` stay valid.
    entries: BTreeMap<usize, (OsString, Status)>,
    /// The lowest position that no entry has ever had.
    end: usize,
    /// The lowest position that the next read may return.
    position: usize,
    /// Whether the next read must list the directory. glibc also does that only at the read after an open or a seek.
    is_stale: bool,
}

impl Stream {
    /// Returns a new stream, which owns the descriptor.
    fn open(system: &'static dyn System, descriptor: c_int) -> io::Result<*mut DIR> {
        system.require_directory(descriptor)?;
        let cursor = Cursor { entries: BTreeMap::new(), end: 0, position: 0, is_stale: true };
        let stream = Box::new(Self { system, descriptor, cursor: cursor.into(), buffer: EMPTY_ENTRY.into() });
        Ok(Box::into_raw(stream).map_addr(|address| address | TAG).cast())
    }

    /// Returns the stream behind a pointer, unless it is one of glibc.
    ///
    /// # Safety
    /// The pointer must come from `opendir` or `fdopendir`, and stay open while it is borrowed.
    unsafe fn of(directory: &*mut DIR) -> Option<&Self> {
        // SAFETY: Only `open` returns tagged pointers. Its box lives until `closedir`, and is never borrowed mutably.
        Some(unsafe { &*untag(*directory)? })
    }

    fn cursor(&self) -> MutexGuard<'_, Cursor> {
        self.cursor.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes the next entry to a buffer and returns that, or returns null at the end.
    ///
    /// # Safety
    /// The buffer must be writable up to the end of `d_name`. It may lack the padding after that.
    unsafe fn read_into(&self, buffer: *mut dirent64) -> io::Result<*mut dirent64> {
        let mut cursor = self.cursor();
        if take(&mut cursor.is_stale) {
            // Callers tell the end from an error by `errno`, which the simulator's own calls may set.
            cursor.update(keeping_errno(|| self.system.list(self.descriptor))?);
        }
        let Some(entry) = cursor.advance()? else { return Ok(ptr::null_mut()) };

        // SAFETY: The buffer has room for these bytes, and cannot overlap a local variable.
        unsafe { buffer.cast::<u8>().copy_from_nonoverlapping((&raw const entry).cast(), ENTRY_BYTES) };
        Ok(buffer)
    }
}

impl Cursor {
    fn seek(&mut self, position: usize) {
        self.position = position;
        self.is_stale = true;
    }

    /// Replaces the entries by a new listing, after `.` and `..`.
    fn update(&mut self, listing: Vec<(OsString, Status)>) {
        let former = take(&mut self.entries).into_iter();
        let positions: BTreeMap<_, _> = former.map(|(position, (name, _))| (name, position)).collect();
        // Programs skip an entry whose inode is 0.
        let dots = [".", ".."].map(|name| (OsString::from(name), Status { inode: 1, ..Status::default() }));

        for (name, status) in dots.into_iter().chain(listing) {
            let position = positions.get(&name).copied().unwrap_or(self.end);
            self.end = self.end.max(position + 1);
            self.entries.insert(position, (name, status));
        }
    }

    /// Returns the next entry, and moves past it.
    fn advance(&mut self) -> io::Result<Option<dirent64>> {
        let Some((position, (name, status))) = self.entries.range(self.position..).next() else { return Ok(None) };
        self.position = position + 1;
        if name.len() > NAME_MAX {
            return Err(io::Error::from_raw_os_error(libc::ENAMETOOLONG));
        }

        let mut entry = EMPTY_ENTRY;
        entry.d_ino = status.inode;
        entry.d_off = self.position as i64;
        entry.d_reclen = ENTRY_BYTES as u16;
        entry.d_type = if status.length.is_some() { libc::DT_REG } else { libc::DT_DIR };
        for (slot, &byte) in entry.d_name.iter_mut().zip(name.as_bytes()) {
            *slot = byte as c_char;
        }
        Ok(Some(entry))
    }
}

/// Returns the address of a simulated stream, or `None` for one of glibc.
fn untag(directory: *mut DIR) -> Option<*mut Stream> {
    if directory.addr() & TAG == 0 {
        return None;
    }
    Some(directory.map_addr(|address| address & !TAG).cast())
}

/// The bit that marks a simulated `DIR*`.
const TAG: usize = 1;
const _: () = assert!(align_of::<Stream>() > TAG);

const NAME_MAX: usize = 255;
/// Size of an entry without its padding.
const ENTRY_BYTES: usize = offset_of!(dirent64, d_name) + NAME_MAX + 1;
const EMPTY_ENTRY: dirent64 = dirent64 { d_ino: 0, d_off: 0, d_reclen: 0, d_type: 0, d_name: [0; NAME_MAX + 1] };
