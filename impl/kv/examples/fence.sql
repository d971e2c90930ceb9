-- A fence in PostgreSQL 11 or later. Both calls take the name of the lock and the holder's sequencer.
--
--   CALL advance_fence('accounts', 42);  -- once after the lock is granted, outside any transaction
--
--   BEGIN;
--   SELECT enter_fence('accounts', 42);  -- first in each transaction on the protected rows, also one that only reads
--   UPDATE accounts SET ...;
--   COMMIT;
--
-- The sequencer is committed before its holder reads anything. If it were part of the holder's transaction, a rollback
-- would admit the former holder again, who could then change what the new one has read.
--
-- A stale sequencer aborts the transaction. Otherwise the fence's row stays locked until the transaction ends, so no
-- other holder can enter in between. Set idle_in_transaction_session_timeout, or a paused holder blocks the next one.

CREATE TABLE IF NOT EXISTS fences (
    name text PRIMARY KEY,
    greatest_sequencer bigint NOT NULL
);

CREATE OR REPLACE PROCEDURE advance_fence(lock_name text, sequencer bigint) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO fences AS fence VALUES (lock_name, sequencer)
    ON CONFLICT (name) DO UPDATE SET greatest_sequencer = sequencer WHERE fence.greatest_sequencer <= sequencer;
    IF NOT FOUND THEN
        RAISE 'sequencer % of lock % is stale', sequencer, lock_name;
    END IF;
    -- A crash of the server must not undo this either.
    IF current_setting('synchronous_commit') = 'off' THEN
        SET LOCAL synchronous_commit = on;
    END IF;
    -- This fails inside a transaction block, which the caller could roll back.
    COMMIT;
END $$;

CREATE OR REPLACE FUNCTION enter_fence(lock_name text, sequencer bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    admitted bigint;
BEGIN
    SELECT greatest_sequencer INTO admitted FROM fences WHERE name = lock_name FOR UPDATE;
    IF sequencer < admitted THEN
        RAISE 'sequencer % of lock % is stale', sequencer, lock_name;
    ELSIF (sequencer = admitted) IS NOT TRUE THEN
        RAISE 'sequencer % of lock % is unknown; first run CALL advance_fence outside a transaction',
            sequencer, lock_name;
    END IF;
END $$;
