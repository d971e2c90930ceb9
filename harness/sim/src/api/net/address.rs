//! The ways to name a port of a host.

use crate::kernel::world;
use sealed::Resolve;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

/// Replaces `tokio::net::ToSocketAddrs`. A name is that of a host, or `localhost`.
pub trait ToSocketAddrs: Resolve {}

pub(super) mod sealed {
    pub trait Resolve {
        fn resolve(&self) -> std::io::Result<std::net::SocketAddr>;
    }
}

/// Returns the one address that a name has.
pub async fn lookup_host<T: ToSocketAddrs>(host: T) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve().map(std::iter::once)
}

impl<T: Resolve + ?Sized> ToSocketAddrs for T {}

impl Resolve for str {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.parse().or_else(|_| {
            let parts = self.rsplit_once(':').and_then(|(name, port)| Some((name, port.parse::<u16>().ok()?)));
            parts.ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, format!("`{self}` has no port")))?.resolve()
        })
    }
}

impl Resolve for String {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.as_str().resolve()
    }
}

impl Resolve for (&str, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        Ok((world::with(|world| world.roster.resolve(self.0))?, self.1).into())
    }
}

impl Resolve for (String, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (self.0.as_str(), self.1).resolve()
    }
}

impl<T: Resolve + ?Sized> Resolve for &T {
    fn resolve(&self) -> io::Result<SocketAddr> {
        T::resolve(self)
    }
}

macro_rules! numeric {
    ($($type:ty),*) => {$(
        impl Resolve for $type {
            fn resolve(&self) -> io::Result<SocketAddr> {
                Ok((*self).into())
            }
        }
    )*};
}

numeric!(SocketAddr, SocketAddrV4, SocketAddrV6, (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16));
