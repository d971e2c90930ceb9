use crate::{UNNEEDED, assert_finds};
use persy::{Config, Persy};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Log;

fn open() -> Result<Persy> {
    Ok(Persy::open_or_create_with("/persy", Config::new(), |persy| {
        let mut transaction = persy.begin()?;
        transaction.create_segment("queue")?;
        Ok(transaction.prepare()?.commit()?)
    })?)
}

#[test]
fn a_record_has_wrong_bytes() {
    let test = Log::new(open)
        .append(|persy, entry| {
            let mut transaction = persy.begin()?;
            transaction.insert("queue", entry)?;
            Ok(transaction.prepare()?.commit()?)
        })
        .read(|persy| Ok(persy.scan("queue")?.map(|(_, entry)| entry).collect()))
        .reopen(open)
        .skip_creation();
    assert_finds(|| test.without(UNNEEDED).assert_ok(), &["wrong bytes"]);
}
