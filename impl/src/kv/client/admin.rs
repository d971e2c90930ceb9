//! Calls for operators.

use super::router::NO_ANSWER;
use super::{Client, ClientError, ClientOptions, Result, after, call};
use crate::drive::{Backoff, ClusterId, Connection, Hello};
use crate::kv::serve::shards_in;
use crate::kv::{Call, Outcome, Rejection, Request, Response, Role, ShardsResponse, StatusResponse};
use crate::locks::service::Issuer;
use crate::replicated::Status;
use proofmark_core::NodeId;
use std::collections::BTreeMap;
use std::io;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

/// The status of each node, or the reason why it has given none.
type Statuses = BTreeMap<NodeId, io::Result<StatusResponse>>;

#[expect(clippy::missing_errors_doc, reason = "all calls fail in the ways that `ClientError` describes")]
impl Client {
    /// Returns the cluster, once a node has answered.
    pub fn cluster_id(&self) -> Option<ClusterId> {
        self.router.cluster()
    }

    /// Returns the name of the cluster's consensus protocol, once a node has answered.
    pub fn protocol(&self) -> Option<String> {
        self.router.protocol()
    }

    /// Returns the number of shards, once a node has answered, if the store has shards.
    pub fn shards(&self) -> Option<u16> {
        shards_in(&self.protocol()?)
    }

    /// Asks the cluster for its identity as the issuer of sequencers.
    pub async fn issuer(&self) -> Result<Issuer> {
        let lineage = call!(self, Request::Lineage, Response::Lineage(lineage) => lineage)?;
        Ok(Issuer { cluster: self.cluster_id().ok_or_else(super::wrong_response)?.0, lineage })
    }

    /// Returns the view of any one node. It needs no quorum, and may be stale.
    pub async fn status(&self) -> Result<StatusResponse> {
        call!(self, Request::Status, Response::Status(status) => *status)
    }

    /// Returns the view of a node that has applied all changes that were committed before this call.
    pub async fn member_list(&self) -> Result<StatusResponse> {
        call!(self, Request::MemberList, Response::Status(status) => *status)
    }

    /// Asks each current member of a view for its own status, once.
    pub async fn member_statuses(&self, view: &StatusResponse) -> Statuses {
        statuses(addresses(view), &self.router.options, self.cluster_id()).await
    }

    /// Asks each current member of a view for its placement and its replicas, once. The store must have shards.
    pub async fn member_shards(&self, view: &StatusResponse) -> BTreeMap<NodeId, io::Result<ShardsResponse>> {
        let take = |id, response| match response {
            Response::Shards(shards) if shards.id == id => Some(*shards),
            _ => None,
        };
        ask_all(addresses(view), &self.router.options, self.cluster_id(), Request::Shards, take).await
    }

    /// Adds a member, which can then start. It does not count for quorums before it has caught up.
    pub async fn member_add(&self, id: NodeId, address: impl Into<String>, is_learner: bool) -> Result<()> {
        self.call(Request::MemberAdd { id, address: address.into(), is_learner }).await.map(drop)
    }

    /// Makes a learner a voter, and waits until it is one.
    pub async fn member_promote(&self, id: NodeId) -> Result<()> {
        self.call(Request::MemberPromote(id)).await?;
        let late = format!("node {id} becomes a voter when it has caught up");
        self.wait_until(|log| log.is_settled && log.voters.contains(&id), late).await
    }

    /// Removes a member, and waits until it can be stopped. A majority of the other voters must answer this client,
    /// since the cluster would otherwise lose its quorum.
    ///
    /// In a store with shards, the member's replicas first move to other nodes. The timeout then holds for each move.
    pub async fn member_remove(&self, id: NodeId) -> Result<()> {
        let mut view = self.member_list().await?;
        if view.log.voters.remove(&id) && !view.log.voters.is_empty() {
            view.members.retain(|other, _| view.log.voters.contains(other));
            let statuses = self.member_statuses(&view).await;
            let up = statuses
                .values()
                .flatten()
                .filter(|status| status.log.leader.is_some() && !status.is_disk_full)
                .count();
            if 2 * up <= statuses.len() {
                let all = statuses.len();
                let problem = format!("without node {id}, only {up} of {all} voters would be up, which is no quorum");
                return Err(Rejection::Members(problem).into());
            }
        }
        self.call(Request::MemberRemove(id)).await?;
        if self.shards().is_some() {
            self.wait_until_drained(id).await?;
        }
        let is_gone = |log: &Status| log.is_settled && !log.voters.contains(&id) && !log.learners.contains(&id);
        self.wait_until(is_gone, format!("the removal of node {id} has begun, but is not complete")).await
    }

    /// Transfers the leadership, and waits until the node leads.
    pub async fn move_leader(&self, id: NodeId) -> Result<()> {
        // The leader refuses writes while it waits for the node.
        let mut view = self.member_list().await?;
        view.members.retain(|other, _| *other == id);
        if let Some(Err(problem)) = self.member_statuses(&view).await.remove(&id) {
            return Err(Rejection::Members(format!("node {id} does not answer: {problem}")).into());
        }
        let (deadline, mut backoff) = (after(self.router.options.timeout), Backoff::default());
        let mut has_begun = false;
        let transfer = async {
            while self.member_list().await?.log.leader != Some(id) {
                if Instant::now() >= deadline {
                    return Err(ClientError::Unknown(format!("node {id} has not become the leader")));
                }
                self.call(Request::MoveLeader(id)).await?;
                has_begun = true;
                backoff.wait().await;
            }
            Ok(())
        };
        transfer.await.map_err(|error| if has_begun { error.into_unknown() } else { error })
    }

    /// Returns the contents of a snapshot file with all writes that were acknowledged before this call.
    pub async fn snapshot(&self) -> Result<Vec<u8>> {
        let mut file = Vec::new();
        let append = |offset, part: &[u8]| {
            file.truncate(offset as usize);
            file.extend_from_slice(part);
            Result::Ok(())
        };
        self.snapshot_in_parts(append).await?;
        Ok(file)
    }

    /// Like [`Self::snapshot`], but passes each part to `write`, with the number of bytes before it. If that is 0
    /// again, the download has started over, and the earlier parts must be dropped.
    pub async fn snapshot_in_parts<E: From<ClientError>>(
        &self,
        mut write: impl FnMut(u64, &[u8]) -> std::result::Result<(), E>,
    ) -> std::result::Result<(), E> {
        let (mut offset, mut request, mut attempts) = (0, Request::Snapshot, 1);
        loop {
            let part: Result<_> = async { call!(self, request, Response::Snapshot(part) => part) }.await;
            // Only one node has the snapshot, and the client may have moved to another.
            if part == Err(Rejection::SnapshotNotFound.into()) && attempts < SNAPSHOT_ATTEMPTS {
                (offset, request, attempts) = (0, Request::Snapshot, attempts + 1);
                continue;
            }
            let part = part?;
            write(offset, &part.blob)?;
            if part.remaining_bytes == 0 {
                return Ok(());
            }
            offset += part.blob.len() as u64;
            request = Request::SnapshotPart { id: part.id, offset };
        }
    }

    /// Waits until a node is removed, as long as the number of its replicas falls.
    async fn wait_until_drained(&self, id: NodeId) -> Result<()> {
        let (mut left, mut deadline, mut backoff) =
            (usize::MAX, after(self.router.options.timeout), Backoff::default());
        while Instant::now() < deadline {
            if self
                .member_list()
                .await
                .is_ok_and(|view| view.members.get(&id).is_some_and(|member| member.role == Role::Removed))
            {
                return Ok(());
            }
            if let Ok(Response::Shards(view)) = self.call(Request::Shards).await {
                let count =
                    view.shards.iter().filter(|of| of.replicas.contains(&id) || of.leaving.contains(&id)).count();
                if count < left {
                    (left, deadline) = (count, after(self.router.options.timeout));
                }
            }
            backoff.wait().await;
        }
        Err(ClientError::Unknown(format!(
            "the removal of node {id} continues; leave it running while it is a member. Its replicas are still moving, \
             or wait for another member that is down"
        )))
    }

    async fn wait_until(&self, holds: impl Fn(&Status) -> bool, otherwise: String) -> Result<()> {
        let (deadline, mut backoff) = (after(self.router.options.timeout), Backoff::default());
        while Instant::now() < deadline {
            if self.member_list().await.is_ok_and(|view| holds(&view.log)) {
                return Ok(());
            }
            backoff.wait().await;
        }
        Err(ClientError::Unknown(otherwise))
    }
}

/// Asks nodes for their status, all at once.
pub(in crate::kv) async fn statuses(
    addresses: BTreeMap<NodeId, String>,
    options: &ClientOptions,
    cluster: Option<ClusterId>,
) -> Statuses {
    let take = |id, response| match response {
        Response::Status(status) if status.id == id => Some(*status),
        _ => None,
    };
    ask_all(addresses, options, cluster, Request::Status, take).await
}

/// Sends a request to nodes, all at once. `take` returns the contents of an answer that is from the expected node.
async fn ask_all<T: Send + 'static>(
    addresses: BTreeMap<NodeId, String>,
    options: &ClientOptions,
    cluster: Option<ClusterId>,
    request: Request,
    take: fn(NodeId, Response) -> Option<T>,
) -> BTreeMap<NodeId, io::Result<T>> {
    let (mut tasks, call) = (JoinSet::new(), Call::from(request));
    for (id, address) in addresses {
        let (ClientOptions { tls, attempt_timeout, .. }, call) = (options.clone(), call.clone());
        let ask = async move {
            let hello = Hello::of_operator(cluster);
            Connection::<Call, Outcome>::open_with(hello, &address, tls.as_ref()).await?.call(call).await
        };
        tasks.spawn(async move {
            let status = match timeout(attempt_timeout, ask).await {
                Ok(Ok(Ok(outcome))) => {
                    let contents = outcome.ok().and_then(|response| take(id, response));
                    contents.ok_or_else(|| io::Error::other("another node has its address"))
                }
                Ok(Ok(Err(refusal))) => Err(io::Error::other(refusal)),
                Ok(Err(error)) => Err(error),
                Err(_) => Err(io::Error::other(NO_ANSWER)),
            };
            (id, status)
        });
    }
    tasks.join_all().await.into_iter().collect()
}

/// Returns the addresses of the current members.
fn addresses(view: &StatusResponse) -> BTreeMap<NodeId, String> {
    let current = view.members.iter().filter(|(_, member)| member.role != Role::Removed);
    current.map(|(id, member)| (*id, member.address.clone())).collect()
}

const SNAPSHOT_ATTEMPTS: u32 = 3;
