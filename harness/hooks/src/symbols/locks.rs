//! The locks of C code. They stay real, and each simulated thread counts those that it holds.

use super::system;
use crate::{HELD_LOCKS, outside};
use libc::{c_int, c_void, clockid_t, timespec};
use std::time::Duration;

/// Defines functions that call their originals, and add a number to the count if those succeed.
macro_rules! counted {
    ($($change:literal: $($name:ident($($parameter:ident: $type:ty),*)),+;)*) => {
        hooks! {$($(
            fn $name(lock: *mut c_void $(, $parameter: $type)*) -> c_int {
                system()?;
                // SAFETY: These are the caller's own arguments.
                let result = outside(|| unsafe { $name(lock $(, $parameter)*) });
                Some(count(result, $change))
            }
        )+)*}
    };
}

counted! {
    1: pthread_mutex_trylock(), pthread_mutex_timedlock(time: *const timespec),
        pthread_mutex_clocklock(clock: clockid_t, time: *const timespec);
    1: pthread_rwlock_rdlock(), pthread_rwlock_tryrdlock(), pthread_rwlock_timedrdlock(time: *const timespec),
        pthread_rwlock_clockrdlock(clock: clockid_t, time: *const timespec);
    1: pthread_rwlock_wrlock(), pthread_rwlock_trywrlock(), pthread_rwlock_timedwrlock(time: *const timespec),
        pthread_rwlock_clockwrlock(clock: clockid_t, time: *const timespec);
    1: pthread_spin_lock(), pthread_spin_trylock();
    -1: pthread_mutex_unlock(), pthread_rwlock_unlock(), pthread_spin_unlock();
}

hooks! {
    fn pthread_mutex_lock(lock: *mut c_void) -> c_int {
        let system = system()?;
        // SAFETY: Both functions require an initialised mutex.
        let try_lock = || unsafe { pthread_mutex_trylock(lock) };
        let mut result = try_lock();

        // The holder of a mutex in a mapped file, as in LMDB, is a thread of this process, which needs its turn.
        if result == libc::EBUSY && system.is_mapped(lock.addr()) {
            // The pause grows, or the waiters of an ended process would use up its last turns during a slow sync.
            let mut pause = Duration::from_micros(200);
            while result == libc::EBUSY && system.sleep(pause).is_some() {
                pause = pause.saturating_add(pause / 2);
                result = try_lock();
            }
        }
        if result == libc::EBUSY {
            // SAFETY: This is the caller's own argument.
            result = count(outside(|| unsafe { pthread_mutex_lock(lock) }), 1);
        }
        Some(result)
    }
}

/// Changes the count if a call has succeeded, and returns its result.
fn count(result: c_int, change: isize) -> c_int {
    if result == 0 || result == libc::EOWNERDEAD {
        HELD_LOCKS.set(HELD_LOCKS.get().saturating_add_signed(change));
    }
    result
}
