//! The properties of locks, checked against the times at which their clients believe that they hold them.

use crate::violation;
use proofmark_impl::locks::client::{Client, Mode, Status};
use proofmark_sim::now;
use std::cell::Cell;
use std::rc::{Rc, Weak};
use std::time::Duration;

/// The grants of a run.
#[derive(Default)]
pub(crate) struct Holders {
    current: Vec<Weak<Holder>>,
    /// The grant with the greatest sequencer, for each lock and mode.
    latest: Vec<Grant>,
}

/// A lock that a call has returned.
#[derive(Clone, Debug)]
pub(crate) struct Grant {
    pub(crate) lock: String,
    pub(crate) mode: Mode,
    pub(crate) sequencer: u64,
    pub(crate) lock_delay: Duration,
    pub(crate) time: Duration,
}

/// A grant that its client has not begun to release.
pub(crate) struct Holder {
    grant: Grant,
    session: Client,
    /// The latest time at which the session was reported as held.
    last_held: Cell<Duration>,
}

impl Holders {
    /// Checks and records a grant. Its client counts as a holder until it drops the result.
    pub(crate) fn add(&mut self, grant: Grant, session: Client) -> Rc<Holder> {
        if session.status() != Status::Held {
            violation(HELD_AT_RETURN, format_args!("The status of {grant:?} is {:?}.", session.status()));
        } else if let Some(earlier) = self.conflicts(&grant).find(|earlier| earlier.sequencer >= grant.sequencer) {
            violation(SEQUENCERS_RISE, format_args!("{grant:?} has followed {earlier:?}."));
        }
        match self.latest.iter_mut().find(|other| other.lock == grant.lock && other.mode == grant.mode) {
            Some(other) if other.sequencer >= grant.sequencer => {}
            Some(other) => other.clone_from(&grant),
            None => self.latest.push(grant.clone()),
        }
        let holder = Rc::new(Holder { grant, session, last_held: Cell::new(now()) });
        self.current.push(Rc::downgrade(&holder));
        holder
    }

    /// Checks that no holder has been replaced too early. It must be called after each millisecond.
    pub(crate) fn check(&mut self) {
        self.current.retain(|holder| holder.strong_count() > 0);
        for holder in self.current.iter().filter_map(Weak::upgrade) {
            let Holder { grant, session, last_held } = &*holder;
            let is_held = session.status() == Status::Held;
            if is_held {
                last_held.set(now());
            }
            for next in self.conflicts(grant).filter(|next| next.sequencer > grant.sequencer) {
                if is_held {
                    violation(EXCLUSION, format_args!("{grant:?} is still reported as held after {next:?}."));
                } else if next.time < last_held.get() + grant.lock_delay {
                    violation(
                        LOCK_DELAY,
                        format_args!("{next:?} has replaced {grant:?}, held at {:?}.", last_held.get()),
                    );
                }
            }
        }
    }

    fn conflicts(&self, grant: &Grant) -> impl Iterator<Item = &Grant> {
        self.latest
            .iter()
            .filter(|other| other.lock == grant.lock && [other.mode, grant.mode].contains(&Mode::Exclusive))
    }
}

pub(crate) const HELD_AT_RETURN: &str = "held when `lock()` returns";
pub(crate) const EXCLUSION: &str = "conflicting holders never overlap";
const SEQUENCERS_RISE: &str = "sequencers rise";
const LOCK_DELAY: &str = "nobody gets a lock during its lock-delay";
