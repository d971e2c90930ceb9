//! Sets that compare their values with `==`, whatever their `Hash` omits.

pub mod distinct;
pub mod intern;
