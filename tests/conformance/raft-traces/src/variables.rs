//! Variables of a server, as a trace has them.

use crate::follower::Follower;
use crate::names::Names;
use proofmark_model_raft_rules::{Configuration, Log, Role, Server};
use proofmark_vocabulary::{BitSet, Value};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The candidate that a server voted for, or none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Vote(pub(crate) Option<usize>);

/// The variables that an event shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Variables {
    pub(crate) role: Option<Role>,
    pub(crate) current_term: Option<u64>,
    pub(crate) voted_for: Option<Vote>,
    /// The candidate or leader whose term it is. The server votes for it, or follows it.
    pub(crate) supports: Option<usize>,
    pub(crate) commit_index: Option<u64>,
    pub(crate) last_log_index: Option<u64>,
    pub(crate) last_log_term: Option<u64>,
    /// The terms of all entries, each with the index of its last one.
    pub(crate) log: Option<Log>,
    /// The voters that the server acts by.
    pub(crate) voters: Option<Configuration>,
    /// The voters of the latest configuration in its log.
    pub(crate) latest_voters: Option<Configuration>,
    pub(crate) last_applied: Option<u64>,
    /// A digest of the state machine.
    pub(crate) digest: Option<Value>,
    /// The number of a write to the disk.
    pub(crate) write: Option<u64>,
}

/// The names that the `state` of an event can have.
pub(crate) const KNOWN: [&str; 13] = [
    "role",
    "current_term",
    "voted_for",
    "supports",
    "commit_index",
    "last_log_index",
    "last_log_term",
    "log",
    "voters",
    "latest_voters",
    "last_applied",
    "digest",
    "write",
];

/// Returns the names of all variables of a server.
pub(crate) fn known() -> impl Iterator<Item = &'static str> {
    KNOWN.into_iter().filter(|name| !["write", "supports"].contains(name))
}

impl Variables {
    /// Reads the variables of an event, or says which is wrong.
    pub(crate) fn read(state: &BTreeMap<String, Value>, names: &Names) -> Result<Self, String> {
        let mut read = Self::default();
        for (name, value) in state {
            let wrong = |expected: &str| format!("variable `{name}` is {value}, and not {expected}");
            let number = || match value {
                Value::Integer(number) => u64::try_from(*number).ok(),
                _ => None,
            };
            let index = || number().map(Some).ok_or_else(|| wrong("a number"));
            let term = || names.term_number(value).map(Some).ok_or_else(|| wrong("a term"));
            let node = |value: &Value| names.number(value);
            let set = |value: &Value| match value {
                Value::List(names) => names.iter().map(node).collect::<Option<BitSet>>(),
                _ => None,
            };
            let voters = || match value {
                Value::List(sets) if matches!(sets.first(), Some(Value::List(_))) => match sets.as_slice() {
                    [voters, outgoing] => Some(Configuration { voters: set(voters)?, outgoing: set(outgoing)? }),
                    _ => None,
                },
                _ => set(value).map(Configuration::of),
            };
            match name.as_str() {
                "role" => {
                    let role = match value {
                        Value::Text(role) => role.to_ascii_lowercase(),
                        _ => return Err(wrong("a text")),
                    };
                    read.role = Some(match role.as_str() {
                        "leader" => Role::Leader,
                        "candidate" => Role::Candidate,
                        // These have not changed anything yet, or never do.
                        "follower" | "pre-candidate" | "precandidate" | "learner" => Role::Follower,
                        _ => return Err(wrong("`follower`, `pre-candidate`, `candidate`, `leader` or `learner`")),
                    });
                }
                "voted_for" => {
                    let nobody = *value == Value::from("none");
                    let vote = if nobody { None } else { Some(node(value).ok_or_else(|| wrong("a node or `none`"))?) };
                    read.voted_for = Some(Vote(vote));
                }
                "supports" => read.supports = Some(node(value).ok_or_else(|| wrong("a node"))?),
                "current_term" => read.current_term = term()?,
                "commit_index" => read.commit_index = index()?,
                "last_log_index" => read.last_log_index = index()?,
                "last_log_term" => read.last_log_term = term()?,
                "last_applied" => read.last_applied = index()?,
                "write" => read.write = index()?,
                "log" => read.log = Some(log(value, names).ok_or_else(|| wrong("a list such as [[1,5],[3,9]]"))?),
                "voters" => read.voters = Some(voters().ok_or_else(|| wrong("one or two lists of nodes"))?),
                "latest_voters" => {
                    read.latest_voters = Some(voters().ok_or_else(|| wrong("one or two lists of nodes"))?);
                }
                "digest" => read.digest = Some(value.clone()),
                _ => return Err(format!("no variable is named `{name}`; available: {}", KNOWN.join(", "))),
            }
        }
        if let Some(log) = &read.log {
            read.last_log_index = read.last_log_index.or(Some(log.last_index()));
            read.last_log_term = read.last_log_term.or(Some(log.last_term()));
        }
        Ok(read)
    }

    /// Returns whether the log of a server ends as shown.
    pub(crate) fn fits_log(&self, server: &Server) -> bool {
        let fits = |shown: Option<u64>, last: u64| shown.is_none_or(|shown| shown == last);
        fits(self.last_log_index, server.log.last_index()) && fits(self.last_log_term, server.log.last_term())
    }

    /// Returns whether a server has found this on its disk.
    pub(crate) fn fits_disk(&self, server: &Server) -> bool {
        self.current_term.is_none_or(|term| term == server.current_term)
            && self.voted_for.is_none_or(|Vote(vote)| vote == server.voted_for)
            && self.fits_log(server)
    }

    /// Compares the variables with those of the model.
    pub(crate) fn compare(&self, follower: &mut Follower, i: usize) {
        let server = Arc::clone(&follower.state().servers[i]);
        let in_force = follower.in_force(i);
        if let Some(role) = self.role {
            follower.compare("role", &role.name(), &server.role.name());
        }
        if let Some(Vote(vote)) = self.voted_for {
            follower.compare_as("voted_for", vote, server.voted_for, Names::vote);
        }
        if let Some(voters) = self.voters {
            follower.compare_as("voters", voters, in_force, Names::voters);
        }
        if let Some(latest) = self.latest_voters
            && follower.model().at_once
            && server.log.last_index() > 0
        {
            follower.compare_as("latest_voters", latest, in_force, Names::voters);
        }
        let term = |names: &Names, term| names.term(term).to_string();
        let number = |_: &Names, number: u64| number.to_string();
        // The first that differs names the evidence.
        if let Some(shown) = self.current_term {
            follower.compare_as("current_term", shown, server.current_term, term);
        }
        if let Some(shown) = self.commit_index {
            follower.compare_as("commit_index", shown, server.commit_index, number);
        }
        if let Some(shown) = self.last_log_index {
            follower.compare_as("last_log_index", shown, server.log.last_index(), number);
        }
        if let Some(shown) = self.last_log_term {
            follower.compare_as("last_log_term", shown, server.log.last_term(), term);
        }
    }
}

/// Reads the terms of a log, in order, each with the index of its last entry.
fn log(value: &Value, names: &Names) -> Option<Log> {
    let Value::List(terms) = value else { return None };
    let pair = |pair: &Value| match pair {
        Value::List(pair) => match pair.as_slice() {
            [term, Value::Integer(last)] => Some((names.term_number(term)?, u64::try_from(*last).ok()?)),
            _ => None,
        },
        _ => None,
    };
    let terms: Vec<_> = terms.iter().map(pair).collect::<Option<_>>()?;
    let ascends = terms.is_sorted_by(|one, next| one.0 < next.0 && one.1 < next.1);
    ascends.then(|| Log::of_terms(terms))
}
