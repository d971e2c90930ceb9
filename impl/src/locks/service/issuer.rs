//! The cluster that has issued a sequencer.

use std::fmt;
use std::str::FromStr;

/// The cluster that has issued a sequencer. A fence can compare only the sequencers of related clusters.
///
/// As text, it is the ID in 8 hexadecimal digits, followed by a hyphen and the lineage in hexadecimal if that is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Issuer {
    /// The cluster's ID. A restore changes it, and two clusters that were founded with the same addresses share it.
    pub cluster: u32,
    /// A random number that a new cluster draws, and that its snapshots pass on to restored clusters. It is unknown to
    /// a node of release `f92a1dbb`, and after the restore of a snapshot that such a node has saved.
    pub lineage: Option<u64>,
}

impl fmt::Display for Issuer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}", self.cluster)?;
        self.lineage.map_or(Ok(()), |lineage| write!(f, "-{lineage:x}"))
    }
}

impl FromStr for Issuer {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (cluster, lineage) = text.split_once('-').unzip();
        Ok(Self {
            cluster: u32::from_str_radix(cluster.unwrap_or(text), 16)?,
            lineage: lineage.map(|digits| u64::from_str_radix(digits, 16)).transpose()?,
        })
    }
}
