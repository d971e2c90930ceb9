//! Writes events as etcd's raft library does, for runs that a correct library never produces.

use serde_json::{Value, json};

/// The fields of a server that each event has.
#[derive(Clone, Default)]
pub(super) struct Server {
    pub(super) term: u64,
    pub(super) vote: usize,
    pub(super) commit: u64,
    pub(super) log: u64,
    leads: bool,
    stands: bool,
    voters: [Vec<String>; 2],
    last_term: u64,
}

/// Writes the events of servers 1 to 5.
#[derive(Clone, Default)]
pub(super) struct Writer {
    pub(super) servers: [Server; 6],
    pub(super) events: Vec<Value>,
    /// Whether the leader's disk has stored nothing, so that it does not receive its own responses.
    pub(super) has_slow_disk: bool,
}

impl Writer {
    pub(super) fn event(&mut self, name: &str, server: usize, more: &Value) {
        let Server { term, vote, commit, log, leads, stands, voters, .. } = &self.servers[server];
        let role = if *leads {
            "StateLeader"
        } else if *stands {
            "StateCandidate"
        } else {
            "StateFollower"
        };
        let mut event = json!({
            "name": name, "nid": server.to_string(), "role": role, "log": log, "conf": voters,
            "state": { "term": term, "vote": vote.to_string(), "commit": commit },
        });
        for (field, value) in more.as_object().into_iter().flatten() {
            event[field] = value.clone();
        }
        self.events.push(json!({ "level": "debug", "msg": "trace", "tag": "trace", "event": event }));
    }

    pub(super) fn start(&mut self, server: usize, members: usize) {
        self.event("InitState", server, &json!({}));
        self.event("ApplyConfChange", server, &json!({ "prop": { "cc": {} } }));
        self.event("BecomeFollower", server, &json!({}));
        if members == 0 {
            return;
        }
        (self.servers[server].term, self.servers[server].last_term) = (1, 1);
        self.event("BecomeFollower", server, &json!({}));
        (self.servers[server].log, self.servers[server].commit) = (members as u64, members as u64);
        for last in 1..=members {
            self.apply(server, &[1, 2, 3][..last]);
        }
    }

    /// A server acts by these voters from now on.
    pub(super) fn apply(&mut self, server: usize, voters: &[usize]) {
        self.apply_joint(server, voters, &[]);
    }

    pub(super) fn apply_joint(&mut self, server: usize, voters: &[usize], outgoing: &[usize]) {
        let voters = [voters, outgoing].map(|ids| ids.iter().map(ToString::to_string).collect::<Vec<_>>());
        self.event("ApplyConfChange", server, &json!({ "prop": { "cc": { "newconf": voters[0] } } }));
        self.servers[server].voters = voters;
    }

    /// A leader appends an entry that adds voters.
    pub(super) fn propose_voters(&mut self, leader: usize, added: &[usize]) {
        let changes: Vec<_> =
            added.iter().map(|id| json!({ "nid": id.to_string(), "action": "AddNewServer" })).collect();
        self.event("ChangeConf", leader, &json!({ "prop": { "cc": { "changes": changes } } }));
        self.append(leader);
    }

    /// A server crashes, and starts again with this much of its log.
    pub(super) fn restart(&mut self, server: usize, log: u64) {
        let before = std::mem::replace(&mut self.servers[server], Server { log, ..Server::default() });
        self.event("InitState", server, &json!({}));
        self.event("ApplyConfChange", server, &json!({ "prop": { "cc": { "newconf": before.voters[0] } } }));
        self.servers[server] = Server { log, commit: before.commit.min(log), leads: false, stands: false, ..before };
        self.event("BecomeFollower", server, &json!({}));
    }

    fn message(&mut self, name: &str, at: usize, message: &Value) {
        let mut whole = json!({
            "entries": 0, "logTerm": 0, "index": 0, "commit": 0, "vote": "0", "reject": false, "rejectHint": 0,
            "term": self.servers[at].term,
        });
        for (field, value) in message.as_object().into_iter().flatten() {
            whole[field] = value.clone();
        }
        self.event(name, at, &json!({ "msg": whole }));
    }

    pub(super) fn elect(&mut self, leader: usize, voters: &[usize]) {
        let from = leader.to_string();
        self.servers[leader].term += 1;
        (self.servers[leader].vote, self.servers[leader].stands) = (leader, true);
        let Server { term, log, last_term, .. } = self.servers[leader];
        self.event("BecomeCandidate", leader, &json!({}));
        let own = json!({ "type": "MsgVoteResp", "from": from, "to": from });
        self.message("SendRequestVoteResponse", leader, &own);
        let request = |to: usize| {
            let to = to.to_string();
            json!({ "type": "MsgVote", "from": from, "to": to, "term": term, "index": log, "logTerm": last_term })
        };
        for &voter in voters {
            self.message("SendRequestVoteRequest", leader, &request(voter));
        }
        if !self.has_slow_disk {
            self.message("ReceiveRequestVoteResponse", leader, &own);
        }
        for &voter in voters {
            let vote = json!({ "type": "MsgVoteResp", "from": voter.to_string(), "to": from, "term": term });
            self.message("ReceiveRequestVoteRequest", voter, &request(voter));
            self.servers[voter] = Server { term, vote: 0, leads: false, stands: false, ..self.servers[voter].clone() };
            self.event("BecomeFollower", voter, &json!({}));
            self.message("SendRequestVoteResponse", voter, &vote);
            self.servers[voter].vote = leader;
            self.event("Ready", voter, &json!({}));
            self.message("ReceiveRequestVoteResponse", leader, &vote);
            if voter == voters[usize::from(self.has_slow_disk)] {
                (self.servers[leader].leads, self.servers[leader].stands) = (true, false);
                self.event("BecomeLeader", leader, &json!({}));
                self.event("Replicate", leader, &json!({}));
                self.append(leader);
            }
        }
    }

    pub(super) fn append(&mut self, leader: usize) {
        self.servers[leader].log += 1;
        self.servers[leader].last_term = self.servers[leader].term;
        let own = self.stored(leader, leader, self.servers[leader].log);
        self.message("SendAppendEntriesResponse", leader, &own);
        if !self.has_slow_disk {
            self.acknowledge(leader, &own, false);
        }
    }

    fn stored(&self, by: usize, leader: usize, index: u64) -> Value {
        let (from, to) = (by.to_string(), leader.to_string());
        json!({ "type": "MsgAppResp", "from": from, "to": to, "index": index, "term": self.servers[leader].term })
    }

    /// Replicates the entries behind `previous`, of this term. If they are a majority's then, the leader commits them.
    pub(super) fn replicate(&mut self, leader: usize, to: usize, previous: (u64, u64), commits: bool) {
        let answer = self.deliver(leader, to, previous);
        self.acknowledge(leader, &answer, commits);
    }

    /// A follower takes the entries behind `previous`. Returns its answer, which the leader has not received yet.
    pub(super) fn deliver(&mut self, leader: usize, to: usize, previous: (u64, u64)) -> Value {
        let (term, log, commit) = (self.servers[leader].term, self.servers[leader].log, self.servers[leader].commit);
        let entries = json!({
            "type": "MsgApp", "from": leader.to_string(), "to": to.to_string(), "term": term, "commit": commit,
            "index": previous.0, "logTerm": previous.1, "entries": log - previous.0,
        });
        self.message("SendAppendEntriesRequest", leader, &entries);
        self.message("ReceiveAppendEntriesRequest", to, &entries);
        if self.servers[to].term < term {
            self.servers[to].term = term;
            self.event("BecomeFollower", to, &json!({}));
        }
        (self.servers[to].log, self.servers[to].commit) = (log, commit.max(self.servers[to].commit));
        self.servers[to].last_term = term;
        let answer = self.stored(to, leader, log);
        self.message("SendAppendEntriesResponse", to, &answer);
        answer
    }

    pub(super) fn acknowledge(&mut self, leader: usize, answer: &Value, commits: bool) {
        self.message("ReceiveAppendEntriesResponse", leader, answer);
        if commits {
            self.servers[leader].commit = self.servers[leader].log;
        }
        self.event("Commit", leader, &json!({}));
    }
}
