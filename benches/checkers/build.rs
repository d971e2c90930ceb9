//! Takes examples out of Stateright's published sources, so that they are measured unchanged and none of their code is
//! copied into this repository.

fn main() {
    println!("cargo::rerun-if-changed=../Cargo.lock");
    #[cfg(feature = "examples")]
    extract_examples();
}

/// Writes each example to `OUT_DIR`, without its `main` function.
#[cfg(feature = "examples")]
fn extract_examples() {
    use std::path::PathBuf;
    use std::{env, fs};

    let metadata = cargo_metadata::MetadataCommand::new().exec().expect("cargo describes this package");
    let stateright = metadata.packages.iter().find(|package| package.name == "stateright").expect("it is a dependency");
    let output = PathBuf::from(env::var("OUT_DIR").expect("cargo sets it"));

    for name in ["2pc.rs", "paxos.rs", "linearizable-register.rs", "single-copy-register.rs", "raft.rs"] {
        let example = stateright.manifest_path.with_file_name("examples").join(name);
        let text = fs::read_to_string(&example).unwrap_or_else(|error| panic!("cannot read {example}: {error}"));
        let (model, _) = text.split_once("fn main()").expect("the example has a main function");
        // An included file may not begin with inner comments.
        let model = model.replace("//!", "//");
        fs::write(output.join(name), model).unwrap_or_else(|error| panic!("cannot write {name}: {error}"));
    }
}
