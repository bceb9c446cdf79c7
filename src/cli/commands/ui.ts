import { randomBytes } from 'node:crypto'
import { hostOptions, readInteger, type Command } from '../command.ts'
import { openTenant } from '../../operations/connect/tenant.ts'
import { exitCodes, toCliError } from '../../operations/errors.ts'
import { resolveTarget } from '../target.ts'
import { printMessage } from '../output.ts'
import { waitForSignal } from '../signals.ts'

export const command: Command = {
  name: 'ui',
  summary: 'open a live dashboard of virtual clusters and their pods',
  usage: 'ui [OPTIONS]',
  options: {
    kubeconfig: hostOptions['kubeconfig']!,
    'host-context': hostOptions['host-context']!,
    'data-dir': hostOptions['data-dir']!,
    namespace: {
      ...hostOptions['namespace']!,
      description: 'namespace of new virtual clusters, and the one to show if you may not list all',
    },
    port: { type: 'string', value: 'PORT', description: 'port on this machine', default: 'a free port' },
    'allow-changes': {
      type: 'boolean',
      description:
        'let the page create, fork, extend, pause, resume and delete virtual clusters and download kubeconfigs, with your permissions',
      default: 'read-only',
    },
    'no-open': { type: 'boolean', description: 'print the link without opening a browser' },
  },
  words: [0, 0],
  stays: true,
  examples: ['tenantry ui', 'tenantry ui --allow-changes', 'tenantry ui --kubeconfig ~/.kube/config --no-open'],

  async run(input) {
    const port = readInteger(input, 'port', 1, 65_535) ?? 0
    const allowsChanges = input.options['allow-changes'] === true
    const ended = waitForSignal()
    await using target = await resolveTarget(input, { intent: 'read' })
    const { host, namespace } = target
    const [{ LiveState }, { DashboardServer }, { loadPageFiles }, { createChanges }, { createQueries }] =
      await Promise.all([
        import('../../ui/live.ts'),
        import('../../ui/server.ts'),
        import('../../ui/files.ts'),
        import('../dashboard/changes.ts'),
        import('../dashboard/queries.ts'),
      ])
    await using cleanup = new AsyncDisposableStack()
    printMessage('reading the host …')
    const live = await LiveState.start({
      host: host.client,
      label: host.label,
      options: host.again('', 'namespace').replace(/^tenantry */, ''),
      namespace,
      allowsChanges,
      openTenant: (cluster, stack) => openTenant(host, cluster, stack),
    }).catch((error: unknown) => {
      throw toCliError(error, `cannot read ${host.label}`)
    })
    cleanup.defer(() => live.close())
    await using ui = await DashboardServer.start({
      live,
      port,
      queries: createQueries(host),
      ...(allowsChanges && { changes: createChanges({ ...host, again: (words) => host.again(words, 'namespace') }) }),
      secret: randomBytes(18).toString('base64url'),
      files: await loadPageFiles(),
    })
    process.stdout.write(`${ui.link}\n`)
    printMessage(
      allowsChanges
        ? 'anyone on this machine who has the link can make changes with your permissions; press Ctrl-C to stop'
        : 'the dashboard is read-only without --allow-changes; press Ctrl-C to stop',
    )
    if (input.options['no-open'] !== true) await open(ui.createSingleUseLink())
    await ended
    return exitCodes.ok
  },
}

/** Opens the link in the desktop's browser. Does nothing on a machine without a desktop. */
async function open(link: string): Promise<void> {
  const { spawn } = await import('node:child_process')
  const [program, ...words] =
    process.platform === 'darwin' ? ['open'] : process.platform === 'win32' ? ['explorer'] : ['xdg-open']
  if (program === 'xdg-open' && !process.env['DISPLAY'] && !process.env['WAYLAND_DISPLAY']) return
  const child = spawn(program!, [...words, link], { stdio: 'ignore', detached: true })
  child.on('error', () => undefined)
  child.unref()
}
