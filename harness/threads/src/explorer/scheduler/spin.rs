//! Detects spin loops. `spin_loop` leaves no trace in instrumented code, so they are known by what they repeat.
//!
//! A thread that spins keeps its turn for longer than the bounded spins of std, `parking_lot` and crossbeam. So the
//! slow paths that follow those are tested.

/// The work of the running thread since it got its turn or began its call.
#[derive(Default)]
pub(super) struct Turn {
    accesses: u32,
    yields: u32,
    /// The latest distinct atomics.
    atomics: Vec<Atomic>,
    is_overused: bool,
    /// Number of steps that the thread may still take after it has used up its turn.
    extra_steps: u32,
}

struct Atomic {
    address: usize,
    accesses: u32,
    /// Number of loads, and of other accesses, since the thread last changed any atomic.
    idle_loads: u32,
    idle_writes: u32,
}

impl Turn {
    /// Begins a turn of a thread that has already had to give way `spins` times.
    ///
    /// Each such turn is one step longer than the last, so that it ends at another point of the loop. Otherwise a loop
    /// that takes a lock could always be stopped while it holds the lock, and starve the thread that it waits for.
    pub(super) fn restart(&mut self, spins: u32) {
        self.extra_steps = spins % MAX_ACCESSES_TO_ONE;
        self.accesses = 0;
        self.yields = 0;
        self.atomics.clear();
        self.is_overused = false;
    }

    pub(super) fn note_access(&mut self, address: usize, is_load: bool, is_change: bool) {
        let index = self.atomics.iter().position(|atomic| atomic.address == address).unwrap_or_else(|| {
            if self.atomics.len() == MAX_ATOMICS {
                self.atomics.remove(0);
            }
            self.atomics.push(Atomic { address, accesses: 0, idle_loads: 0, idle_writes: 0 });
            self.atomics.len() - 1
        });
        let atomic = &mut self.atomics[index];
        atomic.accesses += 1;
        if is_load {
            atomic.idle_loads += 1;
        } else {
            atomic.idle_writes += 1;
        }
        self.accesses += 1;
        self.is_overused |= atomic.accesses >= MAX_ACCESSES_TO_ONE;

        if is_change {
            for atomic in &mut self.atomics {
                atomic.idle_loads = 0;
                atomic.idle_writes = 0;
            }
        }
    }

    pub(super) fn note_yield(&mut self) {
        self.yields += 1;
    }

    /// Returns whether the thread only repeats an access that changes nothing, so that a switch would show nothing new.
    pub(super) fn is_repeating(&self, address: usize, is_load: bool) -> bool {
        let repeats = |atomic: &Atomic| if is_load { atomic.idle_loads } else { atomic.idle_writes };
        self.atomics.iter().any(|atomic| atomic.address == address && repeats(atomic) >= MAX_IDLE_ACCESSES)
    }

    /// Returns whether the thread may take another step before other threads get a turn.
    pub(super) fn grants_step(&mut self) -> bool {
        let is_used_up = self.is_overused || self.yields >= MAX_YIELDS || self.accesses >= MAX_ACCESSES;
        if !is_used_up {
            return true;
        }
        let has_extra_step = self.extra_steps > 0;
        self.extra_steps = self.extra_steps.saturating_sub(1);
        has_extra_step
    }
}

const MAX_IDLE_ACCESSES: u32 = 4;
const MAX_YIELDS: u32 = 16;
const MAX_ACCESSES_TO_ONE: u32 = 64;
const MAX_ACCESSES: u32 = 2_000;
const MAX_ATOMICS: usize = 16;
