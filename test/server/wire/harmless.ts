/** Differences between the servers that do not affect clients, each with the reason. */

interface Harmless {
  readonly about: RegExp
  readonly reason: string
}

const LIST: readonly Harmless[] = [
  {
    about: /map-00 application\/vnd\.kubernetes\.protobuf, application\/json$/,
    reason: 'a client that accepts both gets JSON, the stored format',
  },
  {
    about: /\/openapi\/v3(?:\/apis\/none\/v1)?(?: text\/html)?$|\/openapi\/v2 text\/html$/,
    reason: 'the index has a content type and an ETag; errors are Status objects',
  },
  { about: /as=PartialObjectMetadataList;.*$/, reason: 'a watch for lists ends at once upstream, without an event' },
  { about: /\/api\/v1\/watch\/$/, reason: 'an internal error upstream, a bad request here' },
  { about: /\/componentstatuses\?/, reason: 'a deprecated list of health checks on other ports' },
  {
    about: /\/(?:services|ipaddresses)\?limit=1 /,
    reason: 'the kubernetes Service is created by a controller, which does not run in this test',
  },
  {
    about: /apiservices\/v1\.apps application\/vnd/,
    reason: 'managed fields of objects that the server creates itself',
  },
  { about: /\/leases\?limit=1 /, reason: 'upstream has one for each API server' },
  {
    about: /resourceVersion=999999999&(?:limit=2|resourceVersionMatch=Exact)/,
    reason: 'etcd gives no time to wait for; the cache, which is passed by in this test, does',
  },
  { about: /PATCH .*merge-patch/, reason: 'which of two readers of a broken patch sees it first' },
  { about: /DELETE .*dryRun=All&limit=2/, reason: 'the response lists the deleted objects, without a continue token' },
]

/** Returns why a difference in this request is harmless, or undefined if it is not. */
export function harmless(what: string): string | undefined {
  const watched = what.includes('watch=true')
  return LIST.find(({ about, reason }) => about.test(what) && (watched || !reason.startsWith('a watch')))?.reason
}
