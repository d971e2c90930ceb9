//! The elements of a picture. Only this file and its template write markup, and they escape every text.

use super::Style;
use crate::Outcome;
use askama::Template;
use askama::filters::{Html, escape};
use std::fmt::Write as _;

/// A picture, in pixels.
pub(super) struct Picture {
    pub(super) width: usize,
    pub(super) height: usize,
    /// The names of vertical lanes, which stay in view while the page scrolls.
    pub(super) header: Option<Canvas>,
    pub(super) body: Canvas,
}

/// SVG elements. Later ones cover earlier ones. Their classes are those of `timeline.css`.
#[derive(Default)]
pub(super) struct Canvas {
    markup: String,
}

impl Picture {
    pub(super) fn svg(&self, title: &str, id: &str, is_file: bool) -> String {
        #[derive(Template)]
        #[template(path = "timeline.svg")]
        struct Svg<'a> {
            picture: &'a Picture,
            title: &'a str,
            id: &'a str,
            is_file: bool,
        }
        Svg { picture: self, title, id, is_file }.render().expect("every part of the picture is text or a number")
    }

    /// Adds entries below the picture, side by side as far as they fit. A long one takes several lines.
    pub(super) fn add_key(&mut self, key: &[(Style, String)]) {
        let columns = characters_in(self.width.saturating_sub(2 * MARGIN + SWATCH)).max(1);
        let mut x = self.width;
        for (style, text) in key {
            let text = format!("{}{text}", style.sign());
            if x + SWATCH + width_of(&text) + MARGIN > self.width {
                x = MARGIN;
                self.height += LINE;
            }
            let top = self.height - MARGIN - style.thickness() / 2;
            self.body.path(style.class(), &rectangle(x, top, SWATCH - 8, style.thickness()), "");
            let characters: Vec<_> = text.chars().collect();
            for (index, line) in characters.chunks(columns).enumerate() {
                self.height += if index == 0 { 0 } else { LINE };
                self.body.text("muted", x + SWATCH, self.height - MARGIN, &line.iter().collect::<String>());
            }
            x += SWATCH + width_of(&text) + MARGIN;
        }
    }
}

impl Canvas {
    pub(super) fn path(&mut self, class: &str, outline: &str, tooltip: &str) {
        _ = writeln!(self.markup, r#"<path class="{class}" d="{outline}">{}</path>"#, title(tooltip));
    }

    /// Writes a line of text, whose middle is at the height `y`.
    pub(super) fn text(&mut self, class: &str, x: usize, y: usize, text: &str) {
        self.text_within(class, x, y, text, width_of(text));
    }

    /// Writes a line of text of at most `room` pixels. If it has to be shortened, its tooltip has all of it.
    pub(super) fn text_within(&mut self, class: &str, x: usize, y: usize, text: &str, room: usize) {
        let shown = shortened(text, characters_in(room));
        let tooltip = title(if shown == text { "" } else { text });
        _ = writeln!(self.markup, r#"<text class="{class}" x="{x}" y="{}">{tooltip}{}</text>"#, y + 4, escaped(&shown));
    }

    /// Adds elements that inherit the colour of a class, and to which a link can lead.
    pub(super) fn group(&mut self, class: &str, id: &str, elements: &Self) {
        _ = writeln!(self.markup, r#"<g class="{class}" id="{}">{}</g>"#, escaped(id), elements.markup);
    }
}

impl Style {
    pub(super) fn class(self) -> &'static str {
        match self {
            Self::Plain => "plain",
            Self::Muted => "muted",
            Self::Operation(outcome) => outcome.name(),
            Self::Involved(Outcome::Ok) => "involved",
            Self::Involved(Outcome::Fail) => "involved fail",
            Self::Involved(Outcome::Info) => "involved info",
            Self::Samples(Outcome::Ok) => "samples ok",
            Self::Samples(Outcome::Fail) => "samples fail",
            Self::Samples(Outcome::Info) => "samples info",
            Self::Holder => "holder",
            Self::Fault => "fault",
            Self::IdleFault => "idle",
        }
    }

    /// Returns the symbol in front of a label.
    pub(super) fn sign(self) -> &'static str {
        match self {
            Self::Operation(Outcome::Fail) | Self::Involved(Outcome::Fail) => "✕ ",
            Self::Operation(Outcome::Info) | Self::Involved(Outcome::Info) => "? ",
            _ => "",
        }
    }

    pub(super) fn thickness(self) -> usize {
        if matches!(self, Self::Plain | Self::Muted | Self::Operation(_) | Self::Samples(_)) { 6 } else { 12 }
    }

    pub(super) fn is_fault(self) -> bool {
        matches!(self, Self::Fault | Self::IdleFault)
    }
}

/// Returns a text of at most this number of characters. It ends with an ellipsis if some were left out.
pub fn shortened(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        return text.to_owned();
    }
    text.chars().take(most.saturating_sub(1)).chain(['…']).collect()
}

pub(super) fn rectangle(x: usize, y: usize, width: usize, height: usize) -> String {
    format!("M{x} {y}h{width}v{height}h-{width}z")
}

pub(super) fn width_of(text: &str) -> usize {
    (text.chars().count() * CHARACTER_TENTHS).div_ceil(10)
}

/// Returns the room for the names of lanes, in which a very long one is shortened.
pub(super) fn room_for(names: &[String]) -> usize {
    names.iter().map(|name| width_of(name)).max().unwrap_or(0).min(LONGEST_NAME)
}

fn characters_in(width: usize) -> usize {
    width * 10 / CHARACTER_TENTHS
}

fn title(tooltip: &str) -> String {
    if tooltip.is_empty() { String::new() } else { format!("<title>{}</title>", escaped(tooltip)) }
}

/// Escapes markup, and replaces the characters that XML forbids.
fn escaped(text: &str) -> String {
    let is_forbidden = |c: char| (c < ' ' && !c.is_ascii_whitespace()) || matches!(c, '\x0c' | '\u{fffe}' | '\u{ffff}');
    let Ok(text) = escape(text.replace(is_forbidden, "\u{fffd}"), Html);
    text.to_string()
}

pub(super) const MARGIN: usize = 16;
/// The height of a line of text.
pub(super) const LINE: usize = 20;
/// The width of a character of the fixed-width font, in tenths of a pixel.
const CHARACTER_TENTHS: usize = 73;
const LONGEST_NAME: usize = 300;
/// The room for the sample of a style in the key.
const SWATCH: usize = 28;
