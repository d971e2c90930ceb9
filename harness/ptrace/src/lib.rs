//! The calls of `ptrace` that fault tests need, for Linux on x86-64. Elsewhere this crate is empty. It is a part of
//! `proofmark-faults`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! This crate has the only unsafe code of the workspace, in three places:
//!
//! - `Thread::restart` calls `ptrace`. nix has no binding of `PTRACE_LISTEN`, without which a traced process cannot be
//!   paused. Nor can it pass on a real-time signal, and the C library sends those to its own threads.
//! - [`set_expirations`] calls an `ioctl` of which neither nix nor rustix has a binding.
//! - [`clock`] has the assembler make some constant bytes.
//!
//! Linux accepts the calls for a thread only from the thread that has [seized](Thread::seize) it or its ancestor.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]
#![doc(hidden)]

#[expect(unsafe_code, reason = "see the documentation of the crate")]
pub mod clock;

use nix::libc;
use nix::sys::ptrace::{self, Options};
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;
use rustix::io::Errno;
use rustix::process::WaitOptions;
use std::io::{self, IoSlice, IoSliceMut};
use std::os::fd::{AsRawFd, BorrowedFd};

/// The ID of a traced thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Thread(pub i32);

/// The reason why a thread has stopped. It stands still until it is resumed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// It is about to make a system call that its seccomp filter reports.
    Call,
    /// It returns from the call for which [`Thread::resume_until_return`] was used.
    Return,
    /// It is about to run a new program.
    Exec,
    /// It is about to receive this signal.
    Signal(i32),
    /// Its process is paused, as by `SIGSTOP`.
    Pause,
    /// It has started, has started another, or has been continued.
    Other,
    /// It is gone. The number is that of the signal that has killed it.
    End(Option<i32>),
}

/// The registers of a stopped thread.
#[derive(Clone, Copy, Debug)]
pub struct Registers(libc::user_regs_struct);

/// Returns the next event of the threads that this thread traces, or `None` if there is none and it must not block.
///
/// # Errors
/// If no traced thread is left.
pub fn next_event(may_block: bool) -> io::Result<Option<(Thread, Event)>> {
    // The children of this program's other threads are not ours to wait for.
    let mut options = WaitOptions::from_bits_retain((libc::__WALL | libc::__WNOTHREAD).cast_unsigned());
    options.set(WaitOptions::NOHANG, !may_block);
    let (id, status) = loop {
        match rustix::process::wait(options) {
            Ok(Some(found)) => break found,
            Ok(None) => return Ok(None),
            Err(Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    };
    let event = match (status.stopping_signal(), status.as_raw() >> 16) {
        (None, _) => Event::End(status.terminating_signal()),
        (Some(signal), 0) if signal == libc::SIGTRAP | 0x80 => Event::Return,
        (Some(signal), 0) => Event::Signal(signal),
        (Some(_), libc::PTRACE_EVENT_SECCOMP) => Event::Call,
        (Some(_), libc::PTRACE_EVENT_EXEC) => Event::Exec,
        (Some(signal), libc::PTRACE_EVENT_STOP) if signal != libc::SIGTRAP => Event::Pause,
        (Some(_), _) => Event::Other,
    };
    Ok(Some((Thread(id.as_raw_nonzero().get()), event)))
}

/// Sets the number of unread expirations of a timerfd, and wakes its readers.
///
/// # Errors
/// If the descriptor is no timerfd, the number is 0, or Linux was built without `CONFIG_CHECKPOINT_RESTORE`.
#[expect(unsafe_code, reason = "see the documentation of the crate")]
pub fn set_expirations(timer: BorrowedFd<'_>, count: u64) -> io::Result<()> {
    const TFD_IOC_SET_TICKS: libc::Ioctl = 0x4008_5400;
    // SAFETY: The request is `_IOW('T', 0, u64)`. It only reads eight bytes at its argument, which points to a live
    // `u64`.
    let result = unsafe { libc::ioctl(timer.as_raw_fd(), TFD_IOC_SET_TICKS, &raw const count) };
    if result == -1 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Each call fails if the thread has been killed, or may not be traced.
impl Thread {
    /// Traces it and all that it starts. They are killed when the tracing thread ends.
    pub fn seize(self) -> io::Result<()> {
        let descendants = Options::PTRACE_O_TRACECLONE | Options::PTRACE_O_TRACEFORK | Options::PTRACE_O_TRACEVFORK;
        let events = Options::PTRACE_O_TRACESECCOMP | Options::PTRACE_O_TRACESYSGOOD | Options::PTRACE_O_TRACEEXEC;
        Ok(ptrace::seize(self.id(), descendants | events | Options::PTRACE_O_EXITKILL)?)
    }

    /// Lets it run on.
    pub fn resume(self) -> io::Result<()> {
        self.restart(Restart::Continue, 0)
    }

    /// Lets it make its call, and stops it when that returns.
    pub fn resume_until_return(self) -> io::Result<()> {
        self.restart(Restart::UntilReturn, 0)
    }

    /// Lets it receive the signal of its [`Event::Signal`].
    pub fn deliver(self, signal: i32) -> io::Result<()> {
        self.restart(Restart::Continue, signal)
    }

    /// Keeps it paused until its process is continued.
    pub fn stay_paused(self) -> io::Result<()> {
        self.restart(Restart::Listen, 0)
    }

    /// Returns its registers.
    pub fn registers(self) -> io::Result<Registers> {
        Ok(Registers(ptrace::getregs(self.id())?))
    }

    /// Replaces its registers.
    pub fn set_registers(self, registers: Registers) -> io::Result<()> {
        Ok(ptrace::setregs(self.id(), registers.0)?)
    }

    /// Fills a buffer from its memory.
    pub fn read(self, address: u64, buffer: &mut [u8]) -> io::Result<()> {
        let remote = remote(address, buffer.len())?;
        require_all(process_vm_readv(self.id(), &mut [IoSliceMut::new(buffer)], &[remote])?, remote)
    }

    /// Writes to its memory.
    pub fn write(self, address: u64, bytes: &[u8]) -> io::Result<()> {
        let remote = remote(address, bytes.len())?;
        require_all(process_vm_writev(self.id(), &[IoSlice::new(bytes)], &[remote])?, remote)
    }

    #[expect(unsafe_code, reason = "see the documentation of the crate")]
    fn restart(self, restart: Restart, signal: i32) -> io::Result<()> {
        let request = match restart {
            Restart::Continue => libc::PTRACE_CONT,
            Restart::UntilReturn => libc::PTRACE_SYSCALL,
            Restart::Listen => libc::PTRACE_LISTEN,
        };
        // SAFETY: These three requests ignore the address and take the data for the number of a signal. So they neither
        // read nor write the memory of this process. Both arguments have the size of a pointer, as the C library
        // expects.
        let result = unsafe { libc::ptrace(request, self.0, 0_usize, libc::c_long::from(signal)) };
        if result == -1 { Err(io::Error::last_os_error()) } else { Ok(()) }
    }

    fn id(self) -> Pid {
        Pid::from_raw(self.0)
    }
}

impl Registers {
    /// Returns the number of the system call.
    pub fn call(&self) -> i64 {
        self.0.orig_rax.cast_signed()
    }

    /// Returns the arguments of the system call.
    pub fn arguments(&self) -> [u64; 6] {
        [self.0.rdi, self.0.rsi, self.0.rdx, self.0.r10, self.0.r8, self.0.r9]
    }

    /// Replaces the arguments. The program expects the old ones to be there again when the call returns.
    pub fn set_arguments(&mut self, arguments: [u64; 6]) {
        [self.0.rdi, self.0.rsi, self.0.rdx, self.0.r10, self.0.r8, self.0.r9] = arguments;
    }

    /// Returns the result of a call that has returned. An error is its negated number.
    pub fn result(&self) -> i64 {
        self.0.rax.cast_signed()
    }

    /// Replaces the result of a call that has returned.
    pub fn set_result(&mut self, result: i64) {
        self.0.rax = result.cast_unsigned();
    }

    /// Lets the call return this result without being made.
    pub fn skip(&mut self, result: i64) {
        self.0.orig_rax = u64::MAX;
        self.0.rax = result.cast_unsigned();
    }

    /// Lets the thread make another call instead of this one.
    pub fn replace_call(&mut self, call: i64, arguments: [u64; 6]) {
        self.0.orig_rax = call.cast_unsigned();
        self.set_arguments(arguments);
    }

    /// Lets a thread that returns from a call make this one next, with the same instruction.
    pub fn call_next(&mut self, call: i64, arguments: [u64; 6]) {
        self.skip(call);
        self.set_arguments(arguments);
        self.0.rip -= 2;
    }

    /// Returns the stack pointer.
    pub fn stack(&self) -> u64 {
        self.0.rsp
    }
}

#[derive(Clone, Copy)]
enum Restart {
    Continue,
    UntilReturn,
    Listen,
}

fn remote(address: u64, len: usize) -> io::Result<RemoteIoVec> {
    Ok(RemoteIoVec { base: address.try_into().map_err(io::Error::other)?, len })
}

fn require_all(copied: usize, remote: RemoteIoVec) -> io::Result<()> {
    if copied == remote.len { Ok(()) } else { Err(Errno::FAULT.into()) }
}
