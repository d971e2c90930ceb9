//! A user's first test builds few crates.

use std::collections::BTreeSet;
use std::process::Command;

#[test]
fn the_default_features_need_few_crates() {
    let arguments = ["tree", "--offline", "--package=proofmark-testing", "--edges=normal,build", "--prefix=none"];
    let output = Command::new(env!("CARGO")).args(arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let tree = String::from_utf8(output.stdout).unwrap();
    let crates: BTreeSet<_> = tree.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    assert!(crates.len() <= MAX_CRATES, "{} crates: {crates:#?}", crates.len());

    let has = |name: &str| crates.iter().any(|line| line.split(' ').next() == Some(name));
    assert!(has("stateright"));
    // tokio also loses modules under `--cfg loom`, and `cc` needs a C compiler.
    for heavy in ["askama", "axum", "cc", "clap", "tokio"] {
        assert!(!has(heavy), "it builds {heavy}");
    }
}

const MAX_CRATES: usize = 90;
