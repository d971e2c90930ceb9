//! Tells states apart: by `==` in a table of all states, or by their fingerprints.
//!
//! A `Hash` may omit variables, or feed the same bytes for different values. A search by fingerprints alone then takes
//! unequal states for one, whatever the width of the fingerprints. So it compares a sample of them with `==`.

mod by_print;
mod comparisons;
mod exact_table;
mod fingerprint;
mod key;
mod sample;
mod shared_sample;

pub(crate) use comparisons::{Comparisons, Schedule, Texts};
pub(crate) use exact_table::{Table, WhileUsable};
pub(crate) use fingerprint::{Fingerprinter, Print, collision_probability, fingerprint};
pub(crate) use key::Key;
pub(crate) use sample::{Rate, Sample, Selected, estimate_bytes};
pub(crate) use shared_sample::{Sampler, SharedSample};
