-- Each server needs this table, and `max_prepared_transactions` above 0.
CREATE TABLE accounts (name text PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));
INSERT INTO accounts VALUES ('ann', 1000000);
