//! Recognises the panics of loom and shuttle by their source file, since any release may reword their messages.
//!
//! An unknown message of an explorer may report a bug or only a limit, so it proves nothing about the code. We cannot
//! test the messages in advance, because each system brings its own explorers.

/// Returns the reason why a panic that `evidence_of` takes for an assertion is inconclusive, if it is.
pub(super) fn doubt_about(message: &str, file: &str) -> Option<String> {
    let explorer = explorer_of(file)?;
    if MISUSES.iter().any(|misuse| message.starts_with(misuse)) {
        return None;
    }
    Some(format!(
        "{explorer} stopped with an unknown message, which may mean a bug or a limit (proofmark knows loom 0.7 and \
         shuttle 0.9): {message}"
    ))
}

/// Returns the explorer that has this source file, in a registry, a git checkout or the folder of `cargo vendor`.
fn explorer_of(file: &str) -> Option<&'static str> {
    let path: Vec<_> = file.split(['/', '\\']).collect();
    let sources = path.iter().rposition(|folder| *folder == "src")?;
    // Users have folders named `loom` too, so the name alone does not suffice.
    let ([.., "registry", "src", _, package]
    | [.., "git", "checkouts", package, _]
    | [.., "git", "checkouts", package, _, _]
    | [.., "vendor", package]) = path[..sources]
    else {
        return None;
    };
    ["loom", "shuttle"].into_iter().find(|explorer| package.split('-').next() == Some(explorer))
}

/// Prefixes of the explorers' assertions that only wrong code fails.
const MISUSES: &[&str] = &[
    "currently reading from cell",
    "currently writing to cell",
    "atomic cell is in `with_mut` call",
    "Arc is released",
    "Arc is already released",
    "pointer already tracked",
    "pointer not tracked",
    "only a single thread may wait on `Notify`",
    "there is no such thing as a relaxed fence",
    "cannot access a (mock) TLS value",
    "cannot access a Thread Local Storage value",
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_sources_of_an_explorer_belong_to_it() {
        for (file, explorer) in [
            ("/cargo/registry/src/index-19/loom-0.9.0/src/rt/path.rs", Some("loom")),
            (r"C:\cargo\registry\src\index-19\shuttle-engine-0.1.10\src\lib.rs", Some("shuttle")),
            ("/cargo/git/checkouts/loom-5e3f/dbf32b0/src/rt/path.rs", Some("loom")),
            ("/cargo/git/checkouts/shuttle-5e3f/dbf32b0/shuttle/src/lib.rs", Some("shuttle")),
            ("/app/vendor/loom/src/rt/path.rs", Some("loom")),
            ("/cargo/registry/src/index-19/tokio-1.54.1/src/loom/mocked.rs", None),
            ("/cargo/registry/src/index-19/proofmark-loom-0.1.0/src/lib.rs", None),
            ("/cargo/git/checkouts/proofmark-5e3f/dbf32b0/impl/loom/src/lib.rs", None),
            ("/proofmark/impl/shuttle/src/lib.rs", None),
            ("tests/loom/main.rs", None),
        ] {
            assert_eq!(explorer_of(file), explorer, "{file}");
        }
    }
}
