//! Encodings that keep a state small. The rules do not depend on them.

use super::{Call, Command, Phase, Session, Watch, Wire};
use proofmark_model_parts::{Map, Small, small};
use proofmark_model_problems::mutual_exclusion::Mode;
use std::hash::{Hash, Hasher};

impl Command {
    /// Encodes the command as a value of the log.
    pub const fn value(self) -> u8 {
        match self {
            Command::Open(c) => c as u8,
            Command::Expire(c) => 3 + c as u8,
            Command::EndDelay => 6,
            Command::Acquire(c, attempt, mode) => 7 + (c as u8 * 4 + attempt) * 2 + mode as u8,
            Command::Release(c, attempt) => 31 + c as u8 * 4 + attempt,
        }
    }

    /// Decodes a value of the log.
    pub const fn of_value(value: u8) -> Self {
        match value {
            0..3 => Command::Open(value as usize),
            3..6 => Command::Expire(value as usize - 3),
            6 => Command::EndDelay,
            7..31 => {
                let (who, mode) = ((value - 7) / 2, (value - 7) % 2);
                let mode = if mode == Mode::Shared as u8 { Mode::Shared } else { Mode::Exclusive };
                Command::Acquire(who as usize / 4, who % 4, mode)
            }
            _ => Command::Release((value - 31) as usize / 4, (value - 31) % 4),
        }
    }
}

/// Lower bound on the remaining ticks of each session's lease, from its last checkpoint; `None` if the lease was
/// renewed since, or has no checkpoint.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Checkpoints(Map<Option<u8>, u32>);

impl Checkpoints {
    /// Returns the checkpoint of the client's lease.
    #[inline]
    pub fn get(&self, c: usize) -> Option<u8> {
        self.0.get(c)
    }

    /// Returns the checkpoints with the client's one replaced or removed.
    #[must_use]
    pub fn with(self, c: usize, left: Option<u8>) -> Self {
        Self(self.0.with(c, left))
    }
}

/// Hashes nothing if there is no checkpoint, so that fingerprints and links to states do not depend on whether the
/// model has checkpoints.
impl Hash for Checkpoints {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        if *self != Self::default() {
            self.0.hash(hasher);
        }
    }
}

impl Small for Call {
    const BITS: u32 = 4;

    #[inline]
    fn bits(self) -> u64 {
        match self {
            Call::None => 0,
            Call::Sent(age) => u64::from(age) + 1,
            Call::Answered(age) => u64::from(age) + 8,
        }
    }

    #[inline]
    fn of(bits: u64) -> Self {
        let number = bits as u8;
        match number {
            0 => Call::None,
            1..8 => Call::Sent(number - 1),
            _ => Call::Answered(number - 8),
        }
    }
}

small!(Phase, 3 bits: 0 => Fresh, 1 => Idle, 2 => Waiting, 3 => Holding, 4 => Releasing, 5 => Over, _ => Crashed);
small!(Wire, 2 bits: 0 => None, 1 => Acquire, _ => Release);
small!(Watch, 2 bits: 0 => Looking, 1 => Set, _ => Asleep);
small!(Session, 2 bits: 0 => New, 1 => Live, _ => Ended);

/// Waiters in order of arrival: two bits each, the first in the lowest bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Line(u8);

impl Line {
    /// Returns the waiters in order.
    pub fn iter(self) -> impl Iterator<Item = usize> {
        let mut rest = self.0;
        std::iter::from_fn(move || {
            let first = usize::from(rest & 0b11).checked_sub(1)?;
            rest >>= 2;
            Some(first)
        })
    }

    /// Returns the next waiter to be served.
    pub fn first(self) -> Option<usize> {
        self.iter().next()
    }

    /// Whether the client waits.
    pub fn contains(self, c: usize) -> bool {
        self.iter().any(|other| other == c)
    }

    /// Returns the queue with a new waiter at its end.
    #[must_use]
    pub fn with(self, c: usize) -> Self {
        Self(self.0 | (c as u8 + 1) << (2 * self.iter().count()))
    }

    /// Returns the queue without the client.
    #[must_use]
    pub fn without(self, c: usize) -> Self {
        self.iter().filter(|&other| other != c).fold(Self::default(), Self::with)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_a_short_list() {
        let line = Line::default().with(2).with(0).with(1);
        assert!(line.iter().eq([2, 0, 1]) && line.without(0).iter().eq([2, 1]) && line.without(0).with(0).contains(0));
        assert_eq!((line.first(), line.without(2).without(1).without(0)), (Some(2), Line::default()));
    }

    #[test]
    fn a_command_has_one_value() {
        let of_one = |c| {
            let of_attempt = move |k| {
                [Command::Acquire(c, k, Mode::Exclusive), Command::Acquire(c, k, Mode::Shared), Command::Release(c, k)]
            };
            (0..3).flat_map(of_attempt).chain([Command::Open(c), Command::Expire(c)])
        };
        let all: Vec<_> = (0..3).flat_map(of_one).chain([Command::EndDelay]).collect();
        assert!(all.iter().all(|command| Command::of_value(command.value()) == *command && command.value() < 255));
    }
}
