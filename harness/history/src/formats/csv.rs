//! Reads CSV with a header, and one operation on each line.

use super::scratch::Scratch;
use super::{NUL, Record, edn, json};
use crate::Value;
use csv_core::{ReadFieldResult, Reader, ReaderBuilder};

/// The columns of a file.
pub(super) struct Header {
    /// Its line, from 1.
    pub(super) line: usize,
    names: Vec<String>,
    reader: Reader,
}

impl Header {
    /// Finds the line that names the columns `call` and `return`. The lines before it are a title.
    pub(super) fn find(text: &str) -> Option<Self> {
        let lines = text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()).take(LONGEST_TITLE + 1);
        let mut lines = lines.filter(|(line, _)| line.len() < MOST_COLUMNS && !line.contains(['{', '[']));
        lines.find_map(|(text, line)| {
            b",;\t|".iter().filter(|separator| text.as_bytes().contains(separator)).find_map(|&separator| {
                let mut reader = ReaderBuilder::new().delimiter(separator).build();
                let names = cells(&mut reader, text).ok()?.iter().map(|name| name.trim().to_owned()).collect();
                let header = Self { line, names, reader };
                let present = header.present();
                (!present.call.is_nil() && !present.returned.is_nil()).then_some(header)
            })
        })
    }

    /// Returns a record whose fields are `true` if they have a column.
    fn present(&self) -> Record {
        self.fields(std::iter::repeat(true.into()))
    }

    /// Returns the record with a value for each column.
    fn fields(&self, values: impl Iterator<Item = Value>) -> Record {
        let mut record = Record::default();
        for (name, value) in self.names.iter().zip(values) {
            if let Some(field) = record.field(name) {
                *field = value;
            }
        }
        record
    }

    /// Returns the names of the columns that are not read.
    ///
    /// # Errors
    /// If there is no column `value`, without which all values would be `nil`.
    pub(super) fn ignored(&self) -> Result<Vec<&str>, String> {
        if self.present().value.is_nil() {
            return Err("the header has no column `value`".to_owned());
        }
        let names = self.names.iter().map(String::as_str);
        Ok(names.filter(|name| !name.is_empty() && Record::default().field(name).is_none()).collect())
    }

    /// Returns the record of a line, or `None` if all its cells are empty.
    pub(super) fn record(&mut self, line: &str, scratch: &mut Scratch) -> Result<Option<Record>, String> {
        let cells = cells(&mut self.reader, line)?;
        if cells.iter().all(String::is_empty) {
            return Ok(None);
        }
        if cells.len() != self.names.len() {
            return Err(format!("the row has {} cells, but the header has {}", cells.len(), self.names.len()));
        }
        let record = self.fields(cells.iter().map(|cell| value(cell, scratch)));
        // A collection with too many elements would count as text.
        scratch.refuse_excess()?;
        Ok(Some(record))
    }
}

/// Returns the cells of a line, without white space around them. White space within quotes is kept.
fn cells(reader: &mut Reader, line: &str) -> Result<Vec<String>, String> {
    let mut cells = Vec::new();
    let line = [line.as_bytes(), b"\n"].concat();
    let mut rest = &line[..];
    let mut cell = vec![0; line.len()];
    while line.len() > 1 {
        if cells.len() == MOST_COLUMNS {
            return Err(format!("the row has more than the limit of {MOST_COLUMNS} columns"));
        }
        let (ReadFieldResult::Field { record_end }, read, written) = reader.read_field(rest, &mut cell) else {
            return Err("a quoted cell does not end on its line".to_owned());
        };
        let raw = &rest[..read.saturating_sub(1)];
        let text = String::from_utf8_lossy(&cell[..written]);
        let after_quote = raw.len() - raw.trim_ascii_end().len();
        let quoted = if raw.starts_with(b"\"") { text.get(..text.len().saturating_sub(after_quote)) } else { None };
        if quoted.is_none() && text.contains('\0') {
            return Err(NUL.to_owned());
        }
        cells.push(quoted.unwrap_or(text.trim()).to_owned());
        rest = &rest[read..];
        if record_end {
            break;
        }
    }
    Ok(cells)
}

/// Returns the value of a cell. Anything that is not clearly something else is text, such as `007`.
fn value(cell: &str, scratch: &mut Scratch) -> Value {
    scratch.has_only_integers = true;
    let parsed = match cell.as_bytes() {
        b"" | b"nil" | b"null" => Some(Value::NIL),
        b"true" | b"false" | [b'[' | b'{' | b'"', ..] | [b'#', b'{', ..] => {
            // Other JSON is also EDN, whose parser keeps decimals as they are written.
            let may_need_json = cell.contains('"') || cell.contains("null");
            let as_json = if may_need_json { json::value(cell, scratch) } else { None };
            as_json.or_else(|| edn::value(cell, scratch))
        }
        _ => None,
    };
    parsed.unwrap_or_else(|| scratch.integer_or_text(cell))
}

/// Number of lines with text that may precede the header.
const LONGEST_TITLE: usize = 20;
/// Largest number of cells of a row. A header must have fewer bytes than this, so it cannot have more cells.
const MOST_COLUMNS: usize = 4096;
