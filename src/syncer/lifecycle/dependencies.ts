/** Explains why an object has no translation yet, by naming what its kind depends on. */
import type { KubeObject } from '../../machinery/object.ts'
import { type Blocker, overBudget } from '../work/blocker.ts'
import type { SyncedKind } from '../resources/registry.ts'
import type { TranslationResult } from '../resources/translation.ts'
import type { Session } from '../tenant/session.ts'
import { tenantHooksOf } from './tenant-hooks.ts'

/** Returns why a translation has no host object, or undefined when the object does not belong on the host. */
export function findTranslationBlocker(
  session: Session,
  kind: SyncedKind,
  object: KubeObject,
  { warnings, isHeldBack, isOverBudget }: TranslationResult,
): Blocker | undefined {
  if (isOverBudget === true) return overBudget(warnings.join('; '))
  if (warnings.length > 0)
    return { reason: 'NotSynced', message: warnings.join('; '), ...(isHeldBack && { isHeldBack }) }
  const hasService = (namespace: string, name: string): boolean => session.service(namespace, name) !== undefined
  return tenantHooksOf(kind).findDependency?.(session, object, hasService)
}
