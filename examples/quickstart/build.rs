//! Uses the build dependencies, which `Cargo.toml` lists only for their features. Otherwise cargo warns of them.

use {syn_2 as _, syn_3 as _};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
}
