/** Finds the pods that wait for a token, trust bundle or certificate. */
import { isTerminal } from '../../../controllers/pods.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { PROJECT_VOLUME_ACTION } from '../../policy/kind-explanation.ts'
import type { Blocker, Subject } from '../../work/blocker.ts'
import type { ProjectedWork } from '../../work/queues.ts'
import { trustKey, trustUses } from '../../resources/projected/trust-use.ts'
import { usesToken } from '../../resources/projected/token-use.ts'
import { findCertificateSource } from '../../resources/projected/certificate-use.ts'

export function findVolumeUsers(work: ProjectedWork, { reason, message }: Blocker): Subject[] {
  const key = work.what === 'trust' ? trustKey(work.use) : ''
  const uses = (pod: Pod): boolean => {
    if (work.what === 'token') return usesToken(pod, work.use)
    if (work.what === 'trust') return trustUses(pod).some((use) => trustKey(use) === key)
    return findCertificateSource(pod, work.use) !== undefined
  }
  const volume = { token: 'service account token', trust: 'trust bundle', certificate: 'certificate' }[work.what]
  const pods = work.session.informers.Pod.list(work.use.namespace).filter((pod) => !isTerminal(pod) && uses(pod))
  return pods.map((object) => ({
    object,
    reason,
    action: PROJECT_VOLUME_ACTION,
    message: `the pod's ${volume} is not on the host: ${message}`,
  }))
}
