//! States what programs can rely on for each public item.

use crate::crates::{Crates, Key};
use crate::listing::{EXHAUSTIVE, FIELD, Facts, IS, Listing, REQUIRED, VARIANT};
use crate::syntax::Syntax;
use rustdoc_types::{
    Attribute, GenericArg, GenericArgs, Id, Impl, Item, ItemEnum, Path, Struct, StructKind, Trait, Type, VariantKind,
};
use std::collections::BTreeMap;

/// Lists the crates' API. An item with several paths is named as in `released`, so that it can move or be renamed as
/// long as its old paths remain.
pub(crate) fn list(crates: &Crates, released: &Listing) -> Result<Listing, String> {
    let paths = crates.public_paths()?;
    let heading = |key: Key, path: &str| format!("{} {path}", keyword(crates.item(key)));
    let mut names = BTreeMap::new();
    for (&key, paths) in &paths {
        let preferred = paths.iter().min_by_key(|&path| (!released.has(&heading(key, path)), depth(path), path));
        names.extend(preferred.map(|path| (key, path.as_str())));
    }
    let mut items = BTreeMap::new();
    for (&key, &name) in &names {
        let mut facts = declaration(Syntax { crates, names: &names, at: key, owner: name });
        facts.extend(paths[&key].iter().filter(|path| *path != name).map(|path| format!("also {path}")));
        items.insert(key, facts);
    }
    for (at, item) in crates.items() {
        let ItemEnum::Impl(block @ Impl { blanket_impl: None, is_negative: false, .. }) = &item.inner else { continue };
        let mut public = mentioned(block).filter_map(|path| crates.definition(at.with(path.id)));
        if let Some(owner) = public.find(|key| names.contains_key(key)) {
            let syntax = Syntax { crates, names: &names, at, owner: names[&owner] };
            items.entry(owner).or_default().extend(implementation(syntax, block, owner));
        }
    }
    Ok(items.into_iter().map(|(key, facts)| (heading(key, names[&key]), facts)).collect())
}

fn depth(path: &str) -> usize {
    path.matches("::").count()
}

fn keyword(item: &Item) -> &'static str {
    match item.inner {
        ItemEnum::Module(_) => "mod",
        ItemEnum::Struct(_) => "struct",
        ItemEnum::Enum(_) => "enum",
        ItemEnum::Trait(_) => "trait",
        ItemEnum::Function(_) => "fn",
        ItemEnum::TypeAlias(_) => "type",
        ItemEnum::Constant { .. } => "const",
        ItemEnum::Static(_) => "static",
        ItemEnum::Macro(_) => "macro",
        _ => "use",
    }
}

/// Returns the facts in an item's own declaration.
fn declaration(syntax: Syntax) -> Facts {
    let item = syntax.crates.item(syntax.at);
    let mut facts = Facts::new();
    match &item.inner {
        ItemEnum::Struct(definition) => structure(syntax, item, definition, &mut facts),
        ItemEnum::Enum(definition) => {
            facts.insert(format!("enum{}", syntax.generics(&definition.generics)));
            for &id in &definition.variants {
                variant(syntax, syntax.item(id), &mut facts);
            }
            facts.extend(is_closed(syntax, item).then(|| EXHAUSTIVE.to_owned()));
        }
        ItemEnum::Trait(definition) => interface(syntax, definition, &mut facts),
        ItemEnum::Function(_) => facts.extend(member(syntax, "", item)),
        ItemEnum::TypeAlias(alias) => {
            facts.insert(format!("type{} = {}", syntax.generics(&alias.generics), syntax.ty(&alias.type_)));
        }
        ItemEnum::Constant { type_, .. } => facts.extend([syntax.ty(type_)]),
        ItemEnum::Static(definition) => facts.extend([syntax.ty(&definition.type_)]),
        // Rustdoc shows the pattern of each rule, and `{ ... }` for its body.
        ItemEnum::Macro(source) => {
            let rules = source.split_once('{').map_or("", |(_, rules)| rules).split("=> { ... };");
            let patterns = rules.map(|rule| rule.split_whitespace().collect::<Vec<_>>().join(" "));
            facts.extend(patterns.filter(|pattern| pattern != "}").map(|pattern| format!("rule {pattern}")));
        }
        ItemEnum::Use(import) => facts.extend(import.id.map(|id| syntax.name(id, &import.source))),
        _ => {}
    }
    facts
}

/// Returns whether a type may get no new variants or fields. Planted bugs and the test cases of threads may.
fn is_closed(syntax: Syntax, item: &Item) -> bool {
    let is_bug = matches!(item.inner, ItemEnum::Enum(_)) && syntax.owner.ends_with("Bug");
    let file = item.span.as_ref().map(|span| span.filename.as_path());
    let is_case = file.is_some_and(|file| file.starts_with("impl") && file.iter().any(|part| part == "cases"));
    !(is_bug || is_case || item.attrs.contains(&Attribute::NonExhaustive))
}

fn structure(syntax: Syntax, item: &Item, definition: &Struct, facts: &mut Facts) {
    facts.insert(format!("struct{}", syntax.generics(&definition.generics)));
    let (fields, is_public) = match &definition.kind {
        StructKind::Unit => (Vec::new(), true),
        StructKind::Tuple(fields) => (fields.iter().flatten().copied().collect(), fields.iter().all(Option::is_some)),
        StructKind::Plain { fields, has_stripped_fields } => (fields.clone(), !has_stripped_fields),
    };
    facts.extend(fields.iter().map(|&id| format!("{FIELD}{}", field(syntax, id))));
    if is_public && is_closed(syntax, item) {
        facts.insert(EXHAUSTIVE.to_owned());
        facts.extend(matches!(definition.kind, StructKind::Unit).then(|| "unit".to_owned()));
    }
}

fn variant(syntax: Syntax, item: &Item, facts: &mut Facts) {
    let (Some(name), ItemEnum::Variant(variant)) = (&item.name, &item.inner) else { return };
    let mut fields: Vec<_> = match &variant.kind {
        VariantKind::Plain => Vec::new(),
        VariantKind::Tuple(fields) => fields.iter().flatten().map(|&id| field(syntax, id)).collect(),
        VariantKind::Struct { fields, .. } => fields.iter().map(|&id| field(syntax, id)).collect(),
    };
    fields.sort();
    if item.attrs.contains(&Attribute::NonExhaustive) {
        facts.insert(format!("{VARIANT}{name} {{ .. }}"));
        facts.extend(fields.iter().map(|field| format!("{name} has {field}")));
    } else if variant.kind == VariantKind::Plain {
        facts.insert(format!("{VARIANT}{name}"));
    } else {
        facts.insert(format!("{VARIANT}{name} {{ {} }}", fields.join(", ")));
    }
}

fn field(syntax: Syntax, id: Id) -> String {
    let Item { name: Some(name), inner: ItemEnum::StructField(ty), .. } = syntax.item(id) else {
        unreachable!("rustdoc lists only fields as fields")
    };
    format!("{name}: {}", syntax.ty(ty))
}

fn interface(syntax: Syntax, definition: &Trait, facts: &mut Facts) {
    facts.insert(format!("trait{}{}", syntax.generics(&definition.generics), syntax.bounded(&definition.bounds)));
    facts.extend(definition.is_dyn_compatible.then(|| "dyn compatible".to_owned()));
    for item in definition.items.iter().map(|&id| syntax.item(id)) {
        let name = item.name.as_deref().unwrap_or_default();
        facts.extend(member(syntax, name, item));
        let has_default = match &item.inner {
            ItemEnum::Function(function) => function.has_body,
            ItemEnum::AssocConst { value, .. } => value.is_some(),
            _ => false,
        };
        facts.extend((!has_default).then(|| format!("{REQUIRED}{name}")));
    }
}

/// Returns the facts of a function, or of an associated constant or type.
fn member(syntax: Syntax, name: &str, item: &Item) -> Vec<String> {
    match &item.inner {
        ItemEnum::Function(function) => {
            // A fact of its own, since a function may become `const`.
            let constant = function.header.is_const.then(|| format!("const fn {name}").trim_end().to_owned());
            constant.into_iter().chain([syntax.function(name, function)]).collect()
        }
        ItemEnum::AssocConst { type_, .. } => vec![format!("const {name}: {}", syntax.ty(type_))],
        ItemEnum::AssocType { generics, bounds, type_ } => {
            let value = type_.as_ref().map(|ty| format!(" = {}", syntax.ty(ty))).unwrap_or_default();
            vec![format!("type {name}{}{}{value}", syntax.generics(generics), syntax.bounded(bounds))]
        }
        _ => Vec::new(),
    }
}

/// Returns the names in the header of an `impl` block. The block is listed under the first that is ours.
fn mentioned(block: &Impl) -> impl Iterator<Item = &Path> {
    let arguments = match block.trait_.as_ref().and_then(|path| path.args.as_deref()) {
        Some(GenericArgs::AngleBracketed { args, .. }) => args.as_slice(),
        _ => &[],
    };
    let arguments = arguments.iter().filter_map(|argument| match argument {
        GenericArg::Type(ty) => head(ty),
        _ => None,
    });
    head(&block.for_).into_iter().chain(&block.trait_).chain(arguments)
}

fn head(ty: &Type) -> Option<&Path> {
    match ty {
        Type::ResolvedPath(path) => Some(path),
        Type::BorrowedRef { type_, .. } => head(type_),
        Type::DynTrait(object) => object.traits.first().map(|first| &first.trait_),
        _ => None,
    }
}

/// Returns the facts of an `impl` block.
fn implementation(syntax: Syntax, block: &Impl, owner: Key) -> Vec<String> {
    let members = block.items.iter().map(|&id| syntax.item(id));
    let facts_of = |item: &Item| member(syntax, item.name.as_deref().unwrap_or_default(), item);
    let (generics, implementor) = (syntax.generics(&block.generics), syntax.ty(&block.for_));
    let is_plain = block.generics.params.is_empty() && !implementor.contains('<');
    let Some(path) = &block.trait_ else {
        let context = if is_plain { String::new() } else { format!("impl{generics} {implementor}: ") };
        return members.flat_map(facts_of).map(|fact| format!("{context}{fact}")).collect();
    };
    let name = syntax.path(path);
    if UNSTABLE_TRAITS.contains(&name.as_str()) {
        return Vec::new();
    }
    let is_for_owner = matches!(&block.for_, Type::ResolvedPath(ty)
        if syntax.crates.definition(syntax.at.with(ty.id)) == Some(owner));
    // The bounds of derived and automatic implementations follow from private fields.
    let is_generated =
        block.is_synthetic || syntax.crates.item(syntax.at).attrs.contains(&Attribute::AutomaticallyDerived);
    let is_short = is_for_owner && !name.contains(" + ");
    let types = members.filter(|item| matches!(item.inner, ItemEnum::AssocType { .. })).flat_map(facts_of);
    let mut facts: Vec<_> = types.map(|fact| format!("as {name}: {fact}")).collect();
    facts.extend(is_short.then(|| format!("{IS}{name}")));
    if !(is_short && (is_plain || is_generated)) {
        facts.push(format!("impl{generics} {name} for {implementor}"));
    }
    facts
}

/// Traits that the compiler implements, and that no program on a stable toolchain can name.
const UNSTABLE_TRAITS: [&str; 4] = ["Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"];
