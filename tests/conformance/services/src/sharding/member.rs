//! The nodes of a cluster, and the requests of their clients.

use proofmark_core::{Core, Effects, Input, Log, NodeId, Output, Time, Wait};
use proofmark_impl::replicated::{Operation, Response, StateMachine};
use proofmark_impl::sharding::{
    self, ArcId, Call, Config, Key, Publish, Published, Router, RouterConfig, Settings, Shard, TooLarge, View, Views,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

/// The nodes, keys and budgets of a cluster.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct Layout {
    pub(super) shards: u16,
    pub(super) routers: u16,
    pub(super) arcs: usize,
    pub(super) keys: Vec<Key>,
    pub(super) views: u64,
    pub(super) writes: u8,
    pub(super) reads: u8,
    pub(super) tells_routers: bool,
    pub(super) settings: Settings,
}

/// The state machine of a key: its writes, in order. So an answer shows a write that is lost, repeated or reordered.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct List(pub(super) Vec<u8>);

/// A command. Its number is unique among those of its kind, and decides its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Command {
    Write(u8),
    Read(u8),
}

/// A node.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Member {
    layout: Arc<Layout>,
    pub(super) part: Part,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Part {
    Shard(Shard<List>),
    /// A router, and the commands that its clients have made. Each is made once.
    Router(Router<List>, BTreeSet<Command>),
    /// The views. Like a replicated log, it sends them until they arrive.
    Directory(Views),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Message {
    Views(Vec<Published>),
    Data(sharding::Message<List>),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Record {
    Shard(sharding::Record<List>),
    Start(u64),
    /// A request that a router or the directory has taken.
    Taken(Request),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Request {
    Client(Command),
    Publish(Published),
}

impl StateMachine for List {
    type Command = Command;
    /// The command, and the list after it.
    type Output = (Command, Vec<u8>);

    fn apply(&mut self, command: &Command) -> Self::Output {
        if let Command::Write(write) = command {
            self.0.push(*write);
        }
        (*command, self.0.clone())
    }

    fn query(&self, command: &Command) -> Option<Self::Output> {
        matches!(command, Command::Read(_)).then(|| (*command, self.0.clone()))
    }
}

impl Command {
    /// Returns the identifier of its operation.
    pub(super) fn id(self) -> u64 {
        match self {
            Self::Write(number) => 2 * u64::from(number),
            Self::Read(number) => 2 * u64::from(number) + 1,
        }
    }

    pub(super) fn key(self, keys: usize) -> usize {
        self.id() as usize / 2 % keys
    }
}

impl Layout {
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..=self.directory().0).map(NodeId)
    }

    pub(super) fn directory(&self) -> NodeId {
        NodeId(self.shards + self.routers)
    }

    pub(super) fn is_router(&self, node: NodeId) -> bool {
        (self.shards..self.directory().0).contains(&node.0)
    }

    /// As in the model, arc `a` begins at shard `a`.
    pub(super) fn first(&self) -> View {
        View::new((0..).map(NodeId).take(self.arcs))
    }

    /// Returns all requests. Those of clients are listed `pace` times, which makes them more likely in simulated runs.
    pub(super) fn requests(&self, pace: usize) -> Vec<(NodeId, Request)> {
        // The first read goes to another router than the first write.
        let router = |number: u8| NodeId(self.shards + (u16::from(number) / self.keys.len() as u16 + 1) % self.routers);
        let writes = (0..self.writes)
            .map(|write| (NodeId(self.shards + u16::from(write) % self.routers), Command::Write(write)));
        let reads = (0..self.reads).map(|read| (router(read), Command::Read(read)));
        let of_clients = writes.chain(reads).map(|(to, command)| (to, Request::Client(command)));
        let mut requests: Vec<_> = of_clients.flat_map(|request| std::iter::repeat_n(request, pace)).collect();
        for number in 1..self.views {
            let owners =
                |map: u16| (0..self.arcs as u32).map(move |arc| NodeId(map / self.shards.pow(arc) % self.shards));
            let views = (0..self.shards.pow(self.arcs as u32)).map(|map| View::new(owners(map)));
            requests.extend(views.map(|view| (self.directory(), Request::Publish(Published { number, view }))));
        }
        requests
    }
}

/// Returns keys in ascending order such that key `k` is in arc `k % arcs`, as in the model.
pub(super) fn keys(count: usize, arcs: usize) -> Vec<Key> {
    let view = View::new(vec![NodeId(0); arcs]);
    let key = |number: usize| {
        let mut names = (0..).map(|salt| format!("{number}.{salt}"));
        names.find(|name| usize::from(view.arc_of(name.as_bytes())) == number % arcs).map(Key::from)
    };
    (0..count).filter_map(key).collect()
}

impl Member {
    /// Each command is made once. A view differs from the one before, and asks for the next number or the last one.
    pub(super) fn allows(&self, request: &Request) -> bool {
        match (&self.part, request) {
            (Part::Router(_, made), Request::Client(command)) => !made.contains(command),
            (Part::Directory(views), Request::Publish(Published { number, view })) => {
                let newest = views.after(0).last().map_or_else(|| self.layout.first(), |newest| newest.view);
                *number == (views.newest() + 1).min(self.layout.views - 1) && *view != newest
            }
            _ => false,
        }
    }

    /// Returns the records that `sharding::Node` puts into a checkpoint for this part. The directory has none.
    pub(super) fn checkpoint(&self) -> Option<Vec<Record>> {
        match &self.part {
            Part::Shard(shard) => Some(shard.checkpoint().into_iter().map(Record::Shard).collect()),
            Part::Router(router, made) => {
                let made = made.iter().map(|&command| Record::Taken(Request::Client(command)));
                Some(made.chain([Record::Start(router.last_ticket().start)]).collect())
            }
            Part::Directory(_) => None,
        }
    }

    /// Ends the search if a bug lets a list grow for ever.
    pub(super) fn has_no_long_list(&self) -> bool {
        let Part::Shard(shard) = &self.part else { return true };
        let mut entries = shard.arcs().iter().flat_map(|arc| arc.entries.values());
        entries.all(|entry| entry.state.0.len() <= usize::from(self.layout.writes) + 1)
    }
}

/// Shows only the code under test, so that a trace names the fields that change.
impl fmt::Debug for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.part {
            Part::Shard(shard) => shard.fmt(f),
            Part::Router(router, _) => router.fmt(f),
            Part::Directory(views) => views.fmt(f),
        }
    }
}

impl Core for Member {
    type Config = (NodeId, Arc<Layout>);
    type Message = Message;
    type Record = Record;
    type Request = Request;
    type Reply = Response<Result<(Command, Vec<u8>), TooLarge>>;
    /// The retry of an arc at a shard, or else the only timer.
    type Timer = ArcId;

    fn recover((id, layout): &Self::Config, records: &[Record]) -> (Self, Effects<Self>) {
        let (id, first, settings) = (*id, layout.first(), layout.settings);
        let taken =
            || records.iter().filter_map(|record| if let Record::Taken(taken) = record { Some(taken) } else { None });
        let (part, effects) = if id.0 < layout.shards {
            let (shard, effects) = Shard::recover(&Config { id, first, settings }, &shard_records(records));
            (Part::Shard(shard), of_shard(effects))
        } else if layout.is_router(id) {
            let starts =
                records.iter().filter_map(|record| if let Record::Start(start) = record { Some(*start) } else { None });
            let config = RouterConfig { views: vec![first], gone: BTreeSet::new(), settings };
            let (router, effects) = Router::recover(&config, &starts.collect::<Vec<_>>());
            let made =
                taken().filter_map(|taken| if let Request::Client(command) = taken { Some(*command) } else { None });
            (Part::Router(router, made.collect()), of_router(effects))
        } else {
            let mut views = Views::with_bug(settings.planted);
            for taken in taken() {
                if let Request::Publish(published) = taken {
                    let _ = views.apply(&Publish(published.clone()));
                }
            }
            let effects = announce(layout, &views);
            (Part::Directory(views), effects)
        };
        (Self { layout: layout.clone(), part }, effects)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        match (&mut self.part, input) {
            (Part::Shard(shard), Input::Receive { message: Message::Views(views), .. }) => {
                let steps = views.into_iter().map(|view| of_shard(shard.step(now, Input::Request(view))));
                steps.fold(Effects::none(), Effects::then)
            }
            (Part::Shard(shard), Input::Receive { from, message: Message::Data(message) }) => {
                of_shard(shard.step(now, Input::Receive { from, message }))
            }
            (Part::Shard(shard), Input::Fired(arc)) => of_shard(shard.step(now, Input::Fired(arc))),
            (Part::Router(router, _), Input::Receive { message: Message::Views(views), .. }) => {
                let steps =
                    views.into_iter().map(|view| of_router(router.step(now, Input::Request(Call::Learn(view)))));
                steps.fold(Effects::none(), Effects::then)
            }
            (Part::Router(router, _), Input::Receive { from, message: Message::Data(message) }) => {
                of_router(router.step(now, Input::Receive { from, message }))
            }
            (Part::Router(router, _), Input::Fired(_)) => of_router(router.step(now, Input::Fired(()))),
            (Part::Router(router, made), Input::Request(Request::Client(command))) => {
                made.insert(command);
                let key = self.layout.keys[command.key(self.layout.keys.len())].clone();
                let call = Call::Apply(key, Operation { id: command.id(), command });
                of_router(router.step(now, Input::Request(call))).write(Record::Taken(Request::Client(command)))
            }
            (Part::Directory(views), Input::Request(Request::Publish(published))) => {
                if views.apply(&Publish(published.clone())).is_err() {
                    return Effects::none();
                }
                announce(&self.layout, views).write(Record::Taken(Request::Publish(published)))
            }
            (Part::Directory(views), Input::Fired(_)) => announce(&self.layout, views),
            _ => Effects::none(),
        }
    }

    /// The order of a router's records makes no difference. The directory needs one record for each number.
    fn compact(records: &mut Vec<Record>) {
        if matches!(records.first(), Some(Record::Shard(_))) {
            let mut of_shard = shard_records(records);
            Shard::compact(&mut of_shard);
            *records = of_shard.into_iter().map(Record::Shard).collect();
        } else {
            let number = |record: &Record| match record {
                Record::Taken(Request::Publish(published)) => Some(published.number),
                _ => None,
            };
            records.reverse();
            records.dedup_by(|one, other| number(one).is_some() && number(one) == number(other));
            records.sort();
        }
    }
}

pub(super) fn shard_records(records: &[Record]) -> Vec<sharding::Record<List>> {
    records
        .iter()
        .filter_map(|record| if let Record::Shard(record) = record { Some(record.clone()) } else { None })
        .collect()
}

fn announce(layout: &Layout, views: &Views) -> Effects<Member> {
    if views.newest() == 0 {
        return Effects::none();
    }
    let told = (0..layout.shards + if layout.tells_routers { layout.routers } else { 0 }).map(NodeId);
    let again = Effects::none().arm(0, Wait::of(Duration::from_secs(2)));
    told.fold(again, |effects, to| effects.send(to, Message::Views(views.after(0).collect())))
}

fn of_shard(effects: Effects<Shard<List>>) -> Effects<Member> {
    lift(effects, Record::Shard, |arc| arc, |never| match never {})
}

fn of_router(effects: Effects<Router<List>>) -> Effects<Member> {
    lift(effects, Record::Start, |()| 0, |reply| reply)
}

/// Turns the effects of a shard or a router into those of a member.
fn lift<C: Core<Message = sharding::Message<List>>>(
    inner: Effects<C>,
    record: fn(C::Record) -> Record,
    name: fn(C::Timer) -> ArcId,
    reply: fn(C::Reply) -> <Member as Core>::Reply,
) -> Effects<Member> {
    let mut written = Written(Effects::none(), record);
    let outputs = inner.release(&mut written).unwrap_or_default();
    outputs.into_iter().fold(written.0, |effects, output| match output {
        Output::Send { to, message } => effects.send(to, Message::Data(message)),
        Output::Reply(inner) => effects.reply(reply(inner)),
        Output::Arm { timer, wait } => effects.arm(name(timer), wait),
        Output::Disarm(timer) => effects.disarm(name(timer)),
    })
}

/// The effects of a member, as the log of its shard or router.
struct Written<R>(Effects<Member>, fn(R) -> Record);

impl<R: Clone> Log<R> for Written<R> {
    fn append(&mut self, records: &[R]) -> io::Result<()> {
        records.iter().cloned().for_each(|record| self.0.push_record(self.1(record)));
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
