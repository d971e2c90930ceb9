//! Requests to a node that answers on its own standard streams, as a program with an embedded database does.
//!
//! Such a node has one client, which is no process. A client that misses its timeout is killed, but a node is not,
//! since that would be a fault. So its late answer is awaited and dropped before it gets another request.

use super::{Pipes, Received, TICK, brief, parse_answer};
use crate::process::{Log, Process, Streams};
use proofmark_base::lock;
use proofmark_history::Outcome;
use proofmark_scenario::Request;
use proofmark_scenario::run::Answer;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The standard input and output of a node, across its restarts. Its clones are the same streams.
#[derive(Clone, Debug)]
pub(crate) struct NodeStreams {
    latest: Arc<Mutex<Option<Arc<Start>>>>,
    log: Log,
    /// The time that the node has to read a request, which may include its start.
    startup: Duration,
}

/// The result of a request.
pub(crate) struct Reply {
    pub(crate) answer: Answer,
    /// The length of the node's line, or `None` if it has not answered.
    pub(crate) bytes: Option<usize>,
    /// Whether the node was sent the request, and has not answered in time.
    pub(crate) has_timed_out: bool,
}

/// One start of a node.
#[derive(Debug)]
struct Start {
    /// Locked only by the node's client.
    dialogue: Mutex<Dialogue>,
    has_answered: AtomicBool,
}

#[derive(Debug)]
struct Dialogue {
    pipes: Pipes,
    owes_answer: bool,
}

impl NodeStreams {
    pub(crate) fn new(log: &Log, startup: Duration) -> Self {
        Self { latest: Arc::default(), log: log.clone(), startup }
    }

    /// Returns whether the node has answered a request since its latest start.
    pub(crate) fn has_answered(&self) -> bool {
        lock(&self.latest).as_ref().is_some_and(|start| start.has_answered.load(Ordering::Relaxed))
    }

    /// Sends a request as soon as the node is up and idle. Returns `None` if the run ends first. The error is a clause
    /// that says how the node has broken the protocol.
    pub(crate) fn exchange(
        &self,
        request: &Request,
        timeout: Duration,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Option<Reply>, String> {
        let deadline = Instant::now() + timeout;
        while !is_over() {
            let latest = lock(&self.latest).clone();
            let mut obstacle = "the node is down";
            if let Some(start) = latest {
                let dialogue = &mut *lock(&start.dialogue);
                match self.receive(&mut dialogue.pipes, Duration::ZERO)? {
                    Received::Line(_) if dialogue.owes_answer => {
                        dialogue.owes_answer = false;
                        continue;
                    }
                    Received::Line(line) => return Err(format!("has written `{}` without a request", brief(&line))),
                    Received::Nothing if dialogue.owes_answer => {
                        obstacle = "the node has not answered an earlier request";
                    }
                    Received::Nothing => {
                        let reply = self.ask(dialogue, request, timeout, is_over);
                        start.has_answered.fetch_or(!dialogue.owes_answer, Ordering::Relaxed);
                        return reply;
                    }
                    Received::End => {}
                }
            }

            if deadline <= Instant::now() {
                return Ok(Some(Reply::missing(request, Outcome::Fail, obstacle)));
            }
            sleep(TICK / 2);
        }
        Ok(None)
    }

    fn ask(
        &self,
        Dialogue { pipes, owes_answer }: &mut Dialogue,
        request: &Request,
        timeout: Duration,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Option<Reply>, String> {
        pipes.send(request);
        *owes_answer = true;

        let mut deadline = Instant::now() + self.startup;
        let mut is_read = false;
        while !is_over() {
            if !is_read && !pipes.has_unread() {
                is_read = true;
                deadline = Instant::now() + timeout;
            }
            let reply = match self.receive(pipes, TICK)? {
                Received::Line(line) => {
                    *owes_answer = false;
                    let refuse = |why| format!("has written `{}`, but {why}", brief(&line));
                    let answer = parse_answer(&line, request).map_err(refuse)?;
                    Reply { answer, bytes: Some(line.len()), has_timed_out: false }
                }
                Received::Nothing if Instant::now() < deadline => continue,
                Received::Nothing => Reply {
                    has_timed_out: true,
                    ..Reply::missing(request, Outcome::Info, "the node did not answer in time")
                },
                Received::End if pipes.has_no_reader() && pipes.has_unread() => {
                    Reply::missing(request, Outcome::Fail, "the node ended, and had not read the request")
                }
                Received::End => Reply::missing(request, Outcome::Info, "the node ended"),
            };
            return Ok(Some(reply));
        }
        Ok(None)
    }

    /// Returns the next line that is meant as an answer. Libraries and runtimes print others, which go to the log.
    fn receive(&self, pipes: &mut Pipes, time: Duration) -> Result<Received, String> {
        let start = Instant::now();
        // A node that never stops printing must not hold up its client.
        while start.elapsed() <= time + TICK {
            match pipes.receive(time)? {
                Received::Line(line) if !line.starts_with('{') => self.log.push(line),
                received => return Ok(received),
            }
        }
        Ok(Received::Nothing)
    }
}

impl Streams for NodeStreams {
    fn attach(&self, process: &mut Process) -> io::Result<()> {
        let dialogue = Mutex::new(Dialogue { pipes: Pipes::of(process)?, owes_answer: false });
        *lock(&self.latest) = Some(Arc::new(Start { dialogue, has_answered: AtomicBool::new(false) }));
        Ok(())
    }
}

impl Reply {
    fn missing(request: &Request, outcome: Outcome, reason: &str) -> Self {
        let answer = Answer { outcome, value: request.value.clone(), error: Some(reason.to_owned()) };
        Self { answer, bytes: None, has_timed_out: false }
    }
}
