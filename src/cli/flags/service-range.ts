/** The flag --service-cluster-ip-range. */
import { isCidr, parsePrefix } from '../../machinery/ip.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

/** A standalone cluster allocates only IPv4 addresses. @throws CliError */
export function parseServiceRange(range: string | undefined): string | undefined {
  if (range === undefined) return range
  const prefix = parsePrefix(range)
  if (prefix?.address.bytes.length === 4 && prefix.bits >= 8 && prefix.bits <= 30 && isCidr(range).length === 0)
    return range
  throw new CliError(
    `--service-cluster-ip-range: "${range}" is not an IPv4 range between /8 and /30, such as 10.96.0.0/16`,
    exitCodes.usage,
  )
}
