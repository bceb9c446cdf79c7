/** Puts the steps of a sync that follow `translateToHost`, and the translation towards the tenant, under the work budget. */
import { WorkBudgetError } from '../../machinery/work-budget.ts'
import { checkTranslatedSize, runTranslation, tryTranslation } from '../translate/budget.ts'
import type { Descriptor } from '../types.ts'

/** Past the budget, `buildPatch` throws WorkBudgetError, and `toTenant` returns an update with only `overBudget`. */
export function withBudget(descriptor: Descriptor): Descriptor {
  return {
    ...descriptor,
    buildPatch: (desired, host, touched) =>
      runTranslation(() => {
        const patch = descriptor.buildPatch(desired, host, touched)
        if (patch !== undefined) checkTranslatedSize(patch.body)
        return patch
      }),
    ...(descriptor.toTenant !== undefined && {
      toTenant(object, host, view) {
        const result = tryTranslation(() => {
          const update = descriptor.toTenant!(object, host, view)
          checkTranslatedSize(update)
          return update
        })
        return result instanceof WorkBudgetError
          ? { overBudget: `the status is not copied from the host: ${result.message}` }
          : result
      },
    }),
  }
}
