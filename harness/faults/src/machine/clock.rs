//! The difference between a node's clocks and the real ones.

use proofmark_scenario::{Fault, FaultKind};
use std::time::Instant;

/// All amounts are in nanoseconds.
///
/// Invariant: the offset of the monotonic clocks never falls.
#[derive(Default)]
pub(super) struct Clock {
    /// The offset of all clocks, without the drift since `drifts_since`.
    ahead: i64,
    /// The further offset of the wall clock.
    wall: i64,
    /// The number of active drifts. They do not add up.
    drifts: usize,
    drifts_since: Option<Instant>,
}

/// The amounts by which a node's clocks are ahead at one time, in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Offsets {
    pub(super) monotonic: i64,
    pub(super) wall: i64,
}

impl Clock {
    pub(super) fn begin(&mut self, fault: &Fault) {
        match fault.kind {
            FaultKind::ClockJump => self.ahead += amount(fault),
            FaultKind::WallClockJump => self.wall += amount(fault),
            FaultKind::ClockDrift => {
                self.drifts += 1;
                self.drifts_since.get_or_insert_with(Instant::now);
            }
            _ => {}
        }
    }

    pub(super) fn end(&mut self, fault: &Fault) {
        match fault.kind {
            FaultKind::WallClockJump => self.wall -= amount(fault),
            FaultKind::ClockDrift => {
                self.drifts -= 1;
                if self.drifts == 0 {
                    self.ahead = self.offsets().monotonic;
                    self.drifts_since = None;
                }
            }
            _ => {}
        }
    }

    pub(super) fn offsets(&self) -> Offsets {
        let drift = self.drifts_since.map_or(0, |since| since.elapsed().as_nanos() / 100) as i64;
        Offsets { monotonic: self.ahead + drift, wall: self.ahead + drift + self.wall }
    }
}

fn amount(fault: &Fault) -> i64 {
    let amount = fault.amount_ms.cast_signed() * 1_000_000;
    if fault.backward { -amount } else { amount }
}
