//! Compares the output in tutorials with the real one. `build.rs` makes the edits that they describe.
//! With `SNAPSHOTS=overwrite`, the tests rewrite the output in the tutorials.

use std::path::{Path, PathBuf};
use std::{env, fs, panic};

/// A page of `docs/tutorials`.
pub struct Tutorial {
    path: PathBuf,
    text: String,
}

impl Tutorial {
    /// Reads the page with this file name.
    pub fn read(name: &str) -> Self {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/tutorials").join(name);
        Self { text: fs::read_to_string(&path).unwrap(), path }
    }

    /// Returns the blocks of code that start with this line.
    pub fn blocks(&self, language: &str) -> Vec<&str> {
        self.text.split("```").filter_map(|block| block.strip_prefix(language)).collect()
    }

    /// Asserts that the blocks of text are these outputs.
    pub fn compare_output(&self, outputs: &[&str]) {
        let shown = self.blocks("text\n");
        assert_eq!(shown.len(), outputs.len(), "the tutorial must have one block of text for each output");
        let mut real = self.text.clone();
        for (shown, output) in shown.into_iter().zip(outputs) {
            real = real.replace(shown, &format!("{output}\n"));
        }

        if env::var_os("SNAPSHOTS").is_some_and(|value| value == "overwrite") {
            fs::write(&self.path, real).unwrap();
        } else {
            assert!(real == self.text, "the tutorial does not show this output:\n{}", outputs.join("\n\n"));
        }
    }
}

/// Returns the message of a test that must fail.
pub fn failure<T>(test: fn() -> T) -> String {
    let Err(message) = panic::catch_unwind(test) else { panic!("the test must find the bug") };
    *message.downcast().unwrap()
}
