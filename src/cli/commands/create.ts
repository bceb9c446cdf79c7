import type { Values } from '../../install/set.ts'
import { gather } from '../../install/values.ts'
import { isReason } from '../../machinery/status.ts'
import type { VirtualCluster } from '../../manager/virtual-cluster.ts'
import { hostOptions, integer, outputOption, seconds, text, texts, type Command, type Input } from '../command.ts'
import { CliError, exitCodes, explain } from '../errors.ts'
import { openHost } from '../host.ts'
import { valuesIn } from '../installation.ts'
import { putOnHost } from '../new-cluster.ts'
import { print, say } from '../output.ts'
import { lastWords } from '../signals.ts'
import { silenceOn } from '../silence.ts'
import { namespaceOf, summary, waitFor, type Host } from '../virtual-clusters.ts'

export const command: Command = {
  name: 'create',
  summary: 'create a virtual cluster and wait until it answers',
  usage: 'create NAME [OPTIONS]',
  options: {
    ...hostOptions,
    engine: {
      type: 'string',
      value: 'ENGINE',
      description: 'packed (in the manager) or dedicated (own process)',
      default: 'packed',
      choices: ['packed', 'dedicated'],
    },
    placement: {
      type: 'string',
      value: 'MODE',
      description: 'namespaces (one on the host for each of the tenant) or single',
      default: 'namespaces, where the manager may make them',
      choices: ['namespaces', 'single'],
    },
    'node-view': {
      type: 'string',
      value: 'VIEW',
      description: 'nodes the tenant sees: needed or all',
      default: 'needed',
      choices: ['needed', 'all'],
    },
    weight: {
      type: 'string',
      value: 'N',
      description: 'share of the syncer beside other tenants, 1 to 100',
      default: '1',
    },
    values: {
      type: 'string',
      short: 'f',
      value: 'FILE',
      description: 'fields of the spec, or a whole VirtualCluster, as YAML; options win',
      multiple: true,
    },
    set: { type: 'string', value: 'KEY=VALUE,…', description: 'a field of the spec', multiple: true },
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '60' },
    'no-wait': { type: 'boolean', description: 'return once the object exists' },
    connect: { type: 'boolean', description: 'make it the current context, as "tenantry connect NAME --background"' },
    ...outputOption,
  },
  words: [1, 1],
  examples: [
    'tenantry create team-a',
    'tenantry create team-b --engine dedicated --weight 5',
    'tenantry create ci --placement single --namespace ci',
    'tenantry create team-c --values team-c.yaml --connect',
  ],

  async run(input) {
    const name = input.words[0]!
    const namespace = namespaceOf(input)
    const timeout = seconds(input, 'timeout') ?? 60
    const object = objectOf(input, name, namespace)
    const started = performance.now()
    await using host = await openHost(input)
    try {
      await putOnHost(host, object, timeout)
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw explain(error, `cannot create virtual cluster "${name}"`)
      throw new CliError(
        `virtual cluster "${name}" exists already in namespace "${namespace}"`,
        exitCodes.failed,
        `Use it with "${host.again(`connect ${name}`)}", or take another name.`,
      )
    }
    say(`virtual cluster "${name}" created (${Math.round(performance.now() - started)} ms)`)
    if (input.options['no-wait'] === true) return exitCodes.ok
    const silence = await silenceOn(host.client)
    if (silence !== undefined) say(silence)
    const running = await answering(host, { namespace, name, seconds: timeout })
    say(
      `virtual cluster "${name}" answers at ${running.status!.endpoint!} (${Math.round(performance.now() - started)} ms)`,
    )
    print(text(input, 'output'), summary(running), () => `${name}\n`)
    if (input.options['connect'] === true) {
      const { connect } = await import('./connect.ts')
      return await connect(host, { ...input, options: { ...input.options, background: true } })
    }
    say(`go on with: ${host.again(`connect ${name}`)} -- kubectl get namespaces`)
    return exitCodes.ok
  },
}

function objectOf(input: Input, name: string, namespace: string): VirtualCluster {
  const { metadata, spec } = parts(gather({ files: texts(input, 'values').map(valuesIn) }))
  const weight = integer(input, 'weight', 1, 100)
  const { labels, annotations } = metadata
  return {
    apiVersion: 'tenantry.dev/v1alpha1',
    kind: 'VirtualCluster',
    metadata: { name, namespace, ...(labels && { labels }), ...(annotations && { annotations }) },
    spec: {
      ...gather({ files: [spec], set: texts(input, 'set') }),
      ...(text(input, 'engine') !== undefined && { engine: text(input, 'engine') }),
      ...(text(input, 'placement') !== undefined && { placement: text(input, 'placement') }),
      ...(text(input, 'node-view') !== undefined && { nodeView: text(input, 'node-view') }),
      ...(weight !== undefined && { weight }),
    },
  } as VirtualCluster
}

/** Files hold a spec, or an object that has one. */
function parts(values: Values): { readonly metadata: Values; readonly spec: Values } {
  if (values['kind'] === undefined) return { metadata: {}, spec: values }
  if (values['kind'] !== 'VirtualCluster')
    throw new CliError(`the values hold a ${JSON.stringify(values['kind'])}, not a VirtualCluster`, exitCodes.usage)
  return { metadata: (values['metadata'] ?? {}) as Values, spec: (values['spec'] ?? {}) as Values }
}

interface Which {
  readonly namespace: string
  readonly name: string
  readonly seconds: number
}

async function answering(host: Host, which: Which): Promise<VirtualCluster> {
  const { name } = which
  const takeBack = lastWords(
    () => `virtual cluster "${name}" is there and goes on starting; "${host.again(`delete ${name}`)}" removes it`,
  )
  const running = waitFor(host, {
    ...which,
    doing: `virtual cluster "${name}"`,
    done(now) {
      const ready = now?.status?.conditions?.find((condition) => condition.type === 'Ready')
      // Any other failure is tried again by the manager.
      if (now?.status?.phase === 'Failed' && ready?.reason === 'Invalid')
        throw new CliError(
          `virtual cluster "${name}" failed: ${ready.message}`,
          exitCodes.failed,
          `"${host.again(`delete ${name}`)}" removes it.`,
        )
      return now?.status?.phase === 'Running' ? now : undefined
    },
  })
  return running.finally(takeBack)
}
