//! Collects the members and the ignored lines of a list, and enforces its limits.

use super::entry::Entry;
use super::{Ignored, MAX_IGNORED, ParseError, ServerList, secrets};
use crate::{Member, Ring};
use std::collections::HashMap;

#[derive(Default)]
pub(super) struct Collector {
    list: ServerList,
    /// The line of each member, by name.
    lines: HashMap<String, usize>,
}

impl Collector {
    /// Records the meaning of a piece of text, or returns its error with the line number.
    pub(super) fn add(&mut self, line: usize, text: &str, entry: Result<Entry, String>) -> Result<(), ParseError> {
        entry.and_then(|entry| self.record(line, text, entry)).map_err(|message| ParseError::new(line, message))
    }

    pub(super) fn ignore(&mut self, line: usize, text: &str, reason: &'static str) -> Result<(), ParseError> {
        self.add(line, text, Ok(Entry::Ignored(reason)))
    }

    /// Replaces the reports of a line with a warning. The limit drops it, so that it cannot make a valid list fail.
    pub(super) fn warn(&mut self, line: usize, text: &str, reason: &'static str) {
        self.list.ignored.retain(|ignored| ignored.line != line);
        if self.list.ignored.len() < MAX_IGNORED {
            self.list.ignored.push(Ignored { line, text: secrets::hide(text.trim()), reason });
        }
    }

    pub(super) fn has_members(&self) -> bool {
        !self.list.members.is_empty()
    }

    pub(super) fn members_with_lines(&self) -> impl Iterator<Item = (usize, &Member)> {
        self.list.members.iter().filter_map(|member| Some((*self.lines.get(member.name())?, member)))
    }

    pub(super) fn finish(mut self) -> ServerList {
        self.list.ignored.sort_by_key(|ignored| ignored.line);
        self.list
    }

    fn record(&mut self, line: usize, text: &str, entry: Entry) -> Result<(), String> {
        match entry {
            Entry::Server(member) => {
                if let Some(first) = self.lines.insert(member.name().to_owned(), line) {
                    return Err(format!("{:?} is already in line {first}; list it once, with a weight", member.name()));
                }
                if self.list.members.len() == Ring::MAX_MEMBERS {
                    return Err(format!("the list has more than {} servers", Ring::MAX_MEMBERS));
                }
                self.list.members.push(member);
            }
            Entry::Ignored(reason) => {
                if self.list.ignored.len() == MAX_IGNORED {
                    return Err(format!("more than {MAX_IGNORED} lines are not servers; is this a server list?"));
                }
                self.list.ignored.push(Ignored { line, text: secrets::hide(text.trim()), reason });
            }
        }
        Ok(())
    }
}
