/**
 * Skips module resolution for imports between sources, which name their files exactly. Node would otherwise inspect
 * every parent directory, which takes half of the time that a test needs to load the product.
 */
import { registerHooks } from 'node:module'

const PROPERTIES = new URL('properties.js', import.meta.url).href

registerHooks({
  resolve(specifier, context, next) {
    const { parentURL } = context
    if (specifier === 'fast-check' && parentURL !== PROPERTIES)
      return { url: PROPERTIES, format: 'module', shortCircuit: true }
    if (!specifier.startsWith('.') || !specifier.endsWith('.ts') || !parentURL?.startsWith('file:'))
      return next(specifier, context)
    return { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true }
  },
})
