-- A fence in PostgreSQL. Begin each transaction on the protected rows with it, also one that only reads:
--
--   BEGIN;
--   SELECT enter_fence('accounts', 42);  -- the name of the lock, and the holder's sequencer
--   UPDATE accounts SET ...;
--   COMMIT;
--
-- A stale sequencer aborts the transaction. Otherwise the fence's row stays locked until the transaction ends, so no
-- other holder can enter in between. Set idle_in_transaction_session_timeout, or a paused holder blocks the next one.

CREATE TABLE fences (
    name text PRIMARY KEY,
    greatest_sequencer bigint NOT NULL
);

CREATE FUNCTION enter_fence(lock_name text, sequencer bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO fences AS fence VALUES (lock_name, sequencer)
    ON CONFLICT (name) DO UPDATE SET greatest_sequencer = sequencer WHERE fence.greatest_sequencer <= sequencer;
    IF NOT FOUND THEN
        RAISE 'sequencer % of lock % is stale', sequencer, lock_name;
    END IF;
END $$;
