//! The members, the status of this node, and its health.

use super::body::{Body, json_response, text_response};
use super::decode::Empty;
use super::encode::{Header, Json};
use super::error::{Error, NO_LEADER, Result, wrong_response};
use super::{Caller, Gateway};
use hyper::StatusCode;
use hyper::body::Bytes;
use proofmark_impl::kv::{Request, Response, Role, StatusResponse};
use std::time::Duration;
use tokio::time::timeout;

impl Caller {
    /// Lists the members as this node knows them. As in etcd, that needs no quorum.
    pub(super) async fn members(&self, Empty {}: Empty) -> Result<Bytes> {
        let status = self.view().await?;
        if status.members.is_empty() {
            return Err(NO_LEADER.because("the node has not learnt the members from a leader yet"));
        }
        let Response::ClientUrls(mut urls) = self.call(Request::ClientUrls { serializable: true }).await? else {
            return Err(wrong_response());
        };
        // The cluster may not have stored this node's URL yet.
        urls.insert(status.id, self.gateway.url.clone());
        let header = Header { revision: 0, ..self.gateway.latest_header().await };
        let members = status.members.iter().filter(|(_, member)| member.role != Role::Removed);
        let answer = Json::message(|json| {
            json.header(header).objects("members", members, |json, (id, member)| {
                json.unsigned("ID", id.0.into()).text("name", &format!("node-{id}"));
                json.texts("peerURLs", [format!("{}://{}", self.gateway.scheme, member.address)]);
                json.texts("clientURLs", urls.get(id)).flag("isLearner", !status.log.voters.contains(id));
            });
        });
        Ok(answer.into())
    }

    pub(super) async fn status(&self, Empty {}: Empty) -> Result<Bytes> {
        let StatusResponse { id, revision, db_size, is_disk_full, log, .. } = self.view().await?;
        let header = Header { raft_term: log.term, ..self.gateway.header(revision.max(self.gateway.reported())).await };
        let no_leader = log.leader.is_none().then(|| "etcdserver: no leader".to_owned());
        let no_space = is_disk_full.then(|| format!("memberID:{id} alarm:NOSPACE "));
        let answer = Json::message(|json| {
            json.header(header).text("version", VERSION).unsigned("dbSize", db_size);
            json.unsigned("leader", log.leader.map_or(0, |leader| leader.0.into()));
            json.unsigned("raftIndex", log.commit_index).unsigned("raftTerm", log.term);
            json.unsigned("raftAppliedIndex", log.commit_index).texts("errors", no_leader.iter().chain(&no_space));
            json.unsigned("dbSizeInUse", db_size).flag("isLearner", log.learners.contains(&id));
        });
        Ok(answer.into())
    }

    async fn view(&self) -> Result<StatusResponse> {
        match self.call(Request::Status).await? {
            Response::Status(status) => Ok(*status),
            _ => Err(wrong_response()),
        }
    }
}

impl Gateway {
    /// Reports whether the node has space on its disk, and completes a linearizable read within a second.
    pub(super) async fn health(&self, query: &str) -> Result<hyper::Response<Body>> {
        let (mut needs_space, mut needs_quorum) = (true, true);
        for parameter in query.split('&') {
            match parameter {
                "exclude=NOSPACE" => needs_space = false,
                "serializable=true" => needs_quorum = false,
                // The store never raises that alarm: a node with damaged data stops.
                "" | "serializable=false" | "exclude=CORRUPT" => {}
                _ => return Err(Error::invalid("the parameters of /health are exclude=NOSPACE and serializable=true")),
            }
        }
        let check = async {
            let has_space = self.status().await.is_some_and(|status| !(needs_space && status.is_disk_full));
            has_space && (!needs_quorum || self.client.revision().await.is_ok())
        };
        Ok(match timeout(Duration::from_secs(1), check).await {
            Ok(true) => text_response(StatusCode::OK, r#"{"health":"true"}"#),
            _ => text_response(StatusCode::SERVICE_UNAVAILABLE, "{\"health\":\"false\"}\n"),
        })
    }
}

pub(super) fn version() -> hyper::Response<Body> {
    let answer = Json::message(|json| _ = json.text("etcdserver", VERSION).text("etcdcluster", "3.4.0"));
    json_response(StatusCode::OK, answer.into())
}

/// The version of etcd whose behaviour the gateway has. Clients choose their paths by it.
const VERSION: &str = "3.4.23";
