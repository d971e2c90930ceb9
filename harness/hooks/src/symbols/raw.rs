//! System calls that bypass the hooks: those of `syscall`, and those that [trap](super::trap).
//!
//! Each goes to the hook of its function. If it has none, and has a simulated descriptor or path, it is an escape.

mod table;

use super::pointers::{array, path_at};
use super::{Original, fail, owner, refuse, set_attribute, system, unsupported};
use crate::{At, Escape, outside};
use libc::{c_int, c_long, c_void};
use std::ffi::CStr;
use std::mem::transmute;
use std::path::Path;
use std::ptr;
use table::{Hook, Operand};

pub(super) type Arguments = [usize; 6];

/// Makes a real system call, and returns its result as `syscall` does. It takes no lock of the simulator.
///
/// # Safety
/// The arguments must be those that the manual page of the call requires.
pub(super) unsafe fn call_kernel(number: c_long, arguments: Arguments) -> c_long {
    static SYSCALL: Original = Original::new("syscall\0");
    outside(|| {
        let Some(address) = SYSCALL.address() else { return fail(libc::ENOSYS) };
        // SAFETY: This is the signature of `syscall`.
        let syscall = unsafe { transmute::<*mut c_void, unsafe extern "C" fn(c_long, ...) -> c_long>(address) };
        // SAFETY: The arguments are valid for the call.
        unsafe { syscall(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]) }
    })
}

/// Simulates or refuses a system call. Returns `None` if it is to be real.
///
/// # Safety
/// The arguments must be those that the manual page of the call requires.
pub(super) unsafe fn redirect(number: c_long, mut arguments: Arguments) -> Option<c_long> {
    let system = system()?;
    if table::is_absent(number) {
        return if system.is_process() { Some(fail(libc::ENOSYS)) } else { None };
    }
    // These calls differ from their functions.
    match number {
        libc::SYS_faccessat | libc::SYS_fchmodat => arguments[3] = 0,
        libc::SYS_preadv2 | libc::SYS_pwritev2 => arguments[4] = arguments[5],
        libc::SYS_utimensat if arguments[1] == 0 => {
            return set_attribute("futimens", arguments[0] as c_int).map(c_long::from);
        }
        libc::SYS_sync => return system.sync_all_disks().map(|_| 0),
        libc::SYS_close_range => return refuse(Escape::File("close_range", Path::new("/proc/self/fd"))),
        libc::SYS_execve | libc::SYS_execveat => return refuse(Escape::Program),
        _ => {}
    }

    let call = table::find(number)?;
    if let Some(hook) = call.hook {
        // SAFETY: The hook takes the arguments of this call.
        return Some(unsafe { call_hook(hook, arguments) });
    }
    call.operands.iter().find_map(|&operand| {
        // SAFETY: The operand is one of this call.
        match unsafe { subject(operand, &arguments) }? {
            Subject::Descriptor(descriptor) => unsupported(call.name(), descriptor),
            Subject::RealFile(descriptor) => refuse(Escape::Real(call.name(), descriptor)),
            Subject::Path(at) => refuse(Escape::File(call.name(), at.path)),
        }
    })
}

/// Returns whether a system call of a shared library must be [redirected](redirect).
///
/// `malloc` makes calls while it holds its locks, so this does not allocate for them.
///
/// # Safety
/// As for [`redirect`].
#[cfg(target_arch = "x86_64")]
pub(super) unsafe fn concerns_simulation(number: c_long, arguments: &Arguments) -> bool {
    if table::is_absent(number) || matches!(number, libc::SYS_execve | libc::SYS_execveat | libc::SYS_close_range) {
        return true;
    }
    // Local sockets stay real, since glibc looks up users through them.
    if number == libc::SYS_socket {
        return matches!(arguments[0] as c_int, libc::AF_INET | libc::AF_INET6);
    }
    let Some(call) = table::find(number) else { return false };
    // SAFETY: Each operand is one of this call.
    call.operands.iter().any(|&operand| unsafe { subject(operand, arguments) }.is_some())
}

/// An operand that must not reach the real kernel.
enum Subject<'a> {
    Descriptor(c_int),
    RealFile(c_int),
    Path(At<'a>),
}

/// Returns `None` for an operand that may reach the real kernel.
///
/// # Safety
/// The arguments must be valid for a call that has this operand.
unsafe fn subject(operand: Operand, arguments: &Arguments) -> Option<Subject<'_>> {
    let simulated = |descriptor| owner(descriptor).map(|_| Subject::Descriptor(descriptor));
    let number = |index: usize| arguments[index] as c_int;
    let opens_to_change = |index| number(index) & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != 0;
    let (directory, index, changes) = match operand {
        Operand::Descriptor(index) => return simulated(number(index)),
        Operand::ChangedFile => return simulated(number(0)).or(Some(Subject::RealFile(number(0)))),
        Operand::Polled => {
            let entries = ptr::with_exposed_provenance::<libc::pollfd>(arguments[0]);
            // SAFETY: The call begins with an array and its length.
            return unsafe { array(&entries, arguments[1]) }.iter().find_map(|entry| simulated(entry.fd));
        }
        Operand::Reads(index) => (libc::AT_FDCWD, index, false),
        Operand::Changes(index) => (libc::AT_FDCWD, index, true),
        #[cfg(target_arch = "x86_64")]
        Operand::Opens => (libc::AT_FDCWD, 0, opens_to_change(1)),
        Operand::ReadsAt(index) => (number(index), index + 1, false),
        Operand::ChangesAt(index) => (number(index), index + 1, true),
        Operand::OpensAt => (number(0), 1, opens_to_change(2)),
    };
    if owner(directory).is_some() || arguments[index] == 0 {
        return simulated(directory);
    }

    // SAFETY: This argument is a path, and is not null.
    let at = path_at(directory, unsafe { CStr::from_ptr(ptr::with_exposed_provenance(arguments[index])) })?;
    // `malloc` reads these.
    if !changes && ["/proc/sys", "/proc/stat", "/proc/meminfo", "/sys"].iter().any(|start| at.path.starts_with(start)) {
        return None;
    }
    if system()?.is_simulated(at, changes) { Some(Subject::Path(at)) } else { None }
}

/// Calls a hook, and returns its result as `syscall` does.
///
/// # Safety
/// The arguments must be valid for the hook.
unsafe fn call_hook(hook: Hook, arguments: Arguments) -> c_long {
    type Function = unsafe extern "C" fn(usize, usize, usize, usize, usize, usize) -> c_long;
    let (Hook::Int(address) | Hook::Long(address) | Hook::ErrorNumber(address)) = hook;
    // SAFETY: The address is that of a C function with at most six integers or pointers, and one as its result. Each
    // has the same register whatever its type. `black_box` keeps the optimiser from comparing the signatures.
    let function = unsafe { transmute::<*const (), Function>(std::hint::black_box(address)) };
    // SAFETY: The arguments are valid, and the function ignores further ones.
    let result =
        unsafe { function(arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]) };
    match hook {
        Hook::Long(_) => result,
        Hook::ErrorNumber(_) if result as c_int != 0 => fail(result as c_int),
        Hook::Int(_) | Hook::ErrorNumber(_) => c_long::from(result as c_int),
    }
}
