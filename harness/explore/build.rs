//! Rebuilds the program when the page changes, since the page is embedded in it.

fn main() {
    println!("cargo::rerun-if-changed=page/dist");
}
