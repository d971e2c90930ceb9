//! Settings of `serve` from the environment and from a file.
//!
//! Each visible flag is a setting, except for those in [`ONE_TIME`]. Settings that come from elsewhere are appended to
//! the command line as flags, so clap's definition alone decides on names, values, defaults and conflicts.

use crate::{Result, note, usage};
use clap::builder::BoolishValueParser;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, ValueHint};
use proofmark_input::excerpt::Wrong;
use proofmark_input::names::InputError;
use std::collections::BTreeMap;
use std::error::Error;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use toml::de::{DeTable, DeValue};

/// The settings that the user has given, each from the source with the highest precedence.
#[derive(Clone, Default)]
pub(crate) struct Settings(Vec<Setting>);

#[derive(Clone)]
struct Setting {
    flag: Arg,
    /// A flag without a value has `true` or `false`.
    value: OsString,
    source: Source,
}

#[derive(Clone, PartialEq, Eq)]
enum Source {
    CommandLine,
    Environment,
    File(PathBuf),
}

pub(crate) type Environment = BTreeMap<OsString, OsString>;

impl Settings {
    /// Collects the settings for a command line that begins with `serve`. Its own mistakes are left to clap.
    pub(crate) fn collect(arguments: &[OsString], environment: &Environment) -> Result<Self> {
        let mut settings = Self::default();
        // This fails only for `--help`.
        let Ok(matches) = definition().ignore_errors(true).try_get_matches_from(arguments) else { return Ok(settings) };
        settings.0.extend(from_command_line(&matches));
        settings.add(from_environment(environment)?)?;
        if let Some(file) = settings.0.iter().position(|setting| setting.name() == CONFIG) {
            let path = PathBuf::from(settings.0.remove(file).value);
            settings.add(from_file(&path)?)?;
        }
        Ok(settings)
    }

    /// Returns the flags that the command line lacks.
    pub(crate) fn missing_flags(&self) -> impl Iterator<Item = OsString> {
        let missing = self.0.iter().filter(|setting| setting.source != Source::CommandLine);
        missing.filter_map(|setting| setting.to_flag(&setting.value))
    }

    /// Returns the settings as flags that mean the same in any working directory, except those with these names.
    pub(crate) fn flags_except(&self, names: &[&str]) -> Vec<OsString> {
        let flag = |setting: &Setting| match std::path::absolute(&setting.value) {
            Ok(path) if is_path(&setting.flag) => setting.to_flag(path.as_os_str()),
            _ => setting.to_flag(&setting.value),
        };
        self.0.iter().filter(|setting| !names.contains(&setting.name())).filter_map(flag).collect()
    }

    /// Adds the settings of a source with lower precedence. One that conflicts with an earlier source gives way too,
    /// unless it restricts access.
    fn add(&mut self, settings: Vec<Setting>) -> Result {
        let command = definition();
        for setting in settings {
            if self.0.iter().any(|earlier| earlier.name() == setting.name()) {
                continue;
            }
            match self.0.iter().find(|earlier| conflict(&command, &earlier.flag, &setting.flag)) {
                Some(other) if other.source == setting.source || RESTRICTIONS.contains(&setting.name()) => {
                    return Err(usage(format!("{setting} cannot be used with {other}; remove one of them")));
                }
                Some(other) => note(&format!("warning: ignoring {setting}, which cannot be used with {other}")),
                None => self.0.push(setting),
            }
        }
        Ok(())
    }
}

impl Setting {
    /// Checks a value, and returns what is wrong with it otherwise.
    fn new(flag: &Arg, value: OsString, source: Source) -> std::result::Result<Self, String> {
        let parser = if is_switch(flag) { BoolishValueParser::new().into() } else { flag.get_value_parser().clone() };
        let alone = Command::new("").no_binary_name(true).arg(Arg::new("value").value_parser(parser));
        let value = match alone.try_get_matches_from([OsStr::new("--"), &value]) {
            Ok(matches) if is_switch(flag) => matches.get_flag("value").to_string().into(),
            Ok(_) => value,
            Err(_) if is_switch(flag) => return Err("write true or false".to_owned()),
            Err(_) if value.is_empty() => return Err("the value is empty".to_owned()),
            Err(error) => return Err(explain(flag, &value, &error)),
        };
        Ok(Self { flag: flag.clone(), value, source })
    }

    fn name(&self) -> &str {
        name(&self.flag)
    }

    fn to_flag(&self, value: &OsStr) -> Option<OsString> {
        let mut flag = OsString::from(format!("--{}", self.name()));
        if is_switch(&self.flag) {
            return (value == "true").then_some(flag);
        }
        flag.extend([OsStr::new("="), value]);
        Some(flag)
    }
}

impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.source {
            Source::CommandLine => write!(f, "--{}", self.name()),
            Source::Environment => write!(f, "{}", variable(&self.flag)),
            Source::File(path) => write!(f, "`{}` in {}", self.name(), path.display()),
        }
    }
}

/// Returns the names of all variables that `serve` reads.
pub(crate) fn variables() -> Vec<String> {
    flags().iter().map(variable).collect()
}

fn from_command_line(matches: &ArgMatches) -> impl Iterator<Item = Setting> {
    flags().into_iter().filter_map(|flag| {
        let id = flag.get_id().as_str();
        matches.value_source(id).filter(|source| *source == ValueSource::CommandLine)?;
        Some(Setting { value: matches.get_raw(id)?.next()?.to_owned(), flag, source: Source::CommandLine })
    })
}

fn from_environment(environment: &Environment) -> Result<Vec<Setting>> {
    if let Some(flag) = ONE_TIME.iter().find(|flag| environment.contains_key(OsStr::new(&variable_named(flag)))) {
        return Err(usage(format!("{} cannot be used: {}", variable_named(flag), only_on_command_line(flag))));
    }
    super::variables::check_node(environment)?;
    let read = |flag: &Arg| {
        let value = environment.get(OsStr::new(&variable(flag)))?;
        // A file of variables with Windows line endings leaves a carriage return in each value.
        let value = value.to_str().map_or(&**value, |text| text.trim().as_ref());
        // Kubernetes sets PROOFMARK_PORT to such a URL in all pods of a namespace that has a service named proofmark.
        if value.is_empty() || value.as_encoded_bytes().starts_with(b"tcp://") && name(flag) == "port" {
            return None;
        }
        let wrong = |problem| usage(format!("invalid value '{}' for {}: {problem}", value.display(), variable(flag)));
        Some(Setting::new(flag, value.to_owned(), Source::Environment).map_err(wrong))
    };
    flags().iter().filter_map(read).collect()
}

fn from_file(path: &Path) -> Result<Vec<Setting>> {
    let text = crate::files::read_text(path).map_err(usage)?;
    parse_file(path, &text).map_err(|wrong| usage(wrong.show(&path.display().to_string(), &text).to_string()))
}

fn parse_file(path: &Path, text: &str) -> std::result::Result<Vec<Setting>, Wrong> {
    if text.len() > FILE_BYTES {
        return Err(Wrong::new("a file of settings can have at most 64 KiB", "", 0..0));
    }
    let table = DeTable::parse(text).map_err(|error| {
        let place = error.span().unwrap_or_default();
        let place = text.floor_char_boundary(place.start)..text.ceil_char_boundary(place.end);
        let hint = r#"write each setting like this, with quotes around text: quota = "64MiB""#;
        Wrong::new("this is not TOML", error.message(), place).with([hint.to_owned()])
    })?;
    let flags: Vec<_> = flags().into_iter().filter(|flag| name(flag) != CONFIG).collect();
    let mut settings = Vec::new();
    for (key, value) in table.get_ref() {
        let Some(flag) = flags.iter().find(|flag| name(flag) == key.get_ref()) else {
            return Err(Wrong::from_input_error(&unknown_key(key.get_ref(), &flags), key.span()));
        };
        let wrong = |problem: String| Wrong::new(format!("invalid value for `{}`", name(flag)), problem, value.span());
        let value = to_text(value.get_ref(), flag).map_err(wrong)?;
        let mut setting = Setting::new(flag, value.into(), Source::File(path.to_owned())).map_err(wrong)?;
        if is_path(flag) {
            setting.value = resolve(Path::new(&setting.value), path).map_err(wrong)?.into();
        }
        settings.push(setting);
    }
    Ok(settings)
}

fn unknown_key(key: &str, flags: &[Arg]) -> InputError {
    if ONE_TIME.contains(&key) {
        return InputError::new(format!("`{key}` cannot be a setting")).with([only_on_command_line(key)]);
    }
    let spelled = key.to_lowercase().replace('_', "-");
    match flags.iter().map(name).find(|name| *name == spelled.trim_start_matches("proofmark-").trim_matches('-')) {
        Some(name) => InputError::new(format!("no setting is named `{key}`; did you mean `{name}`?"))
            .with([format!("named like --{name}")]),
        None => InputError::unknown("setting", key, flags.iter().map(name)),
    }
}

/// Returns a value of the file as it would follow its flag.
fn to_text(value: &DeValue<'_>, flag: &Arg) -> std::result::Result<String, String> {
    let is_list = flag.get_value_names().is_some_and(|names| names.iter().any(|name| name.ends_with(",...")));
    let join = |parts: std::result::Result<Vec<String>, String>| parts.map(|parts| parts.join(","));
    match value {
        DeValue::String(text) => Ok(text.to_string()),
        DeValue::Boolean(is_set) if is_switch(flag) => Ok(is_set.to_string()),
        DeValue::Integer(number) => i128::from_str_radix(number.as_str(), number.radix())
            .map(|number| number.to_string())
            .map_err(|error| error.to_string()),
        DeValue::Array(items) if is_list => join(items.iter().map(|item| to_text(item.get_ref(), flag)).collect()),
        DeValue::Table(items) if is_list => join(
            items
                .iter()
                .map(|(key, item)| Ok(format!("{}={}", key.get_ref(), to_text(item.get_ref(), flag)?)))
                .collect(),
        ),
        _ if is_switch(flag) => Err("write true or false".to_owned()),
        _ => Err(format!("this has the type {}; write the value of --{} in quotes", value.type_str(), name(flag))),
    }
}

/// Returns a path that a file names. A relative one starts at the file's directory.
fn resolve(path: &Path, file: &Path) -> std::result::Result<PathBuf, String> {
    if path.is_absolute() {
        return Ok(path.to_owned());
    }
    if path.starts_with("~") {
        return Err("only a shell expands ~; write the whole path".to_owned());
    }
    if !file.is_file() || file.starts_with("/dev") && !file.starts_with("/dev/shm") {
        return Err("the settings come from a pipe or a device, which has no directory; write an absolute path".into());
    }
    std::path::absolute(file.with_file_name(path)).map_err(|error| error.to_string())
}

/// Returns the cause in an error of a flag's parser.
fn explain(flag: &Arg, value: &OsStr, error: &clap::Error) -> String {
    let possible = flag.get_possible_values();
    if possible.is_empty() {
        return error.source().map_or_else(|| error.kind().to_string(), ToString::to_string);
    }
    let names = possible.iter().map(clap::builder::PossibleValue::get_name);
    let unknown = InputError::unknown(name(flag), &value.to_string_lossy(), names);
    format!("{} ({})", unknown.problem(), unknown.details().join("; "))
}

/// Returns whether clap refuses two flags together.
fn conflict(command: &Command, first: &Arg, second: &Arg) -> bool {
    let excludes = |one, other| command.get_arg_conflicts_with(one).contains(&other);
    let has_both =
        |group: &&clap::ArgGroup| [first, second].iter().all(|arg| group.get_args().any(|id| id == arg.get_id()));
    excludes(first, second)
        || excludes(second, first)
        || command.get_groups().filter(has_both).any(|group| !group.clone().is_multiple())
}

fn definition() -> Command {
    let mut command = super::Serve::augment_args(Command::new("serve"));
    command.build();
    command
}

/// Returns the flags that are settings.
fn flags() -> Vec<Arg> {
    let is_setting =
        |flag: &&Arg| !flag.is_hide_set() && !["", "help"].contains(&name(flag)) && !ONE_TIME.contains(&name(flag));
    definition().get_arguments().filter(is_setting).cloned().collect()
}

fn name(flag: &Arg) -> &str {
    flag.get_long().unwrap_or_default()
}

fn variable(flag: &Arg) -> String {
    variable_named(name(flag))
}

fn variable_named(flag: &str) -> String {
    format!("PROOFMARK_{}", flag.to_uppercase().replace('-', "_"))
}

fn only_on_command_line(flag: &str) -> String {
    format!("a setting would apply at every start, so remove it, and give --{flag} once on the command line")
}

fn is_switch(flag: &Arg) -> bool {
    !flag.get_action().takes_values()
}

fn is_path(flag: &Arg) -> bool {
    flag.get_value_hint() == ValueHint::AnyPath
}

/// The flags with which an operator makes a statement that holds once. They are no settings.
const ONE_TIME: &[&str] = &["init", "accept-missing-shards", "copy-is-current"];
/// The settings that restrict access, and so are never ignored.
const RESTRICTIONS: &[&str] = &["cacert", "cert", "key", "roles"];
const CONFIG: &str = "config";
const FILE_BYTES: usize = 64 << 10;

#[cfg(test)]
mod tests;
