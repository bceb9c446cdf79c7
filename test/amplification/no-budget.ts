/** Preloaded into a manager that runs from the sources, to switch off the budget of its controllers and its syncer. */
import { setBudgetsEnforced } from '../../src/machinery/work-budget.ts'

setBudgetsEnforced(false)
