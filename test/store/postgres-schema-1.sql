-- A database of schema 1, from pg_dump --inserts --no-owner. Every later release must open it; never edit it.
CREATE SCHEMA tenantry;
CREATE TABLE tenantry.claims (
    name text NOT NULL,
    owner text NOT NULL
);
CREATE TABLE tenantry.dropped (
    range bigint NOT NULL
);
CREATE TABLE tenantry.entries (
    range bigint NOT NULL,
    revision bigint NOT NULL,
    created bigint NOT NULL,
    hash bytea NOT NULL,
    key bytea NOT NULL,
    key_id text,
    value bytea
)
WITH (fillfactor='70');
ALTER TABLE ONLY tenantry.entries ALTER COLUMN value SET COMPRESSION lz4;
CREATE SEQUENCE tenantry.epochs
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
CREATE TABLE tenantry.installation (
    singleton boolean DEFAULT true NOT NULL,
    state text DEFAULT 'active'::text NOT NULL,
    transfer text DEFAULT ''::text NOT NULL,
    CONSTRAINT installation_singleton_check CHECK (singleton)
);
CREATE TABLE tenantry.ranges (
    number bigint NOT NULL,
    id text NOT NULL,
    seed text NOT NULL,
    created_at bigint NOT NULL,
    revision bigint DEFAULT 1 NOT NULL,
    holder text,
    epoch bigint DEFAULT 0 NOT NULL,
    format integer DEFAULT 1 NOT NULL,
    name text,
    bytes bigint,
    port integer,
    due bigint
)
WITH (fillfactor='50');
ALTER TABLE tenantry.ranges ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME tenantry.ranges_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE tenantry.schema_versions (
    version integer NOT NULL
);
CREATE TABLE tenantry.shards (
    number integer NOT NULL,
    holder text
);
INSERT INTO tenantry.entries VALUES (1, 2, 2, '\xf3a6f250b49fb9ce6acb463d583f57ec0d1e9877834fe8503d20430778a0ecee', '\x636f72652f636f6e6669676d6170732f642f61', NULL, '\x706c61696e');
INSERT INTO tenantry.entries VALUES (1, 3, 3, '\x1bbed84def6d14c51b809f31ca83fab1fa69bf02d8f9e47464eceb398dd4e162', '\x636f72652f736563726574732f642f61', 'd53ad3ede945ef1b', '\x0e54d4aeabf15bb0c923bf08ae8c2208f0c8277b3c89244f3440f11074e4be056610714647352c02');
INSERT INTO tenantry.entries VALUES (1, 4, 1, '\x0d1861f0111b3cf3025027f1b36947d7d3ea6bdb870ab4dee8b7e106f483d47e', '\x636f72652f726f6c65732f2f64656c65746564', NULL, NULL);
INSERT INTO tenantry.installation VALUES (true, 'active', '');
INSERT INTO tenantry.ranges OVERRIDING SYSTEM VALUE VALUES (1, 'one', '00112233445566778899aabbccddeeff', 1700000000000, 4, '26ab60e7-0d88-4de6-8a00-d15750242c0c', 1, 1, NULL, NULL, NULL, NULL);
INSERT INTO tenantry.schema_versions VALUES (1);
SELECT pg_catalog.setval('tenantry.epochs', 1, true);
SELECT pg_catalog.setval('tenantry.ranges_number_seq', 1, true);
ALTER TABLE ONLY tenantry.claims
    ADD CONSTRAINT claims_pkey PRIMARY KEY (name);
ALTER TABLE ONLY tenantry.dropped
    ADD CONSTRAINT dropped_pkey PRIMARY KEY (range);
ALTER TABLE ONLY tenantry.entries
    ADD CONSTRAINT entries_pkey PRIMARY KEY (range, hash);
ALTER TABLE ONLY tenantry.installation
    ADD CONSTRAINT installation_pkey PRIMARY KEY (singleton);
ALTER TABLE ONLY tenantry.ranges
    ADD CONSTRAINT ranges_id_key UNIQUE (id);
ALTER TABLE ONLY tenantry.ranges
    ADD CONSTRAINT ranges_name_key UNIQUE (name);
ALTER TABLE ONLY tenantry.ranges
    ADD CONSTRAINT ranges_pkey PRIMARY KEY (number);
ALTER TABLE ONLY tenantry.ranges
    ADD CONSTRAINT ranges_port_key UNIQUE (port);
ALTER TABLE ONLY tenantry.schema_versions
    ADD CONSTRAINT schema_versions_pkey PRIMARY KEY (version);
ALTER TABLE ONLY tenantry.shards
    ADD CONSTRAINT shards_pkey PRIMARY KEY (number);
CREATE INDEX entries_key_id ON tenantry.entries USING btree (key_id) WHERE (key_id IS NOT NULL);
