//! The members of a ring.

/// A server on a [`Ring`](crate::Ring).
///
/// ```
/// # use proofmark_ring_core as proofmark_ring;
/// let member = proofmark_ring::Member::new("10.0.0.1:11211").with_weight(2).with_domain("rack-1");
/// assert_eq!((member.weight(), member.domain()), (2, Some("rack-1")));
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Member {
    name: String,
    weight: u32,
    domain: Option<String>,
}

impl Member {
    /// Largest length of a name, in bytes.
    pub const MAX_NAME_LEN: usize = 512;

    /// Creates a member with weight 1 that is alone in its failure domain.
    ///
    /// The bytes of the name determine the member's positions, so another spelling moves keys.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), weight: 1, domain: None }
    }

    /// Sets the weight. The number of virtual nodes, and thus the expected share of the keys, is proportional to it.
    #[must_use]
    pub fn with_weight(self, weight: u32) -> Self {
        Self { weight, ..self }
    }

    /// Sets the failure domain, such as a rack or a zone. It affects replicas, but never the owner of a key.
    #[must_use]
    pub fn with_domain(self, domain: impl Into<String>) -> Self {
        Self { domain: Some(domain.into()), ..self }
    }

    /// Returns the name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the weight.
    pub fn weight(&self) -> u32 {
        self.weight
    }

    /// Returns the failure domain, if one was set.
    pub fn domain(&self) -> Option<&str> {
        self.domain.as_deref()
    }
}
