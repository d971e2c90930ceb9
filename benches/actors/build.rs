//! Extracts Stateright's examples of actor models.

#[path = "../stateright_example.rs"]
mod stateright_example;

use cargo_metadata::MetadataCommand;

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.lock");
    let metadata = MetadataCommand::new().exec().expect("cargo describes this package");
    let stateright = metadata.packages.iter().find(|package| package.name == "stateright").expect("it is a dependency");
    for name in ["paxos.rs", "linearizable-register.rs", "single-copy-register.rs", "raft.rs"] {
        stateright_example::extract(stateright, name);
    }
}
