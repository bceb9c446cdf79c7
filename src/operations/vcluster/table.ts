/** What becomes of each key of a vcluster.yaml. docs/reference/vcluster-yaml.md is generated from it. */
import { CONTROL_PLANE_ROWS } from './keys/control-plane.ts'
import { DEPLOY_ROWS } from './keys/deploy.ts'
import { FROM_HOST_ROWS } from './keys/from-host.ts'
import { NETWORKING_ROWS } from './keys/networking.ts'
import { OTHER_ROWS } from './keys/others.ts'
import { POLICY_ROWS } from './keys/policies.ts'
import { PRIVATE_NODE_ROWS } from './keys/private-nodes.ts'
import { SLEEP_ROWS } from './keys/sleep.ts'
import { SNAPSHOT_ROWS } from './keys/snapshots.ts'
import { TO_HOST_ROWS } from './keys/to-host.ts'
import type { Row } from './row.ts'

/** Converters run in this order. Private nodes come first, so that the keys that conflict with them are the rejected ones. */
export const TABLE: readonly Row[] = [
  ...PRIVATE_NODE_ROWS,
  ...TO_HOST_ROWS,
  ...FROM_HOST_ROWS,
  ...NETWORKING_ROWS,
  ...POLICY_ROWS,
  ...SNAPSHOT_ROWS,
  ...CONTROL_PLANE_ROWS,
  ...SLEEP_ROWS,
  ...DEPLOY_ROWS,
  ...OTHER_ROWS,
]
