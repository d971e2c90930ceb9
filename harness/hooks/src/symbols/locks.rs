//! The locks of C code. They stay real, and each simulated thread counts those that it holds.

use super::system;
use crate::{HELD_LOCKS, outside};
use libc::{c_int, c_void, clockid_t, timespec};

/// Defines functions that call their originals, and add a number to the count if those succeed.
macro_rules! counted {
    ($($change:literal: $($name:ident($($parameter:ident: $type:ty),*)),+;)*) => {
        hooks! {$($(
            fn $name(lock: *mut c_void $(, $parameter: $type)*) -> c_int {
                system()?;
                let result = outside(|| $name(lock $(, $parameter)*));
                if result == 0 || result == libc::EOWNERDEAD {
                    HELD_LOCKS.set(HELD_LOCKS.get().saturating_add_signed($change));
                }
                Some(result)
            }
        )+)*}
    };
}

counted! {
    1: pthread_mutex_lock(), pthread_mutex_trylock(), pthread_mutex_timedlock(time: *const timespec),
        pthread_mutex_clocklock(clock: clockid_t, time: *const timespec);
    1: pthread_rwlock_rdlock(), pthread_rwlock_tryrdlock(), pthread_rwlock_timedrdlock(time: *const timespec),
        pthread_rwlock_clockrdlock(clock: clockid_t, time: *const timespec);
    1: pthread_rwlock_wrlock(), pthread_rwlock_trywrlock(), pthread_rwlock_timedwrlock(time: *const timespec),
        pthread_rwlock_clockwrlock(clock: clockid_t, time: *const timespec);
    1: pthread_spin_lock(), pthread_spin_trylock();
    -1: pthread_mutex_unlock(), pthread_rwlock_unlock(), pthread_spin_unlock();
}
