//! Draws a ring, or a change between two rings, as SVG. Position 0 is at the top, and positions increase clockwise.

use crate::Ring;
use crate::cli::diff::moved;
use crate::cli::output::{count, escape, percent, shorten};
use std::collections::BTreeMap;
use std::f64::consts::TAU;
use std::fmt::{self, Display, Formatter};

/// An SVG document with the ring on the left and a legend on the right.
pub(crate) struct Drawing<'a> {
    old: &'a Ring,
    new: Option<&'a Ring>,
    servers: BTreeMap<&'a str, Server>,
}

#[derive(Default)]
struct Server {
    colour: String,
    /// The shares on the old and the new ring.
    shares: [Option<f64>; 2],
}

impl<'a> Drawing<'a> {
    pub(crate) fn new(old: &'a Ring, new: Option<&'a Ring>) -> Self {
        let mut servers = BTreeMap::<_, Server>::new();
        for (column, ring) in [old].into_iter().chain(new).enumerate() {
            for (member, share) in ring.shares() {
                servers.entry(member.name()).or_default().shares[column] = Some(share);
            }
        }
        for (number, server) in servers.values_mut().enumerate() {
            // Steps of the golden angle keep the hues of neighbours apart.
            let generated = || format!("hsl({},60%,{}%)", number * 137 % 360, 35 + number % 3 * 15);
            server.colour = COLOURS.get(number).map_or_else(generated, ToString::to_string);
        }
        Self { old, new, servers }
    }

    /// Draws a circular band. Each step has the colour of the server that `owner` returns for its middle.
    ///
    /// A step is narrower than a pixel. Sampling bounds the size of the file for any number of arcs.
    fn band(
        &self,
        f: &mut Formatter<'_>,
        radius: f64,
        width: u32,
        owner: impl Fn(u64) -> Option<&'a str>,
    ) -> fmt::Result {
        let step = u64::MAX / STEPS as u64;
        let owners: Vec<_> = (0..STEPS as u64).map(|i| owner(i * step + step / 2)).collect();
        let point = |step: usize| {
            let (sin, cos) = (TAU * step as f64 / STEPS as f64).sin_cos();
            format!("{:.2} {:.2}", CENTRE + radius * sin, CENTRE - radius * cos)
        };
        let mut paths = BTreeMap::<_, Vec<_>>::new();
        let mut start = 0;
        // An SVG arc cannot be a full circle, so long runs are split.
        for run in owners.chunk_by(PartialEq::eq).flat_map(|run| run.chunks(STEPS / 4)) {
            if let Some(name) = run[0] {
                let arc = format!("M{}A{radius} {radius} 0 0 1 {}", point(start), point(start + run.len()));
                paths.entry(name).or_default().push(arc);
            }
            start += run.len();
        }
        writeln!(f, r#"<g fill="none" stroke-width="{width}">"#)?;
        for (name, arcs) in paths {
            let colour = &self.servers[name].colour;
            writeln!(f, r#"<path stroke="{colour}" d="{}"><title>{}</title></path>"#, arcs.concat(), xml(name))?;
        }
        writeln!(f, "</g>")
    }

    /// Draws the bands and the caption inside them.
    fn rings(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let before = |position| self.old.owner_at(position).name();
        let caption = if let Some(new) = self.new {
            let after = |position| new.owner_at(position).name();
            self.band(f, 245.0, 36, |position| Some(before(position)))?;
            self.band(f, 203.0, 36, |position| Some(after(position)).filter(|&name| name != before(position)))?;
            self.band(f, 161.0, 36, |position| Some(after(position)))?;
            let moved = format!("{} of the ring moves", percent(moved(self.old, new)));
            vec![moved, "outside: before".into(), "middle: arcs that move".into(), "inside: after".into()]
        } else {
            self.band(f, 233.0, 60, |position| Some(before(position)))?;
            vec![count(self.servers.len(), "server"), Ring::ALGORITHM.into()]
        };
        for (row, line) in caption.iter().enumerate() {
            let y = CENTRE + 22.0 * (row as f64 - caption.len() as f64 / 2.0) + 16.0;
            let weight = if row == 0 { "bold" } else { "normal" };
            writeln!(f, r#"<text x="{CENTRE}" y="{y}" text-anchor="middle" font-weight="{weight}">{line}</text>"#)?;
        }
        Ok(())
    }

    /// Draws the first servers with their shares. The first column of shares ends at `right`.
    fn legend(&self, f: &mut Formatter<'_>, right: usize) -> fmt::Result {
        let titles = self.share_titles();
        let cell = |f: &mut Formatter<'_>, column: usize, y: usize, text: &str| {
            writeln!(f, r#"<text x="{}" y="{y}" text-anchor="end">{text}</text>"#, right + column * COLUMN_WIDTH)
        };
        let mut y = (SIZE - ROW_HEIGHT * self.servers.len().min(LEGEND_ROWS)) / 2;
        for (column, title) in titles.iter().enumerate() {
            cell(f, column, y, title)?;
        }
        for (name, server) in self.servers.iter().take(LEGEND_ROWS) {
            y += ROW_HEIGHT;
            writeln!(f, r#"<rect x="{SIZE}" y="{}" width="14" height="14" fill="{}"/>"#, y - 12, server.colour)?;
            writeln!(f, r#"<text x="{NAME_LEFT}" y="{y}">{}</text>"#, xml(&label(name)))?;
            for (column, share) in server.shares[..titles.len()].iter().enumerate() {
                cell(f, column, y, &share.map_or_else(|| "-".to_owned(), percent))?;
            }
        }
        if let more @ 1.. = self.servers.len().saturating_sub(LEGEND_ROWS) {
            writeln!(f, r#"<text x="{NAME_LEFT}" y="{}">and {more} more</text>"#, y + ROW_HEIGHT)?;
        }
        Ok(())
    }

    fn share_titles(&self) -> &'static [&'static str] {
        if self.new.is_some() { &["before", "after"] } else { &["share"] }
    }
}

impl Display for Drawing<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        // Characters outside ASCII may be twice as wide.
        let columns = |name: &&str| label(name).chars().map(|c| if c.is_ascii() { 1 } else { 2 }).sum::<usize>();
        let longest = self.servers.keys().take(LEGEND_ROWS).map(columns).max().unwrap_or(0);
        let right = NAME_LEFT + longest * CHARACTER_WIDTH + COLUMN_WIDTH;
        let width = right + (self.share_titles().len() - 1) * COLUMN_WIDTH + 20;
        write!(f, r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{SIZE}" "#)?;
        writeln!(f, r#"viewBox="0 0 {width} {SIZE}" font-family="monospace" font-size="14" role="img">"#)?;
        writeln!(f, "<title>Hash ring with {}</title>", count(self.old.members().len(), "server"))?;
        writeln!(f, r#"<rect width="100%" height="100%" fill="white"/>"#)?;
        self.rings(f)?;
        self.legend(f, right)?;
        writeln!(f, "</svg>")
    }
}

fn label(name: &str) -> String {
    shorten(&escape(name), 64)
}

/// Escapes the text of an element.
fn xml(text: &str) -> String {
    escape(text).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Width and height of the ring's area, in pixels.
const SIZE: usize = 560;
const CENTRE: f64 = SIZE as f64 / 2.0;
const STEPS: usize = 3600;
const LEGEND_ROWS: usize = 22;
const ROW_HEIGHT: usize = 22;
const NAME_LEFT: usize = SIZE + 22;
const CHARACTER_WIDTH: usize = 9;
const COLUMN_WIDTH: usize = 80;
/// Okabe and Ito's palette for readers with colour blindness.
const COLOURS: [&str; 8] = ["#0072b2", "#e69f00", "#000000", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#f0e442"];
