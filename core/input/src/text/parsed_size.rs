//! Refuses JSON that would not fit into memory once it is parsed.
//!
//! The size of a file says little about that: the eight bytes of `{"a":0},` become a node of a tree, which has over 600.
//! A failed allocation aborts the process, so the size is estimated before any parser runs.

/// Checks that the largest JSON value in a text can be parsed. Text outside of brackets costs nothing.
///
/// # Errors
/// If the value needs too much memory. The reason is a clause without its subject.
pub fn check(text: &str) -> Result<(), String> {
    if text.len() < SHORT_TEXT {
        return Ok(());
    }
    check_estimate(estimate(text), can_allocate)
}

fn check_estimate(bytes: u64, can_allocate: fn(u64) -> bool) -> Result<(), String> {
    let limit = if bytes > MAX_BYTES {
        format!("the limit is {} GiB", MAX_BYTES >> 30)
    } else if !can_allocate(bytes) {
        "the memory limit of this process, such as `ulimit -v`, does not allow that".to_owned()
    } else {
        return Ok(());
    };
    Err(format!("has too many values: they need about {} MiB of memory, and {limit}", bytes >> 20))
}

/// Returns the bytes that the largest top-level array or object needs. Those of a trace are parsed one at a time.
fn estimate(text: &str) -> u64 {
    let mut depth = 0_usize;
    let mut current = 0;
    let mut largest = 0;
    let mut rest = text.as_bytes();
    while let [byte, after @ ..] = rest {
        rest = after;
        match byte {
            b'{' | b'[' => {
                if depth == 0 {
                    current = 0;
                }
                depth += 1;
                current += if *byte == b'{' { OBJECT_BYTES + VALUE_BYTES } else { 2 * VALUE_BYTES };
            }
            b'}' | b']' => depth = depth.saturating_sub(1),
            b',' if depth > 0 => current += VALUE_BYTES,
            b'"' if depth > 0 => rest = after_string(rest),
            _ => {}
        }
        largest = largest.max(current);
    }
    largest
}

/// Returns what follows the string whose content starts here. No string of JSON continues in the next line.
fn after_string(mut rest: &[u8]) -> &[u8] {
    while let Some(at) = rest.iter().position(|byte| matches!(byte, b'"' | b'\\' | b'\n')) {
        if rest[at] != b'\\' {
            return &rest[at + 1..];
        }
        rest = rest.get(at + 2..).unwrap_or_default();
    }
    &[]
}

/// Returns whether the process can get that much memory now. No page of it is touched.
fn can_allocate(bytes: u64) -> bool {
    let mut reserved = Vec::<u8>::new();
    let is_granted = usize::try_from(bytes).is_ok_and(|bytes| reserved.try_reserve_exact(bytes).is_ok());
    // The compiler may otherwise remove an unused allocation, and assume that it succeeds.
    std::hint::black_box(&reserved);
    is_granted
}

/// Length below which even the densest text needs only some megabytes.
const SHORT_TEXT: usize = 64 << 10;

/// Memory for the first node of an object's tree. Readers hold two copies, such as the file's state and the model's.
const OBJECT_BYTES: u64 = 2 * 640;

/// Memory for two copies of an element or a field, with the room that a growing vector keeps free.
const VALUE_BYTES: u64 = 128;

/// Largest estimate that is accepted. The indented counterexamples that we write reach the limit of a file before it.
const MAX_BYTES: u64 = 3 << 30;

#[cfg(test)]
mod tests;
