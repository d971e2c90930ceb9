//! Recorded traces: of a system, or of any program and a model.

mod bound;

use crate::{Case, InputError, ModelEntry, Registry, SystemEntry};
use proofmark_conform::external_trace::{self, FileError, Input, TraceOptions, TraceResult, VERSION};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_conform::trace::{Header, header, in_header};
use proofmark_input::excerpt::Wrong;
use std::path::Path;

/// Opens the files of a trace, which may have any size. `-` is standard input.
///
/// # Errors
/// If one cannot be opened, or `-` is named twice.
pub fn open(files: &[impl AsRef<Path>]) -> Result<Vec<Input<'static>>, FileError> {
    let is_stdin = |file: &Path| file.as_os_str() == "-";
    if files.iter().filter(|file| is_stdin(file.as_ref())).count() > 1 {
        return Err(FileError::new("`-` is named twice, but standard input can be read only once".to_owned()));
    }
    let open = |file: &Path| if is_stdin(file) { Input::pipe("stdin", std::io::stdin()) } else { Input::open(file) };
    files.iter().map(|file| open(file.as_ref())).collect()
}

/// Returns a model with the constants that the header of the first input has for it. `set` overrides them.
///
/// # Errors
/// If the model does not have these constants, or no such bound or mutant.
pub fn case_for(
    inputs: &[Input<'_>],
    row: &ModelEntry,
    bound: Option<&str>,
    set: &[(String, String)],
    mutant: Option<&str>,
) -> Result<Case, InputError> {
    // The check reports an input that cannot be read.
    let header = inputs.first().and_then(|input| external_trace::header_of(input).ok()?);
    let header = header.filter(|header| header.model.as_deref() == Some(row.name));
    let constants = header.map_or_default(|header| header.set());
    row.case(bound, &[&constants, set].concat(), mutant)
}

/// Returns the system that a trace says it is of.
///
/// # Errors
/// When the text is no trace of this program's format, with what it is instead and an example of the format; or when
/// there is no such system.
pub fn system_of<'a>(registry: &'a Registry, text: &str) -> Result<&'a SystemEntry, Wrong> {
    let header = header(text).map_err(|wrong| wrong.with(format(registry)))?;
    registry.find_system(&header.system).map_err(|error| in_header(text, "system", &error.to_string()))
}

/// Decides whether the trace of any program is a behaviour of a model. It is *incomplete* if it needs larger constants.
///
/// # Errors
/// If an input is no such trace, or names what the model does not have; or if assumed steps are forbidden, and the trace
/// has a registered format, whose check decides by itself which steps an event stands for.
pub fn follow(
    registry: &Registry,
    case: &Case,
    inputs: &[Input<'_>],
    options: &TraceOptions,
) -> Result<TraceResult, FileError> {
    follow_and_excuse(registry, case, inputs, options, true)
}

/// Decides like [`follow`]. Unless `excuses_bound`, a trace that needs larger constants diverges.
pub(crate) fn follow_and_excuse(
    registry: &Registry,
    case: &Case,
    inputs: &[Input<'_>],
    options: &TraceOptions,
    excuses_bound: bool,
) -> Result<TraceResult, FileError> {
    for traces in registry.trace_formats(case.model) {
        if !traces.recognises_inputs(inputs)? {
            continue;
        }
        if !options.assume_steps {
            return Err(FileError::new(format!(
                "assumed steps cannot be forbidden in this trace of {}: its format does not record each step of the \
                 model, so the check infers them; check it without that option",
                case.model
            )));
        }
        return traces.judge(inputs);
    }

    let mut result = external_trace::follow(case.model, &case.subject.model(), inputs, options)?;
    if excuses_bound
        && result.found.verdict == ConformVerdict::Diverged
        && let Ok(entry) = registry.find(case.model)
    {
        bound::excuse(entry, case, inputs, options, &mut result);
    }
    Ok(result)
}

/// Returns the model that the trace of any program is of: the one that its first line names, with its constants, or the
/// one whose traces have this format. `None` if the text has neither.
///
/// # Errors
/// If there is no such model, or it does not have these constants.
pub fn case_of(registry: &Registry, text: &str) -> Result<Option<Case>, InputError> {
    let header = external_trace::header(text);
    let set = header.as_ref().map_or_default(external_trace::Header::set);
    let named = header.and_then(|header| header.model);
    let model = named.as_deref().or_else(|| registry.format_of(text));
    model.map(|model| registry.find(model)?.case(None, &set, None)).transpose()
}

/// Returns the first line for traces of a model with such constants.
///
/// # Errors
/// If there is no such model.
pub fn header_of(registry: &Registry, case: &Case) -> Result<String, InputError> {
    let first = registry.find(case.model)?.case(None, &[], None)?.constants;
    let constants = case.constants.iter().filter(|constant| first.iter().all(|other| other != *constant));
    let constants = constants.map(|(name, value)| (name.to_owned(), value.clone())).collect();
    let header = external_trace::Header { trace: VERSION, model: Some(case.model.to_owned()), constants };
    Ok(serde_json::to_string(&header).unwrap_or_default())
}

/// Describes the format, with the header of the first system as an example, and says how other traces are judged.
fn format(registry: &Registry) -> Vec<String> {
    let Some(system) = registry.systems().first() else {
        return vec!["this program has no systems, so it cannot validate traces".to_owned()];
    };
    let constants = system.cluster.bounds[0].constants.iter();
    let constants = constants.map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
    let header = Header { trace: system.links.trace_version(), system: system.name.to_owned(), constants };
    vec![
        "a trace is JSON lines. The first has the version of the format, the system and its constants:".to_owned(),
        format!("  {}", serde_json::to_string(&header).unwrap_or_default()),
        "then follow one line per event and a last line that begins with {\"end\"".to_owned(),
        format!("for an example, run `conform {} --seed 7 --record FILE`", system.name),
        format!(
            "a trace of any other program names its model in the first line, such as {{\"trace\":{VERSION},\"model\":\"{}\"}}; \
             `trace MODEL FILE` needs no such line",
            system.links.model()
        ),
    ]
}
