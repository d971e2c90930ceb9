//! Sessions of clients, so that a command that is asked for several times takes effect once (Ongaro's thesis, section
//! 6.3).
//!
//! A client that gets no answer does not know whether its command has taken effect. It asks again, with the same
//! number. The state machine then returns the answer that it gave before.

use super::{StateMachine, VersionList, size};
use proofmark_protocols::internal::Undecodable;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A state machine with sessions. They are part of the state, so every node answers a repeated command alike.
///
/// Each session keeps its last answer. If these exceed 64 MiB together, the least recently used sessions end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Sessions<S: StateMachine> {
    machine: S,
    /// The open sessions.
    open: BTreeMap<u64, Session<S::Output>>,
    /// The identifiers of the open sessions, by their last use.
    ///
    /// Invariant: it has one entry for each open session, under its `used`, which is at most `applied`.
    by_use: BTreeMap<u64, u64>,
    /// The number of commands that were applied. It gives sessions their identifiers, and tells how long one is unused.
    applied: u64,
    /// The size of the answers that the sessions keep.
    ///
    /// Invariant: it is the sum of their `bytes`.
    bytes: u64,
}

/// The session of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Session<O> {
    /// The number of its last command, with the answer, which clones share.
    last: Option<(u64, Arc<O>)>,
    /// The number of commands that all clients had applied when it was last used.
    used: u64,
    /// The size of the answer.
    bytes: u64,
}

/// A command of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum SessionCommand<C> {
    /// Open a session. An answer that is lost leaves a session that nobody uses.
    Open {
        /// The greatest number of sessions. If there are more, those that are unused for the longest time end. The
        /// service should choose it, not its clients.
        most: u32,
    },
    /// Apply a command, unless that was done before.
    Apply {
        /// The session.
        session: u64,
        /// The number of the command. Each command has a greater one than those before it in the session. A client has
        /// the answer to a command, or gives it up, before it asks for the next.
        number: u64,
        /// The command.
        command: C,
    },
    /// End a session.
    Close {
        /// The session.
        session: u64,
    },
    /// Apply a command without a session, because a repetition does no harm.
    Idempotent(C),
}

/// The answer to a command of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum SessionOutput<O> {
    /// The session is open.
    Opened {
        /// Its identifier. No other session has had it.
        session: u64,
    },
    /// The command has taken effect, now or before.
    Done(O),
    /// The session has ended, so it is not known whether the command has taken effect before. It does not take effect
    /// now.
    NoSession,
    /// The client has asked for a later command since. This one does not take effect now.
    Outdated,
    /// The session is closed.
    Closed,
}

impl<S: StateMachine> Sessions<S> {
    /// Returns a state machine with no open session.
    pub fn new(machine: S) -> Self {
        Self { machine, open: BTreeMap::new(), by_use: BTreeMap::new(), applied: 0, bytes: 0 }
    }

    /// Returns the state machine without its sessions.
    pub fn machine(&self) -> &S {
        &self.machine
    }

    /// Returns the state machine, for work that changes no result, or to plant a bug.
    #[cfg(feature = "kv")]
    pub(crate) fn machine_mut(&mut self) -> &mut S {
        &mut self.machine
    }

    fn execute(&mut self, command: &SessionCommand<S::Command>) -> SessionOutput<S::Output> {
        match command {
            SessionCommand::Open { most } => SessionOutput::Opened { session: self.open_session(*most) },
            SessionCommand::Close { session } => {
                self.close(*session);
                SessionOutput::Closed
            }
            SessionCommand::Idempotent(command) => SessionOutput::Done(self.machine.apply(command)),
            SessionCommand::Apply { session: id, number, command } => {
                let Some(session) = self.open.get_mut(id) else { return SessionOutput::NoSession };
                self.by_use.remove(&session.used);
                self.by_use.insert(self.applied, *id);
                session.used = self.applied;
                match &session.last {
                    Some((last, output)) if last == number => SessionOutput::Done(S::Output::clone(output)),
                    Some((last, _)) if last > number => SessionOutput::Outdated,
                    _ => {
                        let output = self.machine.apply(command);
                        session.last = Some((*number, Arc::new(output.clone())));
                        let bytes = size(&output);
                        self.bytes = self.bytes - std::mem::replace(&mut session.bytes, bytes) + bytes;
                        self.evict(usize::MAX);
                        SessionOutput::Done(output)
                    }
                }
            }
        }
    }

    /// Checks the session that was used last.
    fn check_invariants(&self) {
        assert!(self.by_use.len() == self.open.len(), "the order of use does not have each session once");
        let Some((&used, id)) = self.by_use.last_key_value() else {
            return assert!(self.bytes == 0, "closed sessions take space");
        };
        let session = self.open.get(id).expect("a closed session is in the order of use");
        assert!(session.used == used && used <= self.applied, "a session is misplaced in the order of use");
        assert!(session.bytes <= self.bytes, "an answer is not counted");
    }

    fn open_session(&mut self, most: u32) -> u64 {
        let session = self.applied;
        self.open.insert(session, Session { last: None, used: self.applied, bytes: 0 });
        self.by_use.insert(self.applied, session);
        self.evict(most.max(1) as usize);
        session
    }

    /// Ends the least recently used sessions until at most `most` are left, and their answers fit.
    fn evict(&mut self, most: usize) {
        while (self.open.len() > most || self.bytes > MOST_BYTES)
            && let Some((_, &unused)) = self.by_use.first_key_value()
        {
            self.close(unused);
        }
    }

    fn close(&mut self, session: u64) {
        if let Some(closed) = self.open.remove(&session) {
            self.by_use.remove(&closed.used);
            self.bytes -= closed.bytes;
        }
    }
}

impl<S: StateMachine + Default> Default for Sessions<S> {
    fn default() -> Self {
        Self::new(S::default())
    }
}

impl<S: StateMachine> StateMachine for Sessions<S> {
    type Command = SessionCommand<S::Command>;
    type Output = SessionOutput<S::Output>;

    const CLONES_CHEAPLY: bool = S::CLONES_CHEAPLY;
    const LATEST_VERSION: u32 = S::LATEST_VERSION;

    fn apply(&mut self, command: &Self::Command) -> Self::Output {
        self.applied += 1;
        let output = self.execute(command);
        if cfg!(debug_assertions) {
            self.check_invariants();
        }
        output
    }

    /// A command that changes nothing can be repeated without harm, and needs no session.
    fn query(&self, command: &Self::Command) -> Option<Self::Output> {
        self.machine.query(command.inner()?).map(SessionOutput::Done)
    }

    fn is_query(&self, command: &Self::Command) -> bool {
        command.inner().is_some_and(|command| self.machine.is_query(command))
    }

    fn list_versions(list: &mut impl VersionList) {
        list.add_sessions();
        S::list_versions(list);
    }

    fn version_of_state(&self) -> u32 {
        self.machine.version_of_state()
    }

    fn version_of_command(command: &Self::Command) -> u32 {
        command.inner().map_or(1, S::version_of_command)
    }

    fn encode_state(&self, buffer: Vec<u8>) -> Vec<u8> {
        let Self { machine, open, by_use, applied, bytes } = self;
        let sessions = (open, by_use, applied, bytes);
        postcard::serialize_with_flavor(&sessions, machine.encode_state(buffer)).expect("outputs can be serialised")
    }

    fn decode_state(version: u32, state: &[u8]) -> Result<(Self, &[u8]), Undecodable> {
        let (machine, rest) = S::decode_state(version, state)?;
        let ((open, by_use, applied, bytes), rest) = postcard::take_from_bytes(rest)?;
        Ok((Self { machine, open, by_use, applied, bytes }, rest))
    }
}

impl<C> SessionCommand<C> {
    fn inner(&self) -> Option<&C> {
        match self {
            Self::Apply { command, .. } | Self::Idempotent(command) => Some(command),
            Self::Open { .. } | Self::Close { .. } => None,
        }
    }
}

/// The limit for the answers of all sessions.
const MOST_BYTES: u64 = 64 << 20;

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;

    /// Counts, and answers how often it has.
    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    struct Counter(u64);

    impl StateMachine for Counter {
        type Command = ();
        type Output = u64;

        fn apply(&mut self, (): &()) -> u64 {
            self.0 += 1;
            self.0
        }
    }

    fn open(counter: &mut Sessions<Counter>, most: u32) -> u64 {
        let SessionOutput::Opened { session } = counter.apply(&SessionCommand::Open { most }) else { panic!() };
        session
    }

    fn count(counter: &mut Sessions<Counter>, session: u64, number: u64) -> SessionOutput<u64> {
        counter.apply(&SessionCommand::Apply { session, number, command: () })
    }

    #[test]
    fn a_repeated_command_has_the_answer_of_the_first() {
        let mut counter = Sessions::default();
        let [one, other] = [open(&mut counter, 2), open(&mut counter, 2)];
        assert_ne!(one, other);
        assert_eq!(count(&mut counter, one, 1), SessionOutput::Done(1));
        assert_eq!(count(&mut counter, other, 1), SessionOutput::Done(2));
        assert_eq!(count(&mut counter, one, 1), SessionOutput::Done(1));
        assert_eq!(count(&mut counter, one, 5), SessionOutput::Done(3));
        assert_eq!(count(&mut counter, one, 1), SessionOutput::Outdated);
        assert_eq!(counter.machine(), &Counter(3));
    }

    #[test]
    fn a_session_ends_when_it_is_closed_or_unused_for_the_longest_time() {
        let mut counter = Sessions::default();
        let [one, other] = [open(&mut counter, 2), open(&mut counter, 2)];
        assert_eq!(count(&mut counter, one, 1), SessionOutput::Done(1));
        let third = open(&mut counter, 2);
        assert_eq!(count(&mut counter, other, 1), SessionOutput::NoSession);
        assert_eq!(count(&mut counter, third, 1), SessionOutput::Done(2));
        assert_eq!(counter.apply(&SessionCommand::Close { session: third }), SessionOutput::Closed);
        assert_eq!(count(&mut counter, third, 1), SessionOutput::NoSession);
        assert_eq!(count(&mut counter, one, 1), SessionOutput::Done(1));
    }

    #[test]
    fn large_answers_end_the_least_recently_used_session() {
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        struct Large(Bytes);

        impl StateMachine for Large {
            type Command = ();
            type Output = Bytes;

            fn apply(&mut self, (): &()) -> Bytes {
                self.0.clone()
            }
        }

        let mut sessions = Sessions::new(Large(vec![0; 30 << 20].into()));
        for _ in 0..3 {
            sessions.apply(&SessionCommand::Open { most: 3 });
        }
        for (number, session) in (1..).zip([1, 2, 1, 3]) {
            sessions.apply(&SessionCommand::Apply { session, number, command: () });
        }
        assert!(sessions.open.keys().eq(&[1, 3]));
    }
}
