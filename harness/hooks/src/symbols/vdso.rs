//! Lets the [trap](super::trap) see libraries that read clocks through the vDSO, such as rustix.
//!
//! In this process's copy of the vDSO, the symbol of `clock_gettime` gets the address of a stub that makes the system
//! call. glibc has looked up the original by then, so the rest of the program keeps its fast clock.

use elf::ElfBytes;
use elf::abi::{PF_X, PT_LOAD, SHT_DYNSYM};
use elf::endian::NativeEndian;
use std::fs::File;
use std::mem::offset_of;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

/// The places to change, as offsets in the vDSO.
struct Patch {
    /// The field for a segment's physical address, which no program uses. rustix requires a place within the segment.
    stub: u64,
    /// The symbol's field for its address.
    symbol_value: u64,
}

static STUB_ADDRESS: OnceLock<usize> = OnceLock::new();

// A library looks up the symbol only once, and maybe before the first simulation. So this runs before `main`.
// SAFETY: The section holds pointers to C functions, and this one needs nothing that `main` sets up.
#[unsafe(link_section = ".init_array")]
#[used]
static CONSTRUCTOR: extern "C" fn() = redirect;

pub(super) fn is_in_stub(address: usize) -> bool {
    STUB_ADDRESS.get().is_some_and(|&start| (start..start + STUB.len()).contains(&address))
}

extern "C" fn redirect() {
    if let Some(address) = install_stub() {
        _ = STUB_ADDRESS.set(address as usize);
    }
}

/// Returns the address of the stub, or `None` if there is no vDSO or it cannot be changed.
fn install_stub() -> Option<u64> {
    // SAFETY: The function has no precondition.
    let start = unsafe { libc::getauxval(libc::AT_SYSINFO_EHDR) };
    let memory = File::options().read(true).write(true).open("/proc/self/mem").ok()?;
    let mut image = vec![0; MAX_BYTES];
    let length = memory.read_at(&mut image, start).ok()?;
    let patch = Patch::find(&image[..length])?;

    memory.write_all_at(&STUB, start + patch.stub).ok()?;
    memory.write_all_at(&patch.stub.to_ne_bytes(), start + patch.symbol_value).ok()?;
    Some(start + patch.stub)
}

impl Patch {
    fn find(image: &[u8]) -> Option<Self> {
        let file = ElfBytes::<NativeEndian>::minimal_parse(image).ok()?;
        let table = file.section_headers()?.iter().find(|section| section.sh_type == SHT_DYNSYM)?;
        let (symbols, names) = file.dynamic_symbol_table().ok()??;
        let index = symbols.iter().position(|symbol| names.get(symbol.st_name as usize).ok() == Some(SYMBOL))?;
        let symbol = table.sh_offset + index as u64 * table.sh_entsize;

        let code = file.segments()?.get(0).ok()?;
        let addresses_are_offsets = code.p_type == PT_LOAD && code.p_vaddr == 0 && code.p_offset == 0;
        if !addresses_are_offsets || code.p_flags & PF_X == 0 {
            return None;
        }
        Some(Self {
            stub: file.ehdr.e_phoff + offset_of!(libc::Elf64_Phdr, p_paddr) as u64,
            symbol_value: symbol + offset_of!(libc::Elf64_Sym, st_value) as u64,
        })
    }
}

const SYMBOL: &str = "__vdso_clock_gettime";
/// `mov $SYS_clock_gettime, %eax; syscall; ret`
const STUB: [u8; 8] = [0xb8, libc::SYS_clock_gettime as u8, 0, 0, 0, 0x0f, 0x05, 0xc3];
/// The vDSO of x86-64 has two pages.
const MAX_BYTES: usize = 16_384;
