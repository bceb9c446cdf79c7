/**
 * The statements of the PostgreSQL backend. Each is a whole transaction, so a frozen process holds no row lock. Except
 * for COMMIT, they lock rows of `ranges` in the order of their numbers, which prevents deadlocks.
 */
import { removed, tombstone } from '../frame.ts'

/**
 * Settings for one transaction, which apply once a statement has read from this table. A commit is on the primary's
 * disk whatever the server's default is; `local` stays in force, with a warning (server-facts.ts).
 * The lock timeout keeps retries from piling up behind a commit that waits for a standby.
 */
export const SETTINGS = `
  settings AS MATERIALIZED (
    SELECT set_config('lock_timeout', '3s', true),
      CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END
  )`

/**
 * Creates or takes keyspaces, if the installation is in the given state and the holder is not an evicted replica.
 * Parameters: records, holder, state, whether the holder is a replica.
 */
export const TAKE = `
  WITH ${SETTINGS},
  allowed AS (
    SELECT FROM tenantry.installation, settings
    WHERE state = $3 AND (NOT $4::boolean OR EXISTS (SELECT FROM tenantry.replicas WHERE id = $2 FOR KEY SHARE))
    FOR SHARE OF installation
  )
  INSERT INTO tenantry.ranges (id, seed, created_at, holder, epoch)
  SELECT given.id, given.seed, given."createdAt", $2, nextval('tenantry.epochs')
  FROM allowed, json_to_recordset($1::json) AS given (id text, seed text, "createdAt" bigint)
  ORDER BY (SELECT number FROM tenantry.ranges WHERE id = given.id), given.id
  ON CONFLICT (id) DO UPDATE SET holder = excluded.holder, epoch = excluded.epoch
  RETURNING id, number::float8 AS "storedNumber", seed, created_at::float8 AS "createdAt", revision::float8, epoch::float8`

/** Returns the seed of a keyspace without taking it. Parameters: id, and the seed and time of a new keyspace. */
export const IDENTIFY = `
  WITH ${SETTINGS}
  INSERT INTO tenantry.ranges (id, seed, created_at) SELECT $1, $2, $3::bigint FROM settings
  ON CONFLICT (id) DO UPDATE SET seed = ranges.seed
  RETURNING seed`

/** The offset keeps the planner from evaluating this once for each row. */
const COMMIT_BYTES = "SELECT convert_to($2, 'UTF8') || $3 AS bytes OFFSET 0"

/**
 * Writes the changes of those keyspaces whose holder, epoch and revision are as expected, and returns their slots.
 * Parameters: the holder, all keys and values in two parts, five arrays of fences and seven of changes.
 *
 * Locking the keyspaces in order would cost a tenth of the statement. Without it, only a commit that is being fenced off or
 * settled at that moment can deadlock. The server then rolls back one of the two statements, and its sender repeats it.
 */
export const COMMIT = `
  WITH ${SETTINGS},
  advanced AS (
    UPDATE tenantry.ranges r SET revision = fence.revision
    FROM settings,
      unnest($4::integer[], $5::bigint[], $6::bigint[], $7::bigint[], $8::bigint[])
        AS fence (slot, number, epoch, previous, revision)
    WHERE r.number = fence.number AND r.holder = $1 AND r.epoch = fence.epoch AND r.revision = fence.previous
    RETURNING r.number, fence.slot
  ),
  changes AS (
    SELECT advanced.number, c.*
    FROM unnest($9::integer[], $10::integer[], $11::integer[], $12::integer[], $13::text[], $14::bigint[], $15::bigint[])
      AS c (slot, at, key_bytes, value_bytes, key_id, revision, created)
      JOIN advanced USING (slot)
  ),
  deleted AS (
    DELETE FROM tenantry.entries e USING changes c
    WHERE c.value_bytes = ${removed} AND e.range = c.number
      AND e.hash = sha256(substring((${COMMIT_BYTES}) FROM c.at FOR c.key_bytes))
  ),
  written AS (
    INSERT INTO tenantry.entries (range, hash, key, key_id, value, revision, created)
    SELECT number, sha256(substring(bytes FROM at FOR key_bytes)), substring(bytes FROM at FOR key_bytes), key_id,
      CASE WHEN value_bytes <> ${tombstone} THEN substring(bytes FROM at + key_bytes FOR value_bytes) END,
      revision, created
    FROM (${COMMIT_BYTES}) data, changes WHERE value_bytes <> ${removed}
    ON CONFLICT (range, hash) DO UPDATE
    SET key_id = excluded.key_id, value = excluded.value, revision = excluded.revision, created = excluded.created
  )
  SELECT slot FROM advanced`

/**
 * Settles earlier commits of this holder. The new epoch rejects any that arrive later, and this write waits for the
 * standby, so the revisions that it returns are final. A read would guarantee neither. Parameters: holder, ids.
 */
export const SETTLE = `
  WITH ${SETTINGS},
  locked AS (
    SELECT r.number FROM settings, tenantry.ranges r
    WHERE r.holder = $1 AND r.id IN (SELECT json_array_elements_text($2::json))
    ORDER BY r.number FOR NO KEY UPDATE OF r
  )
  UPDATE tenantry.ranges r SET epoch = nextval('tenantry.epochs') FROM locked WHERE r.number = locked.number
  RETURNING r.id, r.epoch::float8, r.revision::float8`

/** Deletes a keyspace at an epoch, so that a late statement cannot delete its successor. Parameters: id, epoch. */
export const DROP = `
  WITH ${SETTINGS},
  gone AS (DELETE FROM tenantry.ranges USING settings WHERE id = $1 AND epoch = $2::bigint RETURNING number)
  INSERT INTO tenantry.dropped SELECT number FROM gone RETURNING range`

/**
 * Creates a keyspace as a copy. The statement reads one snapshot and takes no lock on the source.
 * Parameters: source id; id, seed and time of the copy; the key to leave out; the state of the installation.
 */
export const COPY = `
  WITH ${SETTINGS},
  allowed AS (SELECT FROM tenantry.installation, settings WHERE state = $6 FOR SHARE OF installation),
  source AS (SELECT number, revision, format FROM allowed, tenantry.ranges WHERE id = $1),
  target AS (
    INSERT INTO tenantry.ranges (id, seed, created_at, revision, format)
    SELECT $2, $3, $4::bigint, revision, format FROM source
    ON CONFLICT (id) DO NOTHING RETURNING number
  ),
  copied AS (
    INSERT INTO tenantry.entries (range, hash, key, key_id, value, revision, created)
    SELECT target.number, hash, key, key_id, value, revision, created FROM target, tenantry.entries
    WHERE range = (SELECT number FROM source) AND key <> $5
  )
  SELECT CASE
    WHEN EXISTS (SELECT FROM target) THEN 'copied'
    WHEN EXISTS (SELECT FROM source) OR EXISTS (SELECT FROM tenantry.ranges WHERE id = $2) THEN 'exists'
    ELSE 'missing'
  END AS result`

/** Deletes a batch of entries of dropped keyspaces, and returns whether any work was left. */
export const COLLECT = `
  WITH next AS (SELECT range FROM tenantry.dropped LIMIT 1),
  deleted AS (
    DELETE FROM tenantry.entries WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM tenantry.entries WHERE range = (SELECT range FROM next) LIMIT 500
    )) RETURNING 1
  ),
  done AS (
    DELETE FROM tenantry.dropped WHERE range = (SELECT range FROM next) AND NOT EXISTS (SELECT FROM deleted)
  )
  SELECT EXISTS (SELECT FROM next) AS more`

/** A page ends after this many rows, or with the row that exceeds the bytes. */
export const PAGE_ROWS = 1000
const PAGE_BYTES = 1 << 20

/**
 * Reads the entries after a key, in the order of their hashes. `candidates` counts them before the limit on bytes. The
 * result has no row if the holder or the revision has changed, and one without a key after the last entry.
 * Parameters: id, holder, revision, key.
 *
 * With `range = r.number`, the planner would expect an average keyspace, and sort all of a large one for each page.
 */
export const READ_PAGE = `
  SELECT e.key, e.key_id AS "keyId", e.value, e.revision::float8, e.created::float8, e.candidates::integer
  FROM tenantry.ranges r LEFT JOIN LATERAL (
    SELECT *, count(*) OVER () AS candidates,
      sum(length(key) + coalesce(length(value), 0)) OVER (ORDER BY hash ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
    FROM (
      SELECT * FROM tenantry.entries
      WHERE (range, hash) > (r.number, CASE WHEN $4 = '' THEN $4 ELSE sha256($4) END) AND range <= r.number
      ORDER BY range, hash LIMIT ${PAGE_ROWS}
    ) next
  ) e ON coalesce(e.before, 0) < ${PAGE_BYTES}
  WHERE r.id = $1 AND r.holder = $2 AND r.revision = $3::bigint
  ORDER BY e.hash`

export const MEASURE = `
  SELECT key, length(value) AS bytes, key_id AS "keyId" FROM tenantry.entries
  WHERE range = (SELECT number FROM tenantry.ranges WHERE id = $1) AND value IS NOT NULL`

export const DESCRIBE = `SELECT id, seed, created_at::float8 AS "createdAt", revision::float8 FROM tenantry.ranges WHERE id = $1`

export const LIST_RANGES = 'SELECT id, seed, revision::float8 FROM tenantry.ranges ORDER BY id'

/** Entries of dropped keyspaces do not count: nothing reads them again. */
const IS_LIVE = 'range NOT IN (SELECT range FROM tenantry.dropped)'

export const LIST_KEY_IDS = `
  SELECT DISTINCT key_id AS id FROM tenantry.entries WHERE key_id IS NOT NULL AND ${IS_LIVE} ORDER BY id`

/** Reads a batch of entries that are encrypted with a key. Parameter: key id. */
export const READ_BY_KEY_ID = `
  SELECT range::text, key, value, revision::text FROM (
    SELECT *, sum(length(value)) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
    FROM (SELECT * FROM tenantry.entries WHERE key_id = $1 AND ${IS_LIVE} LIMIT 200) next
  ) e WHERE coalesce(before, 0) < ${PAGE_BYTES}`

/**
 * Replaces values that have not changed since they were read. It needs no fence, because the plaintext stays the same,
 * and it skips locked rows, so it cannot deadlock with a commit. Parameters: entries, old key id, new key id.
 */
export const REENCRYPT = `
  WITH ${SETTINGS},
  locked AS (
    SELECT e.range, e.hash, decode(given.value, 'base64') AS value
    FROM settings, json_to_recordset($1::json) AS given (range bigint, key text, value text, revision bigint)
      JOIN tenantry.entries e ON e.range = given.range AND e.hash = sha256(decode(given.key, 'base64'))
    WHERE e.revision = given.revision AND e.key_id = $2
    FOR NO KEY UPDATE OF e SKIP LOCKED
  )
  UPDATE tenantry.entries e SET value = locked.value, key_id = $3
  FROM locked WHERE e.range = locked.range AND e.hash = locked.hash
  RETURNING 1`

export const READ_INSTALLATION = 'SELECT state, transfer FROM tenantry.installation'

/** Parameters: state, transfer. */
export const WRITE_INSTALLATION = `
  WITH ${SETTINGS} UPDATE tenantry.installation SET state = $1, transfer = $2 FROM settings`

export const CHECK = 'UPDATE tenantry.installation SET singleton = true'
