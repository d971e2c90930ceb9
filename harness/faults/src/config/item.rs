//! Values of a TOML file, each with its key and its place, so that an error can show its line.

use crate::template::{Argument, LONGEST_NAME, MAX_EXPANSION, Names, Refusal, Template, Unknown, is_name};
use proofmark_input::excerpt::Wrong;
use proofmark_input::names::InputError;
use proofmark_input::units::parse_duration;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A value of the file.
#[derive(Clone)]
pub(super) struct Item<'a> {
    /// Its key, without those of the tables around it.
    pub(super) key: &'a str,
    key_place: Range<usize>,
    value: &'a Spanned<DeValue<'a>>,
    source: &'a str,
}

/// A table that has only known keys.
pub(super) struct Table<'a> {
    title: String,
    place: Range<usize>,
    items: Vec<Item<'a>>,
}

impl<'a> Table<'a> {
    pub(super) fn root(table: &'a DeTable<'a>, source: &'a str, keys: &[&str]) -> Result<Self, Wrong> {
        Self { title: "the file".to_owned(), place: 0..0, items: items_of(table, source) }.with_only(keys)
    }

    pub(super) fn get(&self, key: &str) -> Option<&Item<'a>> {
        self.items.iter().find(|item| item.key == key)
    }

    /// Reads the value of a key, if the table has it.
    pub(super) fn read<T>(
        &self,
        key: &str,
        read: impl FnOnce(&Item<'a>) -> Result<T, Wrong>,
    ) -> Result<Option<T>, Wrong> {
        self.get(key).map(read).transpose()
    }

    /// Returns the value of a key that is required. The error shows the example.
    pub(super) fn require(&self, key: &str, example: &str) -> Result<&Item<'a>, Wrong> {
        let missing =
            || Wrong::new(format!("{} has no `{key}`", self.title), format!("add {example}"), self.place.clone());
        self.get(key).ok_or_else(missing)
    }

    /// Returns the entries of a table whose keys the user chooses.
    pub(super) fn entries(&self, key: &str) -> Result<Vec<Item<'a>>, Wrong> {
        Ok(self.read(key, Item::entries)?.unwrap_or_default())
    }

    fn with_only(self, keys: &[&str]) -> Result<Self, Wrong> {
        let Some(item) = self.items.iter().find(|item| !keys.contains(&item.key)) else { return Ok(self) };
        let error = InputError::unknown(&format!("key of {}", self.title), item.key, keys.iter().copied());
        Err(Wrong::from_input_error(&error, item.key_place.clone()))
    }
}

impl<'a> Item<'a> {
    pub(super) fn wrong(&self, what: impl Into<String>, label: impl Into<String>) -> Wrong {
        Wrong::new(what, label, self.value.span())
    }

    pub(super) fn wrong_key(&self, what: impl Into<String>, label: impl Into<String>) -> Wrong {
        Wrong::new(what, label, self.key_place.clone())
    }

    pub(super) fn is_list(&self) -> bool {
        self.value.get_ref().is_array()
    }

    pub(super) fn is_table(&self) -> bool {
        self.value.get_ref().is_table()
    }

    pub(super) fn table(&self, keys: &[&str]) -> Result<Table<'a>, Wrong> {
        Table { title: format!("`{}`", self.key), place: self.key_place.clone(), items: self.entries()? }
            .with_only(keys)
    }

    pub(super) fn entries(&self) -> Result<Vec<Self>, Wrong> {
        let table = self.value.get_ref().as_table().ok_or_else(|| self.mistyped("a table"))?;
        Ok(items_of(table, self.source))
    }

    /// Returns the elements of a list. `expected` describes it in the error.
    pub(super) fn list(&self, expected: &str) -> Result<Vec<Self>, Wrong> {
        let list = self.value.get_ref().as_array().ok_or_else(|| self.mistyped(expected))?;
        Ok(list.iter().map(|value| Self { value, ..self.clone() }).collect())
    }

    /// Returns a text, or a number or a Boolean as it is written.
    pub(super) fn raw(&self) -> Result<&'a str, Wrong> {
        match self.value.get_ref() {
            DeValue::String(text) if text.contains('\0') => {
                Err(self.wrong(format!("`{}` contains the character U+0000", self.key), "no program can be given it"))
            }
            DeValue::String(text) => Ok(text),
            DeValue::Integer(_) | DeValue::Float(_) | DeValue::Boolean(_) => Ok(&self.source[self.value.span()]),
            _ => Err(self.mistyped("text in quotes")),
        }
    }

    /// Returns a text with the values of its variables.
    pub(super) fn text(&self, names: &Names) -> Result<String, Wrong> {
        names.plain(self.raw()?).map_err(|refusal| self.refused(&refusal))
    }

    /// Returns the index of the choice that the text names.
    pub(super) fn choice(&self, names: &Names, what: &str, choices: &[impl AsRef<str>]) -> Result<usize, Wrong> {
        position(what, &self.text(names)?, choices, self.value.span())
    }

    /// Returns the index of the choice that the key names.
    pub(super) fn key_choice(&self, what: &str, choices: &[impl AsRef<str>]) -> Result<usize, Wrong> {
        position(what, self.key, choices, self.key_place.clone())
    }

    /// Returns the key, if a placeholder could name it.
    pub(super) fn key_name(&self) -> Result<String, Wrong> {
        name(self.key.to_owned(), self.key_place.clone())
    }

    /// Returns a list of different names.
    pub(super) fn names(&self, names: &Names, most: usize) -> Result<Vec<String>, Wrong> {
        let items = self.list(r#"a list of names, such as ["a", "b"]"#)?;
        if !(1..=most).contains(&items.len()) {
            let what = format!("`{}` must have 1 to {most} names", self.key);
            return Err(self.wrong(what, format!("it has {}", items.len())));
        }
        let mut list: Vec<String> = Vec::new();
        for item in items {
            let name = name(item.text(names)?, item.value.span())?;
            // Nodes have directories, and some file systems ignore case.
            if list.iter().any(|other| other.eq_ignore_ascii_case(&name)) {
                return Err(item.wrong(format!("`{}` has `{name}` twice", self.key), "choose another name"));
            }
            list.push(name);
        }
        Ok(list)
    }

    pub(super) fn number(&self, names: &Names, range: RangeInclusive<usize>) -> Result<usize, Wrong> {
        let what = format!("`{}` must be a whole number from {} to {}", self.key, range.start(), range.end());
        let text = self.text(names)?;
        text.parse().ok().filter(|number| range.contains(number)).ok_or_else(|| self.wrong(what, format!("not {text}")))
    }

    pub(super) fn flag(&self, names: &Names) -> Result<bool, Wrong> {
        self.text(names)?.parse().map_err(|_| self.wrong(format!("`{}` must be true or false", self.key), ""))
    }

    /// Returns a time of at least `least`, and at most a day.
    pub(super) fn time(&self, names: &Names, least: Duration) -> Result<Duration, Wrong> {
        let parsed = parse_duration(&self.text(names)?);
        let time = parsed.map_err(|error| self.wrong(format!("`{}` is not a duration", self.key), error))?;
        let outside = || self.wrong(format!("`{}` must lie between {least:?} and a day", self.key), "");
        Some(time).filter(|time| (least..=Duration::from_hours(24)).contains(time)).ok_or_else(outside)
    }

    pub(super) fn template(&self, names: &Names) -> Result<Template, Wrong> {
        names.template(self.raw()?).map_err(|refusal| self.refused(&refusal))
    }

    pub(super) fn command(&self, names: &Names) -> Result<Vec<Argument>, Wrong> {
        let items = self.list(r#"a command as a list of arguments, such as ["server", "--port", "{port}"]"#)?;
        let argument = |item: &Self| names.argument(item.raw()?).map_err(|refusal| item.refused(&refusal));
        if items.first().map(Self::raw).transpose()?.is_none_or(str::is_empty) {
            return Err(self.wrong(format!("`{}` names no program", self.key), "the first element is the program"));
        }
        items.iter().map(argument).collect()
    }

    /// Returns a list of commands. One command is a list of one.
    pub(super) fn commands(&self, names: &Names) -> Result<Vec<Vec<Argument>>, Wrong> {
        let items = self.list(r#"a list of commands, such as [["mkdir", "{dir}/data"]]"#)?;
        if items.first().is_some_and(|first| !first.is_list()) {
            return Ok(vec![self.command(names)?]);
        }
        items.iter().map(|item| item.command(names)).collect()
    }

    fn mistyped(&self, expected: &str) -> Wrong {
        let found = match self.value.get_ref() {
            DeValue::String(_) => "text",
            DeValue::Integer(_) | DeValue::Float(_) => "a number",
            DeValue::Boolean(_) => "a Boolean",
            DeValue::Datetime(_) => "a date",
            DeValue::Array(_) => "a list",
            DeValue::Table(_) => "a table",
        };
        self.wrong(format!("`{}` needs {expected}", self.key), format!("this is {found}"))
    }

    fn refused(&self, refusal: &Refusal) -> Wrong {
        match refusal {
            Refusal::Unknown(unknown) => self.unknown(unknown),
            Refusal::TooLarge(name) => {
                let limit = MAX_EXPANSION >> 20;
                let what = format!("with `{}`, the file's placeholders exceed the limit of {limit} MiB", self.key);
                self.wrong_key(what, format!("shorten `{{{name}}}`, or use it less often"))
            }
        }
    }

    /// Returns the error for a placeholder, at its own place unless it is written with escapes.
    fn unknown(&self, Unknown { written, error }: &Unknown) -> Wrong {
        let whole = self.value.span();
        let start = self.source[whole.clone()].find(written).map(|offset| whole.start + offset);
        let (place, error) = (start.map_or(whole, |start| start..start + written.len()), error.to_string());
        let (what, label) = error.split_once('\n').unwrap_or((&error, ""));
        let help = if written.contains("port.") || written.contains("address.") {
            r#"Each port needs its name in [nodes], as in ports = ["client", "peer"]."#.to_owned()
        } else {
            format!("If `{written}` is meant as text, write `{{{written}}}`.")
        };
        Wrong::new(what, label.trim(), place).with([help])
    }
}

/// Returns the entries in the order of the file.
fn items_of<'a>(table: &'a DeTable<'a>, source: &'a str) -> Vec<Item<'a>> {
    let mut items: Vec<_> =
        table.iter().map(|(key, value)| Item { key: key.get_ref(), key_place: key.span(), value, source }).collect();
    items.sort_by_key(|item| item.key_place.start);
    items
}

fn position(what: &str, name: &str, choices: &[impl AsRef<str>], place: Range<usize>) -> Result<usize, Wrong> {
    let unknown =
        || Wrong::from_input_error(&InputError::unknown(what, name, choices.iter().map(AsRef::as_ref)), place);
    choices.iter().position(|choice| choice.as_ref() == name).ok_or_else(unknown)
}

fn name(text: String, place: Range<usize>) -> Result<String, Wrong> {
    if is_name(&text) {
        return Ok(text);
    }
    let rule = format!("a name starts with a letter, and has at most {LONGEST_NAME} letters, digits, `-` and `_`");
    Err(Wrong::new(format!("`{text}` cannot be a name"), rule, place))
}
