//! Flow control of appends: etcd raft's progress (`tracker/progress.go`, `raft.go`).
//!
//! A follower is *probed* until the leader knows where its log matches; then *replicated* to: `nextIndex` advances with
//! what is sent, as long as the window has room; or it is sent a *snapshot*, and nothing until that is answered or
//! reported. The window counts entries, those between `matchIndex` and `nextIndex`; etcd's counts messages.
//!
//! Left out: the size of messages in bytes, and that a snapshot goes only to who was heard from (`RecentActive`). A
//! heartbeat and its answer are one step, and carry nothing; the answer may come after the server has crashed. The
//! transport's reports (`ReportUnreachable`, `ReportSnapshot`) may come at any time, and may be wrong.

use super::{Action, Bug, Log, Message, Progress, ProgressState, Raft, Servers, State};

impl Raft {
    /// Returns the number of further entries that can be in flight. A probe has one.
    #[inline]
    pub(super) fn room(&self, progress: Progress, j: usize) -> u8 {
        match progress.state(j) {
            _ if self.window == 0 || self.bug == Some(Bug::SendsBeyondWindow) => u8::MAX,
            ProgressState::Replicate => self.window.saturating_sub(progress.in_flight(j)),
            _ => 1,
        }
    }

    /// `SentEntries`: sent entries are assumed to arrive, and are in flight; a probe with an entry is the only one.
    #[inline]
    pub(super) fn sent_entries(&self, progress: Progress, j: usize, count: u8) -> Progress {
        match progress.state(j) {
            _ if self.window == 0 => progress,
            ProgressState::Replicate => {
                let sent = progress.with_next(j, progress.next(j) + count);
                sent.pausing(j, self.room(sent, j) == 0)
            }
            _ if count > 0 => progress.pausing(j, true),
            _ => progress,
        }
    }

    /// A follower's log matches up to the answer's index. Whichever index it is, a follower that the leader's log
    /// reaches needs its snapshot no more.
    #[inline]
    pub(super) fn acknowledged(&self, log: Log, before: Progress, updated: Progress, answer: Message) -> Progress {
        let j = answer.from();
        let is_news = answer.index() > before.matched(j);
        let is_reached = match self.bug {
            Some(Bug::AwaitsPendingSnapshot) => updated.matched(j) + 1 == before.next(j),
            _ => updated.matched(j) >= log.snapshot_index(),
        };
        match before.state(j) {
            _ if self.window == 0 => updated,
            ProgressState::Probe if answer.index() >= before.matched(j) => {
                updated.becoming(j, ProgressState::Replicate)
            }
            ProgressState::Snapshot if is_news && is_reached => updated.becoming(j, ProgressState::Replicate),
            ProgressState::Replicate if is_news => updated.pausing(j, false),
            _ => updated,
        }
    }

    /// Returns the progress after a loss: all entries in flight are sent again, from the match index.
    #[inline]
    pub(super) fn rejected(&self, progress: Progress, j: usize) -> Progress {
        if self.bug == Some(Bug::RejectionIgnored) { progress } else { progress.becoming(j, ProgressState::Probe) }
    }

    /// It is likely that an append was lost.
    pub(super) fn report_unreachable(s: &mut State, i: usize, j: usize) {
        s.progress[i] = s.progress[i].becoming(j, ProgressState::Probe);
    }

    /// If the snapshot was sent, the next index follows it; otherwise it stays. In both cases the leader waits for a
    /// response.
    pub(super) fn report_snapshot(s: &mut State, i: usize, j: usize, finished: bool) {
        let progress = s.progress[i];
        let probing =
            if finished { progress.becoming_probe_of_snapshot(j) } else { progress.becoming(j, ProgressState::Probe) };
        s.progress[i] = probing.pausing(j, true);
    }

    /// Lists the reports that a leader may get about the servers that it sends to.
    pub(super) fn reports_to(s: &State, i: usize, others: Servers, actions: &mut Vec<Action>) {
        let progress = s.progress[i];
        for j in others.iter() {
            if progress.waits_for_heartbeat(j) {
                actions.push(Action::HeartbeatResponse(i, j));
            }
            match progress.state(j) {
                ProgressState::Probe => {}
                ProgressState::Replicate => actions.push(Action::ReportUnreachable(i, j)),
                ProgressState::Snapshot => {
                    actions.extend([false, true].map(|finished| Action::ReportSnapshot(i, j, finished)));
                }
            }
        }
    }
}
