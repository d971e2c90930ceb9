//! `ring draw`: saves the drawing.

use crate::cli::input::Input;
use crate::cli::output::{Report, escape};
use crate::cli::svg::Drawing;
use crate::cli::{Failure, Result, args};
use serde_json::{Value, json};
use std::io::{self, Write};
use std::path::Path;

/// The path of the drawing, as the user gave it.
struct Saved(String);

pub(crate) fn run(input: &mut Input, args: &args::Draw) -> Result<Box<dyn Report>> {
    let shown = args.output.display().to_string();
    let path = args.output.canonicalize().unwrap_or_else(|_| args.output.clone());
    let mut lists = [&args.list].into_iter().chain(&args.change.to);
    if lists.any(|list| list.canonicalize().is_ok_and(|list| list == path)) {
        return Err(Failure::Usage(format!("{shown} is the server list; choose another --output")));
    }
    // Renaming would replace a device or a pipe instead of writing to it.
    if path.exists() && !path.is_file() {
        return Err(Failure::Usage(format!("{shown} is not a regular file; choose another --output")));
    }

    let ring = input.ring(&args.list)?;
    let changed = input.changed(&ring, &args.change)?;
    let svg = Drawing::new(&ring, changed.as_ref()).to_string();
    save(&path, &svg).map_err(|error| Failure::Io(format!("cannot write {shown}: {}", error.kind())))?;
    Ok(Box::new(Saved(shown)))
}

/// Replaces a file atomically.
fn save(path: &Path, text: &str) -> io::Result<()> {
    let mut builder = tempfile::Builder::new();
    // By default, only the user could read the file. The umask still applies.
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
    let mut file = builder.tempfile_in(path.parent().unwrap_or(Path::new(".")))?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    Ok(())
}

impl Report for Saved {
    fn text(&self) -> String {
        format!("wrote {}\n", escape(&self.0))
    }

    fn json(&self) -> Value {
        json!({ "output": self.0 })
    }
}
