//! Says whose threads the sources are compiled against, and whether they are a package's copies.

fn main() {
    println!("cargo::rustc-cfg=threads");
    println!("cargo::rustc-cfg=threads=\"stress\"");
    println!("cargo::rerun-if-changed=build.rs");
    if !std::path::Path::new("../protocols/src/locks/table").is_dir() {
        println!("cargo::rustc-cfg=packaged");
    }
}
