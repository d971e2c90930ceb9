//! Extension: pipelining (section 10.2.2), with the flow control of etcd's raft (`tracker/progress.go`, `raft.go`).
//!
//! A leader sends to each follower in one of three modes. It *probes* until it knows where the logs match. Then it
//! *replicates*: `nextIndex` advances as entries are sent, while the window has room. After a *snapshot*, it sends
//! nothing until the follower responds or the transport reports the outcome. The window counts the entries between
//! `matchIndex` and `nextIndex`, whereas etcd's counts messages.
//!
//! The model omits the size of messages, and etcd's rule that only recently active followers get a snapshot. A
//! heartbeat and its response are one step without contents, which may happen after the follower has crashed. The
//! transport's reports (`ReportUnreachable`, `ReportSnapshot`) may come at any time, and may be wrong.

use super::{Bug, Message, Progress, ProgressState, Raft, State};
use proofmark_model_parts::mutate;

impl Raft {
    /// Returns the number of further entries that a follower may be sent. A probe has at most one.
    #[inline]
    pub(super) fn room(&self, progress: Progress, j: usize) -> u8 {
        let mut room = match progress.state(j) {
            _ if self.window == 0 => u8::MAX,
            ProgressState::Replicate => self.window.saturating_sub(progress.in_flight(j)),
            ProgressState::Probe | ProgressState::Snapshot => 1,
        };
        mutate!(self, SendsBeyondWindow => room = u8::MAX);
        room
    }

    /// Returns the progress after entries were sent (etcd's `SentEntries`). The leader pauses once the window is full,
    /// or a probe with an entry is in flight.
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

    /// Starts or resumes replication after a successful response. `before` is the progress before that response.
    #[inline]
    pub(super) fn resume_after_match(&self, s: &mut State, response: Message, before: Progress) {
        if self.window == 0 {
            return;
        }
        let i = response.to();
        let j = response.from();
        let progress = s.progress[i];
        let is_current = response.match_index() >= before.matched(j);
        let has_advanced = response.match_index() > before.matched(j);

        // The wait for a snapshot ends as soon as the leader's log continues the follower's, at whichever index.
        let mut can_append = progress.matched(j) >= s.log[i].snapshot_index();
        mutate!(self, AwaitsPendingSnapshot => can_append = progress.matched(j) + 1 == before.next(j));

        s.progress[i] = match progress.state(j) {
            ProgressState::Probe if is_current => progress.becoming(j, ProgressState::Replicate),
            ProgressState::Snapshot if has_advanced && can_append => progress.becoming(j, ProgressState::Replicate),
            ProgressState::Replicate if has_advanced => progress.pausing(j, false),
            _ => progress,
        };
    }

    /// Probes again from `matchIndex` if a follower rejects pipelined entries, since earlier ones must have been lost.
    /// Old rejections, and those that arrive while a snapshot is pending, change nothing.
    #[inline]
    pub(super) fn probe_after_loss(&self, s: &mut State, response: Message) {
        let i = response.to();
        let j = response.from();
        let progress = s.progress[i];
        if progress.state(j) == ProgressState::Replicate && response.rejected_index() > progress.matched(j) {
            mutate!(self, RejectionIgnored => return);
            s.progress[i] = progress.becoming(j, ProgressState::Probe);
        }
    }

    /// Lets a paused leader send one more request, so that lost messages do not block it for ever.
    pub(super) fn heartbeat_response(s: &mut State, i: usize, j: usize) {
        s.progress[i] = s.progress[i].pausing(j, false);
    }

    /// Probes an unreachable follower again, since an append has probably been lost.
    pub(super) fn report_unreachable(s: &mut State, i: usize, j: usize) {
        s.progress[i] = s.progress[i].becoming(j, ProgressState::Probe);
    }

    /// Probes from the end of a snapshot that was sent, or from `matchIndex` if that failed. In both cases the leader
    /// first waits for a response.
    pub(super) fn report_snapshot(s: &mut State, i: usize, j: usize, finished: bool) {
        let progress = s.progress[i];
        let probing =
            if finished { progress.becoming_probe_of_snapshot(j) } else { progress.becoming(j, ProgressState::Probe) };
        s.progress[i] = probing.pausing(j, true);
    }
}
