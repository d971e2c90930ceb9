//! Checks that recovery from a checkpoint equals recovery from the full log.
//!
//! The check keeps two logs for each node outside the run: all of its records, and a copy that checkpoints and
//! [`Core::compact`] shorten. No node ever reads them, and the check has its own random stream, so it changes no run.

use super::SimRng;
use crate::mismatch::FoundDivergence;
use proofmark_check::state_text::changes;
use proofmark_core::{Core, NodeId};
use proofmark_vocabulary::{Change, Value};
use std::fmt::Debug;

/// The name of the property that checkpoints and [`Core::compact`] lose nothing.
pub const SAME_RECOVERY: &str = "recovery from a checkpoint equals recovery from the full log";

/// Records that can replace all that a node has written so far.
pub struct Checkpoint<C: Core> {
    records: Vec<C::Record>,
    unlogged: Option<Unlogged<C>>,
}

/// The argument of [`Checkpoint::with_unlogged`].
type Unlogged<C> = Box<dyn Fn(&C) -> Vec<<C as Core>::Record>>;

impl<C: Core> Checkpoint<C> {
    /// Returns a checkpoint that has exactly the information of the log.
    pub fn new(records: Vec<C::Record>) -> Self {
        Self { records, unlogged: None }
    }

    /// Declares what the checkpoint saves although the log does not, such as a snapshot at the commit index. Before
    /// each comparison, `missing` gets the node that the full log recovers, and returns records to append to that log.
    ///
    /// # Panics
    /// If the checkpoint has such a closure already.
    #[must_use]
    #[track_caller]
    pub fn with_unlogged(self, missing: impl Fn(&C) -> Vec<C::Record> + 'static) -> Self {
        assert!(self.unlogged.is_none(), "a checkpoint can have only one `with_unlogged`");
        Self { unlogged: Some(Box::new(missing)), ..self }
    }
}

/// Compares what was recovered from the full log with what was recovered from a checkpoint.
///
/// # Errors
/// The first fields that differ, with both values.
pub fn compare_recoveries<T: Debug + PartialEq>(from_log: &T, from_checkpoint: &T) -> Result<(), String> {
    if from_log == from_checkpoint {
        return Ok(());
    }
    let describe = |Change { path, before, after }: Change| {
        let [before, after] = [before, after].map(|value| value.as_ref().map_or("absent".to_owned(), Value::to_string));
        let key = if path.is_empty() { "the state".to_owned() } else { format!("`{path}`") };
        format!("{key} is {} instead of {}", abridge(&after), abridge(&before))
    };
    let changes = changes(&format!("{from_log:#?}"), &format!("{from_checkpoint:#?}")).unwrap_or_default();
    let differences: Vec<_> = changes.into_iter().take(SHOWN_FIELDS).map(describe).collect();
    if differences.is_empty() {
        let [before, after] = [from_log, from_checkpoint].map(|state| abridge(&format!("{state:?}")));
        return Err(format!("the state is {after} instead of {before}"));
    }
    Err(differences.join(", "))
}

fn abridge(text: &str) -> String {
    proofmark_check::text::abridge(text, SHOWN_CHARACTERS)
}

/// The check of one run.
pub(crate) struct RecoveryCheck<'a, C: Core> {
    logs: Vec<Logs<'a, C>>,
    rng: SimRng,
    events: usize,
    divergence: Option<FoundDivergence>,
}

/// The logs of one node.
struct Logs<'a, C: Core> {
    config: &'a C::Config,
    full: Vec<C::Record>,
    /// The last checkpoint with the records after it.
    shortened: Checkpoint<C>,
    /// Whether it begins with a checkpoint.
    has_checkpoint: bool,
    /// Whether it was compacted since.
    is_compacted: bool,
}

impl<'a, C: Core> RecoveryCheck<'a, C> {
    pub(crate) fn new(configs: &'a [C::Config], seed: u64) -> Self {
        let logs = |config| Logs {
            config,
            full: Vec::new(),
            shortened: Checkpoint::new(Vec::new()),
            has_checkpoint: false,
            is_compacted: false,
        };
        Self {
            logs: configs.iter().map(logs).collect(),
            rng: SimRng::of(seed, "checkpoints"),
            events: 0,
            divergence: None,
        }
    }

    /// Returns the number of records that a node has written.
    pub(crate) fn records(&self, node: NodeId) -> usize {
        self.logs[node.index()].full.len()
    }

    /// Takes the records that an event has made durable, and sometimes shortens the node's log.
    pub(crate) fn see(
        &mut self,
        node: NodeId,
        synced: &[C::Record],
        checkpoint: impl FnOnce() -> Option<Checkpoint<C>>,
        event: impl FnOnce() -> String,
    ) {
        self.events += 1;
        if synced.is_empty() || self.divergence.is_some() {
            return;
        }
        let logs = &mut self.logs[node.index()];
        logs.full.extend_from_slice(synced);
        logs.shortened.records.extend_from_slice(synced);
        // A long log is shortened less often, so that the work grows only linearly with the run.
        if self.rng.below((logs.full.len() as u64).max(3 * RATE)) >= RATE {
            return;
        }
        // Later records can both cause and hide a difference, so each checkpoint is compared first without them.
        let compared = logs.compare().and_then(|()| {
            logs.shorten(self.rng.per_mille(700).then(checkpoint).flatten());
            logs.compare()
        });
        self.divergence = compared.err().map(|why| self.diverged(node, event(), &why));
    }

    /// Takes a crash. The node restarts from its full log and forgets what only the checkpoint has saved, so its later
    /// records do not fit that. The checkpoint is dropped, like one that the crash has interrupted.
    pub(crate) fn crash(&mut self, node: NodeId) {
        let logs = &self.logs[node.index()];
        if self.divergence.is_none() && logs.shortened.unlogged.is_some() {
            self.divergence = logs.compare().err().map(|why| self.diverged(node, format!("node {node} crashes"), &why));
            let logs = &mut self.logs[node.index()];
            (logs.shortened, logs.has_checkpoint) = (Checkpoint::new(logs.full.clone()), false);
        }
    }

    /// Compares the logs at the end of the run, and returns the first divergence.
    pub(crate) fn finish(mut self) -> Option<FoundDivergence> {
        self.divergence.take().or_else(|| {
            let (node, why) = (0..).zip(&self.logs).find_map(|(node, logs)| Some((node, logs.compare().err()?)))?;
            Some(self.diverged(NodeId(node), String::new(), &why).of_whole_run())
        })
    }

    fn diverged(&self, node: NodeId, event: String, why: &str) -> FoundDivergence {
        let cause = match self.logs[node.index()] {
            Logs { has_checkpoint: false, .. } => "`Core::compact`",
            Logs { is_compacted: false, .. } => "a checkpoint",
            _ => "a checkpoint and `Core::compact`",
        };
        let explanation = format!("after {cause}, node {node} recovers differently than from its full log: {why}");
        FoundDivergence { events: self.events, ..FoundDivergence::new(SAME_RECOVERY, event, explanation) }
    }
}

impl<C: Core> Logs<'_, C> {
    /// Replaces the shortened log by a checkpoint. Without one, it is compacted.
    fn shorten(&mut self, checkpoint: Option<Checkpoint<C>>) {
        self.is_compacted = checkpoint.is_none();
        if let Some(checkpoint) = checkpoint {
            (self.shortened, self.has_checkpoint) = (checkpoint, true);
        } else {
            C::compact(&mut self.shortened.records);
        }
    }

    fn compare(&self) -> Result<(), String> {
        let Checkpoint { records, unlogged } = &self.shortened;
        if *records == self.full && unlogged.is_none() {
            return Ok(());
        }
        let recover = |records: &[C::Record]| C::recover(self.config, records).0;
        let mut from_log = recover(&self.full);
        if let Some(missing) = unlogged.as_ref().map(|missing| missing(&from_log)).filter(|missing| !missing.is_empty())
        {
            from_log = recover(&[&self.full[..], &missing].concat());
        }
        compare_recoveries(&from_log, &recover(records))
    }
}

/// A write to a log of `n` records shortens it with a probability of `RATE / n`, but at most a third.
const RATE: u64 = 16;
const SHOWN_FIELDS: usize = 3;
const SHOWN_CHARACTERS: usize = 200;

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_core::{Effects, Input, Never, Time};

    /// The sum of the records. Compaction adds them up if `SOUND`, and otherwise keeps only the last.
    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    struct Sum<const SOUND: bool> {
        total: u64,
    }

    impl<const SOUND: bool> Core for Sum<SOUND> {
        type Config = ();
        type Message = Never;
        type Record = u64;
        type Request = Never;
        type Reply = Never;
        type Timer = Never;

        fn recover((): &(), records: &[u64]) -> (Self, Effects<Self>) {
            (Self { total: records.iter().sum() }, Effects::none())
        }

        fn step(&mut self, _: Time, _: Input<Self>) -> Effects<Self> {
            Effects::none()
        }

        fn compact(records: &mut Vec<u64>) {
            *records = vec![if SOUND { records.iter().sum() } else { records[records.len() - 1] }];
        }
    }

    /// Writes 100 ones, and returns the explanation of the divergence. `checkpoint` gets the sum so far.
    fn check<const SOUND: bool>(checkpoint: fn(u64) -> Option<Checkpoint<Sum<SOUND>>>) -> Option<String> {
        let mut check = RecoveryCheck::<Sum<SOUND>>::new(&[()], 0);
        for total in 1..=100 {
            check.see(NodeId(0), &[1], || checkpoint(total), String::new);
        }
        check.finish()?.explanation
    }

    #[test]
    fn compaction_must_lose_nothing() {
        assert_eq!(check::<true>(|_| None), None);
        let why = check::<false>(|_| None).unwrap();
        let start =
            "after `Core::compact`, node 0 recovers differently than from its full log: `total` is 1 instead of";
        assert!(why.starts_with(start), "{why}");
    }

    #[test]
    fn a_checkpoint_must_have_the_log_and_only_what_it_declares() {
        assert_eq!(check::<true>(|total| Some(Checkpoint::new(vec![total]))), None);
        assert!(
            check::<true>(|total| Some(Checkpoint::new(vec![total - 1]))).unwrap().starts_with("after a checkpoint")
        );
        assert!(check::<true>(|total| Some(Checkpoint::new(vec![total, 7]))).is_some());
        assert_eq!(check::<true>(|total| Some(Checkpoint::new(vec![total, 7]).with_unlogged(|_| vec![7]))), None);
    }

    #[test]
    fn long_values_are_abridged() {
        let why = compare_recoveries(&"ä".repeat(1_000), &String::new()).unwrap_err();
        assert!(why.starts_with("the state is ") && why.ends_with("ä…") && why.chars().count() < 300, "{why}");
    }
}
