//! Tests code that stores data at every point at which it can crash.
//!
//! A [`Driver`] needs one more closure, which [opens the code again](Reopen::reopen) on its files. The unchanged code
//! then runs on a simulated disk, which needs Linux with glibc. A map or a log needs no model: see the module `ready`.
//!
//! This code replaces a file by renaming a new one:
//!
//! ```
//! # if !cfg!(all(target_os = "linux", target_env = "gnu")) { return; }
//! use proofmark_testing::{crash_points::Reopen, drive, stateright::Model};
//! use std::fs::{self, File};
//! use std::io::{self, Write};
//!
//! /// The state is the latest value, and each action writes one.
//! struct Register;
//!
//! impl Model for Register {
//!     type State = u8;
//!     type Action = u8;
//!
//!     fn init_states(&self) -> Vec<u8> { vec![0] }
//!     fn actions(&self, _: &u8, values: &mut Vec<u8>) { values.extend([1, 2]) }
//!     fn next_state(&self, _: &u8, value: u8) -> Option<u8> { Some(value) }
//! }
//!
//! fn store(value: u8) -> io::Result<()> {
//!     let mut file = File::create("/value.new")?;
//!     file.write_all(&[value])?;
//!     file.sync_all()?;
//!     fs::rename("/value.new", "/value")
//! }
//!
//! # let test = || {
//! drive!(Register)
//!     .create(|&initial| Ok(store(initial)?))
//!     .perform(|(), &value, _| Ok(store(value)?))
//!     .agree(|(), model| model.equals("value", fs::read("/value")?, |&value| vec![value]))
//! #   .walk_steps(0)
//!     .reopen(|| Ok(())) // This code keeps nothing in memory.
//!     .skip_creation()
//! #   .max_failures(1)
//!     .assert_ok();
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # assert!(report.contains("Register diverges: after a crash"), "{report}");
//! ```
//!
//! The test fails with `Register diverges: after a crash`. Its report lists the file operations, and shows that a power
//! loss undoes the rename. The fix is to sync the directory afterwards, with `File::open("/")?.sync_all()`.
//!
//! # Faults
//! The code first performs the driver's runs without faults. The test then repeats them with each of these:
//!
//! - a power loss before each change or sync of a file or a directory, which loses or tears unsynced changes;
//! - a kill of the process, which keeps those changes but does not sync them, and a retry of the interrupted action;
//! - a second crash, in the recovery or in the steps that follow it;
//! - a thread of the code that is overtaken by the others at a change or a sync, which may be slow;
//! - one or two file operations that fail with `EIO`, or a write that meets a full disk. Return such errors with `?`;
//! - an action that repeats or undoes a failed one, and must be durable even if it finds nothing to change;
//! - a failed sync that discards its data, as on Linux;
//! - a wall clock that is set back during a crash;
//! - a pause of the caller for up to ten minutes, so that the code's timers fire.
//!
//! [`CrashTest`] has methods that state what the code promises, and that exclude faults.
//!
//! # Limits
//! - Each step costs hundreds of recoveries. Keep the model to a few hundred transitions, or take a
//!   [sample](Driver::sample).
//! - A `static` survives the crash. Sockets, file watchers and global thread pools make the test *incomplete*.
//! - Synced data is never damaged.
//!
//! The approach is that of ALICE (Pillai et al., OSDI 2014), with a model in place of a workload and a checker. The
//! code performs each run of the tour once, and the disk is copied before each change and sync. Each state that a crash
//! may leave of a copy is then opened by a new process.

// The plan: the faults, the passes that inject them, and the order in which those visit the runs.
mod faults;
mod long_walk;
mod minimum;
mod passes;
mod schedule;
mod test;

// One run of the code, and its record.
mod host;
mod recorder;

// A crash, the recovery and the comparison. `search` has those steps in their order.
mod limits;
mod search;
mod states;
mod tally;

// The other faults.
mod failed_calls;
mod overtaking;
mod restarts;
mod retries;
mod timers;

// A failure: its cause, its smallest form, and the search for further ones.
mod causes;
mod failure;
mod groups;
mod lossless;
mod process_ids;
mod severity;
mod shrink;

// The result.
mod advice;
mod coverage;
mod events;
mod gaps;
mod output;
mod page;
mod pins;
mod report;

pub use coverage::Coverage;
pub use faults::Fault;

/// Items for our own crates.
#[doc(hidden)]
pub mod internal {
    pub use crate::crash_points::gaps::KINDS;

    /// The kinds of gaps that crash points share with simulations.
    pub const SHARED_KINDS: &[proofmark_base::gaps::Kind] =
        &[crate::campaign::gaps::DISCARDED_WRITES, crate::campaign::gaps::NO_SYSTEM_CALL_TRAP];
}

use faults::{Faults, KINDS};
use proofmark_engine::driver::{Driver, Result};
use proofmark_engine::internal::link::{Link, Recovery};
use proofmark_scenario::disk::Durability;
use proofmark_vocabulary::Checkable;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Turns a [`Driver`] into a [`CrashTest`]. Call the driver's own methods first.
pub trait Reopen<M, C: 'static>: Sized + sealed::Sealed {
    /// Sets how to open the code on the files that a crash has left. Each run has a disk of its own, so `create` and
    /// this function should use a fixed path.
    fn reopen(self, reopen: impl Fn() -> Result<C> + Send + Sync + 'static) -> CrashTest<M, C> {
        self.reopen_async(async move || reopen())
    }

    /// Like [`reopen`](Self::reopen), with an async closure.
    fn reopen_async(self, reopen: impl AsyncFn() -> Result<C> + Send + Sync + 'static) -> CrashTest<M, C>;
}

impl<M, C: 'static> Reopen<M, C> for Driver<M, C> {
    fn reopen_async(self, reopen: impl AsyncFn() -> Result<C> + Send + Sync + 'static) -> CrashTest<M, C> {
        let options = Options {
            durability: Durability::Strict,
            atomic_sectors: false,
            faults: Faults::default(),
            skips_creation: false,
            states_per_point: 64,
            known_failures: Vec::new(),
            max_failures: 8,
            real_files: Vec::new(),
            max_run_memory: 2 << 30,
            max_memory: None,
        };
        CrashTest { driver: self, recovery: Recovery::new(reopen), options }
    }
}

/// A test of code of the type `C` against the model `M`, with a crash at every point.
///
/// After a crash in an action, the recovered code must agree with the model's state before or after that action. Once
/// the action has returned, only the state after it is allowed.
///
/// ```
/// # if !cfg!(all(target_os = "linux", target_env = "gnu")) { return; }
/// # use proofmark_testing::{crash_points::Reopen, drive, stateright::Model};
/// # use std::{fs, io::Write};
/// # struct Register;
/// # impl Model for Register {
/// #     type State = u8;
/// #     type Action = u8;
/// #     fn init_states(&self) -> Vec<u8> { vec![0] }
/// #     fn actions(&self, _: &u8, values: &mut Vec<u8>) { values.extend([1, 2]) }
/// #     fn next_state(&self, _: &u8, value: u8) -> Option<u8> { Some(value) }
/// # }
/// use proofmark_testing::sim::FaultKind;
///
/// // In the model `Register`, each action writes a value. The code overwrites 4 bytes in place, and syncs them.
/// let test = || {
///     drive!(Register)
///         .create(|_| Ok(fs::write("/value", [0; 4])?))
///         .perform(|(), &value, _| {
///             let mut file = fs::File::options().write(true).open("/value")?;
///             file.write_all(&[value; 4])?;
///             Ok(file.sync_data()?)
///         })
///         .agree(|(), model| model.equals("value", fs::read("/value")?, |&value| vec![value; 4]))
/// #       .walk_steps(0)
///         .reopen(|| Ok(()))
///         .skip_creation()
///         .without([FaultKind::FullDisk]) // A short write would also mix two values.
/// #       .max_failures(1)
/// };
///
/// // That is correct on a disk that writes a sector wholly or not at all.
/// let coverage = test().atomic_sectors(true).assert_ok();
/// assert!(coverage.states > 0 && coverage.failed_calls > 0);
///
/// // By default, a power loss can tear the write, and the test fails with "Register diverges: after a crash".
/// # let test = || {
/// test().assert_ok();
/// # };
/// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
/// # assert!(report.contains("Register diverges: after a crash"), "{report}");
/// ```
#[must_use = "call `assert_ok`"]
pub struct CrashTest<M, C> {
    driver: Driver<M, C>,
    recovery: Recovery,
    options: Options,
}

#[derive(Clone)]
struct Options {
    durability: Durability,
    atomic_sectors: bool,
    faults: Faults,
    skips_creation: bool,
    states_per_point: usize,
    known_failures: Vec<String>,
    max_failures: usize,
    real_files: Vec<PathBuf>,
    max_run_memory: u64,
    max_memory: Option<u64>,
}

/// # What the code promises
impl<M: Checkable, C> CrashTest<M, C> {
    /// Selects the actions that make themselves and all earlier ones durable, such as `Flush`. A crash may then lead to
    /// any state since the last of them. By default, every action is durable when it returns.
    ///
    /// ```
    /// # if !cfg!(all(target_os = "linux", target_env = "gnu")) { return; }
    /// # use proofmark_testing::{crash_points::Reopen, drive, stateright::Model};
    /// # use std::{fs::File, io::Write};
    /// #[derive(Clone, Debug, PartialEq)]
    /// enum Action { Append, Flush }
    /// # struct Log;
    /// # impl Model for Log {
    /// #     type State = u64;
    /// #     type Action = Action;
    /// #     fn init_states(&self) -> Vec<u64> { vec![0] }
    /// #     fn actions(&self, _: &u64, actions: &mut Vec<Action>) { actions.extend([Action::Append, Action::Flush]) }
    /// #     fn next_state(&self, n: &u64, a: Action) -> Option<u64> { Some(n + u64::from(a == Action::Append)) }
    /// #     fn within_boundary(&self, length: &u64) -> bool { *length <= 2 }
    /// # }
    ///
    /// // The state of the model `Log` is its length. A crash may undo the appends since the last flush.
    /// let open = || Ok(File::options().create(true).append(true).open("/log")?);
    /// drive!(Log)
    ///     .create(move |_| open())
    ///     .perform(|file, action, _| match action {
    ///         Action::Append => Ok(file.write_all(b"x")?),
    ///         Action::Flush => Ok(file.sync_data()?),
    ///     })
    ///     .agree(|file, model| model.equals("length", file.metadata()?.len(), |length| *length))
    /// #   .walk_steps(0)
    ///     .reopen(open)
    ///     .skip_creation()
    ///     .durable(|action| *action == Action::Flush)
    ///     .assert_ok();
    /// ```
    pub fn durable(mut self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.recovery.add_durable::<M>(actions);
        self
    }

    /// Selects the actions with which the model restarts, and forgets what is only in memory. Each crash counts as one
    /// of them. If `perform` cannot take them, [`exclude`](Driver::exclude) them as well.
    ///
    /// ```
    /// # if !cfg!(all(target_os = "linux", target_env = "gnu")) { return; }
    /// # use proofmark_testing::{crash_points::Reopen, drive, stateright::Model};
    /// # use std::{fs::File, io::Write};
    /// /// A server that wins elections. It must remember its term, but not that it leads.
    /// struct Server;
    ///
    /// #[derive(Clone, Debug, PartialEq)]
    /// enum Action { Win, Restart }
    ///
    /// impl Model for Server {
    ///     type State = (u64, bool);
    ///     type Action = Action;
    ///
    ///     fn init_states(&self) -> Vec<(u64, bool)> { vec![(0, false)] }
    ///     fn actions(&self, _: &(u64, bool), all: &mut Vec<Action>) { all.extend([Action::Win, Action::Restart]) }
    ///     fn within_boundary(&self, &(term, _): &(u64, bool)) -> bool { term <= 2 }
    ///
    ///     fn next_state(&self, &(term, _): &(u64, bool), action: Action) -> Option<(u64, bool)> {
    ///         match action {
    ///             Action::Win => Some((term + 1, true)),
    ///             Action::Restart => Some((term, false)),
    ///         }
    ///     }
    /// }
    ///
    /// // The code stores its term as the length of a file.
    /// let open = || Ok((File::options().create(true).append(true).open("/term")?, false));
    /// drive!(Server)
    ///     .create(move |_| open())
    ///     .perform(|(file, is_leader), _, _| {
    ///         file.write_all(b"x")?;
    ///         file.sync_data()?;
    ///         Ok(*is_leader = true)
    ///     })
    ///     .agree(|(file, _), model| model.equals("term", file.metadata()?.len(), |&(term, _)| term))
    ///     .agree(|(_, is_leader), model| model.equals("is leader", *is_leader, |&(_, is_leader)| is_leader))
    ///     .exclude(|action| *action == Action::Restart)
    /// #   .walk_steps(0)
    ///     .reopen(open)
    ///     .skip_creation()
    ///     .restart(|action| *action == Action::Restart)
    ///     .assert_ok();
    /// ```
    pub fn restart(mut self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) -> Self {
        self.recovery.add_restarts::<M>(actions);
        self
    }

    /// Injects no fault into `create`, and makes all its changes durable. Use it if an installation must complete
    /// before the code can recover.
    pub fn skip_creation(mut self) -> Self {
        self.options.skips_creation = true;
        self
    }

    /// Drops the code as soon as it returns an injected error. By default it gets further requests, which it may
    /// refuse. Use this if its documentation tells callers to open it again after an error.
    pub fn stop_after_errors(mut self) -> Self {
        self.recovery.continues_after_errors = false;
        self
    }
}

/// # The disk and the search
impl<M, C> CrashTest<M, C> {
    /// Sets the rules that decide what survives a crash. The default is [`Durability::Strict`].
    pub fn durability(mut self, durability: Durability) -> Self {
        self.options.durability = durability;
        self
    }

    /// Sets whether the disk writes a sector of 512 bytes wholly or not at all. By default it does not.
    pub fn atomic_sectors(mut self, are_atomic: bool) -> Self {
        self.options.atomic_sectors = are_atomic;
        self
    }

    /// Leaves these files and directories real and without faults, as [`Simulation::real_files`] does. It suits logs.
    ///
    /// [`Simulation::real_files`]: crate::Simulation::real_files
    pub fn real_files(mut self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.options.real_files.extend(paths.into_iter().map(|path| path.as_ref().to_owned()));
        self
    }

    /// Injects each kind of fault that [`without`](Self::without) does not name. That is the default, except that a
    /// test without `FailingDisk` then keeps `DiscardingSync`.
    ///
    /// ```
    /// # if !cfg!(all(target_os = "linux", target_env = "gnu")) { return; }
    /// # use proofmark_testing::{crash_points::Reopen, drive, stateright::Model};
    /// # use std::{fs, io::Write};
    /// # struct Register;
    /// # impl Model for Register {
    /// #     type State = u8;
    /// #     type Action = u8;
    /// #     fn init_states(&self) -> Vec<u8> { vec![0] }
    /// #     fn actions(&self, _: &u8, values: &mut Vec<u8>) { values.extend([1, 2]) }
    /// #     fn next_state(&self, _: &u8, value: u8) -> Option<u8> { Some(value) }
    /// # }
    /// use proofmark_testing::sim::FaultKind;
    ///
    /// // In the model `Register`, each action writes a value. The code retries a failed sync.
    /// let test = || {
    ///     drive!(Register)
    ///         .create(|_| Ok(fs::write("/value", [0])?))
    ///         .perform(|(), &value, _| {
    ///             let mut file = fs::File::options().write(true).open("/value")?;
    ///             file.write_all(&[value])?;
    ///             Ok(file.sync_data().or_else(|_| file.sync_data())?)
    ///         })
    ///         .agree(|(), model| model.equals("value", fs::read("/value")?, |&value| vec![value]))
    /// #       .walk_steps(0)
    ///         .reopen(|| Ok(()))
    ///         .skip_creation()
    ///         .without([FaultKind::FailingDisk])
    /// #       .max_failures(1)
    /// };
    /// test().assert_ok();
    ///
    /// // The second sync succeeds although the first has discarded the data, so this fails with "Register diverges".
    /// # let test = || {
    /// test().all_faults().assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("Register diverges: after a failed call"), "{report}");
    /// ```
    pub fn all_faults(mut self) -> Self {
        self.options.faults.asks_for_all = true;
        self
    }

    /// Excludes faults that the code need not survive.
    ///
    /// | Kind | Without it |
    /// | --- | --- |
    /// | `Kill` | Each crash is a power loss, so no recovery meets unsynced data. |
    /// | `TornWrite` | A crash loses all unsynced changes or none. |
    /// | `FailingDisk` | No call fails with `EIO`. After `all_faults`, a sync that discards its data still does. |
    /// | `FullDisk` | No write is short, or fails with `ENOSPC`. |
    /// | `DiscardingSync` | A failed sync leaves its data for the next one. |
    /// | `SlowDisk` | No time passes during a change or a sync. |
    /// | `WallClockJump` | The wall clock is never set back. |
    /// | `PauseClient` | No time passes between two actions. |
    ///
    /// A [`Fault`] excludes only a part of a kind, such as a failed `stat`. Calls of this method add up.
    ///
    /// # Panics
    /// For any other kind.
    #[track_caller]
    pub fn without(mut self, faults: impl IntoIterator<Item = impl Into<Fault>>) -> Self {
        for excluded in faults.into_iter().map(Into::<Fault>::into) {
            if let Fault::Kind(kind) = excluded {
                assert!(KINDS.contains(&kind), "a crash-point test can exclude only {KINDS:?}, not {kind:?}");
            }
            self.options.faults.excluded.push(excluded);
        }
        self.recovery.settles_errors = self.options.faults.includes(Fault::RetryOrUndoAfterError);
        self
    }

    /// Sets the number of states up to which all those of a crash point are tried. If it has more, this is the size of
    /// the sample that is tried besides each single loss. The default is 64.
    pub fn states_per_point(mut self, states: usize) -> Self {
        self.options.states_per_point = states;
        self
    }

    /// Sets the bytes by which the test program may grow during one run of the code, before that counts as allocating
    /// without limit. The default is 2 GiB.
    pub fn max_run_memory(mut self, bytes: u64) -> Self {
        self.options.max_run_memory = bytes;
        self
    }

    /// Limits the memory of the whole process while faults are tried. A test that needs more is *incomplete*. The
    /// default is 80 % of the memory that is available.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.options.max_memory = Some(bytes);
        self
    }

    /// Sets the number of failures with different causes at which the search ends. The default is 8.
    ///
    /// After the first failure, the search goes on until the [`time_limit`](Self::time_limit). Without one, it
    /// tries a sample of each kind of fault, for at most a minute. No search follows the failure of a pin.
    ///
    /// # Panics
    /// If the number is zero.
    #[track_caller]
    pub fn max_failures(mut self, failures: usize) -> Self {
        assert!(failures > 0, "`max_failures` must be at least 1");
        self.options.max_failures = failures;
        self
    }

    /// Accepts each error or panic whose message contains this text, and each failure whose cause is exactly this text.
    /// A report says what to write for its cause, which may also be one of wrong data. The result counts those runs.
    ///
    /// ```
    /// # if !cfg!(all(target_os = "linux", target_env = "gnu")) { return; }
    /// # use proofmark_testing::{crash_points::Reopen, drive, stateright::Model};
    /// # use std::{fs, io::Write};
    /// # struct Register;
    /// # impl Model for Register {
    /// #     type State = u8;
    /// #     type Action = u8;
    /// #     fn init_states(&self) -> Vec<u8> { vec![0] }
    /// #     fn actions(&self, _: &u8, values: &mut Vec<u8>) { values.extend([1, 2]) }
    /// #     fn next_state(&self, _: &u8, value: u8) -> Option<u8> { Some(value) }
    /// # }
    /// // In the model `Register`, each action writes a value. The code empties its file first, which is a bug.
    /// let open = || Ok(fs::read_to_string("/value")?.parse::<u8>()?);
    /// drive!(Register)
    ///     .create(|_| Ok(fs::write("/value", "0").map(|()| 0)?))
    ///     .perform(|stored, &value, _| {
    ///         let mut file = fs::File::create("/value")?;
    ///         write!(file, "{value}")?;
    ///         file.sync_data()?;
    ///         Ok(*stored = value)
    ///     })
    ///     .agree(|stored, model| model.equals("value", *stored, |value| *value))
    /// #   .walk_steps(0)
    ///     .reopen(open)
    ///     .skip_creation()
    ///     .known_failure("ParseIntError")
    ///     .accept(["mostly-known-failures"]) // Over half of the crashes show that bug.
    ///     .assert_ok();
    /// ```
    ///
    /// # Panics
    /// If the text is blank.
    #[track_caller]
    pub fn known_failure(mut self, text: &str) -> Self {
        assert!(!text.trim().is_empty(), "a known failure needs a part of its message");
        self.options.known_failures.push(text.to_owned());
        self
    }

    /// Accepts these gaps, such as `partly-judged`. A test with a gap fails, and prints the call that accepts it. This
    /// adds to the names of [`Driver::accept`], and either method can name the gaps of the other.
    pub fn accept<'a>(self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        Self { driver: self.driver.accept(gaps), ..self }
    }

    /// Sets the seed of the runs and of the sampled crash states, as [`Driver::seed`] does.
    pub fn seed(self, seed: u64) -> Self {
        Self { driver: self.driver.seed(seed), ..self }
    }

    /// Limits the real time of the search, as [`Driver::time_limit`] does. The kinds of fault then take turns. If the
    /// limit cuts them short, the result is *incomplete*, unless the driver is a [`sample`](Driver::sample). A sample
    /// needs a turn for each kind, 100 crash points, and a crash at a point where the loss of its data would show.
    pub fn time_limit(self, limit: Duration) -> Self {
        Self { driver: self.driver.time_limit(limit), ..self }
    }

    /// Tries all faults in the actions of a saved failure before the search, as a regression test. See
    /// [`Driver::pin_file`].
    pub fn pin_file(self, file: impl AsRef<Path>) -> Self {
        Self { driver: self.driver.pin_file(file), ..self }
    }

    /// Runs the driver without faults, then with each crash, with a second crash in each recovery, with each overtaken
    /// thread, and with each failed call. Each failure is saved with an HTML page.
    ///
    /// `PROOFMARK_SEED` and `PROOFMARK_TIME_LIMIT` replace the settings of these names. `PROOFMARK_PIN` names a saved
    /// failure that gets its faults first.
    ///
    /// # Panics
    /// Unless the code conforms, as [`Driver::assert_ok`] does. The test is also *vacuous* if it would not notice lost
    /// data or has tried no crash point, and *incomplete* if the code makes a call that cannot be simulated. It fails
    /// for each gap that it does not [`accept`](Self::accept).
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        test::run(Link::of(self.driver), self.recovery, &self.options)
    }
}

mod sealed {
    pub trait Sealed {}

    impl<M, C> Sealed for proofmark_engine::driver::Driver<M, C> {}
}
