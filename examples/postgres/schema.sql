-- Each server needs these tables, and `max_prepared_transactions` above 0.
CREATE TABLE accounts (name text PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));
INSERT INTO accounts VALUES ('ann', 1000000);
-- A transfer adds its row as part of its work, so the row proves that this database has the commit.
CREATE TABLE transfers (name text PRIMARY KEY, account text NOT NULL, amount bigint NOT NULL);
