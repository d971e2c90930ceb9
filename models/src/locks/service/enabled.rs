//! Candidate actions: deliveries of messages in flight, and clients' requests.

use super::{Action, Call, LockService, Master, Phase, Resource, Session, State, Watch, Wire};
use proofmark_model_problems::mutual_exclusion::Mode;

impl LockService {
    /// Lists the candidate actions of a client's session.
    pub(super) fn session_actions(&self, s: &State, c: usize, actions: &mut Vec<Action>) {
        let phase = s.phase.get(c);
        let session = s.cell.session.get(c);
        let call = s.call.get(c);

        if call == Call::None && s.lease.get(c) < self.lease_at_client() {
            actions.push(Action::KeepAlive(c));
        }
        let sent = matches!(call, Call::Sent(_));
        if sent && session == Session::New || self.opening && self.duplicates && phase != Phase::Fresh {
            actions.push(Action::OpenSession(c));
        }
        if sent && session != Session::New {
            actions.push(Action::Answer(c, Master::Newest));
            if s.stalled.get(c).is_some() {
                actions.push(Action::Answer(c, Master::Stalled));
            }
        }
        if phase.is_alive() && matches!(call, Call::Answered(_)) {
            actions.push(Action::Renew(c));
        }

        if self.lease > 0 && phase.is_alive() && session != Session::New {
            actions.push(Action::LearnEnd(c));
        }
        if phase.is_alive() && phase != Phase::Fresh && !self.is_lease_valid(s, c) {
            actions.push(Action::GiveUp(c));
        }

        if session == Session::Live {
            if self.checkpoints && self.is_checkpoint_due(s, c) {
                actions.push(Action::Checkpoint(c));
            }
            actions.push(Action::Expire(c, Master::Newest));
            if s.stalled.get(c).is_some() && !s.revokes.contains(c) {
                actions.push(Action::Expire(c, Master::Stalled));
            }
        }
    }

    /// Lists the candidate actions that acquire or release the lock for a client.
    pub(super) fn lock_actions(&self, s: &State, c: usize, actions: &mut Vec<Action>) {
        let phase = s.phase.get(c);
        let attempt = s.attempt.get(c);
        let wire = s.wire.get(c);

        match phase {
            Phase::Idle if self.is_lease_valid(s, c) && (self.attempts == 0 || attempt < self.attempts) => {
                actions.push(Action::Request(c, Mode::Exclusive));
                if self.shared {
                    actions.push(Action::Request(c, Mode::Shared));
                }
            }
            Phase::Waiting => {
                actions.push(Action::Cancel(c));
                if self.watch {
                    Self::watch_actions(s, c, actions);
                } else {
                    actions.push(Action::LearnGrant(c));
                }
            }
            Phase::Holding => actions.push(Action::Release(c)),
            Phase::Releasing => actions.push(Action::LearnRelease(c)),
            _ => {}
        }

        if wire == Wire::None && matches!(phase, Phase::Waiting | Phase::Releasing) {
            actions.push(Action::Resend(c));
        }
        if wire != Wire::None {
            actions.push(Action::Receive(c));
        }

        // Network faults.
        if self.duplicates {
            let ended = match phase {
                Phase::Idle | Phase::Releasing => attempt,
                _ => attempt.saturating_sub(1),
            };
            actions.extend((1..=attempt).map(|attempt| Action::AcquireAgain(c, attempt)));
            actions.extend((1..=ended).map(|attempt| Action::ReleaseAgain(c, attempt)));
        }
        if s.lost < self.losses {
            if wire != Wire::None {
                actions.push(Action::LoseRequest(c));
            }
            if s.grant.get(c).is_some() {
                actions.push(Action::LoseGrant(c));
            }
        }
    }

    /// Lists the candidate actions of a waiter with a watch. It reads the queue once its node has been created. The
    /// node may have been deleted since, if the session has ended.
    pub(super) fn watch_actions(s: &State, c: usize, actions: &mut Vec<Action>) {
        let gone = s.cell.session.get(c) == Session::Ended && s.wire.get(c) == Wire::None;
        let created = s.cell.handled.get(c) == s.attempt.get(c) && (s.cell.has_node(c) || gone);
        match s.watch.get(c) {
            Watch::Looking if created => actions.push(Action::Look(c)),
            Watch::Set => actions.push(Action::Sleep(c)),
            _ => {}
        }
        if s.fired.contains(c) {
            actions.push(Action::Notify(c));
        }
    }

    /// Lists the candidate actions between a client and the resource.
    pub(super) fn resource_actions(&self, s: &State, c: usize, actions: &mut Vec<Action>) {
        match s.operation.get(c) {
            None if s.phase.get(c) == Phase::Holding => actions.push(Action::Operate(c)),
            None => {}
            Some(sequencer) => {
                actions.push(Action::Accept(c));
                if self.resource == Resource::Sequencers && Some(sequencer) < s.seen {
                    actions.push(Action::Reject(c));
                }
            }
        }
    }

    /// Returns whether the log has room for the action's command, if it commits one.
    pub(super) fn has_room(&self, s: &State, action: Action) -> bool {
        let commits = matches!(
            action,
            Action::OpenSession(_)
                | Action::Receive(_)
                | Action::AcquireAgain(..)
                | Action::ReleaseAgain(..)
                | Action::Expire(..)
                | Action::EndDelay
        );
        !commits || self.commands == 0 || s.log.len() < self.commands
    }
}
