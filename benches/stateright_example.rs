//! For build scripts: takes an example out of Stateright's published sources, so that it is measured unchanged and none
//! of its code is copied into this repository.

use cargo_metadata::Package;
use std::path::PathBuf;
use std::{env, fs};

/// Writes the example with this file name to `OUT_DIR`, without its `main` function.
pub fn extract(stateright: &Package, name: &str) {
    let example = stateright.manifest_path.with_file_name("examples").join(name);
    let text = fs::read_to_string(&example).unwrap_or_else(|error| panic!("cannot read {example}: {error}"));
    let (model, _) = text.split_once("fn main()").expect("the example has a main function");
    let to = PathBuf::from(env::var("OUT_DIR").expect("cargo sets it")).join(name);
    // An included file may not begin with inner comments.
    fs::write(&to, model.replace("//!", "//")).unwrap_or_else(|error| panic!("cannot write {name}: {error}"));
}
