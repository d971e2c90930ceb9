//! Translates the names of properties in stored files.
//!
//! Counterexamples, scripts and links to the explorer name a property, and some properties of our models and links have
//! been renamed since such files were written. Each line of `renamed_properties.tsv` has a stored name, a tab and
//! today's name. If you rename a property, add a line, and update the lines that lead to its old name. The explorer's
//! page reads the same table.

/// Returns today's name of a property that a stored file names. `stated` has the properties of the file's model.
///
/// A name is translated only if the model lacks it and has its translation, so a user's model can use any name.
pub fn current_name<'a, 'b>(stored: &'a str, stated: impl IntoIterator<Item = &'b str>) -> &'a str {
    let Some((_, renamed)) = table().find(|(old, _)| *old == stored) else { return stored };
    let stated: Vec<&str> = stated.into_iter().collect();
    if stated.contains(&renamed) && !stated.contains(&stored) { renamed } else { stored }
}

fn table() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("renamed_properties.tsv").lines().filter_map(|line| line.split_once('\t'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_translated_only_if_the_model_has_renamed_it() {
        let (old, new) = ("chosen is stable", "a chosen value never changes");
        assert_eq!(current_name(old, ["agreement", new]), new);
        assert_eq!(current_name(old, [new, old]), old);
        assert_eq!(current_name(old, ["agreement"]), old);
        assert_eq!(current_name("agreement", ["agreement", new]), "agreement");
    }

    #[test]
    fn each_stored_name_has_one_final_translation() {
        assert_eq!(table().count(), include_str!("renamed_properties.tsv").lines().count(), "a line lacks its tab");
        for (old, new) in table() {
            assert_eq!(table().filter(|(other, _)| *other == old).count(), 1, "{old}");
            assert!(table().all(|(other, _)| other != new), "`{new}` is renamed again");
        }
    }
}
