//! Orders the changes that our tools make to the panic hook, which all tests of a program share.
//!
//! Between `take_hook` and `set_hook`, the program has the default hook. A panic in that time reaches no tool, and of
//! two changes that overlap, one is lost. That time is long while another thread prints a backtrace.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// A run that would miss its panics if the hook were taken. It lasts until this is dropped.
pub struct Reliance(());

impl Reliance {
    /// Waits until no change is under way.
    pub fn begin() -> Self {
        *reliances() += 1;
        Self(())
    }
}

impl Drop for Reliance {
    fn drop(&mut self) {
        *reliances() -= 1;
    }
}

/// Calls a function that may change the hook, and tells it whether any run relies on that.
pub fn change(function: impl FnOnce(bool)) {
    let reliances = reliances();
    function(*reliances > 0);
}

fn reliances() -> MutexGuard<'static, usize> {
    static RELIANCES: Mutex<usize> = Mutex::new(0);
    RELIANCES.lock().unwrap_or_else(PoisonError::into_inner)
}
