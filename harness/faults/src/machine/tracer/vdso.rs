//! Replaces the clocks of the vDSO, which programs call instead of the kernel, and which no filter sees.
//!
//! Each process gets a private copy of the vDSO when we write to it. Our code goes to its last bytes, which lie beyond
//! the part that programs use, and each of its clocks becomes a jump to that code.

use super::proc;
use crate::machine::clock::Reader;
use elf::ElfBytes;
use elf::endian::LittleEndian;
use proofmark_ptrace::{Thread, clock};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::LazyLock;
use std::{fs, io};

/// Changes the vDSO of a process that is about to run a new program.
pub(super) fn replace(process: i32) -> io::Result<Option<Reader>> {
    let Some((memory, addresses)) = open(process, true)? else { return Ok(None) };
    let code = addresses.end - clock::code().len() as u64;
    memory.write_all_at(clock::code(), code)?;
    for &(original, replacement) in FUNCTIONS.as_ref().map_err(|error| io::Error::other(error.clone()))? {
        let after_jump = addresses.start + original + 5;
        let distance = (code + replacement).wrapping_sub(after_jump) as u32;
        memory.write_all_at(&[&[JUMP][..], &distance.to_le_bytes()].concat(), addresses.start + original)?;
    }
    Ok(Some(reader(memory, &addresses)))
}

/// Finds the code in a process that has inherited it.
pub(super) fn find(process: i32) -> io::Result<Option<Reader>> {
    Ok(open(process, true)?.map(|(memory, addresses)| reader(memory, &addresses)))
}

fn reader(memory: fs::File, addresses: &Range<u64>) -> Reader {
    let code = addresses.end - clock::code().len() as u64;
    Reader { memory, slots: code + clock::SLOTS, selector: code + clock::SELECTOR }
}

/// Returns the memory of a process and the addresses of its vDSO. Without one, it asks the kernel, and we see that.
fn open(process: i32, is_writable: bool) -> io::Result<Option<(fs::File, Range<u64>)>> {
    let Some(addresses) = proc::Maps::read(Thread(process))?.vdso()? else { return Ok(None) };
    Ok(Some((fs::File::options().read(true).write(is_writable).open(format!("/proc/{process}/mem"))?, addresses)))
}

/// Looks the clocks up in our own vDSO, which is that of all processes.
fn look_up() -> Result<Vec<(u64, u64)>, Box<dyn std::error::Error>> {
    let (memory, addresses) = open(proc::main_thread()?.0, false)?.ok_or("it is missing")?;
    let mut image = vec![0; (addresses.end - addresses.start) as usize];
    memory.read_exact_at(&mut image, addresses.start)?;
    let file = ElfBytes::<LittleEndian>::minimal_parse(&image)?;
    let ends = file.segments().into_iter().flatten().map(|segment| segment.p_offset + segment.p_filesz);
    if ends.max() > Some((image.len() - clock::code().len()) as u64) {
        return Err("it has no room".into());
    }
    let (symbols, names) = file.dynamic_symbol_table()?.ok_or("it has no symbols")?;
    let find = |(name, replacement)| {
        let symbol = symbols.iter().find(|symbol| names.get(symbol.st_name as usize).is_ok_and(|it| it == name))?;
        Some((symbol.st_value, replacement))
    };
    Ok(clock::FUNCTIONS.into_iter().filter_map(find).collect())
}

/// The position of each clock in the vDSO, and that of its replacement in our code.
static FUNCTIONS: LazyLock<Result<Vec<(u64, u64)>, String>> =
    LazyLock::new(|| look_up().map_err(|error| format!("the vDSO cannot be changed: {error}")));
/// The instruction that jumps by the distance in the next four bytes.
const JUMP: u8 = 0xe9;
