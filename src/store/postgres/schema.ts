/** The versioned schema. A released migration never changes; a new version appends one. */
import { StoreError } from '../error.ts'
import { StatementError, type Connection } from './connection.ts'

const MIN_SERVER_VERSION = 15

/**
 * Entries are indexed by the hash of their key, because an index entry holds at most 2,704 bytes and tenants choose the
 * keys. The fill factors leave room to update a row within its page.
 */
const VERSION_1 = `
  CREATE TABLE tenantry.schema_versions (version integer PRIMARY KEY);
  CREATE TABLE tenantry.installation (
    singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    state text NOT NULL DEFAULT 'active',
    transfer text NOT NULL DEFAULT ''
  );
  INSERT INTO tenantry.installation DEFAULT VALUES;
  CREATE SEQUENCE tenantry.epochs;
  CREATE TABLE tenantry.ranges (
    number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    id text NOT NULL UNIQUE,
    seed text NOT NULL,
    created_at bigint NOT NULL,
    revision bigint NOT NULL DEFAULT 1,
    holder text,
    epoch bigint NOT NULL DEFAULT 0,
    format integer NOT NULL DEFAULT 1,
    name text UNIQUE,
    bytes bigint,
    port integer UNIQUE,
    due bigint
  ) WITH (fillfactor = 50);
  CREATE TABLE tenantry.entries (
    range bigint NOT NULL,
    revision bigint NOT NULL,
    created bigint NOT NULL,
    hash bytea NOT NULL,
    key bytea NOT NULL,
    key_id text,
    value bytea,
    PRIMARY KEY (range, hash)
  ) WITH (fillfactor = 70);
  CREATE INDEX entries_key_id ON tenantry.entries (key_id) WHERE key_id IS NOT NULL;
  DO $$ BEGIN
    ALTER TABLE tenantry.entries ALTER value SET COMPRESSION lz4;
  EXCEPTION WHEN feature_not_supported THEN NULL;
  END $$;
  CREATE TABLE tenantry.dropped (range bigint PRIMARY KEY);
  CREATE TABLE tenantry.shards (number integer PRIMARY KEY, holder text);
  CREATE TABLE tenantry.claims (name text PRIMARY KEY, owner text NOT NULL)`

const VERSION_2 = `
  CREATE TABLE tenantry.replicas (id text PRIMARY KEY, beat bigint NOT NULL, details text NOT NULL)
  WITH (fillfactor = 20)`

export const MIGRATIONS: readonly string[] = [VERSION_1, VERSION_2]

/** `CREATE SCHEMA IF NOT EXISTS` needs the privilege even if an administrator has created the schema. */
const CREATE_SCHEMA = `
  DO $$ BEGIN
    IF to_regnamespace('tenantry') IS NULL THEN CREATE SCHEMA tenantry; END IF;
  END $$`

const INSPECT_SERVER = `
  SELECT current_setting('server_version_num')::integer / 10000 AS major,
    to_regclass('tenantry.schema_versions') IS NOT NULL AS "hasSchema"`

const LIST_FORBIDDEN = `
  SELECT DISTINCT relname AS name FROM pg_class, unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) privilege
  WHERE relnamespace = 'tenantry'::regnamespace AND CASE
    WHEN relkind = 'r' THEN NOT has_table_privilege(oid, privilege)
    WHEN relname = 'epochs' THEN NOT has_sequence_privilege(oid, 'USAGE')
  END ORDER BY name`

/** Returns 0 for a database without the schema. @throws StatementError, StoreError */
export async function readSchemaVersion(connection: Connection): Promise<number> {
  const [server] = await connection.run<{ major: number; hasSchema: boolean }>(INSPECT_SERVER)
  if (server!.major < MIN_SERVER_VERSION)
    throw new StoreError('format', `the server is version ${server!.major}; use ${MIN_SERVER_VERSION} or later`)
  if (!server!.hasSchema) return 0
  const forbidden = await connection.run<{ name: string }>(LIST_FORBIDDEN)
  if (forbidden.length > 0) {
    const names = forbidden.map(({ name }) => `tenantry.${name}`).join(', ')
    throw new StatementError(`permission denied for ${names}`, '42501', false)
  }
  const [row] = await connection.run<{ version: number }>(
    'SELECT max(version) AS version FROM tenantry.schema_versions',
  )
  return row!.version
}

/** Brings the schema to the latest version. Each step is one transaction. @throws StatementError, StoreError */
export async function migrateSchema(connection: Connection, migrations = MIGRATIONS): Promise<void> {
  for (let version = await readSchemaVersion(connection); version !== migrations.length;) {
    if (version > migrations.length)
      throw new StoreError(
        'format',
        `the schema has version ${version}, and this release reads up to ${migrations.length}; upgrade Tenantry`,
      )
    const next = version + 1
    const step = [CREATE_SCHEMA, migrations[version], `INSERT INTO tenantry.schema_versions VALUES (${next})`]
    try {
      await connection.run(step.join(';'))
      version = next
    } catch (error) {
      // Another process may have run the same step at the same time.
      version = await readSchemaVersion(connection)
      if (version < next) throw error
    }
  }
}
