//! Prints the ID of each argument.

use unchanged_code::Interner;

fn main() {
    let interner = Interner::default();
    for name in std::env::args().skip(1) {
        println!("{name} {}", interner.intern(&name));
    }
}
