//! Reads rustdoc's JSON, and finds the paths by which programs can name each item.

use rustdoc_types::{Attribute, Crate, FORMAT_VERSION, Id, Item, ItemEnum, ItemKind, ItemSummary, Visibility};
use std::collections::{BTreeMap, HashMap};

/// The crates whose API is listed.
pub(crate) struct Crates {
    all: Vec<Crate>,
    /// Each item by the path of its definition, which is how other crates refer to it.
    defined: HashMap<(Vec<String>, ItemKind), Key>,
}

/// An ID together with the crate in whose JSON it occurs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    file: usize,
    id: Id,
}

impl Key {
    /// Returns the key of another ID in the same JSON.
    pub(crate) fn with(self, id: Id) -> Self {
        Self { id, ..self }
    }
}

impl Crates {
    pub(crate) fn read(files: &[String]) -> Result<Self, String> {
        let all = files.iter().map(|file| parse(file)).collect::<Result<Vec<_>, _>>()?;
        let mut defined = HashMap::new();
        for (file, json) in all.iter().enumerate() {
            let own = json.paths.iter().filter(|(id, summary)| summary.crate_id == 0 && json.index.contains_key(id));
            defined.extend(own.map(|(&id, summary)| ((summary.path.clone(), summary.kind), Key { file, id })));
        }
        Ok(Self { all, defined })
    }

    pub(crate) fn item(&self, key: Key) -> &Item {
        &self.all[key.file].index[&key.id]
    }

    pub(crate) fn summary(&self, key: Key) -> Option<&ItemSummary> {
        self.all[key.file].paths.get(&key.id)
    }

    /// Returns the definition of an item, if it is in one of these crates.
    pub(crate) fn definition(&self, key: Key) -> Option<Key> {
        if self.all[key.file].index.get(&key.id).is_some_and(|item| item.crate_id == 0) {
            return Some(key);
        }
        let summary = self.summary(key)?;
        self.defined.get(&(summary.path.clone(), summary.kind)).copied()
    }

    /// Returns the items that the crates define themselves, including `impl` blocks.
    pub(crate) fn items(&self) -> impl Iterator<Item = (Key, &Item)> {
        self.all.iter().enumerate().flat_map(|(file, json)| {
            json.index.iter().filter(|(_, item)| item.crate_id == 0).map(move |(&id, item)| (Key { file, id }, item))
        })
    }

    /// Returns all public paths of each item. A re-export of an item of any other crate counts as an item itself.
    pub(crate) fn public_paths(&self) -> Result<BTreeMap<Key, Vec<String>>, String> {
        let mut paths = BTreeMap::new();
        for (file, json) in self.all.iter().enumerate() {
            let root = Key { file, id: json.root };
            self.visit(root, self.item(root).name.clone().unwrap_or_default(), &mut Vec::new(), &mut paths)?;
        }
        Ok(paths)
    }

    fn visit(
        &self,
        key: Key,
        path: String,
        ancestors: &mut Vec<Key>,
        paths: &mut BTreeMap<Key, Vec<String>>,
    ) -> Result<(), String> {
        // A module may re-export one that contains it.
        if matches!(self.item(key).inner, ItemEnum::Module(_)) && !ancestors.contains(&key) {
            ancestors.push(key);
            for (name, child) in self.children(key, &mut Vec::new())? {
                self.visit(child, format!("{path}::{name}"), ancestors, paths)?;
            }
            ancestors.pop();
        }
        paths.entry(key).or_default().push(path);
        Ok(())
    }

    /// Returns the public names in a module or an enum. `globbed` holds those whose names are being collected.
    fn children(&self, parent: Key, globbed: &mut Vec<Key>) -> Result<Vec<(&str, Key)>, String> {
        let ids = match &self.item(parent).inner {
            _ if globbed.contains(&parent) => return Ok(Vec::new()),
            ItemEnum::Module(module) => &module.items,
            ItemEnum::Enum(definition) => &definition.variants,
            _ => return Ok(Vec::new()),
        };
        globbed.push(parent);
        let (mut named, mut imported) = (Vec::new(), Vec::new());
        for key in ids.iter().map(|&id| parent.with(id)) {
            let item = self.item(key);
            match &item.inner {
                _ if matches!(item.visibility, Visibility::Crate | Visibility::Restricted { .. }) => {}
                ItemEnum::Use(import) => match (import.id.and_then(|id| self.definition(key.with(id))), import.is_glob)
                {
                    (Some(target), true) => imported.extend(self.children(target, globbed)?),
                    (None, true) => return Err(format!("cannot list `pub use {}::*`; name the items", import.source)),
                    (target, false) => named.push((import.name.as_str(), target.unwrap_or(key))),
                },
                _ => named.extend(item.name.as_deref().map(|name| (name, key))),
            }
        }
        imported.retain(|(name, _)| named.iter().all(|(shadowing, _)| shadowing != name));
        named.extend(imported);

        if let Some(position) = named.iter().position(|&(_, key)| is_internal(self.item(key))) {
            let (_, module) = named.remove(position);
            // An exported macro is always at the root of its crate too.
            for (_, shared) in self.children(module, globbed)? {
                if matches!(self.item(shared).inner, ItemEnum::Macro(_)) {
                    named.retain(|&(_, key)| key != shared);
                }
            }
        }
        Ok(named)
    }
}

/// Returns whether an item is a hidden module `internal`, which only our own crates may use.
fn is_internal(item: &Item) -> bool {
    let is_hidden =
        item.attrs.iter().any(|attribute| matches!(attribute, Attribute::Other(text) if text == "#[doc(hidden)]"));
    is_hidden && item.name.as_deref() == Some("internal") && matches!(item.inner, ItemEnum::Module(_))
}

fn parse(file: &str) -> Result<Crate, String> {
    let advice = format!("`rustdoc-types` reads format {FORMAT_VERSION}; give it the version that fits the toolchain");
    let json: Crate =
        serde_json::from_str(&crate::read(file)?).map_err(|error| format!("{file}: {error}. {advice}"))?;
    if json.format_version != FORMAT_VERSION {
        return Err(format!("{file} has format {}. {advice}", json.format_version));
    }
    Ok(json)
}
