use crate::assert_finds;
use proofmark_testing::ready::Map;
use rusty_leveldb::{DB, Options};

#[test]
fn flushed_data_is_lost() {
    let open = || Ok(DB::open("/leveldb", Options::default())?);
    let test = Map::new(open)
        .key_sizes(1..)
        .put(|database, key, value| Ok(database.put(key, value)?))
        .remove(|database, key| Ok(database.delete(key)?))
        .get(|database, key| Ok(database.get(key).map(|value| value.to_vec())))
        .flush(|database| Ok(database.flush()?))
        .reopen(open)
        .skip_creation();
    assert_finds(|| test.assert_ok(), &["`get` disagrees with the model after the loss of", "Flush"]);
}
