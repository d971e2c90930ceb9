//! The subjects of the suite `check`. Its program is in `bin`, next to the helper programs that it starts.

pub mod first_bug;
pub mod sample;
pub mod subjects;
