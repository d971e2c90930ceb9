//! Shortens the names of functions in a backtrace.
//!
//! Rust prints all type arguments of a function. They make a name long, and it then also names other crates and their
//! closures.

/// Returns the name of a function without type arguments. A method is `Type::method` or `<Type as Trait>::method`, so
/// the name starts with the crate of the type. If no crate defines the type, it starts with that of the trait.
pub fn short_name(function: &str) -> String {
    let name = without_arguments(function);
    let Some((qualifier, method)) = name.strip_prefix('<').and_then(|rest| rest.rsplit_once(">::")) else {
        return name;
    };
    let is_path = |text: &str| text.contains("::") && text.chars().all(|c| c.is_alphanumeric() || "_:".contains(c));
    match qualifier.rsplit_once(" as ") {
        Some((own, _)) if is_path(own) => name,
        Some((_, implemented)) => format!("{implemented}::{method}"),
        None if is_path(qualifier) => format!("{qualifier}::{method}"),
        None => format!("core::{qualifier}::{method}"),
    }
}

fn without_arguments(function: &str) -> String {
    let (mut name, mut depth, mut previous) = (String::new(), 0, ' ');
    for c in function.chars() {
        match c {
            '<' if depth > 0 || previous.is_alphanumeric() || "_:".contains(previous) => {
                name.truncate(name.trim_end_matches(':').len());
                depth += 1;
            }
            '>' if depth > 0 && previous != '-' => depth -= 1,
            _ if depth == 0 => name.push(c),
            _ => {}
        }
        previous = c;
    }
    name
}

#[cfg(test)]
mod tests {
    use super::short_name;
    use std::backtrace::Backtrace;

    #[test]
    fn a_name_starts_with_its_crate_and_has_no_type_arguments() {
        for (full, short) in [
            ("app::main::{closure#0}", "app::main::{closure#0}"),
            ("<app::Map<fn(u8) -> u8, [u8; 2]>>::get::<u8>", "app::Map::get"),
            ("std::rt::lang_start::<app::main::{closure#0}>::{closure#0}", "std::rt::lang_start::{closure#0}"),
            ("<app::Map<u8> as core::ops::Index<u8>>::index", "<app::Map as core::ops::Index>::index"),
            ("<app::main::{closure#0} as core::ops::FnOnce<()>>::call_once", "core::ops::FnOnce::call_once"),
            ("<fn() -> u8 as core::ops::FnOnce<()>>::call_once", "core::ops::FnOnce::call_once"),
            ("<[app::Key]>::sort", "core::[app::Key]::sort"),
            ("<unknown>", "<unknown>"),
            ("start_thread", "start_thread"),
        ] {
            assert_eq!(short_name(full), short);
        }
    }

    #[test]
    fn it_reads_the_names_that_this_compiler_prints() {
        struct Probe<T>(T);
        impl<T> Probe<T> {
            #[inline(never)]
            fn capture(&self) -> String {
                std::hint::black_box(&self.0);
                Backtrace::force_capture().to_string()
            }
        }

        let backtrace = Probe(vec![0_u8]).capture();
        let mut names = backtrace.lines().filter_map(|line| line.split_once(": ")).map(|(_, name)| short_name(name));
        let is_probe = |name: String| name.starts_with("proofmark_base::") && name.ends_with("::Probe::capture");
        assert!(names.any(is_probe), "{backtrace}");
    }
}
