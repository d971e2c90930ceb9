//! The table of cases.

use crate::counters::{Counters, Shape};

/// All cases. A name has the rough number of transitions, and does not begin with another name.
pub const CASES: &[Case] = &[
    Case::new("cyclic/1k", Shape::Cyclic, &[5, 5, 5], Mode::Tour),
    Case::new("cyclic/30k", Shape::Cyclic, CYCLIC_30K, Mode::Tour),
    Case::new("cyclic/1m", Shape::Cyclic, CYCLIC_1M, Mode::Tour),
    Case::new("acyclic/1k", Shape::Acyclic, &[7, 6, 6], Mode::Tour),
    Case::new("acyclic/30k", Shape::Acyclic, &[5, 5, 5, 5, 5], Mode::Tour),
    Case::new("acyclic/1m", Shape::Acyclic, &[8, 7, 7, 7, 7, 4], Mode::Tour),
    Case::new("choice/30k", Shape::Cyclic, CYCLIC_30K, Mode::Choice),
    Case::new("choice/1m", Shape::Cyclic, CYCLIC_1M, Mode::Choice).slow(),
    Case::new("internal/30k", Shape::Cyclic, CYCLIC_30K, Mode::Internal),
    Case::new("internal/1m", Shape::Cyclic, CYCLIC_1M, Mode::Internal).slow(),
    Case::new("unobserved/30k", Shape::Cyclic, CYCLIC_30K, Mode::Unobserved),
    Case::new("sample", Shape::Cyclic, &[99; 6], Mode::Sample),
    Case::new("generated/select", Shape::Cyclic, &[99; 6], Mode::Generated),
    Case::new("generated/oneof", Shape::Cyclic, &[99; 6], Mode::Generated).with_union(),
    Case::new("chain/400k", Shape::Grid, &[199_999], Mode::Tour).slow(),
    Case::new("grid/1m", Shape::Grid, &[499, 499], Mode::Tour).slow(),
    Case::new("wide/1m", Shape::Complete, &[999], Mode::Tour).slow(),
];

const CYCLIC_30K: &[u32] = &[5, 4, 4, 4, 4];
const CYCLIC_1M: &[u32] = &[7, 6, 6, 6, 6, 4];

pub struct Case {
    name: &'static str,
    pub model: Counters,
    pub mode: Mode,
    /// Whether the case needs `--slow`.
    pub is_slow: bool,
    /// Whether each step builds a `prop_oneof!`, as most users' models do. Otherwise all share one `select`.
    pub has_union: bool,
}

/// The behaviour of the code, and the options of its driver.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// The code does what is requested, and the driver has its default options.
    Tour,
    /// The code sometimes resets a counter that it was asked to increment.
    Choice,
    /// The code sometimes resets the first counter by itself.
    Internal,
    /// Like `Internal`, but that counter is not compared, so several states explain a run.
    Unobserved,
    /// Like `Tour`, for a model that is too large for one.
    Sample,
    /// The driver has the peer's model, and so takes only generated actions.
    Generated,
}

impl Case {
    const fn new(name: &'static str, shape: Shape, limits: &'static [u32], mode: Mode) -> Self {
        Self { name, model: Counters { limits, shape }, mode, is_slow: false, has_union: false }
    }

    const fn slow(self) -> Self {
        Self { is_slow: true, ..self }
    }

    const fn with_union(self) -> Self {
        Self { has_union: true, ..self }
    }

    pub fn bench(&self) -> String {
        format!("driver/{}", self.name)
    }

    /// Returns whether the peer can test this code. It computes a run's states before it creates the code, so the code
    /// cannot decide anything.
    pub fn has_peer(&self) -> bool {
        matches!(self.mode, Mode::Tour | Mode::Sample | Mode::Generated)
    }
}
