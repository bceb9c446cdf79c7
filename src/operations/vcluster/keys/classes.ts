/** Classes of the host, such as IngressClasses, that a virtual cluster may use. */
import type { ClassRule } from '../../../syncer/policy/class-selectors.ts'
import { isOff, LABEL_SELECTOR, type Setting } from '../setting.ts'
import type { Target } from '../target.ts'

/** Offers the classes that `sync.fromHost.RULE.selector` selects, or else all of them. */
export function offerClasses(source: Setting, target: Target, rule: ClassRule): void {
  const section = source.root.at(`sync.fromHost.${rule}`)
  const selector = section.at('selector')
  if (!section.isOn || isOff(selector.value)) return target.set(source, { rules: { [rule]: ['*'] } })
  target.set(selector, { rules: { [rule]: [], classSelectors: { [rule]: selector.copy(LABEL_SELECTOR) } } })
}
