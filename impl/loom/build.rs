//! Says whose threads the sources are compiled against and whether they are a package's copies, and lists the public
//! functions that threads share.

use std::path::{Path, PathBuf};
use std::{env, fs};
use syn::{GenericParam, ImplItem, Item, ItemImpl, Type, TypeParamBound, Visibility};

/// The sources of the lock table in a checkout.
const IN_CHECKOUT: &str = "../protocols/src/locks/table";
/// Their copy in a package.
const IN_PACKAGE: &str = "src/table";

fn main() {
    println!("cargo::rustc-cfg=threads");
    println!("cargo::rustc-cfg=threads=\"loom\"");
    println!("cargo::rerun-if-changed=build.rs");
    let sources = if Path::new(IN_CHECKOUT).is_dir() {
        IN_CHECKOUT
    } else {
        println!("cargo::rustc-cfg=packaged");
        IN_PACKAGE
    };
    println!("cargo::rerun-if-changed={sources}");

    let entries = fs::read_dir(sources).expect("the sources of the table are here");
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.expect("it can be read").path()).collect();
    files.sort();
    let functions: Vec<_> = files.iter().flat_map(|file| functions(file)).collect();
    assert!(!functions.is_empty(), "no public function was found in {sources}");
    let directory = env::var_os("OUT_DIR").expect("cargo names it");
    fs::write(Path::new(&directory).join("functions.rs"), format!("&{functions:?}")).expect("it can be written");
}

/// The public methods in a file of all types that refer to a table, as `Type::method`.
fn functions(file: &Path) -> Vec<String> {
    let text = fs::read_to_string(file).expect("a source can be read");
    let parsed = syn::parse_file(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let mut functions = Vec::new();
    for item in parsed.items {
        let Item::Impl(block) = item else { continue };
        let Some(name) = name_of(&block.self_ty).filter(|name| refers_to_table(name, &block)) else { continue };
        for item in block.items {
            if let ImplItem::Fn(method) = item
                && matches!(method.vis, Visibility::Public(_))
                && method.sig.receiver().is_some()
            {
                functions.push(format!("{name}::{}", method.sig.ident));
            }
        }
    }
    functions
}

/// Whether a type is the table, or has a parameter that is a way to have one.
fn refers_to_table(name: &str, block: &ItemImpl) -> bool {
    let is_table = |bound: &TypeParamBound| matches!(bound, TypeParamBound::Trait(bound) if bound.path.segments.last().is_some_and(|s| s.ident == "Table"));
    let has_table = |parameter: &GenericParam| matches!(parameter, GenericParam::Type(parameter) if parameter.bounds.iter().any(is_table));
    block.trait_.is_none() && (name == "LockTable" || block.generics.params.iter().any(has_table))
}

fn name_of(of: &Type) -> Option<String> {
    let Type::Path(path) = of else { return None };
    path.path.segments.last().map(|segment| segment.ident.to_string())
}
