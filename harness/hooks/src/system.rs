//! The interface of a simulated operating system.
//!
//! A method that returns `None` lets the real call happen. No method may panic. Any thread can call those that take a
//! simulated descriptor.

use std::ffi::{CStr, OsString};
use std::io::{self, SeekFrom};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU32;
use std::time::Duration;

/// A simulated operating system.
pub trait System: Processes + Exits + Descriptors + Events + Files + Mappings + Sockets + Sync {}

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
    /// Waits for a wake of a futex, if that has the expected value.
    fn wait(&self, futex: &AtomicU32, expected: u32, timeout: Option<Duration>) -> Outcome<()>;
    /// Wakes some of the threads that wait for a futex. All threads call it, and the real call follows.
    fn wake(&self, address: usize, count: usize);
    /// Returns whether the thread belongs to a simulated process.
    fn is_process(&self) -> bool;
    /// Notes that the thread tries something that cannot be simulated. Returns `None` if it may do that.
    fn refuse(&self, escape: Escape<'_>) -> Option<io::Error>;
    /// Returns the ID of the caller's process, unless that is the real one. It must not allocate.
    fn process_id(&self) -> Option<i32>;
    /// Handles an interruption, and returns the processor time until the next. It runs in a signal handler, and may
    /// allocate only if [`allocates_with_malloc`](crate::allocates_with_malloc).
    fn interrupt(&self) -> Duration;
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

/// The sudden end of a process.
pub trait Exits {
    /// Ends the caller's process. It returns only if that is not simulated.
    fn end_process(&self, exit: Exit<'_>);
    /// Notes that the caller asks for more memory, or frees some, and returns whether it may. It must not allocate.
    fn grow_memory(&self, bytes: isize) -> bool;
}

/// A call that ends a process.
#[derive(Clone, Copy, Debug)]
pub enum Exit<'a> {
    /// `abort`
    Abort,
    /// A failure of C's `assert` with this condition.
    Assertion(&'a CStr),
    /// `exit`, with its code if that is known.
    Code(Option<i32>),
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
    fn require_directory(&self, descriptor: i32) -> io::Result<()>;
    /// Sets the position, and returns it.
    fn seek(&self, descriptor: i32, position: SeekFrom) -> io::Result<u64>;
    /// Makes the changes of a file or a directory durable.
    fn sync(&self, descriptor: i32) -> io::Result<()>;
    /// Like [`sync`](Self::sync), but needs to cover only the metadata that a read needs.
    fn sync_data(&self, descriptor: i32) -> io::Result<()>;
    /// Makes all changes on the disk of a file durable.
    fn sync_disk_of(&self, descriptor: i32) -> io::Result<()>;
    /// Makes all changes durable.
    fn sync_all_disks(&self) -> Outcome<()>;
    /// Reserves the space of a range, and extends the file to its end unless it is to keep its length.
    fn allocate(&self, descriptor: i32, range: Range<u64>, keeps_length: bool) -> io::Result<()>;
    /// Notes a change of the mode, the owner or the times.
    fn set_attribute(&self, descriptor: i32);
    /// Sets the length of a file.
    fn resize(&self, descriptor: i32, length: u64) -> io::Result<()>;
    /// Takes an exclusive or a shared lock, or releases it.
    fn lock(&self, descriptor: i32, is_exclusive: Option<bool>, waits: bool) -> io::Result<()>;
    /// Succeeds if empty memory can stand for a mapping of the file.
    fn map(&self, descriptor: i32) -> io::Result<()>;
    /// Returns whether a real call for a path would miss the host's files, or change a real one. Has no effect.
    fn is_simulated(&self, at: At<'_>, changes: bool) -> bool;
    /// Returns the number of names of an inode on the caller's disk.
    fn links(&self, inode: u64) -> u64;
    /// Returns the permission bits of an inode on the caller's disk, unless they have never been set.
    fn mode(&self, inode: u64) -> Option<u32>;
    /// Sets the permission bits at a simulated path.
    fn set_mode(&self, at: At<'_>, mode: u32);
    /// Sets the permission bits of an open file. Without `replaces`, it keeps those that have been set.
    fn set_mode_of(&self, descriptor: i32, mode: u32, replaces: bool);
    /// Returns the flags of a descriptor, or `None` unless it is that of a file.
    fn flags(&self, descriptor: i32) -> Option<OpenFlags>;
    /// Sets the flags that `F_SETFL` can change.
    fn set_flags(&self, descriptor: i32, appends: bool, is_direct: bool);
    /// Renames a file or a directory, unless the new name exists.
    fn rename_to_new(&self, from: At<'_>, to: At<'_>) -> Outcome<()>;
    /// Clears a range of a file, and keeps its length.
    fn punch_hole(&self, descriptor: i32, range: Range<u64>) -> io::Result<()>;
    /// Writes as if the file had `O_DSYNC`, or `O_SYNC` if the inode is included.
    fn write_synced(&self, descriptor: i32, bytes: &[u8], offset: Option<u64>, with_inode: bool) -> io::Result<usize>;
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
    /// `O_DSYNC`, which `O_SYNC` includes.
    pub sync: bool,
    /// `O_SYNC`
    pub sync_inode: bool,
    pub direct: bool,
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
    /// The time of its creation, since 1970.
    pub birth: Duration,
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

/// Mapped files. Ranges are the addresses of whole pages.
///
/// Allocators map memory too, so no method may allocate for addresses at which no simulated file is mapped.
pub trait Mappings {
    /// Maps a file, with a function that maps a real descriptor in its place and returns the addresses.
    fn map_file(&self, descriptor: i32, how: MapOptions, map: &mut RealMap<'_>) -> io::Result<()>;
    /// Returns whether a simulated file is mapped at an address.
    fn is_mapped(&self, address: usize) -> bool;
    /// Notes that pages are about to become writable, or fails if their file forbids that.
    fn allow_stores(&self, pages: Range<usize>) -> io::Result<()>;
    /// Notes that a mapping has been moved or resized.
    fn remap(&self, old: Range<usize>, new: Range<usize>);
    /// Notes that pages have been unmapped.
    fn unmap(&self, pages: Range<usize>);
    /// Makes the parts of files durable that are mapped at some pages.
    fn sync_pages(&self, pages: Range<usize>) -> io::Result<()>;
}

/// A function that maps a real descriptor, and returns the addresses.
pub type RealMap<'a> = dyn FnMut(i32) -> io::Result<Range<usize>> + 'a;

/// The arguments of `mmap` that concern the file.
#[derive(Clone, Copy, Debug)]
pub struct MapOptions {
    /// The position in the file.
    pub offset: u64,
    /// `MAP_SHARED`
    pub is_shared: bool,
    /// `PROT_WRITE`
    pub is_writable: bool,
}

/// TCP and UDP. A call fails for a descriptor that is no socket.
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
    /// Returns whether a socket is for TCP.
    fn is_stream(&self, descriptor: i32) -> io::Result<bool>;
    /// Fails unless a socket has a peer, and its connection still exists.
    fn require_peer(&self, descriptor: i32) -> io::Result<()>;
    /// Makes an error of the peer pending again, since the call that took it returns data instead.
    fn restore_error(&self, descriptor: i32, error: &io::Error) -> io::Result<()>;
    /// Keeps the value of an option for [`stored_option`](Self::stored_option).
    fn store_option(&self, descriptor: i32, level: i32, name: i32, value: &[u8]) -> io::Result<()>;
    /// Returns the value to which an option was last set.
    fn stored_option(&self, descriptor: i32, level: i32, name: i32) -> io::Result<Option<Vec<u8>>>;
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
