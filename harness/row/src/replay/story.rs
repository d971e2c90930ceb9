//! A script that the explorer plays, with its comments as captions.

use super::script::{Statement, split};
use proofmark_input::excerpt::FileError;
use std::collections::BTreeMap;

/// A script with a title.
pub struct Story {
    /// The title in the list of stories.
    pub title: &'static str,
    /// The text of the script.
    pub script: String,
}

impl Story {
    /// Returns the story of a script, as `include_str!` has read it.
    pub fn new(title: &'static str, script: &str) -> Self {
        Self { title, script: proofmark_input::text::normalize(script) }
    }

    /// Returns the name of the script's model, which is empty if it names none.
    ///
    /// # Errors
    /// If a line is malformed.
    pub fn model(&self) -> Result<&str, FileError> {
        let (header, _) = split(&self.script).map_err(|wrong| wrong.show(self.title, &self.script))?;
        Ok(header.iter().find(|(key, _)| *key == "model").map_or("", |(_, model)| model))
    }

    /// Returns the comment at the top of the script.
    pub fn about(&self) -> String {
        comments(&self.script[..self.header_offset()])
    }

    /// Returns the other comments, each by the number of the next step. `actions` are those that the script took.
    pub fn captions(&self, actions: &[&str]) -> BTreeMap<usize, String> {
        let (_, lines) = split(&self.script).unwrap_or_default();
        let mut captions = BTreeMap::new();
        let mut offset = self.header_offset();
        let mut taken = 0;
        for line in lines {
            let position = match &line.statement {
                Statement::Step(pattern) | Statement::Refused(_, pattern) => {
                    // A script with a mutant ends at its last violation.
                    let Some(action) = actions.get(taken) else { return captions };
                    // Only a mutant takes a refused action.
                    taken += usize::from(pattern.matches(action));
                    taken
                }
                Statement::Violated(_) => taken,
                Statement::ForEver => actions.len().min(taken + 1),
            };

            let comment = comments(&self.script[offset..line.place.start]);
            offset = line.place.end;
            if !comment.is_empty() {
                append(captions.entry(position).or_default(), &comment);
            }
        }

        let closing = comments(&self.script[offset..]);
        if !closing.is_empty() {
            append(captions.entry(taken).or_default(), &closing);
        }
        captions
    }

    /// Returns the offset of the first line that is neither blank nor a comment.
    fn header_offset(&self) -> usize {
        let is_opening = |line: &&str| line.trim().is_empty() || line.trim().starts_with('#');
        self.script.split_inclusive('\n').take_while(is_opening).map(str::len).sum()
    }
}

/// Joins the comments in a text into one paragraph.
fn comments(text: &str) -> String {
    let mut paragraph = String::new();
    for line in text.lines() {
        if let Some(comment) = line.trim().strip_prefix('#') {
            append(&mut paragraph, comment.trim());
        }
    }
    paragraph
}

fn append(paragraph: &mut String, text: &str) {
    if !paragraph.is_empty() && !text.is_empty() {
        paragraph.push(' ');
    }
    paragraph.push_str(text);
}
