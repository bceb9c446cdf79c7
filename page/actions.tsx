/** The buttons and dialogs that change virtual clusters. They exist only with `--allow-changes`. */
import { signal, useSignal } from '@preact/signals'
import type { ClusterRow, Outcome } from '../src/ui/contract.ts'
import { send, toReference, useQuery } from './api.ts'
import { Check, Dialog, Field } from './dialog.tsx'
import { host, linkTo } from './state.ts'

const notice = signal<{ readonly lines: readonly string[]; readonly isError: boolean } | undefined>(undefined)

/** Shows the warnings or the error of the last change. */
export function Notice() {
  if (notice.value === undefined) return null
  const { lines, isError } = notice.value
  return (
    <div class={isError ? 'notice error' : 'notice'} role="alert">
      <span>{lines.join('\n')}</span>
      <button type="button" class="button" onClick={() => (notice.value = undefined)}>
        Dismiss
      </button>
    </div>
  )
}

function showOutcome({ warnings }: Outcome): void {
  notice.value = warnings.length === 0 ? undefined : { lines: warnings, isError: false }
}

function showError({ message }: Error): void {
  notice.value = { lines: [message], isError: true }
}

const TtlField = () => (
  <Field
    label="Time to live"
    name="ttl"
    placeholder="such as 72h or 7d"
    hint="The cluster is deleted after this time. Empty: as the class sets it, or never."
  />
)

export function CreateButton() {
  const isOpen = useSignal(false)
  return (
    <>
      <button type="button" class="button primary" onClick={() => (isOpen.value = true)}>
        New virtual cluster
      </button>
      {isOpen.value && <CreateDialog onClose={() => (isOpen.value = false)} />}
    </>
  )
}

function CreateDialog({ onClose }: { onClose: () => void }) {
  const defaultNamespace = host.value!.namespace
  const { classes = [] } = useQuery('listClasses', {}).result ?? {}
  const create = async ({ name = '', namespace = defaultNamespace, ...optional }: Record<string, string>) => {
    showOutcome(await send('create', { name, namespace, ...optional }))
    location.hash = linkTo(namespace, name)
  }
  return (
    <Dialog title="New virtual cluster" action="Create" onSubmit={create} onClose={onClose} onLateError={showError}>
      <Field label="Name" name="name" required />
      <Field label="Namespace" name="namespace" placeholder={defaultNamespace} />
      <Field label="Class" name="className" placeholder="the default class, if any" suggestions={classes} />
      <label class="field">
        Engine
        <select name="engine">
          <option value="">default</option>
          <option>packed</option>
          <option>dedicated</option>
          <option>auto</option>
        </select>
      </label>
      <Field
        label="Kubernetes version"
        name="kubernetesVersion"
        placeholder="such as v1.36"
        hint="Runs kube-apiserver of this version. Empty: as the class sets it, or Tenantry's own API server."
      />
      <TtlField />
    </Dialog>
  )
}

export function ClusterActions({ row }: { row: ClusterRow }) {
  const dialog = useSignal<'fork' | 'extend' | 'delete' | undefined>(undefined)
  const reference = toReference(row)
  const shared = { onClose: () => (dialog.value = undefined), onLateError: showError }
  const fork = async ({ forkName = '', ttl, paused, volumes }: Record<string, string>) => {
    const options = { paused: paused !== undefined, volumes: volumes !== undefined, ...(ttl !== undefined && { ttl }) }
    showOutcome(await send('fork', { ...reference, forkName, ...options }))
    location.hash = linkTo(row.namespace, forkName)
  }
  const extend = async ({ duration = '', fromNow }: Record<string, string>) =>
    showOutcome(await send('extend', { ...reference, duration, fromNow: fromNow !== undefined }))
  const remove = async ({ name }: Record<string, string>) => {
    if (name !== row.name) throw new Error(`type "${row.name}" to confirm`)
    showOutcome(await send('delete', reference))
    location.hash = ''
  }
  const download = async (): Promise<Outcome> => {
    const outcome = await send('getKubeconfig', reference)
    saveFile(`${row.name}.kubeconfig`, outcome.text)
    return outcome
  }
  if (row.phase === 'Terminating') return null
  return (
    <div class="actions">
      <Action label="Download kubeconfig" disabled={!['Running', 'Sleeping'].includes(row.phase)} run={download} />
      <button type="button" class="button" onClick={() => (dialog.value = 'fork')}>
        Fork
      </button>
      {row.ttl !== undefined && (
        <button type="button" class="button" onClick={() => (dialog.value = 'extend')}>
          Extend
        </button>
      )}
      {row.paused || row.phase === 'Sleeping' ? (
        <Action key="resume" label="Resume" run={() => send('resume', reference)} disabled={row.phase === 'Pausing'} />
      ) : (
        <Action key="pause" label="Pause" run={() => send('pause', reference)} />
      )}
      <button type="button" class="button danger" onClick={() => (dialog.value = 'delete')}>
        Delete
      </button>
      {dialog.value === 'fork' && (
        <Dialog title={`Fork ${row.name}`} action="Fork" onSubmit={fork} {...shared}>
          <Field label="Name of the fork" name="forkName" required />
          <TtlField />
          <Check name="paused" label="Start no pods until it is resumed" />
          <Check name="volumes" label="Clone volumes where the storage has snapshots" />
        </Dialog>
      )}
      {dialog.value === 'extend' && (
        <Dialog title={`Extend ${row.name}`} action="Extend" onSubmit={extend} {...shared}>
          <Field
            label="Time"
            name="duration"
            required
            placeholder="such as 24h or 7d"
            hint="The deletion is postponed by this time."
          />
          <Check name="fromNow" label="Count from now instead of adding to the time left" />
        </Dialog>
      )}
      {dialog.value === 'delete' && (
        <Dialog title={`Delete ${row.name}`} action="Delete" isDestructive onSubmit={remove} {...shared}>
          <p>This deletes the virtual cluster with all its objects, pods and claims. It cannot be undone.</p>
          <Field label={`Type ${row.name} to confirm`} name="name" required />
        </Dialog>
      )}
    </div>
  )
}

function Action({ label, disabled = false, run }: { label: string; disabled?: boolean; run: () => Promise<Outcome> }) {
  const isBusy = useSignal(false)
  const start = (): void => {
    isBusy.value = true
    void run()
      .then(showOutcome, showError)
      .finally(() => (isBusy.value = false))
  }
  return (
    <button type="button" class="button" disabled={disabled || isBusy.value} onClick={start}>
      {label}
    </button>
  )
}

function saveFile(name: string, text: string): void {
  const href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }))
  Object.assign(document.createElement('a'), { href, download: name }).click()
  // The browser reads the blob after the click has returned.
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
