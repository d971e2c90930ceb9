//! Keeps one core busy until its standard input is closed, so that it cannot outlive the benchmark that started it.

use std::{hint, io, thread};

fn main() -> io::Result<()> {
    thread::spawn(|| {
        let mut count = 0_u64;
        loop {
            count = hint::black_box(count.wrapping_add(1));
        }
    });
    io::copy(&mut io::stdin(), &mut io::sink()).map(drop)
}
