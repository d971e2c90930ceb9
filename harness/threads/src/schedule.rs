//! The choices that repeat one interleaving of the scheduler, and their text in pins.

use serde::{Deserialize, Serialize};

/// The points at which an interleaving departs from the default one. By default, a thread runs until it blocks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Schedule {
    pub decisions: Vec<Decision>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Decision {
    /// The main thread is 0. Those of the scenario follow it, and then those of the object.
    pub thread: usize,
    /// Number of the point among those of its thread, so that a change in another thread does not move it.
    pub point: u32,
    pub choice: Choice,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Choice {
    /// Runs this thread next. If it is in a timed wait, that expires.
    Run(usize),
    /// Ends a wait or fails a weak exchange without a reason.
    Spurious,
}

impl Schedule {
    /// Returns a text such as `1.7>2 2.3!`.
    pub(crate) fn text(&self) -> String {
        let text = |&Decision { thread, point, choice }: &Decision| match choice {
            Choice::Run(next) => format!("{thread}.{point}>{next}"),
            Choice::Spurious => format!("{thread}.{point}!"),
        };
        self.decisions.iter().map(text).collect::<Vec<_>>().join(" ")
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let decisions = text.split_whitespace().map(Decision::parse).collect::<Option<_>>()?;
        Some(Self { decisions })
    }
}

impl Decision {
    fn parse(text: &str) -> Option<Self> {
        let (place, choice) = match text.split_once('>') {
            Some((place, next)) => (place, Choice::Run(next.parse().ok()?)),
            None => (text.strip_suffix('!')?, Choice::Spurious),
        };
        let (thread, point) = place.split_once('.')?;
        Some(Self { thread: thread.parse().ok()?, point: point.parse().ok()?, choice })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_text_is_refused_or_survives_a_round_trip() {
        const PIECES: [&str; 10] = ["1.", "0.", "7", "12>2", "3!", " ", ">", "!", "é", "99999999999999999999"];
        let mut rng = fastrand::Rng::with_seed(1);
        let mut accepted = 0;
        for _ in 0..20_000 {
            let text: String = (0..rng.usize(2..7)).map(|_| PIECES[rng.usize(..PIECES.len())]).collect();
            if let Some(schedule) = Schedule::parse(&text) {
                assert_eq!(Schedule::parse(&schedule.text()), Some(schedule), "{text}");
                accepted += 1;
            }
        }
        assert!((100..10_000).contains(&accepted), "{accepted}");
    }
}
