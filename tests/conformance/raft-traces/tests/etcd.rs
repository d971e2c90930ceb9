//! A trace as etcd's raft library writes it: three servers elect a leader, commit entries and add a fourth server.

use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_conform::outside::{Source, Traces};
use proofmark_mapping_raft_traces::RaftTraces;
use serde_json::{Value, json};

/// The fields of a server that each event has.
#[derive(Clone, Default)]
struct Server {
    term: u64,
    vote: usize,
    commit: u64,
    log: u64,
    leads: bool,
    stands: bool,
    voters: Vec<String>,
}

/// Writes the events of servers 1 to 4.
#[derive(Default)]
struct Writer {
    servers: [Server; 5],
    events: Vec<Value>,
}

impl Writer {
    fn event(&mut self, name: &str, server: usize, more: &Value) {
        let Server { term, vote, commit, log, leads, stands, voters } = &self.servers[server];
        let role = if *leads {
            "StateLeader"
        } else if *stands {
            "StateCandidate"
        } else {
            "StateFollower"
        };
        let mut event = json!({
            "name": name, "nid": server.to_string(), "role": role, "log": log, "conf": [voters, []],
            "state": { "term": term, "vote": vote.to_string(), "commit": commit },
        });
        for (field, value) in more.as_object().into_iter().flatten() {
            event[field] = value.clone();
        }
        self.events.push(json!({ "level": "debug", "msg": "trace", "tag": "trace", "event": event }));
    }

    fn start(&mut self, server: usize, members: usize) {
        self.event("InitState", server, &json!({}));
        self.event("ApplyConfChange", server, &json!({ "prop": { "cc": {} } }));
        self.event("BecomeFollower", server, &json!({}));
        if members == 0 {
            return;
        }
        self.servers[server].term = 1;
        self.event("BecomeFollower", server, &json!({}));
        (self.servers[server].log, self.servers[server].commit) = (members as u64, members as u64);
        for last in 1..=members {
            self.apply(server, &[1, 2, 3][..last]);
        }
    }

    /// A server acts by these voters from now on.
    fn apply(&mut self, server: usize, voters: &[usize]) {
        let voters: Vec<_> = voters.iter().map(ToString::to_string).collect();
        self.event("ApplyConfChange", server, &json!({ "prop": { "cc": { "newconf": voters } } }));
        self.servers[server].voters = voters;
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

    fn elect(&mut self, leader: usize, voters: &[usize]) {
        let from = leader.to_string();
        self.servers[leader].term += 1;
        (self.servers[leader].vote, self.servers[leader].stands) = (leader, true);
        let (term, log) = (self.servers[leader].term, self.servers[leader].log);
        self.event("BecomeCandidate", leader, &json!({}));
        let own = json!({ "type": "MsgVoteResp", "from": from, "to": from });
        self.message("SendRequestVoteResponse", leader, &own);
        let request = |to: usize| json!({ "type": "MsgVote", "from": from, "to": to.to_string(), "term": term, "index": log, "logTerm": 1 });
        for &voter in voters {
            self.message("SendRequestVoteRequest", leader, &request(voter));
        }
        self.message("ReceiveRequestVoteResponse", leader, &own);
        for &voter in voters {
            let vote = json!({ "type": "MsgVoteResp", "from": voter.to_string(), "to": from, "term": term });
            self.message("ReceiveRequestVoteRequest", voter, &request(voter));
            (self.servers[voter].term, self.servers[voter].vote) = (term, 0);
            self.event("BecomeFollower", voter, &json!({}));
            self.message("SendRequestVoteResponse", voter, &vote);
            self.servers[voter].vote = leader;
            self.event("Ready", voter, &json!({}));
            self.message("ReceiveRequestVoteResponse", leader, &vote);
            if !self.servers[leader].leads {
                (self.servers[leader].leads, self.servers[leader].stands) = (true, false);
                self.event("BecomeLeader", leader, &json!({}));
                self.event("Replicate", leader, &json!({}));
                self.append(leader);
            }
        }
    }

    fn append(&mut self, leader: usize) {
        self.servers[leader].log += 1;
        let own = self.stored(leader, leader, self.servers[leader].log);
        self.message("SendAppendEntriesResponse", leader, &own);
        self.message("ReceiveAppendEntriesResponse", leader, &own);
        self.event("Commit", leader, &json!({}));
    }

    fn stored(&self, by: usize, leader: usize, index: u64) -> Value {
        let (from, to) = (by.to_string(), leader.to_string());
        json!({ "type": "MsgAppResp", "from": from, "to": to, "index": index, "term": self.servers[leader].term })
    }

    /// Replicates the entries behind `previous`, of this term. If they are a majority's then, the leader commits them.
    fn replicate(&mut self, leader: usize, to: usize, previous: (u64, u64), commits: bool) {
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
        (self.servers[to].log, self.servers[to].commit) = (log, commit);
        let answer = self.stored(to, leader, log);
        self.message("SendAppendEntriesResponse", to, &answer);
        self.message("ReceiveAppendEntriesResponse", leader, &answer);
        if commits {
            self.servers[leader].commit = log;
        }
        self.event("Commit", leader, &json!({}));
    }
}

fn run() -> Writer {
    let mut trace = Writer::default();
    (1..=3).for_each(|server| trace.start(server, 3));
    trace.elect(2, &[1, 3]);
    trace.replicate(2, 1, (3, 1), true);
    trace.replicate(2, 3, (3, 1), false);
    let added = json!({ "prop": { "cc": { "changes": [{ "nid": "4", "action": "AddNewServer" }] } } });
    trace.event("ChangeConf", 2, &added);
    trace.append(2);
    trace.replicate(2, 3, (4, 2), true);
    trace.apply(2, &[1, 2, 3, 4]);
    trace.start(4, 0);
    trace.replicate(2, 4, (0, 0), false);
    for voters in 1..=4 {
        trace.apply(4, &[1, 2, 3, 4][..voters]);
    }
    trace
}

fn judge(files: &[&[Value]]) -> Conformance {
    let text = |events: &&[Value]| events.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
    let texts: Vec<_> = files.iter().map(text).collect();
    let sources: Vec<_> = texts.iter().map(|text| Source { name: "trace", text }).collect();
    assert!(RaftTraces.recognises(&texts[0]));
    RaftTraces.judge(&sources).expect("the lines are events").found
}

#[test]
fn a_run_of_the_library_keeps_the_rules() {
    let found = judge(&[&run().events]);
    assert_eq!(found.verdict, ConformVerdict::Ok, "{:?}", found.divergence);
    assert_eq!((found.witnessed["BecomeLeader"], found.witnessed["ChangeConfiguration"]), (1, 1));
}

/// The files of the servers are read in the wrong order.
#[test]
fn each_server_may_have_a_file_of_its_own() {
    let events = run().events;
    let of = |server: &str| -> Vec<_> {
        events.iter().filter(|event| event["event"]["nid"].as_str() == Some(server)).cloned().collect()
    };
    let found = judge(&[&of("4"), &of("3"), &of("1"), &of("2")]);
    assert_eq!((found.verdict, found.steps), (ConformVerdict::Ok, events.len() as u64), "{:?}", found.divergence);
}

/// A term, vote or commit index that is one off is noticed in its event, whichever that is.
#[test]
fn an_altered_value_is_noticed_at_once() {
    let events = run().events;
    for (at, alteration) in (0..events.len()).flat_map(|at| (0..5).map(move |alteration| (at, alteration))) {
        let mut altered = events.clone();
        let state = &mut altered[at]["event"]["state"];
        let number = |field: &str| state[field].as_u64().unwrap();
        match alteration {
            0 => state["term"] = (number("term") + 1).into(),
            1 if number("term") > 0 => state["term"] = (number("term") - 1).into(),
            2 => state["commit"] = (number("commit") + 1).into(),
            3 if number("commit") > 0 => state["commit"] = (number("commit") - 1).into(),
            4 => state["vote"] = if state["vote"] == "3" { "1" } else { "3" }.into(),
            _ => continue,
        }
        let found = judge(&[&altered]);
        let place = found.divergence.map(|divergence| divergence.at);
        let expected = format!("trace:{}", at + 1);
        assert_eq!((found.verdict, place), (ConformVerdict::Diverged, Some(expected)), "{alteration}: {}", altered[at]);
    }
}

#[test]
fn a_trace_without_the_start_of_a_server_is_undecided() {
    let found = judge(&[&run().events[3..]]);
    assert_eq!(found.verdict, ConformVerdict::Incomplete, "{:?}", found.divergence);
}

#[test]
fn a_message_that_nobody_sent_is_noticed() {
    let mut events = run().events;
    let at = events.iter().position(|event| event["event"]["name"] == "ReceiveRequestVoteRequest").unwrap();
    events[at]["event"]["msg"]["index"] = 9.into();
    let divergence = judge(&[&events]).divergence.unwrap();
    assert_eq!((divergence.evidence, divergence.at), ("message-sent".to_owned(), format!("trace:{}", at + 1)));
}
