//! A network namespace for each host, and a packet switch between them.
//!
//! A helper process creates a user namespace, in which it may configure networks without privileges. Each host gets a
//! network namespace with loopback and one TUN device, whose packets the helper reads and writes. So the kernel needs
//! neither a packet filter nor `netem`, no other program is needed, and nothing connects the hosts to the outside.

mod connections;
mod device;
mod switch;

use super::rules::{Effect, FaultId, LinkFault, Links};
use super::{Carrier, Lack, accepts};
use crate::helper;
use crate::namespace;
use crate::process::{Launch, Log, Process};
use proofmark_base::lock;
use rustix::process::{getegid, geteuid};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::to_string;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::{ChildStdin, ChildStdout};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::Instant;
use switch::Switch;
use tun_tap::Iface;

/// The connection to the helper process that holds the namespaces.
#[derive(Debug)]
pub(super) struct Namespaces {
    /// The files of each host's namespaces.
    files: Vec<Vec<PathBuf>>,
    pipes: Mutex<(ChildStdin, BufReader<ChildStdout>)>,
    log: Log,
    _helper: Process,
}

/// A line to the helper. It answers each with a line.
#[derive(Serialize, Deserialize)]
enum Request {
    /// The first request, with the number of hosts.
    Create(usize),
    Begin(LinkFault, Links),
    End(FaultId),
    Reset(Links),
    IsListening(usize, SocketAddr),
}

impl Namespaces {
    pub(super) fn create(hosts: usize) -> io::Result<Self> {
        if hosts > MOST_HOSTS {
            return Err(io::Error::other(format!("a network of namespaces can have at most {MOST_HOSTS} hosts")));
        }
        let log = Log::new(Instant::now(), LOG_BYTES);
        let launch = Launch::new([helper::program()?.as_os_str(), helper::SWITCH.as_ref()]);
        let mut helper = launch.log(&log).piped_stdin().piped_stdout().spawn()?;
        let pipes = helper.stdin.take().zip(helper.stdout.take().map(BufReader::new)).expect("both are piped");
        let mut namespaces = Self { files: Vec::new(), pipes: Mutex::new(pipes), log, _helper: helper };
        let files: Result<_, Lack> = namespaces.ask(&Request::Create(hosts))?;
        namespaces.files = files.map_err(|reason| io::Error::new(io::ErrorKind::Unsupported, reason))?;
        Ok(namespaces)
    }

    fn ask<T: DeserializeOwned>(&self, request: &Request) -> io::Result<T> {
        let ((requests, answers), mut answer) = (&mut *lock(&self.pipes), String::new());
        let sent = requests.write_all((to_string(request)? + "\n").as_bytes());
        if sent.and_then(|()| answers.read_line(&mut answer)).is_ok_and(|length| length > 0) {
            return Ok(serde_json::from_str(&answer)?);
        }
        let output: String = self.log.lines().iter().flat_map(|line| ["\n", &line.text]).collect();
        Err(io::Error::other(format!("the switch of the network has ended{output}")))
    }
}

impl Carrier for Namespaces {
    fn begin(&self, fault: LinkFault, links: Links) -> io::Result<FaultId> {
        self.ask(&Request::Begin(fault, links))
    }

    fn end(&self, fault: FaultId) -> io::Result<Effect> {
        self.ask(&Request::End(fault))
    }

    fn reset(&self, links: Links) -> io::Result<Effect> {
        self.ask(&Request::Reset(links))
    }

    fn is_listening(&self, host: usize, port: SocketAddr) -> bool {
        self.ask(&Request::IsListening(host, port)).unwrap_or(false)
    }

    fn namespaces_of(&self, host: usize) -> Vec<PathBuf> {
        self.files[host].clone()
    }
}

/// Returns the IP address of a host.
pub(super) fn ip(host: usize) -> Ipv4Addr {
    Ipv4Addr::from_bits(SUBNET.to_bits() + 1 + host as u32)
}

/// Returns the host that would have an IP address.
fn host(ip: Ipv4Addr) -> usize {
    ip.to_bits().wrapping_sub(SUBNET.to_bits() + 1) as usize
}

/// Runs the helper process until its input ends.
pub(crate) fn run_switch() -> io::Result<()> {
    // A dead thread would look like a partition that never ends.
    std::panic::set_hook(Box::new(|panic| {
        eprintln!("error: {panic}");
        std::process::exit(101);
    }));
    let mut requests = io::stdin().lines().map(|line| io::Result::Ok(serde_json::from_str(&line?)?));
    let Some(Request::Create(hosts)) = requests.next().transpose()? else { return Ok(()) };
    let created = create_hosts(hosts);
    println!("{}", to_string(&created.as_ref().map(|(_, files)| files))?);
    let Ok((switch, files)) = created else { return Ok(()) };
    for request in requests {
        let answer = match request? {
            Request::Create(_) => return Err(io::Error::other("the hosts exist already")),
            Request::Begin(fault, links) => to_string(&switch.begin(fault, links)),
            Request::End(fault) => to_string(&switch.end(fault)),
            Request::Reset(links) => to_string(&switch.reset(&links)),
            Request::IsListening(host, port) => {
                // This thread is in the user namespace already, and has no other use for a network.
                namespace::enter(&files[host][1..])?;
                to_string(&accepts(port))
            }
        };
        println!("{}", answer?);
    }
    Ok(())
}

/// Starts the switch, and a thread for each host that lives in its namespace and reads its packets.
fn create_hosts(hosts: usize) -> Result<(Arc<Switch>, Vec<Vec<PathBuf>>), Lack> {
    // Programs keep their user and group, so they behave as they do outside.
    namespace::become_user(geteuid().as_raw(), getegid().as_raw())
        .map_err(|error| Lack::Namespaces(format!("cannot create a user namespace: {error}")))?;
    let (mut devices, mut files, mut starts) = (Vec::new(), Vec::new(), Vec::new());
    for host in 0..hosts {
        let ((created, creation), (start, started)) = (mpsc::channel(), mpsc::channel::<Arc<Switch>>());
        thread::spawn(move || {
            let _ = created.send(create_host(host));
            if let Ok(switch) = started.recv() {
                switch.serve(host);
            }
        });
        let (device, namespaces) = creation.recv().map_err(|error| Lack::Namespaces(error.to_string()))??;
        devices.push(device);
        files.push(namespaces);
        starts.push(start);
    }
    let switch = Switch::start(devices);
    for start in starts {
        start.send(switch.clone()).map_err(|error| Lack::Namespaces(error.to_string()))?;
    }
    Ok((switch, files))
}

fn create_host(host: usize) -> Result<(Iface, Vec<PathBuf>), Lack> {
    let files = namespace::create_network()
        .map_err(|error| Lack::Namespaces(format!("cannot create a network namespace: {error}")))?;
    let opened = File::options().read(true).write(true).open("/dev/net/tun");
    opened.map_err(|error| Lack::Tun(format!("/dev/net/tun cannot be opened ({error})")))?;
    let device = device::create(ip(host), PREFIX_LENGTH)
        .map_err(|error| Lack::Namespaces(format!("cannot create a network device with /dev/net/tun: {error}")))?;
    Ok((device, files))
}

/// All hosts have the same ports, which count from this one.
pub(super) const FIRST_PORT: u16 = 17_000;
const SUBNET: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 0);
const PREFIX_LENGTH: u8 = 22;
const MOST_HOSTS: usize = (1 << (32 - PREFIX_LENGTH)) - 2;
const LOG_BYTES: usize = 16 << 10;
