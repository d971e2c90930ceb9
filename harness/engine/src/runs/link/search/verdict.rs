//! The verdict of a search that has ended, and its reason in words.

use super::{Cut, STEPS_FOR_TRANSITION, Search, Stop};
use crate::runs::link::outcome::Outcome;
use crate::runs::link::shrink;
use crate::runs::link::tally::gaps;
use proofmark_base::Verdict;
use proofmark_check::internal::debug_line;
use proofmark_check::text::{abridge, bytes, count, duration, plural};

impl Search<'_> {
    /// Returns the verdict with its reason, or with the shrunk failure.
    pub(super) fn verdict(&mut self, ended: Result<(), Stop>) -> Outcome {
        let is_sample = self.options.sample.is_some();
        match ended {
            Err(Stop::Failed(record)) => {
                return Outcome::of(shrink::explain(self.context, *record, &self.starts, self.watch));
            }
            Err(Stop::Interrupted) => return Outcome::new(Verdict::Incomplete, "it was interrupted"),
            Err(Stop::Memory(limit)) => {
                let limit = bytes(limit);
                return Outcome::new(
                    Verdict::Incomplete,
                    format!(
                        "the process grew beyond {limit} during the runs\nIf the code leaks nothing, raise `max_memory`."
                    ),
                );
            }
            Err(Stop::Timeout) if is_sample => {
                let ended = self.try_decoys().and_then(|()| self.judge_late_threads());
                return self.verdict(ended);
            }
            Err(Stop::Timeout) => {
                let limit = duration(self.options.timeout.unwrap_or_default().as_secs_f64());
                return Outcome::new(
                    Verdict::Incomplete,
                    format!("the runs reached their `time_limit` of {limit}\n{ADVICE}"),
                );
            }
            Ok(()) => {}
        }

        if let Some(record) = self.undecided.take() {
            return Outcome::of(shrink::explain(self.context, record, &self.starts, self.watch));
        }
        if !is_sample && let Some(cut) = self.tour_cut {
            return Outcome::new(Verdict::Incomplete, self.describe(cut));
        }
        if let Some(reason) = gaps::vacuity(&self.tally, self.is_complete()) {
            return Outcome::new(Verdict::Vacuous, reason);
        }
        if !self.tally.is_selective {
            return Outcome::new(Verdict::Vacuous, ACCEPTS_ALL);
        }
        Outcome::new(Verdict::Ok, "")
    }

    /// Returns the reason why the tour is incomplete, with advice.
    fn describe(&self, cut: Cut) -> String {
        let graph = &self.context.graph;
        let limit = count(self.options.max_transitions);
        match cut {
            Cut::Unfinished => format!("the tour was cut short\n{ADVICE}"),
            Cut::LargeModel if graph.edges.len() as u64 - graph.leaving <= self.options.max_transitions => {
                format!("the model's states do not fit into half of `max_memory`, so it got no tour\n{ADVICE}")
            }
            Cut::LargeModel => {
                format!("the model exceeds `max_transitions` ({limit}), so it got only random walks\n{ADVICE}")
            }
            Cut::LongTour => format!(
                "the model is so deep that its tour needs over {STEPS_FOR_TRANSITION} times as many steps as \
                 `max_transitions` ({limit})\n{ADVICE}"
            ),
            Cut::ManyPositions => format!(
                "the comparisons leave so many model states possible that the tour exceeds `max_transitions` \
                 ({limit})\nCompare more in `agree`. {ADVICE}"
            ),
            Cut::Withheld { state, action } => format!(
                "{} was never requested in a state that the code may have reached\nThat state is {}\n{WITHHELD_ADVICE}",
                debug_line(graph.action(action)),
                abridge(&debug_line(graph.state(state)), 1_000)
            ),
            Cut::Unrepeatable => format!(
                "{} never requested, in states that the code reached once but not again\n\
                 Make its choices deterministic, or ask for a `sample`.",
                plural(self.map.untried as usize, "action was", "actions were")
            ),
        }
    }
}

const ADVICE: &str = "Choose smaller constants, raise the limit, or ask for a `sample`.";
const WITHHELD_ADVICE: &str = "The code may also be in another state of the model, which disables the action or is \
    outside the boundary.\n\
    Compare more in `agree`, use `internal_on_demand` or `try_forbidden` for that other state, or ask for a `sample`.";
const ACCEPTS_ALL: &str = "it checks no result, and accepts every state of the model\n\
    Check a result with `step.returns` in `perform`, or a value with `model.equals` in `agree`. Assertions do not count.";
