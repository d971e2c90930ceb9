//! Reads the text of a backtrace. Stable Rust has no other access to its frames.

use proofmark_base::panic_text::line_in;
use proofmark_base::symbols::short_name;

/// A function in a backtrace.
pub(super) struct Frame {
    /// Its name, without type arguments.
    pub function: String,
    /// The text ` at FILE:LINE:COLUMN`, which is empty without debug information.
    pub place: String,
}

/// Returns the frames of a backtrace, the innermost first.
pub(super) fn parse(backtrace: &str) -> Vec<Frame> {
    let mut frames = Vec::new();
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let Some((_, function)) = line.split_once(": ") else { continue };
        let place = lines.next_if(|line| line.starts_with("at ")).map_or_default(|line| format!(" {line}"));
        frames.push(Frame { function: short_name(function), place });
    }
    frames
}

impl Frame {
    /// Returns the path of its file, and its line.
    pub(super) fn line(&self) -> Option<(String, usize)> {
        line_in(self.place.strip_prefix(" at ")?).map(|(file, line)| (file.to_owned(), line))
    }

    pub(super) fn crate_name(&self) -> &str {
        self.function.trim_start_matches('<').split("::").next().unwrap_or_default()
    }

    /// Returns the last part of the function's path.
    pub(super) fn name(&self) -> &str {
        match self.function.rsplit("::").next().unwrap_or_default() {
            "drop_glue" | "drop_in_place" => "drop",
            name => name,
        }
    }
}

#[cfg(feature = "scheduler")]
impl Frame {
    /// Returns whether the frame belongs to the standard library or to the C library.
    pub(super) fn is_std(&self) -> bool {
        if self.place.is_empty() {
            return !self.function.contains("::") || ["std", "core", "alloc"].contains(&self.crate_name());
        }
        ["/rustc/", "/rustlib/", "/rust/deps/"].iter().any(|folder| self.place.contains(folder))
            || !self.place.contains(".rs:")
    }

    pub(super) fn is_ours(&self) -> bool {
        if self.place.is_empty() {
            return ["proofmark_threads", "proofmark_hooks"].contains(&self.crate_name());
        }
        ["harness/threads/src/", "harness/hooks/src/"].iter().any(|folder| self.place.contains(folder))
    }

    /// Returns whether the frame is known not to come from a dependency that Cargo has downloaded.
    pub(super) fn is_local(&self) -> bool {
        !self.place.is_empty() && !self.place.contains(REGISTRY) && !self.place.contains("/git/checkouts/")
    }

    pub(super) fn is_closure(&self) -> bool {
        self.function.contains("closure#")
    }

    /// Returns whether another crate defines the function, as a method of one of this crate's traits.
    pub(super) fn implements_trait_of(&self, crate_name: &str) -> bool {
        self.crate_name() != crate_name && self.function.contains(&format!(" as {crate_name}::"))
    }

    /// Returns a text that is the same for the frames of one package.
    pub(super) fn package(&self) -> &str {
        self.place.rsplit_once("/src/").map_or_else(|| self.crate_name(), |(folder, _)| folder)
    }

    /// Returns a text such as `lib.rs:12`.
    pub(super) fn file_and_line(&self) -> Option<String> {
        let mut parts = self.place.strip_prefix(" at ")?.rsplit('/').next()?.split(':');
        Some(format!("{}:{}", parts.next()?, parts.next()?))
    }

    /// Returns the function and its place. The path of a dependency starts with its name and version.
    pub(super) fn describe(&self) -> String {
        match self.place.split_once(REGISTRY).and_then(|(_, rest)| rest.split_once('/')) {
            Some((_, path)) => format!("{} at {path}", self.function),
            None => format!("{}{}", self.function, self.place),
        }
    }
}

#[cfg(feature = "scheduler")]
const REGISTRY: &str = "/registry/src/";
