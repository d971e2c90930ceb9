//! The pointers that hooks receive.
//!
//! These types have no constructors. A value arises only as the argument of a hook, whose caller thereby promises what
//! the type's documentation says. Its lifetime ends with that call.

use crate::At;
use libc::{c_char, c_int};
use std::ffi::{CStr, OsStr};
use std::marker::PhantomData;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::{io, slice};

/// Null, or a string that ends with a NUL and does not change.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub(super) struct Text<'a>(*const c_char, PhantomData<&'a CStr>);

/// Null, or the address of a `T` if the function's manual page says that it reads one.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub(super) struct In<'a, T>(*const T, PhantomData<&'a T>);

/// Null, or room for a `T`.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub(super) struct Out<'a, T>(*mut T, PhantomData<&'a T>);

impl<'a> Text<'a> {
    pub(super) fn get(self) -> Option<&'a CStr> {
        if self.0.is_null() {
            return None;
        }
        // SAFETY: The pointer is not null, so it is a string that ends with a NUL and outlives the hook.
        Some(unsafe { CStr::from_ptr(self.0) })
    }

    /// Returns the text as a path from a directory, or `None` if it is null or empty, which the real call refuses.
    pub(super) fn at(self, directory: c_int) -> Option<At<'a>> {
        path_at(directory, self.get()?)
    }

    /// Like [`at`](Self::at), from the working directory.
    pub(super) fn path(self) -> Option<At<'a>> {
        self.at(libc::AT_FDCWD)
    }
}

impl<T: Copy> In<'_, T> {
    pub(super) fn get(self) -> Option<T> {
        if self.0.is_null() {
            return None;
        }
        // SAFETY: The pointer is not null, so it is that of a `T`. Like the kernel, this needs no alignment.
        Some(unsafe { self.0.read_unaligned() })
    }
}

impl<T> Out<'_, T> {
    /// Writes a value, or fails with `EFAULT` for a null pointer.
    pub(super) fn set(self, value: T) -> io::Result<()> {
        if self.0.is_null() {
            return Err(io::Error::from_raw_os_error(libc::EFAULT));
        }
        // SAFETY: The pointer is not null, so it has room for a `T`. Like the kernel, this needs no alignment.
        unsafe { self.0.write_unaligned(value) };
        Ok(())
    }
}

/// Returns `None` for an empty path.
pub(super) fn path_at(directory: c_int, path: &CStr) -> Option<At<'_>> {
    if path.is_empty() {
        return None;
    }
    let path = Path::new(OsStr::from_bytes(path.to_bytes()));
    let directory = if directory == libc::AT_FDCWD || path.is_absolute() { None } else { Some(directory) };
    Some(At { directory, path })
}

/// Returns an array for as long as its pointer is borrowed. A null pointer gives an empty one.
///
/// # Safety
/// Unless it is null, `start` must point to `length` aligned elements that do not change while it is borrowed.
pub(super) unsafe fn array<T>(start: &*const T, length: usize) -> &[T] {
    if start.is_null() || length == 0 {
        return &[];
    }
    // SAFETY: The pointer is not null, and the contract gives the rest.
    unsafe { slice::from_raw_parts(*start, length) }
}

/// Copies the bytes that fit into a buffer, and returns their number.
///
/// # Safety
/// `buffer` must be writable for `room` bytes, and must not overlap `bytes`.
pub(super) unsafe fn fill(buffer: *mut u8, room: usize, bytes: &[u8]) -> usize {
    let count = room.min(bytes.len());
    // SAFETY: Both sides have `count` bytes, and do not overlap.
    unsafe { buffer.copy_from_nonoverlapping(bytes.as_ptr(), count) };
    count
}
