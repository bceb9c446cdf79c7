/** `spec.worker`: whether a virtual cluster shares a worker process of the manager with others. */

export const WORKER_CHOICES = ['shared', 'dedicated'] as const
export type WorkerChoice = (typeof WORKER_CHOICES)[number]

/** It has no default, because a manager of an earlier release rejects every spec that has the field. */
export const WORKER_SCHEMA = {
  type: 'string',
  enum: WORKER_CHOICES,
  description:
    "Which worker process of the manager runs the syncer and a packed control plane. shared, the default: one that serves other virtual clusters too. dedicated: one that serves only this virtual cluster, which needs a manager with workers and 128 MiB of its memory. A change restarts the API server, but none of the tenant's pods.",
}

export const NO_WORKERS_MESSAGE =
  'spec.worker is dedicated, but the manager runs in one process; run "tenantry manager" with --processes 2 or more (the installation option processes), or set spec.worker to shared'

export const NO_MEMORY_MESSAGE =
  "spec.worker is dedicated, but the manager has no memory left for another worker; raise the manager's memory limit, lower its --processes, pause or delete other virtual clusters, or set spec.worker to shared"
