//! Creates and configures the network devices of a host.
//!
//! The two messages of `rtnetlink(7)` that this needs are written here, since the libraries for it are large and
//! asynchronous. Their numbers are in the machine's byte order.

use nix::libc::{
    AF_INET, AF_NETLINK, IFA_LOCAL, IFF_UP, IFLA_MTU, IFLA_TXQLEN, NLM_F_ACK, NLM_F_REQUEST, RTM_NEWADDR, RTM_SETLINK,
};
use socket2::{Socket, Type};
use std::io::{self, Read};
use std::net::Ipv4Addr;
use tun_tap::{Iface, Mode};

/// Starts loopback in the namespace of this thread, and adds a TUN device with an address. The only route that
/// results is that of its subnet.
pub(super) fn create(ip: Ipv4Addr, prefix_length: u8) -> io::Result<Iface> {
    let device = Iface::without_packet_info(NAME, Mode::Tun)?;
    let kernel = Socket::new(AF_NETLINK.into(), Type::DGRAM, None)?;
    let index = index()?;
    request(&kernel, RTM_SETLINK, &link_up(LOOPBACK_INDEX))?;
    let sizes = [attribute(IFLA_MTU, MTU.to_ne_bytes()), attribute(IFLA_TXQLEN, QUEUE_PACKETS.to_ne_bytes())];
    request(&kernel, RTM_SETLINK, &[link_up(index), sizes.concat()].concat())?;
    // `ifaddrmsg`: family, prefix length, flags, scope, index.
    let address = [[AF_INET.cast_unsigned() as u8, prefix_length, 0, 0], index.to_ne_bytes()].concat();
    request(&kernel, RTM_NEWADDR, &[address, attribute(IFA_LOCAL, ip.octets())].concat())?;
    Ok(device)
}

/// Returns the index of the TUN device. It varies, since some kernels put tunnel devices into each namespace.
fn index() -> io::Result<u32> {
    let socket = Socket::new(AF_INET.into(), Type::DGRAM, None)?;
    socket.bind_device(Some(NAME.as_bytes()))?;
    Ok(socket.device_index_v4()?.ok_or(io::ErrorKind::NotFound)?.get())
}

/// Returns an `ifinfomsg`: family and type, index, flags, and the mask of the flags to change.
fn link_up(index: u32) -> Vec<u8> {
    [[0; 4], index.to_ne_bytes(), IFF_UP.to_ne_bytes(), IFF_UP.to_ne_bytes()].concat()
}

/// Returns an `rtattr`: length, type, value.
fn attribute(kind: u16, value: [u8; 4]) -> Vec<u8> {
    [&8_u16.to_ne_bytes()[..], &kind.to_ne_bytes(), &value].concat()
}

/// Sends a message, and reads the kernel's acknowledgement.
fn request(mut kernel: &Socket, kind: u16, body: &[u8]) -> io::Result<()> {
    // `nlmsghdr`: length, type, flags, sequence number and sender.
    let (length, flags) = ((HEADER_BYTES + body.len()) as u32, (NLM_F_REQUEST | NLM_F_ACK).cast_unsigned() as u16);
    kernel.send(&[&length.to_ne_bytes()[..], &kind.to_ne_bytes(), &flags.to_ne_bytes(), &[0; 8], body].concat())?;
    // The answer has a header, and then 0 or a negated error number.
    let mut answer = [0; HEADER_BYTES + 4];
    kernel.read_exact(&mut answer)?;
    let [.., a, b, c, d] = answer;
    match i32::from_ne_bytes([a, b, c, d]) {
        0 => Ok(()),
        error => Err(io::Error::from_raw_os_error(-error)),
    }
}

/// The size of the largest packet. Jumbo frames save work in the switch.
pub(super) const MTU: u32 = 9_000;
/// The packets that wait while the switch has no processor. Beyond that, they are lost.
const QUEUE_PACKETS: u32 = 10_000;
const NAME: &str = "eth0";
const LOOPBACK_INDEX: u32 = 1;
const HEADER_BYTES: usize = 16;
