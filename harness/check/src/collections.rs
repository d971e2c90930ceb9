//! Sets that compare their values with `==`, whatever their `Hash` omits, and sorts that compile quickly.

pub(crate) mod compact;
pub mod distinct;
pub mod intern;
