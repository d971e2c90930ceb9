//! Extracts Stateright's example of two-phase commit.

mod stateright_example;

use cargo_metadata::MetadataCommand;

fn main() {
    println!("cargo::rerun-if-changed=Cargo.lock");
    let metadata = MetadataCommand::new().exec().expect("cargo describes this package");
    let stateright = metadata.packages.iter().find(|package| package.name == "stateright").expect("it is a dependency");
    stateright_example::extract(stateright, "2pc.rs");
}
