/** The tables of replicas and shards in the database. Each statement is a whole transaction. */
import { parseJson } from '../../machinery/codec/json.ts'
import type { Connection } from '../../store/postgres/connection.ts'
import { SETTINGS } from '../../store/postgres/statements.ts'
import { REGISTRY_KEYSPACE } from '../state/registry.ts'
import type { PeerAddress } from '../ports/peer-link.ts'
import { SHARD_COUNT, type Move } from './shards.ts'

/** What a replica publishes about itself. Releases run side by side, so fields are only ever added. */
export interface MemberDetails {
  /** The value of `status.replica`. */
  readonly name: string
  /** Only an `active` replica accepts shards. */
  readonly state: 'starting' | 'active' | 'leaving'
  /** Whether its latest renewal of the Lease succeeded. */
  readonly reachesHost: boolean
  readonly peer: PeerAddress
  /** The uid of the Lease in which it has its entry. */
  readonly lease: string
  readonly leaseDurationMs: number
  /** See `Candidate.place`. */
  readonly place?: string | undefined
  readonly pod?: { readonly namespace: string; readonly name: string } | undefined
  /** Milliseconds since the epoch, on the clock of its machine. */
  readonly startedAt: number
}

export interface Member extends MemberDetails {
  readonly id: string
  /** Rises with each heartbeat. */
  readonly beat: number
}

/** One snapshot of the tables. */
export interface MemberView {
  readonly members: ReadonlyMap<string, Member>
  /** The holder of each shard. A shard is free unless its holder is a member. */
  readonly holders: readonly (string | null)[]
  readonly registryRevision: number
}

/** Parameters: id, details. */
const JOIN = `
  WITH ${SETTINGS},
  created AS (
    INSERT INTO tenantry.shards (number) SELECT generate_series(0, ${SHARD_COUNT - 1}) FROM settings
    ON CONFLICT DO NOTHING
  )
  INSERT INTO tenantry.replicas (id, beat, details) SELECT $1, 0, $2 FROM settings ON CONFLICT DO NOTHING`

/**
 * Records a heartbeat and moves shards. A statement that arrives after a later one has a lower beat and does nothing.
 * Parameters: id, beat, details, moves.
 */
const BEAT = `
  WITH ${SETTINGS},
  alive AS (
    UPDATE tenantry.replicas SET beat = $2::bigint, details = $3 FROM settings, tenantry.installation
    WHERE id = $1 AND beat < $2::bigint AND state = 'active' RETURNING 1
  ),
  locked AS (
    SELECT s.number, move."to"
    FROM alive, json_to_recordset($4::json) AS move (shard integer, "from" text, "to" text)
      JOIN tenantry.shards s ON s.number = move.shard
    WHERE s.holder IS NOT DISTINCT FROM move."from"
    ORDER BY s.number FOR NO KEY UPDATE OF s
  ),
  moved AS (UPDATE tenantry.shards s SET holder = locked."to" FROM locked WHERE s.number = locked.number)
  SELECT 1 FROM alive`

const READ = `
  SELECT json_build_object(
    'members', (SELECT json_agg(json_build_object('id', id, 'beat', beat, 'details', details::json)) FROM tenantry.replicas),
    'holders', (SELECT json_agg(holder ORDER BY number) FROM tenantry.shards),
    'registryRevision', (SELECT revision FROM tenantry.ranges WHERE id = '${REGISTRY_KEYSPACE}')
  )::text AS view`

/** Parameters: id, the highest beat that the row may have. */
const REMOVE = `WITH ${SETTINGS} DELETE FROM tenantry.replicas USING settings WHERE id = $1 AND beat <= $2::bigint`

interface StoredView extends Omit<MemberView, 'members'> {
  readonly members: readonly { readonly id: string; readonly beat: number; readonly details: MemberDetails }[] | null
}

/** Every method rejects with a StatementError. */
export class MemberTable {
  readonly #connection: Connection
  readonly #id: string
  #beat = 0

  constructor(connection: Connection, id: string) {
    this.#connection = connection
    this.#id = id
  }

  async join(details: MemberDetails): Promise<void> {
    await this.#connection.run(JOIN, [this.#id, JSON.stringify(details)])
  }

  /** Resolves with false if this replica was evicted. A move is skipped if its shard has another holder than `from`. */
  async beat(details: MemberDetails, moves: readonly Move[]): Promise<boolean> {
    const parameters = [this.#id, String(++this.#beat), JSON.stringify(details), JSON.stringify(moves)]
    return (await this.#connection.run(BEAT, parameters)).length > 0
  }

  async read(): Promise<MemberView> {
    const [row] = await this.#connection.run<{ view: string }>(READ)
    const { members, ...rest } = parseJson(row!.view) as StoredView
    return { ...rest, members: new Map(members?.map(({ id, beat, details }) => [id, { ...details, id, beat }])) }
  }

  /** Frees the shards of a replica, unless it has sent a later heartbeat. Its id never becomes a member again. */
  async evict(id: string, beat = Number.MAX_SAFE_INTEGER): Promise<void> {
    await this.#connection.run(REMOVE, [id, String(beat)])
  }
}
