//! Messages of Figure 2, as a trace has them.

use crate::names::Names;
use proofmark_vocabulary::Value;

/// A message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    pub(crate) from: usize,
    pub(crate) to: usize,
    pub(crate) term: u64,
    /// The commit index of the sender, if candidates and voters send it.
    pub(crate) commit: u64,
    pub(crate) kind: Kind,
}

/// The kinds of message. An entry is given by its index and its term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    RequestVote {
        last: (u64, u64),
    },
    RequestVoteResponse {
        granted: bool,
    },
    AppendEntries {
        previous: (u64, u64),
        entries: u64,
        commit: u64,
    },
    AppendEntriesResponse {
        success: bool,
        matched: u64,
    },
    InstallSnapshot {
        last: (u64, u64),
    },
    /// Another message, such as a pre-vote. It changes nothing that the rules are about.
    Other,
}

impl Message {
    /// Reads a message, or says which field is wrong.
    pub(crate) fn read(message: &Value, names: &Names) -> Result<Self, String> {
        let Value::Record(fields) = message else { return Err(format!("the message {message} is not an object")) };
        let field = |name: &str| fields.get(name).ok_or_else(|| format!("the message {message} has no field `{name}`"));
        let node = |name| {
            let node = field(name)?;
            names.number(node).ok_or_else(|| format!("field `{name}` of a message: there is no node {node}"))
        };
        let number = |name| match field(name)? {
            Value::Integer(number) => {
                u64::try_from(*number).map_err(|_| format!("field `{name}` of a message is negative"))
            }
            other => Err(format!("field `{name}` of a message is {other}, and not a number")),
        };
        let term_of = |name| {
            let term = field(name)?;
            names.term_number(term).ok_or_else(|| format!("field `{name}` of a message is {term}, and not a term"))
        };
        let is = |name| match field(name)? {
            Value::Boolean(is) => Ok(*is),
            other => Err(format!("field `{name}` of a message is {other}, and not true or false")),
        };
        let kind = match field("type")? {
            Value::Text(kind) => kind.as_str(),
            other => return Err(format!("field `type` of a message is {other}, and not a text")),
        };
        let kind = match kind {
            "RequestVote" => Kind::RequestVote { last: (number("last_log_index")?, term_of("last_log_term")?) },
            "RequestVoteResponse" => Kind::RequestVoteResponse { granted: is("vote_granted")? },
            "AppendEntries" => Kind::AppendEntries {
                previous: (number("prev_log_index")?, term_of("prev_log_term")?),
                entries: number("entries")?,
                commit: number("leader_commit")?,
            },
            "AppendEntriesResponse" => {
                let success = is("success")?;
                Kind::AppendEntriesResponse { success, matched: if success { number("match_index")? } else { 0 } }
            }
            "InstallSnapshot" => {
                Kind::InstallSnapshot { last: (number("last_included_index")?, term_of("last_included_term")?) }
            }
            _ => Kind::Other,
        };
        let term = if kind == Kind::Other { 0 } else { term_of("term")? };
        let commit = match fields.get("commit_index") {
            Some(Value::Integer(index)) => u64::try_from(*index).unwrap_or(0),
            _ => 0,
        };
        Ok(Self { from: node("from")?, to: node("to")?, term, commit, kind })
    }

    /// Returns whether only a leader sends it.
    pub(crate) fn is_leaders(&self) -> bool {
        matches!(self.kind, Kind::AppendEntries { .. } | Kind::InstallSnapshot { .. })
    }

    /// Returns whether its term is that of its sender.
    pub(crate) fn has_term_of_sender(&self) -> bool {
        self.kind != Kind::Other
    }
}
