/** What the conditions of a VirtualCluster can say, by type and reason. docs/reference/conditions-and-events.md is made of it. */
import type { Condition } from './virtual-cluster.ts'

export const REASONS = {
  Ready: {
    Serving: 'its API server answers',
    Pausing: '`spec.paused` is set and pods are terminating; the message names them',
    Paused: '`spec.paused` is set; the pods and the API server are stopped',
    Invalid: 'a field or an annotation cannot be; the message names it',
    Error: 'something failed that is tried again; the message says what',
    StateLost: 'its state is not in the data directory of the manager',
    StateOutdated: 'its state is a copy from before',
    InsufficientMemory: 'its data does not fit into the memory of the manager; it starts as soon as there is room',
    Restoring: 'its state comes from a backup',
    Terminating: 'its objects are being removed from the host',
  },
  Synced: {
    Syncing: 'pods are carried to the host',
    OwnNodes: 'its pods run on nodes of its own',
    Paused: 'nothing is carried to the host',
  },
  Exposed: {
    Reachable: 'it is reached from outside at `status.endpoint`',
    Unverified: '`status.endpoint` is set, but the manager has not completed a TLS handshake with it',
    WrongCertificate: "`status.endpoint` presents another certificate than the virtual cluster's",
    Waiting: 'the host has not given it an address yet',
    NamesOnly: 'its certificate has more names, but nothing leads to it',
    Refused: 'it cannot be reached as asked; the message says why',
  },
  Renewed: {
    CopiesEnd: 'certificates were renewed; the message says when copies of the kubeconfig from before end',
  },
  StorePressure: {
    NearLimit: 'it stores at least 80 % of its store limit',
    LimitReached: 'it has reached its store limit; writes that add data are rejected',
    NearBudget: "at least 80 % of the manager's memory budget is used, and this virtual cluster would be affected",
    BudgetExhausted: "the manager's memory budget is used up; writes that add data are rejected",
  },
  Limited: {
    NamedNamespaces: 'the manager has rights in some namespaces only; the message says what is left out',
  },
} as const satisfies Record<Condition['type'], Readonly<Record<string, string>>>

export type Reason<T extends Condition['type']> = keyof (typeof REASONS)[T]

/** A condition to set on a VirtualCluster. */
export type Finding = {
  [T in Condition['type']]: readonly [type: T, status: Condition['status'], reason: Reason<T>, message: string]
}[Condition['type']]

/** The reasons of events on a VirtualCluster. */
export const EVENT_REASONS = {
  Running: 'the API server has started',
  Paused: 'the pods and the API server have stopped',
  Failed: 'a reconciliation failed; the message gives the cause',
  'StateLost, StateOutdated, Restoring, InsufficientMemory': 'the virtual cluster waits; see the condition Ready',
  NotExposed: 'the host rejected what `spec.expose` requires',
  'Unverified, WrongCertificate': 'the check of the external endpoint keeps failing; see the condition Exposed',
  EndpointNotResolved: "the endpoint's DNS name does not resolve; private nodes keep the previous addresses",
  InClusterClientsUnsupported: 'pods on private nodes cannot reach an Ingress or Gateway endpoint by its cluster IP',
  AddressChanged: 'a deleted host Service of the control plane was recreated at another address',
  QuotaExceeded: '`spec.isolation.quota` was lowered below the current usage',
} as const
