//! The system calls that change or sync files, and the faults of a running disk.

mod syncs;
mod writes;

use super::filter::{Condition, Rule};
use super::{Answer, proc, read_words};
use crate::machine::State;
use crate::machine::disk::Scope;
use crate::machine::file::id_of;
use crate::machine::names::Entry;
use nix::libc;
use proofmark_ptrace::Thread;
use proofmark_scenario::Moment;
use proofmark_scenario::disk::{Id, Stamp};
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};
use writes::{Data, SyncedWrite};

/// A system call that has not been made yet.
pub(super) struct Call<'a> {
    pub(super) state: &'a mut State,
    pub(super) thread: Thread,
    pub(super) arguments: [u64; 6],
    pub(super) may_delay: bool,
}

/// The effect that a call has when it returns.
pub(super) enum Effect {
    /// The changes in these scopes up to this stamp are durable.
    Sync(Vec<Scope>, Stamp),
    SyncedWrite(SyncedWrite),
    /// These names may have changed.
    Names(Vec<Entry>),
}

/// The state of an open file.
pub(super) struct Status {
    pub(super) flags: i32,
    position: u64,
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

/// The calls that change attributes of a file that a descriptor names.
const ATTRIBUTES_BY_DESCRIPTOR: [i64; 4] =
    [libc::SYS_fchmod, libc::SYS_fchown, libc::SYS_fsetxattr, libc::SYS_fremovexattr];
/// The calls that change attributes of a file that a path names.
const ATTRIBUTES_BY_PATH: [i64; 9] = [
    libc::SYS_chmod,
    libc::SYS_chown,
    libc::SYS_lchown,
    libc::SYS_utime,
    libc::SYS_utimes,
    libc::SYS_setxattr,
    libc::SYS_lsetxattr,
    libc::SYS_removexattr,
    libc::SYS_lremovexattr,
];
/// The calls that change attributes of a file that a descriptor and an optional path from there name.
const ATTRIBUTES_AT: [i64; 5] =
    [libc::SYS_fchmodat, libc::SYS_fchmodat2, libc::SYS_fchownat, libc::SYS_futimesat, libc::SYS_utimensat];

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
    let attributes = [&ATTRIBUTES_BY_DESCRIPTOR[..], &ATTRIBUTES_BY_PATH, &ATTRIBUTES_AT].concat();
    let calls = [&writes[..], &copies, &sizes, &attributes, &creations, &links, &removals, &syncs, &unseen].concat();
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
            libc::SYS_write => self.write(first, None, Data::Buffer, 0),
            libc::SYS_pwrite64 => self.write(first, Some(fourth), Data::Buffer, 0),
            libc::SYS_writev => self.write(first, None, Data::Vector, 0),
            libc::SYS_pwritev => self.write(first, Some(fourth), Data::Vector, 0),
            libc::SYS_pwritev2 => {
                self.write(first, Some(fourth).filter(|&offset| offset != u64::MAX), Data::Vector, sixth as i32)
            }
            libc::SYS_sendfile => {
                self.write(first, None, Data::Copy { source: second, offset_address: third, limit: 3 }, 0)
            }
            libc::SYS_copy_file_range | libc::SYS_splice => {
                let data = Data::Copy { source: first, offset_address: second, limit: 4 };
                self.write(third, self.offset_at(fourth)?, data, 0)
            }
            libc::SYS_ioctl => self.clone_blocks(first, second, third),
            libc::SYS_ftruncate => self.resize(&self.descriptor(first), second),
            libc::SYS_truncate => self.resize(&self.path(here, first)?, second),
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
            libc::SYS_fsync => self.sync_descriptor(first, Scope::File),
            libc::SYS_fdatasync => self.sync_descriptor(first, Scope::Data),
            libc::SYS_msync => self.sync_memory(first..first.saturating_add(second)),
            libc::SYS_sync => self.sync_all(),
            libc::SYS_syncfs if self.is_on_disk(&self.descriptor(first))? => self.sync_all(),
            libc::SYS_close if self.state.disk.awaits_close() => {
                self.state.disk.close(id_of(&fs::metadata(self.descriptor(first))?))?;
                Ok(Answer::Pass)
            }
            libc::SYS_sendmsg => self.send(second),
            libc::SYS_io_uring_setup if self.is_ring_for_epoll(first) => Ok(Answer::Return(-i64::from(libc::ENOSYS))),
            libc::SYS_io_uring_setup => Ok(self.refuse("io_uring_setup")),
            libc::SYS_io_setup => Ok(self.refuse("io_setup")),
            _ if ATTRIBUTES_BY_DESCRIPTOR.contains(&number) => self.touch(&self.descriptor(first)),
            _ if ATTRIBUTES_BY_PATH.contains(&number) => self.touch(&self.path(here, first)?),
            _ if ATTRIBUTES_AT.contains(&number) && second == 0 => self.touch(&self.descriptor(first)),
            // An empty path leaves a slash at the end, which `components` drops.
            _ if ATTRIBUTES_AT.contains(&number) => self.touch(self.path(first, second)?.components().as_path()),
            // The program may also have a filter of its own.
            _ => Ok(Answer::Pass),
        }
    }

    fn touch(&mut self, path: &Path) -> io::Result<Answer> {
        if let Ok(metadata) = fs::metadata(path)
            && self.is_own_file(path, &metadata)?
        {
            self.state.disk.touch(id_of(&metadata));
        }
        Ok(Answer::Pass)
    }

    fn open(&mut self, directory: u64, name: u64, flags: i32) -> io::Result<Answer> {
        let path = self.path(directory, name)?;
        match fs::metadata(&path) {
            Ok(_) if flags & (libc::O_TRUNC | libc::O_EXCL) == libc::O_TRUNC => self.resize(&path, 0),
            Err(_) if flags & libc::O_CREAT != 0 => self.change_name(&path, true),
            _ => Ok(Answer::Pass),
        }
    }

    fn change_name(&mut self, path: &Path, creates: bool) -> io::Result<Answer> {
        let Some(path) = real_name(path).filter(|path| self.state.owns(path)) else { return Ok(Answer::Pass) };
        let entry = Entry::look_up(path)?;
        let Some(entry) = entry.filter(|entry| entry.metadata().is_none() == creates) else { return Ok(Answer::Pass) };
        if let Some(answer) = self.obstacle(None) {
            return Ok(answer);
        }
        if creates && !self.state.faults.fit_name(&mut self.state.rng) {
            return Ok(self.fail(libc::ENOSPC));
        }
        Ok(self.follow(Effect::Names(vec![entry])))
    }

    fn rename(&mut self, from: &Path, to: &Path) -> io::Result<Answer> {
        let (Some(from), Some(to)) = (real_name(from), real_name(to)) else { return Ok(Answer::Pass) };
        if !self.state.owns(&from) && !self.state.owns(&to) {
            return Ok(Answer::Pass);
        }
        // A change of a trace must not be undone, and so neither can the earlier ones.
        if self.state.spared.contains(&from) || self.state.spared.contains(&to) {
            self.state.disk.sync(&[Scope::All])?;
            return Ok(Answer::Pass);
        }

        let (Some(from), Some(to)) = (Entry::look_up(from)?, Entry::look_up(to)?) else { return Ok(Answer::Pass) };
        Ok(self.obstacle(Some(Moment::BeforeRename)).unwrap_or_else(|| self.follow(Effect::Names(vec![from, to]))))
    }

    fn map(&mut self, descriptor: u64) -> io::Result<Answer> {
        let path = self.descriptor(descriptor);
        if let Some(id) = self.file(&path, &fs::metadata(&path)?)? {
            self.state.remarks.has_written = true;
            self.state.disk.map(id)?;
        }
        Ok(Answer::Pass)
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

    /// Returns whether a ring with this number of entries is the one in which libuv batches calls of `epoll_ctl`. Each
    /// program for Node.js asks for it, and uses its files in the same way without it. libuv's ring for files has 64.
    fn is_ring_for_epoll(&self, entries: u64) -> bool {
        const EPOLL_ENTRIES: u64 = 256;

        entries == EPOLL_ENTRIES && proc::uses_libuv(self.thread)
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
        if !self.may_delay || moment != Some(Moment::BeforeSync) {
            return None;
        }
        let longest_ms = self.state.faults.delay_sync()?;
        Some(Answer::Delay(Duration::from_micros(1 + self.state.rng.below(longest_ms * 1_000))))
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
        if !self.is_own_file(path, metadata)? {
            return Ok(None);
        }
        let id = id_of(metadata);
        self.state.disk.open(id, path)?;
        Ok(Some(id))
    }

    /// Returns whether a path leads to a regular file in the node's directory.
    fn is_own_file(&self, path: &Path, metadata: &fs::Metadata) -> io::Result<bool> {
        let is_known = self.state.disk.file(id_of(metadata)).is_some();
        Ok(is_known || metadata.is_file() && self.state.owns(&real_path(path)?))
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
                self.faults.release(entries.iter().map(Entry::freed_bytes).sum());
                self.disk.change_names(entries);
                moment
            }
            // Linux syncs what it has written even if the thread is killed meanwhile.
            Effect::SyncedWrite(write) => {
                write.finish(&mut self.disk)?;
                has_succeeded.then_some(Moment::AfterSync)
            }
            Effect::Sync(scopes, until) if has_succeeded => {
                self.disk.end_sync(&scopes, until);
                Some(Moment::AfterSync)
            }
            Effect::Sync(..) => None,
        };
        Ok(self.freezes_at(moment))
    }

    fn freezes_at(&mut self, moment: Option<Moment>) -> bool {
        let is_due = moment.is_some() && moment == self.trap;
        if is_due && self.skipped_moments > 0 {
            self.skipped_moments -= 1;
            return false;
        }
        self.is_frozen |= is_due;
        is_due
    }

    fn owns(&self, path: &Path) -> bool {
        path.starts_with(&self.disk.root) && path != self.disk.root && !self.spared.iter().any(|spared| spared == path)
    }
}

/// Returns the path of a file without links. A descriptor's file may have no name, and then has its last one.
fn real_path(path: &Path) -> io::Result<PathBuf> {
    fs::canonicalize(path).or_else(|_| fs::read_link(path))
}

/// Returns the path of a name without links to directories, or `None` if its directory does not exist.
fn real_name(path: &Path) -> Option<PathBuf> {
    Some(fs::canonicalize(path.parent()?).ok()?.join(path.file_name()?))
}

/// A divisor of the size of a page.
const PATH_PART: u64 = 256;
