//! Finds the moments of a finished run at which a fault would interrupt something.
//!
//! Each belongs to a *situation*: the activity of a server, its role, and the health of the cluster. The
//! names of servers and the contents of messages do not count, so that runs have most of their situations in common.

use crate::campaign::run::Run;
use crate::kernel::event::{Event, EventKind, Message, Status};
use crate::util::hash;
use proofmark_history::Outcome;
use proofmark_scenario::search::{Handover, Observation, Window};
use proofmark_scenario::{FaultKind, Nemesis};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the first window of each situation and the closest handover that a run has from a time on.
pub(crate) fn observe(run: &Run, nemesis: Nemesis, from_ms: u64) -> Observation {
    let mut scan = Scan {
        run,
        timeout_ms: nemesis.timeout_ms,
        from_ms,
        servers: vec![Server::default(); nemesis.servers.len()],
        requests: BTreeMap::new(),
        answers: Vec::new(),
        successes: 0,
        served_ms: None,
        windows: BTreeMap::new(),
    };
    for event in &run.events {
        match event.host {
            Some(host) if host < scan.servers.len() => scan.read_server_event(host, event),
            Some(host) => scan.read_client_event(host, event),
            None => {}
        }
    }

    let handovers = (STREAK..scan.answers.len()).filter_map(|index| scan.handover_at(index));
    let handover = handovers.filter(|handover| handover.time_ms >= from_ms).min_by_key(|handover| handover.gap_ms);
    Observation { nemesis, plan: run.plan.clone(), windows: scan.windows, handover }
}

/// The state of one pass over the events.
struct Scan<'a> {
    run: &'a Run,
    timeout_ms: u64,
    from_ms: u64,
    servers: Vec<Server>,
    /// The open request of each client.
    requests: BTreeMap<usize, Request>,
    answers: Vec<Answer>,
    /// Number of successful operations since the latest stall.
    successes: usize,
    /// The time of the latest successful operation.
    served_ms: Option<u64>,
    windows: BTreeMap<u64, Window>,
}

#[derive(Clone, Default)]
struct Server {
    activity: Option<Activity>,
    peer: Option<usize>,
    /// The time of its latest message or call of its disk. A later message must come from a timer.
    prompted_ms: u64,
    /// The time of its latest timer, or else of its start.
    timer_fired_ms: u64,
    /// The time between its last two timers.
    timer_ms: Option<u64>,
    restarted_ms: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Activity {
    /// The server sends to another although nothing has arrived.
    Timer,
    Sends,
    Receives,
    /// The server receives a message that a timer has caused, such as a heartbeat.
    ReceivesTimed,
    AnswersClient,
    Disk(&'static str),
    Restarts,
    Step(&'static str),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Service {
    NotStarted,
    Stalled,
    /// Only a few operations have succeeded since a stall.
    Resuming,
    Serving,
}

struct Request {
    invoked_ms: u64,
    /// The servers from which the client has got data since then.
    senders: BTreeSet<usize>,
}

/// A successful operation that one server has answered alone and promptly.
struct Answer {
    server: usize,
    invoked_ms: u64,
    completed_ms: u64,
}

impl Scan<'_> {
    fn read_server_event(&mut self, host: usize, event: &Event) {
        let now_ms = event.time_ms;
        let sender = self.sending_server(event);
        let count = self.servers.len();
        let server = &mut self.servers[host];
        let activity = match event.kind {
            EventKind::Send { message: Message::Fin | Message::Rst, .. } => return,
            EventKind::Send { to, .. } if to < count => {
                server.peer = Some(to);
                if now_ms > server.prompted_ms {
                    server.timer_ms = Some((now_ms - server.timer_fired_ms).min(self.timeout_ms));
                    server.timer_fired_ms = now_ms;
                    server.prompted_ms = now_ms;
                    Activity::Timer
                } else {
                    Activity::Sends
                }
            }
            EventKind::Receive { send } => {
                server.prompted_ms = now_ms;
                let Some(sender) = sender else { return self.note_connection(send, now_ms) };
                server.peer = Some(sender);
                let is_timed = self.run.events[send].time_ms == self.servers[sender].timer_fired_ms;
                if is_timed { Activity::ReceivesTimed } else { Activity::Receives }
            }
            EventKind::Disk { action, .. } => {
                server.prompted_ms = now_ms;
                Activity::Disk(action)
            }
            EventKind::Server(Status::Running) => {
                *server = Server { restarted_ms: Some(now_ms), timer_fired_ms: now_ms, ..Server::default() };
                Activity::Restarts
            }
            EventKind::Step(step) => Activity::Step(step),
            _ => return,
        };
        self.add_window(host, activity, now_ms);
    }

    /// Notes that the arrival of a `SYN` lets its sender go on, which has no event of its own.
    fn note_connection(&mut self, send: usize, now_ms: u64) {
        if let Event { host: Some(host), kind: EventKind::Send { message: Message::Syn, .. }, .. } =
            self.run.events[send]
            && let Some(server) = self.servers.get_mut(host)
        {
            server.prompted_ms = now_ms;
        }
    }

    fn read_client_event(&mut self, client: usize, event: &Event) {
        let now_ms = event.time_ms;
        match event.kind {
            EventKind::Invoke { .. } => {
                self.requests.insert(client, Request { invoked_ms: now_ms, senders: BTreeSet::new() });
            }
            EventKind::Receive { .. } => {
                let sender = self.sending_server(event);
                if let Some(request) = self.requests.get_mut(&client) {
                    request.senders.extend(sender);
                }
            }
            EventKind::Complete { outcome: Outcome::Ok, .. } => {
                self.successes = if self.service(now_ms) == Service::Stalled { 1 } else { self.successes + 1 };
                self.served_ms = Some(now_ms);

                let Some(Request { invoked_ms, senders }) = self.requests.remove(&client) else { return };
                // A late answer does not show when its server has led.
                let is_prompt = now_ms - invoked_ms <= self.timeout_ms / 2;
                if let (Some(&server), 1, true) = (senders.first(), senders.len(), is_prompt) {
                    self.answers.push(Answer { server, invoked_ms, completed_ms: now_ms });
                    self.add_window(server, Activity::AnswersClient, now_ms);
                }
            }
            _ => {}
        }
    }

    /// Returns the sender if the event is the arrival of data from a server.
    fn sending_server(&self, event: &Event) -> Option<usize> {
        let EventKind::Receive { send } = event.kind else { return None };
        match self.run.events[send] {
            Event { host, kind: EventKind::Send { message: Message::Data(_) | Message::Datagram(_), .. }, .. } => {
                host.filter(|&host| host < self.servers.len())
            }
            _ => None,
        }
    }

    fn add_window(&mut self, host: usize, activity: Activity, now_ms: u64) {
        let previous = self.servers[host].activity.replace(activity);
        if now_ms < self.from_ms || now_ms >= self.run.plan.duration_ms {
            return;
        }

        let active = || self.run.plan.faults.iter().filter(|fault| (fault.start_ms..fault.end_ms).contains(&now_ms));
        let is_cut = active().any(|fault| matches!(fault.kind, FaultKind::Partition | FaultKind::OneWayPartition));
        let is_down = active().any(|fault| fault.kind.restarts() || fault.kind == FaultKind::Pause);
        let service = self.service(now_ms);
        let is_steady = service == Service::Serving && !is_cut && !is_down;

        let Server { peer, timer_ms, restarted_ms, .. } = self.servers[host];
        let leader = self.answers.last().map(|answer| answer.server);
        let is_recovering = restarted_ms.is_some_and(|time_ms| now_ms < time_ms + self.timeout_ms);
        // The activity before a message hints at its kind: a request, an answer, or a promise that had to be stored.
        let cause = if activity == Activity::Sends { previous } else { None };
        let situation = match service {
            Service::NotStarted => hash(activity),
            _ => hash((cause, activity, leader == Some(host), is_recovering, service, is_cut || is_down)),
        };
        let is_timed = activity == Activity::ReceivesTimed;
        let window = Window { time_ms: now_ms + 1, server: host, peer, leader, is_steady, is_timed, timer_ms };
        self.windows.entry(situation).or_insert(window);
    }

    fn service(&self, now_ms: u64) -> Service {
        match self.served_ms {
            None => Service::NotStarted,
            Some(time_ms) if now_ms > time_ms + self.timeout_ms / 3 => Service::Stalled,
            Some(_) if self.successes < STREAK => Service::Resuming,
            Some(_) => Service::Serving,
        }
    }

    /// Returns the handover that the answer with this index completes, if it ends the streak of another server.
    fn handover_at(&self, index: usize) -> Option<Handover> {
        let Answer { server: successor, completed_ms: time_ms, .. } = self.answers[index];
        let streak = &self.answers[index - STREAK..index];
        let former = streak[0].server;
        if former == successor || streak.iter().any(|answer| answer.server != former) {
            return None;
        }

        let nearby = self.answers[index - STREAK..]
            .iter()
            .take_while(|answer| answer.completed_ms < time_ms + self.timeout_ms / 2);
        let last_ms = nearby.filter(|answer| answer.server == former).map(|answer| answer.invoked_ms).max()?;
        Some(Handover { time_ms, gap_ms: time_ms.cast_signed() - last_ms.cast_signed() })
    }
}

/// Number of successful operations in a row that show a settled leader or service.
const STREAK: usize = 6;
