//! A search on several processes of this machine. Process 0 starts the others, and all listen on loopback only.

use crate::network::handshake::{Handshake, broken};
use crate::network::{Dataflow, Secret};
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::process::{Child, Command, Stdio};

/// The processes that were started. They are killed when this is dropped.
pub struct Children(Vec<Child>);

/// The instructions of a process that was started by [`start`].
pub struct Invitation {
    rank: usize,
    size: usize,
    /// The port of process 0.
    port: u16,
    secret: Secret,
}

/// Starts `size - 1` processes with `command`, and connects to them. Each must accept its [`Invitation`].
///
/// # Errors
/// If a process cannot be started or ends early.
pub fn start(size: usize, mut command: Command) -> Result<(Dataflow, Children), String> {
    let listener = listen()?;
    let port = listener.local_addr().map_err(|error| broken(&error))?.port();
    let secret = Secret::generate().map_err(|error| broken(&error))?;
    command.stdin(Stdio::piped()).stdout(Stdio::null());
    // Ctrl-C is for process 0, which ends the search in order.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    let mut children = Children(Vec::new());
    for rank in 1..size {
        let child = command.env(VARIABLE, format!("{rank} {size} {port} {}", secret.text())).spawn();
        children.0.push(child.map_err(|error| format!("cannot start process {rank}: {error}"))?);
    }
    let mut all_run = || children.all_run();
    let mut handshake = Handshake::new(listener, (0, size), &secret, &mut all_run)?;
    handshake.accept()?;
    let ports: Vec<_> = handshake.ports().into_iter().flat_map(u16::to_le_bytes).collect();
    let streams = handshake.finish()?;
    streams.iter().flatten().try_for_each(|mut stream| stream.write_all(&ports)).map_err(|error| broken(&error))?;
    let ids = std::iter::once(std::process::id()).chain(children.0.iter().map(Child::id));
    Ok((Dataflow::start(streams, 0, ids.map(|id| format!("PID {id}")).collect())?, children))
}

impl Invitation {
    /// Returns the invitation of this process, if it has one.
    pub fn of_this_process() -> Option<Self> {
        let text = std::env::var(VARIABLE).ok()?;
        let [rank, size, port, secret] = text.split(' ').collect::<Vec<_>>()[..] else { return None };
        let (rank, size) = (rank.parse().ok()?, size.parse().ok()?);
        (1..size).contains(&rank).then_some(Self {
            rank,
            size,
            port: port.parse().ok()?,
            secret: Secret::parse(secret).ok()?,
        })
    }

    /// Connects to the other processes. From now on, this process exits as soon as process 0 is gone.
    ///
    /// # Errors
    /// If another process does not answer.
    pub fn accept(self) -> Result<Dataflow, String> {
        std::thread::spawn(|| {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            std::process::exit(1);
        });
        let mut go_on = || Ok(());
        let mut handshake = Handshake::new(listen()?, (self.rank, self.size), &self.secret, &mut go_on)?;
        let mut ports = vec![0; self.size * 2];
        let mut first = handshake.call(0, &address(self.port))?;
        first.read_exact(&mut ports).map_err(|error| broken(&error))?;
        let addresses: Vec<_> = ports.as_chunks().0.iter().map(|&port| address(u16::from_le_bytes(port))).collect();
        for (lower, address) in addresses.iter().enumerate().take(self.rank).skip(1) {
            handshake.call(lower, address)?;
        }
        handshake.accept()?;
        Dataflow::start(handshake.finish()?, self.rank, addresses)
    }
}

impl Children {
    fn all_run(&mut self) -> Result<(), String> {
        for (child, rank) in self.0.iter_mut().zip(1..) {
            if let Ok(Some(status)) = child.try_wait() {
                return Err(format!("process {rank} ended before the search began ({status})"));
            }
        }
        Ok(())
    }
}

impl Drop for Children {
    fn drop(&mut self) {
        for child in &mut self.0 {
            // It may have ended already.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

fn listen() -> Result<TcpListener, String> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(|error| format!("cannot listen on loopback: {error}"))
}

fn address(port: u16) -> String {
    format!("{}:{port}", Ipv4Addr::LOCALHOST)
}

/// The environment variable with the invitation.
const VARIABLE: &str = "PROOFMARK_WORKER";
