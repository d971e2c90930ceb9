//! Advice for a search that is slow because it was compiled without optimisation.

use proofmark_check::{Progress, Watch};
use std::io::{self, Write as _};
use std::sync::Once;
use std::time::Duration;

/// Returns whether the calling crate is optimised. The inner loops of a search are compiled there.
///
/// No `cfg` has the level of optimisation, and a build script would see only that of this crate. So this tests whether
/// two variables with disjoint lifetimes share a place on the stack, which takes an optimiser. It cannot be an inlined
/// function, since an unoptimised crate does not record the lifetimes of its variables.
#[doc(hidden)]
#[macro_export]
macro_rules! is_optimised {
    () => {{
        #[inline(never)]
        fn reuses_stack() -> bool {
            use ::std::hint::black_box;
            let first = black_box(black_box(&mut [0_u8; 256]).as_ptr().addr());
            let second = black_box(black_box(&mut [0_u8; 256]).as_ptr().addr());
            first == second
        }
        reuses_stack()
    }};
}

/// An observer that prints the advice once for each process.
pub(crate) struct SlowBuild {
    pub(crate) is_optimised: bool,
}

impl SlowBuild {
    fn is_due(&self, elapsed: Duration) -> bool {
        !self.is_optimised && elapsed >= DELAY
    }
}

impl Watch for SlowBuild {
    fn progress(&self, progress: &Progress) {
        static ADVICE: Once = Once::new();
        if self.is_due(progress.elapsed) {
            ADVICE.call_once(|| {
                let package = std::env::var("CARGO_PKG_NAME").unwrap_or_else(|_| "YOUR-PACKAGE".to_owned());
                // libtest would hold back the text of `eprintln!` until the test ends, and drop it if the test passes.
                let _ = io::stderr().write_all(advice(&package).as_bytes());
            });
        }
    }

    fn interrupted(&self) -> bool {
        false
    }
}

fn advice(package: &str) -> String {
    let allocator = if cfg!(feature = "mimalloc") { "libmimalloc-sys.opt-level = 3\n" } else { "" };
    format!(
        "\nnote: this search is slow because it is not optimised. Add these lines to the Cargo.toml of your workspace:\n\n\
         [profile.test.package]\n\
         {package}.opt-level = 3\n\
         proofmark-check.opt-level = 3\n\
         proofmark-engine.opt-level = 3\n\
         foldhash.opt-level = 3\n\
         {allocator}\n"
    )
}

/// Time of a search after which the advice is printed.
const DELAY: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_unoptimised_search_gets_the_advice() {
        assert!(SlowBuild { is_optimised: false }.is_due(DELAY));
        assert!(!SlowBuild { is_optimised: false }.is_due(DELAY / 2));
        assert!(!SlowBuild { is_optimised: true }.is_due(DELAY * 100));
    }

    /// The profile `dev` does not optimise this crate, and `release` does.
    #[test]
    fn the_profile_is_detected() {
        assert_eq!(is_optimised!(), !cfg!(debug_assertions));
    }

    #[test]
    fn the_recommended_profile_has_the_same_lines() {
        let page = include_str!("../../../docs/start/install.md");
        let advice = advice("my-package");
        let (_, profile) = advice.rsplit_once(":\n\n").unwrap();
        for line in profile.lines() {
            assert!(page.lines().any(|other| other == line), "docs/start/install.md lacks {line}");
        }
    }
}
