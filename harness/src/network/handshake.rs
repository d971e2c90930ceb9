//! Connects every process with every other one. Each calls those of lower rank, and accepts those of higher rank.
//!
//! Both sides send a greeting with a random number. The caller and then the listener prove that they have the secret,
//! with an HMAC of their role and both greetings. So the secret is never sent, a proof is useless on another connection,
//! and a stranger who calls learns nothing about the secret.

use crate::network::secret::{Proof, Secret, random};
use socket2::{SockRef, TcpKeepalive};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::time::{Duration, Instant};

/// A process that meets the others.
pub(crate) struct Handshake<'a> {
    listener: TcpListener,
    own: Place,
    secret: &'a Secret,
    /// Fails when there is a reason to wait no longer.
    go_on: &'a mut dyn FnMut() -> Result<(), String>,
    deadline: Instant,
    /// The connection to each process that was met, and the port on which it listens.
    met: Vec<Option<(TcpStream, u16)>>,
}

/// A process's rank and port, and the number of processes in its list.
#[derive(Clone, Copy)]
struct Place {
    size: usize,
    rank: usize,
    port: u16,
}

impl<'a> Handshake<'a> {
    pub(crate) fn new(
        listener: TcpListener,
        (rank, size): (usize, usize),
        secret: &'a Secret,
        go_on: &'a mut dyn FnMut() -> Result<(), String>,
    ) -> Result<Self, String> {
        let port =
            listener.set_nonblocking(true).and_then(|()| listener.local_addr()).map_err(|error| broken(&error))?.port();
        let (own, met) = (Place { size, rank, port }, (0..size).map(|_| None).collect());
        Ok(Self { listener, own, secret, go_on, deadline: Instant::now() + PATIENCE, met })
    }

    /// Calls the process of a lower rank until it answers, and returns the connection.
    pub(crate) fn call(&mut self, rank: usize, address: &str) -> Result<&TcpStream, String> {
        loop {
            match self.try_call(address) {
                Ok(Some((stream, other))) if other.rank == rank && other.size == self.own.size => {
                    return Ok(&self.met[rank].insert((stream, other.port)).0);
                }
                Ok(Some((_, other))) => return Err(self.misfit(address, other)),
                Ok(None) => return Err(format!("process {rank} at {address} has another secret; {SAME_SECRET}")),
                Err(error) => self.wait(RETRY, || format!("process {rank} at {address} does not answer: {error}"))?,
            }
        }
    }

    /// Returns `None` if the listener has another secret.
    fn try_call(&self, address: &str) -> io::Result<Option<(TcpStream, Place)>> {
        let mut last = Err(io::Error::new(ErrorKind::NotFound, "the name has no address"));
        for address in address.to_socket_addrs()? {
            last = last.or_else(|_| TcpStream::connect_timeout(&address, ANSWER));
        }
        let mut stream = last?;
        let own = self.own.greet(&mut stream)?;
        // The other process answers once it has called those of still lower rank.
        let left = self.deadline.saturating_duration_since(Instant::now());
        let (other, greeting) = Place::read(&mut stream, left.max(ANSWER))?;

        stream.write_all(&self.secret.prove(&[CALLER, &own, &greeting]))?;
        let is_proved = self.secret.verifies(&[LISTENER, &own, &greeting], &read_proof(&mut stream)?);
        Ok(is_proved.then_some((stream, other)))
    }

    /// Answers a call. Returns `None` if the caller has another secret.
    fn answer(&self, mut stream: TcpStream) -> io::Result<Option<(TcpStream, Place)>> {
        stream.set_nonblocking(false)?;
        let (other, greeting) = Place::read(&mut stream, ANSWER)?;
        let own = self.own.greet(&mut stream)?;

        if !self.secret.verifies(&[CALLER, &greeting, &own], &read_proof(&mut stream)?) {
            // A wrong proof tells the caller not to try again.
            stream.write_all(&Proof::default())?;
            return Ok(None);
        }
        stream.write_all(&self.secret.prove(&[LISTENER, &greeting, &own]))?;
        Ok(Some((stream, other)))
    }

    /// Accepts all processes of higher rank.
    pub(crate) fn accept(&mut self) -> Result<(), String> {
        let mut refusal = String::new();
        while let Some(missing) = (self.own.rank + 1..self.own.size).find(|&rank| self.met[rank].is_none()) {
            match self.listener.accept().and_then(|(stream, from)| Ok((self.answer(stream)?, from.ip()))) {
                Ok((Some((stream, other)), from)) => {
                    let fits = other.size == self.own.size && other.rank > self.own.rank;
                    let Some(met @ None) = self.met.get_mut(other.rank).filter(|_| fits) else {
                        return Err(self.misfit(&from.to_string(), other));
                    };
                    *met = Some((stream, other.port));
                    continue;
                }
                // A stranger must not be able to end the search.
                Ok((None, from)) => refusal = format!(", and a caller at {from} had another secret; {SAME_SECRET}"),
                // Nobody has called, or another program.
                Err(_) => {}
            }
            self.wait(POLL, || format!("process {missing} has not connected{refusal}"))?;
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

    fn misfit(&self, address: &str, other: Place) -> String {
        format!(
            "{address} says that it is process {} of {}, and this is process {} of {}; give all hosts the same list, \
             and each another --rank",
            other.rank, other.size, self.own.rank, self.own.size
        )
    }
}

impl Place {
    /// Sends a new greeting, and returns its bytes.
    fn greet(self, stream: &mut TcpStream) -> io::Result<Vec<u8>> {
        let place = [self.size as u8, self.rank as u8];
        let greeting = [MAGIC.as_slice(), &place, &self.port.to_le_bytes(), &random::<NONCE_BYTES>()?].concat();
        stream.write_all(&greeting).map(|()| greeting)
    }

    /// Reads a greeting, and also returns its bytes.
    fn read(stream: &mut TcpStream, wait: Duration) -> io::Result<(Self, Vec<u8>)> {
        let (mut magic, mut rest) = ([0; MAGIC.len()], [0; 4 + NONCE_BYTES]);
        stream.set_read_timeout(Some(wait))?;
        stream.read_exact(&mut magic)?;
        if magic != MAGIC {
            return Err(io::Error::new(ErrorKind::InvalidData, "another program listens there"));
        }
        stream.read_exact(&mut rest)?;
        let place = Self { size: rest[0].into(), rank: rest[1].into(), port: u16::from_le_bytes([rest[2], rest[3]]) };
        Ok((place, [magic.as_slice(), &rest].concat()))
    }
}

fn read_proof(stream: &mut TcpStream) -> io::Result<Proof> {
    let mut proof = Proof::default();
    stream.read_exact(&mut proof).map(|()| proof)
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
const NONCE_BYTES: usize = 16;
// The roles in a proof.
const CALLER: &[u8] = b"c";
const LISTENER: &[u8] = b"l";
const SAME_SECRET: &str = "give all hosts the same --secret-file";

/// The time in which all processes must have started.
const PATIENCE: Duration = Duration::from_mins(1);
/// The time in which a running process must answer.
const ANSWER: Duration = Duration::from_secs(5);
const SILENCE: Duration = Duration::from_mins(1);
const RETRY: Duration = Duration::from_millis(100);
const POLL: Duration = Duration::from_millis(2);
