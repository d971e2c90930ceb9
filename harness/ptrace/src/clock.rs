//! Machine code that takes the place of the vDSO's clocks in a traced process.
//!
//! It makes the real system call, with a mark that the seccomp filter lets pass, and adds an offset. So reading a clock
//! needs no stop. This process never runs the code, and only copies it.

use nix::libc;

/// The functions of the vDSO, each with the position of its replacement in the code.
pub const FUNCTIONS: [(&str, u64); 3] =
    [("__vdso_clock_gettime", 0), ("__vdso_gettimeofday", GETTIMEOFDAY), ("__vdso_time", TIME)];
/// The position of two slots, each with the offsets of the monotonic clocks and of the wall clocks, in nanoseconds.
pub const SLOTS: u64 = 208;
/// The position of a byte with the distance of the current slot from the first. Only a byte can be written atomically.
pub const SELECTOR: u64 = SLOTS + 32;
/// The third argument of the code's calls of `clock_gettime`.
pub const MARK: i32 = 0x7072_6f6f;
/// The clocks that never go back, with a bit for the number of each.
pub const MONOTONIC_CLOCKS: u32 = 1 << libc::CLOCK_MONOTONIC
    | 1 << libc::CLOCK_MONOTONIC_COARSE
    | 1 << libc::CLOCK_MONOTONIC_RAW
    | 1 << libc::CLOCK_BOOTTIME;
/// The clocks that tell the date.
pub const WALL_CLOCKS: u32 = 1 << libc::CLOCK_REALTIME | 1 << libc::CLOCK_REALTIME_COARSE | 1 << libc::CLOCK_TAI;

/// Returns the code, which runs at any address.
pub fn code() -> &'static [u8] {
    &PROOFMARK_CLOCK_CODE
}

// SAFETY: The assembly below defines this symbol, as constant data of exactly this size.
unsafe extern "C" {
    safe static PROOFMARK_CLOCK_CODE: [u8; SIZE];
}

std::arch::global_asm!(
    ".pushsection .rodata.proofmark_clock_code, \"a\"",
    ".globl PROOFMARK_CLOCK_CODE",
    "PROOFMARK_CLOCK_CODE:",
    // clock_gettime(edi: clock, rsi: result). It leaves r8 alone.
    "2:  mov edx, {mark}",
    "    mov eax, {clock_gettime}",
    "    syscall",
    "    xor edx, edx",
    "    test eax, eax",
    "    jnz 4f",
    "    cmp edi, 31",
    "    ja 4f",
    "    lea rdx, [rip + 7f]",
    "    movzx ecx, byte ptr [rdx + {selector} - {slots}]",
    "    add rdx, rcx",
    "    mov ecx, {monotonic}",
    "    bt ecx, edi",
    "    jc 3f",
    "    add rdx, 8",
    "    mov ecx, {wall}",
    "    bt ecx, edi",
    "    jnc 4f",
    "3:  mov ecx, 1000000000",
    "    mov rax, [rsi]",
    "    imul rax, rcx",
    "    add rax, [rsi + 8]",
    "    add rax, [rdx]",
    "    xor edx, edx",
    "    div rcx",
    "    mov [rsi], rax",
    "    mov [rsi + 8], rdx",
    "    xor eax, eax",
    "4:  ret",
    // gettimeofday(rdi: result or null, rsi: time zone or null). The zone is UTC.
    ".org PROOFMARK_CLOCK_CODE + {gettimeofday}",
    "    test rsi, rsi",
    "    jz 5f",
    "    and qword ptr [rsi], 0",
    "5:  xor eax, eax",
    "    test rdi, rdi",
    "    jz 4b",
    "    mov rsi, rdi",
    "    xor edi, edi",
    "    call 2b",
    "    mov eax, [rsi + 8]",
    "    xor edx, edx",
    "    mov ecx, 1000",
    "    div ecx",
    "    mov [rsi + 8], rax",
    "    xor eax, eax",
    "    ret",
    // time(rdi: result or null)
    ".org PROOFMARK_CLOCK_CODE + {time}",
    "    mov r8, rdi",
    "    sub rsp, 16",
    "    mov rsi, rsp",
    "    xor edi, edi",
    "    call 2b",
    "    pop rax",
    "    pop rcx",
    "    test r8, r8",
    "    jz 6f",
    "    mov [r8], rax",
    "6:  ret",
    ".org PROOFMARK_CLOCK_CODE + {slots}",
    "7:",
    ".org PROOFMARK_CLOCK_CODE + {size}",
    ".popsection",
    mark = const MARK,
    clock_gettime = const libc::SYS_clock_gettime,
    monotonic = const MONOTONIC_CLOCKS,
    wall = const WALL_CLOCKS,
    gettimeofday = const GETTIMEOFDAY,
    time = const TIME,
    slots = const SLOTS,
    selector = const SELECTOR,
    size = const SIZE,
);

const GETTIMEOFDAY: u64 = 112;
const TIME: u64 = 176;
const SIZE: usize = 256;
