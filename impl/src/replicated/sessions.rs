//! Sessions of clients, so that a command that is asked for several times takes effect once (Ongaro's thesis, section
//! 6.3).
//!
//! A client that gets no answer does not know whether its command has taken effect. It asks again, with the same
//! number. The state machine then returns the answer that it gave before.

use super::StateMachine;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A state machine with sessions. They are part of the state, so every node answers a repeated command alike.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Sessions<S: StateMachine> {
    machine: S,
    /// The open sessions.
    open: BTreeMap<u64, Session<S::Output>>,
    /// The same by their last use.
    by_use: BTreeMap<u64, u64>,
    /// The number of commands that were applied. It gives sessions their identifiers, and tells how long one is unused.
    applied: u64,
}

/// The session of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Session<O> {
    /// The number of its last command, with the answer.
    last: Option<(u64, O)>,
    /// The number of commands that all clients had applied when it was last used.
    used: u64,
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
    /// Returns the state machine without its sessions.
    pub fn machine(&self) -> &S {
        &self.machine
    }

    fn open_session(&mut self, most: u32) -> u64 {
        let session = self.applied;
        self.open.insert(session, Session { last: None, used: self.applied });
        self.by_use.insert(self.applied, session);
        while self.open.len() > most.max(1) as usize
            && let Some((_, unused)) = self.by_use.pop_first()
        {
            self.open.remove(&unused);
        }
        session
    }
}

impl<S: StateMachine> StateMachine for Sessions<S> {
    type Command = SessionCommand<S::Command>;
    type Output = SessionOutput<S::Output>;

    fn apply(&mut self, command: &Self::Command) -> Self::Output {
        self.applied += 1;
        match command {
            SessionCommand::Open { most } => SessionOutput::Opened { session: self.open_session(*most) },
            SessionCommand::Close { session } => {
                if let Some(closed) = self.open.remove(session) {
                    self.by_use.remove(&closed.used);
                }
                SessionOutput::Closed
            }
            SessionCommand::Apply { session: id, number, command } => {
                let Some(session) = self.open.get_mut(id) else { return SessionOutput::NoSession };
                self.by_use.remove(&session.used);
                self.by_use.insert(self.applied, *id);
                session.used = self.applied;
                match &session.last {
                    Some((last, output)) if last == number => SessionOutput::Done(output.clone()),
                    Some((last, _)) if last > number => SessionOutput::Outdated,
                    _ => {
                        let output = self.machine.apply(command);
                        session.last = Some((*number, output.clone()));
                        SessionOutput::Done(output)
                    }
                }
            }
        }
    }

    /// A command that changes nothing can be repeated without harm, and needs no session.
    fn query(&self, command: &Self::Command) -> Option<Self::Output> {
        match command {
            SessionCommand::Apply { command, .. } => self.machine.query(command).map(SessionOutput::Done),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
