import '../support/sealed.ts'
import { UPSTREAM_VERSIONS } from '../support/kubernetes.ts'
import { repeatGuardTests } from './upstream.ts'

await repeatGuardTests(UPSTREAM_VERSIONS[1])
