/** Finds errors about the API server in a Kubernetes component's klog output. */

/** Lines that components also log when they run against kube-apiserver. */
const USUAL: readonly RegExp[] = [
  // Controllers with stale caches conflict with concurrent writes, and then retry.
  /is not as new as written version|the object has been modified/,
  /\w \\*"[^" ]+" (?:not found|already exists)/,
  /Precondition failed|in (?:the )?precondition|is gone: got uid|has just been deleted|is being deleted|already assigned to node/,
  /because it is being terminated|unexpected items still remain in namespace/,
  /Error getting updated \w+ from lister/,
  // The pod came before its claim.
  /after running PostFilter plugins for pod".* status="not found"/,
  // The controller has just allocated the node's pod CIDR.
  /range_allocator.*(?:may specify no more than one CIDR for each IP family|already has a CIDR allocated|CIDR assignment for node failed)/,
  /is forbidden: exceeded quota/,
  /The manifest file is empty, ignoring/,
]

/** Words that mark a line as an error at any log level. */
const WORDS =
  /unable to decode|failed to (list|watch)|Failed to watch|is forbidden|no kind "|unexpected (object|EOF)|the server could not find the requested resource|cannot unmarshal|couldn't get/i

/** Returns error lines, and lines of any level that report a problem with the server. */
export function findLogErrors(log: string): string[] {
  return log
    .split('\n')
    .filter((line) => /^[EF]\d{4} /.test(line) || WORDS.test(line))
    .filter((line) => !USUAL.some((usual) => usual.test(line)))
}
