//! Tells states apart: by their fingerprints, and by `==` where those match.
//!
//! A `Hash` may omit variables, or feed the same bytes for different values. A search by fingerprints alone then takes
//! unequal states for one, whatever the width of the fingerprints.

mod by_print;
mod census;
mod comparisons;
mod exact_table;
mod fingerprint;
mod key;
mod sample;
mod shared_sample;

pub(crate) use by_print::ByPrint;
pub(crate) use census::Census;
pub(crate) use comparisons::Comparisons;
pub(crate) use exact_table::{Table, WhileUsable};
pub(crate) use fingerprint::{Fingerprinter, Print, collision_probability, fingerprint};
pub(crate) use key::Key;
pub(crate) use sample::{ALL_COMPARED, MAX_BYTES, Rate, Sample, Selected, budget_within, estimate_bytes};
pub(crate) use shared_sample::{Sampler, SharedSample};
