//! Extracts Stateright's example of two-phase commit. Reads the versions of the lock table's peers from the lock file,
//! so that the output names the versions that were measured.

mod stateright_example;

use cargo_metadata::{Metadata, MetadataCommand, Package, PackageId};

fn main() {
    println!("cargo::rerun-if-changed=Cargo.lock");
    let metadata = MetadataCommand::new().exec().expect("cargo describes this package");
    for peer in ["dashmap", "lockable", "parking_lot", "tokio"] {
        println!("cargo::rustc-env=VERSION_{peer}={}", dependency(&metadata, peer).version);
    }
    stateright_example::extract(dependency(&metadata, "stateright"), "2pc.rs");
}

/// The package that this one names as a dependency; others may use another version of it.
fn dependency<'a>(metadata: &'a Metadata, name: &str) -> &'a Package {
    let found = metadata.resolve.as_ref().and_then(|resolve| {
        let this = resolve.nodes.iter().find(|node| Some(&node.id) == resolve.root.as_ref())?;
        let of = |id: &PackageId| metadata.packages.iter().find(|package| package.id == *id);
        this.dependencies.iter().filter_map(of).find(|package| package.name == name)
    });
    found.unwrap_or_else(|| panic!("{name} is no dependency of the benches"))
}
