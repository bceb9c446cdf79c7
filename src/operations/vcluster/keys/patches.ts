/** The patches of a synced kind. */
import type { PatchRule } from '../../../syncer/policy/patches/rule.ts'
import { translateExpression } from '../expressions.ts'
import type { Setting } from '../setting.ts'
import type { Target } from '../target.ts'

/** @param onReference handles a patch that marks a field as the name of another object @default it is rejected */
export function convertPatches(
  patches: Setting,
  target: Target,
  kind: Pick<PatchRule, 'kind' | 'apiGroup'>,
  onReference?: (reference: Setting, path: string) => void,
): void {
  for (const patch of patches.items()) {
    const path = patch.at('path').text() ?? ''
    const [reference, labels] = [patch.at('reference'), patch.at('labels')]
    const [expression, reverseExpression] = [patch.at('expression'), patch.at('reverseExpression')].map(readExpression)
    if (labels.value !== undefined)
      labels.reject(
        'selectors of built-in kinds are translated already, and those of custom resources cannot be; remove the patch',
      )
    if (reference.value !== undefined && onReference !== undefined) onReference(reference, path)
    else if (reference.value !== undefined)
      reference.reject(
        'the references of built-in kinds are translated already, and no others can be added; remove the patch',
      )
    if ((expression ?? reverseExpression) !== undefined)
      target.append(patch, 'patches', { ...kind, path, expression, reverseExpression })
    else if (reference.value === undefined) patch.at('path').ignore('the patch has no expression to apply at this path')
  }
}

function readExpression(setting: Setting): string | undefined {
  const javascript = setting.text()
  if (javascript === undefined) return undefined
  const cel = translateExpression(javascript)
  if (cel === undefined)
    setting.reject(
      'only constants and concatenations are translated from JavaScript; write it in CEL, in the rule `patches`',
    )
  // vcluster skips a path that the object does not have. The syncer does that only for an expression that reads `value`.
  const readsValue = cel?.replaceAll(/"(?:\\.|[^"\\])*"/g, '').includes('value')
  return readsValue === false ? `valueExists ? optional.of(${cel}) : optional.none()` : cel
}
