// The functions that `-Cpasses=tsan` calls in place of atomic instructions. Each makes the real access.
//
// If the program has proofmark's scheduler, they also tell it before and after the access. They are in C because they
// must link into programs without any crate of ours, and stable Rust has no weak symbols.

#include <stdint.h>

#pragma GCC visibility push(hidden)

// These numbers and signatures are those of harness/hooks/src/symbols/atomics.rs.
enum kind { LOAD, STORE, SWAP, ADD, SUB, AND, OR, XOR, NAND, EXCHANGE, FAILED_EXCHANGE };
enum answer { UNSCHEDULED, SCHEDULED, FAIL };
__attribute__((weak)) enum answer proofmark_before_atomic(const void *address, enum kind kind, const void *caller);
__attribute__((weak)) void proofmark_after_atomic(const void *address, enum kind kind, uint64_t old, uint64_t new);
__attribute__((weak)) void proofmark_fail_exchange(const void *caller);

#define ORDER __ATOMIC_SEQ_CST
#define CALLER __builtin_return_address(0)
#define BEFORE(kind) (proofmark_before_atomic ? proofmark_before_atomic(address, kind, CALLER) : UNSCHEDULED)

#define MODIFY(type, name, kind, builtin, result)                                                                      \
    type name(type *address, type operand) {                                                                           \
        enum answer answer = BEFORE(kind);                                                                             \
        type old = builtin(address, operand, ORDER);                                                                   \
        if (answer != UNSCHEDULED) proofmark_after_atomic(address, kind, old, (type)(result));                         \
        return old;                                                                                                    \
    }

#define DEFINE(bits, type)                                                                                             \
    type __tsan_atomic##bits##_load(type *address) {                                                                   \
        enum answer answer = BEFORE(LOAD);                                                                             \
        type value = __atomic_load_n(address, ORDER);                                                                  \
        if (answer != UNSCHEDULED) proofmark_after_atomic(address, LOAD, value, value);                                \
        return value;                                                                                                  \
    }                                                                                                                  \
    type __tsan_atomic##bits##_compare_exchange_val(type *address, type expected, type new) {                          \
        enum answer answer = BEFORE(EXCHANGE);                                                                         \
        type old = __sync_val_compare_and_swap(address, expected, answer == FAIL ? expected : new);                    \
        if (answer == UNSCHEDULED) return old;                                                                         \
        if (answer == SCHEDULED && old == expected) {                                                                  \
            proofmark_after_atomic(address, EXCHANGE, old, new);                                                       \
            return old;                                                                                                \
        }                                                                                                              \
        proofmark_after_atomic(address, FAILED_EXCHANGE, old, old);                                                    \
        if (old == expected) proofmark_fail_exchange(CALLER);                                                          \
        return old;                                                                                                    \
    }                                                                                                                  \
    MODIFY(type, __tsan_atomic##bits##_store, STORE, __atomic_exchange_n, operand)                                     \
    MODIFY(type, __tsan_atomic##bits##_exchange, SWAP, __atomic_exchange_n, operand)                                   \
    MODIFY(type, __tsan_atomic##bits##_fetch_add, ADD, __atomic_fetch_add, old + operand)                              \
    MODIFY(type, __tsan_atomic##bits##_fetch_sub, SUB, __atomic_fetch_sub, old - operand)                              \
    MODIFY(type, __tsan_atomic##bits##_fetch_and, AND, __atomic_fetch_and, old & operand)                              \
    MODIFY(type, __tsan_atomic##bits##_fetch_or, OR, __atomic_fetch_or, old | operand)                                 \
    MODIFY(type, __tsan_atomic##bits##_fetch_xor, XOR, __atomic_fetch_xor, old ^ operand)                              \
    MODIFY(type, __tsan_atomic##bits##_fetch_nand, NAND, __atomic_fetch_nand, ~(old & operand))

DEFINE(8, uint8_t)
DEFINE(16, uint16_t)
DEFINE(32, uint32_t)
DEFINE(64, uint64_t)

#ifdef __x86_64__
// `cmpxchg16b` is the only wider access of stable Rust. Both halves go into the number that stands for a value.
static uint64_t fold(unsigned __int128 value) { return (uint64_t)value + (uint64_t)(value >> 64) * 0x9e3779b97f4a7c15; }

__attribute__((target("cx16"))) __int128 __tsan_atomic128_compare_exchange_val(__int128 *address, __int128 expected,
                                                                               __int128 new) {
    enum answer answer = BEFORE(EXCHANGE);
    __int128 old = __sync_val_compare_and_swap(address, expected, new);
    if (answer == UNSCHEDULED) return old;
    if (old == expected) {
        proofmark_after_atomic(address, EXCHANGE, fold(old), fold(new));
    } else {
        proofmark_after_atomic(address, FAILED_EXCHANGE, fold(old), fold(old));
    }
    return old;
}
#endif

void __tsan_atomic_thread_fence(void) { __atomic_thread_fence(ORDER); }
void __tsan_atomic_signal_fence(void) {}
