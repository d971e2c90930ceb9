//! Error numbers that the standard library cannot express.

use std::{fmt, io};

/// An error number that has no [`io::ErrorKind`] of its own.
#[derive(Clone, Copy, Debug)]
pub enum Errno {
    /// `EALREADY`
    AlreadyConnecting,
    /// `EBADF`
    BadDescriptor,
    /// `EISCONN`
    IsConnected,
    /// `EMSGSIZE`
    MessageTooLong,
    /// `EDESTADDRREQ`
    NoDestination,
    /// `ENODEV`
    NoDevice,
    /// `EPERM`
    NotPermitted,
    /// `ENOTSOCK`
    NotSocket,
}

impl fmt::Display for Errno {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::AlreadyConnecting => "the socket is already connecting",
            Self::BadDescriptor => "the file was not opened for this operation",
            Self::IsConnected => "the socket is already connected",
            Self::MessageTooLong => "the message is too long",
            Self::NoDestination => "the socket has no peer",
            Self::NoDevice => "the descriptor is not a regular file",
            Self::NotPermitted => "the operation is not permitted",
            Self::NotSocket => "the descriptor is not a socket",
        })
    }
}

impl std::error::Error for Errno {}

impl From<Errno> for io::Error {
    fn from(number: Errno) -> Self {
        let kind = match number {
            Errno::NoDestination => io::ErrorKind::NotConnected,
            Errno::NotPermitted => io::ErrorKind::PermissionDenied,
            _ => io::ErrorKind::Other,
        };
        Self::new(kind, number)
    }
}
