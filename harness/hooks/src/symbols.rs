//! The functions of the C library.
//!
//! The contract of each hook is the manual page of its function. Variadic functions are defined with all their possible
//! arguments, which on x86-64 and ARM64 arrive in the same places.

/// Defines functions of the C library, each under one or more names. A body returns `None` to have the original called.
macro_rules! hooks {
    ($(fn $($name:ident)|+ ($($parameters:tt)*) -> $result:ty $body:block)*) => {
        $(hooks!(@each [$($name)+] ($($parameters)*) -> $result $body);)*
    };
    (@each [$($name:ident)+] $parameters:tt -> $result:ty $body:block) => {
        $(hooks!(@one $name $parameters -> $result $body);)+
    };
    (@one $name:ident($($parameter:ident: $type:ty),*) -> $result:ty $body:block) => {
        /// Replaces the function of the C library.
        ///
        /// # Safety
        /// The arguments must be those that the function's manual page requires.
        #[unsafe(no_mangle)]
        // Only some expansions have this finding, so `expect` would fail for the others.
        #[allow(clippy::used_underscore_binding, reason = "the original gets the arguments that the body ignores")]
        unsafe extern "C" fn $name($($parameter: $type),*) -> $result {
            use $crate::symbols::Original;
            static ORIGINAL: Original = Original::new(concat!(stringify!($name), "\0"));
            let simulated = || -> Option<$result> { $body };
            simulated().unwrap_or_else(|| {
                type Function = unsafe extern "C" fn($($type),*) -> $result;
                let Some(address) = ORIGINAL.address() else { return $crate::symbols::fail(libc::ENOSYS) };
                // SAFETY: The address is that of a C function. Its signature may have fewer arguments, or other types
                // of integers and pointers. On x86-64 and ARM64, each has the same place either way.
                let original = unsafe { std::mem::transmute::<*mut libc::c_void, Function>(address) };
                // SAFETY: The original has the same contract, and gets the caller's arguments unchanged.
                $crate::outside(|| unsafe { original($($parameter),*) })
            })
        }
    };
}

mod atomics;
mod descriptors;
mod directories;
mod directory_streams;
mod events;
mod exits;
pub(crate) mod fairness;
pub(crate) mod fence;
mod files;
mod locks;
pub(crate) mod mappings;
mod messages;
mod pointers;
mod processes;
mod raw;
pub(crate) mod scheduled;
mod sockets;
mod transfers;

cfg_select! {
    target_arch = "x86_64" => {
        mod interrupts;
        mod trap;
        mod vdso;
        mod weak_exchanges;
        pub use interrupts::{allocates_with_malloc, interrupt_after};
        pub(crate) use trap::trap;
        use weak_exchanges::is_weak_exchange;
        pub use weak_exchanges::{fail_weak_exchanges, find_weak_exchanges};
    }
    _ => {
        pub use crate::no_weak_exchanges::{fail_weak_exchanges, find_weak_exchanges};
        fn is_weak_exchange(_caller: usize) -> bool {
            false
        }
        /// Returns false, since this build cannot tell.
        pub fn allocates_with_malloc() -> bool {
            false
        }
        /// Does nothing, since only x86-64 can interrupt a thread.
        pub fn interrupt_after(_time: std::time::Duration) {}
        pub(crate) fn trap() -> bool {
            false
        }
    }
}

use crate::{Errno, Escape, FIRST_DESCRIPTOR, IS_SIMULATED, SYSTEM, System};
use libc::{c_int, c_void};
use std::io::{self, ErrorKind};
use std::ptr;
use std::sync::atomic::{AtomicPtr, Ordering};

/// The C library's own definition of a function.
struct Original {
    /// It ends with a NUL.
    name: &'static str,
    address: AtomicPtr<c_void>,
}

/// The type of a result.
trait Returned {
    /// Returns the value that stands for an error.
    fn failed() -> Self;
}

impl Original {
    const fn new(name: &'static str) -> Self {
        Self { name, address: AtomicPtr::new(ptr::null_mut()) }
    }

    fn address(&self) -> Option<*mut c_void> {
        let mut address = self.address.load(Ordering::Relaxed);
        if address.is_null() {
            // SAFETY: The name ends with a NUL.
            address = unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr().cast()) };
            self.address.store(address, Ordering::Relaxed);
        }
        (!address.is_null()).then_some(address)
    }
}

impl Returned for i32 {
    fn failed() -> Self {
        -1
    }
}

impl Returned for u32 {
    fn failed() -> Self {
        Self::MAX
    }
}

impl Returned for i64 {
    fn failed() -> Self {
        -1
    }
}

impl Returned for isize {
    fn failed() -> Self {
        -1
    }
}

impl Returned for () {
    fn failed() {}
}

impl Returned for ! {
    fn failed() -> Self {
        unreachable!("every C library has `abort` and `exit`")
    }
}

impl<T> Returned for *mut T {
    fn failed() -> Self {
        ptr::null_mut()
    }
}

/// Returns the system if this thread is simulated.
fn system() -> Option<&'static dyn System> {
    SYSTEM.get().copied().filter(|_| IS_SIMULATED.get())
}

/// Returns the system if a descriptor is simulated.
fn owner(descriptor: c_int) -> Option<&'static dyn System> {
    SYSTEM.get().copied().filter(|_| descriptor >= FIRST_DESCRIPTOR)
}

/// Like [`owner`], for a call that has an effect outside of the simulation if the descriptor is real. It has that
/// effect all the same, since a library may have no way to handle an error.
fn owner_or_escape(call: &'static str, descriptor: c_int) -> Option<&'static dyn System> {
    if let Some(system) = system().filter(|_| descriptor < FIRST_DESCRIPTOR) {
        system.refuse(Escape::Real(call, descriptor));
    }
    owner(descriptor)
}

/// Like [`owner_or_escape`], for a call that changes a file or sends data. If the descriptor is real and the call must
/// have no effect, it also returns the system, which then fails the call or discards its data.
fn owner_of_change(call: &'static str, descriptor: c_int) -> Option<&'static dyn System> {
    if descriptor < FIRST_DESCRIPTOR {
        let is_refused = refusal(Escape::Real(call, descriptor)).is_some();
        // A runtime panics if it cannot be woken, and would then stay asleep for other tests.
        let is_wake = descriptor > libc::STDERR_FILENO && fence::changes::pass_wake(descriptor);
        if is_wake || !is_refused {
            return None;
        }
    }
    SYSTEM.get().copied()
}

/// Answers a call that sets an attribute, which a simulated file does not have and a real one must keep.
fn set_attribute(call: &'static str, descriptor: c_int) -> Option<c_int> {
    let Some(system) = owner(descriptor) else { return refuse(Escape::Real(call, descriptor)) };
    system.set_attribute(descriptor);
    Some(0)
}

/// Fails a call that a simulated process may not make.
fn refuse<T: Returned>(escape: Escape<'_>) -> Option<T> {
    refusal(escape).map(|error| fail(number_of(&error)))
}

/// Returns the error of such a call, or `None` if this thread may make it.
fn refusal(escape: Escape<'_>) -> Option<io::Error> {
    system().and_then(|system| system.refuse(escape)).or_else(|| fence::changes::check_escape(escape))
}

/// Fails a call if its descriptor is simulated.
fn unsupported<T: Returned>(call: &'static str, descriptor: c_int) -> Option<T> {
    owner(descriptor)?.refuse(Escape::Unsupported(call, descriptor));
    Some(fail(libc::EOPNOTSUPP))
}

fn fail<T: Returned>(number: c_int) -> T {
    set_errno(number);
    T::failed()
}

fn errno() -> c_int {
    number_of(&io::Error::last_os_error())
}

fn set_errno(number: c_int) {
    // SAFETY: The function has no precondition.
    let errno = unsafe { libc::__errno_location() };
    // SAFETY: The variable belongs to this thread, and lives as long as that.
    unsafe { errno.write(number) };
}

/// Calls a function, and then restores `errno`.
fn keeping_errno<R>(function: impl FnOnce() -> R) -> R {
    let earlier = errno();
    let result = function();
    set_errno(earlier);
    result
}

fn value<T: Returned>(result: io::Result<T>) -> T {
    result.unwrap_or_else(|error| fail(number_of(&error)))
}

fn status<T>(result: io::Result<T>) -> c_int {
    value(result.map(|_| 0))
}

fn number_of(error: &io::Error) -> c_int {
    if let Some(number) = error.get_ref().and_then(|inner| inner.downcast_ref()) {
        return match number {
            Errno::AlreadyConnecting => libc::EALREADY,
            Errno::BadDescriptor => libc::EBADF,
            Errno::IsConnected => libc::EISCONN,
            Errno::MessageTooLong => libc::EMSGSIZE,
            Errno::NoDestination => libc::EDESTADDRREQ,
            Errno::NoDevice => libc::ENODEV,
            Errno::NotPermitted => libc::EPERM,
            Errno::NotSocket => libc::ENOTSOCK,
        };
    }
    error.raw_os_error().unwrap_or_else(|| match error.kind() {
        ErrorKind::AddrInUse => libc::EADDRINUSE,
        ErrorKind::AddrNotAvailable => libc::EADDRNOTAVAIL,
        ErrorKind::AlreadyExists => libc::EEXIST,
        ErrorKind::BrokenPipe => libc::EPIPE,
        ErrorKind::ConnectionRefused => libc::ECONNREFUSED,
        ErrorKind::ConnectionReset => libc::ECONNRESET,
        ErrorKind::CrossesDevices => libc::EXDEV,
        ErrorKind::DirectoryNotEmpty => libc::ENOTEMPTY,
        ErrorKind::FileTooLarge => libc::EFBIG,
        ErrorKind::InvalidFilename => libc::ENAMETOOLONG,
        ErrorKind::InvalidInput => libc::EINVAL,
        ErrorKind::IsADirectory => libc::EISDIR,
        ErrorKind::NotADirectory => libc::ENOTDIR,
        ErrorKind::NotConnected => libc::ENOTCONN,
        ErrorKind::NotFound => libc::ENOENT,
        ErrorKind::NotSeekable => libc::ESPIPE,
        ErrorKind::PermissionDenied => libc::EACCES,
        ErrorKind::ResourceBusy => libc::EBUSY,
        ErrorKind::StorageFull => libc::ENOSPC,
        ErrorKind::TimedOut => libc::ETIMEDOUT,
        ErrorKind::Unsupported => libc::EOPNOTSUPP,
        ErrorKind::WouldBlock => libc::EAGAIN,
        _ => libc::EIO,
    })
}
