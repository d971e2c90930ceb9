//! Takes Stateright's examples out of its published sources, so that they are measured unchanged and none of their code
//! is copied into this repository.

use cargo_metadata::MetadataCommand;
use std::path::PathBuf;
use std::{env, fs};

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.lock");
    let metadata = MetadataCommand::new().exec().expect("cargo describes this package");
    let stateright = metadata.packages.iter().find(|package| package.name == "stateright").expect("it is a dependency");
    for name in ["paxos.rs", "linearizable-register.rs", "single-copy-register.rs", "raft.rs"] {
        let example = stateright.manifest_path.with_file_name("examples").join(name);
        let text = fs::read_to_string(&example).unwrap_or_else(|error| panic!("cannot read {example}: {error}"));
        let (model, _) = text.split_once("fn main()").expect("the example has a main function");
        let to = PathBuf::from(env::var("OUT_DIR").expect("cargo sets it")).join(name);
        // An included file may not begin with inner comments.
        fs::write(&to, model.replace("//!", "//")).unwrap_or_else(|error| panic!("cannot write {name}: {error}"));
    }
}
