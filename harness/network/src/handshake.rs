//! Connects every process with every other one. Each calls those of lower rank, and accepts those of higher rank.

use socket2::{SockRef, TcpKeepalive};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::time::{Duration, Instant};

/// A process that meets the others.
pub(crate) struct Handshake<'a> {
    listener: TcpListener,
    /// The greeting of this process.
    own: Hello,
    /// Fails when there is a reason to wait no longer.
    go_on: &'a mut dyn FnMut() -> Result<(), String>,
    deadline: Instant,
    /// The connection to each process that was met, and the port on which it listens.
    met: Vec<Option<(TcpStream, u16)>>,
}

/// A value that all processes of a search have. Connections without it are dropped.
pub(crate) type Secret = u128;

/// The first message in each direction.
#[derive(Clone, Copy)]
struct Hello {
    secret: Secret,
    size: usize,
    rank: usize,
    port: u16,
}

impl<'a> Handshake<'a> {
    pub(crate) fn new(
        listener: TcpListener,
        (rank, size): (usize, usize),
        secret: Secret,
        go_on: &'a mut dyn FnMut() -> Result<(), String>,
    ) -> Result<Self, String> {
        let port =
            listener.set_nonblocking(true).and_then(|()| listener.local_addr()).map_err(|error| broken(&error))?.port();
        let (own, met) = (Hello { secret, size, rank, port }, (0..size).map(|_| None).collect());
        Ok(Self { listener, own, go_on, deadline: Instant::now() + PATIENCE, met })
    }

    /// Calls the process of a lower rank until it answers, and returns the connection.
    pub(crate) fn call(&mut self, rank: usize, address: &str) -> Result<&TcpStream, String> {
        loop {
            match self.try_call(address) {
                Ok((stream, hello)) if hello.rank == rank && hello.size == self.own.size => {
                    return Ok(&self.met[rank].insert((stream, hello.port)).0);
                }
                Ok((_, hello)) => return Err(self.misfit(address, hello)),
                Err(error) => self.wait(RETRY, || format!("process {rank} at {address} does not answer: {error}"))?,
            }
        }
    }

    fn try_call(&self, address: &str) -> io::Result<(TcpStream, Hello)> {
        let mut last = Err(io::Error::new(ErrorKind::NotFound, "the name has no address"));
        for address in address.to_socket_addrs()? {
            last = last.or_else(|_| TcpStream::connect_timeout(&address, ANSWER));
        }
        let mut stream = last?;
        self.own.write(&mut stream)?;
        // The other process answers once it has called those of still lower rank.
        let left = self.deadline.saturating_duration_since(Instant::now());
        let hello = Hello::read(&mut stream, self.own.secret, left.max(ANSWER))?;
        Ok((stream, hello))
    }

    /// Accepts all processes of higher rank.
    pub(crate) fn accept(&mut self) -> Result<(), String> {
        while let Some(missing) = (self.own.rank + 1..self.own.size).find(|&rank| self.met[rank].is_none()) {
            let greeted = self.listener.accept().and_then(|(mut stream, from)| {
                stream.set_nonblocking(false)?;
                let hello = Hello::read(&mut stream, self.own.secret, ANSWER)?;
                self.own.write(&mut stream)?;
                Ok((stream, hello, from))
            });
            match greeted {
                Ok((stream, hello, from)) => {
                    let fits = hello.size == self.own.size && hello.rank > self.own.rank;
                    let Some(place @ None) = self.met.get_mut(hello.rank).filter(|_| fits) else {
                        return Err(self.misfit(&from.ip().to_string(), hello));
                    };
                    *place = Some((stream, hello.port));
                }
                // Nobody has called, or somebody who is not part of the search.
                Err(_) => self.wait(POLL, || format!("process {missing} has not connected"))?,
            }
        }
        Ok(())
    }

    /// Returns the port of each process.
    pub(crate) fn ports(&self) -> Vec<u16> {
        self.met.iter().map(|met| met.as_ref().map_or(self.own.port, |(_, port)| *port)).collect()
    }

    /// Returns the connection to each process, and `None` for this one.
    pub(crate) fn finish(self) -> Result<Vec<Option<TcpStream>>, String> {
        let prepare = |(stream, _): (TcpStream, _)| {
            stream.set_read_timeout(None)?;
            stream.set_nodelay(true)?;
            notice_silence(&stream).map(|()| stream)
        };
        let streams = self.met.into_iter().map(|met| met.map(prepare).transpose());
        streams.collect::<Result<_, _>>().map_err(|error| broken(&error))
    }

    fn wait(&mut self, time: Duration, problem: impl FnOnce() -> String) -> Result<(), String> {
        (self.go_on)()?;
        if Instant::now() >= self.deadline {
            return Err(format!("{}; gave up after {} seconds", problem(), PATIENCE.as_secs()));
        }
        std::thread::sleep(time);
        Ok(())
    }

    fn misfit(&self, address: &str, other: Hello) -> String {
        format!(
            "{address} says that it is process {} of {}, and this is process {} of {}; give all hosts the same list, \
             and each another --rank",
            other.rank, other.size, self.own.rank, self.own.size
        )
    }
}

impl Hello {
    fn write(self, stream: &mut TcpStream) -> io::Result<()> {
        let place = [self.size as u8, self.rank as u8];
        stream.write_all(&[MAGIC.as_slice(), &self.secret.to_le_bytes(), &place, &self.port.to_le_bytes()].concat())
    }

    fn read(stream: &mut TcpStream, secret: Secret, wait: Duration) -> io::Result<Self> {
        let (mut start, mut rest) = ([0; MAGIC.len() + size_of::<Secret>()], [0; 4]);
        stream.set_read_timeout(Some(wait))?;
        stream.read_exact(&mut start)?;
        if start != *[MAGIC.as_slice(), &secret.to_le_bytes()].concat() {
            return Err(io::Error::new(ErrorKind::InvalidData, "another program listens there"));
        }
        stream.read_exact(&mut rest)?;
        Ok(Self { secret, size: rest[0].into(), rank: rest[1].into(), port: u16::from_le_bytes([rest[2], rest[3]]) })
    }
}

/// Makes a connection fail when the other host has been silent for about a minute.
fn notice_silence(stream: &TcpStream) -> io::Result<()> {
    let (socket, keepalive) = (SockRef::from(stream), TcpKeepalive::new().with_time(SILENCE / 6));
    #[cfg(target_os = "linux")]
    let keepalive = {
        socket.set_tcp_user_timeout(Some(SILENCE))?;
        keepalive.with_interval(SILENCE / 6)
    };
    socket.set_tcp_keepalive(&keepalive)
}

pub(crate) fn broken(error: &io::Error) -> String {
    format!("cannot connect the processes: {error}")
}

const MAGIC: [u8; 16] = *b"proofmark-search";

/// The time in which all processes must have started.
const PATIENCE: Duration = Duration::from_mins(1);
/// The time in which a running process must answer.
const ANSWER: Duration = Duration::from_secs(5);
const SILENCE: Duration = Duration::from_mins(1);
const RETRY: Duration = Duration::from_millis(100);
const POLL: Duration = Duration::from_millis(2);
