//! Calls for TCP and UDP on the loopback.
//!
//! Every address that a call names belongs to an open socket of the test. So no other program can have that port: a
//! connection is refused by a socket that does not listen, and a datagram by one that has another peer.

use super::{Process, pick, runs, show};
use crate::support::checked;
use proofmark_sim::Rng;
use socket2::{Domain, SockAddr, Socket, Type};
use std::io::{self, Read};
use std::net::{Ipv4Addr, Shutdown, SocketAddr};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::{mem, ptr};

/// Sockets that do not block, by the slots at the end of this file.
pub struct Sockets([Option<Socket>; SLOTS]);

#[derive(Clone, Copy, Debug)]
pub enum Call {
    /// Connects a new socket, and keeps it if that succeeds.
    Dial {
        slot: usize,
        to: usize,
    },
    Accept {
        slot: usize,
        listener: usize,
    },
    Duplicate {
        slot: usize,
        from: usize,
    },
    Close(usize),
    On(usize, SocketCall),
}

#[derive(Clone, Copy, Debug)]
pub enum SocketCall {
    Connect(usize),
    Bind,
    Listen,
    Send {
        byte: u8,
        length: usize,
    },
    SendTo {
        to: usize,
        byte: u8,
        length: usize,
    },
    /// `sendmmsg`
    SendTwo(u8),
    Read(usize),
    Recv {
        flags: i32,
    },
    /// `recvmmsg`
    Receive {
        messages: u32,
        length: usize,
        flags: i32,
    },
    Shutdown(Shutdown),
    Peer,
    TakeError,
    Poll,
    Options,
    SetKeepalive(bool),
    Seek,
    Sync,
}

impl Process for Sockets {
    type Call = Call;
    // The loopback usually delivers within the call, but a busy kernel may leave that to a thread.
    const REAL_PAUSES_MS: &[u64] = &[0, 2, 20, 200];
    const ERRORS: &[i32] = &[
        libc::EAGAIN,
        libc::ECONNREFUSED,
        libc::ECONNRESET,
        libc::EDESTADDRREQ,
        libc::EINVAL,
        libc::EISCONN,
        libc::EMSGSIZE,
        libc::ENOTCONN,
        libc::EOPNOTSUPP,
        libc::EPIPE,
        libc::ESPIPE,
    ];

    fn generate(rng: &mut Rng) -> Vec<Call> {
        if rng.one_in(3) {
            return (0..CALLS).map(|_| random_udp_call(rng)).collect();
        }
        let start =
            [Call::Dial { slot: STREAMS[0], to: LISTENER }, Call::Accept { slot: STREAMS[1], listener: LISTENER }];
        start.into_iter().chain((0..CALLS).map(|_| random_tcp_call(rng))).collect()
    }

    fn duration_ms(call: &Call) -> u64 {
        matches!(call, Call::Dial { .. }).into()
    }

    fn may_send(call: &Call) -> bool {
        use SocketCall::{Send, SendTo, SendTwo, Shutdown};
        // The others may close a socket.
        let Call::On(_, call) = call else { return true };
        matches!(call, Send { .. } | SendTo { .. } | SendTwo(_) | Shutdown(_))
    }

    fn start(_: &Path) -> Self {
        let mut sockets = Self(Default::default());
        for slot in [LISTENER, UNUSED].into_iter().chain(DATAGRAMS) {
            let kind = if DATAGRAMS.contains(&slot) { Type::DGRAM } else { Type::STREAM };
            let socket = sockets.0[slot].insert(Socket::new(Domain::IPV4, kind, None).unwrap());
            socket.set_nonblocking(true).unwrap();
            socket.bind(&free_port()).unwrap();
            if slot == LISTENER {
                socket.listen(BACKLOG).unwrap();
            }
        }
        sockets
    }

    fn call(&mut self, call: &Call) -> Option<io::Result<String>> {
        Some(match *call {
            Call::Dial { slot, to } => {
                let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
                show(socket.connect(&self.address(to)?).map(|()| self.keep(slot, socket)))
            }
            Call::Accept { slot, listener } => {
                show(self.0[listener].as_ref()?.accept().map(|(new, _)| self.keep(slot, new)))
            }
            Call::Duplicate { slot, from } => show(self.0[from].as_ref()?.try_clone().map(|new| self.keep(slot, new))),
            Call::Close(slot) => show(nix::unistd::close(self.0[slot].take()?)),
            Call::On(slot, call) => self.call_on(self.0[slot].as_ref()?, call)?,
        })
    }
}

impl Sockets {
    fn call_on(&self, mut socket: &Socket, call: SocketCall) -> Option<io::Result<String>> {
        Some(match call {
            SocketCall::Connect(to) => show(socket.connect(&self.address(to)?)),
            SocketCall::Bind => show(socket.bind(&free_port())),
            SocketCall::Listen => show(socket.listen(BACKLOG)),
            SocketCall::Send { byte, length } => show(socket.send(&vec![byte; length])),
            SocketCall::SendTo { to, byte, length } => show(socket.send_to(&vec![byte; length], &self.address(to)?)),
            SocketCall::SendTwo(byte) => {
                // The first message must cause no error, which the real loopback would deliver before the second.
                let own = socket.local_addr().unwrap();
                if socket.peer_addr().is_ok() {
                    return None;
                }
                send_two(socket, &own, byte)
            }
            SocketCall::Read(length) => {
                let mut buffer = vec![0; length];
                show(socket.read(&mut buffer).map(|count| runs(&buffer[..count])))
            }
            SocketCall::Receive { messages, length, flags } => self.receive(socket, messages, length, flags),
            SocketCall::Recv { flags } => {
                let mut buffer = [0; 4];
                // SAFETY: The buffer has this many bytes.
                let received =
                    checked(unsafe { libc::recv(socket.as_raw_fd(), buffer.as_mut_ptr().cast(), buffer.len(), flags) });
                show(received.map(|count| runs(&buffer[..count])))
            }
            SocketCall::Shutdown(how) => show(socket.shutdown(how)),
            SocketCall::Peer => show(socket.peer_addr().map(|peer| peer.as_socket().unwrap().ip())),
            SocketCall::TakeError => show(socket.take_error()),
            SocketCall::Poll => {
                let events = libc::POLLIN | libc::POLLOUT | libc::POLLRDHUP;
                let mut entry = libc::pollfd { fd: socket.as_raw_fd(), events, revents: 0 };
                // SAFETY: There is one entry.
                show(checked(unsafe { libc::poll(&raw mut entry, 1, 0) }).map(|count| (count, entry.revents & events)))
            }
            SocketCall::Options => Ok(format!("{:?} {:?}", socket.r#type(), socket.keepalive())),
            SocketCall::SetKeepalive(is_on) => show(socket.set_keepalive(is_on)),
            SocketCall::Seek => show(nix::unistd::lseek(socket, 0, nix::unistd::Whence::SeekCur)),
            SocketCall::Sync => show(nix::unistd::fsync(socket)),
        })
    }

    fn receive(&self, socket: &Socket, messages: u32, length: usize, flags: i32) -> io::Result<String> {
        let mut buffers = vec![vec![0; length]; messages as usize];
        let mut senders = vec![[0_u8; 16]; buffers.len()];
        let mut parts: Vec<_> = buffers.iter_mut().map(|buffer| part(buffer)).collect();
        let mut headers: Vec<_> =
            parts.iter_mut().zip(&mut senders).map(|(part, sender)| header(part, sender.as_mut_ptr())).collect();
        // SAFETY: There are this many headers, and their buffers outlive the call.
        let count = checked(unsafe {
            libc::recvmmsg(socket.as_raw_fd(), headers.as_mut_ptr(), messages, flags, ptr::null_mut())
        })?;

        let describe = |index: usize| {
            let libc::mmsghdr { msg_hdr, msg_len } = headers[index];
            let port = u16::from_be_bytes([senders[index][2], senders[index][3]]);
            let sender =
                DATAGRAMS.iter().find(|&&slot| self.address(slot).unwrap().as_socket().unwrap().port() == port);
            (msg_len, runs(&buffers[index]), msg_hdr.msg_flags, msg_hdr.msg_namelen, sender)
        };
        Ok(format!("{:?}", (0..count).map(describe).collect::<Vec<_>>()))
    }

    fn keep(&mut self, slot: usize, stream: Socket) {
        stream.set_nonblocking(true).unwrap();
        stream.set_tcp_nodelay(true).unwrap();
        self.0[slot] = Some(stream);
    }

    fn address(&self, slot: usize) -> Option<SockAddr> {
        Some(self.0[slot].as_ref()?.local_addr().unwrap())
    }
}

fn send_two(socket: &Socket, to: &SockAddr, byte: u8) -> io::Result<String> {
    let mut buffers = [vec![byte; 2], vec![!byte; 5]];
    let mut parts = buffers.each_mut().map(|buffer| part(buffer));
    let mut headers = parts.each_mut().map(|part| header(part, to.as_ptr().cast_mut().cast()));
    // SAFETY: There are two headers, and their buffers outlive the call.
    let sent = checked(unsafe { libc::sendmmsg(socket.as_raw_fd(), headers.as_mut_ptr(), 2, 0) });
    show(sent.map(|count| (count, headers.map(|header| header.msg_len))))
}

fn part(buffer: &mut [u8]) -> libc::iovec {
    libc::iovec { iov_base: buffer.as_mut_ptr().cast(), iov_len: buffer.len() }
}

fn header(part: *mut libc::iovec, address: *mut u8) -> libc::mmsghdr {
    // SAFETY: The structure has only numbers and raw pointers.
    let mut header: libc::mmsghdr = unsafe { mem::zeroed() };
    header.msg_hdr.msg_iov = part;
    header.msg_hdr.msg_iovlen = 1;
    header.msg_hdr.msg_name = address.cast();
    header.msg_hdr.msg_namelen = size_of::<libc::sockaddr_in>() as u32;
    header
}

fn free_port() -> SockAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into()
}

fn random_tcp_call(rng: &mut Rng) -> Call {
    let slot = if rng.one_in(3) { pick(rng, &STREAMS) } else { pick(rng, &STREAMS[..2]) };
    let any = if rng.one_in(8) { pick(rng, &[LISTENER, UNUSED]) } else { slot };
    let call = match rng.below(30) {
        0..2 => return Call::Dial { slot, to: pick(rng, &[LISTENER, LISTENER, UNUSED]) },
        2..4 => return Call::Accept { slot, listener: pick(rng, &[LISTENER, LISTENER, any]) },
        4 => return Call::Duplicate { slot, from: pick(rng, &STREAMS) },
        5 => return Call::Close(any),
        6..9 => {
            return Call::On(slot, SocketCall::Shutdown(pick(rng, &[Shutdown::Read, Shutdown::Write, Shutdown::Both])));
        }
        9..11 => return Call::On(pick(rng, &[slot, slot, LISTENER]), SocketCall::Poll),
        11 => return Call::On(slot, pick(rng, &[SocketCall::Connect(LISTENER), SocketCall::Listen])),
        12..19 => SocketCall::Send { byte: rng.below(256) as u8, length: pick(rng, &[0, 1, 3, 100]) },
        19 => SocketCall::Receive { messages: 1, length: 2, flags: pick(rng, &[0, libc::MSG_PEEK, libc::MSG_WAITALL]) },
        _ => random_common_call(rng),
    };
    Call::On(any, call)
}

fn random_udp_call(rng: &mut Rng) -> Call {
    let slot = pick(rng, &DATAGRAMS);
    let to = pick(rng, &DATAGRAMS);
    let byte = rng.below(256) as u8;
    let length = pick(rng, &[0, 1, 3, 3, 100, 100, 65_508]);
    let call = match rng.below(25) {
        0..2 => SocketCall::Connect(to),
        2..6 => SocketCall::Send { byte, length },
        6..11 => SocketCall::SendTo { to, byte, length },
        11 => SocketCall::SendTwo(byte),
        12..17 => {
            let flags = pick(rng, &[0, 0, libc::MSG_PEEK, libc::MSG_TRUNC]);
            SocketCall::Receive { messages: pick(rng, &[1, 3]), length: pick(rng, &[2, 100]), flags }
        }
        17 => SocketCall::Poll,
        18 => pick(rng, &[SocketCall::Bind, SocketCall::Listen]),
        _ => random_common_call(rng),
    };
    Call::On(slot, call)
}

fn random_common_call(rng: &mut Rng) -> SocketCall {
    match rng.below(10) {
        0..2 => SocketCall::Recv { flags: pick(rng, &[libc::MSG_PEEK, libc::MSG_WAITALL]) },
        2..4 => SocketCall::Read(pick(rng, &[2, 1_000])),
        4..6 => SocketCall::Peer,
        6 => SocketCall::TakeError,
        7 => SocketCall::Options,
        8 => SocketCall::SetKeepalive(rng.one_in(2)),
        _ => pick(rng, &[SocketCall::Seek, SocketCall::Sync]),
    }
}

const CALLS: usize = 30;
/// More than the number of calls, so that no connection waits.
const BACKLOG: i32 = 64;

const LISTENER: usize = 0;
/// A TCP socket that is only bound.
const UNUSED: usize = 1;
const STREAMS: [usize; 3] = [2, 3, 4];
/// These are never closed.
const DATAGRAMS: [usize; 3] = [5, 6, 7];
const SLOTS: usize = 8;
