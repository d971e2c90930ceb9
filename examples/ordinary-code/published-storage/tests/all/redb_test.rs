use redb::{Database, ReadableDatabase, TableDefinition, TableError};

const TABLE: TableDefinition<&[u8], &[u8]> = TableDefinition::new("map");

pub fn redb_survives_crashes() {
    proofmark_testing::ready::Map::new(|| Ok(Database::create("/map.redb")?))
        .batch(|database, changes| {
            let transaction = database.begin_write()?;
            for &(key, value) in changes {
                match value {
                    Some(value) => drop(transaction.open_table(TABLE)?.insert(key, value)?),
                    None => drop(transaction.open_table(TABLE)?.remove(key)?),
                }
            }
            Ok(transaction.commit()?)
        })
        .get(|database, key| match database.begin_read()?.open_table(TABLE) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            table => Ok(table?.get(key)?.map(|value| value.value().to_vec())),
        })
        .reopen(|| Ok(Database::open("/map.redb")?))
        .skip_creation()
        .time_limit(super::TIME_LIMIT)
        .without(crate::UNNEEDED)
        .assert_ok();
}
