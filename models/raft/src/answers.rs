//! Reasons why a server refuses a vote or an append.
//!
//! A response does not carry its reason, since that would enlarge the state. Instead, the reason is derived from the
//! state before the step.

use super::{Kind, Message, Network, Raft, Role, State};

impl Raft {
    /// Reason why the addressee refuses or ignores a request for a vote, an append or a snapshot; `None` if it does
    /// neither.
    pub(super) fn refuses(&self, s: &State, request: Message) -> Option<String> {
        let is_vote = match request.kind() {
            Kind::PreVote | Kind::RequestVote => true,
            Kind::AppendEntries | Kind::InstallSnapshot => false,
            _ => return None,
        };
        // A planted bug may answer otherwise than the rules say, so the answer itself tells whether it is a refusal.
        let mut after = State { network: Network::default(), ..*s };
        self.receive(&mut after, request, false);
        let outcome = match after.network.iter().next() {
            Some(response) if is_vote && response.vote_granted() => return None,
            Some(response) if !is_vote && response.success() => return None,
            Some(_) => "no",
            None => "ignored",
        };

        let reason = if is_vote { self.why_no_vote(s, request) } else { Self::why_no_match(s, request) };
        Some(format!("{outcome}: {reason}"))
    }

    /// Returns the first rule that refuses a vote: that of section 4.2.3, then those of Figure 2 in their order.
    fn why_no_vote(&self, s: &State, request: Message) -> String {
        let i = request.to();
        let candidate = request.from();
        let asked = request.term();
        let term = s.current_term.get(i);
        let is_pre_vote = request.kind() == Kind::PreVote;

        match s.voted_for.get(i) {
            _ if asked > term && self.has_recent_leader(s, i) && (is_pre_vote || !request.is_transfer()) => {
                let leads = s.role.get(i) == Role::Leader;
                format!("server {i} {}", if leads { "is the leader" } else { "still hears from a leader" })
            }
            _ if is_pre_vote && asked <= term => format!("term {asked} has already begun"),
            _ if asked < term => format!("term {asked} is over"),
            Some(other) if asked == term && usize::from(other) != candidate => {
                format!("already voted for server {other} in term {term}")
            }
            _ if !self.is_up_to_date(s, request) => format!("the log of server {candidate} is behind"),
            _ if self.has_promised(s, i) && !request.is_transfer() => {
                format!("server {i} has promised not to vote while a lease lasts")
            }
            _ => {
                debug_assert!(self.bug.is_some(), "no rule refuses {request:?} in {s:?}");
                format!("server {i} is not a voter")
            }
        }
    }

    /// Returns which of steps 1 and 2 refuses an append (Figure 2, *`AppendEntries` RPC*). A snapshot matches any log.
    fn why_no_match(s: &State, message: Message) -> String {
        if message.term() < s.current_term.get(message.to()) {
            format!("term {} is over", message.term())
        } else {
            format!("log does not match at index {}", message.index())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Action, Command, Entry, Log};
    use super::*;
    use proofmark_vocabulary::{Catalogued, Constants, Describe};

    /// Answers of server 1, which is in term 2 and has one entry of that term, to server 0.
    #[test]
    fn a_refusal_says_why() {
        let of = |check_quorum| {
            let set = [("check-quorum", check_quorum)];
            Raft::new(&Constants::choose(&Raft::constants(), &Raft::bounds()[0].constants, set).unwrap(), None).unwrap()
        };
        let (plain, keeps) = (of("false"), of("true"));
        let mut s = State::default();
        s.current_term.set(1, 2);
        s.log[1] = Log::default().with(Entry::new(2, Command::Blank));
        let mut voted = s;
        voted.voted_for.set(1, Some(2));
        let mut hears = s;
        hears.fresh = hears.fresh.with(1);
        let asks = |kind, term, index, log_term| Message::new(kind, 0, 1, term).entry(index, log_term);
        for (m, s, request, told) in [
            (&plain, s, asks(Kind::RequestVote, 2, 1, 2), None),
            (&plain, s, asks(Kind::RequestVote, 1, 1, 2), Some("no: term 1 is over")),
            (&plain, s, asks(Kind::RequestVote, 3, 1, 1), Some("no: the log of server 0 is behind")),
            (&plain, voted, asks(Kind::RequestVote, 3, 1, 2), None),
            (&plain, voted, asks(Kind::RequestVote, 2, 1, 2), Some("no: already voted for server 2 in term 2")),
            (&keeps, hears, asks(Kind::RequestVote, 3, 1, 2), Some("ignored: server 1 still hears from a leader")),
            (&plain, s, asks(Kind::PreVote, 2, 1, 2), Some("no: term 2 has already begun")),
            (&plain, s, asks(Kind::PreVote, 3, 0, 0), Some("no: the log of server 0 is behind")),
            (&plain, s, asks(Kind::AppendEntries, 2, 1, 2), None),
            (&plain, s, asks(Kind::AppendEntries, 1, 1, 2), Some("no: term 1 is over")),
            (&plain, s, asks(Kind::AppendEntries, 2, 3, 2), Some("no: log does not match at index 3")),
        ] {
            assert_eq!(m.note(&s, &Action::Receive(request, false)).as_deref(), told, "{request:?}");
        }
    }
}
