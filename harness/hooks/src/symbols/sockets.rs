//! Sockets and the names of hosts.

use super::pointers::{In, Text, array, fill};
use super::{number_of, owner, owner_or_escape, refuse, status, system, value};
use crate::{Escape, SocketOption, System, outside};
use libc::{addrinfo, c_char, c_int, sockaddr, sockaddr_in, sockaddr_in6, socklen_t};
use std::ffi::CString;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::time::Duration;

hooks! {
    fn getaddrinfo(
        name: Text<'_>, service: *const c_char, hints: In<'_, addrinfo>, list: *mut *mut addrinfo
    ) -> c_int {
        let Ok(address) = system()?.resolve(&name.get()?.to_string_lossy())? else {
            return Some(libc::EAI_NONAME);
        };
        // The C library makes the list, so that it can free it.
        let number = CString::new(address.to_string()).ok()?;
        // SAFETY: The structure has only numbers and raw pointers.
        let given = hints.get().unwrap_or(unsafe { std::mem::zeroed() });
        let hints = addrinfo { ai_flags: libc::AI_NUMERICHOST, ..given };
        // SAFETY: The name and the hints outlive the call, and the other arguments are the caller's.
        Some(outside(|| unsafe { libc::getaddrinfo(number.as_ptr(), service, &raw const hints, list) }))
    }

    fn socket(family: c_int, kind: c_int, _protocol: c_int) -> c_int {
        let base = kind & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC);
        if !matches!((family, base), (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM | libc::SOCK_DGRAM)) {
            return refuse(Escape::Socket);
        }
        let system = system()?;
        let created = system.create_socket(base == libc::SOCK_STREAM, family == libc::AF_INET6)?;
        Some(value(created.inspect(|&new| _ = system.nonblocking(new, Some(kind & libc::SOCK_NONBLOCK != 0)))))
    }

    fn bind(descriptor: c_int, address: *const sockaddr, size: socklen_t) -> c_int {
        let system = owner_or_escape("bind", descriptor)?;
        // SAFETY: `bind` requires an address of this size.
        let address = unsafe { read_address(address, size) };
        Some(status(address.and_then(|address| system.bind(descriptor, address))))
    }

    fn listen(descriptor: c_int, _backlog: c_int) -> c_int {
        Some(status(owner_or_escape("listen", descriptor)?.listen(descriptor)))
    }

    fn accept(descriptor: c_int, peer: *mut sockaddr, size: *mut socklen_t) -> c_int {
        owner_or_escape("accept", descriptor)?;
        // SAFETY: Both functions have the same contract.
        Some(unsafe { accept4(descriptor, peer, size, 0) })
    }

    fn accept4(descriptor: c_int, peer: *mut sockaddr, size: *mut socklen_t, flags: c_int) -> c_int {
        let system = owner_or_escape("accept", descriptor)?;
        Some(value(system.accept(descriptor).and_then(|new| {
            system.nonblocking(new, Some(flags & libc::SOCK_NONBLOCK != 0))?;
            let address = system.address(new, true)?;
            // SAFETY: `accept4` requires that `peer` is null, or has the room that `size` gives.
            unsafe { write_address(Some(address), peer, size) };
            Ok(new)
        })))
    }

    fn connect(descriptor: c_int, address: *const sockaddr, size: socklen_t) -> c_int {
        let system = owner_or_escape("connect", descriptor)?;
        // SAFETY: `connect` requires an address of this size.
        let address = unsafe { read_address(address, size) };
        Some(match address.and_then(|address| system.connect(descriptor, address)) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => super::fail(libc::EINPROGRESS),
            result => status(result),
        })
    }

    fn shutdown(descriptor: c_int, how: c_int) -> c_int {
        let how = match how {
            libc::SHUT_RD => Shutdown::Read,
            libc::SHUT_WR => Shutdown::Write,
            libc::SHUT_RDWR => Shutdown::Both,
            _ => return owner(descriptor).map(|_| super::fail(libc::EINVAL)),
        };
        Some(status(owner(descriptor)?.shutdown(descriptor, how)))
    }

    fn getsockname(descriptor: c_int, address: *mut sockaddr, size: *mut socklen_t) -> c_int {
        let own = owner(descriptor)?.address(descriptor, false);
        // SAFETY: `getsockname` requires that `address` has the room that `size` gives.
        Some(status(own.map(|own| unsafe { write_address(Some(own), address, size) })))
    }

    fn getpeername(descriptor: c_int, address: *mut sockaddr, size: *mut socklen_t) -> c_int {
        let system = owner(descriptor)?;
        let peer = system.require_peer(descriptor).and_then(|()| system.address(descriptor, true));
        // SAFETY: `getpeername` requires that `address` has the room that `size` gives.
        Some(status(peer.map(|peer| unsafe { write_address(Some(peer), address, size) })))
    }

    fn getsockopt(descriptor: c_int, level: c_int, name: c_int, option: *mut u8, size: *mut socklen_t) -> c_int {
        let system = owner(descriptor)?;
        // SAFETY: `getsockopt` requires a size that nobody else uses.
        let size = unsafe { size.as_mut() }?;
        Some(status(option_value(system, descriptor, level, name).map(|bytes| {
            let bytes = bytes.unwrap_or_else(|| vec![0; *size as usize]);
            // SAFETY: `getsockopt` requires this much room, which cannot overlap a new vector.
            *size = unsafe { fill(option, *size as usize, &bytes) } as socklen_t;
        })))
    }

    fn setsockopt(descriptor: c_int, level: c_int, name: c_int, option: *const u8, size: socklen_t) -> c_int {
        let system = owner(descriptor)?;
        // These options join or split datagrams. Programs do without them, as on older kernels.
        if level == libc::SOL_UDP {
            return Some(super::fail(libc::ENOPROTOOPT));
        }
        // SAFETY: `setsockopt` requires a value of this size.
        let bytes = unsafe { array(&option, size as usize) };
        let applied = read_option(level, name, bytes).map_or(Ok(()), |option| system.set_option(descriptor, option));
        Some(status(applied.and_then(|()| system.store_option(descriptor, level, name, bytes))))
    }
}

/// Returns `None` for an option that was never set.
fn option_value(system: &dyn System, descriptor: c_int, level: c_int, name: c_int) -> io::Result<Option<Vec<u8>>> {
    let number = match (level, name) {
        (libc::SOL_SOCKET, libc::SO_ERROR) => system.error(descriptor)?.as_ref().map_or(0, number_of),
        (libc::SOL_SOCKET, libc::SO_TYPE) if system.is_stream(descriptor)? => libc::SOCK_STREAM,
        (libc::SOL_SOCKET, libc::SO_TYPE) => libc::SOCK_DGRAM,
        _ => return system.stored_option(descriptor, level, name),
    };
    Ok(Some(number.to_ne_bytes().into()))
}

/// Returns `None` for an option that has no effect.
fn read_option(level: c_int, name: c_int, bytes: &[u8]) -> Option<SocketOption> {
    let is_set = || bytes.iter().any(|&byte| byte != 0);
    let timeout = || {
        let ([seconds, microseconds], []) = bytes.as_chunks() else { return None };
        let [seconds, microseconds] = [seconds, microseconds].map(|number| u64::from_ne_bytes(*number));
        Duration::from_secs(seconds).checked_add(Duration::from_micros(microseconds)).filter(|time| !time.is_zero())
    };
    Some(match (level, name) {
        (libc::SOL_SOCKET, libc::SO_RCVTIMEO) => SocketOption::ReadTimeout(timeout()),
        (libc::SOL_SOCKET, libc::SO_SNDTIMEO) => SocketOption::WriteTimeout(timeout()),
        (libc::SOL_SOCKET, libc::SO_REUSEPORT) | (libc::IPPROTO_IPV6, libc::IPV6_V6ONLY) => {
            SocketOption::SharedPort(is_set())
        }
        (libc::SOL_SOCKET, libc::SO_BROADCAST) => SocketOption::Broadcast(is_set()),
        (libc::IPPROTO_IP, libc::IP_MULTICAST_LOOP) | (libc::IPPROTO_IPV6, libc::IPV6_MULTICAST_LOOP) => {
            SocketOption::MulticastLoop(is_set())
        }
        (libc::IPPROTO_IP, libc::IP_ADD_MEMBERSHIP) => SocketOption::Join((*bytes.first_chunk::<4>()?).into()),
        (libc::IPPROTO_IP, libc::IP_DROP_MEMBERSHIP) => SocketOption::Leave((*bytes.first_chunk::<4>()?).into()),
        (libc::IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP) => SocketOption::Join((*bytes.first_chunk::<16>()?).into()),
        (libc::IPPROTO_IPV6, libc::IPV6_DROP_MEMBERSHIP) => SocketOption::Leave((*bytes.first_chunk::<16>()?).into()),
        _ => return None,
    })
}

/// Reads an address of IPv4 or IPv6.
///
/// # Safety
/// `address` must be null, or readable for `size` bytes.
pub(super) unsafe fn read_address(address: *const sockaddr, size: socklen_t) -> io::Result<SocketAddr> {
    if address.is_null() || (size as usize) < size_of::<sockaddr_in>() {
        return Err(ErrorKind::InvalidInput.into());
    }
    // SAFETY: The address has enough bytes, and the structure has only numbers.
    let ipv4 = unsafe { address.cast::<sockaddr_in>().read_unaligned() };
    match ipv4.sin_family.into() {
        libc::AF_INET => Ok((ipv4.sin_addr.s_addr.to_ne_bytes(), u16::from_be(ipv4.sin_port)).into()),
        libc::AF_INET6 if size as usize >= size_of::<sockaddr_in6>() => {
            // SAFETY: The address has enough bytes for this structure too.
            let ipv6 = unsafe { address.cast::<sockaddr_in6>().read_unaligned() };
            Ok((ipv6.sin6_addr.s6_addr, u16::from_be(ipv6.sin6_port)).into())
        }
        _ => Err(ErrorKind::InvalidInput.into()),
    }
}

/// Writes as much of an address as fits, and its whole size, which is 0 for `None`.
///
/// # Safety
/// Unless one of them is null, `size` must be readable and writable, and give the room in `buffer`.
pub(super) unsafe fn write_address(address: Option<SocketAddr>, buffer: *mut sockaddr, size: *mut socklen_t) {
    if buffer.is_null() || size.is_null() {
        return;
    }
    let head = |family: c_int, port: u16| [(family as u16).to_ne_bytes(), port.to_be_bytes()].concat();
    let bytes = match address.map(|address| (address.ip(), address.port())) {
        Some((IpAddr::V4(ip), port)) => [&head(libc::AF_INET, port)[..], &ip.octets(), &[0; 8]].concat(),
        Some((IpAddr::V6(ip), port)) => [&head(libc::AF_INET6, port)[..], &[0; 4], &ip.octets(), &[0; 4]].concat(),
        None => Vec::new(),
    };
    // SAFETY: The size is readable and writable.
    let room = unsafe { size.replace(bytes.len() as socklen_t) };
    // SAFETY: The buffer has this much room, and cannot overlap a new vector.
    unsafe { fill(buffer.cast(), room as usize, &bytes) };
}
