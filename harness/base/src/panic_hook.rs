//! The panic hook, which all tests of a program share. Each tool puts a [`Recorder`] in front of it.
//!
//! Between `take_hook` and `set_hook`, the program has the default hook. A panic in that time reaches no tool, and of
//! two changes that overlap, one is lost. That time is long while another thread prints a backtrace. So the changes
//! take turns, and needless ones are left out while a run has a [`Reliance`].

use super::lock;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::thread::{self, LocalKey};

/// A panic hook.
pub type Hook = dyn Fn(&PanicHookInfo<'_>) + Send + Sync;

/// A tool's part of the panic hook, for a `static`.
pub struct Recorder {
    handle: fn(&PanicHookInfo<'_>, &Hook),
    /// The address of the newest hook that calls `handle`; 0 if there is none, or if it may have been dropped.
    address: AtomicUsize,
}

impl Recorder {
    /// Creates a recorder. `handle` gets each panic, and the previous hook, to which it passes those of other tests.
    pub const fn new(handle: fn(&PanicHookInfo<'_>, &Hook)) -> Self {
        Self { handle, address: AtomicUsize::new(0) }
    }

    /// Puts the recorder in front of the current hook, unless it is there already. A test may replace it at any time.
    pub fn install(&'static self) {
        let reliances = lock(&RELIANCES);
        // Even a look at the hook removes it for a moment.
        if *reliances > 0 && self.address.load(Relaxed) != 0 {
            return;
        }

        let previous = panic::take_hook();
        if address_of(&*previous) == self.address.load(Relaxed) {
            return panic::set_hook(previous);
        }
        let installed = Installed { recorder: self, previous };
        let hook: Box<Hook> = Box::new(move |panic| installed.handle(panic));
        self.address.store(address_of(&*hook), Relaxed);
        panic::set_hook(hook);
    }

    /// Installs the recorder again if `set_hook` has dropped it. Otherwise this takes no lock.
    pub fn restore(&'static self) {
        if self.address.load(Relaxed) == 0 {
            self.install();
        }
    }
}

/// Calls a function while a thread-local has a value that tells a recorder how to treat panics, and catches a panic.
///
/// # Errors
/// The payload, if the function panics.
pub fn catch_with<M, T>(mode: &'static LocalKey<Cell<M>>, value: M, function: impl FnOnce() -> T) -> thread::Result<T> {
    let outer = mode.replace(value);
    let result = panic::catch_unwind(AssertUnwindSafe(function));
    mode.set(outer);
    result
}

/// A run that would miss its panics if the hook were taken. It lasts until this is dropped.
pub struct Reliance(());

impl Reliance {
    /// Waits until no change is under way.
    pub fn begin() -> Self {
        *lock(&RELIANCES) += 1;
        Self(())
    }
}

impl Drop for Reliance {
    fn drop(&mut self) {
        *lock(&RELIANCES) -= 1;
    }
}

/// The state of a hook that calls a recorder.
struct Installed {
    recorder: &'static Recorder,
    previous: Box<Hook>,
}

impl Installed {
    fn handle(&self, panic: &PanicHookInfo<'_>) {
        (self.recorder.handle)(panic, &*self.previous);
    }
}

impl Drop for Installed {
    fn drop(&mut self) {
        self.recorder.address.store(0, Relaxed);
    }
}

fn address_of(hook: &Hook) -> usize {
    std::ptr::from_ref(hook).addr()
}

/// The number of runs that rely on the hook. Each change of the hook holds this lock.
static RELIANCES: Mutex<usize> = Mutex::new(0);
