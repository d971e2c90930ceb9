//! The subjects of the suite `check`. Its program is in `bin`, next to the helper programs that it starts.

pub mod sample;
pub mod subjects;
