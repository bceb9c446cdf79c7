/** The flags that locate a backup. */
import type { LocationSettings } from '../../operations/backup/location.ts'
import { readString, type Command, type Input } from '../command.ts'
import { printMessage } from '../output.ts'

export const locationOptions: Command['options'] = {
  's3-endpoint': {
    type: 'string',
    value: 'URL',
    description:
      'S3-compatible server of an s3:// URL; credentials come from $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY',
    default: '$AWS_ENDPOINT_URL, else Amazon S3',
  },
  's3-region': {
    type: 'string',
    value: 'NAME',
    description: 'region of the bucket',
    default: '$AWS_REGION, else us-east-1',
  },
}

export function readLocationSettings(input: Input): LocationSettings {
  const [endpoint, region, identity] = ['s3-endpoint', 's3-region', 'identity'].map((flag) => readString(input, flag))
  return { env: process.env, endpoint, region, identity, notify: printMessage }
}
