//! Reads and writes of any descriptor.

use super::pointers::{array, fill};
use super::{fail, owner, owner_of_change, owner_or_escape, unsupported, value};
use crate::{System, Transfer};
use libc::{c_int, c_uint, c_void, iovec, off_t};
use std::borrow::Cow;
use std::io::{self, ErrorKind};
use std::slice;

hooks! {
    fn read(descriptor: c_int, buffer: *mut c_void, length: usize) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        // SAFETY: `read` requires room for `length` bytes.
        Some(value(unsafe { read_into(system, descriptor, Buffers::one(buffer, length), None) }))
    }

    fn readv(descriptor: c_int, parts: *const iovec, count: c_int) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        // SAFETY: `readv` requires `count` writable buffers.
        Some(value(unsafe { read_into(system, descriptor, Buffers::Many(parts, count as usize), None) }))
    }

    fn pread | pread64(descriptor: c_int, buffer: *mut c_void, length: usize, offset: off_t) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        // SAFETY: `pread` requires room for `length` bytes.
        Some(value(unsafe { read_into(system, descriptor, Buffers::one(buffer, length), Some(offset)) }))
    }

    fn preadv | preadv64(descriptor: c_int, parts: *const iovec, count: c_int, offset: off_t) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        // SAFETY: `preadv` requires `count` writable buffers.
        Some(value(unsafe { read_into(system, descriptor, Buffers::Many(parts, count as usize), Some(offset)) }))
    }

    fn preadv2 | preadv64v2(
        descriptor: c_int, parts: *const iovec, count: c_int, offset: off_t, flags: c_int
    ) -> isize {
        let system = owner_or_escape("read", descriptor)?;
        // As on tmpfs, a read cannot promise not to wait.
        if flags & !libc::RWF_HIPRI != 0 {
            return Some(fail(libc::EOPNOTSUPP));
        }
        // SAFETY: `preadv2` requires `count` writable buffers.
        Some(value(unsafe { read_into(system, descriptor, Buffers::Many(parts, count as usize), optional(offset)) }))
    }

    fn write(descriptor: c_int, buffer: *const c_void, length: usize) -> isize {
        let system = owner_of_change("write", descriptor)?;
        // SAFETY: `write` requires `length` bytes.
        Some(value(unsafe { write_from(system, descriptor, Buffers::one(buffer.cast_mut(), length), None, 0) }))
    }

    fn writev(descriptor: c_int, parts: *const iovec, count: c_int) -> isize {
        let system = owner_of_change("writev", descriptor)?;
        // SAFETY: `writev` requires `count` readable buffers.
        Some(value(unsafe { write_from(system, descriptor, Buffers::Many(parts, count as usize), None, 0) }))
    }

    fn pwrite | pwrite64(descriptor: c_int, buffer: *mut c_void, length: usize, offset: off_t) -> isize {
        let system = owner_of_change("pwrite", descriptor)?;
        // SAFETY: `pwrite` requires `length` bytes.
        Some(value(unsafe { write_from(system, descriptor, Buffers::one(buffer, length), Some(offset), 0) }))
    }

    fn pwritev | pwritev64(descriptor: c_int, parts: *const iovec, count: c_int, offset: off_t) -> isize {
        let system = owner_of_change("pwritev", descriptor)?;
        // SAFETY: `pwritev` requires `count` readable buffers.
        Some(value(unsafe { write_from(system, descriptor, Buffers::Many(parts, count as usize), Some(offset), 0) }))
    }

    fn pwritev2 | pwritev64v2(
        descriptor: c_int, parts: *const iovec, count: c_int, offset: off_t, flags: c_int
    ) -> isize {
        let system = owner_of_change("pwritev2", descriptor)?;
        if flags & !(libc::RWF_HIPRI | SYNC_FLAGS) != 0 {
            return unsupported("pwritev2", descriptor);
        }
        let buffers = Buffers::Many(parts, count as usize);
        // SAFETY: `pwritev2` requires `count` readable buffers.
        Some(value(unsafe { write_from(system, descriptor, buffers, optional(offset), flags) }))
    }

    // After these errors, programs copy with reads and writes.
    fn copy_file_range | splice(
        from: c_int, _start: usize, to: c_int, _offset: usize, _length: usize, _flags: c_uint
    ) -> isize {
        owner_of_change("splice", to).or(owner(from)).map(|_| fail(libc::EINVAL))
    }

    fn sendfile | sendfile64(to: c_int, from: c_int, _start: usize, _length: usize) -> isize {
        owner_of_change("sendfile", to).or(owner(from)).map(|_| fail(libc::EINVAL))
    }
}

/// The buffers of a call, before any check.
#[derive(Clone, Copy)]
pub(super) enum Buffers {
    One(iovec),
    /// An array and its length. A negative length has wrapped around, so it is refused as too large.
    Many(*const iovec, usize),
}

impl Buffers {
    pub(super) fn one(start: *mut c_void, length: usize) -> Self {
        Self::One(iovec { iov_base: start, iov_len: length })
    }

    /// Returns the bytes of all buffers.
    ///
    /// # Safety
    /// The array and its buffers must be readable, and must not change while they are borrowed.
    pub(super) unsafe fn gather(&self) -> io::Result<Cow<'_, [u8]>> {
        let mut all = Cow::Borrowed(&[][..]);
        // SAFETY: The array is readable.
        for part in unsafe { self.parts() }?.iter().filter(|part| part.iov_len > 0) {
            // SAFETY: The buffer is readable, and `parts` has refused a null pointer and an excessive length.
            let bytes = unsafe { slice::from_raw_parts(part.iov_base.cast::<u8>(), part.iov_len) };
            if all.is_empty() {
                all = Cow::Borrowed(bytes);
            } else {
                all.to_mut().extend_from_slice(bytes);
            }
        }
        Ok(all)
    }

    /// Fills the buffers from a function that gets their total length. Returns the number of bytes that fit.
    ///
    /// # Safety
    /// The array must be readable, and its buffers writable.
    pub(super) unsafe fn scatter(&self, read: impl FnOnce(usize) -> io::Result<Vec<u8>>) -> io::Result<usize> {
        // SAFETY: The array is readable.
        let parts = unsafe { self.parts() }?;
        let bytes = read(parts.iter().fold(0, |sum, part| part.iov_len.saturating_add(sum)))?;

        let mut count = 0;
        for part in parts {
            // SAFETY: The buffer is writable, and cannot overlap a new vector.
            count += unsafe { fill(part.iov_base.cast(), part.iov_len, &bytes[count..]) };
        }
        Ok(count)
    }

    /// Returns the buffers, or the error that Linux gives for impossible ones.
    ///
    /// # Safety
    /// The array must be readable, unless its length is above `UIO_MAXIOV`.
    unsafe fn parts(&self) -> io::Result<&[iovec]> {
        let parts = match self {
            Self::One(part) => slice::from_ref(part),
            Self::Many(_, count) if *count > libc::UIO_MAXIOV as usize => return Err(ErrorKind::InvalidInput.into()),
            // SAFETY: The length is within the limit, so the array is readable.
            Self::Many(start, count) => unsafe { array(start, *count) },
        };
        if parts.iter().any(|part| isize::try_from(part.iov_len).is_err()) {
            return Err(ErrorKind::InvalidInput.into());
        }
        if parts.iter().any(|part| part.iov_base.is_null() && part.iov_len > 0) {
            return Err(io::Error::from_raw_os_error(libc::EFAULT));
        }
        Ok(parts)
    }
}

/// Reads at an offset, or else at the position.
///
/// # Safety
/// As for [`Buffers::scatter`].
unsafe fn read_into(
    system: &dyn System,
    descriptor: c_int,
    buffers: Buffers,
    offset: Option<off_t>,
) -> io::Result<isize> {
    let how = at(offset)?;
    let read = |length| Ok(system.read(descriptor, length, how)?.0);
    // SAFETY: The contract is the same.
    Ok(unsafe { buffers.scatter(read) }? as isize)
}

/// Writes at an offset, or else at the position, with the flags of `pwritev2`.
///
/// # Safety
/// As for [`Buffers::gather`].
unsafe fn write_from(
    system: &dyn System,
    descriptor: c_int,
    buffers: Buffers,
    offset: Option<off_t>,
    flags: c_int,
) -> io::Result<isize> {
    let how = at(offset)?;
    // SAFETY: The contract is the same.
    let bytes = unsafe { buffers.gather() }?;
    if flags & SYNC_FLAGS == 0 {
        return Ok(system.write(descriptor, &bytes, how)? as isize);
    }
    Ok(system.write_synced(descriptor, &bytes, how.offset, flags & libc::RWF_SYNC != 0)? as isize)
}

fn at(offset: Option<off_t>) -> io::Result<Transfer> {
    let offset = offset.map(u64::try_from).transpose().map_err(|_| ErrorKind::InvalidInput)?;
    Ok(Transfer { offset, ..Transfer::default() })
}

/// Reads an offset for which -1 means the position.
fn optional(offset: off_t) -> Option<off_t> {
    if offset == -1 { None } else { Some(offset) }
}

const SYNC_FLAGS: c_int = libc::RWF_DSYNC | libc::RWF_SYNC;
