/** Accumulators of comprehensions. They are mutated in place, so that n iterations take n steps. */
import { ArrayList, ValueMap } from './values.ts'

export class MutableList extends ArrayList {
  constructor() {
    super([])
  }
  freeze(): ArrayList {
    return new ArrayList(this.items)
  }
}

export class MutableMap extends ValueMap {
  freeze(): ValueMap {
    return this
  }
}
