//! Runs the commands and the program of `ring/src/cli/README.md`, and compares its drawing.
//!
//! The test changes the working directory, so it has a process of its own.

mod client;

use std::path::Path;
use std::{env, fs};

#[test]
fn the_guide_shows_real_results() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().unwrap();
    let (guide, drawing) = (root.join("ring/src/cli/README.md"), root.join("docs/img/ring.svg"));
    let text = fs::read_to_string(&guide).unwrap();
    let block = |language: &str| text.split("```").find_map(|block| block.strip_prefix(language)).unwrap();

    let directory = tempfile::tempdir().unwrap();
    env::set_current_dir(directory.path()).unwrap();
    fs::write("servers.txt", block("text\n")).unwrap();
    fs::write("keys.txt", (1..=30).map(|n| format!("user:{n}")).collect::<Vec<_>>().join("\n")).unwrap();
    let program = Path::new(env!("CARGO_BIN_EXE_proofmark-ring"));
    trycmd::TestCases::new().register_bin("proofmark", program).case(guide).run();

    if env::var("SNAPSHOTS").is_ok_and(|mode| mode == "overwrite") {
        fs::copy("ring.svg", &drawing).unwrap();
    }
    let is_current = fs::read("ring.svg").unwrap() == fs::read(drawing).unwrap();
    assert!(is_current, "docs/img/ring.svg is out of date; run this test with SNAPSHOTS=overwrite");

    assert_eq!(block("rust\n"), include_str!("client.rs").replace("pub(crate) ", ""));
    client::main().unwrap();
}
