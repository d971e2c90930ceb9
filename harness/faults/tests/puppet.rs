//! A process that uses the network as a test tells it: this executable again, which reads commands and prints events.

use proofmark_faults::network::Network;
use proofmark_faults::process::{Launch, Process};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream, UdpSocket};
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, Instant};
use std::{env, thread};

pub(crate) struct Puppet {
    process: Process,
    events: mpsc::Receiver<String>,
}

impl Puppet {
    pub(crate) fn start(network: &Network, host: &str) -> Self {
        let launch = Launch::new([env::current_exe().unwrap().to_str().unwrap(), ENTRY, "--nocapture"]);
        let mut process = launch.env(VARIABLE, "1").on(network, host).piped_stdin().piped_stdout().spawn().unwrap();
        let (output, (sender, events)) = (BufReader::new(process.stdout.take().unwrap()), mpsc::channel());
        let mut lines = output.lines().map_while(Result::ok).filter_map(|line| Some(line.split_once("> ")?.1.into()));
        thread::spawn(move || lines.try_for_each(|event| sender.send(event)));
        Self { process, events }
    }

    pub(crate) fn tell(&self, command: &str) {
        writeln!(self.process.stdin.as_ref().unwrap(), "{command}").unwrap();
    }

    #[track_caller]
    pub(crate) fn expect(&self, event: &str) {
        assert_eq!(self.events.recv_timeout(PATIENCE).as_deref(), Ok(event));
    }

    #[track_caller]
    pub(crate) fn expect_nothing(&self) {
        assert_eq!(self.events.recv_timeout(Duration::from_millis(200)).ok(), None);
    }
}

#[track_caller]
pub(crate) fn wait_until(mut holds: impl FnMut() -> bool) {
    let started = Instant::now();
    while !holds() {
        assert!(started.elapsed() < PATIENCE, "the condition has not come true");
        thread::sleep(Duration::from_millis(10));
    }
}

/// Obeys commands until the input ends, if this process is a puppet. It sends on its latest connection.
pub(crate) fn take_over() {
    if env::var_os(VARIABLE).is_none() {
        return;
    }
    let latest = Arc::new(Mutex::new(None));
    for line in io::stdin().lines().map(Result::unwrap) {
        let ((command, argument), latest) = (line.split_once(' ').unwrap_or((&line, "")), latest.clone());
        let stream = || latest.lock().unwrap().as_ref().map(TcpStream::try_clone).unwrap().unwrap();
        match command {
            "listen" => {
                let (listener, socket) = (TcpListener::bind(argument).unwrap(), UdpSocket::bind(argument).unwrap());
                println!("> listening");
                thread::spawn(move || listener.incoming().for_each(|stream| follow(stream.unwrap(), &latest)));
                thread::spawn(move || {
                    let mut buffer = [0; 100];
                    while let Ok(length) = socket.recv(&mut buffer) {
                        println!("> datagram of {length}");
                    }
                });
            }
            "connect" => follow(TcpStream::connect(argument).unwrap(), &latest),
            "send" => {
                stream().write_all(format!("{argument}\n").as_bytes()).unwrap();
                println!("> sent");
            }
            "close" => stream().shutdown(Shutdown::Write).unwrap(),
            "datagram" => {
                let (address, length) = argument.split_once(' ').unwrap();
                // Only hosts in namespaces send datagrams, so this address is private.
                let socket = UdpSocket::bind("0.0.0.0:0");
                socket.unwrap().send_to(&vec![0; length.parse().unwrap()], address).unwrap();
                println!("> sent");
            }
            _ => panic!("{line}"),
        }
    }
    std::process::exit(0);
}

fn follow(stream: TcpStream, latest: &Mutex<Option<TcpStream>>) {
    stream.set_nodelay(true).unwrap();
    *latest.lock().unwrap() = Some(stream.try_clone().unwrap());
    println!("> connected");
    thread::spawn(move || {
        for line in BufReader::new(stream).lines() {
            match line {
                Ok(line) => println!("> {line}"),
                Err(error) => return println!("> {}", error.kind()),
            }
        }
        println!("> closed");
    });
}

pub(crate) const PATIENCE: Duration = Duration::from_mins(1);
/// The test that calls [`take_over`].
const ENTRY: &str = "network::hosts_reach_each_other_and_a_connection_can_be_half_closed";
const VARIABLE: &str = "PROOFMARK_TEST_PUPPET";
