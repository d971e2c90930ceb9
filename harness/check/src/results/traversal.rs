//! The order in which a check has searched, and the reason for it.

use serde::Serialize;

/// The search that has produced an outcome. All but the first follow from
/// [`SearchStrategy::DepthFirst`](crate::SearchStrategy::DepthFirst).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Traversal {
    /// Breadth first, as by default.
    #[default]
    BreadthFirst,
    /// Depth first. It has found no violation.
    DepthFirst,
    /// Breadth first, because the search is Stateright's, or that of a custom `Subject`.
    BreadthFirstForEngine,
    /// Breadth first, because a limit on the depth needs the shortest paths.
    BreadthFirstForDepthLimit,
    /// Breadth first, because liveness properties need that under a limit, or to look beyond the boundary.
    BreadthFirstForLiveness,
    /// Breadth first, because `Hash` omits variables. Of the states that count as one, a depth-first search could
    /// explore one that is nearer to the model's boundary.
    BreadthFirstForPartialHash,
    /// Breadth first, because the search uses a disk or several processes.
    BreadthFirstForScale,
    /// Breadth first, after the depth-first search has met a path so long that the model may be infinite.
    BreadthFirstAfterLongPath,
    /// Breadth first, after the depth-first search has found a violation or a panic.
    BreadthFirstAfterViolation,
    /// The same, but the breadth-first search has not found that violation. Its counterexample is that of the
    /// depth-first search, shrunk.
    DepthFirstCounterexample,
}

impl Traversal {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Returns a sentence for the user; `None` for the default search.
    pub fn remark(self) -> Option<&'static str> {
        Some(match self {
            Self::BreadthFirst => return None,
            Self::DepthFirst => "searched depth first",
            Self::BreadthFirstForEngine => "searched breadth first, because this engine has no other search",
            Self::BreadthFirstForDepthLimit => "searched breadth first, because the depth is limited",
            Self::BreadthFirstForLiveness => {
                "searched breadth first, because liveness properties need that at a limit or the boundary"
            }
            Self::BreadthFirstForPartialHash => "searched breadth first, because the model's Hash omits variables",
            Self::BreadthFirstForScale => "searched breadth first, because a disk or several processes need that",
            Self::BreadthFirstAfterLongPath => {
                "searched breadth first, because the model has very long paths or is infinite"
            }
            Self::BreadthFirstAfterViolation => "searched again breadth first, to find a shortest counterexample",
            Self::DepthFirstCounterexample => {
                "only the depth-first search found the violation, so its counterexample is shrunk, and may not be the \
                 shortest"
            }
        })
    }
}
