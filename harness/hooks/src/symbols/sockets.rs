//! Sockets and the names of hosts.

use super::{array, number_of, owner, owner_or_escape, refuse, status, system, value};
use crate::{Escape, SocketOption, outside};
use libc::{addrinfo, c_char, c_int, c_void, sockaddr, sockaddr_in, sockaddr_in6, socklen_t};
use std::ffi::{CStr, CString};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::time::Duration;

hooks! {
    fn getaddrinfo(
        name: *const c_char, service: *const c_char, hints: *const addrinfo, list: *mut *mut addrinfo
    ) -> c_int {
        let system = system().filter(|_| !name.is_null())?;
        let Ok(address) = system.resolve(&CStr::from_ptr(name).to_string_lossy())? else {
            return Some(libc::EAI_NONAME);
        };
        // The C library makes the list, so that it can free it.
        let number = CString::new(address.to_string()).ok()?;
        let given = hints.as_ref().copied().unwrap_or(std::mem::zeroed());
        let hints = addrinfo { ai_flags: libc::AI_NUMERICHOST, ..given };
        Some(outside(|| getaddrinfo(number.as_ptr(), service, &raw const hints, list)))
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
        Some(status(read_address(address, size).and_then(|address| system.bind(descriptor, address))))
    }

    fn listen(descriptor: c_int, _backlog: c_int) -> c_int {
        Some(status(owner_or_escape("listen", descriptor)?.listen(descriptor)))
    }

    fn accept(descriptor: c_int, peer: *mut sockaddr, size: *mut socklen_t) -> c_int {
        owner_or_escape("accept", descriptor).map(|_| accept4(descriptor, peer, size, 0))
    }

    fn accept4(descriptor: c_int, peer: *mut sockaddr, size: *mut socklen_t, flags: c_int) -> c_int {
        let system = owner_or_escape("accept", descriptor)?;
        Some(value(system.accept(descriptor).and_then(|new| {
            system.nonblocking(new, Some(flags & libc::SOCK_NONBLOCK != 0))?;
            write_address(system.address(new, true)?, peer, size);
            Ok(new)
        })))
    }

    fn connect(descriptor: c_int, address: *const sockaddr, size: socklen_t) -> c_int {
        let system = owner_or_escape("connect", descriptor)?;
        Some(match read_address(address, size).and_then(|address| system.connect(descriptor, address)) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => super::fail(libc::EINPROGRESS),
            result => status(result),
        })
    }

    fn shutdown(descriptor: c_int, how: c_int) -> c_int {
        let how = match how {
            libc::SHUT_RD => Shutdown::Read,
            libc::SHUT_WR => Shutdown::Write,
            _ => Shutdown::Both,
        };
        Some(status(owner(descriptor)?.shutdown(descriptor, how)))
    }

    fn getsockname(descriptor: c_int, address: *mut sockaddr, size: *mut socklen_t) -> c_int {
        Some(status(owner(descriptor)?.address(descriptor, false).map(|own| write_address(own, address, size))))
    }

    fn getpeername(descriptor: c_int, address: *mut sockaddr, size: *mut socklen_t) -> c_int {
        Some(status(owner(descriptor)?.address(descriptor, true).map(|peer| write_address(peer, address, size))))
    }

    // All options but the error read as zeros.
    fn getsockopt(descriptor: c_int, level: c_int, name: c_int, option: *mut c_void, size: *mut socklen_t) -> c_int {
        Some(status(owner(descriptor)?.error(descriptor).map(|error| {
            let size = size.read() as usize;
            option.cast::<u8>().write_bytes(0, size);
            if (level, name) == (libc::SOL_SOCKET, libc::SO_ERROR) && size >= size_of::<c_int>() {
                option.cast::<c_int>().write_unaligned(error.as_ref().map_or(0, number_of));
            }
        })))
    }

    fn setsockopt(descriptor: c_int, level: c_int, name: c_int, option: *const u8, size: socklen_t) -> c_int {
        let system = owner(descriptor)?;
        let option = read_option(level, name, array(option, size as usize));
        Some(option.map_or(0, |option| status(system.set_option(descriptor, option))))
    }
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

pub(super) unsafe fn read_address(address: *const sockaddr, size: socklen_t) -> io::Result<SocketAddr> {
    let size = if address.is_null() { 0 } else { size as usize };
    // SAFETY: The caller has given this many bytes.
    unsafe {
        match (size >= size_of::<sockaddr_in>()).then(|| address.read_unaligned().sa_family.into()) {
            Some(libc::AF_INET) => {
                let sockaddr_in { sin_addr, sin_port, .. } = address.cast::<sockaddr_in>().read_unaligned();
                Ok((sin_addr.s_addr.to_ne_bytes(), u16::from_be(sin_port)).into())
            }
            Some(libc::AF_INET6) if size >= size_of::<sockaddr_in6>() => {
                let sockaddr_in6 { sin6_addr, sin6_port, .. } = address.cast::<sockaddr_in6>().read_unaligned();
                Ok((sin6_addr.s6_addr, u16::from_be(sin6_port)).into())
            }
            _ => Err(ErrorKind::InvalidInput.into()),
        }
    }
}

/// Writes as much of an address as fits, and its whole size. The buffer may be null.
pub(super) unsafe fn write_address(address: SocketAddr, buffer: *mut sockaddr, size: *mut socklen_t) {
    let head = |family: c_int| [(family as u16).to_ne_bytes(), address.port().to_be_bytes()].concat();
    let bytes = match address.ip() {
        IpAddr::V4(ip) => [&head(libc::AF_INET)[..], &ip.octets(), &[0; 8]].concat(),
        IpAddr::V6(ip) => [&head(libc::AF_INET6)[..], &[0; 4], &ip.octets(), &[0; 4]].concat(),
    };
    if !buffer.is_null() {
        // SAFETY: The caller has given a buffer with its size.
        unsafe {
            let room = size.replace(bytes.len() as socklen_t) as usize;
            buffer.cast::<u8>().copy_from_nonoverlapping(bytes.as_ptr(), bytes.len().min(room));
        }
    }
}
