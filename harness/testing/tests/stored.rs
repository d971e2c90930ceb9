//! The pins in `tests/data` catch their bugs, and pass without them.

mod drivers;
mod migration;
mod queue;
mod threads;

use std::path::{Path, PathBuf};

fn data(file: &str) -> PathBuf {
    Path::new("../../tests/data").join(file)
}
