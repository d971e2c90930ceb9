//! Finds a node that takes a call, and repeats the call until one does.

use super::{ClientError, ClientOptions, Result, after, probe};
use crate::Planted;
use crate::drive::{Answer, Backoff, ClusterId, Connection, Hello, Identity, Refusal, Welcome, command_bytes};
use crate::kv::serve::{Boxed, shards_in};
use crate::kv::{Bug, Call, Outcome, Rejection, Request, Response, watches};
use crate::locks::service;
use crate::replicated::size;
use parking_lot::Mutex;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::{Instant, timeout_at};

pub(super) struct Router {
    pub(super) options: ClientOptions,
    /// Whether the client is in a node's process. Then each attempt begins there, and goes on to the leader if it must.
    is_local: bool,
    planted: Planted<Bug>,
    state: Mutex<State>,
}

struct State {
    /// The cluster of the first node that answered. Sessions and revisions mean nothing in another one.
    cluster: Option<ClusterId>,
    /// The first incarnation that a node has named. It tells two clusters with the same ID apart.
    incarnation: Option<u64>,
    /// The proof that the endpoints belong to several clusters. It lasts, since the client would otherwise use the
    /// wrong cluster as soon as the right one is down.
    conflict: Option<String>,
    /// The consensus protocol of the last node that answered.
    protocol: Option<String>,
    /// The addresses, in the order in which they are tried.
    addresses: VecDeque<String>,
    current: Option<Arc<Route>>,
    node: Option<LocalNode>,
}

/// Calls the node in this process.
type LocalNode = Arc<dyn Fn(Call) -> Boxed<Answer<Outcome>> + Send + Sync>;

/// The result of a call, or the reason to try again.
type Attempt = std::result::Result<Result<Response>, String>;

/// One attempt to use a node. All concurrent calls share it.
struct Route {
    address: String,
    connection: OnceCell<std::result::Result<Connection<Call, Outcome>, String>>,
}

/// The failed attempts of a call.
#[derive(Default)]
struct Attempts {
    /// The last problem at each address.
    problems: BTreeMap<String, String>,
    /// The number of attempts that a node may have executed.
    in_doubt: u32,
}

impl Router {
    pub(super) fn new(addresses: VecDeque<String>, options: ClientOptions) -> Self {
        let state = State {
            cluster: None,
            incarnation: None,
            conflict: None,
            protocol: None,
            addresses,
            current: None,
            node: None,
        };
        Self { options, is_local: false, planted: Planted::none(), state: Mutex::new(state) }
    }

    pub(super) fn local(options: ClientOptions, planted: Planted<Bug>) -> Self {
        Self { is_local: true, planted, ..Self::new(VecDeque::new(), options) }
    }

    pub(super) fn attach(&self, identity: &Identity, node: LocalNode) {
        let mut state = self.state.lock();
        (state.cluster, state.protocol) = (Some(identity.cluster), Some(identity.protocol.clone()));
        state.node = Some(node);
    }

    pub(super) fn cluster(&self) -> Option<ClusterId> {
        self.state.lock().cluster
    }

    pub(super) fn protocol(&self) -> Option<String> {
        self.state.lock().protocol.clone()
    }

    /// Repeats a call until it has a result. It must have a session, or be harmless to repeat.
    pub(super) async fn send(&self, call: Call, deadline: Instant) -> Result<Response> {
        // A node holds some answers back on purpose.
        let held = match &*call.request {
            Request::Watch(_) | Request::WatchWithPrevious(_) => 2 * watches::WAIT,
            Request::Lock(request) if request.waits() => 2 * Duration::from_millis(service::WAIT_MS),
            _ => Duration::ZERO,
        };
        let (deadline, mut attempts, mut backoff) = (deadline + held, Attempts::default(), Backoff::default());
        // A node that does not answer must not use up a lease.
        let is_renewal = matches!(call.request.unrestricted(), Request::LeaseKeepAlive(_));
        let mut patience = self.options.attempt_timeout.min(if is_renewal { FIRST_RENEWAL } else { Duration::MAX });
        let error = loop {
            let route = if self.is_local { None } else { Some(self.route()?) };
            let address = route.as_ref().map_or("this node", |route| &route.address);
            let limit = deadline.min(after(patience) + held);
            let attempt = match &route {
                Some(route) => self.attempt(route, &call, limit, &mut attempts.in_doubt).await,
                None => self.attempt_locally(&call, limit, &mut attempts.in_doubt).await,
            };
            if Instant::now() >= limit && self.is_costly_to_repeat(&call) {
                patience = patience.saturating_mul(2);
            } else if Instant::now() >= limit {
                patience = patience.saturating_mul(2).min(self.options.attempt_timeout);
            }
            match attempt {
                // The protocol has only a text for this refusal.
                Ok(Err(ClientError::Refused(Refusal::Invalid(_)))) if let Err(too_large) = command_bytes(&call) => {
                    break too_large.into();
                }
                // These answers do not come from the session, so an earlier attempt may have had another result.
                Ok(Err(
                    error @ (ClientError::Rejected(Rejection::SessionExpired | Rejection::NotUpgraded(_))
                    | ClientError::Refused(_)),
                )) => {
                    break error;
                }
                // Without a session, the answer to a repetition says nothing about the attempts before it.
                Ok(Err(error)) if call.session.is_none() => break error,
                Ok(Ok(Response::Lock(service::Response::Full)))
                    if attempts.in_doubt > 0
                        && matches!(*call.request, Request::Lock(service::Request::Write { .. })) =>
                {
                    return Err(ClientError::Unknown("the lock service is full".to_owned()));
                }
                Ok(result) => return result,
                // An attempt that the deadline cuts short says less than an earlier one.
                Err(_) if Instant::now() >= deadline && attempts.problems.contains_key(address) => {}
                Err(problem) => drop(attempts.problems.insert(address.to_owned(), problem)),
            }
            if timeout_at(deadline, backoff.wait()).await.is_err() {
                let problems = attempts.problems.iter().map(|(address, problem)| format!("{address}: {problem}"));
                let hint = self.needs_shards(&call).then(|| "a shard may be down, which `kv status` shows".to_owned());
                break ClientError::Unavailable(problems.chain(hint).collect::<Vec<_>>().join("; "));
            }
        };
        Err(if attempts.in_doubt > 0 && has_effect(&call) { error.into_unknown() } else { error })
    }

    /// Returns whether repetitions could keep a slow call from ever ending. A read over shards begins anew, and each
    /// copy of a large request takes its turn on the links to the leader and to its followers.
    fn is_costly_to_repeat(&self, call: &Call) -> bool {
        (call.session.is_none() && self.needs_shards(call)) || size(&call.request) >= LARGE_REQUEST_BYTES
    }

    fn needs_shards(&self, call: &Call) -> bool {
        let has_keys = matches!(
            *call.request,
            Request::Range(_)
                | Request::Put(_)
                | Request::DeleteRange(_)
                | Request::Txn(_)
                | Request::Snapshot
                | Request::Scan(_)
        );
        has_keys && self.protocol().as_deref().and_then(shards_in).is_some()
    }

    /// Gives a call to the node in this process, and forwards it if that node names a leader.
    async fn attempt_locally(&self, call: &Call, limit: Instant, in_doubt: &mut u32) -> Attempt {
        let node = self.state.lock().node.clone().ok_or("it has not started yet")?;
        *in_doubt += 1;
        let answer = timeout_at(limit, node(call.clone())).await.map_err(|_| NO_ANSWER)?;
        *in_doubt -= u32::from(!matches!(answer, Err(Refusal::Unknown)));
        let Err(Refusal::NotLeader(Some(leader))) = answer else { return conclude(answer) };
        let route = self.route_to(leader);
        let mut call = call.clone();
        mutate!(self, ForwardsWithoutSession => call.session = None);
        let forwarded = self.attempt(&route, &call, limit, in_doubt).await;
        forwarded.map_err(|problem| format!("cannot forward to {}: {problem}", route.address))
    }

    /// Sends a call once.
    async fn attempt(&self, route: &Arc<Route>, call: &Call, limit: Instant, in_doubt: &mut u32) -> Attempt {
        let exchange = async {
            let connection = route.connection.get_or_init(|| Box::pin(self.connect(&route.address))).await.as_ref()?;
            if connection.is_closed() {
                return Err("the connection has ended".to_owned());
            }
            let version = connection.welcome().version;
            if version < 5 && *call.request == Request::Lineage {
                return Ok(Ok(Ok(Response::Lineage(None))));
            }
            let call = for_version(call, version)?;
            *in_doubt += 1;
            let answer = connection.call(call).await.map_err(|error| error.to_string())?;
            *in_doubt -= u32::from(!matches!(answer, Err(Refusal::Unknown)));
            Ok(answer)
        };
        let answer = timeout_at(limit, exchange).await.unwrap_or_else(|_| Err(NO_ANSWER.to_owned()));
        let answer = answer.inspect_err(|_| self.leave(route, None))?;
        if let Err(Refusal::NotLeader(leader)) = &answer {
            self.leave(route, leader.clone());
        }
        conclude(answer)
    }

    async fn connect(&self, address: &str) -> std::result::Result<Connection<Call, Outcome>, String> {
        let hello = Hello::of_client(self.cluster(), self.options.is_operator || self.is_local);
        let open = Connection::open_with(hello, address, self.options.tls.as_ref());
        let connection = open.await.map_err(|error| error.to_string())?;
        let welcome = connection.welcome();
        if self.cluster().is_none() {
            self.compare_endpoints(address, welcome).await?;
        }

        let mut state = self.state.lock();
        if *state.cluster.get_or_insert(welcome.cluster) != welcome.cluster {
            return Err("the node belongs to another cluster".to_owned());
        }
        match (state.incarnation, welcome.incarnation) {
            (None, named) => state.incarnation = named,
            (Some(known), Some(named)) if known != named => {
                return Err("the node belongs to another cluster with the same ID".to_owned());
            }
            // It may be about to found another cluster, and the connection would outlast that.
            (Some(_), None) if welcome.version >= 5 => return Err("the node has no data yet".to_owned()),
            (Some(_), _) => {}
        }
        state.protocol = Some(welcome.protocol.clone());
        // A node with an old list must not make the client forget the new members, so addresses are only added.
        for address in &welcome.addresses {
            if !state.addresses.contains(address) {
                state.addresses.push_front(address.clone());
            }
        }
        drop(state);
        Ok(connection)
    }

    /// Fails if an endpoint belongs to another cluster than the first node that has answered. Only the endpoints that
    /// this node does not name as its peers are asked, so a usual list costs no further connection.
    async fn compare_endpoints(&self, first: &str, welcome: &Welcome) -> std::result::Result<(), String> {
        let mut unknown = self.state.lock().addresses.clone();
        unknown.retain(|address| address != first && !welcome.addresses.contains(address));
        // The wait for a silent endpoint must leave time for the call itself.
        let mut answers = probe(&unknown, &self.options, LONGEST_PROBE.min(self.options.attempt_timeout / 2));
        while let Some(answer) = answers.join_next().await {
            if let Ok(Some((address, other))) = answer
                && !other.may_share_cluster_with(welcome)
            {
                let conflict = format!(
                    "the endpoint {first} belongs to cluster {}, but {address} to another, with the ID {}; give a \
                     client the endpoints of only one cluster",
                    welcome.cluster, other.cluster
                );
                self.state.lock().conflict = Some(conflict.clone());
                return Err(conflict);
            }
        }
        Ok(())
    }

    fn route(&self) -> Result<Arc<Route>> {
        let State { addresses, current, conflict, .. } = &mut *self.state.lock();
        if let Some(conflict) = conflict {
            return Err(Refusal::Invalid(conflict.clone()).into());
        }
        let first = addresses.front().ok_or_else(|| Refusal::Invalid("the client has no endpoints".to_owned()))?;
        Ok(current.get_or_insert_with(|| Route::to(first.clone())).clone())
    }

    /// Returns the current route if it goes to this address, and replaces it otherwise.
    fn route_to(&self, address: String) -> Arc<Route> {
        let current = &mut self.state.lock().current;
        current.take_if(|route| route.address != address);
        current.get_or_insert_with(|| Route::to(address)).clone()
    }

    /// Gives up a node, unless another call has done so. The next attempt goes to the leader or the next address.
    fn leave(&self, route: &Arc<Route>, leader: Option<String>) {
        let mut state = self.state.lock();
        if state.current.as_ref().is_some_and(|current| Arc::ptr_eq(current, route)) {
            state.addresses.retain(|address| *address != route.address);
            state.addresses.push_back(route.address.clone());
            state.current = leader.map(Route::to);
        }
    }
}

impl Route {
    fn to(address: String) -> Arc<Self> {
        Arc::new(Self { address, connection: OnceCell::new() })
    }
}

/// Returns a call as a node with this version of the protocol can read it, or the reason why another node must get it.
fn for_version(call: &Call, version: u16) -> std::result::Result<Call, String> {
    let missing = |ability| Err(format!("it runs an earlier release, which cannot {ability}; upgrade it"));
    match &*call.request {
        _ if version >= 5 => Ok(call.clone()),
        Request::Scan(_) => missing("read several pages of shards at one moment"),
        Request::RestoreDelay => missing("delay locks after a restore"),
        Request::RangeAt { .. } => missing("read at an earlier revision"),
        Request::Restricted(restricted) => match *restricted.request {
            Request::LeaseRevoke(_) => missing("check the keys of a lease when it revokes it"),
            // Such a leader allows this to its own clients too, and leases must not expire during an upgrade.
            _ => Ok(Call { session: call.session, request: restricted.request.clone() }),
        },
        _ => Ok(call.clone()),
    }
}

fn conclude(answer: Answer<Outcome>) -> Attempt {
    match answer {
        Ok(Err(Rejection::Denied(reason))) => Ok(Err(Refusal::Denied(reason).into())),
        Ok(outcome) => Ok(outcome.map_err(ClientError::Rejected)),
        Err(refusal @ (Refusal::NotLeader(_) | Refusal::Busy | Refusal::Unknown)) => Err(refusal.to_string()),
        Err(refusal) => Ok(Err(refusal.into())),
    }
}

/// Returns whether a call changes something that its caller can observe. The sessions that the client opens for its
/// own writes do not count: if that fails, the write is never sent.
fn has_effect(call: &Call) -> bool {
    call.session.is_some()
        || matches!(&*call.request, Request::MoveLeader(_))
        || matches!(&*call.request, Request::Lock(request) if request.writes())
}

pub(super) const NO_ANSWER: &str = "no answer in time";
/// The longest first attempt to renew a lease. Each timeout doubles it, so that a slow cluster can answer too.
const FIRST_RENEWAL: Duration = Duration::from_millis(500);
/// The longest wait for an endpoint that is not known as a member.
const LONGEST_PROBE: Duration = Duration::from_secs(1);
/// The size from which each timeout doubles the next attempt. Smaller requests leave a silent node at a steady pace.
const LARGE_REQUEST_BYTES: u64 = 64 << 10;
