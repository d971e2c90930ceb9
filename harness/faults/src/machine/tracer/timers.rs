//! Lets the timerfds of a node follow a jump of its wall clock, as `timerfd_create(2)` describes.
//!
//! A timer that is set to an absolute time is set again, through a copy of its descriptor. The copy is closed at once,
//! since it would keep the timer in the node's epoll sets after the node has closed it.
//!
//! The kernel cancels a timer only if the real clock jumps. So a timer with `TFD_TIMER_CANCEL_ON_SET` gets an
//! impossible number of expirations, which wakes its readers, and the tracer fails the `read` that returns this number.

use super::proc;
use super::time::SECOND;
use nix::libc;
use proofmark_ptrace::{Thread, set_expirations};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};
use rustix::time::{ClockId, Itimerspec, TimerfdTimerFlags, Timespec, clock_gettime, timerfd_gettime, timerfd_settime};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::{fs, io};

/// A timerfd that is set to an absolute time of the wall clock.
struct Timer {
    descriptor: OwnedFd,
    flags: TimerfdTimerFlags,
    /// The real time of its next expiration, unless it is disarmed.
    deadline: Option<Timespec>,
    interval: Timespec,
    /// Number of expirations that have not been read.
    expirations: u64,
}

/// Moves the timers of some processes, whose wall clock has jumped by this many nanoseconds.
pub(crate) fn move_timers(processes: impl Iterator<Item = i32>, jump: i64) -> io::Result<()> {
    // Several descriptors may share a timer, so all are read before the first is set.
    let mut timers = Vec::new();
    for process in processes {
        let entries = unless_gone(fs::read_dir(format!("/proc/{process}/fd")))?.into_iter().flatten().flatten();
        for number in entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()) {
            if is_timer(Thread(process), number) {
                timers.extend(unless_gone(Timer::copy(process, number))?.flatten());
            }
        }
    }
    timers.iter().try_for_each(|timer| timer.follow(jump))
}

pub(super) fn is_timer(thread: Thread, descriptor: i32) -> bool {
    let target = fs::read_link(format!("/proc/{}/fd/{descriptor}", thread.0));
    target.is_ok_and(|target| target.as_os_str() == "anon_inode:[timerfd]")
}

impl Timer {
    /// Returns `None` if a jump does not affect the timer.
    fn copy(process: i32, number: i32) -> io::Result<Option<Self>> {
        // A container may forbid the copy, so it is made only if it is needed.
        if absolute_flags(&proc::read(Thread(process), &format!("fdinfo/{number}"))?).is_none() {
            return Ok(None);
        }
        let owner = pidfd_open(Pid::from_raw(process).ok_or(io::ErrorKind::InvalidInput)?, PidfdFlags::empty())?;
        let descriptor = match pidfd_getfd(owner, number, PidfdGetfdFlags::empty()) {
            // This is the refusal of a security module. `unless_gone` must not take it for the end of the process.
            Err(Errno::ACCESS) => return Err(io::Error::other(Errno::ACCESS)),
            result => result?,
        };

        // The process runs on, and may have used the number for something else by now.
        let Ok(Itimerspec { it_interval: interval, it_value: left }) = timerfd_gettime(&descriptor) else {
            return Ok(None);
        };
        let deadline = if left == Timespec::default() { None } else { Some(clock_gettime(ClockId::Realtime) + left) };
        let info = fs::read_to_string(format!("/proc/self/fdinfo/{}", descriptor.as_raw_fd()))?;
        let expirations = proc::field(&info, "ticks:")?.parse().map_err(io::Error::other)?;
        Ok(absolute_flags(&info).map(|flags| Self { descriptor, flags, deadline, interval, expirations }))
    }

    fn follow(&self, jump: i64) -> io::Result<()> {
        if let Some(deadline) = self.deadline {
            let jump = Timespec { tv_sec: jump.div_euclid(SECOND), tv_nsec: jump.rem_euclid(SECOND) };
            let it_value = (deadline - jump).max(Timespec { tv_sec: 0, tv_nsec: 1 });
            timerfd_settime(&self.descriptor, self.flags, &Itimerspec { it_interval: self.interval, it_value })?;
        }

        if self.flags.contains(TimerfdTimerFlags::CANCEL_ON_SET) {
            set_expirations(self.descriptor.as_fd(), CANCELLED)?;
        } else if self.deadline.is_some() && self.expirations > 0 {
            // Setting the timer has cleared them.
            set_expirations(self.descriptor.as_fd(), self.expirations)?;
        }
        Ok(())
    }
}

/// Returns the flags in a timer's `fdinfo`, if it is set to an absolute time of the wall clock.
fn absolute_flags(info: &str) -> Option<TimerfdTimerFlags> {
    let is_wall = proc::field(info, "clockid:").ok()?.parse() == Ok(libc::CLOCK_REALTIME);
    let bits = u32::from_str_radix(proc::field(info, "settime flags:").ok()?, 8).ok()?;
    let flags = TimerfdTimerFlags::from_bits_retain(bits);
    (is_wall && flags.contains(TimerfdTimerFlags::ABSTIME)).then_some(flags)
}

/// Returns `None` if a call has failed because its descriptor is closed or its process is ending. The files of such a
/// process belong to root.
fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if matches!(error.raw_os_error(), Some(libc::ENOENT | libc::ESRCH | libc::EBADF | libc::EACCES)) => {
            Ok(None)
        }
        result => result.map(Some),
    }
}

/// The least number of expirations of a cancelled timer.
pub(super) const CANCELLED: u64 = 1 << 62;
