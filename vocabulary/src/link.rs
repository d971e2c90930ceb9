//! The kinds of check that can report a mutant.

use serde::{Serialize, Serializer};
use std::fmt;

/// A kind of check of code against its model. It is displayed by its [name](Self::name), and serialized as its
/// [code](Self::code).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Link {
    /// The check of a model alone, which kills the mutants of models.
    Model,
    /// The model allows every behaviour of the real code, at small bounds.
    Refinement,
    /// Recorded runs are behaviours of the model.
    TraceValidation,
    /// The code can follow paths that cover the model.
    ModelDrivenTests,
    /// The requests and replies of simulated runs are correct.
    ClientHistories,
    /// Interleavings of the threads of concurrent code: all, all up to a number of preemptions, or a random sample, as
    /// each case says.
    Interleavings,
}

impl Link {
    /// The links of code, in order. A system without concurrent code has no interleavings.
    pub const OF_CODE: [Self; 5] =
        [Self::Refinement, Self::TraceValidation, Self::ModelDrivenTests, Self::ClientHistories, Self::Interleavings];

    /// [`Self::Refinement`], by its code.
    pub const L1: Self = Self::Refinement;
    /// [`Self::TraceValidation`], by its code.
    pub const L2: Self = Self::TraceValidation;
    /// [`Self::ModelDrivenTests`], by its code.
    pub const L3: Self = Self::ModelDrivenTests;
    /// [`Self::ClientHistories`], by its code.
    pub const L5: Self = Self::ClientHistories;
    /// [`Self::Interleavings`], by its code.
    pub const L6: Self = Self::Interleavings;

    /// Returns the name for people, such as `trace validation`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Model => "model check",
            Self::Refinement => "refinement",
            Self::TraceValidation => "trace validation",
            Self::ModelDrivenTests => "model-driven tests",
            Self::ClientHistories => "client histories",
            Self::Interleavings => "interleavings",
        }
    }

    /// Returns the name as one word, for command lines and the names of files.
    pub fn hyphenated(self) -> String {
        self.name().replace(' ', "-")
    }

    /// Returns the code that JSON and `JUnit` files have for the link, such as `L2`.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Model => "model",
            Self::Refinement => "L1",
            Self::TraceValidation => "L2",
            Self::ModelDrivenTests => "L3",
            Self::ClientHistories => "L5",
            Self::Interleavings => "L6",
        }
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl Serialize for Link {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.code())
    }
}
