/** The authentication flags of commands that run a cluster. They have the same names as kube-apiserver's. */
import { readFileSync } from 'node:fs'
import type { ClusterOptions } from '../../cluster/contract.ts'
import { decodeText } from '../../machinery/codec/text.ts'
import { readString, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { printMessage } from '../output.ts'

export const authenticationOptions: Command['options'] = {
  'authentication-config': {
    type: 'string',
    value: 'FILE',
    description: 'AuthenticationConfiguration with OIDC issuers (apiserver.config.k8s.io/v1)',
  },
  'token-auth-file': { type: 'string', value: 'FILE', description: 'static tokens: lines of token,user,uid,"groups"' },
}

/** Reads the files that the authentication flags name. @throws CliError */
export async function readAuthenticationFlags(
  input: Input,
): Promise<Pick<ClusterOptions, 'authentication' | 'staticTokens'>> {
  const config = readString(input, 'authentication-config')
  const tokens = readString(input, 'token-auth-file')
  if (config === undefined && tokens === undefined) return {}
  const [{ readAuthentication }, { staticTokens }, { SERVICE_ACCOUNT_ISSUER }] = await Promise.all([
    import('../../apiserver/authn/oidc/config.ts'),
    import('../../apiserver/authn/static-tokens.ts'),
    import('../../cluster/contract.ts'),
  ])
  return {
    ...(config !== undefined && {
      authentication: read(config, (file) => readAuthentication(file, [SERVICE_ACCOUNT_ISSUER])),
    }),
    ...(tokens !== undefined && {
      staticTokens: read(tokens, (file) => staticTokens(warnIfEmpty(tokens, decodeText(file)))),
    }),
  }
}

function warnIfEmpty(file: string, content: string): string {
  if (!/^[^\S\n]*[^#\s]/m.test(content)) printMessage(`warning: ${file} is empty and sets nothing`)
  return content
}

function read<T>(file: string, parse: (file: Uint8Array) => T): T {
  try {
    return parse(readFileSync(file))
  } catch (error) {
    throw new CliError(`cannot read ${file}: ${(error as Error).message}`, exitCodes.usage)
  }
}
