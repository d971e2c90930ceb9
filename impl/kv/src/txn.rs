//! The parts of a transaction on the command line. Words are split and quoted as in a shell.

use proofmark_impl::kv::{Compare, CompareResult, CompareTarget, KeyRange, PutRequest, RequestOp};

pub(crate) fn compare(text: &str) -> Result<Compare, String> {
    let [field, key, relation, target] =
        words(text)?.try_into().map_err(|_| "a condition has four words, such as 'value KEY = VALUE'")?;
    let number = || target.parse().map_err(|_| format!("`{field}` must be compared with a number"));
    let target = match field.to_lowercase().as_str() {
        "value" => CompareTarget::Value(target.into()),
        "version" => CompareTarget::Version(number()?),
        "create" => CompareTarget::Create(number()?),
        "mod" => CompareTarget::Mod(number()?),
        "lease" => CompareTarget::Lease(number()?),
        _ => return Err("a condition begins with value, version, create, mod or lease".to_owned()),
    };
    let result = match relation.as_str() {
        "=" | "==" => CompareResult::Equal,
        "!=" => CompareResult::NotEqual,
        "<" => CompareResult::Less,
        ">" => CompareResult::Greater,
        _ => return Err("the relation must be =, !=, < or >".to_owned()),
    };
    Ok(Compare { key: key.into(), result, target })
}

pub(crate) fn operation(text: &str) -> Result<RequestOp, String> {
    let mut words = words(text)?.into_iter();
    match (words.next().unwrap_or_default().to_lowercase().as_str(), words.next(), words.next(), words.next()) {
        ("get", Some(key), None, _) => Ok(RequestOp::Range(KeyRange::key(key))),
        ("delete", Some(key), None, _) => Ok(RequestOp::DeleteRange(KeyRange::key(key))),
        ("put", Some(key), Some(value), None) => {
            Ok(RequestOp::Put(PutRequest { key: key.into(), value: value.into(), lease: 0 }))
        }
        _ => Err("an operation is 'put KEY VALUE', 'get KEY' or 'delete KEY'; quote words with spaces".to_owned()),
    }
}

fn words(text: &str) -> Result<Vec<String>, &'static str> {
    // shlex drops comments. One has swallowed text if it also swallows a word at the end.
    let words = shlex::split(text).ok_or("a quote is not closed")?;
    let probe = shlex::split(&format!("{} end", text.replace('\n', " ")));
    if probe.is_some_and(|probe| probe.len() > words.len()) { Ok(words) } else { Err("quote words that begin with #") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::quote;

    proptest::proptest! {
        #[test]
        fn quoted_text_is_kept(key in "[^\0]*", value in "[a #'\"\\\\\n$]*") {
            let parsed = operation(&format!("PUT {}  {}", quote(&key), quote(&value)));
            assert_eq!(parsed, Ok(RequestOp::Put(PutRequest { key: key.into(), value: value.into(), lease: 0 })));
        }

        #[test]
        fn no_text_is_both_a_condition_and_an_operation(text in "((put|get|value|mod|=|7|'|#|é) ?){0,6}") {
            assert!(compare(&text).is_err() || operation(&text).is_err());
        }
    }

    #[test]
    fn no_text_is_dropped_as_a_comment() {
        assert_eq!(operation("put title issue #7"), Err("quote words that begin with #".to_owned()));
    }
}
