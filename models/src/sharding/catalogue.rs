//! The constants of sharding, and their validation.

use super::bounds;
use super::mutants::{Bug, MUTANTS};
use super::{ARCS, KEYS, NODES, ROUTERS, Sharding, VIEWS, WRITES};
use proofmark_model_parts::declare::{choice, number, switch};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

impl Catalogued for Sharding {
    type Bug = Bug;

    const NAME: &'static str = "sharding";
    const ABOUT: &'static str = "Sharding (MongoDB's chunk migration; Adya et al., Slicer): ranges of keys (arcs) are \
                                 handed off between nodes in numbered views, with requests in flight, crashes and \
                                 stale routers.";
    const STEPPING: &'static str = "nodes=3 arcs=2 keys=2 views=4 writes=3 crashes=2 clean-up=true";
    const MUTANTS: &'static [Mutant<Bug>] = MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("nodes", 2, NODES, "how many nodes there are"),
            number("arcs", 1, ARCS, "how many arcs there are"),
            number("keys", 1, KEYS, "how many keys all arcs have together"),
            number("views", 2, VIEWS, "how many views there may be"),
            number("routers", 1, ROUTERS, "how many routers there are"),
            number("writes", 0, WRITES, "how many writes clients make"),
            number("crashes", 0, 3, "how many crashes there may be"),
            choice(
                "disk",
                &["synchronous", "asynchronous"],
                "whether writes and received copies are durable at once, or only after a sync",
            ),
            number("reads", 0, 2, "how many snapshot reads of all keys may begin"),
            switch("clean-up", "whether nodes delete the data of arcs that they have handed off"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [arcs, keys] = ["arcs", "keys"].map(|name| constants.number(name));
        let [views, writes, crashes, reads] =
            ["views", "writes", "crashes", "reads"].map(|name| constants.number(name));
        if keys < arcs {
            return Err(ConstantError::new(format!(
                "{keys} keys cannot be in {arcs} arcs: each arc has a key, so `keys` is at least `arcs`"
            )));
        }
        if reads > 0 && writes == 0 {
            return Err(ConstantError::new(
                "there is nothing to read without writes: set `writes` to at least 1, or `reads` to 0",
            ));
        }
        if crashes == 0 && constants.choice("disk") == "asynchronous" {
            return Err(ConstantError::new(
                "an asynchronous disk matters only in a crash: set `crashes` to at least 1",
            ));
        }
        Ok(Self {
            nodes: constants.number("nodes"),
            arcs,
            keys,
            views,
            routers: constants.number("routers"),
            writes,
            crashes: crashes as u8,
            synchronous: constants.choice("disk") == "synchronous",
            reads: reads as u8,
            clean_up: constants.is("clean-up"),
            bug,
        })
    }
}
