//! `kv status`: asks each member for its own view, and names what is wrong with it.

mod shards;

use crate::certificates::{date, warning};
use crate::output::{Format, escape};
use crate::{Exit, Failure, Result, note, usage};
use bytesize::ByteSize;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, Role, ShardsResponse, StatusResponse};
use serde_json::{Value, json};
use shards::Shards;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant, SystemTime};

/// The answers of all members.
struct Survey {
    /// The latest view, which is the leader's if that has answered.
    view: StatusResponse,
    answers: BTreeMap<NodeId, io::Result<StatusResponse>>,
    /// An index that was committed at the start.
    committed: u64,
    /// The members that run on an outdated copy of their directory, with the evidence.
    outdated: BTreeMap<NodeId, String>,
    /// The shards, if the store has any. The other fields then describe its control group.
    shards: Option<Shards>,
}

/// Runs `kv status` or `kv member list`, and fails unless the cluster is healthy.
pub(crate) async fn run(client: &Client, lists_shards: bool, format: Format) -> Result {
    let survey = Survey::take(client).await?;
    if lists_shards && survey.shards.is_none() {
        return Err(usage("this store has no shards; remove --shards"));
    }
    let cluster = client.cluster_id().unwrap_or_default().to_string();
    let protocol = client.protocol().unwrap_or_default();
    let width = survey.view.members.values().map(|member| member.address.len()).max().unwrap_or(0);
    let data = survey.shards.as_ref().map_or("REVISION        SIZE".to_owned(), Shards::head);
    let head = format!("{:5}  {:width$}  ROLE           TERM   {data}  VERSION", "NODE", "ADDRESS");
    let expiries = client.certificate_expiries(survey.reachable()).await;
    let row = |&id| survey.row(id, width, expiries.get(&id).copied());
    let (rows, members): (Vec<_>, Vec<_>) = survey.answers.keys().map(row).unzip();
    let mut lines = [vec![format!("cluster {cluster} ({protocol})"), head], rows].concat();
    let mut json =
        json!({ "cluster": cluster, "protocol": protocol, "leader": survey.view.log.leader, "members": members });
    if let Some((summary, shards)) = survey.shards.as_ref().map(|shards| shards.describe(lists_shards)) {
        lines.push(summary);
        json["shards"] = shards;
    }
    // A closed pipe must not hide the failure.
    let printed = format.print(&lines.join("\n"), &json);
    for (id, warning) in expiries.iter().filter_map(|(id, expiry)| Some((id, warning(*expiry)?))) {
        note(&format!("warning: node {id}: {warning}"));
    }
    survey.verdict().map_or(printed, |verdict| Err(Failure(Exit::No, verdict)))
}

impl Survey {
    /// Asks the members until the leader and all others that answer are healthy, for about two seconds.
    async fn take(client: &Client) -> Result<Self> {
        // This node may be behind, or removed.
        let mut view = client.status().await?;
        let (start, mut committed, mut outdated) = (Instant::now(), None, BTreeMap::new());
        let mut shards = None;
        loop {
            // A member that hangs delays a round so long that the other answers are out of date at its end.
            let is_last = start.elapsed() >= PATIENCE;
            let (answers, replicas) = tokio::join!(client.member_statuses(&view), ask_for_shards(client, &view));
            let rank = |status: &&StatusResponse| (leads(status), status.log.term, status.log.commit_index);
            let latest = answers.values().flatten().max_by_key(rank).unwrap_or(&view).clone();
            outdated.extend(find_outdated(client, &latest, &answers).await);
            let is_complete = latest.members == view.members;
            let committed = *committed.get_or_insert(latest.log.commit_index);
            shards = client.shards().map(|count| Shards::new(count, replicas, latest.id, shards));
            let mut survey = Self { view: latest, answers, committed, outdated, shards };
            let is_healthy = survey.answers.values().flatten().all(|status| survey.problem_of(status).is_none());
            // Followers may still name a leader that has just failed.
            let has_leaders = leads(&survey.view) && survey.shards.as_ref().and_then(Shards::verdict).is_none();
            if is_complete && is_healthy && has_leaders || is_last {
                survey.view.members = view.members;
                return Ok(survey);
            }
            (view, outdated, shards) = (survey.view, survey.outdated, survey.shards);
            tokio::time::sleep(Duration::from_millis(50)).await;
            if view.members.is_empty() {
                view = client.status().await?;
            }
        }
    }

    /// Returns the addresses of the members that have answered.
    fn reachable(&self) -> BTreeMap<NodeId, String> {
        let answered = self.answers.iter().filter(|(_, answer)| answer.is_ok());
        answered.map(|(id, _)| (*id, self.view.members[id].address.clone())).collect()
    }

    /// Returns a member's line and its JSON.
    fn row(&self, id: NodeId, width: usize, expiry: Option<SystemTime>) -> (String, Value) {
        let (address, role, problem) = (&self.view.members[&id].address, self.role(id), self.problem(id));
        let (mut text, mut json) = (String::new(), json!({}));
        if let Ok(StatusResponse { version, revision, db_size, log, .. }) = &self.answers[&id] {
            json = json!({ "term": log.term, "version": version });
            let data = if let Some(shards) = &self.shards {
                format!("  {}", shards.member(id, &mut json))
            } else {
                (json["revision"], json["db_size"]) = (json!(revision), json!(db_size));
                format!("{revision:10}  {:>10}", ByteSize(*db_size).to_string())
            };
            text = format!("{:9} {data}  {}  ", log.term, escape(version.as_bytes()));
        }
        let line = format!("{id:<5}  {address:width$}  {role:8}  {text}{}", problem.as_deref().unwrap_or_default());
        (json["id"], json["address"], json["role"], json["error"]) =
            (json!(id), json!(address), json!(role), json!(problem));
        json["outdated"] = json!(self.outdated.contains_key(&id));
        if let Some(expiry) = expiry {
            json["certificate_expiry"] = json!(date(expiry));
        }
        (line.trim_end().to_owned(), json)
    }

    fn role(&self, id: NodeId) -> &'static str {
        match self.view.members[&id].role {
            _ if self.shards.as_ref().is_some_and(|shards| shards.is_leaving(id)) => "leaving",
            _ if self.answers[&id].as_ref().is_ok_and(leads) => "leader",
            Role::Voter if self.view.log.voters.contains(&id) => "voter",
            Role::Voter => "joining",
            _ => "learner",
        }
    }

    fn problem(&self, id: NodeId) -> Option<String> {
        let error = match &self.answers[&id] {
            Ok(status) => return self.problem_of(status),
            Err(error) => error,
        };
        let cause = match error.kind() {
            // The node has answered, and its reason says so.
            ErrorKind::PermissionDenied | ErrorKind::InvalidData | ErrorKind::Other => error.to_string(),
            _ => format!("cannot be reached: {error}"),
        };
        let is_followed = self.view.id != id && self.view.log.leader == Some(id);
        Some(if is_followed { format!("{cause}; node {} follows it as the leader", self.view.id) } else { cause })
    }

    fn problem_of(&self, status: &StatusResponse) -> Option<String> {
        if let Some(evidence) = self.outdated.get(&status.id) {
            return Some(format!("runs on an outdated copy of its directory: {evidence}"));
        }
        if status.is_disk_full {
            return Some("its disk is full".to_owned());
        }
        if status.log.leader.is_none() {
            return Some("has no leader".to_owned());
        }
        // Only the leader knows what is on a member's disk. Without its answer, the member's own word counts.
        let synced = self.view.log.match_index.get(&status.id).copied().unwrap_or(u64::MAX);
        let index = synced.min(status.log.commit_index);
        let behind = (index < self.committed).then(|| format!("is behind, at entry {index} of {}", self.committed));
        behind.or_else(|| self.shards.as_ref()?.problem(status.id))
    }

    /// Returns the message for a cluster that is not healthy.
    fn verdict(&self) -> Option<String> {
        let StatusResponse { id, log, .. } = &self.view;
        if self.answers.is_empty() {
            return Some(format!("node {id} has not learnt the members from a leader yet; ask another node"));
        }
        let leaderless = self.shards.as_ref().and_then(Shards::verdict);
        if self.answers.keys().all(|&id| self.problem(id).is_none()) {
            return leaderless;
        }
        let mut verdict = vec!["not all members are healthy".to_owned()];
        verdict.extend(leaderless);
        let up = log.voters.iter().filter(|id| self.answers.get(id).is_some_and(io::Result::is_ok)).count();
        let (all, quorum) = (log.voters.len(), log.voters.len() / 2 + 1);
        if log.leader.is_none() && all > 0 && up < quorum {
            verdict.push(format!("an election needs {quorum} of the {all} voters, but only {up} answered"));
        }
        verdict.extend(self.outdated.keys().map(|id| {
            format!("stop node {id} now, since its vote can undo writes; run `kv member remove {id}`, and add a new ID")
        }));
        Some(verdict.join("\n  "))
    }
}

/// Returns the answers of the members of a store with shards, as far as they give one.
async fn ask_for_shards(client: &Client, view: &StatusResponse) -> BTreeMap<NodeId, ShardsResponse> {
    if client.shards().is_none() {
        return BTreeMap::new();
    }
    client.member_shards(view).await.into_iter().filter_map(|(id, answer)| Some((id, answer.ok()?))).collect()
}

fn leads(status: &StatusResponse) -> bool {
    status.log.leader == Some(status.id)
}

/// Returns the members that have lost something that they had acknowledged to the leader.
///
/// A member may have answered before the leader did, and then have received more entries. So each suspect is asked
/// again, and only that answer counts.
async fn find_outdated(
    client: &Client,
    leader: &StatusResponse,
    answers: &BTreeMap<NodeId, io::Result<StatusResponse>>,
) -> Vec<(NodeId, String)> {
    let mut suspects = leader.clone();
    suspects.members.retain(|id, _| matches!(answers.get(id), Some(Ok(status)) if loss(leader, status).is_some()));
    let later = client.member_statuses(&suspects).await;
    later.values().flatten().filter_map(|status| Some((status.id, loss(leader, status)?))).collect()
}

/// Describes what a member has lost, given a status that it sent after the leader sent its own.
///
/// A member syncs the leader's term and the entries before it acknowledges them. Its term never falls, and its log
/// shrinks only in a later term. That holds for Raft, and for the ballots and accepted slots of Multi-Paxos.
fn loss(leader: &StatusResponse, member: &StatusResponse) -> Option<String> {
    let acknowledged = *leader.log.match_index.get(&member.id).filter(|&&index| index > 0)?;
    let (term, last) = (member.log.term, member.log.last_index);
    if term < leader.log.term {
        return Some(format!("it had reached term {}, but is in term {term}", leader.log.term));
    }
    (term == leader.log.term && last < acknowledged)
        .then(|| format!("it had acknowledged entry {acknowledged}, but its log ends at {last}"))
}

const PATIENCE: Duration = Duration::from_secs(2);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_earlier_term_or_a_shorter_log_in_the_same_term_is_a_loss() {
        let status = |id, term, last_index| {
            let mut status = StatusResponse { id: NodeId(id), ..StatusResponse::default() };
            (status.log.term, status.log.last_index) = (term, last_index);
            status
        };
        let mut leader = status(1, 5, 20);
        leader.log.match_index = [(NodeId(2), 10), (NodeId(3), 0)].into();
        let is_lost = |id, term, last_index| loss(&leader, &status(id, term, last_index)).is_some();
        assert!(is_lost(2, 5, 9) && is_lost(2, 4, 10));
        // A slow member, one that a later leader has truncated, and two that have acknowledged nothing.
        assert!(!is_lost(2, 5, 10) && !is_lost(2, 6, 9) && !is_lost(3, 4, 0) && !is_lost(4, 4, 0));
    }
}
