/** Runs a conversion for a command, and reports every key. */
import type { Resource } from '../../client/contract.ts'
import { discover } from '../../controllers/discovery.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import type { Input } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { printMessage } from '../output.ts'
import { formatCount } from '../../operations/plural.ts'
import { convertValues } from '../../operations/vcluster/convert.ts'
import { formatPath, isOff, type Outcome, type Verdict } from '../../operations/vcluster/setting.ts'

type Values = Readonly<Record<string, unknown>>

/** The rejected keys come last, next to the error. */
const OUTCOMES: readonly Outcome[] = ['mapped', 'unnecessary', 'unsupported']

/** @throws CliError if a key is unsupported, unless the input has `--skip-unsupported` */
export async function convertAndReport(values: Values, input: Input): Promise<Partial<VirtualClusterSpec>> {
  const { spec, verdicts } = convertValues(values, namesCustomResources(values) ? await listHostResources(input) : [])
  printMessage(
    "reading vcluster.yaml; what it does not set gets Tenantry's defaults, such as the Pod Security level baseline",
  )
  for (const line of formatVerdicts(verdicts)) printMessage(line)
  const rejected = verdicts.filter(({ outcome }) => outcome === 'unsupported').length
  if (rejected === 0 || input.options['skip-unsupported'] === true) return spec
  throw new CliError(
    `the vcluster.yaml has ${formatCount(rejected, 'unsupported key')}`,
    exitCodes.failed,
    'Remove or replace the keys. "tenantry convert FILE --skip-unsupported" prints the equivalent of the others.',
  )
}

/** Keys with the same outcome and text share a line. */
function formatVerdicts(verdicts: readonly Verdict[]): string[] {
  return OUTCOMES.flatMap((outcome) => {
    const groups = Map.groupBy(
      verdicts.filter((one) => one.outcome === outcome),
      ({ text }) => text.replaceAll('`', ''),
    )
    return [...groups].map(
      ([text, group]) => `  ${outcome}: ${group.map(({ path }) => formatPath(path)).join(', ')}: ${text}`,
    )
  })
}

function namesCustomResources({ sync }: Values): boolean {
  return isObject(sync) && Object.values(sync).some((side) => isObject(side) && !isOff(side['customResources']))
}

async function listHostResources(input: Input): Promise<readonly Resource[]> {
  try {
    await using host = await openHost(input)
    return (await discover(host.client)).resources
  } catch (error) {
    const { message, code, hint } = toCliError(error)
    throw new CliError(`cannot look up the kinds of customResources on the host: ${message}`, code, hint)
  }
}
