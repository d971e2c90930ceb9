//! Decides the fault of each call that reaches a disk.
//!
//! Every read, change and sync passes through [`Device::begin_call`] once, before it takes effect. A call that would
//! fail without any fault does not.

use super::disk::Disk;
use crate::faults::schedule::Schedule;
use crate::faults::sync_crashes::SyncCrashes;
use crate::kernel::event::EventKind;
use crate::kernel::shared::Shared;
use crate::kernel::world::Host;
use proofmark_scenario::disk::{PAGE, Space};
use proofmark_scenario::{FaultKind, Rng};
use std::any::Any;
use std::fmt;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) kind: CallKind,
    /// The first path of the call, or that with which its file was opened.
    pub(crate) path: Arc<Path>,
    /// The number of the open file or directory, if the call has one.
    pub(crate) number: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CallKind {
    /// The opening of an existing file or directory. No plan lets it fail.
    Open,
    /// `stat` of an existing path. Only an observer sees this kind and the next two.
    Status,
    /// The reading of a directory.
    List,
    /// Stores into these pages through a mapping, which have already happened.
    #[cfg_attr(not(feature = "crash-points"), allow(dead_code, reason = "only crash points list stores"))]
    Store(Range<u64>),
    Read(Range<u64>),
    Write(Range<u64>),
    Resize(u64),
    /// An `open` that empties the file.
    Truncate,
    Allocate {
        range: Range<u64>,
        extends: bool,
    },
    PunchHole(Range<u64>),
    Sync(SyncScope),
    /// `sync`, which ignores any fault, since it cannot report one.
    SyncAll,
    Create,
    CreateDirectory,
    Link {
        to: Arc<Path>,
    },
    Rename {
        to: Arc<Path>,
    },
    Remove,
}

/// The changes that a sync is asked to make durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SyncScope {
    /// `fsync`
    File,
    /// `fdatasync`
    Data,
    /// The end of a write with `O_DSYNC`, or with `O_SYNC`, which includes the inode.
    Range { range: Range<u64>, with_inode: bool },
    /// `syncfs`
    Disk,
}

/// The fault of one call. One that does not fit the kind of the call acts as `Io`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallFault {
    /// The call has no effect, and fails with `EIO`.
    Io,
    /// The call has no effect, and fails with `ENOSPC`.
    NoSpace,
    /// A write takes only this positive number of bytes.
    ShortWrite(u64),
    /// A sync fails with `EIO`, and discards the unsynced writes to its file.
    DiscardingSync,
}

/// A source of all disk faults, which replaces the plan.
pub(crate) trait DiskObserver: Any + Send {
    /// Notes a call that has not taken effect yet, and returns its fault.
    fn begin_call(&mut self, call: &Call, disk: &mut Disk, clock_ms: u64) -> Option<CallFault>;

    /// Notes that the process makes no further call.
    fn end_process(&mut self, disk: &mut Disk, clock_ms: u64);

    /// Notes that another thread could run during a call, and returns whether it is to do so.
    fn overtakes(&mut self, access: Access, path: &Path, delay: Delay) -> bool;
}

/// The time for which an overtaken thread is held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delay {
    /// No time passes, so only the threads that are ready overtake it.
    Instant,
    /// The disk is slow, so short sleeps and timeouts end too.
    Slow,
}

/// A kind of call at which a thread can be overtaken.
#[derive(Clone, Copy)]
pub(crate) enum Access {
    Change,
    Sync,
}

/// The disk of one host, with the sources of its faults. It is borrowed from the world for one call.
pub(crate) struct Device<'a> {
    pub(crate) host: usize,
    pub(crate) state: &'a mut Host,
    pub(crate) faults: &'a mut Schedule,
    pub(crate) sync_crashes: Option<&'a mut SyncCrashes>,
    pub(crate) observer: Option<&'a mut dyn DiskObserver>,
    pub(crate) shared: &'a Shared,
    pub(crate) now_ms: u64,
}

impl Device<'_> {
    /// Returns the fault of a call that is about to take effect.
    pub(crate) fn begin_call(&mut self, call: &Call) -> Option<CallFault> {
        if let Some(number) = call.number {
            self.state.disk.observe_stores(number);
        }
        let clock_ms = self.state.clock.elapsed_ms(self.now_ms);
        if let Some(observer) = &mut self.observer {
            self.state.disk.wall_time = self.state.clock.wall_time(self.now_ms, self.faults, self.host);
            return observer.begin_call(call, &mut self.state.disk, clock_ms);
        }
        if call.kind == CallKind::Open {
            return None;
        }
        self.state.disk.advance(self.now_ms);
        self.failing_disk(call).or_else(|| self.full_disk(call))
    }

    /// Begins a call that takes effect wholly or not at all, and records its event.
    pub(crate) fn admit_call(&mut self, call: &Call) -> io::Result<()> {
        if let Some(fault) = self.begin_call(call) {
            return Err(self.fail_call(call, fault));
        }
        self.record_call(call);
        Ok(())
    }

    /// Records the event of a call that succeeds. A read has none.
    pub(super) fn record_call(&mut self, call: &Call) {
        if let Some(crashes) = &mut self.sync_crashes
            && !matches!(call.kind, CallKind::Read(_) | CallKind::Write(_) | CallKind::Sync(_) | CallKind::SyncAll)
        {
            crashes.note_layout_change(self.host);
        }
        let (action, path) = match &call.kind {
            CallKind::Open | CallKind::Status | CallKind::List | CallKind::Read(_) => return,
            CallKind::Store(_) | CallKind::Write(_) => ("writes to", &call.path),
            CallKind::Resize(_) => ("resizes", &call.path),
            CallKind::PunchHole(_) => ("punches a hole in", &call.path),
            CallKind::Truncate => ("truncates", &call.path),
            CallKind::Allocate { .. } => ("allocates space for", &call.path),
            CallKind::Sync(SyncScope::Disk) | CallKind::SyncAll => ("syncs the whole disk of", &call.path),
            CallKind::Sync(_) => ("syncs", &call.path),
            CallKind::Create | CallKind::CreateDirectory => ("creates", &call.path),
            CallKind::Link { to } => ("links a file to", to),
            CallKind::Rename { to } => ("renames a file to", to),
            CallKind::Remove => ("removes", &call.path),
        };
        self.record(EventKind::Disk { action, path: Arc::clone(path).into() });
    }

    /// Records the event of a call that fails, and returns its error.
    pub(super) fn fail_call(&mut self, call: &Call, fault: CallFault) -> io::Error {
        let action = match call.kind {
            _ if fault == CallFault::NoSpace => "has no space for",
            CallKind::Open => "cannot open",
            CallKind::Status | CallKind::List | CallKind::Read(_) => "cannot read",
            CallKind::Store(_) | CallKind::Write(_) | CallKind::PunchHole(_) => "cannot write to",
            CallKind::Resize(_) | CallKind::Truncate => "cannot resize",
            CallKind::Allocate { .. } => "cannot allocate space for",
            CallKind::Sync(_) | CallKind::SyncAll => "cannot sync",
            CallKind::Create | CallKind::CreateDirectory => "cannot create",
            CallKind::Link { .. } => "cannot link",
            CallKind::Rename { .. } => "cannot rename",
            CallKind::Remove => "cannot remove",
        };
        self.record(EventKind::Disk { action, path: Arc::clone(&call.path).into() });
        self.disk_error(fault)
    }

    /// Returns the error of a fault. The host's process may exit from now on.
    pub(super) fn disk_error(&mut self, fault: CallFault) -> io::Error {
        self.state.has_disk_error = true;
        if fault == CallFault::NoSpace { ErrorKind::StorageFull.into() } else { io::Error::other("input/output error") }
    }

    pub(super) fn rng(&mut self) -> Rng {
        self.state.randomness.stream(self.faults.plan.seed, self.host, self.now_ms)
    }

    pub(super) fn record(&self, kind: EventKind) {
        self.shared.record(self.now_ms, Some(self.host), kind);
    }

    fn failing_disk(&mut self, call: &Call) -> Option<CallFault> {
        if call.kind == CallKind::SyncAll {
            return None;
        }
        if call.kind.fails_at_random() {
            self.faults.note_occasion(&[FaultKind::FailingDisk], self.host, self.now_ms);
        }
        if matches!(call.kind, CallKind::Sync(_)) && call.number.is_some_and(|file| self.state.disk.is_dirty(file)) {
            self.faults.note_occasion(&[FaultKind::DiscardingSync], self.host, self.now_ms);
        }

        // Saved plans depend on this draw, even while no disk fails.
        let is_unlucky = call.kind.fails_at_random() && self.rng().one_in(2);

        let active: Vec<_> =
            self.faults.server_faults(FaultKind::FailingDisk, self.host).map(|fault| fault.index).collect();
        let mut cause = None;
        for index in active {
            let state = self.faults.injections[index].disks.entry(self.host).or_default();
            state.calls += 1;
            if self.faults.plan.faults[index].failing_call.map_or(is_unlucky, |number| number == state.calls) {
                cause.get_or_insert(index);
            }
        }
        self.faults.injections[cause?].fire();

        let discards =
            matches!(call.kind, CallKind::Sync(_)) && self.faults.lasting_fault(FaultKind::DiscardingSync).is_some();
        Some(if discards { CallFault::DiscardingSync } else { CallFault::Io })
    }

    fn full_disk(&mut self, call: &Call) -> Option<CallFault> {
        let freed_bytes = self.state.disk.take_freed_bytes();
        if self.grows_file(call) {
            self.faults.note_occasion(&[FaultKind::FullDisk], self.host, self.now_ms);
        }
        let index = self.faults.server_fault(FaultKind::FullDisk, self.host)?.index;
        let holes = match &call.kind {
            CallKind::Write(range) | CallKind::Allocate { range, .. } => {
                self.state.disk.contents(call.number?).ok()?.holes(range.clone())
            }
            _ => Vec::new(),
        };

        let fault = if let Some(free_bytes) = self.faults.plan.faults[index].free_bytes {
            let space = &mut self.faults.injections[index].disks.entry(self.host).or_default().space;
            // The budget already includes what was freed before the fault.
            if let Some(space) = space {
                space.release(freed_bytes);
            }
            charge(space.get_or_insert_with(|| Space::new(free_bytes)), &call.kind, holes)?
        } else {
            match (&call.kind, holes.first()) {
                (CallKind::Write(range), Some(hole)) => {
                    let count = self.rng().below(range.end - range.start);
                    short_write(range, count.max(hole.start - range.start))?
                }
                (CallKind::Allocate { .. }, Some(_)) | (CallKind::CreateDirectory, _) => CallFault::NoSpace,
                _ => return None,
            }
        };
        self.faults.injections[index].fire();
        // A program may take a short write for an error, as LMDB does.
        self.state.has_disk_error = true;
        Some(fault)
    }

    /// Returns whether a call reaches beyond the end of its file, and so is certain to need space.
    fn grows_file(&self, call: &Call) -> bool {
        let (CallKind::Write(range) | CallKind::Allocate { range, .. }) = &call.kind else { return false };
        let contents = call.number.and_then(|number| self.state.disk.contents(number).ok());
        contents.is_some_and(|contents| range.end > contents.len())
    }
}

impl CallKind {
    /// Returns whether a failing disk without `failing_call` affects it.
    fn fails_at_random(&self) -> bool {
        matches!(
            self,
            Self::Read(_) | Self::Write(_) | Self::Resize(_) | Self::Allocate { extends: true, .. } | Self::Sync(_)
        )
    }
}

/// Writes a phrase such as `write 0..320 of /db`.
impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();
        match &self.kind {
            CallKind::Open => write!(f, "open {path}"),
            CallKind::Status => write!(f, "stat {path}"),
            CallKind::List => write!(f, "list {path}"),
            CallKind::Store(range) => write!(f, "store to {range:?} of {path}, through a mapping"),
            CallKind::Read(range) => write!(f, "read {range:?} of {path}"),
            CallKind::Write(range) => write!(f, "write {range:?} of {path}"),
            CallKind::Resize(length) => write!(f, "resize {path} to {length} bytes"),
            CallKind::PunchHole(range) => write!(f, "punch {range:?} of {path}"),
            CallKind::Truncate => write!(f, "truncate {path}"),
            CallKind::Allocate { range, .. } => write!(f, "allocate {range:?} of {path}"),
            CallKind::Sync(SyncScope::File) => write!(f, "fsync {path}"),
            CallKind::Sync(SyncScope::Data) => write!(f, "fdatasync {path}"),
            CallKind::Sync(SyncScope::Range { range, .. }) => write!(f, "sync {range:?} of {path}"),
            CallKind::Sync(SyncScope::Disk) => write!(f, "syncfs {path}"),
            CallKind::SyncAll => f.write_str("sync"),
            CallKind::Create => write!(f, "create {path}"),
            CallKind::CreateDirectory => write!(f, "mkdir {path}"),
            CallKind::Link { to } => write!(f, "link {path} to {}", to.display()),
            CallKind::Rename { to } => write!(f, "rename {path} to {}", to.display()),
            CallKind::Remove => write!(f, "remove {path}"),
        }
    }
}

/// Takes the space that a call needs from a budget, and returns a fault if that is too small.
fn charge(space: &mut Space, kind: &CallKind, holes: Vec<Range<u64>>) -> Option<CallFault> {
    let fits = match kind {
        CallKind::Write(range) => return short_write(range, space.write(range.clone(), holes)),
        CallKind::Allocate { .. } => space.allocate(holes.iter().map(|hole| hole.end - hole.start).sum()),
        CallKind::Create => space.can_create(),
        CallKind::CreateDirectory => space.allocate(PAGE),
        _ => true,
    };
    if fits { None } else { Some(CallFault::NoSpace) }
}

/// Returns the fault of a write of which `count` bytes fit.
fn short_write(range: &Range<u64>, count: u64) -> Option<CallFault> {
    match count {
        0 => Some(CallFault::NoSpace),
        _ if count < range.end - range.start => Some(CallFault::ShortWrite(count)),
        _ => None,
    }
}
