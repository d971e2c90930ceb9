//! The interface of a simulated operating system.
//!
//! A method that returns `None` lets the real call happen. No method may panic. Any thread can call those that take a
//! simulated descriptor.

use std::ffi::OsString;
use std::io::{self, SeekFrom};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU32;
use std::time::Duration;

/// A simulated operating system.
pub trait System: Processes + Descriptors + Events + Files + Sockets + Sync {
    /// Returns the further calls that the simulator answers.
    fn linux(&self) -> Option<&dyn crate::internal::Linux> {
        None
    }
}

/// The result of a call, or `None` if it is to be real.
pub type Outcome<T> = Option<io::Result<T>>;

/// A function that a new thread runs before its own.
pub type Prologue = Box<dyn FnOnce() + Send>;

/// Clocks, random numbers and threads.
pub trait Processes {
    /// Reads the wall clock or the monotonic one. Allocators read the latter, so that must not allocate.
    fn now(&self, is_wall_clock: bool) -> Option<Duration>;
    /// Fills a buffer with random bytes. Allocators call it too.
    fn random(&self, bytes: &mut [u8]) -> Option<()>;
    /// Blocks the thread for some time.
    fn sleep(&self, time: Duration) -> Option<()>;
    /// Notes that the thread spins.
    fn yield_now(&self);
    /// Starts a thread with a function that returns its ID.
    fn spawn(&self, create: &mut dyn FnMut(Prologue) -> io::Result<u64>) -> Outcome<()>;
    /// Waits for the end of a thread. The real call follows, unless this fails.
    fn join(&self, id: u64) -> io::Result<()>;
    /// Has no caller, since [`Exits`](crate::internal::Exits) replaces it.
    fn exit(&self, _code: i32) -> Option<String> {
        None
    }
    /// Waits for a wake of a futex, if that has the expected value.
    fn wait(&self, futex: &AtomicU32, expected: u32, timeout: Option<Duration>) -> Outcome<()>;
    /// Wakes some of the threads that wait for a futex. All threads call it, and the real call follows.
    fn wake(&self, address: usize, count: usize);
    /// Returns whether the thread belongs to a simulated process.
    fn is_process(&self) -> bool;
    /// Notes that the thread tries something that cannot be simulated. Returns `None` if it may do that.
    fn refuse(&self, escape: Escape<'_>) -> Option<io::Error>;
}

/// A thing that cannot be simulated.
#[derive(Clone, Copy, Debug)]
pub enum Escape<'a> {
    /// Starting another program.
    Program,
    /// Changing the working directory.
    Directory,
    /// A socket other than TCP and UDP.
    Socket,
    /// This call with a real descriptor. All reads of files have the name `read`.
    Real(&'static str, i32),
    /// This call with a simulated descriptor.
    Unsupported(&'static str, i32),
    /// This call, which would change the real file at a path.
    File(&'static str, &'a Path),
}

/// The calls that all simulated descriptors have.
pub trait Descriptors {
    /// Returns at most `length` bytes, and the sender of a datagram.
    fn read(&self, descriptor: i32, length: usize, how: Transfer) -> io::Result<(Vec<u8>, Option<SocketAddr>)>;
    /// Returns the number of bytes that it has taken.
    fn write(&self, descriptor: i32, bytes: &[u8], how: Transfer) -> io::Result<usize>;
    /// Closes a descriptor.
    fn close(&self, descriptor: i32);
    /// Returns another descriptor for the same object.
    fn duplicate(&self, descriptor: i32) -> io::Result<i32>;
    /// Returns whether its calls fail instead of waiting, after it has set that if there is a new value.
    fn nonblocking(&self, descriptor: i32, new: Option<bool>) -> io::Result<bool>;
}

/// The options of a read or a write.
#[derive(Clone, Copy, Debug, Default)]
pub struct Transfer {
    /// The position in a file, instead of the current one.
    pub offset: Option<u64>,
    /// The receiver of a datagram.
    pub address: Option<SocketAddr>,
    /// Whether the data stays in the socket.
    pub peeks: bool,
    /// Whether it fails instead of waiting.
    pub is_nonblocking: bool,
}

/// `epoll`, `poll` and `eventfd`.
pub trait Events {
    /// Returns a new instance of epoll.
    fn create_epoll(&self) -> Outcome<i32>;
    /// Returns a new `eventfd`.
    fn create_counter(&self, value: u64, is_nonblocking: bool) -> Outcome<i32>;
    /// Sets or removes the interest of an epoll in a descriptor, which may be real.
    fn watch(&self, epoll: i32, descriptor: i32, interest: Option<Interest>) -> io::Result<()>;
    /// Returns at most `count` events, each with its token.
    fn next_events(&self, epoll: i32, count: usize, timeout: Option<Duration>) -> io::Result<Vec<(u64, Readiness)>>;
    /// Waits until one of the descriptors is as ready as wanted, and returns the readiness of each.
    fn poll(&self, wanted: &[(i32, Readiness)], timeout: Option<Duration>) -> io::Result<Vec<Readiness>>;
}

/// The registration of a descriptor with epoll.
#[derive(Clone, Copy, Debug)]
pub struct Interest {
    /// The number that its events have.
    pub token: u64,
    /// The events to report, besides errors.
    pub wanted: Readiness,
    /// Whether only changes are reported.
    pub is_edge_triggered: bool,
    /// Whether only one event is reported.
    pub is_one_shot: bool,
}

/// The state of a descriptor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "these are the flags of epoll")]
pub struct Readiness {
    /// Whether a read would not wait.
    pub is_readable: bool,
    /// Whether a write would not wait.
    pub is_writable: bool,
    /// Whether the peer sends nothing more.
    pub has_ended: bool,
    /// Whether it has an error. Together with `has_ended`, the connection is reset or refused.
    pub has_failed: bool,
}

/// Files and directories.
pub trait Files {
    /// Returns a descriptor for a file or a directory.
    fn open(&self, at: At<'_>, flags: OpenFlags) -> Outcome<i32>;
    /// Like [`open`](Self::open), and says whether the flags include `O_SYNC` and `O_DIRECT`.
    fn open_with(&self, at: At<'_>, flags: OpenFlags, _syncs_inode: bool, _is_direct: bool) -> Outcome<i32> {
        self.open(at, flags)
    }
    /// Describes a file or a directory.
    fn status(&self, at: At<'_>) -> Outcome<Status>;
    /// Returns the absolute path of a file or a directory, without `.` and `..`.
    fn canonicalize(&self, at: At<'_>) -> Outcome<PathBuf>;
    /// Changes a name or what it stands for.
    fn change(&self, at: At<'_>, change: Change<'_>) -> Outcome<()>;
    /// Describes a descriptor.
    fn status_of(&self, descriptor: i32) -> io::Result<Status>;
    /// Returns the names in a directory.
    fn list(&self, descriptor: i32) -> io::Result<Vec<(OsString, Status)>>;
    /// Fails unless a descriptor is that of a directory.
    fn require_directory(&self, descriptor: i32) -> io::Result<()> {
        self.list(descriptor).map(drop)
    }
    /// Sets the position, and returns it.
    fn seek(&self, descriptor: i32, position: SeekFrom) -> io::Result<u64>;
    /// Makes the changes of a file or a directory durable.
    fn sync(&self, descriptor: i32) -> io::Result<()>;
    /// Like [`sync`](Self::sync), but needs to cover only the metadata that a read needs.
    fn sync_data(&self, descriptor: i32) -> io::Result<()> {
        self.sync(descriptor)
    }
    /// Makes all changes on the disk of a file durable.
    fn sync_disk_of(&self, _descriptor: i32) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
    /// Makes all changes durable.
    fn sync_all_disks(&self) -> Outcome<()> {
        None
    }
    /// Reserves the space of a range, and extends the file to its end unless it is to keep its length.
    fn allocate(&self, descriptor: i32, range: Range<u64>, keeps_length: bool) -> io::Result<()> {
        let extends = self.status_of(descriptor)?.length < Some(range.end) && !keeps_length;
        if extends { self.resize(descriptor, range.end) } else { Ok(()) }
    }
    /// Notes a change of the mode, the owner or the times.
    fn set_attribute(&self, _descriptor: i32) {}
    /// Sets the length of a file.
    fn resize(&self, descriptor: i32, length: u64) -> io::Result<()>;
    /// Takes an exclusive or a shared lock, or releases it.
    fn lock(&self, descriptor: i32, is_exclusive: Option<bool>, waits: bool) -> io::Result<()>;
    /// Succeeds if empty memory can stand for a mapping of the file.
    fn map(&self, descriptor: i32) -> io::Result<()>;
}

/// A path.
#[derive(Clone, Copy, Debug)]
pub struct At<'a> {
    /// The real or simulated descriptor of the directory at which it begins, unless that is the working directory.
    pub directory: Option<i32>,
    /// The rest.
    pub path: &'a Path,
}

/// The flags of `open`.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these are the flags of the call")]
#[expect(missing_docs, reason = "these are the flags of the call")]
pub struct OpenFlags {
    pub read: bool,
    pub write: bool,
    pub append: bool,
    pub truncate: bool,
    pub create: bool,
    pub exclusive: bool,
    pub directory: bool,
    pub sync: bool,
}

/// The properties of a file or a directory.
#[derive(Clone, Copy, Debug, Default)]
pub struct Status {
    /// The number of its disk.
    pub device: u64,
    /// Its number on that disk.
    pub inode: u64,
    /// `None` for a directory.
    pub length: Option<u64>,
    /// The time of all its changes, since 1970.
    pub time: Duration,
}

/// A change at a path.
#[derive(Clone, Copy, Debug)]
pub enum Change<'a> {
    /// `mkdir`
    CreateDirectory,
    /// `rmdir`
    RemoveDirectory,
    /// `unlink`
    RemoveFile,
    /// Moves it to this path.
    Rename(At<'a>),
    /// Gives it this further name.
    Link(At<'a>),
    /// Sets its length.
    Resize(u64),
    /// Sets its mode, its owner or its times.
    Attributes,
}

/// TCP and UDP.
pub trait Sockets {
    /// Returns the address of a host's name.
    fn resolve(&self, name: &str) -> Outcome<IpAddr>;
    /// Returns a new socket.
    fn create_socket(&self, is_stream: bool, is_ipv6: bool) -> Outcome<i32>;
    /// Gives a socket its address.
    fn bind(&self, descriptor: i32, address: SocketAddr) -> io::Result<()>;
    /// Lets a socket accept connections.
    fn listen(&self, descriptor: i32) -> io::Result<()>;
    /// Returns the descriptor of the next connection.
    fn accept(&self, descriptor: i32) -> io::Result<i32>;
    /// Connects a socket. If that does not block, it fails with `WouldBlock` while it goes on.
    fn connect(&self, descriptor: i32, address: SocketAddr) -> io::Result<()>;
    /// Ends one direction of a connection, or both.
    fn shutdown(&self, descriptor: i32, how: Shutdown) -> io::Result<()>;
    /// Returns the address of a socket, or that of its peer.
    fn address(&self, descriptor: i32, of_peer: bool) -> io::Result<SocketAddr>;
    /// Returns a socket's pending error, and clears it.
    fn error(&self, descriptor: i32) -> io::Result<Option<io::Error>>;
    /// Sets an option.
    fn set_option(&self, descriptor: i32, option: SocketOption) -> io::Result<()>;
}

/// An option of a socket that has an effect in a simulation.
#[derive(Clone, Copy, Debug)]
pub enum SocketOption {
    /// The longest wait of a read.
    ReadTimeout(Option<Duration>),
    /// The longest wait of a write.
    WriteTimeout(Option<Duration>),
    /// Whether another socket may have the same port, as with `SO_REUSEPORT` or `IPV6_V6ONLY`.
    SharedPort(bool),
    /// Whether it may send to all hosts.
    Broadcast(bool),
    /// Whether its own host gets the datagrams that it sends to a group.
    MulticastLoop(bool),
    /// Joins a multicast group.
    Join(IpAddr),
    /// Leaves a multicast group.
    Leave(IpAddr),
}
