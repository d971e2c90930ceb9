//! The pipes between `lock` and its keeper. Neither side ever blocks on one, since the other may be stopped.

use nix::fcntl::{FcntlArg, FdFlag, OFlag, fcntl};
use rustix::time::{ClockId, clock_gettime};
use std::fs::File;
use std::io::{self, Write};
use std::marker::PhantomData;
use std::os::fd::{AsFd, AsRawFd, OwnedFd, RawFd};
use std::time::Duration;
use tokio::net::unix::pipe;

pub(super) struct Sender<M>(File, PhantomData<M>);

pub(super) struct Receiver<M>(pipe::Receiver, PhantomData<M>);

/// A message from `lock`: the lock is held at least until this time of [`now`].
#[derive(Clone, Copy)]
pub(super) struct Deadline(pub(super) Duration);

/// A message from the keeper.
#[derive(Clone, Copy)]
pub(super) enum Report {
    /// The command has this ID.
    Started(i32),
    /// The command could not be started, with this error number.
    Failed(i32),
    /// The command has ended or wants to be continued, with this wait status.
    Status(i32),
    /// The grace period has passed without a new deadline, so the keeper kills the command.
    Expired,
}

/// A message is one number, so that a pipe never splits it.
pub(super) trait Message {
    fn encode(self) -> u64;
    fn decode(number: u64) -> Self;
}

impl<M: Message> Sender<M> {
    pub(super) fn new(pipe: impl Into<OwnedFd>) -> io::Result<Self> {
        let pipe = File::from(pipe.into());
        fcntl(&pipe, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        Ok(Self(pipe, PhantomData))
    }

    /// Sends a message, unless the pipe is closed or full.
    pub(super) fn send(&self, message: M) {
        let _ = (&self.0).write(&message.encode().to_ne_bytes());
    }
}

impl<M: Message> Receiver<M> {
    pub(super) fn new(pipe: impl Into<OwnedFd>) -> io::Result<Self> {
        Ok(Self(pipe::Receiver::from_owned_fd(pipe.into())?, PhantomData))
    }

    /// Returns the next message, if there is one. Fails if the sender is gone.
    pub(super) fn receive(&self) -> io::Result<Option<M>> {
        let mut bytes = [0; 8];
        // tokio's own read would rely on its last poll, which is outdated after this process was stopped.
        match nix::unistd::read(&self.0, &mut bytes) {
            Ok(8) => Ok(Some(M::decode(u64::from_ne_bytes(bytes)))),
            Ok(_) => Err(io::ErrorKind::UnexpectedEof.into()),
            Err(nix::Error::EAGAIN) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Waits until more may have arrived. The caller must then receive all messages. It is safe to cancel.
    pub(super) async fn changed(&self) {
        let _ = self.0.readable().await;
        let _ = self.0.try_io(|| Err::<(), _>(io::ErrorKind::WouldBlock.into()));
    }
}

impl Message for Deadline {
    fn encode(self) -> u64 {
        self.0.as_nanos().try_into().expect("a machine runs for less than 500 years")
    }

    fn decode(number: u64) -> Self {
        Self(Duration::from_nanos(number))
    }
}

impl Message for Report {
    fn encode(self) -> u64 {
        let (kind, value) = match self {
            Self::Started(id) => (0, id),
            Self::Failed(error) => (1, error),
            Self::Status(status) => (2, status),
            Self::Expired => (3, 0),
        };
        kind << 32 | u64::from(value.cast_unsigned())
    }

    fn decode(number: u64) -> Self {
        let value = (number as u32).cast_signed();
        match number >> 32 {
            0 => Self::Started(value),
            1 => Self::Failed(value),
            2 => Self::Status(value),
            _ => Self::Expired,
        }
    }
}

/// Returns the time since the machine has booted, including suspends.
pub(super) fn now() -> Duration {
    clock_gettime(ClockId::Boottime).try_into().expect("the time is not negative")
}

/// Lets the programs that this process starts inherit a descriptor, and returns its number as an argument for them.
pub(super) fn pass_on(descriptor: &impl AsFd) -> io::Result<String> {
    fcntl(descriptor, FcntlArg::F_SETFD(FdFlag::empty()))?;
    Ok(descriptor.as_fd().as_raw_fd().to_string())
}

/// Takes over the inherited reading end of a pipe. Further programs do not inherit it.
pub(super) fn take_reader(descriptor: RawFd) -> io::Result<File> {
    take(descriptor, File::options().read(true))
}

/// Takes over the inherited writing end of a pipe. Further programs do not inherit it.
pub(super) fn take_writer(descriptor: RawFd) -> io::Result<File> {
    take(descriptor, File::options().write(true))
}

fn take(descriptor: RawFd, options: &std::fs::OpenOptions) -> io::Result<File> {
    // Without unsafe code, a descriptor becomes a file only by opening it again.
    let file = options.open(format!("/proc/self/fd/{descriptor}"))?;
    nix::unistd::close(descriptor)?;
    Ok(file)
}
