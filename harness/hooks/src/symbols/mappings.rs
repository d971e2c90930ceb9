//! Mapped files. A real file in memory is mapped in place of a simulated one.

use super::{owner, owner_of_change, set_errno, status, system};
use crate::{MapOptions, outside};
use libc::{MAP_FAILED, c_int, c_void, off_t};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::FromRawFd;

hooks! {
    fn mmap | mmap64(
        address: *mut c_void, length: usize, access: c_int, flags: c_int, descriptor: c_int, offset: off_t
    ) -> *mut c_void {
        let map = |flags, descriptor, offset| {
            // SAFETY: Only `MAP_FIXED` affects existing memory, and then the caller has given up this range.
            let start = outside(|| unsafe { libc::mmap(address, length, access, flags, descriptor, offset) });
            if start != MAP_FAILED && let Some(system) = system() {
                system.unmap(pages(start, length));
            }
            start
        };
        if flags & libc::MAP_ANONYMOUS != 0 && !grow_memory(0, length) {
            return Some(MAP_FAILED);
        }
        let is_shared = flags & libc::MAP_SHARED != 0;
        let is_writable = access & libc::PROT_WRITE != 0;
        let owner = if flags & libc::MAP_ANONYMOUS != 0 {
            None
        } else if is_shared && is_writable {
            owner_of_change("mmap", descriptor)
        } else {
            owner(descriptor)
        };
        let Some(system) = owner else { return system().map(|_| map(flags, descriptor, offset)) };
        if system.map(descriptor).is_ok() {
            return Some(map(flags & libc::MAP_FIXED | libc::MAP_PRIVATE | libc::MAP_ANONYMOUS, -1, 0));
        }

        let mut start = MAP_FAILED;
        let options = MapOptions { offset: offset as u64, is_shared, is_writable };
        status(system.map_file(descriptor, options, &mut |real| {
            start = map(flags, real, offset);
            if start == MAP_FAILED { Err(io::Error::last_os_error()) } else { Ok(pages(start, length)) }
        }));
        Some(start)
    }

    fn munmap(address: *mut c_void, length: usize) -> c_int {
        let system = system()?;
        // SAFETY: `munmap` requires that the range is no longer used.
        let result = outside(|| unsafe { libc::munmap(address, length) });
        if result == 0 {
            grow_memory(length, 0);
            system.unmap(pages(address, length));
        }
        Some(result)
    }

    fn mremap(old: *mut c_void, old_length: usize, length: usize, flags: c_int, wanted: *mut c_void) -> *mut c_void {
        let system = system()?;
        if !grow_memory(old_length, length) {
            return Some(MAP_FAILED);
        }
        // SAFETY: These are the caller's own arguments.
        let new = outside(|| unsafe { libc::mremap(old, old_length, length, flags, wanted) });
        if new != MAP_FAILED {
            system.remap(pages(old, old_length), pages(new, length));
        }
        Some(new)
    }

    fn mprotect(address: *mut c_void, length: usize, access: c_int) -> c_int {
        if access & libc::PROT_WRITE == 0 {
            return None;
        }
        let allowed = system()?.allow_stores(pages(address, length));
        if allowed.is_ok() { None } else { Some(status(allowed)) }
    }

    fn msync(address: *mut c_void, length: usize, flags: c_int) -> c_int {
        let system = system()?;
        // SAFETY: The call changes no memory. It checks the arguments, and syncs any real file in the range.
        let result = outside(|| unsafe { libc::msync(address, length, flags) });
        if result != 0 || flags & libc::MS_SYNC == 0 {
            return Some(result);
        }
        Some(status(system.sync_pages(pages(address, length))))
    }
}

/// Returns whether this thread may replace some bytes of memory by others, and sets `errno` if not.
pub(super) fn grow_memory(old: usize, new: usize) -> bool {
    let is_allowed = system().is_none_or(|system| system.grow_memory(new.wrapping_sub(old) as isize));
    if !is_allowed {
        set_errno(libc::ENOMEM);
    }
    is_allowed
}

/// Creates a real file in memory, and returns it with its descriptor.
pub fn create_memory_file() -> io::Result<(File, c_int)> {
    // SAFETY: The name ends with a NUL.
    let descriptor = outside(|| unsafe { libc::memfd_create(c"proofmark".as_ptr(), libc::MFD_CLOEXEC) });
    if descriptor < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: The descriptor is new, so nothing else owns it.
    Ok((unsafe { File::from_raw_fd(descriptor) }, descriptor))
}

/// Returns the addresses of a range, up to the end of its last page.
fn pages(start: *mut c_void, length: usize) -> Range<usize> {
    // SAFETY: The function has no precondition.
    let page = unsafe { libc::sysconf(libc::_SC_PAGESIZE) } as usize;
    start.addr()..start.addr().saturating_add(length.div_ceil(page).saturating_mul(page))
}
