//! The part of `kv status` that concerns shards. Each member reports its own replicas.

use crate::output::escape;
use bytesize::ByteSize;
use proofmark_core::NodeId;
use proofmark_impl::kv::{ReplicaStatus, ShardStatus, ShardsResponse};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The answers of the members.
pub(super) struct Shards {
    count: usize,
    /// The answer whose placement is shown.
    view: ShardsResponse,
    answers: BTreeMap<NodeId, ShardsResponse>,
    /// For each shard, a revision that was committed at the start.
    committed: Vec<u64>,
}

impl Shards {
    /// Combines the answers. `leader` has the latest placement, and `earlier` is the result of the previous round.
    pub(super) fn new(
        count: u16,
        answers: BTreeMap<NodeId, ShardsResponse>,
        leader: NodeId,
        earlier: Option<Self>,
    ) -> Self {
        let view = answers.values().max_by_key(|answer| (!answer.shards.is_empty(), answer.id == leader));
        let mut shards =
            Self { count: count.into(), view: view.cloned().unwrap_or_default(), answers, committed: Vec::new() };
        let revision = |shard| shards.leader(shard).map_or(0, |(_, replica)| replica.revision);
        shards.committed =
            earlier.map_or_else(|| (0..shards.count).map(revision).collect(), |earlier| earlier.committed);
        shards
    }

    /// Returns the heads of the columns that [`Self::member`] fills.
    pub(super) fn head(&self) -> String {
        format!("REPLICAS  LEADERS        SIZE  {:1$}", "DOMAIN", self.domain_width())
    }

    /// Returns the columns of a member that has answered, and adds them to its JSON.
    pub(super) fn member(&self, id: NodeId, json: &mut Value) -> String {
        let sizes: Vec<_> = (0..self.count).filter_map(|shard| Some(self.replica(id, shard)?.db_size)).collect();
        let (replicas, size) = (sizes.len(), sizes.iter().sum::<u64>());
        let leaders = (0..self.count).filter(|&shard| self.leader(shard).is_some_and(|(node, _)| node == id)).count();
        let domain = self.view.domains.get(&id).filter(|domain| !domain.is_empty());
        (json["replicas"], json["leaders"], json["db_size"], json["domain"]) =
            (json!(replicas), json!(leaders), json!(size), json!(domain));
        let (size, domain) = (ByteSize(size).to_string(), escape(domain.map_or(b"-", String::as_bytes)));
        format!("{replicas:8}  {leaders:7}  {size:>10}  {domain:0$}", self.domain_width())
    }

    /// Returns whether a member is removed as soon as its replicas have moved.
    pub(super) fn is_leaving(&self, id: NodeId) -> bool {
        self.view.draining.contains(&id)
    }

    /// Names the shards in which a member lacks committed writes. A replica that is being added does not count.
    pub(super) fn problem(&self, id: NodeId) -> Option<String> {
        let is_behind = |&(shard, status): &(usize, &ShardStatus)| {
            let revision = self.replica(id, shard).map(|replica| replica.revision);
            let is_needed = status.replicas.contains(&id) && (!status.is_moving || revision.is_some_and(|at| at > 1));
            is_needed && revision.is_none_or(|revision| revision < self.committed[shard])
        };
        let behind: Vec<_> = self.placement().filter(is_behind).map(|(shard, _)| shard).collect();
        (!behind.is_empty()).then(|| format!("is behind in {}", list_shards(&behind)))
    }

    /// Names the shards without a leader.
    pub(super) fn verdict(&self) -> Option<String> {
        let leaderless = self.leaderless();
        (!leaderless.is_empty()).then(|| format!("no leader has answered for {}", list_shards(&leaderless)))
    }

    /// Returns the summary, with a line for each shard if `lists` is set, and the JSON.
    pub(super) fn describe(&self, lists: bool) -> (String, Value) {
        let (count, leaderless) = (self.count, self.leaderless().len());
        let moving = self.placement().filter(|(_, status)| status.is_moving).count();
        let (rows, list): (Vec<_>, Vec<_>) = self.placement().map(|(shard, status)| self.row(shard, status)).unzip();
        let mut lines = vec![format!("shards: {count}, with a leader: {}, moving: {moving}", count - leaderless)];
        if lists {
            lines.push("SHARD  LEADER       TERM   REVISION        SIZE  PREPARED  REPLICAS".to_owned());
            lines.extend(rows);
        }
        (lines.join("\n"), json!({ "count": count, "leaderless": leaderless, "moving": moving, "list": list }))
    }

    fn row(&self, shard: usize, ShardStatus { replicas, leaving, is_moving, .. }: &ShardStatus) -> (String, Value) {
        let (mut text, mut json) = ("none".to_owned(), json!({ "leader": null }));
        if let Some((leader, ReplicaStatus { term, revision, db_size, prepared, .. })) = self.leader(shard) {
            let size = ByteSize(*db_size).to_string();
            text = format!("{:<6}  {term:9} {revision:10}  {size:>10}  {prepared:8}", leader.0);
            json = json!({ "leader": leader, "term": term, "revision": revision, "db_size": db_size, "prepared": prepared });
        }
        (json["shard"], json["replicas"], json["leaving"], json["moving"]) =
            (json!(shard), json!(replicas), json!(leaving), json!(is_moving));
        let state = match &leaving[..] {
            _ if !is_moving => String::new(),
            [] => "  moving".to_owned(),
            nodes => format!("  moving from {}", join(nodes)),
        };
        (format!("{shard:<5}  {text:50}  {}{state}", join(replicas)), json)
    }

    fn placement(&self) -> impl Iterator<Item = (usize, &ShardStatus)> {
        self.view.shards.iter().enumerate().take(self.count)
    }

    fn replica(&self, id: NodeId, shard: usize) -> Option<&ReplicaStatus> {
        self.answers.get(&id)?.shards.get(shard)?.replica.as_ref()
    }

    /// Returns the replica that leads, unless another one is in a later term.
    fn leader(&self, shard: usize) -> Option<(NodeId, &ReplicaStatus)> {
        let replicas = self.answers.keys().filter_map(|&id| Some((id, self.replica(id, shard)?)));
        replicas.max_by_key(|(_, replica)| (replica.term, replica.is_leader)).filter(|(_, replica)| replica.is_leader)
    }

    fn leaderless(&self) -> Vec<usize> {
        (0..self.count).filter(|&shard| self.leader(shard).is_none()).collect()
    }

    fn domain_width(&self) -> usize {
        self.view.domains.values().map(String::len).fold("DOMAIN".len(), usize::max)
    }
}

/// Returns "shard 3", "shards 3,5", or a number if they are many.
fn list_shards(shards: &[usize]) -> String {
    match shards.len() {
        1 => format!("shard {}", join(shards)),
        2..=8 => format!("shards {}", join(shards)),
        count => format!("{count} shards"),
    }
}

fn join(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}
