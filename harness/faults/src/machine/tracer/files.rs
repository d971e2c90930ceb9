//! The system calls that change or sync files, and the faults of a running disk.

use super::filter::{Condition, Rule};
use super::{Answer, proc, read_words};
use crate::machine::State;
use crate::machine::names::{Entry, Id};
use nix::libc;
use proofmark_ptrace::Thread;
use proofmark_scenario::FaultKind;
use proofmark_scenario::run::Moment;
use std::ffi::OsString;
use std::ops::Range;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

/// A system call that has not been made yet.
pub(super) struct Call<'a> {
    pub(super) state: &'a mut State,
    pub(super) thread: Thread,
    pub(super) arguments: [u64; 6],
    pub(super) may_delay: bool,
}

/// The effect that a call has when it returns.
pub(super) enum Effect {
    /// The changes of these files and directories up to this time are durable.
    Sync(Vec<Id>, Instant),
    SyncAll(Instant),
    /// A write with `O_SYNC` or the like is durable.
    SyncedWrite(Id),
    /// These names may have changed.
    Names(Vec<Entry>),
}

/// The state of an open file.
pub(super) struct Status {
    pub(super) flags: i32,
    position: u64,
}

/// The data of a write.
#[derive(Clone, Copy)]
enum Length {
    /// The third argument is its length.
    Buffer,
    /// The second and the third argument are a list of buffers.
    Vector,
    AtMost(u64),
}

/// The calls that matter only for [some descriptors](super::descriptors), each with the index of that argument.
pub(super) const WITH_DESCRIPTOR: [(i64, u8); 6] = [
    (libc::SYS_write, 0),
    (libc::SYS_writev, 0),
    (libc::SYS_pwritev2, 0),
    (libc::SYS_sendfile, 0),
    (libc::SYS_splice, 2),
    (libc::SYS_close, 0),
];

/// Returns whether a call that the filter reports may return a descriptor through which a file is written.
pub(super) fn returns_descriptor(call: i64) -> bool {
    use libc::{SYS_creat, SYS_dup, SYS_dup2, SYS_dup3, SYS_fcntl, SYS_open, SYS_openat, SYS_openat2};
    [SYS_open, SYS_creat, SYS_openat, SYS_openat2, SYS_dup, SYS_dup2, SYS_dup3, SYS_fcntl].contains(&call)
}

pub(super) fn status_of(thread: Thread, descriptor: i32) -> io::Result<Status> {
    let text = proc::read(thread, &format!("fdinfo/{descriptor}"))?;
    let flags = i32::from_str_radix(proc::field(&text, "flags:")?, 8).map_err(io::Error::other)?;
    Ok(Status { flags, position: proc::field(&text, "pos:")?.parse().map_err(io::Error::other)? })
}

pub(super) fn rules() -> Vec<Rule> {
    use libc::{
        F_DUPFD, F_DUPFD_CLOEXEC, FICLONE, FICLONERANGE, MAP_ANONYMOUS, MAP_SHARED, MS_SYNC, O_CREAT, O_RDWR, O_TRUNC,
        O_WRONLY, PROT_WRITE, SYS_copy_file_range, SYS_creat, SYS_dup, SYS_dup2, SYS_dup3, SYS_fallocate, SYS_fcntl,
        SYS_fdatasync, SYS_fsync, SYS_ftruncate, SYS_io_setup, SYS_io_uring_setup, SYS_ioctl, SYS_link, SYS_linkat,
        SYS_mkdir, SYS_mkdirat, SYS_mknod, SYS_mknodat, SYS_mmap, SYS_msync, SYS_open, SYS_openat, SYS_openat2,
        SYS_pwrite64, SYS_pwritev, SYS_rename, SYS_renameat, SYS_renameat2, SYS_rmdir, SYS_symlink, SYS_symlinkat,
        SYS_sync, SYS_syncfs, SYS_truncate, SYS_unlink, SYS_unlinkat,
    };
    // These need a file anyway.
    let writes = [SYS_pwrite64, SYS_pwritev, SYS_copy_file_range];
    let copies = [SYS_dup, SYS_dup2, SYS_dup3];
    let sizes = [SYS_truncate, SYS_ftruncate, SYS_fallocate];
    let creations = [SYS_creat, SYS_openat2, SYS_mkdir, SYS_mkdirat, SYS_mknod, SYS_mknodat];
    let links = [SYS_link, SYS_linkat, SYS_symlink, SYS_symlinkat];
    let removals = [SYS_unlink, SYS_unlinkat, SYS_rmdir, SYS_rename, SYS_renameat, SYS_renameat2];
    let syncs = [SYS_fsync, SYS_fdatasync, SYS_sync, SYS_syncfs];
    let unseen = [SYS_io_uring_setup, SYS_io_setup];
    let calls = [&writes[..], &copies, &sizes, &creations, &links, &removals, &syncs, &unseen].concat();
    let mut rules: Vec<_> = calls.into_iter().map(Rule::always).collect();
    for flag in [O_WRONLY, O_RDWR, O_CREAT, O_TRUNC] {
        rules.extend([Rule::with_flags(SYS_open, 1, flag), Rule::with_flags(SYS_openat, 2, flag)]);
    }
    let requests = [(SYS_ioctl, [FICLONE as i32, FICLONERANGE as i32]), (SYS_fcntl, [F_DUPFD, F_DUPFD_CLOEXEC])];
    for (call, values) in requests {
        rules.extend(values.map(|value| Rule::with_value(call, 1, value)));
    }
    rules.push(super::descriptors::rule());
    let is_writable = Condition::Bits { index: 2, mask: PROT_WRITE, value: PROT_WRITE };
    let is_shared_file = Condition::Bits { index: 3, mask: MAP_SHARED | MAP_ANONYMOUS, value: MAP_SHARED };
    rules.push(Rule { call: SYS_mmap, conditions: vec![is_writable, is_shared_file] });
    rules.push(Rule::with_flags(SYS_msync, 2, MS_SYNC));
    rules
}

impl Call<'_> {
    pub(super) fn answer(mut self, number: i64) -> io::Result<Answer> {
        let [first, second, third, fourth, fifth, sixth] = self.arguments;
        let here = i64::from(libc::AT_FDCWD).cast_unsigned();
        match number {
            libc::SYS_write => self.write(first, None, Length::Buffer, 0),
            libc::SYS_pwrite64 => self.write(first, Some(fourth), Length::Buffer, 0),
            libc::SYS_writev => self.write(first, None, Length::Vector, 0),
            libc::SYS_pwritev => self.write(first, Some(fourth), Length::Vector, 0),
            libc::SYS_pwritev2 => {
                self.write(first, Some(fourth).filter(|&offset| offset != u64::MAX), Length::Vector, sixth as i32)
            }
            libc::SYS_sendfile => self.write(first, None, Length::AtMost(fourth), 0),
            libc::SYS_copy_file_range | libc::SYS_splice => {
                let offset = (fourth != 0).then(|| read_words(self.thread, fourth)).transpose()?;
                self.write(third, offset.map(|[offset]| offset), Length::AtMost(fifth), 0)
            }
            libc::SYS_ioctl => self.write(first, Some(0), Length::AtMost(u64::MAX), 0),
            libc::SYS_ftruncate => self.resize(&self.descriptor(first), second..u64::MAX, false),
            libc::SYS_truncate => self.resize(&self.path(here, first)?, second..u64::MAX, false),
            libc::SYS_fallocate => self.allocate(first, second as i32, third..third.saturating_add(fourth)),
            libc::SYS_open => self.open(here, first, second as i32),
            libc::SYS_creat => self.open(here, first, libc::O_CREAT | libc::O_TRUNC),
            libc::SYS_openat => self.open(first, second, third as i32),
            libc::SYS_openat2 => self.open(first, second, read_words::<1>(self.thread, third)?[0] as i32),
            libc::SYS_mkdir | libc::SYS_mknod => self.change_name(&self.path(here, first)?, true),
            libc::SYS_mkdirat | libc::SYS_mknodat => self.change_name(&self.path(first, second)?, true),
            libc::SYS_link | libc::SYS_symlink => self.change_name(&self.path(here, second)?, true),
            libc::SYS_linkat => self.change_name(&self.path(third, fourth)?, true),
            libc::SYS_symlinkat => self.change_name(&self.path(second, third)?, true),
            libc::SYS_unlink | libc::SYS_rmdir => self.change_name(&self.path(here, first)?, false),
            libc::SYS_unlinkat => self.change_name(&self.path(first, second)?, false),
            libc::SYS_rename => self.rename(&self.path(here, first)?, &self.path(here, second)?),
            libc::SYS_renameat | libc::SYS_renameat2 => {
                self.rename(&self.path(first, second)?, &self.path(third, fourth)?)
            }
            libc::SYS_mmap => self.map(fifth),
            libc::SYS_fsync | libc::SYS_fdatasync => {
                let id = self.synced(&self.descriptor(first))?;
                Ok(self.sync(Vec::from_iter(id)))
            }
            libc::SYS_msync => self.mapped_files(first..first.saturating_add(second)).map(|ids| self.sync(ids)),
            libc::SYS_close if self.state.disk.awaits_close() => {
                self.state.disk.close(Some(Id::of(&fs::metadata(self.descriptor(first))?)));
                Ok(Answer::Pass)
            }
            libc::SYS_sync | libc::SYS_syncfs => Ok(self.follow(Effect::SyncAll(Instant::now()))),
            libc::SYS_sendmsg => self.send(second),
            libc::SYS_io_uring_setup => Ok(self.refuse("io_uring_setup")),
            libc::SYS_io_setup => Ok(self.refuse("io_setup")),
            // The program may also have a filter of its own.
            _ => Ok(Answer::Pass),
        }
    }

    fn write(&mut self, descriptor: u64, offset: Option<u64>, length: Length, options: i32) -> io::Result<Answer> {
        let path = self.descriptor(descriptor);
        let metadata = fs::metadata(&path)?;
        if !metadata.is_file() {
            return Ok(Answer::Pass);
        }
        let Status { flags, position } = status_of(self.thread, descriptor as i32)?;
        let is_synced = flags & libc::O_DSYNC != 0 || options & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0;
        let Some(id) = self.file(&path, &metadata)? else {
            is_synced.then(|| self.synced(&path)).transpose()?;
            return Ok(Answer::Pass);
        };
        let size = metadata.len();
        // Linux appends even if the call has an offset.
        let appends = flags & libc::O_APPEND != 0 && options & RWF_NOAPPEND == 0 || options & libc::RWF_APPEND != 0;
        let start = if appends { size } else { offset.unwrap_or(position) };
        let mut count = self.count(length)?;
        if let Some(answer) = self.obstacle(is_synced.then_some(Moment::BeforeSync)).or_else(|| self.failure()) {
            return Ok(answer);
        }
        let mut arguments = self.arguments;
        if start.saturating_add(count) > size && self.state.strike(FaultKind::FullDisk).is_some() {
            if !matches!(length, Length::Buffer) || count < 2 || self.state.rng.one_in(2) {
                return Ok(self.fail(libc::ENOSPC));
            }
            count = 1 + self.state.rng.below(count - 1);
            arguments[2] = count;
            self.state.has_failed = true;
        }
        self.state.remarks.has_written = true;
        self.state.disk.write(id, start..start.saturating_add(count))?;
        if flags & libc::O_DIRECT != 0 {
            self.state.disk.order(id, Instant::now());
        }
        let effect = is_synced.then_some(Effect::SyncedWrite(id));
        Ok(if effect.is_none() && arguments == self.arguments {
            Answer::Pass
        } else {
            Answer::Follow(arguments, effect)
        })
    }

    fn count(&self, length: Length) -> io::Result<u64> {
        let [_, address, count, ..] = self.arguments;
        match length {
            Length::Buffer => Ok(count),
            Length::AtMost(most) => Ok(most),
            Length::Vector => {
                let mut words = vec![[0; 8]; 2 * count.min(libc::UIO_MAXIOV.unsigned_abs().into()) as usize];
                self.thread.read(address, words.as_flattened_mut())?;
                Ok(words.into_iter().skip(1).step_by(2).map(u64::from_ne_bytes).fold(0, u64::saturating_add))
            }
        }
    }

    fn allocate(&mut self, descriptor: u64, mode: i32, range: Range<u64>) -> io::Result<Answer> {
        let moves_data = mode & (libc::FALLOC_FL_COLLAPSE_RANGE | libc::FALLOC_FL_INSERT_RANGE) != 0;
        let clears_data = mode & (libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE) != 0;
        let end = if clears_data { range.end } else { range.start };
        let replaced = range.start..if moves_data { u64::MAX } else { end };
        self.resize(&self.descriptor(descriptor), replaced, !moves_data && !clears_data)
    }

    fn resize(&mut self, path: &Path, replaced: Range<u64>, needs_space: bool) -> io::Result<Answer> {
        let Some(id) = self.file(path, &fs::metadata(path)?)? else { return Ok(Answer::Pass) };
        if let Some(answer) = self.obstacle(None).or_else(|| self.lack_of_space(needs_space)) {
            return Ok(answer);
        }
        self.state.disk.resize(id, replaced)?;
        Ok(Answer::Pass)
    }

    fn open(&mut self, directory: u64, name: u64, flags: i32) -> io::Result<Answer> {
        let path = self.path(directory, name)?;
        match fs::metadata(&path) {
            Ok(_) if flags & (libc::O_TRUNC | libc::O_EXCL) == libc::O_TRUNC => self.resize(&path, 0..u64::MAX, false),
            Err(_) if flags & libc::O_CREAT != 0 => self.change_name(&path, true),
            _ => Ok(Answer::Pass),
        }
    }

    fn change_name(&mut self, path: &Path, creates: bool) -> io::Result<Answer> {
        let entry = self.entry(path)?;
        let Some(entry) = entry.filter(|entry| entry.id().is_none() == creates) else { return Ok(Answer::Pass) };
        let obstacle = self.obstacle(None).or_else(|| self.lack_of_space(creates));
        Ok(obstacle.unwrap_or_else(|| self.follow(Effect::Names(vec![entry]))))
    }

    fn rename(&mut self, from: &Path, to: &Path) -> io::Result<Answer> {
        match (self.entry(from)?, self.entry(to)?) {
            (Some(from), Some(to)) => Ok(self
                .obstacle(Some(Moment::BeforeRename))
                .unwrap_or_else(|| self.follow(Effect::Names(vec![from, to])))),
            (None, None) => Ok(Answer::Pass),
            // A change outside the directory cannot be undone, and so neither can the earlier ones.
            _ => self.state.disk.sync_all(Instant::now()).map(|()| Answer::Pass),
        }
    }

    fn map(&mut self, descriptor: u64) -> io::Result<Answer> {
        let path = self.descriptor(descriptor);
        if let Some(id) = self.file(&path, &fs::metadata(&path)?)? {
            self.state.remarks.has_written = true;
            self.state.disk.map(id)?;
        }
        Ok(Answer::Pass)
    }

    fn sync(&mut self, ids: Vec<Id>) -> Answer {
        if ids.is_empty() {
            return Answer::Pass;
        }
        let obstacle = self.obstacle(Some(Moment::BeforeSync)).or_else(|| self.failure());
        obstacle.unwrap_or_else(|| self.follow(Effect::Sync(ids, Instant::now())))
    }

    /// Returns a file or a directory that is to be synced, if that matters to the node's directory.
    fn synced(&mut self, path: &Path) -> io::Result<Option<Id>> {
        let metadata = fs::metadata(path)?;
        let id = Id::of(&metadata);
        // The sync of a directory above the node's commits the same journal.
        if self.state.disk.has(id) || metadata.is_dir() {
            return Ok(Some(id));
        }
        let real = real_path(path)?;
        if self.state.owns(&real) {
            return Ok(Some(id));
        }
        if metadata.is_file() && !self.state.spared.contains(&real) {
            let text = format!("it has synced {}, which is not in its directory", real.display());
            self.state.remarks.unfollowed.get_or_insert(text);
        }
        Ok(None)
    }

    /// Fails if a message passes descriptors on. Its process has opened a file whose writes are synced.
    fn send(&self, header: u64) -> io::Result<Answer> {
        let [.., control, control_length] = read_words::<6>(self.thread, header)?;
        let rights = u64::from(libc::SCM_RIGHTS.cast_unsigned()) << 32 | u64::from(libc::SOL_SOCKET.cast_unsigned());
        if control_length > 0 && read_words::<2>(self.thread, control)?[1] == rights {
            return Err(io::Error::other("a process with a file in the mode O_DSYNC has sent a descriptor to another"));
        }
        Ok(Answer::Pass)
    }

    fn refuse(&mut self, name: &'static str) -> Answer {
        self.state.remarks.refused.insert(name);
        Answer::Return(-i64::from(libc::ENOSYS))
    }

    /// Returns the answer to a call that must wait for a crash or for a slow disk.
    fn obstacle(&mut self, moment: Option<Moment>) -> Option<Answer> {
        if self.state.freezes_at(moment) || self.state.is_frozen {
            return Some(Answer::Hang);
        }
        let is_slow = self.may_delay && moment == Some(Moment::BeforeSync);
        let longest_ms = is_slow.then(|| self.state.strike(FaultKind::SlowDisk))??;
        Some(Answer::Delay(Duration::from_micros(1 + self.state.rng.below(longest_ms * 1_000))))
    }

    /// Returns an error for half of the writes and syncs of a failing disk.
    fn failure(&mut self) -> Option<Answer> {
        (self.state.rng.one_in(2) && self.state.strike(FaultKind::FailingDisk).is_some()).then(|| self.fail(libc::EIO))
    }

    fn lack_of_space(&mut self, needs_space: bool) -> Option<Answer> {
        (needs_space && self.state.strike(FaultKind::FullDisk).is_some()).then(|| self.fail(libc::ENOSPC))
    }

    fn fail(&mut self, error: i32) -> Answer {
        self.state.has_failed = true;
        Answer::Return(-i64::from(error))
    }

    fn follow(&self, effect: Effect) -> Answer {
        Answer::Follow(self.arguments, Some(effect))
    }

    /// Opens a regular file if it lies in the node's directory.
    fn file(&mut self, path: &Path, metadata: &fs::Metadata) -> io::Result<Option<Id>> {
        let id = Id::of(metadata);
        if !metadata.is_file() || !self.state.disk.has(id) && !self.state.owns(&real_path(path)?) {
            return Ok(None);
        }
        self.state.disk.open(id, path)?;
        Ok(Some(id))
    }

    /// Looks at a name, if it lies in the node's directory.
    fn entry(&self, path: &Path) -> io::Result<Option<Entry>> {
        let real = path.parent().and_then(|parent| Some(fs::canonicalize(parent).ok()?.join(path.file_name()?)));
        let real = real.filter(|real| self.state.owns(real) && *real != self.state.disk.root);
        real.map_or(Ok(None), Entry::look_up)
    }

    /// Returns the node's files that are mapped in a range of addresses.
    fn mapped_files(&mut self, range: Range<u64>) -> io::Result<Vec<Id>> {
        let mut ids = Vec::new();
        for (inode, path) in proc::Maps::read(self.thread)?.files_in(range)? {
            // The name under which it was mapped may be gone. On some file systems, the device differs from its own.
            let id = if path.is_file() { self.synced(&path)? } else { self.state.disk.with_inode(inode) };
            ids.extend(id);
        }
        Ok(ids)
    }

    fn descriptor(&self, descriptor: u64) -> PathBuf {
        format!("/proc/{}/fd/{}", self.thread.0, descriptor as i32).into()
    }

    /// Reads a path from the thread's memory, and returns one that means the same in this process.
    fn path(&self, directory: u64, mut address: u64) -> io::Result<PathBuf> {
        let mut bytes = Vec::new();
        while !bytes.contains(&0) && bytes.len() < libc::PATH_MAX as usize {
            // The next page may not be readable.
            let mut part = vec![0; (PATH_PART - address % PATH_PART) as usize];
            self.thread.read(address, &mut part)?;
            address += part.len() as u64;
            bytes.extend(part);
        }
        bytes.truncate(bytes.iter().position(|&byte| byte == 0).unwrap_or(bytes.len()));
        let path = PathBuf::from(OsString::from_vec(bytes));
        let process = PathBuf::from(format!("/proc/{}", self.thread.0));
        Ok(match (path.strip_prefix("/proc/self"), path.strip_prefix("/dev/fd")) {
            (Ok(rest), _) => process.join(rest),
            (_, Ok(rest)) => process.join("fd").join(rest),
            _ if directory as i32 == libc::AT_FDCWD => process.join("cwd").join(path),
            _ => self.descriptor(directory).join(path),
        })
    }
}

impl State {
    /// Applies the effect of a call that has ended, and returns whether its thread must now wait for a crash.
    pub(super) fn finish(&mut self, effect: Effect, has_succeeded: bool) -> io::Result<bool> {
        let moment = match effect {
            Effect::Names(entries) => {
                let moment = (has_succeeded && entries.len() == 2).then_some(Moment::AfterRename);
                self.disk.change_names(entries)?;
                moment
            }
            // Linux syncs what it has written even if the thread is killed meanwhile. Another change may have been
            // recorded before this write was made, and undoing that would lose the write, so the sync covers it too.
            Effect::SyncedWrite(id) => {
                self.disk.sync(id, Instant::now())?;
                has_succeeded.then_some(Moment::AfterSync)
            }
            _ if !has_succeeded => None,
            Effect::Sync(ids, start) => {
                ids.into_iter().try_for_each(|id| self.disk.sync(id, start))?;
                Some(Moment::AfterSync)
            }
            Effect::SyncAll(start) => self.disk.sync_all(start).map(|()| Some(Moment::AfterSync))?,
        };
        Ok(self.freezes_at(moment))
    }

    fn freezes_at(&mut self, moment: Option<Moment>) -> bool {
        let is_due = moment.is_some() && moment == self.trap;
        self.is_frozen |= is_due;
        is_due
    }

    /// Notes that the active faults of a kind have had an effect, and returns their largest amount if there are any.
    fn strike(&mut self, kind: FaultKind) -> Option<u64> {
        let mut amount_ms = None;
        for active in self.faults.values_mut().filter(|active| active.fault.kind == kind) {
            active.had_effect = true;
            amount_ms = amount_ms.max(Some(active.fault.amount_ms));
        }
        amount_ms
    }

    fn owns(&self, path: &Path) -> bool {
        path.starts_with(&self.disk.root) && !self.spared.iter().any(|spared| spared == path)
    }
}

/// Returns the path of a file without links. A descriptor's file may have no name, and then has its last one.
fn real_path(path: &Path) -> io::Result<PathBuf> {
    fs::canonicalize(path).or_else(|_| fs::read_link(path))
}

/// A divisor of the size of a page.
const PATH_PART: u64 = 256;
/// The flag of `pwritev2` since Linux 6.9, which the crate libc lacks.
const RWF_NOAPPEND: i32 = 0x20;
