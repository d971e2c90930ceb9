//! Lets `compare_exchange_weak` fail spuriously.
//!
//! Instrumented code makes the same call for a weak and a strong exchange, and then compares the result with the
//! expected value. Unoptimised code makes the weak call from a function of its own, which the symbol table names. To
//! fail it, the thread runs in single steps up to the instruction `sete` that reads the comparison, and there a signal
//! handler clears the zero flag.

use super::atomics::proofmark_before_atomic;
use crate::scheduler::set_visible;
use elf::ElfStream;
use elf::endian::NativeEndian;
use libc::{c_int, ucontext_t};
use std::cell::Cell;
use std::fs::File;
use std::ops::Range;
use std::sync::OnceLock;
use std::{mem, ptr, slice};

/// Returns the functions of this program that make a weak exchange. The addresses are relative to one of our
/// functions, so they are valid in each process of the program.
pub fn find_weak_exchanges() -> Vec<Range<isize>> {
    read_symbols().unwrap_or_default()
}

/// Lets the exchanges of these functions fail. They must be a result of [`find_weak_exchanges`].
pub fn fail_weak_exchanges(functions: &[Range<isize>]) {
    let origin = (proofmark_before_atomic as *const ()).expose_provenance();
    let absolute = |offset| origin.wrapping_add_signed(offset);
    let functions = functions.iter().map(|function| absolute(function.start)..absolute(function.end));
    _ = FUNCTIONS.set(functions.collect());

    // SAFETY: Zeros are an action without flags, mask or restorer.
    let mut action: libc::sigaction = unsafe { mem::zeroed() };
    action.sa_sigaction = (handle_step as *const ()).addr();
    action.sa_flags = libc::SA_SIGINFO;
    // SAFETY: The handler has the signature that `SA_SIGINFO` demands.
    unsafe { libc::sigaction(libc::SIGTRAP, &raw const action, ptr::null_mut()) };
}

/// Returns whether the exchange that returns to this address can be made to fail.
pub(super) fn is_weak_exchange(caller: usize) -> bool {
    find_sete(caller).is_some()
}

fn read_symbols() -> Option<Vec<Range<isize>>> {
    let mut file = ElfStream::<NativeEndian, _>::open_stream(File::open("/proc/self/exe").ok()?).ok()?;
    let (symbols, names) = file.symbol_table().ok()??;
    let mut origin = None;
    let mut weak = Vec::new();
    let mut strong = Vec::new();
    for symbol in symbols.iter() {
        let Ok(name) = names.get(symbol.st_name as usize) else { continue };
        let start = symbol.st_value as isize;
        if name == "proofmark_before_atomic" {
            origin = Some(start);
        } else if name.contains("4sync6atomic28atomic_compare_exchange_weak") {
            weak.push(start..start + symbol.st_size as isize);
        } else if name.contains("4sync6atomic23atomic_compare_exchange") {
            strong.push(start);
        }
    }

    let origin = origin?;
    // A linker may merge the two functions, since their instrumented code is the same.
    weak.retain(|function| !strong.contains(&function.start));
    Some(weak.iter().map(|function| function.start - origin..function.end - origin).collect())
}

/// Returns the address of the `sete` that follows a weak exchange.
fn find_sete(caller: usize) -> Option<usize> {
    let function = FUNCTIONS.get()?.iter().find(|function| function.contains(&caller))?;
    let length = MAX_DISTANCE.min(function.end - caller);
    // SAFETY: The bytes are part of a function of this program, which is readable and never changes.
    let code = unsafe { slice::from_raw_parts(ptr::with_exposed_provenance::<u8>(caller), length) };
    code.windows(SETE.len()).position(|bytes| bytes == SETE).map(|offset| caller + offset)
}

/// Makes the next comparison of the caller report a difference.
#[unsafe(no_mangle)]
extern "C" fn proofmark_fail_exchange(caller: usize) {
    let hidden = set_visible(false);
    TARGET.set(find_sete(caller).expect("only a weak exchange fails"));
    STEPS.set(0);
    drop(hidden);
    // SAFETY: This only sets the trap flag, whose signal has a handler. It leaves the stack as it was.
    unsafe { std::arch::asm!("pushfq", "or qword ptr [rsp], {}", "popfq", const TRAP_FLAG) };
}

/// Ends the single steps at the target.
///
/// # Safety
/// Only the kernel may call it, for `SIGTRAP`.
unsafe extern "C" fn handle_step(_: c_int, _: *const libc::siginfo_t, context: *mut ucontext_t) {
    // SAFETY: The kernel passes the thread's registers. Its structure is shorter than glibc's, so only fields are used.
    let registers = unsafe { &mut (*context).uc_mcontext.gregs };
    let address = registers[libc::REG_RIP as usize] as usize;
    let flags = &mut registers[libc::REG_EFL as usize];
    // The instruction may have one byte of prefix.
    if TARGET.get().wrapping_sub(address) <= 1 {
        *flags &= !(TRAP_FLAG | ZERO_FLAG);
    } else if *flags & TRAP_FLAG == 0 || STEPS.replace(STEPS.get() + 1) == MAX_STEPS {
        std::process::abort();
    }
}

static FUNCTIONS: OnceLock<Vec<Range<usize>>> = OnceLock::new();

thread_local! {
    /// The address at which the single steps end.
    static TARGET: Cell<usize> = const { Cell::new(0) };
    static STEPS: Cell<usize> = const { Cell::new(0) };
}

const SETE: [u8; 2] = [0x0f, 0x94];
/// Only a few moves and the comparison lie between the call and the `sete`.
const MAX_DISTANCE: usize = 32;
const MAX_STEPS: usize = 1_000;
const ZERO_FLAG: i64 = 1 << 6;
const TRAP_FLAG: i64 = 1 << 8;
