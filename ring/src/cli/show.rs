//! `ring show`: each server's share of the ring.

use crate::cli::Result;
use crate::cli::input::Input;
use crate::cli::output::Align::{Left, Right};
use crate::cli::output::{Report, count, percent, table};
use crate::{Member, Ring};
use serde_json::{Value, json};
use std::path::Path;

struct Shares {
    ring: Ring,
    virtual_nodes: u32,
}

pub(crate) fn run(input: &mut Input, list: &Path) -> Result<Box<dyn Report>> {
    Ok(Box::new(Shares { ring: input.ring(list)?, virtual_nodes: input.virtual_nodes }))
}

/// Returns each member with the share that its weight entitles it to.
pub(crate) fn fair_shares(ring: &Ring) -> impl Iterator<Item = (&Member, f64)> {
    let total: f64 = ring.members().iter().map(|member| f64::from(member.weight())).sum();
    ring.members().iter().map(move |member| (member, f64::from(member.weight()) / total))
}

impl Shares {
    /// Returns each member with its share, and with the ratio of that to its fair share.
    fn rows(&self) -> impl Iterator<Item = (&Member, f64, f64)> {
        self.ring
            .shares()
            .zip(fair_shares(&self.ring))
            .map(|((member, share), (_, fair))| (member, share, share / fair))
    }

    fn max_load(&self) -> f64 {
        self.rows().map(|(_, _, load)| load).fold(0.0, f64::max)
    }
}

impl Report for Shares {
    fn text(&self) -> String {
        let rows = self.rows().map(|(member, share, load)| {
            let domain = member.domain().unwrap_or("-");
            [member.name().into(), member.weight().to_string(), domain.into(), percent(share), format!("{load:.2}")]
        });
        format!(
            "{}\n{}, {} per unit of weight, {}\nhighest load: {:.2} times the fair share\n",
            table([("server", Left), ("weight", Right), ("domain", Left), ("share", Right), ("load", Right)], rows),
            count(self.ring.members().len(), "server"),
            count(self.virtual_nodes as usize, "virtual node"),
            Ring::ALGORITHM,
            self.max_load(),
        )
    }

    fn json(&self) -> Value {
        let servers = self.rows().map(|(member, share, load)| {
            let (name, weight, domain) = (member.name(), member.weight(), member.domain());
            json!({ "name": name, "weight": weight, "domain": domain, "share": share, "load": load })
        });
        json!({ "servers": servers.collect::<Value>(), "max_load": self.max_load() })
    }
}
