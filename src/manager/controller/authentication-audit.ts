/** Who is let into a virtual cluster, and what is logged: the parts of its spec that upstream has words for. */
import { AuditPolicyError, checkedAuditPolicy } from '../../apiserver/audit/policy.ts'
import {
  AuthenticationConfigError,
  checkAuthentication,
  readAuthentication,
} from '../../apiserver/authn/oidc/config.ts'
import { ISSUER } from '../../cluster/contract.ts'
import type { ControlPlaneSpec } from '../engines/engine.ts'
import { Unacceptable } from '../api/errors.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'

/** @throws Unacceptable in upstream's words */
export function accessOf(
  { authentication, authenticationFrom, audit }: VirtualClusterSpec,
  text: string | undefined,
): Pick<ControlPlaneSpec, 'authentication' | 'audit'> {
  try {
    return {
      ...(authentication !== undefined && { authentication: checkAuthentication(authentication, [ISSUER]) }),
      ...(text !== undefined && { authentication: readAuthentication(text, [ISSUER]) }),
      ...(audit !== undefined && {
        audit: checkedAuditPolicy({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', ...audit.policy }),
      }),
    }
  } catch (error) {
    if (error instanceof AuthenticationConfigError) {
      if (text === undefined) throw new Unacceptable(`spec.authentication: ${error.message}`)
      // Who may write the spec may not be who may read the Secret.
      const why =
        authenticationFrom?.secretKeyRef === undefined ? error.message : 'no valid AuthenticationConfiguration'
      throw new Unacceptable(`spec.authenticationFrom: ${why}`)
    }
    if (error instanceof AuditPolicyError) throw new Unacceptable(`spec.audit.policy: ${error.message}`)
    throw error
  }
}
